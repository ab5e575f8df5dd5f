//! Tests the engine with random clusters, workloads, and faults, all derived from one seed.
//!
//! The seed picks a cluster with its topics and clients (`random_setup`), then injects faults one at a time (`walk`). Each
//! fault must fit the current state: a running broker is never started, for example. Finally, all faults end and the
//! cluster must recover (`healing`): every partition has a leader and a full ISR, every record is acknowledged or
//! failed, every consumer is caught up, and all replicas match. The guarantees must hold throughout. Records may only
//! be lost where a setting allows it, and the loss count must match what a consumer finds missing at the end.
//!
//! Every action is recorded in a script, so a run can be replayed like any other.
//!
//! Two related features also live here: a [`Search`] tests a user's own setup, and an [`IncidentCase`] is an incident to
//! diagnose.

mod exemptions;
pub mod experiment;
mod healing;
mod incident;
mod random_setup;
mod recovery_checks;
mod recovery_time;
mod search;
mod shares;
mod walk;

pub use exemptions::Exemption;
pub use incident::{Clue, IncidentCase, IncidentCause, Verdict, check_durability};
pub use search::{Counterexample, FaultKind, Options, Outcome, Progress, Search, SearchGoal, suggested_goals};

use crate::base::{HostId, Rng, SimDuration, SimTime, SortedSet};
use crate::script::{EventDetails, Line, Runner, Script, Statement};
use crate::sim::{History, TraceEvent, World};
use exemptions::{SkippedMarkers, TopicChanges};
use walk::Walk;

/// Seeds that end in this digit get a ZooKeeper cluster.
const ZOOKEEPER_SEED_DIGIT: u64 = 6;

/// Seeds that end in these digits get share groups.
const SHARE_GROUP_SEED_DIGITS: [u64; 2] = [0, 7];

/// Seeds that end in this digit also get faults for single requests, and bandwidth limits. Adding a kind of step to every
/// walk would change the runs of the seeds in regression tests.
const REQUEST_FAULT_SEED_DIGIT: u64 = 3;

/// The result of exploring one seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Empty if the run passed.
    pub problems: Vec<String>,
    /// The number of acknowledged records lost in ways that the settings allow.
    pub lost: u64,
    /// The simulated time at the end of the run.
    pub time: SimTime,
    /// The number of messages delivered.
    pub messages: u64,
    pub trace_hash: u64,
}

/// A run being generated, along with the script of everything done so far.
pub(crate) struct Explorer<'a> {
    runner: Runner,
    script: &'a mut String,
    /// The clients' requests and results, used as an independent check on the loss count.
    history: History,
    topic_changes: TopicChanges,
    skipped_markers: SkippedMarkers,
    late_share_deletions: shares::LateDeletions,
    /// Whether the walk has limited the bandwidth. `heal` doesn't remove that limit.
    has_limited_bandwidth: bool,
    /// The exemptions that this run has needed.
    exemptions: SortedSet<Exemption>,
}

/// Explores one seed. Each action is appended to `script` right away, so the script survives an engine panic.
pub fn explore(seed: u64, script: &mut String) -> Finding {
    explore_with_exemptions(seed, script).0
}

/// Like [`explore`], but also returns the exemptions that the run needed.
pub fn explore_with_exemptions(seed: u64, script: &mut String) -> (Finding, SortedSet<Exemption>) {
    let mut rng = Rng::stream(seed, "explore");
    *script = random_setup::random_setup(&mut rng, seed % 10 == ZOOKEEPER_SEED_DIGIT);
    if SHARE_GROUP_SEED_DIGITS.contains(&(seed % 10)) {
        shares::add_share_groups(&mut rng, script);
    }
    let setup = Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"));
    let mut runner = setup.into_runner(seed);
    runner.finish();
    let mut explorer = Explorer::new(runner, script);
    let started_at = explorer.world().now();
    let walk = Walk::new(&mut rng, &mut explorer, seed % 10 == REQUEST_FAULT_SEED_DIGIT);
    walk.run();
    let mut problems = healing::heal(&mut explorer);
    if problems.is_empty() {
        problems = explorer.miscounted_losses();
    }
    let exemptions = explorer.exemptions.clone();
    (explorer.finish(started_at, problems), exemptions)
}

impl<'a> Explorer<'a> {
    fn new(runner: Runner, script: &'a mut String) -> Self {
        Self {
            runner,
            script,
            history: History::default(),
            topic_changes: TopicChanges::default(),
            skipped_markers: SkippedMarkers::default(),
            late_share_deletions: shares::LateDeletions::default(),
            has_limited_bandwidth: false,
            exemptions: SortedSet::new(),
        }
    }

    fn world(&self) -> &World {
        self.runner.world()
    }

    /// Returns the trace events since the last call.
    fn take_trace(&mut self) -> Vec<TraceEvent> {
        let trace = self.runner.world_mut().take_trace();
        for event in trace.iter() {
            EventDetails::of(event, self.runner.world()).add_to_history(event, &mut self.history);
            self.topic_changes.on_event(event);
            self.skipped_markers.on_event(event, &self.topic_changes);
            self.late_share_deletions.on_event(event);
        }
        trace
    }

    /// Reports the topics where `lost()` differs from what a consumer finds missing, using the logic of `terrarium
    /// check`.
    fn miscounted_losses(&mut self) -> Vec<String> {
        self.take_trace();
        let world = self.runner.world();
        let mut problems = Vec::new();
        // A consumer recognizes a record by its value, so it can't count losses where values repeat.
        for topic in world.topics().iter().filter(|it| !it.name.starts_with("__") && &*it.name != shares::JOBS_TOPIC) {
            let (name, counted) = (&topic.name, world.guarantee_state().lost_in(&topic.name).unwrap_or(0));
            match self.history.missing(world, name, topic.partitions) {
                Some(missing) if !missing.contains(&counted) => {
                    problems.push(format!("lost({name}) is {counted}, but a consumer finds {missing:?} missing"));
                }
                _ => {}
            }
        }
        problems
    }

    fn advance_by(&mut self, span: SimDuration) {
        let until = self.world().now() + span;
        self.runner.advance_to(until);
    }

    /// Runs a command and appends it to the script. Returns `false` if this build can't parse it.
    fn run_command(&mut self, line: &str) -> bool {
        let Ok(parsed) = Line::parse(line) else { return false };
        let is_tool = matches!(parsed.kind, Statement::Tool(_));
        // Process the events due at this instant first, as a replay does before it runs an `at` line.
        self.advance_by(SimDuration::ZERO);
        let now = self.world().now().since(SimTime::ZERO);
        let result = self.runner.run_typed(&parsed);
        if let (Err(error), false) = (result, is_tool) {
            panic!("{line} at {now}: {error}\n{}", self.script);
        }
        *self.script += &format!("at {now} {line}\n");
        true
    }

    /// Writes a plan that moves one partition to `replicas`, and returns the command that applies `action` to it.
    fn plan_reassignment(&mut self, topic: &str, partition: i32, replicas: &[i32], action: &str) -> String {
        let plan =
            format!(r#"{{"partitions":[{{"topic":"{topic}","partition":{partition},"replicas":{replicas:?}}}]}}"#);
        self.run_command(&format!("echo '{plan}' > plan.json"));
        format!("kafka-reassign-partitions.sh {action} --reassignment-json-file plan.json")
    }

    fn finish(self, started_at: SimTime, problems: Vec<String>) -> Finding {
        let span = self.world().now().since(started_at);
        *self.script += &format!("run {span}\nstatus\n");
        let world = self.world();
        Finding {
            problems,
            lost: world.lost(),
            time: world.now(),
            messages: world.message_count(),
            trace_hash: world.trace_hash(),
        }
    }
}

/// Returns whether disk faults apply to a node.
fn has_disk(node: &str) -> bool {
    !node.starts_with("zookeeper ")
}

/// Returns the hosts of all ZooKeeper servers, controllers, and brokers.
fn node_hosts(world: &World) -> impl Iterator<Item = HostId> {
    world.zookeeper_servers().map(|(host, _)| host).chain(world.servers().map(|(host, _)| host))
}

/// Returns the hosts of all running clients.
fn client_hosts(world: &World) -> SortedSet<HostId> {
    world.producers().map(|(host, _)| host).chain(world.consumers().map(|(host, _)| host)).collect()
}

fn pick_random<'a, T: ?Sized>(rng: &mut Rng, choices: &[&'a T]) -> &'a T {
    choices[rng.below(choices.len() as u64) as usize]
}

/// Returns `true` with a probability of `percent`%.
fn chance(rng: &mut Rng, percent: u64) -> bool {
    rng.below(100) < percent
}
