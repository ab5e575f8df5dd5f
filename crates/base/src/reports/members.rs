//! A member of a consumer group, as its coordinator knows it.

use crate::{Countdown, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A member of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberInfo {
    /// Its id.
    pub id: Arc<str>,
    /// Its `group.instance.id`, if it is a static member.
    pub instance: Option<Arc<str>>,
    /// The client's name for itself (`client.id`).
    pub client: Arc<str>,
    /// Where the coordinator sees it (`client_host`).
    pub host: Arc<str>,
    /// The partitions that the group's last assignment gives it, where they can be read; of a member of a consumer group,
    /// those that it has or may take.
    pub assigned: Vec<TopicPartition>,
    /// Its own epoch and what it shall have, if its coordinator assigns.
    pub target: Option<(i32, Vec<TopicPartition>)>,
    /// Whether its JoinGroup waits for the other members'.
    pub awaits_join: bool,
    /// Whether its SyncGroup waits for the leader's assignment.
    pub awaits_sync: bool,
    /// When its coordinator heard of it last, and when it will take it out of the group.
    pub session: Option<Countdown>,
}
