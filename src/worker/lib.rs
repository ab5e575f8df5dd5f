//! The web worker, which owns the session, runs the simulation, and responds to the page.
//!
//! It computes in slices of a few milliseconds, so that messages from the page never wait long, and it saves
//! automatically every few seconds. Outside a worker (under Node.js), only the exported functions run.

mod branches;
mod computing;
mod exploring;
mod grading;
mod incident;
mod journal;
mod lock;
mod making;
mod opening;
mod programs;
mod run;
mod saves;
mod saving;
mod sharing;
mod storage;
mod typing;

use crate::session::{Observation, Rebalancing, Session, Trial};
use computing::Task;
use journal::Journal;
use run::Run;
use saving::Saver;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use terrarium_base as base;
use terrarium_errors::{annotate, explain};
use terrarium_model::detour::Request;
use terrarium_model::link::{Answer, Parsed, Question, ToPage, ToWorker, decode, encode};
use terrarium_sim::{explore, script, session, sim};
use terrarium_watch::activity::activity;
use terrarium_watch::branches::Track;
use terrarium_watch::history::Judging;
use terrarium_watch::queries::log_page;
use terrarium_watch::queries::{lag_history, parse, vocabulary};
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
    judging: RefCell<Option<Judging>>,
    /// The rebalance comparison in progress.
    trial: RefCell<Option<RunningTrial>>,
    /// A copy of the session that a learner can explore before making a prediction.
    aside: RefCell<Option<Session>>,
    /// The lesson's incident, if it's part of the diagnosis quiz.
    case: RefCell<Option<explore::IncidentCase>>,
    saver: RefCell<Option<Rc<Saver>>>,
    /// The link to the session that a temporary worker continues.
    resumed: Cell<Option<String>>,
    journal: Journal,
    incident: RefCell<Option<terrarium_watch::incident::OnCall>>,
    pairing: branches::Pairing,
    /// The lesson that is being edited.
    maker: making::Maker,
    /// Messages that arrived before the session was open. `None` once it's open.
    early: RefCell<Option<Vec<ToWorker>>>,
    /// Whether the page wants the explorer to stop.
    stops_exploring: Cell<bool>,
    /// Whether the page has been told that the script stopped.
    stopped: Cell<bool>,
}

/// Starts the worker. Does nothing if this code isn't running in one.
pub fn start() {
    let Some(scope) = scope() else { return };
    std::panic::set_hook(Box::new(our_fault));
    let worker = Rc::new(Worker {
        scope,
        run: RefCell::new(None),
        task: RefCell::new(None),
        judging: RefCell::new(None),
        trial: RefCell::new(None),
        aside: RefCell::new(None),
        case: RefCell::new(None),
        saver: RefCell::new(None),
        resumed: Cell::new(None),
        journal: Journal::default(),
        incident: RefCell::new(None),
        pairing: branches::Pairing::default(),
        maker: making::Maker::default(),
        early: RefCell::new(Some(Vec::new())),
        stops_exploring: Cell::new(false),
        stopped: Cell::new(false),
    });
    let listener = {
        let worker = worker.clone();
        Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            let bytes = js_sys::Uint8Array::new(&event.data()).to_vec();
            match decode(&bytes) {
                Some(Request::Session(message)) => worker.clone().handle(*message),
                Some(Request::Import { bytes, title }) => {
                    wasm_bindgen_futures::spawn_local(worker.clone().import(saves::with_title(bytes, &title)))
                }
                Some(Request::Fork { title }) => worker.fork(&title),
                Some(Request::Activity(at)) => worker.report(|track| Parsed::Activity(activity(track, at))),
                Some(Request::Lag(group, partitions)) => {
                    worker.report(|track| Parsed::Lag(lag_history(&track.watch, &group, &partitions)));
                }
                Some(Request::OperatorMetrics) => {
                    worker.report(|track| {
                        Parsed::OperatorMetrics(terrarium_sim::sim::operator_metrics(track.watch.whole().world()))
                    });
                }
                Some(Request::Logs(at, filter)) => {
                    worker.report(|track| Parsed::Logs(log_page(&track.watch, at, &filter, annotate)));
                }
                Some(Request::Explain(log)) => {
                    worker.tell(&ToPage::Parsed(Parsed::Explanation(explain(&log).map_err(str::to_owned))));
                }
                Some(Request::Grade { file, seed }) => {
                    wasm_bindgen_futures::spawn_local(worker.clone().grade(file, seed))
                }
                Some(Request::Incident(request)) => worker.serve_incident(request),
                Some(Request::Resume { link }) => worker.resumed.set(Some(link)),
                None => worker.tell(&ToPage::Failed {
                    message: "The worker received a message it can’t read. Reload the page.".into(),
                }),
            }
        })
    };
    worker.scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // The listener must live as long as the worker.
    listener.forget();
    worker.tell(&ToPage::Vocabulary(Box::new(vocabulary().clone())));
    worker.tell(&ToPage::Ready);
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
    let handed_over = js_sys::Array::of1(&bytes.buffer());
    // This only fails for objects that can't be transferred, and a buffer can.
    let _ = scope.post_message_with_transfer(&bytes, &handed_over);
}

/// Reports a panic to the page as an internal error. The last save is unaffected.
fn our_fault(panic: &std::panic::PanicHookInfo<'_>) {
    let place = panic.location().map(|place| format!(" ({place})")).unwrap_or_default();
    let what = panic.payload_as_str().unwrap_or("an internal check failed");
    let message = format!("The simulation stopped because of an internal error: {what}{place}.");
    if let Some(scope) = scope() {
        post(&scope, &ToPage::Failed { message });
    }
}

impl Worker {
    /// Sends a message to the page.
    fn tell(&self, message: &ToPage) {
        post(&self.scope, message);
    }

    /// Sends the page a report on the open branch.
    fn report(&self, make: impl FnOnce(&Track) -> Parsed) {
        if let Some(run) = self.run.borrow().as_ref() {
            self.tell(&ToPage::Parsed(make(run.branches.open())));
        }
    }

    fn handle(self: Rc<Self>, message: ToWorker) {
        let begins =
            message.opens() || matches!(message, ToWorker::Journal { .. } | ToWorker::Ping | ToWorker::Parse(_));
        if let (false, Some(early)) = (begins, self.early.borrow_mut().as_mut()) {
            return early.push(message);
        }
        let act = message.act();
        self.clone().answer_to(message);
        if let Some(act) = act {
            self.count_entry(&act);
            self.save_soon();
        }
    }

    fn answer_to(self: Rc<Self>, message: ToWorker) {
        match message {
            ToWorker::Journal { last, left } => {
                self.journal.last.set(last);
                self.journal.left.replace(left);
            }
            ToWorker::Open { script, seed, alone } => {
                let skips_save = self.take_early_removal();
                wasm_bindgen_futures::spawn_local(self.open(script, seed, alone, skips_save));
            }
            ToWorker::Teach { id, seed, still, text } => self.teach(&id, seed, still, text),
            ToWorker::Record => self.record(),
            ToWorker::Make { text, at_end } => self.make(text, at_end),
            ToWorker::CheckLesson { text } => self.check_lesson(text),
            ToWorker::Search { text } => self.search(&text),
            ToWorker::LookAround { id, line } => self.look_around(id, &line),
            ToWorker::Restart { script, seed } => self.restart(&script, seed),
            ToWorker::ScriptOutput => self.tell_script_output(),
            ToWorker::Advance { to } => self.begin(Task::Advance(to)),
            ToWorker::Find { within } => self.begin(Task::Find(within)),
            ToWorker::Step => self.begin(Task::Step),
            ToWorker::Seek { goal } => self.seek(goal),
            ToWorker::Command { id, line, anew } => self.command(id, &line, anew),
            ToWorker::WhatIf(what) => self.what_if(&what),
            ToWorker::EditBranch(edit) => self.edit_branch(&edit),
            ToWorker::Pair(wish) => self.pair(wish),
            ToWorker::Save { id } => wasm_bindgen_futures::spawn_local(self.save(Some(id))),
            ToWorker::Dissect { id } => {
                let dissection = self.run.borrow().as_ref().and_then(|run| run.dissect(id));
                self.tell(&ToPage::Dissected(dissection.map(Box::new)));
            }
            ToWorker::Browse(query) => {
                let records = self.run.borrow().as_ref().map(|run| run.browse(&query));
                self.tell(&ToPage::Records(Box::new(records.unwrap_or_default())));
            }
            ToWorker::Allow { id, source } => wasm_bindgen_futures::spawn_local(self.allow(id, source)),
            ToWorker::Parse(request) => self.tell(&ToPage::Parsed(parse(&request))),
            ToWorker::Ping => self.tell(&ToPage::Alive),
            ToWorker::Ask(question) => {
                // A challenge is judged exactly where the page has paused.
                if matches!(question, Question::Holds(_) | Question::Until(_)) {
                    self.finish_seeking();
                }
                if let Some(run) = self.run.borrow().as_ref() {
                    let mut answer = run.answer(&question);
                    if let (Some(case), Answer::Holds(results)) = (self.case.borrow().as_ref(), &mut answer) {
                        explore::judge_durability(case, run.watch().session().world(), results);
                    }
                    self.tell(&ToPage::Told(Box::new(answer)));
                }
            }
            ToWorker::Judge => self.judge(),
            ToWorker::Compare(trial) => self.run_trial(trial, None),
            ToWorker::CompareGroup(trial, group) => self.run_trial(trial, Some(&group)),
            ToWorker::Measure { script, seed } => {
                let result = explore::experiment::run(&script, seed).map(|(result, diagnosis)| {
                    self.tell(&ToPage::Parsed(Parsed::Diagnosis(diagnosis)));
                    result
                });
                self.tell(&ToPage::Measured(result.map(Box::new).map_err(|error| error.message)));
            }
            ToWorker::Break { id, line } => self.change_breakpoints(id, &line),
            ToWorker::SetUp => self.tell_set_up(),
            ToWorker::Explore { set_up, never, options } => self.explore(&set_up, &never, options),
            ToWorker::StopExploring => self.stops_exploring.set(true),
            ToWorker::Saves => wasm_bindgen_futures::spawn_local(self.kept(None)),
            ToWorker::Keep { title } => wasm_bindgen_futures::spawn_local(self.keep(title)),
            ToWorker::OpenKept { key } => wasm_bindgen_futures::spawn_local(self.open_kept(key)),
            ToWorker::Rename { key, title } => wasm_bindgen_futures::spawn_local(self.rename(key, title)),
            ToWorker::Remove { key } => wasm_bindgen_futures::spawn_local(self.remove(key)),
            ToWorker::Import { bytes } => wasm_bindgen_futures::spawn_local(self.import(bytes)),
            ToWorker::ExportCurrent => self.export_current(),
            ToWorker::ExportAs(format) => self.export_as(format),
            ToWorker::Share => self.share(),
            ToWorker::Follow { link } => wasm_bindgen_futures::spawn_local(self.follow(link)),
            ToWorker::Export { key } => wasm_bindgen_futures::spawn_local(self.export(key)),
        }
    }
}
