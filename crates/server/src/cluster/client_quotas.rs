//! Stores client quotas and resolves which one applies to a client (Kafka's `ClientQuotaControlManager`).
//!
//! Also handles AlterClientQuotas and DescribeClientQuotas.

use super::result::{ApiError, v0};
use super::{Controller, Outcome};
use crate::base::{OrdMap, SimDuration, SortedMap, SortedSet};
use crate::machine::Fact;
use crate::wire::acl::Caller;
use crate::wire::messages::alter_client_quotas_request::{EntryData, OpData};
use crate::wire::messages::describe_client_quotas_request::ComponentData;
use crate::wire::messages::{
    AlterClientQuotasRequest, AlterClientQuotasResponse, DescribeClientQuotasRequest, DescribeClientQuotasResponse,
    alter_client_quotas_response as altered, describe_client_quotas_response as described,
};
use crate::wire::metadata_records::{ClientQuotaRecord, EntityData};
use crate::wire::quota::{
    CLIENT_ID, CLIENT_QUOTAS, CONNECTION_CREATION_RATE, CONSUMER_BYTE_RATE, IP, MATCH_ANY, MATCH_DEFAULT, MATCH_EXACT,
    PRODUCER_BYTE_RATE, QuotaEntity, USER, is_address,
};
use crate::wire::{ErrorCode, StrBytes, VersionedRecord, str_bytes};

/// The configured quotas, keyed by entity.
#[derive(Clone, Debug, Default)]
pub struct ClientQuotas {
    by_entity: OrdMap<QuotaEntity, SortedMap<StrBytes, f64>>,
}

/// The quota that applies to a client.
#[derive(Clone, Debug, PartialEq)]
pub struct Quota {
    /// The quota's name, such as `producer_byte_rate`.
    pub key: &'static str,
    /// The limit per second.
    pub limit: f64,
    /// The entity that the quota is configured on.
    pub set_for: QuotaEntity,
    /// The entity that shares the budget: `set_for` with the client's actual names filled in. As a result, a default
    /// quota gives each user or client ID a separate budget.
    pub shared_by: QuotaEntity,
    client_id: StrBytes,
}

impl Quota {
    /// Returns the fact that reports that the client was throttled.
    pub fn exceeded(&self, wait: SimDuration, is_repeat: bool) -> Fact {
        let (client_id, set_for) = (self.client_id.as_str().into(), self.set_for.to_string().into());
        Fact::Throttled {
            client_id,
            quota: format!("{}={}", self.key, self.limit).into(),
            set_for,
            wait,
            again: is_repeat,
        }
    }
}

impl ClientQuotas {
    pub fn is_empty(&self) -> bool {
        self.by_entity.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&QuotaEntity, &SortedMap<StrBytes, f64>)> {
        self.by_entity.iter()
    }

    /// Resolves a client's quota. The user takes precedence over the client ID. For each, an exact name wins over the
    /// default, and the default wins over an entity that omits that type.
    pub fn of(&self, key: &'static str, caller: &Caller, client_id: &StrBytes) -> Option<Quota> {
        let user = str_bytes(caller.name());
        let choices = |kind: &'static str, name: &StrBytes| {
            let kind = StrBytes::from_static_str(kind);
            [Some((kind.clone(), Some(name.clone()))), Some((kind, None)), None]
        };
        // The default client ID doesn't match a client that has no ID.
        let clients = &choices(CLIENT_ID, client_id)[if client_id.is_empty() { 2 } else { 0 }..];
        let users = choices(USER, &user);
        let mut entities = users
            .iter()
            .flat_map(|user| clients.iter().map(|client| QuotaEntity::new(user.iter().chain(client).cloned())));
        let (limit, set_for) =
            entities.find_map(|entity| Some((self.value(&entity, &StrBytes::from_static_str(key))?, entity)))?;
        let actual_name = |kind: &StrBytes| if **kind == *USER { user.clone() } else { client_id.clone() };
        let shared_by =
            QuotaEntity::new(set_for.parts().iter().map(|(kind, _)| (kind.clone(), Some(actual_name(kind)))));
        Some(Quota { key, limit, set_for, shared_by, client_id: client_id.clone() })
    }

    fn value(&self, entity: &QuotaEntity, key: &StrBytes) -> Option<f64> {
        self.by_entity.get(entity)?.get(key).copied()
    }

    pub(super) fn replay(&mut self, record: &ClientQuotaRecord) {
        let entity = QuotaEntity::new(record.entity.iter().map(|e| (e.entity_type.clone(), e.entity_name.clone())));
        let mut values = self.by_entity.remove(&entity).unwrap_or_default();
        match record.remove {
            true => values.remove(&record.key),
            false => values.insert(record.key.clone(), record.value),
        };
        if !values.is_empty() {
            self.by_entity.insert(entity, values);
        }
    }

    /// Returns the quota records for a snapshot.
    pub(super) fn to_records(&self) -> impl Iterator<Item = VersionedRecord> {
        self.iter()
            .flat_map(|(entity, values)| values.iter().map(|(key, value)| quota_record(entity, key, Some(*value))))
    }

    /// Returns the records that apply `ops` to one entity's quotas.
    fn alter(&self, entity: &QuotaEntity, ops: &[OpData]) -> Result<Vec<VersionedRecord>, ApiError> {
        let keys = supported_keys(entity)?;
        let mut records = Vec::new();
        for op in ops {
            let value = if op.remove { None } else { Some(validate_value(keys, &op.key, op.value)?) };
            if value != self.value(entity, &op.key) {
                records.push(quota_record(entity, &op.key, value));
            }
        }
        Ok(records)
    }
}

fn quota_record(entity: &QuotaEntity, key: &StrBytes, value: Option<f64>) -> VersionedRecord {
    let parts = entity.parts().iter().cloned();
    let entity = parts.map(|(entity_type, entity_name)| EntityData { entity_type, entity_name }).collect();
    v0(ClientQuotaRecord { entity, key: key.clone(), value: value.unwrap_or_default(), remove: value.is_none() })
}

impl Controller {
    /// Handles AlterClientQuotas. The changes to each entity are atomic.
    pub fn alter_client_quotas(&self, request: &AlterClientQuotasRequest) -> Outcome<AlterClientQuotasResponse> {
        let mut records = Vec::new();
        let mut results: SortedMap<QuotaEntity, ApiError> = SortedMap::new();
        for EntryData { entity, ops, .. } in &request.entries {
            let entity = QuotaEntity::new(entity.iter().map(|e| (e.entity_type.clone(), e.entity_name.clone())));
            let keys: SortedSet<&StrBytes> = ops.iter().map(|op| &op.key).collect();
            let result = match keys.len() < ops.len() || results.contains_key(&entity) {
                true => Err(duplicate_entity_error(&entity)),
                false => self.quotas.alter(&entity, ops).map(|entity_records| records.extend(entity_records)),
            };
            results.insert(entity, result.err().unwrap_or(ErrorCode::NONE.into()));
        }
        let entry = |(entity, result): (QuotaEntity, ApiError)| {
            let part = |(kind, name)| altered::EntityData::default().with_entity_type(kind).with_entity_name(name);
            altered::EntryData::default()
                .with_error_code(result.error.0)
                .with_error_message(result.wire_message())
                .with_entity(entity.parts().iter().cloned().map(part).collect())
        };
        let response = AlterClientQuotasResponse::default().with_entries(results.into_iter().map(entry).collect());
        if request.validate_only { Outcome::unchanged(response) } else { Outcome { records, response } }
    }

    /// Handles DescribeClientQuotas.
    pub fn describe_client_quotas(&self, request: &DescribeClientQuotasRequest) -> DescribeClientQuotasResponse {
        let (filter, response) = (&request.components, DescribeClientQuotasResponse::default());
        if let Err(rejection) = check_filter(filter) {
            return response
                .with_error_code(rejection.error.0)
                .with_error_message(rejection.wire_message())
                .with_entries(None);
        }
        let matches = |entity: &QuotaEntity| {
            let has_component = |wanted: &ComponentData| {
                let name = entity.get(&wanted.entity_type);
                name.is_some_and(|name| wanted.match_type == MATCH_ANY || *name == wanted._match)
            };
            filter.iter().all(has_component) && (!request.strict || entity.parts().len() == filter.len())
        };
        let entry = |(entity, values): (&QuotaEntity, &SortedMap<StrBytes, f64>)| {
            let part = |(kind, name)| described::EntityData::default().with_entity_type(kind).with_entity_name(name);
            let value = |(key, value)| described::ValueData::default().with_key(key).with_value(value);
            described::EntryData::default()
                .with_entity(entity.parts().iter().cloned().map(part).collect())
                .with_values(values.clone().into_iter().map(value).collect())
        };
        response.with_entries(Some(self.quotas.iter().filter(|(entity, _)| matches(entity)).map(entry).collect()))
    }
}

fn invalid<T>(message: impl Into<String>) -> Result<T, ApiError> {
    Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
}

fn duplicate_entity_error(entity: &QuotaEntity) -> ApiError {
    let parts = entity.parts().iter().map(|(kind, name)| format!("{kind}={}", name.as_deref().unwrap_or("null")));
    let parts = parts.collect::<Vec<_>>().join(", ");
    let message = format!("Ignoring duplicate entity ClientQuotaEntity(entries={{{parts}}})");
    ApiError::new(ErrorCode::INVALID_REQUEST, message)
}

/// Validates an entity and returns the quota keys that it supports.
fn supported_keys(entity: &QuotaEntity) -> Result<&'static [&'static str], ApiError> {
    for (kind, name) in entity.parts() {
        if !matches!(&**kind, USER | CLIENT_ID | IP) {
            return invalid(format!("Unhandled client quota entity type: {kind}"));
        }
        if name.as_deref() == Some("") {
            return invalid(format!("Empty {kind} not supported"));
        }
    }
    match (entity.parts().len(), entity.get(IP)) {
        (0, _) => invalid("Invalid empty client quota entity"),
        (_, None) => Ok(&CLIENT_QUOTAS),
        (1, Some(Some(name))) if !is_address(name) => invalid(format!("{name} is not a valid IP or resolvable host.")),
        (1, _) => Ok(&[CONNECTION_CREATION_RATE]),
        // Kafka's message is missing the space, too.
        _ => invalid("Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId"),
    }
}

fn validate_value(keys: &[&str], key: &str, value: f64) -> Result<f64, ApiError> {
    let (max, kind) = match key {
        _ if !keys.contains(&key) => return invalid(format!("Invalid configuration key {key}")),
        _ if value <= 0.0 => return invalid(format!("Quota {key} must be greater than 0")),
        PRODUCER_BYTE_RATE | CONSUMER_BYTE_RATE => (i64::MAX as f64, "a LONG"),
        CONNECTION_CREATION_RATE => (f64::from(i32::MAX), "an INT"),
        _ => return Ok(value),
    };
    if value > max {
        invalid(format!("Proposed value for {key} is too large for {kind}."))
    } else if value.fract() > 1e-6 {
        invalid(format!("{key} cannot be a fractional value."))
    } else {
        Ok(value)
    }
}

fn check_filter(filter: &[ComponentData]) -> Result<(), ApiError> {
    for (index, component) in filter.iter().enumerate() {
        match &*component.entity_type {
            "" => return invalid("Invalid empty entity type."),
            kind if filter[..index].iter().any(|earlier| *earlier.entity_type == *kind) => {
                return invalid(format!("Entity type {kind} cannot appear more than once in the filter."));
            }
            USER | CLIENT_ID | IP => {}
            kind => {
                return Err(ApiError::new(ErrorCode::UNSUPPORTED_VERSION, format!("Unsupported entity type {kind}")));
            }
        }
        let problem = match (component.match_type, &component._match) {
            (MATCH_EXACT, Some(_)) | (MATCH_DEFAULT | MATCH_ANY, None) => continue,
            (MATCH_EXACT, None) => "MATCH_TYPE_EXACT, but set match string to null",
            (MATCH_DEFAULT, _) => "MATCH_TYPE_DEFAULT, but also specified a match string",
            (MATCH_ANY, _) => "MATCH_TYPE_SPECIFIED, but also specified a match string",
            (other, _) => return invalid(format!("Unknown match type {other}")),
        };
        return invalid(format!("Request specified {problem}."));
    }
    if filter.len() > 1 && filter.iter().any(|component| *component.entity_type == *IP) {
        return invalid(
            "Invalid entity filter component combination. IP filter component should not be used with user or \
             clientId filter component.",
        );
    }
    Ok(())
}
