//! What the page shows of logs: the simulated processes' lines, and the explanation of a pasted log.

use crate::base::logs::{Level, LogLine};
use crate::base::reports::Unit;
use crate::base::{SimTime, SortedMap};
use serde::{Deserialize, Serialize};

/// Which of the simulated processes' lines to show.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogFilter {
    /// Empty for all processes.
    pub process: String,
    pub only_warnings: bool,
    pub text: String,
}

/// The matching lines around a moment, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPage {
    pub rows: Vec<LogRow>,
    pub has_earlier: bool,
    pub has_later: bool,
    /// Whether a process has logged more than it keeps.
    pub is_incomplete: bool,
    pub processes: Vec<String>,
    /// When there were warnings or errors, thinned out for the scrubber.
    pub warnings: Vec<SimTime>,
}

impl LogPage {
    /// Returns the index of each row to show, with the number of rows that it stands for. The first of some warnings that
    /// only differ in a request's ID or its remaining retries stands for the rest, until its process logs something routine.
    pub fn folded(&self) -> Vec<(usize, usize)> {
        let mut shown: Vec<(usize, usize)> = Vec::new();
        let mut open: SortedMap<(&str, String), usize> = SortedMap::new();
        for (index, LogRow { line, .. }) in self.rows.iter().enumerate() {
            if line.level < Level::Warn {
                open.retain(|(process, _), _| *process != line.process);
                shown.push((index, 1));
                continue;
            }

            let position = *open.entry((&line.process, without_counters(&line.message))).or_insert(shown.len());
            match shown.get_mut(position) {
                Some((_, count)) => *count += 1,
                None => shown.push((index, 1)),
            }
        }
        shown
    }
}

/// Leaves out the numbers that change with every attempt: `correlation id 12` and `(2147483646 attempts left)`.
fn without_counters(message: &str) -> String {
    let words = Vec::from_iter(message.split(' '));
    let is_counter =
        |index: usize| words[..index].ends_with(&["correlation", "id"]) || words.get(index + 1) == Some(&"attempts");
    (0..words.len()).filter(|index| !is_counter(*index)).map(|index| words[index]).collect()
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogRow {
    pub line: LogLine,
    /// The line's ID in the error catalog.
    pub id: Option<String>,
    pub explanation: String,
}

/// What a pasted log says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    pub headline: String,
    /// Sorted by section.
    pub findings: Vec<Finding>,
    /// Blank lines don't count.
    pub lines: usize,
    pub unrecognized: usize,
    pub unrecognized_errors: usize,
    /// All of a short log, or a sample of each kind of line.
    pub quoted: Vec<QuotedLine>,
}

impl Explanation {
    /// Says how much of the log the findings leave out.
    pub fn coverage(&self) -> String {
        let count = match (self.unrecognized, self.lines) {
            (0, _) => return "Every line was recognized.".into(),
            (1, 1) => "This line wasn’t recognized. It".into(),
            (1, total) => format!("1 of {} lines wasn’t recognized. It", Unit::Count.format(total as u64)),
            (unrecognized, total) => format!(
                "{} of {} lines weren’t recognized. They",
                Unit::Count.format(unrecognized as u64),
                Unit::Count.format(total as u64)
            ),
        };
        match (self.unrecognized_errors, self.unrecognized) {
            (0, _) => format!("{count} may still matter."),
            (_, 1) => format!("{count} looks like an error, and could be the real cause."),
            (1, _) => format!("{count} include an error, which could be the real cause."),
            _ => format!("{count} include errors, and one of those could be the real cause."),
        }
    }
}

/// The lines of one message in the error catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub id: String,
    pub section: Section,
    pub summary: String,
    /// Where to look next, if no other finding explains this one.
    pub look_in: Option<String>,
    pub count: usize,
    pub first_line: u32,
    /// The first line, shortened. Its wording can differ from the message's title.
    pub excerpt: String,
    /// The same for its last line, if that has different words, such as another host.
    pub last_excerpt: Option<String>,
}

impl Finding {
    pub fn occurrences(&self) -> String {
        match self.count {
            1 => format!("Line {}", self.first_line),
            count => format!("{} lines, from line {}", Unit::Count.format(count as u64), self.first_line),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Section {
    Cause,
    /// The main finding, if it doesn't say why it happened.
    Symptom,
    /// A less urgent finding that nothing in the log explains.
    Other,
    Effect,
    Routine,
}

impl Section {
    pub fn heading(self) -> &'static str {
        match self {
            Self::Cause => "Likely cause",
            Self::Symptom => "Main symptom",
            Self::Other => "Other problems",
            Self::Effect => "Likely effects",
            Self::Routine => "Routine",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotedLine {
    pub number: u32,
    pub text: String,
    /// Indexes into [`Explanation::findings`].
    pub findings: Vec<usize>,
    pub is_unrecognized_error: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_repeats_of_a_warning_are_folded() {
        let row = |(process, level, message): (&str, Level, &str)| {
            let line = LogLine { at: SimTime::ZERO, process: process.into(), level, message: message.into() };
            LogRow { line, id: None, explanation: String::new() }
        };
        let rows = [
            ("shop", Level::Warn, "correlation id 7 on orders-0, retrying (9 attempts left)"),
            ("shop", Level::Warn, "correlation id 8 on orders-1, retrying (9 attempts left)"),
            ("broker 1", Level::Info, "Shrinking ISR"),
            ("shop", Level::Warn, "correlation id 9 on orders-0, retrying (8 attempts left)"),
            ("till", Level::Warn, "correlation id 9 on orders-0, retrying (8 attempts left)"),
            ("shop", Level::Info, "Node 1 disconnected."),
            ("shop", Level::Warn, "correlation id 10 on orders-0, retrying (7 attempts left)"),
        ];
        let page = LogPage { rows: rows.map(row).into(), ..LogPage::default() };
        assert_eq!(page.folded(), [(0, 2), (1, 1), (2, 1), (4, 1), (5, 1), (6, 1)]);
    }
}
