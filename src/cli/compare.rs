//! `terrarium compare`: runs one membership change under each of Kafka's rebalance protocols.

use super::arguments::CompareArguments;
use super::console::{STRONG, Screen};
use super::{Console, Status};
use crate::base::SimDuration;
use crate::session::{MemberChange, PartitionOutcome, Rebalancing, TrialResult};
use terrarium_base::format::{count, format_seconds};

pub(super) fn run(arguments: &CompareArguments, console: &mut Console<'_>) -> Status {
    let trial = &arguments.trial;
    if !arguments.json {
        let change_text = match trial.change {
            MemberChange::Joins => "A new member joins",
            MemberChange::Leaves => "A member leaves",
            MemberChange::Dies => "A member dies in",
            MemberChange::Restarts => "A member restarts in",
        };
        let (members, partitions, seed) = (trial.members, count(trial.partitions.into(), "partition"), trial.seed);
        console.out(&format!("{change_text} a group of {members} that reads {partitions} (seed {seed}).\n"));
        console.out("These results describe one run. Another seed can give different numbers.\n");
    }
    for protocol in Rebalancing::COMPARED {
        let result = trial.run(protocol);
        match arguments.json {
            true => console.out(&format!("{}\n", result_json(protocol, &result))),
            false => console.prose(&format_result(protocol, &result, console.screen)),
        }
    }
    Status::Good
}

fn format_result(protocol: Rebalancing, result: &TrialResult, screen: Screen) -> String {
    let settled =
        result.settled().map_or("did not settle".into(), |span| format!("settled after {}", format_seconds(span.0, 1)));
    let mut text = format!("\n{}: {settled}\n", screen.paint(STRONG, protocol.name()));
    for outcome in &result.partitions {
        let readers: Vec<&str> = outcome.readings.iter().map(|reading| &*reading.consumer).collect();
        let readers = if readers.is_empty() { "no consumer".into() } else { readers.join(" → ") };
        let mut line = format!("  {}  {readers}", outcome.partition);
        if outcome.unread > SimDuration::ZERO {
            line += &format!(", {} without a consumer", format_seconds(outcome.unread.0, 1));
        }
        if outcome.again > 0 {
            line += &format!(", {} processed twice", outcome.again);
        }
        text += &line;
        text.push('\n');
    }
    text
}

fn result_json(protocol: Rebalancing, result: &TrialResult) -> serde_json::Value {
    let partition = |outcome: &PartitionOutcome| {
        let reading = |reading: &crate::session::ConsumerInterval| serde_json::json!({ "consumer": &*reading.consumer, "from_us": reading.from.0, "to_us": reading.to.map(|to| to.0) });
        serde_json::json!({
            "partition": outcome.partition.to_string(),
            "moved": outcome.has_moved(),
            "unread_us": outcome.unread.0,
            "worked_twice": outcome.again,
            "readers": outcome.readings.iter().map(reading).collect::<Vec<_>>(),
        })
    };
    serde_json::json!({
        "rebalancing": protocol.name(),
        "at_us": result.at.0,
        "settled_us": result.settled().map(|span| span.0),
        "partitions": result.partitions.iter().map(partition).collect::<Vec<_>>(),
    })
}
