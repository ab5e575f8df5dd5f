//! Implements `kafka-verifiable-consumer.sh` (`VerifiableConsumer`), which reports its assignments, records, and
//! commits.

use super::{json, print_event};
use crate::base::{Endpoint, SortedMap, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::{Commits, Consumer, ConsumerRecord, Reads};
use crate::machine::Ctx;
use crate::tools::arguments::{Arguments, Grammar, Parser, flag, int, text};
use crate::tools::consumer_process::{ConsumerSetup, ConsumerTool};
use crate::tools::files::Files;
use crate::tools::out::Out;
use crate::tools::{Rejection, bootstrap_servers};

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
        help: "Consumes a topic and reports its assignments, records, and offset commits.",
        arguments: &[
            text(&["--topic"], "Topic to read from.").required(),
            text(&["--group-protocol"], "Group protocol. Only classic (the default) is simulated.")
                .with_choices(&["classic", "CLASSIC"]),
            text(&["--group-remote-assignor"], "Server-side assignor for the consumer group protocol.").unsimulated(),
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
            text(&["--command-config"], "File of consumer configs.").added_after_4_1(),
            text(&["--consumer.config"], "Old name of --command-config."),
            text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
        ],
        is_simulated: true,
    },
    commands: &[],
    help_exit: 1,
};

const RANGE_ASSIGNOR: &str = "org.apache.kafka.clients.consumer.RangeAssignor";

#[derive(Clone, Debug)]
struct VerifiableConsumer {
    arguments: Arguments,
    files: Files,
    has_started: bool,
    assigned: Vec<TopicPartition>,
    /// Offsets that have been read but not yet reported as committed.
    uncommitted: SortedMap<TopicPartition, i64>,
}

pub(in crate::tools) fn parse(args: &[String], files: &Files, _: bool) -> Result<Box<dyn ConsumerTool>, Rejection> {
    if args.is_empty() {
        return Err(GRAMMAR.no_args_help().into());
    }
    let (arguments, files) = (GRAMMAR.parse(args)?, files.clone());
    GRAMMAR.check_single_config(&arguments, "--consumer.config")?;
    let (assigned, uncommitted) = (Vec::new(), SortedMap::new());
    Ok(Box::new(VerifiableConsumer { arguments, files, has_started: false, assigned, uncommitted }))
}

/// Formats partitions as JSON objects with extra fields.
fn partitions_json<'a, T: 'a>(
    entries: impl IntoIterator<Item = (&'a TopicPartition, T)>,
    fields: impl Fn(T) -> String,
) -> String {
    let partition = |(tp, extra): (&TopicPartition, T)| {
        format!("{{\"topic\":\"{}\",\"partition\":{}{}}}", tp.topic, tp.partition, fields(extra))
    };
    entries.into_iter().map(partition).collect::<Vec<_>>().join(",")
}

impl ConsumerTool for VerifiableConsumer {
    fn clone_box(&self) -> Box<dyn ConsumerTool> {
        Box::new(self.clone())
    }

    fn consumer_setup(&self, brokers: &[Endpoint], _: u64) -> Result<ConsumerSetup, Throwable> {
        let value_or = |name: &str, default: &str| self.arguments.value_of(name).unwrap_or(default).to_owned();
        let mut properties = self.files.load_configs(self.arguments.command_config("--consumer.config"))?;
        let auto_commit = self.arguments.has("--enable-autocommit");
        let mut set = |name: &str, value: String| properties.push((name.to_owned(), value));
        set("group.id", value_or("--group-id", ""));
        set("enable.auto.commit", auto_commit.to_string());
        set("auto.offset.reset", value_or("--reset-policy", "earliest"));
        set("session.timeout.ms", value_or("--session-timeout", "30000"));
        set("partition.assignment.strategy", value_or("--assignment-strategy", RANGE_ASSIGNOR));
        for (argument, config) in
            [("--group-instance-id", "group.instance.id"), ("--bootstrap-server", "bootstrap.servers")]
        {
            if let Some(value) = self.arguments.value_of(argument) {
                set(config, value.to_owned());
            }
        }
        let mut config = bootstrap_servers::consumer_config(&properties, brokers)?;
        config.application.commits = if auto_commit { Commits::Never } else { Commits::Sync };
        config.application.long_polls = true;
        let max_messages = self.arguments.number("--max-messages").and_then(|max| usize::try_from(max).ok());
        let reads = Reads::Topics(vec![value_or("--topic", "")]);
        Ok(ConsumerSetup {
            reads,
            config,
            seek: None,
            max_records: max_messages,
            finishes_last_poll: false,
            timeout: None,
        })
    }

    fn after_input(&mut self, consumer: &Consumer, ctx: &Ctx<'_>, out: &mut Out) {
        if !std::mem::replace(&mut self.has_started, true) {
            print_event("startup_complete", "", ctx, out);
        }
        if !self.uncommitted.is_empty() && !consumer.is_committing() && !self.arguments.has("--enable-autocommit") {
            let offsets = partitions_json(&self.uncommitted, |offset| format!(",\"offset\":{offset}"));
            print_event("offsets_committed", format_args!(",\"offsets\":[{offsets}],\"success\":true"), ctx, out);
            self.uncommitted.clear();
        }
        let current = consumer.assigned();
        if current == self.assigned {
            return;
        }
        let previous = std::mem::replace(&mut self.assigned, current);
        for (name, included, excluded) in
            [("partitions_revoked", &previous, &self.assigned), ("partitions_assigned", &self.assigned, &previous)]
        {
            let changed =
                partitions_json(included.iter().filter(|tp| !excluded.contains(tp)).map(|tp| (tp, ())), |()| {
                    String::new()
                });
            if !changed.is_empty() {
                print_event(name, format_args!(",\"partitions\":[{changed}]"), ctx, out);
            }
        }
    }

    fn on_records(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let mut ranges: SortedMap<TopicPartition, (u64, i64, i64)> = SortedMap::new();
        for consumed in &records {
            let range = ranges.entry(consumed.partition.clone()).or_insert((0, consumed.offset, consumed.offset));
            range.0 += 1;
            range.2 = consumed.offset;
            self.uncommitted.insert(consumed.partition.clone(), consumed.offset + 1);
            if self.arguments.has("--verbose") {
                let (key, value) = (json(consumed.record.key.as_deref()), json(consumed.record.value.as_deref()));
                let position =
                    partitions_json([(&consumed.partition, consumed.offset)], |offset| format!(",\"offset\":{offset}"));
                let position = position.trim_matches(['{', '}']);
                print_event("record_data", format_args!(",\"key\":{key},\"value\":{value},{position}"), ctx, out);
            }
        }
        let parts = partitions_json(&ranges, |(count, min, max)| {
            format!(",\"count\":{count},\"minOffset\":{min},\"maxOffset\":{max}")
        });
        print_event(
            "records_consumed",
            format_args!(",\"count\":{},\"partitions\":[{parts}]", records.len()),
            ctx,
            out,
        );
        Ok(())
    }

    fn on_timeout(&mut self, _: &Ctx<'_>, _: &mut Out) {}

    fn on_poll_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        self.on_startup_error(thrown, ctx, out);
    }

    fn on_startup_error(&mut self, thrown: &Throwable, _: &Ctx<'_>, out: &mut Out) {
        out.error(format_args!("Exception in thread \"main\" {}", thrown.stack_trace()));
    }

    fn on_closed(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        print_event("shutdown_complete", "", ctx, out);
    }
}
