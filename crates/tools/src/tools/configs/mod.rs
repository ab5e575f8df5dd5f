//! Implements `kafka-configs.sh` (`ConfigCommand`).

mod alter;
mod clients;
mod describe;
mod entity;

use super::files::{Files, apply_configs, command_config};
use super::options::{
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, OptionParseError, Options, Spec, VERSION, switch, valued,
};
use super::out::{Out, ToolOutput};
use super::topics::parse_failure;
use super::{AdminTool, Rejection};
use crate::client::admin::{Admin, AdminConfig, Step, Throwable};
use crate::wire::ErrorCode;
use entity::Entities;
use std::sync::Arc;

const OPTIONS: &[Spec] = &[
    valued("add-config", "<String: k1=v1,k2=[v1,v2]>", "Configs to set."),
    valued("add-config-file", "<String>", "File of configs to set. Use /dev/stdin with `<<END` for inline text."),
    switch("all", "With --describe: show all configs, including defaults."),
    switch("alter", "Change configs."),
    valued("bootstrap-controller", "<String>", "Controllers to connect to.").unsimulated(),
    BOOTSTRAP_SERVER,
    valued("broker", "<String>", "Select the broker with this ID."),
    switch("broker-defaults", "Select the defaults for all brokers."),
    valued("broker-logger", "<String>", "Select the loggers of the broker with this ID."),
    valued("client", "<String>", "Select the client with this ID."),
    switch("client-defaults", "Select the defaults for all clients."),
    valued("client-metrics", "<String>", "Select this client metrics subscription."),
    COMMAND_CONFIG,
    valued("delete-config", "<String: k1,k2>", "Configs to remove."),
    switch("describe", "Show configs."),
    switch("entity-default", "Select the defaults for brokers, clients, users, or IP addresses."),
    valued("entity-name", "<String>", "Name of the entity."),
    valued(
        "entity-type",
        "<String>",
        "One of topics, brokers, broker-loggers, groups, client-metrics, clients, users, or ips.",
    ),
    valued("group", "<String>", "Select the group with this ID."),
    HELP,
    valued("ip", "<String>", "Select this IP address."),
    switch("ip-defaults", "Select the defaults for all IP addresses."),
    valued("topic", "<String>", "Select this topic."),
    valued("user", "<String>", "Select this user."),
    switch("user-defaults", "Select the defaults for all users."),
    VERSION,
];

const ABOUT: &str = "This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, \
                     client-metrics or group";

#[derive(Debug)]
struct Configs {
    options: Options,
    files: Files,
    entities: Entities,
    /// The original arguments, which the tool echoes when it fails.
    args: String,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    let options = Options::parse(OPTIONS, args).map_err(|error| match error {
        OptionParseError::Rejected(thrown) => Rejection::Exit(error_output(thrown.message())),
        unsimulated => parse_failure(unsimulated),
    })?;
    options.help_or_version(ABOUT).map_or(Ok(()), Err)?;
    if options.has("alter") == options.has("describe") {
        return Err(options.usage("Command must include exactly one action: --describe, --alter").into());
    }
    options.check_not_combined("describe", &["alter", "add-config", "delete-config"])?;
    let entities = entity::parse_and_validate(&options).map_err(|message| error_output(&message))?;
    if options.has("alter") && entities.names.len() != entities.kinds.len() {
        return Err(error_output("An entity name must be specified for every entity type").into());
    }
    Ok(Arc::new(Configs { options, files: files.clone(), entities, args: args.join(" ") }))
}

fn error_output(message: &str) -> ToolOutput {
    ToolOutput { stdout: String::new(), stderr: format!("{message}\n"), exit: 1 }
}

impl AdminTool for Configs {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        apply_configs(config, &command_config(&self.options, "command-config", &self.files)?)
    }

    fn ignored_configs(&self) -> Vec<String> {
        if self.options.has("alter") { alter::ignored_configs(self) } else { Vec::new() }
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        match self.options.has("alter") {
            true => alter::alter(self, admin, out)?,
            false if self.entities.have_quotas() => clients::describe(&self.entities, admin, out)?,
            false => describe::describe(self, admin, out)?,
        }
        Ok(0)
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        // `InvalidTopicException` extends `InvalidConfigurationException`.
        let is_message_only = thrown.class() == Throwable::ILLEGAL_ARGUMENT
            || thrown.class().starts_with("joptsimple.")
            || thrown.is(ErrorCode::INVALID_CONFIG)
            || thrown.is(ErrorCode::INVALID_TOPIC_EXCEPTION)
            || thrown.is(ErrorCode::UNSUPPORTED_VERSION);
        if is_message_only {
            out.error_line(thrown.message());
        } else {
            out.error_line(format_args!("Error while executing config command with args '{}'", self.args));
            out.error(thrown.stack_trace());
        }
        1
    }
}
