//! Presenter mode. It wraps the view that's being presented, and owns what lasts from one slide to the next: the
//! speaker notes, the QR code, and the blank screen.

mod cover;
mod speaker;

use crate::browser::dom::{self, KeyOrder};
use crate::browser::icons::icon;
use crate::browser::{tab_storage, url};
use crate::store::playlist;
use crate::widgets::cluster::Action;
use crate::widgets::presentation::channel::{NotesMessage, PresentedContent};
use crate::widgets::presentation::{Controls, Presented, SLIDES_KEY, agenda, current_item, keep_focus, neighbor};
use crate::widgets::shell::{ShellAction, ViewProps};
pub(crate) use cover::is_on_cover;
use gloo::events::EventListener;
use speaker::Speaker;
use terrarium_model::route::Route;
use yew::prelude::*;

/// How much larger the text above the stage can be.
const TEXT_SIZES: [&str; 3] = ["1", "1.12", "1.25"];

const TEXT_SIZE_KEY: &str = "terrarium-text-size";

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub(crate) page: ViewProps,
    pub(crate) children: Html,
}

pub(crate) enum Msg {
    /// The view reports what's on screen.
    Shown(Presented),
    Notes(NotesMessage),
    OpenNotes,
    ToggleBlank,
    ToggleQrCode,
    NextTextSize,
    /// Leave a slide without a cluster, forward (`true`) or back.
    TurnSlide(bool),
    Exit,
    /// The page's public address has changed.
    Refresh,
}

pub(crate) struct Presenter {
    speaker: Speaker,
    presented: Option<Presented>,
    is_blank: bool,
    shows_qr_code: bool,
    /// An index into [`TEXT_SIZES`].
    text_size: usize,
    keys: Option<EventListener>,
}

impl Component for Presenter {
    type Message = Msg;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().page.shell.inboxes.presenter.connect(ctx.link().callback(Msg::Shown));
        let speaker = Speaker::new(ctx.link().callback(Msg::Notes));
        let text_size = tab_storage::get(TEXT_SIZE_KEY).unwrap_or(0) % TEXT_SIZES.len();
        let mut presenter =
            Self { speaker, presented: None, is_blank: false, shows_qr_code: false, text_size, keys: None };
        Component::changed(&mut presenter, ctx, ctx.props());
        presenter
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &Props) -> bool {
        let (route, root) = (&ctx.props().page.route, gloo::utils::document_element());
        // This fails only for an invalid attribute name.
        let _ = if route.present {
            root.set_attribute("data-mode", "presenter")
        } else {
            root.remove_attribute("data-mode")
        };
        if route.present && playlist::for_route(route).is_some() {
            tab_storage::set(playlist::HAS_PRESENTED_KEY, true);
        }
        self.is_blank &= route.present;
        if !route.present || route.view != old.page.route.view {
            self.shows_qr_code = false;
            self.presented = None;
        }
        if is_on_cover(route) {
            self.presented = Some(cover::presented_content(route));
        }
        self.update_notes(route);
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let ViewProps { route, shell, .. } = &ctx.props().page;
        let mut has_changed = true;
        match msg {
            Msg::Shown(presented) => has_changed = self.presented.replace(presented).is_none(),
            Msg::Notes(message) => {
                if let Some(key) = self.speaker.receive(message).filter(|_| route.present) {
                    match message_for_key(&key, is_on_cover(route), self.shows_qr_code) {
                        Some(msg) => ctx.link().send_message(msg),
                        None => shell.inboxes.cluster.send(Action::Clicker(key)),
                    }
                }
            }
            Msg::OpenNotes => {
                speaker::open(&url::notes_url(&route.view, self.seed()));
            }
            Msg::ToggleBlank => self.is_blank = !self.is_blank,
            Msg::NextTextSize => {
                self.text_size = (self.text_size + 1) % TEXT_SIZES.len();
                tab_storage::set(TEXT_SIZE_KEY, self.text_size);
            }
            Msg::ToggleQrCode if is_on_cover(route) => {}
            Msg::ToggleQrCode => {
                self.shows_qr_code = !self.shows_qr_code;
                shell.inboxes.cluster.send(Action::Play(false));
            }
            Msg::TurnSlide(next) => {
                // A new presentation doesn't continue the previous one.
                if next && route.extra_param("end").is_none() && current_item(route).is_none() {
                    tab_storage::remove(SLIDES_KEY);
                }
                shell.visit(neighbor(route, next).unwrap_or_else(|| route.clone()));
            }
            Msg::Exit => shell.send(ShellAction::Update(Route { present: false, ..route.clone() })),
            Msg::Refresh => {}
        }
        self.update_notes(route);
        has_changed
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let route = &ctx.props().page.route;
        let controls = if route.present { self.controls(ctx) } else { Controls::default() };
        html! {
            <ContextProvider<Controls> context={controls.clone()}>
                if is_on_cover(route) {
                    <main class="hall">{ cover::cover(ctx, controls.buttons) }{ controls.overlay }</main>
                }
                { ctx.props().children.clone() }
            </ContextProvider<Controls>>
        }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _: bool) {
        let (route, link) = (&ctx.props().page.route, ctx.link().clone());
        // This fails only for a read-only style.
        let _ = gloo::utils::body().style().set_property("--text-size", TEXT_SIZES[self.text_size]);
        let (is_cover, shows_qr_code) = (is_on_cover(route), self.shows_qr_code);
        let handle = move |event: &KeyboardEvent| {
            let is_taken = |key: &String| dom::is_in(event, if key == " " { "a, button" } else { ".menu, .typed" });
            let msg = dom::shortcut(event)
                .filter(|key| !is_taken(key))
                .and_then(|key| message_for_key(&key, is_cover, shows_qr_code));
            msg.map(|msg| link.send_message(msg)).is_some()
        };
        self.keys = (route.present && route.dialog.is_none()).then(|| dom::on_key(KeyOrder::First, handle));
    }
}

impl Presenter {
    /// The seed of the lesson that's on screen.
    fn seed(&self) -> Option<u64> {
        match self.presented.as_ref()?.content {
            PresentedContent::Lesson { seed, .. } => Some(seed),
            PresentedContent::Caption(_) => None,
        }
    }

    fn update_notes(&mut self, route: &Route) {
        match &self.presented {
            _ if !route.present => self.speaker.end(),
            Some(presented) => self.speaker.show(route, &presented.content),
            None => {}
        }
    }

    fn controls(&self, ctx: &Context<Self>) -> Controls {
        let route = &ctx.props().page.route;
        let position = agenda(route).zip(current_item(route)).and_then(|(items, item)| {
            Some(format!("Part {} of {}", items.iter().position(|own| *own == item)? + 1, items.len()))
        });
        let buttons = html! {
            if !route.detour {
                if let Some(position) = position {
                    <span class="position" title="Position in the playlist">{ position }</span>
                }
                if !is_on_cover(route) {
                    <button
                        class="to-notes"
                        onclick={ctx.link().callback(|_| Msg::ToggleQrCode)}
                        onmousedown={keep_focus()}
                        title="Show the QR code (Q)"
                    >
                        { "QR" }
                    </button>
                }
                <button
                    class="to-notes"
                    onclick={ctx.link().callback(|_| Msg::NextTextSize)}
                    onmousedown={keep_focus()}
                    aria-label="Change the text size"
                    title="Change the text size"
                >
                    { "Aa" }
                </button>
                { self.speaker.button(url::notes_url(&route.view, self.seed())) }
                <button
                    class="tbtn"
                    onclick={ctx.link().callback(|_| Msg::Exit)}
                    aria-label="Exit presenter mode"
                    title="Exit presenter mode (Esc)"
                >
                    { icon("x", 18) }
                </button>
            }
        };
        let item = self.presented.as_ref().and_then(|presented| presented.item.clone());
        let overlay = html! {
            <>
                if self.shows_qr_code { { cover::qr_code_overlay(ctx, item, self.seed()) } }
                if self.is_blank { <div class="blank" role="img" aria-label="Blank screen"></div> }
            </>
        };
        Controls { buttons, overlay }
    }
}

/// Returns the presenter's message for a key. The view that's being presented gets all other keys.
fn message_for_key(key: &str, is_cover: bool, shows_qr_code: bool) -> Option<Msg> {
    Some(match key {
        "b" | "B" | "." => Msg::ToggleBlank,
        "n" | "N" => Msg::OpenNotes,
        "q" | "Q" => Msg::ToggleQrCode,
        // A key that would change the slide only hides the QR code.
        " " | "PageDown" | "ArrowRight" | "PageUp" | "ArrowLeft" | "Home" | "Escape" if shows_qr_code => {
            Msg::ToggleQrCode
        }
        " " | "PageDown" | "ArrowRight" if is_cover => Msg::TurnSlide(true),
        "PageUp" | "ArrowLeft" if is_cover => Msg::TurnSlide(false),
        "Escape" | "f" | "F" if is_cover => Msg::Exit,
        _ => return None,
    })
}
