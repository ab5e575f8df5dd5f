//! Exports a session as a shell script for the cluster in the exported Compose file.
//!
//! Kafka's tools run as they did in the session. A producer with a rate becomes the perf test, and a consumer becomes
//! the console consumer. Each runs in its own container, so Docker commands can crash and pause clients as well as
//! nodes.

use super::history::ExecutedCommand;
use super::{comment, compose, history, not_exported_comment};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::client::{CommonClientConfigs, ConsumerConfig, Keys, ProducerConfig, Reads, Workload};
use crate::script::{Fault, LocatedNode, Node, NodeChoice, Statement, quoted};
use crate::session::Session;
use crate::sim::{Cluster, ClusterCommand, Command, NodesFault, World, is_loopback};
use crate::tools::Invocation;
use std::borrow::Cow;
use terrarium_watch::queries::{consumer_configs, producer_configs};

const SCRIPT_HEADER: &str = include_str!("templates/head.sh");

/// The idle timeout for a console consumer that ran until Ctrl+C in the session. A real group takes seconds to form.
const CONSUMER_TIMEOUT_MS: u64 = 15_000;

const NO_SHARE_GROUPS: &str = "share groups need Kafka 4.2 or later, but the image is older";

const UNFLUSHED: &str = "the loss of unflushed data";

/// Script lines, or the reason that the command can't be exported.
type Lines = Result<String, &'static str>;

/// What `send` needs to know about its producer.
struct ExportedProducer {
    name: String,
    topic: String,
    /// Its configs, as console producer flags.
    flags: String,
    /// The shell word for its cluster's addresses.
    servers: &'static str,
}

struct ScriptWriter<'a> {
    session: &'a Session,
    /// The nodes that expressions resolved to, until a command uses them.
    chosen: Vec<NodeChoice>,
    producers: Vec<ExportedProducer>,
    /// The clients that have a container.
    containers: Vec<String>,
}

pub(super) fn script(session: &Session) -> String {
    let world = session.world();
    let assignment = |cluster| {
        format!(
            "{}={}\n",
            servers_variable(cluster).trim_matches(['"', '$']),
            compose::bootstrap_servers(world, cluster)
        )
    };
    let mut text = SCRIPT_HEADER.replace("@SERVERS@", &world.clusters().map(assignment).collect::<String>());
    for cluster in world.clusters() {
        text += &format!("wait_for {} {}\n", servers_variable(cluster), world.spec_of(cluster).brokers.len());
    }
    text.push('\n');
    if session.outside().next().is_some() {
        text += &comment("#", "Not exported: what real clients sent through the gateway.");
    }
    let chosen = session.chosen().iter().cloned().collect();
    let mut writer = ScriptWriter { session, chosen, producers: Vec::new(), containers: Vec::new() };
    let commands = history::executed_commands(session);
    let mut now = commands.first().map_or(world.now(), |first| first.at);
    for (index, executed) in commands.iter().enumerate() {
        text += &sleep_line(&mut now, executed.at);
        let lines = match &executed.tool {
            Some((host, invocation)) => {
                let end = executed.exited_at.unwrap_or(world.now());
                let is_background = commands.get(index + 1).is_some_and(|next| next.at < end);
                now = if is_background { now } else { now.max(end) };
                tool_command(
                    invocation,
                    servers_variable(world.cluster_of(*host)),
                    end.since(executed.at),
                    is_background,
                )
            }
            None => writer.command(executed),
        };
        text += &lines.unwrap_or_else(|reason| not_exported_comment("#", &executed.text, reason));
    }
    text += &sleep_line(&mut now, world.now());
    text + "\nwait\necho 'The cluster is still running. To remove it: docker compose --profile later down \
     --remove-orphans'\n"
}

/// Returns the shell word for a cluster's addresses.
fn servers_variable(cluster: Cluster) -> &'static str {
    if cluster == Cluster::First { "\"$SERVERS\"" } else { "\"$SECOND_SERVERS\"" }
}

/// Returns the shell word for the addresses of the cluster that a client bootstraps from.
fn servers_of(world: &World, config: &CommonClientConfigs) -> &'static str {
    let reaches = |to: &Endpoint| {
        let is_same_broker =
            |broker: &Endpoint| broker.port == to.port && (broker.host == to.host || is_loopback(&to.host));
        world.addresses(Cluster::Second).iter().any(is_same_broker)
    };
    servers_variable(if config.bootstrap.first().is_some_and(reaches) { Cluster::Second } else { Cluster::First })
}

/// Returns `preferred` if it `fits`, or else the first of `<0>`, `<1>`, and so on that does.
fn pick_marker(preferred: &str, fits: &dyn Fn(&str) -> bool) -> String {
    let mut candidates = std::iter::once(preferred.to_owned()).chain((0..u32::MAX).map(|n| format!("<{n}>")));
    candidates.find(|it| fits(it)).unwrap_or_default()
}

/// Returns the `sleep` line that waits for `until`, rounded down to a tenth of a second.
fn sleep_line(now: &mut SimTime, until: SimTime) -> String {
    let tenths = until.max(*now).since(*now).0 / 100_000;
    *now += SimDuration::from_millis(tenths * 100);
    if tenths == 0 { String::new() } else { format!("sleep {}.{}\n", tenths / 10, tenths % 10) }
}

/// Returns the start of a pipeline that feeds `text` to a command's standard input.
fn stdin_pipe(text: &str) -> String {
    let lines: Vec<String> = text.lines().map(quoted).collect();
    if lines.is_empty() { "true | ".into() } else { format!("printf '%s\\n' {} | ", lines.join(" ")) }
}

fn tool_command(invocation: &Invocation, servers: &str, duration: SimDuration, is_background: bool) -> Lines {
    let Invocation { tool, args, stdin, files, .. } = invocation;
    if !tool.starts_with("kafka-") || tool == "kafka-dump-log" {
        return Err("it needs more than a connection to the brokers");
    }
    if tool.contains("avro") || args.iter().any(|word| word.contains("io.confluent.")) {
        return Err("Apache's image doesn't have Confluent's Avro tools and classes");
    }
    let is_share_config = |word: &String| word.starts_with("share.") || word.contains("errors.deadletterqueue.");
    if tool.contains("share-") || args.iter().any(is_share_config) {
        return Err(NO_SHARE_GROUPS);
    }
    let args = invocation.args_before_4_2().ok_or("one of its flags needs Kafka 4.2, and the image is older")?;
    let bootstrap_args = invocation.bootstrap_server().map_or(0..0, |(words, _)| words);
    let mut words: Vec<String> = Vec::new();
    for (_, word) in args.iter().enumerate().filter(|(at, _)| !bootstrap_args.contains(at)) {
        let property = word.split_once('=').filter(|_| word.starts_with('-')).map_or(&**word, |(_, value)| value);
        if property.starts_with("bootstrap.servers=") {
            // If the preceding flag takes only this property, drop the flag too.
            words.pop_if(|flag| flag.starts_with('-') && flag.ends_with("property"));
        } else {
            words.push(quoted(word));
        }
    }
    let is_list = |word: &String| word.starts_with("--producer-") && "--producer-props".starts_with(&**word);
    match (tool.as_str(), words.iter().position(is_list)) {
        ("kafka-producer-perf-test", Some(at)) => words.insert(at + 1, format!("bootstrap.servers={servers}")),
        ("kafka-producer-perf-test", None) => words.push(format!("--producer-props bootstrap.servers={servers}")),
        ("kafka-cluster", _) => words.push(format!("--bootstrap-server {servers}")),
        _ => words.insert(0, format!("--bootstrap-server {servers}")),
    }
    if tool == "kafka-console-consumer" && !args.iter().any(|word| word.starts_with("--timeout-ms")) {
        words.push(format!(
            "--timeout-ms {}",
            CONSUMER_TIMEOUT_MS.max(if is_background { duration.0 / 1_000 } else { 0 })
        ));
    }
    let uses_sasl = args.iter().chain(files.iter().map(|(_, text)| text)).any(|text| text.contains("SASL_"));
    let mut text = omissions_comment(&[uses_sasl.then_some("the SASL listener, so this tool can't log in")]);
    text.extend(files.iter().map(|(path, text)| format!("{}write_file {}\n", stdin_pipe(text), quoted(path))));
    text.extend(stdin.as_deref().or(invocation.reads_input().then_some("")).map(stdin_pipe));
    Ok(format!("{text}kafka {tool}.sh {}{}\n", words.join(" "), if is_background { " &" } else { "" }))
}

/// Formats the configs that differ from `defaults`, each after `flag`.
fn property_flags(flag: &str, configs: Vec<(&str, String)>, defaults: &[(&str, String)]) -> String {
    let is_omitted = |name: &str| {
        matches!(name, "bootstrap.servers" | "partitioner")
            || name.starts_with("transaction")
            || name.starts_with("sasl.")
            || name == "security.protocol"
    };
    let overrides = configs.into_iter().filter(|config| !defaults.contains(config) && !is_omitted(config.0));
    overrides.map(|(name, value)| format!("{flag} {}", quoted(&format!("{name}={value}")))).collect()
}

impl ScriptWriter<'_> {
    fn command(&mut self, executed: &ExecutedCommand) -> Lines {
        let header = comment("#", &executed.text);
        let lines = match executed.statement.clone() {
            Some(Statement::Fault(fault)) => self.fault(&fault, executed.at),
            Some(Statement::Change(command)) => {
                let addressed = command.addressed(self.session.world()).map(Cow::into_owned);
                self.change(addressed.unwrap_or(command))
            }
            _ => Err("it only exists in the simulation"),
        };
        Ok(header + &lines?)
    }

    fn change(&mut self, command: Command) -> Lines {
        match command {
            Command::Producer { name, topic, config, workload } => Ok(self.producer(name, topic, &config, workload)),
            Command::Consumer { config, .. } if config.share.enabled => Err(NO_SHARE_GROUPS),
            Command::Consumer { name, reads, config } => self.consumer(name, reads, &config),
            Command::Send { producer, key, value, partition, topic, timestamp_ms, headers } => {
                let found = self.producers.iter().rfind(|it| it.name == producer);
                let ExportedProducer { topic: default_topic, flags, servers, .. } =
                    found.ok_or("its producer wasn't exported")?;
                let is_plain = partition.is_none() && timestamp_ms.is_none() && headers.is_empty();
                let note =
                    (!is_plain).then(|| comment("#", "Not exported: this record's partition, timestamp, and headers."));
                let (_, topic) = self.session.world().split_name(topic.as_ref().unwrap_or(default_topic));
                let mut flags = format!("--topic {}{flags}", quoted(topic));
                let mut record = String::new();
                if let Some(key) = &key {
                    // The console producer splits a line at its first separator.
                    let separator = pick_marker("\t", &|it| !key.contains(it));
                    flags += " --property parse.key=true";
                    if separator != "\t" {
                        flags += &format!(" --property 'key.separator={separator}'");
                    }
                    record = format!("{key}{separator}");
                }
                let null = pick_marker("NULL", &|it| key.as_deref() != Some(it));
                if value.is_none() {
                    flags += &format!(" --property {}", quoted(&format!("null.marker={null}")));
                }
                record += value.as_deref().unwrap_or(&null);
                let tool = format!("kafka kafka-console-producer.sh --bootstrap-server {servers} {flags}\n");
                Ok(note.unwrap_or_default() + &stdin_pipe(&(record + "\n")) + &tool)
            }
            Command::Close { client } => Ok(format!("docker stop {}\n", self.container(&client)?)),
            Command::Broker(broker) => Ok(format!("docker compose up -d broker-{}\n", broker.id)),
            Command::Clusters(ClusterCommand::Nodes(name, fault)) => {
                let world = self.session.world();
                let nodes = world.servers_of(world.cluster_named(&name).unwrap_or(Cluster::First));
                let services: String = nodes.map(|(_, server)| format!(" {}", compose::service_name(server))).collect();
                let note = omissions_comment(&[(fault == NodesFault::PowerLoss).then_some(UNFLUSHED)]);
                Ok(format!(
                    "{note}docker compose {}{services}\n",
                    if fault == NodesFault::Start { "start" } else { "kill" }
                ))
            }
            Command::Controller(_) => Err("the image's quorum is static"),
            Command::Rack(..) => Err("Compose has no racks, so name each broker instead"),
            Command::Flush { .. } => Ok(String::new()),
            _ => Err("Kafka's tools can't do this"),
        }
    }

    fn producer(&mut self, name: String, topic: String, config: &ProducerConfig, workload: Option<Workload>) -> String {
        let configs =
            |flag| property_flags(flag, producer_configs(config), &producer_configs(&ProducerConfig::default()));
        let omissions = [
            config.transactional_id.as_ref().map(|_| "its transactions"),
            config.librdkafka_partitioner.as_ref().map(|_| "librdkafka's partitioner"),
            config.common.uses_sasl.then_some("its SASL authentication"),
            (config.common.avro != CommonClientConfigs::default().avro)
                .then_some("its Avro schema, so its records aren't Avro"),
            workload.as_ref().filter(|it| it.value_size.0 != it.value_size.1).map(|_| "its varying record sizes"),
            workload
                .as_ref()
                .filter(|it| it.value_size.1 == 0)
                .map(|_| "its empty values, which have one byte instead"),
            workload.as_ref().filter(|it| it.keys != Keys::None).map(|_| "its keys"),
            workload.as_ref().and_then(|it| it.burst).map(|_| "its bursts, which are sent at a steady rate instead"),
        ];
        let (mut text, servers) = (omissions_comment(&omissions), servers_of(self.session.world(), &config.common));
        if let Some(Workload { interval, burst, value_size: (min_size, max_size), .. }) = workload {
            let per_second = |records: u32, every: SimDuration| f64::from(records) * 1e6 / every.0.max(1) as f64;
            let rate = interval.map_or(0.0, |it| per_second(1, it))
                + burst.map_or(0.0, |it| per_second(it.records, it.interval));
            text += &format!(
                "client {name} kafka-producer-perf-test.sh --topic {} --throughput {} --record-size {} \\\n  \
                 --num-records 100000000 --producer-props bootstrap.servers={servers}{}\n",
                quoted(&topic),
                ((rate * 1e6 + 0.5) as u64).max(1) as f64 / 1e6,
                ((min_size + max_size) / 2).max(1),
                configs("")
            );
            self.containers.push(name.clone());
        }
        self.producers.push(ExportedProducer { name, topic, flags: configs(" --producer-property"), servers });
        text
    }

    fn consumer(&mut self, name: String, reads: Reads, config: &ConsumerConfig) -> Lines {
        let subscription = match reads {
            Reads::All(topics) | Reads::Topics(topics) if topics.len() == 1 => {
                format!("--topic {}", quoted(&topics[0]))
            }
            Reads::All(topics) | Reads::Topics(topics) => format!("--include {}", quoted(&topics.join("|"))),
            Reads::Pattern(pattern) | Reads::BrokerPattern(pattern) => format!("--include {}", quoted(&pattern)),
            Reads::Partitions(partitions) => match &partitions[..] {
                [tp] => format!("--topic {} --partition {}", quoted(&tp.topic), tp.partition),
                _ => return Err("the console consumer can be assigned only one partition"),
            },
        };
        let defaults = ConsumerConfig::default();
        let omissions = [
            (config.application != defaults.application)
                .then_some("how its application processes records and commits offsets"),
            config.common.uses_sasl.then_some("its SASL authentication"),
            (config.common.avro != defaults.common.avro).then_some("its Avro deserializer"),
        ];
        let servers = servers_of(self.session.world(), &config.common);
        let configs = property_flags(" --consumer-property", consumer_configs(config), &consumer_configs(&defaults));
        let line =
            format!("client {name} kafka-console-consumer.sh --bootstrap-server {servers} {subscription}{configs}\n");
        self.containers.push(name);
        Ok(omissions_comment(&omissions) + &line)
    }

    fn container(&self, client: &str) -> Lines {
        let has_container = self.containers.iter().any(|name| name == client);
        has_container.then(|| format!("terrarium-{client}")).ok_or("that client has no container")
    }

    fn fault(&mut self, fault: &Fault, at: SimTime) -> Lines {
        let (verb, LocatedNode { node, .. }) = match fault {
            Fault::StartAll => return Ok("docker compose start\n".into()),
            Fault::Crash(named) | Fault::PowerLoss(named) => ("kill", named),
            Fault::Stop(named) => ("stop -t 60", named),
            Fault::Start(named) => ("start", named),
            Fault::Restart(named) => ("restart -t 60", named),
            Fault::Pause(named) => ("pause", named),
            Fault::Resume(named) => ("unpause", named),
            _ => return Err("Docker has no command for this fault"),
        };
        let world = self.session.world();
        let host = match node {
            Node::Producer(name) | Node::Consumer(name) => {
                return Ok(format!("docker {verb} {}\n", self.container(name)?));
            }
            Node::Broker(id) | Node::Controller(id) => {
                world.servers().find(|(_, server)| server.id() == *id).map(|(host, _)| host)
            }
            Node::ZooKeeper(id) => world.host_named(&format!("zookeeper {id}")),
            Node::Found(_) => {
                let index = self.chosen.iter().position(|it| it.at == at);
                index.and_then(|index| self.chosen.remove(index).host(world))
            }
            _ => None,
        };
        let service = world.host_name(host.ok_or("that node has no container")?).replace(' ', "-");
        let omissions = [
            matches!(node, Node::Found(_)).then_some(
                "the node lookup (this is the node that the session found, and a real cluster may pick another)",
            ),
            matches!(fault, Fault::PowerLoss(_)).then_some(UNFLUSHED),
        ];
        Ok(format!("{}docker compose {verb} {service}\n", omissions_comment(&omissions)))
    }
}

/// Returns a comment that lists what the exported command leaves out.
fn omissions_comment(omissions: &[Option<&str>]) -> String {
    let omissions: Vec<&str> = omissions.iter().flatten().copied().collect();
    if omissions.is_empty() { String::new() } else { comment("#", &format!("Not exported: {}.", omissions.join("; "))) }
}
