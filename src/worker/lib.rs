//! The web worker, which owns the session, runs the simulation, and responds to the page.
//!
//! It computes in slices of a few milliseconds, so that messages from the page never wait long, and it saves
//! automatically every few seconds. Outside a worker (under Node.js), only the exported functions run.

mod branches;
mod commands;
mod explorer;
mod grading;
mod journal;
mod lesson_editor;
mod lock;
mod opening;
mod programs;
mod requests;
mod run;
mod saved_sessions;
mod saver;
mod sharing;
mod storage;
mod tasks;

use crate::session::Session;
use journal::Journal;
use requests::Responder;
use run::Run;
use saver::Saver;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use tasks::Task;
use terrarium_base as base;
use terrarium_model::link::requests::AnalyzeHistory;
use terrarium_model::link::{Instruction, Notification, PageMessage, WorkerMessage, decode, encode};
use terrarium_sim::{explore, script, session, sim};
use terrarium_watch::history::HistoryAnalyzer;
use terrarium_watch::queries::vocabulary;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

/// The worker's state.
struct Worker {
    scope: DedicatedWorkerGlobalScope,
    run: RefCell<Option<Run>>,
    task: RefCell<Option<Task>>,
    /// How many tasks have started, which shows whether a message started one.
    started_tasks: Cell<u64>,
    /// The history analysis in progress.
    analyzer: RefCell<Option<(HistoryAnalyzer, Responder<AnalyzeHistory>)>>,
    /// A copy of the session that a learner can explore before making a prediction.
    preview_session: RefCell<Option<Session>>,
    /// The session at the end of the lesson's run, where its challenge starts.
    challenge_start: RefCell<Option<Session>>,
    /// The lesson's incident, if it's part of the diagnosis quiz.
    incident_case: RefCell<Option<explore::IncidentCase>>,
    saver: RefCell<Option<Rc<Saver>>>,
    journal: Journal,
    incident: RefCell<Option<terrarium_teach::incident::OnCall>>,
    comparison: branches::ComparisonState,
    /// The lesson that is being edited.
    editor: lesson_editor::LessonEditor,
    /// Messages that arrived before the session was open. `None` once it's open.
    early_messages: RefCell<Option<Vec<PageMessage>>>,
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
        started_tasks: Cell::new(0),
        analyzer: RefCell::new(None),
        preview_session: RefCell::new(None),
        challenge_start: RefCell::new(None),
        incident_case: RefCell::new(None),
        saver: RefCell::new(None),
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
                Some(message) => worker.clone().handle(message),
                None => worker.notify(Notification::Failed {
                    message: "The worker received a message it can’t read. Reload the page.".into(),
                }),
            }
        })
    };
    worker.scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // The listener must live as long as the worker.
    listener.forget();
    worker.notify(Notification::Vocabulary(Box::new(vocabulary().clone())));
    worker.notify(Notification::Ready);
}

fn scope() -> Option<DedicatedWorkerGlobalScope> {
    js_sys::global().dyn_into().ok()
}

/// Returns the path of the page's directory on its host. The page passes it as the worker's name.
fn folder() -> String {
    js_sys::Reflect::get(&js_sys::global(), &"name".into()).ok().and_then(|it| it.as_string()).unwrap_or_default()
}

fn post(message: &WorkerMessage) {
    let Some(scope) = scope() else { return };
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
    post(&WorkerMessage::Notification(Notification::Failed { message }));
}

impl Worker {
    fn notify(&self, notification: Notification) {
        post(&WorkerMessage::Notification(notification));
    }

    fn handle(self: Rc<Self>, message: PageMessage) {
        if message.needs_session()
            && let Some(early) = self.early_messages.borrow_mut().as_mut()
        {
            return early.push(message);
        }

        let is_journaled = message.journal_action().is_some();
        let tasks_before = self.started_tasks.get();
        match message {
            PageMessage::Request { id, request } => self.clone().serve(id, request),
            PageMessage::Instruction(instruction) => self.clone().follow(instruction),
        }
        if is_journaled {
            self.count_entry(self.started_tasks.get() != tasks_before);
            self.save_soon();
        }
    }

    /// Handles the messages that were waiting for a session.
    fn handle_early_messages(self: &Rc<Self>) {
        for message in self.early_messages.take().into_iter().flatten() {
            self.clone().handle(message);
        }
    }

    fn follow(self: Rc<Self>, instruction: Instruction) {
        match instruction {
            Instruction::LoadJournal { last, unsaved } => {
                self.journal.last_entry.set(last);
                self.journal.unsaved.replace(unsaved);
            }
            Instruction::Open { script, seed, is_temporary, link, skips_save } => {
                spawn_local(self.open(script, seed, is_temporary, link, skips_save))
            }
            Instruction::OpenLesson { id, seed, reduced_motion, text } => {
                self.start_lesson(&id, seed, reduced_motion, text)
            }
            Instruction::Restart { script, seed } => self.restart(&script, seed),
            Instruction::ShowScriptOutput => self.send_script_output(),

            Instruction::RunDraft { text, at_end } => {
                self.clone().run_draft(text, at_end);
                self.handle_early_messages();
            }
            Instruction::CheckLesson { text } => self.check_lesson(text),
            Instruction::SearchOptions { text } => self.search_alternatives(&text),

            Instruction::Advance { to } => self.start_task(Task::Advance(to)),
            Instruction::Skip { to } => self.start_task(Task::Skip(to)),
            Instruction::FindEvent { within } => self.start_task(Task::Find(within)),
            Instruction::Step => self.start_task(Task::Step),
            Instruction::Seek { goal } => self.seek(goal),

            Instruction::WhatIf(what_if) => self.start_what_if(&what_if),
            Instruction::EditBranch(edit) => self.edit_branch(&edit),
            Instruction::Pair(request) => self.handle_pair_request(request),
            Instruction::Explore { setup, never, options } => self.explore(&setup, &never, options),
            Instruction::StopExploring => self.should_stop_exploring.set(true),

            Instruction::ListSaves => spawn_local(self.send_saves(None)),
            Instruction::SaveCopy { title } => spawn_local(self.save_copy(title)),
            Instruction::OpenSave { key } => spawn_local(self.open_save(key)),
            Instruction::Rename { key, title } => spawn_local(self.rename(key, title)),
            Instruction::RemoveSave { key } => spawn_local(self.remove(key)),
            Instruction::ImportSave { bytes, title: None } => spawn_local(self.import(bytes)),
            Instruction::ImportSave { bytes, title: Some(title) } => {
                spawn_local(self.import(saved_sessions::with_title(bytes, &title)))
            }
        }
    }
}
