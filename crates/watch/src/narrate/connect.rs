//! Event log sentences for Kafka Connect workers.

use crate::base::SimDuration;
use crate::machine::ConnectFact;
use terrarium_model::text::format_duration;
use terrarium_model::timeline::Weight;

/// Returns the sentence for a worker's fact, or `None` if other sentences already cover it.
pub(crate) fn sentence(actor: &str, fact: &ConnectFact) -> Option<(Weight, String)> {
    Some(match fact {
        ConnectFact::Assigned { assigned, revoked, delay, .. } => {
            let part = |verb: &str, jobs: &[String]| (!jobs.is_empty()).then(|| format!("{verb} {}", jobs.join(", ")));
            let waits = format!(
                "waits {} before reassigning a lost worker’s tasks, in case it comes back",
                format_duration(*delay)
            );
            let parts =
                [part("stops", revoked), part("starts", assigned), (*delay > SimDuration::ZERO).then_some(waits)];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            (!parts.is_empty()).then(|| (Weight::Notable, format!("{actor} {}.", parts.join(" and "))))?
        }
        ConnectFact::OffsetFlushed { connector, offset, .. } => {
            (Weight::Routine, format!("{actor} commits source offset {offset} for {connector}."))
        }
        ConnectFact::Skipped { task, partition, offset, queue } => {
            let result = queue
                .as_ref()
                .map_or("The record is discarded".into(), |queue| format!("It goes to the dead letter queue {queue}"));
            (Weight::Notable, format!("Task {task} skips a bad record at {partition} @{offset}. {result}."))
        }
        ConnectFact::TaskFailed { task, why: reason } => {
            (Weight::Alarm, format!("Task {task} fails and stays down: {reason}."))
        }
        ConnectFact::OffsetsReset { connector } => {
            (Weight::Notable, format!("{actor} resets the offsets of {connector}."))
        }
        ConnectFact::Trouble { message } => {
            (Weight::Alarm, format!("{actor} {}.", super::reasons::display_text(message)))
        }
        ConnectFact::Copied { .. } | ConnectFact::NotPut { .. } => return None,
    })
}
