//! The actions available for the current selection.
//!
//! Each one is a script line, which the page runs as if the user had typed it.

use super::selection::Selection;
use crate::forms::member_line;
use crate::scene::{HostView, OUTSIDE, Process, Role, Scene, is_real_client};
use crate::text::quoted;

/// An action that's available for the selection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StageAction {
    /// The button or menu label.
    pub label: String,
    pub icon: &'static str,
    /// The toolbox tool that triggers it, if any.
    pub tool: Option<Tool>,
    /// The script line to run.
    pub line: String,
    /// Whether it breaks something rather than repairs it.
    pub breaks: bool,
}

/// A tool in the toolbox. Its effect depends on the selection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    Crash,
    Restart,
    /// Pauses or resumes a process.
    Pause,
    /// Cuts or heals a link.
    Cut,
    /// Slows down or heals a link.
    Slow,
}

impl Tool {
    pub const ALL: [Self; 5] = [Self::Crash, Self::Restart, Self::Pause, Self::Cut, Self::Slow];

    /// Returns the keyboard shortcut.
    pub fn key(self) -> char {
        match self {
            Self::Crash => 'X',
            Self::Restart => 'R',
            Self::Pause => 'Z',
            Self::Cut => 'K',
            Self::Slow => 'L',
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::Crash => "Crash",
            Self::Restart => "Restart",
            Self::Pause => "GC pause",
            Self::Cut => "Cut link",
            Self::Slow => "Slow link",
        }
    }

    pub fn icon(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Pause => "pause",
            Self::Cut => "cut",
            Self::Slow => "slow",
        }
    }

    /// Returns whether the tool needs both ends of a link.
    pub fn wants_link(self) -> bool {
        matches!(self, Self::Cut | Self::Slow)
    }
}

/// The latency of a slow link.
const SLOW_LINK_LATENCY: &str = "300ms";

/// Returns the actions currently available for a selection.
pub fn available_actions(selection: &Selection, scene: &Scene) -> Vec<StageAction> {
    let mut actions = Vec::new();
    match selection {
        Selection::Link(a, b) => add_link_actions(&mut actions, scene, *a, *b),
        Selection::Packet(id) => {
            add_action(&mut actions, None, "slow", "Delay by 2 s", format!("delay {} 2s", id.0), true);
            add_action(&mut actions, None, "x", "Drop", format!("drop {}", id.0), true);
        }
        _ => {
            if let Selection::Partition(tp) | Selection::Replica(tp, _) = selection
                && scene.beliefs.iter().any(|((partition, _), replica)| replica.is_stalled && partition == tp)
            {
                add_action(
                    &mut actions,
                    None,
                    "check",
                    "Heal the stalled replicas",
                    format!("heal partition {tp}"),
                    false,
                );
            }
            if let Some(host) = selection.host(scene) {
                let first = actions.len();
                add_host_actions(&mut actions, scene, host);
                // In the menu of a group or a partition, "it" would seem to mean that.
                if matches!(selection, Selection::Group(_) | Selection::Partition(_) | Selection::Replica(..)) {
                    for action in &mut actions[first..] {
                        let name = scene.host_name(host);
                        action.label = action.label.replacen(" its ", &format!(" {name}’s "), 1).replacen(
                            " it",
                            &format!(" {name}"),
                            1,
                        );
                    }
                }
            }
            match selection {
                Selection::Broker(id) if !scene.broker_process(*id).is_up() && scene.ensemble.is_none() => {
                    let line = format!("kafka-cluster.sh unregister --id {id}");
                    add_action(&mut actions, None, "x", "Unregister it permanently", line, true);
                }
                Selection::Partition(tp) | Selection::Replica(tp, _) => {
                    add_topic_actions(&mut actions, scene, &tp.topic)
                }
                Selection::Group(id) => add_group_actions(&mut actions, scene, id),
                _ => {}
            }
        }
    }
    actions
}

/// Returns a tool's action for a selection, if it has one.
pub fn tool_action(tool: Tool, selection: &Selection, scene: &Scene) -> Option<StageAction> {
    available_actions(selection, scene).into_iter().find(|action| action.tool == Some(tool))
}

fn add_action(
    actions: &mut Vec<StageAction>,
    tool: Option<Tool>,
    icon: &'static str,
    label: &str,
    line: String,
    is_destructive: bool,
) {
    actions.push(StageAction { label: label.into(), icon, tool, line, breaks: is_destructive });
}

/// Returns how a script line refers to a host.
pub fn node_words(scene: &Scene, host: u32) -> Option<String> {
    let view = scene.hosts.get(&host)?;
    Some(match view.role {
        _ if let Some(client) = scene.real.get(&host) => match client.client_id.contains(['"', '\\']) {
            false => format!("client \"{}\"", client.client_id),
            true => OUTSIDE.into(),
        },
        _ if view.program.is_some() => format!("program {}", view.name),
        Role::Broker(id) => format!("broker {id}"),
        Role::Controller(id) => format!("controller {id}"),
        Role::ZooKeeper(id) => format!("zookeeper {id}"),
        Role::Producer | Role::Consumer | Role::Copier | Role::Application(_) => {
            format!("{} {}", view.role.word(), view.name)
        }
        Role::Registry => view.role.word().into(),
        Role::Tool => return None,
    })
}

fn add_topic_actions(actions: &mut Vec<StageAction>, scene: &Scene, topic: &str) {
    let Some(view) = scene.topics.get(topic).filter(|_| !crate::scene::is_system_topic(topic)) else { return };
    let add_partition = format!("kafka-topics.sh --alter --topic {topic} --partitions {}", view.partitions + 1);
    add_action(actions, None, "plus", &format!("Add a partition to {topic}"), add_partition, false);
    let elect = "kafka-leader-election.sh --election-type preferred --all-topic-partitions".to_owned();
    add_action(actions, None, "elect", "Elect preferred leaders", elect, false);
    add_action(
        actions,
        None,
        "x",
        &format!("Delete topic {topic}"),
        format!("kafka-topics.sh --delete --topic {topic}"),
        true,
    );
}

fn add_group_actions(actions: &mut Vec<StageAction>, scene: &Scene, id: &str) {
    if let Some(line) = member_line(scene, id, None) {
        add_action(actions, None, "plus", "Add a member", line, false);
    }
    let group = quoted(id);
    let tool = scene.groups.get(id).map_or("kafka-consumer-groups.sh", crate::scene::GroupView::tool);
    let reset = format!("{tool} --group {group} --reset-offsets --to-earliest --all-topics --execute");
    add_action(actions, None, "restart", "Reset its offsets to earliest", reset, true);
    add_action(actions, None, "x", &format!("Delete group {id}"), format!("{tool} --delete --group {group}"), true);
}

fn add_host_actions(actions: &mut Vec<StageAction>, scene: &Scene, host: u32) {
    let (Some(node), Some(view)) = (node_words(scene, host), scene.hosts.get(&host)) else { return };
    if is_real_client(host) {
        return match view.process {
            Process::Paused => add_action(
                actions,
                Some(Tool::Pause),
                "play",
                "Resume its connections",
                format!("resume {node}"),
                false,
            ),
            _ => {
                add_action(actions, Some(Tool::Pause), "pause", "Pause its connections", format!("pause {node}"), true)
            }
        };
    }
    let is_server = view.role.is_server();
    let is_up = view.process.is_up();
    let restart = match (view.process, is_server) {
        (Process::Running, true) => Some(("Restart it gracefully", format!("restart {node}"))),
        (Process::Running, false) => Some(("Close and restart it", format!("restart {node}"))),
        (Process::Paused, _) => None,
        (_, true) => Some(("Start it again", format!("start {node}"))),
        (_, false) => Some(("Start it again", format!("restart {node}"))),
    };
    if let Some((label, line)) = restart {
        add_action(actions, Some(Tool::Restart), "restart", label, line, false);
    }
    if is_up {
        add_action(actions, Some(Tool::Crash), "crash", &format!("Crash {node}"), format!("crash {node}"), true);
    }
    if is_up && is_server {
        add_action(actions, None, "power", "Cut its power", format!("power-loss {node}"), true);
    }
    match view.process {
        Process::Running => {
            if is_server || matches!(view.role, Role::Registry | Role::Application(_)) {
                add_action(actions, None, "stop", "Shut it down gracefully", format!("stop {node}"), true);
            } else {
                add_action(actions, None, "stop", "Close it", format!("close {}", view.name), true);
            }
            add_action(actions, Some(Tool::Pause), "pause", "Pause it (long GC)", format!("pause {node}"), true);
            add_impairment_actions(actions, view, &node);
        }
        Process::Paused => add_action(actions, Some(Tool::Pause), "play", "Resume it", format!("resume {node}"), false),
        Process::Crashed | Process::Stopped => {}
    }
    add_disk_actions(actions, view, &node);
}

/// Adds actions to break, fill, or repair each of a host's log directories.
fn add_disk_actions(actions: &mut Vec<StageAction>, view: &HostView, node: &str) {
    for dir in &view.dirs {
        let (disk, flag) = match view.dirs.len() {
            1 => ("its disk".to_owned(), String::new()),
            _ => (format!("disk {}", dir.path), format!(" --dir {}", quoted(&dir.path))),
        };
        let mut add = |label: &str, verb: &str, is_destructive| {
            add_action(
                actions,
                None,
                "disk",
                &format!("{label} {disk}"),
                format!("{verb} disk {node}{flag}"),
                is_destructive,
            );
        };
        if dir.failed {
            add("Repair", "repair", false);
            if !view.process.is_up() && matches!(view.role, Role::Broker(_)) {
                add("Replace", "replace", false);
            }
        } else if dir.free.is_some() {
            add("Free up space on", "repair", false);
        } else if view.process == Process::Running {
            add("Fill", "fill", true);
            add("Break", "fail", true);
        }
    }
}

/// Adds actions to impair or restore a host's clock, disk, and CPU.
fn add_impairment_actions(actions: &mut Vec<StageAction>, view: &HostView, node: &str) {
    if view.skew_ms == 0 {
        add_action(actions, None, "clock", "Set its clock 500 ms ahead", format!("skew {node} +500ms"), true);
    } else {
        add_action(actions, None, "clock", "Correct its clock", format!("skew {node} +0ms"), false);
    }
    let disk = matches!(view.role, Role::Broker(_) | Role::Controller(_)).then_some((view.slow_disk, "disk", "disk"));
    for (factor, resource, label) in disk.into_iter().chain([(view.slow_cpu, "cpu", "CPU")]) {
        if factor > 1 {
            let label = format!("Restore its {label} speed");
            add_action(actions, None, resource, &label, format!("slow {resource} {node} x1"), false);
        } else {
            let label = format!("Make its {label} 10 times slower");
            add_action(actions, None, resource, &label, format!("slow {resource} {node} x10"), true);
        }
    }
}

fn add_link_actions(actions: &mut Vec<StageAction>, scene: &Scene, a: u32, b: u32) {
    let (Some(from), Some(to)) = (node_words(scene, a), node_words(scene, b)) else { return };
    let link = scene.link(a, b);
    let heal = |actions: &mut Vec<StageAction>, tool| {
        add_action(actions, tool, "check", "Heal the link", format!("heal {from} {to}"), false);
    };
    if link.cut {
        heal(actions, Some(Tool::Cut));
    } else {
        add_action(actions, Some(Tool::Cut), "cut", "Cut both ways", format!("cut {from} {to}"), true);
        add_action(
            actions,
            None,
            "cut",
            &format!("Cut only {from} to {to}"),
            format!("cut {from} {to} --one-way"),
            true,
        );
        add_action(
            actions,
            None,
            "cut",
            &format!("Cut only {to} to {from}"),
            format!("cut {to} {from} --one-way"),
            true,
        );
    }
    match link.latency {
        None => {
            let line = format!("slow link {from} {to} --latency {SLOW_LINK_LATENCY}");
            add_action(actions, Some(Tool::Slow), "slow", "Slow it to 300 ms each way", line, true);
        }
        Some(_) if link.cut => {}
        Some(_) => heal(actions, Some(Tool::Slow)),
    }
    add_action(actions, None, "reset", "Reset its connections", format!("reset {from} {to}"), true);
}
