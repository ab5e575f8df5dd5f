//! Assignor tests on small groups. Tests that cite Kafka 4.1.1 were checked against its classes.

use super::*;

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn names_and_protocols_match_kafka() {
    for assignor in Assignor::ALL {
        assert_eq!(Assignor::from_name(assignor.name()), Some(assignor));
        assert_eq!(Assignor::from_class_name(assignor.class_name()), Some(assignor));
    }
    assert_eq!(Assignor::from_name("uniform"), None);
    let default = [Assignor::Range, Assignor::CooperativeSticky];
    assert_eq!(RebalanceProtocol::of(&default), Some(RebalanceProtocol::Eager));
    assert_eq!(RebalanceProtocol::of(&default[1..]), Some(RebalanceProtocol::Cooperative));
    assert_eq!(RebalanceProtocol::of(&[]), None);
}

/// The expected bytes come from Kafka's tests.
#[test]
fn user_data_encoding_matches_kafka() {
    let mut last = LastAssignment::default();
    assert_eq!(Assignor::Range.user_data(&last), None);
    assert_eq!(Assignor::Sticky.user_data(&last), None);
    assert_eq!(Assignor::CooperativeSticky.user_data(&last).as_deref(), Some(&[255; 4][..]));
    last = LastAssignment { partitions: Some(partitions("topic2-1 topic-0 topic-2")), generation: 10 };
    let data = Assignor::Sticky.user_data(&last).expect("there was an assignment");
    let topic = "0005746f706963000000020000000000000002";
    assert_eq!(hex(&data), format!("00000002{topic}0006746f7069633200000001000000010000000a"));
    let empty = LastAssignment { partitions: Some(Vec::new()), generation: 1 };
    assert_eq!(Assignor::Sticky.user_data(&empty).as_deref(), Some(&[0, 0, 0, 0, 0, 0, 0, 1][..]));
}

/// User data from before KIP-341 has no generation, and malformed user data is ignored.
#[test]
fn sticky_accepts_old_and_malformed_user_data() {
    let topics = topics(&[("t", 4)]);
    let mut old = rejoining(Assignor::Sticky, &member("a", &["t"]), &partitions("t-2 t-3"), 1);
    let data = old.subscription.user_data.clone().expect("the member has user data");
    old.subscription.user_data = Some(data.slice(..data.len() - 4));
    let mut broken = rejoining(Assignor::Sticky, &member("b", &["t"]), &partitions("t-2"), 1);
    broken.subscription.user_data = broken.subscription.user_data.map(|data| data.slice(..7));
    assert_eq!(assigned(Assignor::Sticky, &[old, broken], &topics), ["t-2 t-3", "t-0 t-1"]);
}

#[test]
fn range_splits_each_topic_and_round_robin_alternates_across_topics() {
    let (topics, members) = (topics(&[("a", 3), ("b", 3)]), [member("c1", &["a", "b"]), member("c2", &["b", "a"])]);
    assert_eq!(assigned(Assignor::Range, &members, &topics), ["a-0 a-1 b-0 b-1", "a-2 b-2"]);
    assert_eq!(assigned(Assignor::RoundRobin, &members, &topics), ["a-0 a-2 b-1", "a-1 b-0 b-2"]);
    // Unknown topics and topics without a subscriber aren't assigned.
    let members = [member("c1", &["a", "missing"]), member("c2", &["a"])];
    for assignor in Assignor::ALL {
        assert_eq!(assigned(assignor, &members, &topics).join(" ").split(' ').count(), 3, "{assignor:?}");
    }
}

/// Static members sort by instance ID, ahead of dynamic members (KIP-345).
#[test]
fn static_members_keep_their_partitions_with_a_new_member_id() {
    let topics = topics(&[("t", 4)]);
    let static_member =
        |id: &str, instance: &str| Member { group_instance_id: Some(instance.into()), ..member(id, &["t"]) };
    for assignor in [Assignor::Range, Assignor::RoundRobin] {
        let before = [static_member("m1", "i1"), static_member("m2", "i2"), member("a", &["t"])];
        let after = [member("a", &["t"]), static_member("m8", "i2"), static_member("m9", "i1")];
        let (mut before, after) = (assigned(assignor, &before, &topics), assigned(assignor, &after, &topics));
        before.reverse();
        assert_eq!(before, after, "{assignor:?}");
    }
}

/// Matches Kafka 4.1.1: partitions go to members in the same rack, as far as their shares allow (KIP-881).
#[test]
fn matches_racks_up_to_each_members_share() {
    let replicas = |racks: &[&str]| racks.iter().map(|rack| vec![Arc::from(*rack)]).collect::<Vec<_>>();
    let topics: PartitionsPerTopic = [("t".into(), replicas(&["b", "b", "a", "b"]))].into();
    let in_rack = |id: &str, rack: &str| {
        let mut member = member(id, &["t"]);
        member.subscription.rack_id = Some(rack.into());
        member
    };
    let members = [in_rack("c1", "a"), in_rack("c2", "b")];
    assert_eq!(assigned(Assignor::Range, &members, &topics), ["t-2 t-3", "t-0 t-1"]);
    for assignor in [Assignor::Sticky, Assignor::CooperativeSticky] {
        assert_eq!(assigned(assignor, &members, &topics), ["t-2 t-3", "t-0 t-1"], "{assignor:?}");
    }
    assert_eq!(assigned(Assignor::RoundRobin, &members, &topics), ["t-0 t-2", "t-1 t-3"]);
}

/// A new member gets a partition only after the old owner has revoked it.
#[test]
fn cooperative_sticky_moves_a_partition_in_two_rebalances() {
    let (topics, assignor) = (topics(&[("t", 3)]), Assignor::CooperativeSticky);
    let (a, b) = (member("a", &["t"]), member("b", &["t"]));
    let first = [rejoining(assignor, &a, &partitions("t-0 t-1 t-2"), 1), b.clone()];
    assert_eq!(assigned(assignor, &first, &topics), ["t-0 t-1", ""]);
    let second = [rejoining(assignor, &a, &partitions("t-0 t-1"), 2), rejoining(assignor, &b, &[], 2)];
    assert_eq!(assigned(assignor, &second, &topics), ["t-0 t-1", "t-2"]);
    // The eager assignor moves it immediately.
    let first = [rejoining(Assignor::Sticky, &a, &partitions("t-0 t-1 t-2"), 1), b];
    assert_eq!(assigned(Assignor::Sticky, &first, &topics), ["t-0 t-1", "t-2"]);
}

/// The later generation's claim wins, and two claims from the same generation are both dropped (KIP-792).
#[test]
fn resolves_conflicting_claims_by_generation() {
    let (topics, assignor) = (topics(&[("t", 4)]), Assignor::CooperativeSticky);
    let claim =
        |id: &str, owned: &str, generation| rejoining(assignor, &member(id, &["t"]), &partitions(owned), generation);
    let stale = [claim("a", "t-0 t-1", 1), claim("b", "t-1 t-3", 2)];
    assert_eq!(assigned(assignor, &stale, &topics), ["t-0 t-2", "t-1 t-3"]);
    // Whichever member really has partition 1 must revoke it first, so it isn't assigned yet.
    let equal = [claim("a", "t-0 t-1", 2), claim("b", "t-1 t-3", 2)];
    assert_eq!(assigned(assignor, &equal, &topics), ["t-0", "t-3 t-2"]);
}

/// Matches Kafka 4.1.1, which only checks the topic name and doesn't notice that partition 5 is gone.
#[test]
fn reproduces_kafkas_bug_with_claims_to_deleted_partitions() {
    let (topics, assignor) = (topics(&[("s", 2), ("t", 2)]), Assignor::CooperativeSticky);
    let claim = |id: &str, owned: &str| rejoining(assignor, &member(id, &["s", "t"]), &partitions(owned), 1);
    let kept = [claim("a", "t-5"), claim("b", "t-0 t-1")];
    assert_eq!(assigned(assignor, &kept, &topics), ["t-5 s-0 s-1", "t-0 t-1"]);
    let failing = [claim("a", "s-5 s-0"), claim("b", "s-1 t-0")];
    let error = assignor.assign(&failing, &topics).expect_err("Kafka miscounts the unassigned partitions");
    assert_eq!(error, AssignError::IllegalState("No more unfilled consumers to be assigned.".into()));
}

/// Matches Kafka 4.1.1: leading members with empty subscriptions don't make the subscriptions count as unequal.
#[test]
fn members_without_topics_get_partitions_if_they_come_first() {
    let topics = topics(&[("t", 4)]);
    let (without_topics, with_topic) = (member("a", &[]), member("b", &["t"]));
    assert_eq!(
        assigned(Assignor::Sticky, &[without_topics.clone(), with_topic.clone()], &topics),
        ["t-0 t-2", "t-1 t-3"]
    );
    assert_eq!(assigned(Assignor::Sticky, &[with_topic, without_topics], &topics), ["t-0 t-1 t-2 t-3", ""]);
}

#[test]
fn leader_sorts_members_and_encodes_an_assignment_for_each() {
    let joined = |id: &str, instance: Option<&str>| {
        let subscription = member(id, &["t"]).subscription;
        JoinGroupResponseMember::default()
            .with_member_id(StrBytes::from(id.to_owned()))
            .with_group_instance_id(instance.map(|id| StrBytes::from(id.to_owned())))
            .with_metadata(subscription.encode(0))
    };
    let members = read_members(&[joined("b", Some("i")), joined("a", None)]).expect("both parse");
    assert_eq!(members.iter().map(|member| &*member.id).collect::<Vec<_>>(), ["a", "b"]);
    assert_eq!(members[1].group_instance_id.as_deref(), Some("i"));
    assert_eq!(subscribed_topics(&members), ["t".into()].into());
    let assignments = Assignor::Range.perform_assignment(&members, &topics(&[("t", 3)])).expect("range never fails");
    let read = |encoded: &SyncGroupRequestAssignment| {
        let assignment = Assignment::decode(&encoded.assignment).expect("it was just written");
        (encoded.member_id.to_string(), assignment.partitions)
    };
    // The static member sorts first, so it gets the extra partition.
    let expected = [("a".to_owned(), partitions("t-2")), ("b".to_owned(), partitions("t-0 t-1"))];
    assert_eq!(assignments.iter().map(read).collect::<Vec<_>>(), expected);

    let broken = JoinGroupResponseMember::default().with_metadata(Bytes::from_static(&[0]));
    let error = read_members(&[broken]).expect_err("one byte is too short for a version");
    assert_eq!(error.to_string(), "Buffer underflow while parsing consumer protocol's header");
    assert_eq!(Assignor::Sticky.assign(&[], &topics(&[("t", 3)])), Ok(Vec::new()));
}
