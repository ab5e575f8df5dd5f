//! Minimizes a failing run: fewer lines, milder faults, and earlier, rounder times.
//!
//! Every candidate runs from scratch, from its script text, so the result is sure to replay. Configuration lines must
//! stay. For example, without its `--create`, a topic would be auto-created with one replica and lose records for an
//! unrelated reason.

use super::faults::FaultKind;
use super::given::configures;
use super::plan::{Plan, SECOND, skip_to};
use super::tries::FailingRun;
use super::{Counterexample, goal};
use crate::base::{SimDuration, SimTime, Sort, SortedSet};
use crate::script::{Expression, Line, Query, Runner, Statement};
use crate::sim::{Command, World};

/// The number of candidates to try before settling for the best so far.
const MAX_TRIES: usize = 600;
/// The units that times are rounded to, largest first.
const ROUND: [u64; 5] = [5 * SECOND, SECOND, 100_000, 10_000, 1_000];
/// The ways a node can go down, mildest first.
const DOWN: [FaultKind; 3] = [FaultKind::Stop, FaultKind::Crash, FaultKind::PowerLoss];

#[derive(Clone, Debug)]
pub(super) struct Shrinker {
    best: Plan,
    /// The best plan's runner at the moment of failure.
    broken: Runner,
    kinds: Vec<FaultKind>,
    needs_faults: bool,
    tried: SortedSet<Plan>,
    /// The variations of the best plan still to try, as a stack.
    candidates: Vec<Plan>,
}

impl Shrinker {
    pub(super) fn new((best, broken): FailingRun, kinds: Vec<FaultKind>, never: &Expression) -> Self {
        let needs_faults = best.timed.iter().any(|one| one.is_added);
        let mut shrinker = Self { best, broken, kinds, needs_faults, tried: SortedSet::new(), candidates: Vec::new() };
        shrinker.begin_again(never);
        shrinker
    }

    pub(super) fn lines(&self) -> usize {
        self.best.lines()
    }

    /// Tries one candidate. Returns `false` if there are none left.
    pub(super) fn step(&mut self, never: &Expression) -> bool {
        let Some(plan) = self.candidates.pop().filter(|_| self.tried.len() < MAX_TRIES) else { return false };
        if self.tried.insert(plan.clone())
            && let Some(broken) = self.run(&plan, never)
            && self.is_same_failure(&plan, broken.world(), never)
        {
            (self.best, self.broken) = (plan, broken);
            self.begin_again(never);
        }
        true
    }

    fn run(&self, plan: &Plan, never: &Expression) -> Option<Runner> {
        let last = self.broken.world().now().max(plan.last());
        let mut runner = plan.start().ok()?;
        (goal::breaks_after(&mut runner, never, last) && runner.summary().failed <= self.broken.summary().failed)
            .then_some(runner)
    }

    /// Returns whether the plan still fails because of its faults, and not because part of the setup is missing.
    fn is_same_failure(&self, plan: &Plan, world: &World, never: &Expression) -> bool {
        let missing = |world: &World| never.evaluate(world).missing.len();
        let given = |plan: &Plan| Plan {
            timed: plan.timed.iter().filter(|one| !one.is_added).cloned().collect(),
            ..plan.clone()
        };
        missing(world) <= missing(self.broken.world())
            && (!self.needs_faults || given(plan) == given(&self.best) || self.run(&given(plan), never).is_none())
    }

    fn begin_again(&mut self, never: &Expression) {
        let now = self.broken.world().now();
        self.best.timed.retain(|one| one.at <= now);
        let best = &self.best;
        let mut all = [shorter(best, never), milder(best, &self.kinds), earlier(best)].concat();
        all.retain(|plan| plan.timed.is_sorted_by_key(|one| one.at) && cost(plan) < cost(best));
        all.retain(|plan| !self.tried.contains(plan));
        all.reverse();
        self.candidates = all;
    }

    /// Returns the best script so far, with nodes named by their roles.
    pub(super) fn found(&self, never: &Expression) -> Counterexample {
        let (at, why) = (self.broken.world().now(), goal::explained(never, self.broken.world()));
        let named = with_roles(&self.best, &format!("{} {why}", never.text));
        let named = named.filter(|plan| self.run(plan, never).is_some_and(|runner| runner.world().now() == at));
        let plan = named.as_ref().unwrap_or(&self.best);
        let first_fault = plan.timed.iter().find(|one| is_fault(&one.line)).map(|one| one.at);
        let how = match (self.needs_faults, first_fault) {
            (true, _) => "",
            (false, Some(_)) => "Your own commands break it, with no faults added. ",
            (false, None) => "This setup is broken without faults. ",
        };
        Counterexample {
            script: plan.script(never, at),
            seed: plan.seed,
            lines: plan.lines() as u32,
            first_fault,
            at,
            needs_faults: self.needs_faults,
            sentence: format!("{how}At {at}, {why}."),
        }
    }
}

fn is_fault(line: &str) -> bool {
    Line::parse(line).is_ok_and(|line| matches!(line.kind, Statement::Fault(_)))
}

/// Returns the measures that shrinking minimizes, most important first.
fn cost(plan: &Plan) -> (usize, usize, usize, u64) {
    let harm = plan.timed.iter().filter_map(|one| DOWN.iter().position(|kind| one.line.starts_with(kind.name())));
    let odd = plan.timed.iter().map(|one| ROUND.iter().filter(|unit| !one.at.0.is_multiple_of(**unit)).count());
    (plan.lines(), harm.sum(), odd.sum(), plan.timed.iter().map(|one| one.at.0).sum())
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
}

/// Returns whether a line can be removed without changing what is being tested.
fn may_go(line: &str, plan: &Plan, never: &Expression) -> bool {
    let is_asked = |name: &str| words(&never.text).any(|word| word == name);
    match Line::parse(line).map(|line| line.kind) {
        Ok(Statement::Change(Command::Consumer { name, config, .. })) => {
            let asks_readers = never.queries().iter().any(|query| matches!(query, Query::Unread(_)));
            !asks_readers && !is_asked(&name) && !config.group_id.as_deref().is_some_and(is_asked)
        }
        Ok(Statement::Allow(_)) => !never.asks_laws(),
        // A topic can go if nothing else refers to it.
        Ok(Statement::Tool(tool)) if tool.args.iter().any(|word| word == "--create") => {
            let topic = tool.args.iter().skip_while(|word| *word != "--topic").nth(1);
            let all = plan.set_up.iter().chain(plan.timed.iter().map(|one| &one.line)).chain([&never.text]);
            let mut others = all.filter(|other| *other != line).flat_map(|other| words(other));
            let names = |word: &str, topic: &str| word == topic || word.rsplit_once('-').is_some_and(|w| w.0 == topic);
            topic.is_some_and(|topic| !topic.starts_with("__") && !others.any(|word| names(word, topic)))
        }
        _ => !configures(line),
    }
}

/// Returns candidates with lines removed, largest removals first.
fn shorter(plan: &Plan, never: &Expression) -> Vec<Plan> {
    let lines = plan.set_up.iter().chain(plan.timed.iter().map(|one| &one.line));
    let loose: Vec<usize> = lines.enumerate().filter(|(_, line)| may_go(line, plan, never)).map(|(n, _)| n).collect();
    let without = |gone: &[usize]| {
        let (mut plan, mut places) = (plan.clone(), 0..);
        let mut stays = || places.next().is_some_and(|place| !gone.contains(&place));
        plan.set_up.retain(|_| stays());
        plan.timed.retain(|_| stays());
        plan
    };
    let sizes = std::iter::successors(Some(loose.len() / 2), |size| Some(size / 2)).take_while(|size| *size > 2);
    let mut all: Vec<Plan> =
        sizes.chain([1]).flat_map(|size| loose.rchunks(size)).take(MAX_TRIES).map(without).collect();
    // Remove a fault together with the line that ends it, which is the next line with the same last word.
    let first = plan.set_up.len();
    let last_word = |place: usize| plan.timed[place - first].line.rsplit(' ').next();
    for begin in loose.iter().copied().filter(|place| *place >= first) {
        let end = loose.iter().find(|end| **end > begin && last_word(**end) == last_word(begin));
        all.extend(end.map(|end| without(&[begin, *end])));
    }
    for (verb, for_all) in [("start ", "start all"), ("heal ", "heal")] {
        for kept in plan.timed.iter().filter(|one| one.line.starts_with(verb)) {
            let mut merged = plan.clone();
            merged.timed.retain(|one| one == kept || !one.line.starts_with(verb));
            merged.timed.iter_mut().filter(|one| *one == kept).for_each(|one| one.line = for_all.into());
            all.push(merged);
        }
    }
    all
}

/// Returns candidates with one added fault replaced by a milder one.
fn milder(plan: &Plan, kinds: &[FaultKind]) -> Vec<Plan> {
    let mut all = Vec::new();
    for (index, one) in plan.timed.iter().enumerate().filter(|(_, one)| one.is_added) {
        let Some(node) = DOWN.iter().find_map(|kind| one.line.strip_prefix(kind.name())) else { continue };
        for kind in DOWN.iter().filter(|kind| kinds.contains(kind)) {
            let mut plan = plan.clone();
            plan.timed[index].line = format!("{}{node}", kind.name());
            all.push(plan);
        }
    }
    all
}

/// Returns candidates with one command moved to an earlier or rounder time, either alone or with all later commands.
fn earlier(plan: &Plan) -> Vec<Plan> {
    let mut all = Vec::new();
    for (index, one) in plan.timed.iter().enumerate() {
        if all.len() > MAX_TRIES {
            break;
        }
        // A config change takes a moment to reach the brokers.
        let behind =
            |before: &super::plan::TimedCommand| before.at.0 + if configures(&before.line) { SECOND } else { 0 };
        let least = plan.timed[..index].last().map_or(0, behind);
        let from = if index == 0 { 10 * SECOND } else { least.next_multiple_of(SECOND) };
        let soon = [0, 5, 10, 15, 30, 45, 1, 2].map(|gap| from + gap * SECOND);
        let round = ROUND.iter().flat_map(|unit| [one.at.0 / unit * unit, one.at.0.next_multiple_of(*unit)]);
        for at in soon.into_iter().chain(round).filter(|at| *at >= least.max(1)) {
            for end in [plan.timed.len(), index + 1] {
                let mut moved = plan.clone();
                moved.timed[index..end].iter_mut().for_each(|later| later.at = SimTime(at) + later.at.since(one.at));
                all.push(moved);
            }
        }
    }
    all
}

/// Returns the plan with roles such as `leader(orders-0)` in place of `broker 2`. `about` names the relevant partitions
/// and groups.
fn with_roles(plan: &Plan, about: &str) -> Option<Plan> {
    let mut runner = plan.start().ok()?;
    let mut named = plan.clone();
    for one in named.timed.iter_mut().filter(|one| is_fault(&one.line) && !one.line.contains(['(', '#'])) {
        if ["start", "resume", "heal", "repair", "replace"].iter().any(|end| one.line.starts_with(end)) {
            continue;
        }
        skip_to(&mut runner, one.at - SimDuration(1));
        runner.world_mut().take_trace();
        let line = format!("{} ", one.line);
        if let Some((node, role)) =
            roles(runner.world(), about).iter().find(|(node, _)| line.contains(&format!(" {node} ")))
        {
            one.line = format!("{} # {node}", line.replace(&format!(" {node} "), &format!(" {role} ")));
        }
    }
    Some(named)
}

/// Returns nodes paired with the expressions that currently select them, most informative first.
fn roles(world: &World, about: &str) -> Vec<(String, String)> {
    let is_named = |name: &str| words(about).any(|word| word == name);
    let mut all = world.all_partitions();
    all.order_by_key(|tp| !is_named(&tp.topic));
    match all.iter().any(|tp| is_named(&tp.to_string())) {
        true => all.retain(|tp| is_named(&tp.to_string())),
        false => all.retain(|tp| !tp.topic.starts_with("__")),
    }
    let groups = world.groups().into_iter().filter(|group| is_named(&group.id));
    let coordinators = groups.filter_map(|it| Some((world.coordinator(&it.id)?, format!("coordinator({})", it.id))));
    let leaders = all.iter().filter_map(|tp| Some((world.partition(tp)?.leader?, format!("leader({tp})"))));
    let brokers = coordinators.chain(leaders).map(|(id, role)| (format!("broker {id}"), role));
    brokers.chain(world.active_controller().map(|id| (format!("controller {id}"), "controller()".into()))).collect()
}
