//! Finds the topics, groups, and client that a request names.

use super::{ApiKey, Message, RequestKind};
use uuid::Uuid;

/// A topic's name and ID. Depending on the request's version, the name is empty or the ID is nil.
pub type NamedTopic<'a> = (&'a str, Uuid);

/// FindCoordinator's key type for a group.
const GROUP_KEY: i8 = 0;

/// Returns the topics in a request, or `None` if its API can't be filtered by topic.
pub fn topics(request: &RequestKind) -> Option<Vec<NamedTopic<'_>>> {
    fn by_name(name: &super::TopicName) -> NamedTopic<'_> {
        (name.as_str(), Uuid::nil())
    }
    Some(match request {
        RequestKind::Produce(body) => body.topic_data.iter().map(|it| (it.name.as_str(), it.topic_id)).collect(),
        RequestKind::Fetch(body) => body.topics.iter().map(|it| (it.topic.as_str(), it.topic_id)).collect(),
        RequestKind::OffsetCommit(body) => body.topics.iter().map(|it| (it.name.as_str(), it.topic_id)).collect(),
        RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => {
            body.topics.iter().map(|it| ("", it.topic_id)).collect()
        }
        RequestKind::Metadata(body) => {
            body.topics.iter().flatten().map(|it| it.name.as_ref().map_or(("", it.topic_id), by_name)).collect()
        }
        RequestKind::OffsetFetch(body) => {
            let group_topics = body.groups.iter().flat_map(|it| it.topics.iter().flatten()).map(|it| &it.name);
            body.topics.iter().flatten().map(|it| &it.name).chain(group_topics).map(by_name).collect()
        }
        RequestKind::DeleteTopics(body) => {
            let newer = body.topics.iter().map(|it| it.name.as_ref().map_or(("", it.topic_id), by_name));
            body.topic_names.iter().map(by_name).chain(newer).collect()
        }
        RequestKind::ListOffsets(body) => body.topics.iter().map(|it| by_name(&it.name)).collect(),
        RequestKind::OffsetForLeaderEpoch(body) => body.topics.iter().map(|it| by_name(&it.topic)).collect(),
        RequestKind::AddPartitionsToTxn(body) => body.v3_and_below_topics.iter().map(|it| by_name(&it.name)).collect(),
        RequestKind::TxnOffsetCommit(body) => body.topics.iter().map(|it| by_name(&it.name)).collect(),
        RequestKind::CreateTopics(body) => body.topics.iter().map(|it| by_name(&it.name)).collect(),
        RequestKind::CreatePartitions(body) => body.topics.iter().map(|it| by_name(&it.name)).collect(),
        RequestKind::DeleteRecords(body) => body.topics.iter().map(|it| by_name(&it.name)).collect(),
        _ => return None,
    })
}

/// Returns the groups in a request, or `None` if its API can't be filtered by group.
pub fn groups(request: &RequestKind) -> Option<Vec<&str>> {
    let mut names: Vec<&str> = match request {
        RequestKind::JoinGroup(body) => vec![&body.group_id],
        RequestKind::SyncGroup(body) => vec![&body.group_id],
        RequestKind::Heartbeat(body) => vec![&body.group_id],
        RequestKind::LeaveGroup(body) => vec![&body.group_id],
        RequestKind::ConsumerGroupHeartbeat(body) => vec![&body.group_id],
        RequestKind::ShareGroupHeartbeat(body) => vec![&body.group_id],
        RequestKind::OffsetCommit(body) => vec![&body.group_id],
        RequestKind::TxnOffsetCommit(body) => vec![&body.group_id],
        RequestKind::AddOffsetsToTxn(body) => vec![&body.group_id],
        RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => Vec::from_iter(body.group_id.as_deref()),
        RequestKind::OffsetFetch(body) => {
            body.groups.iter().map(|it| it.group_id.as_str()).chain([body.group_id.as_str()]).collect()
        }
        RequestKind::FindCoordinator(body) if body.key_type == GROUP_KEY => {
            body.coordinator_keys.iter().chain([&body.key]).map(|key| key.as_str()).collect()
        }
        RequestKind::DescribeGroups(body) => body.groups.iter().map(|it| it.as_str()).collect(),
        RequestKind::DeleteGroups(body) => body.groups_names.iter().map(|it| it.as_str()).collect(),
        _ => return None,
    };
    names.retain(|name| !name.is_empty());
    Some(names)
}

pub fn has_topics(api: ApiKey) -> bool {
    RequestKind::empty(api).is_ok_and(|request| topics(&request).is_some())
}

pub fn has_groups(api: ApiKey) -> bool {
    RequestKind::empty(api).is_ok_and(|request| groups(&request).is_some())
}

/// Returns a request's API key and `client.id`, without decoding its body. A null ID is empty.
pub fn api_and_client(message: &Message) -> Option<(i16, &str)> {
    match message {
        Message::Request(request) => Some((request.api as i16, &request.client_id)),
        Message::Frame(frame) => {
            let (api, ..) = super::request_head(frame)?;
            let (length, rest) = frame[8..].split_first_chunk()?;
            let id = rest.get(..i16::from_be_bytes(*length).max(0) as usize)?;
            Some((api, std::str::from_utf8(id).ok()?))
        }
        _ => None,
    }
}
