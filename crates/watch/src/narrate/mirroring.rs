//! Sentences for MirrorMaker and for commands that affect two clusters.

use crate::machine::MirrorFact;
use crate::sim::{ClusterCommand, LinkFault, NodesFault};
use terrarium_model::timeline::Weight;

/// Describes a command, as the rest of a sentence that starts with "You".
pub(crate) fn describe_mirror_command(command: &ClusterCommand) -> String {
    match command {
        ClusterCommand::Mirror(name, _) => format!("started MirrorMaker {name}"),
        ClusterCommand::MirrorFile(_) => "started MirrorMaker mm2".into(),
        ClusterCommand::Nodes(name, NodesFault::Crash) => format!("crashed every node in cluster {name}"),
        ClusterCommand::Nodes(name, NodesFault::PowerLoss) => format!("cut power to cluster {name}"),
        ClusterCommand::Nodes(name, NodesFault::Start) => format!("started cluster {name}"),
        ClusterCommand::Link([a, b], fault) => {
            let verb = match fault {
                LinkFault::Cut => "cut",
                LinkFault::Heal => "healed",
                LinkFault::Slow(_) => "slowed",
            };
            format!("{verb} the link between clusters {a} and {b}")
        }
    }
}

/// Returns the event log sentence for a MirrorMaker fact.
pub(super) fn fact_text(fact: &MirrorFact, actor: &str) -> (Weight, String) {
    match fact {
        MirrorFact::TopicFound { from, to } => (Weight::Notable, format!("{actor} starts mirroring {from} to {to}.")),
        MirrorFact::Copied { from, to, upstream, downstream, records } => {
            let more = if *records > 1 { format!(", plus {} more", records - 1) } else { String::new() };
            (Weight::Routine, format!("{actor} has mirrored {from} @{upstream} to {to} @{downstream}{more}."))
        }
        MirrorFact::OffsetSync { from, upstream, downstream } => (
            Weight::Routine,
            format!("{actor} records that {from} @{upstream} is @{downstream} in the mirror topic (offset sync)."),
        ),
        MirrorFact::Checkpoint { group, to, upstream, downstream } => (
            Weight::Notable,
            format!("{actor} translates offset {upstream} of group {group} to {downstream} in {to} (checkpoint)."),
        ),
    }
}

#[cfg(test)]
mod tests {
    use terrarium_model::scene::is_system_topic;

    #[test]
    fn a_users_heartbeats_topic_is_not_a_system_topic() {
        let topics = ["heartbeats", "devices.heartbeats", "B/heartbeats", "B/A.heartbeats", "B/A.orders", "_schemas"];
        assert_eq!(topics.map(is_system_topic), [false, false, true, true, false, true]);
    }
}
