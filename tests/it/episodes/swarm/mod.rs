//! A swarm for explanations. It checks the episodes of random runs against its own measurements, and checks every
//! claim about a cause or a setting by replaying the run without it.

mod case;
mod measure;

use case::{Case, SETTLED_AT};
use measure::{LONG, Run};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use terrarium_base::reports::{EpisodeCause, EpisodeReport, Setting, SettingOwner, Stall, StallWait};
use terrarium_base::{EventId, SimDuration, SimTime, TopicPartition};

const MARGIN: SimDuration = SimDuration::from_millis(500);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rule {
    QuietWithoutFaults,
    WaitsAddUp,
    Reported,
    /// A reported stall really happened. This one applies to short stalls too.
    Real,
    GoneWithoutBlamed,
    ThereWithOnlyBlamed,
    IrrelevantNotBlamed,
    SettingShortens,
    /// This one counts milliseconds.
    Explained,
}

impl Rule {
    pub(super) fn percent(self) -> u64 {
        match self {
            Self::QuietWithoutFaults | Self::WaitsAddUp => 100,
            Self::Reported | Self::Real | Self::IrrelevantNotBlamed => 99,
            Self::Explained => 98,
            Self::GoneWithoutBlamed | Self::ThereWithOnlyBlamed | Self::SettingShortens => 95,
        }
    }
}

/// A deliberately wrong explanation, which the swarm has to catch.
#[derive(Clone, Copy, Debug)]
pub(super) enum Mutant {
    BlameLatest,
    BlameAll,
    WrongSetting,
    EndlessStall,
}

#[derive(Default)]
pub(super) struct Tally {
    /// The passed and total checks of each rule, for each kind of fault in the case and for "all".
    counts: BTreeMap<(Rule, &'static str), (u64, u64)>,
    skipped_replays: u64,
    rejected_cases: u64,
    pub(super) exceptions: String,
}

impl Tally {
    pub(super) fn merge(&mut self, other: Self) {
        for (key, (passed, total)) in other.counts {
            let sum = self.counts.entry(key).or_default();
            *sum = (sum.0 + passed, sum.1 + total);
        }
        self.skipped_replays += other.skipped_replays;
        self.rejected_cases += other.rejected_cases;
        self.exceptions += &other.exceptions;
    }

    /// Returns the rules that are below their percentage, or below 90% for one kind of fault with `min_checks` checks.
    pub(super) fn broken(&self, min_checks: u64) -> Vec<(Rule, &'static str)> {
        let is_broken = |(rule, kind): (Rule, &str), (passed, total): (u64, u64)| match kind {
            "all" => passed * 100 < total * rule.percent(),
            _ => total >= min_checks && passed * 100 < total * 90,
        };
        self.counts.iter().filter(|(key, counts)| is_broken(**key, **counts)).map(|(key, _)| *key).collect()
    }

    pub(super) fn summary(&self) -> String {
        let mut text = format!("{} skipped replays, {} rejected cases\n", self.skipped_replays, self.rejected_cases);
        for ((rule, kind), (passed, total)) in &self.counts {
            if *kind == "all" || passed * 100 < total * 95 {
                writeln!(text, "{rule:?}, {kind}: {:.1}% of {total}", *passed as f64 * 100.0 / *total as f64).unwrap();
            }
        }
        text
    }
}

pub(super) fn check(seed: u64, mutant: Option<Mutant>) -> Tally {
    let case = Case::generate(seed);
    let all = (1 << case.actions.len()) - 1;
    let Some(mut original) = measure::run(&case, all, None) else {
        return Tally { rejected_cases: 1, exceptions: format!("seed {seed}: rejected\n"), ..Tally::default() };
    };
    if let Some(mutant) = mutant {
        mutate(&mut original.report, &case, mutant);
    }

    let mut checker =
        Checker { case: &case, all, original: &original, replays: BTreeMap::new(), tally: Tally::default() };
    checker.check_quiet();
    checker.check_measured();
    for stall in stalls(&original.report) {
        checker.check_sum(stall);

        // This producer's only record is sent by an action, so a replay without that action has nothing to stall.
        let is_steady = stall.client != "tx";
        if stall.start >= SETTLED_AT && is_steady {
            checker.check_real(stall);
        }
        if stall.start >= SETTLED_AT && stall.length(case.end) > LONG {
            checker.check_explained(stall);
            checker.check_settings(stall);
            if is_steady {
                checker.check_blame(stall);
            }
        }
    }
    checker.tally
}

pub(super) fn script(seed: u64) -> String {
    let case = Case::generate(seed);
    format!("{}\nrun until time() >= {}ms within 1h\n", case.script(usize::MAX, None), case.end.0 / 1_000)
}

fn stalls(report: &EpisodeReport) -> impl Iterator<Item = &Stall> {
    report.episodes.iter().flat_map(|episode| &episode.stalls)
}

fn mutate(report: &mut EpisodeReport, case: &Case, mutant: Mutant) {
    let all = || {
        case.actions.iter().map(|action| EpisodeCause {
            command: action.line.clone(),
            at: action.at,
            event: EventId(0),
            host: None,
        })
    };
    for stall in report.episodes.iter_mut().flat_map(|episode| &mut episode.stalls) {
        match mutant {
            Mutant::BlameLatest => stall.causes = all().rfind(|cause| cause.at <= stall.start).into_iter().collect(),
            Mutant::BlameAll => stall.causes = all().collect(),
            Mutant::EndlessStall => stall.end = None,
            Mutant::WrongSetting => {
                for setting in stall.waits.iter_mut().filter_map(|wait| wait.setting.as_mut()) {
                    let backoff = Setting::new("retry.backoff.ms", SettingOwner::Producer, 100);
                    *setting = Setting { suggestion: Some(20), ..backoff };
                }
            }
        }
    }
}

struct Checker<'a> {
    case: &'a Case,
    /// The bit set of all actions.
    all: usize,
    original: &'a Run,
    /// By the bit set of their actions, and the setting that they change.
    replays: BTreeMap<(usize, String), Option<Run>>,
    tally: Tally,
}

impl Checker<'_> {
    /// Counts a check for "all", and for the kinds of the actions in `subset`.
    fn count(&mut self, rule: Rule, subset: usize, (passed, total): (u64, u64), exception: impl FnOnce() -> String) {
        let actions = self.case.actions.iter().enumerate().filter(|(index, _)| subset & (1 << index) != 0);
        for kind in actions.map(|(_, action)| action.kind).chain(["all"]) {
            let counts = self.tally.counts.entry((rule, kind)).or_default();
            *counts = (counts.0 + passed, counts.1 + total);
        }
        if passed < total {
            writeln!(self.tally.exceptions, "seed {}: {rule:?}: {}", self.case.seed, exception()).unwrap();
        }
    }

    fn check(&mut self, rule: Rule, subset: usize, is_met: bool, exception: impl FnOnce() -> String) {
        self.count(rule, subset, (is_met.into(), 1), exception);
    }

    /// Returns the run with only some of the actions, or `None` if their targets had other roles in it.
    fn replay(&mut self, subset: usize, setting: Option<&Setting>) -> Option<&Run> {
        if subset == self.all && setting.is_none() {
            return Some(self.original);
        }

        let key = (subset, format!("{setting:?}"));
        let run = self.replays.entry(key).or_insert_with(|| {
            let has_same_roles = |run: &Run| {
                (0..run.roles.len())
                    .all(|index| subset & (1 << index) == 0 || run.roles[index] == self.original.roles[index])
            };
            let run = measure::run(self.case, subset, setting).filter(has_same_roles);
            self.tally.skipped_replays += u64::from(run.is_none());
            run
        });
        run.as_ref()
    }

    /// Returns how long a stall is in a replay: the longest one that has its client, one of its partitions, and some of
    /// its time.
    fn length_in(&mut self, subset: usize, stall: &Stall) -> Option<SimDuration> {
        let end = self.case.end;
        let matches = matching(&self.replay(subset, None)?.report, stall, end);
        Some(matches.map(|other| other.length(end)).max().unwrap_or_default())
    }

    fn blamed(&self, stall: &Stall) -> usize {
        let is_blamed = |(_, action): &(usize, &case::Action)| {
            stall.causes.iter().any(|cause| cause.at == action.at && cause.command == action.line)
        };
        self.case.actions.iter().enumerate().filter(is_blamed).map(|(index, _)| 1 << index).sum()
    }

    fn check_quiet(&mut self) {
        let end = self.original.report.time;
        let report = &self.replay(0, None).unwrap().report;
        let late: Vec<_> = stalls(report).filter(|stall| stall.end.unwrap_or(end) > SETTLED_AT).map(describe).collect();
        let warnings =
            Vec::from_iter(report.notices.iter().filter(|it| it.deadline.is_some()).map(|it| it.text.clone()));
        self.check(Rule::QuietWithoutFaults, 0, late.is_empty() && warnings.is_empty(), || {
            format!("{late:?} {warnings:?}")
        });
    }

    fn check_sum(&mut self, stall: &Stall) {
        let starts = stall.waits.iter().map(|wait| Some(wait.start)).chain([stall.end]);
        let ends = [Some(stall.start)].into_iter().chain(stall.waits.iter().map(|wait| wait.end));
        let is_ordered = stall.waits.iter().all(|wait| wait.end.is_none_or(|end| wait.start < end));
        self.check(Rule::WaitsAddUp, 0, starts.eq(ends) && is_ordered, || describe(stall));
    }

    fn check_measured(&mut self) {
        let (original, end) = (self.original, self.case.end);
        for gap in &original.measured {
            let is_close = |a: SimTime, b: SimTime| a.0.abs_diff(b.0) <= MARGIN.0;
            let candidates =
                stalls(&original.report).filter(|it| it.kind == gap.kind && it.partitions.contains(&gap.partition));
            let overlapping: Vec<_> =
                candidates.filter(|it| it.start < gap.end && gap.start < it.end.unwrap_or(end)).collect();

            let agrees = |stall: &&Stall| {
                let starts_in_time = is_close(stall.start, gap.start) || !gap.is_busy && stall.start < gap.start;
                starts_in_time && is_close(stall.end.unwrap_or(end), gap.end)
            };
            let exception = || {
                format!(
                    "{:?} {} {}-{}: {:?}",
                    gap.kind,
                    gap.partition,
                    gap.start,
                    gap.end,
                    Vec::from_iter(overlapping.iter().map(|it| describe(it)))
                )
            };
            self.check(Rule::Reported, self.all, overlapping.iter().any(agrees), exception);
        }
    }

    /// Checks that no record got through for at least half of a stall, however short. A few can already be in flight.
    fn check_real(&mut self, stall: &Stall) {
        let (start, end) = (stall.start, stall.end.unwrap_or(self.case.end));
        let has_stopped = |tp: &TopicPartition| {
            let deliveries = self.original.deliveries.get(&(stall.kind, tp.clone())).into_iter().flatten();
            let times = deliveries.copied().filter(|at| (start..end).contains(at));
            let times = Vec::from_iter([start].into_iter().chain(times).chain([end]));
            times.windows(2).any(|pair| pair[1].since(pair[0]) * 2 >= end.since(start))
        };
        self.check(Rule::Real, self.all, stall.partitions.iter().all(has_stopped), || describe(stall));
    }

    fn check_explained(&mut self, stall: &Stall) {
        let explained = stall.waits.iter().filter(|wait| wait.label != StallWait::UNEXPLAINED);
        let explained: u64 = explained.map(|wait| wait.length(self.case.end).0).sum();
        self.count(Rule::Explained, self.all, (explained / 1_000, stall.length(self.case.end).0 / 1_000), || {
            describe(stall)
        });
    }

    fn check_blame(&mut self, stall: &Stall) {
        let (blamed, length) = (self.blamed(stall), stall.length(self.case.end));
        let kinds = if blamed == 0 { self.all } else { blamed };

        if let Some(without) = self.length_in(self.all & !blamed, stall) {
            self.check(Rule::GoneWithoutBlamed, kinds, without.0 * 2 < length.0, || {
                format!("{without}: {}", describe(stall))
            });
        }
        if let Some(only) = self.length_in(blamed, stall) {
            self.check(Rule::ThereWithOnlyBlamed, kinds, only.0 * 2 >= length.0, || {
                format!("{only}: {}", describe(stall))
            });
        }

        // A cause that isn't one of the actions, such as a repair or a setup command, is always wrong.
        let is_known = stall.causes.len() == blamed.count_ones() as usize;
        let bits = (0..self.case.actions.len()).map(|index| 1 << index).filter(|bit| blamed & bit != 0);
        let is_relevant = Vec::from_iter(bits.map(|bit| self.changes_stall(bit, stall)));
        let is_wrong = !is_known || is_relevant.contains(&Some(false));
        if is_wrong || !is_relevant.contains(&None) {
            self.check(Rule::IrrelevantNotBlamed, blamed, !is_wrong, || {
                format!("{is_relevant:?}: {}", describe(stall))
            });
        }
    }

    /// Returns whether adding an action to any subset of the others changes a stall, or `None` if skipped replays hide that.
    fn changes_stall(&mut self, bit: usize, stall: &Stall) -> Option<bool> {
        let mut is_complete = true;
        for others in (0..=self.all).rev().filter(|others| others & bit == 0) {
            match (self.length_in(others, stall), self.length_in(others | bit, stall)) {
                (Some(without), Some(with)) if without.0.abs_diff(with.0) > MARGIN.0 => return Some(true),
                (Some(_), Some(_)) => {}
                _ => is_complete = false,
            }
        }
        is_complete.then_some(false)
    }

    fn check_settings(&mut self, stall: &Stall) {
        let end = self.case.end;
        let was_ended_by_timer = |wait: &&StallWait| {
            wait.length(end) > LONG
                && wait.end.zip(wait.deadline).is_some_and(|(end, deadline)| end.0.abs_diff(deadline.0) <= MARGIN.0)
        };

        for wait in stall.waits.iter().filter(was_ended_by_timer) {
            let Some(setting) = wait.setting.as_ref().filter(|it| it.suggestion.is_some()) else { continue };
            let Some(replay) = self.replay(self.all, Some(setting)) else { continue };

            // Two waits are the same if they have the same text, and each is the one that starts closest to the other.
            let waits = matching(&replay.report, stall, end).flat_map(|it| &it.waits);
            let same = closest(waits, wait);
            let same = same.filter(|same| closest(stall.waits.iter(), same).is_some_and(|it| it.start == wait.start));
            let length = same.map_or(SimDuration::ZERO, |it| it.length(end));
            let exception = || format!("{}: {length}: {}", setting.name, describe(stall));
            self.check(Rule::SettingShortens, self.blamed(stall), length + MARGIN < wait.length(end), exception);
        }
    }
}

fn matching<'a>(report: &'a EpisodeReport, stall: &'a Stall, end: SimTime) -> impl Iterator<Item = &'a Stall> {
    stalls(report).filter(move |other| {
        (other.kind, &other.client) == (stall.kind, &stall.client)
            && other.partitions.iter().any(|tp| stall.partitions.contains(tp))
            && other.start < stall.end.unwrap_or(end)
            && stall.start < other.end.unwrap_or(end)
    })
}

fn closest<'a>(waits: impl Iterator<Item = &'a StallWait>, to: &StallWait) -> Option<&'a StallWait> {
    waits.filter(|it| it.text == to.text).min_by_key(|it| it.start.0.abs_diff(to.start.0))
}

fn describe(stall: &Stall) -> String {
    let partitions = Vec::from_iter(stall.partitions.iter().map(|tp| tp.partition));
    let causes = Vec::from_iter(stall.causes.iter().map(|cause| &*cause.command));
    let is_long = |wait: &&StallWait| wait.end.is_none_or(|end| end.since(wait.start) > MARGIN);
    let waits = stall.waits.iter().filter(is_long).map(|wait| format!(" | {} {}", wait.start, wait.text));
    let end = stall.end.map(|end| end.to_string()).unwrap_or_default();
    format!("{} {partitions:?} {}-{end} by {causes:?}{}", stall.client, stall.start, String::from_iter(waits))
}
