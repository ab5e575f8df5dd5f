//! Tests that a broker serves every API it advertises.

use super::Client;
use kafka_terrarium::base::SimDuration;
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::wire::messages::ProduceRequest;
use kafka_terrarium::wire::{ApiKey, BROKER_APIS, Request, RequestKind, Response, api_name};

/// The APIs that a real Kafka 4.1.1 broker advertised with default configs: name, minimum version, and maximum version.
/// The share APIs have the versions that Kafka 4.4.0 advertised.
const KAFKA_APIS: [(&str, i16, i16); 73] = [
    ("Produce", 0, 13),
    ("Fetch", 4, 18),
    ("ListOffsets", 1, 10),
    ("Metadata", 0, 13),
    ("OffsetCommit", 2, 9),
    ("OffsetFetch", 1, 9),
    ("FindCoordinator", 0, 6),
    ("JoinGroup", 0, 9),
    ("Heartbeat", 0, 4),
    ("LeaveGroup", 0, 5),
    ("SyncGroup", 0, 5),
    ("DescribeGroups", 0, 6),
    ("ListGroups", 0, 5),
    ("SaslHandshake", 0, 1),
    ("ApiVersions", 0, 4),
    ("CreateTopics", 2, 7),
    ("DeleteTopics", 1, 6),
    ("DeleteRecords", 0, 2),
    ("InitProducerId", 0, 5),
    ("OffsetForLeaderEpoch", 2, 4),
    ("AddPartitionsToTxn", 0, 5),
    ("AddOffsetsToTxn", 0, 4),
    ("EndTxn", 0, 5),
    ("WriteTxnMarkers", 1, 1),
    ("TxnOffsetCommit", 0, 5),
    ("DescribeAcls", 1, 3),
    ("CreateAcls", 1, 3),
    ("DeleteAcls", 1, 3),
    ("DescribeConfigs", 1, 4),
    ("AlterConfigs", 0, 2),
    ("AlterReplicaLogDirs", 1, 2),
    ("DescribeLogDirs", 1, 4),
    ("SaslAuthenticate", 0, 2),
    ("CreatePartitions", 0, 3),
    ("CreateDelegationToken", 1, 3),
    ("RenewDelegationToken", 1, 2),
    ("ExpireDelegationToken", 1, 2),
    ("DescribeDelegationToken", 1, 3),
    ("DeleteGroups", 0, 2),
    ("ElectLeaders", 0, 2),
    ("IncrementalAlterConfigs", 0, 1),
    ("AlterPartitionReassignments", 0, 1),
    ("ListPartitionReassignments", 0, 0),
    ("OffsetDelete", 0, 0),
    ("DescribeClientQuotas", 0, 1),
    ("AlterClientQuotas", 0, 1),
    ("DescribeUserScramCredentials", 0, 0),
    ("AlterUserScramCredentials", 0, 0),
    ("DescribeQuorum", 0, 2),
    ("UpdateFeatures", 0, 2),
    ("DescribeCluster", 0, 2),
    ("DescribeProducers", 0, 0),
    ("UnregisterBroker", 0, 0),
    ("DescribeTransactions", 0, 0),
    ("ListTransactions", 0, 2),
    ("ConsumerGroupHeartbeat", 0, 1),
    ("ConsumerGroupDescribe", 0, 1),
    ("ListConfigResources", 0, 1),
    ("DescribeTopicPartitions", 0, 0),
    ("ShareGroupHeartbeat", 1, 1),
    ("ShareGroupDescribe", 1, 1),
    ("ShareFetch", 1, 2),
    ("ShareAcknowledge", 1, 2),
    ("AddRaftVoter", 0, 0),
    ("RemoveRaftVoter", 0, 0),
    ("InitializeShareGroupState", 0, 0),
    ("ReadShareGroupState", 0, 0),
    ("WriteShareGroupState", 0, 1),
    ("DeleteShareGroupState", 0, 0),
    ("ReadShareGroupStateSummary", 0, 1),
    ("DescribeShareGroupOffsets", 0, 1),
    ("AlterShareGroupOffsets", 0, 0),
    ("DeleteShareGroupOffsets", 0, 0),
];

fn empty_request(api: ApiKey) -> RequestKind {
    macro_rules! empty {
        ($($api:ident),*) => {
            match api {
                // A Produce request with `acks=0` gets no response.
                ApiKey::Produce => RequestKind::Produce(ProduceRequest::default().with_acks(1)),
                $(ApiKey::$api => RequestKind::$api(Default::default()),)*
                other => panic!("{other:?} is advertised"),
            }
        };
    }
    empty!(
        Fetch,
        ListOffsets,
        Metadata,
        OffsetCommit,
        OffsetFetch,
        FindCoordinator,
        JoinGroup,
        Heartbeat,
        LeaveGroup,
        SyncGroup,
        DescribeGroups,
        ListGroups,
        ApiVersions,
        CreateTopics,
        DeleteTopics,
        DeleteRecords,
        InitProducerId,
        AddPartitionsToTxn,
        AddOffsetsToTxn,
        EndTxn,
        DescribeTransactions,
        ListTransactions,
        WriteTxnMarkers,
        TxnOffsetCommit,
        DescribeProducers,
        OffsetForLeaderEpoch,
        DescribeConfigs,
        AlterConfigs,
        AlterReplicaLogDirs,
        DescribeLogDirs,
        CreatePartitions,
        DeleteGroups,
        ElectLeaders,
        IncrementalAlterConfigs,
        AlterPartitionReassignments,
        ListPartitionReassignments,
        OffsetDelete,
        DescribeQuorum,
        UpdateFeatures,
        DescribeCluster,
        UnregisterBroker,
        ListConfigResources,
        DescribeTopicPartitions,
        ConsumerGroupHeartbeat,
        ConsumerGroupDescribe,
        DescribeAcls,
        CreateAcls,
        DeleteAcls,
        SaslHandshake,
        SaslAuthenticate,
        CreateDelegationToken,
        RenewDelegationToken,
        ExpireDelegationToken,
        DescribeDelegationToken,
        DescribeClientQuotas,
        AlterClientQuotas,
        DescribeUserScramCredentials,
        AlterUserScramCredentials,
        AddRaftVoter,
        RemoveRaftVoter,
        ShareGroupHeartbeat,
        ShareGroupDescribe,
        ShareFetch,
        ShareAcknowledge,
        InitializeShareGroupState,
        ReadShareGroupState,
        WriteShareGroupState,
        DeleteShareGroupState,
        ReadShareGroupStateSummary,
        DescribeShareGroupOffsets,
        AlterShareGroupOffsets,
        DeleteShareGroupOffsets
    )
}

#[test]
fn brokers_advertise_the_same_apis_and_versions_as_kafka() {
    let ours: Vec<_> = BROKER_APIS.iter().map(|range| (api_name(range.api), range.min, range.max)).collect();
    assert_eq!(ours, KAFKA_APIS.map(|(name, min, max)| (name.to_owned(), min, max)));
}

#[test]
#[ignore = "CI tier"]
fn every_advertised_version_gets_a_response() {
    for range in BROKER_APIS {
        // As in Kafka, Produce is advertised from version 0 but only served from version 3.
        let first = if range.api == ApiKey::Produce { 3 } else { range.min };
        for version in first..=range.max {
            Client::connect().request(range.api, version, empty_request(range.api));
        }
    }
}

/// Faults to apply to a cluster of three brokers and three controllers before sending requests to broker 1.
const FAULT_SCRIPTS: [&str; 8] = [
    "crash controller 101\ncrash controller 102\ncrash controller 103\nrun 1s",
    "crash controller 101\ncrash controller 102\nrun 5s",
    "pause controller()",
    "stop controller()\nrun 100ms",
    "cut broker 1 controller 101\ncut broker 1 controller 102\ncut broker 1 controller 103\nrun 15s",
    "crash broker 2\npause broker 3",
    "stop broker 1",
    "crash broker 1\nrun 1s\nstart broker 1\nrun 9s",
];

/// A broker that is starting or stopping may close the connection. Otherwise it must respond, even if only with an
/// error.
#[test]
#[ignore = "CI tier"]
fn every_api_responds_in_an_unhealthy_cluster() {
    for state in FAULT_SCRIPTS {
        let script = format!("cluster --brokers 3 --controllers 3\n{state}");
        let mut runner = Runner::new(Script::parse(&script).expect("a script"), 1);
        runner.finish();
        assert_eq!(runner.stopped(), None);
        let mut world = runner.world().clone();
        let conns = BROKER_APIS.iter().map(|_| world.external_connect(1).expect("broker 1")).collect::<Vec<_>>();
        world.run_until(world.now() + SimDuration::from_millis(100));
        for (range, conn) in BROKER_APIS.iter().zip(&conns) {
            let (api, version, body) = (range.api, range.max, empty_request(range.api));
            let request = Request { api, version, correlation_id: 1, client_id: "outside".into(), body };
            world.external_send(*conn, request.frame().slice(4..));
        }
        // Forwarded requests are queued, and each can take up to `request.timeout.ms`.
        world.run_until(world.now() + SimDuration::from_secs(120));
        for (range, conn) in BROKER_APIS.iter().zip(conns) {
            let may_close = state.contains("stop broker 1") || state.contains("start broker 1");
            let is_closed = !world.external_is_open(conn);
            match &world.external_take(conn)[..] {
                [frame] => assert!(Response::decode(&frame.slice(4..), range.api, range.max).is_ok()),
                _ => assert!(may_close && is_closed, "no response to {:?} after {state:?}", range.api),
            }
        }
    }
}
