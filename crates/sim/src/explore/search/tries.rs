//! Runs a search's attempts: first the run unchanged, then each single fault, then schedules of two or more.

use super::faults::{self, Fault, FaultKind, MAX_VICTIMS};
use super::given::configures;
use super::plan::{Plan, SECOND, TimedCommand, breaks, skip_to};
use super::{Options, counted, goal};
use crate::base::{Rng, SimDuration, SimTime, SortedSet};
use crate::explore::chance;
use crate::script::{Expression, Line, Runner};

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
pub(super) struct Tries {
    plan: Plan,
    /// The end time of the user's script.
    end: SimTime,
    options: Options,
    rng: Rng,
    bases: Vec<BaselineRun>,
    seeds_tried: usize,
    /// The number of attempts so far, indexed by the number of added faults.
    done: Vec<u32>,
    /// The number of attempts that ended early because one of the user's commands was rejected.
    cut_short: u32,
    /// Warnings to show if the search finds nothing.
    caveats: Vec<String>,
    /// The fault kinds tried so far.
    kinds: SortedSet<FaultKind>,
    simulated: SimDuration,
}

impl Tries {
    pub(super) fn new(plan: Plan, end: SimTime, options: Options) -> Self {
        let (rng, done) = (Rng::stream(plan.seed, "search"), vec![0; options.max_faults as usize + 1]);
        let (bases, caveats, simulated) = (Vec::new(), Vec::new(), SimDuration::ZERO);
        Self {
            plan,
            end,
            options,
            rng,
            bases,
            seeds_tried: 0,
            done,
            cut_short: 0,
            caveats,
            kinds: SortedSet::new(),
            simulated,
        }
    }

    pub(super) fn count(&self) -> u32 {
        self.done.iter().sum()
    }

    /// Returns the number of faults in the latest attempt.
    pub(super) fn level(&self) -> usize {
        self.done.iter().rposition(|done| *done > 0).unwrap_or(0)
    }

    /// Runs one attempt.
    ///
    /// # Errors
    /// Returns the reason this setup can't be searched.
    pub(super) fn step(&mut self, never: &Expression) -> Result<Option<FailingRun>, String> {
        // Try all single faults on the user's seed first, because that run is closest to what they have seen.
        let is_round_over = self.bases.first().is_none_or(|base| self.done[1] >= self.singles(base, never).0);
        if is_round_over && self.seeds_tried < SEEDS {
            let seed = self.plan.seed.wrapping_add(self.seeds_tried as u64);
            (self.seeds_tried, self.done[0]) = (self.seeds_tried + 1, self.done[0] + 1);
            // A script may only work with its own seed, for example if it starts the broker that happened to be the
            // leader.
            return self.base(seed, never).or_else(|why| if self.bases.is_empty() { Err(why) } else { Ok(None) });
        }
        let base = if is_round_over { self.rng.below(self.bases.len() as u64) as usize } else { 0 };
        let snapshot = self.rng.below(self.bases[base].snapshots.len() as u64) as usize;
        let mut runner = self.bases[base].snapshots[snapshot].clone();
        let began = runner.world().now();
        // Start half of the faults close to the snapshot, when one of the user's commands may have just sent something.
        let within = if chance(&mut self.rng, 50) { 150 } else { 1_000 };
        let at = began + SimDuration::from_millis(self.rng.below(within));
        let schedule = self.schedule(base, at, never);
        let plan = &self.bases[base].plan;
        let added = play(&mut runner, schedule, never, plan.last());
        self.simulated = self.simulated + runner.world().now().since(began);
        if let Some(error) = runner.exhausted() {
            return Err(format!("The search stopped: {}.", error.message));
        }
        self.cut_short += u32::from(runner.stopped().is_some());
        Ok(added.map(|added| (plan.with(added), runner)))
    }

    /// Returns the number of attempts in one pass over the single faults, and the total number of single-fault
    /// attempts.
    fn singles(&self, base: &BaselineRun, never: &Expression) -> (u32, u32) {
        let share = self.options.tries.div_ceil(self.options.max_faults);
        let round = base.faults.iter().map(|fault| fault.spans(never).len() as u32).sum::<u32>();
        (round.min(share), if self.options.max_faults == 1 { share } else { (2 * round).min(share) })
    }

    /// Returns the next schedule and counts it as an attempt.
    fn schedule(&mut self, base: usize, at: SimTime, never: &Expression) -> Vec<TimedCommand> {
        let (round, singles) = self.singles(&self.bases[0], never);
        let all = &self.bases[base].faults;
        if self.done[1] < singles {
            let each: Vec<_> = all.iter().flat_map(|it| it.spans(never).iter().map(move |span| (it, *span))).collect();
            // On a small budget, skip some faults so that the most severe kinds still get tried.
            let (fault, span) = each[(self.done[1] % round) as usize * each.len() / round as usize];
            self.done[1] += 1;
            self.kinds.insert(fault.kind);
            return fault.lines(at, span);
        }
        let most = self.options.max_faults;
        let share = (self.options.tries - singles - self.done[0]).div_ceil(most - 1);
        let count = (2..most).find(|count| self.done[*count as usize] < share).unwrap_or(most);
        let mut kinds: Vec<FaultKind> = all.iter().map(|fault| fault.kind).collect();
        kinds.dedup();
        // More severe kinds get more attempts, because each is combined with all the milder ones.
        let done = u64::from(self.done[count as usize]);
        let worst = kinds[(done * (kinds.len() as u64).pow(2) / u64::from(share)).isqrt() as usize % kinds.len()];
        self.done[count as usize] += 1;
        self.kinds.insert(worst);
        faults::schedule(&mut self.rng, all, (count, worst), at, never)
    }

    /// Runs the plan unchanged and takes snapshots.
    fn base(&mut self, seed: u64, never: &Expression) -> Result<Option<FailingRun>, String> {
        let mut plan = Plan { seed, ..self.plan.clone() };
        let fails = |why: String| format!("Cannot run the setup: {why}.");
        plan.fit().map_err(fails)?;
        let mut runner = plan.start().map_err(fails)?;
        if never.holds(runner.world()) {
            plan.warm_up = warm_up(runner, never);
            runner = plan.start().map_err(fails)?;
        }
        let moments = moments(&plan, &runner, self.end);
        let mut snapshots = Vec::new();
        let breaks_early = moments.into_iter().any(|moment| {
            let is_broken = breaks(&mut runner, never, moment);
            snapshots.push(runner.clone());
            is_broken
        });
        let last = self.end.max(plan.last()).max(runner.world().now());
        if breaks_early || goal::breaks_after(&mut runner, never, last) {
            // A client or group that the goal names may be just about to start.
            let mut later = runner.clone();
            skip_to(&mut later, runner.world().now() + WARM_UP);
            goal::check_names(never, runner.world()).or_else(|_| goal::check_names(never, later.world()))?;
            return Ok(Some((plan, runner)));
        }
        if let Some(error) = runner.stopped() {
            return Err(fails(error.message.clone()));
        }
        let world = runner.world();
        goal::check_names(never, world)?;
        goal::check_load(never, world)?;
        let faults = faults::possible(world, &self.options.faults, &never.text);
        if faults.is_empty() {
            return Err("None of the selected kinds of faults can happen in this setup.".into());
        }
        self.caveats = goal::caveats(never, world);
        if world.brokers().count().max(crate::explore::client_hosts(world).len()) > MAX_VICTIMS {
            self.caveats.push(format!("Faults were limited to {MAX_VICTIMS} brokers and {MAX_VICTIMS} clients."));
        }
        self.bases.push(BaselineRun { plan, snapshots, faults });
        Ok(None)
    }

    /// Summarizes the attempts, so the user can judge how much an empty result means.
    pub(super) fn report(&self, never: &Expression) -> String {
        let level = |(faults, done): (usize, &u32)| match faults {
            0 => format!("{done} with no added faults"),
            _ => format!("{done} with {}", counted(faults, "fault", "faults")),
        };
        let levels: Vec<String> = self.done.iter().enumerate().filter(|(_, done)| **done > 0).map(level).collect();
        let (tries, seeds) =
            (counted(self.count() as usize, "try", "tries"), counted(self.bases.len(), "seed", "seeds"));
        let mut said = vec![format!("Nothing made {} true in {tries} on {seeds}: {}.", never.text, levels.join(", "))];
        if self.level() > 0 {
            let kinds: Vec<&str> = self.kinds.iter().map(|kind| kind.name()).collect();
            let longest =
                self.bases[0].faults.iter().flat_map(|fault| fault.spans(never)).max().copied().unwrap_or_default();
            let mean = self.simulated.0 / SECOND / u64::from(self.count() - self.done[0]);
            said.push(format!("The kinds of faults were {}, each lasting up to {longest} s.", kinds.join(", ")));
            said.push(format!("Each try simulated {mean} s on average."));
        }
        if self.cut_short > 0 {
            said.push(format!("{} ended early because a fault made one of your commands impossible.", self.cut_short));
        }
        said.extend(self.caveats.iter().cloned());
        said.join(" ") + " This isn't proof: different faults or timing could still break it."
    }
}

/// Returns how long it takes an initially true expression to become false, or zero if it stays true.
fn warm_up(mut runner: Runner, never: &Expression) -> SimDuration {
    let start = runner.world().now();
    let is_over = |span: &SimDuration| {
        skip_to(&mut runner, start + *span);
        !never.holds(runner.world())
    };
    [SimDuration(WARM_UP.0 / 2), WARM_UP].into_iter().find(is_over).unwrap_or_default()
}

/// Returns the times at which faults can start. None is before the last config change, because the final configuration
/// is the one under test.
fn moments(plan: &Plan, runner: &Runner, end: SimTime) -> Vec<SimTime> {
    let configured = plan.timed.iter().rfind(|one| configures(&one.line)).map(|one| one.at.0 + SECOND);
    let from = runner.world().now().0.max(configured.unwrap_or(0));
    let mut own: Vec<u64> = plan.timed.iter().map(|one| one.at.0).filter(|at| *at >= from).collect();
    if plan.set_up.iter().any(|line| line.starts_with("send ")) {
        own.push(from);
    }
    // Once the clients have settled, a steady load looks the same at any time.
    let first = (from + 5 * SECOND).next_multiple_of(5 * SECOND);
    let stride = (end.max(plan.last()).0.saturating_sub(first) / SNAPSHOTS).max(1).next_multiple_of(SECOND);
    let own = own.iter().step_by(own.len().div_ceil(SNAPSHOTS as usize).max(1));
    let around = own.flat_map(|at| [at.saturating_sub(SECOND).max(from), *at]);
    let all: SortedSet<u64> = (0..SNAPSHOTS).map(|n| first + n * stride).chain(around).collect();
    all.iter().copied().map(SimTime).collect()
}

/// Runs a schedule. If `never` becomes true, returns the lines executed up to that point.
fn play(
    runner: &mut Runner,
    schedule: Vec<TimedCommand>,
    never: &Expression,
    last_given: SimTime,
) -> Option<Vec<TimedCommand>> {
    let mut done = Vec::new();
    for timed in schedule {
        if breaks(runner, never, timed.at) {
            return Some(done);
        }
        // Skip lines that are rejected, such as crashing a node that is already down.
        if runner.stopped().is_none() && Line::parse(&timed.line).is_ok_and(|line| runner.type_line(&line).is_ok()) {
            done.push(timed);
        }
    }
    let last = runner.world().now().max(last_given);
    goal::breaks_after(runner, never, last).then_some(done)
}
