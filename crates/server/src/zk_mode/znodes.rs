//! The znode paths and JSON formats of Kafka 3.9 (`ZkData`).
//!
//! Anyone can write a znode with `zookeeper-shell.sh`, so every parser here must return `None` for invalid data.

use crate::base::{Json, SortedMap, SortedSet, TopicPartition, uuid_from_text, uuid_text};
use crate::broker::Listener;
use crate::cluster::{
    ConfigMap, LEADER_NONE, LeaderRecoveryState, PRODUCER_ID_BLOCK_SIZE, PartitionRegistration, ResourceType,
    check_dynamic_broker_configs, config_defs,
};
use crate::wire::metadata_records::{BrokerEndpoint, RegisterBrokerRecord};
use crate::wire::str_bytes;
use std::sync::Arc;
use uuid::Uuid;

pub(super) const BROKERS: &str = "/brokers/ids";
pub(super) const TOPICS: &str = "/brokers/topics";
pub(super) const CLUSTER_ID: &str = "/cluster/id";
pub(super) const CONTROLLER: &str = "/controller";
pub(super) const CONTROLLER_EPOCH: &str = "/controller_epoch";
pub(super) const FEATURE: &str = "/feature";
pub(super) const CONFIG_CHANGES: &str = "/config/changes";
pub(super) const TOPIC_CONFIGS: &str = "/config/topics";
pub(super) const DELETIONS: &str = "/admin/delete_topics";
pub(super) const REASSIGNMENTS: &str = "/admin/reassign_partitions";
pub(super) const PREFERRED_ELECTION: &str = "/admin/preferred_replica_election";
pub(super) const PRODUCER_IDS: &str = "/latest_producer_id_block";
pub(super) const LOG_DIR_EVENTS: &str = "/log_dir_event_notification";
pub(super) const ISR_CHANGES: &str = "/isr_change_notification";

/// The paths that every broker creates on startup, in order, without checking whether they exist.
pub(super) const PERSISTENT_PATHS: [&str; 14] = [
    "/consumers",
    BROKERS,
    TOPICS,
    CONFIG_CHANGES,
    DELETIONS,
    "/brokers/seqid",
    ISR_CHANGES,
    PRODUCER_IDS,
    LOG_DIR_EVENTS,
    TOPIC_CONFIGS,
    "/config/clients",
    "/config/users",
    "/config/brokers",
    "/config/ips",
];

/// The contents of `/feature`: feature versioning is enabled, with no features.
pub(super) const NO_FEATURES: &str = r#"{"features":{},"version":2,"status":1}"#;

/// The entity name for cluster-wide broker defaults.
const DEFAULT_ENTITY: &str = "<default>";

pub(super) fn child_path(parent: &str, name: impl std::fmt::Display) -> String {
    format!("{parent}/{name}")
}

/// Returns the last component of `path` if it's a direct child of `parent`.
pub(super) fn child_name<'a>(parent: &str, path: &'a str) -> Option<&'a str> {
    path.strip_prefix(parent)?.strip_prefix('/').filter(|name| !name.contains('/'))
}

pub(super) fn partitions_path(topic: &str) -> String {
    format!("{TOPICS}/{topic}/partitions")
}

pub(super) fn partition_path(tp: &TopicPartition) -> String {
    child_path(&partitions_path(&tp.topic), tp.partition)
}

pub(super) fn state_path(tp: &TopicPartition) -> String {
    child_path(&partition_path(tp), "state")
}

/// A config resource: a topic, a broker, or all brokers (an empty name).
pub(super) type Entity = (ResourceType, Arc<str>);

/// Formats an entity as in `/config/changes` notifications, such as `topics/orders`.
fn entity_path((kind, name): &Entity) -> String {
    match kind {
        ResourceType::Topic => child_path("topics", name),
        _ => child_path("brokers", if name.is_empty() { DEFAULT_ENTITY } else { name }),
    }
}

fn parse_entity_path(path: &str) -> Option<Entity> {
    match path.split_once('/').filter(|(_, name)| !name.is_empty() && !name.contains('/'))? {
        ("topics", name) => Some((ResourceType::Topic, name.into())),
        ("brokers", name) => Some((ResourceType::Broker, if name == DEFAULT_ENTITY { "" } else { name }.into())),
        _ => None,
    }
}

pub(super) fn config_path(entity: &Entity) -> String {
    child_path("/config", entity_path(entity))
}

/// Returns the entity whose configs are stored at `path`.
pub(super) fn config_entity(path: &str) -> Option<Entity> {
    parse_entity_path(path.strip_prefix("/config/")?)
}

fn parse(data: Option<&str>) -> Option<Json> {
    Json::parse(data?).ok()
}

fn int_field(json: &Json, name: &str) -> Option<i32> {
    i32::try_from(json.field(name)?.integer()?).ok()
}

/// Parses a list of distinct broker IDs.
fn parse_broker_ids(json: &Json) -> Option<Vec<i32>> {
    let id = |id: &Json| i32::try_from(id.integer()?).ok().filter(|id| *id >= 0);
    let ids: Vec<i32> = json.elements()?.iter().map(id).collect::<Option<_>>()?;
    (ids.iter().collect::<SortedSet<_>>().len() == ids.len()).then_some(ids)
}

fn entries(json: &Json) -> &[(String, Json)] {
    match json {
        Json::Object(fields) => fields,
        _ => &[],
    }
}

fn encode_object<'a>(fields: impl IntoIterator<Item = (&'a str, Json)>) -> String {
    Json::object(fields).to_string()
}

pub(super) fn encode_cluster_id(id: &str) -> String {
    encode_object([("version", "1".into()), ("id", id.into())])
}

pub(super) fn encode_controller(id: i32, timestamp_ms: i64) -> String {
    encode_object([
        ("version", 2.into()),
        ("brokerid", id.into()),
        ("timestamp", timestamp_ms.to_string().into()),
        ("kraftControllerEpoch", (-1).into()),
    ])
}

pub(super) fn decode_controller(data: Option<&str>) -> Option<i32> {
    int_field(&parse(data)?, "brokerid")
}

pub(super) fn encode_broker(listeners: &[Listener], rack: Option<&str>, timestamp_ms: i64) -> String {
    let protocols = Json::object(listeners.iter().map(|it| (&*it.name, "PLAINTEXT".into())));
    let endpoints = Json::array(listeners.iter().map(|it| format!("{}://{}", it.name, it.advertised)));
    let first = &listeners[0].advertised;
    let mut fields =
        vec![("features", Json::object([])), ("listener_security_protocol_map", protocols), ("endpoints", endpoints)];
    fields.extend(rack.map(|rack| ("rack", rack.into())));
    fields.extend([
        ("jmx_port", (-1).into()),
        ("port", i32::from(first.port).into()),
        ("host", (*first.host).into()),
        ("version", 5.into()),
        ("timestamp", timestamp_ms.to_string().into()),
    ]);
    encode_object(fields)
}

/// Parses a broker registration. The broker epoch is the zxid that created the znode.
pub(super) fn decode_broker(id: &str, epoch: i64, data: Option<&str>) -> Option<RegisterBrokerRecord> {
    let json = parse(data)?;
    let endpoint = |entry: &Json| {
        let (name, address) = entry.text()?.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        Some(BrokerEndpoint {
            name: str_bytes(name),
            host: str_bytes(host),
            port: port.parse().ok()?,
            security_protocol: 0,
        })
    };
    let end_points: Option<Vec<_>> = json.field("endpoints")?.elements()?.iter().map(endpoint).collect();
    Some(RegisterBrokerRecord {
        broker_id: id.parse().ok().filter(|id| *id >= 0)?,
        broker_epoch: epoch,
        end_points: end_points.filter(|endpoints| !endpoints.is_empty())?,
        rack: json.field("rack").and_then(Json::text).map(str_bytes),
        fenced: false,
        ..Default::default()
    })
}

/// The replica assignment in a topic's znode. Leaders are stored in the partitions' state znodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Assignment {
    pub(super) topic_id: Uuid,
    /// Indexed by partition. Only the replicas, adding replicas, and removing replicas are used.
    pub(super) partitions: Vec<PartitionRegistration>,
}

impl Assignment {
    pub(super) fn encode(&self) -> String {
        let map = |list: fn(&PartitionRegistration) -> &[i32]| {
            let lists = self.partitions.iter().map(list).enumerate().filter(|(_, ids)| !ids.is_empty());
            Json::Object(lists.map(|(index, ids)| (index.to_string(), Json::array(ids.iter().copied()))).collect())
        };
        encode_object([
            ("partitions", map(|it| &it.replicas)),
            ("topic_id", uuid_text(self.topic_id).into()),
            ("adding_replicas", map(|it| &it.adding_replicas)),
            ("removing_replicas", map(|it| &it.removing_replicas)),
            ("version", 3.into()),
        ])
    }

    pub(super) fn decode(data: Option<&str>) -> Option<Self> {
        let json = parse(data)?;
        let map = |name: &str| -> Option<SortedMap<usize, Vec<i32>>> {
            let lists = json.field(name).map_or(&[][..], entries).iter();
            lists.map(|(index, list)| Some((index.parse().ok()?, parse_broker_ids(list)?))).collect()
        };
        let (replicas, adding, removing) = (map("partitions")?, map("adding_replicas")?, map("removing_replicas")?);
        let partition = |index: usize| {
            let replicas = replicas.get(&index).filter(|ids| !ids.is_empty())?;
            let mut partition = PartitionRegistration::new(replicas.clone(), Vec::new(), replicas.clone());
            partition.adding_replicas = adding.get(&index).cloned().unwrap_or_default();
            partition.removing_replicas = removing.get(&index).cloned().unwrap_or_default();
            Some(partition)
        };
        let partitions = (0..replicas.len().max(1)).map(partition).collect::<Option<_>>()?;
        Some(Self { topic_id: uuid_from_text(json.field("topic_id")?.text()?).ok()?, partitions })
    }
}

pub(super) fn encode_state(partition: &PartitionRegistration, controller_epoch: i32) -> String {
    let mut fields =
        vec![("controller_epoch", controller_epoch.into()), ("leader", partition.leader.into()), ("version", 1.into())];
    if partition.leader_recovery_state == LeaderRecoveryState::Recovering {
        fields.push(("leader_recovery_state", 1.into()));
    }
    fields
        .extend([("leader_epoch", partition.leader_epoch.into()), ("isr", Json::array(partition.isr.iter().copied()))]);
    encode_object(fields)
}

/// Combines a partition's assignment with its state znode. The znode's version is the partition epoch.
pub(super) fn decode_state(
    assigned: &PartitionRegistration,
    version: i32,
    data: Option<&str>,
) -> Option<PartitionRegistration> {
    let json = parse(data)?;
    let isr = parse_broker_ids(json.field("isr")?).filter(|isr| !isr.is_empty())?;
    let recovery = int_field(&json, "leader_recovery_state").map_or(Some(0), |state| i8::try_from(state).ok())?;
    Some(PartitionRegistration {
        leader: int_field(&json, "leader").filter(|leader| *leader == LEADER_NONE || isr.contains(leader))?,
        leader_epoch: int_field(&json, "leader_epoch").filter(|epoch| (0..i32::MAX / 2).contains(epoch))?,
        leader_recovery_state: LeaderRecoveryState::from_value(recovery)?,
        partition_epoch: version,
        isr,
        ..assigned.clone()
    })
}

pub(super) fn encode_configs(configs: &ConfigMap) -> String {
    let config = Json::object(configs.iter().map(|(name, value)| (&**name, (**value).into())));
    encode_object([("version", 1.into()), ("config", config)])
}

/// Parses an entity's configs, skipping any that a broker would reject.
pub(super) fn decode_configs((kind, entity): &Entity, data: Option<&str>) -> ConfigMap {
    let is_valid = |name: &str, value: &str| match kind {
        ResourceType::Topic => config_defs::topic_config(name).is_some_and(|key| key.check(value).is_ok()),
        _ => check_dynamic_broker_configs(!entity.is_empty(), [(name, value)]).is_ok(),
    };
    let json = parse(data);
    let fields = json.as_ref().and_then(|json| json.field("config")).map_or(&[][..], entries).iter();
    let texts = fields.filter_map(|(name, value)| Some((name.as_str(), value.text()?)));
    texts.filter(|(name, value)| is_valid(name, value)).map(|(name, value)| (name.into(), value.into())).collect()
}

pub(super) fn encode_config_change(entity: &Entity) -> String {
    encode_object([("version", 2.into()), ("entity_path", entity_path(entity).into())])
}

pub(super) fn decode_config_change(data: Option<&str>) -> Option<Entity> {
    parse_entity_path(parse(data)?.field("entity_path")?.text()?)
}

pub(super) fn encode_producer_id_block(broker: i32, start: i64) -> String {
    let end = start + i64::from(PRODUCER_ID_BLOCK_SIZE) - 1;
    encode_object([
        ("version", 1.into()),
        ("broker", broker.into()),
        ("block_start", start.to_string().into()),
        ("block_end", end.to_string().into()),
    ])
}

/// Returns the first unallocated producer ID.
pub(super) fn decode_next_producer_id(data: Option<&str>) -> Option<i64> {
    let Some(data) = data else { return Some(0) };
    let end: i64 = parse(Some(data))?.field("block_end")?.text()?.parse().ok()?;
    (0..i64::MAX / 2).contains(&end).then(|| end + 1)
}

pub(super) fn encode_log_dir_event(broker: i32) -> String {
    encode_object([("version", 1.into()), ("broker", broker.into()), ("event", 1.into())])
}

pub(super) fn decode_log_dir_event(data: Option<&str>) -> Option<i32> {
    int_field(&parse(data)?, "broker")
}

/// Parses the partitions in a legacy tool's znode under `/admin`, with their replicas if they're listed.
pub(super) fn decode_partitions(data: Option<&str>) -> Vec<(TopicPartition, Option<Vec<i32>>)> {
    let entry = |entry: &Json| {
        let tp = TopicPartition::new(entry.field("topic")?.text()?, int_field(entry, "partition")?);
        Some((tp, entry.field("replicas").and_then(parse_broker_ids)))
    };
    let json = parse(data);
    let elements = json.as_ref().and_then(|json| json.field("partitions")?.elements());
    elements.unwrap_or_default().iter().filter_map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const TOPIC: &str = r#"{"partitions":{"0":[3,4,2],"1":[2,3]},"topic_id":"9mVisUbCTEiV58Unvlfw6w","adding_replicas":{"0":[4]},"removing_replicas":{"0":[2]},"version":3}"#;
    const STATE: &str = r#"{"controller_epoch":1,"leader":3,"version":1,"leader_epoch":2,"isr":[2,3,4]}"#;
    const BROKER: &str = r#"{"features":{},"listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"},"endpoints":["PLAINTEXT://127.0.0.1:18100"],"jmx_port":-1,"port":18100,"host":"127.0.0.1","version":5,"timestamp":"1797613383643"}"#;
    const CONFIG: &str = r#"{"version":1,"config":{"retention.ms":"3600000"}}"#;
    const BLOCK: &str = r#"{"version":1,"broker":3,"block_start":"0","block_end":"999"}"#;
    const PLAN: &str = r#"{"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [2, 3]}]}"#;

    #[test]
    fn znodes_from_a_real_cluster_round_trip() {
        let assignment = Assignment::decode(Some(TOPIC)).unwrap();
        assert_eq!(assignment.encode(), TOPIC);
        let partition = decode_state(&assignment.partitions[0], 3, Some(STATE)).unwrap();
        assert_eq!((partition.partition_epoch, encode_state(&partition, 1).as_str()), (3, STATE));
        let endpoint = &decode_broker("1", 25, Some(BROKER)).unwrap().end_points[0];
        let listener =
            Listener::plaintext(&crate::base::Endpoint { host: (*endpoint.host).into(), port: endpoint.port });
        assert_eq!(encode_broker(&[listener], None, 1_797_613_383_643), BROKER);
        assert_eq!(encode_configs(&decode_configs(&(ResourceType::Topic, "t".into()), Some(CONFIG))), CONFIG);
        assert_eq!(
            (encode_producer_id_block(3, 0).as_str(), decode_next_producer_id(Some(BLOCK))),
            (BLOCK, Some(1_000))
        );
        assert_eq!(decode_partitions(Some(PLAN)), [(TopicPartition::new("t", 0), Some(vec![2, 3]))]);
    }

    #[test]
    fn corrupt_znodes_parse_as_none_or_as_valid_values() {
        let mut rng = Rng::stream(1, "znodes");
        let assigned = Assignment::decode(Some(TOPIC)).unwrap().partitions.remove(0);
        let pieces = ["", "-", "0", "7", "99999999999", "[", "]", "{", "}", "\"", ",", ":", "null"];
        for round in 0..6_000 {
            let mut text = [TOPIC, STATE, BROKER, CONFIG, BLOCK, PLAN][round % 6].to_owned();
            for _ in 0..=rng.below(2) {
                let at = rng.below(text.len() as u64) as usize;
                text.replace_range(at..=at, pieces[rng.below(pieces.len() as u64) as usize]);
            }
            let data = Some(text.as_str());
            if let Some(assignment) = Assignment::decode(data) {
                assert!(assignment.partitions.iter().all(|it| !it.replicas.is_empty()), "{text}");
                assert_eq!(Assignment::decode(Some(&assignment.encode())), Some(assignment), "{text}");
            }
            if let Some(partition) = decode_state(&assigned, 0, data) {
                assert!(!partition.has_leader() || partition.isr.contains(&partition.leader), "{text}");
            }
            assert!(decode_broker("1", 1, data).is_none_or(|it| !it.end_points.is_empty()), "{text}");
            assert!(decode_next_producer_id(data).is_none_or(|id| id > 0), "{text}");
            let configs = decode_configs(&(ResourceType::Topic, "t".into()), data);
            assert!(configs.values().all(|value| value.trim().parse::<i64>().is_ok()), "{text}");
            assert!(decode_partitions(data).len() <= 1, "{text}");
        }
    }
}
