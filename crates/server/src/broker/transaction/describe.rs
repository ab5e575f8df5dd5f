//! Handles the admin requests DescribeTransactions and ListTransactions.

use super::metadata::Transaction;
use super::shard::TransactionShard;
use super::state::TransactionState;
use crate::base::by_topic;
use crate::wire::messages::describe_transactions_response::{TopicData, TransactionState as Described};
use crate::wire::messages::list_transactions_response::TransactionState as Listed;
use crate::wire::messages::{ListTransactionsRequest, ProducerId, TransactionalId};
use crate::wire::{ErrorCode, StrBytes, TopicName};
use regex_lite::Regex;
use std::sync::Arc;

impl TransactionShard {
    /// Builds the DescribeTransactions entry for a transactional ID.
    pub fn describe(&self, id: &TransactionalId) -> Described {
        let described = Described::default().with_transactional_id(id.clone());
        let Some(entry) = self.entries.get(&**id) else {
            return described.with_error_code(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
        };
        let topic = |(topic, partitions): (Arc<str>, Vec<i32>)| {
            let name = TopicName(StrBytes::from_string(topic.to_string()));
            TopicData::default().with_topic(name).with_partitions(partitions)
        };
        described
            .with_producer_id(ProducerId(entry.metadata.producer_id))
            .with_producer_epoch(entry.metadata.epoch)
            .with_transaction_state(StrBytes::from_static_str(entry.metadata.state.name()))
            .with_transaction_timeout_ms(entry.metadata.timeout_ms)
            .with_transaction_start_time_ms(entry.metadata.start_ms)
            .with_topics(by_topic(entry.metadata.partitions.iter()).into_iter().map(topic).collect())
    }

    /// Returns the transactional IDs that match a ListTransactions request. `pattern` is its regular expression, if
    /// any.
    pub fn list(&self, request: &ListTransactionsRequest, pattern: Option<&Regex>, now_ms: i64) -> Vec<Listed> {
        let states: Vec<TransactionState> =
            request.state_filters.iter().filter_map(|name| TransactionState::of_name(name)).collect();
        let matches_filters = |txn: &Transaction| {
            (request.producer_id_filters.is_empty()
                || request.producer_id_filters.contains(&ProducerId(txn.producer_id)))
                && (request.state_filters.is_empty() || states.contains(&txn.state))
                && (request.duration_filter < 0 || now_ms - txn.start_ms > request.duration_filter)
        };
        let listed = |(id, txn): (&StrBytes, &Transaction)| {
            Listed::default()
                .with_transactional_id(TransactionalId(id.clone()))
                .with_producer_id(ProducerId(txn.producer_id))
                .with_transaction_state(StrBytes::from_static_str(txn.state.name()))
        };
        let matches = |id: &str| pattern.is_none_or(|pattern| pattern.is_match(id));
        self.transactions().filter(|(id, txn)| matches_filters(txn) && matches(id)).map(listed).collect()
    }
}
