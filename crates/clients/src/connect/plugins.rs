//! The built-in connectors.
//!
//! Two ship with Kafka. The other three model the database connectors common in tutorials. They use the real class
//! names, but support only the most common settings.

use super::config::Properties;
use super::settings::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Plugin {
    FileSink,
    FileSource,
    JdbcSink,
    JdbcSource,
    /// Change data capture from the database's log.
    Debezium,
}

impl Plugin {
    pub(super) const ALL: [Self; 5] =
        [Self::JdbcSink, Self::FileSink, Self::JdbcSource, Self::Debezium, Self::FileSource];

    pub(super) fn class(self) -> &'static str {
        match self {
            Self::FileSink => "org.apache.kafka.connect.file.FileStreamSinkConnector",
            Self::FileSource => "org.apache.kafka.connect.file.FileStreamSourceConnector",
            Self::JdbcSink => "io.confluent.connect.jdbc.JdbcSinkConnector",
            Self::JdbcSource => "io.confluent.connect.jdbc.JdbcSourceConnector",
            Self::Debezium => "io.debezium.connector.postgresql.PostgresConnector",
        }
    }

    /// Finds the plugin for `connector.class`, which can be the full class name or the simple name with or without
    /// `Connector`.
    pub(super) fn from_config(config: &Properties) -> Option<Self> {
        let name = config.get("connector.class")?;
        Self::ALL.into_iter().find(|plugin| {
            let simple_name = plugin.class().rsplit('.').next().unwrap_or_default();
            [plugin.class(), simple_name, simple_name.trim_end_matches("Connector")].contains(&name)
        })
    }

    pub(super) fn is_sink(self) -> bool {
        matches!(self, Self::FileSink | Self::JdbcSink)
    }

    pub(super) fn kind(self) -> &'static str {
        if self.is_sink() { "sink" } else { "source" }
    }

    /// Reads a file connector's `file`.
    pub(super) fn read_file_setting(self, settings: &mut Settings<'_>) -> String {
        let file = settings.text("file");
        if file.is_none() {
            let stream = if self.is_sink() { "output" } else { "input" };
            settings.reject_unsimulated(format!("A worker's standard {stream} isn't simulated. Set file."));
        }
        file.unwrap_or_default().into()
    }

    /// Describes the connector's data flow in one line.
    pub(super) fn describe_flow(self, name: &str, config: &Properties) -> String {
        let get = |name| config.get(name).unwrap_or_default();
        let tables = config.get("table.whitelist").or(config.get("table.include.list")).unwrap_or("all tables");
        let topics = config.get("topics").unwrap_or(get("topics.regex"));
        let (from, to) = match self {
            Self::FileSource => (format!("file {}", get("file")), get("topic").to_owned()),
            Self::JdbcSource => (format!("rows from {tables}"), format!("{}TABLE", get("topic.prefix"))),
            Self::Debezium => (format!("changes to {tables}"), format!("{}.public.TABLE", get("topic.prefix"))),
            Self::FileSink => (topics.into(), format!("file {}", get("file"))),
            Self::JdbcSink => {
                let table = config.get("table.name.format").unwrap_or("${topic}").replace("${topic}", "TOPIC");
                (topics.into(), format!("table {table}"))
            }
        };
        let dlq_topic = config.get("errors.deadletterqueue.topic.name").filter(|_| self.is_sink());
        format!(
            "{from} → {name} → {to}{}",
            dlq_topic.map(|topic| format!("; bad records → {topic}")).unwrap_or_default()
        )
    }
}
