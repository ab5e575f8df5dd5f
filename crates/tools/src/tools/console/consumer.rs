//! Implements `kafka-console-consumer.sh` (`ConsoleConsumer`) and `kafka-console-share-consumer.sh`
//! (`ConsoleShareConsumer`), which print records as they arrive.

use super::avro;
use super::formatter::Formatter;
use super::{Properties, died, get, merged, put, read_options};
use crate::base::{Endpoint, SimDuration, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerRecord, Reads, SeekTo, compile_pattern};
use crate::machine::Ctx;
use crate::tools::consuming::{Plan, Reader};
use crate::tools::dump_log::offsets::format_share_state;
use crate::tools::files::Files;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, switch, valued};
use crate::tools::out::Out;
use crate::tools::{NotBuilt, Refusal, ToolOutput, servers};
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
const RENAMED: [(&str, &str); 3] = [
    ("consumer-property", "command-property"),
    ("consumer-config", "command-config"),
    ("property", "formatter-property"),
];

const ABOUT_SHARE: &str =
    "This tool helps to read data from Kafka topics using share groups and outputs it to standard output.";
const SHARE_LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleShareConsumer";
const ABOUT: &str = "This tool helps to read data from Kafka topics and outputs it to standard output.";
const LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleConsumer";
const FORMATTERS: &str = "org.apache.kafka.tools.consumer.";
const SHARE_STATE_FORMATTER: &str = "group.share.ShareGroupStateMessageFormatter";

#[derive(Clone, Debug)]
struct ConsoleConsumer {
    options: Options,
    properties: Properties,
    printing: Properties,
    formatter: Option<Formatter>,
    processed: u64,
    has_reported: bool,
    is_share: bool,
    /// The warnings that have yet to be printed.
    warnings: String,
    /// A share consumer's delivery count for each record that it's about to read.
    deliveries: Vec<i16>,
    acknowledgments: Vec<AcknowledgeType>,
}

pub(in crate::tools) fn read(args: &[String], files: &Files, _: bool) -> Result<Box<dyn Reader>, Refusal> {
    read_either(args, files, false)
}

/// Parses the arguments of `kafka-avro-console-consumer`.
pub(in crate::tools) fn read_avro(args: &[String], files: &Files, _: bool) -> Result<Box<dyn Reader>, Refusal> {
    let is_missing = |arg: &String| arg == "--skip-message-on-error" || arg.contains("print.schema.ids=true");
    match args.iter().position(is_missing) {
        Some(at) => Err(Refusal::NotBuilt(NotBuilt { argument: Some(at), what: format!("`{}` with Avro", args[at]) })),
        None => read_either(args, files, true),
    }
}

/// Parses the arguments of `kafka-console-share-consumer.sh`.
pub(in crate::tools) fn read_share(args: &[String], files: &Files, _: bool) -> Result<Box<dyn Reader>, Refusal> {
    let options = read_options(SHARE_OPTIONS, args)?;
    options.help_or_version(ABOUT_SHARE).map_or(Ok(()), Err)?;
    if !options.has("topic") {
        return Err(options.usage("--topic is a required argument").into());
    }
    if options.has("reject") && options.has("release") {
        return Err(options.usage("At most one of --reject and --release may be specified.").into());
    }
    let mut warnings = String::new();
    for (old, new) in RENAMED.into_iter().filter(|(old, _)| options.has(old)) {
        options.not_both(old, new)?;
        warnings +=
            &format!("Option --{old} is deprecated and will be removed in a future version. Use --{new} instead.\n");
    }
    check_formatter(&options, args)?;
    let mut tool = ConsoleConsumer::new(options, files, "consumer-config")?;
    for name in ["group.id", "client.id"] {
        if get(&tool.properties, name).is_none() {
            put(&mut tool.properties, name, "console-share-consumer");
        }
    }
    put(&mut tool.properties, "share.acknowledgement.mode", "explicit");
    Ok(Box::new(ConsoleConsumer { is_share: true, warnings, ..tool }))
}

fn read_either(args: &[String], files: &Files, is_avro: bool) -> Result<Box<dyn Reader>, Refusal> {
    let options = read_options(OPTIONS, args)?;
    options.help_or_version(if is_avro { avro::ABOUT_CONSUMER } else { ABOUT }).map_or(Ok(()), Err)?;
    check(&options)?;
    check_formatter(&options, args)?;
    options.int("partition").map_err(|thrown| died(&thrown))?;
    options.long("timeout-ms").map_err(|thrown| died(&thrown))?;
    options.not_both("consumer.config", "command-config")?;
    let mut tool = ConsoleConsumer::new(options, files, "consumer.config")?;
    set_reset(&tool.options, &mut tool.properties)?;
    if is_avro {
        avro::deserialize(&tool.printing, &mut tool.properties);
    }
    Ok(Box::new(tool))
}

/// Validates the combination of options (`ConsoleConsumerOptions.checkRequiredArgs`).
fn check(options: &Options) -> Result<(), ToolOutput> {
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
    if let Some(offset) = options.all("offset").next() {
        let is_named = ["earliest", "latest"].iter().any(|name| offset.eq_ignore_ascii_case(name));
        if !is_named && !offset.parse::<i64>().is_ok_and(|offset| offset >= 0) {
            let valid = "Valid values are 'earliest', 'latest', or a non-negative long.";
            return Err(options.usage(&format!("The provided offset value '{offset}' is incorrect. {valid}")));
        }
    }
    Ok(())
}

/// Checks that the formatter class exists and is simulated.
fn check_formatter(options: &Options, args: &[String]) -> Result<(), Refusal> {
    let Some(class) = options.all("formatter").next() else { return Ok(()) };
    match class.strip_prefix(FORMATTERS) {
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
            Err(Refusal::NotBuilt(NotBuilt { argument, what: format!("`{class}`") }))
        }
        _ => Err(options.usage(class).into()),
    }
}

fn print_share_state(read: &ConsumerRecord, out: &mut Out) -> Result<(), Throwable> {
    let text = format_share_state(&read.record).map_err(|error| {
        Throwable::new(Throwable::RUNTIME, format!("Could not read record at offset {} due to: {error}", read.offset))
    })?;
    out.print(text);
    Ok(())
}

/// Sets `group.id`. It can be given in several places, and they must all agree.
fn set_group(options: &Options, file: &str, properties: &mut Properties) -> Result<(), ToolOutput> {
    let (named, set) = (options.all("group").next(), get(properties, "group.id").map(str::to_owned));
    if let (Some(named), Some(set)) = (named, &set)
        && named != set
    {
        let places = format!("(directly using '--group', via '--consumer-property', or via '--{file}')");
        let found = format!("Detected group ids: '{named}', '{set}'");
        return Err(
            options.usage(&format!("The group ids provided in different places {places} do not match. {found}"))
        );
    }
    if let Some(group) = named.map(str::to_owned).or(set) {
        if options.has("partition") {
            return Err(options.usage("Options group and partition cannot be specified together."));
        }
        put(properties, "group.id", &group);
    }
    Ok(())
}

/// Sets `auto.offset.reset` based on `--from-beginning`.
fn set_reset(options: &Options, properties: &mut Properties) -> Result<(), ToolOutput> {
    let is_first = options.has("from-beginning");
    match get(properties, "auto.offset.reset") {
        Some(set) if is_first && set != "earliest" => {
            let both = format!("--from-beginning and 'auto.offset.reset={set}'");
            let stderr = format!("Can't simultaneously specify {both}, please remove one option\n");
            return Err(ToolOutput { stdout: String::new(), stderr, exit: 1 });
        }
        Some(_) => {}
        None => put(properties, "auto.offset.reset", if is_first { "earliest" } else { "latest" }),
    }
    Ok(())
}

impl ConsoleConsumer {
    /// Collects the consumer's and the formatter's properties. `old_file` is the tool's old name for `--command-config`.
    fn new(options: Options, files: &Files, old_file: &'static str) -> Result<Self, ToolOutput> {
        let (file, words) = (options.spelling("command-config", old_file), ["consumer-property", "command-property"]);
        let mut properties = merged(&options, files, file, &words).map_err(|thrown| died(&thrown))?;
        set_group(&options, old_file, &mut properties)?;
        let mut printing = merged(&options, files, "formatter-config", &["property", "formatter-property"])
            .map_err(|thrown| died(&thrown))?;
        for (option, setting) in
            [("key-deserializer", "key.deserializer"), ("value-deserializer", "value.deserializer")]
        {
            if let Some(class) = options.all(option).next() {
                put(&mut printing, setting, class);
            }
        }
        Ok(Self {
            options,
            properties,
            printing,
            formatter: None,
            processed: 0,
            has_reported: false,
            is_share: false,
            warnings: String::new(),
            deliveries: Vec::new(),
            acknowledgments: Vec::new(),
        })
    }

    /// Adds the properties that `kafka-console-consumer.sh` sets itself.
    fn with_defaults(&self, mut properties: Properties, luck: u64) -> Result<Properties, Throwable> {
        let isolation = self.options.one("isolation-level")?.unwrap_or("read_uncommitted");
        put(&mut properties, "isolation.level", isolation);
        if get(&properties, "group.id").is_none() {
            put(&mut properties, "group.id", &format!("console-consumer-{luck}"));
            // A generated group ID is never reused, so there's no point in committing offsets.
            if get(&properties, "enable.auto.commit").is_none() {
                put(&mut properties, "enable.auto.commit", "false");
            }
        }
        if get(&properties, "client.id").is_none() {
            put(&mut properties, "client.id", "console-consumer");
        }
        Ok(properties)
    }

    fn logger(&self) -> &'static str {
        if self.is_share { SHARE_LOGGER } else { LOGGER }
    }

    fn report(&mut self, out: &mut Out) {
        self.has_reported = true;
        out.error_line(format_args!("Processed a total of {} messages", self.processed));
    }

    fn reads(&self) -> Result<(Reads, Option<SeekTo>), Throwable> {
        let options = &self.options;
        let Some(topic) = options.one("topic")? else {
            let pattern = options.one("include")?.unwrap_or_default();
            let wrong = |why| Throwable::new("java.util.regex.PatternSyntaxException", why);
            compile_pattern(pattern).map_err(wrong)?;
            return Ok((Reads::Pattern(pattern.to_owned()), None));
        };
        let Some(partition) = options.int("partition")? else { return Ok((Reads::Topics(vec![topic.into()]), None)) };
        let seek = match options.one("offset")?.map(str::to_ascii_lowercase).as_deref() {
            Some("earliest") => SeekTo::Beginning,
            None if options.has("from-beginning") => SeekTo::Beginning,
            Some("latest") | None => SeekTo::End,
            Some(offset) => SeekTo::Offset(offset.parse().unwrap_or_default()),
        };
        Ok((Reads::Partitions(vec![TopicPartition::new(topic, partition)]), Some(seek)))
    }
}

impl Reader for ConsoleConsumer {
    fn copy(&self) -> Box<dyn Reader> {
        Box::new(self.clone())
    }

    fn plan(&self, brokers: &[Endpoint], luck: u64) -> Result<Plan, Throwable> {
        let mut properties = self.properties.clone();
        if let Some(servers) = self.options.one("bootstrap-server")? {
            put(&mut properties, "bootstrap.servers", servers);
        }
        let mut config = match self.is_share {
            true => servers::share_consumer_config(&properties, brokers)?,
            false => servers::consumer_config(&self.with_defaults(properties, luck)?, brokers)?,
        };
        config.application.long_polls = true;
        let (reads, seek) = self.reads()?;
        let timeout = self.options.long("timeout-ms")?.and_then(|ms| u64::try_from(ms).ok());
        let at_most = self.options.int("max-messages")?.and_then(|most| usize::try_from(most).ok());
        Ok(Plan { reads, config, seek, at_most, whole_polls: false, timeout: timeout.map(SimDuration::from_millis) })
    }

    fn look(&mut self, consumer: &Consumer, _: &Ctx<'_>, out: &mut Out) {
        out.print(std::mem::take(&mut self.warnings));
        self.deliveries = consumer.held().map(|(.., count)| count).collect();
    }

    fn take_acknowledgments(&mut self) -> Vec<AcknowledgeType> {
        std::mem::take(&mut self.acknowledgments)
    }

    fn read(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let is_silent = self.options.all("formatter").any(|class| class.ends_with(".NoOpMessageFormatter"));
        let formatter =
            self.formatter.take().unwrap_or_else(|| Formatter::new(&self.printing, ctx.wall_clock_ms(), out));
        let is_share_state = self.options.all("formatter").any(|class| class.ends_with(SHARE_STATE_FORMATTER));
        let of_mirror = self.options.all("formatter").find_map(mirror_records::formatter);
        let print = |record: &ConsumerRecord, delivery, out: &mut Out| match of_mirror.map(|text| text(&record.record))
        {
            Some(Some(text)) => {
                out.print(format_args!("{text}\n"));
                Ok(())
            }
            Some(None) => Err(Throwable::bare("org.apache.kafka.common.protocol.types.SchemaException")),
            None if is_share_state => print_share_state(record, out),
            None => formatter.print(record, delivery, out),
        };
        let mut result = Ok(());
        let kind = match () {
            () if self.options.has("reject") => AcknowledgeType::Reject,
            () if self.options.has("release") => AcknowledgeType::Release,
            () => AcknowledgeType::Accept,
        };
        for (at, record) in records.iter().enumerate() {
            self.processed += 1;
            let delivery = self.deliveries.get(at).copied();
            let Err(thrown) = (if is_silent { Ok(()) } else { print(record, delivery, out) }) else {
                self.acknowledgments.extend(delivery.map(|_| kind));
                continue;
            };
            if !self.options.has("skip-message-on-error") && !self.options.has("reject-message-on-error") {
                self.report(out);
                unknown_error(&thrown, self.logger(), ctx, out);
                result = Err(1);
                break;
            }
            self.acknowledgments.extend(delivery.map(|_| AcknowledgeType::Reject));
            let what = if self.is_share { "rejecting" } else { "skipping" };
            out.log(
                ctx.wall_clock_ms(),
                "ERROR",
                format_args!("Error processing message, {what} this message: "),
                self.logger(),
            );
            out.error(thrown.stack_trace());
        }
        self.formatter = Some(formatter);
        result
    }

    fn late(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        terminating(&Throwable::bare("org.apache.kafka.common.errors.TimeoutException"), self.logger(), ctx, out);
    }

    fn thrown(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        if thrown.class() != avro::SERIALIZATION {
            return terminating(thrown, self.logger(), ctx, out);
        }
        // Confluent's formatter sees the record after it has been counted.
        self.processed += 1;
        self.report(out);
        unknown_error(thrown, self.logger(), ctx, out);
    }

    fn not_begun(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        // Kafka's tool parses this option only after the rest of its setup.
        if thrown.message().ends_with("option max-messages") {
            self.report(out);
        }
        unknown_error(thrown, self.logger(), ctx, out);
    }

    fn ended(&mut self, _: &Ctx<'_>, out: &mut Out) {
        if !self.has_reported {
            self.report(out);
        }
        if self.options.has("enable-systest-events") {
            out.line("shutdown_complete");
        }
    }
}

fn terminating(thrown: &Throwable, logger: &str, ctx: &Ctx<'_>, out: &mut Out) {
    out.log(ctx.wall_clock_ms(), "ERROR", "Error processing message, terminating consumer process: ", logger);
    out.error(with_null(thrown));
}

fn unknown_error(thrown: &Throwable, logger: &str, ctx: &Ctx<'_>, out: &mut Out) {
    out.log(ctx.wall_clock_ms(), "ERROR", "Unknown error when running consumer: ", logger);
    out.error(with_null(thrown));
}

/// Returns the stack trace as the logger prints it, with `null` in place of a missing message.
fn with_null(thrown: &Throwable) -> String {
    let trace = thrown.stack_trace();
    if thrown.to_string() == thrown.class() { trace.replacen('\n', ": null\n", 1) } else { trace }
}
