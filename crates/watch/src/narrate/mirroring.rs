//! Two clusters and MirrorMaker, in words.

use crate::machine::MirrorFact;
use crate::sim::{ClusterCommand, LinkFault, NodesFault};
use terrarium_model::timeline::Weight;

/// What a command did, as the end of a sentence that begins with "You".
pub(crate) fn command_words(command: &ClusterCommand) -> String {
    match command {
        ClusterCommand::Mirror(name, _) => format!("started the MirrorMaker {name}"),
        ClusterCommand::MirrorFile(_) => "started the MirrorMaker mm2".into(),
        ClusterCommand::Nodes(name, NodesFault::Crash) => format!("crashed every node of cluster {name}"),
        ClusterCommand::Nodes(name, NodesFault::PowerLoss) => format!("cut the power of cluster {name}"),
        ClusterCommand::Nodes(name, NodesFault::Start) => format!("started cluster {name}"),
        ClusterCommand::Link([a, b], fault) => {
            let did = match fault {
                LinkFault::Cut => "cut",
                LinkFault::Heal => "healed",
                LinkFault::Slow(_) => "slowed",
            };
            format!("{did} the link between clusters {a} and {b}")
        }
    }
}

/// What a MirrorMaker did, for the event log.
pub(super) fn fact_text(fact: &MirrorFact, who: &str) -> (Weight, String) {
    match fact {
        MirrorFact::TopicFound { from, to } => (Weight::Notable, format!("{who} starts to copy {from} to {to}.")),
        MirrorFact::Copied { from, to, upstream, downstream, records } => {
            let more = if *records > 1 { format!(", and the next {}", records - 1) } else { String::new() };
            (Weight::Routine, format!("{who} has copied {from} @{upstream} to {to} @{downstream}{more}."))
        }
        MirrorFact::OffsetSync { from, upstream, downstream } => (
            Weight::Routine,
            format!("{who} notes that {from} @{upstream} is @{downstream} in the copy (offset sync)."),
        ),
        MirrorFact::Checkpoint { group, to, upstream, downstream } => (
            Weight::Notable,
            format!("{who} translates offset {upstream} of group {group} to {downstream} in {to} (checkpoint)."),
        ),
    }
}

#[cfg(test)]
mod tests {
    use terrarium_model::scene::is_system_topic;

    #[test]
    fn a_persons_heartbeats_are_no_system_topic() {
        let topics = ["heartbeats", "devices.heartbeats", "B/heartbeats", "B/A.heartbeats", "B/A.orders", "_schemas"];
        assert_eq!(topics.map(is_system_topic), [false, false, true, true, false, true]);
    }
}
