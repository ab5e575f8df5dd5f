//! What the form "What if …?" offers.

use crate::base::SimTime;
use crate::forms::Owner;
use crate::playback::Player;
use crate::scene::{Role, Scene};
use crate::stage::node_words;
use crate::timeline::MarkKind;
use serde::{Deserialize, Serialize};

/// A change is offered this many microseconds before a command: a new setting needs time to reach the brokers.
const LEAD: u64 = 1_000_000;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WhatIfChoices {
    /// Who has settings: the words for it, and the setting that people try first.
    pub owners: Vec<(String, Owner, &'static str)>,
    /// Faults: words and command.
    pub faults: Vec<(String, String)>,
    /// Moments worth a change, the likeliest first.
    pub moments: Vec<(String, SimTime)>,
    /// Where history ends.
    pub end: SimTime,
}

impl WhatIfChoices {
    /// The choices where a picture stands.
    pub fn of(player: &Player) -> Self {
        let (scene, end) = (player.scene(), SimTime(player.end() as u64));
        Self { owners: owners(scene), faults: faults(scene), moments: moments(player), end }
    }
}

fn owners(scene: &Scene) -> Vec<(String, Owner, &'static str)> {
    let mut all = Vec::new();
    for name in scene.topics.keys().filter(|name| !crate::scene::is_system_topic(name)) {
        all.push((format!("topic {name}"), Owner::Topic(name.clone()), "min.insync.replicas"));
    }
    for name in scene.producers.keys() {
        all.push((format!("producer {name}"), Owner::Producer(name.clone()), "acks"));
    }
    for name in scene.consumers.keys() {
        all.push((format!("consumer {name}"), Owner::Consumer(name.clone()), "session.timeout.ms"));
    }
    all.push(("all brokers".into(), Owner::Brokers, "unclean.leader.election.enable"));
    all
}

fn faults(scene: &Scene) -> Vec<(String, String)> {
    let (mut brokers, mut others) = (Vec::new(), Vec::new());
    for (host, view) in scene.hosts.iter() {
        let Some(node) = node_words(scene, *host) else { continue };
        let all = if matches!(view.role, Role::Broker(_)) { &mut brokers } else { &mut others };
        all.push((format!("{node} crashes"), format!("crash {node}")));
        all.push((format!("{node} stands still"), format!("pause {node}")));
        if view.role.is_server() {
            all.push((format!("{node} loses power"), format!("power-loss {node}")));
            all.push((format!("{node} shuts down cleanly"), format!("stop {node}")));
        }
        if matches!(view.role, Role::Broker(_) | Role::Controller(_)) {
            all.push((format!("{node} has a slow disk"), format!("slow disk {node} x10")));
        }
    }
    brokers.append(&mut others);
    brokers
}

fn moments(player: &Player) -> Vec<(String, SimTime)> {
    let now = SimTime(player.now() as u64);
    let deeds = player.chronicle().marks().iter().filter(|it| it.kind.is_command() && it.kind != MarkKind::Command);
    let mut all: Vec<_> =
        deeds.map(|mark| (format!("before {}", mark.text), SimTime(mark.at.0.saturating_sub(LEAD)))).collect();
    all.dedup_by_key(|(_, at)| *at);
    // Who has gone back means that moment. At the end of history, or right before the first fault, it is too late.
    let is_late = player.tip().is_none() || all.first().is_some_and(|(_, at)| (at.0..=at.0 + LEAD).contains(&now.0));
    all.insert(if is_late { all.len() } else { 0 }, ("at the moment that is shown".into(), now));
    all
}

/// A change of the past.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhatIf {
    /// The moment; behind the end of history, the end.
    pub at: SimTime,
    /// The command.
    pub line: String,
    /// The setting that it changes: owner, name and new value.
    pub setting: Option<(Owner, String, String)>,
}

impl WhatIf {
    /// What if this command had been given?
    pub fn command(at: SimTime, line: &str) -> Self {
        Self { at, line: line.trim().to_owned(), setting: None }
    }

    /// What if this setting had had another value?
    pub fn setting(at: SimTime, owner: Owner, name: &str, value: &str) -> Self {
        Self { at, line: owner.set_line(name, value), setting: Some((owner, name.to_owned(), value.to_owned())) }
    }
}
