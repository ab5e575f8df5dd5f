//! A source connector's settings, how it reads from its inputs (`SourceTask.poll`), and its offset format.

use super::converters::{ConnectRecord, Data};
use super::plugins::Plugin;
use super::settings::Settings;
use super::systems::{RowChange, Systems};
use crate::base::{Json, SimDuration, Sort};
use regex_lite::Regex;

/// The maximum number of lines, rows, or changes per poll.
pub(super) const MAX_POLL_ITEMS: usize = 2_000;

/// A source partition: a file, a table, or the database's log.
#[derive(Clone, Debug)]
pub(super) struct SourceInput {
    plugin: Plugin,
    name: String,
    /// The JSON key that the offset is stored under.
    pub(super) key: String,
    /// The offset's only field, or `None` if this input doesn't track an offset.
    pub(super) offset_field: Option<&'static str>,
}

/// The records for one line, row, or change, and the offset after them.
pub(super) type SourceItem = (Vec<ConnectRecord>, i64);

#[derive(Debug, Default)]
pub(super) struct SourceConfig {
    file: String,
    /// `topic` or `topic.prefix`.
    topic: String,
    /// How long a task waits after a poll that drained its inputs.
    pub(super) poll_interval: SimDuration,
    /// Patterns for a table's name with its schema. If `included` is empty, all tables are included.
    included: Vec<Regex>,
    excluded: Vec<Regex>,
    /// A JDBC task's share of the tables.
    assigned: Vec<String>,
    /// `mode` or `snapshot.mode`.
    mode: &'static str,
    /// `incrementing.column.name`.
    column: Option<String>,
    /// `tombstones.on.delete`.
    has_tombstones: bool,
}

impl SourceConfig {
    pub(super) fn parse(plugin: Plugin, is_task: bool, settings: &mut Settings<'_>) -> Self {
        let mut config = Self::default();
        let millis = match plugin {
            Plugin::JdbcSource => {
                settings.required("mode");
                config.mode =
                    settings.choice("mode", &["incrementing", "bulk"], &["timestamp", "timestamp+incrementing"]);
                config.topic = settings.text("topic.prefix").unwrap_or_default().into();
                config.column = settings.text("incrementing.column.name").map(Into::into);
                config.included = patterns(&["table.whitelist", "table.include.list"], settings);
                config.excluded = patterns(&["table.blacklist", "table.exclude.list"], settings);
                config.assigned = if is_task { settings.list("tables") } else { Vec::new() };
                if settings.text("query").is_some() {
                    settings.reject_unsimulated("query isn't simulated. Use table.whitelist.".into());
                }
                settings.number("poll.interval.ms", "INT", 5_000)
            }
            Plugin::Debezium => {
                if settings.text("topic.prefix").is_none() && settings.text("database.server.name").is_some() {
                    settings.reject_unsimulated(
                        "Debezium 1 isn't simulated. Rename database.server.name to topic.prefix.".into(),
                    );
                } else {
                    config.topic = settings.required("topic.prefix").into();
                }
                let modes = ["initial", "initial_only", "no_data", "never", "when_needed"];
                config.mode = settings.choice("snapshot.mode", &modes, &["always", "configuration_based", "custom"]);
                config.included = patterns(&["table.include.list"], settings);
                config.excluded = patterns(&["table.exclude.list"], settings);
                config.has_tombstones = settings.flag("tombstones.on.delete", true);
                settings.number("poll.interval.ms", "LONG", 500)
            }
            _ => {
                config.file = plugin.read_file_setting(settings);
                config.topic = settings.required("topic").into();
                settings.number("batch.size", "INT", 0);
                settings.mark_unused("batch.size");
                1_000
            }
        };
        Self { poll_interval: SimDuration::from_millis(millis.clamp(1, i32::MAX.into()) as u64), ..config }
    }

    /// Returns the tables that the connector reads.
    pub(super) fn tables<'a>(&self, systems: &'a Systems) -> Vec<&'a str> {
        let is_in = |patterns: &[Regex], name: &str| patterns.iter().any(|it| it.is_match(&format!("public.{name}")));
        let is_read =
            |name: &&str| (self.included.is_empty() || is_in(&self.included, name)) && !is_in(&self.excluded, name);
        systems.tables.keys().map(|name| &**name).filter(is_read).collect()
    }
}

/// Reads lists of tables. A setting that ends in `.list` has regexes, and the others have names.
fn patterns(names: &[&str], settings: &mut Settings<'_>) -> Vec<Regex> {
    let mut patterns = Vec::new();
    for name in names {
        for entry in settings.list(name) {
            let text = match name.ends_with(".list") {
                true => format!("(?i){entry}"),
                false => format!("(public.)?{}", regex_lite::escape(&entry)),
            };
            patterns.extend(settings.pattern(name, &text));
        }
    }
    patterns
}

impl SourceInput {
    /// Returns all of a task's inputs.
    pub(super) fn all(plugin: Plugin, config: &SourceConfig) -> Vec<Self> {
        let input = |name: &str, key: &[(&str, &str)], field| {
            let key = Json::object(key.iter().map(|(name, value)| (*name, Json::from(*value)))).to_string();
            Self { plugin, name: name.into(), key, offset_field: field }
        };
        match plugin {
            Plugin::JdbcSource => {
                let field = (config.mode != "bulk").then_some("incrementing");
                config.assigned.iter().map(|it| input(it, &[("protocol", "1"), ("table", it)], field)).collect()
            }
            Plugin::Debezium => vec![input(&config.topic, &[("server", config.topic.as_str())], Some("lsn"))],
            _ => vec![input(&config.file, &[("filename", config.file.as_str())], Some("position"))],
        }
    }

    /// Describes the input and its position for display.
    pub(super) fn describe(&self, position: Option<i64>) -> String {
        match self.offset_field.zip(position) {
            Some((field, position)) => format!("{} at {field} {position}", self.name),
            None => self.name.clone(),
        }
    }

    /// Reads the items after an offset.
    pub(super) fn read(&self, after: Option<i64>, config: &SourceConfig, systems: &Systems) -> Vec<SourceItem> {
        match self.plugin {
            Plugin::JdbcSource => self.read_rows(after, config, systems),
            Plugin::Debezium => self.read_changes(after, config, systems),
            _ => self.read_lines(after.unwrap_or(0), config, systems),
        }
    }

    fn read_lines(&self, mut position: i64, config: &SourceConfig, systems: &Systems) -> Vec<SourceItem> {
        let rest = systems.files.read(&self.name).and_then(|text| text.get(usize::try_from(position).ok()?..));
        let complete_lines = rest.unwrap_or_default().split_inclusive('\n').filter(|line| line.ends_with('\n'));
        let item = |line: &str| {
            position += line.len() as i64;
            let value = line.trim_end_matches(['\r', '\n']).into();
            (vec![source_record(config.topic.clone(), Json::Null, value)], position)
        };
        complete_lines.take(MAX_POLL_ITEMS).map(item).collect()
    }

    /// Queries a table. A query only sees current rows, so it misses updates and deletes.
    fn read_rows(&self, after: Option<i64>, config: &SourceConfig, systems: &Systems) -> Vec<SourceItem> {
        let Ok(table) = systems.table(&self.name) else { return Vec::new() };
        let column = config.column.as_ref().unwrap_or(&table.columns[0]);
        let number = |row: &Json| match self.offset_field {
            Some(_) => row.field(column)?.integer().filter(|number| Some(*number) > after),
            None => Some(0),
        };
        let mut rows: Vec<(i64, &Json)> = table.rows.values().filter_map(|row| Some((number(row)?, &**row))).collect();
        rows.order_by_key(|(number, _)| *number);
        let topic = format!("{}{}", config.topic, self.name);
        rows.into_iter()
            .map(|(number, row)| (vec![source_record(topic.clone(), Json::Null, row.clone())], number))
            .collect()
    }

    /// Reads an initial snapshot of the tables, then every change. Each delete is followed by a tombstone.
    fn read_changes(&self, after: Option<i64>, config: &SourceConfig, systems: &Systems) -> Vec<SourceItem> {
        let tables = config.tables(systems);
        let Some(after) = after else {
            let mut snapshot = Vec::new();
            let is_wanted = |name: &str| tables.contains(&name) && !matches!(config.mode, "never" | "no_data");
            for (name, table) in systems.tables.iter().filter(|(name, _)| is_wanted(name)) {
                let read = |row| RowChange { table: name.clone(), before: None, after: Some(row) };
                snapshot.extend(table.rows.values().cloned().map(|row| self.change_event(&read(row), "r")));
            }
            return vec![(snapshot, systems.changes.len() as i64)];
        };
        if config.mode == "initial_only" {
            return Vec::new();
        }
        let item = |lsn: usize| {
            let change = systems.changes.get(lsn)?;
            let records = match (&change.before, &change.after) {
                _ if !tables.contains(&&*change.table) => Vec::new(),
                (None, _) => vec![self.change_event(change, "c")],
                (_, Some(_)) => vec![self.change_event(change, "u")],
                _ if !config.has_tombstones => vec![self.change_event(change, "d")],
                _ => vec![
                    self.change_event(change, "d"),
                    ConnectRecord { value: Data::NULL, ..self.change_event(change, "d") },
                ],
            };
            Some((records, lsn as i64 + 1))
        };
        (after.max(0) as usize..systems.changes.len()).take(MAX_POLL_ITEMS).filter_map(item).collect()
    }

    fn change_event(&self, RowChange { table, before, after }: &RowChange, op: &str) -> ConnectRecord {
        let key = match after.as_deref().or(before.as_deref()) {
            Some(Json::Object(fields)) => Json::Object(fields.iter().take(1).cloned().collect()),
            _ => Json::Null,
        };
        let [before, after] = [before, after].map(|row| row.as_deref().cloned().unwrap_or(Json::Null));
        let source = Json::object([("table", (&**table).into())]);
        let value = Json::object([("before", before), ("after", after), ("source", source), ("op", op.into())]);
        source_record(format!("{}.public.{table}", self.name), key, value)
    }
}

fn source_record(topic: String, key: Json, value: Json) -> ConnectRecord {
    ConnectRecord {
        topic,
        partition_offset: None,
        timestamp: None,
        key: Data::with_schema(key),
        value: Data::with_schema(value),
    }
}
