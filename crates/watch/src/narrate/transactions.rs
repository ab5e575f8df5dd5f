//! Event log sentences for transactions.

use crate::base::format::{count, list};
use crate::broker::transaction::TransactionState;
use crate::machine::{Fact, TransactionCall};
use terrarium_model::scene::records_text;
use terrarium_model::timeline::Weight;

pub(super) fn transaction_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::TransactionsLoaded { ids: 0, .. } => return None,
        Fact::TransactionsLoaded { partition, ids } => {
            let ids = count(i64::from(*ids), "transactional ID");
            (Weight::Notable, format!("{actor} has loaded {partition} and now coordinates {ids}."))
        }
        Fact::TransactionChanged { id, producer_id, epoch, state, partitions } => {
            let (weight, text) = match TransactionState::of_name(state)? {
                TransactionState::Empty => {
                    let text =
                        format!("{actor} assigns transactional ID {id} to producer {producer_id}, epoch {epoch}");
                    (Weight::Notable, text)
                }
                TransactionState::Ongoing => {
                    (Weight::Notable, format!("Transaction {id} writes to {}", list(partitions, "and")))
                }
                TransactionState::PrepareCommit => {
                    (Weight::Notable, format!("{actor} commits transaction {id}, which can no longer be aborted"))
                }
                TransactionState::PrepareAbort => (Weight::Notable, format!("{actor} aborts transaction {id}")),
                TransactionState::CompleteCommit => {
                    (Weight::Routine, format!("Transaction {id} is committed in all its partitions"))
                }
                TransactionState::CompleteAbort => {
                    (Weight::Routine, format!("Transaction {id} is aborted in all its partitions"))
                }
                // These are only ever pending. Expiry and fencing have their own facts.
                TransactionState::Dead | TransactionState::PrepareEpochFence => return None,
            };
            (weight, format!("{text}."))
        }
        Fact::TransactionTimedOut { id } => {
            (Weight::Alarm, format!("{actor} aborts transaction {id} because it timed out."))
        }
        Fact::TransactionalIdExpired { id } => {
            (Weight::Routine, format!("{actor} expires transactional ID {id} because it has been idle for too long."))
        }
        Fact::TransactionCalled { call, epoch, .. } => call_text(*call, *epoch, actor),
        Fact::TransactionCallFailed { call, message, .. } => {
            let action = match call {
                TransactionCall::Begin => "begin a transaction",
                TransactionCall::SendOffsets => "add offsets to its transaction",
                TransactionCall::Commit => "commit its transaction",
                TransactionCall::Abort => "abort its transaction",
            };
            (Weight::Alarm, format!("{actor} can’t {action}: {}.", message.trim_end_matches('.')))
        }
        Fact::ProducerFenced { id, epoch, .. } => {
            let text = format!(
                "{actor} is fenced: another producer took over transactional ID {id}, so epoch {epoch} is stale."
            );
            (Weight::Alarm, text)
        }
        Fact::Copied { read, to, written, .. } => {
            let text = format!("{actor} has written {} to {to}", records_text(*written));
            let read: Vec<String> = read.iter().map(|(tp, _, end)| format!("{tp} at {end}")).collect();
            (
                Weight::Routine,
                format!("{text} and is committing its input offsets in the same transaction: {}.", read.join(", ")),
            )
        }
        _ => return None,
    })
}

/// Describes a transactional call that has returned to the application.
fn call_text(call: TransactionCall, epoch: i16, actor: &str) -> (Weight, String) {
    match call {
        TransactionCall::Begin => (Weight::Notable, format!("{actor} begins a transaction in epoch {epoch}.")),
        TransactionCall::SendOffsets => (Weight::Routine, format!("{actor} adds consumer offsets to its transaction.")),
        TransactionCall::Commit => (Weight::Notable, format!("{actor} learns that its transaction is committed.")),
        TransactionCall::Abort => (Weight::Notable, format!("{actor} learns that its transaction is aborted.")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_completed_abort_is_reported_as_aborted() {
        for state in TransactionState::ALL {
            let fact = Fact::TransactionChanged {
                id: "t".into(),
                producer_id: 0,
                epoch: 0,
                state: state.name().into(),
                partitions: Vec::new(),
            };
            let is_aborted = transaction_text(&fact, "Broker 1").is_some_and(|(_, text)| text.contains("is aborted"));
            assert_eq!(is_aborted, state == TransactionState::CompleteAbort, "{state:?}");
        }
    }
}
