//! Resolves `--bootstrap-server` to the brokers that a tool connects to first.

use super::UnsimulatedFeature;
use super::java::split;
use crate::base::Endpoint;
use crate::client::admin::Throwable;
use crate::client::{
    CommonClientConfigs, ConfigError, ConfigErrorKind, ConsumerSettings, ProducerSettings, ShareConfig,
};

const LOOPBACK_HOSTS: [&str; 4] = ["localhost", "127.0.0.1", "[::1]", "0.0.0.0"];

/// Checks that every server has a port, for the tools that validate this themselves
/// (`ToolsUtils.validateBootstrapServer`).
///
/// # Errors
/// Returns the message that the tool prints above its help.
pub(super) fn validate(servers: &str) -> Result<(), &'static str> {
    if servers.trim().is_empty() {
        return Err("Error while validating the bootstrap address\n");
    }
    let servers = split(servers, ',');
    let has_port = |server: &&str| server.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    match !servers.is_empty() && servers.iter().all(has_port) {
        true => Ok(()),
        false => Err("Please provide valid host:port like host1:9091,host2:9092\n"),
    }
}

/// Maps the addresses that the user typed to endpoints in this cluster.
///
/// Tutorials use host names from their own networks, such as `kafka:9092`, `broker-1:29092`, or
/// `my-kafka.default.svc:9092`. A private name like that resolves to this cluster. Any other address is taken
/// literally, even if nothing is listening there.
///
/// # Errors
/// Fails if none of the addresses resolve.
pub(super) fn resolve(endpoints: &[Endpoint], brokers: &[Endpoint]) -> Result<Vec<Endpoint>, ConfigError> {
    let mut resolved: Vec<Endpoint> = Vec::new();
    for endpoint in endpoints {
        let host = &*endpoint.host;
        let is_loopback = LOOPBACK_HOSTS.contains(&host);
        // A broker is also reachable as localhost from its own host.
        let is_same_broker =
            |broker: &&Endpoint| broker.port == endpoint.port && (is_loopback || broker.host == endpoint.host);
        let is_known = is_loopback || brokers.iter().any(|broker| broker.host == endpoint.host);
        let is_ip_address = host.starts_with('[') || host.chars().all(|c| c.is_ascii_digit() || c == '.');
        if is_known || is_ip_address {
            resolved.push(brokers.iter().find(is_same_broker).unwrap_or(endpoint).clone());
        } else if !host.contains('.') || host.contains(".svc") {
            resolved.extend(brokers.iter().cloned());
        }
    }
    if resolved.is_empty() && !endpoints.is_empty() {
        return Err(ConfigError("No resolvable bootstrap urls given in bootstrap.servers".into()));
    }
    let mut unique: Vec<Endpoint> = Vec::new();
    for endpoint in resolved {
        if !unique.contains(&endpoint) {
            unique.push(endpoint)
        }
    }
    Ok(unique)
}

/// Resolves an admin client's bootstrap servers.
///
/// # Errors
/// Returns `ConfigException` if they're invalid or don't resolve.
pub(super) fn resolve_for_admin(servers: &str, brokers: &[Endpoint]) -> Result<Vec<Endpoint>, Throwable> {
    let mut config = CommonClientConfigs::default();
    config.set_servers(servers).and_then(|()| resolve(&config.bootstrap, brokers)).map_err(config_exception)
}

/// Returns the unsupported config, if that's why a client couldn't be created.
pub(super) fn unsimulated_config(thrown: &Throwable, args: &[String]) -> Option<UnsimulatedFeature> {
    let ConfigErrorKind::Unsimulated { setting } = ConfigErrorKind::of(thrown.message()) else { return None };
    let name = setting.split('=').next().unwrap_or(setting);
    Some(UnsimulatedFeature { argument: args.iter().position(|arg| arg.contains(name)), what: format!("`{setting}`") })
}

fn config_exception(error: ConfigError) -> Throwable {
    Throwable::new(Throwable::CONFIG, error.to_string())
}

/// Applies a client's configs. Resolves the bootstrap servers last, because Kafka's clients only do that when they're
/// constructed.
fn apply_properties<T>(
    properties: &[(String, String)],
    mut config: T,
    set: impl Fn(&mut T, &str, &str) -> Result<(), ConfigError>,
    validate: impl Fn(&T) -> Result<(), ConfigError>,
    client: &str,
    brokers: &[Endpoint],
) -> Result<(T, Vec<Endpoint>), Throwable> {
    // Every tool sets its own serializers, and `partitioner` is a librdkafka config.
    let is_set_by_tool =
        |name: &str| matches!(name, "bootstrap.servers" | "partitioner") || name.ends_with("serializer");
    let others =
        properties.iter().filter(|(name, value)| !is_set_by_tool(name) || value == crate::client::AVRO_DESERIALIZER);
    for (name, value) in others {
        match set(&mut config, name, value) {
            // Kafka's clients just log an unknown config.
            Err(error) if ConfigErrorKind::of(&error.0).is_unknown() => {}
            result => result.map_err(config_exception)?,
        }
    }
    validate(&config).map_err(config_exception)?;
    let servers = properties.iter().rfind(|(name, _)| name == "bootstrap.servers");
    let bootstrap = servers.map_or(Ok(Vec::new()), |(_, servers)| resolve_for_admin(servers, brokers));
    let message = format!("Failed to construct kafka {client}");
    let bootstrap = bootstrap.map_err(|cause| Throwable::new(Throwable::KAFKA, message).caused_by(cause))?;
    Ok((config, bootstrap))
}

/// Builds a producer config from properties.
///
/// # Errors
/// Returns `ConfigException`, or the exception for a client that can't be constructed.
pub(super) fn producer_config(
    properties: &[(String, String)],
    brokers: &[Endpoint],
) -> Result<ProducerSettings, Throwable> {
    let (set, validate) = (ProducerSettings::set, ProducerSettings::validate);
    let (mut config, bootstrap) =
        apply_properties(properties, ProducerSettings::default(), set, validate, "producer", brokers)?;
    config.common.bootstrap = bootstrap;
    Ok(config)
}

/// Builds a consumer config from properties.
///
/// # Errors
/// Returns `ConfigException`, or the exception for a client that can't be constructed.
pub(super) fn consumer_config(
    properties: &[(String, String)],
    brokers: &[Endpoint],
) -> Result<ConsumerSettings, Throwable> {
    consumer_config_from(ConsumerSettings::default(), properties, brokers, "consumer")
}

/// Like [`consumer_config`], for a share consumer.
pub(super) fn share_consumer_config(
    properties: &[(String, String)],
    brokers: &[Endpoint],
) -> Result<ConsumerSettings, Throwable> {
    ShareConfig::check_properties(properties).map_err(config_exception)?;
    let mut config = ConsumerSettings::default();
    config.share.enabled = true;
    consumer_config_from(config, properties, brokers, "share consumer")
}

fn consumer_config_from(
    config: ConsumerSettings,
    properties: &[(String, String)],
    brokers: &[Endpoint],
    client: &str,
) -> Result<ConsumerSettings, Throwable> {
    let (set, validate) = (ConsumerSettings::set, ConsumerSettings::validate);
    let (mut config, bootstrap) = apply_properties(properties, config, set, validate, client, brokers)?;
    config.common.bootstrap = bootstrap;
    Ok(config)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn takes_addresses_literally_and_maps_tutorial_hosts_to_the_cluster() {
        let endpoint = |host: &str, port| Endpoint { host: host.into(), port };
        let brokers = [endpoint("localhost", 9092), endpoint("localhost", 9093)];
        let lookup = |servers: &str| resolve_for_admin(servers, &brokers).map_err(|thrown| thrown.message().to_owned());
        assert_eq!(lookup("localhost:9093"), Ok(vec![endpoint("localhost", 9093)]));
        assert_eq!(lookup("127.0.0.1:9092,localhost:9092"), Ok(vec![endpoint("localhost", 9092)]));
        assert_eq!(lookup("localhost:2181"), Ok(vec![endpoint("localhost", 2181)]));
        assert_eq!(lookup("10.0.0.7:9092"), Ok(vec![endpoint("10.0.0.7", 9092)]));
        assert_eq!(lookup("broker-1:29092"), Ok(brokers.to_vec()));
        assert_eq!(lookup("my-kafka.default.svc:9092"), Ok(brokers.to_vec()));
        let unresolvable = "No resolvable bootstrap urls given in bootstrap.servers";
        assert_eq!(lookup("kafka.example.com:9092"), Err(unresolvable.into()));
        assert_eq!(lookup("localhost"), Err("Invalid url in bootstrap.servers: localhost".into()));
    }
}
