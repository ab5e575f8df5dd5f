//! Minimizes a failing run: fewer lines, milder faults, and earlier, rounder times.
//!
//! Every candidate runs from scratch, from its script text, so the result is sure to replay. Configuration lines must
//! stay. For example, without its `--create`, a topic would be auto-created with one replica and lose records for an
//! unrelated reason.

use super::attempts::FailingRun;
use super::faults::FaultKind;
use super::first_run::is_configuration;
use super::plan::{Plan, SECOND, skip_to};
use super::{Counterexample, goal};
use crate::base::{SimDuration, SimTime, Sort, SortedSet};
use crate::script::{Expression, Fault, Line, Query, Runner, Statement};
use crate::sim::{Command, World};
use crate::storage::DiskFault;

/// The number of candidates to try before settling for the best so far.
const MAX_TRIES: usize = 600;
/// The units that times are rounded to, largest first.
const ROUNDING_UNITS: [u64; 5] = [5 * SECOND, SECOND, 100_000, 10_000, 1_000];
/// The ways a node can go down, mildest first.
const NODE_DOWN_KINDS: [FaultKind; 3] = [FaultKind::Stop, FaultKind::Crash, FaultKind::PowerLoss];

#[derive(Clone, Debug)]
pub(super) struct Shrinker {
    best: Plan,
    /// The best plan's runner at the moment of failure.
    failed_runner: Runner,
    kinds: Vec<FaultKind>,
    needs_faults: bool,
    tried: SortedSet<Plan>,
    /// The variations of the best plan still to try, as a stack.
    candidates: Vec<Plan>,
}

impl Shrinker {
    pub(super) fn new((best, failed_runner): FailingRun, kinds: Vec<FaultKind>, never: &Expression) -> Self {
        let needs_faults = best.timed.iter().any(|command| command.is_added);
        let mut shrinker =
            Self { best, failed_runner, kinds, needs_faults, tried: SortedSet::new(), candidates: Vec::new() };
        shrinker.reset_candidates(never);
        shrinker
    }

    pub(super) fn line_count(&self) -> usize {
        self.best.line_count()
    }

    /// Tries one candidate. Returns `false` if there are none left.
    pub(super) fn step(&mut self, never: &Expression) -> bool {
        let Some(plan) = self.candidates.pop().filter(|_| self.tried.len() < MAX_TRIES) else { return false };
        if self.tried.insert(plan.clone())
            && let Some(failed_runner) = self.run_to_failure(&plan, never)
            && self.is_same_failure(&plan, failed_runner.world(), never)
        {
            self.best = plan;
            self.failed_runner = failed_runner;
            self.reset_candidates(never);
        }
        true
    }

    fn run_to_failure(&self, plan: &Plan, never: &Expression) -> Option<Runner> {
        let last = self.failed_runner.world().now().max(plan.last_command_time());
        let mut runner = plan.start().ok()?;
        (goal::fails_after(&mut runner, never, last) && runner.summary().failed <= self.failed_runner.summary().failed)
            .then_some(runner)
    }

    /// Returns whether the plan still fails because of its faults, and not because part of the setup is missing.
    fn is_same_failure(&self, plan: &Plan, world: &World, never: &Expression) -> bool {
        let missing = |world: &World| never.evaluate(world).missing.len();
        let without_added_faults = |plan: &Plan| Plan {
            timed: plan.timed.iter().filter(|command| !command.is_added).cloned().collect(),
            ..plan.clone()
        };
        missing(world) <= missing(self.failed_runner.world())
            && (!self.needs_faults
                || without_added_faults(plan) == without_added_faults(&self.best)
                || self.run_to_failure(&without_added_faults(plan), never).is_none())
    }

    fn reset_candidates(&mut self, never: &Expression) {
        let now = self.failed_runner.world().now();
        self.best.timed.retain(|command| command.at <= now);
        let best = &self.best;
        let mut candidates =
            [shorter_plans(best, never), milder_plans(best, &self.kinds), earlier_plans(best)].concat();
        candidates.retain(|plan| plan.timed.is_sorted_by_key(|command| command.at) && cost(plan) < cost(best));
        candidates.retain(|plan| !self.tried.contains(plan));
        candidates.reverse();
        self.candidates = candidates;
    }

    /// Returns the best script so far, with nodes named by their roles.
    pub(super) fn counterexample(&self, never: &Expression) -> Counterexample {
        let (at, explanation) = (self.failed_runner.world().now(), goal::explain(never, self.failed_runner.world()));
        let named = with_roles(&self.best, &format!("{} {explanation}", never.text));
        let named =
            named.filter(|plan| self.run_to_failure(plan, never).is_some_and(|runner| runner.world().now() == at));
        let plan = named.as_ref().unwrap_or(&self.best);
        let first_fault = plan.timed.iter().find(|command| is_fault(&command.line)).map(|command| command.at);
        let prefix = match (self.needs_faults, first_fault) {
            (true, _) => "",
            (false, Some(_)) => "Your own commands break it, with no faults added. ",
            (false, None) => "This setup is broken without faults. ",
        };
        Counterexample {
            script: plan.script(never, at),
            seed: plan.seed,
            lines: plan.line_count() as u32,
            first_fault,
            at,
            needs_faults: self.needs_faults,
            sentence: format!("{prefix}At {at}, {explanation}."),
        }
    }
}

fn is_fault(line: &str) -> bool {
    Line::parse(line).is_ok_and(|line| matches!(line.kind, Statement::Fault(_)))
}

/// Returns whether a line injects a fault, rather than ending one.
fn starts_fault(line: &str) -> bool {
    let Ok(Line { kind: Statement::Fault(fault), .. }) = Line::parse(line) else { return false };
    !matches!(
        fault,
        Fault::Start(_)
            | Fault::StartAll
            | Fault::Resume(_)
            | Fault::Heal(_)
            | Fault::Disk(_, _, DiskFault::Repair | DiskFault::Replace)
    )
}

/// Returns the measures that shrinking minimizes, most important first.
fn cost(plan: &Plan) -> (usize, usize, usize, u64) {
    let severity = plan
        .timed
        .iter()
        .filter_map(|command| NODE_DOWN_KINDS.iter().position(|kind| command.line.starts_with(kind.name())));
    let unroundness = plan
        .timed
        .iter()
        .map(|command| ROUNDING_UNITS.iter().filter(|unit| !command.at.0.is_multiple_of(**unit)).count());
    (plan.line_count(), severity.sum(), unroundness.sum(), plan.timed.iter().map(|one| one.at.0).sum())
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
}

/// Returns whether a line can be removed without changing what is being tested.
fn is_removable(line: &str, plan: &Plan, never: &Expression) -> bool {
    let is_in_goal = |name: &str| words(&never.text).any(|word| word == name);
    match Line::parse(line).map(|line| line.kind) {
        Ok(Statement::Change(Command::Consumer { name, config, .. })) => {
            let has_unread_query = never.queries().iter().any(|query| matches!(query, Query::Unread(_)));
            !has_unread_query && !is_in_goal(&name) && !config.group_id.as_deref().is_some_and(is_in_goal)
        }
        Ok(Statement::Allow(_)) => !never.refers_to_guarantees(),
        // A topic can go if nothing else refers to it.
        Ok(Statement::Tool(tool)) if tool.args.iter().any(|word| word == "--create") => {
            let topic = tool.args.iter().skip_while(|word| *word != "--topic").nth(1);
            let lines = plan.setup.iter().chain(plan.timed.iter().map(|command| &command.line)).chain([&never.text]);
            let mut others = lines.filter(|other| *other != line).flat_map(|other| words(other));
            let refers_to =
                |word: &str, topic: &str| word == topic || word.rsplit_once('-').is_some_and(|w| w.0 == topic);
            topic.is_some_and(|topic| !topic.starts_with("__") && !others.any(|word| refers_to(word, topic)))
        }
        _ => !is_configuration(line),
    }
}

/// Returns candidates with lines removed, largest removals first.
fn shorter_plans(plan: &Plan, never: &Expression) -> Vec<Plan> {
    let lines = plan.setup.iter().chain(plan.timed.iter().map(|command| &command.line));
    let removable: Vec<usize> =
        lines.enumerate().filter(|(_, line)| is_removable(line, plan, never)).map(|(n, _)| n).collect();
    let without = |removed: &[usize]| {
        let (mut plan, mut indexes) = (plan.clone(), 0..);
        let mut keep_next = || indexes.next().is_some_and(|index| !removed.contains(&index));
        plan.setup.retain(|_| keep_next());
        plan.timed.retain(|_| keep_next());
        plan
    };
    let sizes = std::iter::successors(Some(removable.len() / 2), |size| Some(size / 2)).take_while(|size| *size > 2);
    let mut candidates: Vec<Plan> =
        sizes.chain([1]).flat_map(|size| removable.rchunks(size)).take(MAX_TRIES).map(without).collect();
    // Remove a fault together with the line that ends it, which is the next line with the same last word.
    let first = plan.setup.len();
    let last_word = |index: usize| plan.timed[index - first].line.rsplit(' ').next();
    for start in removable.iter().copied().filter(|index| *index >= first) {
        let end = removable.iter().find(|end| **end > start && last_word(**end) == last_word(start));
        candidates.extend(end.map(|end| without(&[start, *end])));
    }
    for (verb, for_all) in [("start ", "start all"), ("heal ", "heal")] {
        for kept in plan.timed.iter().filter(|command| command.line.starts_with(verb)) {
            let mut merged = plan.clone();
            merged.timed.retain(|command| command == kept || !command.line.starts_with(verb));
            for command in merged.timed.iter_mut().filter(|command| *command == kept) {
                command.line = for_all.into();
            }
            candidates.push(merged);
        }
    }
    candidates
}

/// Returns candidates with one added fault replaced by a milder one.
fn milder_plans(plan: &Plan, kinds: &[FaultKind]) -> Vec<Plan> {
    let mut candidates = Vec::new();
    for (index, command) in plan.timed.iter().enumerate().filter(|(_, command)| command.is_added) {
        let Some(node) = NODE_DOWN_KINDS.iter().find_map(|kind| command.line.strip_prefix(kind.name())) else {
            continue;
        };
        for kind in NODE_DOWN_KINDS.iter().filter(|kind| kinds.contains(kind)) {
            let mut plan = plan.clone();
            plan.timed[index].line = format!("{}{node}", kind.name());
            candidates.push(plan);
        }
    }
    candidates
}

/// Returns candidates with one command moved to an earlier or rounder time, either alone or with all later commands.
fn earlier_plans(plan: &Plan) -> Vec<Plan> {
    let mut candidates = Vec::new();
    for (index, command) in plan.timed.iter().enumerate() {
        if candidates.len() > MAX_TRIES {
            break;
        }
        // A config change takes a moment to reach the brokers.
        let earliest_after = |previous: &super::plan::TimedCommand| {
            previous.at.0 + if is_configuration(&previous.line) { SECOND } else { 0 }
        };
        let earliest = plan.timed[..index].last().map_or(0, earliest_after);
        let from = if index == 0 { 10 * SECOND } else { earliest.next_multiple_of(SECOND) };
        let early_times = [0, 5, 10, 15, 30, 45, 1, 2].map(|gap| from + gap * SECOND);
        let rounded_times =
            ROUNDING_UNITS.iter().flat_map(|unit| [command.at.0 / unit * unit, command.at.0.next_multiple_of(*unit)]);
        for at in early_times.into_iter().chain(rounded_times).filter(|at| *at >= earliest.max(1)) {
            for end in [plan.timed.len(), index + 1] {
                let mut moved = plan.clone();
                for later in moved.timed[index..end].iter_mut() {
                    later.at = SimTime(at) + later.at.since(command.at);
                }
                candidates.push(moved);
            }
        }
    }
    candidates
}

/// Returns the plan with roles such as `leader(orders-0)` in place of `broker 2`. `context` names the relevant
/// partitions and groups.
fn with_roles(plan: &Plan, context: &str) -> Option<Plan> {
    let mut runner = plan.start().ok()?;
    let mut named = plan.clone();
    for command in named.timed.iter_mut() {
        if !starts_fault(&command.line) || command.line.contains(['(', '#']) {
            continue;
        }
        skip_to(&mut runner, command.at - SimDuration(1));
        runner.world_mut().take_trace();
        let line = format!("{} ", command.line);
        if let Some((node, role)) =
            roles(runner.world(), context).iter().find(|(node, _)| line.contains(&format!(" {node} ")))
        {
            command.line = format!("{} # {node}", line.replace(&format!(" {node} "), &format!(" {role} ")));
        }
    }
    Some(named)
}

/// Returns nodes paired with the expressions that currently select them, most informative first.
fn roles(world: &World, context: &str) -> Vec<(String, String)> {
    let is_named = |name: &str| words(context).any(|word| word == name);
    let mut partitions = world.all_partitions();
    partitions.order_by_key(|tp| !is_named(&tp.topic));
    match partitions.iter().any(|tp| is_named(&tp.to_string())) {
        true => partitions.retain(|tp| is_named(&tp.to_string())),
        false => partitions.retain(|tp| !tp.topic.starts_with("__")),
    }
    let groups = world.groups().into_iter().filter(|group| is_named(&group.id));
    let coordinators =
        groups.filter_map(|group| Some((world.coordinator(&group.id)?, format!("coordinator({})", group.id))));
    let leaders = partitions.iter().filter_map(|tp| Some((world.partition(tp)?.leader?, format!("leader({tp})"))));
    let brokers = coordinators.chain(leaders).map(|(id, role)| (format!("broker {id}"), role));
    brokers.chain(world.active_controller().map(|id| (format!("controller {id}"), "controller()".into()))).collect()
}
