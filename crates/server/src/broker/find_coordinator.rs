//! Handles FindCoordinator for groups, transactional IDs, and share partitions.
//!
//! The first lookup creates the coordinator's topic: `__consumer_offsets`, `__transaction_state`, or
//! `__share_group_state`.

use super::coordinators::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use super::{Broker, Served, Serving};
use crate::base::uuid_from_text;
use crate::cluster::Resource;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::find_coordinator_response::Coordinator;
use crate::wire::messages::{FindCoordinatorRequest, FindCoordinatorResponse};
use crate::wire::share::SHARE_STATE_TOPIC;
use crate::wire::{BrokerId, ErrorCode, ResponseKind, StrBytes};

/// The first version that can look up multiple keys.
const FIRST_WITH_KEYS: i16 = 4;

/// The first version that supports share groups (KIP-932).
const FIRST_WITH_SHARE_GROUPS: i16 = 6;

/// The coordinator key types.
const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;
const SHARE: i8 = 2;

/// Returns `true` if a key has the form `group:topicId:partition` (`SharePartitionKey`).
fn is_share_key(key: &str) -> bool {
    let mut parts = key.rsplitn(3, ':');
    let has_partition = parts.next().is_some_and(|has_partition| has_partition.parse::<i32>().is_ok());
    let has_topic = parts.next().is_some_and(|id| uuid_from_text(id).is_ok());
    has_partition && has_topic && parts.next().is_some_and(|group| !group.is_empty())
}

/// A coordinator's ID, host, and port.
type CoordinatorAddress = (i32, StrBytes, i32);

/// A failed lookup's error and optional message.
type LookupError = (ErrorCode, Option<&'static str>);

impl Broker {
    pub(super) fn find_coordinator(
        &mut self,
        pending: &Pending,
        body: &FindCoordinatorRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let key_type = if pending.version == 0 { GROUP } else { body.key_type };
        let response = FindCoordinatorResponse::default();
        if pending.version >= FIRST_WITH_KEYS {
            let keys = body.coordinator_keys.iter();
            let coordinators = keys.map(|key| {
                let coordinator = Coordinator::default().with_key(key.clone());
                match self.look_up_coordinator(key_type, key, pending, serving) {
                    Ok((id, host, port)) => coordinator.with_node_id(BrokerId(id)).with_host(host).with_port(port),
                    Err((error, message)) => coordinator
                        .with_error_code(error.0)
                        .with_error_message(Some(StrBytes::from_static_str(message.unwrap_or_default())))
                        .with_node_id(BrokerId(-1))
                        .with_port(-1),
                }
            });
            let response = response.with_coordinators(coordinators.collect());
            return Served::Now(ResponseKind::FindCoordinator(response));
        }
        let response = match self.look_up_coordinator(key_type, &body.key, pending, serving) {
            // These versions include an error message even on success.
            Ok((id, host, port)) => response
                .with_error_message(Some(StrBytes::from_static_str("NONE")))
                .with_node_id(BrokerId(id))
                .with_host(host)
                .with_port(port),
            Err((error, message)) => {
                let message = message.map_or_else(|| error.message().to_owned(), str::to_owned);
                response
                    .with_error_code(error.0)
                    .with_error_message(Some(StrBytes::from_string(message)))
                    .with_node_id(BrokerId(-1))
                    .with_port(-1)
            }
        };
        Served::Now(ResponseKind::FindCoordinator(response))
    }

    /// Finds the group, transaction, or share coordinator: the leader of the key's partition in an internal topic.
    fn look_up_coordinator(
        &mut self,
        key_type: i8,
        key: &StrBytes,
        pending: &Pending,
        serving: &mut Serving<'_, '_>,
    ) -> Result<CoordinatorAddress, LookupError> {
        let resource = if key_type == GROUP { Resource::Group(key) } else { Resource::TransactionalId(key) };
        if matches!(key_type, GROUP | TRANSACTION) {
            self.authorize(pending.conn, AclOperation::Describe, resource).map_err(|error| (error, None))?;
        }
        let (topic, partition) = match key_type {
            GROUP => (OFFSETS_TOPIC, self.partition_of_group(key)),
            TRANSACTION => (TRANSACTIONS_TOPIC, self.partition_of_transaction(key)),
            SHARE if pending.version >= FIRST_WITH_SHARE_GROUPS && is_share_key(key) && self.zookeeper.is_none() => {
                let allowed = self.authorize(pending.conn, AclOperation::ClusterAction, Resource::Cluster);
                allowed.map_err(|error| (error, None))?;
                (SHARE_STATE_TOPIC, self.partition_of_share_key(key))
            }
            SHARE => return Err((ErrorCode::INVALID_REQUEST, None)),
            _ => return Err((ErrorCode::INVALID_REQUEST, Some(ErrorCode::INVALID_REQUEST.message()))),
        };
        let unavailable = (ErrorCode::COORDINATOR_NOT_AVAILABLE, None);
        let Some(topic) = self.metadata.topics().by_name(topic) else {
            self.create_coordinator_topic(topic, serving);
            return Err(unavailable);
        };
        let leader = topic.partitions.get(&partition).map(|partition| partition.leader);
        let broker = leader.and_then(|leader| self.metadata.brokers().registration(leader));
        let broker = broker.filter(|broker| !broker.fenced).ok_or(unavailable)?;
        let listener = self.address_for(pending.conn, broker).ok_or(unavailable)?;
        Ok((broker.id, listener.host.clone(), i32::from(listener.port)))
    }
}
