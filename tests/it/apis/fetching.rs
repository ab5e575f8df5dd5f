//! Tests the contents and timing of fetches from two topics. The expected results come from a real broker.

use super::*;
use uuid::Uuid;

/// A fetch session that reads at most 300 bytes per topic at a time, and waits for 1,000 bytes in total.
struct FetchSession {
    client: Client,
    session_id: i32,
    epoch: i32,
    topics: [Uuid; 2],
    offsets: [i64; 2],
}

/// The result of a fetch: whether the broker delayed it, and the base offsets of each topic's complete batches.
type FetchedBatches = (bool, [Vec<i64>; 2]);

impl FetchSession {
    /// Creates one topic with twelve single-record batches, and one with three 30-record batches that far exceed the
    /// limit.
    fn new() -> Self {
        let mut client = Client::connect();
        let topics = ["small", "large"].map(|name| {
            let args = format!("--create --topic {name} --partitions 1 --replication-factor 1");
            client.world.apply("", &Command::Tool(Invocation::new("kafka-topics", args.split(' ')))).unwrap();
            client.wait(1_000);
            client.world.topics().iter().find(|topic| &*topic.name == name).expect("the topic was created").id
        });
        let record = Record { timestamp_ms: 5, value: Some(vec![b'v'; 100].into()), ..Record::default() };
        for (id, batches, records) in [(topics[0], 12, 1), (topics[1], 3, 30)] {
            for _ in 0..batches {
                let body = produce_body(13, 1, id, records::build(&vec![record.clone(); records]));
                client.request(ApiKey::Produce, 13, body);
            }
        }
        client.response_wait_ms = 100;
        Self { client, session_id: 0, epoch: 0, topics, offsets: [0; 2] }
    }

    fn fetch(&mut self) -> FetchedBatches {
        let topic = |index: usize| {
            let partition =
                FetchPartition::default().with_fetch_offset(self.offsets[index]).with_partition_max_bytes(300);
            FetchTopic::default().with_topic_id(self.topics[index]).with_partitions(vec![partition])
        };
        let request = FetchRequest::default()
            .with_max_bytes(50 << 20)
            .with_min_bytes(1_000)
            .with_max_wait_ms(500)
            .with_session_id(self.session_id)
            .with_session_epoch(self.epoch)
            .with_topics(vec![topic(0), topic(1)]);
        self.client.send(ApiKey::Fetch, 18, RequestKind::Fetch(request));
        let mut frames = self.client.world.external_take(self.client.conn);
        let is_delayed = frames.is_empty();
        if is_delayed {
            self.client.wait(450);
            frames = self.client.world.external_take(self.client.conn);
        }
        let response = Response::decode(&frames[0].slice(4..), ApiKey::Fetch, 18).expect("a valid response");
        let ResponseKind::Fetch(response) = response.body else { panic!("Fetch") };
        self.session_id = response.session_id;
        self.epoch += 1;
        let mut fetched = [Vec::new(), Vec::new()];
        for topic in &response.responses {
            let index = self.topics.iter().position(|id| *id == topic.topic_id).expect("the partition was requested");
            let bytes = topic.partitions[0].records.clone().unwrap_or_default();
            for (header, _) in records::split(bytes).expect("whole batches, and a part of one") {
                fetched[index].push(header.base_offset);
                self.offsets[index] = header.next_offset();
            }
        }
        (is_delayed, fetched)
    }
}

/// A batch that doesn't fit is left out, so its topic keeps its position while topics that returned data move to the
/// back. Once its topic is first, the batch is returned whole, and is large enough to complete the fetch immediately.
#[test]
fn an_oversized_batch_is_not_starved() {
    let mut session = FetchSession::new();
    let fetched: Vec<FetchedBatches> = (0..6).map(|_| session.fetch()).collect();
    let expected = [
        (true, [vec![0], vec![]]),
        (true, [vec![1], vec![]]),
        (false, [vec![2], vec![0]]),
        (false, [vec![3], vec![30]]),
        (false, [vec![4], vec![60]]),
        (true, [vec![5], vec![]]),
    ];
    assert_eq!(fetched, expected);
}
