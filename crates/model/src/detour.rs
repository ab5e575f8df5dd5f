//! What the page and the worker exchange for a detour: a copy of a cluster that the user can change freely.

use crate::base::{SimTime, TopicPartition};
use crate::link::ToWorker;
use crate::logs::LogFilter;
use serde::{Deserialize, Serialize};

/// The command that keeps a lesson's or a scenario's later lines from running in the copy.
pub const CANCEL_SCRIPT: &str = "cancel script";

/// Returns `true` if `line` is [`CANCEL_SCRIPT`], however it's spaced.
pub fn cancels_script(line: &str) -> bool {
    line.split_whitespace().eq(CANCEL_SCRIPT.split(' '))
}

/// Everything that the page sends to the worker. [`ToWorker`] is released, so new requests go here.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Request {
    Session(Box<ToWorker>),
    /// Asks for a copy of the session that ends at the playhead. The response is `ToPage::Shared`.
    Fork {
        title: String,
    },
    /// Makes the next [`ToWorker::Open`] continue the session in this link instead of running its script.
    Resume {
        link: String,
    },
    /// Asks what the user has done, and what had come of it by this time. The response is `Parsed::Activity`.
    Activity(SimTime),
    /// Asks for a group's lag over time in these partitions. The response is `Parsed::Lag`.
    Lag(String, Vec<TopicPartition>),
    /// Asks for the metrics of each broker, group, and producer.
    OperatorMetrics,
    /// Asks for the log lines around a moment. The response is `Parsed::Logs`.
    Logs(SimTime, LogFilter),
    /// Like [`ToWorker::Import`], with the title for a save that has none.
    Import {
        bytes: Vec<u8>,
        title: String,
    },
    /// Asks what a pasted log means. It needs no session. The response is `Parsed::Explanation`.
    Explain(String),
    /// It needs no session. The responses are `Parsed::Incident`.
    Incident(crate::incident::IncidentRequest),
    /// Tests the session against an open task's file. The response is `Parsed::Grade`.
    Grade {
        file: String,
        seed: u64,
    },
}
