//! The gateway as WebAssembly, for the npm package. The JavaScript side owns the sockets and the event loop.
//!
//! To start, call [`plan_addresses`], bind the ports, create a [`Gateway`], bind a port for each of its [services](Gateway::services),
//! and call [`Gateway::listen`]. From then on, report socket events, and call [`Gateway::turn`] after them and whenever its
//! timeout expires. Lists of addresses cross the boundary as JSON.

use std::io::{self, Read, Write};
use std::rc::Rc;
use std::time::Duration;
use terrarium_gateway::{DEFAULT_LIVE_SCRIPT, Driver, Narrator, Options, Service, System, UpdateBuffer, summary_json};
use wasm_bindgen::prelude::*;

#[cfg(target_family = "wasm")]
#[global_allocator]
static ALLOCATOR: talc::wasm::WasmDynamicTalc = talc::wasm::new_wasm_dynamic_allocator();

#[wasm_bindgen]
extern "C" {
    /// The sockets and the clock. Its methods must not call back into the gateway.
    pub type Host;

    /// Returns the milliseconds on a monotonic clock.
    #[wasm_bindgen(method)]
    fn now(this: &Host) -> f64;

    /// Starts or stops accepting connections on a port: first the brokers', and then the services', counting from 0.
    #[wasm_bindgen(method, js_name = setOpen)]
    fn set_open(this: &Host, port: usize, is_open: bool);

    /// Fills `buffer` with what has arrived, and returns the byte count: 0 at the end of the stream, or -1 to wait.
    #[wasm_bindgen(method)]
    fn read(this: &Host, socket: usize, buffer: &mut [u8]) -> i32;

    /// Copies and sends all of `bytes`, or returns `false` if the socket has to drain first.
    #[wasm_bindgen(method)]
    fn write(this: &Host, socket: usize, bytes: &[u8]) -> bool;

    /// Closes a socket after sending what it was given.
    #[wasm_bindgen(method)]
    fn close(this: &Host, socket: usize);

    #[wasm_bindgen(js_namespace = console, js_name = error)]
    fn log(line: &str);
}

struct NodeSystem {
    host: Rc<Host>,
    updates: UpdateBuffer,
}

impl System for NodeSystem {
    type Stream = Socket;

    fn elapsed(&self) -> Duration {
        Duration::from_secs_f64(self.host.now() / 1e3)
    }

    fn set_open(&mut self, port: usize, is_open: bool) -> Result<(), String> {
        self.host.set_open(port, is_open);
        Ok(())
    }

    fn publish(&mut self, update: Vec<u8>) {
        self.updates.push(update.into());
    }
}

struct Socket(Rc<Host>, usize);

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        usize::try_from(self.0.read(self.1, buffer)).map_err(|_| io::ErrorKind::WouldBlock.into())
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.write(self.1, bytes) { Ok(bytes.len()) } else { Err(io::ErrorKind::WouldBlock.into()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.0.close(self.1);
    }
}

/// Returns each broker's `{id, host, port}`, where port 0 means any free port.
///
/// # Errors
/// Fails if the script is invalid. The message then starts with `LINE:COLUMN: `.
#[wasm_bindgen]
pub fn plan(script: &str, host: &str, first_port: u16) -> Result<String, JsError> {
    Ok(serde_json::to_string(&terrarium_gateway::plan_addresses(script, host, first_port)?)?)
}

/// Returns the script for a live view that wasn't given one.
#[wasm_bindgen(js_name = defaultLiveScript)]
pub fn default_live_script() -> String {
    DEFAULT_LIVE_SCRIPT.into()
}

/// A failed test's recording, marked with its message, and a few lines for the test's report.
#[wasm_bindgen(getter_with_clone)]
pub struct ExplainedFailure {
    pub save: Vec<u8>,
    pub text: String,
}

/// Marks and explains a failed test's recording.
///
/// # Errors
/// Fails if the bytes aren't a save.
#[wasm_bindgen(js_name = explainFailure)]
pub fn explain_failure(save: &[u8], message: &str) -> Result<ExplainedFailure, String> {
    let (save, text) = terrarium_gateway::explain_failure(save, message).map_err(|error| error.to_string())?;
    Ok(ExplainedFailure { save, text })
}

/// Checks that the page can open a save.
///
/// # Errors
/// Says why it can't.
#[wasm_bindgen(js_name = checkSave)]
pub fn check_save(save: &[u8]) -> Result<(), String> {
    terrarium_gateway::describe_save(save).map(drop).map_err(|error| error.to_string())
}

/// The settings of a [`Gateway`], besides its script and its brokers.
#[wasm_bindgen(getter_with_clone)]
#[derive(Default)]
pub struct Settings {
    pub seed: u64,
    /// The date, in milliseconds since the Unix epoch.
    pub date: f64,
    pub record: bool,
    /// Whether to sample the cluster for the live view.
    pub live: bool,
    /// The script's name in the log on stderr. Without one, nothing is logged.
    pub name: Option<String>,
    /// Whether to log only failed commands.
    pub quiet: bool,
}

#[wasm_bindgen]
impl Settings {
    #[wasm_bindgen(constructor)]
    pub fn new() -> Self {
        Self::default()
    }
}

/// A running cluster. The caller numbers the sockets, and never reuses a number.
#[wasm_bindgen]
pub struct Gateway {
    driver: Driver<NodeSystem>,
    /// Whether the simulation has been advanced in this iteration of the event loop.
    is_current: bool,
}

/// The result of a run.
#[wasm_bindgen(getter_with_clone)]
pub struct Stopped {
    /// The JSON that `terrarium gateway` prints as `stopped`.
    pub json: String,
    /// The same as a sentence.
    pub text: String,
    /// Whether every expectation was met and every guarantee held.
    pub good: bool,
    pub save: Option<Vec<u8>>,
}

#[wasm_bindgen]
impl Gateway {
    /// Runs the script. `brokers` is the result of [`plan_addresses`], with the ports that were bound.
    ///
    /// # Errors
    /// Fails if the script stops with an error.
    #[wasm_bindgen(constructor)]
    pub fn new(host: Host, script: String, brokers: &str, settings: Settings) -> Result<Self, JsError> {
        let Settings { seed, date, record, live, name, quiet } = settings;
        let watcher = name.map(|name| Box::new(Narrator::new(name, !quiet, log)) as _);
        let brokers = serde_json::from_str(brokers)?;
        let options = Options { script, seed, brokers, now_ms: date as i64, record, live, watcher };
        let driver = Driver::new(NodeSystem { host: Rc::new(host), updates: UpdateBuffer::default() }, options)?;
        Ok(Self { driver, is_current: false })
    }

    /// Returns each HTTP server's `{name, host, port}`, with its simulated port. The schema registry is named
    /// `registry`, and the others are Connect workers.
    ///
    /// # Errors
    /// Never fails in practice.
    pub fn services(&self) -> Result<String, JsError> {
        Ok(serde_json::to_string(&self.driver.services())?)
    }

    /// Opens the ports and starts the clock. `services` has the ports that were bound.
    ///
    /// # Errors
    /// Fails if `services` isn't valid JSON.
    pub fn listen(&mut self, services: &str) -> Result<(), JsError> {
        Ok(self.driver.listen(&serde_json::from_str::<Vec<Service>>(services)?)?)
    }

    /// Adds a client's connection to a port.
    pub fn accept(&mut self, port: usize, socket: usize) {
        let stream = self.stream(socket);
        self.advanced_driver().accept(port, socket, stream);
    }

    /// Adds a connection that speaks the control port's protocol. It doesn't have to be a real socket.
    #[wasm_bindgen(js_name = acceptControl)]
    pub fn accept_control(&mut self, socket: usize) {
        let stream = self.stream(socket);
        self.driver.accept_control(socket, stream);
    }

    /// Notes that a socket has data, has ended, or has drained.
    pub fn ready(&mut self, socket: usize) {
        self.advanced_driver().mark_ready(socket, true);
    }

    /// Runs whatever is due. Returns the milliseconds until the next turn, or nothing after `quit`.
    ///
    /// # Errors
    /// Fails if the gateway can't continue.
    pub fn turn(&mut self) -> Result<Option<f64>, JsError> {
        self.advanced_driver().serve()?;
        self.is_current = false;
        let timeout = self.driver.timeout().map_or(1e3, |timeout| timeout.as_secs_f64().min(1.0) * 1e3);
        Ok((!self.driver.is_stopping()).then_some(timeout))
    }

    /// Runs a command from the live view.
    #[wasm_bindgen(js_name = liveCommand)]
    pub fn live_command(&mut self, text: &str) {
        self.advanced_driver().live_command(text);
    }

    /// Returns the number of the oldest update that is still kept, which is where a viewer starts or catches up.
    #[wasm_bindgen(js_name = firstUpdate)]
    pub fn first_update(&mut self) -> f64 {
        self.driver.system().updates.first_number() as f64
    }

    /// Returns one of the live view's updates, to send as a binary WebSocket message.
    pub fn update(&mut self, number: f64) -> Option<Vec<u8>> {
        self.driver.system().updates.get(number as u64).map(|entry| entry.bytes.to_vec())
    }

    /// Closes every socket.
    pub fn stop(self) -> Stopped {
        let (terrarium_gateway::Stopped { summary, save }, unfired) = self.driver.stop();
        for command in &unfired {
            log(&terrarium_gateway::unfired_warning(command));
        }
        Stopped {
            json: summary_json(&summary, &unfired).to_string(),
            text: summary.to_string(),
            good: summary.is_good(),
            save,
        }
    }
}

impl Gateway {
    fn stream(&mut self, socket: usize) -> Socket {
        Socket(self.driver.system().host.clone(), socket)
    }

    /// Returns the driver, with its simulation at the current time.
    fn advanced_driver(&mut self) -> &mut Driver<NodeSystem> {
        if !std::mem::replace(&mut self.is_current, true) {
            self.driver.advance();
        }
        &mut self.driver
    }
}

fn main() {
    std::panic::set_hook(Box::new(|panic| log(&format!("kafka-terrarium: internal error: {panic}"))));
}
