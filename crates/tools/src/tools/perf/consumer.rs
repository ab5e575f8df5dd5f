//! Implements `kafka-consumer-perf-test.sh` (`ConsumerPerformance`), which reads records and reports the throughput.

use super::MEGABYTE;
use crate::base::{Endpoint, SimDuration};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerRecord, Reads};
use crate::machine::Ctx;
use crate::tools::console::{merged, read_options};
use crate::tools::consuming::{Plan, Reader};
use crate::tools::files::Files;
use crate::tools::java::log_time;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, switch, valued};
use crate::tools::out::Out;
use crate::tools::{Refusal, ToolOutput, servers};

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    valued("command-config", "<String: config file>", "File of consumer configs. --command-property overrides it."),
    valued("command-property", "<String: consumer_prop>", "Consumer config as KEY=VALUE. Can be repeated."),
    valued("consumer.config", "<String: config file>", "Old name of --command-config."),
    valued("date-format", "<String: date format>", "Format for timestamps in the output.").unbuilt(),
    valued(
        "fetch-size",
        "<Integer: size>",
        "Maximum bytes per partition in a fetch (max.partition.fetch.bytes, default: 1048576).",
    ),
    switch("from-latest", "Start at the end of the log if the group has no committed offset."),
    valued("group", "<String: gid>", "Consumer group to join (default: a new group)."),
    HELP,
    switch("hide-header", "Don't print the column headers."),
    valued("include", "<String: Java regex (String)>", "Read all topics that match this regular expression.").unbuilt(),
    valued("messages", "<Long: count>", "Old name of --num-records."),
    valued("num-records", "<Long: count>", "Number of records to read."),
    switch("print-metrics", "Print the consumer's metrics.").unbuilt(),
    valued(
        "reporting-interval",
        "<Long: interval_ms>",
        "With --show-detailed-stats: milliseconds between reports (default: 5000).",
    ),
    switch("show-detailed-stats", "Report progress while the test runs."),
    valued("socket-buffer-size", "<Integer: size>", "Sets receive.buffer.bytes. Has no effect in the simulator."),
    valued("timeout", "<Long: milliseconds>", "How many milliseconds to wait for the next record (default: 10000)."),
    valued("topic", "<String: topic>", "Topic to read from."),
    VERSION,
];

const ABOUT: &str = "This tool is used to verify the consumer performance.";
const COLUMNS: &str = "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, \
                       fetch.MB.sec, fetch.nMsg.sec";

#[derive(Clone, Debug)]
struct ConsumerPerformance {
    options: Options,
    files: Files,
    wanted: u64,
    timeout_ms: u64,
    start_ms: i64,
    /// How long it took to get an assignment, or `None` until then.
    joined_ms: Option<i64>,
    read: Count,
    /// The counts and the time of the last progress report.
    told: (Count, i64),
}

#[derive(Clone, Copy, Debug, Default)]
struct Count {
    records: u64,
    bytes: u64,
}

pub(in crate::tools) fn read(args: &[String], files: &Files, _: bool) -> Result<Box<dyn Reader>, Refusal> {
    let options = read_options(OPTIONS, args)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    let count = if options.has("num-records") { "num-records" } else { "messages" };
    options.required(&["topic", count])?;
    if options.has("messages") && options.has("num-records") {
        return Err(options
            .usage("Exactly one of the following arguments is required: [messages], [num-records]")
            .into());
    }
    options.invalid("consumer.config", &["command-config"])?;
    let head = header(&options);
    let refused = |thrown: Throwable| {
        let stderr = format!("{}\n{}\n", thrown.message(), thrown.stack_trace());
        ToolOutput { stdout: head.clone(), stderr, exit: 1 }
    };
    let wanted = options.long(count).map_err(refused)?.and_then(|count| u64::try_from(count).ok());
    let timeout_ms = options.long("timeout").map_err(refused)?.and_then(|ms| u64::try_from(ms).ok());
    Ok(Box::new(ConsumerPerformance {
        options,
        files: files.clone(),
        wanted: wanted.unwrap_or_default(),
        timeout_ms: timeout_ms.unwrap_or(10_000),
        start_ms: 0,
        joined_ms: None,
        read: Count::default(),
        told: (Count::default(), 0),
    }))
}

fn header(options: &Options) -> String {
    match (options.has("hide-header"), options.has("show-detailed-stats")) {
        (true, _) => String::new(),
        (false, true) => format!("time, threadId, {COLUMNS}\n"),
        (false, false) => format!("start.time, end.time, {COLUMNS}\n"),
    }
}

/// Formats a timestamp as `yyyy-MM-dd HH:mm:ss:SSS`.
fn moment(ms: i64) -> String {
    log_time(ms).replace(',', ":")
}

/// Formats a rate with four decimal places, and with Java's spelling of non-finite values.
fn rate(amount: f64, ms: i64) -> String {
    let rate = amount * 1_000.0 / ms as f64;
    match rate.is_nan() {
        true => "NaN".into(),
        false if rate.is_infinite() => "Infinity".into(),
        false => format!("{rate:.4}"),
    }
}

impl ConsumerPerformance {
    /// Formats the statistics since `before`. They cover `ms`, of which `joining_ms` was spent joining the group.
    fn columns(&self, before: Count, ms: i64, joining_ms: i64) -> String {
        let (all, records) = (self.read.bytes as f64 / MEGABYTE, self.read.records);
        let megabytes = (self.read.bytes - before.bytes) as f64 / MEGABYTE;
        let count = (records - before.records) as f64;
        let fetching_ms = ms - joining_ms;
        format!(
            "{all:.4}, {}, {records}, {}, {joining_ms}, {fetching_ms}, {}, {}",
            rate(megabytes, ms),
            rate(count, ms),
            rate(megabytes, fetching_ms),
            rate(count, fetching_ms)
        )
    }
}

impl Reader for ConsumerPerformance {
    fn copy(&self) -> Box<dyn Reader> {
        Box::new(self.clone())
    }

    fn plan(&self, brokers: &[Endpoint], luck: u64) -> Result<Plan, Throwable> {
        let file = self.options.spelling("command-config", "consumer.config");
        let mut properties = merged(&self.options, &self.files, file, &["command-property"])?;
        let mut set = |name: &str, value: &str| properties.push((name.to_owned(), value.to_owned()));
        if let Some(servers) = self.options.one("bootstrap-server")? {
            set("bootstrap.servers", servers);
        }
        set("group.id", &self.options.one("group")?.map_or_else(|| format!("perf-consumer-{luck}"), str::to_owned));
        set("client.id", "perf-consumer-client");
        set("max.partition.fetch.bytes", self.options.one("fetch-size")?.unwrap_or("1048576"));
        set("auto.offset.reset", if self.options.has("from-latest") { "latest" } else { "earliest" });
        set("check.crcs", "false");
        let topic = self.options.one("topic")?.unwrap_or_default().to_owned();
        Ok(Plan {
            reads: Reads::Topics(vec![topic]),
            config: servers::consumer_config(&properties, brokers)?,
            seek: None,
            at_most: Some(self.wanted as usize),
            whole_polls: true,
            timeout: Some(SimDuration::from_millis(self.timeout_ms)),
        })
    }

    fn look(&mut self, consumer: &Consumer, ctx: &Ctx<'_>, out: &mut Out) {
        let now_ms = ctx.wall_clock_ms();
        if self.start_ms == 0 {
            out.print(header(&self.options));
            (self.start_ms, self.told.1) = (now_ms, now_ms);
        }
        if self.joined_ms.is_none() && !consumer.assigned().is_empty() {
            self.joined_ms = Some(now_ms - self.start_ms);
        }
    }

    fn read(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let now_ms = ctx.wall_clock_ms();
        let interval_ms = self.options.long("reporting-interval").ok().flatten().unwrap_or(5_000);
        for read in records {
            let size = |part: &Option<bytes::Bytes>| part.as_ref().map_or(0, |part| part.len() as u64);
            self.read.records += 1;
            self.read.bytes += size(&read.record.key) + size(&read.record.value);
            let (before, told_ms) = self.told;
            if now_ms - told_ms >= interval_ms {
                if self.options.has("show-detailed-stats") {
                    let joining_ms = if before.records == 0 { self.joined_ms.unwrap_or_default() } else { 0 };
                    let columns = self.columns(before, now_ms - told_ms, joining_ms);
                    out.line(format_args!("{}, 0, {columns}", moment(now_ms)));
                }
                self.told = (self.read, now_ms);
            }
        }
        Ok(())
    }

    fn late(&mut self, _: &Ctx<'_>, out: &mut Out) {
        out.line(format_args!(
            "WARNING: Exiting before consuming the expected number of messages: timeout ({} ms) exceeded. You can use \
             the --timeout option to increase the timeout.",
            self.timeout_ms
        ));
    }

    fn thrown(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        self.not_begun(thrown, ctx, out);
    }

    fn not_begun(&mut self, thrown: &Throwable, _: &Ctx<'_>, out: &mut Out) {
        if self.start_ms == 0 {
            out.print(header(&self.options));
        }
        out.error_line(thrown.message());
        out.error_line(thrown.stack_trace());
    }

    fn closes(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        if !self.options.has("show-detailed-stats") {
            let now_ms = ctx.wall_clock_ms();
            let columns = self.columns(Count::default(), now_ms - self.start_ms, self.joined_ms.unwrap_or_default());
            out.line(format_args!("{}, {}, {columns}", moment(self.start_ms), moment(now_ms)));
        }
    }
}
