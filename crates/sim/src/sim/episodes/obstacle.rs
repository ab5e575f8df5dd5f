//! The wait at the end of a chain of waits, and the commands that are to blame for it.

use super::origins::Causes;
use crate::base::reports::Exchange;
use crate::base::{Endpoint, HostId, SimDuration, SimTime, TopicPartition};
use crate::wire::ErrorCode;
use std::sync::Arc;

const NEVER: SimTime = SimTime(u64::MAX);

#[derive(Clone, Debug)]
pub(super) struct Obstacle {
    pub(super) reason: Reason,
    /// When a timer will end it.
    pub(super) until: Option<SimTime>,
    /// When an earlier round of that timer expired, if it did and the wait continued.
    pub(super) expired_at: Option<SimTime>,
    /// The message that started that timer.
    pub(super) message: Option<Arc<Exchange>>,
    pub(super) causes: Causes,
    /// The causes of other obstacles on the same path, which would block it without this one.
    pub(super) redundant: Causes,
    /// The causes of slow parts on the same path, which would cause a short stall without this one.
    pub(super) slowing: Causes,
    /// Those of its causes that can only make a stall longer, such as the loss of a controller.
    pub(super) aggravating: Causes,
    /// Even without the aggravating causes, another obstacle would block the path until this time.
    pub(super) blocked_anyway_until: Option<SimTime>,
    /// Set if the chain leads through a different partition from the client's own.
    pub(super) via: Option<TopicPartition>,
    /// Whether nothing can get through. Any other obstacle only counts once records have waited for it.
    pub(super) is_certain: bool,
}

/// A wait, with the hosts at both of its ends. A duration is the value of the setting that controls the wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Reason {
    // The controller, or ZooKeeper.
    BrokerSession {
        broker: HostId,
        timeout: SimDuration,
    },
    ZooKeeperSession {
        broker: HostId,
        timeout: SimDuration,
    },
    /// The ZooKeeper session of the broker that was the controller.
    ControllerSession {
        broker: HostId,
        timeout: SimDuration,
    },
    /// In ZooKeeper mode, this has no separate timer.
    ControllerElection {
        timeout: Option<SimDuration>,
    },
    /// Several candidates have each voted for themselves.
    SplitVote {
        timeout: SimDuration,
    },
    ZooKeeperElection,
    /// The controller's ZooKeeper server has stopped responding.
    ZooKeeperConnection {
        broker: HostId,
        timeout: SimDuration,
    },
    NoQuorum,
    NoEnsemble,
    /// In ZooKeeper mode, only a broker can be the controller.
    NoBrokers {
        is_any_running: bool,
    },
    ElectionCommit,
    NoLeader {
        candidates: Vec<i32>,
        /// Whether the controller needs all of them back, rather than any one.
        needs_all: bool,
    },
    NoEligibleReplica,
    OnlyReplica {
        broker: i32,
    },
    UncleanElection {
        interval: SimDuration,
    },

    // A broker.
    HeartbeatTimeout {
        broker: HostId,
        session_timeout: SimDuration,
    },
    OldSession {
        broker: HostId,
        timeout: SimDuration,
    },
    BrokerStartup {
        broker: HostId,
    },
    BrokerShutdown {
        broker: HostId,
    },
    LeaderMetadata {
        broker: HostId,
    },
    CutFromController {
        broker: HostId,
    },
    FailedDisk {
        broker: HostId,
    },
    LaggingFollower {
        leader: HostId,
        follower: HostId,
        timeout: SimDuration,
    },
    /// The follower is out of the ISR, but was caught up so recently that the high watermark waits for it.
    RejoiningFollower {
        leader: HostId,
        follower: HostId,
        timeout: SimDuration,
    },
    IsrChange {
        leader: HostId,
    },
    BelowMinIsr {
        isr: usize,
        min_isr: usize,
        replicas: usize,
    },
    OutOfSync {
        follower: HostId,
        state: FollowerState,
    },
    /// The follower's fetches also carry the backlog of partitions in which it's out of sync.
    BusyFollower {
        leader: HostId,
        follower: HostId,
    },
    Replication {
        leader: HostId,
        follower: HostId,
    },
    OldShareCoordinator {
        leader: HostId,
        old: HostId,
        timeout: SimDuration,
    },
    ShareBackoff {
        leader: HostId,
    },
    OpenTransaction {
        id: Option<Arc<str>>,
        timeout: SimDuration,
    },
    /// The transaction has timed out, but its coordinator hasn't noticed yet.
    TransactionCleanup {
        id: Arc<str>,
        interval: SimDuration,
    },
    NoTopic {
        topic: Arc<str>,
    },

    // The way between two hosts.
    Cut {
        client: HostId,
        broker: HostId,
    },
    Slow {
        part: SlowPart,
        host: HostId,
    },
    InjectedFault {
        client: HostId,
    },

    // A client.
    Frozen {
        client: HostId,
    },
    Down {
        client: HostId,
    },
    Bootstrap {
        client: HostId,
    },
    WrongAddress {
        client: HostId,
        broker: HostId,
        address: Endpoint,
    },
    StaleFollower {
        client: HostId,
        follower: HostId,
        age: SimDuration,
    },
    StaleMetadata {
        client: HostId,
        broker: HostId,
    },
    RequestTimeout {
        client: HostId,
        broker: Option<HostId>,
        timeout: SimDuration,
    },
    ConnectTimeout {
        client: HostId,
        broker: Option<HostId>,
    },
    Reconnecting {
        client: HostId,
    },
    FindingLeader {
        client: HostId,
    },
    MetadataAge {
        client: HostId,
        age: SimDuration,
    },
    Retrying {
        client: HostId,
    },
    Sending {
        client: HostId,
    },
    Throttled {
        client: HostId,
        quota: Option<Quota>,
    },
    /// With an error that a retry wouldn't fix.
    Rejected {
        client: HostId,
        error: ErrorCode,
    },
    TransactionSetup {
        client: HostId,
    },
    Resuming {
        client: HostId,
    },
    FetchMinBytes {
        client: HostId,
        wait: SimDuration,
    },
    Processing {
        client: HostId,
        max_poll_records: usize,
        per_record: SimDuration,
    },
    OtherWork {
        client: HostId,
    },
    FailingRecord {
        client: HostId,
        partition: TopicPartition,
        offset: i64,
    },
    Listener {
        client: HostId,
    },
    Closing {
        client: HostId,
    },
    PausedPartition {
        client: HostId,
    },
    FailedPartition {
        client: HostId,
    },

    // A group.
    NoConsumers,
    TooFewBrokers {
        topic: &'static InternalTopic,
        factor: usize,
    },
    FindingCoordinator {
        client: HostId,
    },
    InitialDelay {
        delay: SimDuration,
    },
    MemberSession {
        member: Arc<str>,
        host: Option<HostId>,
        timeout: SimDuration,
        protocol: GroupKind,
        /// Whether a new process can take the member's place before that.
        is_static: bool,
        /// Whether a new coordinator has started the timer over.
        is_restarted: bool,
    },
    /// The member missed the response to its join, and the coordinator now rejects its epoch of 0 (KAFKA-19233).
    FencedJoin {
        member: HostId,
        timeout: SimDuration,
    },
    BusyMember {
        member: HostId,
        timeout: SimDuration,
    },
    PollTimeout {
        client: HostId,
        timeout: SimDuration,
    },
    NextHeartbeat {
        member: HostId,
        interval: SimDuration,
        protocol: GroupKind,
    },
    Rejoining,
    Unassigned,
    /// All that the coordinator knows about a member that isn't a simulated consumer.
    MissingMember {
        member: Arc<str>,
    },

    Unexplained,
    /// The rest of a stall that has too many waits to keep.
    TooManyWaits,
}

/// A topic that Kafka creates the first time a client needs its coordinator.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct InternalTopic {
    pub(super) name: &'static str,
    pub(super) replication_setting: &'static str,
}

pub(super) const OFFSETS: InternalTopic =
    InternalTopic { name: "__consumer_offsets", replication_setting: "offsets.topic.replication.factor" };

pub(super) const TRANSACTION_STATE: InternalTopic =
    InternalTopic { name: "__transaction_state", replication_setting: "transaction.state.log.replication.factor" };

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Quota {
    pub(super) name: Arc<str>,
    pub(super) limit: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SlowPart {
    Link(HostId),
    Bandwidth,
    Disk,
    Cpu,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FollowerState {
    Down,
    Frozen,
    CutOff,
    FailedDisk,
    /// A `partition` command keeps it from fetching.
    Stalled,
    CatchingUp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GroupKind {
    Classic,
    Consumer,
    Share,
}

impl Quota {
    /// Parses a config entry, such as `producer_byte_rate=1024`.
    pub(super) fn parse(entry: &str) -> Option<Self> {
        let (name, limit) = entry.split_once('=')?;
        Some(Self { name: name.into(), limit: limit.parse::<f64>().ok()?.round() as i64 })
    }
}

impl Reason {
    /// Returns the broker or the member whose next move, or whose removal, ends this wait.
    pub(super) fn awaited_host(&self) -> Option<HostId> {
        match *self {
            Self::BrokerSession { broker, .. }
            | Self::ZooKeeperSession { broker, .. }
            | Self::ControllerSession { broker, .. }
            | Self::OldSession { broker, .. } => Some(broker),
            Self::FencedJoin { member, .. } | Self::BusyMember { member, .. } | Self::NextHeartbeat { member, .. } => {
                Some(member)
            }
            Self::MemberSession { host, .. } => host,
            _ => None,
        }
    }

    /// Returns whether this is a problem with a broker, or with one of its links.
    pub(super) fn involves(&self, id: HostId) -> bool {
        match *self {
            Self::BrokerSession { broker, .. }
            | Self::ZooKeeperSession { broker, .. }
            | Self::OldSession { broker, .. }
            | Self::CutFromController { broker }
            | Self::Cut { broker, .. }
            | Self::RequestTimeout { broker: Some(broker), .. }
            | Self::ConnectTimeout { broker: Some(broker), .. }
            | Self::LaggingFollower { leader: broker, .. } => broker == id,
            Self::Slow { part, host } => host == id || part == SlowPart::Link(id),
            _ => false,
        }
    }

    /// Returns the length of this wait's timer, if it keeps running during other waits and no other timer can preempt it.
    pub(super) fn timeout(&self) -> Option<SimDuration> {
        match *self {
            Self::BrokerSession { timeout, .. }
            | Self::ZooKeeperSession { timeout, .. }
            | Self::ControllerSession { timeout, .. }
            | Self::OldSession { timeout, .. }
            | Self::RequestTimeout { timeout, .. }
            | Self::OldShareCoordinator { timeout, .. }
            | Self::MemberSession { timeout, .. } => Some(timeout),
            _ => None,
        }
    }

    pub(super) fn awaits_controller(&self) -> bool {
        matches!(
            self,
            Self::ControllerSession { .. }
                | Self::ControllerElection { .. }
                | Self::SplitVote { .. }
                | Self::ZooKeeperElection
                | Self::ZooKeeperConnection { .. }
                | Self::NoQuorum
                | Self::NoEnsemble
                | Self::NoBrokers { .. }
        )
    }

    /// Returns whether this is a few round trips and backoffs. If one lasts, something else is the real reason.
    pub(super) fn is_brief(&self) -> bool {
        matches!(
            self,
            Self::ElectionCommit
                | Self::LeaderMetadata { .. }
                | Self::IsrChange { .. }
                | Self::Replication { .. }
                | Self::Reconnecting { .. }
                | Self::FindingLeader { .. }
                | Self::Retrying { .. }
                | Self::Sending { .. }
                | Self::TransactionSetup { .. }
                | Self::Resuming { .. }
                | Self::FindingCoordinator { .. }
                | Self::Rejoining
        )
    }

    /// Returns whether this is a client's own wait, which only counts while the client could otherwise succeed.
    pub(super) fn is_clients_own(&self) -> bool {
        matches!(
            self,
            Self::RequestTimeout { .. }
                | Self::ConnectTimeout { .. }
                | Self::MetadataAge { .. }
                | Self::StaleMetadata { .. }
                | Self::Bootstrap { .. }
        )
    }
}

impl Obstacle {
    /// Returns an obstacle that nothing can get past.
    pub(super) fn certain(reason: Reason, causes: Causes) -> Self {
        let (redundant, slowing, aggravating) = Default::default();
        Self {
            reason,
            until: None,
            expired_at: None,
            message: None,
            causes,
            redundant,
            slowing,
            aggravating,
            blocked_anyway_until: None,
            via: None,
            is_certain: true,
        }
    }

    /// Returns an obstacle that may only slow records down.
    pub(super) fn possible(reason: Reason, causes: Causes) -> Self {
        Self { is_certain: false, ..Self::certain(reason, causes) }
    }

    pub(super) fn until(self, until: impl Into<Option<SimTime>>) -> Self {
        Self { until: until.into(), ..self }
    }

    pub(super) fn started_by(self, message: Option<Exchange>) -> Self {
        Self { message: message.map(Arc::new), ..self }
    }

    pub(super) fn blaming(mut self, causes: &Causes) -> Self {
        self.causes.add(causes);
        self.aggravating.remove(causes);
        self
    }

    /// Marks an obstacle that doesn't stall any client until something else goes wrong.
    pub(super) fn only_aggravating(self) -> Self {
        Self { aggravating: self.causes.clone(), redundant: Causes::default(), ..self }
    }

    /// Returns when its timer last expired, or else when it will.
    pub(super) fn deadline(&self) -> Option<SimTime> {
        self.expired_at.or(self.until)
    }

    pub(super) fn is_slow(&self) -> bool {
        matches!(self.reason, Reason::Slow { .. })
    }

    /// Returns those of its causes that would stall a client without the aggravating ones.
    pub(super) fn sufficient_causes(&self) -> Causes {
        let mut causes = self.causes.clone();
        causes.remove(&self.aggravating);
        causes
    }

    /// Returns whether it takes several missing brokers, one of which is missing because of these causes.
    pub(super) fn needs(&self, causes: &Causes) -> bool {
        let needs_each_broker = match self.reason {
            Reason::BelowMinIsr { isr, min_isr, .. } => isr + 1 == min_isr,
            Reason::NoLeader { .. } | Reason::NoEligibleReplica | Reason::Bootstrap { .. } => true,
            _ => false,
        };
        needs_each_broker && self.causes.overlaps(causes)
    }

    /// Marks all of its other causes as only mattering together with these.
    pub(super) fn only_with(mut self, causes: &Causes) -> Self {
        self.aggravating = self.causes.clone();
        self.aggravating.remove(causes);
        self
    }

    /// Adds causes that only matter together with its own, such as a failover that has started its timer over.
    pub(super) fn prolonged_by(mut self, causes: &Causes) -> Self {
        let mut others = causes.clone();
        others.remove(&self.causes);
        self.causes.add(&others);
        self.aggravating.add(&others);
        self
    }

    /// Records that the path would be blocked until some time, even without the aggravating causes.
    pub(super) fn blocked_anyway_until(self, until: Option<SimTime>) -> Self {
        Self { blocked_anyway_until: self.blocked_anyway_until.max(until), ..self }
    }

    /// Records an obstacle that would block or slow the same path without this one.
    pub(super) fn hiding(mut self, other: &Self) -> Self {
        self.slowing.add(&other.slowing);
        if other.is_slow() {
            self.slowing.add(&other.causes);
            return self;
        } else if !other.is_certain {
            return self;
        }

        // Whatever can't stall anyone on its own isn't a redundant cause. Otherwise, a consumer closes in a moment.
        let is_closing = matches!(other.reason, Reason::Closing { .. });
        let needs_this = other.aggravating.overlaps(&self.causes) && other.blocked_anyway_until.is_none();
        let includes_this = self.causes.is_part_of(&other.sufficient_causes());
        if other.needs(&self.sufficient_causes()) || needs_this || includes_this || is_closing {
            return self.also_blaming(&other.redundant);
        }

        if other.aggravating.is_empty() && !other.reason.is_brief() {
            self = self.blocked_anyway_until(other.until.or(Some(NEVER)));
        }

        self.also_blaming(&other.sufficient_causes()).also_blaming(&other.redundant)
    }

    /// Like [`Self::hiding`]. If it needs one of the other's causes, its remaining causes only prolong the stall.
    pub(super) fn in_front_of(self, other: &Self) -> Self {
        if self.needs(&other.causes) { self.hiding(other).only_with(&other.causes) } else { self.hiding(other) }
    }

    pub(super) fn also_blaming(mut self, causes: &Causes) -> Self {
        self.redundant.add(causes);
        self
    }

    pub(super) fn via(self, tp: &TopicPartition) -> Self {
        Self { via: self.via.or_else(|| Some(tp.clone())), ..self }
    }

    /// Of two obstacles that both have to end, returns the one that ends last.
    pub(super) fn and(self, other: Self) -> Self {
        // Two followers can lead to the same wait. If fewer faults are enough for one of them, the rest change nothing.
        if self.is_certain && self.reason == other.reason && self.rank() == other.rank() {
            if self.causes.is_part_of(&other.causes) {
                return self.blocked_anyway_until(other.blocked_anyway_until);
            } else if other.causes.is_part_of(&self.causes) {
                return other.blocked_anyway_until(self.blocked_anyway_until);
            }
        }

        let (last, first) = if other.rank() > self.rank() { (other, self) } else { (self, other) };

        // Delays add up, but a few round trips add nothing to a long one.
        match (last.is_certain, first.reason.is_brief() && !last.reason.is_brief()) {
            (true, _) => last.hiding(&first),
            (false, true) => last,
            (false, false) => last.blaming(&first.sufficient_causes()),
        }
    }

    /// Combines two obstacles when only one has to end. If they share a cause, the second one's other causes only prolong it.
    pub(super) fn or(self, other: Self) -> Self {
        if self.causes.overlaps(&other.causes) { self.prolonged_by(&other.causes) } else { self.blaming(&other.causes) }
    }

    /// Orders obstacles by how long they last. One without a timer lasts until an operator ends it.
    fn rank(&self) -> (bool, bool, bool, SimTime, bool) {
        // These two usually only take long because of something else.
        let is_symptom = matches!(self.reason, Reason::Closing { .. } | Reason::Slow { part: SlowPart::Bandwidth, .. });

        // A frozen client isn't waiting for anything else.
        let is_frozen = matches!(self.reason, Reason::Frozen { .. });
        (self.is_certain, !self.reason.is_brief(), !is_symptom, self.until.unwrap_or(NEVER), is_frozen)
    }
}

/// Combines obstacles that all have to end.
pub(super) fn last_of(obstacles: impl IntoIterator<Item = Option<Obstacle>>) -> Option<Obstacle> {
    obstacles.into_iter().flatten().reduce(Obstacle::and)
}
