//! The page's connection to the worker.

pub(super) mod engine;
mod journal;
mod page_cache;
pub(crate) mod persistent_storage;
pub(crate) mod release;

use crate::browser::files::version_query;
use crate::browser::local_storage;
use gloo::events::EventListener;
use journal::Journal;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::detour::Request;
use terrarium_model::link::{ToPage, ToWorker, decode, encode};
use terrarium_model::save::CURRENT;
use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, Event, MessageEvent, Worker, WorkerOptions, WorkerType};

/// Shown when the page and the worker were loaded from different releases.
const VERSION_MISMATCH_MESSAGE: &str = "Kafka Terrarium has been updated. Reload the page to continue.";

/// The worker and its listeners.
pub(crate) struct Host {
    worker: Worker,
    /// `None` if the worker doesn't store its session.
    journal: Option<Rc<RefCell<Journal>>>,
    /// Requests queued until the worker is asked to open a session. `None` after that.
    queued: RefCell<Option<Vec<ToWorker>>>,
    _engine: engine::Download,
    _releases: release::ReleaseListener,
    _page_cache: Option<EventListener>,
    _on_message: Closure<dyn Fn(MessageEvent)>,
    _on_error: Closure<dyn Fn(Event)>,
}

impl Drop for Host {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
        if let Some(journal) = &self.journal {
            journal.borrow_mut().drop_suspect_entries();
        }
    }
}

impl Host {
    /// Starts the worker. `notify` receives its messages, or a [`ToPage::Failed`] if it can't start. `is_persistent` is whether
    /// it saves the session.
    pub(crate) fn start(notify: impl Fn(ToPage) + Clone + 'static, is_persistent: bool) -> Result<Self, JsValue> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        options.set_name(&local_storage::folder());
        let worker = Worker::new_with_options(&format!("www/worker.js{}", version_query()), &options)?;
        let journal = is_persistent.then(|| Rc::new(RefCell::new(Journal::load())));
        let deliver = {
            let (journal, notify) = (journal.clone(), notify.clone());
            move |message: ToPage| {
                if let Some(journal) = &journal {
                    journal.borrow_mut().on_message(&message);
                }
                notify(message);
            }
        };
        let (fail, notify_mismatch) = (deliver.clone(), notify.clone());
        let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            match decode(&js_sys::Uint8Array::new(&event.data()).to_vec()) {
                Some(message) => deliver(message),
                None => notify_mismatch(ToPage::Failed { message: VERSION_MISMATCH_MESSAGE.into() }),
            }
        });
        let crashed = worker.clone();
        let on_error = Closure::<dyn Fn(Event)>::new(move |event: Event| {
            // Its timers would keep running, and could save a half-updated session.
            crashed.terminate();
            fail(ToPage::Failed { message: error_message(&event) });
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        let _engine = engine::Download::post_to(&worker, notify.clone());
        let _releases = release::ReleaseListener::listen(notify);
        let _page_cache = is_persistent.then(|| page_cache::terminate_when_cached(worker.clone()));
        let queued = RefCell::new(Some(Vec::new()));
        Ok(Self {
            worker,
            journal,
            queued,
            _engine,
            _releases,
            _page_cache,
            _on_message: on_message,
            _on_error: on_error,
        })
    }

    /// Sends a request to the worker.
    pub(crate) fn send(&self, message: &ToWorker) {
        let opens = message.initializes_worker();
        if let (false, Some(queued)) = (opens, self.queued.borrow_mut().as_mut()) {
            return queued.push(message.clone());
        }
        if let Some(journal) = &self.journal {
            if opens {
                self.post(&journal.borrow().leftover_request());
            }
            journal.borrow_mut().record_request(message);
        }
        self.post(message);
        for message in self.queued.take().into_iter().flatten() {
            self.send(&message);
        }
        if self.journal.is_some() && matches!(message, ToWorker::Command { .. }) {
            persistent_storage::request_once();
        }
    }

    /// Tells the worker to set the saved session aside instead of replaying it. Call this before opening the session.
    pub(super) fn skip_saved_session(&self) {
        self.post(&ToWorker::Remove { key: CURRENT.into() });
    }

    fn post(&self, message: &ToWorker) {
        self.send_immediately(&Request::Session(Box::new(message.clone())));
    }

    /// Sends a request immediately, without journaling it.
    pub(crate) fn send_immediately(&self, message: &Request) {
        let bytes = js_sys::Uint8Array::from(encode(message).as_slice());
        let transferred = js_sys::Array::of1(&bytes.buffer());
        // This fails only for a value that isn't transferable, and an `ArrayBuffer` is.
        let _ = self.worker.post_message_with_transfer(&bytes, &transferred);
    }
}

/// Describes a worker's `error` event.
fn error_message(event: &Event) -> String {
    // If the worker's script can't be downloaded, the event has no message.
    let Some(error) = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message) else {
        return "Cannot load the simulator. Check your connection and reload the page.".into();
    };
    // A failed allocation traps without a message. A panic traps the same way, but has been reported by then.
    match error.to_lowercase().contains("unreachable") {
        true => "The simulator crashed, probably because it ran out of memory.".into(),
        false => format!("The simulator crashed ({}).", error.trim_start_matches("Uncaught ")),
    }
}
