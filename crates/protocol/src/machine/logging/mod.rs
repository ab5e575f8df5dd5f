//! How a machine writes to its process's log.
//!
//! As in SLF4J, an event is a pattern and the values for its `{}` placeholders. It's formatted only when someone reads
//! it. Events aren't part of the trace, and a machine must behave the same whether or not it's logging.

pub mod loggers;
mod value;

pub use crate::base::logs::Level;
pub use value::{ToValue, Value};

use super::Ctx;
use crate::base::SortedSet;
use std::sync::Arc;

/// Logs an event: `log!(ctx, Info, LOGGER, "Node {} disconnected.", node)`. While logging is off, the values aren't
/// evaluated, so they must have no side effects.
#[macro_export]
macro_rules! log {
    ($sink:expr, $level:ident, $logger:expr, $pattern:expr $(, $value:expr)* $(,)?) => {{
        use $crate::machine::logging::{Level, LogSink};
        if let Some(outbox) = LogSink::outbox(&mut *$sink) {
            outbox.push(Level::$level, $logger.into(), $pattern, &[$(&$value),*]);
        }
    }};
}

pub use log;

/// A Java logger, with the prefix from its `LogContext`.
#[derive(Debug)]
pub struct Logger {
    pub class: &'static str,
    pub prefix: Prefix,
}

/// The text before a message. The world fills in the process's identity.
#[derive(Clone, Copy, Debug)]
pub enum Prefix {
    Consumer,
    Producer,
    /// A pattern in which `{id}` is the node's ID and `{}` is the event's subject.
    Pattern(&'static str),
}

/// A logger, and the subject that its prefix names, such as a partition.
#[derive(Clone, Debug)]
pub struct Source {
    pub logger: &'static Logger,
    pub subject: Value,
}

impl Logger {
    pub fn with_subject(&'static self, subject: &dyn ToValue) -> Source {
        Source { logger: self, subject: subject.to_value() }
    }
}

impl From<&'static Logger> for Source {
    fn from(logger: &'static Logger) -> Self {
        Self { logger, subject: Value::Number(0) }
    }
}

#[derive(Clone, Debug)]
pub struct LogEvent {
    pub level: Level,
    pub source: Source,
    pub message: Value,
}

/// Collects the events of one input.
#[derive(Clone, Debug, Default)]
pub struct Outbox {
    pub events: Vec<LogEvent>,
    /// The host names that this process failed to resolve. Only its log tells that apart from a refused connection.
    pub unknown_hosts: SortedSet<Arc<str>>,
}

impl Outbox {
    #[cold]
    #[inline(never)]
    pub fn push(&mut self, level: Level, source: Source, pattern: &'static str, values: &[&dyn ToValue]) {
        self.events.push(LogEvent { level, source, message: Value::of(pattern, values) });
    }
}

/// Something that [`log!`] can write to. This is a trait so that the released types get no new methods.
pub trait LogSink {
    /// Returns `None` while logging is off.
    fn outbox(&mut self) -> Option<&mut Outbox>;
}

impl LogSink for Ctx<'_> {
    #[inline]
    fn outbox(&mut self) -> Option<&mut Outbox> {
        self.outbox.as_deref_mut()
    }
}

/// Collects the machine's log events in `outbox`.
#[inline]
pub fn with_outbox<'a>(ctx: Ctx<'a>, outbox: Option<&'a mut Outbox>) -> Ctx<'a> {
    Ctx { outbox, ..ctx }
}

/// A network client, which is silent unless its owner gives it a logger.
pub trait WithLogger {
    fn with_logger(self, logger: &'static Logger) -> Self;
}
