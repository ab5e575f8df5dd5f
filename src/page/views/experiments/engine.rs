//! The view's requests to the engine: reading text, checking the form, and running the simulations.

use super::opening::Link;
use super::outcome::Outcome;
use super::pool::{Pool, WorkerEvent};
use super::{Action, Experiments, LINKED_INDEX};
use crate::base::reports::Experiment;
use crate::session::{Phase, Session, SessionOptions};
use crate::widgets::shell::Shell;
use std::rc::Rc;
use terrarium_model::experiment::{ClusterNumbers, FormCheck, Results};
use terrarium_model::link::Request;
use terrarium_model::link::requests::{CheckExperimentForm, ParseResult};
use terrarium_model::scenarios::Scenario;

/// What the parser found, with the text that it read. It's ignored if that text has changed since.
#[derive(Clone)]
pub(super) enum Parsed {
    /// A built-in question whose stored results are missing.
    BuiltIn(ParseResult<Box<Experiment>>),
    Link(String, ParseResult<Box<Experiment>>),
    Script(String, ParseResult<Box<Experiment>>),
    Cluster(String, Result<ClusterNumbers, String>),
    Form(String, Box<FormCheck>),
}

impl Experiments {
    /// Returns the session whose worker parses scripts, and creates it if necessary.
    pub(super) fn parser(&mut self) -> &Session {
        self.parser.get_or_insert_with(|| {
            let options = SessionOptions {
                scenario: Scenario::named("empty"),
                is_ephemeral: true,
                is_illustration: true,
                seed: None,
            };
            let (session, send) = (Session::new(false, options), self.send.clone());
            session.listen(move |_| send.emit(Action::ParserChanged));
            session
        })
    }

    pub(super) fn parse<R: Request>(
        &mut self,
        question: usize,
        request: R,
        wrap: impl FnOnce(R::Response) -> Parsed + 'static,
    ) {
        let send = self.send.clone();
        self.parser().request(request, move |_, response| send.emit(Action::Parsed(question, wrap(response))));
    }

    pub(super) fn on_parsed(&mut self, question: usize, parsed: Parsed, shell: &Shell) {
        let workspace = &mut self.workspaces[question];
        let is_in_editor = |text: &str| workspace.form.editor.as_ref().is_some_and(|(_, current)| current == text);
        let is_opening = |script: &str| matches!(&self.location.link, Some(Link::Pending(it)) if it == script);
        match parsed {
            Parsed::BuiltIn(Ok(experiment)) => self.set_built_in(question, *experiment),
            Parsed::Link(script, result) if is_opening(&script) => match result {
                Ok(experiment) => self.open_link(*experiment, shell),
                Err((line, message)) => self.location.link = Some(Link::Failed(format!("Line {line}: {message}."))),
            },
            Parsed::Script(text, result) if is_in_editor(&text) => match result {
                Ok(experiment) => self.use_script(question, *experiment, shell),
                Err((line, message)) => workspace.editor_error = Some(format!("Line {line}: {message}")),
            },
            Parsed::Cluster(text, result) if is_in_editor(&text) => match result {
                Ok(numbers) => {
                    workspace.form.editor = None;
                    self.import(question, &numbers, shell);
                }
                Err(message) => workspace.editor_error = Some(message),
            },
            Parsed::Form(script, check) if workspace.script().as_ref() == Some(&script) => {
                workspace.last_check = Some((script, *check));
                self.start_if_wanted(question);
            }
            _ => {}
        }
    }

    /// Handles the parser's crash or recovery, and returns whether there was one.
    pub(super) fn on_parser_change(&mut self) -> bool {
        match self.parser.as_ref().map(|parser| parser.phase()) {
            Some(Phase::Failed(message)) => {
                // The next request gets a new worker. The pending ones aren't repeated, because one may be the cause.
                self.parser = None;
                self.failure = Some(message);
                for workspace in &mut self.workspaces {
                    workspace.wants_run = false;
                }
                if let Some(link @ Link::Pending(_)) = &mut self.location.link {
                    *link = Link::Failed("The simulator stopped before it had read this experiment.".into());
                }
                true
            }
            Some(Phase::Open) => self.failure.take().is_some(),
            _ => false,
        }
    }

    /// Checks the form if it has changed. The defaults don't need the engine.
    pub(super) fn check(&mut self, question: usize) {
        let workspace = &mut self.workspaces[question];
        let Some(draft) = workspace.cleaned_draft() else { return };
        if workspace.form.draft.is_none() {
            workspace.last_check = Some((draft.to_script(), FormCheck { experiment: draft, errors: Vec::new() }));
        } else if workspace.current_check().is_none() {
            let script = draft.to_script();
            let request = CheckExperimentForm { draft: Box::new(draft) };
            return self.parse(question, request, |check| Parsed::Form(script, check));
        }
        self.start_if_wanted(question);
    }

    pub(super) fn run(&mut self, question: usize) {
        let workspace = &mut self.workspaces[question];
        workspace.wants_run = workspace.pool.is_none();
        self.check(question);
    }

    fn start_if_wanted(&mut self, question: usize) {
        let workspace = &mut self.workspaces[question];
        let wants_run = std::mem::take(&mut workspace.wants_run);
        let Some(check) = workspace.current_check().filter(|check| wants_run && check.errors.is_empty()) else {
            return;
        };
        let results = match Outcome::of(workspace) {
            Some(stopped) if stopped.can_continue() => stopped.results.clone(),
            shown => {
                let results = Rc::new(Results::new(check.experiment.clone()));
                workspace.history.previous = shown.map(|shown| shown.results.clone());
                results
            }
        };
        // One pool already uses every core.
        for other in 0..=LINKED_INDEX {
            self.stop(other);
        }
        let on_message = self.send.reform(move |(worker, message)| Action::Worker(question, worker, message));
        let workspace = &mut self.workspaces[question];
        workspace.pool = Pool::start(&results, &on_message);
        workspace.run_error = workspace.pool.is_none().then(|| "Cannot start a web worker in this browser.".into());
        workspace.history.latest = Some(results);
    }

    pub(super) fn on_worker_message(&mut self, question: usize, worker: usize, message: WorkerEvent) {
        let workspace = &mut self.workspaces[question];
        let (Some(pool), Some(results)) = (&mut workspace.pool, &mut workspace.history.latest) else { return };
        workspace.run_error = pool.on_message(worker, message, Rc::make_mut(results)).err();
        if workspace.run_error.is_some() || results.finished_runs() == results.runs.len() {
            self.stop(question);
        }
    }

    /// Ends a workspace's run, and keeps the simulations that have finished.
    pub(super) fn stop(&mut self, question: usize) {
        self.workspaces[question].wants_run = false;
        if self.workspaces[question].pool.take().is_some() {
            self.save_history(question);
        }
    }
}
