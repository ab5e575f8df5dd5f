//! Phrases and helpers that the captions share.

use crate::base::HostId;
use crate::base::format::plural;
use crate::base::reports::EpisodeSubject;
use crate::base::{Sort, TopicPartition};
use crate::scene::Scene;
use crate::stage::Selection;
use crate::text::format_ids;
use std::fmt::Display;

/// The most broker IDs that a sentence lists. Beyond that, it gives a count.
const MAX_LISTED_BROKERS: usize = 3;

/// Marks up a name for a caption.
pub fn name(name: impl Display) -> String {
    format!("`{}`", name.to_string().replace(['`', '*'], ""))
}

/// `` `orders-0` ``, `` `orders-0` and `orders-2` ``, `5 partitions`.
pub fn format_partitions(tps: &[TopicPartition]) -> String {
    match tps {
        [tp] => name(tp),
        [first, second] => format!("{} and {}", name(first), name(second)),
        _ => format!("{} partitions", tps.len()),
    }
}

/// `Broker 2 is`, `Brokers 1 and 3 are`, `12 brokers are`.
pub(super) fn brokers_are(ids: &[i32]) -> String {
    let mut ids = ids.to_vec();
    ids.order();
    ids.dedup();
    match ids.len() {
        1 => format!("Broker {} is", ids[0]),
        n if n > MAX_LISTED_BROKERS => format!("{n} brokers are"),
        _ => format!("Brokers {} are", format_ids(&ids)),
    }
}

/// `broker 2`, `brokers 1 and 3`, `12 brokers`.
pub(super) fn brokers(ids: &[i32]) -> String {
    match ids.len() {
        1 => format!("broker {}", ids[0]),
        n if n > MAX_LISTED_BROKERS => format!("{n} brokers"),
        _ => format!("brokers {}", format_ids(ids)),
    }
}

/// Formats a count with small numbers spelled out: `three brokers`.
pub(super) fn spelled_count(n: usize, noun: &str) -> String {
    const WORDS: [&str; 10] = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
    let n_text = WORDS.get(n).map_or_else(|| n.to_string(), |word| (*word).to_owned());
    format!("{n_text} {noun}{}", plural(n as i64, "", "s"))
}

/// Returns the headline for a group that is rebalancing. Connect workers share tasks instead of partitions.
pub(super) fn rebalancing_headline(scene: &Scene, group: &str) -> String {
    let noun = if scene.is_connect(group) { "tasks" } else { "partitions" };
    format!("Group {} is *rebalancing* its {noun}.", name(group))
}

/// Returns `true` if the partition belongs to an internal topic. Those never get captions.
pub(crate) fn is_internal(tp: &TopicPartition) -> bool {
    crate::scene::is_system_topic(&tp.topic)
}

/// Returns what to show for a caption about a broker: a partition that it leads, or else one that it has a replica of.
pub(super) fn selection_for_broker(scene: &Scene, broker: i32) -> Selection {
    let user_partitions = || scene.partitions.iter().filter(|(tp, _)| !is_internal(tp));
    let leads = user_partitions().find(|(_, view)| view.leader == Some(broker));
    let found = leads.or_else(|| user_partitions().find(|(_, view)| view.replicas.contains(&broker)));
    found.map_or(Selection::Broker(broker), |(tp, _)| Selection::Partition(tp.clone()))
}

pub(super) fn broker_subject(scene: &Scene, id: i32) -> Option<EpisodeSubject> {
    scene.brokers.get(&id).map(|broker| EpisodeSubject::Host(HostId(broker.host)))
}
