//! Tests that a copier sends the same requests in the same order as Kafka's `TransactionalMessageCopier`, in every
//! transaction.

use super::wire::Event;
use super::{read_recording, run_scenario};

/// The requests whose order the application determines. Retry counts and the timing of metadata and fetch requests are
/// random.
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

/// Returns the requests that these clients sent, with consecutive repeats collapsed.
fn sent_requests(events: Vec<Event>, clients: &[&str]) -> Vec<String> {
    let is_client_request = |event: &Event| clients.contains(&&*event.client) && !event.response;
    let requests = events.into_iter().filter(|event| is_client_request(event) && APIS.contains(&&*event.api));
    let mut apis: Vec<String> = requests.map(|event| event.api).collect();
    apis.dedup();
    apis
}

#[test]
fn a_copier_sends_the_same_requests_as_kafkas_copier() {
    let (recorded, _) = read_recording("tests/recordings/transactional-copy.txt");
    let recorded = sent_requests(recorded, &["producer-c-1", "consumer-g-1"]);
    assert_eq!(recorded.iter().filter(|api| *api == "EndTxn").count(), 3);
    assert_eq!(sent_requests(run_scenario("transactional-copy", 1).0, &["c"]), recorded);
}
