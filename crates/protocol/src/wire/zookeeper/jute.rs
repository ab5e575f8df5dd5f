//! Serializes ZooKeeper messages.
//!
//! Messages between a client and a server match ZooKeeper 3.8, with an all-zero session password. Messages between
//! servers are only stand-ins, which give each message a size that is plausible for its contents.

use super::{Call, Change, Op, Peer, Reply, Stat, ZkMessage, ZkOpResult};
use bytes::{BufMut, Bytes};

/// The type that marks a failed operation in a multi response, and also the end of a multi.
const NO_OP: i32 = -1;
/// The error for the operations in a multi that come after the failed one.
const RUNTIME_INCONSISTENCY: i32 = -2;
/// The `SyncConnected` state in a watch event.
const CONNECTED: i32 = 3;
/// Read, write, create, delete, and admin.
const ALL_PERMISSIONS: i32 = 31;

impl ZkMessage {
    /// Returns the message's wire format, including the length prefix.
    pub fn frame(&self) -> Bytes {
        let mut out = Jute(Vec::with_capacity(128));
        out.int(0).message(self);
        let length = out.0.len() as i32 - 4;
        out.0[..4].copy_from_slice(&length.to_be_bytes());
        out.0.into()
    }
}

struct Jute(Vec<u8>);

impl Jute {
    fn int(&mut self, value: i32) -> &mut Self {
        self.0.put_i32(value);
        self
    }

    fn long(&mut self, value: i64) -> &mut Self {
        self.0.put_i64(value);
        self
    }

    fn flag(&mut self, value: bool) -> &mut Self {
        self.0.put_u8(value.into());
        self
    }

    fn text(&mut self, text: &str) -> &mut Self {
        self.int(text.len() as i32).0.put_slice(text.as_bytes());
        self
    }

    fn data(&mut self, data: Option<&str>) -> &mut Self {
        match data {
            Some(data) => self.text(data),
            None => self.int(-1),
        }
    }

    fn texts(&mut self, texts: &mut dyn ExactSizeIterator<Item = &String>) -> &mut Self {
        self.int(texts.len() as i32);
        texts.fold(self, |out, text| out.text(text))
    }

    fn stat(&mut self, stat: &Stat) -> &mut Self {
        self.long(stat.czxid).long(stat.mzxid).long(stat.ctime).long(stat.mtime);
        // The third field is the ACL version. ACLs are never set here.
        self.int(stat.version).int(stat.cversion).int(0);
        self.long(stat.ephemeral_owner).int(stat.data_length).int(stat.num_children).long(stat.pzxid)
    }

    /// Writes the end of a connect request or response: the session ID, its password, and a false read-only flag.
    fn session(&mut self, session: i64) -> &mut Self {
        self.long(session).int(16).long(0).long(0).flag(false)
    }

    fn message(&mut self, message: &ZkMessage) -> &mut Self {
        match message {
            ZkMessage::Connect { session, timeout, last_zxid } => {
                self.int(0).long(*last_zxid).int(timeout.as_millis() as i32).session(*session)
            }
            ZkMessage::Connected { session, timeout } => self.int(0).int(timeout.as_millis() as i32).session(*session),
            ZkMessage::Request { xid, call } => match call {
                Call::Op(op) => self.int(*xid).int(opcode(op)).op(op),
                Call::Ping => self.int(*xid).int(11),
                Call::Close => self.int(*xid).int(-11),
                Call::SetWatches(watches, zxid) => {
                    self.int(*xid).int(101).long(*zxid);
                    self.texts(&mut watches.data.iter()).texts(&mut watches.exist.iter());
                    self.texts(&mut watches.child.iter())
                }
            },
            ZkMessage::Response { xid, zxid, call, reply } => {
                self.int(*xid).long(*zxid);
                match (call, reply) {
                    (Call::Op(op), _) if matches!(**op, Op::Multi(_)) => self.int(0).multi_reply(op.parts(), reply),
                    (_, Ok(result)) => self.int(0).op_result(result),
                    (_, Err(rejection)) => self.int(rejection.error as i32),
                }
            }
            ZkMessage::Event(event) => {
                self.int(-1).long(-1).int(0).int(event.kind as i32).int(CONNECTED).text(&event.path)
            }
            ZkMessage::Peer(peer) => self.int(message.kind().into()).peer(peer),
        }
    }

    fn op(&mut self, op: &Op) -> &mut Self {
        match op {
            Op::Create { path, data, mode } => {
                self.text(path).data(data.as_deref()).int(1).int(ALL_PERMISSIONS).text("world").text("anyone");
                self.int(i32::from(mode.is_ephemeral()) + 2 * i32::from(mode.is_sequential()))
            }
            Op::Delete { path, version } | Op::Check { path, version } => self.text(path).int(*version),
            Op::SetData { path, data, version } => self.text(path).data(data.as_deref()).int(*version),
            Op::Exists { path, watch } | Op::GetData { path, watch } | Op::GetChildren { path, watch } => {
                self.text(path).flag(*watch)
            }
            Op::Multi(ops) => {
                ops.iter().fold(self, |out, op| out.int(opcode(op)).flag(false).int(-1).op(op)).multi_end()
            }
        }
    }

    fn multi_end(&mut self) -> &mut Self {
        self.int(NO_OP).flag(true).int(-1)
    }

    fn multi_reply(&mut self, ops: &[Op], reply: &Reply) -> &mut Self {
        match reply {
            Ok(ZkOpResult::Multi(results)) => {
                for (op, result) in ops.iter().zip(results) {
                    self.int(opcode(op)).flag(false).int(0).op_result(result);
                }
            }
            Ok(_) => {}
            Err(rejection) => {
                for index in 0..ops.len() {
                    let error = match index.cmp(&rejection.at) {
                        std::cmp::Ordering::Less => 0,
                        std::cmp::Ordering::Equal => rejection.error as i32,
                        std::cmp::Ordering::Greater => RUNTIME_INCONSISTENCY,
                    };
                    self.int(NO_OP).flag(false).int(error).int(error);
                }
            }
        }
        self.multi_end()
    }

    fn op_result(&mut self, answer: &ZkOpResult) -> &mut Self {
        match answer {
            ZkOpResult::Created(path) => self.text(path),
            ZkOpResult::Stat(stat) => self.stat(stat),
            ZkOpResult::Data(data, stat) => self.data(data.as_deref()).stat(stat),
            ZkOpResult::Children(names, stat) => self.texts(&mut names.iter()).stat(stat),
            ZkOpResult::Done | ZkOpResult::Multi(_) => self,
        }
    }

    fn peer(&mut self, peer: &Peer) -> &mut Self {
        match peer {
            Peer::Request(session, xid, change) => self.change(*session, *xid, change),
            Peer::Proposal(proposal) => {
                self.long(proposal.zxid).long(proposal.time_ms).change(proposal.session, proposal.xid, &proposal.change)
            }
            Peer::Sync(tree, _) => tree.znodes.iter().fold(self.long(tree.zxid), |out, (path, znode)| {
                out.text(path).data(znode.data.as_deref()).stat(&znode.stat)
            }),
            Peer::Pong(sessions) => sessions.iter().fold(self, |out, session| out.long(*session)),
            Peer::FollowerInfo(_, number)
            | Peer::LeaderInfo(number)
            | Peer::Ack(number)
            | Peer::UpToDate(number)
            | Peer::Commit(number)
            | Peer::Revalidate(number)
            | Peer::Revalidated(number, _)
            | Peer::Moved(number) => self.long(*number),
            Peer::Notification(..) | Peer::AckEpoch(_) | Peer::Ping => self,
        }
    }

    fn change(&mut self, session: i64, xid: i32, change: &Change) -> &mut Self {
        self.long(session).int(xid);
        match change {
            Change::Open(timeout) => self.int(-10).int(timeout.as_millis() as i32),
            Change::Close | Change::Expire(_) => self.int(-11),
            Change::Write(op) => self.int(opcode(op)).op(op),
        }
    }
}

/// Returns ZooKeeper's opcode. Children are read with `getChildren2`, whose response includes the stat.
fn opcode(op: &Op) -> i32 {
    match op {
        Op::Create { .. } => 1,
        Op::Delete { .. } => 2,
        Op::Exists { .. } => 3,
        Op::GetData { .. } => 4,
        Op::SetData { .. } => 5,
        Op::GetChildren { .. } => 12,
        Op::Check { .. } => 13,
        Op::Multi(_) => 14,
    }
}
