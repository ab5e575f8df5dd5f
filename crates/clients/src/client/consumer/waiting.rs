//! What a consumer is waiting for.

use super::classic_member::ClassicMember;
use super::coordinator::COORDINATOR_BASE;
use super::failures::OnFailure;
use super::joining::JoinState;
use super::membership::{Membership, Protocol};
use super::subscription::FetchState;
use super::{Consumer, ConsumerRequestContext, Reads};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::client::waits::{Activity, Addresses, BrokerWait, ClientWait};

/// A view of a consumer's waits.
#[derive(Clone, Copy, Debug)]
pub struct WaitingReads<'a>(pub &'a Consumer);

impl<'a> WaitingReads<'a> {
    /// Returns what it needs to read a partition, or `None` if the partition isn't assigned to it.
    pub fn partition(self, tp: &TopicPartition, now: SimTime) -> Option<ClientWait> {
        let consumer = self.0;
        let position = consumer.subscription.get(tp)?;

        let has_records = || consumer.application.unfinished().any(|it| it.partition == *tp);
        match self.activity(now) {
            Some(Activity::Processing { .. }) if has_records() && !self.is_stuck() => return Some(ClientWait::Nothing),
            Some(activity) => return Some(ClientWait::Application(activity)),
            None => {}
        }

        let known_leader = || consumer.net.metadata().leader(&tp.topic, tp.partition);
        let leader = |leader: Option<(i32, i32)>| match leader {
            Some((broker, _)) => ClientWait::Leader(consumer.net.broker_wait(broker)),
            None => ClientWait::Metadata,
        };
        Some(match position.state {
            _ if position.paused => ClientWait::Application(Activity::Paused),
            _ if position.has_failed => ClientWait::Application(Activity::Failed),
            _ if position.pending_revocation => ClientWait::Rebalance,
            _ if consumer.is_share() => leader(known_leader()),
            _ if consumer.commits.is_sync_in_progress() || consumer.is_waiting_for_coordinator() => {
                ClientWait::Coordinator
            }
            FetchState::Initializing if consumer.membership.is_some() => ClientWait::Coordinator,
            FetchState::Initializing | FetchState::AwaitReset(_) => leader(known_leader()),
            FetchState::Fetching if !position.buffered.is_empty() => ClientWait::Nothing,
            FetchState::Fetching if let Some((follower, _)) = position.read_replica => {
                ClientWait::Follower(consumer.net.broker_wait(follower))
            }
            // Even if the leader has changed again, the consumer waits for the old leader's response before asking again.
            FetchState::AwaitValidation
                if position.is_request_in_flight
                    && let Some(wait) = self.validator(tp) =>
            {
                ClientWait::Leader(wait)
            }
            FetchState::AwaitValidation | FetchState::Fetching => leader(position.leader),
        })
    }

    /// Returns the broker that the consumer has asked to validate its position in a partition.
    fn validator(self, tp: &TopicPartition) -> Option<BrokerWait> {
        self.0.net.lookup_source(
            |context| matches!(context, ConsumerRequestContext::Validation { positions } if positions.contains_key(tp)),
        )
    }

    /// Returns whether it has to check its position in a partition, which `poll` only does once it's in its group.
    pub fn must_join_to_read(self, tp: &TopicPartition) -> bool {
        let consumer = self.0;
        let is_outside = |member: &ClassicMember| {
            member.is_rebalancing() || member.rejoin_needed || consumer.is_waiting_for_coordinator()
        };
        consumer.subscription.has_auto_assigned_partitions()
            && consumer.membership.as_ref().and_then(Membership::classic).is_some_and(is_outside)
            && self.is_validating(tp)
    }

    /// Returns whether it has to check its position against a partition's new leader epoch before it can fetch.
    pub fn is_validating(self, tp: &TopicPartition) -> bool {
        self.0.subscription.get(tp).is_some_and(|it| matches!(it.state, FetchState::AwaitValidation))
    }

    /// Returns whether it has heard of a rebalance. A classic member only acts on that in its next poll.
    pub fn knows_of_rebalance(self) -> bool {
        let classic = self.0.membership.as_ref().and_then(Membership::classic);
        self.0.is_rebalancing() || classic.is_some_and(|member| member.rejoin_needed)
    }

    /// Returns whether it leads a classic group, and is waiting for metadata to compute the assignment.
    pub fn is_about_to_assign(self) -> bool {
        let member = self.0.membership.as_ref().and_then(Membership::classic);
        member.is_some_and(|member| matches!(member.join, JoinState::Leading(..)))
    }

    /// Returns what keeps the application from polling.
    pub fn activity(self, now: SimTime) -> Option<Activity> {
        let application = &self.0.application;
        if application.listener_until > now {
            return Some(Activity::Listener { until: application.listener_until });
        }
        match application.done_at(self.0.config.application.work) {
            Some(_) if self.failing_record().is_some() => Some(Activity::Retrying),
            Some(until) if application.is_on_record() => Some(Activity::Processing { until }),
            Some(until) => Some(Activity::OtherWork { until }),
            None => self.0.is_closing().then_some(Activity::Closing),
        }
    }

    /// Returns whether a member's current record alone takes longer than `max.poll.interval.ms`, so that it can't be
    /// committed.
    pub fn is_stuck(self) -> bool {
        let (application, config) = (&self.0.application, &self.0.config);
        let is_subscribed =
            self.0.membership.is_some() && !matches!(self.0.reads(), Reads::All(_) | Reads::Partitions(_));
        is_subscribed
            && !self.0.is_share()
            && application.is_on_record()
            && application.record_time > config.max_poll_interval
    }

    /// Returns whether it has been told to shut down, and will close once it has finished its records.
    pub fn is_finishing(self) -> bool {
        self.0.application.is_shutting_down()
    }

    /// Returns the number of polled records that the application hasn't finished.
    pub fn unfinished(self) -> usize {
        self.0.application.backlog()
    }

    /// Returns the partition and the offset of a record that the application can't get past.
    pub fn failing_record(self) -> Option<(&'a TopicPartition, i64)> {
        let record = self.0.application.unfinished().next()?;
        let is_stuck = self.0.fails_on(record) && self.0.config.application.on_failure == OnFailure::Retry;
        is_stuck.then_some((&record.partition, record.offset))
    }

    /// Returns whether the application is committing the records that it has spent time on, outside of a rebalance.
    pub fn is_committing(self) -> bool {
        let has_work = self.0.config.application.work > SimDuration::ZERO;
        has_work && self.0.commits.is_sync_in_progress() && !self.0.is_rebalancing()
    }

    /// Returns whether the application is closing it, or has closed it, because of an exception.
    pub fn has_failed(self) -> bool {
        self.0.has_failed
    }

    /// Returns the broker that it takes for the group's coordinator.
    pub fn coordinator(self) -> Option<BrokerWait> {
        let node = self.0.last_known_coordinator()?;
        Some(BrokerWait { broker: COORDINATOR_BASE - node, ..self.0.net.broker_wait(node) })
    }

    /// Returns its connection to each broker, apart from the separate one to its coordinator.
    pub fn connections(self) -> impl Iterator<Item = BrokerWait> + 'a {
        self.0.net.broker_waits()
    }

    pub fn addresses(self) -> Addresses<'a> {
        self.0.net.addresses()
    }

    /// Returns the broker that sent its latest metadata.
    pub fn informant(self) -> Option<i32> {
        self.0.net.informant()
    }

    /// Returns a partition's leader, according to its metadata.
    pub fn known_leader(self, tp: &TopicPartition) -> Option<i32> {
        self.0.net.metadata().leader(&tp.topic, tp.partition).map(|(leader, _)| leader)
    }

    /// Returns a partition's leader epoch, according to its metadata.
    pub fn known_epoch(self, tp: &TopicPartition) -> Option<i32> {
        self.0.net.metadata().leader(&tp.topic, tp.partition).map(|(_, epoch)| epoch).filter(|epoch| *epoch >= 0)
    }

    /// Returns the broker that it's asking for metadata.
    pub fn metadata_source(self) -> Option<BrokerWait> {
        self.0.net.metadata_source()
    }

    /// Returns the broker that it's asking for the coordinator.
    pub fn coordinator_source(self) -> Option<BrokerWait> {
        self.0.net.lookup_source(|context| matches!(context, ConsumerRequestContext::FindCoordinator))
    }

    pub fn next_metadata_refresh(self) -> SimTime {
        self.0.net.metadata_due_at()
    }

    /// Returns whether its metadata has this partition.
    pub fn knows(self, tp: &TopicPartition) -> bool {
        self.0.net.metadata().topic(&tp.topic).is_some_and(|topic| topic.partitions.len() as i32 > tp.partition)
    }

    /// Returns whether it would subscribe to one of the user's topics, if its metadata had that topic.
    pub fn matches_pattern(self, topic: &str) -> bool {
        !topic.starts_with("__") && self.0.subscription.matches_pattern(topic)
    }

    /// Returns its member ID, even before it has joined. The ID is empty until it has one.
    pub fn member_id(self) -> &'a str {
        self.0.membership.as_ref().map_or("", |member| member.member_id())
    }

    /// Returns when it leaves the group, unless the application polls first.
    pub fn poll_deadline(self) -> Option<SimTime> {
        Some(self.0.membership.as_ref()?.polled_at + self.0.config.max_poll_interval)
    }

    /// Returns the interval between its heartbeats. Under the newer protocols, that's the coordinator's, once it's known.
    pub fn heartbeat_interval(self) -> SimDuration {
        let interval = self.next_heartbeat().map(|(_, interval)| interval);
        interval.filter(|interval| *interval > SimDuration::ZERO).unwrap_or(self.0.config.heartbeat_interval)
    }

    /// Returns whether it's waiting for the response to a heartbeat.
    pub fn has_heartbeat_in_flight(self) -> bool {
        self.0.membership.as_ref().is_some_and(|membership| match &membership.protocol {
            Protocol::Classic(member) => member.heartbeat.in_flight,
            Protocol::Consumer(member) => member.heartbeat.in_flight,
        })
    }

    /// Returns when its next heartbeat is due, and the interval between heartbeats.
    pub fn next_heartbeat(self) -> Option<(SimTime, SimDuration)> {
        Some(match &self.0.membership.as_ref()?.protocol {
            Protocol::Classic(member) => (member.heartbeat.due, self.0.config.heartbeat_interval),
            Protocol::Consumer(member) => (member.heartbeat.due, member.heartbeat.interval),
        })
    }
}
