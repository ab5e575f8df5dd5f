//! Implements `kafka-console-producer.sh` (`ConsoleProducer`), which sends each line of stdin as a record.

use super::avro;
use super::lines::LineReader;
use super::{Properties, failed, get, merged, put, read_options};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::client::admin::Throwable;
use crate::client::{Outcome, ProducerConfig};
use crate::machine::Ctx;
use crate::tools::files::Files;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, optional, switch, valued};
use crate::tools::out::Out;
use crate::tools::producing::{Next, Writer};
use crate::tools::{Refusal, servers};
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
const MERGED: [(&str, &str, &str); 10] = [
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
const NUMBERS: [(&str, u8); 10] = [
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
    /// Whether stdin is still open.
    is_open: bool,
    sync: bool,
    is_avro: bool,
    has_begun: bool,
    /// When the tool reads its second line.
    goes_on_at: Option<SimTime>,
    /// The first fatal record error, such as a failed send with `--sync`.
    failed: Option<Throwable>,
}

pub(in crate::tools) fn read(args: &[String], files: &Files, typed: bool) -> Result<Box<dyn Writer>, Refusal> {
    read_either(args, files, typed, false)
}

/// Parses the arguments of `kafka-avro-console-producer`.
pub(in crate::tools) fn read_avro(args: &[String], files: &Files, typed: bool) -> Result<Box<dyn Writer>, Refusal> {
    read_either(args, files, typed, true)
}

fn read_either(args: &[String], files: &Files, typed: bool, is_avro: bool) -> Result<Box<dyn Writer>, Refusal> {
    let options = read_options(OPTIONS, args)?;
    options.help_or_version(if is_avro { avro::ABOUT_PRODUCER } else { ABOUT }).map_or(Ok(()), Err)?;
    options.required(&["topic"])?;
    options.not_both("command-config", "producer.config")?;
    if let Some(servers) = options.all("bootstrap-server").next() {
        servers::check(servers).map_err(|message| options.usage(message))?;
    }
    let made = ConsoleProducer::new(&options, files, typed, is_avro);
    made.map(|made| Box::new(made) as Box<dyn Writer>).map_err(|thrown| failed(&thrown).into())
}

impl ConsoleProducer {
    fn new(options: &Options, files: &Files, typed: bool, is_avro: bool) -> Result<Self, Throwable> {
        for (name, bits) in NUMBERS {
            if bits == 32 { options.int(name).map(drop)? } else { options.long(name).map(drop)? }
        }
        let settings = merged(options, files, "reader-config", &["property", "reader-property"])?;
        if let Some(class) = options.one("line-reader")?.filter(|class| *class != LINE_READER) {
            return Err(Throwable::new("java.lang.ClassNotFoundException", class));
        }
        let stdin = if typed { "" } else { files.read("/dev/stdin")? };
        let mut properties = producer_properties(options, files)?;
        if is_avro {
            avro::serialize(&settings, files, &mut properties)?;
        }
        Ok(Self {
            topic: options.one("topic")?.unwrap_or_default().to_owned(),
            properties,
            is_avro,
            reader: LineReader::new(&settings)?,
            lines: stdin.lines().map(str::to_owned).collect(),
            is_open: typed,
            sync: options.has("sync"),
            has_begun: false,
            goes_on_at: None,
            failed: None,
        })
    }
}

/// Returns the producer's configs (`ConsoleProducerOptions.producerProps`).
fn producer_properties(options: &Options, files: &Files) -> Result<Properties, Throwable> {
    let words = ["producer-property", "command-property"];
    let mut properties = merged(options, files, options.spelling("command-config", "producer.config"), &words)?;
    if let Some(servers) = options.one("bootstrap-server")? {
        put(&mut properties, "bootstrap.servers", servers);
    }
    let codec = match (options.has("compression-codec"), options.one("compression-codec")?) {
        (false, _) => "none",
        (true, codec) => codec.filter(|codec| !codec.is_empty()).unwrap_or("gzip"),
    };
    put(&mut properties, "compression.type", codec);
    if get(&properties, "client.id").is_none() {
        put(&mut properties, "client.id", "console-producer");
    }
    for (option, config, usual) in MERGED {
        if options.has(option) || get(&properties, config).is_none() {
            put(&mut properties, config, options.one(option)?.unwrap_or(usual));
        }
    }
    Ok(properties)
}

impl Writer for ConsoleProducer {
    fn copy(&self) -> Box<dyn Writer> {
        Box::new(self.clone())
    }

    fn producer(&self, brokers: &[Endpoint]) -> Result<(String, ProducerConfig), Throwable> {
        Ok((self.topic.clone(), servers::producer_config(&self.properties, brokers)?))
    }

    fn next(&mut self, pending: u64, ctx: &Ctx<'_>, out: &mut Out) -> Next {
        if self.sync && pending > 0 {
            return Next::Wait(None);
        }
        if let Some(thrown) = self.failed.take() {
            out.error(thrown.stack_trace());
            return Next::Close(1);
        }
        if self.has_begun {
            let goes_on_at = *self.goes_on_at.get_or_insert(ctx.now() + WARM_UP);
            if ctx.now() < goes_on_at {
                return Next::Wait(Some(goes_on_at));
            }
        }
        let Some(line) = self.lines.pop_front() else {
            return if self.is_open { Next::Wait(None) } else { Next::Close(0) };
        };
        self.has_begun = true;
        match self.reader.record(&line) {
            Ok(record) => Next::Send(record),
            Err(thrown) => {
                out.error(thrown.stack_trace());
                Next::Close(1)
            }
        }
    }

    /// Handles the result of a send (`ErrorLoggingCallback`).
    fn told(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out) {
        let Err((error, message)) = &outcome.result else { return };
        if self.is_avro && *error == ErrorCode::INVALID_RECORD {
            self.failed.get_or_insert(Throwable::new(avro::SERIALIZATION, message));
            return;
        }
        let thrown = Throwable::of(*error, Some(message));
        if self.sync {
            let around = Throwable::around(Throwable::EXECUTION, thrown);
            self.failed.get_or_insert(around);
            return;
        }
        for record in &outcome.records {
            let size = |part: &Option<bytes::Bytes>| {
                part.as_ref().map_or("null".to_owned(), |part| format!("{} bytes", part.len()))
            };
            let (key, value) = (size(&record.key), size(&record.value));
            let what = format!(
                "Error when sending message to topic {} with key: {key}, value: {value} with error:",
                outcome.topic
            );
            let logger = "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback";
            out.log(ctx.wall_clock_ms(), "ERROR", what, logger);
            out.error(thrown.stack_trace());
        }
    }

    fn typed(&mut self, line: Option<&str>) {
        match line {
            Some(line) => self.lines.push_back(line.to_owned()),
            None => self.is_open = false,
        }
    }
}
