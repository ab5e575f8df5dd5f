//! Implements `kafka-console-producer.sh` (`ConsoleProducer`), which sends each line of stdin as a record.

use super::line_reader::LineReader;
use super::{Properties, avro, get_property, load_properties, parse_options, set_property, startup_failure};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::client::admin::Throwable;
use crate::client::{Outcome, ProducerSettings};
use crate::machine::Ctx;
use crate::tools::files::Files;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, optional, switch, valued};
use crate::tools::out::Out;
use crate::tools::producer_process::{NextAction, ProducerTool};
use crate::tools::{Rejection, bootstrap_servers};
use crate::wire::ErrorCode;
use std::collections::VecDeque;

const OPTIONS: &[Spec] = &[
    valued("batch-size", "<Integer: size>", "Maximum batch size in bytes (batch.size)."),
    BOOTSTRAP_SERVER,
    valued("command-config", "<String: config file>", "File of producer configs. --command-property overrides it."),
    valued("command-property", "<String: producer_prop>", "Producer config as KEY=VALUE. Can be repeated."),
    optional("compression-codec", "One of none, gzip, snappy, lz4, or zstd. Without a value, uses gzip."),
    HELP,
    valued(
        "line-reader",
        "<String: reader_class>",
        "Class that parses input lines. Only the default reader is simulated.",
    ),
    valued("max-block-ms", "<Long: max block on send>", "How long sending a line can block (max.block.ms)."),
    valued("max-memory-bytes", "<Long: total memory in bytes>", "Memory for buffering records (buffer.memory)."),
    valued("max-partition-memory-bytes", "<Integer: memory in bytes per partition>", "Same as --batch-size."),
    valued("message-send-max-retries", "<Integer>", "How many times to retry a send (retries, default: 3)."),
    valued(
        "metadata-expiry-ms",
        "<Long: metadata expiration interval>",
        "How often to refresh metadata (metadata.max.age.ms).",
    ),
    valued("producer-property", "<String: producer_prop>", "Old name of --command-property."),
    valued("producer.config", "<String: config file>", "Old name of --command-config."),
    valued("property", "<String: prop>", "Old name of --reader-property."),
    valued("reader-config", "<String: config file>", "File of line reader settings. --reader-property overrides it."),
    valued(
        "reader-property",
        "<String: prop>",
        "Line reader setting, such as parse.key=true, key.separator=:, or parse.headers=true.",
    ),
    valued(
        "request-required-acks",
        "<String: request required acks>",
        "Acknowledgments to wait for (acks, default: all).",
    ),
    valued(
        "request-timeout-ms",
        "<Integer: request timeout ms>",
        "How long to wait for a response (request.timeout.ms, default: 1500).",
    ),
    valued("retry-backoff-ms", "<Long>", "How long to wait before a retry (retry.backoff.ms)."),
    valued("socket-buffer-size", "<Integer: size>", "Sets send.buffer.bytes. Has no effect in the simulator."),
    switch("sync", "Wait for each record to be acknowledged before sending the next."),
    valued("timeout", "<Long: timeout_ms>", "How long a batch waits for more lines (linger.ms, default: 1000)."),
    valued("topic", "<String: topic>", "Topic to write to."),
    VERSION,
];

const LINE_READER: &str = "org.apache.kafka.tools.LineMessageReader";
/// The extra time that the JVM takes for the first record.
const WARM_UP: SimDuration = SimDuration::from_millis(5);

const ABOUT: &str = "This tool helps to read data from standard input and publish it to Kafka.";

/// Options that are aliases for producer configs: the option, the config, and the tool's default.
const CONFIG_OPTIONS: [(&str, &str, &str); 10] = [
    ("timeout", "linger.ms", "1000"),
    ("request-required-acks", "acks", "-1"),
    ("request-timeout-ms", "request.timeout.ms", "1500"),
    ("message-send-max-retries", "retries", "3"),
    ("retry-backoff-ms", "retry.backoff.ms", "100"),
    ("max-memory-bytes", "buffer.memory", "33554432"),
    ("batch-size", "batch.size", "16384"),
    ("max-partition-memory-bytes", "batch.size", "16384"),
    ("metadata-expiry-ms", "metadata.max.age.ms", "300000"),
    ("max-block-ms", "max.block.ms", "60000"),
];

/// Numeric options and their widths in bits.
const NUMERIC_OPTIONS: [(&str, u8); 10] = [
    ("batch-size", 32),
    ("max-block-ms", 64),
    ("max-memory-bytes", 64),
    ("max-partition-memory-bytes", 32),
    ("message-send-max-retries", 32),
    ("metadata-expiry-ms", 64),
    ("request-timeout-ms", 32),
    ("retry-backoff-ms", 64),
    ("socket-buffer-size", 32),
    ("timeout", 64),
];

#[derive(Clone, Debug)]
struct ConsoleProducer {
    topic: String,
    properties: Properties,
    reader: LineReader,
    lines: VecDeque<String>,
    is_stdin_open: bool,
    is_sync: bool,
    is_avro: bool,
    has_started: bool,
    /// When the tool reads its second line.
    resume_at: Option<SimTime>,
    /// The first fatal record error, such as a failed send with `--sync`.
    fatal_error: Option<Throwable>,
}

pub(in crate::tools) fn parse(
    args: &[String],
    files: &Files,
    is_interactive: bool,
) -> Result<Box<dyn ProducerTool>, Rejection> {
    parse_console_producer(args, files, is_interactive, false)
}

/// Parses the arguments of `kafka-avro-console-producer`.
pub(in crate::tools) fn parse_avro(
    args: &[String],
    files: &Files,
    is_interactive: bool,
) -> Result<Box<dyn ProducerTool>, Rejection> {
    parse_console_producer(args, files, is_interactive, true)
}

fn parse_console_producer(
    args: &[String],
    files: &Files,
    is_interactive: bool,
    is_avro: bool,
) -> Result<Box<dyn ProducerTool>, Rejection> {
    let options = parse_options(OPTIONS, args)?;
    options.help_or_version(if is_avro { avro::ABOUT_PRODUCER } else { ABOUT }).map_or(Ok(()), Err)?;
    options.check_required(&["topic"])?;
    options.check_not_both("command-config", "producer.config")?;
    if let Some(servers) = options.values_of("bootstrap-server").next() {
        bootstrap_servers::validate(servers).map_err(|message| options.usage(message))?;
    }
    let tool = ConsoleProducer::new(&options, files, is_interactive, is_avro);
    tool.map(|tool| Box::new(tool) as Box<dyn ProducerTool>).map_err(|thrown| startup_failure(&thrown).into())
}

impl ConsoleProducer {
    fn new(options: &Options, files: &Files, is_interactive: bool, is_avro: bool) -> Result<Self, Throwable> {
        for (name, bits) in NUMERIC_OPTIONS {
            if bits == 32 { options.int(name).map(drop)? } else { options.long(name).map(drop)? }
        }
        let settings = load_properties(options, files, "reader-config", &["property", "reader-property"])?;
        if let Some(class) = options.value_of("line-reader")?.filter(|class| *class != LINE_READER) {
            return Err(Throwable::new("java.lang.ClassNotFoundException", class));
        }
        let stdin = if is_interactive { "" } else { files.read("/dev/stdin")? };
        let mut properties = producer_properties(options, files)?;
        if is_avro {
            avro::configure_serializers(&settings, files, &mut properties)?;
        }
        Ok(Self {
            topic: options.value_of("topic")?.unwrap_or_default().to_owned(),
            properties,
            is_avro,
            reader: LineReader::new(&settings)?,
            lines: stdin.lines().map(str::to_owned).collect(),
            is_stdin_open: is_interactive,
            is_sync: options.has("sync"),
            has_started: false,
            resume_at: None,
            fatal_error: None,
        })
    }
}

/// Returns the producer's configs (`ConsoleProducerOptions.producerProps`).
fn producer_properties(options: &Options, files: &Files) -> Result<Properties, Throwable> {
    let property_options = ["producer-property", "command-property"];
    let mut properties =
        load_properties(options, files, options.used_name("command-config", "producer.config"), &property_options)?;
    if let Some(servers) = options.value_of("bootstrap-server")? {
        set_property(&mut properties, "bootstrap.servers", servers);
    }
    let codec = match (options.has("compression-codec"), options.value_of("compression-codec")?) {
        (false, _) => "none",
        (true, codec) => codec.filter(|codec| !codec.is_empty()).unwrap_or("gzip"),
    };
    set_property(&mut properties, "compression.type", codec);
    if get_property(&properties, "client.id").is_none() {
        set_property(&mut properties, "client.id", "console-producer");
    }
    for (option, config, default) in CONFIG_OPTIONS {
        if options.has(option) || get_property(&properties, config).is_none() {
            set_property(&mut properties, config, options.value_of(option)?.unwrap_or(default));
        }
    }
    Ok(properties)
}

impl ProducerTool for ConsoleProducer {
    fn clone_box(&self) -> Box<dyn ProducerTool> {
        Box::new(self.clone())
    }

    fn producer_setup(&self, brokers: &[Endpoint]) -> Result<(String, ProducerSettings), Throwable> {
        Ok((self.topic.clone(), bootstrap_servers::producer_config(&self.properties, brokers)?))
    }

    fn next_action(&mut self, pending: u64, ctx: &Ctx<'_>, out: &mut Out) -> NextAction {
        if self.is_sync && pending > 0 {
            return NextAction::Wait(None);
        }
        if let Some(thrown) = self.fatal_error.take() {
            out.error(thrown.stack_trace());
            return NextAction::Close(1);
        }
        if self.has_started {
            let resume_at = *self.resume_at.get_or_insert(ctx.now() + WARM_UP);
            if ctx.now() < resume_at {
                return NextAction::Wait(Some(resume_at));
            }
        }
        let Some(line) = self.lines.pop_front() else {
            return if self.is_stdin_open { NextAction::Wait(None) } else { NextAction::Close(0) };
        };
        self.has_started = true;
        match self.reader.parse_line(&line) {
            Ok(record) => NextAction::Send(record),
            Err(thrown) => {
                out.error(thrown.stack_trace());
                NextAction::Close(1)
            }
        }
    }

    /// Handles the result of a send (`ErrorLoggingCallback`).
    fn on_completion(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out) {
        let Err((error, message)) = &outcome.result else { return };
        if self.is_avro && *error == ErrorCode::INVALID_RECORD {
            self.fatal_error.get_or_insert(Throwable::new(avro::SERIALIZATION_EXCEPTION, message));
            return;
        }
        let thrown = Throwable::of(*error, Some(message));
        if self.is_sync {
            let wrapped = Throwable::around(Throwable::EXECUTION, thrown);
            self.fatal_error.get_or_insert(wrapped);
            return;
        }
        for record in &outcome.records {
            let size = |part: &Option<bytes::Bytes>| {
                part.as_ref().map_or("null".to_owned(), |part| format!("{} bytes", part.len()))
            };
            let (key, value) = (size(&record.key), size(&record.value));
            let text = format!(
                "Error when sending message to topic {} with key: {key}, value: {value} with error:",
                outcome.topic
            );
            let logger = "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback";
            out.log(ctx.wall_clock_ms(), "ERROR", text, logger);
            out.error(thrown.stack_trace());
        }
    }

    fn on_stdin_line(&mut self, line: Option<&str>) {
        match line {
            Some(line) => self.lines.push_back(line.to_owned()),
            None => self.is_stdin_open = false,
        }
    }
}
