//! One-click experiments, for a first visit and for a teacher who is presenting.

use crate::base::{SimTime, TopicPartition};
use crate::browser::icons::icon;
use crate::store::preferences::Preference;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::detour::{Detour, Start};
use crate::widgets::panels::bottom;
use crate::widgets::shell::ShellAction;
use std::sync::Arc;
use terrarium_model::compare::WhatIf;
use terrarium_model::forms::{Addition, Draft, Owner, member_line};
use terrarium_model::picture::Detail;
use terrarium_model::playback::Player;
use terrarium_model::route::Tab;
use terrarium_model::scenarios::Scenario;
use terrarium_model::scene::{Scene, is_system_topic};
use terrarium_model::timeline::MarkKind;
use yew::prelude::*;

/// Something to try.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Suggestion {
    /// Crash the leader of the selected partition, or of the first one that has a live leader.
    CrashLeader,
    /// Add a consumer to the first group, or to a new one.
    AddConsumer,
    /// Open the scenario in which an acknowledged record is lost.
    LoseRecord,
    /// Compare this history with one in which a producer has this `acks` setting.
    Acks(Arc<str>, &'static str),
    /// Hide the suggestions.
    Dismiss,
}

impl Cluster {
    /// Carries out a suggestion, and plays so that its result can be seen.
    pub(crate) fn suggest(&mut self, suggestion: Suggestion) {
        self.choice.leave();
        let selected = self.partition();
        let (line, obstacle) = match suggestion {
            Suggestion::Dismiss => return self.shell.send(ShellAction::Preference(Preference::Suggestions(false))),
            Suggestion::Acks(producer, acks) => {
                let at = self.session.with(|player| before_first_fault(player, &producer)).unwrap_or_default();
                return self.session.what_if(WhatIf::setting(at, Owner::Producer(producer), "acks", acks));
            }
            Suggestion::LoseRecord => return self.show_loss(),
            Suggestion::CrashLeader => (
                self.session.with(|player| crash_line(player.scene(), selected.as_ref())),
                "No partition has a running leader. Add a topic or start a broker first.",
            ),
            Suggestion::AddConsumer => (
                self.session
                    .with(|player| consumer_line(player.scene(), player.scene().groups.keys().next().map(|id| &**id))),
                "There's no topic to read yet. Add one first.",
            ),
        };
        match line.flatten() {
            Some(line) => self.run_and_play(&line),
            None => self.choice.hint = Some(obstacle.into()),
        }
    }

    /// Plays the scenario in which an acknowledged record is lost, as a detour.
    fn show_loss(&self) {
        let scenario = Scenario::named("leader-cut-off").expect("the gallery has this scenario");
        let start = Start::Run { script: scenario.script.into(), seed: scenario.seed(), at: None };
        let description = format!("The scenario “{}”, in a separate cluster.", scenario.title());
        let detour = Detour::new(&self.route, scenario.title().into(), description, self.back_label(), start);
        detour.pending.set(vec![Action::Play(!self.preferences.still)]);
        self.shell.send(ShellAction::Detour(detour));
    }

    /// Runs a command, and plays unless the user prefers reduced motion.
    pub(crate) fn run_and_play(&self, line: &str) {
        self.session.command(line);
        if !self.preferences.still && !self.session.playing() {
            self.session.play(true);
        }
    }
}

fn crash_line(scene: &Scene, selected: Option<&TopicPartition>) -> Option<String> {
    let all = selected.into_iter().chain(scene.partitions.keys()).filter(|tp| !is_system_topic(&tp.topic));
    let leader = all.filter_map(|tp| scene.partitions.get(tp)?.leader).find(|id| scene.broker_process(*id).is_up())?;
    Some(format!("crash broker {leader}"))
}

/// The command that adds a consumer to a group, reading the group's topic. Without a group, it starts a new one.
pub(crate) fn consumer_line(scene: &Scene, group: Option<&str>) -> Option<String> {
    let Some(group) = group else { return Some(Draft::new(Addition::Group, scene, None)?.line()) };
    let read = scene.groups.get(group).and_then(|view| view.members.iter().flat_map(|member| &member.assigned).next());
    member_line(scene, group, read.map(|tp| &*tp.topic))
}

/// When a producer's new setting should take effect: a second before the first fault since it started, or five seconds
/// ago if there was none. After a fault, it may be unable to finish its writes and restart.
fn before_first_fault(player: &Player, producer: &str) -> SimTime {
    let scene = player.scene();
    let host = scene.producers.get(producer).and_then(|view| scene.hosts.get(&view.host));
    let mut marks = player.chronicle().marks().iter().filter(|mark| host.is_none_or(|host| mark.at > host.since));
    let fault = marks.find(|mark| matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
    SimTime(fault.map_or((player.now() as u64).saturating_sub(5_000_000), |mark| mark.at.0.saturating_sub(1_000_000)))
}

/// The `acks` question to ask about a producer, and its label.
pub(crate) fn acks_question(scene: &Scene, producer: &Arc<str>) -> Option<(Suggestion, String)> {
    let acks = if scene.producers.get(producer)?.acks == 1 { "all" } else { "1" };
    Some((Suggestion::Acks(producer.clone(), acks), format!("What if acks={acks}?")))
}

fn click(sender: &Sender, suggestion: Suggestion) -> Callback<MouseEvent> {
    sender.callback(move |_| Action::Suggest(suggestion.clone()))
}

/// The suggestions that greet a first visit.
pub(crate) fn greeting(cluster: &Cluster) -> Html {
    let has_topic =
        cluster.session.with(|player| player.tour().is_none() && !player.scene().topics.is_empty()) == Some(true);
    let is_busy = cluster.has_drawer() || cluster.panels.toolbox || cluster.panels.inspector;
    if !cluster.preferences.suggestions
        || cluster.preferences.detail == Detail::Expert
        || cluster.route.embed
        || is_busy
        || !has_topic
    {
        return Html::default();
    }
    let one = |suggestion, name, label: &'static str, question: &'static str| {
        html! { <button class={name} onclick={click(&cluster.sender, suggestion)}>{ icon(name, 22) }<span><b>{ label }</b><small>{ question }</small></span></button> }
    };
    html! {
        <section class="try-this" aria-label="Try this">
            <h2>{ "Try this" }</h2>
            { one(Suggestion::CrashLeader, "crash", "Crash a leader", "Who takes over?") }
            { one(Suggestion::AddConsumer, "consumer", "Add a consumer", "Who stops reading?") }
            { one(Suggestion::LoseRecord, "lost", "Lose a record", "Is acks=1 safe?") }
            <button class="tbtn" onclick={click(&cluster.sender, Suggestion::Dismiss)} aria-label="Hide suggestions">{ icon("x", 14) }</button>
        </section>
    }
}

/// The buttons that a teacher has in presenter mode.
pub(crate) fn for_teacher(cluster: &Cluster) -> Html {
    let question = cluster.session.with(|player| {
        let scene = player.scene();
        let (producer, _) = scene.producers.iter().min_by_key(|(_, producer)| producer.acks == 1)?;
        acks_question(scene, producer)
    });
    let is_running = cluster.session.computes_what_if();
    html! {
        <>
            <button class="btn line" onclick={click(&cluster.sender, Suggestion::AddConsumer)}>{ "Add a consumer" }</button>
            <button class="btn line" onclick={click(&cluster.sender, Suggestion::CrashLeader)}>{ "Crash a leader" }</button>
            if cluster.route.detour {
                <button class="btn line" onclick={cluster.sender.callback(|_| bottom::open(Tab::Terminal))}>{ "Terminal" }</button>
            } else if !cluster.offers_detour() {
                <button class="btn line" onclick={click(&cluster.sender, Suggestion::LoseRecord)}>{ "Lose a record" }</button>
            }
            if let Some((question, label)) = question.flatten() {
                <button class="btn line" onclick={click(&cluster.sender, question)} disabled={is_running}>{ if is_running { "Running…".into() } else { label } }</button>
            }
        </>
    }
}
