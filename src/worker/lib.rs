//! The web worker, which owns the session, runs the simulation, and responds to the page.
//!
//! It computes in slices of a few milliseconds, so that messages from the page never wait long, and it saves
//! automatically every few seconds. Outside a worker (under Node.js), only the exported functions run.

mod branches;
mod commands;
mod explorer;
mod grading;
mod incident;
mod journal;
mod lesson_editor;
mod lock;
mod opening;
mod programs;
mod run;
mod saved_sessions;
mod saver;
mod sharing;
mod storage;
mod tasks;

use crate::session::{Observation, Rebalancing, Session, Trial};
use journal::Journal;
use run::Run;
use saver::Saver;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use tasks::Task;
use terrarium_base as base;
use terrarium_errors::{annotate, explain};
use terrarium_model::detour::Request;
use terrarium_model::link::{Answer, Parsed, Question, ToPage, ToWorker, decode, encode};
use terrarium_sim::{explore, script, session, sim};
use terrarium_watch::activity::activity;
use terrarium_watch::branches::Track;
use terrarium_watch::history::HistoryAnalyzer;
use terrarium_watch::history::{lag_history, log_page};
use terrarium_watch::queries::{parse, vocabulary};
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

/// A membership change, and the rebalance protocols that it still has to be simulated with.
type RunningTrial = (Trial, VecDeque<(Rebalancing, Observation)>);

/// The worker's state.
struct Worker {
    scope: DedicatedWorkerGlobalScope,
    run: RefCell<Option<Run>>,
    task: RefCell<Option<Task>>,
    /// The history analysis in progress.
    analyzer: RefCell<Option<HistoryAnalyzer>>,
    /// The rebalance comparison in progress.
    trial: RefCell<Option<RunningTrial>>,
    /// A copy of the session that a learner can explore before making a prediction.
    preview_session: RefCell<Option<Session>>,
    /// The lesson's incident, if it's part of the diagnosis quiz.
    incident_case: RefCell<Option<explore::IncidentCase>>,
    saver: RefCell<Option<Rc<Saver>>>,
    /// The link to the session that a temporary worker continues.
    resume_link: Cell<Option<String>>,
    journal: Journal,
    incident: RefCell<Option<terrarium_teach::incident::OnCall>>,
    comparison: branches::ComparisonState,
    /// The lesson that is being edited.
    editor: lesson_editor::LessonEditor,
    /// Messages that arrived before the session was open. `None` once it's open.
    early_messages: RefCell<Option<Vec<ToWorker>>>,
    /// Whether the page wants the explorer to stop.
    should_stop_exploring: Cell<bool>,
    /// Whether the page has been told that the script stopped.
    has_reported_stop: Cell<bool>,
}

/// Starts the worker. Does nothing if this code isn't running in one.
pub fn start() {
    let Some(scope) = scope() else { return };
    std::panic::set_hook(Box::new(report_panic));
    let worker = Rc::new(Worker {
        scope,
        run: RefCell::new(None),
        task: RefCell::new(None),
        analyzer: RefCell::new(None),
        trial: RefCell::new(None),
        preview_session: RefCell::new(None),
        incident_case: RefCell::new(None),
        saver: RefCell::new(None),
        resume_link: Cell::new(None),
        journal: Journal::default(),
        incident: RefCell::new(None),
        comparison: branches::ComparisonState::default(),
        editor: lesson_editor::LessonEditor::default(),
        early_messages: RefCell::new(Some(Vec::new())),
        should_stop_exploring: Cell::new(false),
        has_reported_stop: Cell::new(false),
    });
    let listener = {
        let worker = worker.clone();
        Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            let bytes = js_sys::Uint8Array::new(&event.data()).to_vec();
            match decode(&bytes) {
                Some(Request::Session(message)) => worker.clone().handle(*message),
                Some(Request::Import { bytes, title }) => {
                    worker.clone().handle(ToWorker::Import { bytes: saved_sessions::with_title(bytes, &title) })
                }
                Some(Request::Fork { title }) => worker.fork(&title),
                Some(Request::Activity(at)) => worker.send_report(|track| Parsed::Activity(activity(track, at))),
                Some(Request::Lag(group, partitions)) => {
                    worker.send_report(|track| Parsed::Lag(lag_history(&track.watch, &group, &partitions)));
                }
                Some(Request::OperatorMetrics) => {
                    worker.send_report(|track| {
                        Parsed::OperatorMetrics(terrarium_sim::sim::operator_metrics(
                            track.watch.full_session().world(),
                        ))
                    });
                }
                Some(Request::Logs(at, filter)) => {
                    worker.send_report(|track| Parsed::Logs(log_page(&track.watch, at, &filter, annotate)));
                }
                Some(Request::Explain(log)) => {
                    worker.send(&ToPage::Parsed(Parsed::Explanation(explain(&log).map_err(str::to_owned))));
                }
                Some(Request::Grade { file, seed }) => {
                    wasm_bindgen_futures::spawn_local(worker.clone().grade(file, seed))
                }
                Some(Request::Incident(request)) => worker.serve_incident(request),
                Some(Request::Resume { link }) => worker.resume_link.set(Some(link)),
                None => worker.send(&ToPage::Failed {
                    message: "The worker received a message it can’t read. Reload the page.".into(),
                }),
            }
        })
    };
    worker.scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // The listener must live as long as the worker.
    listener.forget();
    worker.send(&ToPage::Vocabulary(Box::new(vocabulary().clone())));
    worker.send(&ToPage::Ready);
}

fn scope() -> Option<DedicatedWorkerGlobalScope> {
    js_sys::global().dyn_into().ok()
}

/// Returns the path of the page's directory on its host. The page passes it as the worker's name.
fn folder() -> String {
    js_sys::Reflect::get(&js_sys::global(), &"name".into()).ok().and_then(|it| it.as_string()).unwrap_or_default()
}

fn post(scope: &DedicatedWorkerGlobalScope, message: &ToPage) {
    let bytes = js_sys::Uint8Array::from(encode(message).as_slice());
    let transfer = js_sys::Array::of1(&bytes.buffer());
    // This only fails for objects that can't be transferred, and a buffer can.
    let _ = scope.post_message_with_transfer(&bytes, &transfer);
}

/// Reports a panic to the page as an internal error. The last save is unaffected.
fn report_panic(panic: &std::panic::PanicHookInfo<'_>) {
    let location = panic.location().map(|location| format!(" ({location})")).unwrap_or_default();
    let reason = panic.payload_as_str().unwrap_or("an internal check failed");
    let message = format!("The simulation stopped because of an internal error: {reason}{location}.");
    if let Some(scope) = scope() {
        post(&scope, &ToPage::Failed { message });
    }
}

impl Worker {
    /// Sends a message to the page.
    fn send(&self, message: &ToPage) {
        post(&self.scope, message);
    }

    /// Sends the page a report on the open branch.
    fn send_report(&self, make: impl FnOnce(&Track) -> Parsed) {
        if let Some(run) = self.run.borrow().as_ref() {
            self.send(&ToPage::Parsed(make(run.branches.open())));
        }
    }

    fn handle(self: Rc<Self>, message: ToWorker) {
        let can_run_early = message.initializes_worker()
            || matches!(message, ToWorker::Journal { .. } | ToWorker::Ping | ToWorker::Parse(_));
        if let (false, Some(early)) = (can_run_early, self.early_messages.borrow_mut().as_mut()) {
            return early.push(message);
        }
        let action = message.journal_action();
        self.clone().dispatch(message);
        if let Some(action) = action {
            self.count_entry(&action);
            self.save_soon();
        }
    }

    /// Passes a message from the page to its handler in the worker.
    fn dispatch(self: Rc<Self>, message: ToWorker) {
        match message {
            ToWorker::Journal { last, left: unsaved } => {
                self.journal.last_entry.set(last);
                self.journal.unsaved.replace(unsaved);
            }
            ToWorker::Open { script, seed, alone: is_temporary } => {
                let skips_save = self.take_early_removal();
                wasm_bindgen_futures::spawn_local(self.open(script, seed, is_temporary, skips_save));
            }
            ToWorker::Teach { id, seed, still: reduced_motion, text } => {
                self.start_lesson(&id, seed, reduced_motion, text)
            }
            ToWorker::Record => self.record_lesson(),
            ToWorker::Make { text, at_end } => self.run_draft(text, at_end),
            ToWorker::CheckLesson { text } => self.check_lesson(text),
            ToWorker::Search { text } => self.search_alternatives(&text),
            ToWorker::LookAround { id, line } => self.run_preview_command(id, &line),
            ToWorker::Restart { script, seed } => self.restart(&script, seed),
            ToWorker::ScriptOutput => self.send_script_output(),
            ToWorker::Advance { to } => self.start_task(Task::Advance(to)),
            ToWorker::Find { within } => self.start_task(Task::Find(within)),
            ToWorker::Step => self.start_task(Task::Step),
            ToWorker::Seek { goal } => self.seek(goal),
            ToWorker::Command { id, line, anew: starts_branch } => self.run_command(id, &line, starts_branch),
            ToWorker::WhatIf(what_if) => self.start_what_if(&what_if),
            ToWorker::EditBranch(edit) => self.edit_branch(&edit),
            ToWorker::Pair(request) => self.handle_pair_request(request),
            ToWorker::Save { id } => wasm_bindgen_futures::spawn_local(self.save(Some(id))),
            ToWorker::Dissect { id } => {
                let dissection = self.run.borrow().as_ref().and_then(|run| run.dissect(id));
                self.send(&ToPage::Dissected(dissection.map(Box::new)));
            }
            ToWorker::Browse(query) => {
                let records = self.run.borrow().as_ref().map(|run| run.browse(&query));
                self.send(&ToPage::Records(Box::new(records.unwrap_or_default())));
            }
            ToWorker::Allow { id, source } => wasm_bindgen_futures::spawn_local(self.allow_program(id, source)),
            ToWorker::Parse(request) => {
                self.send(&ToPage::Parsed(parse(&request, terrarium_teach::lesson::lesson_of_file)))
            }
            ToWorker::Ping => self.send(&ToPage::Alive),
            ToWorker::Ask(question) => {
                // A challenge is judged exactly where the page has paused.
                if matches!(question, Question::Holds(_) | Question::Until(_)) {
                    self.finish_seeking();
                }
                if let Some(run) = self.run.borrow().as_ref() {
                    let mut response = run.query(&question);
                    if let (Some(case), Answer::Holds(results)) = (self.incident_case.borrow().as_ref(), &mut response)
                    {
                        explore::check_durability(case, run.watch().session().world(), results);
                    }
                    self.send(&ToPage::Told(Box::new(response)));
                }
            }
            ToWorker::Judge => self.start_analysis(),
            ToWorker::Compare(trial) => self.run_trial(trial, None),
            ToWorker::CompareGroup(trial, group) => self.run_trial(trial, Some(&group)),
            ToWorker::Measure { script, seed } => {
                let result = explore::experiment::run(&script, seed).map(|(result, diagnosis)| {
                    self.send(&ToPage::Parsed(Parsed::Diagnosis(diagnosis)));
                    result
                });
                self.send(&ToPage::Measured(result.map(Box::new).map_err(|error| error.message)));
            }
            ToWorker::Break { id, line } => self.change_breakpoints(id, &line),
            ToWorker::SetUp => self.send_setup(),
            ToWorker::Explore { set_up: setup, never: failure_condition, options } => {
                self.explore(&setup, &failure_condition, options)
            }
            ToWorker::StopExploring => self.should_stop_exploring.set(true),
            ToWorker::Saves => wasm_bindgen_futures::spawn_local(self.send_saves(None)),
            ToWorker::Keep { title } => wasm_bindgen_futures::spawn_local(self.save_copy(title)),
            ToWorker::OpenKept { key } => wasm_bindgen_futures::spawn_local(self.open_save(key)),
            ToWorker::Rename { key, title } => wasm_bindgen_futures::spawn_local(self.rename(key, title)),
            ToWorker::Remove { key } => wasm_bindgen_futures::spawn_local(self.remove(key)),
            ToWorker::Import { bytes } => wasm_bindgen_futures::spawn_local(self.import(bytes)),
            ToWorker::ExportCurrent => self.export_current(),
            ToWorker::ExportAs(format) => self.export_as(format),
            ToWorker::Share => self.send_share_link(),
            ToWorker::Follow { link } => wasm_bindgen_futures::spawn_local(self.open_link(link)),
            ToWorker::Export { key } => wasm_bindgen_futures::spawn_local(self.export(key)),
        }
    }
}
