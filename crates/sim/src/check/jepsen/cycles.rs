//! Finds dependency cycles among operations (Elle's `elle.txn` and `elle.core`).
//!
//! One operation precedes another by write order (ww), because the second read what the first wrote (wr), by process
//! order, or by real time.

use super::version_order::VersionOrder;
use super::{Op, Outcome, is_committed, read_by_ok};
use crate::base::{SortedMap, SortedSet};
use std::collections::VecDeque;

/// A dependency cycle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cycle {
    /// G0 has only write dependencies, and G1c also has reads. A `-process` or `-realtime` suffix means that the cycle
    /// needs a process or real-time edge to close.
    pub name: &'static str,
    /// The operations, with the first repeated at the end.
    pub ops: Vec<usize>,
    /// The edge from each operation to the next: `ww x a->b`, `wr x a`, `process 3`, or `realtime`.
    pub edges: Vec<String>,
}

impl Cycle {
    /// Returns `true` if Kafka allows this cycle. Kafka doesn't isolate writes, so cycles with a ww edge are normal. A
    /// cycle of only read, process, and real-time edges is always a violation.
    pub fn is_allowed(&self) -> bool {
        self.edges.iter().any(|edge| edge.starts_with("ww "))
    }
}

type Edges = SortedMap<usize, SortedMap<usize, String>>;

/// The names of write-only cycles and of cycles with reads: plain, with process order, and with real time.
const WRITE_CYCLE_NAMES: [&str; 3] = ["G0", "G0-process", "G0-realtime"];
const READ_CYCLE_NAMES: [&str; 3] = ["G1c", "G1c-process", "G1c-realtime"];

/// Returns the shortest cycle of each kind through each operation, without duplicates. Operations that already form a
/// stricter kind of cycle aren't searched for weaker kinds.
pub(super) fn find_cycles(history: &[&Op], order: &VersionOrder) -> Vec<Cycle> {
    let (writes, reads) = data_edges(history, order);
    let orderings = [Edges::new(), process_edges(history), realtime_edges(history)];
    let mut found = find_cycles_of_kind(WRITE_CYCLE_NAMES, &[&writes], &orderings, &[]);
    found.extend(find_cycles_of_kind(READ_CYCLE_NAMES, &[&reads], &orderings, &[]));
    let both = find_cycles_of_kind(READ_CYCLE_NAMES, &[&reads, &writes], &orderings, &found);
    found.extend(both);
    found
}

/// Finds the cycles in `edges` alone, then with process order added, then with real time.
fn find_cycles_of_kind(
    names: [&'static str; 3],
    edges: &[&Edges],
    orderings: &[Edges; 3],
    stricter: &[Cycle],
) -> Vec<Cycle> {
    let mut in_cycles: SortedSet<usize> = stricter.iter().flat_map(|cycle| cycle.ops.iter().copied()).collect();
    let mut found = Vec::new();
    for (name, ordering) in names.into_iter().zip(orderings) {
        let graph = union(edges.iter().copied().chain([ordering]));
        for component in
            strongly_connected_components(&graph).iter().filter(|component| component.is_disjoint(&in_cycles))
        {
            found.extend(shortest_cycles(name, component, &graph));
        }
        in_cycles.extend(found.iter().flat_map(|cycle: &Cycle| cycle.ops.iter().copied()));
    }
    found
}

/// Merges edge sets. The first edge between two operations wins.
fn union<'a>(edge_sets: impl Iterator<Item = &'a Edges>) -> Edges {
    let mut union = Edges::new();
    for (from, to) in edge_sets.flatten() {
        let targets = union.entry(*from).or_default();
        for (to, edge) in to {
            targets.entry(*to).or_insert_with(|| edge.clone());
        }
    }
    union
}

fn add_edge(edges: &mut Edges, from: usize, to: usize, edge: String) {
    if from != to {
        edges.entry(from).or_default().entry(to).or_insert(edge);
    }
}

/// Returns the ww edges and the wr edges.
fn data_edges(history: &[&Op], order: &VersionOrder) -> (Edges, Edges) {
    let read = read_by_ok(history);
    let committed: Vec<&&Op> = history.iter().filter(|op| is_committed(op, &read)).collect();
    let writer: SortedMap<(&str, &str), usize> =
        committed.iter().flat_map(|op| op.sends().map(|sent| (sent, op.index))).collect();
    let (mut writes, mut reads) = (Edges::new(), Edges::new());
    for (key, before, after) in order.consecutive_pairs() {
        if let (Some(from), Some(to)) = (writer.get(&(key, before)), writer.get(&(key, after))) {
            add_edge(&mut writes, *from, *to, format!("ww {key} {before}->{after}"));
        }
    }
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok) {
        for (key, _, value) in op.reads() {
            if let Some(from) = writer.get(&(key, value)) {
                add_edge(&mut reads, *from, op.index, format!("wr {key} {value}"));
            }
        }
    }
    (writes, reads)
}

/// Links each ok operation to the next one in the same process.
fn process_edges(history: &[&Op]) -> Edges {
    let mut edges = Edges::new();
    let mut last: SortedMap<i64, usize> = SortedMap::new();
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok && op.assigned_keys().is_none()) {
        if let Some(previous) = last.insert(op.process, op.index) {
            add_edge(&mut edges, previous, op.index, format!("process {}", op.process));
        }
    }
    edges
}

/// Links each ok operation to those that started after it ended, omitting transitive edges. An indeterminate operation
/// can take effect at any later time, so nothing is known to follow it.
fn realtime_edges(history: &[&Op]) -> Edges {
    let work = history.iter().filter(|op| op.outcome != Outcome::Fail && op.assigned_keys().is_none());
    let mut moments: SortedMap<(usize, bool), &Op> = SortedMap::new();
    for op in work {
        moments.insert((op.index, true), op);
        if let Some(start) = op.began {
            moments.insert((start.index, false), op);
        }
    }
    let mut edges = Edges::new();
    let mut frontier: SortedSet<usize> = SortedSet::new();
    let mut predecessors: SortedMap<usize, Vec<usize>> = SortedMap::new();
    for ((_, is_end), op) in moments {
        if !is_end {
            for done in frontier.iter() {
                add_edge(&mut edges, *done, op.index, "realtime".into());
            }
            predecessors.insert(op.index, frontier.iter().copied().collect());
        } else if op.outcome == Outcome::Ok {
            let implied: SortedSet<usize> = predecessors.remove(&op.index).into_iter().flatten().collect();
            frontier.retain(|done| !implied.contains(done));
            frontier.insert(op.index);
        }
    }
    edges
}

/// Returns the strongly connected components that have at least two operations (Tarjan's algorithm).
fn strongly_connected_components(edges: &Edges) -> Vec<SortedSet<usize>> {
    let mut search = TarjanSearch::default();
    for start in edges.keys().rev() {
        search.visit(*start, edges);
    }
    search.components
}

#[derive(Default)]
struct TarjanSearch {
    index_and_low_link: SortedMap<usize, (usize, usize)>,
    stack: Vec<usize>,
    on_stack: SortedSet<usize>,
    components: Vec<SortedSet<usize>>,
}

impl TarjanSearch {
    fn visit(&mut self, start: usize, edges: &Edges) {
        let successors = |op: usize| edges.get(&op).into_iter().flat_map(SortedMap::keys).copied();
        if self.index_and_low_link.contains_key(&start) {
            return;
        }
        self.enter(start);
        let mut path = vec![(start, successors(start))];
        while let Some((current, rest)) = path.last_mut() {
            let current = *current;
            match rest.next() {
                Some(next) if !self.index_and_low_link.contains_key(&next) => {
                    self.enter(next);
                    path.push((next, successors(next)));
                }
                Some(next) if self.on_stack.contains(&next) => {
                    self.update_low_link(current, self.index_and_low_link[&next].0)
                }
                Some(_) => {}
                None => {
                    path.pop();
                    self.leave(current);
                    if let Some((parent, _)) = path.last() {
                        self.update_low_link(*parent, self.index_and_low_link[&current].1);
                    }
                }
            }
        }
    }

    fn enter(&mut self, op: usize) {
        self.index_and_low_link.insert(op, (self.index_and_low_link.len(), self.index_and_low_link.len()));
        self.stack.push(op);
        self.on_stack.insert(op);
    }

    fn update_low_link(&mut self, op: usize, to: usize) {
        let (_, low_link) = self.index_and_low_link.get_mut(&op).expect("the operation was visited");
        *low_link = (*low_link).min(to);
    }

    /// Finishes visiting an operation. If it can't reach any earlier operation, it's the root of a component.
    fn leave(&mut self, op: usize) {
        let (index, low_link) = self.index_and_low_link[&op];
        if index != low_link {
            return;
        }
        let from = self.stack.iter().rposition(|other| *other == op).expect("the operation was visited");
        let component: SortedSet<usize> = self.stack.drain(from..).collect();
        self.on_stack.retain(|op| !component.contains(op));
        if component.len() > 1 {
            self.components.push(component);
        }
    }
}

fn shortest_cycles(name: &'static str, component: &SortedSet<usize>, edges: &Edges) -> Vec<Cycle> {
    let mut seen: SortedSet<SortedSet<usize>> = SortedSet::new();
    let mut found = Vec::new();
    for start in component.iter().rev() {
        let ops = shortest_cycle_through(*start, component, edges);
        if seen.insert(ops.iter().copied().collect()) {
            let edges = ops.windows(2).map(|pair| edges[&pair[0]][&pair[1]].clone()).collect();
            found.push(Cycle { name, ops, edges });
        }
    }
    found
}

/// Returns the shortest path from `start` back to itself within a component.
fn shortest_cycle_through(start: usize, component: &SortedSet<usize>, edges: &Edges) -> Vec<usize> {
    let mut parents: SortedMap<usize, usize> = SortedMap::new();
    let mut queue = VecDeque::from([start]);
    while let Some(current) = queue.pop_front() {
        for next in edges[&current].keys().filter(|next| component.contains(next)) {
            if *next == start {
                let mut path = vec![start, current];
                let mut op = current;
                while op != start {
                    op = parents[&op];
                    path.push(op);
                }
                path.reverse();
                return path;
            }
            if !parents.contains_key(next) {
                parents.insert(*next, current);
                queue.push_back(*next);
            }
        }
    }
    unreachable!("every operation in a component is on a cycle")
}
