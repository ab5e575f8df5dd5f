//! Implements `kafka-configs.sh --describe`.

use super::super::future_get;
use super::super::java::hash_set_order;
use super::super::out::Out;
use super::Configs;
use super::entity::Entities;
use crate::base::{SimDuration, Sort};
use crate::client::admin::{Admin, ConfigEntry, ConfigResource, GroupFilter, Step, Throwable};
use crate::cluster::check_topic_name;

/// How long the tool waits for configs (`get(30, TimeUnit.SECONDS)`).
const TIMEOUT: SimDuration = SimDuration::from_secs(30);

pub(super) fn describe(tool: &Configs, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let kind = tool.entities.kind();
    let include_all = tool.options.has("all");
    if let Some(name) = tool.entities.name()
        && !include_all
        && !exists(kind, name, admin)?
    {
        let singular = Entities::singular(kind);
        out.line(format_args!("The {singular} '{name}' doesn't exist and doesn't have dynamic config."));
        return Ok(());
    }
    let names = match tool.entities.name() {
        Some(name) => vec![name.to_owned()],
        None => entity_names(kind, admin)?,
    };
    for name in names {
        match name.as_str() {
            "" => out.line(format_args!("Default configs for {kind} in the cluster are:")),
            _ => {
                let scope = if include_all { "All" } else { "Dynamic" };
                out.line(format_args!("{scope} configs for {} {name} are:", Entities::singular(kind)));
            }
        }
        for entry in entity_configs(kind, &name, true, include_all, admin)? {
            out.line(format_args!("  {}", format_entry(&entry)));
        }
    }
    Ok(())
}

fn format_entry(entry: &ConfigEntry) -> String {
    let value = |value: &Option<String>| value.clone().unwrap_or_else(|| "null".into());
    let synonyms = entry.synonyms.iter();
    let synonyms: Vec<String> = synonyms
        .map(|synonym| {
            format!("{}:{}={}", ConfigEntry::source_name(synonym.source), synonym.name, value(&synonym.value))
        })
        .collect();
    let (name, shown, sensitive) = (&entry.name, value(&entry.value), entry.is_sensitive);
    format!("{name}={shown} sensitive={sensitive} synonyms={{{}}}", synonyms.join(", "))
}

/// Returns `true` if an entity with this name exists or has configs.
fn exists(kind: &str, name: &str, admin: &mut Admin<'_, '_>) -> Step<bool> {
    Ok(match kind {
        "topics" => {
            check_topic(name)?;
            future_get(admin.list_topics(true))?.iter().any(|topic| topic.name == name)
        }
        "brokers" | "broker-loggers" => {
            let cluster = future_get(admin.describe_cluster(false))?;
            name.is_empty() || cluster.nodes.iter().any(|node| node.id.to_string() == name)
        }
        "client-metrics" => {
            future_get(admin.list_config_resources(ConfigResource::CLIENT_METRICS))?.iter().any(|known| known == name)
        }
        _ => {
            let groups = future_get(admin.list_groups(&GroupFilter::default(), None))?;
            groups.iter().any(|group| group.group_id == name)
                || future_get(admin.list_config_resources(ConfigResource::GROUP))?.iter().any(|known| known == name)
        }
    })
}

/// Returns the names of all entities of a type.
fn entity_names(kind: &str, admin: &mut Admin<'_, '_>) -> Step<Vec<String>> {
    Ok(match kind {
        "topics" => hash_set_order(future_get(admin.list_topics(true))?.into_iter().map(|topic| topic.name)),
        "brokers" | "broker-loggers" => {
            let nodes = future_get(admin.describe_cluster(false))?.nodes;
            let ids = hash_set_order(nodes.iter().map(|node| node.id));
            ids.into_iter().map(|id| id.to_string()).chain([String::new()]).collect()
        }
        "client-metrics" => future_get(admin.list_config_resources(ConfigResource::CLIENT_METRICS))?,
        _ => {
            let groups = future_get(admin.list_groups(&GroupFilter::default(), None))?;
            let mut names = hash_set_order(groups.into_iter().map(|group| group.group_id));
            for name in future_get(admin.list_config_resources(ConfigResource::GROUP))? {
                if !names.contains(&name) {
                    names.push(name);
                }
            }
            names
        }
    })
}

/// Returns an entity's configs, sorted by name: either all of them, or only those set on the entity.
pub(super) fn entity_configs(
    kind: &str,
    name: &str,
    with_synonyms: bool,
    include_all: bool,
    admin: &mut Admin<'_, '_>,
) -> Step<Vec<ConfigEntry>> {
    if kind == "topics" && !name.is_empty() {
        check_topic(name)?;
    }
    let (resource, source) = Entities::resource(kind, name);
    let mut described = admin.describe_configs(&[resource], with_synonyms, Some(TIMEOUT))?;
    let entries = described.remove(0).map_err(timed_get_exception)?;
    let source = source.filter(|_| !include_all);
    let mut entries: Vec<ConfigEntry> =
        entries.into_iter().filter(|entry| source.is_none_or(|source| entry.source == source)).collect();
    entries.order_by(|a, b| a.name.cmp(&b.name));
    Ok(entries)
}

/// Rejects an invalid topic name without contacting the cluster (`Topic.validate`).
fn check_topic(name: &str) -> Result<(), Throwable> {
    check_topic_name(name).map_err(|error| Throwable::of(error.error, error.message.as_deref()))
}

/// Returns what `get(30, SECONDS)` throws: Java's `TimeoutException` as is, and anything else wrapped in an
/// `ExecutionException`.
pub(super) fn timed_get_exception(thrown: Throwable) -> Throwable {
    match thrown.class() {
        "java.util.concurrent.TimeoutException" => thrown,
        _ => Throwable::around(Throwable::EXECUTION, thrown),
    }
}
