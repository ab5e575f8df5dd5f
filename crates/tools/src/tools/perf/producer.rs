//! Implements `kafka-producer-perf-test.sh` (`ProducerPerformance`), which sends records and reports the throughput.

use super::MEGABYTE;
use crate::base::{Endpoint, Rng, Sort};
use crate::client::admin::Throwable;
use crate::client::{Outcome, ProducerRecord, ProducerSettings};
use crate::machine::Ctx;
use crate::tools::arguments::{Arguments, Grammar, Parser, double, flag, long, text, texts};
use crate::tools::console::uncaught_exception;
use crate::tools::files::Files;
use crate::tools::out::Out;
use crate::tools::producer_process::{NextAction, ProducerTool};
use crate::tools::throttler::ThroughputThrottler;
use crate::tools::{Rejection, bootstrap_servers};
use crate::wire::records::Record;
use bytes::Bytes;

const GRAMMAR: Grammar = Grammar {
    tool: "producer-performance",
    main: Parser {
        name: "",
        usage: "producer-performance [-h] --topic TOPIC --num-records NUM-RECORDS
                            [--payload-delimiter PAYLOAD-DELIMITER]
                            --throughput THROUGHPUT
                            [--producer-props PROP-NAME=PROP-VALUE [PROP-NAME=PROP-VALUE ...]]
                            [--producer.config CONFIG-FILE]
                            [--print-metrics]
                            [--transactional-id TRANSACTIONAL-ID]
                            [--transaction-duration-ms TRANSACTION-DURATION]
                            (--record-size RECORD-SIZE |
                            --payload-file PAYLOAD-FILE |
                            --payload-monotonic)",
        help: "Sends records and reports throughput and latency.",
        arguments: &[
            text(&["--topic"], "Topic to write to.").required(),
            long(&["--num-records"], "Number of records to send.").required(),
            text(&["--payload-delimiter"], "Separator between the values in --payload-file (default: a newline)."),
            double(&["--throughput"], "Maximum records per second, or -1 for no limit.").required(),
            texts(&["--command-property"], "Producer configs as KEY=VALUE pairs.").added_after_4_1(),
            text(&["--command-config"], "File of producer configs.").added_after_4_1(),
            texts(&["--producer-props"], "Old name of --command-property."),
            text(&["--producer.config"], "Old name of --command-config."),
            long(&["--reporting-interval"], "Milliseconds between progress reports (default: 5000).").added_after_4_1(),
            long(&["--warmup-records"], "Number of records to leave out of the steady-state results.").unsimulated(),
            text(&["--key-distribution"], "How to choose each record's key.").unsimulated(),
            long(&["--record-key-range"], "Number of distinct keys.").added_after_4_1().unsimulated(),
            long(&["--random-seed"], "Seed for the random keys and values.").added_after_4_1().unsimulated(),
            text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
            flag(&["--print-metrics"], "Print the producer's metrics.").unsimulated(),
            text(&["--transactional-id"], "Send the records in transactions with this ID.").unsimulated(),
            long(&["--transaction-duration-ms"], "How long each transaction lasts.").unsimulated(),
            long(&["--record-size"], "Size of each value in bytes."),
            text(&["--payload-file"], "File of values. Each record gets one at random."),
            flag(&["--payload-monotonic"], "Use values that count up from 0."),
        ],
        is_simulated: true,
    },
    commands: &[],
    help_exit: 1,
};

/// The default interval between progress reports.
const WINDOW_MS: i64 = 5_000;

/// The limit for `--record-size`. It's above the default `socket.request.max.bytes`.
const MAX_RECORD_SIZE: i64 = 128 << 20;

const MAX_SAMPLES: u64 = 500_000;

#[derive(Clone, Debug)]
struct ProducerPerformance {
    topic: String,
    properties: Vec<(String, String)>,
    records: u64,
    sent: u64,
    payload: Payload,
    throttler: ThroughputThrottler,
    rng: Rng,
    stats: Stats,
}

/// How record values are generated.
#[derive(Clone, Debug)]
enum Payload {
    Random(usize),
    OneOf(Vec<String>),
    Monotonic,
}

pub(in crate::tools) fn parse(args: &[String], files: &Files, _: bool) -> Result<Box<dyn ProducerTool>, Rejection> {
    if args.is_empty() {
        return Err(GRAMMAR.no_args_help().into());
    }
    let arguments = GRAMMAR.parse(args)?;
    GRAMMAR.require_one_of(&arguments, &["--record-size", "--payload-file", "--payload-monotonic"])?;
    for (new, old) in [("--command-config", "--producer.config"), ("--command-property", "--producer-props")] {
        if arguments.has(new) && arguments.has(old) {
            return Err(GRAMMAR.usage_error(&format!("{new} and {old} cannot be specified together.")));
        }
    }
    if arguments.number("--reporting-interval").is_some_and(|ms| ms <= 0) {
        return Err(GRAMMAR.usage_error("--reporting-interval should be greater than zero."));
    }
    if arguments.number("--record-size").is_some_and(|size| size > MAX_RECORD_SIZE) {
        let stderr = format!("cannot simulate a --record-size of more than {MAX_RECORD_SIZE} bytes\n");
        return Err(crate::tools::ToolOutput { stdout: String::new(), stderr, exit: 1 }.into());
    }
    let tool = ProducerPerformance::new(&arguments, files);
    tool.map(|tool| Box::new(tool) as Box<dyn ProducerTool>).map_err(|thrown| uncaught_exception(&thrown).into())
}

impl ProducerPerformance {
    fn new(arguments: &Arguments, files: &Files) -> Result<Self, Throwable> {
        let number = |name: &str| arguments.value_of(name).and_then(|text| text.parse::<i64>().ok());
        let mut properties = files.load_configs(arguments.command_config("--producer.config"))?;
        properties.extend(
            arguments
                .value_of("--bootstrap-server")
                .map(|servers| ("bootstrap.servers".to_owned(), servers.to_owned())),
        );
        for word in arguments.values_of("--command-property").chain(arguments.values_of("--producer-props")) {
            let invalid = || Throwable::new(Throwable::ILLEGAL_ARGUMENT, format!("Invalid property: {word}"));
            let (name, value) = word.split_once('=').ok_or_else(invalid)?;
            properties.push((name.to_owned(), value.to_owned()));
        }
        if !properties.iter().any(|(name, _)| name == "client.id") {
            properties.push(("client.id".to_owned(), "perf-producer-client".to_owned()));
        }
        let records = number("--num-records").and_then(|records| u64::try_from(records).ok()).unwrap_or_default();
        Ok(Self {
            topic: arguments.value_of("--topic").unwrap_or_default().to_owned(),
            properties,
            records,
            sent: 0,
            payload: Payload::new(arguments, files)?,
            throttler: ThroughputThrottler::new(
                arguments.value_of("--throughput").and_then(|rate| rate.parse().ok()).unwrap_or(-1.0),
            ),
            rng: Rng::stream(0, "payload"),
            stats: Stats::new(records, number("--reporting-interval").unwrap_or(WINDOW_MS)),
        })
    }

    fn next_value(&mut self) -> Bytes {
        match &self.payload {
            Payload::Random(size) => (0..*size).map(|_| b'A' + self.rng.below(26) as u8).collect::<Vec<u8>>().into(),
            Payload::OneOf(values) => {
                let chosen = self.rng.below(values.len() as u64) as usize;
                Bytes::copy_from_slice(values.get(chosen).map_or(&[], |value| value.as_bytes()))
            }
            Payload::Monotonic => self.sent.to_string().into(),
        }
    }
}

impl Payload {
    fn new(arguments: &Arguments, files: &Files) -> Result<Self, Throwable> {
        if let Some(path) = arguments.value_of("--payload-file") {
            let delimiter = match arguments.value_of("--payload-delimiter") {
                None | Some("\\n") => "\n",
                Some(other) => other,
            };
            let text = files.read(path)?;
            let text = text.strip_suffix(delimiter).unwrap_or(text);
            let message = "File does not exist or empty file provided.";
            let empty = Throwable::new(Throwable::ILLEGAL_ARGUMENT, message);
            return if text.is_empty() {
                Err(empty)
            } else {
                Ok(Self::OneOf(text.split(delimiter).map(Into::into).collect()))
            };
        }
        let Some(size) = arguments.value_of("--record-size") else { return Ok(Self::Monotonic) };
        let size: usize = size.parse().unwrap_or_default();
        match size {
            0 => Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, "--record-size should be greater than zero.")),
            _ => Ok(Self::Random(size)),
        }
    }
}

impl ProducerTool for ProducerPerformance {
    fn clone_box(&self) -> Box<dyn ProducerTool> {
        Box::new(self.clone())
    }

    fn producer_setup(&self, brokers: &[Endpoint]) -> Result<(String, ProducerSettings), Throwable> {
        Ok((self.topic.clone(), bootstrap_servers::producer_config(&self.properties, brokers)?))
    }

    fn next_action(&mut self, _: u64, ctx: &Ctx<'_>, _: &mut Out) -> NextAction {
        self.stats.start(ctx.wall_clock_ms());
        if self.sent == self.records {
            return NextAction::Close(0);
        }
        match self.throttler.due_at(self.sent, ctx.now()) {
            Some(at) if at <= ctx.now() => {
                let record = Record { value: Some(self.next_value()), ..Record::default() };
                self.sent += 1;
                // Latency is measured from here, so it includes any time that `send` spends blocked.
                NextAction::Send(ProducerRecord {
                    record,
                    timestamp_ms: Some(ctx.wall_clock_ms()),
                    ..ProducerRecord::default()
                })
            }
            until => NextAction::Wait(until),
        }
    }

    fn on_completion(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out) {
        let now_ms = ctx.wall_clock_ms();
        for record in &outcome.records {
            match &outcome.result {
                Ok(_) => {
                    let size = record.value.as_ref().map_or(0, Bytes::len);
                    self.stats.record(now_ms - record.timestamp_ms, size, now_ms, out);
                }
                Err((error, message)) => out.error(Throwable::of(*error, Some(message)).stack_trace()),
            }
        }
    }

    fn on_closed(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        self.stats.print_total(ctx.wall_clock_ms(), out);
    }
}

/// Statistics for one reporting window.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    start_ms: i64,
    count: u64,
    bytes: u64,
    total_latency_ms: i64,
    max_latency_ms: i64,
}

impl Window {
    fn record(&mut self, latency_ms: i64, bytes: usize) {
        self.count += 1;
        self.bytes += bytes as u64;
        self.total_latency_ms += latency_ms;
        self.max_latency_ms = self.max_latency_ms.max(latency_ms);
    }

    /// Returns records per second, megabytes per second, and the average latency.
    fn rates(&self, now_ms: i64) -> (f64, f64, f64) {
        let per_second = |amount: f64| 1_000.0 * amount / (now_ms - self.start_ms) as f64;
        let latency = self.total_latency_ms as f64 / self.count as f64;
        (per_second(self.count as f64), per_second(self.bytes as f64) / MEGABYTE, latency)
    }
}

/// Statistics for the whole run.
#[derive(Clone, Debug)]
struct Stats {
    total: Window,
    window: Window,
    window_ms: i64,
    /// Only every nth latency is kept.
    sampling: u64,
    latencies_ms: Vec<i64>,
}

impl Stats {
    fn new(records: u64, window_ms: i64) -> Self {
        let sampling = records / records.clamp(1, MAX_SAMPLES);
        Self {
            total: Window::default(),
            window: Window::default(),
            window_ms,
            sampling: sampling.max(1),
            latencies_ms: Vec::new(),
        }
    }

    fn start(&mut self, now_ms: i64) {
        if self.total.start_ms == 0 {
            self.total.start_ms = now_ms;
            self.window.start_ms = now_ms;
        }
    }

    fn record(&mut self, latency_ms: i64, bytes: usize, now_ms: i64, out: &mut Out) {
        if self.total.count.is_multiple_of(self.sampling) {
            self.latencies_ms.push(latency_ms);
        }
        self.total.record(latency_ms, bytes);
        self.window.record(latency_ms, bytes);
        if now_ms - self.window.start_ms >= self.window_ms {
            let (Window { count, max_latency_ms, .. }, (records, megabytes, latency)) =
                (self.window, self.window.rates(now_ms));
            out.line(format_args!(
                "{count} records sent, {records:.1} records/sec ({megabytes:.2} MB/sec), {latency:.1} ms avg latency, \
                 {max_latency_ms}.0 ms max latency."
            ));
            self.window = Window { start_ms: now_ms, ..Window::default() };
        }
    }

    fn print_total(&mut self, now_ms: i64, out: &mut Out) {
        let (Window { count, max_latency_ms, .. }, (records, megabytes, latency)) =
            (self.total, self.total.rates(now_ms));
        self.latencies_ms.order();
        let percentile = |thousandths: usize| {
            self.latencies_ms.get(self.latencies_ms.len() * thousandths / 1_000).copied().unwrap_or_default()
        };
        out.line(format_args!(
            "{count} records sent, {records:.1} records/sec ({megabytes:.2} MB/sec), {latency:.2} ms avg latency, \
             {max_latency_ms}.00 ms max latency, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.",
            percentile(500),
            percentile(950),
            percentile(990),
            percentile(999)
        ));
    }
}
