//! The `deleteConsumerGroups` operation.

use super::super::driver::{BrokerResult, Handler, LookupStrategy, named_call};
use super::super::{Admin, Call, Route, Step, Throwable, body};
use super::{group_id, handle_group_error};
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
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let request = DeleteGroupsRequest::default().with_groups_names(keys.iter().map(|g| group_id(g)).collect());
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(&mut self, _: NodeId, _: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        for result in &body!(DeleteGroups, response).results {
            let group = result.group_id.to_string();
            match ErrorCode(result.error_code) {
                ErrorCode::NONE => {
                    broker_result.done.insert(group, Ok(()));
                }
                error => handle_group_error(group, error, None, &mut broker_result),
            }
        }
        broker_result
    }
}
