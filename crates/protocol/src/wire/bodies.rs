//! Request and response bodies, with one variant for each API that the simulation uses.
//!
//! The `kafka-protocol` crate has its own enums with every Kafka API, but the unused ones would only make the page's
//! worker larger.

use super::codec::{Reader, Structure, WriteOutcome, Writer};
use super::message::FrameError;
use super::schema::Direction;
use super::share;
use crate::base::SimDuration;
use bytes::{Bytes, BytesMut};
use kafka_protocol::messages::{self, ApiKey};
use kafka_protocol::protocol::{Decodable, Encodable};
use std::fmt;

macro_rules! bodies {
    ($(#[$doc:meta])* $kind:ident $direction:ident { $($api:ident($body:ident),)* } share { $($own:ident($plain:ident),)* }) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq)]
        pub enum $kind {
            $(#[doc = concat!("Of ", stringify!($api), ".")] $api(messages::$body),)*
            $(#[doc = concat!("Of ", stringify!($own), ".")] $own(share::$plain),)*
        }

        impl $kind {
            /// Encodes the body at `version`.
            pub(super) fn encode(&self, out: &mut BytesMut, version: i16) {
                let start = out.len();
                if Writer::message(self.message(), version, self.fields(), Some(out)).fits {
                    let alike = |theirs: BytesMut| out[start..] == theirs;
                    debug_assert!(self.written_by_the_crate(version).is_none_or(alike), "{self:?} at {version}");
                }
            }

            /// Returns the encoded size at `version`.
            pub fn size(&self, version: i16) -> usize {
                let WriteOutcome { size, fits } = Writer::message(self.message(), version, self.fields(), None);
                if fits {
                    let alike = |theirs: BytesMut| size == theirs.len();
                    debug_assert!(self.written_by_the_crate(version).is_none_or(alike), "{self:?} at {version}");
                }
                size
            }

            /// Returns whether every string is short enough for the protocol ([`super::MAX_STRING_BYTES`]).
            pub fn fits(&self, version: i16) -> bool {
                Writer::message(self.message(), version, self.fields(), None).fits
            }

            /// Decodes a body at `version`.
            ///
            /// # Errors
            /// Fails if the bytes are malformed or the API isn't supported.
            pub(super) fn decode(api: ApiKey, input: &mut Reader, version: i16) -> Result<Self, FrameError> {
                let rest = input.rest();
                let mut body = Self::empty(api)?;
                input.message(body.message(), version, body.fields_mut())?;
                // A quota can be NaN, which doesn't equal itself.
                let alike = |theirs: Self| theirs == body || format!("{theirs:?}") == format!("{body:?}");
                debug_assert!(Self::read_by_the_crate(api, rest, version).is_none_or(alike), "{body:?} at {version}");
                Ok(body)
            }

            pub(super) fn empty(api: ApiKey) -> Result<Self, FrameError> {
                match api {
                    $(ApiKey::$api => Ok(Self::$api(messages::$body::default())),)*
                    $(ApiKey::$own => Ok(Self::$own(share::$plain::default())),)*
                    _ => Err(FrameError::Malformed(format!("no machine speaks {api:?}"))),
                }
            }

            pub(super) fn message(&self) -> (i16, Direction) {
                let api = match self {
                    $(Self::$api(_) => ApiKey::$api,)*
                    $(Self::$own(_) => ApiKey::$own,)*
                };
                (api as i16, Direction::$direction)
            }

            fn fields(&self) -> &dyn Structure {
                match self {
                    $(Self::$api(body) => body,)*
                    $(Self::$own(body) => body,)*
                }
            }

            fn fields_mut(&mut self) -> &mut dyn Structure {
                match self {
                    $(Self::$api(body) => body,)*
                    $(Self::$own(body) => body,)*
                }
            }

            /// Encodes the body with the `kafka-protocol` crate, as a cross-check in debug builds. Returns `None`
            /// for the share APIs, which don't use the crate's types.
            fn written_by_the_crate(&self, version: i16) -> Option<BytesMut> {
                let mut out = BytesMut::new();
                match self {
                    $(Self::$api(body) => body.encode(&mut out, version),)*
                    $(Self::$own(_) => return None,)*
                }
                .expect("machines only set fields that exist at the version");
                Some(out)
            }

            /// Decodes a body with the `kafka-protocol` crate, or returns `None` if the crate rejects it. The crate is
            /// stricter than Kafka, which treats every negative length as null.
            fn read_by_the_crate(api: ApiKey, mut bytes: Bytes, version: i16) -> Option<Self> {
                match api {
                    $(ApiKey::$api => Decodable::decode(&mut bytes, version).map(Self::$api).ok(),)*
                    _ => None,
                }
            }
        }

        /// Prints all fields in debug builds, and only the type name otherwise. The field names would add a lot to the
        /// worker's size.
        impl fmt::Debug for $kind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$api(body) if cfg!(debug_assertions) => body.fmt(f),)*
                    $(Self::$api(_) => f.write_str(stringify!($body)),)*
                    $(Self::$own(body) if cfg!(debug_assertions) => body.fmt(f),)*
                    $(Self::$own(_) => f.write_str(stringify!($plain)),)*
                }
            }
        }

        $(impl From<messages::$body> for $kind {
            fn from(body: messages::$body) -> Self {
                Self::$api(body)
            }
        })*
    };
}

bodies! {
    RequestKind Request {
        Produce(ProduceRequest),
        Fetch(FetchRequest),
        ListOffsets(ListOffsetsRequest),
        Metadata(MetadataRequest),
        ApiVersions(ApiVersionsRequest),
        CreateTopics(CreateTopicsRequest),
        Vote(VoteRequest),
        BeginQuorumEpoch(BeginQuorumEpochRequest),
        EndQuorumEpoch(EndQuorumEpochRequest),
        DescribeQuorum(DescribeQuorumRequest),
        FetchSnapshot(FetchSnapshotRequest),
        UpdateRaftVoter(UpdateRaftVoterRequest),
        AddRaftVoter(AddRaftVoterRequest),
        RemoveRaftVoter(RemoveRaftVoterRequest),
        DeleteTopics(DeleteTopicsRequest),
        DeleteRecords(DeleteRecordsRequest),
        OffsetForLeaderEpoch(OffsetForLeaderEpochRequest),
        DescribeConfigs(DescribeConfigsRequest),
        AlterConfigs(AlterConfigsRequest),
        CreatePartitions(CreatePartitionsRequest),
        ElectLeaders(ElectLeadersRequest),
        IncrementalAlterConfigs(IncrementalAlterConfigsRequest),
        UpdateFeatures(UpdateFeaturesRequest),
        DescribeCluster(DescribeClusterRequest),
        UnregisterBroker(UnregisterBrokerRequest),
        DescribeTopicPartitions(DescribeTopicPartitionsRequest),
        DescribeLogDirs(DescribeLogDirsRequest),
        AlterPartition(AlterPartitionRequest),
        Envelope(EnvelopeRequest),
        BrokerRegistration(BrokerRegistrationRequest),
        BrokerHeartbeat(BrokerHeartbeatRequest),
        AllocateProducerIds(AllocateProducerIdsRequest),
        ControllerRegistration(ControllerRegistrationRequest),
        AssignReplicasToDirs(AssignReplicasToDirsRequest),
        InitProducerId(InitProducerIdRequest),
        AddOffsetsToTxn(AddOffsetsToTxnRequest),
        AddPartitionsToTxn(AddPartitionsToTxnRequest),
        DescribeProducers(DescribeProducersRequest),
        DescribeTransactions(DescribeTransactionsRequest),
        EndTxn(EndTxnRequest),
        ListTransactions(ListTransactionsRequest),
        TxnOffsetCommit(TxnOffsetCommitRequest),
        WriteTxnMarkers(WriteTxnMarkersRequest),
        FindCoordinator(FindCoordinatorRequest),
        JoinGroup(JoinGroupRequest),
        SyncGroup(SyncGroupRequest),
        Heartbeat(HeartbeatRequest),
        LeaveGroup(LeaveGroupRequest),
        OffsetCommit(OffsetCommitRequest),
        OffsetFetch(OffsetFetchRequest),
        OffsetDelete(OffsetDeleteRequest),
        DescribeGroups(DescribeGroupsRequest),
        ListGroups(ListGroupsRequest),
        DeleteGroups(DeleteGroupsRequest),
        ListConfigResources(ListConfigResourcesRequest),
        ListPartitionReassignments(ListPartitionReassignmentsRequest),
        ConsumerGroupDescribe(ConsumerGroupDescribeRequest),
        ConsumerGroupHeartbeat(ConsumerGroupHeartbeatRequest),
        DescribeAcls(DescribeAclsRequest),
        CreateAcls(CreateAclsRequest),
        DeleteAcls(DeleteAclsRequest),
        CreateDelegationToken(CreateDelegationTokenRequest),
        RenewDelegationToken(RenewDelegationTokenRequest),
        ExpireDelegationToken(ExpireDelegationTokenRequest),
        DescribeDelegationToken(DescribeDelegationTokenRequest),
        SaslHandshake(SaslHandshakeRequest),
        SaslAuthenticate(SaslAuthenticateRequest),
        AlterPartitionReassignments(AlterPartitionReassignmentsRequest),
        AlterReplicaLogDirs(AlterReplicaLogDirsRequest),
        DescribeClientQuotas(DescribeClientQuotasRequest),
        AlterClientQuotas(AlterClientQuotasRequest),
        DescribeUserScramCredentials(DescribeUserScramCredentialsRequest),
        AlterUserScramCredentials(AlterUserScramCredentialsRequest),
    }
    share {
        ShareGroupHeartbeat(ShareGroupHeartbeatRequest),
        ShareGroupDescribe(ShareGroupDescribeRequest),
        ShareFetch(ShareFetchRequest),
        ShareAcknowledge(ShareAcknowledgeRequest),
        InitializeShareGroupState(StateRequest),
        ReadShareGroupState(StateRequest),
        WriteShareGroupState(StateRequest),
        DeleteShareGroupState(StateRequest),
        ReadShareGroupStateSummary(StateRequest),
        DescribeShareGroupOffsets(DescribeShareGroupOffsetsRequest),
        AlterShareGroupOffsets(ChangeOffsetsRequest),
        DeleteShareGroupOffsets(ChangeOffsetsRequest),
    }
}

bodies! {
    ResponseKind Response {
        Produce(ProduceResponse),
        Fetch(FetchResponse),
        ListOffsets(ListOffsetsResponse),
        Metadata(MetadataResponse),
        ApiVersions(ApiVersionsResponse),
        CreateTopics(CreateTopicsResponse),
        Vote(VoteResponse),
        BeginQuorumEpoch(BeginQuorumEpochResponse),
        EndQuorumEpoch(EndQuorumEpochResponse),
        DescribeQuorum(DescribeQuorumResponse),
        FetchSnapshot(FetchSnapshotResponse),
        UpdateRaftVoter(UpdateRaftVoterResponse),
        AddRaftVoter(AddRaftVoterResponse),
        RemoveRaftVoter(RemoveRaftVoterResponse),
        DeleteTopics(DeleteTopicsResponse),
        DeleteRecords(DeleteRecordsResponse),
        OffsetForLeaderEpoch(OffsetForLeaderEpochResponse),
        DescribeConfigs(DescribeConfigsResponse),
        AlterConfigs(AlterConfigsResponse),
        CreatePartitions(CreatePartitionsResponse),
        ElectLeaders(ElectLeadersResponse),
        IncrementalAlterConfigs(IncrementalAlterConfigsResponse),
        UpdateFeatures(UpdateFeaturesResponse),
        DescribeCluster(DescribeClusterResponse),
        UnregisterBroker(UnregisterBrokerResponse),
        DescribeTopicPartitions(DescribeTopicPartitionsResponse),
        DescribeLogDirs(DescribeLogDirsResponse),
        AlterPartition(AlterPartitionResponse),
        Envelope(EnvelopeResponse),
        BrokerRegistration(BrokerRegistrationResponse),
        BrokerHeartbeat(BrokerHeartbeatResponse),
        AllocateProducerIds(AllocateProducerIdsResponse),
        ControllerRegistration(ControllerRegistrationResponse),
        AssignReplicasToDirs(AssignReplicasToDirsResponse),
        InitProducerId(InitProducerIdResponse),
        AddOffsetsToTxn(AddOffsetsToTxnResponse),
        AddPartitionsToTxn(AddPartitionsToTxnResponse),
        DescribeProducers(DescribeProducersResponse),
        DescribeTransactions(DescribeTransactionsResponse),
        EndTxn(EndTxnResponse),
        ListTransactions(ListTransactionsResponse),
        TxnOffsetCommit(TxnOffsetCommitResponse),
        WriteTxnMarkers(WriteTxnMarkersResponse),
        FindCoordinator(FindCoordinatorResponse),
        JoinGroup(JoinGroupResponse),
        SyncGroup(SyncGroupResponse),
        Heartbeat(HeartbeatResponse),
        LeaveGroup(LeaveGroupResponse),
        OffsetCommit(OffsetCommitResponse),
        OffsetFetch(OffsetFetchResponse),
        OffsetDelete(OffsetDeleteResponse),
        DescribeGroups(DescribeGroupsResponse),
        ListGroups(ListGroupsResponse),
        DeleteGroups(DeleteGroupsResponse),
        ListConfigResources(ListConfigResourcesResponse),
        ListPartitionReassignments(ListPartitionReassignmentsResponse),
        ConsumerGroupDescribe(ConsumerGroupDescribeResponse),
        ConsumerGroupHeartbeat(ConsumerGroupHeartbeatResponse),
        DescribeAcls(DescribeAclsResponse),
        CreateAcls(CreateAclsResponse),
        DeleteAcls(DeleteAclsResponse),
        CreateDelegationToken(CreateDelegationTokenResponse),
        RenewDelegationToken(RenewDelegationTokenResponse),
        ExpireDelegationToken(ExpireDelegationTokenResponse),
        DescribeDelegationToken(DescribeDelegationTokenResponse),
        SaslHandshake(SaslHandshakeResponse),
        SaslAuthenticate(SaslAuthenticateResponse),
        AlterPartitionReassignments(AlterPartitionReassignmentsResponse),
        AlterReplicaLogDirs(AlterReplicaLogDirsResponse),
        DescribeClientQuotas(DescribeClientQuotasResponse),
        AlterClientQuotas(AlterClientQuotasResponse),
        DescribeUserScramCredentials(DescribeUserScramCredentialsResponse),
        AlterUserScramCredentials(AlterUserScramCredentialsResponse),
    }
    share {
        ShareGroupHeartbeat(ShareGroupHeartbeatResponse),
        ShareGroupDescribe(ShareGroupDescribeResponse),
        ShareFetch(ShareFetchResponse),
        ShareAcknowledge(ShareAcknowledgeResponse),
        InitializeShareGroupState(StateResponse),
        ReadShareGroupState(StateResponse),
        WriteShareGroupState(StateResponse),
        DeleteShareGroupState(StateResponse),
        ReadShareGroupStateSummary(StateResponse),
        DescribeShareGroupOffsets(DescribeShareGroupOffsetsResponse),
        AlterShareGroupOffsets(ChangeOffsetsResponse),
        DeleteShareGroupOffsets(ChangeOffsetsResponse),
    }
}

macro_rules! throttled {
    ($($api:ident),*) => {
        impl ResponseKind {
            /// Returns how long a quota makes the client wait after this response (`throttle_time_ms`).
            pub fn throttle_time(&self) -> Option<SimDuration> {
                let ms = match self {
                    $(Self::$api(body) => body.throttle_time_ms,)*
                    _ => 0,
                };
                (ms > 0).then(|| SimDuration::from_millis(ms as u64))
            }

            /// Sets `throttle_time_ms`.
            ///
            /// # Panics
            /// Panics if no quota applies to this API.
            pub fn set_throttle_time(&mut self, wait: SimDuration) {
                match self {
                    $(Self::$api(body) => body.throttle_time_ms = wait.as_millis() as i32,)*
                    other => panic!("no quota applies to {other:?}"),
                }
            }
        }
    };
}

throttled! { Produce, Fetch, ShareFetch, CreateTopics, CreatePartitions, DeleteTopics }
