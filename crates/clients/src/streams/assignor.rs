//! Which instance gets which task (`HighAvailabilityTaskAssignor`), for instances of one thread each.
//!
//! Tasks with state are dealt out evenly first, and so are their standbys. Then each task that would have to wait for its
//! state goes to an instance that has it, while the instance that should get it warms up a standby. Tasks without state fill
//! the gaps.

use super::TaskId;
use crate::base::{Sort, SortedMap, SortedSet};

/// An instance as the assignor sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Client {
    /// How many changelog records it lacks of each task with state; negative for one that it runs.
    pub lags: SortedMap<TaskId, i64>,
    /// The tasks that it is to run.
    pub active: SortedSet<TaskId>,
    /// The tasks that it is to keep a copy of.
    pub standby: SortedSet<TaskId>,
}

impl Client {
    fn load(&self) -> usize {
        self.active.len() + self.standby.len()
    }

    fn has(&self, task: TaskId) -> bool {
        self.active.contains(&task) || self.standby.contains(&task)
    }

    fn lag(&self, task: TaskId) -> i64 {
        self.lags.get(&task).copied().unwrap_or(i64::MAX)
    }
}

/// The configs that the assignor goes by.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// `num.standby.replicas`.
    pub standbys: usize,
    /// `acceptable.recovery.lag`.
    pub acceptable_lag: i64,
    /// `max.warmup.replicas`.
    pub warmups: usize,
}

/// Gives clients their tasks; of two that are equal the first is taken. Whether a probing rebalance has to follow, because a
/// task is not yet where it should be.
pub fn assign(clients: &mut [Client], stateful: &[TaskId], stateless: &[TaskId], limits: Limits) -> bool {
    if clients.is_empty() {
        return false;
    }
    for (at, task) in stateful.iter().enumerate() {
        clients[at % clients.len()].active.insert(*task);
    }
    for task in stateful {
        for _ in 0..limits.standbys.min(clients.len() - 1) {
            let least = clients.iter_mut().filter(|client| !client.has(*task)).min_by_key(|client| client.load());
            least.expect("there are more clients than copies").standby.insert(*task);
        }
    }
    while move_a_standby(clients) {}
    let mut moves = Moves { clients, limits, warmups: Vec::new() };
    let probes = moves.move_actives() | moves.move_standbys();
    for task in stateless {
        let least = clients.iter_mut().min_by_key(|client| client.active.len());
        least.expect("there are clients").active.insert(*task);
    }
    probes
}

/// Moves a standby to a client that has at least two tasks less; whether there was one.
fn move_a_standby(clients: &mut [Client]) -> bool {
    let mut pairs = (0..clients.len()).flat_map(|from| (0..clients.len()).map(move |to| (from, to)));
    let found = pairs.find_map(|(from, to)| {
        let task = clients[from].standby.iter().find(|task| !clients[to].has(**task))?;
        (clients[from].load() >= clients[to].load() + 2).then_some((from, to, *task))
    });
    let Some((from, to, task)) = found else { return false };
    clients[from].standby.remove(&task);
    clients[to].standby.insert(task)
}

/// Takes tasks from the clients that should have them to those that have their state (`TaskMovement`).
struct Moves<'a> {
    clients: &'a mut [Client],
    limits: Limits,
    /// Standbys beyond those that are configured, and their clients.
    warmups: Vec<(usize, TaskId)>,
}

impl Moves<'_> {
    fn is_caught_up(&self, client: usize, task: TaskId) -> bool {
        self.clients[client].lag(task) <= self.limits.acceptable_lag
    }

    /// The tasks whose clients are not caught up while another has more of them. Those with few choices come first.
    fn misplaced(&self, tasks: fn(&Client) -> &SortedSet<TaskId>) -> Vec<(usize, TaskId)> {
        let all =
            self.clients.iter().enumerate().flat_map(|(at, client)| tasks(client).iter().map(move |it| (at, *it)));
        let is_behind = |(at, task): &(usize, TaskId)| {
            let lag = self.clients[*at].lag(*task);
            !self.is_caught_up(*at, *task) && self.clients.iter().any(|other| other.lag(*task) < lag)
        };
        let mut found: Vec<_> = all.filter(is_behind).filter(|it| !self.warmups.contains(it)).collect();
        let choices = |task: TaskId| (0..self.clients.len()).filter(|at| self.is_caught_up(*at, task)).count();
        found.order_by_key(|(_, task)| (choices(*task), *task));
        found
    }

    /// Of the clients that are caught up and wanted, the one with the fewest tasks.
    fn caught_up(&self, task: TaskId, wanted: impl Fn(&Client) -> bool) -> Option<usize> {
        let able = (0..self.clients.len()).filter(|at| self.is_caught_up(*at, task) && wanted(&self.clients[*at]));
        able.min_by_key(|at| self.clients[*at].load())
    }

    fn move_actives(&mut self) -> bool {
        let misplaced = self.misplaced(|client| &client.active);
        for &(target, task) in &misplaced {
            let source = self.caught_up(task, |client| client.standby.contains(&task));
            let source = source.or_else(|| self.caught_up(task, |_| true));
            let source = source.or_else(|| (0..self.clients.len()).min_by_key(|at| self.clients[*at].lag(task)));
            let source = source.expect("there are clients");
            self.clients[target].active.remove(&task);
            self.clients[source].active.insert(task);
            if self.clients[source].standby.remove(&task) {
                self.clients[target].standby.insert(task);
            } else if self.warmups.len() < self.limits.warmups {
                self.clients[target].standby.insert(task);
                self.warmups.push((target, task));
            }
        }
        !misplaced.is_empty()
    }

    fn move_standbys(&mut self) -> bool {
        let mut moved = false;
        for (target, task) in self.misplaced(|client| &client.standby) {
            let Some(source) = self.caught_up(task, |client| !client.has(task)) else { continue };
            self.clients[source].standby.insert(task);
            if self.warmups.len() < self.limits.warmups {
                self.warmups.push((target, task));
            } else {
                self.clients[target].standby.remove(&task);
            }
            moved = true;
        }
        moved
    }
}
