//! Names and classifies messages by their API.

use crate::quorum::{METADATA_TOPIC, METADATA_TOPIC_ID};
use crate::wire::zookeeper::kind_name;
use crate::wire::{ApiKey, Message, RequestKind, ResponseKind, api_key_name};
use uuid::Uuid;

/// The APIs that only controllers serve.
const CONTROLLER_APIS: [ApiKey; 15] = [
    ApiKey::Vote,
    ApiKey::BeginQuorumEpoch,
    ApiKey::EndQuorumEpoch,
    ApiKey::FetchSnapshot,
    ApiKey::AlterPartition,
    ApiKey::Envelope,
    ApiKey::BrokerRegistration,
    ApiKey::BrokerHeartbeat,
    ApiKey::UnregisterBroker,
    ApiKey::AllocateProducerIds,
    ApiKey::ControllerRegistration,
    ApiKey::AssignReplicasToDirs,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
    ApiKey::UpdateRaftVoter,
];

/// Returns the name of a packet's API or ZooKeeper message type.
pub fn api_label(api: i16) -> Option<String> {
    api_key_name(api).or_else(|| kind_name(api).map(Into::into))
}

/// Returns whether a message concerns the metadata log and its quorum.
pub(crate) fn is_metadata(api: Option<ApiKey>, message: &Message) -> bool {
    let is_metadata_topic = |name: &str, id: Uuid| name == METADATA_TOPIC || id == METADATA_TOPIC_ID;
    match message {
        Message::Request(request) => match &request.body {
            RequestKind::Fetch(body) => body.topics.iter().any(|t| is_metadata_topic(&t.topic.0, t.topic_id)),
            _ => api.is_some_and(|api| CONTROLLER_APIS.contains(&api)),
        },
        Message::Response(response) => match &response.body {
            ResponseKind::Fetch(body) => body.responses.iter().any(|t| is_metadata_topic(&t.topic.0, t.topic_id)),
            _ => api.is_some_and(|api| CONTROLLER_APIS.contains(&api)),
        },
        _ => false,
    }
}
