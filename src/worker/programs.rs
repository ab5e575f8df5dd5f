//! Runs code lab programs with QuickJS, which is in `lab/host.js`.
//!
//! It's loaded the first time that the user clicks Run, and it only runs sources that the user has clicked Run for.

use crate::sim::program::{Reply, Transcript};
use js_sys::Promise;
use std::cell::RefCell;
use terrarium_model::link::requests::CommandResponse;
use terrarium_model::link::{CommandRejection, decode};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

#[wasm_bindgen]
extern "C" {
    /// The `Host` class in `lab/host/main.ts`.
    #[derive(Clone)]
    type Host;

    /// Returns a promise of the host. It's defined in `www/worker.js`, so the single-file page doesn't have it.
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

/// The page's [`Runtime`](crate::sim::program::Runtime).
pub(super) fn run_turn(transcript: &Transcript) -> Option<Reply> {
    let host = HOST.with_borrow(Clone::clone)?;
    // A JavaScript number holds 53 bits.
    let mut digest = |index| transcript.digest(index).map_or(-1.0, |digest| (digest >> 11) as f64);
    let mut turn = |index| transcript.turn(index).map(|bytes| bytes.to_vec()).unwrap_or_default();
    decode(&host.run(transcript.source(), transcript.count(), &mut digest, &mut turn)?)
}

/// Allows programs with this source to run, and responds as if it were a command.
pub(super) async fn allow_program(source: &str) -> CommandResponse {
    let rejection = |error: JsValue| {
        let reason = error.dyn_into::<js_sys::Error>().map(|error| String::from(error.message()));
        CommandRejection { message: reason.unwrap_or_else(|_| "cannot load the code lab".into()), column: None }
    };
    allow_source(source).await.map(|()| Some(String::new())).map_err(rejection)
}

pub(super) async fn allow_source(source: &str) -> Result<(), JsValue> {
    let host: Host = JsFuture::from(load_lab()?).await?.unchecked_into();
    HOST.set(Some(host.clone()));
    JsFuture::from(host.allow(source)).await.map(drop)
}
