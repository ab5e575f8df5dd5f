//! Injects a random sequence of faults and admin operations.

use super::{Explorer, chance, client_hosts, has_disk, node_hosts, pick_random, shares};
use crate::base::{EventId, Rng, SimDuration, uuid_text};
use crate::machine::TransactionCall;
use crate::sim::TraceKind;

const FIRST_ADDED_CONTROLLER_ID: i32 = 201;

const MAX_STEPS: u64 = 30;

/// Commands an operator runs to diagnose a cluster. Each must terminate, whatever state the cluster is in.
const DIAGNOSTIC_COMMANDS: [&str; 10] = [
    "kafka-topics.sh --describe",
    "kafka-consumer-groups.sh --describe --all-groups",
    "kafka-get-offsets.sh",
    "kafka-log-dirs.sh --describe",
    "kafka-configs.sh --describe --entity-type brokers",
    "kafka-metadata-quorum.sh describe --replication",
    "kafka-features.sh describe",
    "kafka-reassign-partitions.sh --list",
    "kafka-transactions.sh list",
    "kafka-transactions.sh describe-producers --topic t0 --partition 0",
];

/// The traditional way to force a controller election on ZooKeeper.
const FORCE_CONTROLLER_ELECTION: &str = "zookeeper-shell.sh localhost:2181 delete /controller";

/// APIs that clients call, each with an error that they have to recover from.
const RETRIABLE_ERRORS: [(&str, &str); 11] = [
    ("Produce", "NOT_LEADER_OR_FOLLOWER"),
    ("Produce", "REQUEST_TIMED_OUT"),
    ("Fetch", "NOT_LEADER_OR_FOLLOWER"),
    ("FindCoordinator", "COORDINATOR_NOT_AVAILABLE"),
    ("JoinGroup", "NOT_COORDINATOR"),
    ("SyncGroup", "REBALANCE_IN_PROGRESS"),
    ("Heartbeat", "NOT_COORDINATOR"),
    ("ConsumerGroupHeartbeat", "NOT_COORDINATOR"),
    ("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS"),
    ("TxnOffsetCommit", "NOT_COORDINATOR"),
    ("EndTxn", "NOT_COORDINATOR"),
];

/// A random walk through a cluster's states.
pub(super) struct Walk<'a, 'b> {
    rng: &'a mut Rng,
    explorer: &'a mut Explorer<'b>,
    /// The maximum time between two steps.
    max_gap_ms: u64,
    /// The fault kinds this walk uses. Walks with only a few kinds find different bugs than walks with all of them.
    kinds: Vec<StepKind>,
    /// The number to use in the next new topic's name.
    next_topic: u64,
    /// Clients that the walk has crashed.
    crashed: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StepKind {
    Crash,
    PowerLoss,
    Stop,
    Start,
    Pause,
    Resume,
    Cut,
    Heal,
    SlowLink,
    Reset,
    Message,
    Skew,
    Slow,
    Disk,
    Client,
    Admin,
    Diagnose,
    Transaction,
    Voters,
    Reassign,
    Quota,
    /// Only in clusters with share groups.
    Share,
    /// This and the next are only in some walks.
    Request,
    Bandwidth,
}

const STEP_KINDS: [StepKind; 21] = [
    StepKind::Crash,
    StepKind::PowerLoss,
    StepKind::Stop,
    StepKind::Start,
    StepKind::Pause,
    StepKind::Resume,
    StepKind::Cut,
    StepKind::Heal,
    StepKind::SlowLink,
    StepKind::Reset,
    StepKind::Message,
    StepKind::Skew,
    StepKind::Slow,
    StepKind::Disk,
    StepKind::Client,
    StepKind::Admin,
    StepKind::Diagnose,
    StepKind::Transaction,
    StepKind::Voters,
    StepKind::Reassign,
    StepKind::Quota,
];

impl<'a, 'b> Walk<'a, 'b> {
    pub(super) fn new(rng: &'a mut Rng, explorer: &'a mut Explorer<'b>, has_request_faults: bool) -> Self {
        let max_gap_ms = [200, 1_000, 3_000, 8_000][rng.below(4) as usize];
        let percent = [30, 60, 100][rng.below(3) as usize];
        // Every walk includes the steps that end faults.
        let recovery_kinds = [StepKind::Start, StepKind::Resume, StepKind::Heal];
        let chosen = STEP_KINDS.into_iter().filter(|kind| recovery_kinds.contains(kind) || chance(rng, percent));
        let mut kinds: Vec<StepKind> = chosen.collect();
        if explorer.world().consumers().any(|(_, consumer)| consumer.is_share()) {
            kinds.extend([StepKind::Share, StepKind::Share, StepKind::Client]);
        }
        if has_request_faults {
            kinds.extend([StepKind::Request; 4]);
            kinds.push(StepKind::Bandwidth);
        }
        Self { rng, explorer, max_gap_ms, kinds, next_topic: 10, crashed: Vec::new() }
    }

    /// Runs the walk to completion.
    pub(super) fn run(mut self) {
        self.explorer.advance_by(SimDuration::from_millis(self.rng.below(3_000)));
        for _ in 0..5 + self.rng.below(MAX_STEPS - 4) {
            self.step();
            let gap = SimDuration(self.rng.below(self.max_gap_ms * 1_000));
            self.explorer.advance_by(gap);
        }
    }

    fn step(&mut self) {
        let kind = self.kinds[self.rng.below(self.kinds.len() as u64) as usize];
        let line = match kind {
            StepKind::Crash => self.pick_node_in("running").map(|node| format!("crash {node}")),
            StepKind::PowerLoss => self.pick_node_in("running").map(|node| format!("power-loss {node}")),
            StepKind::Stop => self.pick_node_in("running").map(|node| format!("stop {node}")),
            StepKind::Start => self.pick_down_node().map(|node| format!("start {node}")),
            StepKind::Pause => self.pick_node_in("running").map(|node| format!("pause {node}")),
            StepKind::Resume => self.pick_node_in("paused").map(|node| format!("resume {node}")),
            StepKind::Cut => {
                self.pick_link().map(|(a, b)| format!("cut {a} {b}{}", pick_random(self.rng, &["", "", " --one-way"])))
            }
            StepKind::Heal if chance(self.rng, 50) => Some("heal".into()),
            StepKind::Heal => self.pick_link().map(|(a, b)| format!("heal {a} {b}")),
            StepKind::SlowLink => self.pick_link().map(|(a, b)| {
                let latency = pick_random(self.rng, &["100ms", "500ms", "2s", "6s"]);
                format!("slow link {a} {b} --latency {latency}")
            }),
            StepKind::Reset => self.pick_link().map(|(a, b)| format!("reset {a} {b}")),
            StepKind::Message => self.pick_in_flight_message().map(|message| match self.rng.below(2) {
                0 => format!("drop {}", message.0),
                _ => format!("delay {} {}ms", message.0, self.rng.below(5_000)),
            }),
            StepKind::Skew => {
                let offset = pick_random(self.rng, &["+500ms", "-500ms", "+30s", "-30s"]);
                self.pick_node_in("running").map(|node| format!("skew {node} {offset}"))
            }
            StepKind::Slow => {
                let (resource, factor) =
                    (pick_random(self.rng, &["disk", "cpu"]), pick_random(self.rng, &["x10", "x100", "x1000"]));
                let node = self.pick_node_in("running").filter(|node| resource == "cpu" || has_disk(node));
                node.map(|node| format!("slow {resource} {node} {factor}"))
            }
            StepKind::Disk => self.disk_command(),
            StepKind::Client => self.client_command(),
            StepKind::Diagnose => Some(pick_random(self.rng, &DIAGNOSTIC_COMMANDS).to_owned()),
            StepKind::Admin => self.admin_command(),
            StepKind::Transaction => self.transaction_command(),
            StepKind::Voters if self.explorer.world().spec().has_zookeeper() => {
                Some(FORCE_CONTROLLER_ELECTION.to_owned())
            }
            StepKind::Voters => self.voter_command(),
            StepKind::Reassign => self.reassign_command(),
            StepKind::Quota => self.quota_command(),
            StepKind::Share => self.share_group_command(),
            StepKind::Request => Some(self.request_fault()),
            StepKind::Bandwidth => {
                self.explorer.has_limited_bandwidth = true;
                Some(format!("limit bandwidth brokers {}", pick_random(self.rng, &["100kbit", "1Mbit", "none"])))
            }
        };
        if let Some(line) = line {
            self.explorer.run_command(&line);
        }
    }

    /// Returns the script names of the nodes that are in one of `states`.
    fn nodes_in(&self, states: &[&str]) -> Vec<String> {
        let world = self.explorer.world();
        let nodes = node_hosts(world).filter(|host| states.contains(&world.host_state(*host)));
        nodes.map(|host| world.host_name(host).to_owned()).collect()
    }

    fn pick_node_in(&mut self, state: &str) -> Option<String> {
        let nodes = self.nodes_in(&[state]);
        nodes.get(self.rng.below(nodes.len() as u64) as usize).cloned()
    }

    fn pick_down_node(&mut self) -> Option<String> {
        let nodes = self.nodes_in(&["crashed", "dark", "closed"]);
        nodes.get(self.rng.below(nodes.len() as u64) as usize).cloned()
    }

    /// Picks the two ends of a link: usually two nodes, sometimes a node and a client.
    fn pick_link(&mut self) -> Option<(String, String)> {
        let mut hosts = self.nodes_in(&["running", "paused", "crashed", "dark", "closed"]);
        let first = hosts.remove(self.rng.below(hosts.len() as u64) as usize);
        if chance(self.rng, 20) {
            hosts = self.clients();
        }
        let second = hosts.get(self.rng.below(hosts.len() as u64) as usize).cloned()?;
        Some(if chance(self.rng, 50) { (first, second) } else { (second, first) })
    }

    fn clients(&self) -> Vec<String> {
        let world = self.explorer.world();
        client_hosts(world).into_iter().map(|host| world.host_name(host).to_owned()).collect()
    }

    /// Fails, fills, repairs, or replaces a disk.
    fn disk_command(&mut self) -> Option<String> {
        let (node, verb) = match self.pick_down_node().filter(|_| chance(self.rng, 50)) {
            Some(node) => (node, pick_random(self.rng, &["repair", "replace"])),
            None => (self.pick_node_in("running")?, pick_random(self.rng, &["fail", "fill", "repair"])),
        };
        let world = self.explorer.world();
        let (host, server) = world.servers().find(|(host, _)| world.host_name(*host) == node)?;
        // A controller's disk can't be replaced.
        let verb = if verb == "replace" && server.controller_listener().is_some() { "repair" } else { verb };
        let dirs = world.log_dirs(host);
        let dir = &dirs.get(self.rng.below(dirs.len() as u64) as usize)?.path;
        let free = if verb == "fill" { pick_random(self.rng, &["", " --free 3000"]) } else { "" };
        Some(format!("{verb} disk {node} --dir {dir}{free}"))
    }

    /// Drops, delays, or fails the clients' next requests of one API, or their responses.
    fn request_fault(&mut self) -> String {
        let (api, error) = RETRIABLE_ERRORS[self.rng.below(RETRIABLE_ERRORS.len() as u64) as usize];
        let fault = match self.rng.below(3) {
            0 => format!("drop next {api}"),
            1 => format!("delay next {api} {}ms", 1 + self.rng.below(8_000)),
            _ => format!("fail next {api} {error}"),
        };
        format!("{fault}{} --times {}", pick_random(self.rng, &["", " --response"]), 1 + self.rng.below(3))
    }

    fn pick_in_flight_message(&mut self) -> Option<EventId> {
        let now = self.explorer.world().now();
        let trace = self.explorer.take_trace();
        let sent: Vec<EventId> = trace
            .iter()
            .filter(|event| matches!(&event.kind, TraceKind::Sent { packet, .. } if packet.arrives > now))
            .map(|event| event.id)
            .collect();
        let is_gone = |id: &&EventId| !self.explorer.world().is_in_flight(**id);
        let in_flight: Vec<EventId> = sent.iter().filter(|id| !is_gone(id)).copied().collect();
        in_flight.get(self.rng.below(in_flight.len() as u64) as usize).copied()
    }

    fn client_command(&mut self) -> Option<String> {
        let clients = self.clients();
        let client = clients.get(self.rng.below(clients.len() as u64) as usize)?;
        let world = self.explorer.world();
        let host = world.host_named(client)?;
        if world.is_paused(host) {
            return Some(format!("resume {client}"));
        }
        let (pause, crash) = (format!("pause {client}"), format!("crash {client}"));
        Some(match self.rng.below(6) {
            0 => {
                self.crashed.push(client.clone());
                crash
            }
            1 => self.crashed.pop().map_or(pause, |crashed| format!("restart {crashed}")),
            2 => match client.starts_with("producer ") {
                true => format!("restart {client} --producer-property linger.ms={}", self.rng.below(200)),
                false => format!("restart {client} --consumer-property max.poll.records={}", 1 + self.rng.below(50)),
            },
            _ => pause,
        })
    }

    /// Picks a transaction call that a producer's current state allows.
    fn transaction_command(&mut self) -> Option<String> {
        let world = self.explorer.world();
        // A copier makes these calls automatically.
        let is_running_producer = |host| !world.is_paused(host) && world.host_name(host).starts_with("producer ");
        let running = world.producers().filter(|(host, _)| is_running_producer(*host));
        let lines = running.flat_map(|(_, producer)| {
            producer.transaction_calls().iter().map(|call| {
                let verb = match call {
                    TransactionCall::Begin => "begin",
                    TransactionCall::Abort => "abort",
                    TransactionCall::Commit | TransactionCall::SendOffsets => "commit",
                };
                format!("{verb} {}", producer.name())
            })
        });
        let lines: Vec<String> = lines.collect();
        lines.get(self.rng.below(lines.len() as u64) as usize).cloned()
    }

    /// Adds or removes a controller in a dynamic quorum. The initial controllers stay voters, because every node relies
    /// on them to find the leader.
    fn voter_command(&mut self) -> Option<String> {
        let world = self.explorer.world();
        let replicas = world.servers().filter_map(|(_, server)| server.raft().map(|raft| raft.replica()));
        let voters =
            replicas.max_by_key(|replica| replica.log().end_offset()).filter(|replica| replica.is_dynamic())?;
        let voters: Vec<i32> = voters.voters().keys().copied().collect();
        let controller_ids: Vec<i32> = world.controllers().iter().map(|controller| controller.id).collect();
        let was_added = |id: &&i32| **id >= FIRST_ADDED_CONTROLLER_ID;
        let (tool, number) = ("kafka-metadata-quorum.sh", self.rng.below(4));
        let last = controller_ids.iter().filter(was_added).max();
        match (number, last) {
            (0, Some(id)) if voters.contains(id) => {
                let directory = world.servers().find(|(_, server)| server.id() == *id)?.1.directory_id();
                let directory = uuid_text(directory);
                Some(format!("{tool} remove-controller --controller-id {id} --controller-directory-id {directory}"))
            }
            (1, None) => Some(format!("controller {FIRST_ADDED_CONTROLLER_ID}")),
            (1, Some(id)) if *id < FIRST_ADDED_CONTROLLER_ID + 2 => Some(format!("controller {}", id + 1)),
            (_, Some(id)) => Some(format!("{tool} --command-config controller-{id}.properties add-controller")),
            _ => None,
        }
    }

    /// Starts or cancels a partition reassignment.
    fn reassign_command(&mut self) -> Option<String> {
        let world = self.explorer.world();
        let topics = world.topics();
        let mut brokers: Vec<i32> = world.brokers().map(|(_, server)| server.id()).collect();
        let topic = topics.get(self.rng.below(topics.len() as u64) as usize)?;
        let partition = self.rng.below(topic.partitions as u64) as i32;
        let replicas: Vec<i32> = (0..1 + self.rng.below(brokers.len().min(3) as u64))
            .map(|_| brokers.remove(self.rng.below(brokers.len() as u64) as usize))
            .collect();
        let action = match self.rng.below(5) {
            0 => "--cancel",
            1 => "--execute --additional --throttle 20000",
            _ => "--execute --additional",
        };
        Some(self.explorer.plan_reassignment(&topic.name, partition, &replicas, action))
    }

    /// Sets a quota for one client, a default for each client, or one shared by all clients.
    fn quota_command(&mut self) -> Option<String> {
        let clients = self.clients();
        let (_, name) = clients.get(self.rng.below(clients.len() as u64) as usize)?.split_once(' ')?;
        let entity = match self.rng.below(3) {
            0 => &format!("--client {name}"),
            1 => "--client-defaults",
            _ => "--user-defaults",
        };
        let rate = pick_random(self.rng, &["300", "1000", "5000"]);
        let quota = match self.rng.below(5) {
            0 => "controller_mutation_rate=0.2",
            1 | 2 => &format!("producer_byte_rate={rate}"),
            _ => &format!("consumer_byte_rate={rate}"),
        };
        Some(format!("kafka-configs.sh --alter {entity} --add-config {quota}"))
    }

    /// Picks a command for a share group. Most need an empty group, so its members sometimes crash and time out first.
    fn share_group_command(&mut self) -> Option<String> {
        let is_member = |client: &String| client.starts_with("consumer s0m");
        match self.rng.below(4) {
            0 => {
                for member in self.clients().into_iter().filter(is_member) {
                    self.explorer.run_command(&format!("crash {member}"));
                    self.crashed.push(member);
                }
                self.explorer.advance_by(SimDuration::from_secs(50));
                self.explorer.run_command(&shares::random_admin_command(self.rng));
                self.explorer.advance_by(SimDuration::from_millis(self.rng.below(3_000)));
                for member in self.crashed.extract_if(.., |client| is_member(client)) {
                    self.explorer.run_command(&format!("restart {member}"));
                }
                None
            }
            _ => Some(shares::random_admin_command(self.rng)),
        }
    }

    /// Picks a random admin operation.
    fn admin_command(&mut self) -> Option<String> {
        let topics = self.explorer.world().topics();
        let topic = topics.get(self.rng.below(topics.len() as u64) as usize);
        let new_topic = format!("t{}", self.next_topic);
        self.next_topic += 1;
        Some(match (self.rng.below(7), topic) {
            (0, Some(topic)) => {
                let partitions = topic.partitions + 1 + self.rng.below(2) as i32;
                format!("kafka-topics.sh --alter --topic {} --partitions {partitions}", topic.name)
            }
            (1, Some(topic)) if topics.len() > 1 => format!("kafka-topics.sh --delete --topic {}", topic.name),
            (2, Some(_)) => {
                let kind = pick_random(self.rng, &["preferred", "unclean"]);
                format!("kafka-leader-election.sh --election-type {kind} --all-topic-partitions")
            }
            (3, Some(topic)) => {
                let config = pick_random(
                    self.rng,
                    &["min.insync.replicas=1", "min.insync.replicas=2", "unclean.leader.election.enable=true"],
                );
                let name = &topic.name;
                format!("kafka-configs.sh --alter --entity-type topics --entity-name {name} --add-config {config}")
            }
            _ => {
                let replicas = 1 + self.rng.below(3);
                let partitions = 1 + self.rng.below(3);
                format!(
                    "kafka-topics.sh --create --topic {new_topic} --partitions {partitions} --replication-factor {replicas}"
                )
            }
        })
    }
}
