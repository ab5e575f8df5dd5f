//! Hands the engine's wasm module to a worker.
//!
//! The script that `xtask` puts into the page downloads and compiles the engine once, and leaves a promise of the
//! module in `window["terrarium-engine"]`. Under Trunk there is no such script, and each worker downloads the file
//! itself.

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::window;
use js_sys::{Promise, Reflect};
use terrarium_model::link::Notification;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::Worker;

const MODULE: &str = "terrarium-engine";
/// The name of both an event and the property that has the download's progress, from 0 to 1.
const PROGRESS: &str = "terrarium-engine-progress";

/// Reports the download's progress until this value is dropped.
pub(super) struct Download {
    _first_report: Timeout,
    _listener: EventListener,
}

impl Download {
    /// Posts the module to `worker` as soon as it's compiled.
    pub(super) fn post_to(worker: &Worker, notify: impl Fn(Notification) + Clone + 'static) -> Self {
        let (worker, notify_failure) = (worker.clone(), notify.clone());
        spawn_local(async move {
            let posted =
                JsFuture::from(Promise::resolve(&global(MODULE))).await.and_then(|module| worker.post_message(&module));
            if let Err(error) = posted {
                let reason = js_sys::Error::from(error).message();
                let message = format!("The download failed ({reason}). Check your connection and try again.");
                notify_failure(Notification::Failed { message });
            }
        });
        let report = move || {
            if let Some(fraction) = progress() {
                notify(Notification::Downloading { permille: (fraction * 1_000.0) as u16 });
            }
        };
        // The download may have started, and stalled, before the page was listening.
        let _first_report = Timeout::new(0, report.clone());
        Self { _first_report, _listener: EventListener::new(&window(), PROGRESS, move |_| report()) }
    }
}

/// How much of the engine has arrived, from 0 to 1. `None` if the download hasn't started.
pub(crate) fn progress() -> Option<f64> {
    global(PROGRESS).as_f64()
}

fn global(name: &str) -> JsValue {
    Reflect::get(&window(), &name.into()).unwrap_or_default()
}
