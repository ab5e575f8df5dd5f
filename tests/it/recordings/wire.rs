//! Formats the messages of a wire log like the recordings of a real cluster.

use super::{shares, transactions};
use serde_json::Value;
use std::collections::BTreeMap;

/// A message's sender, receiver, and relevant contents.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    /// The time in seconds. `reduce` makes it relative to the scenario's first fault.
    pub(crate) t: f64,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) api: String,
    pub(crate) version: i64,
    pub(crate) response: bool,
    /// The name of the requesting client. Empty for messages between nodes.
    pub(crate) client: String,
    /// The body, in the recordings' format.
    pub(crate) text: String,
}

/// Topic names by topic ID.
#[derive(Default)]
pub(crate) struct TopicNames(BTreeMap<String, String>);

const METADATA_TOPIC: &str = "00000000-0000-0000-0000-000000000001";

impl TopicNames {
    fn learn(&mut self, body: &Value) {
        for topic in items(&body["Topics"]) {
            if let (Some(name), Some(id)) = (topic["Name"].as_str(), topic["TopicId"].as_str()) {
                self.0.insert(id.into(), name.into());
            }
        }
    }

    pub(crate) fn topic(&self, topic: &Value) -> String {
        let name = ["Topic", "Name", "TopicName"].iter().find_map(|key| topic[*key].as_str()).filter(|n| !n.is_empty());
        match (name, topic["TopicId"].as_str()) {
            (Some(name), _) => name.into(),
            (None, Some(METADATA_TOPIC)) => "@meta".into(),
            (None, Some(id)) => self.0.get(id).cloned().unwrap_or_else(|| id.into()),
            (None, None) => "?".into(),
        }
    }
}

/// Parses a line of `terrarium run --wire`. Returns `None` for closed connections and for messages that aren't
/// compared.
pub(crate) fn parse_event(line: &Value, names: &mut TopicNames) -> Option<Event> {
    let (api, body) = (line["api"].as_str()?, &line["body"]);
    let response = line["kind"] == "response";
    if matches!(api, "Metadata" | "CreateTopics") {
        names.learn(body);
    }
    let client = line["client"].as_str().unwrap_or_default();
    let is_node = client.starts_with("AddPartitionsManager")
        || client.starts_with("raft-client")
        || client.starts_with("broker-")
        || client.parse::<i32>().is_ok();
    Some(Event {
        t: line["t"].as_f64()?,
        from: line["from"].as_str()?.into(),
        to: line["to"].as_str()?.into(),
        api: api.into(),
        version: int(&line["v"]),
        response,
        client: if is_node { String::new() } else { client.into() },
        text: match response {
            _ if api.contains("Share") => shares::format_message(api, response, body, names),
            true => format_response(api, body, names),
            false => format_request(api, body, names),
        },
    })
}

pub(crate) fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(crate) fn int(value: &Value) -> i64 {
    value.as_i64().unwrap_or(-1)
}

fn ids(value: &Value) -> String {
    let ids: Vec<String> = items(value).map(|id| int(id).to_string()).collect();
    format!("[{}]", ids.join(", "))
}

/// Formats an error code as `err=NAME`, or as nothing if there's no error.
pub(crate) fn error(code: &Value) -> String {
    match code.as_i64() {
        None | Some(0) => String::new(),
        Some(code) => format!("err={}", kafka_terrarium::wire::ErrorCode(code as i16)),
    }
}

fn batches(records: &Value) -> String {
    let mut text = String::new();
    for batch in items(records) {
        let kind = match int(&batch["attrs"]) & 0x30 {
            0 => "",
            0x10 => "txn",
            _ => "ctl",
        };
        text += &format!("{kind}[{}+{},e{}]", int(&batch["base"]), int(&batch["count"]), int(&batch["epoch"]));
    }
    text
}

/// Formats every partition of every topic as `NAME-INDEX`, followed by the output of `format_partition`.
pub(crate) fn partitions(
    topics: &Value,
    (partitions_field, index_field): (&str, &str),
    names: &TopicNames,
    format_partition: impl Fn(&Value) -> String,
) -> String {
    let mut words = Vec::new();
    for topic in items(topics) {
        for partition in items(&topic[partitions_field]) {
            words.push(format!(
                "{}-{}{}",
                names.topic(topic),
                int(&partition[index_field]),
                format_partition(partition)
            ));
        }
    }
    words.join(" ")
}

fn epoch(name: &str, value: &Value) -> String {
    if int(value) >= 0 { format!("/{name}{}", int(value)) } else { String::new() }
}

fn flags(body: &Value, names: &[(&str, &str)]) -> String {
    let set: Vec<&str> = names.iter().filter(|(field, _)| body[*field] == true).map(|(_, name)| *name).collect();
    set.join(" ")
}

fn format_request(api: &str, body: &Value, names: &TopicNames) -> String {
    match api {
        "Produce" => {
            let format_partition = |p: &Value| batches(&p["Records"]);
            format!(
                "acks={} {}",
                int(&body["Acks"]),
                partitions(&body["TopicData"], ("PartitionData", "Index"), names, format_partition)
            )
        }
        "Fetch" => fetch(body, names),
        "Metadata" => {
            let topics: Vec<String> = items(&body["Topics"]).map(|topic| names.topic(topic)).collect();
            format!("topics=[{}]", topics.join(","))
        }
        "ListOffsets" => {
            let at = |p: &Value| match int(&p["Timestamp"]) {
                -2 => "earliest".into(),
                -1 => "latest".into(),
                timestamp => timestamp.to_string(),
            };
            let format_partition = |p: &Value| format!("@ts{}{}", at(p), epoch("cle", &p["CurrentLeaderEpoch"]));
            let isolation = int(&body["IsolationLevel"]);
            format!(
                "isolation={isolation} {}",
                partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
            )
        }
        "OffsetForLeaderEpoch" => {
            let format_partition =
                |p: &Value| format!(" epoch={} cle={}", int(&p["LeaderEpoch"]), int(&p["CurrentLeaderEpoch"]));
            let replica = int(&body["ReplicaId"]);
            format!(
                "replica={replica} {}",
                partitions(&body["Topics"], ("Partitions", "Partition"), names, format_partition)
            )
        }
        "AlterPartition" => {
            let replica = |r: &Value| format!("{}(be{})", int(&r["BrokerId"]), int(&r["BrokerEpoch"]));
            let format_partition = |p: &Value| {
                let isr: Vec<String> = items(&p["NewIsrWithEpochs"]).map(replica).collect();
                let (epoch, partition_epoch) = (int(&p["LeaderEpoch"]), int(&p["PartitionEpoch"]));
                format!(" le={epoch} pe={partition_epoch} newIsr=[{}]", isr.join(" "))
            };
            let (broker, broker_epoch) = (int(&body["BrokerId"]), int(&body["BrokerEpoch"]));
            let partitions = partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition);
            format!("broker={broker} be={broker_epoch} {partitions}")
        }
        "BrokerRegistration" => {
            let (broker, before) = (int(&body["BrokerId"]), int(&body["PreviousBrokerEpoch"]));
            format!("broker={broker} prevBrokerEpoch={before} rack=None")
        }
        "BrokerHeartbeat" => {
            let (broker, broker_epoch) = (int(&body["BrokerId"]), int(&body["BrokerEpoch"]));
            let wants = flags(body, &[("WantFence", "wantFence"), ("WantShutDown", "wantShutDown")]);
            format!("broker={broker} be={broker_epoch} metadataOffset={} {wants}", int(&body["CurrentMetadataOffset"]))
        }
        "UpdateRaftVoter" => {
            let (epoch, voter) = (int(&body["CurrentLeaderEpoch"]), int(&body["VoterId"]));
            let versions = &body["KRaftVersionFeature"];
            let (min, max) = (int(&versions["MinSupportedVersion"]), int(&versions["MaxSupportedVersion"]));
            let feature = format!("{{minSupportedVersion={min},maxSupportedVersion={max}}}");
            format!("cle={epoch} voterId={voter} kRaftVersionFeature={feature}")
        }
        "Vote" => {
            let p = &body["Topics"][0]["Partitions"][0];
            let (epoch, replica) = (int(&p["ReplicaEpoch"]), int(&p["ReplicaId"]));
            let pre = p["PreVote"] == true;
            format!("to voter {} replicaEpoch={epoch} replicaId={replica} preVote={pre}", int(&body["VoterId"]))
        }
        "BeginQuorumEpoch" | "EndQuorumEpoch" => {
            let p = &body["Topics"][0]["Partitions"][0];
            let voter = int(&body["VoterId"]);
            let to = if api == "BeginQuorumEpoch" { format!("to voter {voter} ") } else { String::new() };
            format!("{to}leader={} le={}", int(&p["LeaderId"]), int(&p["LeaderEpoch"]))
        }
        "AlterPartitionReassignments" => {
            let brokers = |p: &Value| ids(&p["Replicas"]).replace(',', "");
            let format_partition = |p: &Value| format!(" replicas={}", brokers(p));
            partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
        }
        "IncrementalAlterConfigs" => format!("resourceType={}", int(&body["Resources"][0]["ResourceType"])),
        "ElectLeaders" => format!("electionType={}", int(&body["ElectionType"])),
        "JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "OffsetCommit" | "OffsetFetch" | "FindCoordinator" => {
            format_group_request(api, body, names)
        }
        "ConsumerGroupHeartbeat" => consumer_heartbeat(body, names),
        _ => transactions::format_request(api, body, names),
    }
}

/// Formats a ConsumerGroupHeartbeat request, which contains only the fields that changed.
fn consumer_heartbeat(body: &Value, names: &TopicNames) -> String {
    let group = body["GroupId"].as_str().unwrap_or_default();
    let mut text = format!("group={group} member={} epoch={}", member(&body["MemberId"]), int(&body["MemberEpoch"]));
    text += &optional("instance", &body["InstanceId"]);
    if int(&body["RebalanceTimeoutMs"]) >= 0 {
        text += &format!(" rebalanceTimeout={}", int(&body["RebalanceTimeoutMs"]));
    }
    if body["SubscribedTopicNames"].is_array() {
        let topics: Vec<String> =
            items(&body["SubscribedTopicNames"]).filter_map(Value::as_str).map(|name| format!("'{name}'")).collect();
        text += &format!(" topics=[{}]", topics.join(", "));
    }
    if body["TopicPartitions"].is_array() {
        text += &format!(" owned=[{}]", format_topics(&body["TopicPartitions"], names));
    }
    text
}

/// Formats topics and their partitions as `t[0, 1]`.
fn format_topics(topics: &Value, names: &TopicNames) -> String {
    let topic = |topic: &Value| format!("{}{}", names.topic(topic), ids(&topic["Partitions"]));
    items(topics).map(topic).collect::<Vec<_>>().join(" ")
}

/// Shortens a member ID as in the recordings, by dropping most of its UUID.
fn member(id: &Value) -> String {
    let id = id.as_str().unwrap_or_default();
    match id.len().checked_sub(36) {
        Some(at) if at > 0 => format!("{}~{}", &id[..at - 1], &id[at..at + 4]),
        _ if id.is_empty() => "''".into(),
        // A client-generated ID.
        None if id.len() == 22 => format!("~{}", &id[..4]),
        _ => id.into(),
    }
}

fn optional(name: &str, value: &Value) -> String {
    value.as_str().filter(|text| !text.is_empty()).map_or(String::new(), |text| format!(" {name}={text}"))
}

/// Formats owned partitions as `t[0, 1]` or `none`.
fn owned(partitions: &Value) -> String {
    let mut topics: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for tp in items(partitions).filter_map(Value::as_str) {
        if let Some((topic, index)) = tp.rsplit_once('-') {
            topics.entry(topic).or_default().push(index);
        }
    }
    let entries: Vec<String> =
        topics.iter().map(|(topic, entries)| format!("{topic}[{}]", entries.join(", "))).collect();
    if entries.is_empty() { "none".into() } else { entries.join(" ") }
}

fn format_group_request(api: &str, body: &Value, names: &TopicNames) -> String {
    let group = body["GroupId"].as_str().unwrap_or_default();
    let (id, instance) = (member(&body["MemberId"]), optional("instance", &body["GroupInstanceId"]));
    let generation = int(&body["GenerationId"]).max(int(&body["GenerationIdOrMemberEpoch"]));
    match api {
        "FindCoordinator" => "asked".into(),
        "JoinGroup" => {
            let offered: Vec<&str> = items(&body["Protocols"]).filter_map(|p| p["Name"].as_str()).collect();
            let subscription = &body["Protocols"][0]["Metadata"];
            let owned_generation =
                subscription["generation"].as_i64().map_or(String::new(), |id| format!(" ownedGen={id}"));
            let reason = body["Reason"].as_str().filter(|reason| !reason.is_empty());
            let reason = reason.map_or(String::new(), |reason| format!(" reason='{reason}'"));
            let (session, rebalance) = (int(&body["SessionTimeoutMs"]), int(&body["RebalanceTimeoutMs"]));
            let (offered, owned) = (offered.join(","), owned(&subscription["owned"]));
            format!(
                "group={group} member={id}{instance} session={session} rebalance={rebalance} protocols={offered} \
                 owned={owned}{owned_generation}{reason}"
            )
        }
        "LeaveGroup" => {
            let leaving = &body["Members"][0];
            let reason = leaving["Reason"].as_str().unwrap_or_default();
            format!("group={group} {} instance=None reason='{reason}'", member(&leaving["MemberId"]))
        }
        "OffsetCommit" => {
            let format_partition = |p: &Value| format!("={}", int(&p["CommittedOffset"]));
            let offsets = partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition);
            format!("group={group} gen={generation} member={id} {offsets}")
        }
        "OffsetFetch" => {
            let requested = &body["Groups"][0];
            let topic = |topic: &Value| format!("{}{}", names.topic(topic), ids(&topic["PartitionIndexes"]));
            let topics: Vec<String> = items(&requested["Topics"]).map(topic).collect();
            format!("group={} {} stable", requested["GroupId"].as_str().unwrap_or_default(), topics.join(" "))
        }
        _ => format!("group={group} gen={generation} member={id}{instance}"),
    }
}

fn format_group_response(api: &str, body: &Value, names: &TopicNames) -> String {
    let top_level_error = error(&body["ErrorCode"]);
    match api {
        "FindCoordinator" => {
            let found = &body["Coordinators"][0];
            let node = format!("node {}", int(&found["NodeId"]));
            format!("{}: {}", found["Key"].as_str().unwrap_or_default(), error_or(found, node))
        }
        "JoinGroup" if top_level_error.is_empty() => {
            format!("gen={} protocol={}", int(&body["GenerationId"]), body["ProtocolName"].as_str().unwrap_or_default())
        }
        "SyncGroup" if top_level_error.is_empty() => {
            let protocol = body["ProtocolName"].as_str().unwrap_or_default();
            format!("protocol={protocol} assignment={}", owned(&body["Assignment"]))
        }
        "LeaveGroup" if top_level_error.is_empty() => {
            format!("members=[{{member={}}}]", member(&body["Members"][0]["MemberId"]))
        }
        "OffsetCommit" => {
            let format_partition = |p: &Value| format!(" {}", error_or(p, "ok".into()));
            partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
        }
        "OffsetFetch" => {
            let group = &body["Groups"][0];
            let offset = |p: &Value| {
                if int(&p["CommittedOffset"]) < 0 { "none".into() } else { int(&p["CommittedOffset"]).to_string() }
            };
            let format_partition = |p: &Value| format!("={}", error_or(p, offset(p)));
            let offsets = partitions(&group["Topics"], ("Partitions", "PartitionIndex"), names, format_partition);
            format!("{} {offsets}", error(&group["ErrorCode"]))
        }
        _ => top_level_error,
    }
}

fn fetch(body: &Value, names: &TopicNames) -> String {
    let state = &body["ReplicaState"];
    let replica = int(&state["ReplicaId"]).max(int(&body["ReplicaId"]));
    let broker_epoch = match int(&state["ReplicaEpoch"]) {
        -1 => String::new(),
        epoch => format!("(be{epoch})"),
    };
    let fetcher = match replica {
        -1 => format!("wait={} isolation={}", int(&body["MaxWaitMs"]), int(&body["IsolationLevel"])),
        replica => format!("replica={replica}{broker_epoch}"),
    };
    let format_partition = |p: &Value| {
        let (current, last) = (epoch("cle", &p["CurrentLeaderEpoch"]), epoch("lfe", &p["LastFetchedEpoch"]));
        format!("@{}{current}{last}", int(&p["FetchOffset"]))
    };
    format!("{fetcher} {}", partitions(&body["Topics"], ("Partitions", "Partition"), names, format_partition))
}

fn current_leader(p: &Value) -> String {
    match int(&p["CurrentLeader"]["LeaderId"]) {
        -1 => String::new(),
        leader => format!(" currentLeader={leader}/e{}", int(&p["CurrentLeader"]["LeaderEpoch"])),
    }
}

pub(crate) fn error_or(p: &Value, ok: String) -> String {
    match error(&p["ErrorCode"]) {
        none if none.is_empty() => ok,
        error => error,
    }
}

fn format_response(api: &str, body: &Value, names: &TopicNames) -> String {
    let top_level_error = error(&body["ErrorCode"]);
    match api {
        "Produce" => {
            let format_partition =
                |p: &Value| format!(" {}{}", error_or(p, format!("base={}", int(&p["BaseOffset"]))), current_leader(p));
            partitions(&body["Responses"], ("PartitionResponses", "Index"), names, format_partition)
        }
        "Fetch" => {
            let format_partition = |p: &Value| {
                let diverging = &p["DivergingEpoch"];
                let diverging = match int(&diverging["EndOffset"]) {
                    -1 => String::new(),
                    end => format!(" DIVERGING epoch={} end={end}", int(&diverging["Epoch"])),
                };
                let (hw, lso) = (int(&p["HighWatermark"]), int(&p["LastStableOffset"]));
                let lso_note = if lso < hw && lso >= 0 { format!(" lso={lso}(<hw)") } else { String::new() };
                let aborted = items(&p["AbortedTransactions"]);
                let aborted =
                    aborted.map(|it| format!(" aborted={}@{}", int(&it["ProducerId"]), int(&it["FirstOffset"])));
                let ok = format!("hw={hw}{lso_note}{}", aborted.collect::<String>());
                let records = batches(&p["Records"]);
                format!(" {}{diverging}{} {records}", error_or(p, ok), current_leader(p))
            };
            format!(
                "{top_level_error} {}",
                partitions(&body["Responses"], ("Partitions", "PartitionIndex"), names, format_partition)
            )
        }
        "Metadata" => metadata(body, names),
        "ListOffsets" => {
            let format_partition = |p: &Value| {
                let found = format!("offset={} epoch={}", int(&p["Offset"]), int(&p["LeaderEpoch"]));
                format!(" {}", error_or(p, found))
            };
            partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
        }
        "OffsetForLeaderEpoch" => {
            let format_partition = |p: &Value| {
                let end = format!("epoch={} end={}", int(&p["LeaderEpoch"]), int(&p["EndOffset"]));
                format!(" {}", error_or(p, end))
            };
            partitions(&body["Topics"], ("Partitions", "Partition"), names, format_partition)
        }
        "AlterPartition" => {
            let format_partition = |p: &Value| {
                let (leader, epoch) = (int(&p["LeaderId"]), int(&p["LeaderEpoch"]));
                let ok = format!("leader={leader}/e{epoch} isr={} pe={}", ids(&p["Isr"]), int(&p["PartitionEpoch"]));
                format!(" {}", error_or(p, ok))
            };
            format!(
                "{top_level_error} {}",
                partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition)
            )
        }
        "BrokerRegistration" => format!("{top_level_error} brokerEpoch={}", int(&body["BrokerEpoch"])),
        "BrokerHeartbeat" => {
            let names = [("IsCaughtUp", "caughtUp"), ("IsFenced", "FENCED"), ("ShouldShutDown", "shouldShutDown")];
            format!("{top_level_error} {}", flags(body, &names))
        }
        "UpdateRaftVoter" => {
            let leader = &body["CurrentLeader"];
            let (id, epoch) = (int(&leader["LeaderId"]), int(&leader["LeaderEpoch"]));
            format!("{top_level_error} currentLeader={{leader={id},le={epoch}}}")
        }
        "Vote" => {
            let p = &body["Topics"][0]["Partitions"][0];
            let (leader, epoch) = (int(&p["LeaderId"]), int(&p["LeaderEpoch"]));
            let leader = if leader >= 0 { format!("leader={leader} ") } else { String::new() };
            format!("{} {leader}le={epoch} granted={}", error(&p["ErrorCode"]), p["VoteGranted"] == true)
        }
        "BeginQuorumEpoch" | "EndQuorumEpoch" => {
            let p = &body["Topics"][0]["Partitions"][0];
            let error = error(&p["ErrorCode"]);
            format!("{error} leader={} le={}", int(&p["LeaderId"]), int(&p["LeaderEpoch"]))
        }
        "JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "OffsetCommit" | "OffsetFetch" | "FindCoordinator" => {
            format_group_response(api, body, names)
        }
        "ConsumerGroupHeartbeat" => {
            let (id, epoch) = (
                body["MemberId"].as_str().map_or("None".into(), |_| member(&body["MemberId"])),
                int(&body["MemberEpoch"]),
            );
            let assigned = match body["Assignment"].is_object() {
                true => format!(" ASSIGN=[{}]", format_topics(&body["Assignment"]["TopicPartitions"], names)),
                false => String::new(),
            };
            format!("{top_level_error} member={id} epoch={epoch}{assigned}").trim_start().into()
        }
        "InitProducerId" | "EndTxn" | "TxnOffsetCommit" | "AddPartitionsToTxn" | "WriteTxnMarkers" => {
            transactions::format_response(api, body, names)
        }
        _ => top_level_error,
    }
}

fn metadata(body: &Value, names: &TopicNames) -> String {
    let brokers: Vec<String> = items(&body["Brokers"]).map(|broker| int(&broker["NodeId"]).to_string()).collect();
    let mut text = format!("brokers=[{}]", brokers.join(", "));
    for topic in items(&body["Topics"]) {
        text += &format!(" {}", names.topic(topic));
        let mut partitions: Vec<&Value> = items(&topic["Partitions"]).collect();
        partitions.sort_by_key(|partition| int(&partition["PartitionIndex"]));
        for p in partitions {
            let offline = match ids(&p["OfflineReplicas"]) {
                none if none == "[]" => String::new(),
                replicas => format!(" offline{replicas}"),
            };
            let (index, leader) = (int(&p["PartitionIndex"]), int(&p["LeaderId"]));
            let epoch = int(&p["LeaderEpoch"]);
            text += &format!(
                " p{index}:{}L{leader}/e{epoch} isr{}{offline}",
                with_trailing_space(error(&p["ErrorCode"])),
                ids(&p["IsrNodes"])
            );
        }
    }
    text
}

fn with_trailing_space(text: String) -> String {
    if text.is_empty() { text } else { text + " " }
}
