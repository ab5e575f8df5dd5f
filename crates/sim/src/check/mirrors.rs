//! Mirrors: where the copy of each record lies, and what that means for a group that fails over.
//!
//! The law `mirror-skips-nothing` holds each checkpoint against the copies themselves: no record that the group has yet
//! to read may lie before the translated offset. It uses no offset sync.

use super::groups::{Groups, Span};
use super::verdicts::{Law, Verdicts};
use crate::base::{OrdMap, Sort, TopicPartition};
use crate::machine::{MirrorFact, qualified, split_topic};
use std::collections::VecDeque;
use std::sync::Arc;

/// How many runs of a partition are remembered.
const RUNS: usize = 4_096;

/// Every mirrored partition, by its copy.
#[derive(Clone, Debug, Default)]
pub(super) struct Mirrors(OrdMap<TopicPartition, Arc<Mirror>>);

#[derive(Clone, Debug)]
struct Mirror {
    from: TopicPartition,
    /// In the order in which they were copied.
    runs: VecDeque<Run>,
}

/// Records that follow each other on both clusters.
#[derive(Clone, Copy, Debug)]
struct Run {
    upstream: i64,
    downstream: i64,
    records: i64,
}

/// What a group did with the records of mirrored topics, on both clusters together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failover {
    /// Records that it worked on in the source, and again in the copy.
    pub duplicates: u64,
    /// Records that it is past in the copy, and worked on in neither.
    pub skipped: u64,
}

impl Mirror {
    /// The last offset of the copy from which a group misses nothing that is at `offset` in the source.
    fn latest_safe(&self, offset: i64) -> Option<i64> {
        let last = self.runs.back()?;
        let (mut safe, mut copied_again) = (last.downstream + last.records, i64::MAX);
        for run in self.runs.iter().rev() {
            // Of a record that was copied twice, the later copy is enough.
            let (first, end) = (run.upstream.max(offset), (run.upstream + run.records).min(copied_again));
            if first < end {
                safe = run.downstream + first - run.upstream;
            }
            copied_again = copied_again.min(run.upstream);
        }
        Some(safe)
    }

    /// The offsets in the source of what lies at these offsets in the copy.
    fn originals(&self, spans: &[Span]) -> Vec<Span> {
        let of = |run: &Run, (first, last): Span| {
            let (first, last) = (first.max(run.downstream), last.min(run.downstream + run.records - 1));
            let shift = run.upstream - run.downstream;
            (first <= last).then(|| (first + shift, last + shift))
        };
        joined(self.runs.iter().flat_map(|run| spans.iter().filter_map(move |span| of(run, *span))).collect())
    }
}

impl Mirrors {
    /// Takes in a fact. `may_have_lost` says if a topic was allowed to lose records; then no translation is promised.
    pub(super) fn observe(&mut self, fact: &MirrorFact, may_have_lost: bool, verdicts: &mut Verdicts) {
        match fact {
            MirrorFact::Copied { from, to, upstream, downstream, records } => {
                let new = || Arc::new(Mirror { from: from.clone(), runs: VecDeque::new() });
                let runs = &mut Arc::make_mut(self.0.entry(to.clone()).or_insert_with(new)).runs;
                let (upstream, downstream, records) = (*upstream, *downstream, i64::from(*records));
                match runs.back_mut() {
                    Some(last)
                        if (last.upstream + last.records, last.downstream + last.records) == (upstream, downstream) =>
                    {
                        last.records += records;
                    }
                    _ => runs.push_back(Run { upstream, downstream, records }),
                }
                if runs.len() > RUNS {
                    runs.pop_front();
                }
            }
            MirrorFact::Checkpoint { group, to, upstream, downstream } if !may_have_lost => {
                let Some(mirror) = self.0.get(to) else { return };
                if let Some(safe) = mirror.latest_safe(*upstream).filter(|safe| downstream > safe) {
                    let from = &mirror.from;
                    let what = format!(
                        "group {group} is at {upstream} in {from}, which is {safe} in {to}, but was translated to {downstream}"
                    );
                    verdicts.breach(Law::MirrorSkipsNothing, what);
                }
            }
            _ => {}
        }
    }

    /// A topic is gone, and what was known of its copies.
    pub(super) fn forget(&mut self, topic: &str) {
        let gone = self.0.iter().filter(|(to, mirror)| *to.topic == *topic || *mirror.from.topic == *topic);
        for to in gone.map(|(to, _)| to.clone()).collect::<Vec<_>>() {
            self.0.remove(&to);
        }
    }

    /// The offset in a partition of a source up to which it has been copied.
    pub(super) fn copied_to(&self, from: &TopicPartition) -> Option<i64> {
        let runs = self.0.iter().filter(|(_, mirror)| mirror.from == *from).flat_map(|(_, mirror)| &mirror.runs);
        runs.map(|run| run.upstream + run.records).max()
    }

    /// What a group did on both clusters. `group` is its id, without a cluster in front.
    pub(super) fn failover(&self, group: &str, groups: &Groups) -> Failover {
        let work = |tp: &TopicPartition| groups.work(&qualified(split_topic(&tp.topic).0, group), tp);
        let mut all = Failover::default();
        for (to, mirror) in self.0.iter() {
            let (Some((before, _)), Some((after, committed))) = (work(&mirror.from), work(to)) else { continue };
            let reached = after.last().map_or(committed, |(_, last)| committed.max(last + 1));
            let (before, after) = (joined(before), mirror.originals(&after));
            let began = [(before.first().map_or(0, |(first, _)| *first), i64::MAX)];
            let passed = common(&mirror.originals(&[(0, reached - 1)]), &began);
            all.duplicates += count(&common(&before, &after));
            all.skipped += count(&passed) - count(&common(&passed, &joined([before, after].concat())));
        }
        all
    }
}

/// The same offsets as spans that are in order and do not overlap.
fn joined(mut spans: Vec<Span>) -> Vec<Span> {
    spans.order();
    let mut out: Vec<Span> = Vec::new();
    for (first, last) in spans {
        match out.last_mut() {
            Some((_, end)) if first <= *end + 1 => *end = last.max(*end),
            _ => out.push((first, last)),
        }
    }
    out
}

/// The offsets that are in both.
fn common(a: &[Span], b: &[Span]) -> Vec<Span> {
    let both = a.iter().flat_map(|a| b.iter().map(move |b| (a.0.max(b.0), a.1.min(b.1))));
    both.filter(|(first, last)| first <= last).collect()
}

fn count(spans: &[Span]) -> u64 {
    spans.iter().map(|(first, last)| (last - first + 1) as u64).sum()
}
