//! Validates a connector's config, and turns it into everything that its tasks need.

use super::config::{Properties, WorkerConfig, is_client_config};
use super::converters::{self, Converter};
use super::plugins::Plugin;
use super::protocol::JobId;
use super::settings::{INVALID, NOT_SIMULATED, Problem, Settings, is_unsimulated_plugin, missing_class};
use super::sinks::SinkConfig;
use super::sources::SourceConfig;
use super::stores::MAX_TASKS;
use super::systems::Systems;
use super::transforms::Transforms;

/// Name fragments of the file connector settings that Kafka reads but that aren't simulated.
const UNSIMULATED_FILE_SETTINGS: [&str; 11] = [
    "errors.",
    "topic.creation.",
    "converter",
    ".override.",
    "transforms.",
    "config.action.reload",
    "tasks.max.enforce",
    "exactly.once.support",
    "transaction.boundary",
    "offsets.storage.topic",
    "batch.size",
];

/// The parsed config of a connector or a task.
#[derive(Debug)]
pub(super) struct Setup {
    pub(super) id: JobId,
    pub(super) plugin: Plugin,
    pub(super) max_tasks: usize,
    pub(super) key_converter: Converter,
    pub(super) value_converter: Converter,
    pub(super) transforms: Transforms,
    /// `errors.tolerance=all`.
    pub(super) tolerates_errors: bool,
    /// The configs of the task's producer or consumer: the worker's, followed by the connector's overrides.
    pub(super) client_configs: Vec<(String, String)>,
    /// Empty for a sink.
    pub(super) source: SourceConfig,
    /// Empty for a source.
    pub(super) sink: SinkConfig,
    /// Why the tasks fail to start, even though the config passes validation.
    pub(super) start_failure: Option<String>,
    /// Lists the settings that have no effect.
    pub(super) notes: Vec<String>,
}

impl Setup {
    /// Fails with the REST API's response if Kafka would reject the config, or if it can't be simulated.
    pub(super) fn parse(id: &JobId, config: &Properties, worker: &WorkerConfig) -> Result<Self, Problem> {
        let settings = &mut Settings::new(config);
        let class = settings.text("connector.class");
        let class = class.ok_or_else(|| (INVALID, "Connector config contains no connector type".to_owned()))?;
        let plugin = Plugin::from_config(config).ok_or_else(|| missing_connector(class))?;
        settings.text("name");
        let name = &*id.connector;
        if name.is_empty() || name.len() > 200 || name.contains(char::is_control) {
            settings.reject_value("name", name, "It must have 1 to 200 printable characters");
        }
        let max_tasks = max_tasks(settings);
        let [key_converter, value_converter] =
            ["key", "value"].map(|part| Converter::from_settings(part, settings, worker));
        let tolerance = settings.text("errors.tolerance").unwrap_or("none");
        if !matches!(tolerance, "none" | "all") {
            settings.reject_value("errors.tolerance", tolerance, "String must be one of: none, all");
        }
        check_unused(settings);
        let transforms = Transforms::from_settings(settings);
        let client = client_configs(if plugin.is_sink() { "consumer" } else { "producer" }, settings, worker)?;
        let (source, sink) = match plugin.is_sink() {
            true => (SourceConfig::default(), SinkConfig::parse(plugin, settings)),
            false => (SourceConfig::parse(plugin, id.task.is_some(), settings), SinkConfig::default()),
        };
        if matches!(plugin, Plugin::FileSink | Plugin::FileSource) {
            settings.mark_ignored_except(&UNSIMULATED_FILE_SETTINGS);
        }
        check_problems(&settings.problems)?;
        Ok(Self {
            id: id.clone(),
            plugin,
            max_tasks,
            key_converter,
            value_converter,
            transforms,
            tolerates_errors: tolerance == "all",
            client_configs: client,
            source,
            sink,
            start_failure: settings.start_failure.take(),
            notes: settings.notes(),
        })
    }

    /// Generates the task configs. `tasks.max` is only an upper limit: a source never has more tasks than inputs.
    pub(super) fn task_configs(&self, config: &Properties, systems: &Systems) -> Vec<Properties> {
        let mut task = config.clone();
        let suffix = if self.plugin == Plugin::Debezium { "ConnectorTask" } else { "Task" };
        task.set("task.class", &self.plugin.class().replace("Connector", suffix));
        match self.plugin {
            Plugin::FileSink | Plugin::JdbcSink => vec![task; self.max_tasks],
            Plugin::FileSource | Plugin::Debezium => vec![task],
            Plugin::JdbcSource => {
                let tables = self.source.tables(systems);
                let count = self.max_tasks.min(tables.len());
                let mut remaining = tables.iter().copied();
                let share = |n: usize| {
                    let size = tables.len() / count + usize::from(n < tables.len() % count);
                    task.set("tables", &remaining.by_ref().take(size).collect::<Vec<_>>().join(","));
                    task.clone()
                };
                (0..count).map(share).collect()
            }
        }
    }
}

fn missing_connector(class: &str) -> Problem {
    let all = Plugin::ALL.map(Plugin::class).join(", ");
    if is_unsimulated_plugin(class) {
        return missing_class("connector.class", class, &format!("one of: {all}"));
    }
    let prefix = "Failed to find any class that implements Connector and which name matches";
    (INVALID, format!("{prefix} {class}, available connectors are: {all}"))
}

fn max_tasks(settings: &mut Settings<'_>) -> usize {
    let before = settings.problems.len();
    let max = settings.number("tasks.max", "INT", 1);
    if settings.problems.len() > before {
        settings.reject_value("tasks.max", "null", "Value must be non-null");
    } else if max < 1 {
        settings.reject_value("tasks.max", &max.to_string(), "Value must be at least 1");
    } else if max > i64::from(MAX_TASKS) {
        settings.reject_unsimulated(format!("tasks.max={max} isn't simulated. The limit is {MAX_TASKS}."));
    }
    max as usize
}

/// Validates the settings that Kafka checks for every connector, but that aren't simulated.
fn check_unused(settings: &mut Settings<'_>) {
    for name in ["errors.retry.timeout", "errors.retry.delay.max.ms"] {
        settings.number(name, "LONG", 0);
        settings.mark_unused(name);
    }
    for name in ["errors.log.enable", "errors.log.include.messages", "tasks.max.enforce"] {
        settings.flag(name, false);
        settings.mark_unused(name);
    }
    let problem =
        settings.mark_unused("header.converter").and_then(|it| converters::check_class("header.converter", it).err());
    settings.problems.extend(problem.filter(|(status, _)| *status == INVALID));
}

fn client_configs(
    client: &str,
    settings: &mut Settings<'_>,
    worker: &WorkerConfig,
) -> Result<Vec<(String, String)>, Problem> {
    let (mut configs, prefix) = (worker.client_configs(client), format!("{client}.override."));
    for name in settings.names_with_prefix(&prefix) {
        let full = format!("{prefix}{name}");
        let Some(value) = settings.mark_unused(&full) else { continue };
        // Kafka's validation throws this error instead of listing it.
        if is_client_config(client, name, value).map_err(|reason| (500_u16, reason))? {
            settings.text(&full);
            configs.push((name.into(), value.into()));
        }
    }
    Ok(configs)
}

/// Reports the user's mistakes first, because Kafka would reject those too.
fn check_problems(problems: &[Problem]) -> Result<(), Problem> {
    let messages_with =
        |wanted| problems.iter().filter(|it| it.0 == wanted).map(|it| it.1.as_str()).collect::<Vec<_>>();
    match messages_with(INVALID) {
        _ if problems.is_empty() => Ok(()),
        errors if errors.is_empty() => Err((NOT_SIMULATED, messages_with(NOT_SIMULATED).join("\n"))),
        errors => Err((
            INVALID,
            format!(
                "Connector configuration is invalid and contains the following {} error(s):\n{}\nYou can also find the \
                 above list of errors at the endpoint `/connector-plugins/{{connectorType}}/config/validate`",
                errors.len(),
                errors.join("\n")
            ),
        )),
    }
}
