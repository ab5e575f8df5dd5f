//! Modal dialogs. At most one is open at a time, and the URL says which.

pub(crate) mod compose;
pub(crate) mod configs;
pub(crate) mod explorer;
pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod rebalancing;
pub(crate) mod scenarios;
pub(crate) mod script;
pub(crate) mod sessions;
pub(crate) mod share;
pub(crate) mod what_if;

use crate::app::{App, Msg, help};
use crate::course::own;
use crate::session::{Phase, Session};
use crate::widgets::panels::branches;
use crate::widgets::stage;
use crate::widgets::stage::{breakpoints, guarantees};
use crate::widgets::terms;
use compose::Compose;
use configs::Configs;
use explorer::Explorer;
use terrarium_model::address::Dialog;
use terrarium_model::compare::Sides;
use terrarium_model::forms::{Addition, Draft};
use terrarium_model::link::{Format, Question, ToWorker};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

/// A sub-step of a dialog. The URL names only the dialog, so a reload returns to its first screen.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// Imports a config. Reached from the New cluster dialog.
    Import,
    /// Opens a script. Reached from the New cluster dialog.
    Script,
    /// Exports the open session as code. Reached from the Sessions dialog.
    Export(Format),
}

impl Step {
    /// Requests the step's data from the worker, and returns the dialog that the step belongs to.
    pub(crate) fn begin(self, session: &Session) -> Dialog {
        match self {
            Self::Import | Self::Script => Dialog::Cluster,
            Self::Export(format) => {
                session.export_as(format);
                Dialog::Sessions
            }
        }
    }
}

/// Requests the data that a dialog needs when it opens.
pub(crate) fn ask(dialog: &Dialog, app: &App) {
    let session = &app.session;
    match dialog {
        Dialog::Keys | Dialog::Terms | Dialog::Cluster | Dialog::Laws | Dialog::Breakpoints => {}
        Dialog::Explorer => session.ask_for_set_up(),
        Dialog::Branches | Dialog::WhatIf | Dialog::Compare(_) => session.stand_still(),
        Dialog::Sessions => session.about_saves(&ToWorker::Saves),
        Dialog::Share if session.is_for_lessons() => share::own_lesson(app)
            .filter(|text| !own::has_passed(text))
            .into_iter()
            .for_each(|text| session.check_lesson(text)),
        Dialog::Share => session.share(),
        Dialog::Judgement => session.judge(),
        Dialog::Rebalancing(change) => session.run_trial(rebalancing::trial(*change), rebalancing::own_group(app)),
        Dialog::New => session.forget_verdict(),
        Dialog::Configs(owner) => {
            session.forget_verdict();
            session.question(Question::Catalogue(owner.clone()));
            session.question(Question::Settings(owner.clone()));
        }
    }
}

/// Renders the open dialog.
pub(crate) fn dialogs(app: &App, ctx: &Context<App>) -> Html {
    // A lesson that doesn't run still gets its warning.
    let is_lesson_shared = app.address.dialog == Some(Dialog::Share) && share::own_lesson(app).is_some();
    let open = app.address.dialog.as_ref().filter(|_| app.session.phase() == Phase::Open || is_lesson_shared);
    open.map(|dialog| self::dialog(dialog, app, ctx)).unwrap_or_default()
}

fn dialog(dialog: &Dialog, app: &App, ctx: &Context<App>) -> Html {
    let (run, ask) = (ctx.link().callback(Msg::Do), ctx.link().callback(Msg::Ask));
    let close = ctx.link().callback(|()| Msg::Close);
    let verdict = app.session.verdict();
    match (dialog, app.step) {
        (Dialog::Cluster, Some(Step::Import)) => return import::dialog(app, ctx),
        (Dialog::Cluster, Some(Step::Script)) => return script::dialog(app, ctx),
        (Dialog::Sessions, Some(Step::Export(format))) => return export::dialog(format, app, ctx),
        _ => {}
    }
    match dialog {
        Dialog::Keys => help::help(ctx),
        Dialog::Terms => terms::list(close),
        Dialog::Cluster => scenarios::dialog(ctx),
        Dialog::Branches => branches::dialog(app, ctx),
        Dialog::WhatIf => {
            let modes = ctx.link().callback(|_| Msg::Open(Dialog::Compare(Sides::Modes)));
            html! { <what_if::Form session={app.session.clone()} {close} {modes} /> }
        }
        // A comparison replaces the whole view.
        Dialog::Compare(_) => Html::default(),
        Dialog::Sessions => sessions::sessions(app, ctx),
        Dialog::Share => share::share(app, ctx),
        Dialog::Laws => guarantees::dialog(app, ctx),
        Dialog::Breakpoints => breakpoints::dialog(app, ctx),
        Dialog::Explorer => {
            html! { <Explorer session={app.session.clone()} set_up={app.session.set_up()} progress={app.session.search_progress()} {close} /> }
        }
        Dialog::Judgement => guarantees::judgement(app, ctx),
        Dialog::Rebalancing(change) => rebalancing::dialog(*change, app, ctx),
        Dialog::New => {
            html! { <Compose session={app.session.clone()} drafts={drafts(app)} {verdict} {ask} {run} {close} /> }
        }
        Dialog::Configs(owner) => {
            let (settings, catalogue) = (app.session.settings(), app.session.catalogue());
            html! { <Configs owner={owner.clone()} {settings} {catalogue} {verdict} {ask} {run} {close} /> }
        }
    }
}

/// Returns the initial draft for each kind of thing that can be added.
fn drafts(app: &App) -> Vec<Draft> {
    let topic = app.partition().map(|tp| tp.topic.to_string());
    let draft = |addition| app.session.with(|p| Draft::new(addition, p.scene(), topic.as_deref())).flatten();
    Addition::ALL.into_iter().chain([Addition::ShareGroup]).filter_map(draft).collect()
}

/// Renders a dialog's frame. Calls `close` on Escape or on a click outside the dialog.
pub(crate) fn frame(title: &str, close: Callback<()>, body: Html, buttons: Html) -> Html {
    let escape = {
        let close = close.clone();
        Callback::from(move |event: KeyboardEvent| {
            // The page's shortcuts don't apply inside a dialog.
            event.stop_propagation();
            if event.key() == "Escape" {
                close.emit(());
            }
        })
    };
    html! {
        <>
            <div class="shade dim" onclick={close.reform(|_: MouseEvent| ())}></div>
            <div class="dialog" role="dialog" aria-modal="true" aria-label={title.to_owned()} onkeydown={escape}>
                <h2>{ title }</h2>
                <div class="body" tabindex="0">{ body }</div>
                <div class="acts row">{ buttons }</div>
            </div>
        </>
    }
}

/// Returns the open dialog, if it's showing.
pub(crate) fn top(app: &App) -> Option<Dialog> {
    app.address.dialog.clone().filter(|_| app.session.phase() == Phase::Open)
}

/// Moves the focus into a dialog when it opens, and restores it when the dialog closes.
#[derive(Default)]
pub(crate) struct Focus {
    top: Option<Dialog>,
    /// The element that had the focus before the first dialog opened.
    before: Option<HtmlElement>,
    /// Set when the dialog moves to a sub-step, which removes the focused element.
    pub(crate) has_stepped: bool,
}

impl Focus {
    /// Updates the focus for the dialog that's now on top.
    pub(crate) fn settle(&mut self, top: Option<Dialog>, canvas: &NodeRef) {
        let has_stepped = std::mem::take(&mut self.has_stepped);
        if top == self.top {
            if has_stepped {
                focus_first();
            }
            return;
        }
        let focused = gloo::utils::document().active_element().and_then(|e| e.dyn_into::<HtmlElement>().ok());
        if self.top.is_none() {
            self.before = focused;
        }
        self.top = top;
        if self.top.is_some() {
            focus_first();
            return;
        }
        let before = self.before.take().filter(|element| element.is_connected() && element.tag_name() != "BODY");
        match before {
            // A removed element doesn't need focus.
            Some(element) => drop(element.focus()),
            None => stage::focus(canvas),
        }
    }
}

/// Focuses the dialog's default control.
fn focus_first() {
    let all = gloo::utils::document().query_selector_all(".dialog .first").ok();
    let last = all.and_then(|all| all.get(all.length().checked_sub(1)?));
    if let Some(first) = last.and_then(|e| e.dyn_into::<HtmlElement>().ok()) {
        // A removed element doesn't need focus.
        let _ = first.focus();
    }
}
