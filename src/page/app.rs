//! The root component. It routes, and it holds the preferences and the notices. Everything else belongs to a view.

mod drop_and_paste;
mod embedding;
mod help;
mod navigation;
mod routing;
mod search;
mod topbar;

use crate::browser::dom::{self, KeyOrder};
use crate::browser::icons::icon;
use crate::browser::url;
use crate::store::custom_lessons;
use crate::store::preferences::{Preference, Preferences};
use crate::views::experiments::Experiments;
use crate::views::incident::IncidentView;
use crate::views::learn::LearnView;
use crate::views::lesson::LessonView;
use crate::views::live::Live;
use crate::views::maker::MakerView;
use crate::views::on_call::{ErrorPage, OnCall, PasteView};
use crate::views::presenter::Presenter;
use crate::views::sandbox::downloaded::DownloadedCluster;
use crate::views::sandbox::{SandboxView, Source};
use crate::views::teach::Teach;
use crate::widgets::cluster::OpenRequest;
use crate::widgets::dialog;
use crate::widgets::shell::{Shell, ShellAction, Toast, ViewProps};
use crate::widgets::terms::{self, TermCards};
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::window;
use routing::{Router, Screen};
use std::rc::Rc;
use terrarium_model::route::{Dialog, Route, View};
use topbar::TopBar;
use yew::prelude::*;

const TOAST_MS: u32 = 20_000;

#[expect(clippy::large_enum_variant, reason = "messages are rare, and are handled right away")]
pub(super) enum Msg {
    Shell(ShellAction),
    Resized,
    /// The browser moved to another history entry.
    HistoryMoved,
    FragmentChanged,
    /// Open one of the dialogs that every view has, or close it.
    Dialog(Option<Dialog>),
    /// Start (`true`) or exit presenter mode.
    Present(bool),
}

pub(super) struct App {
    router: Router,
    preferences: Preferences,
    toast: Option<Toast>,
    /// Hides a notice that isn't an error, because it covers part of the view.
    toast_timer: Option<Timeout>,
    shell: Shell,
    focus: dialog::Focus,
    _listeners: Vec<EventListener>,
}

impl Component for App {
    type Message = Msg;
    type Properties = ();

    fn create(ctx: &Context<Self>) -> Self {
        let (shell, router) = (Shell::new(ctx.link().callback(Msg::Shell)), Router::start());
        let mut listeners = listeners(ctx);
        listeners.extend(drop_and_paste::listeners(&shell));
        listeners.extend(embedding::listener(router.route().embed, &shell, ctx.link().callback(Msg::Present)));
        let (preferences, focus) = (Preferences::new(), dialog::Focus::default());
        let mut app = Self { router, preferences, toast: None, toast_timer: None, shell, focus, _listeners: listeners };
        app.follow_fragment();
        app.router.is_landing = true;
        app
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let before = self.router.route().clone();
        match msg {
            Msg::Shell(ShellAction::Visit(route)) => self.router.visit(route),
            Msg::Shell(ShellAction::Update(route)) => self.router.update(route),
            Msg::Shell(ShellAction::Detour(detour)) => {
                if let Some(replaced) = self.router.start_detour(detour) {
                    replaced.offer_undo(&self.shell);
                }
            }
            Msg::Shell(ShellAction::Return) => self.router.leave_detour(),
            Msg::Shell(ShellAction::Preference(change)) => self.preferences.update(change),
            Msg::Shell(ShellAction::Notify(toast)) => {
                let link = ctx.link().clone();
                let dismiss = move || link.send_message(Msg::Shell(ShellAction::Dismiss));
                self.toast_timer = (!toast.is_error).then(|| Timeout::new(TOAST_MS, dismiss));
                self.toast = Some(toast);
            }
            Msg::Resized => {}
            Msg::HistoryMoved => self.router.on_history_move(),
            Msg::FragmentChanged => {
                self.follow_fragment();
                self.shell.open(OpenRequest::Link);
            }
            Msg::Dialog(dialog) => self.router.update(Route { dialog, ..before.clone() }),
            Msg::Present(present) => self.router.update(Route { present, ..before.clone() }),
            Msg::Shell(ShellAction::Dismiss) => self.toast = None,
        }
        let route = self.router.route();
        if (&route.view, &route.step, route.detour) != (&before.view, &before.step, before.detour) {
            self.toast.take_if(|toast| !toast.is_error || route.view != before.view);
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        crate::browser::dom::finish_rendering();
        let (route, screen) = (self.router.route(), self.router.screen());
        // The other views are mostly names and numbers that keep changing.
        let is_prose = matches!(
            screen,
            Screen::Learn | Screen::Lesson | Screen::Task | Screen::OnCall | Screen::Errors | Screen::Cover
        ) && !route.detour;
        let has_bars = !route.present && !route.embed;
        let close = ctx.link().callback(|()| Msg::Dialog(None));
        html! {
            <div class={classes!("shell", (!has_bars).then_some("bare"))} translate={(!is_prose).then_some("no")}>
                if has_bars {
                    <TopBar page={self.props(route.clone(), true)} section={self.router.section()}
                        routes={self.router.section_routes()} />
                }
                <Presenter page={self.props(route.clone(), true)}>{ self.views() }</Presenter>
                { match route.dialog {
                    Some(Dialog::Keys) => help::shortcuts_dialog(close),
                    Some(Dialog::Terms) => terms::list(close),
                    _ => Html::default(),
                } }
                // A cluster has its own cards, with live values.
                if !screen.has_cluster() && !route.detour {
                    <TermCards has_letter_shortcuts={self.preferences.letter_shortcuts} />
                }
                // The number of children must not change, or Yew would mount the views again.
                if let Some(notice) = &self.toast {
                    { toast(notice, ctx.link().callback(|()| Msg::Shell(ShellAction::Dismiss))) }
                }
            </div>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.focus.update(self.router.route().dialog.clone().filter(Dialog::is_global), &NodeRef::default());
    }
}

impl App {
    fn props(&self, route: Route, is_shown: bool) -> ViewProps {
        let (preferences, is_landing) = (self.preferences, self.router.is_landing);
        ViewProps { route, is_shown, is_landing, preferences, size: dom::window_size(), shell: self.shell.clone() }
    }

    /// Renders the views. The sandbox, the experiments, a pasted log, and the view under a detour stay mounted
    /// while they're hidden.
    fn views(&self) -> Html {
        let (screen, detour) = (self.router.screen(), self.router.detour());
        let page = self.props(self.router.view_route(), detour.is_none());
        let key = self.router.view_key();
        let current = match screen {
            Screen::Learn => html! { <LearnView {key} ..page /> },
            Screen::Lesson => html! { <LessonView {key} ..page /> },
            Screen::Task | Screen::Cause => html! { <DownloadedCluster {key} ..page /> },
            Screen::Errors => html! { <ErrorPage {key} ..page /> },
            Screen::Maker => html! { <MakerView {key} ..page /> },
            Screen::Scenario(scenario) => html! { <SandboxView {key} {page} source={Source::Scenario(scenario)} /> },
            Screen::Live => html! { <Live {key} ..page /> },
            Screen::OnCall => html! { <OnCall {key} ..page /> },
            Screen::Incident => html! { <IncidentView {key} ..page /> },
            Screen::Teach => html! { <Teach {key} ..page /> },
            Screen::Sandbox | Screen::Experiments | Screen::Explain | Screen::Cover => Html::default(),
        };
        let mounted_props =
            |target: Screen, route: &Route| self.props(route.clone(), screen == target && detour.is_none());
        // A lesson has its own worker, so the sandbox's can start later.
        let source = Source::Sandbox {
            is_deferred: matches!(
                screen,
                Screen::Lesson | Screen::Task | Screen::Cause | Screen::Maker | Screen::Incident
            ),
        };
        let experiments = mounted_props(Screen::Experiments, &self.router.experiments);
        html! {
            <>
                <SandboxView page={mounted_props(Screen::Sandbox, &self.router.sandbox)} {source} />
                <Experiments ..experiments />
                <PasteView ..mounted_props(Screen::Explain, &View::Explain.into()) />
                <>{ current }</>
                <>{ for detour.map(|detour| html! {
                    <SandboxView key={Rc::as_ptr(&detour) as usize} page={self.props(self.router.route().clone(), true)}
                        source={Source::Detour(detour.clone())} />
                }) }</>
            </>
        }
    }

    /// Opens the session or the lessons in the URL's fragment.
    fn follow_fragment(&mut self) {
        let mut route = self.router.route().clone();
        if url::session_link().is_some() {
            route = Route::of_session(&route);
        }
        if let Some(path) = url::served_file() {
            url::clear_fragment();
            wasm_bindgen_futures::spawn_local(drop_and_paste::open_served_file(path, self.shell.clone()));
        }
        if let Err(message) = custom_lessons::import_from_url(&mut route) {
            self.shell.show_error(message);
        }
        self.router.visit(route);
    }
}

fn toast(toast: &Toast, dismiss: Callback<()>) -> Html {
    let button = toast.button.clone().map(|(label, callback)| {
        let dismiss = dismiss.clone();
        let onclick = move |_| {
            dismiss.emit(());
            callback.emit(());
        };
        html! { <button class="btn line" {onclick}>{ label }</button> }
    });
    html! {
        <div class="toast" role={if toast.is_error { "alert" } else { "status" }}>
            { icon(if toast.is_error { "warn" } else { "check" }, 18) }<p>{ &toast.text }</p>{ button }
            <button class="tbtn" aria-label="Dismiss this notice" onclick={dismiss.reform(drop)}>
                { icon("x", 14) }
            </button>
        </div>
    }
}

/// Listens to the window, the browser's history, the system's theme, and the keys that work in every view.
fn listeners(ctx: &Context<App>) -> Vec<EventListener> {
    let listen = |name: &'static str, msg: fn() -> Msg| {
        let link = ctx.link().clone();
        EventListener::new(&window(), name, move |_| link.send_message(msg()))
    };
    let link = ctx.link().clone();
    let keys = dom::on_key(KeyOrder::Last, move |event| {
        let has_dialog = dom::find(".dialog").is_some();
        match dom::shortcut(event).as_deref() {
            Some("?") if !has_dialog => link.send_message(Msg::Dialog(Some(Dialog::Keys))),
            Some("Escape") if has_dialog => link.send_message(Msg::Dialog(None)),
            _ => return false,
        }
        true
    });
    let theme = window().match_media("(prefers-color-scheme: dark)").ok().flatten().map(|query| {
        let link = ctx.link().clone();
        EventListener::new(&query.clone(), "change", move |_| {
            link.send_message(Msg::Shell(ShellAction::Preference(Preference::SystemTheme(query.matches()))));
        })
    });
    let listeners = [
        keys,
        listen("resize", || Msg::Resized),
        listen("popstate", || Msg::HistoryMoved),
        listen("hashchange", || Msg::FragmentChanged),
    ];
    listeners.into_iter().chain(theme).collect()
}
