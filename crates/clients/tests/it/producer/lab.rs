//! A producer test harness in which the test plays the brokers.
//!
//! Connections succeed immediately. The harness responds to ApiVersions, Metadata, and transaction requests,
//! successfully unless the test injects an error. The test responds to produce requests manually.

use crate::client_lab::{Brokers, IsolatedClient, api_versions, endpoint, metadata, text};
use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use terrarium_base::{ConnId, Endpoint, SimDuration, SimTime};
use terrarium_clients::client::{Producer, ProducerConfig, ProducerRecord};
use terrarium_protocol::machine::Input;
use terrarium_protocol::wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use terrarium_protocol::wire::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use terrarium_protocol::wire::messages::api_versions_response::FinalizedFeatureKey;
use terrarium_protocol::wire::messages::find_coordinator_response::Coordinator;
use terrarium_protocol::wire::messages::produce_request::PartitionProduceData;
use terrarium_protocol::wire::messages::produce_response::{
    NodeEndpoint, PartitionProduceResponse, TopicProduceResponse,
};
use terrarium_protocol::wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use terrarium_protocol::wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use terrarium_protocol::wire::messages::{
    AddOffsetsToTxnResponse, AddPartitionsToTxnResponse, ApiVersionsResponse, EndTxnResponse, FindCoordinatorResponse,
    InitProducerIdResponse, MetadataRequest, MetadataResponse, ProduceResponse, ProducerId, TxnOffsetCommitResponse,
};
use terrarium_protocol::wire::records::{self, BatchHeader, Record};
use terrarium_protocol::wire::{ApiKey, BrokerId, ErrorCode, Request, RequestKind, ResponseKind, StrBytes, TopicName};
use uuid::Uuid;

/// A pending produce request.
pub(crate) struct PendingProduceRequest {
    pub(crate) at: SimTime,
    pub(crate) broker: i32,
    pub(crate) conn: ConnId,
    request: Arc<Request>,
    topic: (TopicName, Uuid),
    /// Each partition, with its batch header and batch bytes.
    pub(crate) batches: Vec<(i32, BatchHeader, bytes::Bytes)>,
}

impl PendingProduceRequest {
    /// Returns the first batch's producer epoch and base sequence.
    pub(crate) fn epoch_and_sequence(&self) -> (i16, i32) {
        (self.batches[0].1.producer_epoch, self.batches[0].1.base_sequence)
    }

    pub(crate) fn partitions(&self) -> Vec<i32> {
        self.batches.iter().map(|(index, ..)| *index).collect()
    }

    pub(crate) fn record_count(&self) -> i32 {
        self.batches.iter().map(|(_, header, _)| header.record_count).sum()
    }
}

pub(crate) struct Lab {
    isolated: IsolatedClient<Producer>,
    pub(crate) connected_to: Vec<u16>,
    pub(crate) refused_ports: BTreeSet<u16>,
    /// Each partition's leader and leader epoch, shared by all topics.
    pub(crate) leaders: Vec<(i32, i32)>,
    /// The topics in each Metadata request.
    pub(crate) metadata_requests: Vec<Vec<String>>,
    /// Whether to hold Metadata requests instead of responding.
    pub(crate) holds_metadata: bool,
    held_metadata_requests: Vec<(ConnId, Arc<Request>)>,
    /// The InitProducerId results to return, in order. After these, IDs start at 7.
    pub(crate) init_responses: Vec<(ErrorCode, i64, i16)>,
    pub(crate) init_requests: Vec<SimTime>,
    pub(crate) produced: Vec<PendingProduceRequest>,
    /// The cluster's `transaction.version`.
    transaction_version: i16,
    /// The API, version, and broker of each transaction or produce request.
    pub(crate) request_log: Vec<String>,
    /// Errors to inject, by API.
    pub(crate) errors: Vec<(ApiKey, ErrorCode)>,
    /// An API that never gets a response.
    pub(crate) ignored_api: Option<ApiKey>,
}

impl Deref for Lab {
    type Target = IsolatedClient<Producer>;

    fn deref(&self) -> &Self::Target {
        &self.isolated
    }
}

impl DerefMut for Lab {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.isolated
    }
}

impl Brokers for Lab {
    type Client = Producer;

    fn isolated(&mut self) -> &mut IsolatedClient<Producer> {
        &mut self.isolated
    }

    fn accepts(&mut self, to: &Endpoint) -> bool {
        self.connected_to.push(to.port);
        !self.refused_ports.contains(&to.port)
    }

    fn handle_request(&mut self, broker: i32, conn: ConnId, request: &Arc<Request>) {
        let body = match &request.body {
            RequestKind::ApiVersions(_) => ResponseKind::ApiVersions(self.api_versions()),
            RequestKind::Metadata(body) => {
                self.metadata_requests.push(topics(body));
                if self.holds_metadata {
                    return self.held_metadata_requests.push((conn, request.clone()));
                }
                ResponseKind::Metadata(self.metadata(body))
            }
            RequestKind::InitProducerId(body) if body.transactional_id.is_none() => {
                ResponseKind::InitProducerId(self.init_producer_id_response())
            }
            RequestKind::Produce(body) => {
                self.request_log.push(format!("Produce v{} to {broker}", request.version));
                let data = body.topic_data.iter().flat_map(|topic| &topic.partition_data);
                let batch = |data: &PartitionProduceData| {
                    let bytes = data.records.clone().expect("a batch");
                    (data.index, records::check_crc(&bytes).expect("the CRC is valid"), bytes)
                };
                let topic = (body.topic_data[0].name.clone(), body.topic_data[0].topic_id);
                let (at, request) = (self.now, request.clone());
                self.produced.push(PendingProduceRequest {
                    at,
                    broker,
                    conn,
                    request,
                    topic,
                    batches: data.map(batch).collect(),
                });
                return;
            }
            body => {
                // FindCoordinator can go to any broker.
                let target = if request.api == ApiKey::FindCoordinator { 0 } else { broker };
                self.request_log.push(format!("{:?} v{} to {target}", request.api, request.version));
                if self.ignored_api == Some(request.api) {
                    return;
                }
                let error = self.errors.iter().position(|(api, _)| *api == request.api);
                let error = error.map_or(ErrorCode::NONE, |at| self.errors.remove(at).1);
                transaction_response(body, request.version, error)
            }
        };
        self.respond(conn, request, body);
    }
}

fn topics(request: &MetadataRequest) -> Vec<String> {
    let names = request.topics.iter().flatten().filter_map(|topic| topic.name.as_ref());
    names.map(|name| name.to_string()).collect()
}

impl Lab {
    /// Creates a producer for topic `t`, which has one partition per entry in `leaders`.
    pub(crate) fn new(configs: &[(&str, &str)], leaders: &[i32]) -> Self {
        Self::with_init_responses(configs, leaders, Vec::new())
    }

    pub(crate) fn with_init_responses(
        configs: &[(&str, &str)],
        leaders: &[i32],
        init_responses: Vec<(ErrorCode, i64, i16)>,
    ) -> Self {
        let mut config = ProducerConfig::default();
        for (name, value) in configs.iter() {
            config.set(name, value).expect("the config is valid");
        }
        config.validate().expect("the configs are valid");
        let mut lab = Self {
            isolated: IsolatedClient::new(Producer::new("p", "t", config, None, vec![endpoint(9)])),
            connected_to: Vec::new(),
            refused_ports: BTreeSet::new(),
            leaders: leaders.iter().map(|leader| (*leader, 0)).collect(),
            metadata_requests: Vec::new(),
            holds_metadata: false,
            held_metadata_requests: Vec::new(),
            init_responses,
            init_requests: Vec::new(),
            produced: Vec::new(),
            transaction_version: 0,
            request_log: Vec::new(),
            errors: Vec::new(),
            ignored_api: None,
        };
        lab.input(Input::Started);
        lab
    }

    /// Creates a transactional producer for `t`, whose only partition is led by broker 1. `version` is the cluster's
    /// `transaction.version`.
    pub(crate) fn transactional(version: i16, configs: &[(&str, &str)]) -> Self {
        let mut lab = Self::new(&[&[("transactional.id", "tx"), ("linger.ms", "0")], configs].concat(), &[1]);
        lab.transaction_version = version;
        lab
    }

    fn api_versions(&self) -> ApiVersionsResponse {
        let feature = FinalizedFeatureKey::default().with_name(StrBytes::from_static_str("transaction.version"));
        let feature = feature.with_max_version_level(self.transaction_version);
        api_versions().with_finalized_features_epoch(1).with_finalized_features(vec![feature])
    }

    fn init_producer_id_response(&mut self) -> InitProducerIdResponse {
        let now = self.now;
        self.init_requests.push(now);
        let scripted = (!self.init_responses.is_empty()).then(|| self.init_responses.remove(0));
        let next = 6 + self.init_requests.len() as i64;
        let (error, id, epoch) = scripted.unwrap_or((ErrorCode::NONE, next, 0));
        let response = InitProducerIdResponse::default().with_error_code(error.0);
        response.with_producer_id(ProducerId(id)).with_producer_epoch(epoch)
    }

    fn metadata(&self, request: &MetadataRequest) -> MetadataResponse {
        metadata(
            topics(request).into_iter().map(|name| (name.clone(), topic_id(&name), self.leaders.clone())).collect(),
        )
    }

    /// Returns the topics of each Metadata request since the last call.
    pub(crate) fn take_metadata(&mut self) -> Vec<Vec<String>> {
        std::mem::take(&mut self.metadata_requests)
    }

    /// Responds to the held Metadata requests and stops holding new ones.
    pub(crate) fn release_metadata(&mut self) {
        self.holds_metadata = false;
        for (conn, request) in std::mem::take(&mut self.held_metadata_requests) {
            let RequestKind::Metadata(body) = &request.body else { panic!("a Metadata") };
            let body = self.metadata(body);
            self.respond(conn, &request, ResponseKind::Metadata(body));
        }
    }

    /// Advances time, waking the producer at its deadlines.
    pub(crate) fn run(&mut self, ms: u64) {
        let until = self.now + SimDuration::from_millis(ms);
        for _ in 0..100_000 {
            match self.client.next_deadline().filter(|at| *at <= until) {
                Some(at) => {
                    self.now = self.now.max(at);
                    self.input(Input::Woken);
                }
                None => {
                    self.now = until;
                    return;
                }
            }
        }
        panic!("the client is stuck in a wakeup loop at {}", self.now);
    }

    /// Advances time and responds to every produce request.
    pub(crate) fn settle_for(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            self.run(10);
            self.settle();
        }
    }

    /// Sends a record to `topic`.
    pub(crate) fn send_to(&mut self, topic: &str, size: usize) {
        let record = Record { value: Some(vec![b'v'; size].into()), ..Record::default() };
        let record = ProducerRecord { topic: Some(topic.into()), record, ..ProducerRecord::default() };
        self.with_client(|producer, ctx| producer.send(record, ctx).expect("the producer accepts the record"));
    }

    /// Sends a keyless record to `partition`.
    pub(crate) fn send(&mut self, partition: i32, size: usize) {
        self.send_keyless(Some(partition), size);
    }

    pub(crate) fn send_keyless(&mut self, partition: Option<i32>, size: usize) {
        assert_eq!(self.try_send_keyless(partition, size), None, "the producer accepts the record");
    }

    /// Sends a keyless record, and returns the error if it fails immediately.
    pub(crate) fn try_send_keyless(&mut self, partition: Option<i32>, size: usize) -> Option<String> {
        let record = Record { value: Some(vec![b'v'; size].into()), ..Record::default() };
        let record = ProducerRecord { partition, record, ..ProducerRecord::default() };
        let mut failure = None;
        self.with_client(|producer, ctx| failure = producer.send(record, ctx).err());
        failure.map(|error| error.0)
    }

    pub(crate) fn close(&mut self) {
        self.with_client(Producer::close);
    }

    pub(crate) fn flush(&mut self) {
        self.with_client(Producer::flush);
    }

    /// Sends a record in its own batch by waiting out `linger.ms`.
    pub(crate) fn send_batch(&mut self, partition: i32) {
        self.send(partition, 10);
        self.run(5);
    }

    /// Like `send_batch`, but lets the partitioner choose.
    pub(crate) fn send_batch_anywhere(&mut self, size: usize) {
        self.send_keyless(None, size);
        self.run(5);
    }

    /// Takes the oldest produce request.
    pub(crate) fn take(&mut self) -> PendingProduceRequest {
        assert!(!self.produced.is_empty(), "no pending produce request at {}", self.now);
        self.produced.remove(0)
    }

    /// Responds to a request with the same result for every partition.
    pub(crate) fn respond_to_produce(&mut self, produced: &PendingProduceRequest, error: ErrorCode) {
        self.respond_to_produce_with(produced, |response| response.with_error_code(error.0), Vec::new());
    }

    pub(crate) fn respond_to_produce_with(
        &mut self,
        produced: &PendingProduceRequest,
        fill: impl Fn(PartitionProduceResponse) -> PartitionProduceResponse,
        nodes: Vec<NodeEndpoint>,
    ) {
        let partition_response = |index: i32| {
            let response = PartitionProduceResponse::default().with_index(index).with_base_offset(100);
            fill(response.with_log_start_offset(0))
        };
        let topic = TopicProduceResponse::default()
            .with_name(produced.topic.0.clone())
            .with_topic_id(produced.topic.1)
            .with_partition_responses(produced.partitions().into_iter().map(partition_response).collect());
        let response = ProduceResponse::default().with_responses(vec![topic]).with_node_endpoints(nodes);
        self.respond(produced.conn, &produced.request, ResponseKind::Produce(response));
    }

    /// Responds to produce requests until none are left.
    pub(crate) fn settle(&mut self) {
        while !self.produced.is_empty() {
            let produced = self.take();
            self.respond_to_produce(&produced, ErrorCode::NONE);
        }
    }
}

/// Builds the response to a transaction request. Broker 2 is always the coordinator.
fn transaction_response(request: &RequestKind, version: i16, error: ErrorCode) -> ResponseKind {
    let code = error.0;
    match request {
        RequestKind::FindCoordinator(_) => {
            let address = endpoint(2);
            let coordinator = Coordinator::default().with_node_id(BrokerId(2)).with_error_code(code);
            let coordinator = coordinator.with_host(text(&address.host)).with_port(i32::from(address.port));
            FindCoordinatorResponse::default().with_coordinators(vec![coordinator]).into()
        }
        RequestKind::InitProducerId(body) => {
            let response = InitProducerIdResponse::default().with_error_code(code).with_producer_id(ProducerId(7));
            response.with_producer_epoch(body.producer_epoch + 1).into()
        }
        RequestKind::AddPartitionsToTxn(body) => {
            let partition_result = |index: &i32| {
                let result = AddPartitionsToTxnPartitionResult::default().with_partition_index(*index);
                result.with_partition_error_code(code)
            };
            let topic = |topic: &AddPartitionsToTxnTopic| {
                let partitions = topic.partitions.iter().map(partition_result).collect();
                let response = AddPartitionsToTxnTopicResult::default().with_name(topic.name.clone());
                response.with_results_by_partition(partitions)
            };
            let topics = body.v3_and_below_topics.iter().map(topic).collect();
            AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(topics).into()
        }
        RequestKind::AddOffsetsToTxn(_) => AddOffsetsToTxnResponse::default().with_error_code(code).into(),
        RequestKind::TxnOffsetCommit(body) => {
            let partition = |partition: &TxnOffsetCommitRequestPartition| {
                let response =
                    TxnOffsetCommitResponsePartition::default().with_partition_index(partition.partition_index);
                response.with_error_code(code)
            };
            let topic = |topic: &TxnOffsetCommitRequestTopic| {
                let partitions = topic.partitions.iter().map(partition).collect();
                TxnOffsetCommitResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions)
            };
            TxnOffsetCommitResponse::default().with_topics(body.topics.iter().map(topic).collect()).into()
        }
        RequestKind::EndTxn(body) => {
            let response = EndTxnResponse::default().with_error_code(code);
            match version {
                5.. => response.with_producer_id(body.producer_id).with_producer_epoch(body.producer_epoch + 1),
                _ => response.with_producer_id(ProducerId(-1)).with_producer_epoch(-1),
            }
            .into()
        }
        other => panic!("unexpected producer request: {other:?}"),
    }
}

fn topic_id(name: &str) -> Uuid {
    Uuid::from_u128(name.bytes().map(u128::from).sum())
}
