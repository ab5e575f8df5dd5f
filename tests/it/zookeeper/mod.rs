//! Tests ZooKeeper without brokers: the ensemble, its client, and its shell.

mod ensemble;
mod faults;
mod script;
mod sessions;
mod tree;

use kafka_terrarium::base::{Endpoint, EventId, HostId, SimDuration, SimTime};
use kafka_terrarium::client::{ApplicationKind, ApplicationProcess, ProcessReport};
use kafka_terrarium::machine::{Ctx, Fact, Input, ZooKeeperFact};
use kafka_terrarium::sim::{ClusterSpec, Command, Controllers, Fault, NetworkProfile, TraceEvent, TraceKind, World};
use kafka_terrarium::wire::Message;
use kafka_terrarium::wire::zookeeper::{CreateMode, Op, Reply, Stat, WatchKind, ZkError, ZkMessage, ZkOpResult};
use kafka_terrarium::zookeeper::{ClientEvent, Role, ZooKeeperClient, ZooKeeperServer};

/// A process that runs a ZooKeeper client and records its events.
#[derive(Clone, Debug)]
struct Probe {
    servers: Vec<Endpoint>,
    timeout: SimDuration,
    client: Option<ZooKeeperClient>,
    events: Vec<(SimTime, ClientEvent)>,
}

impl ApplicationProcess for Probe {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        match (&mut self.client, input) {
            (_, Input::Started) => self.client = Some(ZooKeeperClient::new(self.servers.clone(), self.timeout, ctx)),
            (Some(client), input) => {
                let now = ctx.now();
                self.events.extend(client.handle(input, ctx).into_iter().map(|event| (now, event)));
            }
            (None, _) => {}
        }
    }

    fn next_deadline(&self) -> Option<SimTime> {
        self.client.as_ref()?.next_deadline()
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        for client in self.client.iter_mut() {
            client.close(ctx);
        }
    }

    fn report(&self) -> ProcessReport {
        ProcessReport::default()
    }

    fn copy(&self) -> Box<dyn ApplicationProcess> {
        Box::new(self.clone())
    }
}

/// A simulation with a running ensemble.
struct Harness {
    world: World,
    clients: usize,
}

/// Returns the host of a ZooKeeper server.
fn zk_host(id: u32) -> HostId {
    HostId(id - 1)
}

fn secs(seconds: u64) -> SimDuration {
    SimDuration::from_secs(seconds)
}

impl Harness {
    fn new(servers: u16, seed: u64) -> Self {
        Self::with_network(NetworkProfile::DATACENTER, servers, seed)
    }

    fn with_network(network: NetworkProfile, servers: u16, seed: u64) -> Self {
        let spec = ClusterSpec { controllers: Controllers::ZooKeeper(servers), network, ..ClusterSpec::new(0) };
        let mut world = World::new(spec, seed);
        assert!(world.boot(SimTime::ZERO + secs(3)), "the ensemble serves");
        Self { world, clients: 0 }
    }

    /// Starts a client that is configured with these servers.
    fn start_client(&mut self, servers: &[u32], timeout: SimDuration) -> HostId {
        let endpoints = self.world.spec().zookeeper_servers();
        let servers = servers.iter().map(|id| endpoints[*id as usize - 1].clone()).collect();
        let probe = Box::new(Probe { servers, timeout, client: None, events: Vec::new() });
        self.clients += 1;
        self.world.start_process(ApplicationKind::Connect, &format!("c{}", self.clients), probe, EventId(0))
    }

    /// Starts a client with Kafka's default session timeout, and waits until it connects to one of these servers.
    fn connect_client(&mut self, servers: &[u32]) -> HostId {
        let host = self.start_client(servers, secs(18));
        self.run_until(secs(5), |bench| bench.zk_client(host).is_connected());
        host
    }

    fn probe(&self, host: HostId) -> &Probe {
        self.world.processes::<Probe>().find(|(it, _)| *it == host).expect("it is a client").1
    }

    fn zk_client(&self, host: HostId) -> &ZooKeeperClient {
        self.probe(host).client.as_ref().expect("it has started")
    }

    fn server(&self, id: u32) -> &ZooKeeperServer {
        self.world.zookeeper_server(zk_host(id)).expect("it is a server")
    }

    fn roles(&self) -> Vec<Role> {
        self.world.zookeeper_servers().map(|(_, server)| server.role()).collect()
    }

    fn events(&self, host: HostId) -> Vec<ClientEvent> {
        self.probe(host).events.iter().map(|(_, event)| event.clone()).collect()
    }

    /// Returns the watch events that a client has received.
    fn watch_events(&self, host: HostId) -> Vec<(WatchKind, &str)> {
        let events = self.probe(host).events.iter();
        let watches = events.filter_map(|(_, event)| match event {
            ClientEvent::Watch(event) => Some((event.kind, event.path.as_str())),
            _ => None,
        });
        watches.collect()
    }

    fn fault(&mut self, fault: Fault) {
        self.world.apply("a fault", &Command::Fault(fault)).expect("the fault is valid");
    }

    fn cut(&mut self, from: HostId, others: &[HostId]) {
        for to in others.iter() {
            self.fault(Fault::Cut { from, to: *to, one_way: false });
        }
    }

    fn run(&mut self, duration: SimDuration) {
        self.world.run_until(self.world.now() + duration);
    }

    /// Runs until `condition` returns true, and returns how long that took.
    #[track_caller]
    fn run_until(&mut self, limit: SimDuration, condition: impl Fn(&Self) -> bool) -> SimDuration {
        let started = self.world.now();
        while !condition(self) {
            let (seed, roles) = (self.world.seed(), self.roles());
            assert!(
                self.world.step() && self.world.now() <= started + limit,
                "not within {limit}; seed {seed}, {roles:?}"
            );
        }
        self.world.now().since(started)
    }

    fn send(&mut self, host: HostId, op: Op) -> i32 {
        let mut ticket = 0;
        self.world.with_process(host, EventId(0), |probe: &mut Probe, ctx| {
            ticket = probe.client.as_mut().expect("it has started").send(op, ctx);
        });
        // The simulation only drops rescheduled alarms after a command. This call isn't one, so apply a no-op fault.
        self.fault(Fault::Skew(host, 0));
        ticket
    }

    fn reply(&self, host: HostId, ticket: i32) -> Option<Reply> {
        self.probe(host).events.iter().rev().find_map(|(_, event)| match event {
            ClientEvent::Answered(reply_ticket, reply) if *reply_ticket == ticket => Some(reply.clone()),
            _ => None,
        })
    }

    #[track_caller]
    fn call(&mut self, host: HostId, op: Op) -> Reply {
        let ticket = self.send(host, op);
        self.run_until(secs(30), |bench| bench.reply(host, ticket).is_some());
        self.reply(host, ticket).expect("the response has arrived")
    }

    #[track_caller]
    fn call_ok(&mut self, host: HostId, op: Op) -> ZkOpResult {
        self.call(host, op).expect("it succeeds")
    }

    #[track_caller]
    fn call_err(&mut self, host: HostId, op: Op) -> ZkError {
        self.call(host, op).expect_err("it fails").error
    }

    /// Returns a znode's stat in the latest tree.
    fn stat(&self, path: &str) -> Option<Stat> {
        self.world.znodes()?.get(path).map(|znode| znode.stat)
    }

    fn facts(&self) -> Vec<ZooKeeperFact> {
        let fact = |event: &TraceEvent| match &event.kind {
            TraceKind::Fact(Fact::ZooKeeper(fact)) => Some(fact.clone()),
            _ => None,
        };
        self.world.untaken_trace().iter().filter_map(fact).collect()
    }

    /// Returns the messages that a host sent and received, with their times.
    fn messages(&self, host: HostId) -> Vec<(SimTime, ZkMessage)> {
        let message = |event: &TraceEvent| match &event.kind {
            TraceKind::Sent { packet, message: Message::ZooKeeper(message) }
                if [packet.from, packet.to].contains(&host) =>
            {
                Some((event.at, (**message).clone()))
            }
            _ => None,
        };
        self.world.untaken_trace().iter().filter_map(message).collect()
    }
}

fn create(path: &str) -> Op {
    create_as(path, CreateMode::Persistent)
}

fn create_as(path: &str, mode: CreateMode) -> Op {
    Op::Create { path: path.into(), data: None, mode }
}

fn set(path: &str, data: &str, version: i32) -> Op {
    Op::SetData { path: path.into(), data: Some(data.into()), version }
}

fn delete(path: &str, version: i32) -> Op {
    Op::Delete { path: path.into(), version }
}

fn exists(path: &str, watch: bool) -> Op {
    Op::Exists { path: path.into(), watch }
}

fn get(path: &str, watch: bool) -> Op {
    Op::GetData { path: path.into(), watch }
}

fn children(path: &str, watch: bool) -> Op {
    Op::GetChildren { path: path.into(), watch }
}
