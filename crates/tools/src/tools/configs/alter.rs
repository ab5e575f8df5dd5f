//! Implements `kafka-configs.sh --alter`.

use super::super::java::{parse_properties, split};
use super::super::options::Options;
use super::super::out::Out;
use super::Configs;
use super::describe::{entity_configs, timed_get_exception};
use super::entity::Entities;
use crate::base::SimDuration;
use crate::client::admin::{Admin, ConfigChange, Step, Throwable, caught};
use crate::cluster::ResourceType;
use crate::cluster::config_defs::{is_simulated_config, is_simulated_quota};
use crate::wire::ErrorCode;
use crate::wire::sasl::Scram;

/// `AlterConfigsOptions.timeoutMs`.
const TIMEOUT: SimDuration = SimDuration::from_secs(30);

pub(super) fn alter(tool: &Configs, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let kind = tool.entities.kind();
    let name = tool.entities.name().expect("--alter needs an entity");
    let added = configs_to_add(tool)?;
    let deleted = configs_to_delete(&tool.options);
    match tool.entities.have_quotas() {
        true => super::clients::alter(&tool.entities, added, &deleted, admin)?,
        false => alter_resource(kind, name, added, deleted, admin)?,
    }
    match name {
        "" => out.line(format_args!("Completed updating default config for {kind} in the cluster.")),
        _ => out.line(format_args!("Completed updating config for {} {name}.", Entities::singular(kind))),
    }
    Ok(())
}

fn alter_resource(
    kind: &str,
    name: &str,
    added: Vec<(String, String)>,
    deleted: Vec<String>,
    admin: &mut Admin<'_, '_>,
) -> Step<()> {
    let current = entity_configs(kind, name, false, false, admin)?;
    let unknown: Vec<&str> =
        deleted.iter().filter(|name| !current.iter().any(|entry| entry.name == **name)).map(String::as_str).collect();
    if !unknown.is_empty() {
        let label = if kind == "broker-loggers" { "Invalid broker logger(s)" } else { "Invalid config(s)" };
        return Err(invalid_config(format!("{label}: {}", unknown.join(","))).into());
    }
    if kind == "broker-loggers" {
        check_loggers(&added, &current.iter().map(|entry| entry.name.as_str()).collect::<Vec<_>>())?;
    }
    let deletions = deleted.into_iter().map(ConfigChange::Delete);
    let changes: Vec<ConfigChange> =
        deletions.chain(added.into_iter().map(|(name, value)| ConfigChange::Set(name, value))).collect();
    let (resource, _) = Entities::resource(kind, name);
    match caught(admin.incremental_alter_configs(&resource, &changes, TIMEOUT))? {
        Ok(()) => {}
        Err(error) if error.is(ErrorCode::UNSUPPORTED_VERSION) => {
            let message = "The INCREMENTAL_ALTER_CONFIGS API is not supported by the cluster. The API is supported starting \
                        from version 2.3.0. You may want to use an older version of this tool to interact with your \
                        cluster, or upgrade your brokers to version 2.3.0 or newer to avoid this error.";
            return Err(Throwable::of(ErrorCode::UNSUPPORTED_VERSION, Some(message)).into());
        }
        Err(error) => return Err(timed_get_exception(error).into()),
    }
    Ok(())
}

/// Returns the added configs that have no effect in the simulator. Logger levels don't count.
pub(super) fn ignored_configs(tool: &Configs) -> Vec<String> {
    let names = configs_to_add(tool).unwrap_or_default().into_iter().map(|(name, _)| name);
    if tool.entities.have_quotas() {
        return names.filter(|name| !is_simulated_quota(name) && Scram::named(name).is_none()).collect();
    }
    let kind = match tool.entities.kind() {
        "topics" => ResourceType::Topic,
        "brokers" => ResourceType::Broker,
        "groups" => ResourceType::Group,
        "broker-loggers" => return Vec::new(),
        _ => ResourceType::ClientMetrics,
    };
    names.filter(|name| !is_simulated_config(kind, name)).collect()
}

fn check_loggers(added: &[(String, String)], known: &[&str]) -> Result<(), Throwable> {
    let invalid: Vec<&str> = added.iter().map(|(name, _)| name.as_str()).filter(|name| !known.contains(name)).collect();
    match invalid.is_empty() {
        true => Ok(()),
        false => Err(invalid_config(format!("Invalid broker logger(s): {}", invalid.join(",")))),
    }
}

pub(super) fn invalid_config(message: String) -> Throwable {
    Throwable::of(ErrorCode::INVALID_CONFIG, Some(&message))
}

/// Returns the configs to set (`parseConfigsToBeAdded`). If a name is repeated, the last value wins.
fn configs_to_add(tool: &Configs) -> Result<Vec<(String, String)>, Throwable> {
    let mut added: Vec<(String, String)> = Vec::new();
    if let Some(path) = tool.options.value_of("add-config-file")? {
        added = parse_properties(tool.files.read(path)?);
    }
    if let Some(text) = tool.options.value_of("add-config")? {
        for pair in parse_pairs(text)? {
            added.retain(|(known, _)| *known != pair.0);
            added.push(pair);
        }
    }
    let is_legal = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    match added.iter().find(|(name, _)| !name.chars().all(is_legal)) {
        Some((name, _)) => {
            let message = format!("Invalid character found for config key: {name}");
            Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message))
        }
        None => Ok(added),
    }
}

/// Parses `k1=v1,k2=[v1,v2]`. Commas and equals signs inside square brackets are part of the value.
fn parse_pairs(text: &str) -> Result<Vec<(String, String)>, Throwable> {
    let invalid = || {
        let prefix = "requirement failed: Invalid entity config: all configs to be added must be in the format";
        let message = format!("{prefix} \"key=val\" or  \"key=[val1,val2]\" to group values which contain commas.");
        Throwable::new(Throwable::ILLEGAL_ARGUMENT, message)
    };
    let mut pairs = Vec::new();
    for part in split_outside_brackets(text, ',') {
        let sides = split_outside_brackets(part, '=');
        let [name, value] = sides[..] else { return Err(invalid()) };
        let value: String = value.chars().filter(|c| !matches!(c, '[' | ']')).collect();
        pairs.push((name.trim().to_owned(), value.trim().to_owned()));
    }
    Ok(pairs)
}

/// Splits `text` at each separator that's outside square brackets.
fn split_outside_brackets(text: &str, separator: char) -> Vec<&str> {
    let mut parts = Vec::new();
    let (mut start, mut rest) = (0, text);
    while let Some(at) = rest.find(separator) {
        let position = text.len() - rest.len() + at;
        rest = &rest[at + separator.len_utf8()..];
        // If the next bracket is a closing one, this separator is inside brackets.
        if rest.find(['[', ']']).is_none_or(|bracket| rest[bracket..].starts_with('[')) {
            parts.push(&text[start..position]);
            start = position + separator.len_utf8();
        }
    }
    parts.push(&text[start..]);
    parts
}

/// Returns the configs to unset.
fn configs_to_delete(options: &Options) -> Vec<String> {
    options.values_of("delete-config").flat_map(|list| split(list, ',')).map(|name| name.trim().to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_bracketed_values_together() {
        let parse = |text: &str| parse_pairs(text).unwrap();
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        assert_eq!(parse("retention.ms=1,segment.bytes=2"), [pair("retention.ms", "1"), pair("segment.bytes", "2")]);
        assert_eq!(parse("a=[b,c],d = e"), [pair("a", "b,c"), pair("d", "e")]);
        assert_eq!(parse("a=[b=c,d=e]"), [pair("a", "b=c,d=e")]);
        assert_eq!(parse("a="), [pair("a", "")]);
        assert!(parse_pairs("retention.ms").is_err() && parse_pairs("a=b=c").is_err());
    }
}
