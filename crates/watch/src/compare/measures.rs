//! The figures that two runs are compared on: how each one is measured, worded, and explained.

use super::survey::{Stall, Survey, readable_records, user_partitions};
use super::{causes, reruns};
use crate::base::reports::{Series, StallWait};
use crate::base::{HostId, SimDuration, Sort, SortedMap, TopicPartition};
use crate::branches::Track;
use crate::history::WatchExt;
use crate::sim::World;
use crate::sim::episodes::{partition_wait, replica_wait};
use terrarium_model::scene::{Process, Scene};
use terrarium_model::text::{count, format_duration};
use terrarium_model::timeline::{Mark, MarkKind};
use terrarium_sim::check::{skipped_at_start, skipped_uncommitted, stranded_records};

const MICROS_PER_SECOND: u64 = 1_000_000;

/// One side of a comparison, positioned at its end.
#[derive(Clone, Copy)]
pub(super) struct Run<'a> {
    pub(super) track: &'a Track,
    pub(super) survey: &'a Survey,
}

impl<'a> Run<'a> {
    pub(super) fn scene(self) -> &'a Scene {
        self.track.watch.stage_scene()
    }

    pub(super) fn world(self) -> &'a World {
        self.track.watch.session().world()
    }

    fn marks(self, kinds: &'a [MarkKind]) -> impl Iterator<Item = &'a Mark> {
        let marks = self.track.chronicle.marks().iter();
        marks.filter(move |mark| mark.at >= self.survey.fork && kinds.contains(&mark.kind) && !mark.is_internal())
    }

    /// Returns what keeps each offline partition from having a working leader.
    fn offline_partitions(self) -> impl Iterator<Item = StallWait> {
        user_partitions(self.scene()).filter_map(move |tp| partition_wait(self.world(), tp, false))
    }

    fn duplicate_writes(self) -> u64 {
        let kinds = self.survey.analysis.iter().flat_map(|history| &history.kinds);
        kinds.filter(|kind| kind.name == "duplicate").map(|kind| kind.count as u64).sum()
    }

    /// Returns a latency's median over the intervals after the fork in which records finished, or 0 if none did. Waits
    /// during an outage are measured separately.
    fn median_latency(self, series: Series, finished: Series) -> u64 {
        let metrics = &self.survey.metrics;
        let after_fork = metrics.samples.iter().skip(self.survey.fork.0.div_ceil(metrics.step.0.max(1)) as usize);
        let mut values: Vec<u64> =
            after_fork.filter(|sample| sample[finished as usize] > 0).map(|sample| sample[series as usize]).collect();
        values.order();
        values.get(values.len() / 2).copied().unwrap_or(0)
    }

    /// Returns each under-replicated partition, with a replica that's out of sync.
    fn under_replicated(self) -> impl Iterator<Item = (&'a TopicPartition, i32)> {
        user_partitions(self.scene()).filter_map(move |tp| {
            let view = self.scene().partitions.get(tp)?;
            Some((tp, *view.replicas.iter().find(|id| !view.isr.contains(id))?))
        })
    }
}

/// Returns how many acknowledged records were lost. A comparison can end before the old leader returns and truncates its
/// log, so the records that a new leader took over without count too.
pub(super) fn lost_records(world: &World) -> u64 {
    world.lost() + stranded_records(world.guarantee_state(), None)
}

/// Returns one producer's share of [`lost_records`].
pub(super) fn lost_by(scene: &Scene, world: &World, name: &str) -> u64 {
    let guarantees = world.guarantee_state();
    let exited = || scene.hosts.iter().find(|(_, it)| *it.name == *name && it.role.writes()).map(|(host, _)| *host);
    let host = scene.producers.get(name).map(|producer| producer.host).or_else(exited).map(HostId);
    host.map_or(0, |host| guarantees.lost_of(host) + stranded_records(guarantees, Some(host)))
}

/// Returns how many records a group moved past without processing them, apart from those before its first start.
fn skipped_records(scene: &Scene, world: &World, group: &str) -> u64 {
    let guarantees = world.guarantee_state();
    // After a failover, the group rightly skips what it processed in the first cluster.
    let has_source = scene.clients.values().any(|client| client.group.as_deref() == Some(scene.own_name(group)));
    if scene.side_of_name(group) == 1 && has_source {
        return world.failover(group).skipped;
    }
    (world.unprocessed(group) + skipped_uncommitted(guarantees, group))
        .saturating_sub(skipped_at_start(guarantees, group))
}

/// A figure that two runs are compared on. Times are in microseconds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Measure<'a> {
    /// One producer's losses, for when the total would mislead.
    LostBy(&'a str),
    Lost,
    Skipped,
    /// The records that were already there when a new group started at the end of the log.
    SkippedAtStart,
    BrokenGuarantees,
    Failed,
    WrittenTwice,
    Reordered,
    /// How long this producer was blocked.
    Blocked(&'a str),
    /// How long this group or standalone consumer was stalled.
    Stalled(&'a str),
    Reprocessed,
    Offline,
    /// The number of records that became readable after the fork.
    Readable,
    Lag,
    UnderReplicated,
    WriteLatency,
    EndToEndLatency,
    /// The partitions that members gave up since each group's newest consumer started.
    Revoked,
    Rebalances,
    Elections,
}

impl<'a> Measure<'a> {
    /// Returns the measures that apply to both runs, most serious first.
    pub(super) fn applicable(runs: [Run<'a>; 2]) -> Vec<Self> {
        let gap = |measure: &Self| measure.value(runs[0]).abs_diff(measure.value(runs[1]));
        let change_mentions =
            |name: &str| runs[1].track.branch.fork.as_ref().is_some_and(|fork| fork.line.contains(name));
        let [left, right] = runs.map(|run| &run.scene().producers);
        // A producer that asks for no acknowledgments can neither wait for one nor lose an acknowledged record.
        let is_acknowledged =
            |name: &str| [left, right].iter().all(|producers| producers.get(name).is_some_and(|it| it.acks != 0));
        let producers = left.keys().filter(|name| is_acknowledged(name)).map(|name| Self::Blocked(name));
        let consumers = runs.into_iter().flat_map(|run| run.survey.read_stalls.keys());
        let consumers = consumers
            .filter(|name| runs.iter().all(|run| run.survey.has_consumer(name)))
            .map(|name| Self::Stalled(name));
        let changed = left.iter().filter(|(name, view)| right.get(*name).is_some_and(|it| it.acks != view.acks));
        let changed: Vec<_> = changed.map(|(name, _)| name).collect();
        let mut measures: Vec<_>;
        if changed.iter().all(|name| is_acknowledged(name)) {
            measures = changed.into_iter().map(|name| Self::LostBy(name)).collect();
            measures.retain(|measure| runs.iter().any(|run| measure.value(*run) < Self::Lost.value(*run)));
            measures.push(Self::Lost);
        } else {
            measures = left.keys().filter(|name| is_acknowledged(name)).map(|name| Self::LostBy(name)).collect();
        }
        measures.extend([Self::Skipped, Self::BrokenGuarantees, Self::Failed]);
        // With any other change, this only measures how long the group took to form.
        measures.extend(change_mentions("auto.offset.reset").then_some(Self::SkippedAtStart));
        measures.extend(producers.max_by_key(gap));
        measures.extend(consumers.max_by_key(gap));
        // Incremental protocols rebalance in more steps on purpose, so they're compared on what they revoke.
        let changes_protocol = change_mentions("group.protocol") || change_mentions("partition.assignment.strategy");
        measures.extend(changes_protocol.then_some(Self::Revoked));
        measures.extend([
            Self::Offline,
            Self::Reprocessed,
            Self::WrittenTwice,
            Self::Reordered,
            Self::Readable,
            Self::Lag,
        ]);
        measures.extend([
            Self::UnderReplicated,
            Self::WriteLatency,
            Self::EndToEndLatency,
            Self::Rebalances,
            Self::Elections,
        ]);
        measures.retain(|it| !changes_protocol || *it != Self::Rebalances);
        measures
    }

    /// Returns a count of lost, skipped, or reprocessed records. The scene only provides the names.
    pub(super) fn count(self, scene: &Scene, world: &World) -> u64 {
        let groups = scene.groups.keys();
        match self {
            Self::LostBy(name) => lost_by(scene, world, name),
            Self::Lost => lost_records(world),
            Self::Skipped => groups.map(|id| skipped_records(scene, world, id)).sum(),
            Self::Reprocessed => {
                let after_failover = |id| if scene.side_of_name(id) == 1 { world.failover(id).duplicates } else { 0 };
                groups.map(|id| world.duplicates(id) + after_failover(id)).sum()
            }
            _ => unreachable!("the other measures need a survey"),
        }
    }

    pub(super) fn value(self, run: Run<'_>) -> u64 {
        let (world, scene) = (run.world(), run.scene());
        match self {
            Self::LostBy(_) | Self::Lost | Self::Skipped | Self::Reprocessed => self.count(scene, world),
            Self::SkippedAtStart => scene.groups.keys().map(|id| skipped_at_start(world.guarantee_state(), id)).sum(),
            Self::BrokenGuarantees => scene.laws.iter().filter(|guarantee| !guarantee.holds).count() as u64,
            Self::Failed => run.survey.failed,
            Self::WrittenTwice => run.duplicate_writes(),
            Self::Reordered => run.survey.reordered,
            Self::Blocked(_) | Self::Stalled(_) => self.stalls(run).into_iter().map(Stall::total).sum(),
            Self::Offline => run.offline_partitions().count() as u64,
            Self::Readable => readable_records(scene).saturating_sub(run.survey.readable_at_fork),
            Self::Lag => run.survey.metrics.samples.last().map_or(0, |sample| sample[Series::Lag as usize]),
            Self::UnderReplicated => run.under_replicated().count() as u64,
            Self::WriteLatency => run.median_latency(Series::Produce, Series::Acknowledged),
            Self::EndToEndLatency => run.median_latency(Series::EndToEnd, Series::Processed),
            Self::Revoked => scene.groups.keys().map(|group| world.revoked(group)).sum(),
            Self::Rebalances => run.marks(&[MarkKind::Assigned]).count() as u64,
            Self::Elections => run.marks(&[MarkKind::Election, MarkKind::UncleanElection]).count() as u64,
        }
    }

    /// Returns the waits that are behind this measure.
    fn stalls<'r>(self, run: Run<'r>) -> Vec<&'r Stall> {
        match self {
            Self::Blocked(name) => Vec::from_iter(run.survey.write_stalls.get(name)),
            Self::Stalled(name) => Vec::from_iter(run.survey.read_stalls.get(name)),
            Self::Failed | Self::WriteLatency => run.survey.write_stalls.values().collect(),
            Self::Lag | Self::EndToEndLatency => run.survey.read_stalls.values().collect(),
            _ => Vec::new(),
        }
    }

    /// Returns whether the runs differ by more than noise. Any change shifts the network's jitter and the clients'
    /// backoffs a little.
    pub(super) fn differs(self, runs: [Run<'_>; 2]) -> bool {
        let [left, right] = runs.map(|run| self.value(run));
        let (gap, larger) = (left.abs_diff(right), left.max(right));
        let is_longer = gap >= 3 * MICROS_PER_SECOND || gap >= MICROS_PER_SECOND && gap * 4 > larger;
        match self {
            Self::Blocked(_) | Self::Stalled(_) => is_longer,
            Self::Readable => gap * 10 > larger,
            Self::Lag => gap >= 20 && gap * 2 > larger,
            Self::WriteLatency | Self::EndToEndLatency => gap < larger && gap >= 2_000 && gap * 3 > larger,
            _ => gap > 0 && !reruns::is_timing_noise(self, runs),
        }
    }

    /// Returns whether this is a wait that hadn't ended when the run did.
    pub(super) fn is_unfinished(self, run: Run<'_>) -> bool {
        let until = match self {
            Self::Blocked(_) | Self::Stalled(_) => self.stalls(run).first().map(|stall| stall.until),
            _ => None,
        };
        until >= Some(run.track.end())
    }

    /// Returns the index of the run that did worse, or had more events.
    pub(super) fn worse_side(self, runs: [Run<'_>; 2]) -> usize {
        usize::from((self.value(runs[1]) > self.value(runs[0])) != (self == Self::Readable))
    }

    /// Formats a run's value three ways: as a sentence's first clause, as its second clause, and as a label.
    pub(super) fn phrases(self, run: Run<'_>, noun: &str) -> [String; 3] {
        let value = self.value(run);
        let count_phrases = |verb: &str, unit: &str, label: &str| {
            let quantity = count(value as i64, unit);
            let (amount, bare) =
                if value == 0 { (format!("no {unit}s"), "none".into()) } else { (quantity.clone(), value.to_string()) };
            [format!("{verb} {amount}"), bare, format!("{quantity}{label}")]
        };
        let duration_text = |micros| format_duration(SimDuration(micros)).replace(' ', "\u{a0}");
        let duration_phrases = |subject: &str, verb: &str, micros| {
            let clause = match value {
                0 => format!("never {verb}"),
                _ if self.is_unfinished(run) => format!("{verb} for at least {}", duration_text(micros)),
                _ => format!("{verb} for {}", duration_text(micros)),
            };
            [format!("{subject} {clause}"), clause.clone(), format!("{subject} {clause}")]
        };
        let latency_phrases = |subject: &str| {
            [
                format!("{subject} took about {}", duration_text(value)),
                duration_text(value),
                format!("{subject} took {}", duration_text(value)),
            ]
        };
        match self {
            Self::LostBy(name) => count_phrases(&format!("`{name}` lost"), noun, " lost"),
            Self::Lost => count_phrases("Kafka lost", noun, " lost"),
            Self::Skipped | Self::SkippedAtStart => count_phrases("consumers skipped", noun, " skipped"),
            Self::Reprocessed => count_phrases("consumers reprocessed", noun, " reprocessed"),
            Self::BrokenGuarantees => count_phrases("Kafka broke", "guarantee", " broken"),
            Self::Failed => count_phrases("producers failed to send", noun, " failed"),
            Self::WrittenTwice => count_phrases("retries duplicated", noun, " duplicated"),
            Self::Reordered => count_phrases("retries reordered", noun, " reordered"),
            Self::Offline => count_phrases("the cluster ended up with", "offline partition", ""),
            Self::UnderReplicated => count_phrases("the cluster ended up with", "under-replicated partition", ""),
            Self::Readable => count_phrases("consumers could read", &format!("new {noun}"), ""),
            Self::Lag => count_phrases("consumers lagged by", noun, " behind"),
            Self::Revoked => count_phrases("after the last join, consumers revoked", "partition", " revoked"),
            Self::Rebalances => count_phrases("consumers went through", "rebalance", ""),
            Self::Elections => count_phrases("the controller elected", "new leader", ""),
            Self::WriteLatency => latency_phrases("writes"),
            Self::EndToEndLatency => latency_phrases("delivery"),
            Self::Blocked(name) | Self::Stalled(name) => duration_phrases(&format!("`{name}`"), "stalled", value),
        }
    }

    /// Explains the value in `run`. With `other`, it looks for what only `run` has.
    pub(super) fn cause(self, run: Run<'_>, other: Option<Run<'_>>) -> Option<String> {
        let scene = run.scene();
        match self {
            Self::Lost | Self::LostBy(_) => {
                let causes_of = |run: Run<'_>| -> Vec<_> {
                    let stranded = (
                        Some("a new leader took over without every acknowledged write".into()),
                        stranded_records(run.world().guarantee_state(), None),
                    );
                    run.world()
                        .losses()
                        .iter()
                        .map(|loss| (causes::explain_loss(loss), loss.records))
                        .chain([stranded])
                        .collect()
                };
                main_cause(causes_of(run), other.map(causes_of))
            }
            Self::SkippedAtStart => Some("the new group started at the end of the log".into()),
            Self::Skipped => Some(
                match scene
                    .groups
                    .keys()
                    .map(|group| run.world().skipped(group) + skipped_uncommitted(run.world().guarantee_state(), group))
                    .sum::<u64>()
                    > Self::SkippedAtStart.value(run)
                {
                    true => "a consumer’s position was reset past them".into(),
                    false => "the group moved on before they were processed".into(),
                },
            ),
            Self::Reprocessed => {
                let excess = |id: &str| {
                    run.world().duplicates(id).saturating_sub(other.map_or(0, |it| it.world().duplicates(id)))
                };
                let (id, group) = scene.groups.iter().max_by_key(|(id, _)| excess(id))?;
                Some(match group.shares {
                    Some(_) => format!("`{id}` got them again because the leader hadn’t recorded them as accepted"),
                    None => format!("`{id}` resumed from an earlier offset than it had already processed"),
                })
            }
            Self::BrokenGuarantees => {
                let is_new = |name: &str| {
                    other.is_none_or(|it| {
                        it.scene().laws.iter().all(|guarantee| guarantee.holds || guarantee.name != name)
                    })
                };
                let broken = scene.laws.iter().find(|guarantee| !guarantee.holds && is_new(&guarantee.name))?;
                Some(format!("“{}” no longer held", broken.title))
            }
            Self::WrittenTwice => Some("a producer without idempotence resent a batch that was already stored".into()),
            Self::Reordered => Some("a producer without idempotence retried a batch after sending a later one".into()),
            Self::Offline => causes::explain_wait(&run.offline_partitions().next()?),
            Self::UnderReplicated => {
                run.under_replicated().find_map(|(tp, id)| causes::explain_wait(&replica_wait(run.world(), tp, id)?))
            }
            Self::Readable => {
                let stopped = other?.scene().producers.iter().find(|(name, _)| {
                    let host = scene.producers.get(*name).and_then(|producer| scene.hosts.get(&producer.host));
                    host.is_none_or(|host| host.process != Process::Running)
                });
                stopped.map(|(name, _)| format!("`{name}` wasn’t running")).or_else(|| {
                    let wait = user_partitions(scene).find_map(|tp| partition_wait(run.world(), tp, true))?;
                    let cause = causes::explain_wait(&wait)?;
                    Some(format!("{cause}, so the high watermark couldn’t advance"))
                })
            }
            Self::Revoked | Self::Rebalances | Self::Elections => None,
            Self::Failed => self.cause_of_stalls(run, other).or_else(|| run.survey.last_failure.clone()),
            Self::WriteLatency | Self::EndToEndLatency => {
                cause_of_latency(run, other?).or_else(|| self.cause_of_stalls(run, other))
            }
            Self::Blocked(_) | Self::Stalled(_) | Self::Lag => self.cause_of_stalls(run, other),
        }
    }

    fn cause_of_stalls(self, run: Run<'_>, other: Option<Run<'_>>) -> Option<String> {
        // The sides can wait for different brokers for the same reason, so this compares the kinds of waits first.
        let waits = |run: Run<'_>| -> Vec<_> {
            let waits = self.stalls(run).into_iter().flat_map(|stall| stall.causes.iter());
            waits.map(|((kind, cause), micros)| (kind.clone(), cause.clone(), *micros)).collect()
        };
        let kinds = |run: Run<'_>| Vec::from_iter(waits(run).into_iter().map(|(kind, _, micros)| (Some(kind), micros)));
        let main_kind = main_cause(kinds(run), other.map(kinds))?;

        let causes = waits(run).into_iter().filter(|(kind, ..)| *kind == main_kind);
        main_cause(causes.map(|(_, cause, micros)| (cause, micros)).collect(), None)
    }
}

/// Finds a producer setting that makes writes slower in `run` than in `other`.
fn cause_of_latency(run: Run<'_>, other: Run<'_>) -> Option<String> {
    run.scene().producers.iter().find_map(|(name, view)| {
        let linger = |run: Run<'_>| Some(run.world().producer(name)?.config().linger);
        let wait = match (view.acks, other.scene().producers.get(name)?.acks) {
            (-1, 0 | 1) => "for every in-sync replica",
            (1, 0) => "for the leader’s response",
            _ if linger(run)? > linger(other)? => "longer to fill each batch",
            _ => return None,
        };
        Some(format!("`{name}` waited {wait}"))
    })
}

/// Returns the cause that accounts for the most in `causes`, beyond what it accounts for in `other`.
fn main_cause(causes: Vec<(Option<String>, u64)>, other: Option<Vec<(Option<String>, u64)>>) -> Option<String> {
    let mut excess: SortedMap<Option<String>, i64> = SortedMap::new();
    for (cause, amount) in causes {
        *excess.entry(cause).or_default() += amount as i64;
    }
    for (cause, amount) in other.into_iter().flatten() {
        *excess.entry(cause).or_default() -= amount as i64;
    }
    excess.iter().filter(|(_, amount)| **amount > 0).max_by_key(|(_, amount)| **amount)?.0.clone()
}
