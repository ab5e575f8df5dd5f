//! Logs a running gateway's notable events as sentences.
//!
//! It skips routine events and limits the lines per second, so heavy traffic doesn't flood the terminal.
//! The caller decides where the lines go: stderr natively, and the console under Node.js.

use crate::Watcher;
use crate::base::SimTime;
use crate::script::{CommandResult, EventDetails, Output};
use crate::session::Session;
use crate::sim::{TraceEvent, TraceKind};
use terrarium_model::timeline::Weight;
use terrarium_watch::narrate::{PreviousPartitions, event_line};
use terrarium_watch::observe::Observer;

/// The maximum number of lines per simulated second. The rest are only counted.
const MAX_LINES_PER_SECOND: u32 = 50;

/// The [`Watcher`] that both command-line tools use.
pub struct Narrator {
    script: String,
    is_verbose: bool,
    print: fn(&str),
    /// Resolves host names.
    observer: Observer,
    second: u64,
    line_count: u32,
    suppressed_count: u32,
}

impl Narrator {
    /// `script` is the script's name in error messages. Without `is_verbose`, it only prints failed commands.
    pub fn new(script: String, is_verbose: bool, print: fn(&str)) -> Self {
        Self { script, is_verbose, print, observer: Observer::default(), second: 0, line_count: 0, suppressed_count: 0 }
    }

    fn print_rate_limited(&mut self, at: SimTime, text: &str) {
        let second = at.since(SimTime::ZERO).as_micros() / 1_000_000;
        if second != self.second {
            if self.suppressed_count > 0 {
                (self.print)(&format!("{at}  and {} more like these.", self.suppressed_count));
            }
            self.second = second;
            self.line_count = 0;
            self.suppressed_count = 0;
        }
        match self.line_count < MAX_LINES_PER_SECOND {
            true => (self.print)(&format!("{at}  {text}")),
            false => self.suppressed_count += 1,
        }
        self.line_count += 1;
    }
}

impl Watcher for Narrator {
    fn events(&mut self, session: &Session, events: &[TraceEvent]) -> Result<(), String> {
        if !self.is_verbose {
            return Ok(());
        }
        let is_host_event = |event: &&TraceEvent| {
            matches!(event.kind, TraceKind::Started { .. } | TraceKind::Exited | TraceKind::Commanded { .. })
        };
        let host_events: Vec<TraceEvent> = events.iter().filter(is_host_event).cloned().collect();
        if !host_events.is_empty() {
            self.observer.frame(session.world(), &host_events);
        }
        // The narrator doesn't track partitions, so it describes a change by its new state only.
        let before = PreviousPartitions::new();
        for event in events {
            match event_line(event, &EventDetails::of(event, session.world()), self.observer.scene(), &before) {
                Some(line) if line.weight > Weight::Routine => self.print_rate_limited(line.at, &line.text),
                _ => {}
            }
        }
        Ok(())
    }

    fn output(&mut self, output: &Output) {
        match &output.said {
            CommandResult::Failed(message) => {
                let (script, line, column) = (&self.script, output.at.line, output.at.column);
                (self.print)(&format!("{script}:{line}:{column}: {message}"));
            }
            CommandResult::Refused(message) => (self.print)(&format!("{}: {message}", output.text)),
            _ => {}
        }
    }

    fn notice(&mut self, message: &str) {
        if self.is_verbose {
            (self.print)(message);
        }
    }
}
