//! The released public paths of code that now lives in the `model`, `watch`, and `course` crates.
//!
//! Programs that use `kafka_terrarium::view` and its siblings keep compiling. Don't add to this module: new code imports those
//! crates directly.

#![expect(deprecated, reason = "released names stay exported after a rename")]

/// What the page shows, as plain values, and the code that reads them from a world.
pub mod view {
    pub use crate::sim::MemberInfo;
    pub use terrarium_legacy::address::{Address, Dialog, Tab, View};
    pub use terrarium_legacy::hall::{
        Hall, HallClient, HallFlight, HallLane, HallMark, HallRow, HallShape, HallSpot, HallTape,
    };
    pub use terrarium_legacy::renamed::view::{
        Annals, Beat, Before, Blank, Cargo, Catalogue, Chapter, Chronicle, Holding, Judging, LawView, News, Offer,
        PairNews, PairWish, Placed, Printed, RIDERS, Replayed, Share, Sought, Standing, Stored, Toward, Unwatched,
        Words, beside, done, offers, shown, term_of_law, tool_offer,
    };
    pub use terrarium_model::caption::{
        Caption as Story, CaptionSpan, CaptionWeight as StoryWeight, Captioner as Storyteller, names, pieces,
    };
    pub use terrarium_model::compare::{
        BranchEdit, BranchList, BranchView, Comparison, Contrast, PairLane, PairPlayer, PairRequest, PairSpeed, Side,
        Sides, WhatIf, WhatIfChoices,
    };
    pub use terrarium_model::forms::{
        Addition, ConfigCatalog, Draft, FormField, KnownConfig, Owner, Settings, Verdict, free_client, member_line,
    };
    pub use terrarium_model::inspector::{
        BrowsedRecord, Cause, CauseKind, ConsoleEntry, Dissection, Format, From, Instance, Link, Note, Query,
        Rebalances, RecordView, Records, Round, Row, SegmentView, Setting, Sheet, Table, Why, ZnodeRow, format_bytes,
        send_line, sheet, watched_absent, znode_rows,
    };
    pub use terrarium_model::link::{Answer, Question};
    pub use terrarium_model::metrics::{Drain, Gauge, Gauges, LagSample, Lags, Metric, Stretch};
    pub use terrarium_model::playback::{
        Frame, Goal, HOP_MS, NotableEvent, Pace, Piece, Player, Position, Ribbon, Speed, ToolOutputUpdate, Undoable,
    };
    pub use terrarium_model::presentation::{Cues, Subject};
    pub use terrarium_model::scenarios::{STORY_SEED, Scenario};
    /// The first 36 scenarios. [`Scenario::named`] also finds the others.
    pub const SCENARIOS: [Scenario; 36] = *terrarium_model::scenarios::SCENARIOS.first_chunk().unwrap();
    pub use terrarium_legacy::layout::{
        Band, ClientBox, Column, Density, Field, GroupBox, INFO, Item, Layout, Level, Pane, QuorumBox, Room, Shelf,
        TAB, Way, layout, rows,
    };
    pub use terrarium_model::released::{PairResponse, SeekResult};
    #[cfg(feature = "gallery")]
    pub use terrarium_model::scene::fixture;
    pub use terrarium_model::scene::{
        AssignmentStatus, BROKERS_ZNODE, BrokerPhase, BrokerView, CONTROLLER_ZNODE, Cell, ConsumerView, ControllerView,
        CutView, Delta, Election, EnsembleView, GroupState, GroupView, GuaranteeView, Health, HostView, LinkView,
        MAX_DRAWN_RECORDS, MapDelta, MessagePayload, PacketView, PartitionView, Process, ProducerView, ProgramView,
        QuorumRecord, QuorumView, Race, RaftRole, ReplicaKey, ReplicaStatus, ReplicaView, Role, Scene, SetConfig,
        Shape, TAIL, Token, Tone, TopicView, TransactionPart, TransactionStage, TwoClusters, Wait, WaitKind,
        ZnodeChange, ZnodeView, ZnodeWrite, ZooKeeperRole, ZooKeeperView, acks_label, is_recent, is_system_topic,
        key_label, partition_words, records_text, replica_sentence, replica_word, replica_words, waits,
    };
    pub use terrarium_model::stage::{
        NavDirection, Place, Rect, Route, Selection, StageAction, Station, Tool, available_actions, group_word,
        node_words, process_word, tool_action,
    };
    pub use terrarium_model::terminal::{Completion, Completions, changes, is_command, reads_lines, tool_called};
    pub use terrarium_model::terms::{
        CardPosition, Figure, Flag, HeartbeatFigure, Holder, MemberFigure, Moment as TermMoment,
        ReplicaFigure as ReplicaMark, Tape, Tapes, Term, position_card, term, term_for_guarantee, terms, with_terms,
    };
    pub use terrarium_model::text::quoted;
    pub use terrarium_model::timeline::{
        Assignment, Lane, Leadership, Line, Mark, MarkGroup, MarkKind, MemberLane, MemberSpan, Outage, ProcessChange,
        Span, Timeline, TimelineDelta, TimelineLog, Weight, Write, Writes, beginning, picture, timeline,
    };
    pub use terrarium_watch::branches::{Branches, BranchesLoader, Track};
    pub use terrarium_watch::compare::Pair;
    pub use terrarium_watch::history::{HistoryAnalyzer, HistoryCollector, Playback, Replay, ReplayProgress, Watch};
    pub use terrarium_watch::narrate::PreviousPartitions;
    pub use terrarium_watch::observe::{Observer, TraceDigest, position};
    pub use terrarium_watch::queries::{complete, help};
    pub use terrarium_watch::queries::{consumer_configs, producer_configs};
    pub use terrarium_watch::released::{confirmation, narrate};
    pub use terrarium_watch::why::{About, Causes};
}

/// The messages between the page and its worker.
pub mod link {
    pub use terrarium_legacy::link::{Opened, ToPage, ToWorker};
    pub use terrarium_legacy::renamed::link::{Act, Kept, Refusal};
    pub use terrarium_model::link::{
        CommandRejection, Entry, JournalAction, Notice, SaveStatus, SavedSessionEntry, SetUp, Shared, decode, encode,
    };
}

/// The store that keeps saved sessions.
pub mod save {
    pub use terrarium_legacy::renamed::save::{Current, Saved, Shelf, when_begun};
    pub use terrarium_model::save::{
        CURRENT, Change, Condition, FOLLOWED, Mark, Memory, ORIGINAL, REPLACED, SaveOutcome, SessionStore, Store,
        StoreError, StoredSession, UNREADABLE, free_name, when_followed, when_opened, when_started,
    };
}

/// A session as files for Docker, or as a test that runs against the gateway.
pub mod export {
    pub use terrarium_model::link::{File, Format};
    pub use terrarium_teach::export::export;
}

/// The page and its worker as one program.
#[cfg(feature = "web")]
pub mod web {
    pub use terrarium_page::api;

    /// Starts the page in a window, or the engine in a worker.
    #[deprecated(note = "the page and the engine are separate programs now: see src/page and src/worker")]
    pub fn start() {
        if web_sys::window().is_some() { terrarium_page::start() } else { terrarium_worker::start() }
    }
}

#[doc(hidden)]
pub use terrarium_legacy::Engine;
