//! Implements `kafka-verifiable-producer.sh` (`VerifiableProducer`), which produces increasing integers.

use super::{json, print_event};
use crate::base::{Endpoint, SimDuration};
use crate::client::admin::Throwable;
use crate::client::{Outcome, ProducerRecord, ProducerSettings};
use crate::machine::Ctx;
use crate::tools::arguments::{Arguments, Grammar, Parser, int, long, text};
use crate::tools::console::uncaught_exception;
use crate::tools::files::Files;
use crate::tools::out::Out;
use crate::tools::producer_process::{NextAction, ProducerTool};
use crate::tools::throttler::ThroughputThrottler;
use crate::tools::{Rejection, bootstrap_servers};
use crate::wire::records::Record;
use std::fmt::Display;

const GRAMMAR: Grammar = Grammar {
    tool: "verifiable-producer",
    main: Parser {
        name: "",
        usage: "verifiable-producer [-h] --topic TOPIC [--max-messages MAX-MESSAGES]
                           [--throughput THROUGHPUT] [--acks ACKS]
                           [--producer.config CONFIG_FILE]
                           [--message-create-time CREATETIME]
                           [--value-prefix VALUE-PREFIX]
                           [--repeating-keys REPEATING-KEYS]
                           --bootstrap-server HOST1:PORT1[,HOST2:PORT2[...]]",
        help: "Produces increasing numbers and reports the result of each send.",
        arguments: &[
            text(&["--topic"], "Topic to write to.").required(),
            int(&["--max-messages"], "Number of records to send, or -1 for no limit (the default)."),
            int(&["--throughput"], "Maximum records per second, or -1 for no limit (the default)."),
            int(&["--acks"], "Acknowledgments to wait for: 0, 1, or -1 for all.").with_choices(&["0", "1", "-1"]),
            text(&["--command-config"], "File of producer configs.").added_after_4_1(),
            text(&["--producer.config"], "Old name of --command-config."),
            long(&["--message-create-time"], "Timestamp of the first record, in milliseconds since the Unix epoch."),
            int(&["--value-prefix"], "Number to put in front of each value."),
            int(&["--repeating-keys"], "Cycle through this many keys, starting at 0 (default: no keys)."),
            text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
        ],
        is_simulated: true,
    },
    commands: &[],
    help_exit: 1,
};

/// How long an unattended tool with no message limit runs before it gets a Ctrl+C.
const UNATTENDED_TIMEOUT: SimDuration = SimDuration::from_secs(10);

#[derive(Clone, Debug)]
struct VerifiableProducer {
    arguments: Arguments,
    files: Files,
    is_interactive: bool,
    pace: ThroughputThrottler,
    start_ms: i64,
    sent: u64,
    acked: u64,
}

pub(in crate::tools) fn parse(
    args: &[String],
    files: &Files,
    is_interactive: bool,
) -> Result<Box<dyn ProducerTool>, Rejection> {
    if args.is_empty() {
        return Err(GRAMMAR.no_args_help().into());
    }
    let arguments = GRAMMAR.parse(args)?;
    GRAMMAR.check_single_config(&arguments, "--producer.config")?;
    if let Some(path) = arguments.command_config("--producer.config") {
        files.read(path).map_err(|thrown| uncaught_exception(&thrown))?;
    }
    let pace = ThroughputThrottler::new(arguments.number("--throughput").unwrap_or(-1) as f64);
    let files = files.clone();
    Ok(Box::new(VerifiableProducer { arguments, files, is_interactive, pace, start_ms: 0, sent: 0, acked: 0 }))
}

impl ProducerTool for VerifiableProducer {
    fn clone_box(&self) -> Box<dyn ProducerTool> {
        Box::new(self.clone())
    }

    fn producer_setup(&self, brokers: &[Endpoint]) -> Result<(String, ProducerSettings), Throwable> {
        let value_or = |name: &str, default: &str| self.arguments.value_of(name).unwrap_or(default).to_owned();
        // The tool reports every failure instead of retrying.
        let mut properties =
            vec![("acks".to_owned(), value_or("--acks", "-1")), ("retries".to_owned(), "0".to_owned())];
        properties.extend(
            self.arguments
                .value_of("--bootstrap-server")
                .map(|address| ("bootstrap.servers".to_owned(), address.to_owned())),
        );
        properties.extend(self.files.load_configs(self.arguments.command_config("--producer.config"))?);
        Ok((value_or("--topic", ""), bootstrap_servers::producer_config(&properties, brokers)?))
    }

    fn next_action(&mut self, _: u64, ctx: &Ctx<'_>, out: &mut Out) -> NextAction {
        if self.start_ms == 0 {
            self.start_ms = ctx.wall_clock_ms();
            print_event("startup_complete", "", ctx, out);
        }
        let max_messages =
            self.arguments.number("--max-messages").and_then(|max_messages| u64::try_from(max_messages).ok());
        if max_messages.is_some_and(|max| self.sent >= max) {
            return NextAction::Close(0);
        }
        if max_messages.is_none()
            && !self.is_interactive
            && ctx.now() >= self.pace.start(ctx.now()) + UNATTENDED_TIMEOUT
        {
            out.error_line(format_args!(
                "No message limit is set, so the tool was stopped with Ctrl+C after {UNATTENDED_TIMEOUT}."
            ));
            return NextAction::Close(0);
        }
        match self.pace.due_at(self.sent, ctx.now()) {
            Some(at) if at <= ctx.now() => {
                let number = self.sent;
                self.sent += 1;
                let prefix = self.arguments.number("--value-prefix");
                let value = prefix.map_or_else(|| number.to_string(), |prefix| format!("{prefix}.{number}"));
                let keys = self.arguments.number("--repeating-keys").and_then(|keys| u64::try_from(keys).ok());
                let key = keys.map(|keys| (number % keys.max(1)).to_string().into());
                let create_time =
                    self.arguments.number("--message-create-time").filter(|create_time| *create_time >= 0);
                let record = Record { key, value: Some(value.into()), ..Record::default() };
                let timestamp_ms = create_time.map(|create_time| create_time + ctx.wall_clock_ms() - self.start_ms);
                NextAction::Send(ProducerRecord { record, timestamp_ms, ..ProducerRecord::default() })
            }
            until => NextAction::Wait(until),
        }
    }

    fn on_completion(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out) {
        let topic = &outcome.topic;
        for (index, record) in outcome.records.iter().enumerate() {
            let (key, value) = (json(record.key.as_deref()), json(record.value.as_deref()));
            match &outcome.result {
                Ok((partition, base_offset)) => {
                    self.acked += 1;
                    let offset = if *base_offset < 0 { -1 } else { base_offset + index as i64 };
                    let fields: &dyn Display = &format_args!(
                        ",\"key\":{key},\"value\":{value},\"offset\":{offset},\"topic\":\"{topic}\",\"partition\":{partition}"
                    );
                    print_event("producer_send_success", fields, ctx, out);
                }
                Err((error, message)) => {
                    let thrown = Throwable::of(*error, Some(message));
                    let (class, message) = (thrown.class(), json(Some(message.as_bytes())));
                    let fields: &dyn Display = &format_args!(
                        ",\"key\":{key},\"value\":{value},\"exception\":\"class {class}\",\"message\":{message},\"topic\":\"{topic}\""
                    );
                    print_event("producer_send_error", fields, ctx, out);
                }
            }
        }
    }

    fn on_closed(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        print_event("shutdown_complete", "", ctx, out);
        let (sent, acked, target) = (self.sent, self.acked, self.arguments.number("--throughput").unwrap_or(-1));
        let average = 1_000.0 * acked as f64 / (ctx.wall_clock_ms() - self.start_ms) as f64;
        let fields: &dyn Display = &format_args!(
            ",\"sent\":{sent},\"acked\":{acked},\"target_throughput\":{target},\"avg_throughput\":{average:?}"
        );
        print_event("tool_data", fields, ctx, out);
    }
}
