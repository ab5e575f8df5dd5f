//! Describes a log's segments: their age, and when retention will delete each one.

use crate::base::{SimDuration, SimTime};
use crate::sim::World;
use crate::storage::{Log, Segment};
use terrarium_model::inspector::SegmentView;

/// The maximum number of segments shown. A longer log shows only its oldest and newest.
const MAX_SEGMENTS: usize = 12;

/// Returns a replica's segments, oldest first, and the number omitted from the middle.
pub(super) fn segments(world: &World, broker: i32, log: &Log) -> (Vec<SegmentView>, usize) {
    let now = world.now();
    let now_ms = world.spec().start_ms + (now.0 / 1_000) as i64;
    let deletions = log.segment_expiries(now, now_ms);
    let all_segments: Vec<&Segment> = log.segments().collect();
    let omitted = all_segments.len().saturating_sub(MAX_SEGMENTS);
    let is_shown = |n: &usize| *n < MAX_SEGMENTS / 2 || *n >= MAX_SEGMENTS / 2 + omitted;
    let view = |n: usize| {
        let segment = all_segments[n];
        let next = all_segments.get(n + 1);
        let deletion = deletions.get(n).and_then(|scheduled| {
            let due = now + SimDuration::from_millis((scheduled.at_ms - now_ms).max(0) as u64);
            let next_check = world.broker(broker)?.next_retention_check(due);
            Some((next_check.since(now), scheduled.cause))
        });
        SegmentView {
            base: segment.base_offset(),
            end: next.map_or(log.log_end_offset(), |next| next.base_offset()),
            records: segment.batches().iter().map(|batch| record_count(&batch.bytes)).sum(),
            bytes: segment.size() as u64,
            age: (segment.size() > 0).then(|| segment_age(segment, now, now_ms)),
            is_active: next.is_none(),
            goes: deletion,
        }
    };
    ((0..all_segments.len()).filter(is_shown).map(view).collect(), omitted)
}

pub(super) fn segment_age(segment: &Segment, now: SimTime, now_ms: i64) -> SimDuration {
    SimDuration::from_millis((now_ms - segment.newest_ms(now, now_ms)).max(0) as u64)
}

fn record_count(batch: &[u8]) -> i64 {
    crate::wire::records::header(batch).map_or(0, |header| i64::from(header.record_count))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::TopicPartition;
    use crate::machine::SegmentDeletion;
    use crate::session::Session;
    use terrarium_model::inspector::format_size;

    const SCRIPT: &str = "cluster --brokers 1 --controllers combined --set log.retention.check.interval.ms=10000 --set \
                          log.initial.task.delay.ms=1000\nkafka-topics.sh --create --topic orders --config segment.ms=5000 \
                          --config retention.ms=20000\nproducer p --topic orders --rate 1/s\n";

    fn segments_at(at: u64) -> Vec<SegmentView> {
        let mut session = Session::start(SCRIPT, 1).expect("a script");
        session.advance_to(SimTime(at));
        let log = session.world().replica(1, &TopicPartition::new("orders", 0)).expect("it has a log").clone();
        segments(session.world(), 1, &log).0
    }

    #[test]
    fn a_segment_predicts_when_it_will_be_deleted() {
        let before = segments_at(22_000_000);
        assert!(before.len() > 2, "{before:?}");
        let (first, last) = (&before[0], before.last().expect("it has one"));
        assert_eq!((first.base, first.is_active, last.is_active), (0, false, true));
        assert_eq!(first.records, first.end);
        let (span, cause) = first.goes.expect("it gets too old");
        assert_eq!(cause, SegmentDeletion::RetentionMs(20_000));
        // The segment exists just before that time and is gone just after.
        let deleted_at = 22_000_000 + span.0;
        assert_eq!(segments_at(deleted_at - 50_000)[0].base, 0);
        assert!(segments_at(deleted_at + 50_000)[0].base > 0);
        assert!(
            first.deletion_explanation().contains("will be older than retention.ms (20 s)"),
            "{}",
            first.deletion_explanation()
        );
    }

    #[test]
    fn sizes_are_rounded() {
        assert_eq!([812, 2_140, 14_000_000].map(format_size), ["812 B", "2.1 kB", "14 MB"]);
    }
}
