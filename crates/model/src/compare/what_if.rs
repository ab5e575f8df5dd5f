//! Builds the choices for the "What if" form.

use crate::base::SimTime;
use crate::forms::Owner;
use crate::playback::Player;
use crate::scene::{Role, Scene};
use crate::stage::node_words;
use crate::timeline::MarkKind;
use serde::{Deserialize, Serialize};

/// Changes are offered this many microseconds before a command, because a new setting needs time to reach the brokers.
const LEAD_US: u64 = 1_000_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WhatIfChoices {
    /// Everything that has settings, with its label and the setting to suggest first.
    pub owners: Vec<(String, Owner, &'static str)>,
    /// Each fault's label and command.
    pub faults: Vec<(String, String)>,
    /// Suggested times for the change, most likely first.
    pub moments: Vec<(String, SimTime)>,
    /// The end of the history.
    pub end: SimTime,
}

impl WhatIfChoices {
    /// Returns the choices at the player's current time.
    pub fn of(player: &Player) -> Self {
        let (scene, end) = (player.scene(), SimTime(player.end() as u64));
        Self { owners: owners(scene), faults: faults(scene), moments: moments(player), end }
    }
}

fn owners(scene: &Scene) -> Vec<(String, Owner, &'static str)> {
    let mut owners = Vec::new();
    for name in scene.topics.keys().filter(|name| !crate::scene::is_system_topic(name)) {
        owners.push((format!("topic {name}"), Owner::Topic(name.clone()), "min.insync.replicas"));
    }
    let down = |role| scene.hosts.values().filter(move |it| it.role == role && !it.process.is_up()).map(|it| &it.name);
    for name in scene.producers.keys().chain(down(Role::Producer)) {
        owners.push((format!("producer {name}"), Owner::Producer(name.clone()), "acks"));
    }
    for (name, _) in scene.groups.iter().filter(|(_, group)| group.members.len() > 1) {
        owners.push((format!("every consumer in {name}"), Owner::Group(name.clone()), "session.timeout.ms"));
    }
    for name in scene.consumers.keys().chain(down(Role::Consumer)) {
        owners.push((format!("consumer {name}"), Owner::Consumer(name.clone()), "session.timeout.ms"));
    }
    owners.push(("all brokers".into(), Owner::Brokers, "unclean.leader.election.enable"));
    owners
}

fn faults(scene: &Scene) -> Vec<(String, String)> {
    let (mut brokers, mut others) = (Vec::new(), Vec::new());
    for (host, view) in scene.hosts.iter() {
        let Some(node) = node_words(scene, *host) else { continue };
        let faults = if matches!(view.role, Role::Broker(_)) { &mut brokers } else { &mut others };
        faults.push((format!("{node} crashes"), format!("crash {node}")));
        faults.push((format!("{node} freezes"), format!("pause {node}")));
        if view.role.is_server() {
            faults.push((format!("{node} loses power"), format!("power-loss {node}")));
            faults.push((format!("{node} shuts down gracefully"), format!("stop {node}")));
        }
        if matches!(view.role, Role::Broker(_) | Role::Controller(_)) {
            faults.push((format!("{node} has a slow disk"), format!("slow disk {node} x1000")));
        }
    }
    brokers.append(&mut others);
    brokers
}

fn moments(player: &Player) -> Vec<(String, SimTime)> {
    let now = SimTime(player.now() as u64);
    let actions = player.timeline().marks().iter().filter(|it| it.kind.is_command() && it.kind != MarkKind::Command);
    let mut moments: Vec<_> =
        actions.map(|mark| (format!("before {}", mark.text), SimTime(mark.at.0.saturating_sub(LEAD_US)))).collect();
    moments.dedup_by_key(|(_, at)| *at);
    // A user who has rewound probably means the current time, unless it's too late: at the end of the history, or right
    // before the first fault.
    let is_late =
        player.tip().is_none() || moments.first().is_some_and(|(_, at)| (at.0..=at.0 + LEAD_US).contains(&now.0));
    moments.insert(if is_late { moments.len() } else { 0 }, ("at the current time".into(), now));
    moments
}

/// A change to the past.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhatIf {
    /// When to make the change. A time after the end of the history means the end.
    pub at: SimTime,
    /// The command to run.
    pub line: String,
    /// The owner, name, and new value of the setting that it changes.
    pub setting: Option<(Owner, String, String)>,
}

impl WhatIf {
    /// Creates a what-if that runs a command.
    pub fn command(at: SimTime, line: &str) -> Self {
        Self { at, line: line.trim().to_owned(), setting: None }
    }

    /// Creates a what-if that changes a setting. At time zero, a client has the setting from its start.
    pub fn setting(at: SimTime, owner: Owner, name: &str, value: &str) -> Self {
        let line = owner.set_line_with(if at == SimTime::ZERO { "override" } else { "restart" }, name, value);
        Self { at, line, setting: Some((owner, name.to_owned(), value.to_owned())) }
    }
}
