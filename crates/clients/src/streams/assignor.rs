//! Assigns tasks to single-threaded instances (`HighAvailabilityTaskAssignor`).
//!
//! Stateful tasks and their standbys are spread evenly first. Any task that would have to wait for its state then moves
//! to an instance that has that state, while its intended instance warms up a standby. Stateless tasks fill the gaps.

use super::TaskId;
use crate::base::{Sort, SortedMap, SortedSet};

/// An instance, as the assignor sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Client {
    /// The changelog lag for each stateful task. Negative for a task that the instance is running.
    pub lags: SortedMap<TaskId, i64>,
    pub active: SortedSet<TaskId>,
    pub standby: SortedSet<TaskId>,
}

impl Client {
    fn load(&self) -> usize {
        self.active.len() + self.standby.len()
    }

    fn has_task(&self, task: TaskId) -> bool {
        self.active.contains(&task) || self.standby.contains(&task)
    }

    fn lag(&self, task: TaskId) -> i64 {
        self.lags.get(&task).copied().unwrap_or(i64::MAX)
    }
}

/// The configs that control the assignor.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// `num.standby.replicas`.
    pub standbys: usize,
    /// `acceptable.recovery.lag`.
    pub acceptable_lag: i64,
    /// `max.warmup.replicas`.
    pub warmups: usize,
}

/// Assigns tasks to clients, breaking ties in favor of the first client. Returns `true` if a probing rebalance is
/// needed because some task isn't on its intended client yet.
pub fn assign(clients: &mut [Client], stateful: &[TaskId], stateless: &[TaskId], limits: Limits) -> bool {
    if clients.is_empty() {
        return false;
    }
    for (at, task) in stateful.iter().enumerate() {
        clients[at % clients.len()].active.insert(*task);
    }
    for task in stateful {
        for _ in 0..limits.standbys.min(clients.len() - 1) {
            let least_loaded =
                clients.iter_mut().filter(|client| !client.has_task(*task)).min_by_key(|client| client.load());
            least_loaded.expect("some client doesn't have the task yet").standby.insert(*task);
        }
    }
    while balance_one_standby(clients) {}
    let mut mover = TaskMover { clients, limits, warmups: Vec::new() };
    let needs_probing = mover.move_active_tasks() | mover.move_standby_tasks();
    for task in stateless {
        let least_loaded = clients.iter_mut().min_by_key(|client| client.active.len());
        least_loaded.expect("there is at least one client").active.insert(*task);
    }
    needs_probing
}

/// Moves one standby to a client with at least two fewer tasks. Returns whether it found one to move.
fn balance_one_standby(clients: &mut [Client]) -> bool {
    let mut pairs = (0..clients.len()).flat_map(|from| (0..clients.len()).map(move |to| (from, to)));
    let found = pairs.find_map(|(from, to)| {
        let task = clients[from].standby.iter().find(|task| !clients[to].has_task(**task))?;
        (clients[from].load() >= clients[to].load() + 2).then_some((from, to, *task))
    });
    let Some((from, to, task)) = found else { return false };
    clients[from].standby.remove(&task);
    clients[to].standby.insert(task)
}

/// Moves tasks from their intended clients to clients that already have their state (`TaskMovement`).
struct TaskMover<'a> {
    clients: &'a mut [Client],
    limits: Limits,
    /// Warmup replicas, which are in addition to the configured standbys, and their clients.
    warmups: Vec<(usize, TaskId)>,
}

impl TaskMover<'_> {
    fn is_caught_up(&self, client: usize, task: TaskId) -> bool {
        self.clients[client].lag(task) <= self.limits.acceptable_lag
    }

    /// Finds the tasks whose client isn't caught up while another client has less lag. Those with the fewest caught-up
    /// clients come first.
    fn misplaced(&self, tasks: fn(&Client) -> &SortedSet<TaskId>) -> Vec<(usize, TaskId)> {
        let assigned =
            self.clients.iter().enumerate().flat_map(|(at, client)| tasks(client).iter().map(move |it| (at, *it)));
        let is_behind = |(at, task): &(usize, TaskId)| {
            let lag = self.clients[*at].lag(*task);
            !self.is_caught_up(*at, *task) && self.clients.iter().any(|other| other.lag(*task) < lag)
        };
        let mut found: Vec<_> = assigned.filter(is_behind).filter(|it| !self.warmups.contains(it)).collect();
        let caught_up_count = |task: TaskId| (0..self.clients.len()).filter(|at| self.is_caught_up(*at, task)).count();
        found.order_by_key(|(_, task)| (caught_up_count(*task), *task));
        found
    }

    /// Returns the least loaded client that is caught up and satisfies `is_eligible`.
    fn least_loaded_caught_up(&self, task: TaskId, is_eligible: impl Fn(&Client) -> bool) -> Option<usize> {
        let candidates =
            (0..self.clients.len()).filter(|at| self.is_caught_up(*at, task) && is_eligible(&self.clients[*at]));
        candidates.min_by_key(|at| self.clients[*at].load())
    }

    /// Moves active tasks to caught-up clients, and adds warmup replicas. Returns whether any task moved.
    fn move_active_tasks(&mut self) -> bool {
        let misplaced = self.misplaced(|client| &client.active);
        for &(target, task) in &misplaced {
            let source = self.least_loaded_caught_up(task, |client| client.standby.contains(&task));
            let source = source.or_else(|| self.least_loaded_caught_up(task, |_| true));
            let source = source.or_else(|| (0..self.clients.len()).min_by_key(|at| self.clients[*at].lag(task)));
            let source = source.expect("there is at least one client");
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

    fn move_standby_tasks(&mut self) -> bool {
        let mut moved = false;
        for (target, task) in self.misplaced(|client| &client.standby) {
            let Some(source) = self.least_loaded_caught_up(task, |client| !client.has_task(task)) else { continue };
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
