//! The engine's wasm file. In a worker it runs sessions for the page. Under Node.js it's a library that runs scripts.

use terrarium_base::SimTime;
use terrarium_sim::script::Script;
use wasm_bindgen::prelude::*;

#[cfg(target_family = "wasm")]
#[global_allocator]
static ALLOCATOR: talc::wasm::WasmDynamicTalc = talc::wasm::new_wasm_dynamic_allocator();

/// The number of turns after which the trace is discarded, as in `terrarium run`.
const TRACE_DISCARD_TURNS: u64 = 128;

/// Runs a script with a seed, and returns the trace hash as 16 hex digits.
///
/// # Errors
/// Returns the script's error and its position.
#[wasm_bindgen]
pub fn run_script(text: &str, seed: u64) -> Result<String, JsError> {
    let mut runner = Script::parse(text)?.into_runner(seed);
    let mut turns: u64 = 0;
    while !runner.is_done() {
        if turns.is_multiple_of(TRACE_DISCARD_TURNS) {
            runner.world_mut().take_trace();
        }
        runner.turn(SimTime(u64::MAX));
        turns += 1;
    }
    Ok(format!("{:016x}", runner.world().trace_hash()))
}

fn main() {
    terrarium_worker::start();
}
