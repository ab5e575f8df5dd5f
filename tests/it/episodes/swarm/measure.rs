//! Runs a case, and measures its stalls from the acknowledgments and deliveries in the trace.

use super::case::{Case, SETTLED_AT};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use terrarium_base::reports::{EpisodeReport, Setting, StallKind};
use terrarium_base::{SimDuration, SimTime, TopicPartition};
use terrarium_protocol::machine::{Fact, SharePartitionEvent, ShareRecordEvent};
use terrarium_sim::script::Script;
use terrarium_sim::sim::episodes::keep_only_stalls;
use terrarium_sim::sim::{TraceKind, World, episodes};

/// The rules with percentages apply to longer stalls.
pub(super) const LONG: SimDuration = SimDuration::from_secs(2);

pub(super) struct Run {
    pub(super) report: EpisodeReport,
    pub(super) measured: Vec<Gap>,
    pub(super) deliveries: Deliveries,
    /// The roles of each action's targets, just before the action's time.
    pub(super) roles: Vec<String>,
}

/// The times at which each partition acknowledged or delivered a record.
pub(super) type Deliveries = BTreeMap<(StallKind, TopicPartition), Vec<SimTime>>;

/// A long time without an acknowledgment or a delivery, although records were waiting.
#[derive(Debug)]
pub(super) struct Gap {
    pub(super) kind: StallKind,
    pub(super) partition: TopicPartition,
    pub(super) start: SimTime,
    pub(super) end: SimTime,
    /// Whether records were waiting from the start. If not, the client may have been unable to read even earlier.
    pub(super) is_busy: bool,
}

/// Returns `None` if a command was rejected. A replay that leaves something out or changes a setting isn't measured.
pub(super) fn run(case: &Case, subset: usize, setting: Option<&Setting>) -> Option<Run> {
    let (script, end) = (case.script(subset, setting), case.end);
    let mut runner = Script::parse(&script).unwrap_or_else(|error| panic!("{error}\n{script}")).into_runner(case.seed);
    let is_replay = subset.count_ones() as usize != case.actions.len() || setting.is_some();
    if is_replay && case.actions.iter().all(|action| action.request.is_none()) {
        keep_only_stalls(runner.world_mut());
    }

    let mut stops: Vec<SimTime> = (1..=end.0 / 5_000_000).map(|n| SimTime(n * 5_000_000)).collect();
    stops.extend(case.actions.iter().map(|action| SimTime(action.at.0 - 1)).chain([end]));
    stops.sort();
    stops.dedup();

    let (mut meter, mut roles) = (Meter::default(), vec![String::new(); case.actions.len()]);
    for time in stops.into_iter().filter(|time| *time <= end) {
        runner.advance_to(time);
        for event in runner.world_mut().take_trace() {
            if let (TraceKind::Fact(fact), Some(host)) = (&event.kind, event.host) {
                meter.observe(fact, event.at, runner.world().host_name(host));
            }

            // A request fault's target is the broker that gets the next such request.
            let TraceKind::Sent { packet, .. } = &event.kind else { continue };
            for (index, action) in case.actions.iter().enumerate().filter(|(_, action)| action.at <= event.at) {
                let is_hit =
                    |(api, client)| packet.api == api as i16 && runner.world().host_name(packet.from) == client;
                if roles[index].is_empty() && action.request.is_some_and(is_hit) {
                    roles[index] = role(runner.world(), runner.world().host_name(packet.to));
                }
            }
        }
        let due = case.actions.iter().enumerate().filter(|(_, action)| action.at.0 - 1 == time.0);
        for (index, action) in due.filter(|(_, action)| !action.is_repeat) {
            roles[index] = action.targets.iter().map(|target| role(runner.world(), target)).collect();
        }
    }

    let deliveries = meter.deliveries.clone();
    let measured = meter.finish(end);
    runner.stopped().is_none().then(|| Run { report: episodes(runner.world()), measured, deliveries, roles })
}

fn role(world: &World, target: &str) -> String {
    let (kind, name) = target.split_once(' ').unwrap();
    let id = name.parse().ok();
    let leaders = || (0..4).filter_map(|index| world.partition(&TopicPartition::new("t", index))).map(|it| it.leader);
    let is_active = world.active_controller() == id;

    match kind {
        "broker" => {
            format!("{:?}", (Vec::from_iter(leaders().map(|it| it == id)), world.coordinator("g") == id, is_active))
        }
        "controller" => format!("{is_active}"),
        "zookeeper" => format!("{:?}", world.zookeeper_leader().map(|(_, server)| server.id()) == id),
        "consumer" => format!("{:?}", world.consumer(name).map(|consumer| consumer.assigned())),
        "rack" => format!("{:?}", (Vec::from_iter(leaders()), world.coordinator("g"), world.active_controller())),
        _ => String::new(),
    }
}

#[derive(Default)]
struct Meter {
    deliveries: Deliveries,
    /// When each batch was appended and which leader appended it, by its last offset.
    appended: BTreeMap<(TopicPartition, i64), (SimTime, String)>,
    next_offsets: BTreeMap<TopicPartition, i64>,
    gaps: Vec<Gap>,
}

impl Meter {
    fn observe(&mut self, fact: &Fact, now: SimTime, host: &str) {
        match fact {
            Fact::Appended { partition, base_offset, last_offset, .. } => {
                self.forget(partition, *base_offset..=i64::MAX, |_| true);
                self.appended.insert((partition.clone(), *last_offset), (now, host.to_owned()));
            }
            // No consumer waits for a record that the new leader doesn't have.
            Fact::BecameLeader { partition, start_offset, .. } => {
                self.forget(partition, *start_offset..=i64::MAX, |_| true);
            }
            Fact::Truncated { partition, to, .. } => self.forget(partition, *to..=i64::MAX, |leader| leader == host),
            Fact::Acknowledged { partition, .. } if host == "producer p" => {
                self.end_gap(StallKind::Writes, partition, now)
            }
            Fact::Polled { partition, last_offset, .. } if host.starts_with("consumer") => {
                self.end_gap(StallKind::Reads, partition, now);
                self.next_offsets.insert(partition.clone(), last_offset + 1);
            }
            Fact::SharePartition {
                partition,
                event: SharePartitionEvent::Records { last_offset, event: ShareRecordEvent::Delivered { .. }, .. },
                ..
            } => {
                self.end_gap(StallKind::Reads, partition, now);

                // A share group gets some records again, after later ones.
                let next = self.next_offsets.entry(partition.clone()).or_default();
                *next = (last_offset + 1).max(*next);
            }
            // A transaction's marker isn't a record to wait for.
            Fact::PassedOver { partition, first_offset, last_offset, .. } if host.starts_with("consumer") => {
                self.end_gap(StallKind::Reads, partition, now);
                self.forget(partition, *first_offset..=*last_offset, |_| true);
            }
            _ => {}
        }
    }

    /// Forgets the batches that end at these offsets, if the leader that appended them matches.
    fn forget(&mut self, partition: &TopicPartition, offsets: RangeInclusive<i64>, is_match: impl Fn(&str) -> bool) {
        let keys = (partition.clone(), *offsets.start())..=(partition.clone(), *offsets.end());
        self.appended.extract_if(keys, |_, (_, leader)| is_match(leader)).for_each(drop);
    }

    fn end_gap(&mut self, kind: StallKind, partition: &TopicPartition, now: SimTime) {
        let deliveries = self.deliveries.entry((kind, partition.clone())).or_default();
        deliveries.push(now);
        let [.., previous, _] = deliveries[..] else { return };

        // A reader only waits once there's something to read.
        let next = self.next_offsets.get(partition).copied().unwrap_or(0);
        let mut unread = self.appended.range((partition.clone(), next)..(partition.clone(), i64::MAX));
        let start = match kind {
            StallKind::Writes => previous,
            StallKind::Reads => unread.next().map_or(now, |(_, (at, _))| previous.max(*at)),
        };

        if now.since(start) > LONG && now > SETTLED_AT {
            let is_busy = start.since(previous) < SimDuration::from_millis(500);
            let start = if is_busy { previous } else { start };
            self.gaps.push(Gap { kind, partition: partition.clone(), start, end: now, is_busy });
        }
    }

    fn finish(mut self, end: SimTime) -> Vec<Gap> {
        for (kind, partition) in Vec::from_iter(self.deliveries.keys().cloned()) {
            self.end_gap(kind, &partition, end);
        }
        self.gaps
    }
}
