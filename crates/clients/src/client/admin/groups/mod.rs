//! Group operations. Listing queries every broker, while describing, altering, and deleting go to the group's
//! coordinator.

mod delete;
mod describe;
mod offsets;
mod share;

use super::driver::{BrokerResult, Handler};
use super::{Admin, Call, Route, Step, Throwable, body, caught, check_error, str_bytes};
use crate::base::{SimDuration, SortedSet};
use crate::wire::messages::{GroupId, ListGroupsRequest, MetadataRequest};
use crate::wire::{ErrorCode, ResponseKind, StrBytes};

pub use offsets::CommittedOffset;
pub use share::SharePartitionOffsets;

/// An entry in a ListGroups response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupListing {
    pub group_id: String,
    /// `consumer` for consumer groups.
    pub protocol_type: String,
    /// The state, such as `Stable`, if the broker reports it.
    pub state: Option<String>,
    /// The group type, such as `Classic`, if the broker reports it.
    pub kind: Option<String>,
}

/// Selects the groups to list. An empty list matches everything.
#[derive(Clone, Debug, Default)]
pub struct GroupFilter {
    pub protocol_types: Vec<String>,
    pub states: Vec<String>,
    /// Group types, such as `Classic`.
    pub kinds: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupDescription {
    pub group_id: String,
    /// For example, `Stable`.
    pub state: String,
    /// The selected assignor or protocol, or empty if there is none.
    pub assignor: String,
    pub members: Vec<GroupMember>,
    /// The coordinator's broker ID.
    pub coordinator: i32,
    /// Only set for the consumer protocol (KIP-848).
    pub group_epoch: Option<i32>,
    /// The epoch of the target assignment (KIP-848).
    pub assignment_epoch: Option<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMember {
    pub member_id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    pub client_id: String,
    pub host: String,
    pub assignment: SortedSet<crate::base::TopicPartition>,
    /// The partitions that the member is converging to (KIP-848).
    pub target_assignment: Option<SortedSet<crate::base::TopicPartition>>,
    /// The member epoch (KIP-848).
    pub epoch: Option<i32>,
    /// In a group that also has classic members, whether this member uses the consumer protocol. `None` if unknown.
    pub is_upgraded: Option<bool>,
}

impl Admin<'_, '_> {
    /// Lists the groups on all brokers that match `filter` (`listGroups`). If two brokers report the same group, the
    /// later one wins. Fails with the first broker's error.
    pub fn list_groups(&mut self, filter: &GroupFilter, timeout: Option<SimDuration>) -> Step<Vec<GroupListing>> {
        let request = MetadataRequest::default().with_topics(Some(Vec::new())).with_allow_auto_topic_creation(true);
        let deadline = self.deadline(timeout);
        let call =
            Call::new("findAllBrokers", Route::LeastLoaded, request).with_deadline(deadline).checked(check_has_brokers);
        let response = match caught(self.call(call))? {
            Ok(response) => response,
            Err(exception) => {
                let failed = Throwable::new(Throwable::KAFKA, "Failed to find brokers to send ListGroups");
                return Err(failed.caused_by(exception).into());
            }
        };
        let brokers = &body!(Metadata, &response.body).brokers;
        let request = ListGroupsRequest::default()
            .with_states_filter(filter.states.iter().map(|state| str_bytes(state)).collect())
            .with_types_filter(filter.kinds.iter().map(|kind| str_bytes(kind)).collect());
        let min_version = match (filter.kinds.is_empty(), filter.states.is_empty()) {
            (false, _) => 5,
            (true, false) => 4,
            (true, true) => 0,
        };
        let call = |broker: &crate::wire::messages::metadata_response::MetadataResponseBroker| {
            let call = Call::new("listGroups", Route::Broker(broker.node_id.0), request.clone());
            call.since(min_version).with_deadline(deadline).checked(check_coordinator_ready)
        };
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let mut listings: Vec<GroupListing> = Vec::new();
        for (broker, response) in brokers.iter().zip(responses) {
            let listed = response.and_then(|response| to_listings(&response.body));
            for listing in listed.map_err(|exception| listing_error(broker, &exception))? {
                let is_match =
                    filter.protocol_types.is_empty() || filter.protocol_types.contains(&listing.protocol_type);
                match listings.iter_mut().find(|known| known.group_id == listing.group_id) {
                    Some(known) if is_match => *known = listing,
                    None if is_match => listings.push(listing),
                    _ => {}
                }
            }
        }
        Ok(listings)
    }
}

/// `GroupState`.
const STATES: [&str; 8] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling", "NotReady"];

/// `GroupType`.
const TYPES: [&str; 4] = ["Consumer", "Classic", "Share", "Streams"];

/// Returns the client's spelling of a name, ignoring the broker's capitalization.
fn canonical_name(names: &[&str], text: &str) -> String {
    names.iter().find(|name| name.eq_ignore_ascii_case(text)).unwrap_or(&"Unknown").to_string()
}

fn check_has_brokers(response: &ResponseKind) -> Result<(), Throwable> {
    match body!(Metadata, response).brokers.is_empty() {
        // `StaleMetadataException` is an `InvalidMetadataException`, so it's retriable.
        true => {
            let message = "Metadata fetch failed due to missing broker list";
            Err(Throwable::of(ErrorCode::LEADER_NOT_AVAILABLE, Some(message)))
        }
        false => Ok(()),
    }
}

/// Returns a retriable error if the coordinator is loading or unavailable.
fn check_coordinator_ready(response: &ResponseKind) -> Result<(), Throwable> {
    match ErrorCode(body!(ListGroups, response).error_code) {
        error @ (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS | ErrorCode::COORDINATOR_NOT_AVAILABLE) => {
            Err(Throwable::of(error, None))
        }
        _ => Ok(()),
    }
}

fn to_listings(response: &ResponseKind) -> Result<Vec<GroupListing>, Throwable> {
    let response = body!(ListGroups, response);
    check_error(response.error_code, None)?;
    let optional_name = |names: &[&str], text: &str| (!text.is_empty()).then(|| canonical_name(names, text));
    let listing = |group: &crate::wire::messages::list_groups_response::ListedGroup| GroupListing {
        group_id: group.group_id.to_string(),
        protocol_type: group.protocol_type.to_string(),
        state: optional_name(&STATES, &group.group_state),
        kind: optional_name(&TYPES, &group.group_type),
    };
    Ok(response.groups.iter().map(listing).collect())
}

fn listing_error(
    broker: &crate::wire::messages::metadata_response::MetadataResponseBroker,
    cause: &Throwable,
) -> Throwable {
    let rack = broker.rack.as_ref().map_or("null", |rack| rack);
    let node = format!("{}:{} (id: {} rack: {rack} isFenced: false)", &*broker.host, broker.port, broker.node_id.0);
    let message = format!("Error listing groups on {node}: {}", cause.message());
    Throwable::of(cause.error().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR), Some(&message))
}

/// How to handle a coordinator's error for a group.
enum GroupError {
    /// The coordinator is still loading, so retry.
    Retry,
    /// The broker isn't the coordinator, so look it up again.
    FindCoordinator,
    Failed,
}

fn classify_group_error(error: ErrorCode) -> GroupError {
    match error {
        ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => GroupError::Retry,
        ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR => GroupError::FindCoordinator,
        _ => GroupError::Failed,
    }
}

/// Handles a group-level error by retrying, looking up the coordinator again, or failing the group.
fn handle_group_error<H: Handler<Key = String>>(
    group: String,
    error: ErrorCode,
    message: Option<&StrBytes>,
    broker_result: &mut BrokerResult<H>,
) {
    match classify_group_error(error) {
        GroupError::Retry => {}
        GroupError::FindCoordinator => {
            broker_result.unmapped.insert(group);
        }
        GroupError::Failed => {
            broker_result.done.insert(group, Err(Throwable::of(error, message.map(|message| &**message))));
        }
    }
}

fn group_id(group: &str) -> GroupId {
    GroupId(str_bytes(group))
}
