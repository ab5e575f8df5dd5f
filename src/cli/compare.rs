//! `terrarium compare`: runs one membership change under each of Kafka's rebalance protocols.

use super::arguments::CompareArguments;
use super::{Console, Status};
use crate::base::SimDuration;
use crate::session::{MemberChange, PartitionOutcome, Rebalancing, TrialResult};
use terrarium_model::text::count;

pub(super) fn run(arguments: &CompareArguments, console: &mut Console<'_>) -> Status {
    let trial = &arguments.trial;
    if !arguments.json {
        let what = match trial.change {
            MemberChange::Joins => "A new member joins",
            MemberChange::Leaves => "A member leaves",
            MemberChange::Dies => "A member dies in",
            MemberChange::Restarts => "A member restarts in",
        };
        let (members, partitions, seed) = (trial.members, count(trial.partitions.into(), "partition"), trial.seed);
        console.out(&format!("{what} a group of {members} that reads {partitions} (seed {seed}).\n"));
        console.out("These results describe one run. Another seed can give different numbers.\n");
    }
    for how in Rebalancing::COMPARED {
        let course = trial.run(how);
        match arguments.json {
            true => console.out(&format!("{}\n", json(how, &course))),
            false => console.out(&told(how, &course)),
        }
    }
    Status::Good
}

fn told(how: Rebalancing, course: &TrialResult) -> String {
    let settled = course.settled().map_or("did not settle".into(), |span| format!("settled after {}", seconds(span)));
    let mut text = format!("\n{}: {settled}\n", how.name());
    for fate in &course.partitions {
        let readers: Vec<&str> = fate.readings.iter().map(|reading| &*reading.consumer).collect();
        let readers = if readers.is_empty() { "no consumer".into() } else { readers.join(" → ") };
        let mut line = format!("  {}  {readers}", fate.partition);
        if fate.unread > SimDuration::ZERO {
            line += &format!(", {} without a consumer", seconds(fate.unread));
        }
        if fate.again > 0 {
            line += &format!(", {} processed twice", fate.again);
        }
        text += &line;
        text.push('\n');
    }
    text
}

fn seconds(span: SimDuration) -> String {
    format!("{:.1} s", span.0 as f64 / 1e6)
}

fn json(how: Rebalancing, course: &TrialResult) -> serde_json::Value {
    let partition = |fate: &PartitionOutcome| {
        let reading = |reading: &crate::session::ConsumerInterval| serde_json::json!({ "consumer": &*reading.consumer, "from_us": reading.from.0, "to_us": reading.to.map(|to| to.0) });
        serde_json::json!({
            "partition": fate.partition.to_string(),
            "moved": fate.has_moved(),
            "unread_us": fate.unread.0,
            "worked_twice": fate.again,
            "readers": fate.readings.iter().map(reading).collect::<Vec<_>>(),
        })
    };
    serde_json::json!({
        "rebalancing": how.name(),
        "at_us": course.at.0,
        "settled_us": course.settled().map(|span| span.0),
        "partitions": course.partitions.iter().map(partition).collect::<Vec<_>>(),
    })
}
