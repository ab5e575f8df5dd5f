//! The released worker messages. The page and the worker use [`terrarium_model::link`] instead.

use serde::{Deserialize, Serialize};
use terrarium_base::reports::{
    Diagnosis, Experiment, HistoryAnalysis, OperatorMetrics, Options, Outage, Progress, Rebalancing, RiskSummary,
    RunResult, Trial, TrialResult,
};
use terrarium_base::{EventId, SimDuration, SimTime};
use terrarium_model::activity::Activity;
use terrarium_model::compare::{BranchEdit, BranchList, PairRequest, WhatIf};
use terrarium_model::experiment::{ClusterNumbers, FormCheck};
use terrarium_model::incident::{AlertState, Attempt, Briefing, Chart};
use terrarium_model::inspector::{Dissection, Query, Records};
use terrarium_model::lesson::{DraftProblem, DraftReport, OptionVariant, ResolvedLesson};
use terrarium_model::link::{
    Answer, CommandRejection, ConfigReport, Entry, File, Format, JournalAction, LessonDetails, Notice, Question,
    SaveStatus, SavedSessionEntry, SetUp, Shared,
};
use terrarium_model::logs::{Explanation, LogPage};
use terrarium_model::metrics::LagHistory;
use terrarium_model::playback::{Frame, Goal, Position, Undoable};
use terrarium_model::released::{PairResponse, SeekResult};
use terrarium_model::save::Mark;
use terrarium_model::scene::Scene;
use terrarium_model::terminal::Vocabulary;
use terrarium_model::timeline::TimelineDelta;
use terrarium_model::tour::Tour;

/// A request from the page to the worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToWorker {
    /// Journal entries from earlier page loads that may not have been saved. Sent before [`ToWorker::Open`].
    Journal {
        /// The number of the last entry written by any page.
        last: u64,
        /// The entries that may be missing from the save.
        left: Vec<Entry>,
    },
    /// Opens the saved session, or starts a new one from this script if there isn't one.
    Open {
        script: String,
        /// The seed for a new session. `None` picks one at random.
        seed: Option<u64>,
        /// Ignores browser storage: the session starts from the script and stays in memory.
        alone: bool,
    },
    /// Starts a lesson. The worker has no other session and stores nothing.
    Teach {
        id: String,
        seed: u64,
        /// Skips the setup animation and starts at the prediction.
        still: bool,
        /// The lesson's text, if it isn't part of the course.
        text: Option<String>,
    },
    /// Turns the session into a draft lesson, with blanks for the author to fill in.
    Record,
    /// Runs a draft lesson and reports what it offers and what's still missing.
    Make {
        text: String,
        /// Shows the end of the lesson instead of the moment of the prediction.
        at_end: bool,
    },
    /// Checks a lesson against many seeds.
    CheckLesson { text: String },
    /// Searches for changes that would make a lesson's other options correct.
    Search { text: String },
    /// Runs a command on a clone of the lesson's cluster at the moment of the prediction and returns its output. The
    /// lesson itself isn't affected.
    LookAround {
        /// Echoed in the response.
        id: u32,
        line: String,
    },
    /// Replaces the current session with a new one started from this script.
    Restart {
        script: String,
        /// `None` picks a seed at random.
        seed: Option<u64>,
    },
    /// Simulates up to the given time.
    Advance { to: SimTime },
    /// Jumps to another point in history.
    Seek { goal: Goal },
    /// Simulates up to the next notable event, but no further than `within`.
    Find { within: SimTime },
    /// Simulates one step.
    Step,
    /// Runs a script line at the current time.
    Command {
        /// Echoed in the response.
        id: u32,
        line: String,
        /// Allows the command to start a new branch if the session is in the past.
        anew: bool,
    },
    /// Simulates a what-if and opens its branch. The response is the same as for a seek to [`Goal::WhatIf`].
    WhatIf(WhatIf),
    /// Renames or removes a branch.
    EditBranch(BranchEdit),
    /// A request for the side-by-side view of two histories.
    Pair(PairRequest),
    /// Saves immediately.
    Save {
        /// Echoed in the response.
        id: u32,
    },
    /// Decodes a message field by field.
    Dissect {
        /// The event that sent the message.
        id: EventId,
    },
    /// Fetches records to display.
    Browse(Query),
    /// Checks that the worker is alive.
    Ping,
    /// Asks a question about the current moment.
    Ask(Question),
    /// Runs Jepsen-style checks on the history so far.
    Judge,
    /// Simulates one group change under each rebalance protocol.
    Compare(Trial),
    /// Sets, lists, or removes breakpoints.
    Break {
        /// Echoed in the response.
        id: u32,
        /// A line that starts with `break`.
        line: String,
    },
    /// Requests the session as a setup for the explorer.
    SetUp,
    /// Searches for faults that break a setup. The worker does nothing else.
    Explore {
        set_up: SetUp,
        /// The condition that must never be true.
        never: String,
        /// What the search may try.
        options: Options,
    },
    /// Stops the search and reports its results so far.
    StopExploring,
    /// Lists the saved sessions.
    Saves,
    /// Saves a copy of the session under a title.
    Keep { title: String },
    /// Opens a saved session, after adding the current one to the saved sessions.
    OpenKept {
        /// The storage key.
        key: String,
    },
    /// Renames a saved session.
    Rename {
        /// The storage key, or `None` for the current session.
        key: Option<String>,
        title: String,
    },
    /// Deletes a saved session.
    Remove {
        /// The storage key.
        key: String,
    },
    /// Adds a file to the saved sessions if it's a valid save.
    Import { bytes: Vec<u8> },
    /// Requests the current session as bytes.
    ExportCurrent,
    /// Requests a link that opens the current session at this moment.
    Share,
    /// Opens the session in a link, after adding the current one to the saved sessions.
    Follow {
        /// The part of the URL after `#session=`.
        link: String,
    },
    /// Requests the bytes of a saved session, including one that was set aside.
    Export {
        /// The storage key.
        key: String,
    },
    /// Allows programs with this source code to run, because the user clicked Run. The response is the same as for a
    /// command.
    Allow {
        /// Echoed in the response.
        id: u32,
        source: String,
    },
    /// Exports the session as downloadable files.
    ExportAs(Format),
    /// Reports what the session's script printed, and whether its expectations were met.
    ScriptOutput,
    /// Parses some text. The worker responds to these in order.
    Parse(Parse),
    /// Runs a script to its end for an experiment. The worker has no session.
    Measure { script: String, seed: u64 },
    /// Like [`ToWorker::Compare`], but with a copy of this group, if it has simulated consumers.
    CompareGroup(Trial, String),
}

impl ToWorker {
    /// Returns whether this message initializes a new worker. Messages sent earlier wait for it.
    pub fn initializes_worker(&self) -> bool {
        matches!(
            self,
            Self::Open { .. } | Self::Teach { .. } | Self::Make { .. } | Self::Explore { .. } | Self::Measure { .. }
        )
    }

    /// Returns the action to journal for this message, or `None` if it makes no lasting change.
    pub fn journal_action(&self) -> Option<JournalAction> {
        match self {
            Self::Command { line, .. } => Some(JournalAction::Line(line.clone())),
            Self::Seek { goal: Goal::Undo } => Some(JournalAction::Undo),
            Self::Seek { goal: Goal::Redo } => Some(JournalAction::Redo),
            Self::Seek { goal: Goal::Branch(id) } => Some(JournalAction::Branch(*id)),
            Self::WhatIf(what_if) => Some(JournalAction::WhatIf(what_if.clone())),
            Self::EditBranch(edit) => Some(JournalAction::EditBranch(edit.clone())),
            _ => None,
        }
    }

    #[deprecated(note = "renamed to `initializes_worker`")]
    pub fn opens(&self) -> bool {
        self.initializes_worker()
    }

    #[deprecated(note = "renamed to `journal_action`")]
    pub fn act(&self) -> Option<JournalAction> {
        self.journal_action()
    }
}

/// A message from the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToPage {
    /// The worker has started and is listening.
    Ready,
    /// A saved session is being replayed.
    Loading {
        /// Progress, in thousandths.
        permille: u16,
    },
    /// The lesson that's starting, filled in from its run. Its session follows.
    Lesson(Box<ResolvedLesson>),
    /// The session as a draft lesson, or why it can't be turned into one.
    Recorded(Result<String, String>),
    /// The report on a draft lesson.
    Made(Box<DraftReport>),
    /// The progress of a lesson check.
    Checked {
        /// The number of seeds checked so far.
        done: u64,
        /// The total number of seeds.
        of: u64,
        /// Whether the check has finished.
        over: bool,
        /// The problems found.
        wrong: Vec<DraftProblem>,
    },
    /// The progress of a [`ToWorker::Search`].
    Searched {
        /// Progress, in thousandths.
        permille: u16,
        /// Whether the search has finished.
        over: bool,
        found: Vec<OptionVariant>,
    },
    /// The session is open.
    Opened(Box<Opened>),
    /// Newly simulated history.
    Batch {
        /// One frame per step, in order.
        frames: Vec<Frame>,
        /// How far the simulation has advanced.
        computed: Position,
        /// The end of history, if it's after `computed`.
        tip: Option<Position>,
        /// Whether this is the last batch for the request.
        done: bool,
    },
    /// The result of a seek.
    Sought {
        goal: Goal,
        /// `None` if there is no such point in history.
        sought: Option<Box<SeekResult>>,
    },
    /// The user acted in the past, so a new branch starts after the first `events` events.
    Forgot {
        events: u64,
    },
    /// The commands available to undo and redo have changed.
    Undoable(Undoable),
    Branches(BranchList),
    /// An update for the side-by-side view of two histories.
    Pair(Box<PairResponse>),
    /// The response to a command.
    Commanded {
        id: u32,
        /// The command's output or error. `Ok(None)` means that a tool is still waiting for a response, and this
        /// message is sent again when it has one.
        result: Result<Option<String>, CommandRejection>,
    },
    /// The save status.
    Saved {
        /// Set if this is the response to a [`ToWorker::Save`].
        id: Option<u32>,
        status: SaveStatus,
        /// Identifies what was saved, if the storage outlives the page.
        mark: Option<Mark>,
    },
    Notice(Notice),
    /// A decoded message, or `None` if it's no longer retained.
    Dissected(Option<Box<Dissection>>),
    Records(Box<Records>),
    /// The response to [`ToWorker::Ping`].
    Alive,
    /// The response to [`ToWorker::Ask`].
    Told(Box<Answer>),
    /// The response to [`ToWorker::Judge`].
    Judged(Box<HistoryAnalysis>),
    /// How a group handled the change in the latest [`ToWorker::Compare`].
    Compared(Trial, Rebalancing, Box<TrialResult>),
    /// The current breakpoints.
    Breakpoints(Vec<String>),
    /// The session as a setup for the explorer.
    SetUp(SetUp),
    /// The explorer's progress.
    Explored(Progress),
    /// The saved sessions, and the outcome of the last request about them.
    Saves {
        kept: Vec<SavedSessionEntry>,
        /// Why the last request failed, if it did, as a sentence fragment.
        trouble: Option<String>,
    },
    /// The session was renamed.
    Renamed {
        title: String,
    },
    /// A saved session as a file.
    Export {
        key: String,
        bytes: Vec<u8>,
    },
    Shared(Shared),
    /// The result of [`ToWorker::Follow`], whether or not the link could be opened.
    Followed {
        /// Whether the link can be discarded, because its session has been stored or it doesn't contain one.
        over: bool,
    },
    /// The worker can't continue.
    Failed {
        /// The reason, as a full sentence.
        message: String,
    },
    ExportedAs(Format, Vec<File>),
    /// What the script's commands printed: the time, the command, and its output or error.
    ScriptOutput(Vec<(SimTime, String, Result<String, CommandRejection>)>),
    /// The response to the oldest pending [`ToWorker::Parse`].
    Parsed(Parsed),
    /// The terminal's completions. Sent once, before [`Self::Ready`].
    Vocabulary(Box<Vocabulary>),
    /// Extra details for the [`Self::Lesson`] that follows.
    LessonDetails(LessonDetails),
    /// The engine is still downloading. The page sends this to itself.
    Downloading {
        /// Progress, in thousandths.
        permille: u16,
    },
    /// The result of [`ToWorker::Measure`], or why the run failed.
    Measured(Result<Box<RunResult>, String>),
}

/// The state of a session that was just started or resumed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Opened {
    pub title: Option<String>,
    pub scene: Scene,
    /// The most recent messages and log lines, used to fill the lists and to show messages that are still in flight.
    pub recent: Frame,
    /// The full history so far, for the timeline.
    pub history: TimelineDelta,
    pub position: Position,
    /// The duration of a typical network hop.
    pub hop: SimDuration,
    pub seed: u64,
    /// Whether the session opens paused, as it does from a link to a specific moment.
    pub stands: bool,
    /// The guided tour for the session's script or lesson.
    pub tour: Option<Tour>,
}

/// Text to parse. The result doesn't depend on the open session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Parse {
    Script(String),
    /// A Compose file or a properties file.
    Config {
        name: String,
        text: String,
        /// The script of the cluster that a client's properties are checked against.
        cluster: Option<String>,
    },
    /// The output of `--describe`, with a rack map. An `outage` is added to the end of the script.
    Described {
        name: String,
        text: String,
        racks: String,
        outage: Option<Outage>,
    },
    /// The bytes of a lesson file.
    Lesson(Vec<u8>),
    /// Topic configs as `name=value`, separated by spaces.
    TopicConfigs(String),
    /// An experiment's script, or the name of a built-in question.
    Experiment(String),
    /// The output of `kafka-topics.sh --describe`, to fill in an experiment's form.
    Cluster(String),
    /// An experiment whose fields the user has edited.
    ExperimentForm(Box<Experiment>),
}

/// The result of the [`Parse`] variant with the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Parsed {
    /// The script's title, or the line number and message of its first error.
    Script(Result<Option<String>, (u32, String)>),
    /// What the file describes, or the line number and message of the error that keeps it from being read.
    Config(Result<ConfigReport, (u32, String)>),
    Described {
        report: Result<ConfigReport, (u32, String)>,
        /// It's there even if the cluster is too large to open.
        risk: Option<RiskSummary>,
        /// Why the rack map was ignored.
        rack_error: Option<String>,
    },
    OperatorMetrics(OperatorMetrics),
    /// The lesson's text, or why it isn't a lesson.
    Lesson(Result<String, String>),
    /// The first error.
    TopicConfigs(Option<String>),
    /// The experiment, or the line number and message of its first error.
    Experiment(Result<Box<Experiment>, (u32, String)>),
    /// The numbers that describe the cluster, or why it can't be read.
    Cluster(Result<ClusterNumbers, String>),
    /// What went wrong in a run. It comes just before [`ToPage::Measured`], which is released and can't hold it.
    Diagnosis(Diagnosis),
    Activity(Activity),
    Lag(LagHistory),
    ExperimentForm(Box<FormCheck>),
    Grade(terrarium_model::open_task::Grade),
    Logs(LogPage),
    Incident(Box<IncidentResponse>),
    Explanation(Result<Explanation, String>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IncidentResponse {
    Failed(String),
    Briefing(Briefing),
    Console(Console),
    Logs(LogPage),
    /// The line with its last word extended, and the words that could complete it.
    Completed(String, Vec<String>),
    Postmortem(Postmortem),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Console {
    pub attempt: Attempt,
    pub state: AlertState,
    pub status: String,
    pub has_failing_writes: bool,
    pub impact: Vec<(String, String, bool)>,
    pub charts: Vec<Chart>,
    pub markers: Vec<Marker>,
    pub terminal: Option<Vec<(String, String)>>,
    pub is_tool_running: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marker {
    pub at: u32,
    pub kind: MarkerKind,
    pub title: String,
    pub note: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarkerKind {
    Deploy,
    Change,
    Page,
    Action(u32),
    Cleared,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Postmortem {
    pub cause: String,
    pub explanation: String,
    pub replay: String,
    pub headline: String,
    pub damage: Vec<String>,
    pub is_costly: bool,
    pub chart: Chart,
    pub table: Vec<Vec<String>>,
    pub timeline: Vec<Marker>,
    pub advice: Vec<(String, String, String)>,
    pub lessons: Vec<String>,
    pub errors: Vec<String>,
    pub source: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use terrarium_model::link::{decode, encode};
    use terrarium_model::scene::fixture;

    #[test]
    fn messages_round_trip() {
        let opened = Opened {
            title: Some("First light".into()),
            recent: Frame::default(),
            history: TimelineDelta::default(),
            scene: fixture::scene(&[("orders", 3)], &["a"], &["b"]),
            position: Position { at: SimTime(5), steps: 1, events: 2, hash: 3 },
            hop: SimDuration(25_000),
            seed: u64::MAX,
            stands: true,
            tour: Some(Tour::default()),
        };
        let messages = [
            ToPage::Opened(Box::new(opened)),
            ToPage::Batch { frames: vec![Frame::default()], computed: Position::default(), tip: None, done: true },
            ToPage::Commanded { id: 3, result: Err(CommandRejection { message: "no".into(), column: Some(4) }) },
            ToPage::Notice(Notice::OtherTab),
        ];
        for message in messages {
            assert_eq!(decode::<ToPage>(&encode(&message)), Some(message));
        }
        let request = ToWorker::Advance { to: SimTime(9) };
        assert_eq!(decode::<ToWorker>(&encode(&request)), Some(request));
        assert_eq!(decode::<ToWorker>(&[250]), None);
    }
}
