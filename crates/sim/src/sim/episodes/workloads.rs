//! The causes that aren't commands: a process that exits after an error, and a consumer that takes too long to poll.

use super::MAX_BRIEF_WAIT;
use super::inquiry::Inquiry;
use super::origins::{Action, Causes, Origin};
use super::wording::capitalized_name;
use crate::base::{EventId, HostId, SimTime, TopicPartition};
use crate::client::{WaitingReads, last_exception};
use crate::machine::qualified;
use crate::sim::World;
use crate::sim::host::Node;
use crate::wire::ErrorCode;
use std::cmp::Ordering;
use std::sync::Arc;

/// Added to a consumer's error, because the coordinator only responds with `UNKNOWN_SERVER_ERROR`.
const OVERSIZED_GROUP: &str = ". The coordinator couldn't write the group's metadata to `__consumer_offsets`, \
                               because the batch was larger than `max.message.bytes`";

impl World {
    /// Records a command that changes a consumer's processing time.
    pub(in crate::sim) fn blame_processing_time(&mut self, host: HostId, change: Ordering) {
        // A value that is replaced at once never applies to a record.
        let is_replacement = self.episodes.origins.get(&Origin::Workload(host)).iter().any(|it| it.at == self.now());
        match change {
            Ordering::Equal => {}
            Ordering::Less if !is_replacement => self.blame_if_it_stalls(Origin::Speedup(host)),
            Ordering::Less | Ordering::Greater => {
                self.episodes.origins.take(&Origin::Speedup(host));
                self.blame(Origin::Workload(host));
            }
        }
    }

    /// Blames a consumer's workload for its poll timeout, unless a command has kept it from polling.
    pub(super) fn blame_poll_timeout(&mut self, host: HostId, event: EventId) {
        let origins = &self.episodes.origins;
        let faults = [Origin::Process(host), Origin::SlowCpu(host), Origin::Application(host)];
        if faults.iter().any(|fault| origins.get(fault).overlaps(&origins.get(&Origin::Membership(host)))) {
            return;
        }

        // A command may have made its records take this long, and a later one may have set a time that's still too long.
        let mut earlier = origins.get(&Origin::Workload(host));
        let speedup = origins.get(&Origin::Speedup(host));
        let interval = self.consumer_on(host).map(|it| it.config().max_poll_interval).unwrap_or_default();
        if speedup.iter().any(|action| action.at + interval <= self.now()) {
            earlier.add(&speedup);
        }

        let text = "took longer than `max.poll.interval.ms` to process one poll's records, so it left the group and \
                    could no longer commit them";
        let causes = Causes::from_iter([earlier, self.own_action(Origin::Workload(host), host, event, text)]);
        self.episodes.origins.set(Origin::Workload(host), causes.clone());
        self.episodes.origins.set(Origin::Membership(host), causes);
    }

    /// Records that a group coordinator's write was too large, to explain any consumer that fails as a result.
    pub(in crate::sim) fn note_oversized_write(&mut self, tp: TopicPartition) {
        let now = self.now();
        self.episodes.origins.oversized_at.insert(tp, now);
    }

    /// Blames a process's error if the process is exiting because of it. It has been running since `start`.
    pub(super) fn blame_own_exit(&mut self, event: EventId, host: HostId, start: SimTime) {
        let Some((at, error)) = self.episodes.errors.get(&host).cloned() else { return };
        let (origin, has_failed) = match &self.host(host).node {
            Node::Server(server) if self.has_failed_disk(host) => (Origin::BrokenDisk(host), server.has_halted()),
            Node::Server(server) => (Origin::Process(host), server.has_halted()),
            Node::Consumer(consumer) => {
                // A crash happens in the same step as its error. An earlier error only counts if the consumer failed.
                let is_fatal = at == self.now() || at >= start && WaitingReads(consumer).has_failed();
                let stops = self.episodes.origins.get(&Origin::Process(host));
                let was_stopped = stops.iter().any(|action| action.is_command && action.at >= start);
                (Origin::Process(host), is_fatal && !was_stopped)
            }
            _ => return,
        };
        if !has_failed {
            self.episodes.errors.remove(&host);
            return;
        }

        // A server's error comes from whatever broke its disk, or else stopped its process or kept it from registering.
        // A consumer's comes from an ACL, from a size limit, or from whatever has kept it from its coordinator.
        let limit = Inquiry::new(self, &self.episodes.origins).size_limit(host);
        let earlier = match self.server_on(host) {
            Some(_) if self.has_failed_disk(host) => self.episodes.origins.get(&origin),
            Some(_) => {
                let mut causes = self.episodes.origins.get(&origin);
                causes.add(&Inquiry::new(self, &self.episodes.origins).why_unregistered(host, start));
                causes
            }
            None => {
                let membership = self.episodes.origins.get(&Origin::Membership(host));
                let others = membership.iter().filter(|action| action.host.is_some_and(|it| it != host));
                let denial = Inquiry::new(self, &self.episodes.origins).denial(host);

                // It also takes whatever has made the group outgrow that limit.
                let group = self.episodes.readers.get(&host).and_then(|group| self.episodes.clients.get(group));
                let growth = group.filter(|_| limit.is_some()).map(|group| group.rebalance_causes.clone());
                others.cloned().map(Causes::of).chain([denial]).chain(limit.clone()).chain(growth).collect()
            }
        };

        let mut error = error.trim_end_matches('.').to_owned();
        if limit.is_some() {
            error += OVERSIZED_GROUP;
            self.episodes.errors.insert(host, (at, error.as_str().into()));
        }
        let text = format!("exited after an error: {error}");
        let own = self.own_action(origin.clone(), host, event, &text);
        self.episodes.origins.set(origin, Causes::from_iter([earlier, own]));
    }

    /// Records what a process did as the origin of something. If it does the same again, that's still one cause.
    fn own_action(&mut self, origin: Origin, host: HostId, event: EventId, predicate: &str) -> Causes {
        let line: Arc<str> = format!("{} {predicate}.", capitalized_name(self, host)).into();
        let known = self.episodes.origins.get(&origin).iter().find(|action| action.line == line).cloned();

        let action = known.unwrap_or_else(|| {
            Arc::new(Action { event, at: self.now(), line, is_command: false, host: None, why_harmless: None })
        });
        self.episodes.origins.set(origin, Causes::of(action.clone()));
        Causes::of(action)
    }
}

impl Inquiry<'_> {
    /// Returns what kept a broker that started at this time from registering, unless its old session would have anyway.
    fn why_unregistered(&self, host: HostId, start: SimTime) -> Causes {
        let crash = self.origin(Origin::Crash(host)).among(&self.origin(Origin::Process(host)));
        let is_too_soon =
            crash.latest().zip(self.session_timeout(host)).is_some_and(|(at, timeout)| start < at + timeout);
        self.fencing(host).filter(|_| !is_too_soon).map(|obstacle| obstacle.causes).unwrap_or_default()
    }

    /// Returns what set the size limit, if a consumer has just failed because its group was too large to store.
    fn size_limit(&self, host: HostId) -> Option<Causes> {
        let consumer = self.world.host(host).node.consumer()?;
        last_exception(consumer)
            .filter(|it| it.error().is_none_or(|error| error == ErrorCode::UNKNOWN_SERVER_ERROR))?;

        let tp = self.offsets_partition(&self.group_of(host, consumer)?)?;
        let is_recent = self.now.since(*self.origins.oversized_at.get(&tp)?) <= MAX_BRIEF_WAIT;
        is_recent.then(|| self.origins.rejection(&tp.topic, ErrorCode::MESSAGE_TOO_LARGE))
    }

    /// Returns the ACL change that a consumer's last exception was about, if it was about one.
    fn denial(&self, host: HostId) -> Causes {
        let Some(consumer) = self.world.host(host).node.consumer() else { return Causes::default() };
        let prefix = self.world.prefix(self.world.cluster_of(host));
        match last_exception(consumer).and_then(|exception| exception.error()) {
            Some(ErrorCode::GROUP_AUTHORIZATION_FAILED) => {
                self.origins.acl(&qualified(prefix, consumer.group().unwrap_or_default()))
            }
            Some(ErrorCode::TOPIC_AUTHORIZATION_FAILED) => {
                self.topics_of(host, consumer).iter().map(|topic| self.origins.acl(topic)).collect()
            }
            _ => Causes::default(),
        }
    }
}
