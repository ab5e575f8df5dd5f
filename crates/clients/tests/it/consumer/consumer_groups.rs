//! Tests for the consumer group protocol (KIP-848): heartbeat contents and assignment handling. The expected sequences
//! come from recordings of real Kafka.

use crate::consumer::lab::{HeldCoordinatorRequest, Lab};
use terrarium_base::SimDuration;
use terrarium_clients::client::{Call, ConsumerConfig, Reads};
use terrarium_protocol::machine::Fact;
use terrarium_protocol::wire::messages::ConsumerGroupHeartbeatResponse;
use terrarium_protocol::wire::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use terrarium_protocol::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes};
use uuid::Uuid;

/// The ID of the harness's first topic.
const TOPIC: Uuid = Uuid::from_u128(1);

fn config(configs: &[(&str, &str)]) -> ConsumerConfig {
    let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
    let defaults = [("group.protocol", "consumer"), ("auto.offset.reset", "earliest")];
    for (name, value) in defaults.iter().chain(configs) {
        config.set(name, value).expect("the config is valid");
    }
    config
}

fn lab(configs: &[(&str, &str)]) -> Lab {
    let mut lab = Lab::with_config(config(configs), 3);
    lab.run(150);
    lab
}

/// Formats a heartbeat as in the recordings.
fn format_heartbeat(held: &HeldCoordinatorRequest) -> String {
    let RequestKind::ConsumerGroupHeartbeat(body) = &held.request.body else { panic!("a ConsumerGroupHeartbeat") };
    let mut text = format!("epoch={}", body.member_epoch);
    if body.rebalance_timeout_ms >= 0 {
        text += &format!(" rebalanceTimeout={}", body.rebalance_timeout_ms);
    }
    if let Some(topics) = &body.subscribed_topic_names {
        text += &format!(" topics={:?}", topics.iter().map(|topic| &*topic.0).collect::<Vec<_>>());
    }
    if let Some(regex) = &body.subscribed_topic_regex {
        text += &format!(" regex={}", &**regex);
    }
    if let Some(owned) = &body.topic_partitions {
        text += &format!(" owned={:?}", owned.iter().flat_map(|topic| &topic.partitions).collect::<Vec<_>>());
    }
    text
}

/// Responds to the pending heartbeat with an epoch and an optional assignment, and returns the formatted request.
fn respond_to_heartbeat(lab: &mut Lab, epoch: i32, assigned: Option<&[i32]>) -> String {
    let held = lab.take(ApiKey::ConsumerGroupHeartbeat);
    let topic = |partitions: &[i32]| {
        let topic = TopicPartitions::default().with_topic_id(TOPIC).with_partitions(partitions.to_vec());
        let topics = if partitions.is_empty() { Vec::new() } else { vec![topic] };
        Assignment::default().with_topic_partitions(topics)
    };
    let response = ConsumerGroupHeartbeatResponse::default()
        .with_member_epoch(epoch)
        .with_heartbeat_interval_ms(5_000)
        .with_assignment(assigned.map(topic));
    lab.respond_with(&held, ResponseKind::ConsumerGroupHeartbeat(response));
    format_heartbeat(&held)
}

fn reject_heartbeat(lab: &mut Lab, error: ErrorCode, message: &str) -> String {
    let held = lab.take(ApiKey::ConsumerGroupHeartbeat);
    let message = Some(StrBytes::from_string(message.into()));
    let response = ConsumerGroupHeartbeatResponse::default().with_error_code(error.0).with_error_message(message);
    lab.respond_with(&held, ResponseKind::ConsumerGroupHeartbeat(response));
    format_heartbeat(&held)
}

/// Returns a member in epoch 1 that is reading `partitions`.
fn member(configs: &[(&str, &str)], partitions: &[i32]) -> Lab {
    let mut lab = lab(configs);
    respond_to_heartbeat(&mut lab, 1, Some(partitions));
    if !partitions.is_empty() {
        lab.respond_to_offset_fetch();
    }
    assert_eq!(respond_to_heartbeat(&mut lab, 1, None), format!("epoch=1 owned={partitions:?}"));
    lab
}

#[test]
fn sends_all_fields_when_joining_and_then_only_changes() {
    let mut lab = lab(&[("enable.auto.commit", "false")]);
    assert_eq!(
        respond_to_heartbeat(&mut lab, 1, Some(&[0, 1])),
        "epoch=0 rebalanceTimeout=300000 topics=[\"t\"] owned=[]"
    );
    let RequestKind::OffsetFetch(body) = &lab.held_requests[0].request.body else { panic!("expected an OffsetFetch") };
    assert_eq!((body.groups[0].member_epoch, body.groups[0].member_id.is_some()), (1, true));
    lab.respond_to_offset_fetch();
    assert_eq!(respond_to_heartbeat(&mut lab, 1, None), "epoch=1 owned=[0, 1]");
    lab.run(5_000);
    assert_eq!(respond_to_heartbeat(&mut lab, 2, None), "epoch=1");
    assert_eq!(
        (lab.listener_calls(), lab.client.membership().map(|(_, epoch)| epoch)),
        (vec!["+[0, 1]".into()], Some(2))
    );
}

/// As in the `group-848` recording, an empty assignment is also acknowledged.
#[test]
fn acknowledges_an_empty_assignment_immediately() {
    let mut lab = lab(&[]);
    respond_to_heartbeat(&mut lab, 2, Some(&[]));
    assert_eq!(
        (respond_to_heartbeat(&mut lab, 2, None), lab.listener_calls()),
        ("epoch=2 owned=[]".into(), vec!["+[]".to_owned()])
    );
}

#[test]
fn commits_before_revoking_and_keeps_reading_other_partitions() {
    let mut lab = member(&[("auto.commit.interval.ms", "60000")], &[0, 1]);
    lab.produce(0, 2);
    lab.produce(1, 2);
    lab.run(5_000);
    respond_to_heartbeat(&mut lab, 1, Some(&[0]));
    assert_eq!(lab.listener_calls(), ["+[0, 1]"], "the commit is still in flight");
    lab.produce(0, 1);
    lab.produce(1, 1);
    assert_eq!(lab.client.delivered(), 5, "records from a partition being revoked aren't delivered");
    assert_eq!(lab.take_commit(), [(0, 2), (1, 2)].into());
    assert_eq!(lab.listener_calls(), ["+[0, 1]", "-[1]", "+[]"]);
    assert_eq!(respond_to_heartbeat(&mut lab, 2, None), "epoch=1 owned=[0]");
    assert_eq!(lab.client.assigned().len(), 1);
}

#[test]
fn a_fenced_member_loses_its_partitions_and_rejoins_with_the_same_id() {
    for error in [ErrorCode::FENCED_MEMBER_EPOCH, ErrorCode::UNKNOWN_MEMBER_ID] {
        let mut lab = member(&[("enable.auto.commit", "false")], &[0]);
        let id = lab.client.membership().map(|(id, _)| id.to_owned());
        lab.run(5_000);
        reject_heartbeat(&mut lab, error, "gone");
        assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
        let is_fenced = |fact: &Fact| matches!(fact, Fact::MemberFenced { epoch: 1, .. });
        assert!(lab.facts.iter().any(is_fenced));
        assert_eq!(
            respond_to_heartbeat(&mut lab, 3, Some(&[])),
            "epoch=0 rebalanceTimeout=300000 topics=[\"t\"] owned=[]"
        );
        assert_eq!(lab.client.membership().map(|(id, _)| id.to_owned()), id);
    }
}

/// As in the `poll-too-slow` recording, the poll timer is only checked when a heartbeat is due.
#[test]
fn a_late_poll_leaves_the_group_with_a_heartbeat_and_rejoins() {
    let mut lab = member(&[("enable.auto.commit", "false"), ("max.poll.interval.ms", "6000")], &[0]);
    lab.run(1_000);
    lab.call(Call::Busy(SimDuration::from_secs(16)));
    lab.run(4_000);
    assert_eq!(respond_to_heartbeat(&mut lab, 1, None), "epoch=1");
    lab.run(4_900);
    assert!(lab.held_requests.is_empty(), "the consumer hasn't noticed the late poll yet");
    lab.run(200);
    assert_eq!(respond_to_heartbeat(&mut lab, -1, None), "epoch=-1 owned=[]");
    lab.run(5_000);
    assert_eq!((lab.held_requests.len(), lab.listener_calls()), (0, vec!["+[0]".to_owned()]));
    lab.run(2_000);
    assert_eq!(lab.listener_calls(), ["+[0]", "lost[0]"]);
    assert!(respond_to_heartbeat(&mut lab, 3, Some(&[])).starts_with("epoch=0 "));
}

#[test]
fn resends_all_fields_to_a_new_coordinator() {
    let mut lab = member(&[("enable.auto.commit", "false")], &[0]);
    lab.run(5_000);
    reject_heartbeat(&mut lab, ErrorCode::NOT_COORDINATOR, "");
    // The lookup is queued behind a fetch.
    lab.run(600);
    assert_eq!(
        respond_to_heartbeat(&mut lab, 1, Some(&[0])),
        "epoch=1 rebalanceTimeout=300000 topics=[\"t\"] owned=[0]"
    );
    assert_eq!(lab.listener_calls(), ["+[0]"]);
}

#[test]
fn leaves_permanently_unless_it_is_a_static_member() {
    let manual_commit = ("enable.auto.commit", "false");
    for (configs, epoch) in [(&[manual_commit][..], -1), (&[manual_commit, ("group.instance.id", "i")][..], -2)] {
        let mut lab = member(configs, &[0]);
        lab.close();
        assert_eq!(respond_to_heartbeat(&mut lab, epoch, None), format!("epoch={epoch} topics=[] owned=[]"));
        assert_eq!(lab.listener_calls(), ["+[0]", "-[0]"]);
    }
}

#[test]
fn an_unreleased_instance_id_is_fatal() {
    let mut lab = lab(&[("group.instance.id", "i")]);
    reject_heartbeat(&mut lab, ErrorCode::UNRELEASED_INSTANCE_ID, "owned by another");
    assert_eq!(lab.errors(), ["owned by another"]);
    assert!(lab.held_requests.is_empty() && lab.client.has_ended());
}

#[test]
fn the_coordinator_resolves_a_regex_subscription() {
    let reads = Reads::BrokerPattern("t.*".into());
    let mut lab = Lab::reading(reads, config(&[("metadata.max.age.ms", "3000")]), &[("t", 1)]);
    lab.run(150);
    assert_eq!(
        respond_to_heartbeat(&mut lab, 1, Some(&[0])),
        "epoch=0 rebalanceTimeout=300000 topics=[] regex=t.* owned=[]"
    );
    assert_eq!(lab.listener_calls(), ["+[0]"]);
    lab.run(4_000);
    let by_id = |request: &RequestKind| match request {
        RequestKind::Metadata(body) => body.topics.iter().flatten().any(|topic| topic.topic_id == TOPIC),
        _ => false,
    };
    assert!(lab.received.iter().any(|(_, _, request)| by_id(&request.body)), "metadata is requested by topic ID");
}

#[test]
fn each_protocol_rejects_the_others_configs() {
    let validate = |configs: &[(&str, &str)]| config(configs).validate().map_err(|error| error.to_string());
    assert_eq!(validate(&[]), Ok(()));
    let message = "heartbeat.interval.ms, session.timeout.ms cannot be set when group.protocol=CONSUMER";
    assert_eq!(validate(&[("session.timeout.ms", "6000"), ("heartbeat.interval.ms", "2000")]), Err(message.into()));
}
