//! Modal dialogs. At most one is open at a time, and the URL says which.

pub(crate) mod add_form;
pub(crate) mod configs;
pub(crate) mod explorer;
pub(crate) mod export;
pub(crate) mod import;
mod risk;
pub(crate) mod scenarios;
pub(crate) mod script;
mod send;
pub(crate) mod sessions;
pub(crate) mod share;
pub(crate) mod what_if;

use crate::session::{Phase, Session};
use crate::store::custom_lessons;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::panels::branches;
use crate::widgets::stage;
use crate::widgets::stage::{breakpoints, guarantees};
use add_form::AddForm;
use configs::Configs;
use explorer::Explorer;
use terrarium_model::compare::Sides;
use terrarium_model::forms::{Addition, Draft};
use terrarium_model::lesson::changes_setting;
use terrarium_model::link::{Format, Instruction, Question};
use terrarium_model::route::{Dialog, Route};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

/// The part of a dialog's state that isn't in the URL.
#[derive(Default)]
pub(crate) struct State {
    pub(crate) step: Option<Step>,
    /// The initial script in the "Open a script" dialog.
    pub(crate) script: script::ScriptSource,
    /// The view that opened the import dialog, unless that was the sandbox. Canceling returns to it.
    pub(crate) import_origin: Option<Route>,
    pub(crate) focus: Focus,
}

/// A sub-step of a dialog. The URL names only the dialog, so a reload returns to its first screen.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// Opens a script. Reached from the New cluster dialog.
    Script,
    /// Exports the open session as code. Reached from the Sessions dialog.
    Export(Format),
}

impl Step {
    /// Requests the step's data from the worker, and returns the dialog that the step belongs to.
    pub(crate) fn start(self, session: &Session) -> Dialog {
        match self {
            Self::Script => Dialog::NewCluster,
            Self::Export(format) => {
                session.export_as(format);
                Dialog::Sessions
            }
        }
    }
}

/// Requests the data that a dialog needs when it opens.
pub(crate) fn request_data(dialog: &Dialog, cluster: &Cluster) {
    let session = &cluster.session;
    match dialog {
        Dialog::Keys
        | Dialog::Terms
        | Dialog::NewCluster
        | Dialog::Import
        | Dialog::Guarantees
        | Dialog::Breakpoints
        | Dialog::Send(_)
        | Dialog::Task => {}
        Dialog::Explorer => session.request_setup(),
        Dialog::Branches | Dialog::WhatIf | Dialog::Compare(_) => session.pause_if_playing(),
        Dialog::Sessions => session.manage_saves(&Instruction::ListSaves),
        Dialog::Share if session.is_for_lessons() => {
            if let Some(text) = share::custom_lesson_source(cluster).filter(|text| !custom_lessons::has_passed(text)) {
                session.check_lesson(text);
            }
        }
        Dialog::Share => session.request_share_link(),
        Dialog::HistoryCheck => session.request_analysis(),
        Dialog::Add => session.clear_verdict(),
        Dialog::Configs(owner) => {
            session.clear_verdict();
            session.send_query(Question::Catalogue(owner.clone()));
            session.send_query(Question::Settings(owner.clone()));
        }
    }
}

/// Renders the open dialog.
pub(crate) fn dialogs(cluster: &Cluster) -> Html {
    // A lesson that doesn't run still gets its warning.
    let is_lesson_shared =
        cluster.route.dialog == Some(Dialog::Share) && share::custom_lesson_source(cluster).is_some();
    match &cluster.route.dialog {
        Some(dialog) if cluster.session.phase() == Phase::Open || is_lesson_shared => self::dialog(dialog, cluster),
        Some(dialog) if !dialog.is_global() && cluster.session.download_progress().is_some() => waiting_dialog(cluster),
        _ => Html::default(),
    }
}

/// Replaces a dialog until the simulator has been downloaded.
fn waiting_dialog(cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let body = html! { <p role="status">{ "This will open as soon as the simulator has finished downloading." }</p> };
    let buttons = html! { <button class="btn line" onclick={close.reform(drop)}>{ "Cancel" }</button> };
    frame("Waiting for the simulator", close, body, buttons)
}

/// The switch between the two halves of **Clusters**.
fn clusters_switch(sender: &Sender, open: &Dialog) -> Html {
    let button = |(dialog, label): (Dialog, &'static str)| {
        let is_open = dialog == *open;
        let onclick = sender.batch_callback(move |_| (!is_open).then(|| Action::Open(dialog.clone())));
        html! { <button {onclick} aria-pressed={is_open.to_string()}>{ label }</button> }
    };
    let choices = [(Dialog::NewCluster, "New cluster"), (Dialog::Sessions, "Sessions")];
    html! { <div class="seg clusters" role="group" aria-label="Clusters">{ for choices.map(button) }</div> }
}

/// Chooses which dialog to render.
fn dialog(dialog: &Dialog, cluster: &Cluster) -> Html {
    let (run, query) = (cluster.sender.callback(Action::RunCommand), cluster.sender.callback(Action::Query));
    let close = cluster.sender.callback(|()| Action::Close);
    let verdict = cluster.session.verdict();
    match (dialog, cluster.dialog.step) {
        (Dialog::NewCluster, Some(Step::Script)) => return script::dialog(cluster),
        (Dialog::Sessions, Some(Step::Export(format))) => return export::dialog(format, cluster),
        _ => {}
    }
    match dialog {
        // The root or the view shows these.
        Dialog::Keys | Dialog::Terms | Dialog::Task => Html::default(),
        // Only the sandbox can replace its session.
        Dialog::Import if cluster.is_sandbox => import::dialog(cluster),
        Dialog::NewCluster | Dialog::Import => scenarios::dialog(&cluster.sender),
        Dialog::Branches => branches::dialog(cluster),
        Dialog::WhatIf => {
            let modes = cluster.sender.callback(|_| Action::Open(Dialog::Compare(Sides::Modes)));
            html! { <what_if::Form session={cluster.session.clone()} {close} compare_modes={modes} /> }
        }
        // A comparison replaces the whole view.
        Dialog::Compare(_) => Html::default(),
        Dialog::Sessions => sessions::sessions(cluster),
        Dialog::Share => share::share(cluster),
        Dialog::Guarantees => guarantees::dialog(cluster),
        Dialog::Breakpoints => breakpoints::dialog(cluster),
        Dialog::Explorer => {
            html! {
                <Explorer
                    session={cluster.session.clone()}
                    setup={cluster.session.setup()}
                    progress={cluster.session.search_progress()}
                    {close}
                />
            }
        }
        Dialog::HistoryCheck => guarantees::history_check_dialog(cluster),
        Dialog::Add => {
            html! {
                <AddForm session={cluster.session.clone()} drafts={drafts(cluster)} {verdict} {query} {run} {close} />
            }
        }
        Dialog::Configs(owner) => {
            let (settings, catalog) = (cluster.session.settings(), cluster.session.catalog());
            let lesson = cluster.session.lesson();
            let is_featured =
                |name: &String| lesson.iter().flat_map(|it| &it.tasks).any(|task| changes_setting(task, name));
            let featured: Vec<String> =
                catalog.iter().flat_map(|it| &it.configs).map(|it| it.name.clone()).filter(is_featured).collect();
            html! { <Configs owner={owner.clone()} {featured} {settings} {catalog} {verdict} {query} {run} {close} /> }
        }
        Dialog::Send(producer) => {
            let partitions = cluster.session.with_player(|player| {
                let topic = &player.scene().producers.get(producer.as_str())?.topic;
                Some(player.scene().topics.get(topic)?.partitions as usize)
            });
            html! {
                <send::SendRecord
                    producer={producer.clone()}
                    partitions={partitions.flatten().unwrap_or(0)}
                    {run}
                    {close}
                />
            }
        }
    }
}

/// Returns the initial draft for each kind of thing that can be added.
fn drafts(cluster: &Cluster) -> Vec<Draft> {
    let topic = cluster.partition().map(|tp| tp.topic.to_string());
    let draft = |addition| cluster.session.with_player(|p| Draft::new(addition, p.scene(), topic.as_deref())).flatten();
    Addition::ALL.into_iter().chain([Addition::ShareGroup]).filter_map(draft).collect()
}

/// Renders a dialog's frame. Calls `close` on Escape or on a click outside the dialog.
pub(crate) fn frame(title: &str, close: Callback<()>, body: Html, buttons: Html) -> Html {
    let onkeydown = {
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
            <div class="dialog" role="dialog" aria-modal="true" aria-label={title.to_owned()} onkeydown={onkeydown}>
                <h2>{ title }</h2>
                <div class="body" tabindex="0">{ body }</div>
                <div class="acts row">{ buttons }</div>
            </div>
        </>
    }
}

pub(crate) fn visible_dialog(cluster: &Cluster) -> Option<Dialog> {
    cluster.route.dialog.clone().filter(|dialog| !dialog.is_global() && cluster.session.phase() == Phase::Open)
}

/// Moves the focus into a dialog when it opens, and restores it when the dialog closes.
#[derive(Default)]
pub(crate) struct Focus {
    dialog: Option<Dialog>,
    /// The element that had the focus before the first dialog opened.
    previous_element: Option<HtmlElement>,
    /// Set when the dialog moves to a sub-step, which removes the focused element.
    pub(crate) has_stepped: bool,
}

impl Focus {
    /// Updates the focus for the dialog that's now on top.
    pub(crate) fn update(&mut self, dialog: Option<Dialog>, canvas: &NodeRef) {
        let has_stepped = std::mem::take(&mut self.has_stepped);
        if dialog == self.dialog {
            if has_stepped {
                focus_first();
            }
            return;
        }
        let focused = gloo::utils::document().active_element().and_then(|e| e.dyn_into::<HtmlElement>().ok());
        if self.dialog.is_none() {
            self.previous_element = focused;
        }
        self.dialog = dialog;
        if self.dialog.is_some() {
            focus_first();
            return;
        }
        let previous =
            self.previous_element.take().filter(|element| element.is_connected() && element.tag_name() != "BODY");
        match previous {
            // A removed element doesn't need focus.
            Some(element) => drop(element.focus()),
            None => stage::focus(canvas),
        }
    }
}

/// Focuses the dialog's default control.
fn focus_first() {
    let controls = gloo::utils::document().query_selector_all(".dialog .first").ok();
    let last = controls.and_then(|controls| controls.get(controls.length().checked_sub(1)?));
    if let Some(first) = last.and_then(|e| e.dyn_into::<HtmlElement>().ok()) {
        // A removed element doesn't need focus.
        let _ = first.focus();
    }
}
