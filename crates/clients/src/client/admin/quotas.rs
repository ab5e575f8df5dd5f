//! Client quota operations: `describeClientQuotas` and `alterClientQuotas`.

use super::{Admin, Call, Route, Step, body, check_error, str_bytes};
use crate::wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use crate::wire::messages::describe_client_quotas_request::ComponentData;
use crate::wire::messages::{AlterClientQuotasRequest, DescribeClientQuotasRequest};
use crate::wire::quota::{MATCH_ANY, MATCH_DEFAULT, MATCH_EXACT, QuotaEntity};

pub type EntityQuotas = (QuotaEntity, Vec<(String, f64)>);

impl Admin<'_, '_> {
    /// Returns the quotas of entities that have exactly the types in `filter` (`describeClientQuotas`). For each type,
    /// an empty name matches the default entity and `None` matches any name.
    pub fn describe_client_quotas(&mut self, filter: &[(&str, Option<&str>)]) -> Step<Vec<EntityQuotas>> {
        let component = |(kind, name): &(&str, Option<&str>)| {
            let (match_type, name) = match name {
                None => (MATCH_ANY, None),
                Some("") => (MATCH_DEFAULT, None),
                Some(name) => (MATCH_EXACT, Some(str_bytes(name))),
            };
            ComponentData::default().with_entity_type(str_bytes(kind)).with_match_type(match_type).with_match(name)
        };
        let request = DescribeClientQuotasRequest::default().with_components(filter.iter().map(component).collect());
        let response = self.call(Call::new("describeClientQuotas", Route::LeastLoaded, request.with_strict(true)))?;
        let response = body!(DescribeClientQuotas, &response.body);
        check_error(response.error_code, response.error_message.as_ref())?;
        let entries = response.entries.iter().flatten().map(|entry| {
            let entity = QuotaEntity::new(entry.entity.iter().map(|e| (e.entity_type.clone(), e.entity_name.clone())));
            (entity, entry.values.iter().map(|quota| (quota.key.to_string(), quota.value)).collect())
        });
        Ok(entries.collect())
    }

    /// Sets an entity's quotas, removing those whose value is `None` (`alterClientQuotas(…).all()`).
    pub fn alter_client_quotas(&mut self, entity: &QuotaEntity, changes: &[(&str, Option<f64>)]) -> Step<()> {
        let part = |(kind, name)| EntityData::default().with_entity_type(kind).with_entity_name(name);
        let op = |(key, value): &(&str, Option<f64>)| {
            OpData::default()
                .with_key(str_bytes(key))
                .with_value(value.unwrap_or_default())
                .with_remove(value.is_none())
        };
        let entry = EntryData::default()
            .with_entity(entity.parts().iter().cloned().map(part).collect())
            .with_ops(changes.iter().map(op).collect());
        let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
        let response = self.call(Call::new("alterClientQuotas", Route::LeastLoaded, request))?;
        let mut entries = body!(AlterClientQuotas, &response.body).entries.iter();
        Ok(entries.try_for_each(|entry| check_error(entry.error_code, entry.error_message.as_ref()))?)
    }
}
