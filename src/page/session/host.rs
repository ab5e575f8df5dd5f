//! The page's connection to the worker.

pub(super) mod engine;
mod journal;
mod page_cache;
pub(crate) mod release;

use crate::base::SortedMap;
use crate::browser::files::version_query;
use crate::browser::local_storage;
use gloo::events::EventListener;
use journal::Journal;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{
    AnyRequest, Instruction, Notification, PageMessage, Request, WorkerMessage, decode, encode,
};
use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, Event, MessageEvent, Worker, WorkerOptions, WorkerType};

/// Shown when the page and the worker were loaded from different releases.
const VERSION_MISMATCH_MESSAGE: &str = "Kafka Terrarium has been updated. Reload the page to continue.";

/// Decodes a response, and passes it to the code that's waiting for it. Returns `None` if it can't be decoded.
pub(super) type ResponseHandler = Box<dyn FnOnce(&[u8]) -> Option<()>>;

pub(super) fn response_handler<R: Request>(reply: impl FnOnce(R::Response) + 'static) -> ResponseHandler {
    Box::new(|body| decode(body).map(reply))
}

struct PendingRequest {
    needs_session: bool,
    handler: ResponseHandler,
}

/// The worker and its listeners.
pub(crate) struct Host {
    worker: Worker,
    /// `None` if the worker doesn't store its session.
    journal: Option<Rc<RefCell<Journal>>>,
    /// The requests that have no response yet, by ID.
    pending: Rc<RefCell<SortedMap<u32, PendingRequest>>>,
    last_request_id: Cell<u32>,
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
    /// Starts the worker. `notify` receives its notifications, or a [`Notification::Failed`] if it can't start.
    /// `is_persistent` is whether it saves the session.
    pub(crate) fn start(notify: impl Fn(Notification) + Clone + 'static, is_persistent: bool) -> Result<Self, JsValue> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        options.set_name(&local_storage::folder());
        let worker = Worker::new_with_options(&format!("www/worker.js{}", version_query()), &options)?;
        let journal = is_persistent.then(|| Rc::new(RefCell::new(Journal::load())));
        let deliver = {
            let (journal, notify) = (journal.clone(), notify.clone());
            move |message: Notification| {
                if let Some(journal) = &journal {
                    journal.borrow_mut().on_notification(&message);
                }
                notify(message);
            }
        };
        let (fail, notify_mismatch) = (deliver.clone(), notify.clone());
        let pending = Rc::new(RefCell::new(SortedMap::<u32, PendingRequest>::new()));
        let respond = {
            let (journal, pending) = (journal.clone(), pending.clone());
            move |id: u32, body: Option<Vec<u8>>| {
                // The handler may send another request, so nothing may be borrowed while it runs.
                let request = pending.borrow_mut().remove(&id)?;
                let Some(body) = body else { return Some(()) };
                if let Some(journal) = &journal {
                    journal.borrow_mut().on_response(id, &body);
                }
                (request.handler)(&body)
            }
        };
        let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            let handled = match decode(&js_sys::Uint8Array::new(&event.data()).to_vec()) {
                Some(WorkerMessage::Notification(notification)) => return deliver(notification),
                Some(WorkerMessage::Response { id, body }) => respond(id, body),
                None => None,
            };
            if handled.is_none() {
                notify_mismatch(Notification::Failed { message: VERSION_MISMATCH_MESSAGE.into() });
            }
        });

        let crashed = worker.clone();
        let on_error = Closure::<dyn Fn(Event)>::new(move |event: Event| {
            // Its timers would keep running, and could save a half-updated session.
            crashed.terminate();
            fail(Notification::Failed { message: error_message(&event) });
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        let _engine = engine::Download::post_to(&worker, notify.clone());
        let _releases = release::ReleaseListener::listen(notify);
        let _page_cache = is_persistent.then(|| page_cache::terminate_when_cached(worker.clone()));
        let leftover = journal.as_ref().map(|journal| journal.borrow().leftover_entries());
        let host = Self {
            worker,
            journal,
            pending,
            last_request_id: Cell::new(0),
            _engine,
            _releases,
            _page_cache,
            _on_message: on_message,
            _on_error: on_error,
        };
        if let Some(leftover) = leftover {
            host.send(&leftover);
        }
        Ok(host)
    }

    pub(crate) fn send(&self, instruction: &Instruction) {
        self.post(&PageMessage::Instruction(instruction.clone()));
    }

    /// Sends a request, and calls `reply` with its response. It isn't called if the worker fails or drops
    /// the request.
    pub(crate) fn request<R: Request>(&self, request: R, reply: impl FnOnce(R::Response) + 'static) {
        self.send_request(request.into(), response_handler::<R>(reply));
    }

    pub(super) fn send_request(&self, request: AnyRequest, handler: ResponseHandler) {
        if self.journal.is_some() && matches!(request, AnyRequest::RunCommand(_)) {
            crate::browser::persistent_storage::request_once();
        }

        let id = self.last_request_id.get() + 1;
        self.last_request_id.set(id);
        self.pending.borrow_mut().insert(id, PendingRequest { needs_session: request.needs_session(), handler });
        self.post(&PageMessage::Request { id, request });
    }

    /// Returns whether the worker has a request that it serves even while it's opening a session.
    pub(super) fn has_request_without_session(&self) -> bool {
        self.pending.borrow().values().any(|request| !request.needs_session)
    }

    fn post(&self, message: &PageMessage) {
        if let Some(journal) = &self.journal {
            journal.borrow_mut().record_message(message);
        }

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
