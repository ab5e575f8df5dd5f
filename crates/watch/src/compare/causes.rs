//! Turns the reasons that the world reports into clauses in the past tense.

use crate::base::reports::{Allowance, Loss, StallWait};
use terrarium_model::text::curl_apostrophes;

/// Returns `None` for time that the world couldn't explain.
pub(super) fn explain_wait(wait: &StallWait) -> Option<String> {
    // A client's name starts with a backtick, so it keeps its case.
    let to_clause = |sentence: &str| match sentence.starts_with("ZooKeeper") || sentence.starts_with("Kafka") {
        true => sentence.to_owned(),
        false => sentence[..1].to_lowercase() + &sentence[1..],
    };
    let clauses = Vec::from_iter(wait.text.trim_end_matches('.').split(". ").map(to_clause));
    (wait.label != StallWait::UNEXPLAINED).then(|| curl_apostrophes(&clauses.join("; ")))
}

pub(super) fn explain_loss(loss: &Loss) -> Option<String> {
    let clause = |cause: &Allowance| match cause {
        Allowance::AcksOne => "the leader acknowledged writes before its followers had them",
        Allowance::UncleanElection => "an unclean election chose a replica that didn’t have them",
        Allowance::ForcedElection => "an operator forced the election of a replica that didn’t have them",
        Allowance::LastKnownLeader => "the last known leader was elected without them",
        Allowance::PowerLoss => "the power failed before they were flushed to disk",
        Allowance::DiskReplaced => "the disk that stored them was replaced",
        Allowance::ReassignedBack => "a new, empty replica was elected",
    };
    let clauses: Vec<_> = loss.causes.iter().map(clause).collect();
    (!clauses.is_empty()).then(|| clauses.join(", and "))
}

/// Quotes the error with which a producer failed a record.
pub(super) fn explain_failure(producer: &str, error: &str) -> String {
    format!("`{producer}` got “{}”", error.trim_end_matches('.'))
}
