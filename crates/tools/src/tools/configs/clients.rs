//! Implements `kafka-configs.sh` for users, clients, and IP addresses. Their "configs" are really quotas and SCRAM
//! credentials.

use super::super::future_get;
use super::super::java::{JavaHash, hash_order, hash_order_sized, parse_int, string_hash};
use super::super::out::Out;
use super::alter::invalid_config;
use super::entity::Entities;
use crate::client::admin::{Admin, NewCredential, Step, Throwable};
use crate::cluster::double_text;
use crate::wire::StrBytes;
use crate::wire::quota::{CLIENT_ID, CLIENT_QUOTAS, CONNECTION_CREATION_RATE, IP, QuotaEntity, USER};
use crate::wire::sasl::scram::{MIN_ITERATIONS, Scram};

/// Returns the protocol's name for an entity type, or `None` if the type has no quotas.
pub(super) fn entity_type(kind: &str) -> Option<&'static str> {
    match kind {
        "users" => Some(USER),
        "clients" => Some(CLIENT_ID),
        "ips" => Some(IP),
        _ => None,
    }
}

/// Pairs each entity type with its name, if one was given.
fn quota_filter(entities: &Entities) -> Vec<(&'static str, Option<&str>)> {
    let mut names = entities.names.iter().map(String::as_str);
    entities.kinds.iter().filter_map(|kind| Some((entity_type(kind)?, names.next()))).collect()
}

impl JavaHash for QuotaEntity {
    fn java_hash(&self) -> i32 {
        let parts = self.parts().iter().map(|(kind, name)| string_hash(kind) ^ name.as_deref().map_or(0, string_hash));
        parts.fold(31, i32::wrapping_add)
    }
}

/// Sorts entries in the iteration order of the admin client's map, which is filled from the broker's map.
fn admin_map_order<K: JavaHash, V>(entries: Vec<(K, V)>) -> Vec<(K, V)> {
    let count = entries.len();
    hash_order_sized(hash_order(entries), count)
}

pub(super) fn describe(entities: &Entities, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    if entities.names.len() > entities.kinds.len() {
        return Err(illegal_argument("More entity names specified than entity types").into());
    }
    for (entity, quotas) in admin_map_order(future_get(admin.describe_client_quotas(&quota_filter(entities)))?) {
        let quotas = admin_map_order(quotas).into_iter().map(|(key, value)| format!("{key}={}", double_text(value)));
        out.line(format_args!("Quota configs for {entity} are {}", quotas.collect::<Vec<_>>().join(", ")));
    }
    if entities.kinds != ["users"] || entities.names == [""] {
        return Ok(());
    }
    for (user, credentials) in hash_order(future_get(admin.describe_scram_credentials(&entities.names))?) {
        let descriptions =
            credentials.iter().map(|(scram, iterations)| format!("{}=iterations={iterations}", scram.name()));
        let descriptions = descriptions.collect::<Vec<_>>().join(", ");
        out.line(format_args!("SCRAM credential configs for user-principal '{user}' are {descriptions}"));
    }
    Ok(())
}

pub(super) fn alter(
    entities: &Entities,
    added: Vec<(String, String)>,
    deleted: &[String],
    admin: &mut Admin<'_, '_>,
) -> Step<()> {
    let added = hash_order(added);
    let to_add: Vec<&str> = added.iter().map(|(name, _)| name.as_str()).collect();
    let deleted: Vec<&str> = deleted.iter().map(String::as_str).collect();
    check_names(entities, &to_add, &deleted)?;
    let credentials = to_add.iter().chain(&deleted).filter_map(|name| Scram::named(name)).count();
    if credentials == 0 {
        return alter_quotas(entities, &added, &deleted, admin);
    }
    let user = &entities.names[0];
    if user.is_empty() {
        let message = "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials";
        return Err(illegal_argument(format!("{message} using --bootstrap-server.")).into());
    }
    if credentials < added.len() + deleted.len() {
        let message = "Cannot alter both quota and SCRAM credential configs simultaneously for 'users'";
        return Err(illegal_argument(format!("{message} using --bootstrap-server.")).into());
    }
    let upserts = added.iter().filter_map(|(name, value)| Some(parse_credential(Scram::named(name)?, value)));
    let deleted: Vec<Scram> = deleted.into_iter().filter_map(Scram::named).collect();
    future_get(admin.alter_scram_credentials(user, &deleted, &upserts.collect::<Result<Vec<_>, _>>()?))
}

fn alter_quotas(
    entities: &Entities,
    added: &[(String, String)],
    deleted: &[&str],
    admin: &mut Admin<'_, '_>,
) -> Step<()> {
    let filter = quota_filter(entities);
    let current =
        future_get(admin.describe_client_quotas(&filter))?.pop().map(|(_, current)| current).unwrap_or_default();
    let unknown: Vec<&str> =
        deleted.iter().copied().filter(|name| !current.iter().any(|(key, _)| key == name)).collect();
    if !unknown.is_empty() {
        return Err(invalid_config(format!("Invalid config(s): {}", unknown.join(","))).into());
    }
    let mut changes = Vec::new();
    for (key, value) in added {
        let number = value.trim().parse().ok().filter(|number: &f64| number.is_finite());
        let invalid = || illegal_argument(format!("Cannot parse quota configuration value for {key}: {value}"));
        changes.push((key.as_str(), Some(number.ok_or_else(invalid)?)));
    }
    changes.extend(deleted.iter().map(|key| (*key, None)));
    let text = |text: &str| StrBytes::from_string(text.into());
    let parts = filter.iter().map(|(kind, name)| (text(kind), name.filter(|name| !name.is_empty()).map(text)));
    future_get(admin.alter_client_quotas(&QuotaEntity::new(parts), &changes))
}

/// Rejects configs that aren't valid for the entity.
fn check_names(entities: &Entities, added: &[&str], deleted: &[&str]) -> Result<(), Throwable> {
    let kind = if entities.kinds.len() > 1 { "clients" } else { &entities.kinds[0] };
    let unknown = |names: &[&str], separator: &str| {
        let is_known = |name: &str| match kind {
            "ips" => name == CONNECTION_CREATION_RATE,
            _ => CLIENT_QUOTAS.contains(&name) || (kind == "users" && Scram::named(name).is_some()),
        };
        let unknown = names.iter().copied().filter(|name| !is_known(name));
        let (others, credentials): (Vec<&str>, Vec<&str>) = unknown.partition(|name| Scram::named(name).is_none());
        Some([others, credentials].concat()).filter(|names| !names.is_empty()).map(|names| names.join(separator))
    };
    let config_kind = if kind == "users" { "quota and SCRAM credential" } else { "quota" };
    let invalid = match kind {
        "ips" => unknown(&[added, deleted].concat(), ",").map(|names| ("connection quota", "added", names)),
        _ => unknown(added, ", ")
            .map(|names| (config_kind, "added", format!("Set({names})")))
            .or_else(|| unknown(deleted, ", ").map(|names| (config_kind, "deleted", format!("ArrayBuffer({names})")))),
    };
    let Some((config_kind, verb, names)) = invalid else { return Ok(()) };
    Err(illegal_argument(format!(
        "Only {config_kind} configs can be {verb} for '{kind}' using --bootstrap-server. Unexpected config names: {names}"
    )))
}

/// Parses `iterations=8192,password=secret`, or just the password.
fn parse_credential(scram: Scram, text: &str) -> Result<NewCredential<'_>, Throwable> {
    let name = scram.name();
    let invalid = || illegal_argument(format!("Invalid credential property {}={text}", name.replace('-', "_")));
    let (iterations, rest) =
        text.strip_prefix("iterations=").and_then(|rest| rest.split_once(',')).unwrap_or(("-1", text));
    let password = rest.strip_prefix("password=").ok_or_else(invalid)?;
    match parse_int(iterations).map_err(|_| invalid())? {
        -1 => Ok(NewCredential { scram, iterations: MIN_ITERATIONS, password }),
        iterations @ MIN_ITERATIONS.. => Ok(NewCredential { scram, iterations, password }),
        too_few => Err(illegal_argument(format!(
            "Iterations {too_few} is less than the minimum {MIN_ITERATIONS} required for {name}"
        ))),
    }
}

fn illegal_argument(message: impl Into<String>) -> Throwable {
    Throwable::new(Throwable::ILLEGAL_ARGUMENT, message)
}
