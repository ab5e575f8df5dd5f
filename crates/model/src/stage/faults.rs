//! What can be done to the thing that is selected: each offer is a line of the script language, which the page types as
//! anybody could.

use super::selection::Selection;
use crate::forms::member_line;
use crate::scene::{HostView, Process, Role, Scene};
use crate::text::quoted;

/// Something that can be done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// What it is called on a button or in a menu.
    pub label: String,
    /// The icon.
    pub icon: &'static str,
    /// Its tool, if it has one.
    pub tool: Option<Tool>,
    /// The line.
    pub line: String,
    /// Whether it breaks something rather than repairs it.
    pub breaks: bool,
}

/// A tool of the toolbox: what it does depends on the selection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    /// Crash a process.
    Crash,
    /// Start it again.
    Restart,
    /// Make it stand still, or go on.
    Pause,
    /// Cut a link, or heal it.
    Cut,
    /// Make a link slow, or heal it.
    Slow,
}

impl Tool {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Crash, Self::Restart, Self::Pause, Self::Cut, Self::Slow];

    /// Its key.
    pub fn key(self) -> char {
        match self {
            Self::Crash => 'X',
            Self::Restart => 'R',
            Self::Pause => 'Z',
            Self::Cut => 'K',
            Self::Slow => 'L',
        }
    }

    /// Its name.
    pub fn label(self) -> &'static str {
        match self {
            Self::Crash => "Crash",
            Self::Restart => "Restart",
            Self::Pause => "GC pause",
            Self::Cut => "Cut link",
            Self::Slow => "Slow link",
        }
    }

    /// Its icon.
    pub fn icon(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Pause => "pause",
            Self::Cut => "cut",
            Self::Slow => "slow",
        }
    }

    /// Whether it needs both ends of a link.
    pub fn wants_link(self) -> bool {
        matches!(self, Self::Cut | Self::Slow)
    }
}

/// How slow a slow link is.
const SLOW: &str = "300ms";

/// What can be done to the selection now.
pub fn offers(selection: &Selection, scene: &Scene) -> Vec<Offer> {
    let mut out = Vec::new();
    match selection {
        Selection::Link(a, b) => link_offers(&mut out, scene, *a, *b),
        Selection::Packet(id) => {
            add(&mut out, None, "slow", "Delay by 2 s", format!("delay {} 2s", id.0), true);
            add(&mut out, None, "x", "Drop", format!("drop {}", id.0), true);
        }
        _ => {
            if let Some(host) = selection.host(scene) {
                host_offers(&mut out, scene, host);
            }
            match selection {
                Selection::Broker(id) if !scene.broker_process(*id).is_up() && scene.ensemble.is_none() => {
                    let line = format!("kafka-cluster.sh unregister --id {id}");
                    add(&mut out, None, "x", "Unregister it for good", line, true);
                }
                Selection::Partition(tp) | Selection::Replica(tp, _) => topic_offers(&mut out, scene, &tp.topic),
                Selection::Group(id) => group_offers(&mut out, scene, id),
                _ => {}
            }
        }
    }
    out
}

/// The offer of a tool, if it has one for the selection.
pub fn tool_offer(tool: Tool, selection: &Selection, scene: &Scene) -> Option<Offer> {
    offers(selection, scene).into_iter().find(|offer| offer.tool == Some(tool))
}

fn add(out: &mut Vec<Offer>, tool: Option<Tool>, icon: &'static str, label: &str, line: String, breaks: bool) {
    out.push(Offer { label: label.into(), icon, tool, line, breaks });
}

/// The words that name a host in a line.
pub fn node_words(scene: &Scene, host: u32) -> Option<String> {
    let view = scene.hosts.get(&host)?;
    Some(match view.role {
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

fn topic_offers(out: &mut Vec<Offer>, scene: &Scene, topic: &str) {
    let Some(view) = scene.topics.get(topic).filter(|_| !crate::scene::is_system_topic(topic)) else { return };
    let more = format!("kafka-topics.sh --alter --topic {topic} --partitions {}", view.partitions + 1);
    add(out, None, "plus", &format!("Add a partition to {topic}"), more, false);
    let elect = "kafka-leader-election.sh --election-type preferred --all-topic-partitions".to_owned();
    add(out, None, "elect", "Let preferred replicas lead", elect, false);
    add(out, None, "x", &format!("Delete topic {topic}"), format!("kafka-topics.sh --delete --topic {topic}"), true);
}

fn group_offers(out: &mut Vec<Offer>, scene: &Scene, id: &str) {
    if let Some(line) = member_line(scene, id, None) {
        add(out, None, "plus", "Add a member", line, false);
    }
    let group = quoted(id);
    let tool = "kafka-consumer-groups.sh";
    let reset = format!("{tool} --group {group} --reset-offsets --to-earliest --all-topics --execute");
    add(out, None, "restart", "Reset its offsets to the earliest", reset, true);
    add(out, None, "x", &format!("Delete group {id}"), format!("{tool} --delete --group {group}"), true);
}

fn host_offers(out: &mut Vec<Offer>, scene: &Scene, host: u32) {
    let (Some(node), Some(view)) = (node_words(scene, host), scene.hosts.get(&host)) else { return };
    let server = view.role.is_server();
    let up = view.process.is_up();
    let restart = match (view.process, server) {
        (Process::Running, true) => Some(("Shut it down and start it again", format!("restart {node}"))),
        (Process::Running, false) => Some(("Close it and start it again", format!("restart {node}"))),
        (Process::Paused, _) => None,
        (_, true) => Some(("Start it again", format!("start {node}"))),
        (_, false) => Some(("Start it again", format!("restart {node}"))),
    };
    if let Some((label, line)) = restart {
        add(out, Some(Tool::Restart), "restart", label, line, false);
    }
    if up {
        add(out, Some(Tool::Crash), "crash", &format!("Crash {node}"), format!("crash {node}"), true);
    }
    if up && server {
        add(out, None, "power", "Cut its power", format!("power-loss {node}"), true);
    }
    match view.process {
        Process::Running => {
            if server || matches!(view.role, Role::Registry | Role::Application(_)) {
                add(out, None, "stop", "Shut it down cleanly", format!("stop {node}"), true);
            } else {
                add(out, None, "stop", "Close it", format!("close {}", view.name), true);
            }
            add(out, Some(Tool::Pause), "pause", "Pause it, like a long GC", format!("pause {node}"), true);
            impairments(out, view, &node);
        }
        Process::Paused => add(out, Some(Tool::Pause), "play", "Resume it", format!("resume {node}"), false),
        Process::Crashed | Process::Stopped => {}
    }
    disk_offers(out, view, &node);
}

/// Each of its log directories: broken or filled, or made good again.
fn disk_offers(out: &mut Vec<Offer>, view: &HostView, node: &str) {
    for dir in &view.dirs {
        let (disk, flag) = match view.dirs.len() {
            1 => ("its disk".to_owned(), String::new()),
            _ => (format!("disk {}", dir.path), format!(" --dir {}", quoted(&dir.path))),
        };
        let mut offer = |label: &str, verb: &str, breaks| {
            add(out, None, "disk", &format!("{label} {disk}"), format!("{verb} disk {node}{flag}"), breaks);
        };
        if dir.failed {
            offer("Repair", "repair", false);
            if !view.process.is_up() && matches!(view.role, Role::Broker(_)) {
                offer("Replace", "replace", false);
            }
        } else if dir.free.is_some() {
            offer("Make room on", "repair", false);
        } else if view.process == Process::Running {
            offer("Fill", "fill", true);
            offer("Break", "fail", true);
        }
    }
}

/// Its clock, disk and processor: made worse, or as they were.
fn impairments(out: &mut Vec<Offer>, view: &HostView, node: &str) {
    if view.skew_ms == 0 {
        add(out, None, "clock", "Set its clock 500 ms ahead", format!("skew {node} +500ms"), true);
    } else {
        add(out, None, "clock", "Set its clock right", format!("skew {node} +0ms"), false);
    }
    let disk = matches!(view.role, Role::Broker(_) | Role::Controller(_)).then_some((view.slow_disk, "disk", "disk"));
    for (slow, what, label) in disk.into_iter().chain([(view.slow_cpu, "cpu", "CPU")]) {
        if slow > 1 {
            let label = format!("Make its {label} fast again");
            add(out, None, what, &label, format!("slow {what} {node} x1"), false);
        } else {
            let label = format!("Make its {label} 10 times slower");
            add(out, None, what, &label, format!("slow {what} {node} x10"), true);
        }
    }
}

fn link_offers(out: &mut Vec<Offer>, scene: &Scene, a: u32, b: u32) {
    let (Some(from), Some(to)) = (node_words(scene, a), node_words(scene, b)) else { return };
    let link = scene.link(a, b);
    let heal = |out: &mut Vec<Offer>, tool| {
        add(out, tool, "check", "Heal the link", format!("heal {from} {to}"), false);
    };
    if link.cut {
        heal(out, Some(Tool::Cut));
    } else {
        add(out, Some(Tool::Cut), "cut", "Cut both ways", format!("cut {from} {to}"), true);
        add(out, None, "cut", &format!("Cut only {from} to {to}"), format!("cut {from} {to} --one-way"), true);
        add(out, None, "cut", &format!("Cut only {to} to {from}"), format!("cut {to} {from} --one-way"), true);
    }
    match link.latency {
        None => {
            let line = format!("slow link {from} {to} --latency {SLOW}");
            add(out, Some(Tool::Slow), "slow", "Make it slow: 300 ms each way", line, true);
        }
        Some(_) if link.cut => {}
        Some(_) => heal(out, Some(Tool::Slow)),
    }
    add(out, None, "reset", "Reset its connections", format!("reset {from} {to}"), true);
}
