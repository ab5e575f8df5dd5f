//! The runtime of programs: QuickJS, in `lab/host.js`. It is loaded when somebody presses Run for the first time, and runs
//! only sources that somebody has pressed Run for.

use super::Worker;
use crate::sim::program::{Reply, Transcript};
use js_sys::Promise;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::{Refusal, ToPage, decode};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

#[wasm_bindgen]
extern "C" {
    /// `Host` of `lab/host/main.ts`.
    #[derive(Clone)]
    type Host;

    /// Of `www/worker.js`: a promise of the host. The page as one file does not have it.
    #[wasm_bindgen(catch, js_name = loadLab)]
    fn load_lab() -> Result<Promise, JsValue>;

    #[wasm_bindgen(method)]
    fn allow(host: &Host, source: &str) -> Promise;

    #[wasm_bindgen(method)]
    fn run(
        host: &Host,
        source: &str,
        count: usize,
        digest: &mut dyn FnMut(usize) -> f64,
        turn: &mut dyn FnMut(usize) -> Vec<u8>,
    ) -> Option<Vec<u8>>;
}

thread_local! {
    static HOST: RefCell<Option<Host>> = const { RefCell::new(None) };
}

/// The [`Runtime`](crate::sim::program::Runtime) of the page.
pub(super) fn run_turn(transcript: &Transcript) -> Option<Reply> {
    let host = HOST.with_borrow(Clone::clone)?;
    // A JavaScript number holds 53 bits.
    let mut digest = |index| transcript.digest(index).map_or(-1.0, |digest| (digest >> 11) as f64);
    let mut turn = |index| transcript.turn(index).map(|bytes| bytes.to_vec()).unwrap_or_default();
    decode(&host.run(transcript.source(), transcript.count(), &mut digest, &mut turn)?)
}

impl Worker {
    /// Lets programs with this source run, and answers like a command.
    pub(super) async fn allow(self: Rc<Self>, id: u32, source: String) {
        let refusal = |error: JsValue| {
            let reason = error.dyn_into::<js_sys::Error>().map(|error| String::from(error.message()));
            Refusal { message: reason.unwrap_or_else(|_| "the lab could not be loaded".into()), column: None }
        };
        let result = allow(&source).await.map(|()| Some(String::new())).map_err(refusal);
        self.tell(&ToPage::Commanded { id, result });
    }
}

async fn allow(source: &str) -> Result<(), JsValue> {
    let host: Host = JsFuture::from(load_lab()?).await?.unchecked_into();
    HOST.set(Some(host.clone()));
    JsFuture::from(host.allow(source)).await.map(drop)
}
