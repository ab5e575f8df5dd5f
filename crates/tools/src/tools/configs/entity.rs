//! Parses and validates the options that select entities (`ConfigCommandOptions`).

use super::super::java::parse_int;
use super::super::options::Options;
use crate::client::admin::{ConfigEntry, ConfigResource};
use crate::wire::quota::is_address;

/// The entities that the options select.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entities {
    pub(super) kinds: Vec<String>,
    pub(super) names: Vec<String>,
}

/// Options that give both an entity's type and its name.
const ENTITY_FLAGS: [(&str, &str); 8] = [
    ("topic", "topics"),
    ("client", "clients"),
    ("user", "users"),
    ("broker", "brokers"),
    ("broker-logger", "broker-loggers"),
    ("ip", "ips"),
    ("client-metrics", "client-metrics"),
    ("group", "groups"),
];

/// Options that select the default entity of a type.
const DEFAULT_ENTITY_FLAGS: [(&str, &str); 4] = [
    ("client-defaults", "clients"),
    ("user-defaults", "users"),
    ("broker-defaults", "brokers"),
    ("ip-defaults", "ips"),
];

/// The entity types, in the order that the tool lists them.
const ENTITY_TYPES: [&str; 8] =
    ["topics", "clients", "users", "brokers", "ips", "client-metrics", "groups", "broker-loggers"];

impl Entities {
    /// Returns the first entity type, such as `topics` or `brokers`. Only users and clients can be combined.
    pub(super) fn kind(&self) -> &str {
        &self.kinds[0]
    }

    /// Returns the first entity name, if any. An empty name means the type's default entity.
    pub(super) fn name(&self) -> Option<&str> {
        self.names.first().map(String::as_str)
    }

    /// Returns `true` for users, clients, and IP addresses.
    pub(super) fn have_quotas(&self) -> bool {
        super::clients::entity_type(self.kind()).is_some()
    }

    /// Returns the entity's config resource, and the config source for values set directly on it.
    pub(super) fn resource(kind: &str, name: &str) -> (ConfigResource, Option<i8>) {
        let (resource_type, source) = match kind {
            "topics" => (ConfigResource::TOPIC, Some(ConfigEntry::TOPIC_CONFIG)),
            "brokers" if name.is_empty() => (ConfigResource::BROKER, Some(ConfigEntry::DYNAMIC_DEFAULT_BROKER_CONFIG)),
            "brokers" => (ConfigResource::BROKER, Some(ConfigEntry::DYNAMIC_BROKER_CONFIG)),
            "broker-loggers" => (ConfigResource::BROKER_LOGGER, None),
            "client-metrics" => (ConfigResource::CLIENT_METRICS, Some(ConfigEntry::CLIENT_METRICS_CONFIG)),
            _ => (ConfigResource::GROUP, Some(ConfigEntry::GROUP_CONFIG)),
        };
        (ConfigResource::new(resource_type, name), source)
    }

    /// Returns an entity type's singular form by dropping the last letter.
    pub(super) fn singular(kind: &str) -> &str {
        &kind[..kind.len() - 1]
    }
}

fn parse_entities(options: &Options) -> Entities {
    let present = |flags: &[(&'static str, &'static str)]| {
        flags.iter().filter(|(flag, _)| options.has(flag)).copied().collect::<Vec<_>>()
    };
    let mut kinds: Vec<String> = options.values_of("entity-type").map(str::to_owned).collect();
    kinds.extend(
        present(&ENTITY_FLAGS).into_iter().chain(present(&DEFAULT_ENTITY_FLAGS)).map(|(_, kind)| kind.to_owned()),
    );
    let mut all_names = options.values_of("entity-name");
    let mut names: Vec<String> = options
        .names()
        .filter_map(|option| match option {
            "entity-name" => all_names.next().map(str::to_owned),
            "entity-default" => Some(String::new()),
            _ => None,
        })
        .collect();
    names.extend(
        present(&ENTITY_FLAGS).into_iter().filter_map(|(flag, _)| options.values_of(flag).next().map(str::to_owned)),
    );
    names.extend(present(&DEFAULT_ENTITY_FLAGS).into_iter().map(|_| String::new()));
    Entities { kinds, names }
}

/// Validates the options and returns the entities that they select.
///
/// # Errors
/// Returns the error message that Kafka's tool prints.
pub(super) fn parse_and_validate(options: &Options) -> Result<Entities, String> {
    let entities = parse_entities(options);
    let kinds = &entities.kinds;
    let repeated: Vec<&str> = (1..kinds.len())
        .filter(|index| kinds[..*index].contains(&kinds[*index]))
        .map(|index| kinds[index].as_str())
        .collect();
    if !repeated.is_empty() {
        return Err(format!("Duplicate entity type(s) specified: {}", repeated.join(",")));
    }
    if let Some(unknown) = kinds.iter().find(|kind| !ENTITY_TYPES.contains(&kind.as_str())) {
        let expected = format!("the entity type must be one of {}", ENTITY_TYPES.join(", "));
        let condition = "with a --bootstrap-server or --bootstrap-controller argument";
        return Err(format!("Invalid entity type {unknown}, {expected} {condition}"));
    }
    if kinds.is_empty() {
        return Err("At least one entity type must be specified".into());
    }
    let users_and_clients = kinds.iter().all(|kind| matches!(kind.as_str(), "users" | "clients"));
    if kinds.len() > 1 && !users_and_clients {
        return Err("Only 'users' and 'clients' entity types may be specified together".into());
    }
    let has_generic_option = ["entity-name", "entity-type", "entity-default"].iter().any(|option| options.has(option));
    if has_generic_option && ENTITY_FLAGS.iter().chain(&DEFAULT_ENTITY_FLAGS).any(|(flag, _)| options.has(flag)) {
        let message = "--entity-{type,name,default} should not be used in conjunction with specific entity flags";
        return Err(message.into());
    }
    check_names(options, &entities)?;
    Ok(entities)
}

fn check_names(options: &Options, entities: &Entities) -> Result<(), String> {
    let has_kind = |kind: &str| entities.kinds.iter().any(|known| known == kind);
    let has_name = entities.names.iter().any(|name| !name.is_empty());
    let has_default = entities.names.iter().any(|name| name.is_empty());
    if has_name && (has_kind("brokers") || has_kind("broker-loggers")) {
        let mut names =
            ["entity-name", "broker", "broker-logger"].iter().filter_map(|option| options.values_of(option).next());
        if let Some(name) = names.find(|name| parse_int(name).is_err()) {
            let kind = &entities.kinds[0];
            return Err(format!("The entity name for {kind} must be a valid integer broker id, but it is: {name}"));
        }
    }
    if let Some(name) = entities.names.iter().find(|name| has_kind("ips") && !name.is_empty() && !is_address(name)) {
        return Err(format!("The entity name for ips must be a valid IP or resolvable host, but it is: {name}"));
    }
    let has_defaults = ["users", "clients", "brokers", "ips"].iter().any(|kind| has_kind(kind));
    let kinds = entities.kinds.join(",");
    if options.has("describe") {
        if !has_defaults && options.has("entity-default") {
            return Err(format!("--entity-default must not be specified with --describe of {kinds}"));
        }
        if has_kind("broker-loggers") && !has_name {
            return Err(format!("An entity name must be specified with --describe of {kinds}"));
        }
        return Ok(());
    }
    if has_defaults && !has_name && !has_default {
        let message =
            "An entity-name or default entity must be specified with --alter of users, clients, brokers or ips";
        return Err(message.into());
    }
    if !has_defaults && !has_name {
        return Err(format!("An entity name must be specified with --alter of {kinds}"));
    }
    if options.has("add-config") && options.has("add-config-file") {
        return Err("Only one of --add-config or --add-config-file must be specified".into());
    }
    match ["add-config", "add-config-file", "delete-config"].iter().any(|option| options.has(option)) {
        true => Ok(()),
        false => {
            let subject = "At least one of --add-config, --add-config-file, or --delete-config";
            Err(format!("{subject} must be specified with --alter"))
        }
    }
}
