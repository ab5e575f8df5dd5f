//! Implements `kafka-log-dirs.sh` (`LogDirsCommand`).

use super::files::{Files, apply_configs, command_config};
use super::java::{Json, hash_order, hash_set_order, parse_int, split};
use super::options::{BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, Options, Spec, VERSION, switch, valued};
use super::out::Out;
use super::topics::parse_failure;
use super::{AdminTool, Rejection, TERSE_EXCEPTION, future_get};
use crate::base::SortedSet;
use crate::client::admin::{Admin, AdminConfig, LogDir, Step, Throwable};
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    valued("broker-list", "<String: 0,1,2>", "Show only these brokers."),
    COMMAND_CONFIG,
    switch("describe", "Show the log directories and the replicas in them."),
    HELP,
    valued("topic-list", "<String: topic1,topic2>", "Show only these topics."),
    VERSION,
];

const ABOUT: &str = "This tool helps to query log directory usage on the specified brokers.";

#[derive(Debug)]
struct LogDirs {
    options: Options,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(parse_failure)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    options.check_required(&["describe"])?;
    Ok(Arc::new(LogDirs { options, files: files.clone() }))
}

impl AdminTool for LogDirs {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        config.common.client_id = Some("log-dirs-tool".into());
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let topics = self.list_option("topic-list")?;
        let cluster = future_get(admin.describe_cluster(false))?;
        let cluster: SortedSet<i32> = cluster.nodes.iter().map(|node| node.id).collect();
        let requested: SortedSet<i32> =
            self.list_option("broker-list")?.iter().map(|id| parse_int(id)).collect::<Result<_, _>>()?;
        let missing: SortedSet<i32> = requested.difference(&cluster).copied().collect();
        if !missing.is_empty() {
            let prefix = "ERROR: The given brokers do not exist from --broker-list";
            let message = format!("{prefix}: {}. Current existent brokers: {}", join_ids(&missing), join_ids(&cluster));
            return Err(Throwable::new(TERSE_EXCEPTION, message).into());
        }
        let selected = if requested.is_empty() { cluster } else { requested };
        out.line("Querying brokers for log directories information");
        let brokers: Vec<i32> = hash_set_order(selected.iter().copied());
        let described = future_get(admin.describe_log_dirs(&brokers))?;
        out.line(format_args!("Received log directory information from brokers {}", join_ids(&selected)));
        out.line(as_json(described, &topics));
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        out.error_line(thrown.message());
        if thrown.class() != TERSE_EXCEPTION {
            out.error_line(thrown.stack_trace());
        }
        1
    }
}

impl LogDirs {
    fn list_option(&self, option: &str) -> Result<SortedSet<String>, Throwable> {
        let text = self.options.value_of(option)?.unwrap_or_default();
        Ok(split(text, ',').into_iter().filter(|part| !part.is_empty()).map(str::to_owned).collect())
    }
}

fn join_ids(brokers: &SortedSet<i32>) -> String {
    hash_set_order(brokers.iter().copied()).iter().map(i32::to_string).collect::<Vec<_>>().join(",")
}

/// Builds a JSON object with its fields in `HashMap` order, as Jackson prints it.
fn object(fields: Vec<(&str, Json)>) -> Json {
    let fields = fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    Json::Object(hash_order(fields))
}

/// `formatAsJson`.
fn as_json(described: Vec<(i32, Vec<LogDir>)>, topics: &SortedSet<String>) -> Json {
    let broker = |(id, dirs): (i32, Vec<LogDir>)| {
        let dirs = hash_order(dirs.into_iter().map(|dir| (dir.path.clone(), dir)).collect());
        let dirs = dirs.into_iter().map(|(_, dir)| log_dir_json(dir, topics)).collect();
        object(vec![("broker", Json::Number(i64::from(id))), ("logDirs", Json::Array(dirs))])
    };
    let brokers = described.into_iter().map(broker).collect();
    object(vec![("version", Json::Number(1)), ("brokers", Json::Array(brokers))])
}

fn log_dir_json(dir: LogDir, topics: &SortedSet<String>) -> Json {
    // Kafka puts all the replicas in one map, then copies those of the requested topics into a second one.
    let replicas = hash_order(dir.replicas.into_iter().map(|replica| (replica.partition.clone(), replica)).collect());
    let is_selected = |topic: &str| topics.is_empty() || topics.contains(topic);
    let shown = hash_order(replicas.into_iter().filter(|(tp, _)| is_selected(&tp.topic)).collect());
    let replica = |(tp, replica): (crate::base::TopicPartition, crate::client::admin::LogDirReplica)| {
        object(vec![
            ("partition", Json::Text(tp.to_string())),
            ("size", Json::Number(replica.size)),
            ("offsetLag", Json::Number(replica.offset_lag)),
            ("isFuture", Json::Bool(replica.is_future)),
        ])
    };
    let error = dir.error.map_or(Json::Null, |error| Json::Text(error.class().to_owned()));
    object(vec![
        ("logDir", Json::Text(dir.path)),
        ("error", error),
        ("partitions", Json::Array(shown.into_iter().map(replica).collect())),
    ])
}
