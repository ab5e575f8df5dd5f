//! Implements `kafka-metadata-quorum.sh` (`MetadataQuorumCommand`).

use super::arguments::{Argument, Arguments, Grammar, Parser, flag, int, text};
use super::files::{Files, apply_configs};
use super::java::parse_properties;
use super::out::Out;
use super::{AdminTool, Rejection, TERSE_EXCEPTION, future_get};
use crate::base::{uuid_from_text, uuid_text};
use crate::client::admin::{Admin, AdminConfig, QuorumInfo, QuorumReplica, Step, Throwable, VoterEndpoint};
use std::sync::Arc;
use uuid::Uuid;

type Properties = Vec<(String, String)>;

const CONNECTION: [Argument; 3] = [
    text(&["--bootstrap-server"], "Brokers to connect to. Optional in the simulator."),
    text(&["--bootstrap-controller"], "Controllers to connect to.").unsimulated(),
    text(&["--command-config"], "File of admin client configs. Use /dev/stdin with `<<END` for inline text."),
];

const DRY_RUN: Argument = flag(&["--dry-run"], "Preview the change without applying it.");

const GRAMMAR: Grammar = Grammar {
    tool: "kafka-metadata-quorum",
    main: Parser {
        name: "",
        usage: "kafka-metadata-quorum [-h] [--command-config COMMAND_CONFIG]
                             (--bootstrap-server BOOTSTRAP_SERVER |
                             --bootstrap-controller BOOTSTRAP_CONTROLLER)
                             {describe,add-controller,remove-controller}
                             ...",
        help: "Inspects and changes the metadata quorum.",
        arguments: &CONNECTION,
        is_simulated: true,
    },
    commands: &[
        Parser {
            name: "describe",
            usage: "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |
                             --bootstrap-controller BOOTSTRAP_CONTROLLER)
                             describe [-h] [--status] [--replication]
                             [--human-readable]",
            help: "Show the quorum's state.",
            arguments: &[
                flag(&["--status"], "Show the leader, epoch, high watermark, voters, and observers."),
                flag(&["--replication"], "Show each replica's progress in the metadata log."),
                flag(&["--human-readable"], "With --replication: show relative times instead of timestamps."),
            ],
            is_simulated: true,
        },
        Parser {
            name: "add-controller",
            usage: "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |
                             --bootstrap-controller BOOTSTRAP_CONTROLLER)
                             add-controller [-h] [--dry-run]",
            help: "Add a controller as a voter. Pass its config file, such as controller-104.properties, to \
             --command-config.",
            arguments: &[DRY_RUN],
            is_simulated: true,
        },
        Parser {
            name: "remove-controller",
            usage: "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |
                             --bootstrap-controller BOOTSTRAP_CONTROLLER)
                             remove-controller [-h]
                             --controller-id CONTROLLER_ID
                             --controller-directory-id CONTROLLER_DIRECTORY_ID
                             [--dry-run]",
            help: "Demote a voter to an observer.",
            arguments: &[
                int(&["--controller-id", "-i"], "ID of the controller to remove.").required(),
                text(
                    &["--controller-directory-id", "-d"],
                    "The controller's directory ID, as shown by `describe --status`.",
                )
                .required(),
                DRY_RUN,
            ],
            is_simulated: true,
        },
    ],
    help_exit: 0,
};

#[derive(Debug)]
struct MetadataQuorum {
    arguments: Arguments,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    Ok(Arc::new(MetadataQuorum { arguments: GRAMMAR.parse(args)?, files: files.clone() }))
}

impl AdminTool for MetadataQuorum {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        match self.command_config()? {
            // For `add-controller`, the file has the new controller's configs, which don't apply to a client.
            Some(configs) if self.arguments.command != "add-controller" => apply_configs(config, &configs),
            _ => Ok(()),
        }
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let has = |name: &str| self.arguments.has(name);
        let terse = |message: &str| Err(Throwable::new(TERSE_EXCEPTION, message).into());
        match self.arguments.command {
            "add-controller" => return self.add_controller(admin, out),
            "remove-controller" => return self.remove_controller(admin, out),
            _ => {}
        }
        match (has("--status"), has("--replication")) {
            (true, true) => {
                terse("Only one of --status or --replication should be specified with describe sub-command")
            }
            (false, false) => terse("One of --status or --replication must be specified with describe sub-command"),
            (true, false) if has("--human-readable") => {
                terse("The option --human-readable is only supported along with --replication")
            }
            (true, false) => describe_status(admin, out),
            (false, true) => describe_replication(has("--human-readable"), admin, out),
        }
    }

    fn report_failure(&self, thrown: &Throwable, _: i64, out: &mut Out) -> i32 {
        out.error_line(thrown.message());
        if thrown.class() != TERSE_EXCEPTION {
            out.error_line(thrown.stack_trace());
        }
        1
    }
}

/// The controller to add, as described by its own configs.
struct NewVoter {
    id: i32,
    directory: Uuid,
    endpoints: Vec<VoterEndpoint>,
}

impl MetadataQuorum {
    fn command_config(&self) -> Result<Option<Properties>, Throwable> {
        let Some(path) = self.arguments.value_of("--command-config") else { return Ok(None) };
        let missing = |_| Throwable::new(TERSE_EXCEPTION, format!("Properties file {path} does not exists!"));
        Ok(Some(parse_properties(self.files.read(path).map_err(missing)?)))
    }

    fn add_controller(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let NewVoter { id, directory, endpoints } = self.new_voter()?;
        let names = endpoints.iter().map(|e| format!("{}://{}:{}", e.listener, e.host, e.port)).collect::<Vec<_>>();
        let is_dry_run = self.arguments.has("--dry-run");
        if !is_dry_run {
            future_get(admin.add_raft_voter(id, directory, &endpoints))?;
        }
        let verb = if is_dry_run { "DRY RUN of adding" } else { "Added" };
        let (directory, endpoints) = (uuid_text(directory), names.join(", "));
        out.line(format_args!("{verb} controller {id} with directory id {directory} and endpoints: {endpoints}"));
        Ok(0)
    }

    /// Reads the new controller's details from its config file and its `meta.properties`.
    fn new_voter(&self) -> Result<NewVoter, Throwable> {
        let terse = |message: String| Throwable::new(TERSE_EXCEPTION, message);
        let hint = "Is this a valid controller configuration file?";
        let configs = self.command_config()?.ok_or_else(|| {
            terse(
                "You must supply the configuration file of the controller you are adding when using add-controller."
                    .into(),
            )
        })?;
        let get = |name: &str| configs.iter().rfind(|(key, _)| key == name).map(|(_, value)| value.trim());
        let roles = get("process.roles").unwrap_or_default();
        if !roles.split(',').any(|role| role.trim() == "controller") {
            return Err(terse(format!("process.roles did not contain 'controller' in configuration file. {hint}")));
        }
        let id = get("node.id").and_then(|id| id.parse().ok());
        let id = id.ok_or_else(|| terse(format!("node.id not found in configuration file. {hint}")))?;
        let directory = get("metadata.log.dir").or_else(|| get("log.dirs")?.split(',').next());
        let directory =
            directory.ok_or_else(|| terse(format!("Neither metadata.log.dir nor log.dirs were found. {hint}")))?;
        let meta = self.files.read(&format!("{directory}/meta.properties"));
        let meta =
            parse_properties(meta.map_err(|_| terse(format!("Unable to read meta.properties from {directory}")))?);
        let directory_id =
            meta.iter().find(|(key, _)| key == "directory.id").and_then(|(_, id)| uuid_from_text(id).ok());
        let directory_id = directory_id.ok_or_else(|| terse(format!("No directory id found in {directory}")))?;
        let names: Vec<&str> = get("controller.listener.names").unwrap_or_default().split(',').map(str::trim).collect();
        let listeners = get("advertised.listeners").or_else(|| get("listeners")).unwrap_or_default();
        let endpoint = |listener: &str| {
            let (name, address) = listener.trim().split_once("://")?;
            let (host, port) = address.rsplit_once(':')?;
            let is_controller_listener = names.contains(&name);
            let endpoint = VoterEndpoint { listener: name.into(), host: host.into(), port: port.parse().ok()? };
            is_controller_listener.then_some(endpoint)
        };
        Ok(NewVoter { id, directory: directory_id, endpoints: listeners.split(',').filter_map(endpoint).collect() })
    }

    fn remove_controller(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        let id: i32 = self
            .arguments
            .value_of("--controller-id")
            .and_then(|id| id.parse().ok())
            .expect("the parser checked that `--controller-id` is a number");
        if id < 0 {
            return Err(Throwable::new(TERSE_EXCEPTION, format!("Invalid negative --controller-id: {id}")).into());
        }
        let text =
            self.arguments.value_of("--controller-directory-id").expect("`--controller-directory-id` is required");
        let directory = uuid_from_text(text).map_err(|reason| {
            Throwable::new(TERSE_EXCEPTION, format!("Failed to parse --controller-directory-id: {reason}"))
        })?;
        let is_dry_run = self.arguments.has("--dry-run");
        if !is_dry_run {
            future_get(admin.remove_raft_voter(id, directory))?;
        }
        let verb = if is_dry_run { "DRY RUN of removing " } else { "Removed " };
        out.line(format_args!("{verb} KRaft controller {id} with directory id {}", uuid_text(directory)));
        Ok(0)
    }
}

/// Finds the leader among the voters. If it isn't a voter, fails like Java's `Optional.get`.
fn find_leader(quorum: &QuorumInfo) -> Result<&QuorumReplica, Throwable> {
    let found = quorum.voters.iter().find(|voter| voter.id == quorum.leader_id);
    found.ok_or_else(|| Throwable::new("java.util.NoSuchElementException", "No value present"))
}

fn describe_status(admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
    let cluster_id = future_get(admin.describe_cluster(false))?.cluster_id.unwrap_or_else(|| "null".into());
    let quorum = future_get(admin.describe_metadata_quorum())?;
    let leader = find_leader(&quorum)?;
    let slowest = quorum.voters.iter().min_by_key(|voter| voter.log_end_offset).unwrap_or(leader);
    let lag_ms = match (leader.last_caught_up_ms, slowest.last_caught_up_ms) {
        _ if slowest.id == leader.id => 0,
        (Some(leader), Some(slowest)) => leader - slowest,
        _ => -1,
    };
    out.line(format_args!("ClusterId:              {cluster_id}"));
    out.line(format_args!("LeaderId:               {}", quorum.leader_id));
    out.line(format_args!("LeaderEpoch:            {}", quorum.leader_epoch));
    out.line(format_args!("HighWatermark:          {}", quorum.high_watermark));
    out.line(format_args!("MaxFollowerLag:         {}", leader.log_end_offset - slowest.log_end_offset));
    out.line(format_args!("MaxFollowerLagTimeMs:   {lag_ms}"));
    out.line(format_args!("CurrentVoters:          {}", format_replicas(&quorum, &quorum.voters)));
    out.line(format_args!("CurrentObservers:       {}", format_replicas(&quorum, &quorum.observers)));
    Ok(0)
}

fn format_replicas(quorum: &QuorumInfo, replicas: &[QuorumReplica]) -> String {
    let node = |replica: &QuorumReplica| {
        let mut text = format!("{{\"id\": {}", replica.id);
        if !replica.directory_id.is_nil() {
            text += &format!(", \"directoryId\": \"{}\"", uuid_text(replica.directory_id));
        }
        let endpoints = quorum.endpoints.iter().find(|(id, _)| *id == replica.id).map(|(_, endpoints)| &endpoints[..]);
        if let Some(endpoints @ [_, ..]) = endpoints {
            let quoted: Vec<String> = endpoints.iter().map(|endpoint| format!("\"{endpoint}\"")).collect();
            text += &format!(", \"endpoints\": [{}]", quoted.join(", "));
        }
        text + "}"
    };
    let nodes: Vec<String> = replicas.iter().map(node).collect();
    format!("[{}]", nodes.join(", "))
}

const COLUMNS: [&str; 7] =
    ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"];

fn describe_replication(human_readable: bool, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
    let quorum = future_get(admin.describe_metadata_quorum())?;
    let (_, now_ms) = admin.clock();
    let leader = find_leader(&quorum)?;
    let format_time = |ms: Option<i64>, label: &str| match ms {
        None => Ok("-1".to_owned()),
        Some(ms) if human_readable => format_relative_time(ms, now_ms, label),
        Some(ms) => Ok(ms.to_string()),
    };
    let row = |replica: &QuorumReplica, status: &str| -> Result<[String; 7], Throwable> {
        Ok([
            replica.id.to_string(),
            uuid_text(replica.directory_id),
            replica.log_end_offset.to_string(),
            (leader.log_end_offset - replica.log_end_offset).to_string(),
            format_time(replica.last_fetch_ms, "last fetch")?,
            format_time(replica.last_caught_up_ms, "last caught up")?,
            status.to_owned(),
        ])
    };
    let mut rows = vec![row(leader, "Leader")?];
    for follower in quorum.voters.iter().filter(|voter| voter.id != leader.id) {
        rows.push(row(follower, "Follower")?);
    }
    for observer in &quorum.observers {
        rows.push(row(observer, "Observer")?);
    }
    out.table(&COLUMNS, &rows);
    Ok(0)
}

/// Formats a timestamp as `NNN ms ago`. A future timestamp is reported as clock drift.
fn format_relative_time(ms: i64, now_ms: i64, label: &str) -> Result<String, Throwable> {
    if ms > 0 && ms <= now_ms {
        return Ok(format!("{} ms ago", now_ms - ms));
    }
    let drift = "Error while computing relative time, possible drift in system clock.";
    let message = format!("{drift}\nCurrent timestamp is {now_ms}, {label} timestamp is {ms}");
    Err(Throwable::new(Throwable::KAFKA, message))
}
