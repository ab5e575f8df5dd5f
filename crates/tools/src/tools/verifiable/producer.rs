//! Implements `kafka-verifiable-producer.sh` (`VerifiableProducer`), which produces increasing integers.

use super::{json, tell};
use crate::base::{Endpoint, SimDuration};
use crate::client::admin::Throwable;
use crate::client::{Outcome, ProducerConfig, ProducerRecord};
use crate::machine::Ctx;
use crate::tools::arguments::{Arguments, Grammar, Parser, int, long, text};
use crate::tools::console::died;
use crate::tools::files::Files;
use crate::tools::out::Out;
use crate::tools::pace::Pace;
use crate::tools::producing::{Next, Writer};
use crate::tools::{Refusal, servers};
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
        about: "Produces increasing numbers and reports the result of each send.",
        arguments: &[
            text(&["--topic"], "Topic to write to.").required(),
            int(&["--max-messages"], "Number of records to send, or -1 for no limit (the default)."),
            int(&["--throughput"], "Maximum records per second, or -1 for no limit (the default)."),
            int(&["--acks"], "Acknowledgments to wait for: 0, 1, or -1 for all.").of(&["0", "1", "-1"]),
            text(&["--command-config"], "File of producer configs."),
            text(&["--producer.config"], "Old name of --command-config."),
            long(&["--message-create-time"], "Timestamp of the first record, in milliseconds since the Unix epoch."),
            int(&["--value-prefix"], "Number to put in front of each value."),
            int(&["--repeating-keys"], "Cycle through this many keys, starting at 0 (default: no keys)."),
            text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
        ],
        built: true,
    },
    commands: &[],
    help_exit: 1,
};

/// How long an unattended tool with no message limit runs before it gets a Ctrl+C.
const PATIENCE: SimDuration = SimDuration::from_secs(10);

#[derive(Clone, Debug)]
struct VerifiableProducer {
    arguments: Arguments,
    files: Files,
    watched: bool,
    pace: Pace,
    start_ms: i64,
    sent: u64,
    acked: u64,
}

pub(in crate::tools) fn read(args: &[String], files: &Files, typed: bool) -> Result<Box<dyn Writer>, Refusal> {
    if args.is_empty() {
        return Err(GRAMMAR.help_alone().into());
    }
    let arguments = GRAMMAR.read(args)?;
    GRAMMAR.one_config(&arguments, "--producer.config")?;
    if let Some(path) = arguments.command_config("--producer.config") {
        files.read(path).map_err(|thrown| died(&thrown))?;
    }
    let pace = Pace::new(arguments.number("--throughput").unwrap_or(-1) as f64);
    let files = files.clone();
    Ok(Box::new(VerifiableProducer { arguments, files, watched: typed, pace, start_ms: 0, sent: 0, acked: 0 }))
}

impl Writer for VerifiableProducer {
    fn copy(&self) -> Box<dyn Writer> {
        Box::new(self.clone())
    }

    fn producer(&self, brokers: &[Endpoint]) -> Result<(String, ProducerConfig), Throwable> {
        let one = |name: &str, usual: &str| self.arguments.one(name).unwrap_or(usual).to_owned();
        // The tool reports every failure instead of retrying.
        let mut all = vec![("acks".to_owned(), one("--acks", "-1")), ("retries".to_owned(), "0".to_owned())];
        all.extend(self.arguments.one("--bootstrap-server").map(|at| ("bootstrap.servers".to_owned(), at.to_owned())));
        all.extend(self.files.configs(self.arguments.command_config("--producer.config"))?);
        Ok((one("--topic", ""), servers::producer_config(&all, brokers)?))
    }

    fn next(&mut self, _: u64, ctx: &Ctx<'_>, out: &mut Out) -> Next {
        if self.start_ms == 0 {
            self.start_ms = ctx.wall_clock_ms();
            tell("startup_complete", "", ctx, out);
        }
        let most = self.arguments.number("--max-messages").and_then(|most| u64::try_from(most).ok());
        if most.is_some_and(|most| self.sent >= most) {
            return Next::Close(0);
        }
        if most.is_none() && !self.watched && ctx.now() >= self.pace.start(ctx.now()) + PATIENCE {
            out.error_line(format_args!(
                "No message limit is set, so the tool was stopped with Ctrl+C after {PATIENCE}."
            ));
            return Next::Close(0);
        }
        match self.pace.due(self.sent, ctx.now()) {
            Some(at) if at <= ctx.now() => {
                let number = self.sent;
                self.sent += 1;
                let prefix = self.arguments.number("--value-prefix");
                let value = prefix.map_or_else(|| number.to_string(), |prefix| format!("{prefix}.{number}"));
                let keys = self.arguments.number("--repeating-keys").and_then(|keys| u64::try_from(keys).ok());
                let key = keys.map(|keys| (number % keys.max(1)).to_string().into());
                let created = self.arguments.number("--message-create-time").filter(|created| *created >= 0);
                let record = Record { key, value: Some(value.into()), ..Record::default() };
                let timestamp_ms = created.map(|created| created + ctx.wall_clock_ms() - self.start_ms);
                Next::Send(ProducerRecord { record, timestamp_ms, ..ProducerRecord::default() })
            }
            until => Next::Wait(until),
        }
    }

    fn told(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out) {
        let topic = &outcome.topic;
        for (at, record) in outcome.records.iter().enumerate() {
            let (key, value) = (json(record.key.as_deref()), json(record.value.as_deref()));
            match &outcome.result {
                Ok((partition, first)) => {
                    self.acked += 1;
                    let offset = if *first < 0 { -1 } else { first + at as i64 };
                    let fields: &dyn Display = &format_args!(
                        ",\"key\":{key},\"value\":{value},\"offset\":{offset},\"topic\":\"{topic}\",\"partition\":{partition}"
                    );
                    tell("producer_send_success", fields, ctx, out);
                }
                Err((error, message)) => {
                    let thrown = Throwable::of(*error, Some(message));
                    let (class, message) = (thrown.class(), json(Some(message.as_bytes())));
                    let fields: &dyn Display = &format_args!(
                        ",\"key\":{key},\"value\":{value},\"exception\":\"class {class}\",\"message\":{message},\"topic\":\"{topic}\""
                    );
                    tell("producer_send_error", fields, ctx, out);
                }
            }
        }
    }

    fn ended(&mut self, ctx: &Ctx<'_>, out: &mut Out) {
        tell("shutdown_complete", "", ctx, out);
        let (sent, acked, target) = (self.sent, self.acked, self.arguments.number("--throughput").unwrap_or(-1));
        let average = 1_000.0 * acked as f64 / (ctx.wall_clock_ms() - self.start_ms) as f64;
        let fields: &dyn Display = &format_args!(
            ",\"sent\":{sent},\"acked\":{acked},\"target_throughput\":{target},\"avg_throughput\":{average:?}"
        );
        tell("tool_data", fields, ctx, out);
    }
}
