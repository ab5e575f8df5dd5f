//! Implements `kafka-verifiable-consumer.sh` (`VerifiableConsumer`), which reports its assignments, records, and
//! commits.

use super::{json, tell};
use crate::base::{Endpoint, SortedMap, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::{Commits, Consumer, ConsumerRecord, Reads};
use crate::machine::Ctx;
use crate::tools::arguments::{Arguments, Grammar, Parser, flag, int, text};
use crate::tools::consuming::{Plan, Reader};
use crate::tools::files::Files;
use crate::tools::out::Out;
use crate::tools::{Refusal, servers};

const GRAMMAR: Grammar = Grammar {
    tool: "verifiable-consumer",
    main: Parser {
        name: "",
        usage: "verifiable-consumer [-h] --topic TOPIC
                           [--group-protocol GROUP_PROTOCOL]
                           [--group-remote-assignor GROUP_REMOTE_ASSIGNOR]
                           --group-id GROUP_ID
                           [--group-instance-id GROUP_INSTANCE_ID]
                           [--max-messages MAX-MESSAGES]
                           [--session-timeout TIMEOUT_MS] [--verbose]
                           [--enable-autocommit]
                           [--reset-policy RESETPOLICY]
                           [--assignment-strategy ASSIGNMENTSTRATEGY]
                           [--consumer.config CONFIG_FILE]
                           --bootstrap-server HOST1:PORT1[,HOST2:PORT2[...]]",
        about: "Consumes a topic and reports its assignments, records, and offset commits.",
        arguments: &[
            text(&["--topic"], "Topic to read from.").required(),
            text(&["--group-protocol"], "Group protocol. Only classic (the default) is simulated.")
                .of(&["classic", "CLASSIC"]),
            text(&["--group-remote-assignor"], "Server-side assignor for the consumer group protocol.").unbuilt(),
            text(&["--group-id"], "Consumer group to join.").required(),
            text(&["--group-instance-id"], "Instance ID for static membership."),
            int(&["--max-messages"], "Number of records to read, or -1 for no limit (the default)."),
            int(&["--session-timeout"], "Session timeout (session.timeout.ms, default: 30000)."),
            flag(&["--verbose"], "Report every record."),
            flag(&["--enable-autocommit"], "Use auto-commit instead of committing after each poll."),
            text(
                &["--reset-policy"],
                "Where to start without a committed offset (auto.offset.reset, default: earliest).",
            ),
            text(&["--assignment-strategy"], "Assignor class (default: the range assignor)."),
            text(&["--command-config"], "File of consumer configs."),
            text(&["--consumer.config"], "Old name of --command-config."),
            text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
        ],
        built: true,
    },
    commands: &[],
    help_exit: 1,
};

const RANGE: &str = "org.apache.kafka.clients.consumer.RangeAssignor";

#[derive(Clone, Debug)]
struct VerifiableConsumer {
    arguments: Arguments,
    files: Files,
    has_begun: bool,
    assigned: Vec<TopicPartition>,
    /// Offsets that have been read but not yet reported as committed.
    uncommitted: SortedMap<TopicPartition, i64>,
}

pub(in crate::tools) fn read(args: &[String], files: &Files, _: bool) -> Result<Box<dyn Reader>, Refusal> {
    if args.is_empty() {
        return Err(GRAMMAR.help_alone().into());
    }
    let (arguments, files) = (GRAMMAR.read(args)?, files.clone());
    GRAMMAR.one_config(&arguments, "--consumer.config")?;
    let (assigned, uncommitted) = (Vec::new(), SortedMap::new());
    Ok(Box::new(VerifiableConsumer { arguments, files, has_begun: false, assigned, uncommitted }))
}

/// Formats partitions as JSON objects with extra fields.
fn partitions<'a, T: 'a>(
    all: impl IntoIterator<Item = (&'a TopicPartition, T)>,
    fields: impl Fn(T) -> String,
) -> String {
    let partition = |(tp, more): (&TopicPartition, T)| {
        format!("{{\"topic\":\"{}\",\"partition\":{}{}}}", tp.topic, tp.partition, fields(more))
    };
    all.into_iter().map(partition).collect::<Vec<_>>().join(",")
}

impl Reader for VerifiableConsumer {
    fn copy(&self) -> Box<dyn Reader> {
        Box::new(self.clone())
    }

    fn plan(&self, brokers: &[Endpoint], _: u64) -> Result<Plan, Throwable> {
        let one = |name: &str, usual: &str| self.arguments.one(name).unwrap_or(usual).to_owned();
        let mut all = self.files.configs(self.arguments.command_config("--consumer.config"))?;
        let by_itself = self.arguments.has("--enable-autocommit");
        let mut set = |name: &str, value: String| all.push((name.to_owned(), value));
        set("group.id", one("--group-id", ""));
        set("enable.auto.commit", by_itself.to_string());
        set("auto.offset.reset", one("--reset-policy", "earliest"));
        set("session.timeout.ms", one("--session-timeout", "30000"));
        set("partition.assignment.strategy", one("--assignment-strategy", RANGE));
        for (argument, config) in
            [("--group-instance-id", "group.instance.id"), ("--bootstrap-server", "bootstrap.servers")]
        {
            self.arguments.one(argument).into_iter().for_each(|value| set(config, value.to_owned()));
        }
        let mut config = servers::consumer_config(&all, brokers)?;
        config.application.commits = if by_itself { Commits::Never } else { Commits::Sync };
        config.application.long_polls = true;
        let at_most = self.arguments.number("--max-messages").and_then(|most| usize::try_from(most).ok());
        let reads = Reads::Topics(vec![one("--topic", "")]);
        Ok(Plan { reads, config, seek: None, at_most, whole_polls: false, timeout: None })
    }

    fn look(&mut self, consumer: &Consumer, ctx: &Ctx<'_>, out: &mut Out) {
        if !std::mem::replace(&mut self.has_begun, true) {
            tell("startup_complete", "", ctx, out);
        }
        if !self.uncommitted.is_empty() && !consumer.commits() && !self.arguments.has("--enable-autocommit") {
            let offsets = partitions(&self.uncommitted, |offset| format!(",\"offset\":{offset}"));
            tell("offsets_committed", format_args!(",\"offsets\":[{offsets}],\"success\":true"), ctx, out);
            self.uncommitted.clear();
        }
        let now = consumer.assigned();
        if now == self.assigned {
            return;
        }
        let before = std::mem::replace(&mut self.assigned, now);
        for (name, these, those) in
            [("partitions_revoked", &before, &self.assigned), ("partitions_assigned", &self.assigned, &before)]
        {
            let changed =
                partitions(these.iter().filter(|tp| !those.contains(tp)).map(|tp| (tp, ())), |()| String::new());
            if !changed.is_empty() {
                tell(name, format_args!(",\"partitions\":[{changed}]"), ctx, out);
            }
        }
    }

    fn read(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let mut ranges: SortedMap<TopicPartition, (u64, i64, i64)> = SortedMap::new();
        for read in &records {
            let range = ranges.entry(read.partition.clone()).or_insert((0, read.offset, read.offset));
            (range.0, range.2) = (range.0 + 1, read.offset);
            self.uncommitted.insert(read.partition.clone(), read.offset + 1);
            if self.arguments.has("--verbose") {
                let (key, value) = (json(read.record.key.as_deref()), json(read.record.value.as_deref()));
                let place = partitions([(&read.partition, read.offset)], |offset| format!(",\"offset\":{offset}"));
                let place = place.trim_matches(['{', '}']);
                tell("record_data", format_args!(",\"key\":{key},\"value\":{value},{place}"), ctx, out);
            }
        }
        let parts = partitions(&ranges, |(count, min, max)| {
            format!(",\"count\":{count},\"minOffset\":{min},\"maxOffset\":{max}")
        });
        tell("records_consumed", format_args!(",\"count\":{},\"partitions\":[{parts}]", records.len()), ctx, out);
        Ok(())
    }

    fn late(&mut self, _: &Ctx<'_>, _: &mut Out) {}

    fn thrown(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        self.not_begun(thrown, ctx, out);
    }

    fn not_begun(&mut self, thrown: &Throwable, _: &Ctx<'_>, out: &mut Out) {
        out.error(format_args!("Exception in thread \"main\" {}", thrown.stack_trace()));
    }

    fn ended(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        tell("shutdown_complete", "", ctx, out);
    }
}
