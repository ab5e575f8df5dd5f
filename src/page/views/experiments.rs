//! The Experiments view: a list of questions, a form for the user's numbers, and the results.
//!
//! Each question has its own [`Workspace`], so choosing another one discards nothing. Every response names the
//! workspace that asked for it, so a late one can't end up in the question that's open by then.

mod charts;
mod controls;
mod editing;
mod engine;
mod form;
mod opening;
mod outcome;
mod pool;
mod questions;
mod report;
mod storage;
mod tables;
mod tools;
mod workspace;

use crate::base::reports::{Measure, QUESTIONS};
use crate::browser::dom;
use crate::session::Session;
use crate::widgets::shell::ViewProps;
use editing::{Edit, Snapshot};
use gloo::events::EventListener;
use opening::Location;
use std::rc::Rc;
use terrarium_model::experiment::ClusterNumbers;
use workspace::{Editor, Workspace};
use yew::prelude::*;

/// The index of the workspace for an experiment from a link. The built-in questions come before it.
const LINKED_INDEX: usize = QUESTIONS.len();

/// A message to the view. The action itself is private.
pub(crate) struct Message(Action);

#[derive(Clone)]
enum Action {
    FragmentChanged,
    /// The page is about to close or go into the background.
    Leaving,
    /// The file with a workspace's default results arrived, or failed to.
    Downloaded(usize, Option<String>),
    /// The engine responded to a workspace's request.
    Parsed(usize, engine::Parsed),
    ParserChanged,
    /// A message for a workspace from the pool's worker at the second index.
    Worker(usize, usize, pool::WorkerEvent),
    ShowForm(bool),
    Edit(Edit),
    Reset,
    /// Open a text editor, or close it.
    Editor(Option<Editor>),
    Type(String),
    ApplyText,
    Import(ClusterNumbers),
    Restore(Vec<Snapshot>),
    Run,
    Stop,
    /// Show a variant's charts.
    Select(usize),
    /// Show the reported metric at this index in the heat map.
    Metric(usize),
    /// Open a variant's median run for a metric on the stage.
    Watch(usize, Measure),
    ExportCsv,
    ExportPng,
    Share,
}

/// The view stays mounted while it's hidden, so a run continues while the user is elsewhere.
#[derive(Default)]
pub(crate) struct Experiments {
    workspaces: [Workspace; LINKED_INDEX + 1],
    location: Location,
    /// The session whose worker parses scripts.
    parser: Option<Rc<Session>>,
    /// Why the parser's worker stopped.
    failure: Option<String>,
    /// The selector of the element to focus after the next render.
    focus: Option<&'static str>,
    send: Callback<Action>,
    _listeners: Vec<EventListener>,
}

impl Experiments {
    fn current(&self) -> &Workspace {
        &self.workspaces[self.location.question]
    }

    fn current_mut(&mut self) -> &mut Workspace {
        &mut self.workspaces[self.location.question]
    }
}

impl Component for Experiments {
    type Message = Message;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let send = ctx.link().callback(Message);
        let import = |numbers: Option<ClusterNumbers>| numbers.map(|numbers| Message(Action::Import(numbers)));
        ctx.props().shell.inboxes.experiments.connect(ctx.link().batch_callback(import));
        let listen = |(event, action): (&'static str, Action)| {
            let send = send.clone();
            EventListener::new(&gloo::utils::window(), event, move |_| send.emit(action.clone()))
        };
        let events = [
            ("hashchange", Action::FragmentChanged),
            ("pagehide", Action::Leaving),
            ("visibilitychange", Action::Leaving),
        ];
        let mut view = Self { _listeners: events.map(listen).into(), send, ..Self::default() };
        view.load();
        view.open_route(ctx.props());
        view
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &ViewProps) -> bool {
        if (ctx.props().is_shown, &ctx.props().route.view) != (old.is_shown, &old.route.view) {
            self.open_route(ctx.props());
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, Message(action): Message) -> bool {
        let (page, shell) = (ctx.props(), &ctx.props().shell);
        match action {
            Action::FragmentChanged => self.open_route(page),
            Action::Leaving => self.save_unfinished_runs(),
            Action::Downloaded(question, text) => self.on_download(question, text),
            Action::Parsed(question, parsed) => self.on_parsed(question, parsed, shell),
            Action::ParserChanged => {
                if !self.on_parser_change() {
                    return false;
                }
            }
            Action::Worker(question, worker, message) => self.on_worker_message(question, worker, message),
            Action::ShowForm(is_open) => {
                self.location.is_form_open = is_open;
                self.focus =
                    Some(if is_open { ".experiments .to-questions" } else { ".questions [aria-pressed=true]" });
            }
            Action::Edit(edit) => self.edit(edit),
            Action::Reset => self.reset(shell),
            Action::Editor(editor) => self.set_editor(editor, shell),
            Action::Type(text) => {
                if let Some((_, editor_text)) = &mut self.current_mut().form.editor {
                    *editor_text = text;
                }
            }
            Action::ApplyText => self.apply_text(),
            Action::Import(numbers) => {
                // The sandbox opens the URL without a name next.
                self.location.unnamed = self.location.question;
                self.import(self.location.question, &numbers, shell);
            }
            Action::Restore(snapshots) => self.restore(snapshots, shell),
            Action::Run => {
                self.set_editor(None, shell);
                self.run(self.location.question);
                self.focus =
                    (page.size.0 < report::NARROW_WIDTH || !self.location.is_form_open).then_some("#results h1");
            }
            Action::Stop => self.stop(self.location.question),
            Action::Select(variant) => self.current_mut().selected = Some(variant),
            Action::Metric(index) => self.current_mut().metric = index,
            Action::Watch(variant, measure) => tools::watch_run(self.current(), variant, measure, page),
            Action::ExportCsv => tools::export_csv(self.current()),
            Action::ExportPng => tools::export_png(self.current()),
            Action::Share => tools::share(self.current(), shell),
        }
        self.save_forms();
        page.is_shown
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let page = ctx.props();
        if !page.is_shown {
            return Html::default();
        }
        let panel = match self.current().draft().filter(|_| self.location.is_form_open && self.opening_link().is_none())
        {
            Some(draft) => form::form(self.current(), draft, &self.send),
            None => questions::questions(self, &page.shell),
        };
        html! {
            <>
                <main class="experiments">{ panel }{ report::report(self, page) }</main>
                { tools::rail(self, &page.shell) }
            </>
        }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if let Some(selector) = self.focus.take() {
            dom::focus(selector);
        }
    }
}
