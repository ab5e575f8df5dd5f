//! Implements `kafka-console-consumer.sh` (`ConsoleConsumer`) and `kafka-console-share-consumer.sh`
//! (`ConsoleShareConsumer`), which print records as they arrive.

use super::avro;
use super::formatter::Formatter;
use super::{Properties, get_property, load_properties, parse_options, set_property, uncaught_exception};
use crate::base::{Endpoint, SimDuration, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerRecord, Reads, SeekTo, TimestampType, compile_pattern, timestamp_types};
use crate::machine::Ctx;
use crate::tools::consumer_process::{ConsumerSetup, ConsumerTool};
use crate::tools::dump_log::offsets::format_share_state;
use crate::tools::files::Files;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, switch, valued};
use crate::tools::out::Out;
use crate::tools::{Rejection, ToolOutput, UnsimulatedFeature, bootstrap_servers};
use crate::wire::mirror_records;
use crate::wire::share::AcknowledgeType;

// The options that both tools have.
const COMMAND_CONFIG: Spec =
    valued("command-config", "<String: config file>", "File of consumer configs. --command-property overrides it.");
const COMMAND_PROPERTY: Spec =
    valued("command-property", "<String: consumer_prop>", "Consumer config as KEY=VALUE. Can be repeated.");
const CONSUMER_PROPERTY: Spec =
    valued("consumer-property", "<String: consumer_prop>", "Old name of --command-property.");
const ENABLE_SYSTEST_EVENTS: Spec = switch("enable-systest-events", "Print a message when the consumer has closed.");
const FORMATTER: Spec = valued(
    "formatter",
    "<String: class>",
    "Class that prints records: the default formatter, NoOpMessageFormatter, ShareGroupStateMessageFormatter, or a \
     MirrorMaker formatter.",
);
const FORMATTER_CONFIG: Spec = valued(
    "formatter-config",
    "<String: config file>",
    "File of formatter settings. --formatter-property overrides it.",
);
const FORMATTER_PROPERTY: Spec = valued(
    "formatter-property",
    "<String: prop>",
    "Formatter setting, such as print.key=true, print.partition=true, or key.separator=:",
);
const KEY_DESERIALIZER: Spec = valued(
    "key-deserializer",
    "<String: deserializer for key>",
    "Deserializer class for keys, such as …LongDeserializer.",
);
const MAX_MESSAGES: Spec = valued("max-messages", "<Integer: num_messages>", "Exit after this many records.");
const PROPERTY: Spec = valued("property", "<String: prop>", "Old name of --formatter-property.");
const TOPIC: Spec = valued("topic", "<String: topic>", "Topic to read from.");
const VALUE_DESERIALIZER: Spec =
    valued("value-deserializer", "<String: deserializer for values>", "Deserializer class for values.");

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    COMMAND_PROPERTY,
    CONSUMER_PROPERTY,
    valued("consumer.config", "<String: config file>", "Old name of --command-config."),
    ENABLE_SYSTEST_EVENTS,
    FORMATTER,
    FORMATTER_CONFIG,
    FORMATTER_PROPERTY,
    switch("from-beginning", "Start at the earliest record if the group has no committed offset."),
    valued("group", "<String: consumer group id>", "Consumer group to join (default: a new group)."),
    HELP,
    valued("include", "<String: Java regex (String)>", "Read all topics that match this regular expression."),
    valued("isolation-level", "<String>", "read_uncommitted (the default) or read_committed."),
    KEY_DESERIALIZER,
    MAX_MESSAGES,
    valued("offset", "<String: consume offset>", "Where to start in --partition: an offset, earliest, or latest."),
    valued("partition", "<Integer: partition>", "Read only this partition. Starts at the end unless you set --offset."),
    PROPERTY,
    switch("skip-message-on-error", "Skip records that can't be printed instead of exiting."),
    valued("timeout-ms", "<Long: timeout_ms>", "Exit if no record arrives for this many milliseconds."),
    TOPIC,
    VALUE_DESERIALIZER,
    VERSION,
];

const SHARE_OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    COMMAND_CONFIG,
    COMMAND_PROPERTY,
    valued("consumer-config", "<String: config file>", "Old name of --command-config."),
    CONSUMER_PROPERTY,
    ENABLE_SYSTEST_EVENTS,
    FORMATTER,
    FORMATTER_CONFIG,
    FORMATTER_PROPERTY,
    valued("group", "<String: share group id>", "Share group to join (default: console-share-consumer)."),
    HELP,
    KEY_DESERIALIZER,
    MAX_MESSAGES,
    PROPERTY,
    switch("reject", "Reject each record instead of accepting it."),
    switch("reject-message-on-error", "Reject records that can't be printed instead of exiting."),
    switch("release", "Release each record instead of accepting it."),
    valued("timeout-ms", "<Integer: timeout_ms>", "Exit if no record arrives for this many milliseconds."),
    TOPIC,
    VALUE_DESERIALIZER,
    VERSION,
];

/// The share consumer's options that Kafka 4.2 renamed, by their old and new names.
const RENAMED_OPTIONS: [(&str, &str); 3] = [
    ("consumer-property", "command-property"),
    ("consumer-config", "command-config"),
    ("property", "formatter-property"),
];

const ABOUT_SHARE: &str =
    "This tool helps to read data from Kafka topics using share groups and outputs it to standard output.";
const SHARE_LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleShareConsumer";
const ABOUT: &str = "This tool helps to read data from Kafka topics and outputs it to standard output.";
const LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleConsumer";
const FORMATTER_PACKAGE: &str = "org.apache.kafka.tools.consumer.";
const SHARE_STATE_FORMATTER: &str = "group.share.ShareGroupStateMessageFormatter";

#[derive(Clone, Debug)]
struct ConsoleConsumer {
    options: Options,
    properties: Properties,
    formatter_properties: Properties,
    formatter: Option<Formatter>,
    processed: u64,
    has_reported: bool,
    is_share: bool,
    /// The warnings that have yet to be printed.
    warnings: String,
    /// A share consumer's delivery count for each record that it's about to read.
    delivery_counts: Vec<i16>,
    /// The timestamp type of each record that it's about to read.
    timestamp_types: Vec<TimestampType>,
    acknowledgments: Vec<AcknowledgeType>,
}

pub(in crate::tools) fn parse(args: &[String], files: &Files, _: bool) -> Result<Box<dyn ConsumerTool>, Rejection> {
    parse_console_consumer(args, files, false)
}

/// Parses the arguments of `kafka-avro-console-consumer`.
pub(in crate::tools) fn parse_avro(
    args: &[String],
    files: &Files,
    _: bool,
) -> Result<Box<dyn ConsumerTool>, Rejection> {
    let is_unsimulated = |arg: &String| arg == "--skip-message-on-error" || arg.contains("print.schema.ids=true");
    match args.iter().position(is_unsimulated) {
        Some(index) => Err(Rejection::Unsimulated(UnsimulatedFeature {
            argument: Some(index),
            what: format!("`{}` with Avro", args[index]),
        })),
        None => parse_console_consumer(args, files, true),
    }
}

/// Parses the arguments of `kafka-console-share-consumer.sh`.
pub(in crate::tools) fn parse_share(
    args: &[String],
    files: &Files,
    _: bool,
) -> Result<Box<dyn ConsumerTool>, Rejection> {
    let options = parse_options(SHARE_OPTIONS, args)?;
    options.help_or_version(ABOUT_SHARE).map_or(Ok(()), Err)?;
    if !options.has("topic") {
        return Err(options.usage("--topic is a required argument").into());
    }
    if options.has("reject") && options.has("release") {
        return Err(options.usage("At most one of --reject and --release may be specified.").into());
    }
    let mut warnings = String::new();
    for (old, new) in RENAMED_OPTIONS.into_iter().filter(|(old, _)| options.has(old)) {
        options.check_not_both(old, new)?;
        warnings +=
            &format!("Option --{old} is deprecated and will be removed in a future version. Use --{new} instead.\n");
    }
    check_formatter(&options, args)?;
    let mut tool = ConsoleConsumer::new(options, files, "consumer-config")?;
    for name in ["group.id", "client.id"] {
        if get_property(&tool.properties, name).is_none() {
            set_property(&mut tool.properties, name, "console-share-consumer");
        }
    }
    set_property(&mut tool.properties, "share.acknowledgement.mode", "explicit");
    Ok(Box::new(ConsoleConsumer { is_share: true, warnings, ..tool }))
}

fn parse_console_consumer(args: &[String], files: &Files, is_avro: bool) -> Result<Box<dyn ConsumerTool>, Rejection> {
    let options = parse_options(OPTIONS, args)?;
    options.help_or_version(if is_avro { avro::ABOUT_CONSUMER } else { ABOUT }).map_or(Ok(()), Err)?;
    check_args(&options)?;
    check_formatter(&options, args)?;
    options.int("partition").map_err(|thrown| uncaught_exception(&thrown))?;
    options.long("timeout-ms").map_err(|thrown| uncaught_exception(&thrown))?;
    options.check_not_both("consumer.config", "command-config")?;
    let mut tool = ConsoleConsumer::new(options, files, "consumer.config")?;
    set_offset_reset(&tool.options, &mut tool.properties)?;
    if is_avro {
        avro::configure_deserializers(&tool.formatter_properties, &mut tool.properties);
    }
    Ok(Box::new(tool))
}

/// Validates the combination of options (`ConsoleConsumerOptions.checkRequiredArgs`).
fn check_args(options: &Options) -> Result<(), ToolOutput> {
    if options.has("topic") == options.has("include") {
        return Err(options.usage("Exactly one of --include/--topic is required. "));
    }
    if options.has("partition") {
        if !options.has("topic") {
            return Err(options.usage("The topic is required when partition is specified."));
        }
        if options.has("from-beginning") && options.has("offset") {
            return Err(options.usage("Options from-beginning and offset cannot be specified together."));
        }
    } else if options.has("offset") {
        return Err(options.usage("The partition is required when offset is specified."));
    }
    if let Some(offset) = options.values_of("offset").next() {
        let is_named = ["earliest", "latest"].iter().any(|name| offset.eq_ignore_ascii_case(name));
        if !is_named && !offset.parse::<i64>().is_ok_and(|offset| offset >= 0) {
            let valid = "Valid values are 'earliest', 'latest', or a non-negative long.";
            return Err(options.usage(&format!("The provided offset value '{offset}' is incorrect. {valid}")));
        }
    }
    Ok(())
}

/// Checks that the formatter class exists and is simulated.
fn check_formatter(options: &Options, args: &[String]) -> Result<(), Rejection> {
    let Some(class) = options.values_of("formatter").next() else { return Ok(()) };
    match class.strip_prefix(FORMATTER_PACKAGE) {
        None if mirror_records::formatter(class).is_some() => Ok(()),
        Some(
            "DefaultMessageFormatter" | "LoggingMessageFormatter" | "NoOpMessageFormatter" | SHARE_STATE_FORMATTER,
        ) => Ok(()),
        Some(
            "OffsetsMessageFormatter"
            | "GroupMetadataMessageFormatter"
            | "ShareGroupMessageFormatter"
            | "TransactionLogMessageFormatter",
        ) => {
            let argument = args.iter().position(|arg| arg.ends_with(class));
            Err(Rejection::Unsimulated(UnsimulatedFeature { argument, what: format!("`{class}`") }))
        }
        _ => Err(options.usage(class).into()),
    }
}

fn print_share_state(consumed: &ConsumerRecord, out: &mut Out) -> Result<(), Throwable> {
    let text = format_share_state(&consumed.record).map_err(|error| {
        Throwable::new(
            Throwable::RUNTIME,
            format!("Could not read record at offset {} due to: {error}", consumed.offset),
        )
    })?;
    out.print(text);
    Ok(())
}

/// Sets `group.id`. It can be given in several places, and they must all agree.
fn set_group(options: &Options, file: &str, properties: &mut Properties) -> Result<(), ToolOutput> {
    let (from_option, from_config) =
        (options.values_of("group").next(), get_property(properties, "group.id").map(str::to_owned));
    if let (Some(from_option), Some(from_config)) = (from_option, &from_config)
        && from_option != from_config
    {
        let places = format!("(directly using '--group', via '--consumer-property', or via '--{file}')");
        let found = format!("Detected group ids: '{from_option}', '{from_config}'");
        return Err(
            options.usage(&format!("The group ids provided in different places {places} do not match. {found}"))
        );
    }
    if let Some(group) = from_option.map(str::to_owned).or(from_config) {
        if options.has("partition") {
            return Err(options.usage("Options group and partition cannot be specified together."));
        }
        set_property(properties, "group.id", &group);
    }
    Ok(())
}

/// Sets `auto.offset.reset` based on `--from-beginning`.
fn set_offset_reset(options: &Options, properties: &mut Properties) -> Result<(), ToolOutput> {
    let is_from_beginning = options.has("from-beginning");
    match get_property(properties, "auto.offset.reset") {
        Some(configured) if is_from_beginning && configured != "earliest" => {
            let both = format!("--from-beginning and 'auto.offset.reset={configured}'");
            let stderr = format!("Can't simultaneously specify {both}, please remove one option\n");
            return Err(ToolOutput { stdout: String::new(), stderr, exit: 1 });
        }
        Some(_) => {}
        None => set_property(properties, "auto.offset.reset", if is_from_beginning { "earliest" } else { "latest" }),
    }
    Ok(())
}

impl ConsoleConsumer {
    /// Collects the consumer's and the formatter's properties. `old_config_option` is the tool's old name for
    /// `--command-config`.
    fn new(options: Options, files: &Files, old_config_option: &'static str) -> Result<Self, ToolOutput> {
        let (file, property_options) =
            (options.used_name("command-config", old_config_option), ["consumer-property", "command-property"]);
        let mut properties =
            load_properties(&options, files, file, &property_options).map_err(|thrown| uncaught_exception(&thrown))?;
        set_group(&options, old_config_option, &mut properties)?;
        let mut formatter_properties =
            load_properties(&options, files, "formatter-config", &["property", "formatter-property"])
                .map_err(|thrown| uncaught_exception(&thrown))?;
        for (option, setting) in
            [("key-deserializer", "key.deserializer"), ("value-deserializer", "value.deserializer")]
        {
            if let Some(class) = options.values_of(option).next() {
                set_property(&mut formatter_properties, setting, class);
            }
        }
        Ok(Self {
            options,
            properties,
            formatter_properties,
            formatter: None,
            processed: 0,
            has_reported: false,
            is_share: false,
            warnings: String::new(),
            delivery_counts: Vec::new(),
            timestamp_types: Vec::new(),
            acknowledgments: Vec::new(),
        })
    }

    /// Adds the properties that `kafka-console-consumer.sh` sets itself.
    fn with_defaults(&self, mut properties: Properties, group_suffix: u64) -> Result<Properties, Throwable> {
        let isolation = self.options.value_of("isolation-level")?.unwrap_or("read_uncommitted");
        set_property(&mut properties, "isolation.level", isolation);
        if get_property(&properties, "group.id").is_none() {
            set_property(&mut properties, "group.id", &format!("console-consumer-{group_suffix}"));
            // A generated group ID is never reused, so there's no point in committing offsets.
            if get_property(&properties, "enable.auto.commit").is_none() {
                set_property(&mut properties, "enable.auto.commit", "false");
            }
        }
        if get_property(&properties, "client.id").is_none() {
            set_property(&mut properties, "client.id", "console-consumer");
        }
        Ok(properties)
    }

    fn logger(&self) -> &'static str {
        if self.is_share { SHARE_LOGGER } else { LOGGER }
    }

    fn report_total(&mut self, out: &mut Out) {
        self.has_reported = true;
        out.error_line(format_args!("Processed a total of {} messages", self.processed));
    }

    fn subscription(&self) -> Result<(Reads, Option<SeekTo>), Throwable> {
        let options = &self.options;
        let Some(topic) = options.value_of("topic")? else {
            let pattern = options.value_of("include")?.unwrap_or_default();
            let invalid = |reason| Throwable::new("java.util.regex.PatternSyntaxException", reason);
            compile_pattern(pattern).map_err(invalid)?;
            return Ok((Reads::Pattern(pattern.to_owned()), None));
        };
        let Some(partition) = options.int("partition")? else { return Ok((Reads::Topics(vec![topic.into()]), None)) };
        let seek = match options.value_of("offset")?.map(str::to_ascii_lowercase).as_deref() {
            Some("earliest") => SeekTo::Beginning,
            None if options.has("from-beginning") => SeekTo::Beginning,
            Some("latest") | None => SeekTo::End,
            Some(offset) => SeekTo::Offset(offset.parse().unwrap_or_default()),
        };
        Ok((Reads::Partitions(vec![TopicPartition::new(topic, partition)]), Some(seek)))
    }
}

impl ConsumerTool for ConsoleConsumer {
    fn clone_box(&self) -> Box<dyn ConsumerTool> {
        Box::new(self.clone())
    }

    fn consumer_setup(&self, brokers: &[Endpoint], group_suffix: u64) -> Result<ConsumerSetup, Throwable> {
        let mut properties = self.properties.clone();
        if let Some(servers) = self.options.value_of("bootstrap-server")? {
            set_property(&mut properties, "bootstrap.servers", servers);
        }
        let mut config = match self.is_share {
            true => bootstrap_servers::share_consumer_config(&properties, brokers)?,
            false => bootstrap_servers::consumer_config(&self.with_defaults(properties, group_suffix)?, brokers)?,
        };
        config.application.long_polls = true;
        let (reads, seek) = self.subscription()?;
        let timeout = self.options.long("timeout-ms")?.and_then(|ms| u64::try_from(ms).ok());
        let max_records = self.options.int("max-messages")?.and_then(|max| usize::try_from(max).ok());
        Ok(ConsumerSetup {
            reads,
            config,
            seek,
            max_records,
            finishes_last_poll: false,
            timeout: timeout.map(SimDuration::from_millis),
        })
    }

    fn after_input(&mut self, consumer: &Consumer, _: &Ctx<'_>, out: &mut Out) {
        out.print(std::mem::take(&mut self.warnings));
        self.delivery_counts = consumer.held().map(|(.., count)| count).collect();
        self.timestamp_types = timestamp_types(consumer);
    }

    fn take_acknowledgments(&mut self) -> Vec<AcknowledgeType> {
        std::mem::take(&mut self.acknowledgments)
    }

    fn on_records(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let is_silent = self.options.values_of("formatter").any(|class| class.ends_with(".NoOpMessageFormatter"));
        let formatter = self
            .formatter
            .take()
            .unwrap_or_else(|| Formatter::new(&self.formatter_properties, ctx.wall_clock_ms(), out));
        let is_share_state = self.options.values_of("formatter").any(|class| class.ends_with(SHARE_STATE_FORMATTER));
        let mirror_formatter = self.options.values_of("formatter").find_map(mirror_records::formatter);
        let print = |record: &ConsumerRecord, timestamp_type, delivery, out: &mut Out| match mirror_formatter
            .map(|text| text(&record.record))
        {
            Some(Some(text)) => {
                out.print(format_args!("{text}\n"));
                Ok(())
            }
            Some(None) => Err(Throwable::bare("org.apache.kafka.common.protocol.types.SchemaException")),
            None if is_share_state => print_share_state(record, out),
            None => formatter.print(record, timestamp_type, delivery, out),
        };
        let mut result = Ok(());
        let kind = match () {
            () if self.options.has("reject") => AcknowledgeType::Reject,
            () if self.options.has("release") => AcknowledgeType::Release,
            () => AcknowledgeType::Accept,
        };
        for (index, record) in records.iter().enumerate() {
            self.processed += 1;
            let timestamp_type = self.timestamp_types[index];
            let delivery = self.delivery_counts.get(index).copied();
            let Err(thrown) = (if is_silent { Ok(()) } else { print(record, timestamp_type, delivery, out) }) else {
                self.acknowledgments.extend(delivery.map(|_| kind));
                continue;
            };
            if !self.options.has("skip-message-on-error") && !self.options.has("reject-message-on-error") {
                self.report_total(out);
                log_unknown_error(&thrown, self.logger(), ctx, out);
                result = Err(1);
                break;
            }
            self.acknowledgments.extend(delivery.map(|_| AcknowledgeType::Reject));
            let action = if self.is_share { "rejecting" } else { "skipping" };
            out.log(
                ctx.wall_clock_ms(),
                "ERROR",
                format_args!("Error processing message, {action} this message: "),
                self.logger(),
            );
            out.error(thrown.stack_trace());
        }
        self.formatter = Some(formatter);
        result
    }

    fn on_timeout(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        log_terminating(&Throwable::bare("org.apache.kafka.common.errors.TimeoutException"), self.logger(), ctx, out);
    }

    fn on_poll_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        if thrown.class() != avro::SERIALIZATION_EXCEPTION {
            return log_terminating(thrown, self.logger(), ctx, out);
        }
        // Confluent's formatter sees the record after it has been counted.
        self.processed += 1;
        self.report_total(out);
        log_unknown_error(thrown, self.logger(), ctx, out);
    }

    fn on_startup_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        // Kafka's tool parses this option only after the rest of its setup.
        if self.options.int("max-messages").is_err_and(|error| error == *thrown) {
            self.report_total(out);
        }
        log_unknown_error(thrown, self.logger(), ctx, out);
    }

    fn on_closed(&mut self, _: &Ctx<'_>, out: &mut Out) {
        if !self.has_reported {
            self.report_total(out);
        }
        if self.options.has("enable-systest-events") {
            out.line("shutdown_complete");
        }
    }
}

fn log_terminating(thrown: &Throwable, logger: &str, ctx: &Ctx<'_>, out: &mut Out) {
    out.log(ctx.wall_clock_ms(), "ERROR", "Error processing message, terminating consumer process: ", logger);
    out.error(logged_stack_trace(thrown));
}

fn log_unknown_error(thrown: &Throwable, logger: &str, ctx: &Ctx<'_>, out: &mut Out) {
    out.log(ctx.wall_clock_ms(), "ERROR", "Unknown error when running consumer: ", logger);
    out.error(logged_stack_trace(thrown));
}

/// Returns the stack trace as the logger prints it, with `null` in place of a missing message.
fn logged_stack_trace(thrown: &Throwable) -> String {
    let trace = thrown.stack_trace();
    if thrown.to_string() == thrown.class() { trace.replacen('\n', ": null\n", 1) } else { trace }
}
