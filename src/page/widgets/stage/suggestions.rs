//! One-click experiments, for a first visit and for a teacher who is presenting.

use crate::base::{Sort, TopicPartition};
use crate::browser::icons::icon;
use crate::store::preferences::Preference;
use crate::widgets::cluster::{Action, Cluster, Sender};
use crate::widgets::detour::{Detour, Start};
use crate::widgets::shell::ShellAction;
use crate::widgets::terminal::TerminalAction;
use crate::widgets::text::plain_prose;
use std::cmp::Reverse;
use std::sync::Arc;
use terrarium_model::activity::{Answer, acks_what_if};
use terrarium_model::forms::{Addition, Draft, member_line};
use terrarium_model::picture::Detail;
use terrarium_model::route::Tab;
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use terrarium_model::scene::{Scene, is_system_topic};
use yew::prelude::*;

const TAKEOVER_QUESTION: &str = "Who takes over?";
const REBALANCE_QUESTION: &str = "Who stops reading?";
const OUTCOME_QUESTION: &str = "What happened?";
const ACKS_QUESTION: &str = "Is acks=1 safe?";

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
        self.selection.dismiss();
        let selected = self.partition();
        let (line, failure_hint) = match suggestion {
            Suggestion::Dismiss => return self.shell.send(ShellAction::Preference(Preference::Suggestions(false))),
            Suggestion::Acks(producer, acks) => return self.session.start_what_if(acks_what_if(&producer, acks)),
            Suggestion::LoseRecord => return self.show_loss(),
            Suggestion::CrashLeader => (
                self.session.with_player(|player| crash_line(player.scene(), selected.as_ref())),
                "No partition has a running leader. Add a topic or start a broker first.",
            ),
            Suggestion::AddConsumer => (
                self.session.with_player(|player| {
                    consumer_line(player.scene(), player.scene().groups.keys().next().map(|id| &**id))
                }),
                "There's no topic to read yet. Add one first.",
            ),
        };
        match line.flatten() {
            Some(line) => {
                self.await_episode();
                self.run_and_play(&line);
            }
            None => self.selection.hint = Some(failure_hint.into()),
        }
    }

    /// Plays the scenario in which an acknowledged record is lost, as a detour.
    fn show_loss(&self) {
        let scenario = loss_scenario();
        let start = Start::Run { script: scenario.script.into(), seed: Some(STORY_SEED), at: None };
        let description = format!("The scenario “{}”, in a separate cluster.", scenario.title());
        let detour = Detour::new(&self.route, scenario.title().into(), description, self.back_label(), start);

        // A teacher decides when to give the answer.
        let episode = (!self.route.present).then_some(Action::Tab(Tab::Episodes));
        detour.pending.set(episode.into_iter().chain([Action::Play(!self.preferences.reduced_motion)]).collect());
        self.shell.send(ShellAction::Detour(detour));
    }

    /// Returns the answer about `acks=1`, if this cluster is the detour that shows it.
    fn loss_answer(&self) -> Option<Answer> {
        (self.route.detour && self.session.title() == loss_scenario().title())
            .then(|| self.session.activity().acks.clone())?
    }

    /// Runs a command, and plays unless the user prefers reduced motion.
    pub(crate) fn run_and_play(&self, line: &str) {
        self.session.run_command(line);
        if !self.preferences.reduced_motion && !self.session.is_playing() {
            self.session.set_playing(true);
        }
    }
}

fn loss_scenario() -> &'static Scenario {
    Scenario::named("leader-cut-off").expect("the gallery has this scenario")
}

fn crash_line(scene: &Scene, selected: Option<&TopicPartition>) -> Option<String> {
    let partitions = selected.into_iter().chain(scene.partitions.keys()).filter(|tp| !is_system_topic(&tp.topic));
    let leader =
        partitions.filter_map(|tp| scene.partitions.get(tp)?.leader).find(|id| scene.broker_process(*id).is_up())?;
    Some(format!("crash broker {leader}"))
}

/// The command that adds a consumer to a group, reading the group's topic. Without a group, it starts a new one.
pub(crate) fn consumer_line(scene: &Scene, group: Option<&str>) -> Option<String> {
    let Some(group) = group else { return Some(Draft::new(Addition::Group, scene, None)?.line()) };
    let assigned =
        scene.groups.get(group).and_then(|view| view.members.iter().flat_map(|member| &member.assigned).next());
    member_line(scene, group, assigned.map(|tp| &*tp.topic))
}

/// The `acks` question to ask about a producer, and its label.
pub(crate) fn acks_question(scene: &Scene, producer: &Arc<str>) -> Option<(Suggestion, String)> {
    // Without a follower, the leader is the whole ISR.
    scene.partitions.values().find(|partition| partition.replicas.len() > 1)?;

    let acks = if scene.producers.get(producer)?.acks == 1 { "all" } else { "1" };
    Some((Suggestion::Acks(producer.clone(), acks), format!("What if acks={acks}?")))
}

fn click(sender: &Sender, suggestion: Suggestion) -> Callback<MouseEvent> {
    sender.callback(move |_| Action::Suggest(suggestion.clone()))
}

fn has_suggestions(cluster: &Cluster) -> bool {
    let has_topic = cluster.session.with_player(|player| player.tour().is_none() && !player.scene().topics.is_empty())
        == Some(true);
    let is_beginner = cluster.preferences.suggestions && cluster.preferences.detail != Detail::Expert;
    is_beginner && has_topic && !cluster.route.embed
}

/// The answers to a class's questions in a presented detour, newest first.
pub(crate) fn answers(cluster: &Cluster) -> Html {
    let mut answers = Vec::new();
    if cluster.loss_answer().is_none() {
        let activity = cluster.session.activity();
        answers.extend(activity.rebalance.clone().map(|answer| (REBALANCE_QUESTION, answer)));
        answers.extend(activity.takeover.clone().map(|answer| (TAKEOVER_QUESTION, answer)));

        // An answer about an earlier action would read as the result of the latest one.
        if let Some(outcome) = activity.outcome.clone() {
            answers.retain(|(_, answer)| answer.since >= outcome.since);
            if answers.iter().all(|(question, _)| *question != REBALANCE_QUESTION) {
                answers.push((OUTCOME_QUESTION, outcome));
            }
        }
    } else if let Some(mut answer) = cluster.loss_answer() {
        if cluster.session.playhead() < answer.since.0 as f64 {
            answer.text = "Watch what happens to the records from the producer that uses it.".into();
        }
        answers.push((ACKS_QUESTION, answer));
    }
    answers.order_by_key(|(_, answer)| Reverse(answer.since));
    if let Some((_, newest)) = answers.first_mut().filter(|(question, _)| *question != ACKS_QUESTION)
        && !cluster.session.is_playing()
        && cluster.session.playhead() <= newest.since.0 as f64
    {
        newest.text += " Click Play to find out.";
    }
    let row = |(question, answer): &(&'static str, Answer)| {
        html! { <p key={*question}><b>{ *question }</b>{ " " }{ plain_prose(&answer.text) }</p> }
    };
    let live = if cluster.preferences.is_muted { "off" } else { "polite" };
    html! {
        if !answers.is_empty() {
            <div class="try-answers">
                <section aria-label="Answers" aria-live={live} tabindex="0">{ for answers.iter().map(row) }</section>
            </div>
        }
    }
}

/// The suggestions that greet a first visit.
pub(crate) fn greeting(cluster: &Cluster) -> Html {
    if !has_suggestions(cluster) || cluster.has_drawer() {
        return Html::default();
    }
    let button = |suggestion, name, label: &'static str, question: &'static str| {
        html! {
            <button class={name} onclick={click(&cluster.sender, suggestion)} title={question}>
                { icon(name, 18) }
                <b>{ label }</b>
            </button>
        }
    };
    html! {
        <section class="try-this" aria-label="Try this">
            <h2>{ "Try this" }</h2>
            { button(Suggestion::CrashLeader, "crash", "Crash a leader", TAKEOVER_QUESTION) }
            { button(Suggestion::AddConsumer, "consumer", "Add a consumer", REBALANCE_QUESTION) }
            { button(Suggestion::LoseRecord, "lost", "Lose a record", ACKS_QUESTION) }
            <button class="tbtn" onclick={click(&cluster.sender, Suggestion::Dismiss)} aria-label="Hide suggestions">
                { icon("x", 14) }
            </button>
        </section>
    }
}

/// The buttons that a teacher has in presenter mode.
pub(crate) fn teacher_buttons(cluster: &Cluster) -> Html {
    let question = cluster.session.with_player(|player| {
        let scene = player.scene();
        let (producer, _) = scene.producers.iter().min_by_key(|(_, producer)| producer.acks == 1)?;
        acks_question(scene, producer)
    });
    let is_running = cluster.session.is_computing_what_if();
    html! {
        <>
            <button class="btn line" onclick={click(&cluster.sender, Suggestion::AddConsumer)}>
                { "Add a consumer" }
            </button>
            <button class="btn line" onclick={click(&cluster.sender, Suggestion::CrashLeader)}>
                { "Crash a leader" }
            </button>
            if cluster.route.detour {
                <button class="btn line" onclick={cluster.sender.callback(|_| Action::Terminal(TerminalAction::Open))}>
                    { "Terminal" }
                </button>
            } else if cluster.episode_list().entries.is_empty() {
                <button class="btn line" onclick={click(&cluster.sender, Suggestion::LoseRecord)}>
                    { "Lose a record" }
                </button>
            }
            if let Some((question, label)) = question.flatten() {
                <button class="btn line" onclick={click(&cluster.sender, question)} disabled={is_running}>
                    { if is_running { "Running…".into() } else { label } }
                </button>
            }
        </>
    }
}
