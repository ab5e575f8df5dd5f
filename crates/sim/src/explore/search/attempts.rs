//! Runs a search's attempts: first the run unchanged, then each single fault, then schedules of two or more.

use super::faults::{self, Fault, FaultKind, MAX_TARGETS};
use super::first_run::is_configuration;
use super::plan::{Plan, SECOND, TimedCommand, run_until_failure, skip_to};
use super::{Options, goal};
use crate::base::{Rng, SimDuration, SimTime, SortedSet, format};
use crate::explore::chance;
use crate::script::{Expression, Line, Runner, Statement};
use crate::sim::Command;

/// The number of seeds to try. The seed determines replica placement, leadership, and message latency.
const SEEDS: usize = 4;
/// The number of snapshots kept per seed.
const SNAPSHOTS: u64 = 8;
/// The time allowed for clients to find their leaders and join their groups.
const WARM_UP: SimDuration = SimDuration::from_secs(20);

/// A failing plan, and its runner at the moment of failure.
pub(super) type FailingRun = (Plan, Runner);

/// The baseline run for one seed, without added faults.
#[derive(Clone, Debug)]
struct BaselineRun {
    plan: Plan,
    /// Sorted by time. Faults start within one second after a snapshot.
    snapshots: Vec<Runner>,
    faults: Vec<Fault>,
}

#[derive(Clone, Debug)]
pub(super) struct Attempts {
    plan: Plan,
    /// The end time of the user's script.
    end: SimTime,
    options: Options,
    rng: Rng,
    baselines: Vec<BaselineRun>,
    seeds_tried: usize,
    /// The number of attempts so far, indexed by the number of added faults.
    attempts_by_fault_count: Vec<u32>,
    /// The number of attempts that ended early because one of the user's commands was rejected.
    aborted: u32,
    /// Warnings to show if the search finds nothing.
    caveats: Vec<String>,
    kinds_tried: SortedSet<FaultKind>,
    simulated_time: SimDuration,
}

impl Attempts {
    pub(super) fn new(plan: Plan, end: SimTime, options: Options) -> Self {
        Self {
            rng: Rng::stream(plan.seed, "search"),
            attempts_by_fault_count: vec![0; options.max_faults as usize + 1],
            plan,
            end,
            options,
            baselines: Vec::new(),
            seeds_tried: 0,
            aborted: 0,
            caveats: Vec::new(),
            kinds_tried: SortedSet::new(),
            simulated_time: SimDuration::ZERO,
        }
    }

    pub(super) fn count(&self) -> u32 {
        self.attempts_by_fault_count.iter().sum()
    }

    /// Returns the number of faults in the latest attempt.
    pub(super) fn current_fault_count(&self) -> usize {
        self.attempts_by_fault_count.iter().rposition(|attempts| *attempts > 0).unwrap_or(0)
    }

    /// Runs one attempt.
    ///
    /// # Errors
    /// Returns the reason this setup can't be searched.
    pub(super) fn step(&mut self, never: &Expression) -> Result<Option<FailingRun>, String> {
        // Try all single faults on the user's seed first, because that run is closest to what they have seen.
        let is_round_over = self
            .baselines
            .first()
            .is_none_or(|baseline| self.attempts_by_fault_count[1] >= self.single_fault_attempts(baseline, never).0);
        if is_round_over && self.seeds_tried < SEEDS {
            let seed = self.plan.seed.wrapping_add(self.seeds_tried as u64);
            self.seeds_tried += 1;
            self.attempts_by_fault_count[0] += 1;
            // A script may only work with its own seed, for example if it starts the broker that happened to be the
            // leader.
            return self
                .run_baseline(seed, never)
                .or_else(|reason| if self.baselines.is_empty() { Err(reason) } else { Ok(None) });
        }
        let baseline = if is_round_over { self.rng.below(self.baselines.len() as u64) as usize } else { 0 };
        let snapshot = self.rng.below(self.baselines[baseline].snapshots.len() as u64) as usize;
        let mut runner = self.baselines[baseline].snapshots[snapshot].clone();
        let started = runner.world().now();
        // Start half of the faults close to the snapshot, when one of the user's commands may have just sent something.
        let max_offset_ms = if chance(&mut self.rng, 50) { 150 } else { 1_000 };
        let at = started + SimDuration::from_millis(self.rng.below(max_offset_ms));
        let schedule = self.next_schedule(baseline, at, never);
        let plan = &self.baselines[baseline].plan;
        let added = run_schedule(&mut runner, schedule, never, plan.last_command_time());
        self.simulated_time = self.simulated_time + runner.world().now().since(started);
        if let Some(error) = runner.memory_limit_error() {
            return Err(format!("The search stopped: {}.", error.message));
        }
        self.aborted += u32::from(runner.stopped().is_some());
        Ok(added.map(|added| (plan.with_commands(added), runner)))
    }

    /// Returns the number of attempts in one pass over the single faults, and the total number of single-fault
    /// attempts.
    fn single_fault_attempts(&self, baseline: &BaselineRun, never: &Expression) -> (u32, u32) {
        let budget = self.options.tries.div_ceil(self.options.max_faults);
        let round = baseline.faults.iter().map(|fault| fault.durations(never).len() as u32).sum::<u32>();
        (round.min(budget), if self.options.max_faults == 1 { budget } else { (2 * round).min(budget) })
    }

    /// Returns the next schedule and counts it as an attempt.
    fn next_schedule(&mut self, baseline: usize, at: SimTime, never: &Expression) -> Vec<TimedCommand> {
        let (round, singles) = self.single_fault_attempts(&self.baselines[0], never);
        let possible_faults = &self.baselines[baseline].faults;
        if self.attempts_by_fault_count[1] < singles {
            let single_faults: Vec<_> = possible_faults
                .iter()
                .flat_map(|fault| fault.durations(never).iter().map(move |seconds| (fault, *seconds)))
                .collect();
            // On a small budget, skip some faults so that the most severe kinds still get tried.
            let (fault, seconds) = single_faults
                [(self.attempts_by_fault_count[1] % round) as usize * single_faults.len() / round as usize];
            self.attempts_by_fault_count[1] += 1;
            self.kinds_tried.insert(fault.kind);
            return fault.lines(at, seconds);
        }
        let max_faults = self.options.max_faults;
        let budget = (self.options.tries - singles - self.attempts_by_fault_count[0]).div_ceil(max_faults - 1);
        let count =
            (2..max_faults).find(|count| self.attempts_by_fault_count[*count as usize] < budget).unwrap_or(max_faults);
        let mut kinds: Vec<FaultKind> = possible_faults.iter().map(|fault| fault.kind).collect();
        kinds.dedup();
        // More severe kinds get more attempts, because each is combined with all the milder ones.
        let attempts = u64::from(self.attempts_by_fault_count[count as usize]);
        let most_severe =
            kinds[(attempts * (kinds.len() as u64).pow(2) / u64::from(budget)).isqrt() as usize % kinds.len()];
        self.attempts_by_fault_count[count as usize] += 1;
        self.kinds_tried.insert(most_severe);
        faults::random_schedule(&mut self.rng, possible_faults, (count, most_severe), at, never)
    }

    /// Runs the plan unchanged and takes snapshots.
    fn run_baseline(&mut self, seed: u64, never: &Expression) -> Result<Option<FailingRun>, String> {
        let mut plan = Plan { seed, ..self.plan.clone() };
        let setup_error = |reason: String| format!("Cannot run the setup: {reason}.");
        plan.delay_until_after_setup().map_err(setup_error)?;
        let mut runner = plan.start().map_err(setup_error)?;
        if never.holds(runner.world()) {
            plan.warm_up = warm_up_time(runner, never);
            runner = plan.start().map_err(setup_error)?;
        }
        let start_times = fault_start_times(&plan, &runner, self.end);
        let mut snapshots = Vec::new();
        let fails_early = start_times.into_iter().any(|time| {
            let has_failed = run_until_failure(&mut runner, never, time);
            snapshots.push(runner.clone());
            has_failed
        });
        let last = self.end.max(plan.last_command_time()).max(runner.world().now());
        if fails_early || goal::fails_after(&mut runner, never, last) {
            // A client or group that the goal names may be just about to start.
            let mut later = runner.clone();
            skip_to(&mut later, runner.world().now() + WARM_UP);
            goal::check_names(never, runner.world()).or_else(|_| goal::check_names(never, later.world()))?;
            return Ok(Some((plan, runner)));
        }
        if let Some(error) = runner.stopped() {
            return Err(setup_error(error.message.clone()));
        }
        let world = runner.world();
        goal::check_names(never, world)?;
        goal::check_load(never, world)?;
        let faults = faults::possible_faults(world, &self.options.faults, &never.text);
        if faults.is_empty() {
            return Err("None of the selected kinds of faults can happen in this setup.".into());
        }
        self.caveats = goal::caveats(never, world);
        if world.brokers().count().max(crate::explore::client_hosts(world).len()) > MAX_TARGETS {
            self.caveats.push(format!("Faults were limited to {MAX_TARGETS} brokers and {MAX_TARGETS} clients."));
        }
        self.baselines.push(BaselineRun { plan, snapshots, faults });
        Ok(None)
    }

    /// Summarizes the attempts, so the user can judge how much an empty result means.
    pub(super) fn report(&self, never: &Expression) -> String {
        let describe_level = |(faults, attempts): (usize, &u32)| match faults {
            0 => format!("{attempts} with no added faults"),
            _ => format!("{attempts} with {}", format::count(faults as i64, "fault")),
        };
        let levels: Vec<String> = self
            .attempts_by_fault_count
            .iter()
            .enumerate()
            .filter(|(_, attempts)| **attempts > 0)
            .map(describe_level)
            .collect();
        let tries = format::count_irregular(self.count().into(), "try", "tries");
        let seeds = format::count(self.baselines.len() as i64, "seed");
        let mut sentences =
            vec![format!("Nothing made {} true in {tries} on {seeds}: {}.", never.text, levels.join(", "))];
        if self.current_fault_count() > 0 {
            let kinds: Vec<&str> = self.kinds_tried.iter().map(|kind| kind.name()).collect();
            let longest = self.baselines[0]
                .faults
                .iter()
                .flat_map(|fault| fault.durations(never))
                .max()
                .copied()
                .unwrap_or_default();
            let mean = self.simulated_time.0 / SECOND / u64::from(self.count() - self.attempts_by_fault_count[0]);
            sentences.push(format!("The kinds of faults were {}, each lasting up to {longest} s.", kinds.join(", ")));
            sentences.push(format!("Each try simulated {mean} s on average."));
        }
        if self.aborted > 0 {
            sentences
                .push(format!("{} ended early because a fault made one of your commands impossible.", self.aborted));
        }
        sentences.extend(self.caveats.iter().cloned());
        sentences.join(" ") + " This isn't proof: different faults or timing could still break it."
    }
}

/// Returns how long it takes an initially true expression to become false, or zero if it stays true.
fn warm_up_time(mut runner: Runner, never: &Expression) -> SimDuration {
    let start = runner.world().now();
    let is_false_after = |duration: &SimDuration| {
        skip_to(&mut runner, start + *duration);
        !never.holds(runner.world())
    };
    [SimDuration(WARM_UP.0 / 2), WARM_UP].into_iter().find(is_false_after).unwrap_or_default()
}

/// Returns the times at which faults can start. None is before the last config change, because the final configuration
/// is the one under test.
fn fault_start_times(plan: &Plan, runner: &Runner, end: SimTime) -> Vec<SimTime> {
    let configured =
        plan.timed.iter().rfind(|command| is_configuration(&command.line)).map(|command| command.at.0 + SECOND);
    let from = runner.world().now().0.max(configured.unwrap_or(0));
    let mut command_times: Vec<u64> = plan.timed.iter().map(|command| command.at.0).filter(|at| *at >= from).collect();
    let is_send = |line: Line| matches!(line.kind, Statement::Change(Command::Send { .. }));
    if plan.setup.iter().any(|line| Line::parse(line).is_ok_and(is_send)) {
        command_times.push(from);
    }
    // Once the clients have settled, a steady load looks the same at any time.
    let first = (from + 5 * SECOND).next_multiple_of(5 * SECOND);
    let stride =
        (end.max(plan.last_command_time()).0.saturating_sub(first) / SNAPSHOTS).max(1).next_multiple_of(SECOND);
    let sampled = command_times.iter().step_by(command_times.len().div_ceil(SNAPSHOTS as usize).max(1));
    let around = sampled.flat_map(|at| [at.saturating_sub(SECOND).max(from), *at]);
    let times: SortedSet<u64> = (0..SNAPSHOTS).map(|n| first + n * stride).chain(around).collect();
    times.iter().copied().map(SimTime).collect()
}

/// Runs a schedule. If `never` becomes true, returns the lines executed up to that point.
fn run_schedule(
    runner: &mut Runner,
    schedule: Vec<TimedCommand>,
    never: &Expression,
    last_user_command: SimTime,
) -> Option<Vec<TimedCommand>> {
    let mut executed = Vec::new();
    for timed in schedule {
        if run_until_failure(runner, never, timed.at) {
            return Some(executed);
        }
        // Skip lines that are rejected, such as crashing a node that is already down.
        if runner.stopped().is_none() && Line::parse(&timed.line).is_ok_and(|line| runner.run_typed(&line).is_ok()) {
            executed.push(timed);
        }
    }
    let last = runner.world().now().max(last_user_command);
    goal::fails_after(runner, never, last).then_some(executed)
}
