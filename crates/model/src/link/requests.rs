//! The requests that the page sends to the worker, each with the type of its response.

use super::{Answer, CommandRejection, ConfigReport, DescribedCluster, File, Format, Question, SetUp, Shared};
use crate::activity::Activity;
use crate::base::reports::{
    Diagnosis, EpisodeSubject, Experiment, HistoryAnalysis, OperatorMetrics, Outage, RunResult,
};
use crate::base::{EventId, SimDuration, SimTime, TopicPartition};
use crate::episode::{DivergedLogs, EpisodeKey, EpisodeList, RerunResult};
use crate::experiment::{ClusterNumbers, FormCheck};
use crate::forms::Owner;
use crate::incident::{Attempt, Briefing, Console, Postmortem};
use crate::inspector::Cause;
use crate::lesson::SettingValues;
use crate::logs::{Explanation, LogFilter, LogPage};
use crate::metrics::LagHistory;
use crate::open_task::Grade;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub trait Request: Into<AnyRequest> {
    type Response: Serialize + DeserializeOwned + 'static;
}

/// A command's output or error. `Ok(None)` means that it started a tool, whose output arrives in frames.
pub type CommandResponse = Result<Option<String>, CommandRejection>;

/// What a text contains, or the line number and message of its first error.
pub type ParseResult<T> = Result<T, (u32, String)>;

/// Defines a struct for each request, and the enum that carries them to the worker.
macro_rules! requests {
    ($(needs_session = $needs_session:literal {
        $($(#[$doc:meta])* $name:ident $({ $($field:ident: $type:ty),* })? -> $response:ty;)*
    })*) => {
        $($(
            $(#[$doc])*
            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            pub struct $name { $($(pub $field: $type),*)? }

            impl Request for $name {
                type Response = $response;
            }

            impl From<$name> for AnyRequest {
                fn from(request: $name) -> Self {
                    Self::$name(request)
                }
            }
        )*)*

        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        pub enum AnyRequest { $($($name($name),)*)* }

        impl AnyRequest {
            pub fn needs_session(&self) -> bool {
                match self { $($(Self::$name(_))|* => $needs_session,)* }
            }
        }
    };
}

requests! {
    needs_session = true {
        /// Runs a script line. If the playhead is in the past, `starts_branch` must be set.
        /// A tool's later output is labeled with `entry`.
        RunCommand { entry: u32, line: String, starts_branch: bool, is_detour: bool } -> CommandResponse;
        /// Runs a command on a copy of the lesson's cluster at the moment of the prediction.
        RunPreviewCommand { line: String } -> CommandResponse;
        /// Runs a `break` command, which isn't part of the history.
        ChangeBreakpoints { line: String } -> CommandResponse;
        /// Allows programs with this source code to run, because the user clicked Run.
        AllowProgram { source: String } -> CommandResponse;

        /// Asks a question about the current moment.
        Ask { question: Question } -> Answer;
        /// Gets the user's actions and their effects up to `at`.
        GetActivity { at: SimTime } -> Activity;
        /// Gets the episodes up to `end`, with the details of the chosen one, or else of the one at the playhead.
        GetEpisodes { end: SimTime, playhead: SimTime, chosen: Option<EpisodeKey> } -> EpisodeList;
        /// Gets the old and the new leader's records, for the loss that this event reports.
        GetLostRecords { loss: EventId } -> Option<DivergedLogs>;
        /// Compares one of the parent branch's episodes with what happened in the open branch. With a group, it also compares that group's pauses.
        CompareRerun { original: EpisodeKey, group: Option<String> } -> Option<RerunResult>;
        /// Gets what led to the state that a subject is in at `at`.
        ExplainState { subject: EpisodeSubject, at: SimTime } -> Vec<Cause>;
        GetLag { group: String, partitions: Vec<TopicPartition> } -> LagHistory;
        /// Gets the log lines around a moment.
        GetLogs { at: SimTime, filter: LogFilter } -> LogPage;
        GetOperatorMetrics -> OperatorMetrics;
        /// Gets the values that a challenge's controls show.
        GetSettingValues { settings: Vec<(Owner, String)> } -> Vec<SettingValues>;
        /// Gets how long it would take for waiting alone to solve a challenge, if that's soon.
        GetTimeToSolve { goals_done: usize } -> Option<SimDuration>;
        /// Gets the session as a setup for the explorer.
        GetSetup -> SetUp;
        /// Runs Jepsen-style checks on the history so far.
        AnalyzeHistory -> HistoryAnalysis;
        /// Tests the session against an open task's file.
        GradeTask { file: String, seed: u64 } -> Grade;

        /// Saves immediately. A notification with the save status comes before the response.
        Save -> ();
        /// Gets a link that opens the session at this moment.
        Share -> Shared;
        /// Gets a link to a copy of the session that ends at this moment, for a detour.
        Fork { title: String } -> Shared;
        /// Opens the session in a link. The response says whether the link can be discarded.
        OpenLink { link: String } -> bool;
        /// Opens a save like a link. If it's the recording of a failed test, the response is that test's message.
        OpenRecording { bytes: Vec<u8> } -> Option<String>;
        /// Gets the name and the bytes of a save, or of the current session if `key` is `None`.
        ExportSave { key: Option<String> } -> (String, Vec<u8>);
        ExportFiles { format: Format } -> Vec<File>;
        /// Turns the session into a draft lesson, with blanks for the author to fill in.
        RecordLesson -> Result<String, String>;
    }

    needs_session = false {
        /// Checks that the worker is alive.
        Ping -> ();

        /// Gets a script's title.
        ParseScript { text: String } -> ParseResult<Option<String>>;
        /// Reads a Compose or properties file. A client's properties are checked against the script `cluster`.
        ParseConfig { name: String, text: String, cluster: Option<String> } -> ParseResult<ConfigReport>;
        /// Reads the output of `--describe` with a rack map. An `outage` is added to the end of the script.
        ParseDescribeOutput { name: String, text: String, racks: String, outage: Option<Outage> } -> DescribedCluster;
        /// Gets the text of a lesson file.
        ParseLesson { bytes: Vec<u8> } -> Result<String, String>;
        /// Gets the first error in `name=value` pairs that are separated by spaces.
        CheckTopicConfigs { text: String } -> Option<String>;
        ExplainLog { log: String } -> Result<Explanation, String>;

        /// Reads an experiment's script, or the built-in question with this name.
        ParseExperiment { text: String } -> ParseResult<Box<Experiment>>;
        /// Reads the output of `--describe`, to fill in an experiment's form.
        ParseClusterNumbers { text: String } -> Result<ClusterNumbers, String>;
        CheckExperimentForm { draft: Box<Experiment> } -> Box<FormCheck>;
        /// Runs one of an experiment's scripts to its end.
        MeasureRun { script: String, seed: u64 } -> Result<Box<(RunResult, Diagnosis)>, String>;

        OpenIncident { file: String, attempt: Attempt } -> ParseResult<(Briefing, Console)>;
        AdvanceIncident { seconds: u32 } -> Console;
        RunIncidentCommand { line: String } -> Console;
        GiveUpIncident -> Console;
        /// Gets the log lines around a time, or the latest ones if `at` is `None`.
        GetIncidentLogs { at: Option<u32>, filter: LogFilter } -> LogPage;
        /// Gets the line with its last word extended, and the words that could complete it.
        CompleteIncidentCommand { line: String } -> (String, Vec<String>);
        GetPostmortem -> ParseResult<Postmortem>;
    }
}
