//! What happens in Connect's workers, in sentences.

use crate::base::SimDuration;
use crate::machine::ConnectFact;
use terrarium_model::text::long;
use terrarium_model::timeline::Weight;

/// The sentence about a worker's fact; none where other sentences tell it already.
pub(crate) fn sentence(who: &str, fact: &ConnectFact) -> Option<(Weight, String)> {
    Some(match fact {
        ConnectFact::Assigned { assigned, revoked, delay, .. } => {
            let part = |verb: &str, jobs: &[String]| (!jobs.is_empty()).then(|| format!("{verb} {}", jobs.join(", ")));
            let waits = format!("leaves the tasks of a lost worker alone for {}, in case it comes back", long(*delay));
            let parts =
                [part("stops", revoked), part("starts", assigned), (*delay > SimDuration::ZERO).then_some(waits)];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            (!parts.is_empty()).then(|| (Weight::Notable, format!("{who} {}.", parts.join(" and "))))?
        }
        ConnectFact::OffsetFlushed { connector, offset, .. } => {
            (Weight::Routine, format!("{who} writes down that {connector} has read its source up to {offset}."))
        }
        ConnectFact::Skipped { task, partition, offset, queue } => {
            let fate = queue.as_ref().map_or("Nobody keeps it".into(), |queue| format!("It goes to {queue}"));
            (Weight::Notable, format!("Task {task} skips the bad record {partition} @{offset}. {fate}."))
        }
        ConnectFact::TaskFailed { task, why } => (Weight::Alarm, format!("Task {task} fails and stays down: {why}.")),
        ConnectFact::OffsetsReset { connector } => {
            (Weight::Notable, format!("{who} resets the offsets of {connector}."))
        }
        ConnectFact::Trouble { message } => (Weight::Alarm, format!("{who} {}.", super::reasons::shown(message))),
        ConnectFact::Copied { .. } | ConnectFact::NotPut { .. } => return None,
    })
}
