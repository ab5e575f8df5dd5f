//! Implements `kafka-consumer-perf-test.sh` (`ConsumerPerformance`), which reads records and reports the throughput.

use super::MEGABYTE;
use crate::base::{Endpoint, SimDuration};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerRecord, Reads};
use crate::machine::Ctx;
use crate::tools::console::{load_properties, parse_options};
use crate::tools::consumer_process::{ConsumerSetup, ConsumerTool};
use crate::tools::files::Files;
use crate::tools::java::log_time;
use crate::tools::options::{BOOTSTRAP_SERVER, HELP, Options, Spec, VERSION, switch, valued};
use crate::tools::out::Out;
use crate::tools::{Rejection, ToolOutput, bootstrap_servers};

const OPTIONS: &[Spec] = &[
    BOOTSTRAP_SERVER,
    valued("command-config", "<String: config file>", "File of consumer configs. --command-property overrides it."),
    valued("command-property", "<String: consumer_prop>", "Consumer config as KEY=VALUE. Can be repeated."),
    valued("consumer.config", "<String: config file>", "Old name of --command-config."),
    valued("date-format", "<String: date format>", "Format for timestamps in the output.").unsimulated(),
    valued(
        "fetch-size",
        "<Integer: size>",
        "Maximum bytes per partition in a fetch (max.partition.fetch.bytes, default: 1048576).",
    ),
    switch("from-latest", "Start at the end of the log if the group has no committed offset."),
    valued("group", "<String: gid>", "Consumer group to join (default: a new group)."),
    HELP,
    switch("hide-header", "Don't print the column headers."),
    valued("include", "<String: Java regex (String)>", "Read all topics that match this regular expression.")
        .unsimulated(),
    valued("messages", "<Long: count>", "Old name of --num-records."),
    valued("num-records", "<Long: count>", "Number of records to read."),
    switch("print-metrics", "Print the consumer's metrics.").unsimulated(),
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
    num_records: u64,
    timeout_ms: u64,
    start_ms: i64,
    /// How long it took to get an assignment, or `None` until then.
    join_time_ms: Option<i64>,
    consumed: Count,
    /// The counts and the time of the last progress report.
    last_report: (Count, i64),
}

#[derive(Clone, Copy, Debug, Default)]
struct Count {
    records: u64,
    bytes: u64,
}

pub(in crate::tools) fn parse(args: &[String], files: &Files, _: bool) -> Result<Box<dyn ConsumerTool>, Rejection> {
    let options = parse_options(OPTIONS, args)?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    let count = if options.has("num-records") { "num-records" } else { "messages" };
    options.check_required(&["topic", count])?;
    if options.has("messages") && options.has("num-records") {
        return Err(options
            .usage("Exactly one of the following arguments is required: [messages], [num-records]")
            .into());
    }
    options.check_not_combined("consumer.config", &["command-config"])?;
    let header_line = header(&options);
    let error_output = |thrown: Throwable| {
        let stderr = format!("{}\n{}\n", thrown.message(), thrown.stack_trace());
        ToolOutput { stdout: header_line.clone(), stderr, exit: 1 }
    };
    let num_records = options.long(count).map_err(error_output)?.and_then(|count| u64::try_from(count).ok());
    let timeout_ms = options.long("timeout").map_err(error_output)?.and_then(|ms| u64::try_from(ms).ok());
    Ok(Box::new(ConsumerPerformance {
        options,
        files: files.clone(),
        num_records: num_records.unwrap_or_default(),
        timeout_ms: timeout_ms.unwrap_or(10_000),
        start_ms: 0,
        join_time_ms: None,
        consumed: Count::default(),
        last_report: (Count::default(), 0),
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
fn format_time(ms: i64) -> String {
    log_time(ms).replace(',', ":")
}

/// Formats a rate with four decimal places, and with Java's spelling of non-finite values.
fn format_rate(amount: f64, ms: i64) -> String {
    let rate = amount * 1_000.0 / ms as f64;
    match rate.is_nan() {
        true => "NaN".into(),
        false if rate.is_infinite() => "Infinity".into(),
        false => format!("{rate:.4}"),
    }
}

impl ConsumerPerformance {
    /// Formats the statistics since `before`. They cover `ms`, of which `joining_ms` was spent joining the group.
    fn format_columns(&self, before: Count, ms: i64, joining_ms: i64) -> String {
        let (total_megabytes, records) = (self.consumed.bytes as f64 / MEGABYTE, self.consumed.records);
        let megabytes = (self.consumed.bytes - before.bytes) as f64 / MEGABYTE;
        let count = (records - before.records) as f64;
        let fetching_ms = ms - joining_ms;
        format!(
            "{total_megabytes:.4}, {}, {records}, {}, {joining_ms}, {fetching_ms}, {}, {}",
            format_rate(megabytes, ms),
            format_rate(count, ms),
            format_rate(megabytes, fetching_ms),
            format_rate(count, fetching_ms)
        )
    }
}

impl ConsumerTool for ConsumerPerformance {
    fn clone_box(&self) -> Box<dyn ConsumerTool> {
        Box::new(self.clone())
    }

    fn consumer_setup(&self, brokers: &[Endpoint], group_suffix: u64) -> Result<ConsumerSetup, Throwable> {
        let file = self.options.used_name("command-config", "consumer.config");
        let mut properties = load_properties(&self.options, &self.files, file, &["command-property"])?;
        let mut set = |name: &str, value: &str| properties.push((name.to_owned(), value.to_owned()));
        if let Some(servers) = self.options.value_of("bootstrap-server")? {
            set("bootstrap.servers", servers);
        }
        set(
            "group.id",
            &self.options.value_of("group")?.map_or_else(|| format!("perf-consumer-{group_suffix}"), str::to_owned),
        );
        set("client.id", "perf-consumer-client");
        set("max.partition.fetch.bytes", self.options.value_of("fetch-size")?.unwrap_or("1048576"));
        set("auto.offset.reset", if self.options.has("from-latest") { "latest" } else { "earliest" });
        set("check.crcs", "false");
        let topic = self.options.value_of("topic")?.unwrap_or_default().to_owned();
        Ok(ConsumerSetup {
            reads: Reads::Topics(vec![topic]),
            config: bootstrap_servers::consumer_config(&properties, brokers)?,
            seek: None,
            max_records: Some(self.num_records as usize),
            finishes_last_poll: true,
            timeout: Some(SimDuration::from_millis(self.timeout_ms)),
        })
    }

    fn after_input(&mut self, consumer: &Consumer, ctx: &Ctx<'_>, out: &mut Out) {
        let now_ms = ctx.wall_clock_ms();
        if self.start_ms == 0 {
            out.print(header(&self.options));
            self.start_ms = now_ms;
            self.last_report.1 = now_ms;
        }
        if self.join_time_ms.is_none() && !consumer.assigned().is_empty() {
            self.join_time_ms = Some(now_ms - self.start_ms);
        }
    }

    fn on_records(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32> {
        let now_ms = ctx.wall_clock_ms();
        let interval_ms = self.options.long("reporting-interval").ok().flatten().unwrap_or(5_000);
        for consumed in records {
            let size = |part: &Option<bytes::Bytes>| part.as_ref().map_or(0, |part| part.len() as u64);
            self.consumed.records += 1;
            self.consumed.bytes += size(&consumed.record.key) + size(&consumed.record.value);
            let (before, reported_ms) = self.last_report;
            if now_ms - reported_ms >= interval_ms {
                if self.options.has("show-detailed-stats") {
                    let joining_ms = if before.records == 0 { self.join_time_ms.unwrap_or_default() } else { 0 };
                    let columns = self.format_columns(before, now_ms - reported_ms, joining_ms);
                    out.line(format_args!("{}, 0, {columns}", format_time(now_ms)));
                }
                self.last_report = (self.consumed, now_ms);
            }
        }
        Ok(())
    }

    fn on_timeout(&mut self, _: &Ctx<'_>, out: &mut Out) {
        out.line(format_args!(
            "WARNING: Exiting before consuming the expected number of messages: timeout ({} ms) exceeded. You can use \
             the --timeout option to increase the timeout.",
            self.timeout_ms
        ));
    }

    fn on_poll_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out) {
        self.on_startup_error(thrown, ctx, out);
    }

    fn on_startup_error(&mut self, thrown: &Throwable, _: &Ctx<'_>, out: &mut Out) {
        if self.start_ms == 0 {
            out.print(header(&self.options));
        }
        out.error_line(thrown.message());
        out.error_line(thrown.stack_trace());
    }

    fn on_closing(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        if !self.options.has("show-detailed-stats") {
            let now_ms = ctx.wall_clock_ms();
            let columns =
                self.format_columns(Count::default(), now_ms - self.start_ms, self.join_time_ms.unwrap_or_default());
            out.line(format_args!("{}, {}, {columns}", format_time(self.start_ms), format_time(now_ms)));
        }
    }
}
