//! The output of a run: what each command printed, and the final summary.

use super::error::Position;
use super::expression::Value;
use crate::base::SimTime;
use crate::tools::ToolOutput;
use std::sync::Arc;

/// One command and its output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Output {
    pub time: SimTime,
    pub origin: Origin,
    /// The command's position in its script, or in the typed text.
    pub at: Position,
    /// The command's text.
    pub text: Arc<str>,
    pub said: CommandResult,
}

/// Where a command came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// A line of the script.
    Script,
    /// A line scheduled with `at`.
    At,
    /// The nth typed command, starting at 0.
    Typed(u32),
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandResult {
    /// A Kafka tool exited.
    Tool(ToolOutput),
    /// The value from `show`.
    Value(Value),
    /// Plain text, such as the output of `status`.
    Status(String),
    /// An `expect` or `run until` succeeded.
    Met,
    /// An `expect` or `run until` failed, or a tool failed unexpectedly.
    Failed(String),
    /// The command was rejected and had no effect.
    Refused(String),
}

impl Output {
    /// Formats the command, followed by its output. Returns `None` for expectations, because the summary counts the
    /// successful ones and the others are reported as errors.
    pub fn printed(&self) -> Option<String> {
        let output = match &self.said {
            CommandResult::Tool(tool) => tool.combined_output(),
            CommandResult::Value(value) => format!("{}\n", value.rounded()),
            CommandResult::Status(text) => text.clone(),
            CommandResult::Refused(message) => format!("{message}\n"),
            CommandResult::Met | CommandResult::Failed(_) => return None,
        };
        let time_prefix = match self.origin {
            Origin::Script | Origin::Typed(_) => String::new(),
            Origin::At => format!("at {} ", self.time.since(SimTime::ZERO)),
        };
        // curl's output doesn't end with a newline.
        let end = if output.is_empty() || output.ends_with('\n') { "" } else { "\n" };
        Some(format!("{time_prefix}{}\n{output}{end}", self.text))
    }
}

/// The outcome of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    pub seed: u64,
    /// The simulated time.
    pub time: SimTime,
    /// The number of network messages delivered.
    pub messages: u64,
    /// The number of expectations that passed.
    pub met: u32,
    /// The number of expectations that failed.
    pub failed: u32,
    /// The names of the broken guarantees.
    pub laws_broken: Vec<String>,
    pub trace_hash: u64,
}

impl Summary {
    /// Returns `true` if every expectation passed and every guarantee holds.
    pub fn is_good(&self) -> bool {
        self.failed == 0 && self.laws_broken.is_empty()
    }
}

/// Formats the last two lines of a run:
/// ```text
/// seed 7 · 41.200 s · 18204 messages · 5 of 5 expectations · laws hold
/// trace 9f2c51d07ab3e644
/// ```
impl std::fmt::Display for Summary {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { seed, time, messages, met, failed, laws_broken, trace_hash } = self;
        let guarantees = match laws_broken.is_empty() {
            true => "laws hold".to_owned(),
            false => format!("laws broken: {}", laws_broken.join(", ")),
        };
        let total = met + failed;
        writeln!(f, "seed {seed} · {time} · {messages} messages · {met} of {total} expectations · {guarantees}")?;
        write!(f, "trace {trace_hash:016x}")
    }
}
