//! The old names of released items. Each module is named after the public path that re-exports it.
//!
//! A type alias can be deprecated. But it doesn't support `use Name::*`, so enums are re-exported under their old names, like
//! functions and constants. Rust can't warn about a re-export.

pub mod base {
    pub use terrarium_base::Interner as KeptOnce;
}

pub mod base_link {
    pub use terrarium_base::link::MAX_LINK_LEN as LONGEST_LINK;
}

pub mod base_reports {
    #[deprecated(note = "renamed to `TrialResult`")]
    pub type Course = terrarium_base::reports::TrialResult;
    #[deprecated(note = "renamed to `PartitionOutcome`")]
    pub type Fate = terrarium_base::reports::PartitionOutcome;
    #[deprecated(note = "renamed to `Counterexample`")]
    pub type Found = terrarium_base::reports::Counterexample;
    #[deprecated(note = "renamed to `HistoryAnalysis`")]
    pub type Judgement = terrarium_base::reports::HistoryAnalysis;
    #[deprecated(note = "renamed to `SearchGoal`")]
    pub type Promise = terrarium_base::reports::SearchGoal;
    #[deprecated(note = "renamed to `ConsumerInterval`")]
    pub type Reading = terrarium_base::reports::ConsumerInterval;
    #[deprecated(note = "renamed to `AnomalyExample`")]
    pub type Told = terrarium_base::reports::AnomalyExample;
}

pub mod base_syntax {
    pub use terrarium_base::syntax::is_incomplete as goes_on;
}

pub mod base_syntax_commands {
    pub use terrarium_base::syntax::commands::without_extension as without_ending;
}

pub mod base_syntax_pasted {
    pub use terrarium_base::syntax::pasted::is_setup_command as sets_up;
    pub use terrarium_base::syntax::pasted::setup_command_reply as nothing_to_do;
    pub use terrarium_base::syntax::pasted::unsupported_program_hint as not_here;
}

pub mod base_syntax_source {
    pub use terrarium_base::syntax::source::is_incomplete as goes_on;
}

pub mod broker_transaction {
    pub use terrarium_server::broker::transaction::TxnShardResponse as Answer;
}

pub mod check {
    pub use terrarium_sim::check::CONNECT_GUARANTEE as CONNECT_LAW;
    pub use terrarium_sim::check::GUARANTEES as LAWS;
    pub use terrarium_sim::check::LOSS_GUARANTEE as LOSS_LAW;
    pub use terrarium_sim::check::METADATA_GUARANTEE as METADATA_LAW;
    pub use terrarium_sim::check::MIRROR_GUARANTEE as MIRROR_LAW;
    pub use terrarium_sim::check::SHARE_GUARANTEE_PREFIX as SHARE_LAWS;
    pub use terrarium_sim::check::STREAMS_GUARANTEE as STREAMS_LAW;
    #[deprecated(note = "renamed to `GuaranteeReport`")]
    pub type LawReport = terrarium_sim::check::GuaranteeReport;
    #[deprecated(note = "renamed to `Guarantees`")]
    pub type Laws = terrarium_sim::check::Guarantees;
}

pub mod check_jepsen {
    pub use terrarium_sim::check::jepsen::analyze_history as judge;
    #[deprecated(note = "renamed to `HistoryAnalysis`")]
    pub type Judgement = terrarium_sim::check::jepsen::HistoryAnalysis;
    #[deprecated(note = "renamed to `AnomalyGroup`")]
    pub type KindOfAnomaly = terrarium_sim::check::jepsen::AnomalyGroup;
    #[deprecated(note = "renamed to `AnomalyExample`")]
    pub type Told = terrarium_sim::check::jepsen::AnomalyExample;
}

pub mod client {
    #[deprecated(note = "renamed to `PlannedCrash`")]
    pub type Death = terrarium_clients::client::PlannedCrash;
}

pub mod client_process {
    pub use terrarium_clients::client::process::route_input as give;
}

pub mod cluster {
    pub use terrarium_server::cluster::update_features_error_response as features_refused;
    #[deprecated(note = "renamed to `HeartbeatIntent`")]
    pub type HeartbeatWish = terrarium_server::cluster::HeartbeatIntent;
}

pub mod cluster_config_defs {
    pub use terrarium_server::cluster::config_defs::broker_config_description as broker_config_meaning;
    pub use terrarium_server::cluster::config_defs::is_simulated_broker_config as is_built_for_brokers;
    pub use terrarium_server::cluster::config_defs::is_simulated_config as is_built_for;
    pub use terrarium_server::cluster::config_defs::is_simulated_in_mode as is_built_in_mode;
    pub use terrarium_server::cluster::config_defs::is_simulated_quota as is_built_quota;
    pub use terrarium_server::cluster::config_defs::is_simulated_topic_config as is_built_for_topics;
    pub use terrarium_server::cluster::config_defs::topic_config_description as topic_config_meaning;
    pub use terrarium_server::cluster::config_defs::unsimulated_reason as why_unbuilt;
}

pub mod explore {
    pub use terrarium_sim::explore::IncidentCause as Sickness;
    pub use terrarium_sim::explore::suggested_goals as promises;
    #[deprecated(note = "renamed to `IncidentCase`")]
    pub type Case = terrarium_sim::explore::IncidentCase;
    #[deprecated(note = "renamed to `Counterexample`")]
    pub type Found = terrarium_sim::explore::Counterexample;
    #[deprecated(note = "renamed to `SearchGoal`")]
    pub type Promise = terrarium_sim::explore::SearchGoal;
}

pub mod lesson {
    pub use terrarium_course::ResultsFileError as Unread;
    pub use terrarium_model::lesson::Confidence as Sure;
    pub use terrarium_teach::lesson::run_to_completion as answer;
    #[deprecated(note = "renamed to `PredictionTally`")]
    pub type Bars = terrarium_course::PredictionTally;
    #[deprecated(note = "renamed to `StartedLesson`")]
    pub type Begun = terrarium_teach::lesson::StartedLesson;
    #[deprecated(note = "renamed to `LessonCheck`")]
    pub type Checking = terrarium_teach::lesson::LessonCheck;
    #[deprecated(note = "renamed to `OptionVariant`")]
    pub type Elsewhere = terrarium_model::lesson::OptionVariant;
    #[deprecated(note = "renamed to `LessonFinding`")]
    pub type Found = terrarium_model::lesson::LessonFinding;
    #[deprecated(note = "renamed to `LessonResult`")]
    pub type Had = terrarium_course::LessonResult;
    #[deprecated(note = "renamed to `DraftReport`")]
    pub type Made = terrarium_model::lesson::DraftReport;
    #[deprecated(note = "renamed to `DraftRuns`")]
    pub type Making = terrarium_teach::lesson::DraftRuns;
    #[deprecated(note = "renamed to `DraftSuggestions`")]
    pub type Offers = terrarium_model::lesson::DraftSuggestions;
    #[deprecated(note = "renamed to `ResolvedLesson`")]
    pub type Told = terrarium_model::lesson::ResolvedLesson;
    #[deprecated(note = "renamed to `ResolvedChoice`")]
    pub type ToldChoice = terrarium_model::lesson::ResolvedChoice;
    #[deprecated(note = "renamed to `ResolvedTask`")]
    pub type ToldTask = terrarium_model::lesson::ResolvedTask;
    #[deprecated(note = "renamed to `ResolvedToolOutput`")]
    pub type ToldTool = terrarium_model::lesson::ResolvedToolOutput;
    #[deprecated(note = "renamed to `DraftProblem`")]
    pub type Wrong = terrarium_model::lesson::DraftProblem;
}

pub mod link {
    pub use terrarium_model::link::JournalAction as Act;
    #[deprecated(note = "renamed to `SavedSessionEntry`")]
    pub type Kept = terrarium_model::link::SavedSessionEntry;
    #[deprecated(note = "renamed to `CommandRejection`")]
    pub type Refusal = terrarium_model::link::CommandRejection;
}

pub mod quorum {
    #[deprecated(note = "renamed to `DurableRaftState`")]
    pub type Durable = terrarium_server::quorum::DurableRaftState;
}

pub mod save {
    pub use terrarium_model::save::SaveOutcome as Saved;
    pub use terrarium_model::save::when_started as when_begun;
    #[deprecated(note = "renamed to `StoredSession`")]
    pub type Current = terrarium_model::save::StoredSession;
    #[deprecated(note = "renamed to `SessionStore`")]
    pub type Shelf<S> = terrarium_model::save::SessionStore<S>;
}

pub mod script {
    pub use terrarium_sim::script::CommandResult as Said;
    pub use terrarium_sim::script::is_incomplete as goes_on;
    #[deprecated(note = "renamed to `NodeChoice`")]
    pub type Chosen = terrarium_sim::script::NodeChoice;
    #[deprecated(note = "renamed to `LocatedNode`")]
    pub type Named = terrarium_sim::script::LocatedNode;
    #[deprecated(note = "renamed to `ReadOffsets`")]
    pub type Seen = terrarium_sim::script::ReadOffsets;
    #[deprecated(note = "renamed to `ExplicitSettings`")]
    pub type Stated = terrarium_sim::script::ExplicitSettings;
}

pub mod session {
    pub use terrarium_sim::session::MAX_LINK_LEN as LONGEST_LINK;
    pub use terrarium_sim::session::SnapshotLadder as Ladder;
    pub use terrarium_sim::session::observe_group as reading;
    #[deprecated(note = "renamed to `TrialResult`")]
    pub type Course = terrarium_sim::session::TrialResult;
    #[deprecated(note = "renamed to `SaveSummary`")]
    pub type Described = terrarium_sim::session::SaveSummary;
    #[deprecated(note = "renamed to `PartitionOutcome`")]
    pub type Fate = terrarium_sim::session::PartitionOutcome;
    #[deprecated(note = "renamed to `ExternalInput`")]
    pub type FromOutside = terrarium_sim::session::ExternalInput;
    #[deprecated(note = "renamed to `ConsumerInterval`")]
    pub type Reading = terrarium_sim::session::ConsumerInterval;
    #[deprecated(note = "renamed to `TypedCommand`")]
    pub type Typed = terrarium_sim::session::TypedCommand;
}

pub mod sim {
    pub use terrarium_sim::sim::NetworkLocation as Place;
}

pub mod storage {
    #[deprecated(note = "renamed to `LogSectionSize`")]
    pub type Amount = terrarium_server::storage::LogSectionSize;
    #[deprecated(note = "renamed to `CleanerResult`")]
    pub type Cleaned = terrarium_server::storage::CleanerResult;
    #[deprecated(note = "renamed to `CleanerParams`")]
    pub type Cleaning = terrarium_server::storage::CleanerParams;
    #[deprecated(note = "renamed to `SegmentExpiry`")]
    pub type Departure = terrarium_server::storage::SegmentExpiry;
    #[deprecated(note = "renamed to `SurvivingBytes`")]
    pub type Survives = terrarium_server::storage::SurvivingBytes;
}

pub mod tools {
    #[deprecated(note = "renamed to `UnsimulatedFeature`")]
    pub type NotBuilt = terrarium_tools::tools::UnsimulatedFeature;
}

pub mod view {
    pub use terrarium_model::caption::CaptionSpan as Words;
    pub use terrarium_model::compare::PairRequest as PairWish;
    pub use terrarium_model::inspector::format_bytes as shown;
    pub use terrarium_model::playback::NotableEvent as News;
    pub use terrarium_model::playback::ToolOutputUpdate as Printed;
    pub use terrarium_model::released::PairResponse as PairNews;
    pub use terrarium_model::scene::AssignmentStatus as Holding;
    pub use terrarium_model::scene::MAX_DRAWN_RECORDS as RIDERS;
    pub use terrarium_model::scene::MessagePayload as Cargo;
    pub use terrarium_model::scene::ReplicaStatus as Standing;
    pub use terrarium_model::stage::NavDirection as Toward;
    pub use terrarium_model::stage::available_actions as offers;
    pub use terrarium_model::stage::tool_action as tool_offer;
    pub use terrarium_model::terms::position_card as beside;
    pub use terrarium_model::terms::term_for_guarantee as term_of_law;
    pub use terrarium_watch::history::ReplayProgress as Replayed;
    pub use terrarium_watch::released::confirmation as done;
    #[deprecated(note = "renamed to `TraceDigest`")]
    pub type Annals = terrarium_watch::observe::TraceDigest;
    #[deprecated(note = "renamed to `HeartbeatFigure`")]
    pub type Beat = terrarium_model::terms::HeartbeatFigure;
    #[deprecated(note = "renamed to `PreviousPartitions`")]
    pub type Before = terrarium_watch::narrate::PreviousPartitions;
    #[deprecated(note = "renamed to `FormField`")]
    pub type Blank = terrarium_model::forms::FormField;
    #[deprecated(note = "renamed to `ConfigCatalog`")]
    pub type Catalogue = terrarium_model::forms::ConfigCatalog;
    #[deprecated(note = "renamed to `TimelineDelta`")]
    pub type Chapter = terrarium_model::timeline::TimelineDelta;
    #[deprecated(note = "renamed to `TimelineLog`")]
    pub type Chronicle = terrarium_model::timeline::TimelineLog;
    #[deprecated(note = "renamed to `HistoryAnalyzer`")]
    pub type Judging = terrarium_watch::history::HistoryAnalyzer;
    #[deprecated(note = "renamed to `GuaranteeView`")]
    pub type LawView = terrarium_model::scene::GuaranteeView;
    #[deprecated(note = "renamed to `StageAction`")]
    pub type Offer = terrarium_model::stage::StageAction;
    #[deprecated(note = "renamed to `CardPosition`")]
    pub type Placed = terrarium_model::terms::CardPosition;
    #[deprecated(note = "renamed to `MemberFigure`")]
    pub type Share = terrarium_model::terms::MemberFigure;
    #[deprecated(note = "renamed to `SeekResult`")]
    pub type Sought = terrarium_model::released::SeekResult;
    #[deprecated(note = "renamed to `BrowsedRecord`")]
    pub type Stored = terrarium_model::inspector::BrowsedRecord;
    #[deprecated(note = "renamed to `HistoryCollector`")]
    pub type Unwatched = terrarium_watch::history::HistoryCollector;
}

pub mod wire {
    pub use terrarium_protocol::wire::ErrorHandling as Treatment;
}

pub mod wire_records {
    pub use terrarium_protocol::wire::records::for_each_record as look_at_records;
}

pub mod wire_zookeeper {
    pub use terrarium_protocol::wire::zookeeper::ZkElectionState as Stance;
    pub use terrarium_protocol::wire::zookeeper::ZkOpResult as Answer;
    #[deprecated(note = "renamed to `ZkOpFailure`")]
    pub type Refusal = terrarium_protocol::wire::zookeeper::ZkOpFailure;
}

pub mod zk_mode {
    pub use terrarium_server::zk_mode::ServerExit as Ended;
}
