//! A broker's calls to ZooKeeper (Kafka's `KafkaZkClient`).
//!
//! Kafka's threads send a batch of operations and block until they all complete. Here, each batch carries a
//! [`Continuation`] that says where to resume. An operation that loses its connection is retried indefinitely, so a
//! broker without ZooKeeper waits instead of failing.

use super::{admin, configs, controller, election, registration};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, SortedMap};
use crate::machine::{Ctx, Input};
use crate::wire::zookeeper::{ANY_VERSION, CreateMode, Op, Reply, Stat, WatchEvent, ZkError, ZkOpFailure, ZkOpResult};
use crate::zookeeper::{ClientEvent, ZooKeeperClient};
use std::collections::VecDeque;
use terrarium_protocol::network::ConnectionWait;

/// Where to resume when a batch completes.
#[derive(Clone, Debug)]
pub(super) enum Continuation {
    Registration(registration::Step),
    Election(election::Step),
    Configs(configs::Step),
    Admin(Box<admin::AdminJob>),
    Controller(controller::Step),
    Ignore,
}

/// An operation and its result.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) op: Op,
    pub(super) reply: Reply,
    /// Whether the operation was retried. If so, it may have failed because an earlier attempt succeeded.
    pub(super) was_retried: bool,
}

#[derive(Clone, Debug)]
pub(super) enum Event {
    BatchCompleted(Continuation, Vec<Call>),
    Watch(WatchEvent),
    /// The session expired, along with its watches and ephemeral znodes. A new session is being opened.
    Expired,
    Closed,
}

#[derive(Clone, Debug)]
struct Batch {
    step: Continuation,
    calls: Vec<Call>,
    pending_count: usize,
}

#[derive(Clone, Debug)]
pub(super) struct KafkaZkClient {
    client: ZooKeeperClient,
    servers: Vec<Endpoint>,
    session_timeout: SimDuration,
    batches: SortedMap<u64, Batch>,
    next_batch_id: u64,
    /// Outstanding client tickets, oldest first, each with its batch ID and its index in the batch.
    tickets: VecDeque<(i32, u64, usize)>,
    events: VecDeque<Event>,
    is_closing: bool,
}

impl KafkaZkClient {
    pub(super) fn new(servers: Vec<Endpoint>, session_timeout: SimDuration, ctx: &mut Ctx<'_>) -> Self {
        Self {
            client: ZooKeeperClient::new(servers.clone(), session_timeout, ctx),
            servers,
            session_timeout,
            batches: SortedMap::new(),
            next_batch_id: 0,
            tickets: VecDeque::new(),
            events: VecDeque::new(),
            is_closing: false,
        }
    }

    pub(super) fn connection_wait(&self) -> Option<ConnectionWait> {
        self.client.connection_wait()
    }

    pub(super) fn session_id(&self) -> Option<i64> {
        self.client.session_id()
    }

    /// Returns `true` if the znode is ephemeral and belongs to this session.
    pub(super) fn owns_znode(&self, stat: &Stat) -> bool {
        Some(stat.ephemeral_owner) == self.session_id()
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.client.owns(conn)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.client.next_deadline()
    }

    pub(super) fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Sends `ops` in order. [`Event::BatchCompleted`] follows, even if `ops` is empty.
    pub(super) fn send_batch(&mut self, step: Continuation, ops: Vec<Op>, ctx: &mut Ctx<'_>) {
        if self.is_closing {
            return;
        }
        if ops.is_empty() {
            return self.events.push_back(Event::BatchCompleted(step, Vec::new()));
        }
        let id = self.next_batch_id;
        self.next_batch_id += 1;
        for (index, op) in ops.iter().enumerate() {
            self.tickets.push_back((self.client.send(op.clone(), ctx), id, index));
        }
        let connection_loss = ZkOpFailure { error: ZkError::ConnectionLoss, at: 0 };
        let calls: Vec<Call> =
            ops.into_iter().map(|op| Call { op, reply: Err(connection_loss), was_retried: false }).collect();
        self.batches.insert(id, Batch { step, pending_count: calls.len(), calls });
    }

    /// Drops the pending batches and results whose steps match `should_cancel`.
    pub(super) fn cancel_batches(&mut self, should_cancel: fn(&Continuation) -> bool) {
        self.batches.retain(|_, batch| !should_cancel(&batch.step));
        self.events.retain(|event| !matches!(event, Event::BatchCompleted(step, _) if should_cancel(step)));
    }

    /// Closes the session, which deletes its ephemeral znodes. [`Event::Closed`] follows.
    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.cancel_batches(|_| true);
        self.is_closing = true;
        self.client.close(ctx);
    }

    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        for event in self.client.handle(input, ctx) {
            match event {
                ClientEvent::Closed => self.events.push_back(Event::Closed),
                ClientEvent::Expired if self.is_closing => self.events.push_back(Event::Closed),
                _ if self.is_closing => {}
                ClientEvent::Answered(ticket, reply) => self.handle_reply(ticket, reply, ctx),
                ClientEvent::Watch(watch) => self.events.push_back(Event::Watch(watch)),
                ClientEvent::Expired => return self.open_new_session(ctx),
                ClientEvent::Connected | ClientEvent::Disconnected => {}
            }
        }
    }

    fn handle_reply(&mut self, ticket: i32, reply: Reply, ctx: &mut Ctx<'_>) {
        let position = self.tickets.iter().position(|(known, ..)| *known == ticket);
        let Some((_, id, index)) = position.and_then(|place| self.tickets.remove(place)) else { return };
        if matches!(reply, Err(ZkOpFailure { error: ZkError::ConnectionLoss | ZkError::SessionExpired, .. })) {
            return self.retry(id, index, ctx);
        }
        let Some(batch) = self.batches.get_mut(&id) else { return };
        batch.calls[index].reply = reply;
        batch.pending_count -= 1;
        if batch.pending_count == 0 {
            let Batch { step, calls, .. } = self.batches.remove(&id).expect("the batch was found above");
            self.events.push_back(Event::BatchCompleted(step, calls));
        }
    }

    fn retry(&mut self, id: u64, index: usize, ctx: &mut Ctx<'_>) {
        let Some(batch) = self.batches.get_mut(&id) else { return };
        let call = &mut batch.calls[index];
        call.was_retried = true;
        self.tickets.push_back((self.client.send(call.op.clone(), ctx), id, index));
    }

    /// Opens a new session. Registration, election, and controller calls depended on the old session's znodes, so
    /// they're dropped. All other calls are retried.
    fn open_new_session(&mut self, ctx: &mut Ctx<'_>) {
        self.cancel_batches(|step| {
            matches!(step, Continuation::Registration(_) | Continuation::Election(_) | Continuation::Controller(_))
        });
        self.client = ZooKeeperClient::new(self.servers.clone(), self.session_timeout, ctx);
        for (_, id, index) in std::mem::take(&mut self.tickets) {
            self.retry(id, index, ctx);
        }
        self.events.push_back(Event::Expired);
    }
}

impl Call {
    /// Returns the operation's path. For a multi, this is the last operation's path.
    pub(super) fn path(&self) -> &str {
        self.op.path()
    }

    pub(super) fn error(&self) -> Option<ZkError> {
        self.reply.as_ref().err().map(|failure| failure.error)
    }

    /// Returns the result of a `getData`.
    pub(super) fn znode(&self) -> Option<(Option<&str>, &Stat)> {
        match &self.reply {
            Ok(ZkOpResult::Data(data, stat)) => Some((data.as_deref(), stat)),
            _ => None,
        }
    }

    pub(super) fn data(&self) -> Option<&str> {
        self.znode()?.0
    }

    /// Returns the result of a `getChildren`.
    pub(super) fn children(&self) -> &[String] {
        match &self.reply {
            Ok(ZkOpResult::Children(names, _)) => names,
            _ => &[],
        }
    }
}

pub(super) fn create(path: impl Into<String>, data: Option<String>) -> Op {
    Op::Create { path: path.into(), data, mode: CreateMode::Persistent }
}

pub(super) fn set_data(path: impl Into<String>, data: String, version: i32) -> Op {
    Op::SetData { path: path.into(), data: Some(data), version }
}

pub(super) fn delete(path: impl Into<String>) -> Op {
    Op::Delete { path: path.into(), version: ANY_VERSION }
}

pub(super) fn get_data(path: impl Into<String>) -> Op {
    Op::GetData { path: path.into(), watch: false }
}

pub(super) fn watch_data(path: impl Into<String>) -> Op {
    Op::GetData { path: path.into(), watch: true }
}

/// Unlike `getData`, `exists` sets a watch even if the znode doesn't exist.
pub(super) fn watch_exists(path: impl Into<String>) -> Op {
    Op::Exists { path: path.into(), watch: true }
}

pub(super) fn watch_children(path: impl Into<String>) -> Op {
    Op::GetChildren { path: path.into(), watch: true }
}
