//! What a message means: its [`Signal`], and the [`Channel`] that it travels on.

use crate::base::HostId;
use crate::messages::is_metadata;
use crate::sim::{Packet, World};
use crate::wire::controller_requests::ControlBody;
use crate::wire::messages::FetchResponse;
use crate::wire::share::{AcknowledgeType, ShareFetchRequest, ShareFetchResponse};
use crate::wire::zookeeper::{Call, Peer, ZkElectionState, ZkMessage};
use crate::wire::{
    ApiKey, ErrorCode, Message, MetadataRecord, Request, RequestKind, ResponseKind, VersionedRecord, records,
};
use std::borrow::Cow;
use std::sync::Arc;
use terrarium_model::scene::{Channel, Signal};

/// A message's channel and signal. It decodes no records, except for those of the metadata log.
pub(crate) fn classify(world: &World, packet: &Packet, message: &Message) -> (Channel, Signal) {
    let is_broker = |host: HostId| world.brokers().any(|(id, _)| id == host);
    classify_with(&is_broker, packet, &decode_frame(packet, message))
}

/// Decodes a real client's request, which travels as bytes.
pub(super) fn decode_frame<'a>(packet: &Packet, message: &'a Message) -> Cow<'a, Message> {
    match message {
        Message::Frame(frame) if !packet.response => {
            Request::decode(frame).map_or(Cow::Borrowed(message), |it| Cow::Owned(Message::Request(Arc::new(it))))
        }
        _ => Cow::Borrowed(message),
    }
}

/// [`classify`] without a world. `is_broker` is also true for a node that is both a broker and a controller.
pub(super) fn classify_with(
    is_broker: &dyn Fn(HostId) -> bool,
    packet: &Packet,
    message: &Message,
) -> (Channel, Signal) {
    let from_broker = || is_broker(if packet.response { packet.to } else { packet.from });
    match message {
        Message::Request(request) => match channel(request.api, message, &from_broker) {
            channel @ (Channel::Controller | Channel::Quorum) if request.api == ApiKey::Fetch => {
                (channel, Signal::Routine)
            }
            channel => (channel, request_signal(request.api, &request.body)),
        },
        Message::Response(response) => match (channel(response.api, message, &from_broker), &response.body) {
            (Channel::Controller, ResponseKind::Fetch(body)) => (Channel::Controller, metadata_log_signal(body)),
            (Channel::Quorum, ResponseKind::Fetch(_)) => (Channel::Quorum, Signal::Routine),
            (channel, body) => (channel, response_signal(response.api, body)),
        },
        Message::ZooKeeper(message) => match &**message {
            ZkMessage::Peer(peer) => (Channel::Quorum, zookeeper_peer_signal(peer)),
            _ if is_broker(packet.from) || is_broker(packet.to) => (Channel::Controller, zookeeper_signal(message)),
            _ => (Channel::Other, zookeeper_signal(message)),
        },
        Message::Control(message) => (Channel::Controller, control_signal(&message.body)),
        Message::HttpResponse(response) if response.status >= 400 => (Channel::Other, Signal::Error),
        Message::HttpRequest(_) | Message::HttpResponse(_) => (Channel::Other, Signal::Call),
        Message::Frame(_) => (Channel::Other, Signal::Routine),
    }
}

/// `from_broker` says whether a broker sent the request.
fn channel(api: ApiKey, message: &Message, from_broker: &dyn Fn() -> bool) -> Channel {
    match api {
        ApiKey::Fetch if is_metadata(Some(api), message) && from_broker() => Channel::Controller,
        ApiKey::Fetch if is_metadata(Some(api), message) => Channel::Quorum,
        ApiKey::Fetch | ApiKey::ListOffsets | ApiKey::OffsetForLeaderEpoch if from_broker() => Channel::Replication,
        ApiKey::Produce | ApiKey::Fetch | ApiKey::ListOffsets | ApiKey::OffsetForLeaderEpoch => Channel::Data,
        ApiKey::ShareFetch | ApiKey::ShareAcknowledge => Channel::Data,
        ApiKey::Metadata => Channel::Metadata,
        ApiKey::JoinGroup
        | ApiKey::SyncGroup
        | ApiKey::Heartbeat
        | ApiKey::LeaveGroup
        | ApiKey::OffsetCommit
        | ApiKey::OffsetFetch
        | ApiKey::TxnOffsetCommit
        | ApiKey::ShareGroupHeartbeat
        | ApiKey::ConsumerGroupHeartbeat => Channel::Group,
        ApiKey::InitProducerId
        | ApiKey::AddPartitionsToTxn
        | ApiKey::AddOffsetsToTxn
        | ApiKey::EndTxn
        | ApiKey::WriteTxnMarkers => Channel::Transactions,
        ApiKey::Vote
        | ApiKey::BeginQuorumEpoch
        | ApiKey::EndQuorumEpoch
        | ApiKey::UpdateRaftVoter
        | ApiKey::ControllerRegistration => Channel::Quorum,
        _ if is_metadata(Some(api), message) && from_broker() => Channel::Controller,
        _ => Channel::Other,
    }
}

/// Whether an API only sets up a connection, looks something up, or keeps the books.
fn is_routine(api: ApiKey) -> bool {
    matches!(
        api,
        ApiKey::ApiVersions
            | ApiKey::FindCoordinator
            | ApiKey::SaslHandshake
            | ApiKey::SaslAuthenticate
            | ApiKey::ListOffsets
            | ApiKey::OffsetForLeaderEpoch
            | ApiKey::InitProducerId
            | ApiKey::AllocateProducerIds
            | ApiKey::ControllerRegistration
            | ApiKey::AssignReplicasToDirs
            | ApiKey::FetchSnapshot
            | ApiKey::UpdateRaftVoter
            | ApiKey::InitializeShareGroupState
            | ApiKey::ReadShareGroupState
            | ApiKey::WriteShareGroupState
            | ApiKey::DeleteShareGroupState
            | ApiKey::ReadShareGroupStateSummary
    )
}

fn request_signal(api: ApiKey, body: &RequestKind) -> Signal {
    match body {
        RequestKind::Produce(_) => Signal::Records,
        RequestKind::Fetch(_) => Signal::Fetch,
        RequestKind::Metadata(_) => Signal::Question,
        RequestKind::Heartbeat(_) | RequestKind::BrokerHeartbeat(_) => Signal::Heartbeat,
        RequestKind::ConsumerGroupHeartbeat(body) => heartbeat_signal(body.member_epoch),
        RequestKind::ShareGroupHeartbeat(body) => heartbeat_signal(body.member_epoch),
        RequestKind::ShareFetch(body) => acknowledgment_signal(body).unwrap_or(Signal::Fetch),
        RequestKind::ShareAcknowledge(body) => acknowledgment_signal(body).unwrap_or(Signal::Routine),
        RequestKind::JoinGroup(_) => Signal::Join,
        RequestKind::SyncGroup(_) => Signal::Sync,
        RequestKind::LeaveGroup(_) => Signal::Leave,
        RequestKind::OffsetCommit(_) | RequestKind::TxnOffsetCommit(_) => Signal::Offsets,
        RequestKind::AlterPartition(_) => Signal::IsrChange,
        RequestKind::Vote(_) => Signal::Vote,
        RequestKind::EndTxn(body) => Signal::Marker(body.committed),
        RequestKind::WriteTxnMarkers(body) => Signal::Marker(body.markers.iter().all(|it| it.transaction_result)),
        RequestKind::OffsetFetch(_) => Signal::Routine,
        _ if is_routine(api) => Signal::Routine,
        _ => Signal::Call,
    }
}

fn heartbeat_signal(member_epoch: i32) -> Signal {
    match member_epoch {
        0 => Signal::Join,
        ..0 => Signal::Leave,
        _ => Signal::Heartbeat,
    }
}

/// The signal of a request's most unusual acknowledgment, if it has any.
fn acknowledgment_signal(body: &ShareFetchRequest) -> Option<Signal> {
    let batches = body.topics.iter().flat_map(|it| &it.partitions).flat_map(|it| &it.acknowledgement_batches);
    let signal = |code: &i8| match AcknowledgeType::from_code(*code) {
        Some(AcknowledgeType::Renew) => Signal::Renew,
        Some(AcknowledgeType::Release) => Signal::Release,
        Some(AcknowledgeType::Reject) => Signal::Reject,
        _ => Signal::Accept,
    };
    batches.flat_map(|it| &it.acknowledge_types).map(signal).max()
}

/// The first error in a ShareFetch or ShareAcknowledge response, or 0.
pub(super) fn share_error(body: &ShareFetchResponse) -> i16 {
    let codes =
        body.responses.iter().flat_map(|it| &it.partitions).flat_map(|it| [it.error_code, it.acknowledge_error_code]);
    codes.chain([body.error_code]).find(|code| *code != 0).unwrap_or(0)
}

fn response_signal(api: ApiKey, body: &ResponseKind) -> Signal {
    let error_or = |failed: bool, signal| if failed { Signal::Error } else { signal };
    let group_signal = |code: i16, signal| match ErrorCode(code) {
        ErrorCode::REBALANCE_IN_PROGRESS => Signal::Rebalancing,
        ErrorCode::MEMBER_ID_REQUIRED => Signal::Routine,
        _ => error_or(code != 0, signal),
    };
    match body {
        ResponseKind::Produce(body) => {
            let mut partitions = body.responses.iter().flat_map(|topic| &topic.partition_responses);
            error_or(partitions.any(|it| it.error_code != 0), Signal::Ack)
        }
        ResponseKind::Fetch(body) => fetch_response_signal(body),
        ResponseKind::Metadata(body) => {
            error_or(!body.topics.is_empty() && body.topics.iter().all(|it| it.error_code != 0), Signal::Leaders)
        }
        ResponseKind::Heartbeat(body) => group_signal(body.error_code, Signal::Routine),
        ResponseKind::JoinGroup(body) => group_signal(body.error_code, Signal::Join),
        ResponseKind::SyncGroup(body) => group_signal(body.error_code, Signal::Assignment),
        ResponseKind::ConsumerGroupHeartbeat(body) => {
            error_or(body.error_code != 0, if body.assignment.is_some() { Signal::Assignment } else { Signal::Routine })
        }
        ResponseKind::ShareGroupHeartbeat(body) => {
            error_or(body.error_code != 0, if body.assignment.is_some() { Signal::Assignment } else { Signal::Routine })
        }
        ResponseKind::ShareFetch(body) | ResponseKind::ShareAcknowledge(body) => {
            match body.responses.iter().flat_map(|it| &it.partitions).any(|it| !it.acquired_records.is_empty()) {
                true => Signal::Records,
                false => error_or(share_error(body) != 0, Signal::Routine),
            }
        }
        ResponseKind::OffsetCommit(body) => {
            error_or(body.topics.iter().flat_map(|it| &it.partitions).any(|it| it.error_code != 0), Signal::Routine)
        }
        ResponseKind::TxnOffsetCommit(body) => {
            error_or(body.topics.iter().flat_map(|it| &it.partitions).any(|it| it.error_code != 0), Signal::Routine)
        }
        ResponseKind::OffsetFetch(body) => {
            error_or(body.error_code != 0 || body.groups.iter().any(|it| it.error_code != 0), Signal::Offsets)
        }
        ResponseKind::Vote(body) if body.topics.iter().flat_map(|it| &it.partitions).any(|it| it.vote_granted) => {
            Signal::Granted
        }
        ResponseKind::CreateTopics(body) => error_or(body.topics.iter().any(|it| it.error_code != 0), Signal::Call),
        // A cluster's first lookup always finds no coordinator, because that's what creates its topic.
        ResponseKind::FindCoordinator(body) => {
            let mut codes = body.coordinators.iter().map(|it| it.error_code).chain([body.error_code]);
            error_or(
                codes.any(|code| code != 0 && ErrorCode(code) != ErrorCode::COORDINATOR_NOT_AVAILABLE),
                Signal::Routine,
            )
        }
        ResponseKind::EndTxn(body) => error_or(body.error_code != 0, Signal::Call),
        ResponseKind::LeaveGroup(body) => error_or(body.error_code != 0, Signal::Routine),
        ResponseKind::AddOffsetsToTxn(body) => error_or(body.error_code != 0, Signal::Routine),
        ResponseKind::BrokerHeartbeat(body) => error_or(body.error_code != 0, Signal::Routine),
        ResponseKind::BrokerRegistration(body) => error_or(body.error_code != 0, Signal::Routine),
        ResponseKind::AlterPartition(body) => {
            let mut partitions = body.topics.iter().flat_map(|it| &it.partitions);
            error_or(body.error_code != 0 || partitions.any(|it| it.error_code != 0), Signal::Routine)
        }
        ResponseKind::Vote(_)
        | ResponseKind::BeginQuorumEpoch(_)
        | ResponseKind::EndQuorumEpoch(_)
        | ResponseKind::AddPartitionsToTxn(_)
        | ResponseKind::WriteTxnMarkers(_) => Signal::Routine,
        _ if is_routine(api) => Signal::Routine,
        _ => Signal::Call,
    }
}

fn fetch_response_signal(body: &FetchResponse) -> Signal {
    let partitions = || body.responses.iter().flat_map(|topic| &topic.partitions);
    if partitions().any(|it| it.diverging_epoch.epoch >= 0) {
        Signal::Diverged
    } else if partitions().any(|it| it.records.as_ref().is_some_and(|records| !records.is_empty())) {
        Signal::Records
    } else if body.error_code != 0 || partitions().any(|it| it.error_code != 0) {
        Signal::Error
    } else {
        Signal::Routine
    }
}

fn metadata_log_signal(body: &FetchResponse) -> Signal {
    let mut signal = Signal::Routine;
    for record in metadata_records(body) {
        match record {
            MetadataRecord::PartitionChange(_) => return Signal::Leaders,
            MetadataRecord::FenceBroker(_) | MetadataRecord::UnfenceBroker(_) => signal = Signal::Call,
            MetadataRecord::BrokerRegistrationChange(change) if change.fenced != 0 => signal = Signal::Call,
            _ => {}
        }
    }
    signal
}

/// The records in a response to a metadata log fetch.
pub(super) fn metadata_records(body: &FetchResponse) -> impl Iterator<Item = MetadataRecord> {
    let fetched = body.responses.iter().flat_map(|topic| &topic.partitions).filter_map(|it| it.records.clone());
    let batches = fetched.flat_map(|bytes| records::split(bytes).unwrap_or_default());
    let data_batches = batches.filter(|(header, _)| !header.is_control());
    let decoded = data_batches.flat_map(|(_, batch)| records::decode(&batch).unwrap_or_default());
    decoded.filter_map(|(_, record)| Some(VersionedRecord::decode(&record.value?).ok()?.record))
}

fn zookeeper_peer_signal(peer: &Peer) -> Signal {
    match peer {
        Peer::Notification(_, ZkElectionState::Looking(..)) => Signal::Vote,
        // A follower confirms its vote by accepting the new leader's epoch.
        Peer::AckEpoch(_) => Signal::Granted,
        _ => Signal::Routine,
    }
}

fn zookeeper_signal(message: &ZkMessage) -> Signal {
    match message {
        ZkMessage::Request { call: Call::Ping, .. } => Signal::Heartbeat,
        ZkMessage::Request { call: Call::Close, .. } | ZkMessage::Event(_) => Signal::Call,
        ZkMessage::Response { call: Call::Op(op), reply: Err(_), .. } if op.is_write() => Signal::Error,
        ZkMessage::Request { call: Call::Op(op), .. } | ZkMessage::Response { call: Call::Op(op), .. }
            if op.is_write() =>
        {
            Signal::Call
        }
        // The session has expired.
        ZkMessage::Connected { timeout, .. } if timeout.0 == 0 => Signal::Error,
        _ => Signal::Routine,
    }
}

fn control_signal(body: &ControlBody) -> Signal {
    let error = match body {
        ControlBody::LeaderAndIsr(_) => return Signal::Leaders,
        ControlBody::UpdateMetadata(_) | ControlBody::StopReplica(_) | ControlBody::ControlledShutdown(_) => {
            return Signal::Call;
        }
        ControlBody::LeaderAndIsrResponse(response) => response.error_code,
        ControlBody::UpdateMetadataResponse(response) => response.error_code,
        ControlBody::StopReplicaResponse(response) => response.error_code,
        ControlBody::ControlledShutdownResponse(response) => response.error_code,
    };
    if error == 0 { Signal::Routine } else { Signal::Error }
}
