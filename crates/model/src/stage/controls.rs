//! The buttons on the stage itself: power, a group's size, and scissors. Each one runs a script command.

use super::{Rect, Selection, node_words};
use crate::forms::{group_hosts, member_line};
use crate::picture::Picture;
use crate::scene::{Process, Role, Scene, is_real_client, is_system_topic};
use crate::text::quoted;
use std::sync::Arc;

/// The diameters of a button, in the picture's units.
const LARGE: f64 = 26.0;
const SMALL: f64 = 20.0;

/// Beyond this many actors, there's no room for a button on each.
const MAX_ACTORS: usize = 48;

/// A script command, and what to call it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub label: String,
    pub line: String,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Button {
    Power {
        command: Command,
        is_on: bool,
        is_on_color: bool,
    },
    Scissors {
        command: Command,
        is_cut: bool,
    },
    Size {
        size: usize,
        fewer: Option<Command>,
        more: Option<Command>,
    },
    /// Opens a rack's card.
    Rack(Arc<str>),
}

/// Returns the command that crashes a process, or else starts or resumes it.
pub fn power_command(scene: &Scene, host: u32) -> Option<Command> {
    let (node, view) = (node_words(scene, host).filter(|_| !is_real_client(host))?, scene.hosts.get(&host)?);
    let (label, verb) = match view.process {
        Process::Running => ("Crash", "crash"),
        Process::Paused => ("Resume", "resume"),
        _ if view.role.is_server() => ("Start", "start"),
        _ => ("Start", "restart"),
    };
    Some(Command { label: format!("{label} {}", scene.host_name(host)), line: format!("{verb} {node}") })
}

/// Returns the commands that would bring back every failed process and link.
pub fn repairs(scene: &Scene) -> Vec<Command> {
    let is_down = |(_, host): &(&u32, &crate::scene::HostView)| match host.process {
        Process::Running => false,
        Process::Stopped => host.role.is_server(),
        Process::Crashed | Process::Paused => true,
    };
    let starts = scene.hosts.iter().filter(is_down).filter_map(|(host, _)| power_command(scene, *host));
    let heal = Command { label: "Heal all links".into(), line: "heal".into() };
    starts.chain(scene.links.values().any(|link| link.cut).then_some(heal)).collect()
}

/// Returns the command that would make a running broker a leader, if it leads none of the user's partitions.
pub fn leadership_command(scene: &Scene, broker: i32) -> Option<Command> {
    let partitions = || scene.partitions.iter().filter(|(tp, it)| !is_system_topic(&tp.topic) && it.adding.is_empty());
    let led_by = |id: i32| partitions().filter(|(_, it)| it.leader == Some(id)).count();
    let is_ready = scene.brokers.get(&broker).is_some_and(|it| !it.fenced) && scene.broker_process(broker).is_up();
    if !is_ready || scene.clusters.is_some() || led_by(broker) > 0 {
        return None;
    }

    if let Some((_, preferred)) = partitions().find(|(_, it)| it.replicas.first() == Some(&broker)) {
        let line = "kafka-leader-election.sh --election-type preferred --all-topic-partitions".into();
        return preferred.isr.contains(&broker).then(|| Command { label: "Elect preferred leaders now".into(), line });
    }

    // It takes the place of the busiest leader. If it's a follower already, the two only change places.
    let busiest = scene.brokers.keys().rev().copied().max_by_key(|id| led_by(*id))?;
    let (tp, partition) = partitions().find(|(_, it)| it.leader == Some(busiest))?;
    let replaced = if partition.replicas.contains(&broker) { broker } else { busiest };
    let replicas =
        Vec::from_iter([broker].into_iter().chain(partition.replicas.iter().copied().filter(|id| *id != replaced)));

    let plan = format!(
        r#"{{"version":1,"partitions":[{{"topic":"{}","partition":{},"replicas":{replicas:?}}}]}}"#,
        tp.topic, tp.partition
    );
    let line = format!("echo '{plan}' | kafka-reassign-partitions.sh --execute --reassignment-json-file /dev/stdin");
    Some(Command { label: format!("Reassign {tp} to broker {broker}"), line })
}

/// Returns the number of a group's running members, and the commands that make it one smaller and one larger.
pub(super) fn size_commands(scene: &Scene, group: &str) -> (usize, Option<Command>, Option<Command>) {
    let is_closing = |name: &str| scene.consumers.get(name).is_some_and(|consumer| consumer.is_closing);
    let running =
        Vec::from_iter(group_hosts(scene, group).filter(|(_, it)| it.process.is_up() && !is_closing(&it.name)));
    let newest = running.iter().rfind(|(_, host)| host.process == Process::Running);

    let fewer =
        newest.map(|(_, it)| Command { label: format!("Shut down {}", it.name), line: format!("close {}", it.name) });
    let more = member_line(scene, group, None).map(|line| Command { label: format!("Add a member to {group}"), line });
    (running.len(), fewer, more)
}

/// Returns the command that shuts down the newest member of the selection's group, or else of the first group.
pub fn remove_member_command(scene: &Scene, selection: Option<&Selection>) -> Option<Command> {
    let is_selected = |group: &&Arc<str>| match selection {
        Some(Selection::Group(id)) => id == *group,
        Some(Selection::Client(id)) => group_hosts(scene, group).any(|(host, _)| host == *id),
        _ => false,
    };
    let selected = scene.groups.keys().find(is_selected);
    selected
        .into_iter()
        .chain(scene.groups.keys().filter(|_| selected.is_none()))
        .find_map(|it| size_commands(scene, it).1)
}

/// Returns each button with its area, in the picture's units.
pub fn buttons(picture: &Picture, scene: &Scene, selected: Option<&Selection>) -> Vec<(Button, Rect)> {
    let is_actor = |it: &Selection| matches!(it, Selection::Broker(_) | Selection::Client(_) | Selection::Group(_));
    let is_first = |(actor, area): &&(Selection, Rect)| is_actor(actor) && picture.area_of(actor) == Some(*area);
    let actors = Vec::from_iter(picture.actors.iter().filter(is_first));
    let is_crowded = actors.len() > MAX_ACTORS;

    let mut buttons = Vec::from_iter(picture.racks.iter().map(|(rack, area)| (Button::Rack(rack.clone()), *area)));
    buttons.extend(picture.rack_buttons.iter().map(|(rack, area)| (rack_button(scene, rack), *area)));
    for (actor, area) in actors.iter().filter(|(actor, _)| !is_crowded || Some(actor) == selected) {
        buttons.extend(match actor {
            Selection::Group(id) => size_button(scene, id, *area, picture),
            _ => power_button(scene, actor, *area, picture),
        });
    }

    if let Some((selected, area)) = actors.iter().find(|(actor, _)| Some(actor) == selected).filter(|_| !is_crowded) {
        buttons.extend(
            actors.iter().filter_map(|(peer, peer_area)| scissors(scene, (selected, *area), (peer, *peer_area))),
        );
    }
    buttons
}

fn square(x: f64, y: f64, size: f64) -> Rect {
    Rect::new(x - size / 2.0, y - size / 2.0, size, size)
}

/// Returns the first area that covers no text and no record, or else the last one.
fn first_free<const N: usize>(picture: &Picture, candidates: [Rect; N]) -> Rect {
    let is_free = |area: &Rect| {
        let mut taken = picture.texts().map(|(_, area)| area).chain(picture.records.iter().map(|(_, area)| *area));
        !taken.any(|other| other.overlaps(&area.grown(-1.0)))
    };
    candidates.into_iter().find(is_free).unwrap_or(candidates[N - 1])
}

fn power_button(scene: &Scene, actor: &Selection, area: Rect, picture: &Picture) -> Option<(Button, Rect)> {
    let host = actor.host(scene)?;
    let is_broker = matches!(actor, Selection::Broker(_));
    let reserved = picture.power_buttons.iter().find(|(owner, _)| owner == actor).map(|(_, place)| *place);

    // A short, wide card has its latest records at its right end.
    let has_free_corner = area.h >= if area.w > 230.0 { 84.0 } else { 42.0 };
    let inside = square(area.right() - 18.0, area.y + 18.0, LARGE);
    let edge = square(area.right() - 4.0, area.y + 2.0, SMALL);
    let lower_edge = square(area.right() - 4.0, area.bottom() - 6.0, SMALL);
    let place = reserved.unwrap_or_else(|| match is_broker {
        true => square(area.x, area.y + 4.0, SMALL),
        false => first_free(picture, [if has_free_corner { inside } else { edge }, edge, lower_edge]),
    });

    let is_on = scene.hosts.get(&host)?.process == Process::Running;
    Some((
        Button::Power { command: power_command(scene, host)?, is_on, is_on_color: is_broker && reserved.is_some() },
        place,
    ))
}

fn size_button(scene: &Scene, group: &str, area: Rect, picture: &Picture) -> Option<(Button, Rect)> {
    group_hosts(scene, group).next()?;
    let (size, fewer, more) = size_commands(scene, group);

    let at = |x: f64, y: f64| Rect::new(x - 42.0, y.min(picture.height - 13.0) - 12.0, 84.0, 24.0);
    let candidates = [
        at(area.center(), area.bottom() + 8.0),
        at(area.right() - 50.0, area.bottom() - 4.0),
        at(area.center(), area.y - 6.0),
        at(area.center(), area.bottom() + 8.0),
    ];
    let reserved = picture.size_buttons.iter().find(|(id, _)| **id == *group).map(|(_, place)| *place);
    Some((Button::Size { size, fewer, more }, reserved.unwrap_or_else(|| first_free(picture, candidates))))
}

fn rack_button(scene: &Scene, rack: &str) -> Button {
    let mut brokers = scene.brokers.iter().filter(|(_, broker)| broker.rack.as_deref() == Some(rack));
    let is_on = brokers.any(|(id, _)| scene.broker_process(*id).is_up());
    let (label, verb) = if is_on { ("Crash", "crash") } else { ("Start", "start") };
    let command = Command { label: format!("{label} rack {rack}"), line: format!("{verb} rack {}", quoted(rack)) };
    Button::Power { command, is_on, is_on_color: false }
}

/// Returns the scissors for the link between the selected actor and a peer, on the side of the peer that faces it.
fn scissors(scene: &Scene, selected: (&Selection, Rect), peer: (&Selection, Rect)) -> Option<(Button, Rect)> {
    let host = |actor: &Selection| actor.host(scene).filter(|_| !matches!(actor, Selection::Group(_)));
    let (from, to) = (host(selected.0)?, host(peer.0)?);
    let is_broker = |host| matches!(scene.role(host), Some(Role::Broker(_)));
    if from == to || !is_broker(from) && !is_broker(to) {
        return None;
    }

    let is_cut = scene.link(from, to).cut;
    let (label, verb) = if is_cut { ("Heal", "heal") } else { ("Cut", "cut") };
    let command = Command {
        label: format!("{label} the link to {}", scene.host_name(to)),
        line: format!("{verb} {} {}", node_words(scene, from)?, node_words(scene, to)?),
    };

    let (area, size) = (peer.1, LARGE.min(peer.1.h));
    let x = if selected.1.right() <= area.x { area.x - 16.0 } else { area.right() + 14.0 };
    Some((Button::Scissors { command, is_cut }, square(x, area.bottom() - (area.h * 0.3).max(size / 2.0), size)))
}

/// Returns the changes to a group that start a rebalance, or nothing if it has no running members to copy.
pub fn member_changes(scene: &Scene, group: &Arc<str>) -> Vec<Command> {
    let running = group_hosts(scene, group).filter(|(_, host)| host.process == Process::Running);
    let names = Vec::from_iter(running.map(|(_, host)| &host.name));
    let (Some(name), (_, _, Some(more))) = (names.last(), size_commands(scene, group)) else { return Vec::new() };

    let change = |label: &str, line: String| Command { label: label.into(), line };
    let mut changes =
        vec![change("A member joins", more.line), change("A member restarts", format!("restart consumer {name}"))];
    if names.len() > 1 {
        changes.push(change("A member leaves", format!("close {name}")));
        changes.push(change("A member crashes", format!("crash consumer {name}")));
    }
    changes
}
