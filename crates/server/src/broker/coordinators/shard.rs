//! What a coordinator has to be for the runtime.

use super::{Coordinators, Effect, RequestToken, Turn, WriteId};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::broker::config::BrokerConfig;
use crate::broker::{Broker, Serving};
use crate::machine::Fact;
use crate::wire::{Compression, ErrorCode, RecordError};
use bytes::Bytes;
use std::fmt::Debug;

/// What coordinates one partition of an internal topic.
pub(in crate::broker) trait Shard: Clone + Debug + Sized {
    /// The topic.
    const TOPIC: &'static str;
    /// Whether it reads its log again when its broker is elected again (`TransactionCoordinator.onElection`).
    const LOADS_AGAIN: bool;
    /// What it writes.
    type Record: Clone + Debug;
    /// What it answers.
    type Answer: Clone + Debug;
    /// What else it tells.
    type Event: Clone + Debug;
    /// What is known of an answer before the shard has answered.
    type Known: Clone + Debug;

    /// A shard that has read nothing yet, of a leader of this epoch.
    fn begin(broker: &Broker, leader_epoch: i32) -> Self;
    /// Takes in the next record of the log while it loads, with the id of the producer in whose transaction it is, if it is.
    /// Keys of kinds that are not built are passed over.
    ///
    /// # Errors
    /// A record that no coordinator writes.
    fn read(&mut self, producer_id: Option<i64>, key: &Bytes, value: Option<&Bytes>) -> Result<(), RecordError> {
        match Self::decode(key, value) {
            Ok(record) => self.take(producer_id, &record),
            Err(RecordError::ApiKey(_)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
    /// Takes a record in.
    fn take(&mut self, producer_id: Option<i64>, record: &Self::Record);
    /// Takes in the end of a producer's transaction.
    fn read_end_of_transaction(&mut self, _producer_id: i64, _is_commit: bool) {}
    /// What was read so far is committed.
    fn read_to_high_watermark(&mut self);
    /// All is read: it serves. Gives the write that stands for what was read after the high watermark.
    fn serve(&mut self, turn: &mut TurnOf<'_, Self>) -> WriteId;
    /// Another broker leads the partition.
    fn end(self, turn: &mut TurnOf<'_, Self>);
    /// Does what is due.
    fn run(&mut self, turn: &mut TurnOf<'_, Self>);
    /// When something is due.
    fn due_at(&self) -> Option<SimTime>;
    /// A write and all before it are committed.
    fn write_committed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId);
    /// The log has refused a write, and so all after it.
    fn write_failed(&mut self, turn: &mut TurnOf<'_, Self>, write: WriteId, error: ErrorCode);

    /// The record of a key and a value.
    ///
    /// # Errors
    /// What is wrong with them.
    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self::Record, RecordError>;
    /// Key and value of a record.
    fn encode(record: &Self::Record) -> (Bytes, Option<Bytes>);
    /// How its records are appended.
    fn appending(config: &BrokerConfig) -> Appending;
    /// What the trace is told when it has loaded.
    fn loaded_fact(&self, partition: TopicPartition) -> Fact;

    /// The coordinators of its kind.
    fn all(broker: &Broker) -> &Coordinators<Self>;
    /// The same, to change them.
    fn all_mut(broker: &mut Broker) -> &mut Coordinators<Self>;
    /// The coordinator of a partition has ended.
    fn ended(_broker: &mut Broker, _partition: i32) {}
    /// It has answered a request.
    fn answered(broker: &mut Broker, request: RequestToken, answer: Self::Answer, serving: &mut Serving<'_, '_>);
    /// It has told something.
    fn told(broker: &mut Broker, partition: i32, event: Self::Event, serving: &mut Serving<'_, '_>);
}

/// What a shard asks of the runtime.
pub(in crate::broker) type EffectOf<S> = Effect<<S as Shard>::Record, <S as Shard>::Answer, <S as Shard>::Event>;

/// What the runtime gives a shard.
pub(in crate::broker) type TurnOf<'a, S> = Turn<'a, EffectOf<S>>;

/// How the records of a kind of coordinator are appended.
#[derive(Clone, Copy, Debug)]
pub(in crate::broker) struct Appending {
    /// How long they wait for more, to be written as one batch.
    pub(in crate::broker) linger: SimDuration,
    pub(in crate::broker) compression: Compression,
    /// Whether they are refused below `min.insync.replicas`, as with acks=all. Else they wait for the high watermark.
    pub(in crate::broker) needs_min_isr: bool,
}
