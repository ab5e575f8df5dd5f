//! Completes a partly typed command with tools, flags, and the names of things in the cluster.

use super::{Usage, Vocabulary};
use crate::base::syntax::commands::{reads_input, tool_named, without_extension};
use crate::base::syntax::pasted;
use crate::base::{Sort, TopicPartition, natural_order};
use crate::scene::{ConsumerView, Role, Scene};
use crate::stage::group_word;
use crate::text::quoted;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// The replacement for the last word.
    pub text: String,
    /// A short description.
    pub about: String,
}

/// The possible completions, most likely first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completions {
    /// The byte offset of the word that they replace.
    pub from: usize,
    pub items: Vec<Completion>,
}

/// Verbs whose argument is a node, or a client's kind and name.
const NODE_VERBS: [&str; 12] =
    ["crash", "power-loss", "start", "stop", "restart", "pause", "resume", "cut", "heal", "skew", "link", "disk"];

/// Returns the terminal's tab completions for the end of `line`.
pub fn complete(line: &str, scene: &Scene, vocabulary: &Vocabulary) -> Completions {
    let start = line.rfind([';', '|', '&']).map_or(0, |at| at + 1);
    let from = line.rfind(char::is_whitespace).map_or(0, |at| at + line[at..].chars().next().map_or(1, char::len_utf8));
    let from = from.max(start);
    let (before, word) = (&line[start.min(from)..from], &line[from..]);
    let words: Vec<&str> = before.split_whitespace().filter(|word| *word != "$").collect();
    if let Some((at, tool)) = words.iter().enumerate().find_map(|(at, word)| Some((at, parse_tool_name(word)?))) {
        return Completions { from, items: complete_tool_args(tool, &words[at + 1..], word, scene, vocabulary) };
    }
    if words.is_empty() || word.contains("kafka-") {
        let folder = word.rfind(['/', '\\']).map_or(0, |at| at + 1);
        return Completions {
            from: from + folder,
            items: complete_first_word(&word[folder..], folder > 0, vocabulary),
        };
    }
    Completions { from, items: filter_matching(complete_command_args(&words, scene, vocabulary), word) }
}

/// Returns the tool that a line runs, wherever it appears in the line.
pub fn tool_called(line: &str) -> Option<&'static str> {
    line.split_whitespace().find_map(parse_tool_name)
}

/// Returns `true` if a line runs a tool that reads the following lines as input.
pub fn reads_lines(line: &str) -> bool {
    let mut words = line.split_whitespace();
    words.find_map(parse_tool_name).is_some_and(|tool| reads_input(tool, words.count()))
}

/// Returns `true` if a line typed while a tool is reading input is a command anyway, because it runs another tool,
/// stops or starts a container, or starts with `$`.
pub fn is_command(line: &str) -> bool {
    let first = line.split_whitespace().next().unwrap_or_default();
    let changes = |verb| matches!(verb, "stop" | "kill" | "restart" | "pause" | "unpause" | "start" | "up" | "down");
    first == "$"
        || pasted::calls_tool(line)
        || pasted::container_call(pasted::without_prompt(line)).is_some_and(|call| changes(call.verb))
        || matches!(first, "docker" | "kubectl" | "sudo") && tool_called(line).is_some()
}

/// Returns the tool that a word names, ignoring any directory.
fn parse_tool_name(word: &str) -> Option<&'static str> {
    tool_named(word.rsplit(['/', '\\']).next()?)
}

fn item(text: impl Into<String>, about: impl Into<String>) -> Completion {
    Completion { text: text.into(), about: about.into() }
}

/// Filters the completions by `word`. Prefix matches come before substring matches.
fn filter_matching(mut items: Vec<Completion>, word: &str) -> Vec<Completion> {
    items.retain(|item| item.text.contains(word) && item.text != word);
    items.order_by_key(|item| !item.text.starts_with(word));
    items
}

fn complete_first_word(word: &str, only_tools: bool, vocabulary: &Vocabulary) -> Vec<Completion> {
    if word.is_empty() && !only_tools {
        return Vec::new();
    }
    let commands = vocabulary.commands.iter().filter(|_| !only_tools);
    filter_matching(commands.chain(&vocabulary.tools).map(Usage::completion).collect(), word)
}

/// Flags that select a tool's action. Only one is needed.
const ACTION_FLAGS: [&str; 10] = [
    "--create",
    "--list",
    "--describe",
    "--alter",
    "--delete",
    "--delete-offsets",
    "--reset-offsets",
    "--validate-regex",
    "--execute",
    "--verify",
];

/// Flags that select the action's target.
const TARGET_FLAGS: [&str; 4] = ["--topic", "--group", "--entity-type", "--entity-name"];

/// Whether a flag may be given more than once.
fn is_repeatable(flag: &str) -> bool {
    flag == "--config" || flag.ends_with("-property")
}

fn complete_tool_args(
    tool: &str,
    words: &[&str],
    word: &str,
    scene: &Scene,
    vocabulary: &Vocabulary,
) -> Vec<Completion> {
    let Some(mut usage) = vocabulary.tools.iter().find(|it| without_extension(&it.name) == tool).cloned() else {
        return Vec::new();
    };
    let command = usage.commands.iter().find(|command| words.contains(&command.name.as_str())).cloned();
    if tool == "zookeeper-shell" && (words.is_empty() || command.is_some()) {
        return filter_matching(
            if words.is_empty() { vec![item("localhost:2181", "ZooKeeper")] } else { znodes() },
            word,
        );
    }
    if let Some(subcommand) = command {
        usage.commands.clear();
        usage.flags.extend(subcommand.flags);
        usage.valued.extend(subcommand.valued);
    }
    if let Some(last) = words.last().filter(|last| last.starts_with("--")) {
        let values = flag_values(tool, last, words, scene, vocabulary);
        if !values.is_empty() || usage.valued.iter().any(|flag| flag == last) {
            return filter_matching(values, word);
        }
    }
    let is_given = |flag: &str| words.contains(&flag);
    let has_action = ACTION_FLAGS.iter().any(|action| is_given(action));
    usage.flags.retain(|flag| match flag.text.as_str() {
        "--execute" => is_given("--reset-offsets") && !is_given("--execute"),
        name if ACTION_FLAGS.contains(&name) => !has_action,
        name => is_repeatable(name) || !is_given(name),
    });
    // A description that starts with "With --describe: …" lists the actions that a flag applies to.
    let applies_to_action = |item: &Completion| {
        let actions = item.about.strip_prefix("With ")?.split(':').next()?;
        Some(actions.split([' ', ',']).any(is_given))
    };
    usage.flags.retain(|flag| !has_action || applies_to_action(flag) != Some(false));
    let mut items: Vec<Completion> = usage.commands.iter().map(Usage::completion).collect();
    items.extend(usage.flags);
    // Put the flags that nearly every call needs first. The rest stay in alphabetical order.
    items.order_by_key(|item| match item.text.as_str() {
        "--help" | "--version" | "--command-config" | "--bootstrap-controller" | "--bootstrap-server" => 3,
        name if ACTION_FLAGS.contains(&name) => 0,
        name if TARGET_FLAGS.contains(&name) && !TARGET_FLAGS.iter().any(|flag| is_given(flag)) => 0,
        _ if applies_to_action(item) == Some(true) => 1,
        _ => 2,
    });
    for item in items.iter_mut().filter(|item| applies_to_action(item) == Some(true)) {
        // The action is already on the line, so drop the "With …" prefix.
        item.about = item.about.split_once(": ").map_or(String::new(), |(_, about)| about.to_owned());
    }
    filter_matching(items, word)
}

/// Returns the possible values for a flag.
fn flag_values(tool: &str, flag: &str, words: &[&str], scene: &Scene, vocabulary: &Vocabulary) -> Vec<Completion> {
    let value_of = |flag: &str| words.iter().position(|word| *word == flag).and_then(|at| words.get(at + 1)).copied();
    match flag {
        "--topic" => topics(scene),
        "--group" => {
            // Each tool works with only one type of group.
            let is_supported = |name: &str| tool == "kafka-configs" || scene.is_share(name) == tool.contains("share");
            groups(scene).into_iter().filter(|it| is_supported(&it.text)).collect()
        }
        "--bootstrap-server" | "--broker-list" => {
            scene.brokers.iter().map(|(id, broker)| item(&broker.listener, format!("broker {id}"))).collect()
        }
        "--partition" => {
            let is_in_topic = |tp: &&TopicPartition| value_of("--topic").is_none_or(|topic| *tp.topic == *topic);
            let mut partitions: Vec<i32> = scene.partitions.keys().filter(is_in_topic).map(|tp| tp.partition).collect();
            partitions.order();
            partitions.dedup();
            partitions.into_iter().map(|index| item(index.to_string(), "partition")).collect()
        }
        "--election-type" => vec![item("preferred", "the first replica"), item("unclean", "an out-of-sync replica")],
        "--entity-type" => vec![item("topics", ""), item("brokers", ""), item("groups", "")],
        "--entity-name" => match value_of("--entity-type") {
            Some("brokers") => brokers(scene),
            Some("groups") => groups(scene),
            _ => topics(scene),
        },
        "--id" | "--broker-list-ids" => brokers(scene),
        "--config" if tool == "kafka-topics" => configs("topics", vocabulary),
        "--add-config" | "--delete-config" => {
            let mut items = configs(value_of("--entity-type").unwrap_or("topics"), vocabulary);
            if flag == "--delete-config" {
                for item in items.iter_mut() {
                    item.text.truncate(item.text.len() - 1);
                }
            }
            items
        }
        _ => Vec::new(),
    }
}

/// Returns the most commonly inspected znodes.
fn znodes() -> Vec<Completion> {
    vec![
        item("/controller", "which broker is the controller"),
        item("/controller_epoch", "how many controllers there have been"),
        item("/brokers/ids", "the live brokers"),
        item("/brokers/topics", "the topics, with their replicas and each partition's state"),
        item("/config/topics", "the topics' configs"),
        item("/admin", "pending admin requests for the controller"),
    ]
}

/// Returns the topics, with internal topics last.
fn topics(scene: &Scene) -> Vec<Completion> {
    let count = |name: &str| scene.partitions.keys().filter(|tp| *tp.topic == *name).count();
    let about = |name: &str| match count(name) {
        1 => "1 partition".to_owned(),
        n => format!("{n} partitions"),
    };
    let mut items: Vec<Completion> = scene.topics.keys().map(|name| item(&**name, about(name))).collect();
    items.order_by(|a, b| natural_order(&a.text, &b.text));
    items.order_by_key(|item| crate::scene::is_system_topic(&item.text));
    items
}

fn groups(scene: &Scene) -> Vec<Completion> {
    scene.groups.iter().map(|(name, group)| item(quoted(name), group_word(group.state))).collect()
}

fn brokers(scene: &Scene) -> Vec<Completion> {
    scene.brokers.keys().map(|id| item(id.to_string(), format!("broker {id}"))).collect()
}

fn producers(scene: &Scene) -> Vec<Completion> {
    let producers = scene.producers.iter().filter(|(_, view)| scene.role(view.host) != Some(Role::Copier));
    producers.map(|(name, _)| item(quoted(name), "producer")).collect()
}

fn consumers(scene: &Scene) -> Vec<Completion> {
    consumers_with_role(scene, Role::Consumer)
}

fn programs(scene: &Scene) -> Vec<Completion> {
    scene.hosts.values().filter(|host| host.program.is_some()).map(|host| item(quoted(&host.name), "program")).collect()
}

fn copiers(scene: &Scene) -> Vec<Completion> {
    consumers_with_role(scene, Role::Copier)
}

fn consumers_with_role(scene: &Scene, role: Role) -> Vec<Completion> {
    let about = |view: &ConsumerView| match &view.group {
        Some(group) => format!("{} in group {group}", role.word()),
        None => role.word().to_owned(),
    };
    let consumers = scene.consumers.iter().filter(|(_, view)| scene.role(view.host) == Some(role));
    consumers.map(|(name, view)| item(quoted(name), about(view))).collect()
}

/// Returns the completions for the arguments of a script command.
fn complete_command_args(words: &[&str], scene: &Scene, vocabulary: &Vocabulary) -> Vec<Completion> {
    let (verb, last) = (words[0], words[words.len() - 1]);
    if verb == "break" {
        return complete_break_args(&words[1..], scene, vocabulary);
    }
    let flags = vocabulary.commands.iter().find(|it| it.name == verb).map_or(&[][..], |it| &it.flags);
    match last {
        "--from" | "--to" if verb == "mirror" => {
            return scene.clusters.iter().flat_map(|it| &it.names).map(|name| item(&**name, "cluster")).collect();
        }
        "--topic" | "--from" | "--to" | "--join" => return topics(scene),
        "--group" => return groups(scene),
        "--compression-type" => return ["none", "gzip", "snappy", "lz4", "zstd"].map(|codec| item(codec, "")).into(),
        "--group-by" => {
            return vec![item("key", "keep the existing key"), item("value", "use the value as the new key")];
        }
        "--split-words" | "--count" | "--exactly-once" | "--sync-groups" | "--both-ways" => {}
        _ if last.starts_with("--") && !matches!(last, "--one-way" | "--manual" | "--share" | "--no-share") => {
            return Vec::new();
        }
        "broker" if words.len() > 1 => return brokers(scene),
        "controller" => return scene.controllers.keys().map(|id| item(id.to_string(), "controller")).collect(),
        "zookeeper" => {
            return scene.ensemble.iter().flat_map(|it| it.servers.keys()).map(|id| item(id.to_string(), "")).collect();
        }
        "producer" if words.len() > 1 => return producers(scene),
        "consumer" if words.len() > 1 => return consumers(scene),
        "copier" if words.len() > 1 => return copiers(scene),
        "worker" | "instance" | "mirror" if words.len() > 1 => {
            let hosts = scene.hosts.values().filter(|host| host.role.word() == last);
            return hosts.map(|host| item(host.name.to_string(), last)).collect();
        }
        "feed" => return vec![item("file", "append lines to a file"), item("table", "add rows to a table")],
        "program" => return programs(scene),
        "slow" => return vec![item("link", "between two nodes"), item("disk", "on a node"), item("cpu", "on a node")],
        "fail" | "fill" | "repair" | "replace" if words.len() == 1 => return vec![item("disk", "on a node")],
        "send" | "flush" | "begin" | "abort" | "send-offsets" => return producers(scene),
        "commit" => return consumers(scene).into_iter().chain(producers(scene)).collect(),
        "poll" | "seek" | "busy" | "unsubscribe" => return consumers(scene),
        "logs" if words.len() == 1 => {
            let controller = scene.ensemble.is_none().then(|| item("controller", "a controller"));
            let nodes = [item("broker", "a broker")].into_iter().chain(controller).collect();
            return [nodes, producers(scene), consumers(scene), copiers(scene), flags.to_vec()].concat();
        }
        "close" => return [producers(scene), consumers(scene), copiers(scene)].concat(),
        "show" | "expect" | "until" => return function_calls(scene, vocabulary),
        "allow" => return vec![item("lost() > 0", "acknowledged records that were lost")],
        "run" => {
            let spans = [
                ("10s", "ten seconds"),
                ("1m", "one minute"),
                ("10m", "ten minutes"),
                ("until", "a condition is true"),
            ];
            return spans.map(|(span, about)| item(span, about)).into();
        }
        _ if matches!(verb, "show" | "expect" | "allow" | "run") && is_operator(last) => {
            return function_calls(scene, vocabulary);
        }
        _ => {}
    }
    if NODE_VERBS.contains(&last) || matches!(verb, "cut" | "heal" | "slow" | "reset") && words.len() <= 4 {
        let servers_only =
            last == "disk" || matches!(verb, "cut" | "heal" | "slow" | "skew" | "power-loss" | "start" | "stop");
        let clients = [item("producer", "a producer"), item("consumer", "a consumer"), item("copier", "a copier")];
        let other = match scene.ensemble {
            Some(_) => item("zookeeper", "a ZooKeeper server"),
            None => item("controller", "a controller"),
        };
        let nodes = [item("broker", "a broker"), other];
        let all = (last == "start").then(|| item("all", "every node that is down"));
        let mut kinds: Vec<_> = scene.applications().iter().map(|it| it.kind).collect();
        kinds.dedup();
        let processes = kinds.into_iter().map(|kind| item(kind.process_word(), kind.name()));
        return nodes
            .into_iter()
            .chain(clients.into_iter().filter(|_| !servers_only))
            .chain(processes)
            .chain(all)
            .collect();
    }
    let has_name = words.len() > 1 || flags.is_empty();
    let is_new = |flag: &&Completion| has_name && (is_repeatable(&flag.text) || !words.contains(&&*flag.text));
    flags.iter().filter(is_new).cloned().collect()
}

/// Returns the completions for the arguments of `break`.
fn complete_break_args(words: &[&str], scene: &Scene, vocabulary: &Vocabulary) -> Vec<Completion> {
    match words {
        [] => vec![
            item("when", "set a breakpoint"),
            item("list", "list the breakpoints"),
            item("remove", "remove a breakpoint"),
        ],
        ["remove"] => vec![item("all", "every breakpoint")],
        ["when"] => {
            let events =
                vocabulary.breakpoints.iter().map(|it| item(it.text.trim_end_matches(" KEY is read"), &it.about));
            events.chain(function_calls(scene, vocabulary)).collect()
        }
        ["when", "key"] => Vec::new(),
        ["when", "key", _] => vec![item("is read", "by any consumer")],
        ["when", first] => {
            let rest =
                |event: &Completion| Some(item(event.text.strip_prefix(first)?.strip_prefix(' ')?, &event.about));
            vocabulary.breakpoints.iter().filter_map(rest).collect()
        }
        ["when", _, "shrinks" | "changes"] => topics(scene),
        ["when", _, "rebalances"] => groups(scene),
        ["when", _, "breaks"] => vocabulary.laws.clone(),
        [.., last] if is_operator(last) => function_calls(scene, vocabulary),
        _ => Vec::new(),
    }
}

/// Returns `true` if the word is an operator, which must be followed by a value.
fn is_operator(word: &str) -> bool {
    matches!(word, "+" | "-" | "*" | "/" | "=" | "!=" | "<" | "<=" | ">" | ">=" | "and" | "or" | "not")
}

/// Returns the expression functions, with the first partition, group, or client filled in as the argument.
fn function_calls(scene: &Scene, vocabulary: &Vocabulary) -> Vec<Completion> {
    let partition =
        scene.partitions.keys().find(|tp| !crate::scene::is_system_topic(&tp.topic)).map(ToString::to_string);
    let (producer, consumer) = (scene.producers.keys().next(), scene.consumers.keys().next());
    let argument = |parameter: &str| match parameter {
        "tp" => partition.clone(),
        "producer" => producer.map(|name| quoted(name)),
        "consumer" => consumer.map(|name| quoted(name)),
        "client" => producer.or(consumer).map(|name| quoted(name)),
        "group" | "NODE or group" => scene.groups.keys().next().map(|name| quoted(name)),
        "API" => Some("Produce".into()),
        "offset" => Some("0".into()),
        "path" => Some("/controller".into()),
        _ => None,
    };
    let to_call = |(name, parameters, about): &(String, String, String)| {
        // Omit optional arguments.
        let required = parameters.split('[').next().unwrap_or_default();
        let required = required.split(", ").filter(|parameter| !parameter.is_empty());
        let arguments = required.map(argument).collect::<Option<Vec<String>>>()?;
        Some(item(format!("{name}({})", arguments.join(", ")), about))
    };
    let needs_zookeeper =
        |(name, parameters, _): &(String, String, String)| parameters == "path" || name == "zookeeper-leader";
    vocabulary
        .functions
        .iter()
        .filter(|function| scene.ensemble.is_some() || !needs_zookeeper(function))
        .filter_map(to_call)
        .collect()
}

fn configs(entity_type: &str, vocabulary: &Vocabulary) -> Vec<Completion> {
    let configs: &[Completion] = match entity_type {
        "topics" => &vocabulary.topic_configs,
        "brokers" => &vocabulary.broker_configs,
        "groups" => &vocabulary.group_configs,
        _ => &[],
    };
    configs.iter().map(|config| item(format!("{}=", config.text), &config.about)).collect()
}
