//! Finds the coordinator for a group or a transactional ID (`CoordinatorStrategy`).

use super::driver::{KeyLookupResult, LookupStrategy, named_call};
use super::{Call, Route, Throwable, body, str_bytes};
use crate::base::{SortedMap, SortedSet};
use crate::client::find_coordinator::{CoordinatorType, MIN_BATCHED_VERSION};
use crate::wire::{ErrorCode, ResponseKind};

impl LookupStrategy<String> for CoordinatorType {
    fn build_lookup_call(&self, operation: &str, ids: &SortedSet<String>) -> Call {
        let request = self.request(ids.iter().map(|id| str_bytes(id)).collect());
        named_call(operation, Route::LeastLoaded, request).since(MIN_BATCHED_VERSION)
    }

    fn handle_lookup_response(&self, _: &SortedSet<String>, response: &ResponseKind) -> KeyLookupResult<String> {
        let mut result = KeyLookupResult { brokers: SortedMap::new(), failed: SortedMap::new() };
        for coordinator in &body!(FindCoordinator, response).coordinators {
            let id = coordinator.key.to_string();
            match ErrorCode(coordinator.error_code) {
                ErrorCode::NONE => {
                    result.brokers.insert(id, coordinator.node_id.0);
                }
                ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {}
                error => {
                    let exception = Throwable::of(error, Some(&self.failure_message(error, &id)));
                    result.failed.insert(id, exception);
                }
            }
        }
        result
    }
}

impl CoordinatorType {
    fn failure_message(self, error: ErrorCode, id: &str) -> String {
        let key_name = match self {
            Self::Group => "groupId",
            Self::Transaction => "transactionalId",
        };
        let key = format!("CoordinatorKey(idValue='{id}', type={})", self.name());
        match error {
            ErrorCode::GROUP_AUTHORIZATION_FAILED | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => {
                format!("FindCoordinator request for {key_name} `{key}` failed due to authorization failure")
            }
            _ => format!("FindCoordinator request for key `{key}` failed due to an unexpected error"),
        }
    }
}
