//! Implements `kafka-cluster.sh` (`ClusterTool`).

use super::arguments::{Argument, Arguments, Grammar, Parser, flag, int, text};
use super::files::{Files, apply_configs};
use super::java::padded;
use super::out::Out;
use super::{AdminTool, Rejection, future_get};
use crate::base::Sort;
use crate::client::admin::{Admin, AdminConfig, ClusterNode, Step, Throwable, caught};
use crate::wire::ErrorCode;
use std::sync::Arc;

const SERVER: Argument = text(&["--bootstrap-server", "-b"], "Brokers to connect to. Optional in the simulator.");
const CONTROLLER: Argument = text(&["--bootstrap-controller", "-C"], "Controllers to connect to.").unsimulated();
const CONFIG: Argument =
    text(&["--command-config", "-c"], "File of admin client configs. Use /dev/stdin with `<<END` for inline text.")
        .added_after_4_1();
const OLD_CONFIG: Argument = text(&["--config"], "Old name of --command-config.");

const GRAMMAR: Grammar = Grammar {
    tool: "kafka-cluster",
    main: Parser {
        name: "",
        usage: "kafka-cluster [-h] {cluster-id,unregister,list-endpoints} ...",
        help: "Inspects and manages the cluster.",
        arguments: &[],
        is_simulated: true,
    },
    commands: &[
        Parser {
            name: "cluster-id",
            usage: "kafka-cluster cluster-id [-h] [--config CONFIG]
                     (--bootstrap-server BOOTSTRAP_SERVER |
                     --bootstrap-controller BOOTSTRAP_CONTROLLER)",
            help: "Print the cluster ID.",
            arguments: &[SERVER, CONTROLLER, CONFIG, OLD_CONFIG],
            is_simulated: true,
        },
        Parser {
            name: "unregister",
            usage: "kafka-cluster unregister [-h] [--config CONFIG] --id ID
                     (--bootstrap-server BOOTSTRAP_SERVER |
                     --bootstrap-controller BOOTSTRAP_CONTROLLER)",
            help: "Remove a broker's registration.",
            arguments: &[
                SERVER,
                CONTROLLER,
                CONFIG,
                OLD_CONFIG,
                int(&["--id", "-i"], "ID of the broker to unregister.").required(),
            ],
            is_simulated: true,
        },
        Parser {
            name: "list-endpoints",
            usage: "kafka-cluster list-endpoints [-h] [--config CONFIG]
                     [--include-fenced-brokers]
                     (--bootstrap-server BOOTSTRAP_SERVER |
                     --bootstrap-controller BOOTSTRAP_CONTROLLER)",
            help: "List the brokers and their addresses.",
            arguments: &[
                SERVER,
                CONTROLLER,
                CONFIG,
                OLD_CONFIG,
                flag(&["--include-fenced-brokers"], "Also list fenced brokers."),
            ],
            is_simulated: true,
        },
    ],
    help_exit: 1,
};

#[derive(Debug)]
struct Cluster {
    arguments: Arguments,
    files: Files,
}

pub(super) fn parse(args: &[String], files: &Files) -> Result<Arc<dyn AdminTool>, Rejection> {
    Ok(Arc::new(Cluster { arguments: GRAMMAR.parse(args)?, files: files.clone() }))
}

impl AdminTool for Cluster {
    fn configure(&self, config: &mut AdminConfig) -> Result<(), Throwable> {
        if self.arguments.has("--config") && self.arguments.has("--command-config") {
            let message = "--config and --command-config cannot be specified together.";
            return Err(Throwable::new("net.sourceforge.argparse4j.inf.ArgumentParserException", message));
        }
        apply_configs(config, &self.files.load_configs(self.arguments.command_config("--config"))?)
    }

    fn run(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<i32> {
        match self.arguments.command {
            "cluster-id" => match future_get(admin.describe_cluster(false))?.cluster_id {
                Some(id) => out.line(format_args!("Cluster ID: {id}")),
                None => out.line("No cluster ID found. The Kafka version is probably too old."),
            },
            "unregister" => self.unregister(admin, out)?,
            _ => self.list_endpoints(admin, out)?,
        }
        Ok(0)
    }
}

impl Cluster {
    fn unregister(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
        let id: i32 = self
            .arguments
            .value_of("--id")
            .and_then(|id| id.parse().ok())
            .expect("the parser checked that `--id` is a number");
        match caught(admin.unregister_broker(id))? {
            Ok(()) => out.line(format_args!("Broker {id} is no longer registered.")),
            Err(error) if error.is(ErrorCode::UNSUPPORTED_VERSION) => {
                out.line("The target cluster does not support the broker unregistration API.");
            }
            Err(error) => {
                let (_, now_ms) = admin.clock();
                if error.error().is_some() && !error.is(ErrorCode::REQUEST_TIMED_OUT) {
                    let prefix = "[AdminClient clientId=adminclient-1] Unregister broker request for broker ID";
                    let text = format!("{prefix} {id} failed: {}", error.message());
                    out.log(now_ms, "ERROR", text, "org.apache.kafka.clients.admin.KafkaAdminClient");
                }
                return Err(Throwable::around(Throwable::EXECUTION, error).into());
            }
        }
        Ok(())
    }

    fn list_endpoints(&self, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
        let cluster = match caught(admin.describe_cluster(self.arguments.has("--include-fenced-brokers")))? {
            Ok(cluster) => cluster,
            Err(error) if error.is(ErrorCode::UNSUPPORTED_VERSION) => {
                out.line(error.message());
                return Ok(());
            }
            Err(error) => return Err(Throwable::around(Throwable::EXECUTION, error).into()),
        };
        print_endpoints(&cluster.nodes, out);
        Ok(())
    }
}

fn print_endpoints(nodes: &[ClusterNode], out: &mut Out) {
    let mut nodes: Vec<&ClusterNode> = nodes.iter().collect();
    // Kafka iterates over a map keyed by ID, and an integer is its own hash code.
    nodes.order_by_key(|node| node.id);
    let host_width = nodes.iter().map(|node| node.host.len()).max().unwrap_or(100);
    let rack_width = nodes.iter().filter_map(|node| node.rack.as_ref()).map(String::len).max().unwrap_or(10);
    let mut row = |id: &str, host: &str, port: &str, rack: &str, state: &str, kind: &str| {
        let (id, host, port) = (padded(id, 10), padded(host, host_width), padded(port, 10));
        let (rack, state, kind) = (padded(rack, rack_width), padded(state, 10), padded(kind, 15));
        out.line(format_args!("{id} {host} {port} {rack} {state} {kind}"));
    };
    row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
    for node in nodes {
        let state = if node.is_fenced { "fenced" } else { "unfenced" };
        let rack = node.rack.as_deref().unwrap_or("null");
        row(&node.id.to_string(), &node.host, &node.port.to_string(), rack, state, "broker");
    }
}
