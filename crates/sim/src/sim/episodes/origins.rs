//! Which commands put each part of the world in its current state.
//!
//! A command is recorded where it takes effect. A repair, such as `start` or `heal`, is never recorded: whatever it takes
//! to recover is still the fault's doing.

use super::flow::RECOVERY_TIME;
use super::inquiry::Inquiry;
use super::obstacle::{Quota, Reason};
use super::{Client, MAX_BRIEF_WAIT};
use crate::base::reports::ElectionTrigger;
use crate::base::{ConnId, Countdown, EventId, HostId, OrdMap, SimDuration, SimTime, TopicPartition};
use crate::cluster::{LEADER_NONE, PartitionRegistration, ResourceType};
use crate::machine::{Fact, qualified};
use crate::sim::{Fault, World, election_reason};
use crate::wire::{ErrorCode, Message, RequestKind};
use std::sync::Arc;

/// Something that can be blamed: a command, or what an application did without one.
#[derive(Clone, Debug, Eq)]
pub(super) struct Action {
    pub(super) event: EventId,
    pub(super) at: SimTime,
    /// The command as it was typed, or else a sentence.
    pub(super) line: Arc<str>,
    pub(super) is_command: bool,
    /// The first process that it acted on.
    pub(super) host: Option<HostId>,
    /// What to say if no client is affected.
    pub(super) why_harmless: Option<Arc<str>>,
}

impl PartialEq for Action {
    fn eq(&self, other: &Self) -> bool {
        self.event == other.event
    }
}

/// A set of actions, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Causes(Vec<Arc<Action>>);

/// The pattern type of an ACL for exactly one resource.
const LITERAL_PATTERN: i8 = 3;

pub(super) const MIN_ISR: &str = "min.insync.replicas";

/// A stall that never ends can keep collecting causes, so only this many are kept.
const MAX_CAUSES: usize = 64;

/// How many of a partition's former leaders are kept. If every broker is fenced, each replica can lead in turn.
const MAX_FORMER_LEADERS: usize = 8;

impl Causes {
    pub(super) fn of(action: Arc<Action>) -> Self {
        Self(vec![action])
    }

    pub(super) fn add(&mut self, other: &Self) {
        for action in &other.0 {
            if let Err(index) = self.0.binary_search_by_key(&action.event, |it| it.event)
                && self.0.len() < MAX_CAUSES
            {
                self.0.insert(index, action.clone());
            }
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<Action>> {
        self.0.iter()
    }

    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.0.iter().any(|action| other.0.contains(action))
    }

    /// Returns whether these are some of the other's causes, but not all of them.
    pub(super) fn is_part_of(&self, other: &Self) -> bool {
        (1..other.0.len()).contains(&self.0.len()) && self.0.iter().all(|action| other.0.contains(action))
    }

    pub(super) fn remove(&mut self, other: &Self) {
        self.0.retain(|action| !other.0.contains(action));
    }

    /// Keeps the actions that `other` has too.
    pub(super) fn among(mut self, other: &Self) -> Self {
        self.0.retain(|action| other.0.contains(action));
        self
    }

    /// Keeps the actions that aren't older than the latest command in `other`, or else than its latest action.
    pub(super) fn since(mut self, other: &Self) -> Self {
        let commands = other.0.iter().filter(|action| action.is_command);
        let earliest = commands.map(|action| action.at).max().or_else(|| other.latest());
        self.0.retain(|action| earliest <= Some(action.at));
        self
    }

    /// Keeps the actions that are older than the latest one in `other`, if it has any.
    pub(super) fn before(mut self, other: &Self) -> Self {
        self.0.retain(|action| other.latest().is_none_or(|latest| action.at < latest));
        self
    }

    pub(super) fn latest(&self) -> Option<SimTime> {
        self.0.iter().map(|action| action.at).max()
    }

    /// Returns the events of the commands.
    pub(super) fn events(&self) -> impl Iterator<Item = EventId> {
        self.0.iter().filter(|action| action.is_command).map(|action| action.event)
    }

    /// Returns whether a process did something without being told to, such as exiting after an error.
    pub(super) fn has_own_action(&self) -> bool {
        self.0.iter().any(|action| !action.is_command)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<Causes> for Causes {
    fn from_iter<I: IntoIterator<Item = Causes>>(sets: I) -> Self {
        sets.into_iter().fold(Self::default(), |mut all, set| {
            all.add(&set);
            all
        })
    }
}

/// A part of the world's state that a command can change, directly or through a machine's decision.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::sim) enum Origin {
    /// The process was stopped or frozen.
    Process(HostId),
    /// The process crashed or lost power.
    Crash(HostId),
    /// The machine lost power, so its peers never heard that their connections were gone.
    PowerLoss(HostId),
    /// The broker was told to stop, and had to wait for a controller.
    LateShutdown(HostId),
    /// These are ordered pairs.
    Cut(HostId, HostId),
    SlowLink(HostId, HostId),
    Reset(HostId, HostId),
    Bandwidth(HostId),
    SlowCpu(HostId),
    SlowDisk(HostId),
    BrokenDisk(HostId),
    /// The application was told to do something else, or to leave a partition or a transaction as it is.
    Application(HostId),
    /// The consumer's records took so long to process that it left its group.
    Workload(HostId),
    /// The consumer's processing time was lowered, and hasn't been raised since.
    Speedup(HostId),
    /// Something other than a rebalance has set this group's position.
    Rewind(Arc<str>),
    /// A request of this client was dropped, delayed, or failed.
    Requests(HostId),
    /// The broker couldn't send heartbeats until the latest repair.
    Silence(HostId),
    /// The broker's session expired, and it hasn't been unfenced since.
    Fencing(HostId),
    /// The consumer joined or left its group.
    Membership(HostId),
    /// The process that joined as this member has exited.
    Abandoned(Arc<str>),
    /// That process was restarted, and has exited again.
    LaterExits(Arc<str>),
    /// The active controller of the cluster with this index was lost.
    Controller(usize),
    /// The ZooKeeper ensemble lost its leader.
    Ensemble,
    Leader(TopicPartition),
    /// The partition got a new leader epoch. In ZooKeeper mode, removing a follower is enough for that.
    Epoch(TopicPartition),
    /// This broker left the partition's ISR.
    Isr(TopicPartition, i32),
    /// The followers couldn't fetch from the partition's previous leader.
    Unreplicated(TopicPartition),
    /// An operator asked for an election.
    Election(TopicPartition),
    Reassignment(TopicPartition),
    /// A reassignment gave this broker a replica of the partition.
    Replica(TopicPartition, i32),
    /// The topic was created or deleted.
    Topic(Arc<str>),
    PartitionCount(Arc<str>),
    /// An operator deleted the topic, or some of its records.
    Deletion(Arc<str>),
    /// An ACL was added or removed for the resource with this name, or else for a prefix or a wildcard.
    Acl(Option<Arc<str>>),
    /// The config with this name changed, for a topic or else for a cluster.
    Config(Arc<str>, Option<Arc<str>>),
    /// A quota was set for this client ID, or else for a user or a default.
    Quota(Option<Arc<str>>),
}

impl Origin {
    /// A reset affects both directions, so the order of the hosts doesn't matter.
    pub(super) fn reset(a: HostId, b: HostId) -> Self {
        Self::Reset(a.min(b), a.max(b))
    }
}

/// A partition's replicas, as the controller last changed them.
#[derive(Clone, Debug)]
pub(super) struct Roles {
    pub(super) leader: Option<i32>,
    pub(super) is_moving: bool,
    pub(super) registration: PartitionRegistration,
}

impl Roles {
    /// Returns the new roles if the fact is a partition's change.
    pub(super) fn of(fact: &Fact) -> Option<Self> {
        let Fact::PartitionChanged { replicas, leader, leader_epoch, isr, elr, adding, removing, .. } = fact else {
            return None;
        };
        let registration = PartitionRegistration {
            leader: leader.unwrap_or(LEADER_NONE),
            leader_epoch: *leader_epoch,
            isr: isr.clone(),
            elr: elr.clone(),
            ..PartitionRegistration::new(replicas.clone(), Vec::new(), replicas.clone())
        };
        Some(Self { leader: *leader, is_moving: !adding.is_empty() || !removing.is_empty(), registration })
    }

    pub(super) fn isr(&self) -> &[i32] {
        &self.registration.isr
    }

    pub(super) fn replicas(&self) -> &[i32] {
        &self.registration.replicas
    }

    pub(super) fn out_of_sync(&self) -> impl Iterator<Item = i32> {
        self.replicas().iter().copied().filter(|id| !self.isr().contains(id))
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Origins {
    causes: OrdMap<Origin, Causes>,
    /// When a request fault last hit each client, and the broker that the request was for.
    pub(super) request_faults: OrdMap<HostId, (SimTime, Option<HostId>)>,
    /// For each link that was slow until it was healed, when its last slow message arrives.
    pub(super) slow_until: OrdMap<(HostId, HostId), SimTime>,
    /// What last gave each slow disk extra work, and when the disk will be done with it.
    pub(super) disk_work: OrdMap<HostId, (Causes, SimTime)>,
    /// The producers whose latest records failed, with their errors.
    pub(super) failed_sends: OrdMap<HostId, ErrorCode>,
    /// The quota that last throttled each client ID.
    pub(super) quotas: OrdMap<Arc<str>, Quota>,
    /// Each topic's `min.insync.replicas` before a command last changed it.
    pub(super) earlier_min_isr: OrdMap<Arc<str>, usize>,
    /// When each cluster's controller became active.
    pub(super) controller_since: [SimTime; 2],
    /// When each cluster's vote split, if it still has no active controller.
    pub(super) vote_split_at: [Option<SimTime>; 2],
    /// When a review last found the ZooKeeper ensemble without a leader.
    pub(super) ensemble_down_at: Option<SimTime>,
    /// When each partition of `__consumer_offsets` last rejected a batch as too large.
    pub(super) oversized_at: OrdMap<TopicPartition, SimTime>,
    /// What dropped or delayed a message on each connection.
    pub(super) connections: OrdMap<ConnId, Causes>,
    /// Each partition's current roles, to compare with its next change.
    pub(super) partitions: OrdMap<TopicPartition, Arc<Roles>>,
    /// When a command last gave each partition a different leader.
    pub(super) moved_at: OrdMap<TopicPartition, SimTime>,
    /// When a reassignment last added or removed one of each partition's replicas.
    reassigned_at: OrdMap<TopicPartition, SimTime>,
    /// Each partition's last few leaders, oldest first, with when and why they were replaced.
    former_leaders: OrdMap<TopicPartition, Vec<(i32, SimTime, Causes)>>,
    /// For a leader and a follower, the number of partitions in which that follower is out of sync.
    out_of_sync: OrdMap<(i32, i32), usize>,
}

impl Origins {
    pub(super) fn get(&self, origin: &Origin) -> Causes {
        self.causes.get(origin).cloned().unwrap_or_default()
    }

    pub(super) fn set(&mut self, origin: Origin, causes: Causes) {
        if self.causes.get(&origin) != Some(&causes) {
            self.causes.insert(origin, causes);
        }
    }

    pub(super) fn take(&mut self, origin: &Origin) -> Option<Causes> {
        self.causes.remove(origin)
    }

    /// Returns the causes of the first of these that has any.
    pub(super) fn first_of(&self, origins: impl IntoIterator<Item = Origin>) -> Causes {
        origins.into_iter().map(|origin| self.get(&origin)).find(|causes| !causes.is_empty()).unwrap_or_default()
    }

    /// Returns what last changed the ACLs of a topic or a group.
    pub(super) fn acl(&self, resource: &Arc<str>) -> Causes {
        self.first_of([Origin::Acl(Some(resource.clone())), Origin::Acl(None)])
    }

    /// Returns what last changed a config for a topic, or else the cluster's default for it.
    pub(super) fn config(&self, topic: &Arc<str>, name: &str, default: &str) -> Causes {
        self.first_of([Origin::Config(name.into(), Some(topic.clone())), Origin::Config(default.into(), None)])
    }

    /// Returns what has made the brokers reject a topic's records with an error that producers don't retry.
    pub(super) fn rejection(&self, topic: &Arc<str>, error: ErrorCode) -> Causes {
        match error {
            ErrorCode::TOPIC_AUTHORIZATION_FAILED => self.acl(topic),
            ErrorCode::MESSAGE_TOO_LARGE => self.config(topic, "max.message.bytes", "message.max.bytes"),
            ErrorCode::INVALID_RECORD => self.config(topic, "cleanup.policy", "log.cleanup.policy"),
            _ => Causes::default(),
        }
    }

    /// Returns what set the quota that applies to a client ID.
    pub(super) fn quota(&self, client_id: &str) -> Causes {
        self.first_of([Origin::Quota(Some(client_id.into())), Origin::Quota(None)])
    }

    /// Returns the broker that led a partition at some time, if it has been replaced since.
    pub(super) fn former_leader(&self, tp: &TopicPartition, at: SimTime) -> Option<i32> {
        self.first_replaced_after(tp, at).map(|(id, ..)| *id)
    }

    /// Returns what replaced the broker that led a partition at some time.
    pub(super) fn why_replaced(&self, tp: &TopicPartition, at: SimTime) -> Causes {
        self.first_replaced_after(tp, at).map(|(.., causes)| causes.clone()).unwrap_or_default()
    }

    fn first_replaced_after(&self, tp: &TopicPartition, at: SimTime) -> Option<&(i32, SimTime, Causes)> {
        self.former_leaders.get(tp)?.iter().find(|(_, until, _)| at < *until)
    }

    /// Returns a partition's reassignment, if it has added or removed a replica since some time.
    pub(super) fn reassignment_since(&self, tp: &TopicPartition, since: SimTime) -> Causes {
        let is_recent = self.reassigned_at.get(tp).is_some_and(|at| *at >= since);
        if is_recent { self.get(&Origin::Reassignment(tp.clone())) } else { Causes::default() }
    }

    /// Returns whether a partition is being reassigned.
    pub(super) fn is_moving(&self, tp: &TopicPartition) -> bool {
        self.partitions.get(tp).is_some_and(|roles| roles.is_moving)
    }

    /// Returns whether a follower is out of sync in any of a leader's partitions. They all share its fetch requests.
    pub(super) fn is_catching_up(&self, leader: i32, follower: i32) -> bool {
        self.out_of_sync.get(&(leader, follower)).is_some_and(|count| *count > 0)
    }

    /// If something has held up a broker's shutdown for a long time, it shares the blame for the stalls that start
    /// when the shutdown takes effect.
    pub(super) fn blame_held_up_shutdowns(&mut self, world: &World) {
        for (host, _) in world.brokers() {
            let Some(holdup) = Inquiry::new(world, self).unfinished_shutdown(host) else { continue };
            if holdup.causes.iter().all(|action| world.now().since(action.at) > MAX_BRIEF_WAIT) {
                self.set(Origin::LateShutdown(host), holdup.causes);
            }
        }
    }

    /// Replaces or removes a partition's roles, and returns the old ones.
    fn set_roles(&mut self, tp: &TopicPartition, roles: Option<Arc<Roles>>) -> Option<Arc<Roles>> {
        let pairs = |roles: &Roles| Vec::from_iter(roles.out_of_sync().filter_map(|id| Some((roles.leader?, id))));
        for pair in roles.as_deref().map(pairs).unwrap_or_default() {
            *self.out_of_sync.entry(pair).or_default() += 1;
        }

        let old = match roles {
            Some(roles) => self.partitions.insert(tp.clone(), roles),
            None => self.partitions.remove(tp),
        };
        for pair in old.as_deref().map(pairs).unwrap_or_default() {
            *self.out_of_sync.entry(pair).or_default() -= 1;
        }
        old
    }

    pub(super) fn forget_topic(&mut self, topic: &str) {
        for tp in Vec::from_iter(self.partitions.keys().filter(|tp| &*tp.topic == topic).cloned()) {
            self.set_roles(&tp, None);
            self.moved_at.remove(&tp);
            self.reassigned_at.remove(&tp);
            self.former_leaders.remove(&tp);
        }
    }
}

impl World {
    /// Remembers the command that is being applied, in case it has to be blamed.
    pub(in crate::sim) fn begin_action(&mut self, event: EventId, line: Arc<str>) {
        self.episodes.action =
            Some(Arc::new(Action { event, at: self.now(), line, is_command: true, host: None, why_harmless: None }));
    }

    /// Blames the command that is being applied for a change.
    pub(in crate::sim) fn blame(&mut self, origin: Origin) {
        if let Origin::Process(host) | Origin::Membership(host) | Origin::Application(host) | Origin::Workload(host) =
            origin
            && let Some(action) = self.episodes.action.as_mut().filter(|action| action.host.is_none())
        {
            Arc::make_mut(action).host = Some(host);
        }

        let now = self.now();
        self.keep_action();
        self.blame_if_it_stalls(origin);
        self.episodes.request_review(now);
    }

    /// Like [`Self::blame`], for a routine command that only gets an episode if a client has to wait for it.
    pub(in crate::sim) fn blame_if_it_stalls(&mut self, origin: Origin) {
        if let Some(action) = self.episodes.action.clone() {
            self.episodes.origins.set(origin, Causes::of(action));
        }
    }

    /// Gives the command that is being applied an episode, even if its effect comes later or never.
    pub(in crate::sim) fn keep_action(&mut self) {
        if let Some(action) = &self.episodes.action {
            self.episodes.history.add_action(action);
        }
    }

    /// Records a fault that is about to be injected.
    pub(in crate::sim) fn blame_fault(&mut self, fault: &Fault) {
        // A repair can let a shutdown finish before the next review.
        if matches!(fault, Fault::Start(_) | Fault::Restart(_) | Fault::StartAll | Fault::Resume(_) | Fault::Heal(_)) {
            let mut origins = std::mem::take(&mut self.episodes.origins);
            origins.blame_held_up_shutdowns(self);
            self.episodes.origins = origins;
        }

        match *fault {
            Fault::Crash(host) | Fault::PowerLoss(host) | Fault::Stop(host) | Fault::Pause(host) => {
                let reason =
                    Inquiry::new(self, &self.episodes.origins).why_harmless(host, matches!(fault, Fault::Stop(_)));
                if let Some(action) = self.episodes.action.as_mut().filter(|action| action.host.is_none()) {
                    Arc::make_mut(action).why_harmless = reason.map(Arc::from);
                }
                self.blame(Origin::Process(host));
                if matches!(fault, Fault::Crash(_) | Fault::PowerLoss(_)) {
                    self.blame_if_it_stalls(Origin::Crash(host));
                }
                if matches!(fault, Fault::PowerLoss(_)) {
                    self.blame_if_it_stalls(Origin::PowerLoss(host));
                }
            }
            Fault::Restart(host) if self.is_running(host) => self.blame(Origin::Process(host)),
            Fault::Cut { from, to, one_way } => {
                self.blame(Origin::Cut(from, to));
                if !one_way {
                    self.blame(Origin::Cut(to, from));
                }
            }
            Fault::SlowLink { from, to, .. } | Fault::LimitLink { from, to, .. } => {
                self.blame(Origin::SlowLink(from.min(to), from.max(to)));
            }
            Fault::SlowDisk(host, 2..) => self.blame(Origin::SlowDisk(host)),
            Fault::SlowCpu(host, 2..) => self.blame(Origin::SlowCpu(host)),
            Fault::Disk(host, ..) if !self.has_failed_disk(host) => self.blame(Origin::BrokenDisk(host)),
            Fault::Delay(message, _) | Fault::Drop(message) => {
                self.keep_action();
                if let Some(((conn, _), action)) = self.find_in_flight(message).zip(self.episodes.action.clone()) {
                    self.blame_connection(conn, action);
                }
            }

            Fault::Reset(a, b) => self.blame(Origin::reset(a, b)),

            // This leaves nothing behind that a client could wait for, but it still gets an episode.
            Fault::Skew(..) => self.keep_action(),

            Fault::Resume(_) | Fault::Heal(_) => self.remember_silence(),
            Fault::Start(_)
            | Fault::Restart(_)
            | Fault::StartAll
            | Fault::SlowDisk(..)
            | Fault::SlowCpu(..)
            | Fault::Disk(..) => {}
        }

        let now = self.now();
        self.episodes.request_review(now);
    }

    /// Healing a link doesn't speed up the messages that are already on it.
    pub(in crate::sim) fn remember_slow_link(&mut self, from: HostId, to: HostId, latency: SimDuration) {
        let until = self.now() + latency;
        self.episodes.origins.slow_until.insert((from, to), until);
    }

    pub(super) fn has_failed_disk(&self, host: HostId) -> bool {
        let disk = &self.host(host).disk;
        (0..disk.dirs().len()).any(|dir| disk.is_offline(dir))
    }

    /// A repair can come too late for a broker's session, so this saves the causes of its missed heartbeats first.
    fn remember_silence(&mut self) {
        let inquiry = Inquiry::new(self, &self.episodes.origins);

        // A frozen controller finds every session expired when it resumes.
        let unheard =
            |host| inquiry.silence(host).or_else(|| Some(inquiry.controller(self.cluster_of(host)).err()?.causes));
        let silent = Vec::from_iter(self.brokers().filter_map(|(host, _)| Some((host, unheard(host)?))));
        for (host, causes) in silent {
            self.episodes.origins.set(Origin::Silence(host), causes);
        }
    }

    /// Blames whatever kept a broker's heartbeats from the controller, which has just expired its session.
    pub(in crate::sim) fn blame_expired_session(&mut self, broker: i32, session: Countdown) {
        let Some(host) = self.host_of_node(broker) else { return };
        let causes = Inquiry::new(self, &self.episodes.origins).missed_heartbeats(host);
        self.episodes.origins.set(Origin::Fencing(host), causes);
        self.episodes.decisions.expired_sessions.insert(host, (session, self.now()));
    }

    /// Blames whatever kept a follower from catching up with the leader, which has just asked to remove it from the ISR.
    pub(in crate::sim) fn blame_lagging_follower(
        &mut self,
        leader: HostId,
        tp: &TopicPartition,
        follower: i32,
        timer: Countdown,
    ) {
        let Some(host) = self.host_of_node(follower) else { return };
        let causes = Inquiry::new(self, &self.episodes.origins).replica_trouble(host, Some(leader), tp);
        if !causes.is_empty() {
            self.episodes.origins.set(Origin::Isr(tp.clone(), follower), causes);
        }
        self.episodes.decisions.lagging_followers.insert((tp.clone(), follower), (timer, self.now()));
    }

    /// Blames the command that is starting a consumer for its group's rebalance. If the group has no consumers left,
    /// the command is a repair.
    pub(in crate::sim) fn blame_new_member(&mut self, host: HostId) {
        let group = self.consumer_on(host).and_then(|consumer| consumer.group()).unwrap_or_default();
        let group = Client::Group(qualified(self.prefix(self.cluster_of(host)), group));
        let flows = self.episodes.clients.get(&group).into_iter().flat_map(|state| state.flows.values());
        let is_repair =
            flows.filter_map(|flow| flow.waits()?.all.last()).any(|(_, last)| last.reason == Reason::NoConsumers);

        if is_repair {
            let now = self.now();
            self.episodes.request_review(now);
        } else {
            self.blame(Origin::Membership(host));
        }
    }

    /// Blames the command that is being applied for whatever a consumer's group processes again.
    pub(in crate::sim) fn blame_rewind(&mut self, host: HostId) {
        if let Some(group) = self.consumer_on(host).and_then(|consumer| consumer.group()) {
            self.blame(Origin::Rewind(qualified(self.prefix(self.cluster_of(host)), group)));
        }
    }

    /// Remembers the command that started a tool, until the tool's requests show what it does.
    pub(in crate::sim) fn defer_action(&mut self, tool: HostId) {
        let mut tools = std::mem::take(&mut self.episodes.tools);
        tools.retain(|tool, _| self.is_running(*tool));
        tools.extend(self.episodes.action.clone().map(|action| (tool, action)));
        self.episodes.tools = tools;
    }

    /// Blames the command that armed a request fault, which has just hit one of `client`'s requests.
    pub(in crate::sim) fn blame_request_fault(&mut self, command: EventId, client: HostId, conn: ConnId) {
        let Some(action) = self.episodes.history.action(command) else { return };
        let now = self.now();
        let broker = self.connections.get(conn).and_then(|connection| connection.server);
        self.episodes.origins.set(Origin::Requests(client), Causes::of(action.clone()));
        self.episodes.origins.request_faults.insert(client, (now, broker));
        self.blame_connection(conn, action);
        self.episodes.request_review(now);
    }

    fn blame_connection(&mut self, conn: ConnId, action: Arc<Action>) {
        let blamed = &mut self.episodes.origins.connections;
        blamed.retain(|conn, _| self.connections.get(*conn).is_some());
        blamed.insert(conn, Causes::of(action));
    }

    /// Blames a tool's command for what its request is about to change.
    pub(in crate::sim) fn blame_tool(&mut self, tool: HostId, message: &Message) {
        let (Some(action), Message::Request(request)) = (self.episodes.tools.get(&tool).cloned(), message) else {
            return;
        };
        let topic = |name: &str| qualified(self.prefix(self.cluster_of(tool)), name);
        let partition = |name: &str, index: i32| TopicPartition::new(topic(name), index);
        let acl = |name: Option<&str>, pattern_type: i8| {
            Origin::Acl(name.filter(|name| *name != "*" && pattern_type == LITERAL_PATTERN).map(topic))
        };

        let origins: Vec<Origin> = match &request.body {
            RequestKind::CreateTopics(body) => body.topics.iter().map(|it| Origin::Topic(topic(&it.name))).collect(),
            RequestKind::DeleteTopics(body) => {
                let names = body.topic_names.iter().chain(body.topics.iter().filter_map(|it| it.name.as_ref()));
                names.flat_map(|name| [Origin::Topic(topic(name)), Origin::Deletion(topic(name))]).collect()
            }
            RequestKind::CreatePartitions(body) => {
                body.topics.iter().map(|it| Origin::PartitionCount(topic(&it.name))).collect()
            }
            RequestKind::OffsetCommit(body) if self.consumer_on(tool).is_none() => {
                vec![Origin::Rewind(topic(&body.group_id))]
            }
            RequestKind::DeleteRecords(body) => {
                body.topics.iter().map(|it| Origin::Deletion(topic(&it.name))).collect()
            }
            RequestKind::CreateAcls(body) => {
                body.creations.iter().map(|it| acl(Some(&it.resource_name), it.resource_pattern_type)).collect()
            }
            RequestKind::DeleteAcls(body) => {
                body.filters.iter().map(|it| acl(it.resource_name_filter.as_deref(), it.pattern_type_filter)).collect()
            }
            RequestKind::AlterClientQuotas(body) => {
                let entries = body.entries.iter().filter(|entry| entry.ops.iter().any(|op| !op.remove));
                let clients = entries.map(|entry| entry.entity.iter().find(|it| &*it.entity_type == "client-id"));
                clients
                    .map(|client| Origin::Quota(client.and_then(|it| it.entity_name.as_deref().map(Arc::from))))
                    .collect()
            }
            RequestKind::IncrementalAlterConfigs(body) => {
                let is_topic = |kind| ResourceType::from_value(kind) == Some(ResourceType::Topic);
                let changes = body.resources.iter().flat_map(|resource| {
                    let topic = is_topic(resource.resource_type).then(|| topic(&resource.resource_name));
                    resource
                        .configs
                        .iter()
                        .map(move |config| Origin::Config(config.name.as_str().into(), topic.clone()))
                });
                changes.collect()
            }
            RequestKind::AlterPartitionReassignments(body) => {
                let partitions = body.topics.iter().flat_map(|it| it.partitions.iter().map(move |part| (it, part)));
                partitions.map(|(it, part)| Origin::Reassignment(partition(&it.name, part.partition_index))).collect()
            }
            RequestKind::ElectLeaders(body) => match &body.topic_partitions {
                Some(topics) => {
                    let named = topics.iter().flat_map(|it| it.partitions.iter().map(|n| partition(&it.topic, *n)));
                    named.map(Origin::Election).collect()
                }
                None => self.all_partitions().into_iter().map(Origin::Election).collect(),
            },
            _ => Vec::new(),
        };

        let now = self.now();
        for origin in origins {
            let is_min_isr = matches!(&origin, Origin::Config(name, _) if &**name == MIN_ISR);

            // If the tool has to retry, its first request may already have changed the value.
            let is_retry = self.episodes.origins.get(&origin) == Causes::of(action.clone());
            if is_min_isr
                && !is_retry
                && let Origin::Config(_, topic) = &origin
            {
                let firsts = self.all_partitions().into_iter().filter(|tp| tp.partition == 0);
                let changed = firsts.filter(|tp| topic.as_ref().is_none_or(|topic| *topic == tp.topic));
                let values =
                    changed.filter_map(|tp| Some((tp.topic.clone(), self.partition(&tp)?.min_insync_replicas)));
                let values = Vec::from_iter(values);
                self.episodes.origins.earlier_min_isr.extend(values);
            }

            // These are routine, so they only get an episode if they affect a client.
            if is_min_isr
                || !matches!(origin, Origin::Topic(_) | Origin::Acl(_) | Origin::Deletion(_) | Origin::Config(..))
            {
                self.episodes.history.add_action(&action);
            }
            self.episodes.origins.set(origin, Causes::of(action.clone()));
            self.episodes.request_review(now);
        }
    }

    /// Returns whether an event reports an election that an operator asked for.
    pub(super) fn is_requested_election(&self, event: EventId) -> bool {
        let trigger = election_reason(self, event).map(|reason| reason.trigger);
        matches!(trigger, Some(ElectionTrigger::PreferredRequest | ElectionTrigger::UncleanRequest))
    }

    /// Passes the blame on from a broker to the partition that it no longer leads, or whose ISR it has left.
    pub(super) fn blame_partition_change(&mut self, event: EventId, tp: &TopicPartition, roles: Roles) {
        let is_requested = self.is_requested_election(event);
        let roles = Arc::new(roles);
        let Some(old) = self.episodes.origins.set_roles(tp, Some(roles.clone())) else { return };
        if old.replicas() != roles.replicas() {
            let now = self.now();
            self.episodes.origins.reassigned_at.insert(tp.clone(), now);
        }

        let (old_leader, old_isr, leader, isr) = (old.leader, old.isr(), roles.leader, roles.isr());
        let inquiry = Inquiry::new(self, &self.episodes.origins);
        let old_host = old_leader.and_then(|id| self.host_of_node(id));

        let (mut changes, mut unreplicated) = (Vec::new(), None);
        if let Some(host) = old_host.filter(|_| old_leader != leader) {
            // If two brokers are fenced together, one can be elected just before it's fenced. It never gets to lead.
            let elected_at = self.episodes.origins.moved_at.get(tp);
            let has_led = self.is_working(host) || elected_at.is_none_or(|at| self.now().since(*at) > RECOVERY_TIME);
            if has_led {
                changes.push((Origin::Leader(tp.clone()), inquiry.replica_trouble(host, None, tp)));
            }

            let followers = old.replicas().iter().filter_map(|id| self.host_of_node(*id)).filter(|it| *it != host);
            let cut_off = followers.map(|follower| inquiry.replica_trouble(follower, Some(host), tp));
            unreplicated = Some(cut_off.collect());
        }
        if old_leader != leader && (is_requested || old.is_moving || roles.is_moving) {
            // An election that ends an outage shares the blame with whatever started it.
            let outage = old_leader.is_none().then(|| Origin::Leader(tp.clone()));
            let election = is_requested.then(|| Origin::Election(tp.clone()));

            // A reassignment also decides which replica a later election prefers.
            let origins = [outage, election, Some(Origin::Reassignment(tp.clone()))].into_iter().flatten();
            let holdup = old.is_moving.then(|| inquiry.late_reassignment(tp, roles.replicas()));
            let causes = origins.map(|origin| inquiry.origin(origin)).chain(holdup).collect();
            changes.insert(0, (Origin::Leader(tp.clone()), causes));
        }
        for id in roles.replicas().iter().filter(|id| !old.replicas().contains(id)) {
            changes.push((Origin::Replica(tp.clone(), *id), inquiry.origin(Origin::Reassignment(tp.clone()))));
        }
        for id in old_isr.iter().filter(|id| !isr.contains(id)) {
            let trouble = self.host_of_node(*id).map(|host| inquiry.replica_trouble(host, old_host, tp));
            changes.push((Origin::Isr(tp.clone(), *id), trouble.unwrap_or_default()));
        }
        if old.registration.leader_epoch != roles.registration.leader_epoch {
            changes.push((Origin::Epoch(tp.clone()), changes.iter().map(|(_, causes)| causes.clone()).collect()));
        }

        // A change with no cause only undoes an earlier failover, so that failover keeps the blame.
        for (origin, causes) in changes.into_iter().filter(|(_, causes)| !causes.is_empty()) {
            if let Origin::Leader(_) = origin {
                let now = self.now();
                self.episodes.origins.moved_at.insert(tp.clone(), now);
            }
            self.episodes.origins.set(origin, causes);
        }
        if let Some((id, causes)) = old_leader.zip(unreplicated) {
            let (now, move_causes) = (self.now(), self.episodes.origins.get(&Origin::Leader(tp.clone())));
            let former = self.episodes.origins.former_leaders.entry(tp.clone()).or_default();
            former.drain(..former.len().saturating_sub(MAX_FORMER_LEADERS - 1));
            former.push((id, now, move_causes));
            self.episodes.origins.set(Origin::Unreplicated(tp.clone()), causes);
        }
    }
}
