//! The consumer's log lines that depend on an error code or on the group protocol.

use super::classic_member::Generation;
use super::commit_failure::CommitFailure;
use super::commits::{CommitKind, Offsets};
use super::membership::Membership;
use super::{Consumer, Position};
use crate::base::{Endpoint, SimDuration, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::exceptions;
use crate::client::metadata::Metadata;
use crate::machine::Ctx;
use crate::machine::logging::loggers::{
    APPLICATION, COMMIT_REQUESTS, CONSUMER_COORDINATOR, CONSUMER_HEARTBEATS, COORDINATOR_REQUESTS, FETCH_COLLECTOR,
    SHARE_HEARTBEATS,
};
use crate::machine::logging::{Logger, ToValue, Value, log};
use crate::network::NodeId;
use crate::wire::{ApiKey, ErrorCode, ErrorHandling};

/// Why a consumer has to find its coordinator again.
#[derive(Clone, Copy)]
pub(super) enum CoordinatorLoss {
    Disconnected,
    SessionTimeout,
    Error(ErrorCode),
}

impl ToValue for Generation {
    fn to_value(&self) -> Value {
        Value::of(
            "Generation{generationId={}, memberId='{}', protocol='{}'}",
            &[&self.id, &self.member_id, &self.protocol],
        )
    }
}

/// Java's `FetchPosition`.
pub(super) fn fetch_position(offset: i64, position: &Position, metadata: &Metadata) -> Value {
    let node = |(id, _)| Some(Value::node(id, metadata.brokers().get(&id)?, metadata.rack(id)));
    let epoch = position.leader.map_or_else(|| "absent".to_value(), |(_, epoch)| epoch.to_value());
    Value::of(
        "FetchPosition{offset={}, offsetEpoch={}, currentLeader=LeaderAndEpoch{leader={}, epoch={}}}",
        &[&offset, &Value::optional(position.offset_epoch), &Value::optional(position.leader.and_then(node)), &epoch],
    )
}

fn describe_offsets(offsets: &Offsets) -> Value {
    let pattern = "{}=OffsetAndMetadata{offset={}, leaderEpoch={}, metadata=''}";
    Value::list(", ", offsets.iter().map(|(tp, (offset, epoch))| Value::of(pattern, &[tp, offset, epoch])))
}

pub(super) fn log_fetch_error(tp: &TopicPartition, error: ErrorCode, ctx: &mut Ctx<'_>) {
    let pattern = match error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => "Received unknown topic or partition error in fetch for partition {}",
        ErrorCode::UNKNOWN_TOPIC_ID => "Received unknown topic ID error in fetch for partition {}",
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => "Not authorized to read from partition {}.",
        // Java logs a leader change at DEBUG.
        _ => return,
    };
    log!(ctx, Warn, FETCH_COLLECTOR, pattern, tp);
}

impl Consumer {
    fn is_classic(&self) -> bool {
        self.membership.as_ref().and_then(Membership::classic).is_some()
    }

    pub(super) fn commit_logger(&self) -> &'static Logger {
        if self.is_classic() { CONSUMER_COORDINATOR } else { COMMIT_REQUESTS }
    }

    fn heartbeat_logger(&self) -> &'static Logger {
        if self.is_share() { SHARE_HEARTBEATS } else { CONSUMER_HEARTBEATS }
    }

    pub(super) fn describe_coordinator(&self) -> Option<Value> {
        self.net.describe(self.last_known_coordinator()?)
    }

    pub(super) fn describe_instance(&self) -> Value {
        Value::optional(self.config.group_instance_id.as_ref())
    }

    pub(super) fn log_coordinator_found(&self, broker: i32, node: NodeId, endpoint: &Endpoint, ctx: &mut Ctx<'_>) {
        if self.is_classic() {
            log!(ctx, Info, CONSUMER_COORDINATOR, "Discovered group coordinator {}", Value::node(node, endpoint, None));
        } else {
            log!(
                ctx,
                Info,
                COORDINATOR_REQUESTS,
                "Discovered group coordinator Coordinator(key='{}', nodeId={}, host='{}', port={}, errorCode=0, \
                 errorMessage='')",
                self.group(),
                broker,
                endpoint.host,
                i32::from(endpoint.port)
            );
        }
    }

    pub(super) fn log_coordinator_lost(&self, node: NodeId, loss: CoordinatorLoss, ctx: &mut Ctx<'_>) {
        let cause = || match (loss, self.is_classic()) {
            (CoordinatorLoss::Disconnected, true) => Value::of("coordinator unavailable. isDisconnected: true", &[]),
            // A `DisconnectException` has no message.
            (CoordinatorLoss::Disconnected, false) => Value::of("null", &[]),
            (CoordinatorLoss::SessionTimeout, _) => {
                Value::of("session timed out without receiving a heartbeat response. isDisconnected: false", &[])
            }
            (CoordinatorLoss::Error(error), true) => Value::of("error response {}. isDisconnected: false", &[&error]),
            (CoordinatorLoss::Error(error), false) => error.message().to_value(),
        };
        log!(
            ctx,
            Info,
            if self.is_classic() { CONSUMER_COORDINATOR } else { COORDINATOR_REQUESTS },
            "Group coordinator {} is unavailable or invalid due to cause: {}. Rediscovery will be attempted.",
            self.net.describe(node),
            cause()
        );
    }

    pub(super) fn log_poll_timeout(&self, ctx: &mut Ctx<'_>) {
        let (logger, subject) =
            if self.is_classic() { (CONSUMER_COORDINATOR, "consumer") } else { (self.heartbeat_logger(), "Consumer") };
        log!(
            ctx,
            Warn,
            logger,
            "{} poll timeout has expired. This means the time between subsequent calls to poll() was longer than the \
             configured max.poll.interval.ms, which typically implies that the poll loop is spending too much time \
             processing messages. You can address this either by increasing max.poll.interval.ms or by reducing the \
             maximum size of batches returned in poll() with max.poll.records.",
            subject
        );
    }

    /// Logs the error in a JoinGroup or SyncGroup response, if there is one.
    pub(super) fn log_join_error(
        &self,
        api: ApiKey,
        error: ErrorCode,
        sent_generation: &Generation,
        ctx: &mut Ctx<'_>,
    ) {
        let (logger, message) = (CONSUMER_COORDINATOR, error.message());
        let is_sync = api == ApiKey::SyncGroup;
        let api = if is_sync { "SyncGroup" } else { "JoinGroup" };
        match error {
            ErrorCode::NONE | ErrorCode::MEMBER_ID_REQUIRED => {}
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION => log!(
                ctx,
                Info,
                logger,
                "{} failed: {} Need to re-join the group. Sent generation was {}",
                api,
                message,
                sent_generation
            ),
            ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR => log!(
                ctx,
                Info,
                logger,
                "{} failed: {} Marking coordinator unknown. Sent generation was {}",
                api,
                message,
                sent_generation
            ),
            ErrorCode::FENCED_INSTANCE_ID => log!(
                ctx,
                Error,
                logger,
                "{} failed: The group instance id {} has been fenced by another instance. Sent generation was {}",
                api,
                self.describe_instance(),
                sent_generation
            ),
            ErrorCode::REBALANCE_IN_PROGRESS if is_sync => log!(
                ctx,
                Info,
                logger,
                "SyncGroup failed: The group began another rebalance. Need to re-join the group. Sent generation was \
                 {}",
                sent_generation
            ),
            _ if is_sync => {}
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => log!(
                ctx,
                Info,
                logger,
                "JoinGroup failed: Coordinator {} is loading the group.",
                self.describe_coordinator()
            ),
            ErrorCode::INCONSISTENT_GROUP_PROTOCOL
            | ErrorCode::INVALID_SESSION_TIMEOUT
            | ErrorCode::INVALID_GROUP_ID
            | ErrorCode::GROUP_AUTHORIZATION_FAILED
            | ErrorCode::GROUP_MAX_SIZE_REACHED => {
                log!(ctx, Error, logger, "JoinGroup failed due to fatal error: {}", message)
            }
            _ => {}
        }
    }

    /// Logs the error in a ConsumerGroupHeartbeat or ShareGroupHeartbeat response.
    pub(super) fn log_heartbeat_error(
        &mut self,
        error: ErrorCode,
        message: &str,
        backoff: SimDuration,
        ctx: &mut Ctx<'_>,
    ) {
        let logger = self.heartbeat_logger();
        let request = if self.is_share() { "ShareGroupHeartbeatRequest" } else { "ConsumerGroupHeartbeatRequest" };
        let coordinator = Value::optional(self.describe_coordinator());
        let member = self.consumer_member();
        let reason = match error {
            ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_NOT_AVAILABLE => Value::of(
                "because the group coordinator {} is {}. Will attempt to find the coordinator again and retry",
                &[&coordinator, &if error == ErrorCode::NOT_COORDINATOR { "incorrect" } else { "not available" }],
            ),
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {
                Value::of("because the group coordinator {} is still loading. Will retry", &[&coordinator])
            }
            ErrorCode::FENCED_MEMBER_EPOCH => {
                Value::of("for member {} because epoch {} is fenced.", &[member.member_id(), &member.epoch()])
            }
            ErrorCode::UNKNOWN_MEMBER_ID => Value::of("because member {} is unknown.", &[member.member_id()]),
            ErrorCode::UNRELEASED_INSTANCE_ID => {
                let instance = &self.config.group_instance_id;
                return log!(
                    ctx,
                    Error,
                    logger,
                    "{} failed due to unreleased instance id {}: {}",
                    request,
                    instance,
                    message
                );
            }
            _ => return,
        };
        log!(ctx, Info, logger, "{} failed {} in {}ms: {}", request, reason, backoff.as_millis(), message);
    }

    /// Logs the first error in an OffsetCommit response.
    pub(super) fn log_commit_error(
        &self,
        tp: &TopicPartition,
        offsets: &Offsets,
        error: ErrorCode,
        sent_generation: &Generation,
        ctx: &mut Ctx<'_>,
    ) {
        let (logger, offset) = (self.commit_logger(), offsets.get(tp).map(|(offset, _)| *offset));
        if !self.is_classic() {
            if error == ErrorCode::UNKNOWN_MEMBER_ID {
                log!(ctx, Error, logger, "OffsetCommit failed with {}", error);
            }
            return;
        }
        let pattern = "Offset commit failed on partition {} at offset {}: {}";
        match error.treatment() {
            ErrorHandling::Fatal => log!(ctx, Error, logger, pattern, tp, offset, error.message()),
            _ => log!(ctx, Warn, logger, pattern, tp, offset, error.message()),
        }
        if matches!(error, ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION) {
            log!(ctx, Info, logger, "OffsetCommit failed with {}: {}", sent_generation, error.message());
        }
    }

    /// Logs a commit that won't be retried. The application only finds out about its own commits.
    pub(super) fn log_commit_failure(
        &self,
        kind: CommitKind,
        failure: &CommitFailure,
        offsets: &Offsets,
        ctx: &mut Ctx<'_>,
    ) {
        let logger = self.commit_logger();
        let disconnect = Throwable::bare(exceptions::DISCONNECT);
        let exception =
            if failure.exception.is(ErrorCode::NETWORK_EXCEPTION) { &disconnect } else { &failure.exception };
        let is_on_close = kind == CommitKind::Sync && self.is_closing() && self.config.is_auto_commit_enabled();
        match kind {
            CommitKind::Async if failure.is_retriable => log!(
                ctx,
                Error,
                APPLICATION,
                "Could not commit offsets: {}: Offset commit failed with a retriable exception. You should retry \
                 committing the latest consumed offsets.\nCaused by: {}",
                exceptions::RETRIABLE_COMMIT,
                exception
            ),
            CommitKind::Sync | CommitKind::Async if !is_on_close => {
                log!(ctx, Error, APPLICATION, "Could not commit offsets: {}", exception)
            }
            _ if !self.is_classic() => {
                log!(ctx, Warn, logger, "Auto-commit of offsets {{}} failed\n{}", describe_offsets(offsets), exception)
            }
            _ => log!(
                ctx,
                Warn,
                logger,
                "{} auto-commit of offsets {{}} failed: {}",
                if is_on_close { "Synchronous" } else { "Asynchronous" },
                describe_offsets(offsets),
                exception.message()
            ),
        }
    }
}
