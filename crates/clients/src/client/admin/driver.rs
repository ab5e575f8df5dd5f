//! Runs operations whose keys must each be routed to a specific broker (`AdminApiDriver`), such as a partition's leader
//! or a group's coordinator.
//!
//! The driver looks up the keys, then sends each broker one request for all of its keys. If a key has moved to another
//! broker, it's looked up again. If its broker isn't ready, the request is retried after a backoff. Kafka lets each
//! broker's keys progress independently, but here a round ends only when all of its requests have completed.

use super::call::StartDelay;
use super::engine::java_api_name;
use super::{Admin, Call, Route, Step, Stop, Throwable, caught};
use crate::base::{SortedMap, SortedSet};
use crate::network::NodeId;
use crate::wire::RequestKind;
use crate::wire::{ApiKey, ErrorCode, ResponseKind};
use kafka_protocol::protocol::Request;

/// The result for each key.
pub(super) type Results<H> = SortedMap<<H as Handler>::Key, Result<<H as Handler>::Value, Throwable>>;

/// An operation that the driver can run.
pub(super) trait Handler {
    /// The thing to look up, such as a partition or a group.
    type Key: Ord + Clone + 'static;
    /// The result for one key.
    type Value;

    /// The operation's name, used in the names of its calls.
    const NAME: &'static str;
    /// How to find each key's broker.
    const LOOKUP: &'static dyn LookupStrategy<Self::Key>;

    /// Returns the operation's name, for a handler that runs several operations.
    fn name(&self) -> &'static str {
        Self::NAME
    }
    /// Called with the brokers that a lookup found.
    fn on_lookup(&mut self, _brokers: &SortedMap<Self::Key, NodeId>) {}
    /// Builds the call for one broker, and returns it with the subset of `keys` that it covers.
    fn build_call(&self, broker: NodeId, keys: &SortedSet<Self::Key>) -> (Call, SortedSet<Self::Key>);
    /// Handles a broker's response. A key that is neither done nor unmapped is retried.
    fn handle_response(
        &mut self,
        broker: NodeId,
        keys: &SortedSet<Self::Key>,
        response: &ResponseKind,
    ) -> BrokerResult<Self>;
    /// Handles an unsupported request version. Returns the keys that fail permanently.
    fn handle_unsupported_version(&mut self, keys: &SortedSet<Self::Key>) -> SortedSet<Self::Key> {
        keys.clone()
    }
}

/// A way to find the broker for each key (`AdminApiLookupStrategy`).
pub(super) trait LookupStrategy<K> {
    /// Builds the call that finds the brokers for `keys`.
    fn build_lookup_call(&self, operation: &str, keys: &SortedSet<K>) -> Call;
    /// Extracts each key's broker or error from a lookup response. A key with neither is looked up again.
    fn handle_lookup_response(&self, keys: &SortedSet<K>, response: &ResponseKind) -> KeyLookupResult<K>;
}

/// The result of a lookup.
#[derive(Debug)]
pub(super) struct KeyLookupResult<K> {
    pub(super) brokers: SortedMap<K, NodeId>,
    pub(super) failed: SortedMap<K, Throwable>,
}

/// The result of a request to one broker.
#[derive(Debug)]
pub(super) struct BrokerResult<H: Handler + ?Sized> {
    pub(super) done: SortedMap<H::Key, Result<H::Value, Throwable>>,
    /// Keys that have moved to another broker.
    pub(super) unmapped: SortedSet<H::Key>,
}

impl<H: Handler> BrokerResult<H> {
    /// Returns a result that retries every key.
    pub(super) fn empty() -> Self {
        Self { done: SortedMap::new(), unmapped: SortedSet::new() }
    }

    pub(super) fn record(&mut self, key: H::Key, outcome: KeyOutcome<H::Value>) {
        match outcome {
            KeyOutcome::Done(result) => {
                self.done.insert(key, result);
            }
            KeyOutcome::Retry => {}
            KeyOutcome::LookUpAgain => {
                self.unmapped.insert(key);
            }
        }
    }
}

/// What a broker's response means for one key.
pub(super) enum KeyOutcome<V> {
    Done(Result<V, Throwable>),
    /// The broker isn't ready, so the request is sent to it again.
    Retry,
    /// The key has moved to another broker.
    LookUpAgain,
}

struct Progress<H: Handler> {
    /// Keys that still need a lookup.
    unmapped: SortedSet<H::Key>,
    mapped: SortedMap<NodeId, SortedSet<H::Key>>,
    lookups: u32,
    /// The number of attempts per broker.
    tries: SortedMap<NodeId, u32>,
    done: Results<H>,
}

/// Creates a call with a Kafka-style name, such as `listOffsets(api=METADATA)`.
pub(super) fn named_call<R: Request + Into<RequestKind>>(operation: &str, route: Route, request: R) -> Call {
    let api = ApiKey::try_from(R::KEY).expect("every request type has an API key");
    Call::new(format!("{operation}(api={})", java_api_name(api)), route, request)
}

impl Admin<'_, '_> {
    /// Runs an operation until every key has a result. Keys in `known` skip the initial lookup.
    pub(super) fn drive<H: Handler>(
        &mut self,
        handler: &mut H,
        keys: SortedSet<H::Key>,
        known: &SortedMap<H::Key, NodeId>,
        timeout: Option<crate::base::SimDuration>,
    ) -> Step<Results<H>> {
        let deadline = self.deadline(timeout);
        let mut progress: Progress<H> = Progress {
            unmapped: keys.iter().filter(|key| !known.contains_key(key)).cloned().collect(),
            mapped: SortedMap::new(),
            lookups: 0,
            tries: SortedMap::new(),
            done: SortedMap::new(),
        };
        for key in &keys {
            if let Some(broker) = known.get(key) {
                progress.mapped.entry(*broker).or_default().insert(key.clone());
            }
        }
        while !progress.unmapped.is_empty() || !progress.mapped.is_empty() {
            if !progress.unmapped.is_empty() {
                self.look_up(handler, &mut progress, deadline)?;
            }
            self.send_to_brokers(handler, &mut progress, deadline)?;
        }
        Ok(progress.done)
    }

    fn look_up<H: Handler>(
        &mut self,
        handler: &mut H,
        progress: &mut Progress<H>,
        deadline: crate::base::SimTime,
    ) -> Step<()> {
        let tries = progress.lookups + self.repeat_count();
        let delay = if tries == 0 { StartDelay::None } else { StartDelay::Tick };
        let call = H::LOOKUP.build_lookup_call(handler.name(), &progress.unmapped).for_driver(deadline, tries, delay);
        let lookup = match caught(self.call(call))? {
            Ok(response) => H::LOOKUP.handle_lookup_response(&progress.unmapped, &response.body),
            Err(exception) if is_disconnect(&exception) => {
                progress.lookups = tries + 1;
                return Ok(());
            }
            Err(exception) => {
                let failed = progress.unmapped.iter().map(|key| (key.clone(), exception.clone())).collect();
                KeyLookupResult { brokers: SortedMap::new(), failed }
            }
        };
        handler.on_lookup(&lookup.brokers);
        // Only the last step can be discarded. While brokers still have requests, those calls come between two lookups.
        if lookup.failed.is_empty() && lookup.brokers.is_empty() && progress.mapped.is_empty() {
            // Kafka's client keeps retrying, thousands of times if necessary.
            self.repeat_last_step();
            return Ok(());
        }
        progress.lookups = tries + 1;
        for (key, exception) in lookup.failed {
            progress.unmapped.remove(&key);
            progress.done.insert(key, Err(exception));
        }
        for (key, broker) in lookup.brokers {
            if progress.unmapped.remove(&key) {
                progress.mapped.entry(broker).or_default().insert(key);
            }
        }
        Ok(())
    }

    fn send_to_brokers<H: Handler>(
        &mut self,
        handler: &mut H,
        progress: &mut Progress<H>,
        deadline: crate::base::SimTime,
    ) -> Step<()> {
        let mut requested = Vec::new();
        let mut calls = Vec::new();
        for (broker, keys) in &progress.mapped {
            let (call, keys) = handler.build_call(*broker, keys);
            let tries = progress.tries.entry(*broker).or_default();
            let delay = if *tries == 0 { StartDelay::None } else { StartDelay::Backoff };
            calls.push(call.for_driver(deadline, *tries, delay));
            *tries += 1;
            requested.push((*broker, keys));
        }
        for ((broker, keys), result) in requested.into_iter().zip(self.call_all(calls)?) {
            let broker_result = match result {
                Ok(response) => handler.handle_response(broker, &keys, &response.body),
                Err(exception) => handle_failure(handler, &keys, &exception),
            };
            progress.apply_result(broker, broker_result);
        }
        Ok(())
    }
}

impl<H: Handler> Progress<H> {
    fn apply_result(&mut self, broker: NodeId, broker_result: BrokerResult<H>) {
        let Some(keys) = self.mapped.get_mut(&broker) else { return };
        for (key, result) in broker_result.done {
            keys.remove(&key);
            self.done.insert(key, result);
        }
        for key in broker_result.unmapped {
            keys.remove(&key);
            self.unmapped.insert(key);
        }
        if keys.is_empty() {
            self.mapped.remove(&broker);
        }
    }
}

/// Decides what happens to a broker's keys after the request to it failed.
fn handle_failure<H: Handler>(handler: &mut H, keys: &SortedSet<H::Key>, exception: &Throwable) -> BrokerResult<H> {
    if is_disconnect(exception) {
        return BrokerResult { done: SortedMap::new(), unmapped: keys.clone() };
    }
    let failed_keys = match exception.is(ErrorCode::UNSUPPORTED_VERSION) {
        true => handler.handle_unsupported_version(keys),
        false => keys.clone(),
    };
    let done = failed_keys.into_iter().map(|key| (key, Err(exception.clone()))).collect();
    BrokerResult { done, unmapped: SortedSet::new() }
}

fn is_disconnect(exception: &Throwable) -> bool {
    exception.class() == crate::client::exceptions::DISCONNECT
}

/// Unwraps the result of a single-key operation.
pub(super) fn single_result<K: Ord, V>(results: SortedMap<K, Result<V, Throwable>>) -> Step<V> {
    let (_, result) = results.into_iter().next().expect("one key has one result");
    result.map_err(Stop::from)
}
