//! The released public paths of code that now lives in the `model`, `watch`, and `course` crates.
//!
//! Programs that use `kafka_terrarium::view` and its siblings keep compiling. Don't add to this module: new code imports those
//! crates directly.

use crate::base::compat::Moved;
use crate::base::{SimTime, SortedSet, TopicPartition};
use crate::check::LawReport;
use crate::check::jepsen::{Judgement, Op, judge};
use crate::session::{Course, Observation, Rebalancing, Trial};
use crate::sim::{TraceEvent, World};
use std::sync::Arc;
use terrarium_watch::{narrate, queries};
use view::{Before, Catalogue, Chapter, Dissection, Draft, Instance, Line, Owner, Scene, Settings, Verdict, Write};

/// What the page shows, as plain values, and the code that reads them from a world.
pub mod view {
    pub use crate::sim::MemberInfo;
    pub use terrarium_model::address::{Address, Dialog, Tab, View};
    pub use terrarium_model::caption::{
        Caption as Story, CaptionWeight as StoryWeight, Captioner as Storyteller, Words, names, pieces,
    };
    pub use terrarium_model::compare::{
        BranchEdit, BranchList, BranchView, Comparison, Contrast, PairLane, PairNews, PairPlayer, PairSpeed, PairWish,
        Side, Sides, WhatIf, WhatIfChoices,
    };
    pub use terrarium_model::forms::{
        Addition, Blank, Catalogue, Draft, KnownConfig, Owner, Settings, Verdict, free_client, member_line,
    };
    pub use terrarium_model::inspector::{
        Cause, CauseKind, ConsoleEntry, Dissection, Format, From, Instance, Link, Note, Query, Rebalances, RecordView,
        Records, Round, Row, SegmentView, Setting, Sheet, Stored, Table, Why, ZnodeRow, send_line, sheet, shown,
        watched_absent, znode_rows,
    };
    pub use terrarium_model::link::{Answer, Question};
    pub use terrarium_model::metrics::{Drain, Gauge, Gauges, LagSample, Lags, Metric, Stretch};
    pub use terrarium_model::playback::{
        Frame, Goal, HOP_MS, News, Pace, Piece, Player, Position, Printed, Ribbon, Sought, Speed, Undoable,
    };
    pub use terrarium_model::presentation::{
        Cues, Hall, HallClient, HallFlight, HallLane, HallMark, HallRow, HallShape, HallSpot, HallTape, Subject,
    };
    pub use terrarium_model::scenarios::{SCENARIOS, STORY_SEED, Scenario};
    #[cfg(feature = "gallery")]
    pub use terrarium_model::scene::fixture;
    pub use terrarium_model::scene::{
        BROKERS_ZNODE, BrokerPhase, BrokerView, CONTROLLER_ZNODE, Cargo, Cell, ConsumerView, ControllerView, CutView,
        Delta, Election, EnsembleView, GroupState, GroupView, Health, Holding, HostView, LawView, LinkView, MapDelta,
        PacketView, PartitionView, Process, ProducerView, ProgramView, QuorumRecord, QuorumView, RIDERS, Race,
        RaftRole, ReplicaKey, ReplicaView, Role, Scene, SetConfig, Shape, Standing, TAIL, Token, Tone, TopicView,
        TransactionPart, TransactionStage, TwoClusters, Wait, WaitKind, ZnodeChange, ZnodeView, ZnodeWrite,
        ZooKeeperRole, ZooKeeperView, acks_label, is_recent, is_system_topic, key_label, partition_words, records_text,
        replica_sentence, replica_word, replica_words, waits,
    };
    pub use terrarium_model::stage::{
        Band, ClientBox, Column, Density, Field, GroupBox, INFO, Item, Layout, Level, Offer, Pane, Place, QuorumBox,
        Rect, Room, Route, Selection, Shelf, Station, TAB, Tool, Toward, Way, group_word, layout, node_words, offers,
        process_word, rows, tool_offer,
    };
    pub use terrarium_model::terminal::{Completion, Completions, changes, is_command, reads_lines, tool_called};
    pub use terrarium_model::terms::{
        Beat, Copy as ReplicaMark, Figure, Flag, Holder, Moment as TermMoment, Placed, Share, Tape, Tapes, Term,
        beside, term, term_of_law, terms, with_terms,
    };
    pub use terrarium_model::text::quoted;
    pub use terrarium_model::timeline::{
        Assignment, Chapter, Chronicle, Lane, Leadership, Line, Mark, MarkGroup, MarkKind, MemberLane, MemberSpan,
        Outage, ProcessChange, Span, Timeline, Weight, Write, Writes, beginning, picture, timeline,
    };
    pub use terrarium_watch::branches::{Branches, BranchesLoader, Track};
    pub use terrarium_watch::compare::Pair;
    pub use terrarium_watch::history::{Judging, Playback, Replay, Replayed, Unwatched, Watch};
    pub use terrarium_watch::narrate::{Before, done, narrate};
    pub use terrarium_watch::observe::{Annals, Observer, position};
    pub use terrarium_watch::queries::{complete, help};
    pub use terrarium_watch::queries::{consumer_configs, producer_configs};
    pub use terrarium_watch::why::{About, Causes};
}

/// The messages between the page and its worker.
pub mod link {
    pub use terrarium_model::link::{
        Act, Entry, Kept, Notice, Opened, Refusal, SaveStatus, SetUp, Shared, ToPage, ToWorker, decode, encode,
    };
}

/// The store that keeps saved sessions.
pub mod save {
    pub use terrarium_model::save::{
        CURRENT, Change, Condition, Current, FOLLOWED, Mark, Memory, ORIGINAL, REPLACED, Saved, Shelf, Store,
        StoreError, UNREADABLE, free_name, when_begun, when_followed, when_opened,
    };
}

/// A session as files for Docker, or as a test that runs against the gateway.
pub mod export {
    pub use terrarium_model::link::{File, Format};
    pub use terrarium_watch::export::export;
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

/// See [`Moved`].
#[doc(hidden)]
pub struct Engine;

/// Implements the body of a released method on a type that can no longer import the engine.
macro_rules! moved {
    ($($type:ty, $n:literal, ($($name:ident: $argument:ty),*) -> $output:ty = $body:expr;)*) => {$(
        impl<'a> Moved<$n, ($($argument,)*), Engine> for $type {
            type Output = $output;

            fn call(($($name,)*): ($($argument,)*)) -> $output {
                $body
            }
        }
    )*};
}

moved! {
    Trial, 0, (trial: &'a Trial, how: Rebalancing) -> Observation = Observation::of_trial(trial, how);
    Trial, 1, (trial: &'a Trial, how: Rebalancing) -> Course = Observation::run_trial(trial, how);
    Catalogue, 0, (owner: &'a Owner) -> Catalogue = queries::catalogue(owner);
    Verdict, 0, (world: &'a World, owner: &'a Owner, name: &'a str, value: &'a str) -> Verdict =
        queries::check_value(world, owner, name, value);
    Verdict, 1, (line: &'a str) -> Verdict = queries::check_line(line);
    Settings, 0, (world: &'a World, owner: &'a Owner) -> Settings = queries::settings(world, owner);
    Settings, 1, (world: &'a World, owner: &'a Owner, name: &'a str) -> Option<Arc<str>> =
        queries::setting_in_force(world, owner, name);
    Instance, 0, (world: &'a World) -> Vec<Instance> = queries::instances(world);
    Draft, 0, (draft: &'a Draft) -> Option<(usize, String)> = queries::check_draft(draft);
    Write, 0, (event: &'a TraceEvent) -> Option<(TopicPartition, Write)> = narrate::write_of(event);
    Chapter, 0, (event: &'a TraceEvent) -> bool = narrate::is_marked(event);
    Chapter, 1, (chapter: &'a mut Chapter, event: &'a TraceEvent, line: Option<&'a Line>, scene: &'a Scene, before: &'a Before) -> () =
        narrate::mark_event(chapter, event, line, scene, before);
    Chapter, 2, (chapter: &'a mut Chapter, law: &'a LawReport, at: SimTime) -> () = narrate::mark_breach(chapter, law, at);
}

impl<'a, I: IntoIterator<Item = &'a TraceEvent>> Moved<0, (&TraceEvent, I), Engine> for Dissection {
    type Output = Option<Self>;

    fn call((event, events): (&TraceEvent, I)) -> Option<Self> {
        queries::dissect(event, events)
    }
}

impl<F: Fn(i64) -> String> Moved<0, (&[Op], &SortedSet<String>, bool, F), Engine> for Judgement {
    type Output = Self;

    fn call((history, out_of_reach, losses, name): (&[Op], &SortedSet<String>, bool, F)) -> Self {
        judge(history, out_of_reach, losses, name)
    }
}
