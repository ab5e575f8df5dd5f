//! Works out what would break if a broker or a rack stopped now, from the described ISRs and without a simulation.

mod racks;
mod summary;
mod tour;

pub use tour::is_outage_script;

pub use racks::Racks;

use super::health::Problem;
use super::topics::{self, OFFSETS_TOPIC};
use super::{Description, PARTITION_LIMIT, REPLICA_LIMIT, TOPIC_LIMIT, error, lines, pluralize};
use crate::base::reports::Outage;
use crate::base::{Sort, SortedMap, SortedSet, TopicPartition};
use crate::broker::group::coordinator_partition;
use crate::cluster::PartitionState;
use crate::import::comma_separated;
use crate::script::Error;
use std::sync::Arc;

const MAX_BROKERS: usize = 2_000;

/// What one outage would do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Impact {
    pub outage: Outage,
    pub brokers: Vec<i32>,
    /// The partitions that would have no in-sync replica left.
    pub offline: Vec<TopicPartition>,
    /// The partitions that would have some, but too few.
    pub below_min_isr: Vec<TopicPartition>,
    /// The groups that read those partitions, or commit their offsets to them.
    pub groups: Vec<String>,
    /// The partitions that would have too few replicas left even if all of them were in sync.
    pub badly_placed: Vec<TopicPartition>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Risk {
    pub brokers: Vec<Impact>,
    pub racks: Vec<Impact>,
    /// The partitions that are already unhealthy. Each is only in the first list that applies.
    pub offline: Vec<TopicPartition>,
    pub below_min_isr: Vec<TopicPartition>,
    pub under_replicated: Vec<TopicPartition>,
    /// Why the output is incomplete. If it is, empty lists prove nothing.
    pub gaps: Vec<String>,
    /// What the assessment doesn't cover.
    pub caveats: Vec<String>,
}

impl Impact {
    fn new(outage: Outage, brokers: Vec<i32>) -> Self {
        Self { outage, brokers, offline: vec![], below_min_isr: vec![], groups: vec![], badly_placed: vec![] }
    }

    /// Adds a partition that has a replica on one of the stopped brokers.
    fn add(&mut self, tp: &TopicPartition, state: &PartitionState, min_isr: usize) {
        let survivors = |ids: &[i32]| ids.iter().filter(|id| !self.brokers.contains(id)).count();
        match survivors(&state.isr) {
            remaining if remaining == state.isr.len() => {}
            0 => self.offline.push(tp.clone()),
            remaining if remaining < min_isr => self.below_min_isr.push(tp.clone()),
            _ => {}
        }
        if survivors(&state.replicas) < min_isr {
            self.badly_placed.push(tp.clone());
        }
    }

    fn find_groups(&mut self, description: &Description) {
        // The partitions were added in order.
        let lists = [&self.offline, &self.below_min_isr];
        let has_topic = |name: &str| lists.iter().any(|list| list.binary_search_by(|tp| (*tp.topic).cmp(name)).is_ok());
        let has_coordinator = |group: &str| {
            description.topics.get(OFFSETS_TOPIC).is_some_and(|topic| {
                let partitions = i32::try_from(topic.partitions).unwrap_or(i32::MAX);
                let tp = TopicPartition::new(OFFSETS_TOPIC, coordinator_partition(group, partitions));
                lists.iter().any(|list| list.binary_search(&tp).is_ok())
            })
        };
        let affected = description.groups.iter().filter(|(name, group)| {
            // A share group's state is spread over that whole topic.
            group.topics().any(has_topic) || has_coordinator(name) || group.is_share && has_topic("__share_group_state")
        });
        self.groups = affected.map(|(name, _)| name.clone()).collect();
    }
}

impl Risk {
    /// Assesses the output of `--describe`, which may be far larger than a cluster that can be imported.
    ///
    /// # Errors
    /// Fails if the text has no partitions.
    pub fn assess(text: &str, racks: &Racks) -> Result<Self, Error> {
        Self::from_description(&read(text)?, racks)
    }

    /// Returns whether nothing would break, or `None` if the output is too incomplete to say.
    pub fn is_safe(&self, impact: &Impact) -> Option<bool> {
        let is_clear = impact.offline.is_empty() && impact.below_min_isr.is_empty();
        (!is_clear || self.gaps.is_empty()).then_some(is_clear)
    }

    fn from_description(description: &Description, racks: &Racks) -> Result<Self, Error> {
        let mut ids: Vec<i32> = description.topics.values().flat_map(topics::Topic::brokers).collect();
        if ids.is_empty() {
            return Err(error(1, "missing partitions: expected the output of `kafka-topics.sh --describe`"));
        }
        ids.extend(racks.brokers());
        ids.order();
        ids.dedup();
        if ids.len() > MAX_BROKERS {
            return Err(error(1, format!("cannot assess {} brokers: the limit is {MAX_BROKERS}", ids.len())));
        }
        let rack_of: SortedMap<i32, usize> =
            racks.0.iter().enumerate().flat_map(|(index, (_, ids))| ids.iter().map(move |id| (*id, index))).collect();
        let mut risk = Self {
            brokers: ids.iter().map(|id| Impact::new(Outage::Broker(*id), vec![*id])).collect(),
            racks: racks.0.iter().map(|(name, ids)| Impact::new(Outage::Rack(name.clone()), ids.clone())).collect(),
            gaps: gaps(description),
            caveats: caveats(description, &ids, racks),
            ..Self::default()
        };
        for (name, topic) in description.topics.iter().filter(|(name, topic)| topic.is_imported(name)) {
            let name: Arc<str> = name.as_str().into();
            for row in topic.latest_rows() {
                let (tp, state) = (TopicPartition::new(name.clone(), row.index as i32), &row.state);
                let min_isr = topic.min_insync_replicas().unwrap_or(1).min(state.replicas.len());
                for id in &state.replicas {
                    risk.brokers[ids.binary_search(id).expect("every replica's broker is listed")]
                        .add(&tp, state, min_isr);
                }
                for rack in state.replicas.iter().filter_map(|id| rack_of.get(id)).collect::<SortedSet<_>>() {
                    risk.racks[*rack].add(&tp, state, min_isr);
                }
                match Problem::of(row, topic) {
                    Some(Problem::NoLeader) => risk.offline.push(tp),
                    Some(Problem::BelowMinIsr) => risk.below_min_isr.push(tp),
                    Some(Problem::UnderReplicated) => risk.under_replicated.push(tp),
                    Some(Problem::Reassigning) | None => {}
                }
            }
        }
        for impact in risk.brokers.iter_mut().chain(&mut risk.racks) {
            impact.find_groups(description);
        }
        Ok(risk)
    }
}

fn read(text: &str) -> Result<Description, Error> {
    let mut description = lines::read_large(text)?;
    topics::fill_internal_topic_defaults(&mut description.topics);
    Ok(description)
}

fn gaps(description: &Description) -> Vec<String> {
    let topics = description.topics.iter().filter(|(name, topic)| topic.is_imported(name));
    let mut gaps: Vec<String> = topics.filter_map(|(name, topic)| topic.gap(name)).collect();
    gaps.extend(
        description
            .first_damaged_line
            .map(|line| format!("Line {line} is damaged or reports an error, so topics may be missing.")),
    );
    gaps
}

fn caveats(description: &Description, brokers: &[i32], racks: &Racks) -> Vec<String> {
    let mut caveats = Vec::new();
    let unplaced: Vec<_> = brokers.iter().filter(|id| racks.rack_of(**id).is_none()).collect();
    if !racks.0.is_empty() && !unplaced.is_empty() {
        let brokers = pluralize(unplaced.len(), "broker");
        caveats.push(format!(
            "The racks leave out {brokers} ({}), so a rack’s outage may be worse than shown.",
            comma_separated(unplaced.iter())
        ));
    }
    if let Some(first) = description.report.warnings.first() {
        caveats.push(format!("Not all of the text was understood. Line {}: {}", first.line, first.message));
    }
    if !description.topics.contains_key(OFFSETS_TOPIC) {
        caveats
            .push(format!("The output doesn’t include {OFFSETS_TOPIC}, so this covers only the topics that it lists."));
    }
    if description.topics.values().all(|topic| topic.min_insync_replicas().is_none()) {
        caveats.push("No topic shows min.insync.replicas, so this assumes the default of 1.".into());
    } else if let Some((name, _)) = description.topics.iter().find(|(_, topic)| topic.min_insync_replicas().is_none()) {
        caveats.push(format!(
            "For topics that don’t show min.insync.replicas, such as {name}, this assumes the default of 1."
        ));
    }
    if let Some(name) = description
        .groups
        .values()
        .flat_map(|group| group.topics())
        .find(|name| !description.topics.contains_key(*name))
    {
        caveats.push(format!(
            "A group reads {name}, which the output doesn’t describe, so this doesn’t cover every topic."
        ));
    }
    if description.groups.is_empty() {
        caveats.push(
            "To see the affected groups, add the output of kafka-consumer-groups.sh --describe --all-groups.".into(),
        );
    }
    caveats
        .push("This doesn’t check the controller quorum, or whether the other brokers can take the extra load.".into());
    caveats
}

/// Returns the script of the described cluster with its racks, followed by an outage. If the cluster is too large to
/// simulate, the script has only the affected topics that fit.
///
/// # Errors
/// Fails if the cluster can't be imported.
pub fn script(name: &str, text: &str, racks: &Racks, outage: Option<&Outage>) -> Result<String, Error> {
    let mut description = read(text)?;
    let risk = Risk::from_description(&description, racks)?;
    let impact = risk.brokers.iter().chain(&risk.racks).find(|impact| Some(&impact.outage) == outage);
    let Some(impact) = impact else { return Ok(super::import_description(name, description, racks)?.script()) };
    let (mut title, command) = match &impact.outage {
        Outage::Broker(id) => (format!("Broker {id} stops"), format!("stop broker {id}")),
        // The output doesn't say where the controllers are, so they keep running.
        Outage::Rack(name) => (
            format!("Rack {name} fails"),
            Vec::from_iter(impact.brokers.iter().map(|id| format!("crash broker {id}"))).join("\n"),
        ),
    };
    if description.exceeded_limit().is_some() {
        let topic_count = description.topics.len();
        shrink_to_fit(&mut description, impact);
        title += &format!(" ({} of {topic_count} topics, without groups)", description.topics.len());
    }
    let steps = tour::steps(&description, racks, impact).unwrap_or_default();
    // That's long enough for the controller to notice a crash.
    Ok(format!("{}{command}\nrun 15s\n{steps}", super::import_description(&title, description, racks)?.script()))
}

/// Keeps only a part of the cluster that opens quickly, starting with the topics that the outage hurts the most.
fn shrink_to_fit(description: &mut Description, impact: &Impact) {
    let mut all_topics = std::mem::take(&mut description.topics);
    let affected = impact.offline.iter().chain(&impact.below_min_isr).map(|tp| tp.topic.to_string());
    let hosted = all_topics.iter().filter(|(_, topic)| topic.brokers().any(|id| impact.brokers.contains(&id)));
    let (mut partitions, mut replicas) = (0, 0);
    for name in affected.chain(hosted.map(|(name, _)| name.clone())).collect::<Vec<_>>() {
        let Some(topic) = all_topics.remove(&name) else { continue };
        let size = topic.partitions.saturating_mul(topic.max_replicas());
        let is_full = partitions >= PARTITION_LIMIT.0 / 5 || description.topics.len() == TOPIC_LIMIT.0;
        if !is_full && topic.partitions <= PARTITION_LIMIT.0 - partitions && size <= REPLICA_LIMIT.0 - replicas {
            partitions += topic.partitions;
            replicas += size;
            description.topics.insert(name, topic);
        }
    }
    description.groups.clear();
}
