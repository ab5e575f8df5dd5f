//! Puts an assessment into words.

use super::{Impact, Risk};
use crate::base::TopicPartition;
use crate::base::reports::{Outage, RiskRow, RiskSummary};
use crate::import::{comma_separated, pluralize};

/// The most reasons to give for an incomplete output.
const MAX_GAPS: usize = 5;

impl Risk {
    pub fn summary(&self) -> RiskSummary {
        let safe = self.brokers.iter().filter(|impact| self.is_safe(impact) == Some(true));
        let safe: Vec<i32> = safe.map(|impact| impact.brokers[0]).collect();
        let headline = match safe[..] {
            _ if !self.gaps.is_empty() => {
                "The output is incomplete, so no broker can be called safe to restart.".into()
            }
            [] => format!("No broker is safe to restart right now.{}", self.common_cause().unwrap_or_default()),
            _ if safe.len() == self.brokers.len() => "Every broker is safe to restart, one at a time.".into(),
            [id] => format!("Only broker {id} is safe to restart."),
            _ => format!("These brokers are safe to restart, one at a time: {}.", comma_separated(safe.iter())),
        };
        let mut notes: Vec<String> = self.gaps.iter().take(MAX_GAPS).cloned().collect();
        if self.gaps.len() > MAX_GAPS {
            notes.push(format!("The output has {}.", pluralize(self.gaps.len() - MAX_GAPS, "more gap")));
        }
        for (state, list) in [
            ("offline", &self.offline),
            ("below min ISR", &self.below_min_isr),
            ("under-replicated", &self.under_replicated),
        ] {
            notes.extend((!list.is_empty()).then(|| format!("Already {state}: {}.", format_by_topic(list))));
        }
        notes.extend_from_slice(&self.caveats);
        RiskSummary { headline, rows: self.racks.iter().chain(&self.brokers).map(|it| self.row(it)).collect(), notes }
    }

    /// Names a topic that no broker can stop without hurting, even when it's fully in sync.
    fn common_cause(&self) -> Option<String> {
        let has_topic = |impact: &Impact, tp: &TopicPartition| {
            impact.badly_placed.binary_search_by(|it| it.topic.cmp(&tp.topic)).is_ok()
        };
        let tp =
            self.brokers.first()?.badly_placed.iter().find(|tp| self.brokers.iter().all(|it| has_topic(it, tp)))?;
        Some(format!(" Topic {} needs all of its replicas to accept acks=all writes.", tp.topic))
    }

    fn row(&self, impact: &Impact) -> RiskRow {
        let is_safe = self.is_safe(impact);
        let verdict = match (impact.offline.len(), impact.below_min_isr.len()) {
            _ if is_safe.is_none() => "Unknown: nothing breaks among the listed partitions".into(),
            (0, 0) => "Safe".into(),
            (offline, 0) => format!("Not safe: {} would go offline", pluralize(offline, "partition")),
            (0, below) => format!("Not safe: {} would fall below min ISR", pluralize(below, "partition")),
            (offline, below) => {
                format!("Not safe: {} would go offline, and {below} below min ISR", pluralize(offline, "partition"))
            }
        };
        let placement = match impact.outage {
            Outage::Broker(_) => "Too few replicas for a restart, even when all are in sync",
            Outage::Rack(_) => "Too few replicas in other racks, even when all are in sync",
        };
        let lists = [
            ("Offline (no reads or writes)", format_by_topic(&impact.offline)),
            ("Below min ISR (acks=all writes fail)", format_by_topic(&impact.below_min_isr)),
            ("Affected groups", impact.groups.join(", ")),
            (placement, format_by_topic_up_to(&impact.badly_placed, 8)),
        ];
        let details =
            lists.into_iter().filter(|(_, list)| !list.is_empty()).map(|(heading, list)| (heading.into(), list));
        RiskRow { outage: impact.outage.clone(), is_safe, verdict, details: details.collect() }
    }
}

/// Lists sorted partitions, as in `ledger-3; orders (partitions 0, 4, 7)`.
fn format_by_topic(partitions: &[TopicPartition]) -> String {
    format_by_topic_up_to(partitions, usize::MAX)
}

/// Gives only a count for a topic with more than `most` partitions.
fn format_by_topic_up_to(partitions: &[TopicPartition], most: usize) -> String {
    let topics = partitions.chunk_by(|a, b| a.topic == b.topic).map(|chunk| match chunk {
        [only] => only.to_string(),
        _ if chunk.len() > most => format!("{} ({} partitions)", chunk[0].topic, chunk.len()),
        _ => format!("{} (partitions {})", chunk[0].topic, comma_separated(chunk.iter().map(|tp| tp.partition))),
    });
    topics.collect::<Vec<_>>().join("; ")
}
