//! View models: what the page shows, as plain values without a document.
//!
//! The worker looks at a world with an [`Observer`] and makes [`Frame`]s; the page's [`Player`] shows them at their
//! moments; [`layout()`] says where things stand. Every number in a [`Scene`] is read from a machine's state and every
//! [`PacketView`] is one message of the trace: the picture cannot lie.

mod address;
mod branches;
mod browse;
mod cargo;
mod catalogue;
mod changes;
mod chronicle;
mod client_configs;
mod compare;
mod complete;
mod cues;
mod delta;
mod dissect;
mod done;
mod faults;
#[cfg(any(test, feature = "gallery"))]
pub mod fixture;
mod gauges;
mod groups;
mod inspect;
mod judging;
mod lags;
mod layout;
mod members;
mod mirroring;
mod narrate;
mod observe;
mod packet;
mod playback;
mod player;
mod programs;
mod rebalances;
mod records;
mod retention;
mod ribbon;
mod route;
mod scenarios;
mod scene;
mod segments;
mod select;
mod series;
mod settings;
mod stored;
mod story;
mod suggest;
mod tempo;
mod terms;
mod timeline;
mod token;
mod transactions;
mod waits;
mod watch;
mod why;
mod words;
mod writes;
mod znodes;

pub use address::{Address, Dialog, Tab, View};
pub use branches::{BranchEdit, BranchList, BranchView, Branches, BranchesLoader, Track, WhatIf, WhatIfChoices};
pub use browse::{Format, From, Query, Records, Stored, quoted, send_line, shown};
pub use catalogue::{Catalogue, KnownConfig, Verdict};
pub use changes::changes;
pub use chronicle::{Assignment, Chapter, Chronicle, Leadership, Mark, MarkKind, Outage, ProcessChange};
pub use client_configs::{consumer_configs, producer_configs};
pub use compare::{Comparison, Contrast, Pair, PairLane, PairNews, PairPlayer, PairSpeed, PairWish, Side, Sides};
pub use complete::{Completion, Completions, complete, help, is_command, reads_lines, tool_called};
pub use cues::Cues;
pub use delta::{Delta, MapDelta};
pub use dissect::{Dissection, Row};
pub use done::done;
pub use faults::{Offer, Tool, node_words, offers, tool_offer};
pub use gauges::{Gauge, Gauges, Metric};
pub use inspect::{Sheet, Table, sheet};
pub use judging::Judging;
pub use lags::{Drain, LagSample, Lags};
pub use layout::{
    Band, ClientBox, Column, Density, Field, GroupBox, INFO, Item, Layout, Level, Pane, QuorumBox, Rect, Room, Shelf,
    Station, TAB, Way, layout,
};
pub use mirroring::is_system_topic;
pub use narrate::{Before, Line, Weight, narrate};
pub use observe::{Annals, Observer, position};
pub use packet::{Cargo, PacketView, RIDERS, records_text};
pub use playback::Playback;
pub use player::{Frame, HOP_MS, Player, Position, Printed, Speed};
pub use programs::{ConsoleEntry, Instance};
pub use rebalances::{Note, Rebalances, Round};
pub use ribbon::{Piece, Ribbon};
pub use route::{Place, Route};
pub use scenarios::{SCENARIOS, STORY_SEED, Scenario, beginning, picture};
pub use scene::{
    BROKERS_ZNODE, CONTROLLER_ZNODE, EnsembleView, Race, ZnodeChange, ZnodeView, ZnodeWrite, ZooKeeperRole,
    ZooKeeperView, is_recent,
};
pub use scene::{
    BrokerPhase, BrokerView, Cell, ConsumerView, ControllerView, CutView, Election, GroupState, GroupView, Health,
    Holding, HostView, LawView, LinkView, MemberInfo, PartitionView, Process, ProducerView, ProgramView, QuorumRecord,
    QuorumView, RaftRole, ReplicaKey, ReplicaView, Role, Scene, SetConfig, Standing, TAIL, TopicView, TransactionPart,
    TransactionStage, TwoClusters, acks_label,
};
pub use segments::SegmentView;
pub use select::{Selection, Toward, group_word, process_word, rows};
pub use series::Stretch;
pub use settings::{Owner, Settings};
pub use stored::RecordView;
pub use story::{
    Hall, HallClient, HallFlight, HallLane, HallMark, HallRow, HallShape, HallSpot, HallTape, Story, StoryWeight,
    Storyteller, Subject, Words, names, pieces,
};
pub use suggest::{Addition, Blank, Draft, free_client, member_line};
pub use tempo::{News, Pace};
pub use terms::{
    Beat, Copy as ReplicaMark, Figure, Flag, Holder, Moment as TermMoment, Placed, Share, Tape, Tapes, Term, beside,
    term, term_of_law, terms, with_terms,
};
pub use timeline::{Lane, MarkGroup, MemberLane, MemberSpan, Span, Timeline, timeline};
pub use token::{Shape, Token, key_label};
pub use waits::{Wait, WaitKind, waits};
pub use watch::{Answer, Goal, Question, Replay, Replayed, Sought, Undoable, Unwatched, Watch};
pub(crate) use why::long;
pub use why::{About, Cause, CauseKind, Causes, Link, Setting, Why};
pub use words::{Tone, partition_words, replica_sentence, replica_word, replica_words};
pub use writes::{Write, Writes};
pub use znodes::{ZnodeRow, watched_absent, znode_rows};
