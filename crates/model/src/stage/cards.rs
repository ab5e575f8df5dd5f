//! The small card that a click on the stage opens: a few settings and a few actions, each a script command.

use super::controls::{Command, leadership_command, power_command, size_commands};
use super::{Selection, node_words};
use crate::base::format::format_config_duration;
use crate::base::{SimDuration, TopicPartition};
use crate::forms::{Owner, Settings, group_hosts};
use crate::scene::{GroupView, HostView, Process, Role, Scene, is_real_client, is_system_topic};
use crate::text::{capitalize, quoted};
use std::sync::Arc;

const RATES: [u64; 10] = [1, 2, 4, 6, 8, 12, 20, 50, 100, 200];

const WORK_MS: [u64; 9] = [0, 10, 50, 100, 250, 500, 1_000, 5_000, 30_000];

const STRATEGY: &str = "partition.assignment.strategy";

const RANGE: &str = "org.apache.kafka.clients.consumer.RangeAssignor";
const ROUND_ROBIN: &str = "org.apache.kafka.clients.consumer.RoundRobinAssignor";
const STICKY: &str = "org.apache.kafka.clients.consumer.StickyAssignor";
const COOPERATIVE: &str = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Card {
    pub title: String,
    pub controls: Vec<Control>,
    /// At most five.
    pub actions: Vec<Command>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Control {
    /// Backticks mark a config's name.
    pub label: String,
    /// A side effect of changing it, such as `Restarts it`.
    pub note: &'static str,
    pub style: ControlStyle,
    /// The current value, which doesn't have to be one of the choices.
    pub value: String,
    /// The index of the choice that has that value or, for a slider, the nearest one.
    pub current: Option<usize>,
    pub choices: Vec<Command>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ControlStyle {
    Slider,
    Segments,
    List,
    /// Each choice is an action, so none is current.
    Buttons,
}

/// How a consumer group rebalances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Eager,
    Cooperative,
    Consumer,
}

impl Protocol {
    /// Returns `None` for a share group, and for a group whose members haven't agreed on one.
    pub fn of(group: &GroupView) -> Option<Self> {
        match group.protocol.as_deref() {
            _ if group.is_share() => None,
            _ if group.is_of_consumers => Some(Self::Consumer),
            Some("cooperative-sticky") => Some(Self::Cooperative),
            Some("range" | "roundrobin" | "sticky") => Some(Self::Eager),
            _ => None,
        }
    }

    /// KIP-848 needs KRaft.
    pub fn available(scene: &Scene) -> impl Iterator<Item = Self> {
        [Self::Eager, Self::Cooperative].into_iter().chain(scene.ensemble.is_none().then_some(Self::Consumer))
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::Eager => "Eager",
            Self::Cooperative => "Cooperative",
            Self::Consumer => "KIP-848",
        }
    }

    pub fn hint(self) -> &'static str {
        match self {
            Self::Eager => "Every member stops",
            Self::Cooperative => "Only the moving partitions stop",
            Self::Consumer => "The coordinator assigns them",
        }
    }

    /// Returns the config that sets it apart from another protocol.
    pub fn deciding_config(self, other: Self) -> (&'static str, &'static str) {
        match (self, other) {
            (Self::Consumer, _) => ("group.protocol", "consumer"),
            (_, Self::Consumer) => ("group.protocol", "classic"),
            (Self::Eager, _) => (STRATEGY, RANGE),
            (Self::Cooperative, _) => (STRATEGY, COOPERATIVE),
        }
    }

    /// Returns a consumer's flags for it.
    pub fn flags(self) -> String {
        let classic =
            |class| format!("--command-property group.protocol=classic --command-property {STRATEGY}={class}");
        match self {
            Self::Eager => classic(RANGE),
            Self::Cooperative => classic(COOPERATIVE),
            Self::Consumer => "--command-property group.protocol=consumer".into(),
        }
    }
}

/// Returns whose settings a selection's card needs.
pub fn settings_owner(selection: &Selection, scene: &Scene) -> Option<Owner> {
    match selection {
        Selection::Group(id) => group_hosts(scene, id).next().map(|_| Owner::Group(id.clone())),
        Selection::Client(id) => {
            let host = scene.hosts.get(id).filter(|host| host.program.is_none() && !is_real_client(*id))?;
            match host.role {
                Role::Producer => Some(Owner::Producer(host.name.clone())),
                Role::Consumer => Some(Owner::Consumer(host.name.clone())),
                _ => None,
            }
        }
        _ => None,
    }
}

/// Returns a selection's card. It has no controls for a client until that client's `settings` have arrived.
pub fn card(selection: &Selection, scene: &Scene, settings: Option<&Settings>) -> Card {
    let settings = settings.filter(|it| Some(&it.owner) == settings_owner(selection, scene).as_ref());
    match selection {
        Selection::Partition(tp) | Selection::Replica(tp, _) => partition_card(tp, scene),
        Selection::Group(id) => group_card(id, scene, settings),
        Selection::Link(a, b) => link_card(*a, *b, scene).unwrap_or_default(),
        Selection::Packet(id) => Card {
            title: capitalize(&selection.name(scene)),
            controls: Vec::new(),
            actions: vec![
                command("Drop", format!("drop {}", id.0)),
                command("Delay by 2 s", format!("delay {} 2s", id.0)),
            ],
        },
        _ => selection.host(scene).and_then(|host| host_card(host, scene, settings)).unwrap_or_default(),
    }
}

fn command(label: impl Into<String>, line: String) -> Command {
    Command { label: label.into(), line }
}

/// Returns a slider over some numbers, at the one that's nearest to `value`.
fn slider(
    label: &str,
    value: u64,
    stops: &[u64],
    text: impl Fn(u64) -> String,
    line: impl Fn(u64) -> String,
) -> Control {
    Control {
        label: label.into(),
        note: "",
        style: ControlStyle::Slider,
        value: text(value),
        current: (0..stops.len()).min_by_key(|index| stops[*index].abs_diff(value)),
        choices: stops.iter().map(|stop| command(text(*stop), line(*stop))).collect(),
    }
}

/// Returns a choice between some values, each with its label.
fn choice<'a>(
    (label, note, style): (&str, &'static str, ControlStyle),
    value: &str,
    options: impl IntoIterator<Item = (&'a str, &'a str)>,
    line: impl Fn(&str) -> String,
) -> Control {
    let options = Vec::from_iter(options);
    Control {
        label: label.into(),
        note,
        style,
        value: value.into(),
        current: options.iter().position(|(_, option)| *option == value),
        choices: options.iter().map(|(label, option)| command(*label, line(option))).collect(),
    }
}

fn setting<'a>(settings: &'a Settings, name: &str, default: &'a str) -> &'a str {
    settings.own.get(name).map_or(default, |value| value)
}

fn host_card(id: u32, scene: &Scene, settings: Option<&Settings>) -> Option<Card> {
    let host = scene.hosts.get(&id)?;
    let title = if host.role.is_server() { capitalize(&scene.host_name(id)) } else { host.name.to_string() };
    let mut card = Card { title, ..Card::default() };
    let (Some(node), Some(power)) = (node_words(scene, id), power_command(scene, id)) else { return Some(card) };

    card.actions.push(command(power.label.split(' ').next()?, power.line));
    if host.process != Process::Running {
        return Some(card);
    }

    let restart = command("Restart", format!("restart {node}"));
    match (host.role, settings) {
        (Role::Producer, Some(settings)) => {
            card.controls = producer_controls(host, settings);
            card.actions.push(command("Send a record", format!("send {} value=hello", host.name)));
        }
        (Role::Consumer, Some(settings)) => {
            card.controls = consumer_controls(host, settings);
            let busy = command("Stop polling for 1 min", format!("busy {} 1m", host.name));
            card.actions.extend([command("Shut down", format!("close {}", host.name)), restart, busy]);
        }
        (role, _) if role.is_server() => {
            card.controls = server_controls(host, &node);
            let pause = command("Pause (GC)", format!("pause {node}"));
            let lead = if let Role::Broker(id) = role { leadership_command(scene, id) } else { None };
            let last = lead.unwrap_or_else(|| command("Cut power", format!("power-loss {node}")));
            card.actions.extend([command("Shut down", format!("stop {node}")), restart, pause, last]);
        }
        _ => card.actions.push(restart),
    }
    Some(card)
}

fn server_controls(host: &HostView, node: &str) -> Vec<Control> {
    let text = |factor: u64| if factor <= 1 { "Normal".into() } else { format!("{factor}× slower") };
    let speed = |label, part: &str, factor: u32, stops: &[u64]| {
        slider(label, factor.into(), stops, text, |factor| format!("slow {part} {node} x{factor}"))
    };

    let has_disk = !matches!(host.role, Role::ZooKeeper(_));
    let disk = has_disk.then(|| speed("Disk speed", "disk", host.slow_disk, &[5_000, 1_000, 100, 10, 1]));
    disk.into_iter().chain([speed("CPU speed", "cpu", host.slow_cpu, &[1_000, 100, 10, 1])]).collect()
}

fn producer_controls(host: &HostView, settings: &Settings) -> Vec<Control> {
    let rate = setting(settings, "--rate", "");
    let per_second = rate.strip_suffix("/s").and_then(|number| number.parse().ok());
    let text = |rate: u64| format!("{}/s", crate::text::count(rate as i64, "record"));
    let mut slider = slider("Rate", per_second.unwrap_or(0), &RATES, text, |rate| {
        format!("tune producer {} --rate {rate}/s", host.name)
    });
    if per_second.is_none() {
        slider.value = if rate.is_empty() { "None".into() } else { rate.into() };
    }

    let acks = setting(settings, "acks", "all").replace("-1", "all");
    let options = ["0", "1", "all"].map(|value| (value, value));
    vec![
        slider,
        choice(("`acks`", "Restarts it", ControlStyle::Segments), &acks, options, |acks| {
            settings.owner.set_line("acks", acks)
        }),
    ]
}

fn work_slider(target: &str, settings: &Settings) -> Control {
    let work = setting(settings, "--work", "0s");
    let ms = work.parse::<SimDuration>().ok().map(SimDuration::as_millis);
    let text = |ms| format!("{} per record", format_config_duration(SimDuration::from_millis(ms)));
    let slider =
        slider("Processing time", ms.unwrap_or(0), &WORK_MS, text, |ms| format!("tune {target} --work {ms}ms"));
    Control { value: ms.map_or_else(|| work.into(), text), ..slider }
}

fn consumer_controls(host: &HostView, settings: &Settings) -> Vec<Control> {
    const NAME: &str = "max.poll.interval.ms";
    let options = [("10 s", "10000"), ("1 min", "60000"), ("5 min", "300000")];
    let heading = ("`max.poll.interval.ms`", "Restarts it", ControlStyle::Segments);
    let interval = choice(heading, setting(settings, NAME, "300000"), options, |ms| settings.owner.set_line(NAME, ms));

    let work = work_slider(&format!("consumer {}", host.name), settings);
    [work].into_iter().chain(settings.own.contains_key("group.id").then_some(interval)).collect()
}

fn group_card(id: &Arc<str>, scene: &Scene, settings: Option<&Settings>) -> Card {
    let mut card = Card { title: id.to_string(), ..Card::default() };
    let (group, view) = (quoted(id), scene.groups.get(id));
    let coordinator = view.and_then(|view| view.coordinator).filter(|id| scene.broker_process(*id).is_up());
    card.actions.extend(coordinator.map(|id| command("Crash its coordinator", format!("crash broker {id}"))));

    let is_running = group_hosts(scene, id).any(|(_, host)| host.process.is_up());
    let Some(settings) = settings.filter(|_| is_running) else { return card };
    let (_, fewer, more) = size_commands(scene, id);
    card.actions.extend(more.map(|it| command("Add a member", it.line)));
    card.actions.extend(fewer.map(|it| command("Remove one", it.line)));
    card.actions.push(command("Rolling restart", format!("roll group {group}")));

    if view.is_some_and(|view| !view.is_share()) {
        card.controls = protocol_controls(&group, scene, settings);
    }

    let topics = Vec::from_iter(scene.topics.keys().map(|topic| &**topic).filter(|topic| !is_system_topic(topic)));
    let all = topics.join(",");
    let options =
        topics.iter().map(|topic| (*topic, *topic)).chain((topics.len() > 1).then_some(("All topics", &*all)));
    let current = setting(settings, "--topic", setting(settings, "--include", ""));
    let restart = |topics: &str| format!("restart group {group} --topic {topics}");
    card.controls.push(choice(("Topics", "", ControlStyle::List), current, options, restart));
    card.controls.push(work_slider(&format!("group {group}"), settings));
    card
}

/// These follow the consumers' settings, which change before the coordinator hears of it.
fn protocol_controls(group: &str, scene: &Scene, settings: &Settings) -> Vec<Control> {
    let class = setting(settings, STRATEGY, RANGE).split(',').next().unwrap_or_default();
    let protocol = match setting(settings, "group.protocol", "classic") {
        "consumer" => Protocol::Consumer,
        _ if class == COOPERATIVE => Protocol::Cooperative,
        _ => Protocol::Eager,
    };

    let option = |it: Protocol| command(it.label(), format!("restart group {group} {}", it.flags()));
    let protocols = Control {
        label: "Protocol".into(),
        note: "Restarts all members",
        style: ControlStyle::Segments,
        value: protocol.label().into(),
        current: Protocol::available(scene).position(|it| it == protocol),
        choices: Protocol::available(scene).map(option).collect(),
    };

    const REMOTE: &str = "group.remote.assignor";
    let heading = ("Assignor", "", ControlStyle::List);
    let assignor = match protocol {
        Protocol::Eager => {
            let options = [("Range", RANGE), ("Round robin", ROUND_ROBIN), ("Sticky", STICKY)];
            Some(choice(heading, class, options, |class| settings.owner.set_line(STRATEGY, class)))
        }
        Protocol::Consumer => {
            let (current, options) =
                (setting(settings, REMOTE, "uniform"), [("Uniform", "uniform"), ("Range", "range")]);
            Some(choice(heading, current, options, |name| settings.owner.set_line(REMOTE, name)))
        }
        Protocol::Cooperative => None,
    };
    [protocols].into_iter().chain(assignor).collect()
}

fn partition_card(tp: &TopicPartition, scene: &Scene) -> Card {
    let mut card = Card { title: tp.to_string(), ..Card::default() };
    let (Some(topic), Some(partition)) = (scene.topics.get(&tp.topic), scene.partitions.get(tp)) else { return card };
    let leader = partition.leader.filter(|id| scene.broker_process(*id).is_up());
    card.actions.extend(leader.map(|id| command("Crash its leader", format!("crash broker {id}"))));
    if is_system_topic(&tp.topic) {
        return card;
    }

    let grow = format!("kafka-topics.sh --alter --topic {} --partitions {}", tp.topic, topic.partitions + 1);
    let elect =
        format!("kafka-leader-election.sh --election-type preferred --topic {} --partition {}", tp.topic, tp.partition);
    card.actions.extend([command("Add a partition", grow), command("Elect preferred leader", elect)]);

    const UNCLEAN: &str = "unclean.leader.election.enable";
    let owner = Owner::Topic(tp.topic.clone());
    let sizes = ["1", "2", "3", "4", "5"].into_iter().take(partition.replication_factor()).map(|size| (size, size));
    let heading = |label| (label, "", ControlStyle::Segments);
    let is_unclean = topic.configs.get(UNCLEAN).map_or("false", |config| &config.value);
    card.controls = vec![
        choice(heading("`min.insync.replicas`"), &topic.min_isr.to_string(), sizes, |size| {
            owner.set_line("min.insync.replicas", size)
        }),
        choice(heading("Unclean leader election"), is_unclean, [("Off", "false"), ("On", "true")], |value| {
            owner.set_line(UNCLEAN, value)
        }),
    ];
    card
}

/// Returns a rack's card. Its links are the ones to the other racks.
pub fn rack_card(rack: &str, scene: &Scene) -> Card {
    let (inside, outside): (Vec<_>, Vec<_>) =
        scene.brokers.iter().partition(|(_, it)| it.rack.as_deref() == Some(rack));

    // Another rack's fault affects some of these links, so the best one says whether this rack has any.
    let links = inside.iter().flat_map(|(_, a)| outside.iter().map(|(_, b)| scene.link(a.host, b.host)));
    let link = links.min_by_key(|link| (link.cut, link.latency));
    let (title, target) = (format!("Rack {rack}"), format!("rack {}", quoted(rack)));
    let action = |label, verb| command(label, format!("{verb} {target}"));

    let running = inside.iter().filter(|(id, _)| scene.broker_process(**id).is_up()).count();
    let mut actions = Vec::new();
    if running > 0 {
        actions.extend([action("Crash", "crash"), action("Cut power", "power-loss")]);
    }
    actions.extend((running < inside.len()).then(|| action("Start", "start")));
    actions.extend(link.map(|link| if link.cut { action("Heal", "heal") } else { action("Isolate", "cut") }));

    let latency = link.filter(|link| !link.cut).map(|link| latency_slider(link.latency, &target));
    Card { title, controls: Vec::from_iter(latency), actions }
}

fn latency_slider(latency: Option<SimDuration>, ends: &str) -> Control {
    let text = |ms| if ms == 0 { "Normal".into() } else { format_config_duration(SimDuration::from_millis(ms)) };
    let line = |ms| if ms == 0 { format!("heal {ends}") } else { format!("slow link {ends} --latency {ms}ms") };
    slider("Latency", latency.map_or(0, SimDuration::as_millis), &[0, 100, 300, 1_000, 2_000], text, line)
}

fn link_card(a: u32, b: u32, scene: &Scene) -> Option<Card> {
    let (ends, link) = (format!("{} {}", node_words(scene, a)?, node_words(scene, b)?), scene.link(a, b));
    let title = format!("{} to {}", scene.host_name(a), scene.host_name(b));
    if link.cut {
        return Some(Card { title, controls: Vec::new(), actions: vec![command("Heal", format!("heal {ends}"))] });
    }

    let actions = vec![
        command("Cut", format!("cut {ends}")),
        command("Cut one way", format!("cut {ends} --one-way")),
        command("Reset connections", format!("reset {ends}")),
    ];
    Some(Card { title, controls: vec![latency_slider(link.latency, &ends)], actions })
}
