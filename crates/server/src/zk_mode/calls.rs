//! A broker's calls to ZooKeeper (`KafkaZkClient`).
//!
//! Kafka's threads send a batch of operations and block until all are answered. Here a batch has a [`Step`] tied to it, which
//! says how to go on. An operation whose connection broke is sent again, for as long as it takes: without ZooKeeper a broker
//! waits, and gives up nothing.

use super::{admin, configs, controller, election, registration};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, SortedMap};
use crate::machine::{Ctx, Input};
use crate::wire::zookeeper::{ANY_VERSION, Answer, CreateMode, Op, Refusal, Reply, Stat, WatchEvent, ZkError};
use crate::zookeeper::{ClientEvent, ZooKeeperClient};
use std::collections::VecDeque;

/// Who goes on when a batch is answered, and where.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Registration(registration::Step),
    Election(election::Step),
    Configs(configs::Step),
    Admin(Box<admin::Job>),
    Controller(controller::Step),
    /// Nobody waits for it.
    Nothing,
}

/// An operation with its answer.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) op: Op,
    pub(super) reply: Reply,
    /// It was sent more than once, so it may be refused for what it has done itself.
    pub(super) was_repeated: bool,
}

/// What comes of the calls.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Answered(Step, Vec<Call>),
    Watch(WatchEvent),
    /// The session has expired, with its watches and ephemeral znodes. A new one is being opened.
    Expired,
    Closed,
}

#[derive(Clone, Debug)]
struct Batch {
    step: Step,
    calls: Vec<Call>,
    unanswered: usize,
}

#[derive(Clone, Debug)]
pub(super) struct Calls {
    client: ZooKeeperClient,
    servers: Vec<Endpoint>,
    session_timeout: SimDuration,
    batches: SortedMap<u64, Batch>,
    next_batch: u64,
    /// The client's tickets, oldest first, each with its batch and its place in it.
    tickets: VecDeque<(i32, u64, usize)>,
    events: VecDeque<Event>,
    is_closing: bool,
}

impl Calls {
    pub(super) fn new(servers: Vec<Endpoint>, session_timeout: SimDuration, ctx: &mut Ctx<'_>) -> Self {
        Self {
            client: ZooKeeperClient::new(servers.clone(), session_timeout, ctx),
            servers,
            session_timeout,
            batches: SortedMap::new(),
            next_batch: 0,
            tickets: VecDeque::new(),
            events: VecDeque::new(),
            is_closing: false,
        }
    }

    pub(super) fn session_id(&self) -> Option<i64> {
        self.client.session_id()
    }

    /// Whether a znode is an ephemeral one of this session.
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

    /// Sends operations in this order. [`Event::Answered`] follows, also if there are none.
    pub(super) fn ask(&mut self, step: Step, ops: Vec<Op>, ctx: &mut Ctx<'_>) {
        if self.is_closing {
            return;
        }
        if ops.is_empty() {
            return self.events.push_back(Event::Answered(step, Vec::new()));
        }
        let id = self.next_batch;
        self.next_batch += 1;
        for (at, op) in ops.iter().enumerate() {
            self.tickets.push_back((self.client.send(op.clone(), ctx), id, at));
        }
        let lost = Refusal { error: ZkError::ConnectionLoss, at: 0 };
        let calls: Vec<Call> = ops.into_iter().map(|op| Call { op, reply: Err(lost), was_repeated: false }).collect();
        self.batches.insert(id, Batch { step, unanswered: calls.len(), calls });
    }

    /// Nobody waits for the steps that are `meant` any more.
    pub(super) fn forget(&mut self, meant: fn(&Step) -> bool) {
        self.batches.retain(|_, batch| !meant(&batch.step));
        self.events.retain(|event| !matches!(event, Event::Answered(step, _) if meant(step)));
    }

    /// Ends the session, and with it its ephemeral znodes. [`Event::Closed`] follows.
    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.forget(|_| true);
        self.is_closing = true;
        self.client.close(ctx);
    }

    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        for event in self.client.handle(input, ctx) {
            match event {
                ClientEvent::Closed => self.events.push_back(Event::Closed),
                ClientEvent::Expired if self.is_closing => self.events.push_back(Event::Closed),
                _ if self.is_closing => {}
                ClientEvent::Answered(ticket, reply) => self.answered(ticket, reply, ctx),
                ClientEvent::Watch(watch) => self.events.push_back(Event::Watch(watch)),
                ClientEvent::Expired => return self.open_new_session(ctx),
                ClientEvent::Connected | ClientEvent::Disconnected => {}
            }
        }
    }

    fn answered(&mut self, ticket: i32, reply: Reply, ctx: &mut Ctx<'_>) {
        let place = self.tickets.iter().position(|(known, ..)| *known == ticket);
        let Some((_, id, at)) = place.and_then(|place| self.tickets.remove(place)) else { return };
        if matches!(reply, Err(Refusal { error: ZkError::ConnectionLoss | ZkError::SessionExpired, .. })) {
            return self.repeat(id, at, ctx);
        }
        let Some(batch) = self.batches.get_mut(&id) else { return };
        batch.calls[at].reply = reply;
        batch.unanswered -= 1;
        if batch.unanswered == 0 {
            let Batch { step, calls, .. } = self.batches.remove(&id).expect("it was just there");
            self.events.push_back(Event::Answered(step, calls));
        }
    }

    fn repeat(&mut self, id: u64, at: usize, ctx: &mut Ctx<'_>) {
        let Some(batch) = self.batches.get_mut(&id) else { return };
        let call = &mut batch.calls[at];
        call.was_repeated = true;
        self.tickets.push_back((self.client.send(call.op.clone(), ctx), id, at));
    }

    /// What the broker did as the owner of its znodes ends with the session. What it does for others goes on in the next.
    fn open_new_session(&mut self, ctx: &mut Ctx<'_>) {
        self.forget(|step| matches!(step, Step::Registration(_) | Step::Election(_) | Step::Controller(_)));
        self.client = ZooKeeperClient::new(self.servers.clone(), self.session_timeout, ctx);
        for (_, id, at) in std::mem::take(&mut self.tickets) {
            self.repeat(id, at, ctx);
        }
        self.events.push_back(Event::Expired);
    }
}

impl Call {
    /// The path that it is about; of a multi, that of its last operation.
    pub(super) fn path(&self) -> &str {
        self.op.path()
    }

    pub(super) fn error(&self) -> Option<ZkError> {
        self.reply.as_ref().err().map(|refusal| refusal.error)
    }

    /// The znode that getData has found.
    pub(super) fn znode(&self) -> Option<(Option<&str>, &Stat)> {
        match &self.reply {
            Ok(Answer::Data(data, stat)) => Some((data.as_deref(), stat)),
            _ => None,
        }
    }

    /// Its data.
    pub(super) fn data(&self) -> Option<&str> {
        self.znode()?.0
    }

    /// What getChildren has found.
    pub(super) fn children(&self) -> &[String] {
        match &self.reply {
            Ok(Answer::Children(names, _)) => names,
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

/// Also sets its watch on a znode that is not there, which getData does not.
pub(super) fn watch_exists(path: impl Into<String>) -> Op {
    Op::Exists { path: path.into(), watch: true }
}

pub(super) fn watch_children(path: impl Into<String>) -> Op {
    Op::GetChildren { path: path.into(), watch: true }
}
