//! Reports the current configs of topics, brokers, and clients, and where each value comes from.

use super::catalog::catalog;
use super::client_configs;
use crate::base::SortedMap;
use crate::cluster::config_defs::zookeeper_config;
use crate::cluster::{ConfigMap, ConfigSource, ResourceType};
use crate::sim::{Cluster, World};
use std::sync::Arc;
use terrarium_model::forms::{Owner, Settings};

const CLUSTER_WIDE_SOURCE: &str = "the cluster-wide default";

const CONFIG_FILE_SOURCE: &str = "the broker’s config file";

fn dynamic_configs(world: &World, cluster: Cluster, kind: ResourceType, name: &str) -> SortedMap<Arc<str>, Arc<str>> {
    let configs = world.metadata_of(cluster).and_then(|metadata| metadata.configs().of(kind, name));
    configs.into_iter().flatten().map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Returns the configs of `owner`, which are empty if it doesn't exist.
pub fn settings(world: &World, owner: &Owner) -> Settings {
    let mut result = Settings { owner: owner.clone(), own: SortedMap::new(), under: SortedMap::new() };
    match owner {
        Owner::Topic(topic) => fill_topic_settings(&mut result, world, topic),
        Owner::Brokers => result.own = dynamic_configs(world, Cluster::First, ResourceType::Broker, ""),
        Owner::Broker(id) => fill_broker_settings(&mut result, world, *id),
        Owner::Producer(name) => fill_client_settings(
            &mut result,
            world.upcoming_producer(name).map(client_configs::producer_settings),
            true,
        ),
        Owner::Consumer(name) => fill_client_settings(
            &mut result,
            world.upcoming_consumer(name).map(client_configs::consumer_settings),
            false,
        ),
        // The first member stands for the group.
        Owner::Group(group) => fill_client_settings(
            &mut result,
            world.group_consumers(group).next().map(|(_, it)| client_configs::consumer_settings(it)),
            false,
        ),
    }
    result
}

/// Returns a config's effective value, wherever it's set, or `None` if it has no value.
pub fn effective_setting(world: &World, owner: &Owner, name: &str) -> Option<Arc<str>> {
    let settings = self::settings(world, owner);
    let configured = settings.own.get(name).or_else(|| settings.under.get(name).map(|(value, _)| value)).cloned();
    let default = || catalog(owner).configs.into_iter().find(|config| config.name == name)?.default;
    // ZooKeeper configs aren't in any catalog, because they can't change at runtime and KRaft doesn't have them.
    let zookeeper_default = || zookeeper_config(name).filter(|_| world.spec().has_zookeeper())?.default.map(Into::into);
    configured.or_else(|| default().map(Into::into)).or_else(zookeeper_default).filter(|value| !value.is_empty())
}

fn fill_topic_settings(settings: &mut Settings, world: &World, topic: &str) {
    let (cluster, topic) = world.split_name(topic);
    settings.own = dynamic_configs(world, cluster, ResourceType::Topic, topic);
    let effective = world.metadata_of(cluster).map(|m| m.effective_topic_configs(&ConfigMap::new()));
    for config in effective.into_iter().flatten() {
        let source = match config.source {
            ConfigSource::DynamicBroker | ConfigSource::DynamicDefaultBroker => CLUSTER_WIDE_SOURCE,
            ConfigSource::StaticBroker => CONFIG_FILE_SOURCE,
            _ => continue,
        };
        if let Some(value) = config.value {
            settings.under.insert(config.name.into(), (value, source.into()));
        }
    }
}

fn fill_client_settings(settings: &mut Settings, effective: Option<Vec<(&'static str, String)>>, is_producer: bool) {
    let known = client_configs::known_configs(is_producer);
    let is_default = |name: &str, value: &str| {
        known.iter().any(|config| config.name == name && config.default.as_deref() == Some(value))
    };
    let overrides = effective.into_iter().flatten().filter(|(name, value)| !is_default(name, value));
    settings.own = overrides.map(|(name, value)| (name.into(), value.into())).collect();
}

fn fill_broker_settings(settings: &mut Settings, world: &World, id: i32) {
    let broker = world.brokers().find(|(_, server)| server.id() == id);
    let cluster = broker.map_or(Cluster::First, |(host, _)| world.cluster_of(host));
    settings.own = dynamic_configs(world, cluster, ResourceType::Broker, &id.to_string());
    let file = broker.map(|(_, server)| server.file());
    for (name, value) in file.iter().flat_map(|file| file.iter()) {
        settings.under.insert(name.clone(), (value.clone(), CONFIG_FILE_SOURCE.into()));
    }
    for (name, value) in dynamic_configs(world, cluster, ResourceType::Broker, "") {
        settings.under.insert(name, (value, CLUSTER_WIDE_SOURCE.into()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::session::Session;

    #[test]
    fn settings_report_their_value_and_source() {
        let script = "cluster --brokers 1 --controllers combined --set log.segment.bytes=2097152\n\
            kafka-topics.sh --create --topic t --config flush.messages=9\n\
            kafka-configs.sh --alter --entity-type brokers --entity-default --add-config message.max.bytes=2000000\n\
            kafka-configs.sh --alter --entity-type brokers --entity-name 1 --add-config log.flush.interval.ms=70\n\
            producer p --topic t --producer-property acks=1\nrun 1s\n";
        let mut session = Session::start(script, 1).expect("the script is valid");
        session.advance_to(SimTime(9_000_000));
        let settings_of = |owner: Owner| settings(session.world(), &owner);
        let topic = settings_of(Owner::Topic("t".into()));
        assert_eq!(topic.own.get("flush.messages").map(|v| &**v), Some("9"));
        let inherited = |settings: &Settings, name: &str| {
            settings.under.get(name).map(|(value, source)| format!("{value}, {source}")).unwrap_or_default()
        };
        assert_eq!(inherited(&topic, "max.message.bytes"), "2000000, the cluster-wide default");
        assert_eq!(inherited(&topic, "segment.bytes"), "2097152, the broker’s config file");
        let broker = settings_of(Owner::Broker(1));
        assert_eq!(broker.own.get("log.flush.interval.ms").map(|v| &**v), Some("70"));
        assert_eq!(inherited(&broker, "message.max.bytes"), "2000000, the cluster-wide default");
        assert_eq!(inherited(&broker, "log.segment.bytes"), "2097152, the broker’s config file");
        assert_eq!(settings_of(Owner::Brokers).own.get("message.max.bytes").map(|v| &**v), Some("2000000"));
        let producer = settings_of(Owner::Producer("p".into()));
        let overrides: Vec<(&str, &str)> = producer.own.iter().map(|(name, value)| (&**name, &**value)).collect();
        assert_eq!(overrides, [("--topic", "t"), ("acks", "1"), ("enable.idempotence", "false")]);
        assert!(settings_of(Owner::Consumer("nobody".into())).own.is_empty());
        let effective = |owner: Owner, name| effective_setting(session.world(), &owner, name).map(|v| v.to_string());
        assert_eq!(effective(Owner::Topic("t".into()), "segment.bytes").as_deref(), Some("2097152"));
        assert_eq!(effective(Owner::Topic("t".into()), "min.insync.replicas").as_deref(), Some("1"), "the default");
        assert_eq!(effective(Owner::Producer("p".into()), "acks").as_deref(), Some("1"));
        assert_eq!(effective(Owner::Consumer("nobody".into()), "max.poll.records").as_deref(), Some("500"));
        assert_eq!(effective(Owner::Consumer("nobody".into()), "group.id"), None);
    }
}
