//! The faults that a cluster can have, and schedules made of them.

use super::goal::is_loss;
use super::plan::{SECOND, Timed};
pub use crate::base::reports::FaultKind;
use crate::base::{Rng, SimDuration, SimTime, Sort};
use crate::explore::{chance, client_hosts};
use crate::script::{Expression, Query, partitions};
use crate::sim::World;

/// One fault: the lines that begin it, and those that end it.
#[derive(Clone, Debug)]
pub(super) struct Fault {
    pub(super) kind: FaultKind,
    victim: String,
    /// It hits a broker, and no link to a client.
    is_of_broker: bool,
    begin: Vec<String>,
    end: Vec<String>,
}

/// In a larger cluster only so many brokers, and so many clients, get faults.
pub(super) const MAX_VICTIMS: usize = 6;

/// Every fault of these kinds, the mildest first. `wanted` is the expression: what it names goes first.
pub(super) fn possible(world: &World, kinds: &[FaultKind], wanted: &str) -> Vec<Fault> {
    let name = |host| world.host_name(host).to_owned();
    let mut all_partitions = partitions(world);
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
        // A controller's disk cannot be replaced.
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
    /// For how many seconds it is worth trying. Time goes into long faults, so each span is there to pass one of Kafka's
    /// timeouts: 15 a broker's session, 50 a follower's allowed lag and a consumer's session, 150 `delivery.timeout.ms`.
    pub(super) fn spans(&self, never: &Expression) -> &'static [u64] {
        let queries = never.queries();
        let counts_records = |query: &&Query| {
            is_loss(query) || matches!(query, Query::Duplicates(_) | Query::Unprocessed(_) | Query::Skipped(_))
        };
        if !queries.iter().all(counts_records) {
            return &[15, 2, 50, 150];
        }
        // A broker that is down leaves the ISR with its session; one that runs and cannot fetch takes longer.
        let is_slow_to_show = self.kind == FaultKind::Cut && self.is_of_broker;
        if is_slow_to_show || never.asks_laws() || !queries.into_iter().all(is_loss) { &[15, 2, 50] } else { &[15, 2] }
    }

    /// Its lines, if it begins then and lasts so many seconds.
    pub(super) fn lines(&self, at: SimTime, seconds: u64) -> Vec<Timed> {
        let end = at + SimDuration::from_secs(seconds);
        let all = self.begin.iter().map(|line| (at, line)).chain(self.end.iter().map(|line| (end, line)));
        all.map(|(at, line)| Timed { at, line: line.clone(), is_added: true }).collect()
    }
}

/// So many faults from `at` on, none worse than `worst`. They overlap, since Kafka is built to survive one at a time.
pub(super) fn schedule(
    rng: &mut Rng,
    all: &[Fault],
    (count, worst): (u32, FaultKind),
    mut at: SimTime,
    never: &Expression,
) -> Vec<Timed> {
    // The same fault on several nodes at once has one cause in real life: a rack's power, a bad release.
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

/// Keeps those that are wanted, if there are any.
fn prefer(faults: &mut Vec<&Fault>, is_wanted: impl Fn(&Fault) -> bool) {
    if faults.iter().any(|fault| is_wanted(fault)) {
        faults.retain(|fault| is_wanted(fault));
    }
}
