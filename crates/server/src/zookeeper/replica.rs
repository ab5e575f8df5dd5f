//! The state that a server keeps in every role: its on-disk history and its clients.

use super::connections::Connections;
use super::tree::Tree;
use crate::base::Endpoint;
use crate::machine::{Ctx, Fact, ZooKeeperFact};
use crate::wire::zookeeper::{Change, Reply, Transaction, Vote, WatchEvent, WatchKind};
use std::collections::VecDeque;
use std::sync::Arc;

/// A server writes to disk before it acknowledges anything, so its history survives both crashes and power losses.
#[derive(Clone, Debug)]
pub(super) struct Replica {
    /// `myid`, starting at 1.
    pub(super) id: i32,
    /// The ensemble's endpoints, in server ID order.
    pub(super) servers: Arc<[Endpoint]>,
    /// The state that is known to be committed.
    pub(super) tree: Tree,
    /// Logged transactions that aren't known to be committed yet.
    pub(super) proposed: VecDeque<Transaction>,
    /// The server won't follow a leader with a lower epoch than this.
    pub(super) accepted_epoch: i64,
    /// The epoch of the last leader that the server synced with.
    pub(super) current_epoch: i64,
    pub(super) clients: Connections,
}

/// A server's next role.
#[derive(Clone, Copy, Debug)]
pub(super) enum NextRole {
    Look,
    Follow(i32),
    Lead,
}

impl Replica {
    pub(super) fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }

    pub(super) fn address_of(&self, server: i32) -> Endpoint {
        self.servers[server as usize - 1].clone()
    }

    pub(super) fn last_zxid(&self) -> i64 {
        self.proposed.back().map_or(self.tree.zxid(), |transaction| transaction.zxid)
    }

    /// Returns this server's vote for itself.
    pub(super) fn vote(&self) -> Vote {
        Vote { epoch: self.current_epoch, zxid: self.last_zxid(), server: self.id }
    }

    /// Returns the zxid just before the current epoch's first transaction.
    pub(super) fn epoch_start_zxid(&self) -> i64 {
        self.current_epoch << 32
    }

    /// Applies proposals up to `zxid`. The leader also records them in the trace.
    pub(super) fn commit(&mut self, zxid: i64, is_leader: bool, ctx: &mut Ctx<'_>) {
        while self.proposed.front().is_some_and(|next| next.zxid <= zxid) {
            let transaction = self.proposed.pop_front().expect("the queue was checked above");
            let (reply, events) = self.tree.apply(&transaction);
            if is_leader {
                ctx.fact(Fact::ZooKeeper(transaction_fact(&transaction, &reply, &events)));
            }
            for event in &events {
                self.clients.trigger_watches(event, ctx);
            }
            self.clients.handle_applied_transaction(&transaction, reply, &self.tree, ctx);
        }
        self.tree.0.zxid = self.tree.zxid().max(zxid);
    }
}

fn transaction_fact(transaction: &Transaction, reply: &Reply, events: &[WatchEvent]) -> ZooKeeperFact {
    let (zxid, session) = (transaction.zxid, transaction.session.into());
    let paths = |kind: WatchKind| -> Vec<String> {
        events.iter().filter(|event| event.kind == kind).map(|event| event.path.clone()).collect()
    };
    let deleted = paths(WatchKind::NodeDeleted);
    match (&transaction.change, reply) {
        (&Change::Open(timeout), _) => ZooKeeperFact::SessionOpened { zxid, session, timeout },
        (Change::Close, _) => ZooKeeperFact::SessionClosed { zxid, session, deleted },
        (&Change::Expire(idle_for), _) => ZooKeeperFact::SessionExpired { zxid, session, silent: idle_for, deleted },
        (Change::Write(op), Err(failure)) => {
            ZooKeeperFact::Refused { zxid, session, path: op.parts()[failure.at].path().into(), error: failure.error }
        }
        (Change::Write(_), Ok(_)) => {
            let (created, mut changed) = (paths(WatchKind::NodeCreated), paths(WatchKind::NodeDataChanged));
            changed.retain(|path| !created.contains(path));
            ZooKeeperFact::Written { zxid, session, created, changed, deleted }
        }
    }
}
