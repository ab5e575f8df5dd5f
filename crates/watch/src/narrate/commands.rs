//! Describes what a command did, such as "crashed broker 2".

use crate::base::SimDuration;
use crate::client::{Call, SeekTo};
use crate::script::{Fault, LocatedNode};
use crate::sim::{Command, RackFault};
use crate::storage::DiskFault;
use terrarium_model::text::format_duration;

/// Describes a fault, as the rest of a sentence that starts with "You". `name` looks up host names.
pub(crate) fn describe_fault(fault: &Fault, name: &dyn Fn(&LocatedNode) -> String) -> String {
    match fault {
        Fault::Crash(node) => format!("crashed {}", name(node)),
        Fault::PowerLoss(node) => format!("cut power to {}", name(node)),
        Fault::Stop(node) => format!("told {} to shut down", name(node)),
        Fault::Start(node) => format!("started {}", name(node)),
        Fault::StartAll => "started every node that was down".into(),
        Fault::Restart(node) => format!("restarted {}", name(node)),
        Fault::Pause(node) => format!("paused {}", name(node)),
        Fault::Resume(node) => format!("resumed {}", name(node)),
        Fault::Cut { from, to, one_way: false } => format!("cut the link between {} and {}", name(from), name(to)),
        Fault::Cut { from, to, one_way: true } => format!("cut the link from {} to {}", name(from), name(to)),
        Fault::Heal(None) => "healed all links".into(),
        Fault::Heal(Some((a, b))) => format!("healed the link between {} and {}", name(a), name(b)),
        Fault::SlowLink { from, to, latency } => {
            let (from, to, latency) = (name(from), name(to), format_duration(*latency));
            format!("slowed the link between {from} and {to} to {latency} each way")
        }
        Fault::LimitLink { from, to, .. } => format!("limited the link between {} and {}", name(from), name(to)),
        Fault::Reset(a, b) => format!("reset the connections between {} and {}", name(a), name(b)),
        Fault::Drop(_) => "dropped a message".into(),
        Fault::Delay(_, by) => format!("delayed a message by {}", format_duration(*by)),
        Fault::Skew(node, 0) => format!("corrected the clock on {}", name(node)),
        Fault::Skew(node, micros) => {
            let direction = if *micros > 0 { "forward" } else { "back" };
            format!(
                "set the clock on {} {direction} by {}",
                name(node),
                format_duration(SimDuration(micros.unsigned_abs()))
            )
        }
        Fault::SlowDisk(node, factor) => describe_slowdown(&name(node), "disk", *factor),
        Fault::SlowCpu(node, factor) => describe_slowdown(&name(node), "CPU", *factor),
        Fault::Disk(node, path, fault) => {
            let disk = path.as_ref().map_or_else(|| "the disk".into(), |path| format!("disk {path}"));
            let disk = format!("{disk} on {}", name(node));
            match fault {
                DiskFault::Fail => format!("broke {disk}"),
                DiskFault::Fill(0) => format!("filled {disk}"),
                DiskFault::Fill(free) => format!("left only {free} bytes free on {disk}"),
                DiskFault::Repair => format!("repaired {disk}"),
                DiskFault::Replace => format!("replaced {disk} with an empty one"),
            }
        }
    }
}

fn describe_slowdown(name: &str, resource: &str, factor: u32) -> String {
    match factor {
        1 => format!("restored the {resource} on {name} to full speed"),
        _ => format!("slowed the {resource} on {name} by a factor of {factor}"),
    }
}

/// Describes a command, as the rest of a sentence that starts with "You". Returns `None` for a tool, whose command line
/// is clear enough.
pub(crate) fn describe_command(command: &Command) -> Option<String> {
    Some(match command {
        Command::Consumer { name, config, .. } if config.application.work > SimDuration::ZERO => {
            format!("started {name}, which takes {} to process each record", format_duration(config.application.work))
        }
        Command::Producer { name, .. } | Command::Consumer { name, .. } | Command::Copier { name, .. } => {
            format!("started {name}")
        }
        Command::Program(deployment) => format!("deployed {}", deployment.name),
        Command::Streams(command) => super::streams::describe_streams_command(command),
        Command::Close { client } => format!("closed {client}"),
        Command::Restart(restart) => format!("restarted {}", restart.client()),
        Command::Send { producer, .. } => format!("sent a record from {producer}"),
        Command::Flush { producer } => format!("flushed {producer}"),
        Command::BeginTransaction { producer } => format!("told {producer} to begin a transaction"),
        Command::AbortTransaction { producer } => format!("told {producer} to abort its transaction"),
        Command::SendOffsets { producer, group, .. } => {
            format!("told {producer} to add offsets for {group} to its transaction")
        }
        Command::Call { consumer, call } => describe_call(consumer, call),
        Command::Registry { .. } => "started the schema registry".into(),
        Command::Clusters(command) => super::mirroring::describe_mirror_command(command),
        Command::Connect(crate::sim::ConnectCommand::Worker { name, .. }) => format!("started worker {name}"),
        Command::Connect(_) => "wrote to a file or table".into(),
        Command::Rack(rack, fault) => {
            let verb = match fault {
                RackFault::Crash => "crashed",
                RackFault::PowerLoss => "cut power to",
                RackFault::Stop => "shut down",
                RackFault::Start => "started",
                RackFault::Restart => "restarted",
                RackFault::Pause => "paused",
                RackFault::Resume => "resumed",
                RackFault::Cut => "isolated",
                RackFault::Heal => "reconnected",
                RackFault::LimitLink(_) => "limited the links to",
            };
            format!("{verb} rack {rack}")
        }
        Command::Broker(broker) => format!("added broker {}", broker.id),
        Command::Controller(controller) => format!("added controller {} to the cluster", controller.id),
        Command::Fault(_) | Command::Tool(_) | Command::ToolInput(..) => return None,
    })
}

fn describe_call(consumer: &str, call: &Call) -> String {
    match call {
        Call::Poll(_) => format!("told {consumer} to poll"),
        Call::Commit { .. } => format!("told {consumer} to commit"),
        Call::Seek(tp, to) => {
            let target = match to {
                SeekTo::Offset(offset) => format!("offset {offset}"),
                SeekTo::Beginning => "the beginning".into(),
                SeekTo::End => "the end".into(),
            };
            format!("moved {consumer} to {target} of {tp}")
        }
        Call::Pause(tp) => format!("told {consumer} to pause {tp}"),
        Call::Resume(tp) => format!("told {consumer} to resume {tp}"),
        Call::Unsubscribe => format!("told {consumer} to unsubscribe"),
        Call::Busy(span) => format!("kept {consumer} busy for {}", format_duration(*span)),
    }
}
