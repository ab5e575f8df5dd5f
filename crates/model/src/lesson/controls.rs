//! Turns a challenge's moves into the sandbox's controls. Moves that differ only in one value share a control.

use super::ResolvedTask;
use crate::base::format::format_config_duration;
use crate::base::{SimDuration, Sort};
use crate::forms::Owner;
use crate::scene::Scene;
use crate::stage::Selection;
use crate::stage::cards::{Card, Control, ControlStyle};
use crate::stage::controls::Command;
use crate::terminal::CommandKind;
use std::sync::Arc;

/// Segments with more text than this don't fit on a phone.
const MAX_SEGMENTS_LEN: usize = 42;

/// A number with this many stops is easier to read as a slider.
const MIN_SLIDER_STOPS: usize = 4;

/// A setting's value when the challenge started, and now. It's `None` if the setting isn't set.
pub type SettingValues = [Option<Arc<str>>; 2];

/// Every command here is a whole move, including its waits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Controls {
    /// One for each client or topic that has a control, with its owner.
    pub cards: Vec<(Owner, Card)>,
    /// The other moves.
    pub buttons: Vec<Command>,
}

/// What a control chooses.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Subject {
    Setting(Owner, String),
    /// Where a producer sends the record with this value.
    Route(Arc<str>, String),
}

/// A move that is one value of a control.
struct Preset<'a> {
    subject: Subject,
    value: String,
    commands: &'a str,
}

/// Returns the settings whose values [`Controls::new`] needs.
pub fn controlled_settings(task: &ResolvedTask) -> Vec<(Owner, String)> {
    let setting = |presets: Vec<Preset<'_>>| match presets.into_iter().next()?.subject {
        Subject::Setting(owner, name) => Some((owner, name)),
        Subject::Route(..) => None,
    };
    grouped_presets(task).into_iter().filter_map(setting).collect()
}

impl Controls {
    /// `order` lists the moves as they're shown. `values` is for [`controlled_settings`], and is empty until they're known.
    pub fn new(task: &ResolvedTask, order: &[usize], values: &[SettingValues]) -> Self {
        let groups = grouped_presets(task);
        let (mut controls, mut values) = (Self::default(), values.iter());

        for presets in &groups {
            let (owner, control) = match &presets[0].subject {
                Subject::Setting(owner, name) => (owner.clone(), setting_control(owner, name, presets, values.next())),
                Subject::Route(producer, value) => (Owner::Producer(producer.clone()), route_control(value, presets)),
            };
            match controls.cards.iter_mut().find(|(other, _)| *other == owner) {
                Some((_, card)) => card.controls.push(control),
                None => {
                    let card = Card { title: title(&owner), controls: vec![control], actions: Vec::new() };
                    controls.cards.push((owner, card));
                }
            }
        }

        let is_preset = |commands: &str| groups.iter().flatten().any(|preset| preset.commands == commands);
        let others = order.iter().map(|index| &task.offers[*index]).filter(|(_, commands)| !is_preset(commands));
        controls.buttons = others.map(|(label, line)| Command { label: label.clone(), line: line.clone() }).collect();
        controls
    }

    pub fn count(&self) -> usize {
        self.cards.iter().map(|(_, card)| card.controls.len()).sum::<usize>() + self.buttons.len()
    }

    /// Returns the card for something on the stage: its controls, and the moves that only affect it.
    pub fn card_of(&self, selection: &Selection, scene: &Scene) -> Card {
        let name = match selection {
            Selection::Group(id) => id.to_string(),
            Selection::Broker(id) => format!("broker {id}"),
            _ if let Some(tp) = selection.partition() => tp.topic.to_string(),
            _ => selection.host(scene).and_then(|id| Some(scene.hosts.get(&id)?.name.to_string())).unwrap_or_default(),
        };

        let controls = self.cards.iter().filter(|(_, card)| card.title == name).flat_map(|(_, card)| &card.controls);
        let is_about = |button: &&Command| {
            only_command(&button.line).is_some_and(|line| format!("{line} ").contains(&format!(" {name} ")))
        };
        let actions = self.buttons.iter().filter(is_about).cloned().collect();
        Card { title: selection.name(scene), controls: controls.cloned().collect(), actions }
    }
}

fn title(owner: &Owner) -> String {
    match owner {
        Owner::Topic(name) | Owner::Producer(name) | Owner::Consumer(name) | Owner::Group(name) => name.to_string(),
        Owner::Broker(id) => format!("broker {id}"),
        Owner::Brokers => "All brokers".into(),
    }
}

/// Returns the presets of each control, in the file's order.
fn grouped_presets(task: &ResolvedTask) -> Vec<Vec<Preset<'_>>> {
    let mut groups: Vec<Vec<Preset<'_>>> = Vec::new();
    for preset in task.offers.iter().filter_map(|(_, commands)| Preset::parse(commands)) {
        match groups.iter_mut().find(|group| group[0].subject == preset.subject) {
            Some(group) if group.iter().any(|other| other.value == preset.value) => {}
            Some(group) => group.push(preset),
            None => groups.push(vec![preset]),
        }
    }

    // A setting can always go back to its first value, but a record with one route leaves nothing to choose.
    groups.retain(|group| group.len() > 1 || matches!(group[0].subject, Subject::Setting(..)));
    groups
}

/// Returns a move's command, if all of its other lines are waits that follow it.
fn only_command(commands: &str) -> Option<&str> {
    let mut lines = commands.lines();
    let first = lines.next()?;
    lines.all(|line| CommandKind::of(line).is_wait()).then_some(first)
}

impl<'a> Preset<'a> {
    fn parse(commands: &'a str) -> Option<Self> {
        // A quoted value, such as a schema, is too long for a control.
        let line = only_command(commands).filter(|line| !line.contains(['"', '\'']))?;
        let words = Vec::from_iter(line.split_whitespace());

        let (subject, value) = match words[..] {
            ["restart", kind, client, flag, value] => {
                let owner = match kind {
                    "producer" => Owner::Producer(client.into()),
                    "consumer" => Owner::Consumer(client.into()),
                    "group" => Owner::Group(client.into()),
                    _ => return None,
                };
                let (name, value) = match flag {
                    "--command-property" => value.split_once('=')?,
                    "--work" => (flag, value),
                    _ => return None,
                };
                (Subject::Setting(owner, name.into()), value.to_owned())
            }
            ["kafka-configs.sh", "--alter", "--topic", topic, "--add-config", config]
            | [
                "kafka-configs.sh",
                "--alter",
                "--entity-type",
                "topics",
                "--entity-name",
                topic,
                "--add-config",
                config,
            ] => {
                let (name, value) = config.split_once('=').filter(|_| !config.contains(','))?;
                (Subject::Setting(Owner::Topic(topic.into()), name.into()), value.to_owned())
            }
            ["send", producer, ref fields @ ..] => {
                let field = |name: &str| fields.iter().find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
                let route = match (field("partition"), field("key")) {
                    (Some(partition), _) => format!("Partition {partition}"),
                    (None, Some(key)) => format!("Key: {key}"),
                    (None, None) if fields.len() == 1 => "Any partition".into(),
                    (None, None) => return None,
                };
                (Subject::Route(producer.into(), field("value")?.into()), route)
            }
            _ => return None,
        };
        Some(Self { subject, value, commands })
    }
}

fn route_control(value: &str, presets: &[Preset<'_>]) -> Control {
    let choices = presets.iter().map(|preset| Command { label: preset.value.clone(), line: preset.commands.into() });
    let choices = Vec::from_iter(choices);
    Control {
        label: format!("Send `{value}`"),
        note: "",
        style: ControlStyle::Buttons,
        value: String::new(),
        current: None,
        choices,
    }
}

fn setting_control(owner: &Owner, name: &str, presets: &[Preset<'_>], values: Option<&SettingValues>) -> Control {
    let [first, now] = values.cloned().unwrap_or_default();
    let mut stops = Vec::from_iter(presets.iter().map(|preset| (preset.value.clone(), preset.commands.to_owned())));

    // The learner can go back to the first value. Under More, they may also have set one that isn't a preset.
    let waits = presets[0].commands.split_once('\n').map_or(String::new(), |(_, waits)| format!("\n{waits}"));
    for value in now.iter().chain(&first) {
        if stops.iter().all(|(other, _)| value_label(name, other) != value_label(name, value)) {
            stops.insert(0, (value.to_string(), owner.set_line(name, value) + &waits));
        }
    }
    let is_number = stops.iter().all(|(value, _)| number(value).is_some());
    if is_number {
        stops.order_by_key(|(value, _)| number(value));
    }

    let choices = Vec::from_iter(stops.into_iter().map(|(it, line)| Command { label: value_label(name, &it), line }));
    let value = now.map_or("Not set".into(), |value| value_label(name, &value));
    let style = match () {
        () if is_number && choices.len() >= MIN_SLIDER_STOPS => ControlStyle::Slider,
        () if choices.iter().map(|it| it.label.len()).sum::<usize>() > MAX_SEGMENTS_LEN => ControlStyle::List,
        () => ControlStyle::Segments,
    };
    Control {
        label: if name == "--work" { "Processing time".into() } else { format!("`{name}`") },
        note: if matches!(owner, Owner::Topic(_)) { "" } else { "Restarts it" },
        style,
        current: choices.iter().position(|choice| choice.label == value),
        value,
        choices,
    }
}

/// Parses a number, or a duration in milliseconds.
fn number(value: &str) -> Option<u64> {
    value.parse().ok().or_else(|| value.parse().ok().map(SimDuration::as_millis))
}

fn value_label(name: &str, value: &str) -> String {
    match (name, number(value)) {
        ("acks", _) if value == "-1" => "all".into(),
        (_, Some(ms)) if ms > i32::MAX as u64 * 1_000 => "No limit".into(),
        (_, Some(ms)) if name == "--work" || name.ends_with(".ms") => {
            format_config_duration(SimDuration::from_millis(ms))
        }
        // A group uses the first class that all of its members list.
        ("partition.assignment.strategy", _) => {
            value.split(',').next().and_then(|class| class.rsplit('.').next()).unwrap_or(value).into()
        }
        _ => value.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    const MOVES: [&str; 7] = [
        "restart consumer email --work 1s\nrun 9s",
        "restart consumer email --work 100ms\nrun 5s",
        "kafka-configs.sh --alter --topic orders --add-config retention.ms=60000\nrun 1s",
        "send checkout value=pie\nrun 2s",
        "send checkout key=carol value=pie partition=1\nrun 2s",
        "send checkout key=erin value=ham\nrun 2s",
        "restart producer checkout --command-property acks=all\nsend checkout value=tea\nrun 2s",
    ];

    fn controls(moves: &[&str], values: &[SettingValues]) -> Controls {
        let task = ResolvedTask {
            goal: String::new(),
            stage: None,
            predicate: String::new(),
            offers: moves.iter().enumerate().map(|(n, commands)| (n.to_string(), commands.to_string())).collect(),
            hints: Vec::new(),
            slips: Vec::new(),
            solution: Vec::new(),
            goals: Vec::new(),
            success: String::new(),
        };
        Controls::new(&task, &Vec::from_iter(0..moves.len()), values)
    }

    #[test]
    fn moves_that_differ_in_one_value_share_a_control() {
        let values = [[Some("4s".into()), Some("200ms".into())], [Some("604800000".into()), Some("60000".into())]];
        let controls = controls(&MOVES, &values);
        let describe = |(_, card): &(Owner, Card)| {
            let Control { label, choices, current, .. } = &card.controls[0];
            format!("{}: {label} {:?} {current:?}", card.title, Vec::from_iter(choices.iter().map(|it| &it.label)))
        };
        assert_eq!(
            Vec::from_iter(controls.cards.iter().map(describe)),
            [
                r#"email: Processing time ["100 ms", "200 ms", "1 s", "4 s"] Some(1)"#,
                r#"orders: `retention.ms` ["1 min", "7 days"] Some(0)"#,
                r#"checkout: Send `pie` ["Any partition", "Partition 1"] None"#,
            ]
        );
        assert_eq!(controls.cards[0].1.controls[0].choices[3].line, "restart consumer email --work 4s\nrun 9s");
        assert_eq!(Vec::from_iter(controls.buttons.iter().map(|it| &it.label)), ["5", "6"]);
        assert_eq!(controls.count(), 5);
    }

    #[test]
    fn a_damaged_move_is_never_dropped() {
        let mut rng = Rng::stream(1, "controls");
        for _ in 0..500 {
            let moves = MOVES.map(|text| text.chars().filter(|_| rng.below(40) > 0).collect::<String>());
            let controls = controls(&moves.each_ref().map(String::as_str), &[]);
            let choices = controls.cards.iter().flat_map(|(_, card)| &card.controls).flat_map(|it| &it.choices);
            assert_eq!(choices.count() + controls.buttons.len(), MOVES.len(), "{moves:?}");
        }
    }
}
