//! A copier and Kafka's `TransactionalMessageCopier` send the same requests in the same order, transaction for transaction.

use super::wire::Event;
use super::{play, recording};

/// The requests of which the order is the application's. How often one is tried again is chance, and so is when metadata and
/// records are fetched.
const APIS: [&str; 9] = [
    "InitProducerId",
    "JoinGroup",
    "SyncGroup",
    "OffsetFetch",
    "ListOffsets",
    "TxnOffsetCommit",
    "Produce",
    "EndTxn",
    "LeaveGroup",
];

/// What some clients have sent, each request once in a row.
fn sent(events: Vec<Event>, clients: &[&str]) -> Vec<String> {
    let is_theirs = |event: &Event| clients.contains(&&*event.client) && !event.response;
    let own = events.into_iter().filter(|event| is_theirs(event) && APIS.contains(&&*event.api));
    let mut all: Vec<String> = own.map(|event| event.api).collect();
    all.dedup();
    all
}

#[test]
fn a_copier_sends_what_kafkas_sends() {
    let (recorded, _) = recording("tests/recordings/transactional-copy.txt");
    let recorded = sent(recorded, &["producer-c-1", "consumer-g-1"]);
    assert_eq!(recorded.iter().filter(|api| *api == "EndTxn").count(), 3);
    assert_eq!(sent(play("transactional-copy", 1).0, &["c"]), recorded);
}
