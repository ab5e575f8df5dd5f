//! What the page and the worker exchange during an incident. Times are whole seconds since the cluster started.

use crate::base::format::format_time_of_day;
use crate::base::reports::Unit;
use serde::{Deserialize, Serialize};

pub const MAX_FILE_BYTES: usize = 64_000;

pub const DIFFICULTIES: [&str; 3] = ["easy", "medium", "hard"];

/// The groups in the list of causes.
pub const AREAS: [&str; 4] = ["producers", "brokers", "topics", "consumers"];

/// Everything that a player has done to the cluster. Replaying it restores the incident. It's stored, as JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub seed: u64,
    /// Each command, with the seconds since the alert.
    pub commands: Vec<(u32, String)>,
    /// The seconds since the alert.
    pub elapsed: u32,
    pub gave_up: bool,
}

/// The parts of an incident that don't change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Briefing {
    pub title: String,
    /// The title once the alert has cleared.
    pub resolved: String,
    /// What the player knows about the system.
    pub background: String,
    pub goal: String,
    pub hints: Vec<String>,
    /// The time of day when the cluster started, in seconds.
    pub start_of_day: u32,
    pub paged_at: u32,
    /// Each menu's name, and the label and command of each item.
    pub menus: Vec<(String, Vec<(String, String)>)>,
    /// The causes to choose from, for each of [`AREAS`].
    pub causes: Vec<Vec<String>>,
}

impl Briefing {
    pub fn clock(&self, at: u32) -> String {
        format_time_of_day(self.start_of_day + at)
    }
}

/// Finds the first word of a menu's command that the player still has to replace.
pub fn placeholder(command: &str) -> Option<std::ops::Range<usize>> {
    const PLACEHOLDERS: [&str; 9] =
        ["COUNT", "GROUP", "ID", "KEY=VALUE", "NAME", "OFFSET", "PARTITION", "PRODUCER", "TOPIC"];
    let mut start = 0;
    // A filter can search for one of these words, and a heredoc can contain them.
    for word in command.split(['|', '\n']).next()?.split([' ', ':']) {
        if PLACEHOLDERS.contains(&word) {
            return Some(start..start + word.len());
        }
        start += word.len() + 1;
    }
    None
}

/// Rewrites a table that has one row as a list, which fits a narrow screen.
pub fn as_list(output: &str) -> Option<String> {
    let (table, rest) = output.split_once("\n\n").unwrap_or((output, ""));
    let (header, row) =
        table.split_once('\n').filter(|(header, row)| !header.contains(char::is_lowercase) && !row.contains('\n'))?;
    let mut starts = vec![0];
    starts
        .extend((2..header.len()).filter(|at| header.get(at - 2..*at) == Some("  ") && header.as_bytes()[*at] != b' '));
    starts.push(usize::MAX);
    let line = |column: &[usize]| {
        let [name, value] =
            [header, row].map(|text| text.get(column[0]..column[1].min(text.len())).unwrap_or_default().trim());
        format!("{name}: {value}\n")
    };
    (starts.len() > 3 && !rest.contains("  ")).then(|| starts.windows(2).map(line).collect::<String>() + rest)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum AlertState {
    #[default]
    Firing,
    /// The metric is healthy, and has to stay that way for this many more seconds.
    Recovering(u32),
    Cleared,
    /// The player gave up or ran out of time.
    Abandoned,
}

impl AlertState {
    pub fn is_over(self) -> bool {
        matches!(self, Self::Cleared | Self::Abandoned)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Console {
    pub attempt: Attempt,
    pub state: AlertState,
    /// The alert's state as a sentence.
    pub status: String,
    pub has_failing_writes: bool,
    /// Each measure's label and value, and whether it's rising.
    pub impact: Vec<(String, String, bool)>,
    pub charts: Vec<Chart>,
    pub markers: Vec<Marker>,
    /// Each command with its output. It's `None` if nothing has changed.
    pub terminal: Option<Vec<(String, String)>>,
    pub is_tool_running: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chart {
    pub title: String,
    /// The time at the right edge. The left edge is 0.
    pub end: u32,
    /// The labels at the top and in the middle of the axis.
    pub ticks: Vec<String>,
    /// The alert's distance from the top, in thousandths.
    pub threshold: Option<u32>,
    pub lines: Vec<ChartLine>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChartLine {
    pub label: String,
    pub latest: String,
    /// An SVG path in a square of 1,000 units.
    pub path: String,
}

/// Formats a reading, which is missing while its source is down.
pub fn format_reading(unit: Unit, value: Option<u64>) -> String {
    value.map_or("no data".into(), |value| unit.format(value))
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marker {
    pub at: u32,
    pub kind: MarkerKind,
    pub title: String,
    /// A release note or, in the postmortem, what an action did.
    pub note: String,
    /// Only an action in the postmortem has one.
    pub label: Option<ActionLabel>,
}

/// What an action did about the incident's cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ActionLabel {
    Fix,
    WrongFix,
    Prevention,
    NoEffect,
}

impl ActionLabel {
    pub fn name(self) -> &'static str {
        match self {
            Self::Fix => "The fix",
            Self::WrongFix => "A wrong fix",
            Self::Prevention => "Prevention",
            Self::NoEffect => "No effect on the cause",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarkerKind {
    Deploy,
    /// Any other change that the team knows about.
    Change,
    /// What really started the incident. Only the postmortem shows it.
    Trigger,
    Page,
    /// The player's nth change.
    Action(u32),
    Cleared,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Postmortem {
    pub cause: String,
    pub explanation: String,
    /// The script of the incident and its best fix, with the steps of the replay.
    pub replay: String,
    /// The same for the player's own run, if they changed anything.
    pub own_replay: Option<String>,
    /// Its emphasized parts are between asterisks.
    pub headline: String,
    /// What the player's run lost, gave up, or left broken.
    pub damage: Vec<String>,
    /// Whether the run did damage that the best fix avoids.
    pub is_costly: bool,
    /// The player's run, the best fix, and doing nothing.
    pub chart: Chart,
    /// The headings, and then a row for each line of the chart.
    pub table: Vec<Vec<String>>,
    pub timeline: Vec<Marker>,
    /// The heading, text, and commands for the cause, the clues, the best fix, and each wrong fix.
    pub advice: Vec<(String, String, String)>,
    pub lessons: Vec<String>,
    pub errors: Vec<String>,
    /// The public report that the incident is modeled on.
    pub source: Option<String>,
}
