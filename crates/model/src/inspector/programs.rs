//! An instance of a code lab program: its source, state, and console.

use serde::{Deserialize, Serialize};

/// One instance of a program. The lab's panel gets it as a JavaScript object (`lab/panel/page.ts`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Instance {
    /// Its number as a host.
    pub host: u32,
    /// Its name.
    pub name: String,
    /// The name of the program that it is an instance of.
    pub program: String,
    /// The source that it was given last.
    pub source: String,
    /// `running`, `joining` (its consumer waits for its group), `stopping`, `paused` or `ended`.
    pub state: String,
    /// Its exit code, once it has ended.
    pub exit_code: Option<u8>,
    /// The line that made its producer.
    pub producer_line: Option<u32>,
    /// The line that made its consumer.
    pub consumer_line: Option<u32>,
    /// The last lines of its console.
    pub console: Vec<ConsoleEntry>,
}

/// A line of a console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleEntry {
    /// How many lines came before it.
    pub number: u64,
    /// When it was written, in microseconds of the world.
    pub at: u64,
    /// `out`, `error` or `system`.
    pub stream: String,
    /// The text.
    pub text: String,
}
