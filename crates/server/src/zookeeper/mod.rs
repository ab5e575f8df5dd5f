//! ZooKeeper: an ensemble of servers that keep one tree of znodes, and its client. Nothing here knows of Kafka.
//!
//! Every server has the whole [`Tree`] and answers reads from it. Writes, and the start and end of a session, go to the
//! leader. It numbers each with a zxid and proposes it; when a majority has it on disk, it is committed and every server
//! applies it. The outcome depends on the tree alone, so a write that is refused is a transaction like any other.
//!
//! A server without a leader serves nobody. It votes (`election`), then leads (`leader`) or follows (`follower`). A new
//! leader first gets a majority to accept a new epoch, then to take its history, and only then serves. Any two majorities
//! share a server, so the leader has all that was ever committed, and an old leader can commit nothing more.

mod client;
mod connections;
mod election;
mod follower;
mod leader;
mod replica;
mod server;
mod tree;

pub use client::{ClientEvent, ZooKeeperClient};
pub use connections::Watch;
pub use server::{Role, SessionInfo, ZooKeeperServer};
pub use tree::{Tree, check_path};

use crate::base::{ConnId, SimDuration};
use crate::machine::Ctx;
use crate::wire::Message;
use crate::wire::zookeeper::{Peer, ZkMessage};
use std::sync::Arc;

/// What is said to whoever looks for ZooKeeper in a world without it.
pub const NO_ZOOKEEPER: &str = "this cluster runs in KRaft mode and has no ZooKeeper; a script that begins with \
                                `cluster --brokers 3 --zookeeper 3` has one";

/// `tickTime`. A session lasts 2 to 20 ticks, and ends on a tick.
pub const TICK: SimDuration = SimDuration::from_secs(2);
/// `initLimit`, 10 ticks: how long a leader and a follower may take to find each other.
const INIT_LIMIT: SimDuration = SimDuration::from_secs(20);
/// `syncLimit`, 5 ticks: how long they may be silent after that.
const SYNC_LIMIT: SimDuration = SimDuration::from_secs(10);

fn send(conn: ConnId, message: ZkMessage, ctx: &mut Ctx<'_>) {
    ctx.send(conn, Message::ZooKeeper(Arc::new(message)));
}

fn send_peer(conn: ConnId, message: Peer, ctx: &mut Ctx<'_>) {
    send(conn, ZkMessage::Peer(message), ctx);
}
