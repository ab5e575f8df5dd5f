//! What the page shows of logs: the simulated processes' lines, and the explanation of a pasted log.

use crate::base::SimTime;
use crate::base::logs::LogLine;
use crate::base::reports::Unit;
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
