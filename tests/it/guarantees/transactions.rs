//! Tests the `read_committed` guarantees, using mutants that violate them. An external client acts as both the
//! transactional producer and the coordinator.

use super::{run, violated_guarantees, violation_text};
use kafka_terrarium::base::{ConnId, SimDuration, TopicPartition};
use kafka_terrarium::machine::Mutant;
use kafka_terrarium::script::Runner;
use kafka_terrarium::sim::World;
use kafka_terrarium::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_terrarium::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kafka_terrarium::wire::messages::{ProduceRequest, ProducerId, TransactionalId, WriteTxnMarkersRequest};
use kafka_terrarium::wire::records::{self, ProducerStamp, Record};
use kafka_terrarium::wire::{ApiKey, Request, RequestKind, StrBytes, TopicName};

/// Two partitions, and a group that reads them with `read_committed`.
const SCRIPT: &str = "cluster --brokers 1 --controllers combined --set offsets.topic.num.partitions=1 \
                      --set offsets.topic.replication.factor=1 --set group.initial.rebalance.delay.ms=0 \
                      --set transaction.partition.verification.enable=false\n\
                      kafka-topics.sh --create --topic t --partitions 2\n\
                      consumer c --topic t --group g --consumer-property isolation.level=read_committed \
                      --consumer-property auto.offset.reset=earliest --consumer-property auto.commit.interval.ms=500\n\
                      run 8s\n";

/// An external client that acts as both the producer and the coordinator.
struct ExternalTxnClient {
    runner: Runner,
    conn: ConnId,
}

impl ExternalTxnClient {
    fn new(mutant: Option<Mutant>) -> Self {
        let mut runner = run(SCRIPT, 1, mutant);
        let conn = runner.world_mut().external_connect(1).expect("there is a broker 1");
        let mut client = Self { runner, conn };
        client.wait();
        client
    }

    fn world(&mut self) -> &mut World {
        self.runner.world_mut()
    }

    fn wait(&mut self) {
        let until = self.world().now() + SimDuration::from_secs(2);
        self.world().run_until(until);
    }

    fn send(&mut self, api: ApiKey, version: i16, body: RequestKind) {
        let client_id = StrBytes::from_static_str("outside");
        let frame = Request { api, version, correlation_id: 1, client_id, body }.frame();
        let conn = self.conn;
        self.world().external_send(conn, frame.slice(4..));
        self.wait();
        assert_eq!(self.world().external_take(conn).len(), 1, "{api:?} should get a response");
    }

    /// Writes two records, in the transaction of `epoch` if one is given.
    fn write(&mut self, partition: i32, epoch: Option<i16>) {
        let plain = records::build(&[Record::default(), Record::default()]);
        let stamped = |epoch| {
            let stamp = ProducerStamp { producer_id: 7, epoch, base_sequence: 0 };
            records::in_transaction(&records::restamp(&plain, stamp))
        };
        let batch = epoch.map_or_else(|| plain.clone(), stamped);
        let data = PartitionProduceData::default().with_index(partition).with_records(Some(batch));
        let topic = TopicProduceData::default().with_name(topic()).with_partition_data(vec![data]);
        let id = epoch.map(|_| TransactionalId(StrBytes::from_static_str("tx")));
        let body = ProduceRequest::default().with_acks(-1).with_timeout_ms(1_000).with_transactional_id(id);
        // From version 12 on, the leader would ask the real coordinator to add the partition, but it doesn't know this
        // producer.
        self.send(ApiKey::Produce, 11, RequestKind::Produce(body.with_topic_data(vec![topic])));
    }

    /// Writes a marker with this epoch, which ends the previous epoch's transaction in the partition.
    fn write_marker(&mut self, partition: i32, epoch: i16, is_commit: bool) {
        let topic = WritableTxnMarkerTopic::default().with_name(topic()).with_partition_indexes(vec![partition]);
        let marker = WritableTxnMarker::default()
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(epoch)
            .with_transaction_result(is_commit)
            .with_topics(vec![topic]);
        let body = WriteTxnMarkersRequest::default().with_markers(vec![marker]);
        self.send(ApiKey::WriteTxnMarkers, 1, RequestKind::WriteTxnMarkers(body));
    }
}

fn topic() -> TopicName {
    TopicName(StrBytes::from_static_str("t"))
}

/// Writes an aborted transaction with a non-transactional batch in the middle, and then a committed transaction.
fn two_transactions(mutant: Option<Mutant>) -> ExternalTxnClient {
    let mut client = ExternalTxnClient::new(mutant);
    client.write(0, Some(0));
    client.write(0, None);
    client.write_marker(0, 1, false);
    client.write(0, Some(1));
    client.write_marker(0, 2, true);
    client
}

#[test]
fn a_read_committed_consumer_gets_exactly_the_committed_records() {
    let mut client = two_transactions(None);
    assert!(violated_guarantees(&client.runner).is_empty(), "{:?}", client.world().guarantees());
    let tp = TopicPartition::new("t", 0);
    let consumer = client.world().consumer("c").expect("it reads");
    assert_eq!((consumer.delivered(), consumer.positions()[0].clone()), (4, (tp.clone(), 8)));
    // Markers and aborted records don't count as unprocessed.
    let group = client.world().group("g").expect("its group");
    assert_eq!(group.committed.iter().find(|(of, _)| *of == tp), Some(&(tp, 8)));
    assert_eq!((client.world().unprocessed("g"), client.world().duplicates("g")), (0, 0));
}

#[test]
fn aborted_unread_breaks_when_a_consumer_returns_aborted_records() {
    let mutated = two_transactions(Some(Mutant::ConsumerTakesWhatWasAborted));
    assert_eq!(violated_guarantees(&mutated.runner), ["aborted-unread"]);
    let expected = "a read_committed consumer of t-0 received 4 records from offsets 0 to 3, but should have received only 2: the transaction at offset 0 was \
                aborted";
    assert_eq!(violation_text(&mutated.runner, "aborted-unread"), expected);
}

#[test]
fn transactions_whole_breaks_when_a_leader_ignores_open_transactions() {
    let mut mutated = ExternalTxnClient::new(Some(Mutant::LeaderIgnoresOpenTransactions));
    mutated.write(0, Some(0));
    assert_eq!(violated_guarantees(&mutated.runner), ["transactions-whole"]);
    let description = violation_text(&mutated.runner, "transactions-whole");
    assert!(description.ends_with("the transaction at offset 0 was still open"), "{description}");
}

#[test]
fn transactions_whole_breaks_when_partitions_disagree_on_the_outcome() {
    let violation_for = |is_second_committed| {
        let mut client = ExternalTxnClient::new(None);
        client.write(0, Some(0));
        client.write(1, Some(0));
        client.write_marker(0, 1, true);
        client.write_marker(1, 1, is_second_committed);
        violation_text(&client.runner, "transactions-whole")
    };
    assert_eq!(violation_for(true), "");
    assert_eq!(violation_for(false), "a transaction from producer 7 was committed in t-0 but aborted in t-1");
}
