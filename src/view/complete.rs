//! What a line that is being typed may go on with: tools, flags, and the names of what there is.

use super::browse::quoted;
use super::scene::{ConsumerView, Role, Scene};
use super::select::group_word;
use crate::base::{Sort, TopicPartition};
use crate::cluster::config_defs;
use crate::script::{BREAKPOINTS, FUNCTIONS, Function};
use crate::tools::{self, Invocation, Reading};

/// One way to go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completion {
    /// What comes in place of the last word.
    pub text: String,
    /// What it is.
    pub about: String,
}

/// The ways to go on, the likeliest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completions {
    /// The byte at which the word begins that they take the place of.
    pub from: usize,
    /// The ways.
    pub items: Vec<Completion>,
}

/// A command with what it does, and the flags that it takes with what they are.
type Known = (&'static str, &'static str, &'static [(&'static str, &'static str)]);

/// The language's own commands that somebody types at a prompt, with what they do and the flags they take.
const COMMANDS: [Known; 48] = [
    ("status", "what there is, and how it is", &[]),
    ("help", "what can be typed here", &[]),
    ("clear", "empties the terminal", &[]),
    ("run", "lets time pass, as in run 10m", &[]),
    ("show", "a value, as in show leader(orders-0)", &[]),
    ("break", "stops time when something happens: break when leader changes", &[]),
    ("crash", "a process ends at once", &[]),
    ("start", "starts a node again, or all that are down: start all", &[]),
    ("stop", "shuts a node down in good order", &[]),
    ("restart", "stops and starts it", &[]),
    ("pause", "a process stands still", &[]),
    ("resume", "it goes on", &[]),
    ("power-loss", "a crash that loses what was not on the disk yet", &[]),
    ("cut", "cuts the link between two nodes", &[("--one-way", "only from the first to the second")]),
    ("heal", "mends links", &[]),
    ("slow", "makes a link, a disk or a processor slow", &[("--latency", "how long a message takes")]),
    ("skew", "sets a node's clock wrong", &[]),
    ("fail", "a disk breaks: fail disk broker 1", &[ONE_DIR]),
    ("fill", "a disk runs out of room: fill disk broker 1", &[ONE_DIR, ("--free", "how many bytes still fit")]),
    ("repair", "a disk works again, with its data", &[ONE_DIR]),
    ("replace", "a broker that is down gets an empty disk", &[ONE_DIR]),
    ("broker", "a new broker joins", &[("--rack", "where it stands"), ("--set", "a config: name=value")]),
    ("controller", "a new controller joins; `add-controller` gives it a vote", &[("--set", "a config: name=value")]),
    (
        "producer",
        "a new producer",
        &[
            ("--topic", "where its records go"),
            ("--rate", "how many it sends, such as 5/s"),
            ("--burst", "so many at once, such as 100/5s"),
            ("--keys", "the keys of its records"),
            ("--value-size", "bytes of their values"),
            ("--compression-type", "none, gzip, snappy, lz4 or zstd"),
            ("--in", "where it runs: docker or host"),
            ("--cluster", "the cluster that it talks to, if there are two"),
            ("--producer-property", "a config: name=value"),
        ],
    ),
    (
        "consumer",
        "a new consumer",
        &[
            ("--topic", "what it reads"),
            ("--group", "the group it joins"),
            ("--work", "how long it works on each record"),
            ("--commit", "when it commits: sync, async, each, first or never"),
            ("--manual", "it polls only when told to"),
            ("--on-close", "finish (default) or drop the rest of its batch when it shuts down"),
            ("--in", "where it runs: docker or host"),
            ("--cluster", "the cluster that it talks to, if there are two"),
            ("--consumer-property", "a config: name=value"),
        ],
    ),
    (
        "copier",
        "a new copier: it reads, works and writes in one transaction",
        &[
            ("--from", "the topic that it reads"),
            ("--to", "the topic that it writes to"),
            ("--group", "the group it joins"),
            ("--transactional-id", "what it is known by when it comes back"),
            ("--work", "how long it works on each record"),
            ("--consumer-property", "a config: name=value"),
            ("--producer-property", "a config: name=value"),
        ],
    ),
    (
        "program",
        "your own KafkaJS program, as the code lab deploys it",
        &[("--instances", "how many run"), ("--kill", "SIGKILL for those that run, not SIGTERM")],
    ),
    (
        "registry",
        "starts a schema registry, at http://localhost:8081",
        &[("--port", "where it answers HTTP"), ("--set", "a config: name=value")],
    ),
    (
        "worker",
        "a new worker of Kafka Connect; the first is at http://localhost:8083",
        &[("--port", "where it answers HTTP"), ("--set", "a config: name=value")],
    ),
    ("sql", "a statement, in double quotes, for the database that connectors use", &[]),
    (
        "feed",
        "keeps writing to a file or a table: feed file in.txt, feed table orders",
        &[
            ("--rate", "how often, such as 5/s"),
            ("--line", "a file's line, with {n} for its number"),
            ("--stop", "ends it"),
        ],
    ),
    (
        "streams",
        "a Kafka Streams application: its operators in order",
        &[
            ("--from", "the topic that it reads"),
            ("--filter", "keeps what meets a condition: 'value.amount > 5'"),
            ("--map", "sets a part: key=value.customer"),
            ("--split-words", "one record for each word"),
            ("--repartition", "sends records through a topic with this name"),
            ("--join", "joins with the table that a topic is"),
            ("--group-by", "key, value, or a field such as value.city"),
            ("--window", "counts in windows of this length"),
            ("--grace", "how late a record may come"),
            ("--count", "counts the records of each group"),
            ("--sum", "adds up a part: value.amount"),
            ("--store", "the name of its store"),
            ("--to", "the topic that it writes to"),
            ("--instances", "how many processes share the work"),
            ("--exactly-once", "works in transactions"),
            ("--property", "a config: name=value"),
        ],
    ),
    ("send", "a producer sends a record", &[]),
    ("begin", "a producer begins a transaction", &[]),
    ("abort", "it aborts the transaction", &[]),
    ("send-offsets", "it has a group's offsets committed with the transaction", &[]),
    ("flush", "a producer sends what it holds", &[]),
    ("close", "closes a client", &[]),
    ("poll", "a consumer polls once", &[]),
    ("commit", "a consumer commits its offsets, a producer its transaction", &[]),
    ("seek", "a consumer goes to an offset", &[]),
    ("busy", "a consumer does something else for a while", &[]),
    ("unsubscribe", "a consumer reads nothing any more", &[]),
    ("expect", "says whether something is true", &[]),
    ("allow", "records may be lost from now on: allow lost() > 0", &[]),
    ("ls", "the files that were written here", &[]),
    ("cat", "prints a file", &[]),
    ("echo", "prints a text, also into a file: echo hello > note.txt", &[]),
];

const ONE_DIR: (&str, &str) = ("--dir", "only this log directory");

/// Verbs that take a node, or a client by its kind and name.
const OF_NODES: [&str; 12] =
    ["crash", "power-loss", "start", "stop", "restart", "pause", "resume", "cut", "heal", "skew", "link", "disk"];

/// What `help` says.
pub fn help() -> String {
    let mut text = String::from("Kafka’s tools, as any tutorial has them:\n");
    let row = |name: &str, about: &str| format!("  {name:<32}{about}\n");
    for (name, about) in tools() {
        text += &row(&name, &about);
    }
    text += "\nCommands of this cluster:\n";
    for (name, about, _) in COMMANDS {
        text += &row(name, about);
    }
    text += "\nBreakpoints, behind `break when`; `break list` shows them, `break remove N` removes one:\n";
    for (name, about) in BREAKPOINTS.into_iter().chain([("lag(g) > 100", "any expression becomes true")]) {
        text += &row(name, about);
    }
    text += "\nValues, for `show`, `expect` and `run until`; numbers can be computed with:\n";
    for Function { name, takes, about } in &FUNCTIONS {
        text += &row(&format!("{name}({takes})"), about);
    }
    text += "\nA tool says more with --help.\n";
    text
}

/// How `line` may go on at its end.
pub fn complete(line: &str, scene: &Scene) -> Completions {
    let start = line.rfind([';', '|', '&']).map_or(0, |at| at + 1);
    let from = line.rfind(char::is_whitespace).map_or(0, |at| at + line[at..].chars().next().map_or(1, char::len_utf8));
    let from = from.max(start);
    let (before, word) = (&line[start.min(from)..from], &line[from..]);
    let words: Vec<&str> = before.split_whitespace().filter(|word| *word != "$").collect();
    if let Some((at, tool)) = words.iter().enumerate().find_map(|(at, word)| Some((at, tool_of(word)?))) {
        return Completions { from, items: after_tool(tool, &words[at + 1..], word, scene) };
    }
    if words.is_empty() || word.contains("kafka-") {
        let folder = word.rfind(['/', '\\']).map_or(0, |at| at + 1);
        return Completions { from: from + folder, items: first(&word[folder..], folder > 0) };
    }
    Completions { from, items: fitting(after_command(&words, scene), word) }
}

/// The tool that a line calls, however it gets there.
pub fn tool_called(line: &str) -> Option<&'static str> {
    line.split_whitespace().find_map(tool_of)
}

/// Whether a line calls a tool that reads the lines which are typed after it.
pub fn reads_lines(line: &str) -> bool {
    let mut words = line.split_whitespace();
    words.find_map(tool_of).is_some_and(|tool| Invocation::new(tool, words).reads_input())
}

/// Whether a line that is typed while a tool reads lines is a command all the same: it calls another tool, or says so by `$`.
pub fn is_command(line: &str) -> bool {
    let first = line.split_whitespace().next().unwrap_or_default();
    first == "$"
        || tool_of(first).is_some()
        || matches!(first, "docker" | "kubectl" | "sudo") && tool_called(line).is_some()
}

/// The tool that a word calls, whatever folder it names.
fn tool_of(word: &str) -> Option<&'static str> {
    let name = word.rsplit(['/', '\\']).next()?;
    let name = name.strip_suffix(".sh").or_else(|| name.strip_suffix(".bat")).unwrap_or(name);
    tools::names().chain(tools::other_names()).find(|tool| *tool == name)
}

fn item(text: impl Into<String>, about: impl Into<String>) -> Completion {
    Completion { text: text.into(), about: about.into() }
}

/// Those that begin with what is typed, and then those that hold it.
fn fitting(mut all: Vec<Completion>, word: &str) -> Vec<Completion> {
    all.retain(|item| item.text.contains(word) && item.text != word);
    all.order_by_key(|item| !item.text.starts_with(word));
    all
}

/// The tools that can be used, with what each says of itself.
fn tools() -> impl Iterator<Item = (String, String)> {
    let names = tools::names().map(|name| (name, ".sh")).chain(tools::other_names().map(|name| (name, "")));
    names.filter_map(|(name, ending)| Some((format!("{name}{ending}"), Help::of(name, None)?.about)))
}

fn first(word: &str, only_tools: bool) -> Vec<Completion> {
    if word.is_empty() && !only_tools {
        return Vec::new();
    }
    let own = COMMANDS.iter().filter(|_| !only_tools).map(|(name, about, _)| item(*name, *about));
    fitting(own.chain(tools().map(|(name, about)| item(name, about))).collect(), word)
}

/// What a tool's `--help` says.
#[derive(Default)]
struct Help {
    about: String,
    /// Commands of its own, such as `describe`.
    commands: Vec<Completion>,
    flags: Vec<Completion>,
    /// The flags that want a value.
    valued: Vec<String>,
}

impl Help {
    /// Asks a tool; none when this version does not have it.
    fn of(tool: &str, command: Option<&str>) -> Option<Self> {
        let Ok(Reading::Ends(output)) = Invocation::new(tool, command.into_iter().chain(["--help"])).read() else {
            return None;
        };
        let mut help = Self::default();
        let text = output.stdout + &output.stderr;
        let mut are_commands = false;
        let is_sentence = |line: &&str| line.starts_with(char::is_uppercase) && !line.starts_with("Option");
        help.about = text.lines().find(is_sentence).unwrap_or_default().trim_end_matches('.').to_owned();
        for line in text.lines() {
            if line.is_empty() || line.ends_with(':') {
                are_commands = line.starts_with("positional");
                continue;
            }
            let Some((title, about)) = line.trim_start().split_once("  ") else { continue };
            let about = about.trim().trim_end_matches('.');
            let mut words = title.split_whitespace().skip_while(|word| !is_flag(word));
            match words.next() {
                Some(flag) => {
                    if words.next().is_some() {
                        help.valued.push(flag.to_owned());
                    }
                    help.flags.push(item(flag, about));
                }
                None if are_commands => help.commands.push(item(title, about)),
                None => {}
            }
        }
        Some(help)
    }
}

fn is_flag(word: &str) -> bool {
    word.strip_prefix("--").is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
}

/// Flags that say what a tool shall do: one of them is enough.
const ACTIONS: [&str; 10] = [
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

/// Flags that say what it shall do that to.
const NOUNS: [&str; 4] = ["--topic", "--group", "--entity-type", "--entity-name"];

/// Flags that may be given more than once.
const REPEATED: [&str; 4] = ["--config", "--property", "--producer-property", "--consumer-property"];

fn after_tool(tool: &str, words: &[&str], word: &str, scene: &Scene) -> Vec<Completion> {
    let Some(mut help) = Help::of(tool, None) else { return Vec::new() };
    let command = help.commands.iter().find(|command| words.contains(&command.text.as_str()));
    if tool == "zookeeper-shell" && (words.is_empty() || command.is_some()) {
        return fitting(if words.is_empty() { vec![item("localhost:2181", "ZooKeeper")] } else { znodes() }, word);
    }
    if let Some(own) = command.and_then(|command| Help::of(tool, Some(&command.text))) {
        help.commands.clear();
        help.flags.extend(own.flags);
        help.valued.extend(own.valued);
    }
    if let Some(last) = words.last().filter(|last| last.starts_with("--")) {
        let values = values(tool, last, words, scene);
        if !values.is_empty() || help.valued.iter().any(|flag| flag == last) {
            return fitting(values, word);
        }
    }
    let is_given = |flag: &str| words.contains(&flag);
    let acts = ACTIONS.iter().any(|action| is_given(action));
    help.flags.retain(|flag| match flag.text.as_str() {
        "--execute" => is_given("--reset-offsets") && !is_given("--execute"),
        name if ACTIONS.contains(&name) => !acts,
        name => REPEATED.contains(&name) || !is_given(name),
    });
    // "With --describe: …" says which actions a flag goes with.
    let goes_with = |item: &Completion| {
        let with = item.about.strip_prefix("With ")?.split(':').next()?;
        Some(with.split([' ', ',']).any(is_given))
    };
    help.flags.retain(|flag| !acts || goes_with(flag) != Some(false));
    let mut all = help.commands;
    all.extend(help.flags);
    // What nearly every call needs comes before the rest of the alphabet.
    all.order_by_key(|item| match item.text.as_str() {
        "--help" | "--version" | "--command-config" | "--bootstrap-controller" | "--bootstrap-server" => 3,
        name if ACTIONS.contains(&name) => 0,
        name if NOUNS.contains(&name) && !NOUNS.iter().any(|noun| is_given(noun)) => 0,
        _ if goes_with(item) == Some(true) => 1,
        _ => 2,
    });
    for item in all.iter_mut().filter(|item| goes_with(item) == Some(true)) {
        // It has been said already.
        item.about = item.about.split_once(": ").map_or(String::new(), |(_, about)| about.to_owned());
    }
    fitting(all, word)
}

/// What a flag's value may be.
fn values(tool: &str, flag: &str, words: &[&str], scene: &Scene) -> Vec<Completion> {
    let given = |flag: &str| words.iter().position(|word| *word == flag).and_then(|at| words.get(at + 1)).copied();
    match flag {
        "--topic" => topics(scene),
        "--group" => groups(scene),
        "--bootstrap-server" | "--broker-list" => {
            scene.brokers.iter().map(|(id, broker)| item(&broker.listener, format!("broker {id}"))).collect()
        }
        "--partition" => {
            let of = |tp: &&TopicPartition| given("--topic").is_none_or(|topic| *tp.topic == *topic);
            let mut all: Vec<i32> = scene.partitions.keys().filter(of).map(|tp| tp.partition).collect();
            all.order();
            all.dedup();
            all.into_iter().map(|index| item(index.to_string(), "partition")).collect()
        }
        "--election-type" => vec![item("preferred", "the first replica"), item("unclean", "one that is out of sync")],
        "--entity-type" => vec![item("topics", ""), item("brokers", ""), item("groups", "")],
        "--entity-name" => match given("--entity-type") {
            Some("brokers") => brokers(scene),
            Some("groups") => groups(scene),
            _ => topics(scene),
        },
        "--id" | "--broker-list-ids" => brokers(scene),
        "--config" if tool == "kafka-topics" => configs("topics"),
        "--add-config" | "--delete-config" => {
            let mut all = configs(given("--entity-type").unwrap_or("topics"));
            if flag == "--delete-config" {
                all.iter_mut().for_each(|item| item.text.truncate(item.text.len() - 1));
            }
            all
        }
        _ => Vec::new(),
    }
}

/// The znodes that people look at first.
fn znodes() -> Vec<Completion> {
    vec![
        item("/controller", "which broker is the controller"),
        item("/controller_epoch", "how many controllers there have been"),
        item("/brokers/ids", "the brokers that are alive"),
        item("/brokers/topics", "the topics, with their replicas and each partition's state"),
        item("/config/topics", "the topics' configs"),
        item("/admin", "what the controller is asked to do"),
    ]
}

fn configs(of: &str) -> Vec<Completion> {
    let named = |name: &str, meaning: Option<&str>| item(format!("{name}="), meaning.unwrap_or_default());
    match of {
        "topics" => {
            let keys = config_defs::topic_configs().iter();
            keys.map(|key| named(key.name, config_defs::topic_config_meaning(key.name))).collect()
        }
        "brokers" => {
            let keys = config_defs::broker_configs()
                .iter()
                .chain(config_defs::dynamic_broker_configs())
                .filter(|key| !key.name.starts_with("internal."));
            keys.map(|key| named(key.name, config_defs::broker_config_meaning(key.name))).collect()
        }
        _ => Vec::new(),
    }
}

/// Topics; Kafka's own come last.
fn topics(scene: &Scene) -> Vec<Completion> {
    let count = |name: &str| scene.partitions.keys().filter(|tp| *tp.topic == *name).count();
    let about = |name: &str| match count(name) {
        1 => "1 partition".to_owned(),
        n => format!("{n} partitions"),
    };
    let mut all: Vec<Completion> = scene.topics.keys().map(|name| item(&**name, about(name))).collect();
    all.order_by_key(|item| crate::view::is_system_topic(&item.text));
    all
}

fn groups(scene: &Scene) -> Vec<Completion> {
    scene.groups.iter().map(|(name, group)| item(quoted(name), group_word(group.state))).collect()
}

fn brokers(scene: &Scene) -> Vec<Completion> {
    scene.brokers.keys().map(|id| item(id.to_string(), format!("broker {id}"))).collect()
}

fn producers(scene: &Scene) -> Vec<Completion> {
    let own = scene.producers.iter().filter(|(_, view)| scene.role(view.host) != Some(Role::Copier));
    own.map(|(name, _)| item(quoted(name), "producer")).collect()
}

fn consumers(scene: &Scene) -> Vec<Completion> {
    readers(scene, Role::Consumer)
}

fn programs(scene: &Scene) -> Vec<Completion> {
    scene.hosts.values().filter(|host| host.program.is_some()).map(|host| item(quoted(&host.name), "program")).collect()
}

fn copiers(scene: &Scene) -> Vec<Completion> {
    readers(scene, Role::Copier)
}

fn readers(scene: &Scene, role: Role) -> Vec<Completion> {
    let about = |view: &ConsumerView| match &view.group {
        Some(group) => format!("{} in group {group}", role.word()),
        None => role.word().to_owned(),
    };
    let own = scene.consumers.iter().filter(|(_, view)| scene.role(view.host) == Some(role));
    own.map(|(name, view)| item(quoted(name), about(view))).collect()
}

/// What one of the language's own commands goes on with.
fn after_command(words: &[&str], scene: &Scene) -> Vec<Completion> {
    let (verb, last) = (words[0], words[words.len() - 1]);
    if verb == "break" {
        return after_break(&words[1..], scene);
    }
    let flags = COMMANDS.iter().find(|(name, ..)| *name == verb).map_or(&[][..], |(_, _, flags)| flags);
    match last {
        "--topic" | "--from" | "--to" | "--join" => return topics(scene),
        "--group" => return groups(scene),
        "--compression-type" => return ["none", "gzip", "snappy", "lz4", "zstd"].map(|codec| item(codec, "")).into(),
        "--group-by" => return vec![item("key", "the key that it has"), item("value", "its value as the new key")],
        "--split-words" | "--count" | "--exactly-once" => {}
        _ if last.starts_with("--") && !matches!(last, "--one-way" | "--manual") => return Vec::new(),
        "broker" if words.len() > 1 => return brokers(scene),
        "controller" => return scene.controllers.keys().map(|id| item(id.to_string(), "controller")).collect(),
        "zookeeper" => {
            return scene.ensemble.iter().flat_map(|it| it.servers.keys()).map(|id| item(id.to_string(), "")).collect();
        }
        "producer" if words.len() > 1 => return producers(scene),
        "consumer" if words.len() > 1 => return consumers(scene),
        "copier" if words.len() > 1 => return copiers(scene),
        "worker" | "instance" | "mirror" if words.len() > 1 => {
            let own = scene.hosts.values().filter(|host| host.role.word() == last);
            return own.map(|host| item(host.name.to_string(), last)).collect();
        }
        "feed" => return vec![item("file", "lines at the end of a file"), item("table", "rows of a table")],
        "program" => return programs(scene),
        "slow" => return vec![item("link", "between two nodes"), item("disk", "of a node"), item("cpu", "of a node")],
        "fail" | "fill" | "repair" | "replace" if words.len() == 1 => return vec![item("disk", "of a node")],
        "send" | "flush" | "begin" | "abort" | "send-offsets" => return producers(scene),
        "commit" => return consumers(scene).into_iter().chain(producers(scene)).collect(),
        "poll" | "seek" | "busy" | "unsubscribe" => return consumers(scene),
        "close" => return [producers(scene), consumers(scene), copiers(scene)].concat(),
        "show" | "expect" | "until" => return questions(scene),
        "allow" => return vec![item("lost() > 0", "records that were acknowledged and are gone")],
        "run" => {
            let spans =
                [("10s", "ten seconds"), ("1m", "a minute"), ("10m", "ten minutes"), ("until", "something is true")];
            return spans.map(|(span, about)| item(span, about)).into();
        }
        _ if matches!(verb, "show" | "expect" | "allow" | "run") && goes_on(last) => return questions(scene),
        _ => {}
    }
    if OF_NODES.contains(&last) || matches!(verb, "cut" | "heal" | "slow" | "reset") && words.len() <= 4 {
        let links =
            last == "disk" || matches!(verb, "cut" | "heal" | "slow" | "skew" | "power-loss" | "start" | "stop");
        let clients = [
            item("producer", "one of the producers"),
            item("consumer", "one of the consumers"),
            item("copier", "one of the copiers"),
        ];
        let other = match scene.ensemble {
            Some(_) => item("zookeeper", "one of ZooKeeper’s servers"),
            None => item("controller", "one of the controllers"),
        };
        let nodes = [item("broker", "one of the brokers"), other];
        let all = (last == "start").then(|| item("all", "every node that is down"));
        let mut kinds: Vec<_> = scene.applications().iter().map(|it| it.kind).collect();
        kinds.dedup();
        let processes = kinds.into_iter().map(|kind| item(kind.process_word(), kind.name()));
        return nodes.into_iter().chain(clients.into_iter().filter(|_| !links)).chain(processes).chain(all).collect();
    }
    let named = words.len() > 1 || flags.is_empty();
    let is_new = |(flag, _): &&(&str, &str)| named && (REPEATED.contains(flag) || !words.contains(flag));
    flags.iter().filter(is_new).map(|(flag, about)| item(*flag, *about)).collect()
}

/// What `break` goes on with.
fn after_break(words: &[&str], scene: &Scene) -> Vec<Completion> {
    match words {
        [] => vec![item("when", "sets a breakpoint"), item("list", "shows them"), item("remove", "removes one")],
        ["remove"] => vec![item("all", "every breakpoint")],
        ["when"] => {
            let events = BREAKPOINTS.map(|(text, about)| item(text.trim_end_matches(" KEY is read"), about));
            events.into_iter().chain(questions(scene)).collect()
        }
        ["when", "key"] => Vec::new(),
        ["when", "key", _] => vec![item("is read", "by any consumer")],
        ["when", first] => {
            let rest = |(text, about): &(&str, &str)| Some(item(text.strip_prefix(first)?.strip_prefix(' ')?, *about));
            BREAKPOINTS.iter().filter_map(rest).collect()
        }
        ["when", _, "shrinks" | "changes"] => topics(scene),
        ["when", _, "rebalances"] => groups(scene),
        ["when", _, "breaks"] => crate::check::LAWS.map(|(name, title)| item(name, title)).into(),
        [.., last] if goes_on(last) => questions(scene),
        _ => Vec::new(),
    }
}

/// Whether another value follows a word of an expression.
fn goes_on(word: &str) -> bool {
    matches!(word, "+" | "-" | "*" | "/" | "=" | "!=" | "<" | "<=" | ">" | ">=" | "and" | "or" | "not")
}

/// Values that can be asked for, each of the first partition, group or client there is.
fn questions(scene: &Scene) -> Vec<Completion> {
    let partition =
        scene.partitions.keys().find(|tp| !crate::view::is_system_topic(&tp.topic)).map(ToString::to_string);
    let (producer, consumer) = (scene.producers.keys().next(), scene.consumers.keys().next());
    let argument = |takes: &str| match takes {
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
    let question = |Function { name, takes, about }: &Function| {
        // What may be left out is.
        let needed = takes.split('[').next().unwrap_or_default();
        let needed = needed.split(", ").filter(|takes| !takes.is_empty());
        let arguments = needed.map(argument).collect::<Option<Vec<String>>>()?;
        Some(item(format!("{name}({})", arguments.join(", ")), *about))
    };
    let needs_zookeeper = |function: &Function| function.takes == "path" || function.name == "zookeeper-leader";
    FUNCTIONS
        .iter()
        .filter(|function| scene.ensemble.is_some() || !needs_zookeeper(function))
        .filter_map(question)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::fixture;

    fn scene() -> Scene {
        let mut scene = fixture::scene(&[("orders", 3), ("payments", 1)], &["checkout"], &["bill-1"]);
        fixture::group(&mut scene, "billing", &["bill-1"]);
        scene
    }

    /// The line with its first completion, and all of them.
    fn completed(line: &str) -> (String, Vec<String>) {
        let Completions { from, items } = complete(line, &scene());
        let first = items.first().map(|item| item.text.clone()).unwrap_or_default();
        (format!("{}{first}", &line[..from]), items.into_iter().map(|item| item.text).collect())
    }

    #[test]
    fn a_line_goes_on_with_what_there_is() {
        for (line, whole) in [
            ("kafka-top", "kafka-topics.sh"),
            ("bin/kafka-top", "bin/kafka-topics.sh"),
            ("$ ./bin/kafka-consumer-g", "$ ./bin/kafka-consumer-groups.sh"),
            ("sta", "status"),
            ("bin/kafka-topics.sh --des", "bin/kafka-topics.sh --describe"),
            ("kafka-topics.sh --describe --topic o", "kafka-topics.sh --describe --topic orders"),
            (
                "docker exec -it kafka kafka-topics.sh --topic pay",
                "docker exec -it kafka kafka-topics.sh --topic payments",
            ),
            ("kafka-consumer-groups.sh --describe --group ", "kafka-consumer-groups.sh --describe --group billing"),
            (
                "kafka-consumer-groups.sh --describe --group billing --me",
                "kafka-consumer-groups.sh --describe --group billing --members",
            ),
            ("kafka-metadata-quorum.sh d", "kafka-metadata-quorum.sh describe"),
            ("kafka-metadata-quorum.sh describe --st", "kafka-metadata-quorum.sh describe --status"),
            (
                "kafka-configs.sh --entity-type brokers --entity-name ",
                "kafka-configs.sh --entity-type brokers --entity-name 1",
            ),
            ("kafka-topics.sh --config min.ins", "kafka-topics.sh --config min.insync.replicas="),
            ("kafka-topics.sh --list && kafka-gr", "kafka-topics.sh --list && kafka-groups.sh"),
            ("crash br", "crash broker"),
            ("crash broker ", "crash broker 1"),
            ("producer p2 --topic ", "producer p2 --topic orders"),
            ("close ", "close checkout"),
            ("show hw", "show hw(orders-0)"),
            ("show slow", "show slowest-ack(checkout)"),
            ("expect requests(", "expect requests(Produce)"),
            ("run until unread", "run until unread(orders-0)"),
            ("show leo(orders-0) - ack", "show leo(orders-0) - acked(checkout)"),
            ("allow ", "allow lost() > 0"),
            ("start a", "start all"),
        ] {
            assert_eq!(completed(line).0, whole, "{line}");
        }
    }

    #[test]
    fn nothing_is_offered_where_nothing_is_known() {
        for line in
            ["", "kafka-topics.sh --partitions ", "kafka-topics.sh --topic orders-nowhere", "nonsense ", "run 10s "]
        {
            assert_eq!(completed(line).1, Vec::<String>::new(), "{line}");
        }
        let flags = completed("kafka-topics.sh --describe --").1;
        assert!(flags.contains(&"--topic".into()) && !flags.contains(&"--describe".into()), "{flags:?}");
    }

    #[test]
    fn every_tool_that_is_built_says_what_it_is() {
        let all: Vec<(String, String)> = tools().collect();
        assert!(all.len() >= 11, "{all:?}");
        for (name, about) in &all {
            assert!(about.len() > 10, "{name}: {about}");
        }
        let help = help();
        assert!(help.contains("kafka-topics.sh") && help.contains("crash") && help.contains("requests(API[, client])"));
    }

    #[test]
    fn lines_for_a_tool_are_told_from_commands() {
        for line in ["$ status", "bin/kafka-topics.sh --list", "docker exec -it kafka kafka-topics.sh --list"] {
            assert!(is_command(line), "{line}");
        }
        for line in ["status", "hello", "ask kafka-topics.sh", "docker", "", "$5"] {
            assert!(!is_command(line), "{line}");
        }
        assert_eq!(tool_called("sudo bin/kafka-console-producer.sh --topic t"), Some("kafka-console-producer"));
    }

    #[test]
    fn any_text_can_be_completed() {
        for line in [
            "é",
            "$",
            "kafka-topics.sh --topic é",
            "  ",
            "a\u{a0}b",
            "“",
            "|",
            "kafka-topics.sh|",
            "/",
            "cut broker 1 broker 2 --",
        ] {
            let Completions { from, .. } = complete(line, &scene());
            assert!(line.is_char_boundary(from), "{line}");
        }
    }
}
