//! Builds the captions for tour steps that are derived from a script's commands.

use super::highlights::{Highlight, HighlightKind};
use super::roster::Roster;
use crate::base::HostId;
use crate::client::{Call, SeekTo};
use crate::script::{CommandResult, Fault, LocatedNode, Node, Output, Statement};
use crate::sim::request_faults::{RequestAction, RequestFault};
use crate::sim::{ClusterCommand, Command, LinkFault, NodesFault, RackFault};
use crate::storage::DiskFault;
use terrarium_model::scene::Tone;
use terrarium_model::text::{capitalize, format_duration};

/// The maximum number of characters of a command or its output to quote on a caption's second line.
const MAX_QUOTE_LEN: usize = 80;

/// Returns a host's name for a caption: ``"`checkout`"``, `"broker 1"`, or `"ZooKeeper 2"`.
pub(super) fn caption_name(host: HostId, roster: &Roster) -> String {
    match (roster.client_name(host), roster.host_name(host)) {
        (Some(client), _) => format!("`{client}`"),
        (None, name) if name.starts_with("tool") => "the tool".to_owned(),
        (None, crate::sim::REGISTRY) => "the registry".to_owned(),
        (None, name) => name.replace("zookeeper", "ZooKeeper"),
    }
}

/// Returns the highlight for a command. `selected_hosts` yields the hosts that expressions such as `leader(orders-0)` selected,
/// in order.
pub(super) fn command_highlight(
    statement: &Statement,
    roster: &Roster,
    selected_hosts: &mut dyn Iterator<Item = HostId>,
) -> Option<Highlight> {
    match statement {
        Statement::Fault(fault) => fault_highlight(fault, roster, selected_hosts),
        Statement::Change(command) => change_highlight(command),
        _ => None,
    }
}

pub(super) fn fired_fault_highlight(fault: &RequestFault) -> Highlight {
    let (title, verb) = match fault.action {
        RequestAction::Drop => ("A lost message", "is lost"),
        RequestAction::Delay(_) => ("A delay", "is delayed"),
        RequestAction::Fail(_) => ("An error", "fails"),
    };
    let message = if fault.on_response { "response" } else { "request" };
    let caption = format!("The {} {message} *{verb}*.", crate::wire::api_name(fault.api));
    Highlight::new(HighlightKind::Fault, title, caption).detail(crate::narrate::fired_text(fault)).tone(Tone::Warn)
}

/// Returns the highlight for a tool that has finished.
pub(super) fn tool_output_highlight(output: &Output) -> Option<Highlight> {
    let CommandResult::Tool(tool) = &output.said else { return None };
    let name = output.text.split_whitespace().next()?.rsplit('/').next()?;
    let text = tool.combined_output();
    Some(if matches!(tool.exit, 0 | 130) {
        let outcome = if text.trim().is_empty() { "finishes" } else { "prints its result" };
        Highlight::new(HighlightKind::Tool, "A tool runs", format!("`{}` *{outcome}*.", quote(name)))
            .detail(format!("`{}`", quote(&output.text)))
    } else {
        Highlight::new(HighlightKind::Tool, "A tool fails", format!("`{}` *reports an error*.", quote(name)))
            .detail(quote(text.trim()))
            .tone(Tone::Warn)
    })
}

/// Returns the first line of `text`, shortened and without markup.
pub(super) fn quote(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default().replace(['`', '*'], "");
    match line.char_indices().nth(MAX_QUOTE_LEN) {
        Some((cut, _)) => format!("{}…", line[..cut].trim_end()),
        None => line,
    }
}

fn fault_highlight(
    fault: &Fault,
    roster: &Roster,
    selected_hosts: &mut dyn Iterator<Item = HostId>,
) -> Option<Highlight> {
    let (mut client, mut is_voter) = (None, false);
    let mut name = |named: &LocatedNode| {
        let name = match &named.node {
            Node::Broker(id) => format!("broker {id}"),
            Node::Controller(id) => format!("controller {id}"),
            Node::ZooKeeper(id) => format!("ZooKeeper {id}"),
            Node::Producer(name)
            | Node::Consumer(name)
            | Node::Copier(name)
            | Node::Program(name)
            | Node::Process(_, name) => {
                client = Some(name.as_str().into());
                format!("`{name}`")
            }
            Node::Registry => "the registry".to_owned(),
            Node::Outside => "an external client".to_owned(),
            Node::Found(_) => selected_hosts.next().map_or("a server".to_owned(), |host| caption_name(host, roster)),
        };
        is_voter |= name.starts_with("controller") || name.starts_with("ZooKeeper");
        name
    };
    let (tone, title, caption) = match fault {
        Fault::Crash(node) => (Tone::Bad, "A crash", format!("{} *crashes*.", name(node))),
        Fault::PowerLoss(node) => (Tone::Bad, "A power failure", format!("{} *loses power*.", name(node))),
        Fault::Stop(node) => (Tone::Warn, "A shutdown", format!("{} starts *shutting down*.", name(node))),
        Fault::Restart(node) => (Tone::Warn, "A restart", format!("{} *restarts*.", name(node))),
        Fault::Pause(node) => (Tone::Warn, "A freeze", format!("{} *freezes*.", name(node))),
        Fault::Start(node) => (Tone::Plain, "A restart", format!("{} *starts* again.", name(node))),
        Fault::StartAll => (Tone::Plain, "A restart", "Every stopped server *starts* again.".to_owned()),
        Fault::Resume(node) => (Tone::Plain, "The freeze ends", format!("{} *resumes*.", name(node))),
        Fault::Cut { from, to, one_way: true } => {
            (Tone::Warn, "A broken link", format!("The link from {} to {} *goes down*.", name(from), name(to)))
        }
        Fault::Cut { from, to, .. } => {
            (Tone::Warn, "A broken link", format!("{} *loses contact* with {}.", name(from), name(to)))
        }
        Fault::Heal(Some((a, b))) => {
            (Tone::Plain, "The link returns", format!("{} *can reach* {} again.", name(a), name(b)))
        }
        Fault::Heal(None) => (Tone::Plain, "The network recovers", "Every network link *works again*.".to_owned()),
        Fault::SlowLink { from, to, latency } => (
            Tone::Warn,
            "A slow link",
            format!("A hop from {} to {} now *takes {}*.", name(from), name(to), format_duration(*latency)),
        ),
        Fault::LimitLink { from, to, .. } => {
            (Tone::Warn, "A slow link", format!("The link from {} to {} *slows down*.", name(from), name(to)))
        }
        Fault::Reset(a, b) => {
            (Tone::Warn, "A dropped connection", format!("{} *drops its connection* to {}.", name(a), name(b)))
        }
        Fault::SlowDisk(node, 1) | Fault::SlowCpu(node, 1) => {
            (Tone::Plain, "Full speed", format!("{} is *back to full speed*.", name(node)))
        }
        Fault::SlowDisk(node, _) => (Tone::Warn, "A slow disk", format!("The disk on {} *slows down*.", name(node))),
        Fault::SlowCpu(node, _) => (Tone::Warn, "A slow CPU", format!("The CPU on {} *slows down*.", name(node))),
        Fault::Skew(node, _) => (Tone::Warn, "A clock change", format!("The clock on {} *jumps*.", name(node))),
        Fault::Disk(node, _, fault) => {
            let (tone, title, effect) = match fault {
                DiskFault::Fail => (Tone::Bad, "A disk failure", "*fails*"),
                DiskFault::Fill(_) => (Tone::Warn, "A full disk", "*fills up*"),
                DiskFault::Repair => (Tone::Plain, "A repaired disk", "*works again*"),
                DiskFault::Replace => (Tone::Warn, "A new disk", "is *replaced with an empty one*"),
            };
            (tone, title, format!("The disk on {} {effect}.", name(node)))
        }
        Fault::Drop(_) | Fault::Delay(..) => return None,
    };
    let kind = match tone {
        _ if is_voter => HighlightKind::QuorumFault,
        Tone::Plain => HighlightKind::Repair,
        _ => HighlightKind::Fault,
    };
    Some(Highlight { client, ..Highlight::new(kind, title, capitalize(&caption)).tone(tone) })
}

fn rack_highlight(rack: &str, fault: RackFault) -> Highlight {
    let (tone, title, action) = match fault {
        RackFault::Crash => (Tone::Bad, "A crash", "*crashes*"),
        RackFault::PowerLoss => (Tone::Bad, "A power failure", "*loses power*"),
        RackFault::Stop => (Tone::Warn, "A shutdown", "starts *shutting down*"),
        RackFault::Start => (Tone::Plain, "A restart", "*starts* again"),
        RackFault::Restart => (Tone::Warn, "A restart", "*restarts*"),
        RackFault::Pause => (Tone::Warn, "A freeze", "*freezes*"),
        RackFault::Resume => (Tone::Plain, "The freeze ends", "*resumes*"),
        RackFault::Cut => (Tone::Warn, "A broken link", "*loses contact* with the outside"),
        RackFault::Heal => (Tone::Plain, "The network recovers", "*is reachable* again"),
        RackFault::LimitLink(_) => (Tone::Warn, "A slow link", "gets *slower links* to the outside"),
    };
    let kind = if tone == Tone::Plain { HighlightKind::Repair } else { HighlightKind::Fault };
    let caption = format!("Every server in rack `{}` {action}.", quote(rack));
    Highlight { is_about_rack: true, ..Highlight::new(kind, title, caption).tone(tone) }
}

fn change_highlight(command: &Command) -> Option<Highlight> {
    let client_highlight = |client: &str, title: &str, action: &str| Highlight {
        client: Some(client.into()),
        ..Highlight::new(HighlightKind::Command, title, format!("`{client}` {action}."))
    };
    let plain_highlight = |title: &str, caption: String| Highlight::new(HighlightKind::Command, title, caption);
    Some(match command {
        Command::Producer { name, .. } => client_highlight(name, "A producer starts", "*starts*"),
        Command::Consumer { name, .. } => client_highlight(name, "A consumer starts", "*starts*"),
        Command::Copier { name, .. } => client_highlight(name, "An application starts", "*starts*"),
        Command::Close { client } => client_highlight(client, "A shutdown", "*shuts down*").tone(Tone::Warn),
        Command::Restart(restart) => client_highlight(restart.client(), "A restart", "*restarts*").tone(Tone::Warn),
        Command::Send { producer, .. } => Highlight {
            kind: HighlightKind::Send,
            ..client_highlight(producer, "A new record", "has *a new record* to send")
        },
        Command::Call { consumer, call: Call::Seek(partition, to) } => {
            let to = match to {
                SeekTo::Offset(offset) => format!("offset {offset}"),
                SeekTo::Beginning => "the beginning".to_owned(),
                SeekTo::End => "the end".to_owned(),
            };
            client_highlight(consumer, "A seek", &format!("*seeks to {to}* of `{partition}`")).with_partition(partition)
        }
        Command::Call { consumer, call: Call::Busy(span) } => {
            let busy =
                client_highlight(consumer, "A busy consumer", &format!("is *busy for {}*", format_duration(*span)));
            Highlight { kind: HighlightKind::Fault, ..busy }
                .detail("It stops polling, but a group member’s background thread keeps sending heartbeats.")
                .tone(Tone::Warn)
        }
        Command::Broker(broker) => {
            plain_highlight("A new broker", format!("Broker {} *joins the cluster*.", broker.id))
        }
        Command::Rack(rack, fault) => rack_highlight(rack, *fault),
        Command::Clusters(ClusterCommand::Nodes(cluster, NodesFault::Start)) => {
            plain_highlight("A cluster returns", format!("Cluster {cluster} *starts* again."))
        }
        Command::Clusters(ClusterCommand::Nodes(cluster, _)) => {
            Highlight::new(HighlightKind::Fault, "A cluster fails", format!("All of cluster {cluster} *goes down*."))
                .tone(Tone::Bad)
        }
        Command::Clusters(ClusterCommand::Link([a, b], LinkFault::Cut)) => {
            let caption = format!("Cluster {a} *loses contact* with cluster {b}.");
            Highlight::new(HighlightKind::Fault, "A broken link", caption).tone(Tone::Warn)
        }
        _ => return None,
    })
}
