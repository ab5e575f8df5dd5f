//! Defines the interface between the coordinator runtime and a shard.

use super::{Coordinators, Effect, RequestToken, Turn, WriteId};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::broker::config::BrokerConfig;
use crate::broker::{Broker, Serving};
use crate::machine::Fact;
use crate::wire::{Compression, ErrorCode, RecordError};
use bytes::Bytes;
use std::fmt::Debug;

/// The coordinator state machine for one partition of an internal topic.
pub(in crate::broker) trait Shard: Clone + Debug + Sized {
    /// The name of the internal topic.
    const TOPIC: &'static str;
    /// Whether the shard reloads its log when the same broker is reelected leader
    /// (`TransactionCoordinator.onElection`).
    const RELOADS_ON_REELECTION: bool;
    /// A record in the shard's log.
    type Record: Clone + Debug;
    /// A response from the shard.
    type Response: Clone + Debug;
    /// Any other notification from the shard to the broker.
    type Event: Clone + Debug;
    /// The partial response that the broker keeps while it waits for the shard.
    type PartialResponse: Clone + Debug;

    /// Creates an empty shard for the given leader epoch.
    fn for_leader_epoch(broker: &Broker, leader_epoch: i32) -> Self;
    /// Decodes and replays the next record during loading. `producer_id` is set if the record is transactional. Skips
    /// key types that aren't implemented.
    ///
    /// # Errors
    /// Fails on a record that no coordinator would write.
    fn decode_and_replay(
        &mut self,
        producer_id: Option<i64>,
        key: &Bytes,
        value: Option<&Bytes>,
    ) -> Result<(), RecordError> {
        match Self::decode(key, value) {
            Ok(record) => self.replay_record(producer_id, &record),
            Err(RecordError::ApiKey(_)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
    fn replay_record(&mut self, producer_id: Option<i64>, record: &Self::Record);
    fn replay_transaction_marker(&mut self, _producer_id: i64, _is_commit: bool) {}
    /// Marks everything replayed so far as committed.
    fn mark_replayed_committed(&mut self);
    /// Finishes loading and starts serving. Returns a write ID that represents the records past the high watermark.
    fn loaded(&mut self, turn: &mut TurnOf<'_, Self>) -> WriteId;
    /// Unloads the shard because this broker no longer leads the partition.
    fn unload(self, turn: &mut TurnOf<'_, Self>);
    /// Runs the work that is due.
    fn poll(&mut self, turn: &mut TurnOf<'_, Self>);
    /// Returns the next time that work is due.
    fn next_deadline(&self) -> Option<SimTime>;
    /// Marks `write` and all earlier writes as committed.
    fn committed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId);
    /// Fails `write`, which the log rejected, and all later writes.
    fn failed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId, error: ErrorCode);

    /// Decodes a record from its key and value.
    ///
    /// # Errors
    /// Fails if either can't be decoded.
    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self::Record, RecordError>;
    /// Encodes a record as a key and a value.
    fn encode(record: &Self::Record) -> (Bytes, Option<Bytes>);
    fn append_settings(config: &BrokerConfig) -> AppendSettings;
    /// Returns the fact to add to the trace when loading finishes.
    fn loaded_fact(&self, partition: TopicPartition) -> Fact;

    /// Returns the broker's coordinators of this kind.
    fn coordinators(broker: &Broker) -> &Coordinators<Self>;
    fn coordinators_mut(broker: &mut Broker) -> &mut Coordinators<Self>;
    /// Called after a partition's coordinator is unloaded.
    fn after_unload(_broker: &mut Broker, _partition: i32) {}
    fn handle_response(
        broker: &mut Broker,
        request: RequestToken,
        response: Self::Response,
        serving: &mut Serving<'_, '_>,
    );
    fn handle_event(broker: &mut Broker, partition: i32, event: Self::Event, serving: &mut Serving<'_, '_>);
}

/// Implements the [`Shard`] methods that each shard or its record type already has as public methods.
macro_rules! forward_to_inherent_methods {
    () => {
        fn loaded(&mut self, turn: &mut TurnOf<'_, Self>) -> WriteId {
            Self::loaded(self, turn)
        }

        fn unload(self, turn: &mut TurnOf<'_, Self>) {
            Self::unload(self, turn);
        }

        fn poll(&mut self, turn: &mut TurnOf<'_, Self>) {
            Self::poll(self, turn);
        }

        fn next_deadline(&self) -> Option<SimTime> {
            Self::next_deadline(self)
        }

        fn committed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId) {
            Self::committed(self, turn, write);
        }

        fn failed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId, error: ErrorCode) {
            Self::failed(self, turn, write, error);
        }

        fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self::Record, RecordError> {
            <Self::Record>::decode(key, value)
        }

        fn encode(record: &Self::Record) -> (Bytes, Option<Bytes>) {
            (record.key(), record.value())
        }
    };
}

pub(super) use forward_to_inherent_methods;

/// An effect that a shard emits for the runtime to execute.
pub(in crate::broker) type EffectOf<S> = Effect<<S as Shard>::Record, <S as Shard>::Response, <S as Shard>::Event>;

/// The context that the runtime passes to a shard.
pub(in crate::broker) type TurnOf<'a, S> = Turn<'a, EffectOf<S>>;

/// The append settings for one kind of coordinator.
#[derive(Clone, Copy, Debug)]
pub(in crate::broker) struct AppendSettings {
    /// How long records wait for others to join their batch.
    pub(in crate::broker) linger: SimDuration,
    pub(in crate::broker) compression: Compression,
    /// Whether appends are rejected below `min.insync.replicas`, as with `acks=all`. Otherwise they wait for the high
    /// watermark.
    pub(in crate::broker) needs_min_isr: bool,
}
