//! Tracks where each record was mirrored to, and what that means for a group that fails over.
//!
//! `mirror-skips-nothing` compares each checkpoint with the mirrored records themselves, without using offset syncs. No
//! record that the group still has to read may come before the translated offset.

use super::groups::{Groups, Span};
use super::violations::{Guarantee, Violations};
use crate::base::{OrdMap, Sort, TopicPartition};
use crate::machine::{MirrorFact, qualified, split_topic};
use std::collections::VecDeque;
use std::sync::Arc;

/// How many runs to remember per partition.
const MAX_RUNS: usize = 4_096;

/// Every mirrored partition, keyed by its target partition.
#[derive(Clone, Debug, Default)]
pub(super) struct Mirrors(OrdMap<TopicPartition, Arc<Mirror>>);

#[derive(Clone, Debug)]
struct Mirror {
    source: TopicPartition,
    /// In the order they were mirrored.
    runs: VecDeque<Run>,
}

/// Records that are consecutive in both clusters.
#[derive(Clone, Copy, Debug)]
struct Run {
    upstream: i64,
    downstream: i64,
    records: i64,
}

/// How a group processed mirrored topics across both clusters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failover {
    /// Records that it processed in the source and again in the target.
    pub duplicates: u64,
    /// Records that it has moved past in the target without processing them in either cluster.
    pub skipped: u64,
}

impl Mirror {
    /// Returns the highest target offset from which a group at source offset `offset` would miss nothing.
    fn latest_safe_offset(&self, offset: i64) -> Option<i64> {
        let last = self.runs.back()?;
        let (mut safe, mut copied_again) = (last.downstream + last.records, i64::MAX);
        for run in self.runs.iter().rev() {
            // If a record was mirrored twice, reading the later one is enough.
            let (first, end) = (run.upstream.max(offset), (run.upstream + run.records).min(copied_again));
            if first < end {
                safe = run.downstream + first - run.upstream;
            }
            copied_again = copied_again.min(run.upstream);
        }
        Some(safe)
    }

    /// Maps target offsets back to source offsets.
    fn to_source_spans(&self, spans: &[Span]) -> Vec<Span> {
        let to_source = |run: &Run, (first, last): Span| {
            let (first, last) = (first.max(run.downstream), last.min(run.downstream + run.records - 1));
            let shift = run.upstream - run.downstream;
            (first <= last).then(|| (first + shift, last + shift))
        };
        merge_spans(
            self.runs.iter().flat_map(|run| spans.iter().filter_map(move |span| to_source(run, *span))).collect(),
        )
    }
}

impl Mirrors {
    /// Processes a fact. `may_have_lost` means that a topic was allowed to lose records, in which case offset
    /// translation isn't guaranteed.
    pub(super) fn observe(&mut self, fact: &MirrorFact, may_have_lost: bool, violations: &mut Violations) {
        match fact {
            MirrorFact::Copied { from, to, upstream, downstream, records } => {
                let new_mirror = || Arc::new(Mirror { source: from.clone(), runs: VecDeque::new() });
                let runs = &mut Arc::make_mut(self.0.entry(to.clone()).or_insert_with(new_mirror)).runs;
                let (upstream, downstream, records) = (*upstream, *downstream, i64::from(*records));
                match runs.back_mut() {
                    Some(last)
                        if (last.upstream + last.records, last.downstream + last.records) == (upstream, downstream) =>
                    {
                        last.records += records;
                    }
                    _ => runs.push_back(Run { upstream, downstream, records }),
                }
                if runs.len() > MAX_RUNS {
                    runs.pop_front();
                }
            }
            MirrorFact::Checkpoint { group, to, upstream, downstream } if !may_have_lost => {
                let Some(mirror) = self.0.get(to) else { return };
                if let Some(safe) = mirror.latest_safe_offset(*upstream).filter(|safe| downstream > safe) {
                    let from = &mirror.source;
                    let message = format!(
                        "group {group} is at offset {upstream} in {from}, which maps to {safe} in {to}, but \
                         was translated to {downstream}"
                    );
                    violations.report(Guarantee::MirrorSkipsNothing, message);
                }
            }
            _ => {}
        }
    }

    /// Drops every mirror to or from a deleted topic.
    pub(super) fn remove_topic(&mut self, topic: &str) {
        let affected = self.0.iter().filter(|(to, mirror)| *to.topic == *topic || *mirror.source.topic == *topic);
        for to in affected.map(|(to, _)| to.clone()).collect::<Vec<_>>() {
            self.0.remove(&to);
        }
    }

    /// Returns the offset up to which a source partition has been mirrored.
    pub(super) fn mirrored_end_offset(&self, from: &TopicPartition) -> Option<i64> {
        let runs = self.0.iter().filter(|(_, mirror)| mirror.source == *from).flat_map(|(_, mirror)| &mirror.runs);
        runs.map(|run| run.upstream + run.records).max()
    }

    /// Returns a group's results across both clusters. `group` is its ID without a cluster prefix.
    pub(super) fn failover(&self, group: &str, groups: &Groups) -> Failover {
        let processed = |tp: &TopicPartition| groups.processed_spans(&qualified(split_topic(&tp.topic).0, group), tp);
        let mut totals = Failover::default();
        for (to, mirror) in self.0.iter() {
            let (Some((in_source, _)), Some((in_target, reached))) = (processed(&mirror.source), processed(to)) else {
                continue;
            };
            let (in_source, in_target) = (merge_spans(in_source), mirror.to_source_spans(&in_target));
            let since_start = [(in_source.first().map_or(0, |(first, _)| *first), i64::MAX)];
            let passed = intersect_spans(&mirror.to_source_spans(&[(0, reached - 1)]), &since_start);
            totals.duplicates += count_offsets(&intersect_spans(&in_source, &in_target));
            totals.skipped += count_offsets(&passed)
                - count_offsets(&intersect_spans(&passed, &merge_spans([in_source, in_target].concat())));
        }
        totals
    }
}

/// Sorts spans and merges those that touch or overlap.
fn merge_spans(mut spans: Vec<Span>) -> Vec<Span> {
    spans.order();
    let mut merged: Vec<Span> = Vec::new();
    for (first, last) in spans {
        match merged.last_mut() {
            Some((_, end)) if first <= *end + 1 => *end = last.max(*end),
            _ => merged.push((first, last)),
        }
    }
    merged
}

fn intersect_spans(a: &[Span], b: &[Span]) -> Vec<Span> {
    let overlaps = a.iter().flat_map(|a| b.iter().map(move |b| (a.0.max(b.0), a.1.min(b.1))));
    overlaps.filter(|(first, last)| first <= last).collect()
}

fn count_offsets(spans: &[Span]) -> u64 {
    spans.iter().map(|(first, last)| (last - first + 1) as u64).sum()
}
