//! Logs a running gateway's notable events as sentences.
//!
//! It skips routine events and limits the lines per second, so heavy traffic doesn't flood the terminal.
//! The caller decides where the lines go: stderr natively, and the console under Node.js.

use crate::Watcher;
use crate::base::SimTime;
use crate::script::{CommandResult, Output};
use crate::session::Session;
use crate::sim::{TraceEvent, TraceKind};
use terrarium_model::timeline::Weight;
use terrarium_watch::narrate::{PreviousPartitions, narrate};
use terrarium_watch::observe::Observer;

/// The maximum number of lines per simulated second. The rest are only counted.
const SENTENCES: u32 = 50;

/// The [`Watcher`] that both command-line tools use.
pub struct Narrator {
    script: String,
    tells: bool,
    print: fn(&str),
    /// Resolves host names.
    observer: Observer,
    second: u64,
    told: u32,
    untold: u32,
}

impl Narrator {
    /// `script` is the script's name in error messages. Without `tells`, it only prints failed commands.
    pub fn new(script: String, tells: bool, print: fn(&str)) -> Self {
        Self { script, tells, print, observer: Observer::default(), second: 0, told: 0, untold: 0 }
    }

    fn tell(&mut self, at: SimTime, text: &str) {
        let second = at.since(SimTime::ZERO).as_micros() / 1_000_000;
        if second != self.second {
            if self.untold > 0 {
                (self.print)(&format!("{at}  and {} more like these.", self.untold));
            }
            (self.second, self.told, self.untold) = (second, 0, 0);
        }
        match self.told < SENTENCES {
            true => (self.print)(&format!("{at}  {text}")),
            false => self.untold += 1,
        }
        self.told += 1;
    }
}

impl Watcher for Narrator {
    fn events(&mut self, session: &Session, events: &[TraceEvent]) -> Result<(), String> {
        if !self.tells {
            return Ok(());
        }
        let is_of_hosts = |event: &&TraceEvent| {
            matches!(event.kind, TraceKind::Started { .. } | TraceKind::Exited | TraceKind::Commanded { .. })
        };
        let hosts: Vec<TraceEvent> = events.iter().filter(is_of_hosts).cloned().collect();
        if !hosts.is_empty() {
            self.observer.frame(session.world(), &hosts);
        }
        // The narrator doesn't track partitions, so it describes a change by its new state only.
        let before = PreviousPartitions::new();
        for event in events {
            match narrate(event, self.observer.scene(), &before) {
                Some(line) if line.weight > Weight::Routine => self.tell(line.at, &line.text),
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

    fn notice(&mut self, sentence: &str) {
        if self.tells {
            (self.print)(sentence);
        }
    }
}
