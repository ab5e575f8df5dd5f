//! Lists the faults a cluster can have, and builds random schedules from them.

use super::plan::{SECOND, TimedCommand};
pub use crate::base::reports::FaultKind;
use crate::base::{Rng, SimDuration, SimTime, Sort};
use crate::explore::{chance, client_hosts};
use crate::script::{Expression, Query};
use crate::sim::{World, client_of};

/// A fault, with the script lines that start and end it.
#[derive(Clone, Debug)]
pub(super) struct Fault {
    pub(super) kind: FaultKind,
    target: String,
    /// `true` if it affects a broker, rather than a client or a link to one.
    affects_broker: bool,
    start_lines: Vec<String>,
    end_lines: Vec<String>,
}

/// The maximum number of brokers, and of clients, that get faults.
pub(super) const MAX_TARGETS: usize = 6;

/// Returns every possible fault of the given kinds, mildest first. Brokers hosting the partitions named in the
/// expression `wanted` take priority.
pub(super) fn possible_faults(world: &World, kinds: &[FaultKind], wanted: &str) -> Vec<Fault> {
    let name = |host| world.host_name(host).to_owned();
    let mut all_partitions = world.all_partitions();
    all_partitions.order_by_key(|tp| {
        (!wanted.contains(&tp.to_string()), !wanted.contains(&*tp.topic), tp.topic.starts_with("__"))
    });
    let replica_brokers: Vec<i32> =
        all_partitions.iter().filter_map(|tp| world.partition(tp)).flat_map(|p| p.replicas).collect();
    let mut brokers: Vec<_> = world.brokers().map(|(host, server)| (server.id(), name(host))).collect();
    brokers.order_by_key(|(id, _)| replica_brokers.iter().position(|replica| replica == id).unwrap_or(usize::MAX));
    let brokers: Vec<String> = brokers.into_iter().map(|(_, name)| name).take(MAX_TARGETS).collect();
    let controllers: Vec<String> = world.controllers().iter().map(|controller| name(controller.host)).collect();
    let mut nodes = brokers.clone();
    nodes.extend(controllers.iter().filter(|controller| !brokers.contains(controller)).cloned());
    let mut clients: Vec<String> = client_hosts(world).iter().map(|host| name(*host)).collect();
    clients.retain(|client| client_of(client).is_some());
    clients.truncate(MAX_TARGETS);

    let mut faults = Vec::new();
    for node in &nodes {
        for kind in [FaultKind::Stop, FaultKind::Crash, FaultKind::PowerLoss] {
            faults.push(host_fault(world, kind, kind.name(), "start", node));
        }
        faults.push(host_fault(world, FaultKind::Pause, "pause", "resume", node));
    }
    for client in &clients {
        faults.push(host_fault(world, FaultKind::Client, "crash", "restart", client));
        faults.push(host_fault(world, FaultKind::Client, "pause", "resume", client));
    }
    for (index, broker) in brokers.iter().enumerate() {
        for other in brokers[index + 1..].chunks(1).chain(clients.chunks(1)) {
            faults.extend([FaultKind::Slow, FaultKind::Cut].map(|kind| link_fault(world, kind, broker, other)));
        }
        // A controller's disk can't be replaced.
        let repair_verb = if controllers.contains(broker) { "repair disk" } else { "replace disk" };
        let mut disk = host_fault(world, FaultKind::Disk, "fail disk", repair_verb, broker);
        disk.end_lines.push(format!("start {broker}"));
        faults.push(disk);
        for others in [&brokers, &controllers, &nodes] {
            let fault = link_fault(world, FaultKind::Cut, broker, others);
            if !fault.start_lines.is_empty() && faults.iter().all(|known| known.start_lines != fault.start_lines) {
                faults.push(fault);
            }
        }
    }
    faults.retain(|fault| kinds.contains(&fault.kind));
    faults.order_by_key(|fault| (fault.kind, fault.start_lines.len()));
    faults
}

fn is_broker(world: &World, name: &str) -> bool {
    world.brokers().any(|(host, _)| world.host_name(host) == name)
}

fn host_fault(world: &World, kind: FaultKind, start_verb: &str, end_verb: &str, host: &str) -> Fault {
    let (start_lines, end_lines) = (vec![format!("{start_verb} {host}")], vec![format!("{end_verb} {host}")]);
    Fault { kind, target: host.to_owned(), affects_broker: is_broker(world, host), start_lines, end_lines }
}

fn link_fault(world: &World, kind: FaultKind, broker: &str, others: &[String]) -> Fault {
    let others = others.iter().filter(|other| *other != broker);
    let start_lines = others.clone().map(|other| match kind {
        FaultKind::Slow => format!("slow link {broker} {other} --latency 2s"),
        _ => format!("cut {broker} {other}"),
    });
    Fault {
        kind,
        target: format!("links of {broker}"),
        affects_broker: others.clone().any(|other| is_broker(world, other)),
        start_lines: start_lines.collect(),
        end_lines: others.map(|other| format!("heal {broker} {other}")).collect(),
    }
}

impl Fault {
    /// Returns the durations worth trying, in seconds. Long faults are expensive to simulate, so each duration targets
    /// a Kafka timeout: 15 exceeds the broker session timeout, 50 exceeds the allowed follower lag and the consumer
    /// session timeout, and 150 exceeds `delivery.timeout.ms`.
    pub(super) fn durations(&self, never: &Expression) -> &'static [u64] {
        let queries = never.queries();
        let counts_records = |query: &&Query| {
            query.is_loss() || matches!(query, Query::Duplicates(_) | Query::Unprocessed(_) | Query::Skipped(_))
        };
        if !queries.iter().all(counts_records) {
            return &[15, 2, 50, 150];
        }
        // A dead broker leaves the ISR when its session expires. One that is running but can't fetch takes longer.
        let is_slow_to_detect = self.kind == FaultKind::Cut && self.affects_broker;
        if is_slow_to_detect || never.refers_to_guarantees() || !queries.into_iter().all(Query::is_loss) {
            &[15, 2, 50]
        } else {
            &[15, 2]
        }
    }

    /// Returns the lines that start the fault at `at` and end it `seconds` later.
    pub(super) fn lines(&self, at: SimTime, seconds: u64) -> Vec<TimedCommand> {
        let end = at + SimDuration::from_secs(seconds);
        let timed_lines =
            self.start_lines.iter().map(|line| (at, line)).chain(self.end_lines.iter().map(|line| (end, line)));
        timed_lines.map(|(at, line)| TimedCommand { at, line: line.clone(), is_added: true }).collect()
    }
}

/// Schedules `count` faults starting at `at`, none more severe than `most_severe`. They overlap, because Kafka is
/// designed to survive one fault at a time.
pub(super) fn random_schedule(
    rng: &mut Rng,
    faults: &[Fault],
    (count, most_severe): (u32, FaultKind),
    mut at: SimTime,
    never: &Expression,
) -> Vec<TimedCommand> {
    // Model correlated failures too, such as a rack losing power or a bad release.
    let is_correlated = chance(rng, 25);
    let prefers_brokers = chance(rng, 70);
    let (mut lines, mut targets) = (Vec::new(), Vec::new());
    let most_severe_index = rng.below(u64::from(count));
    for index in 0..u64::from(count) {
        let mut candidates: Vec<&Fault> = faults.iter().filter(|fault| fault.kind <= most_severe).collect();
        prefer(&mut candidates, |fault| fault.kind == most_severe || !(is_correlated || index == most_severe_index));
        prefer(&mut candidates, |fault| fault.affects_broker || !prefers_brokers);
        prefer(&mut candidates, |fault| !targets.contains(&&fault.target));
        let Some(fault) = candidates.get(rng.below(candidates.len() as u64) as usize).copied() else { break };
        targets.push(&fault.target);
        let durations = fault.durations(never);
        let seconds = durations[rng.below(durations.len() as u64) as usize];
        lines.extend(fault.lines(at, seconds));
        let gaps = [0, 1, seconds / 2, seconds - 1, seconds - 1, seconds];
        at.0 += if is_correlated && chance(rng, 60) { 0 } else { gaps[rng.below(gaps.len() as u64) as usize] * SECOND };
    }
    lines.order_by_key(|line| line.at);
    lines
}

/// Keeps only the faults that match, unless none do.
fn prefer(faults: &mut Vec<&Fault>, is_wanted: impl Fn(&Fault) -> bool) {
    if faults.iter().any(|fault| is_wanted(fault)) {
        faults.retain(|fault| is_wanted(fault));
    }
}
