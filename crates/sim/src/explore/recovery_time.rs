//! Computes upper bounds on consumer recovery time, for settings and networks that make it slow.

use super::healing::is_copier;
use super::recovery_checks::leader_log;
use crate::base::SimDuration;
use crate::client::{Commits, Consumer, ConsumerConfig};
use crate::sim::World;
use crate::storage::Log;

/// Network hops from a fetch to its response.
const HOPS_PER_FETCH: u64 = 2;
/// The maximum number of hops from an offset commit to its response. The coordinator waits for its followers to
/// replicate the commit, which it learns from their next fetch. A fetch response without the commit may already be in
/// flight.
const HOPS_PER_COMMIT: u64 = 6;

/// The maximum number of hops from the first record of a copier's transaction to the first record of the next. This
/// covers writing the records and offsets, the leaders' coordinator lookups, deciding the outcome, and writing the
/// markers, each of which waits for followers.
const HOPS_PER_TRANSACTION: u64 = 36;

/// A consumer's remaining work in one partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Backlog {
    records: u64,
    /// The number of fetches needed to get the records.
    fetches: u64,
    /// How many of those fetches the broker delays because they return less than `fetch.min.bytes`.
    delayed_fetches: u64,
}

/// Returns how long groups may keep deleted partitions assigned. An auto-committing member commits before it rejoins,
/// and retries the commit for a deleted topic for up to `max.poll.interval.ms` (KAFKA-16235). If the topic was
/// recreated with fewer partitions, the group doesn't get the new ones until then.
pub(super) fn time_to_revoke_deleted(world: &World) -> SimDuration {
    let holds_deleted_partition = |consumer: &Consumer| {
        consumer.config().is_auto_commit_enabled() && consumer.assigned().iter().any(|tp| world.partition(tp).is_none())
    };
    let holders = world.consumers().filter(|(_, consumer)| holds_deleted_partition(consumer));
    holders.map(|(_, consumer)| consumer.config().max_poll_interval).max().unwrap_or_default()
}

/// Returns the time every consumer needs to catch up, assuming nothing more is produced.
pub(super) fn time_to_catch_up(world: &World) -> SimDuration {
    let times = world.consumers().map(|(_, consumer)| consumer_catch_up_time(world, consumer));
    times.max().unwrap_or_default() + super::shares::time_to_finish(world)
}

fn consumer_catch_up_time(world: &World, consumer: &Consumer) -> SimDuration {
    let (network, config) = (world.spec().network, consumer.config());
    let hop = network.latency + network.jitter;
    let runs_copier = is_copier(world, consumer.name());
    let mut time = SimDuration::ZERO;
    for (tp, position) in consumer.positions() {
        let Some(log) = leader_log(world, &tp) else { continue };
        let backlog = Backlog::remaining(log, position, config);
        time = time + hop * (HOPS_PER_FETCH * backlog.fetches) + config.fetch_max_wait * backlog.delayed_fetches;
        time = time + config.application.work * backlog.records;
        time = time + hop * (HOPS_PER_COMMIT * backlog.commits(config));
        if runs_copier {
            time = time + hop * (HOPS_PER_TRANSACTION * backlog.polls(config));
        }
    }
    time
}

impl Backlog {
    /// Counts the remaining work. A fetch returns as many whole batches as fit in `max.partition.fetch.bytes`, and
    /// always at least one.
    fn remaining(log: &Log, position: i64, config: &ConsumerConfig) -> Self {
        let end = log.high_watermark();
        let (max_bytes, min_bytes) = (config.max_partition_fetch_bytes as usize, config.fetch_min_bytes as usize);
        let mut backlog = Self { records: end.saturating_sub(position).max(0) as u64, ..Self::default() };
        let mut fetched_bytes = 0;
        for batch in log.batches_from(position).take_while(|batch| batch.last_offset < end) {
            let size = batch.bytes.len();
            if backlog.fetches == 0 || fetched_bytes + size > max_bytes {
                backlog.delayed_fetches += u64::from(backlog.fetches > 0 && fetched_bytes < min_bytes);
                backlog.fetches += 1;
                fetched_bytes = 0;
            }
            fetched_bytes += size;
        }
        backlog.delayed_fetches += u64::from(backlog.fetches > 0 && fetched_bytes < min_bytes);
        backlog
    }

    /// Counts one poll per fetch, plus one for every `max.poll.records` records.
    fn polls(self, config: &ConsumerConfig) -> u64 {
        self.fetches + self.records / config.max_poll_records as u64
    }

    /// Returns the number of offset commits the application blocks on.
    fn commits(self, config: &ConsumerConfig) -> u64 {
        match config.application.commits {
            Commits::Never | Commits::Async => 0,
            Commits::Each => self.records,
            Commits::Sync | Commits::First => self.polls(config),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::script::Script;

    /// Returns the actual and the allowed time for a consumer to read 100 single-record batches.
    fn actual_and_allowed_secs(flags: &str) -> (f64, f64) {
        let script = format!(
            "cluster --brokers 3 --controllers 1 --network wan\n\
             kafka-topics.sh --create --topic t --partitions 1 --replication-factor 1\n\
             producer p --topic t --rate 20/s --producer-property batch.size=0\n\
             run until leo(t-0) >= 100 within 20s\n\
             close p\n\
             run 1s\n\
             consumer c --topic t --consumer-property auto.offset.reset=earliest {flags}\n\
             run until position(c, t-0) != none within 60s\n"
        );
        let mut runner = Script::parse(&script).expect("a script").into_runner(1);
        runner.finish();
        assert_eq!(runner.stopped(), None, "{flags}");
        let (started, allowed) = (runner.world().now(), time_to_catch_up(runner.world()));
        while time_to_catch_up(runner.world()) > SimDuration::ZERO {
            runner.advance_to(runner.world().now() + SimDuration::from_millis(10));
            assert!(runner.world().now() < SimTime::ZERO + SimDuration::from_secs(600), "{flags}");
        }
        (runner.world().now().since(started).0 as f64 / 1e6, allowed.0 as f64 / 1e6)
    }

    #[test]
    fn the_allowed_time_is_a_tight_upper_bound() {
        let small = "--consumer-property max.partition.fetch.bytes=300";
        for flags in [
            small.to_owned(),
            format!("{small} --consumer-property fetch.min.bytes=1000"),
            format!("{small} --group g --work 200ms"),
            format!("{small} --group g --commit sync"),
            "--group g --commit each --consumer-property max.poll.records=3".to_owned(),
            "--group g --commit first --consumer-property max.poll.records=3".to_owned(),
        ] {
            let (actual, allowed) = actual_and_allowed_secs(&flags);
            assert!(actual <= allowed && actual > allowed * 0.4, "{flags}: {actual} s of {allowed} s");
        }
    }

    /// The first member to rejoin times out after 20 s. Members that learn of the rebalance from the coordinator take
    /// another 20 s.
    #[test]
    #[ignore = "CI tier"]
    fn an_auto_committing_group_keeps_deleted_partitions() {
        let time_after = |flags: &str, duration: &str| {
            let flags = format!("--group g --consumer-property max.poll.interval.ms=20000 {flags}");
            let script = format!(
                "cluster --brokers 1 --controllers 1 --network datacenter\n\
                 kafka-topics.sh --create --topic t --partitions 4 --replication-factor 1\n\
                 producer p --topic t --rate 50/s\n\
                 consumer c1 --topic t {flags}\n\
                 consumer c2 --topic t {flags}\n\
                 run 10s\n\
                 kafka-topics.sh --delete --topic t\n\
                 run {duration}\n"
            );
            let mut runner = Script::parse(&script).expect("a script").into_runner(1);
            runner.finish();
            assert_eq!(runner.stopped(), None, "{flags}");
            assert_eq!(runner.world().topics().iter().filter(|topic| &*topic.name == "t").count(), 1, "made again");
            time_to_revoke_deleted(runner.world())
        };
        assert_eq!(time_after("", "5s"), SimDuration::from_secs(20));
        assert_eq!(time_after("", "30s"), SimDuration::from_secs(20));
        assert_eq!(time_after("", "50s"), SimDuration::ZERO);
        assert_eq!(time_after("--commit async", "5s"), SimDuration::ZERO);
    }
}
