//! A sink connector's settings, and how it writes records to its destination (`SinkTask.put`).

use super::converters::ConnectRecord;
use super::plugins::Plugin;
use super::settings::Settings;
use super::systems::{RowKey, Systems, Table};
use crate::base::Json;
use std::sync::Arc;

/// The generated key column for a table without a primary key.
const ROW_NUMBER_COLUMN: &str = "row";

const COMPOSITE_KEY_MESSAGE: &str = "A primary key with several columns isn't simulated. Name one column in pk.fields.";

#[derive(Debug, Default)]
pub(super) struct SinkConfig {
    pub(super) topics: Vec<String>,
    /// `topics.regex`.
    pub(super) pattern: Option<String>,
    pub(super) dlq_topic: Option<String>,
    pub(super) dlq_replication_factor: i32,
    pub(super) dlq_has_headers: bool,
    /// `file` or `table.name.format`.
    target: String,
    pk_mode: &'static str,
    pk_field: Option<String>,
    is_upsert: bool,
    delete_enabled: bool,
    auto_create: bool,
    auto_evolve: bool,
}

impl SinkConfig {
    pub(super) fn parse(plugin: Plugin, settings: &mut Settings<'_>) -> Self {
        let mut config = Self {
            topics: settings.list("topics"),
            pattern: settings.text("topics.regex").map(Into::into),
            dlq_topic: settings.text("errors.deadletterqueue.topic.name").map(Into::into),
            dlq_replication_factor: settings.number("errors.deadletterqueue.topic.replication.factor", "SHORT", 3)
                as i32,
            dlq_has_headers: settings.flag("errors.deadletterqueue.context.headers.enable", false),
            ..Self::default()
        };
        config.check_topics(settings);
        if plugin == Plugin::FileSink {
            config.target = plugin.read_file_setting(settings);
            return config;
        }
        let keys = settings.list("pk.fields");
        config = Self {
            target: settings.text("table.name.format").unwrap_or("${topic}").into(),
            pk_mode: settings.choice("pk.mode", &["none", "record_key", "record_value"], &["kafka"]),
            pk_field: keys.first().cloned(),
            is_upsert: settings.choice("insert.mode", &["insert", "upsert"], &["update"]) == "upsert",
            delete_enabled: settings.flag("delete.enabled", false),
            auto_create: settings.flag("auto.create", false),
            auto_evolve: settings.flag("auto.evolve", false),
            ..config
        };
        if keys.len() > 1 && config.pk_mode != "none" {
            settings.reject_unsimulated(COMPOSITE_KEY_MESSAGE.into());
        }
        if config.delete_enabled && config.pk_mode != "record_key" {
            settings.start_failure = Some("delete.enabled=true requires pk.mode=record_key".into());
        }
        config
    }

    fn check_topics(&self, settings: &mut Settings<'_>) {
        let pattern = self.pattern.as_ref().and_then(|text| settings.pattern("topics.regex", text));
        if self.topics.is_empty() == self.pattern.is_none() {
            let message = match self.pattern {
                None => "Must configure one of topics or topics.regex",
                Some(_) => "topics and topics.regex are mutually exclusive options, but both are set.",
            };
            // Kafka reports this once for each config.
            settings.reject(message.into());
            settings.reject(message.into());
        }
        let Some(dlq_topic) = &self.dlq_topic else { return };
        let prefix = format!("The DLQ topic '{dlq_topic}' may not be included in the");
        if self.topics.contains(dlq_topic) {
            let topics = self.topics.join(", ");
            settings.reject(format!("{prefix} list of topics ('topics=[{topics}]') consumed by the connector"));
        } else if pattern.is_some_and(|pattern| pattern.is_match(dlq_topic)) {
            settings.reject(format!("{prefix} topics that match topics.regex"));
        }
    }
}

/// Writes a record. An error fails the task, regardless of `errors.tolerance`.
pub(super) fn put(
    plugin: Plugin,
    config: &SinkConfig,
    record: &ConnectRecord,
    systems: &mut Systems,
) -> Result<(), String> {
    match plugin {
        Plugin::JdbcSink => put_row(config, record, systems),
        _ => systems.files.write(&config.target, &format!("{}\n", record.value.text()), true),
    }
}

fn put_row(config: &SinkConfig, record: &ConnectRecord, systems: &mut Systems) -> Result<(), String> {
    let name = config.target.replace("${topic}", &record.topic);
    let name = name.rsplit('.').next().unwrap_or_default();
    let key = primary_key(config, record)?;
    let fields = match (&record.value.json, &key) {
        (Json::Null, Some((_, key))) if config.delete_enabled => {
            return if systems.table(name).is_ok() {
                systems.put_row(name, RowKey::from_value(key), None)
            } else {
                Ok(())
            };
        }
        (Json::Object(fields), _) if record.value.has_schema => fields,
        (value, _) => {
            let found = if record.value.has_schema || *value == Json::Null { "" } else { " without a schema" };
            return Err(format!(
                "The sink requires records whose value is a Struct, but found {}{found}",
                value.kind()
            ));
        }
    };
    let key = key.unwrap_or((ROW_NUMBER_COLUMN.into(), Json::Null));
    let others = fields.iter().filter(|(name, _)| *name != key.0).cloned();
    let mut values: Vec<(String, Json)> = std::iter::once(key.clone()).chain(others).collect();
    if systems.table(name).is_err() {
        if !config.auto_create {
            return Err(format!("Table \"{name}\" is missing and auto-creation is disabled"));
        }
        let columns = Arc::new(values.iter().map(|(name, _)| name.clone()).collect());
        systems.tables.insert(name.into(), Table { columns, ..Table::default() });
    }
    values.retain(|(name, value)| name != ROW_NUMBER_COLUMN || *value != Json::Null);
    if let Some(table) = systems.tables.get_mut(name).filter(|_| config.auto_evolve) {
        for (column, _) in &values {
            if !table.columns.contains(column) {
                Arc::make_mut(&mut table.columns).push(column.clone());
            }
        }
    }
    if !config.is_upsert {
        return systems.insert_row(name, &values);
    }
    if config.pk_mode == "none" {
        return Err("insert.mode=upsert requires a primary key: set pk.mode".into());
    }
    let (key, row) = systems.table(name)?.build_row(None, &values)?;
    systems.put_row(name, key, Some(row))
}

/// Returns the column and value of a row's primary key, according to `pk.mode`.
fn primary_key(config: &SinkConfig, record: &ConnectRecord) -> Result<Option<(String, Json)>, String> {
    let (mode, pk_field) = (config.pk_mode, config.pk_field.clone());
    let from = match mode {
        "record_key" => &record.key.json,
        "record_value" => &record.value.json,
        _ => return Ok(None),
    };
    let key = match from {
        Json::Object(fields) if fields.len() > 1 && pk_field.is_none() => return Err(COMPOSITE_KEY_MESSAGE.into()),
        Json::Object(fields) => fields.iter().find(|(name, _)| pk_field.as_ref().is_none_or(|it| it == name)).cloned(),
        Json::Null => None,
        scalar => pk_field.map(|name| (name, scalar.clone())),
    };
    key.map(Some).ok_or_else(|| format!("pk.mode is '{mode}', but the record has no such key; see pk.fields"))
}
