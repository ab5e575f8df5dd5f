//! The follower role: syncs with the leader's epoch and history, then logs proposals and applies commits.

use super::replica::{NextRole, Replica};
use super::tree::Tree;
use super::{INIT_LIMIT, SYNC_LIMIT, send_peer};
use crate::base::{ConnId, SimTime};
use crate::machine::{Ctx, Fact, ZooKeeperFact};
use crate::wire::zookeeper::Peer;

#[derive(Clone, Debug)]
pub(super) struct Follower {
    pub(super) leader: i32,
    pub(super) conn: ConnId,
    pub(super) is_serving: bool,
    /// When to abandon a leader that has stopped sending.
    pub(super) leader_deadline: SimTime,
}

impl Follower {
    pub(super) fn new(leader: i32, replica: &Replica, ctx: &mut Ctx<'_>) -> Self {
        let conn = ctx.connect(replica.address_of(leader));
        Self { leader, conn, is_serving: false, leader_deadline: ctx.after(INIT_LIMIT) }
    }

    pub(super) fn handle_connect(&self, replica: &Replica, ctx: &mut Ctx<'_>) {
        send_peer(self.conn, Peer::FollowerInfo(replica.id, replica.accepted_epoch), ctx);
    }

    pub(super) fn receive(&mut self, message: &Peer, replica: &mut Replica, ctx: &mut Ctx<'_>) -> Option<NextRole> {
        match message {
            Peer::LeaderInfo(epoch) if *epoch < replica.accepted_epoch => return Some(NextRole::Look),
            Peer::LeaderInfo(epoch) => {
                let is_new = *epoch > replica.accepted_epoch;
                replica.accepted_epoch = *epoch;
                send_peer(self.conn, Peer::AckEpoch(is_new.then(|| replica.vote())), ctx);
            }
            Peer::Sync(tree, proposed) => {
                replica.tree = Tree(tree.clone());
                replica.proposed = proposed.iter().cloned().collect();
                replica.current_epoch = replica.accepted_epoch;
                send_peer(self.conn, Peer::Ack(replica.last_zxid().max(replica.epoch_start_zxid())), ctx);
            }
            Peer::UpToDate(zxid) => {
                replica.commit(*zxid, false, ctx);
                self.is_serving = true;
                ctx.fact(Fact::ZooKeeper(ZooKeeperFact::Following {
                    leader: self.leader,
                    epoch: replica.current_epoch,
                }));
            }
            Peer::Proposal(transaction) => {
                replica.proposed.push_back(transaction.clone());
                send_peer(self.conn, Peer::Ack(transaction.zxid), ctx);
            }
            Peer::Commit(zxid) => replica.commit(*zxid, false, ctx),
            Peer::Ping => send_peer(self.conn, Peer::Pong(replica.clients.take_touched_sessions()), ctx),
            decision => replica.clients.handle_session_decision(decision, ctx),
        }
        self.leader_deadline = ctx.after(if self.is_serving { SYNC_LIMIT } else { INIT_LIMIT });
        None
    }
}
