//! Reduces a scenario to its deterministic part: for each flow of messages, which kinds of message occur, the order in
//! which they first appear, and in which act.

use super::transactions;
use super::wire::Event;
use regex_lite::Regex;
use std::collections::{BTreeMap, BTreeSet};

/// The endpoints and subject of a flow of messages.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Flow {
    /// For example, `2>1`, or `client>*` if the client picks a broker at random.
    pub(crate) endpoints: String,
    pub(crate) api: String,
    pub(crate) response: bool,
    pub(crate) client: String,
    /// The partition, if the messages are about partitions.
    pub(crate) partition: String,
}

/// A kind of message, and the act in which it first appeared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Token {
    pub(crate) text: String,
    pub(crate) act: usize,
}

/// A scenario reduced to its flows.
#[derive(Debug, Default)]
pub(crate) struct Sequences {
    pub(crate) flows: BTreeMap<Flow, Vec<Token>>,
}

impl std::fmt::Display for Flow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { endpoints, api, response, client, partition } = self;
        let r = if *response { " r" } else { "" };
        write!(f, "{endpoints} {api}{r} {client} {partition}")
    }
}

/// Parses a recording. Summary lines (`~x12 since`) only repeat kinds of message that have already appeared.
pub(crate) fn parse_recording(text: &str) -> (Vec<Event>, Vec<(f64, String)>) {
    let line = Regex::new(r"^\s*(-?\d+\.\d+) (\S+)>(\S+) (\S+) v(\d+)( r)?(?: \(([a-z][^)]*)\))?(?: (.*))?$")
        .expect("a pattern");
    let mark = Regex::new(r"^\s*(-?\d+\.\d+) ======== (.*)$").expect("a pattern");
    let (mut events, mut marks) = (Vec::new(), Vec::new());
    for text in text.lines().filter(|line| !line.starts_with('#') && !line.is_empty()) {
        if let Some(found) = mark.captures(text) {
            marks.push((found[1].parse().expect("a time"), found[2].to_string()));
        } else if let Some(found) = line.captures(text).filter(|_| !text.contains(" ~x")) {
            let group = |index: usize| found.get(index).map_or("", |m| m.as_str()).to_string();
            events.push(Event {
                t: found[1].parse().expect("a time"),
                from: group(2),
                to: group(3),
                api: group(4),
                version: group(5).parse().expect("a version"),
                response: found.get(6).is_some(),
                // Brokers use this client ID for requests on behalf of producers.
                client: group(7).split("AddPartitionsManager").next().unwrap_or_default().into(),
                text: group(8),
            });
        }
    }
    (events, marks)
}

/// Formats events as a recording, omitting those that add nothing new to their act. `moments` are the starts of the
/// acts, and the comparison starts at `since`.
pub(crate) fn format_condensed(events: &[Event], moments: &[(f64, String)], since: f64) -> String {
    let (patterns, mut broker_epochs) = (Patterns::default(), BrokerEpochNumbers::default());
    let mut seen = BTreeSet::new();
    let mut lines: Vec<(f64, String)> =
        moments.iter().map(|(t, label)| (*t, format!("{t:8.3} ======== {label}\n"))).collect();
    for event in events {
        let Event { t, from, to, api, version, response, client, text } = event;
        let act = moments.iter().map(|(at, _)| *at).chain([since]).filter(|at| at <= t).count();
        let tokens = tokens(event, &patterns, &mut broker_epochs);
        if tokens.into_iter().filter(|token| seen.insert((act, flow(event, &token.0), token.1.clone()))).count() > 0 {
            let r = if *response { " r" } else { "" };
            lines.push((*t, format!("{t:8.3} {from}>{to} {api} v{version}{r} ({client}) {}\n", text.trim_end())));
        }
    }
    lines.sort_by(|a, b| a.0.total_cmp(&b.0));
    lines.into_iter().map(|(_, line)| line).collect()
}

fn flow(event: &Event, partition: &str) -> Flow {
    let client = if event.client.starts_with("adminclient") { "a tool" } else { event.client.as_str() };
    let (endpoints, api, response) = (format_endpoints(event), event.api.clone(), event.response);
    Flow { endpoints, api, response, client: client.into(), partition: partition.into() }
}

/// Numbers each broker's epochs in order: `#1` is its epoch before the scenario, and `#2` is the one it got when it
/// registered again.
#[derive(Default)]
pub(crate) struct BrokerEpochNumbers(BTreeMap<String, Vec<String>>);

impl BrokerEpochNumbers {
    fn register(&mut self, broker: &str, epoch: &str) {
        self.0.entry(broker.into()).or_default().push(epoch.into());
    }

    fn number_of(&self, broker: &str, epoch: &str) -> String {
        let later = self.0.get(broker).and_then(|epochs| epochs.iter().position(|other| other == epoch));
        format!("#{}", later.map_or(1, |at| at + 2))
    }
}

/// Regular expressions for parsing message text.
pub(crate) struct Patterns {
    fetch_request: Regex,
    partition_response: Regex,
    batch_epoch: Regex,
    leader_epoch_offset: Regex,
    isr_change: Regex,
    isr_member: Regex,
    metadata: Regex,
    broker_epoch: Regex,
    member_id: Regex,
    given_id: Regex,
    offset: Regex,
    target_replicas: Regex,
    resource: Regex,
}

impl Default for Patterns {
    fn default() -> Self {
        let pattern = |text: &str| Regex::new(text).expect("a pattern");
        Self {
            fetch_request: pattern(r"([\w@]+-\d+)@-?\d+((?:/cle\d+)?(?:/lfe\d+)?)"),
            partition_response: pattern(
                r"([\w@]+-\d+) (err=\w+|hw=-?\d+|base=-?\d+)(?: start=\d+)?(?: DIVERGING epoch=(\d+) end=\d+)?( currentLeader=\S+)?((?: ?(?:ctl)?\[[^\]]*\])*)",
            ),
            batch_epoch: pattern(r"(ctl)?\[\d+\+\d+,e(\d+)"),
            leader_epoch_offset: pattern(r"([\w]+-\d+) (err=\w+|epoch=\d+)(?: end=-?\d+)?( cle=\d+)?"),
            isr_change: pattern(r"([\w]+-\d+) (le=.*?newIsr=\[[^\]]*\]|leader=\S+ isr=\[[^\]]*\] pe=\d+|err=\w+)"),
            isr_member: pattern(r"(\d+)\(be(\d+)\)"),
            metadata: pattern(r"(?:(\w+) )?p(\d+):((?:err=\w+ )?L-?\d+/e\d+)"),
            broker_epoch: pattern(r"be=(\d+)"),
            member_id: pattern(r"([\w-]*)~[\w-]{4}"),
            given_id: pattern(r"given member-id: [^']*'?"),
            target_replicas: pattern(r"replicas=\[[\d ]*\]"),
            resource: pattern(r"resourceType=\d+"),
            offset: pattern(r"([\w.]+-\d+)(?:=(none|err=\w+|\d+)| (ok|err=\w+))"),
        }
    }
}

/// Returns the kinds of message that an event represents, by partition.
pub(crate) fn tokens(
    event: &Event,
    patterns: &Patterns,
    broker_epochs: &mut BrokerEpochNumbers,
) -> Vec<(String, String)> {
    let text = event.text.as_str();
    let single = |text: String| vec![(String::new(), text.trim().to_string())];
    match (event.api.as_str(), event.response) {
        ("Produce", false) => single(text.split(' ').next().unwrap_or_default().into()),
        ("Fetch", false) => {
            patterns.fetch_request.captures_iter(text).map(|found| (log_of(&found[1]), found[2].into())).collect()
        }
        ("Produce" | "Fetch", true) => {
            let plain = transactions::without_marks(text);
            let transaction_notes = transactions::transaction_notes(text).into_iter().map(|note| ("*".into(), note));
            patterns
                .partition_response
                .captures_iter(&plain)
                .flat_map(|found| response_tokens(&found, patterns))
                .chain(transaction_notes)
                .collect()
        }
        ("OffsetForLeaderEpoch", _) => {
            let to_token = |found: regex_lite::Captures<'_>| {
                let cle = found.get(3).map_or("", |m| m.as_str());
                (found[1].to_string(), format!("{}{cle}", &found[2]))
            };
            patterns.leader_epoch_offset.captures_iter(text).map(to_token).collect()
        }
        ("AlterPartition", _) => {
            let mut to_token = |found: regex_lite::Captures<'_>| {
                let numbered =
                    |m: &regex_lite::Captures<'_>| format!("{}{}", &m[1], broker_epochs.number_of(&m[1], &m[2]));
                (found[1].to_string(), patterns.isr_member.replace_all(&found[2], numbered).into_owned())
            };
            let mut result: Vec<_> = patterns.isr_change.captures_iter(text).map(&mut to_token).collect();
            if result.is_empty() {
                result = single(text.into());
            }
            result
        }
        ("Metadata", true) => {
            let brokers = text.split(']').next().unwrap_or_default();
            let mut result = single(format!("{brokers}]"));
            let mut topic = String::new();
            for found in patterns.metadata.captures_iter(text) {
                topic = found.get(1).map_or(topic, |name| name.as_str().into());
                result.push((format!("{topic}-{}", &found[2]), found[3].into()));
            }
            result
        }
        ("BrokerRegistration", false) => {
            let before = text.split_whitespace().find_map(|word| word.strip_prefix("prevBrokerEpoch="));
            let before = before.unwrap_or("-1");
            single(match before {
                "-1" => "no previous epoch".into(),
                epoch => format!("previous epoch {}", broker_epochs.number_of(&event.from, epoch)),
            })
        }
        ("BrokerRegistration", true) => {
            let epoch = text.split_whitespace().find_map(|word| word.strip_prefix("brokerEpoch="));
            match text.split_whitespace().find(|word| word.starts_with("err=")) {
                Some(error) => single(error.into()),
                None => {
                    broker_epochs.register(&event.to, epoch.unwrap_or_default());
                    single("ok".into())
                }
            }
        }
        ("BrokerHeartbeat", false) => {
            let epoch_number = patterns
                .broker_epoch
                .captures(text)
                .map_or(String::new(), |found| broker_epochs.number_of(&event.from, &found[1]));
            let wants = text.split(' ').find(|word| word.starts_with("want")).unwrap_or_default();
            single(format!("{epoch_number} {wants}"))
        }
        // How much metadata a fenced broker has caught up on at this point is random.
        ("BrokerHeartbeat", true) => single(match text.contains("FENCED") && !text.contains("shouldShutDown") {
            true => "FENCED".into(),
            false => text.into(),
        }),
        ("UpdateRaftVoter", true) => {
            single(text.split(",host").next().unwrap_or_default().trim_end_matches('}').into())
        }
        ("ApiVersions", _) | ("Metadata", false) | ("InitProducerId", false) => single("asked".into()),
        (api, _) if transactions::APIS.contains(&api) => single(transactions::normalize(event)),
        ("InitProducerId", true) => {
            single(text.split(' ').find(|word| word.starts_with("err=")).unwrap_or("ok").into())
        }
        ("AllocateProducerIds", response) => single(if response { "answered" } else { "asked" }.into()),
        // The voters' log end offsets are random, but the requests and the votes aren't.
        ("Vote", _) => {
            let words = text.split_whitespace().filter(|word| {
                !["lastOffset", "preVote=T", "voteGranted"].iter().any(|prefix| word.starts_with(prefix))
            });
            single(words.collect::<Vec<_>>().join(" ").replace("=True", "=true").replace("=False", "=false"))
        }
        (
            "FindCoordinator" | "JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "OffsetCommit" | "OffsetFetch",
            _,
        ) => single(normalize_classic_group(event, patterns)),
        ("ConsumerGroupHeartbeat", _) => single(normalize_consumer_group(event)),
        ("AlterPartitionReassignments", false) => {
            single(patterns.target_replicas.find(text).map_or("", |m| m.as_str()).into())
        }
        ("IncrementalAlterConfigs", false) => single(patterns.resource.find(text).map_or("", |m| m.as_str()).into()),
        ("ElectLeaders" | "AlterPartitionReassignments" | "IncrementalAlterConfigs", true) => {
            single(if text.contains("err=") { "refused".into() } else { "ok".into() })
        }
        ("ElectLeaders", false) => single(text.split(' ').next().unwrap_or_default().into()),
        _ => single(text.into()),
    }
}

/// Normalizes a classic group message. Removes the random parts: member IDs, the group leader, and offsets.
fn normalize_classic_group(event: &Event, patterns: &Patterns) -> String {
    let text = patterns.member_id.replace_all(&event.text, "$1");
    let text = patterns.given_id.replace_all(&text, "given member-id'");
    let word =
        |prefix: &str| text.split_whitespace().find(|word| word.starts_with(prefix)).unwrap_or_default().to_owned();
    let offsets = || {
        let mut entries: Vec<String> = patterns
            .offset
            .captures_iter(&text)
            .map(|found| {
                let value = found.get(2).or(found.get(3)).map_or("", |m| m.as_str());
                let value = if value.parse::<i64>().is_ok() { "some" } else { value };
                format!("{} {value}", &found[1])
            })
            .collect();
        entries.sort();
        entries.join(" ")
    };
    match (event.api.as_str(), event.response) {
        ("FindCoordinator", false) => "asked".into(),
        ("JoinGroup", true) if text.contains("err=") => word("err="),
        ("JoinGroup", true) => format!("{} {}", word("gen="), word("protocol=")),
        ("SyncGroup", false) => format!("{} {}", word("gen="), word("member=")),
        ("OffsetCommit", false) => format!("{} {} {}", word("gen="), word("member="), offsets()),
        ("OffsetCommit", true) => offsets(),
        ("OffsetFetch", true) if text.trim().starts_with("err=") => word("err="),
        ("OffsetFetch", true) => offsets(),
        ("OffsetFetch", false) => {
            let requested = text.split_once('[').map_or("", |(_, requested)| requested);
            let mut indexes: Vec<char> = requested.chars().filter(char::is_ascii_digit).collect();
            indexes.sort_unstable();
            indexes.into_iter().collect()
        }
        _ => text.into_owned(),
    }
}

/// Normalizes a consumer group message by removing the client-generated IDs.
fn normalize_consumer_group(event: &Event) -> String {
    let is_random = |word: &&str| word.starts_with("member=") || word.starts_with("hb=") || word.starts_with("group=");
    let words: Vec<&str> = event.text.split_whitespace().filter(|word| !is_random(word)).collect();
    match event.text.contains("err=") {
        true => words[0].into(),
        false => words.join(" "),
    }
}

/// The partitions in a fetch request or response are random, so only the metadata log is distinguished.
fn log_of(partition: &str) -> String {
    if partition.starts_with('@') { partition.into() } else { "*".into() }
}

fn response_tokens(found: &regex_lite::Captures<'_>, patterns: &Patterns) -> Vec<(String, String)> {
    let partition = log_of(&found[1]);
    let group = |index: usize| found.get(index).map_or("", |m| m.as_str());
    let mut result = Vec::new();
    if group(2).starts_with("err=") {
        result.push((partition.clone(), format!("{}{}", group(2), group(4))));
    } else if group(2).starts_with("base=") {
        result.push((partition.clone(), "ok".into()));
    } else if !group(3).is_empty() {
        result.push((partition.clone(), format!("DIVERGING epoch={}", group(3))));
    }
    for batch in patterns.batch_epoch.captures_iter(group(5)) {
        let control = batch.get(1).map_or("", |m| m.as_str());
        let token = (partition.clone(), format!("{control}records e{}", &batch[2]));
        if !result.contains(&token) {
            result.push(token);
        }
    }
    result
}

/// Returns a message's endpoints, with a wildcard where the client picks a broker at random.
fn format_endpoints(event: &Event) -> String {
    let is_any_broker = matches!(
        event.api.as_str(),
        "ApiVersions"
            | "Metadata"
            | "InitProducerId"
            | "ElectLeaders"
            | "FindCoordinator"
            | "AlterPartitionReassignments"
            | "IncrementalAlterConfigs"
    );
    let is_group_api = matches!(
        event.api.as_str(),
        "JoinGroup"
            | "SyncGroup"
            | "LeaveGroup"
            | "Heartbeat"
            | "OffsetCommit"
            | "OffsetFetch"
            | "ConsumerGroupHeartbeat"
    );
    if is_group_api {
        return if event.response { "coordinator>client".into() } else { "client>coordinator".into() };
    }
    if transactions::APIS.contains(&event.api.as_str()) {
        return transactions::format_endpoints(event);
    }
    match (is_any_broker, event.response) {
        (true, false) => "client>*".into(),
        (true, true) => "*>client".into(),
        _ => format!("{}>{}", event.from, event.to),
    }
}

/// Reduces events to sequences. `marks` are the start times of the acts.
pub(crate) fn sequences(events: &[Event], marks: &[f64], since: f64) -> Sequences {
    let (patterns, mut broker_epochs) = (Patterns::default(), BrokerEpochNumbers::default());
    let mut result = Sequences::default();
    for event in events.iter().filter(|event| event.t >= since) {
        let act = marks.iter().filter(|mark| **mark <= event.t).count();
        for (partition, text) in tokens(event, &patterns, &mut broker_epochs) {
            if text.is_empty() {
                continue;
            }
            let seen = result.flows.entry(flow(event, &partition)).or_default();
            if !seen.iter().any(|token| token.text == text) {
                seen.push(Token { text, act });
            }
        }
    }
    result
}
