//! Tests client quotas from an external client. The expected behavior comes from Kafka 4.1.1.

use super::{Client, batch, fetch_body, produce_body};
use kafka_terrarium::base::SimDuration;
use kafka_terrarium::sim::{Applied, Command};
use kafka_terrarium::tools::Invocation;
use kafka_terrarium::wire::acl::Caller;
use kafka_terrarium::wire::messages::create_topics_request::CreatableTopic;
use kafka_terrarium::wire::messages::{CreateTopicsRequest, FetchResponse};
use kafka_terrarium::wire::{ApiKey, ErrorCode, Request, RequestKind, ResponseKind, TopicName};

impl Client {
    /// Runs `kafka-configs.sh --alter`.
    pub(super) fn configure(&mut self, args: &str) {
        let tool = Invocation::new("kafka-configs", args.split(' ').chain(["--alter"]));
        let Ok(Applied::Tool(host)) = self.world.apply("", &Command::Tool(tool)) else { panic!("a tool runs") };
        self.wait(2_000);
        assert_eq!(self.world.tool_output(host).map(|output| output.exit), Some(0), "{args}");
    }

    fn fetch_in_session(&mut self, id: i32, epoch: i32, offset: i64) -> FetchResponse {
        let RequestKind::Fetch(body) = fetch_body(12, self.topic_id(), offset, -1) else { panic!("Fetch") };
        let body = body.with_session_id(id).with_session_epoch(epoch);
        let ResponseKind::Fetch(response) = self.request(ApiKey::Fetch, 12, body.into()) else { panic!("Fetch") };
        response
    }
}

#[test]
fn a_producer_is_throttled_until_its_average_rate_meets_the_quota() {
    let mut client = Client::connect();
    client.configure("--client outside --add-config producer_byte_rate=100");
    let body = produce_body(9, 1, client.topic_id(), batch(500));
    let (api, client_id) = (ApiKey::Produce, "outside".into());
    let bytes = Request { api, version: 9, correlation_id: 0, client_id, body: body.clone() }.size() as u64 - 4;
    assert_eq!(client.request(api, 9, body.clone()).throttle_time(), None, "a burst of ten seconds' quota is allowed");
    // Each byte costs 10 ms. Subtract the ten empty windows and the half second since the first request.
    let wait = 2 * bytes * 10 - 10_500;
    assert_eq!(client.request(api, 9, body.clone()).throttle_time(), Some(SimDuration::from_millis(wait)));
    client.send(api, 9, body);
    client.wait(wait - 1_010);
    assert_eq!(client.log_end_offset(), 2, "the throttled request is written, and the next is not read");
    client.wait(20);
    assert_eq!(client.log_end_offset(), 3);
}

#[test]
fn requests_from_a_throttled_client_are_written_after_it_disconnects() {
    let mut client = Client::connect();
    client.configure("--client-defaults --add-config producer_byte_rate=100");
    for _ in 0..4 {
        client.send(ApiKey::Produce, 9, produce_body(9, 0, client.topic_id(), batch(700)));
    }
    client.world.external_close(client.conn);
    assert_eq!(client.log_end_offset(), 2);
    client.wait(30_000);
    assert_eq!(client.log_end_offset(), 4);
    let broker = client.world.brokers().find_map(|(_, server)| server.broker()).expect("it runs");
    assert_eq!(broker.connection_count(), 0);
}

#[test]
fn a_throttled_fetch_is_empty_and_does_not_count() {
    let mut client = Client::connect();
    client.configure("--user-defaults --add-config consumer_byte_rate=100");
    client.produce(9, 1, batch(600));
    let first = client.fetch_in_session(0, 0, 0);
    assert_eq!((first.throttle_time_ms, first.responses.len()), (0, 1));
    let full = client.fetch_in_session(0, 0, 0);
    let bytes = ResponseKind::Fetch(first.clone()).size(12) as i32 + 4;
    assert_eq!((full.throttle_time_ms, full.session_id, full.responses.len()), (2 * bytes * 10 - 10_500, 0, 0));
    client.wait(6_000);
    let next = client.fetch_in_session(first.session_id, 1, 0);
    assert_eq!(next.throttle_time_ms, 2 * bytes * 10 - 10_000);
    assert_eq!((next.session_id, next.responses.len()), (first.session_id, 0));
    client.wait(6_000);
    assert_eq!(client.fetch_in_session(first.session_id, 2, 0), first);
}

#[test]
fn the_most_specific_quota_applies() {
    let both = "user-principal 'ANONYMOUS', client-id 'outside'";
    let (user, id) = both.split_once(", ").expect("two parts");
    let weakest_first = [
        ("--client-defaults", id),
        ("--client outside", id),
        ("--user-defaults", user),
        ("--user-defaults --client-defaults", both),
        ("--user-defaults --client outside", both),
        ("--user ANONYMOUS", user),
        ("--user ANONYMOUS --client-defaults", both),
        ("--user ANONYMOUS --client outside", both),
    ];
    let mut client = Client::connect();
    for (limit, (entity, shared_by)) in (1..).zip(weakest_first) {
        client.configure(&format!("{entity} --add-config producer_byte_rate={limit}"));
        let quotas = client.world.cluster_metadata().expect("it runs").quotas();
        let quota = quotas.of("producer_byte_rate", &Caller::ANONYMOUS, &"outside".into()).expect("one is set");
        assert_eq!((quota.limit, &*quota.shared_by.to_string()), (f64::from(limit), shared_by), "{entity}");
        assert_eq!(quotas.of("consumer_byte_rate", &Caller::ANONYMOUS, &"outside".into()), None);
    }
}

#[test]
fn creating_too_many_partitions_throttles_the_next_topic() {
    let mut client = Client::connect();
    client.configure("--client outside --add-config controller_mutation_rate=1");
    let mut create = |version, name: &'static str, partitions| {
        client.conn = client.world.external_connect(1).expect("broker 1");
        client.wait(500);
        let topic = CreatableTopic::default().with_name(TopicName(name.into())).with_replication_factor(1);
        let body = CreateTopicsRequest::default().with_topics(vec![topic.with_num_partitions(partitions)]);
        let ResponseKind::CreateTopics(response) = client.request(ApiKey::CreateTopics, version, body.into()) else {
            panic!()
        };
        let seconds = (response.throttle_time_ms + 500) / 1_000;
        (ErrorCode(response.topics[0].error_code), seconds, client.world.external_is_ready(client.conn))
    };
    // The bucket holds 11 tokens, and the requests are one second apart.
    assert_eq!(create(6, "a", 15), (ErrorCode::NONE, 0, true));
    assert_eq!(create(6, "b", 1), (ErrorCode::THROTTLING_QUOTA_EXCEEDED, 3, false));
    assert_eq!(create(5, "b", 2), (ErrorCode::NONE, 4, false), "an older client is served, and waits afterward");
}
