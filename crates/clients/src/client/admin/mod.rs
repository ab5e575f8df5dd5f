//! The admin client (`KafkaAdminClient`), which Kafka's command-line tools use to talk to a cluster.
//!
//! A tool is a sequential *program*: for example, it lists topics, describes the matching ones, fetches their configs,
//! and prints. A state machine can't block on a response, so the program is rerun from the start whenever a response
//! arrives. Each call is a numbered step. A completed step returns its recorded result immediately. The first new step
//! is sent, and the program stops there with [`Stop::Pending`].
//!
//! A program must therefore take the same path whenever it gets the same results. In return, it reads like Kafka's
//! straight-line code, while its state remains a value that a snapshot can clone.
//!
//! | File | Contents |
//! |---|---|
//! | `engine` | Sending calls: node selection, retries, and timeouts |
//! | `config` | `AdminClientConfig` |
//! | `call` | One call: its request, route, and deadline |
//! | `nodes` | The last known brokers and controller |
//! | `throwable` | Errors, formatted as Java prints them |
//! | `driver` | Operations that must first look up partition leaders or group coordinators |
//! | `leaders`, `coordinators` | Those two lookups |
//! | All others | Kafka's operations, grouped by topic, with one [`Admin`] method each |

mod acls;
mod call;
mod cluster;
mod config;
mod configs;
mod coordinators;
mod credentials;
mod delete_records;
mod driver;
mod elections;
mod engine;
mod features;
mod groups;
mod leaders;
mod log_dirs;
mod nodes;
mod offsets;
mod producers;
mod quorum;
mod quotas;
mod reassignments;
mod throwable;
mod topics;
mod transactions;

pub use call::{Call, Route};
pub use cluster::{ClusterDescription, ClusterNode};
pub use config::AdminConfig;
pub use configs::{ConfigChange, ConfigEntry, ConfigResource, ConfigSynonym};
pub use credentials::{NewCredential, UserCredentials};
pub use elections::ElectionType;
pub use engine::{AdminClient, refusal_warning};
pub use features::{FeatureMetadata, FeatureUpdate, UpgradeType};
pub use groups::{CommittedOffset, GroupDescription, GroupFilter, GroupListing, GroupMember, SharePartitionOffsets};
pub use log_dirs::{LogDir, LogDirReplica, PartitionReplica, ReplicaLogDir};
pub use offsets::ListedOffset;
pub use producers::{AbortedProducer, ActiveProducer};
pub use quorum::{QuorumInfo, QuorumReplica, VoterEndpoint};
pub use quotas::EntityQuotas;
pub use reassignments::{NewReassignments, Reassignment};
pub use throwable::Throwable;
pub use topics::{NewPartitions, NewTopic, TopicDescription, TopicListing, TopicPartitionInfo};
pub use transactions::{TransactionDescription, TransactionFilter, TransactionListing};

use super::request_fields::{request_topics, topic_name};
use crate::base::{Endpoint, Rng, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::machine::Ctx;
use crate::network::NodeId;
use crate::wire::{BrokerId, ErrorCode, Response, StrBytes, str_bytes};
use call::CallPhase;
use engine::Step as EngineStep;
use std::sync::Arc;

/// Why a program stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The program is waiting for a response and will be rerun.
    Pending,
    /// An exception was thrown.
    Failed(Throwable),
    /// The program exits with this status and has already printed the reason.
    Exit(i32),
}

/// The result of a program step.
pub type Step<T> = Result<T, Stop>;

impl From<Throwable> for Stop {
    fn from(exception: Throwable) -> Self {
        Self::Failed(exception)
    }
}

/// Catches a step's exception, like Java's `catch`. Any other `Stop` is passed through.
pub fn caught<T>(step: Step<T>) -> Step<Result<T, Throwable>> {
    match step {
        Ok(value) => Ok(Ok(value)),
        Err(Stop::Failed(exception)) => Ok(Err(exception)),
        Err(stop) => Err(stop),
    }
}

/// A running program's handle to its admin client.
///
/// Every operation is a step, and returns [`Stop::Pending`] until its response arrives. Operations that return a result
/// per item report all other failures in those results.
#[derive(Debug)]
pub struct Admin<'a, 'w> {
    client: &'a mut AdminClient,
    ctx: &'a mut Ctx<'w>,
    next_step: usize,
    /// Partition leaders cached by this program's earlier operations.
    leaders: SortedMap<TopicPartition, NodeId>,
}

impl Admin<'_, '_> {
    /// Makes a call and returns its response.
    pub fn call(&mut self, call: Call) -> Step<Arc<Response>> {
        let mut results = self.call_all(vec![call])?;
        Ok(results.remove(0)?)
    }

    /// Makes several calls concurrently. Once all have completed, returns a result for each.
    pub fn call_all(&mut self, calls: Vec<Call>) -> Step<Vec<Result<Arc<Response>, Throwable>>> {
        let mut results = Vec::with_capacity(calls.len());
        let count = calls.len();
        for call in calls {
            if self.next_step == self.client.steps.len() {
                self.client.start(call, self.ctx);
            }
            if let EngineStep::Call(state) = &self.client.steps[self.next_step]
                && let CallPhase::Done(result) = &state.phase
            {
                results.push(result.clone());
            }
            self.next_step += 1;
        }
        if results.len() < count { Err(Stop::Pending) } else { Ok(results) }
    }

    /// Returns how many times the next step has already been tried without progress.
    fn repeat_count(&self) -> u32 {
        self.client.repeats.get(&self.next_step).copied().unwrap_or(0)
    }

    /// Discards the last step, which made no progress, so that it runs again.
    fn repeat_last_step(&mut self) {
        self.next_step -= 1;
        self.client.steps.truncate(self.next_step);
        *self.client.repeats.entry(self.next_step).or_default() += 1;
    }

    /// Returns the simulated time and the milliseconds since the Unix epoch when the program first reached this step.
    pub fn clock(&mut self) -> (SimTime, i64) {
        if self.next_step == self.client.steps.len() {
            self.client.steps.push(EngineStep::ClockReading(self.ctx.now(), self.ctx.wall_clock_ms()));
        }
        self.next_step += 1;
        match &self.client.steps[self.next_step - 1] {
            EngineStep::ClockReading(time, wall_clock_ms) => (*time, *wall_clock_ms),
            EngineStep::Call(state) => panic!("the program took a different path when it was rerun: {state:?}"),
        }
    }

    /// Returns the random number generator. Use it only after the program's last call, because each call causes a
    /// rerun.
    pub fn rng(&mut self) -> &mut Rng {
        self.ctx.rng()
    }

    /// Returns a broker's endpoint from the client's current metadata.
    pub fn address(&self, broker: i32) -> Option<Endpoint> {
        self.client.endpoint(broker)
    }

    /// Returns the deadline for an operation that starts now.
    fn deadline(&mut self, timeout: Option<SimDuration>) -> SimTime {
        let timeout = timeout.unwrap_or(self.client.config.default_api_timeout());
        self.clock().0 + timeout
    }
}

/// Unwraps a response body of the given API.
macro_rules! body {
    ($kind:ident, $response:expr) => {
        match $response {
            $crate::wire::ResponseKind::$kind(body) => body,
            other => panic!("the response type doesn't match the request: {other:?}"),
        }
    };
}
use body;

/// Converts an error code and message to an exception, or `None` for success.
fn exception_for(code: i16, message: Option<&StrBytes>) -> Option<Throwable> {
    let error = ErrorCode(code);
    (!error.is_ok()).then(|| Throwable::of(error, message.map(|message| &**message)))
}

/// Like `exception_for`, but returns a `Result` for use in a call's check.
fn check_error(code: i16, message: Option<&StrBytes>) -> Result<(), Throwable> {
    exception_for(code, message).map_or(Ok(()), Err)
}

fn to_node_ids(brokers: &[BrokerId]) -> Vec<i32> {
    brokers.iter().map(|broker| broker.0).collect()
}

/// Returns a retriable error if any result is `NOT_CONTROLLER` (`handleNotControllerError`).
fn check_not_controller_error(codes: impl IntoIterator<Item = i16>) -> Result<(), Throwable> {
    match codes.into_iter().any(|code| code == ErrorCode::NOT_CONTROLLER.0) {
        true => Err(Throwable::of(ErrorCode::NOT_CONTROLLER, None)),
        false => Ok(()),
    }
}

/// Builds the error for a topic name that can't be sent in a request (`topicNameIsUnrepresentable`).
fn unrepresentable_topic_error(topic: &str) -> Throwable {
    let message = format!("The given topic name '{topic}' cannot be represented in a request.");
    Throwable::of(ErrorCode::INVALID_TOPIC_EXCEPTION, Some(&message))
}
