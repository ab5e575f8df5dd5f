//! Adds share groups to a random cluster, and checks that they recover.

use super::exemptions::{Exemption, Problem, TopicChanges};
use super::recovery_checks::leader_log;
use super::{chance, pick_random};
use crate::base::{Rng, SimDuration, SortedSet, TopicPartition};
use crate::machine::{Fact, SharePartitionEvent};
use crate::sim::{TraceEvent, TraceKind, World};
use crate::storage::Log;
use std::sync::Arc;

/// The maximum number of hops from one ShareFetch to the next, which waits for the share coordinator's followers.
const HOPS_PER_FETCH: u64 = 10;

/// A topic whose values repeat, so that consumers can fail on one of them.
pub(super) const JOBS_TOPIC: &str = "jobs";

/// Adds one or two share groups on the topics `t0` and [`JOBS_TOPIC`], and their settings, to a setup script.
pub(super) fn add_share_groups(rng: &mut Rng, script: &mut String) {
    let mut settings = format!(
        " --set share.coordinator.state.topic.num.partitions={} --set group.share.min.record.lock.duration.ms=1000",
        1 + rng.below(3)
    );
    for setting in [
        "share.coordinator.snapshot.update.records.per.snapshot=5",
        "share.coordinator.state.topic.prune.interval.ms=10000",
        "errors.deadletterqueue.auto.create.topics.enable=true",
    ] {
        if chance(rng, 50) {
            settings += &format!(" --set {setting}");
        }
    }
    script.insert_str(script.find('\n').expect("the script starts with its cluster"), &settings);
    if chance(rng, 50) {
        *script += "kafka-topics.sh --create --topic dlq.t0 --partitions 2 --replication-factor 1 \
                    --config errors.deadletterqueue.group.enable=true\n";
    }
    // The values are cut off after the counter's first digit, so `q #1` comes in runs.
    *script += "kafka-topics.sh --create --topic jobs --partitions 1\n\
                producer q --topic jobs --rate 5/s --value-size 4 --keys uniform:20 \
                --producer-property delivery.timeout.ms=20000 --producer-property request.timeout.ms=4000\n";
    for group in 0..1 + rng.below(2) {
        let mut configs = format!("share.auto.offset.reset={}", pick_random(rng, &["earliest", "earliest", "latest"]));
        for config in [
            "share.record.lock.duration.ms=3000",
            "share.delivery.count.limit=2",
            "share.partition.max.record.locks=100",
            "share.isolation.level=read_committed",
            "errors.deadletterqueue.topic.name=dlq.t0",
            "errors.deadletterqueue.copy.record.enable=true",
        ] {
            if chance(rng, 50) {
                configs += &format!(",{config}");
            }
        }
        *script +=
            &format!("kafka-configs.sh --alter --entity-type groups --entity-name s{group} --add-config {configs}\n");
        let failure = pick_random(rng, &["", "release", "release", "reject"]);
        for member in 0..1 + rng.below(4) {
            *script += &format!("consumer s{group}m{member} --topic t0,{JOBS_TOPIC} --group s{group} --share");
            *script += pick_random(rng, &["", " --work 2ms", " --work 20ms", " --work 20ms --renew 1s"]);
            *script += pick_random(rng, &["", "", " --commit sync", " --commit async", " --commit each"]);
            *script += pick_random(rng, &["", " --command-property max.poll.records=5"]);
            *script += pick_random(rng, &["", " --command-property share.acquire.mode=record_limit"]);
            if !failure.is_empty() {
                *script += &format!(" --fail-on \"q #1\" --on-failure {failure}");
            }
            script.push('\n');
        }
    }
}

/// Picks an admin's command for a share group.
pub(super) fn random_admin_command(rng: &mut Rng) -> String {
    let command = pick_random(
        rng,
        &[
            "kafka-share-groups.sh --describe --all-groups",
            "kafka-share-groups.sh --reset-offsets --group s0 --topic t0 --to-earliest --execute",
            "kafka-share-groups.sh --delete-offsets --group s0 --topic t0",
            "kafka-share-groups.sh --delete --group s0",
            "kafka-configs.sh --alter --entity-type groups --entity-name s0 --add-config share.delivery.count.limit=3",
            "kafka-configs.sh --alter --entity-type groups --entity-name s0 --add-config share.record.lock.duration.ms=1000",
        ],
    );
    command.to_owned()
}

/// Tracks the share partitions whose state was deleted while their group had members, and hasn't been initialized since.
///
/// Only an empty group's state can be deleted, but a member can join and initialize it before the deletion arrives or is
/// retried (`PersisterStateManager.DeleteStateHandler`). `ShareCoordinatorShard.deleteState` checks no epoch, and the
/// group coordinator still lists the partition as initialized, so Kafka 4.4 never creates the state again.
#[derive(Default)]
pub(super) struct LateDeletions {
    /// Each member's group and name.
    members: SortedSet<(Arc<str>, Arc<str>)>,
    partitions: SortedSet<(Arc<str>, TopicPartition)>,
}

impl LateDeletions {
    pub(super) fn on_event(&mut self, event: &TraceEvent) {
        let TraceKind::Fact(fact) = &event.kind else { return };
        match fact {
            Fact::MemberJoined { group, member, .. } => {
                self.members.insert((group.clone(), member.clone()));
            }
            Fact::MemberRemoved { group, member, .. } => {
                self.members.remove(&(group.clone(), member.clone()));
            }
            Fact::SharePartition { group, partition, event: SharePartitionEvent::Deleted }
                if self.members.iter().any(|it| it.0 == *group) =>
            {
                self.partitions.insert((group.clone(), partition.clone()));
            }
            Fact::SharePartition { group, partition, event: SharePartitionEvent::Initialized { .. } } => {
                self.partitions.remove(&(group.clone(), partition.clone()));
            }
            _ => {}
        }
    }

    fn contains(&self, group: &str, tp: &TopicPartition) -> bool {
        self.partitions.iter().any(|it| &*it.0 == group && it.1 == *tp)
    }
}

/// Reports the partitions that a share group has no member for, or hasn't finished.
///
/// A group can be stuck permanently if a coordinator's topic lost records, was deleted, or got more partitions, which
/// moves keys away from their state. As in Kafka, the group coordinator never initializes a partition twice, and a share
/// coordinator rejects a group whose epoch has started over.
pub(super) fn lag_problems(world: &World, changes: &TopicChanges, late_deletions: &LateDeletions) -> Vec<Problem> {
    let is_damaged = ["__consumer_offsets", "__share_group_state"].into_iter().any(|topic| {
        world.guarantee_state().may_have_lost(topic)
            || changes.deleted.contains(topic)
            || changes.expanded.contains(topic)
    });
    let mut problems: Vec<Problem> = Vec::new();
    for (_, consumer) in world.consumers().filter(|(_, consumer)| consumer.is_share()) {
        let group = consumer.group().unwrap_or_default();
        for tp in world.all_partitions().into_iter().filter(|tp| consumer.topics().any(|topic| *topic == tp.topic)) {
            let start = world.share_partition(group, &tp).map(|info| info.start_offset);
            let end = leader_log(world, &tp).map(Log::high_watermark);
            let text = format!("share group {group} is at {start:?} in {tp}, which ends at {end:?}");
            if start < end && problems.iter().all(|problem| problem.text != text) {
                let is_deleted = start.is_none() && late_deletions.contains(group, &tp);
                let problem = Problem::from(text).exempt_if(is_damaged, Exemption::DamagedShareState);
                problems.push(problem.exempt_if(is_deleted, Exemption::LateShareDeletion));
            }
        }
    }
    problems
}

/// Returns the time that share groups need to finish their records, if each takes its own fetch.
pub(super) fn time_to_finish(world: &World) -> SimDuration {
    let (network, lag) = (world.spec().network, world.share_partitions().iter().map(|info| info.lag).sum::<i64>());
    ((network.latency + network.jitter) * HOPS_PER_FETCH + SimDuration::from_millis(20)) * lag as u64
}
