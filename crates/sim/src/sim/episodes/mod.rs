//! Finds every stall, and explains it by following the waits that the machines report.
//!
//! A *review* looks at each partition that each client uses. It asks the client what it's waiting for, asks that machine
//! in turn, and so on until the chain ends at a timer or a fault. Reviews happen after a step, when something has
//! changed or a timer has expired, so they depend only on the world's history. They never affect it.
//!
//! | Module | Purpose |
//! |---|---|
//! | `origins`, `workloads` | Record which commands and processes are to blame for what |
//! | `inquiry`, `*_waits` | Follow one chain of waits to its `obstacle` |
//! | `exposure` | Finds the command that put a partition in the way of an earlier fault |
//! | `applications` | Follows Streams, Connect, and MirrorMaker, as far as the brokers can see them |
//! | `review` | Decides whom to ask, and when |
//! | `flow` | Turns one client's obstacles in one partition into stalls |
//! | `blame` | Decides which of the causes of a stall's waits are to blame for it |
//! | `harms` | Finds the causes of lost, failed, skipped, and duplicated records |
//! | `harmless` | Says why a fault didn't affect any client |
//! | `history` | Keeps the finished stalls, in bounded memory |
//! | `decisions` | Records what led to each election, fencing, and rebalance |
//! | `milestones` | Finds the decisions and the messages that determined a stall's length |
//! | `report`, `wording`, `background` | Group stalls into episodes, and put them into words |
//! | `notices`, `idle` | Explain whatever is waiting, idle, or dead, and record how long a timer kept it idle |
//! | `questions`, `blockers` | Answer questions about one event or subject, and about an experiment's stuck records |

mod applications;
mod background;
mod blame;
mod blockers;
mod client_waits;
mod coordinator_waits;
mod decisions;
mod exposure;
mod flow;
mod group_waits;
mod harmless;
mod harms;
mod history;
mod idle;
mod inquiry;
mod member_waits;
mod milestones;
mod notices;
mod obstacle;
mod origins;
mod partition_waits;
mod questions;
mod quorum_waits;
mod real_clients;
mod report;
mod review;
mod roster;
mod wording;
mod workloads;

pub use idle::{IdleTime, idle_times};
pub(super) use origins::Origin;
pub use questions::{
    change_count, grounds, keep_only_stalls, member_program, partition_wait, replica_wait, situation, state_grounds,
    was_acknowledged,
};
pub(super) use real_clients::Caller;
pub use report::{episodes, episodes_in_past_tense};

use super::host::Node;
use super::{Annotation, World};
use crate::base::reports::{Harm, StallKind};
use crate::base::{EventId, HostId, OrdMap, OrdSet, SimDuration, SimTime, SortedSet, TopicPartition};
use crate::client::ApplicationKind;
use crate::machine::reasons::{ASSIGNMENT_NOT_STORED, POLL_TIMEOUT};
use crate::machine::{Fact, PositionFrom, SharePartitionEvent, ShareRecordEvent};
use decisions::Decisions;
use flow::{Flow, Waits};
use history::History;
use milestones::Milestones;
use obstacle::{GroupKind, Quota};
use origins::{Action, Causes, Origins, Roles};
use std::sync::Arc;

/// Without a certain obstacle, a stall starts once records have waited this long and none has gotten through.
const MIN_RECORD_WAIT: SimDuration = SimDuration::from_secs(1);

/// A few round trips and backoffs never take longer than this, so a longer "brief" wait hides its real reason.
const MAX_BRIEF_WAIT: SimDuration = SimDuration::from_secs(3);

#[derive(Clone, Debug, Default)]
pub(super) struct Episodes {
    /// The latest command.
    action: Option<Arc<Action>>,
    /// The command of each running tool.
    tools: OrdMap<HostId, Arc<Action>>,
    origins: Origins,
    decisions: Decisions,
    milestones: Milestones,
    /// Each cluster's last known controller, and when the cluster lost it.
    controllers: [Option<HostId>; 2],
    controller_lost_at: [Option<SimTime>; 2],
    clients: OrdMap<Client, ClientState>,
    /// The client that each simulated consumer reads for.
    readers: OrdMap<HostId, Client>,
    /// The consumers that have had a commit rejected.
    failed_commits: OrdSet<HostId>,
    /// The topics whose duplicate writes are about to be counted, and what made a producer retry.
    retried: OrdMap<Arc<str>, (SimTime, Causes)>,
    last_real_acks: OrdMap<TopicPartition, real_clients::LastAck>,
    /// Each process's latest error, and its time.
    errors: OrdMap<HostId, (SimTime, Arc<str>)>,
    history: History,
    idle: idle::IdleTimes,
    schedule: review::Schedule,
}

/// Whose stall it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Client {
    Producer(HostId),
    /// Brokers can't see each one's waits.
    RealProducers,
    Group(Arc<str>),
    /// A consumer that assigns its own partitions.
    Consumer(HostId),
    /// All the processes of one kind, whose tasks can move between them.
    Application(ApplicationKind, StallKind),
}

#[derive(Clone, Debug, Default)]
struct ClientState {
    flows: OrdMap<TopicPartition, Flow>,
    /// A group's members at the last review, sorted by ID.
    members: Vec<Member>,
    /// The members that were definitely blocked at the last review.
    blocked_members: SortedSet<HostId>,
    protocol: Option<GroupKind>,
    /// What the coordinator waited for in the group's latest rebalance, and when that ended.
    rebalance_waits: Option<(Waits, Option<SimTime>)>,
    /// What started the group's latest rebalance, and whether that rebalance is over.
    rebalance_causes: Causes,
    is_settled: bool,
    /// Since when a member or the coordinator has held up that rebalance, and why.
    holdup: Option<(SimTime, Causes)>,
    /// Those of its causes that have only made it later.
    rebalance_delays: Causes,
    /// What started the last rebalance before that one that had a cause.
    earlier_causes: Causes,
    /// How many partitions its members had when it was last settled.
    settled_partitions: usize,
    /// What made records pile up, and when the client was last stalled.
    backlog: (Causes, SimTime),
    /// The group's harm that the history has accounted for, and the change of position that it hasn't.
    counted: Harm,
    jump: Option<harms::Jump>,
    /// Where its latest position came from.
    resumed_from: Option<PositionFrom>,
    /// What last made a share group's records available again, or made real consumers fetch theirs again.
    redelivery: harms::Jump,
    /// When a review first found it.
    found_at: Option<SimTime>,
    /// Whether its waits are hidden, because it isn't a simulated producer or consumer.
    is_opaque: bool,
}

#[derive(Clone, Debug)]
struct Member {
    id: Arc<str>,
    /// The process that joined as this member.
    host: Option<HostId>,
    session_timeout: SimDuration,
}

impl Episodes {
    pub(super) fn request_review(&mut self, now: SimTime) {
        self.schedule.on_change(now);
    }
}

impl World {
    /// Records that a host got a record through. Returns the start of the stall that this ends.
    fn on_delivery(
        &mut self,
        host: HostId,
        client: Client,
        tp: &TopicPartition,
        next_offset: Option<i64>,
    ) -> Option<SimTime> {
        let now = self.now();
        let flow = self.episodes.clients.get_mut(&client)?.flows.get_mut(tp)?;
        flow.next_offset = next_offset.or(flow.next_offset);
        flow.process = Some(host);

        let stall = flow.on_delivery(now)?;
        let start = stall.0.start();
        self.episodes.schedule.count += 1;
        if self.producer_on(host).is_some_and(|producer| !producer.config().is_idempotent()) && !self.is_lean {
            let retried = self.episodes.retried.entry(tp.topic.clone()).or_default();
            *retried = (now, Causes::from_iter([retried.1.clone(), stall.0.causes(now)]));
        }

        // If a command has left a transaction open, only this delay has kept it from being aborted by now.
        let config = self.producer_on(host).map(|it| it.config()).filter(|config| config.transactional_id.is_some());
        let check_interval = || {
            let mut brokers = self.brokers().filter_map(|(_, server)| server.broker());
            brokers.next().map(|it| it.config().transactions.timeout_check_interval).unwrap_or_default()
        };
        let timeout = config.map(|config| SimDuration::from_millis(config.transaction_timeout_ms as u64));
        if timeout.is_some_and(|timeout| now.since(start) >= timeout + check_interval()) {
            let told = self.episodes.origins.get(&Origin::Application(host));
            if !told.is_empty() {
                self.episodes.origins.set(Origin::Application(host), Causes::from_iter([told, stall.0.causes(now)]));
            }
        }

        let is_opaque = matches!(client, Client::Application(..));
        if self.episodes.history.add_stall(&client, tp, stall, is_opaque) && !self.is_lean {
            let mut milestones = std::mem::take(&mut self.episodes.milestones);
            milestones.on_recovery(self, host, (client, tp), start);
            self.episodes.milestones = milestones;
        }
        Some(start)
    }

    /// Tracks the records that get through, and asks for a review if a fact can change what anyone is waiting for.
    pub(super) fn observe_episode_fact(&mut self, host: HostId, fact: &Fact) {
        let (now, event) = (self.now(), EventId(self.event_count()));
        if !self.is_lean {
            self.episodes.decisions.on_fact(event, host, fact, &self.episodes.origins);
        }

        match fact {
            Fact::SendFailed { topic, records, error } => {
                self.episodes.origins.failed_sends.insert(host, *error);
                self.blame_failed_sends(host, topic, *records, *error);
            }
            Fact::Throttled { client_id, quota, again: false, .. } => {
                self.episodes.origins.quotas.extend(Quota::parse(quota).map(|quota| (client_id.clone(), quota)));
            }
            Fact::CommitFailed { .. } => {
                self.episodes.failed_commits.insert(host);
            }
            Fact::ClientError { message } if matches!(self.host(host).node, Node::Consumer(_)) => {
                self.episodes.errors.insert(host, (now, message.as_str().into()));
            }
            Fact::FatalFault { reason } => {
                self.episodes.errors.insert(host, (now, reason[..].into()));
                self.episodes.request_review(now);
            }
            Fact::LeftGroup { reason, .. } => {
                if &**reason == POLL_TIMEOUT {
                    self.blame_poll_timeout(host, event);
                }
                self.episodes.request_review(now);
            }
            Fact::Acknowledged { partition, .. } => {
                if self.episodes.origins.failed_sends.contains_key(&host) {
                    self.episodes.origins.failed_sends.remove(&host);
                }
                let application = self.application_flow(host, StallKind::Writes, partition);
                let start = self.on_delivery(host, application.unwrap_or(Client::Producer(host)), partition, None);
                if let Some(start) = start.filter(|start| now.since(*start) >= MIN_RECORD_WAIT) {
                    self.annotations.add(event, Annotation::Resumption(start));
                }
            }
            Fact::Polled { partition, last_offset, .. } | Fact::PassedOver { partition, last_offset, .. } => {
                let reader = self.episodes.readers.get(&host).cloned();
                if let Some(client) = reader.or_else(|| self.application_flow(host, StallKind::Reads, partition)) {
                    self.on_delivery(host, client, partition, Some(last_offset + 1));
                }
            }
            Fact::SharePartition { group, partition, event } => {
                self.note_redelivery(group, partition, event);
                if let SharePartitionEvent::Records { last_offset, event: ShareRecordEvent::Delivered { .. }, .. } =
                    event
                    && let Some(client) = self.episodes.readers.get(&host).cloned()
                {
                    // A share group gets records out of order.
                    let flow = self.episodes.clients.get(&client).and_then(|state| state.flows.get(partition));
                    let next_offset = flow.and_then(|flow| flow.next_offset).max(Some(last_offset + 1));
                    self.on_delivery(host, client, partition, next_offset);
                }
            }
            Fact::Appended { partition, base_offset, .. } | Fact::Replicated { partition, base_offset, .. }
                if self.host(host).slow_disk > 1 =>
            {
                self.blame_disk_work(host, partition, *base_offset);
            }
            Fact::OffsetReset { partition, offset, from } => {
                self.note_jump(host, partition, *offset, *from);
                self.episodes.request_review(now);
            }
            Fact::PartitionChanged { partition, .. } if let Some(roles) = Roles::of(fact) => {
                self.blame_partition_change(event, partition, roles);
                self.episodes.request_review(now);
            }
            Fact::TopicDeleted { topic } => {
                self.episodes.origins.forget_topic(topic);
                self.episodes.request_review(now);
            }
            Fact::BrokerUnfenced { broker } => {
                if let Some(host) = self.host_of_node(*broker) {
                    self.episodes.origins.set(Origin::Fencing(host), Causes::default());
                }
            }
            Fact::ControllerActive { .. } => {
                let cluster = self.cluster_of(host);
                self.episodes.origins.controller_since[cluster as usize] = now;
                self.episodes.request_review(now);
            }
            Fact::PartitionsAssigned { added, .. } => {
                self.blame_handover(host, added);
                self.episodes.request_review(now);
            }
            Fact::QuorumRole { role, .. } if &**role == "Candidate" => self.episodes.request_review(now),
            Fact::MemberJoined { group, .. } => {
                self.episodes.clients.entry(Client::Group(group.clone())).or_default();
                self.episodes.request_review(now);
            }
            Fact::GroupRebalancing { group, reason, .. } => {
                if reason.contains(ASSIGNMENT_NOT_STORED) {
                    self.note_unstored_assignment(group);
                }
                self.episodes.request_review(now);
            }
            Fact::BecameLeader { .. }
            | Fact::BrokerRegistered { .. }
            | Fact::ControllerInactive { .. }
            | Fact::CoordinatorLoaded { .. }
            | Fact::LogDirFailed { .. }
            | Fact::MemberRemoved { .. }
            | Fact::MemberReplaced { .. }
            | Fact::GroupGeneration { .. }
            | Fact::GroupAssigned { .. }
            | Fact::GroupTargeted { .. }
            | Fact::PartitionsRevoked { .. }
            | Fact::PartitionsLost { .. }
            | Fact::ShareAssigned { .. } => self.episodes.request_review(now),
            _ => {}
        }
    }
}
