//! Sentences about transactions.

use crate::base::TopicPartition;
use crate::machine::{Fact, TransactionCall};
use terrarium_model::scene::records_text;
use terrarium_model::timeline::Weight;

/// The sentence for a fact about a transaction.
pub(super) fn transaction_text(fact: &Fact, who: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::TransactionsLoaded { ids: 0, .. } => return None,
        Fact::TransactionsLoaded { partition, ids } => {
            let ids = if *ids == 1 { "1 transactional id".to_owned() } else { format!("{ids} transactional ids") };
            (Weight::Notable, format!("{who} has read {partition} and coordinates {ids}."))
        }
        Fact::TransactionChanged { id, producer_id, epoch, state, partitions } => {
            let (weight, text) = match &**state {
                "Empty" => {
                    let text = format!("{who} gives transactional id {id} to producer {producer_id}, epoch {epoch}");
                    (Weight::Notable, text)
                }
                "Ongoing" => (Weight::Notable, format!("Transaction {id} writes to {}", list(partitions))),
                "PrepareCommit" => (Weight::Notable, format!("{who} commits transaction {id}: there is no way back")),
                "PrepareAbort" => (Weight::Notable, format!("{who} aborts transaction {id}")),
                "CompleteCommit" => (Weight::Routine, format!("Transaction {id} is committed in all its partitions")),
                _ => (Weight::Routine, format!("Transaction {id} is aborted in all its partitions")),
            };
            (weight, format!("{text}."))
        }
        Fact::TransactionTimedOut { id } => {
            (Weight::Alarm, format!("{who} aborts transaction {id}: it has taken longer than its timeout."))
        }
        Fact::TransactionalIdExpired { id } => {
            (Weight::Routine, format!("{who} forgets transactional id {id}, which nobody has used for long."))
        }
        Fact::TransactionCalled { call, epoch, .. } => called_text(*call, *epoch, who),
        Fact::TransactionCallFailed { call, message, .. } => {
            let what = match call {
                TransactionCall::Begin => "begin a transaction",
                TransactionCall::SendOffsets => "commit offsets with its transaction",
                TransactionCall::Commit => "commit its transaction",
                TransactionCall::Abort => "abort its transaction",
            };
            (Weight::Alarm, format!("{who} cannot {what}: {}.", message.trim_end_matches('.')))
        }
        Fact::ProducerFenced { id, epoch, .. } => {
            let text =
                format!("{who} is fenced: epoch {epoch} of transactional id {id} is over, another producer has it.");
            (Weight::Alarm, text)
        }
        Fact::Copied { read, to, written, .. } => {
            let text = format!("{who} has written {} to {to}", records_text(*written));
            let read: Vec<String> = read.iter().map(|(tp, _, end)| format!("{tp} to {end}")).collect();
            (
                Weight::Routine,
                format!("{text}, and wants them committed together with how far it has read: {}.", read.join(", ")),
            )
        }
        _ => return None,
    })
}

/// The sentence for a call that has returned to a producer's application.
fn called_text(call: TransactionCall, epoch: i16, who: &str) -> (Weight, String) {
    match call {
        TransactionCall::Begin => (Weight::Notable, format!("{who} begins a transaction in epoch {epoch}.")),
        TransactionCall::SendOffsets => (Weight::Routine, format!("{who} has offsets committed with its transaction.")),
        TransactionCall::Commit => (Weight::Notable, format!("{who} hears that its transaction is committed.")),
        TransactionCall::Abort => (Weight::Notable, format!("{who} hears that its transaction is aborted.")),
    }
}

fn list(partitions: &[TopicPartition]) -> String {
    let names: Vec<String> = partitions.iter().map(ToString::to_string).collect();
    match &names[..] {
        [rest @ .., last] if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        names => names.join(""),
    }
}
