//! The `deleteConsumerGroups` operation.

use super::super::driver::{BrokerResult, Handler, KeyLookupResult, named_call};
use super::super::{Admin, Call, Route, Step, Throwable, body};
use super::{GroupError, classify_group_error, group_id};
use crate::base::{SimDuration, SortedMap, SortedSet};
use crate::client::find_coordinator::CoordinatorType;
use crate::network::NodeId;
use crate::wire::messages::DeleteGroupsRequest;
use crate::wire::{ErrorCode, ResponseKind};

impl Admin<'_, '_> {
    /// Deletes empty groups and returns a result per group (`deleteConsumerGroups`).
    pub fn delete_consumer_groups(
        &mut self,
        groups: &[String],
        timeout: Option<SimDuration>,
    ) -> Step<SortedMap<String, Result<(), Throwable>>> {
        self.drive(&mut DeleteGroups, groups.iter().cloned().collect(), &SortedMap::new(), timeout)
    }
}

struct DeleteGroups;

impl Handler for DeleteGroups {
    type Key = String;
    type Value = ();

    const NAME: &'static str = "deleteConsumerGroups";

    fn build_lookup_call(&self, keys: &SortedSet<String>) -> Call {
        CoordinatorType::Group.build_lookup_call(Self::NAME, keys)
    }

    fn handle_lookup_response(&mut self, _: &SortedSet<String>, response: &ResponseKind) -> KeyLookupResult<String> {
        CoordinatorType::Group.handle_lookup_response(response)
    }

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let request = DeleteGroupsRequest::default().with_groups_names(keys.iter().map(|g| group_id(g)).collect());
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(&mut self, _: NodeId, _: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let mut broker_result: BrokerResult<Self> = BrokerResult { done: SortedMap::new(), unmapped: SortedSet::new() };
        for result in &body!(DeleteGroups, response).results {
            let group = result.group_id.to_string();
            match ErrorCode(result.error_code) {
                ErrorCode::NONE => {
                    broker_result.done.insert(group, Ok(()));
                }
                error => match classify_group_error(error) {
                    GroupError::Retry => {}
                    GroupError::FindCoordinator => {
                        broker_result.unmapped.insert(group);
                    }
                    GroupError::Failed(exception) => {
                        broker_result.done.insert(group, Err(exception));
                    }
                },
            }
        }
        broker_result
    }
}
