//! Tests for which topics a producer requests metadata for, and when.

use crate::producer::lab::Lab;

#[test]
fn requests_metadata_for_a_new_topic_on_its_own() {
    let mut lab = Lab::new(&[], &[1]);
    assert_eq!(lab.take_metadata(), [[""; 0]], "the first request is only for the brokers");
    lab.send_to("t", 10);
    lab.settle_for(10);
    lab.send_to("u", 10);
    lab.settle_for(10);
    assert_eq!(lab.take_metadata(), [["t"], ["u"]]);
    lab.settle_for(299_970);
    assert_eq!(lab.take_metadata(), [[""; 0]; 0]);
    lab.send_to("t", 10);
    lab.send_to("u", 10);
    lab.settle_for(20);
    // `metadata.max.age.ms` counts from the last full refresh.
    assert_eq!(lab.take_metadata(), [["t", "u"]]);
}

#[test]
fn drops_an_idle_topic() {
    let idle = [("metadata.max.idle.ms", "5000"), ("metadata.max.age.ms", "4000")];
    let mut lab = Lab::new(&idle, &[1]);
    lab.send_to("t", 10);
    lab.send_to("u", 10);
    lab.settle_for(3_000);
    lab.take_metadata();
    lab.send_to("t", 10);
    lab.settle_for(2_000);
    assert_eq!(lab.take_metadata(), [["t", "u"]], "after four seconds, when neither was idle for five");
    lab.send_to("t", 10);
    lab.settle_for(4_000);
    // The expired topic is requested one last time, and its metadata is discarded.
    assert_eq!(lab.take_metadata(), [["t", "u"]]);
    lab.settle_for(4_000);
    assert_eq!(lab.take_metadata(), [["t"]]);
    lab.settle_for(4_000);
    assert_eq!(lab.take_metadata(), [[""; 0]], "without topics, the producer still refreshes the brokers");
    lab.send_to("u", 10);
    assert_eq!(lab.take_metadata(), [["u"]], "a dropped topic counts as new when it's reused");
}

#[test]
fn a_queued_batch_brings_back_a_dropped_topic() {
    let idle = [("metadata.max.idle.ms", "5000"), ("metadata.max.age.ms", "4000"), ("linger.ms", "30000")];
    let mut lab = Lab::new(&idle, &[1]);
    lab.send_to("t", 10);
    lab.run(9_000);
    let requests = lab.take_metadata();
    assert_eq!(requests.iter().rev().take(2).collect::<Vec<_>>(), [&["t"], &["t"]], "{requests:?}");
    lab.run(21_000);
    lab.settle();
    assert_eq!((lab.client.acked(), lab.client.failed()), (1, 0));
}

#[test]
fn a_response_to_an_older_request_does_not_cover_a_new_topic() {
    let mut lab = Lab::new(&[], &[1]);
    lab.take_metadata();
    lab.holds_metadata = true;
    lab.send_to("t", 10);
    lab.send_to("u", 10);
    assert_eq!(lab.take_metadata(), [["t"]]);
    lab.release_metadata();
    assert_eq!(lab.take_metadata(), [[""; 0]; 0], "retry.backoff.ms hasn't elapsed since the last response");
    lab.settle_for(130);
    assert_eq!(lab.take_metadata(), [["u"]]);
    assert_eq!(lab.client.acked(), 2);
}
