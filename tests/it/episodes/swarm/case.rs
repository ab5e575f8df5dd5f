//! Random clusters with steady traffic, and one to three faults or operator commands.

use terrarium_base::reports::{Setting, SettingOwner};
use terrarium_base::{Rng, SimDuration, SimTime};
use terrarium_protocol::wire::ApiKey;

/// Every cluster has settled by this time.
pub(super) const SETTLED_AT: SimTime = SimTime(20_000_000);

/// Enough that a partition is hardly ever idle for half a second.
const RECORDS_PER_PARTITION: u64 = 14;

pub(super) struct Case {
    pub(super) seed: u64,
    cluster: String,
    /// The topic, and anything else that every replay needs.
    topic: String,
    producer: String,
    consumer: String,
    consumers: u64,
    pub(super) actions: Vec<Action>,
    pub(super) end: SimTime,
}

pub(super) struct Action {
    pub(super) kind: &'static str,
    pub(super) at: SimTime,
    pub(super) line: String,
    /// The hosts whose roles decide what it does.
    pub(super) targets: Vec<String>,
    /// Whether it hits an earlier action's target again, whatever role that has left it with.
    pub(super) is_repeat: bool,
    /// For a request fault, the API and the client that it waits for.
    pub(super) request: Option<(ApiKey, &'static str)>,
    repair: Option<(SimTime, String)>,
    /// A line that completes the action a moment later.
    sequel: Option<&'static str>,
}

struct Shape {
    brokers: u64,
    partitions: u64,
    consumers: u64,
    /// `controller 101` or `zookeeper 1`, and so on.
    voters: Vec<String>,
}

fn pick<T: Clone>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize].clone()
}

impl Case {
    pub(super) fn generate(seed: u64) -> Self {
        let rng = &mut Rng::stream(seed, "explanations");
        let has_zookeeper = rng.below(5) == 0;
        let voters = (1..=pick(rng, &[1, 3, 3])).map(|n| match has_zookeeper {
            true => format!("zookeeper {n}"),
            false => format!("controller {}", 100 + n),
        });
        let voters = voters.collect();
        let shape =
            Shape { brokers: 3 + rng.below(2), partitions: 2 + rng.below(3), consumers: 1 + rng.below(3), voters };

        let cluster = format!(
            "cluster --brokers {} --{} {} --racks a,b,c --network {} --set offsets.topic.num.partitions=1 \
             --set share.coordinator.state.topic.num.partitions=1 --set transaction.state.log.num.partitions=1 \
             --set offsets.topic.replication.factor={}",
            shape.brokers,
            if has_zookeeper { "zookeeper" } else { "controllers" },
            shape.voters.len(),
            pick(rng, &["datacenter", "datacenter", "teaching"]),
            pick(rng, &[3, 3, 3, 1]),
        );
        let (factor, min_isr) = pick(rng, &[(3, 2), (3, 2), (3, 1), (2, 1), (2, 2), (1, 1)]);
        let mut topic = format!(
            "kafka-topics.sh --create --topic t --partitions {} --replication-factor {factor} --config min.insync.replicas={min_isr}",
            shape.partitions
        );
        let producer = format!(
            "producer p --topic t --rate {}/s --keys uniform:10000 --command-property acks={}",
            RECORDS_PER_PARTITION * shape.partitions,
            pick(rng, &["all", "all", "1"])
        );

        let mut protocols = vec![
            "",
            "--command-property partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
            "--command-property group.instance.id=NAME",
        ];
        protocols
            .extend(["--command-property group.protocol=consumer", "--share"].into_iter().filter(|_| !has_zookeeper));
        let mut consumer = format!("consumer NAME --topic t --group g {}", pick(rng, &protocols));

        let mut actions: Vec<Action> = Vec::new();
        let (wanted, mut at) = (1 + rng.below(3) as usize, SETTLED_AT + SimDuration::from_millis(rng.below(5_000)));

        // These need some preparation, or come as a series.
        let extra = &mut Rng::stream(seed, "prepared actions");
        match extra.below(16) {
            0 => {
                let first = extra.below(shape.brokers);
                let replicas = Vec::from_iter((0..factor).map(|n| 1 + (first + n) % shape.brokers));
                let plan =
                    format!(r#"{{"version":1,"partitions":[{{"topic":"t","partition":0,"replicas":{replicas:?}}}]}}"#);
                topic += &format!("\necho '{plan}' > plan.json");
                let line = "kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json".into();
                actions.push(Action::new("reassignment", at, line));
            }
            1 if !consumer.contains("--share") => {
                topic += "\nproducer tx --topic t --command-property transactional.id=tx --command-property transaction.timeout.ms=30000";
                consumer += " --command-property isolation.level=read_committed";
                let begin = Action::new("transaction", at, "begin tx".into());
                actions.push(Action { sequel: Some("send tx value=a partition=0"), ..begin });
            }
            2 if !consumer.contains("--share") => {
                consumer += " --command-property max.poll.interval.ms=20000";
                let tune = Action::new("stuck consumer", at, "tune consumer c1 --work 1h".into());
                actions.push(Action { targets: vec!["consumer c1".into()], ..tune });
            }
            3 => {
                if !consumer.contains("--share") && !consumer.contains("group.protocol") {
                    consumer += pick(extra, &["", " --command-property session.timeout.ms=10000"]);
                }

                // In ZooKeeper mode, a broker exits if it's back before its old session has expired.
                let targets = [("consumer c1", "restart"), ("broker 1", "start")];
                let (target, repair) = pick(extra, &targets[..if has_zookeeper { 1 } else { 2 }]);
                for _ in 0..wanted.max(2) {
                    let repaired_at = at + SimDuration::from_millis(1 + extra.below(5_000));
                    actions.push(Action {
                        targets: vec![target.into()],
                        is_repeat: !actions.is_empty(),
                        repair: Some((repaired_at, format!("{repair} {target}"))),
                        ..Action::new("crash loop", at, format!("crash {target}"))
                    });
                    at = repaired_at + SimDuration::from_millis(1_000 + extra.below(10_000));
                }
            }
            _ => {}
        }

        while actions.len() < wanted {
            let action = Action::generate(rng, &shape, &consumer, at);

            // A second fault for the same process would be rejected, or undone by the first one's repair.
            let conflicts = |other: &Action| {
                let has_rack = action.line.contains("rack") || other.line.contains("rack");
                let is_process = |it: &Action| {
                    it.targets.iter().any(|target| !target.contains("consumer") && !target.contains("producer"))
                };
                action.line == other.line
                    || action.targets.iter().any(|target| other.targets.contains(target))
                        && (action.targets.len() == 1 || other.targets.len() == 1 || action.targets == other.targets)
                    || has_rack && is_process(&action) && is_process(other)
            };
            if !actions.iter().any(conflicts) {
                actions.push(action);
                at += SimDuration::from_millis(pick(rng, &[0, 1, 1]) * rng.below(15_000));
            }
        }

        let repairs = actions.iter().filter_map(|action| Some(action.repair.as_ref()?.0 + SimDuration::from_secs(15)));
        let end = repairs.fold(at + SimDuration::from_secs(55), SimTime::max);
        Self { seed, cluster, topic, producer, consumer, consumers: shape.consumers, actions, end }
    }

    /// Returns the script with only the actions in a bit set, each with its repair. A `setting` applies from the start.
    pub(super) fn script(&self, subset: usize, setting: Option<&Setting>) -> String {
        let flag = |owner, flag: &str| {
            let Some(setting) = setting.filter(|setting| setting.owner == owner) else { return String::new() };
            let names = [&setting.name].into_iter().chain(&setting.minimum);
            names.map(|name| format!(" {flag} {name}={}", setting.suggestion.unwrap())).collect()
        };
        let consumer_flag = flag(SettingOwner::Consumer, "--command-property");
        let producer_flag = flag(SettingOwner::Producer, "--command-property");

        // The transactional producer is the last line of the preparation.
        let preparation = self.topic.clone() + if self.topic.contains("producer tx") { &producer_flag } else { "" };
        let mut lines = vec![self.cluster.clone() + &flag(SettingOwner::Cluster, "--set"), preparation];
        lines.extend((1..=self.consumers).map(|n| self.consumer.replace("NAME", &format!("c{n}")) + &consumer_flag));
        lines.push(self.producer.clone() + &producer_flag);

        let chosen = self.actions.iter().enumerate().filter(|(index, _)| subset & (1 << index) != 0);
        for (_, action) in chosen {
            let suffix = if action.line.starts_with("consumer") { &consumer_flag } else { "" };
            lines.push(format!("at {}ms {}{suffix}", action.at.0 / 1_000, action.line));
            lines.extend(action.sequel.map(|line| format!("at {}ms {line}", action.at.0 / 1_000 + 500)));
            lines.extend(action.repair.iter().map(|(at, line)| format!("at {}ms {line}", at.0 / 1_000)));
        }
        lines.join("\n")
    }
}

impl Action {
    fn new(kind: &'static str, at: SimTime, line: String) -> Self {
        Self { kind, at, line, targets: Vec::new(), is_repeat: false, request: None, repair: None, sequel: None }
    }

    fn generate(rng: &mut Rng, shape: &Shape, consumer_line: &str, at: SimTime) -> Self {
        let id = 1 + rng.below(shape.brokers);
        let broker = format!("broker {id}");
        let other = format!("broker {}", 1 + (id + rng.below(shape.brokers - 1)) % shape.brokers);
        let voter = pick(rng, &shape.voters);
        let name = format!("c{}", 1 + rng.below(shape.consumers));
        let (consumer, producer) = (format!("consumer {name}"), "producer p".to_owned());
        let rack = format!("rack {}", pick(rng, &["a", "b", "c"]));
        let alter = "kafka-configs.sh --alter --entity-type";

        let on = |kind, verb: &str, host: &String, repair: &str| {
            (
                kind,
                format!("{verb} {host}"),
                vec![host.clone()],
                (!repair.is_empty()).then(|| format!("{repair} {host}")),
            )
        };
        let between = |kind, verb: &str, a: &String, b: &String, flags: &str| {
            let mut targets = vec![a.clone(), b.clone()];
            targets.sort();
            (kind, format!("{verb} {a} {b}{flags}"), targets, Some(format!("heal {a} {b}")))
        };
        let slow = |kind, part: &str, factor: u32| {
            (
                kind,
                format!("slow {part} {broker} x{factor}"),
                vec![broker.clone()],
                Some(format!("slow {part} {broker} x1")),
            )
        };
        let command = |kind, line: String| (kind, line, Vec::new(), None);

        let mut request = None;
        let (kind, line, targets, repair) = match rng.below(36) {
            0..=2 => on("crash broker", "crash", &broker, "start"),
            3..=4 => on("power-loss broker", "power-loss", &broker, "start"),
            5 => on("stop broker", "stop", &broker, "start"),
            6 => on("restart broker", "restart", &broker, ""),
            7..=8 => on("pause broker", "pause", &broker, "resume"),
            9..=10 => on("crash voter", "crash", &voter, "start"),
            11 => on("pause voter", "pause", &voter, "resume"),
            12..=13 => between("cut brokers", "cut", &broker, &other, ""),
            14 => between("cut voter", "cut", &broker, &voter, ""),
            15 => between("cut producer", "cut", &producer, &broker, ""),
            16 => between("cut consumer", "cut", &consumer, &broker, ""),
            17 => on("rack", pick(rng, &["crash", "power-loss"]), &rack, "start"),
            18 => on("rack", "cut", &rack, "heal"),
            19 => {
                between("slow link", "slow link", &broker, pick(rng, &[&other, &producer, &consumer]), " --latency 2s")
            }
            20 => slow("slow disk", "disk", 5_000),
            21 => slow("slow cpu", "cpu", 3),
            22 => on("fail disk", "fail disk", &broker, ""),
            23..=24 => on("crash consumer", "crash", &consumer, "restart"),
            25 => on("pause consumer", "pause", &consumer, "resume"),
            26 => ("close consumer", format!("close {name}"), vec![consumer.clone()], None),
            27 => on("restart consumer", "restart", &consumer, ""),
            28 => (
                "add consumer",
                consumer_line.replace("NAME", "extra").trim().into(),
                vec!["consumer extra".into()],
                None,
            ),
            29 => ("busy", format!("busy {name} {}s", 5 + rng.below(30)), vec![consumer.clone()], None),
            30 => on("pause producer", "pause", &producer, "resume"),
            31 => {
                let (produce, fetch) = ((ApiKey::Produce, "producer p"), (ApiKey::Fetch, "consumer c1"));
                let faults = [
                    ("drop next Produce --client p", produce),
                    ("delay next Produce 8s --client p", produce),
                    ("drop next Fetch --client c1", fetch),
                ];
                let (fault, awaited) = pick(rng, &faults);
                request = Some(awaited);
                command("request fault", fault.into())
            }
            32 => ("reset", format!("reset {producer} {broker}"), vec![producer.clone(), broker.clone()], None),
            33 => command("min ISR", format!("{alter} topics --entity-name t --add-config min.insync.replicas=3")),
            34 => command("quota", format!("{alter} clients --entity-name p --add-config producer_byte_rate=500")),
            _ => {
                command("election", "kafka-leader-election.sh --election-type preferred --topic t --partition 0".into())
            }
        };

        let repaired_at = at + SimDuration::from_millis(3_000 + rng.below(50_000));
        let repair = repair.filter(|_| rng.below(4) > 0).map(|line| (repaired_at, line));
        Self { targets, request, repair, ..Self::new(kind, at, line) }
    }
}
