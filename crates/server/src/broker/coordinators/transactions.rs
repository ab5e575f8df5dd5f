//! Connects the transaction coordinator to its broker.

use super::shard::forward_to_inherent_methods;
use super::{AppendSettings, Coordinators, RequestToken, Shard, TurnOf, WriteId};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::broker::config::BrokerConfig;
use crate::broker::transaction::{Event, TransactionShard, TxnShardResponse};
use crate::broker::transaction_requests::PartialTxnResponse;
use crate::broker::{Broker, Serving};
use crate::cluster::TRANSACTION_FEATURE;
use crate::machine::Fact;
use crate::machine::logging::log;
use crate::machine::logging::loggers::TRANSACTION_COORDINATOR;
use crate::wire::{Compression, ErrorCode, RecordError, TransactionRecord};
use bytes::Bytes;

impl Shard for TransactionShard {
    const TOPIC: &'static str = "__transaction_state";
    const RELOADS_ON_REELECTION: bool = true;
    type Record = TransactionRecord;
    type Response = TxnShardResponse;
    type Event = Event;
    type PartialResponse = PartialTxnResponse;

    fn for_leader_epoch(broker: &Broker, leader_epoch: i32) -> Self {
        let version = broker.metadata.features().level(TRANSACTION_FEATURE);
        Self::new(broker.config.transactions, version, leader_epoch, broker.in_service_since)
    }

    fn replay_record(&mut self, _: Option<i64>, record: &TransactionRecord) {
        self.replay(record);
    }

    /// Does nothing, because this coordinator treats its entire log as committed.
    fn mark_replayed_committed(&mut self) {}

    forward_to_inherent_methods!();

    /// Appends each write separately, uncompressed, with `acks=all` (`TransactionLog`).
    fn append_settings(_config: &BrokerConfig) -> AppendSettings {
        AppendSettings { linger: SimDuration::ZERO, compression: Compression::None, needs_min_isr: true }
    }

    fn loaded_fact(&self, partition: TopicPartition) -> Fact {
        Fact::TransactionsLoaded { partition, ids: self.transactions().count() as u32 }
    }

    fn coordinators(broker: &Broker) -> &Coordinators<Self> {
        &broker.transactions
    }

    fn coordinators_mut(broker: &mut Broker) -> &mut Coordinators<Self> {
        &mut broker.transactions
    }

    fn after_unload(broker: &mut Broker, partition: i32) {
        broker.drop_queued_markers(partition);
    }

    fn handle_response(
        broker: &mut Broker,
        request: RequestToken,
        response: TxnShardResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        broker.handle_txn_shard_response(request, response, serving);
    }

    fn handle_event(broker: &mut Broker, partition: i32, event: Event, serving: &mut Serving<'_, '_>) {
        let text = |id: &crate::wire::StrBytes| std::sync::Arc::from(&**id);
        if let Event::TimedOut(id) = &event {
            log!(
                serving.ctx,
                Info,
                TRANSACTION_COORDINATOR,
                "Completed rollback of ongoing transaction for transactionalId {} due to timeout",
                id
            );
        }
        serving.ctx.fact(match event {
            Event::Write(markers) => return broker.write_markers(partition, markers, serving),
            Event::Changed(id, metadata) => Fact::TransactionChanged {
                id: text(&id),
                producer_id: metadata.producer_id,
                epoch: metadata.epoch,
                state: metadata.state.name().into(),
                partitions: metadata.partitions.iter().cloned().collect(),
            },
            Event::TimedOut(id) => Fact::TransactionTimedOut { id: text(&id) },
            Event::Expired(id) => Fact::TransactionalIdExpired { id: text(&id) },
        });
    }
}

impl Broker {
    /// Passes the cluster's current `transaction.version` to the transaction coordinators.
    pub(in crate::broker) fn update_transaction_version(&mut self, serving: &mut Serving<'_, '_>) {
        let version = self.metadata.features().level(TRANSACTION_FEATURE);
        for partition in self.transactions.partitions() {
            self.with_coordinator(partition, serving, |shard: &mut TransactionShard, _| shard.set_version(version));
        }
    }
}
