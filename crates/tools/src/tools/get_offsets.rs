//! Implements `kafka-get-offsets.sh` (`GetOffsetShell`).

use super::files::{Files, apply_configs, command_config};
use super::java::{parse_int, parse_long, split};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, OptionParseError, Options, Spec, VERSION, switch, valued,
};
use super::out::{Out, ToolOutput};
use super::topics::{PARTITION_LIMIT, TopicFilter, parse_failure};
use super::{AdminTool, Rejection, TERSE_EXCEPTION, future_get};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, AdminConfig, Step, Throwable};
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    switch("exclude-internal-topics", "Skip internal topics."),
    HELP,
    valued("partitions", "<String: partition ids>", "Show only these partitions (comma-separated)."),
    valued(
        "time",
        "<String>",
        "One of latest (the default), earliest, max-timestamp, earliest-local, latest-tiered, or a timestamp in ms.",
    ),
    valued("topic", "<String: topic>", "Show only topics that match this regular expression."),
    valued("topic-partitions", "<String: topic:0-3,...>", "Show only partitions that match one of these patterns."),
    VERSION,
];

const ABOUT: &str = "An interactive shell for getting topic-partition offsets.";

#[derive(Debug)]
struct GetOffsets {
    options: Options,
    files: Files,
}

const PENDING_UPLOAD: &str = "earliest-pending-upload";

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(|error| match error {
        OptionParseError::Rejected(thrown) => {
            let stderr = format!("Error occurred: {}\n", thrown.message());
            Rejection::Exit(ToolOutput { stdout: String::new(), stderr, exit: 1 })
        }
        unsimulated => parse_failure(unsimulated),
    })?;
    options.explicit_help_or_version(ABOUT).map_or(Ok(()), Err)?;
    if options.values_of("time").any(|time| time == PENDING_UPLOAD) {
        let argument = args.iter().position(|arg| arg.ends_with(PENDING_UPLOAD));
        let what = format!("tiered storage (`{PENDING_UPLOAD}`)");
        return Err(Rejection::Unsimulated(super::UnsimulatedFeature { argument, what }));
    }
    if let Ok(Some(servers)) = options.value_of("bootstrap-server") {
        super::bootstrap_servers::validate(servers).map_err(|message| options.usage(message))?;
    }
    Ok(Arc::new(GetOffsets { options, files: files.clone() }))
}

impl AdminTool for GetOffsets {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)?;
        config.common.client_id = Some("GetOffsetShell".into());
        Ok(())
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let options = &self.options;
        if options.has("topic-partitions") && (options.has("topic") || options.has("partitions")) {
            return Err(terse_exception("--topic-partitions cannot be used with --topic or --partitions").into());
        }
        let timestamp = parse_timestamp(options)?;
        let filters = parse_filters(options)?;
        let partitions = self.partitions(&filters, admin)?;
        if partitions.is_empty() {
            return Err(terse_exception("Could not match any topic-partitions with the specified filters").into());
        }
        let timestamps: SortedMap<TopicPartition, i64> = partitions.into_iter().map(|tp| (tp, timestamp)).collect();
        let offsets = admin.list_offsets(&timestamps, None)?;
        // Kafka sorts by the `topic-partition` string, so partition 10 comes before partition 2.
        let mut lines: SortedMap<String, String> = SortedMap::new();
        for (tp, listed) in offsets {
            match listed {
                Ok(listed) if listed.offset >= 0 => {
                    lines.insert(tp.to_string(), format!("{}:{}:{}", tp.topic, tp.partition, listed.offset));
                }
                Ok(_) => {}
                Err(error) => {
                    let message = format!("Skip getting offsets for topic-partition {tp} due to error");
                    out.error_line(format_args!("{message}: {error}"));
                }
            }
        }
        for line in lines.values() {
            out.line(line);
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        out.error_line(format_args!("Error occurred: {}", thrown.message()));
        if thrown.class() != TERSE_EXCEPTION {
            out.error_line(thrown.stack_trace());
        }
        1
    }
}

impl GetOffsets {
    fn partitions(&self, filters: &[Filter], admin: &mut Admin<'_, '_>) -> Step<SortedSet<TopicPartition>> {
        let listed = future_get(admin.list_topics(!self.options.has("exclude-internal-topics")))?;
        let allowed = |name: &String| filters.iter().any(|filter| filter.topics.allows(name));
        let names: SortedSet<String> = listed.into_iter().map(|topic| topic.name).filter(allowed).collect();
        let topics = future_get(admin.describe_all_topics(&names, PARTITION_LIMIT))?;
        let mut partitions = SortedSet::new();
        for topic in topics {
            let allowed = |p: &i32| filters.iter().any(|filter| filter.allows(&topic.name, *p));
            let indexes = topic.partitions.iter().map(|p| p.partition).filter(allowed);
            partitions.extend(indexes.map(|p| TopicPartition::new(topic.name.as_str(), p)));
        }
        Ok(partitions)
    }
}

fn terse_exception(message: &str) -> Throwable {
    Throwable::new(TERSE_EXCEPTION, message)
}

/// Converts `--time` to a ListOffsets timestamp.
fn parse_timestamp(options: &Options) -> Result<i64, Throwable> {
    let text = options.value_of("time")?.unwrap_or("latest");
    match text {
        "latest" => Ok(-1),
        "earliest" => Ok(-2),
        "max-timestamp" => Ok(-3),
        "earliest-local" => Ok(-4),
        "latest-tiered" => Ok(-5),
        number => parse_long(number).map_err(|_| {
            let expected = "-1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 or \
                         latest-tiered, or a specified long format timestamp";
            terse_exception(&format!("Malformed time argument {number}. Please use {expected}"))
        }),
    }
}

/// Selects partitions by topic and index.
#[derive(Debug)]
struct Filter {
    topics: TopicFilter,
    partitions: Partitions,
}

#[derive(Debug)]
enum Partitions {
    /// An empty set matches all partitions.
    Set(SortedSet<i32>),
    /// A half-open range.
    Range(i32, i32),
}

impl Filter {
    fn allows(&self, topic: &str, partition: i32) -> bool {
        let has_partition = match &self.partitions {
            Partitions::Set(set) => set.is_empty() || set.contains(&partition),
            Partitions::Range(from, to) => (*from..*to).contains(&partition),
        };
        has_partition && self.topics.allows(topic)
    }
}

fn parse_filters(options: &Options) -> Result<Vec<Filter>, Throwable> {
    if let Some(patterns) = options.value_of("topic-partitions")? {
        // Java's lambda can't throw this checked exception, so it's wrapped in another one.
        return split(patterns, ',').into_iter().map(parse_rule).collect();
    }
    let topics = TopicFilter::new(options.value_of("topic")?.unwrap_or(".*"))?;
    let text = options.value_of("partitions")?.unwrap_or_default();
    let invalid = |_| {
        let message = "--partitions expects a comma separated list of numeric partition ids, but received";
        terse_exception(&format!("{message}: {text}"))
    };
    let set = match text {
        "" => SortedSet::new(),
        list => split(list, ',').into_iter().map(parse_int).collect::<Result<_, _>>().map_err(invalid)?,
    };
    Ok(vec![Filter { topics, partitions: Partitions::Set(set) }])
}

/// Parses `topic`, `topic:3`, `topic:0-3`, `topic:5-`, or `topic:-3`. The topic is optional.
fn parse_rule(pattern: &str) -> Result<Filter, Throwable> {
    let invalid =
        || Throwable::around(Throwable::RUNTIME, terse_exception(&format!("Invalid rule specification: {pattern}")));
    let (topic, partitions) = pattern.split_once(':').map_or((pattern, ""), |(topic, partitions)| (topic, partitions));
    let is_number = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
    let number = |text: &str, default: i32| if text.is_empty() { Ok(default) } else { parse_int(text) };
    let partitions = match partitions.split_once('-') {
        _ if partitions.is_empty() => Partitions::Range(0, i32::MAX),
        None if is_number(partitions) => Partitions::Set(SortedSet::from([parse_int(partitions)?])),
        Some((from, to)) if is_number(from) && is_number(to) => {
            Partitions::Range(number(from, 0)?, number(to, i32::MAX)?)
        }
        _ => return Err(invalid()),
    };
    let topics = TopicFilter::new(if topic.is_empty() { ".*" } else { topic })?;
    Ok(Filter { topics, partitions })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_partition_patterns_like_kafka() {
        let allowed = |pattern: &str| {
            let filter = parse_rule(pattern).unwrap();
            (0..6).filter(|p| filter.allows("orders", *p)).collect::<Vec<i32>>()
        };
        assert_eq!(allowed("orders"), [0, 1, 2, 3, 4, 5]);
        assert_eq!(allowed("ord.*:1-3"), [1, 2]);
        assert_eq!(allowed(":4"), [4]);
        assert_eq!(allowed("orders:4-"), [4, 5]);
        assert_eq!(allowed("orders:-2"), [0, 1]);
        assert_eq!(allowed("orders:-"), [0, 1, 2, 3, 4, 5]);
        assert_eq!(allowed("nulls:1"), [0; 0]);
        let thrown = parse_rule("a:b:c").unwrap_err();
        assert_eq!(thrown.message(), "org.apache.kafka.tools.TerseException: Invalid rule specification: a:b:c");
    }
}
