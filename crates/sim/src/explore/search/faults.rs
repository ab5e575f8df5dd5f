//! Lists the faults a cluster can have, and builds random schedules from them.

use super::goal::is_loss;
use super::plan::{SECOND, TimedCommand};
pub use crate::base::reports::FaultKind;
use crate::base::{Rng, SimDuration, SimTime, Sort};
use crate::explore::{chance, client_hosts};
use crate::script::{Expression, Query};
use crate::sim::World;

/// A fault, with the script lines that start and end it.
#[derive(Clone, Debug)]
pub(super) struct Fault {
    pub(super) kind: FaultKind,
    victim: String,
    /// `true` if it affects a broker, rather than a client or a link to one.
    is_of_broker: bool,
    begin: Vec<String>,
    end: Vec<String>,
}

/// The maximum number of brokers, and of clients, that get faults.
pub(super) const MAX_VICTIMS: usize = 6;

/// Returns every possible fault of the given kinds, mildest first. Brokers hosting the partitions named in the
/// expression `wanted` take priority.
pub(super) fn possible(world: &World, kinds: &[FaultKind], wanted: &str) -> Vec<Fault> {
    let name = |host| world.host_name(host).to_owned();
    let mut all_partitions = world.all_partitions();
    all_partitions.order_by_key(|tp| {
        (!wanted.contains(&tp.to_string()), !wanted.contains(&*tp.topic), tp.topic.starts_with("__"))
    });
    let holders: Vec<i32> =
        all_partitions.iter().filter_map(|tp| world.partition(tp)).flat_map(|p| p.replicas).collect();
    let mut brokers: Vec<_> = world.brokers().map(|(host, server)| (server.id(), name(host))).collect();
    brokers.order_by_key(|(id, _)| holders.iter().position(|holder| holder == id).unwrap_or(usize::MAX));
    let brokers: Vec<String> = brokers.into_iter().map(|(_, name)| name).take(MAX_VICTIMS).collect();
    let controllers: Vec<String> = world.controllers().iter().map(|controller| name(controller.host)).collect();
    let mut nodes = brokers.clone();
    nodes.extend(controllers.iter().filter(|controller| !brokers.contains(controller)).cloned());
    let mut clients: Vec<String> = client_hosts(world).iter().map(|host| name(*host)).collect();
    clients.retain(|client| ["producer ", "consumer ", "copier "].iter().any(|kind| client.starts_with(kind)));
    clients.truncate(MAX_VICTIMS);

    let mut all = Vec::new();
    for node in &nodes {
        all.extend(
            [FaultKind::Stop, FaultKind::Crash, FaultKind::PowerLoss].map(|k| of_host(k, k.name(), "start", node)),
        );
        all.push(of_host(FaultKind::Pause, "pause", "resume", node));
    }
    for client in &clients {
        all.push(of_host(FaultKind::Client, "crash", "restart", client));
        all.push(of_host(FaultKind::Client, "pause", "resume", client));
    }
    for (index, broker) in brokers.iter().enumerate() {
        for other in brokers[index + 1..].chunks(1).chain(clients.chunks(1)) {
            all.extend([FaultKind::Slow, FaultKind::Cut].map(|kind| of_links(kind, broker, other)));
        }
        // A controller's disk can't be replaced.
        let mend = if controllers.contains(broker) { "repair disk" } else { "replace disk" };
        let mut disk = of_host(FaultKind::Disk, "fail disk", mend, broker);
        disk.end.push(format!("start {broker}"));
        all.push(disk);
        for others in [&brokers, &controllers, &nodes] {
            let fault = of_links(FaultKind::Cut, broker, others);
            if !fault.begin.is_empty() && all.iter().all(|known| known.begin != fault.begin) {
                all.push(fault);
            }
        }
    }
    all.retain(|fault| kinds.contains(&fault.kind));
    all.order_by_key(|fault| (fault.kind, fault.begin.len()));
    all
}

fn of_host(kind: FaultKind, begin: &str, end: &str, host: &str) -> Fault {
    let (begin, end) = (vec![format!("{begin} {host}")], vec![format!("{end} {host}")]);
    Fault { kind, victim: host.to_owned(), is_of_broker: host.starts_with("broker"), begin, end }
}

fn of_links(kind: FaultKind, broker: &str, others: &[String]) -> Fault {
    let others = others.iter().filter(|other| *other != broker);
    let begin = others.clone().map(|other| match kind {
        FaultKind::Slow => format!("slow link {broker} {other} --latency 2s"),
        _ => format!("cut {broker} {other}"),
    });
    Fault {
        kind,
        victim: format!("links of {broker}"),
        is_of_broker: others.clone().any(|other| other.starts_with("broker")),
        begin: begin.collect(),
        end: others.map(|other| format!("heal {broker} {other}")).collect(),
    }
}

impl Fault {
    /// Returns the durations worth trying, in seconds. Long faults are expensive to simulate, so each duration targets
    /// a Kafka timeout: 15 exceeds the broker session timeout, 50 exceeds the allowed follower lag and the consumer
    /// session timeout, and 150 exceeds `delivery.timeout.ms`.
    pub(super) fn spans(&self, never: &Expression) -> &'static [u64] {
        let queries = never.queries();
        let counts_records = |query: &&Query| {
            is_loss(query) || matches!(query, Query::Duplicates(_) | Query::Unprocessed(_) | Query::Skipped(_))
        };
        if !queries.iter().all(counts_records) {
            return &[15, 2, 50, 150];
        }
        // A dead broker leaves the ISR when its session expires. One that is running but can't fetch takes longer.
        let is_slow_to_show = self.kind == FaultKind::Cut && self.is_of_broker;
        if is_slow_to_show || never.asks_laws() || !queries.into_iter().all(is_loss) { &[15, 2, 50] } else { &[15, 2] }
    }

    /// Returns the lines that start the fault at `at` and end it `seconds` later.
    pub(super) fn lines(&self, at: SimTime, seconds: u64) -> Vec<TimedCommand> {
        let end = at + SimDuration::from_secs(seconds);
        let all = self.begin.iter().map(|line| (at, line)).chain(self.end.iter().map(|line| (end, line)));
        all.map(|(at, line)| TimedCommand { at, line: line.clone(), is_added: true }).collect()
    }
}

/// Schedules `count` faults starting at `at`, none more severe than `worst`. They overlap, because Kafka is designed to
/// survive one fault at a time.
pub(super) fn schedule(
    rng: &mut Rng,
    all: &[Fault],
    (count, worst): (u32, FaultKind),
    mut at: SimTime,
    never: &Expression,
) -> Vec<TimedCommand> {
    // Model correlated failures too, such as a rack losing power or a bad release.
    let are_alike = chance(rng, 25);
    let of_brokers = chance(rng, 70);
    let (mut lines, mut victims) = (Vec::new(), Vec::new());
    let place_of_worst = rng.below(u64::from(count));
    for place in 0..u64::from(count) {
        let mut fitting: Vec<&Fault> = all.iter().filter(|fault| fault.kind <= worst).collect();
        prefer(&mut fitting, |fault| fault.kind == worst || !(are_alike || place == place_of_worst));
        prefer(&mut fitting, |fault| fault.is_of_broker || !of_brokers);
        prefer(&mut fitting, |fault| !victims.contains(&&fault.victim));
        let Some(fault) = fitting.get(rng.below(fitting.len() as u64) as usize).copied() else { break };
        victims.push(&fault.victim);
        let spans = fault.spans(never);
        let seconds = spans[rng.below(spans.len() as u64) as usize];
        lines.extend(fault.lines(at, seconds));
        let gaps = [0, 1, seconds / 2, seconds - 1, seconds - 1, seconds];
        at.0 += if are_alike && chance(rng, 60) { 0 } else { gaps[rng.below(gaps.len() as u64) as usize] * SECOND };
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
