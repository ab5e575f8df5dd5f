//! Tests which topic a consumer's facts count toward.

use super::evidence::NoEvidence;
use super::*;

/// Creates topic `t` once for each ID, and then observes one consumer's facts.
fn observe_all(ids: &[u128], facts: &[Fact]) -> Guarantees {
    let mut guarantees = Guarantees::default();
    for id in ids {
        let created = Fact::TopicCreated { topic: "t".into(), id: Uuid::from_u128(*id) };
        guarantees.observe(EventId(0), HostId(0), &created, &NoEvidence);
    }
    for fact in facts {
        guarantees.observe(EventId(0), HostId(1), fact, &NoEvidence);
    }
    guarantees
}

#[test]
fn a_consumer_may_commit_past_a_marker_from_any_fetch() {
    let holds = |ids: &[u128], topic_id: Uuid, offset: i64| {
        let partition = TopicPartition::new("t", 0);
        let offsets = vec![(partition.clone(), offset)];
        let marker = Fact::PassedOver { partition, first_offset: 0, last_offset: 0, is_aborted: false, topic_id };
        observe_all(ids, &[marker, Fact::CommitAcknowledged { group: "g".into(), generation: 1, offsets }]).hold()
    };
    for topic_id in [Uuid::nil(), Uuid::from_u128(1)] {
        assert!(holds(&[1], topic_id, 1) && holds(&[1, 2], topic_id, 1));
        assert!(!holds(&[1], topic_id, 2) && !holds(&[1, 2], topic_id, 2));
    }
}

#[test]
fn records_fetched_by_name_count_unless_the_name_was_reused() {
    let processed = || Fact::Processed {
        group: "g".into(),
        partition: TopicPartition::new("t", 0),
        first_offset: 0,
        last_offset: 2,
        records: 3,
        topic_id: Uuid::nil(),
    };
    assert_eq!(observe_all(&[1], &[processed(), processed()]).duplicates("g"), 3);
    assert_eq!(observe_all(&[1, 2], &[processed(), processed()]).duplicates("g"), 0);
}
