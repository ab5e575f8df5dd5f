//! The caption above the stage: a tour's current step, or else what matters in the cluster right now.

use super::choice::SelectAction;
use crate::app::panels::Panel;
use crate::app::{App, Msg};
use crate::browser::icons::icon;
use crate::course::lesson::panel::takes_turns;
use std::f64::consts::TAU;
use terrarium_model::caption::{CaptionSpan, CaptionWeight, names, pieces};
use terrarium_model::lesson::Step;
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;
use terrarium_model::scene::{Scene, Tone, Wait};
use yew::prelude::*;

/// The caption before the prediction, in a lesson that asks for a cause.
const HIDDEN: &str = "Something is wrong. The stage shows only the symptoms for now.";

/// The text above the stage.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Narration {
    pub(crate) headline: String,
    /// The second line. It can be empty.
    pub(crate) detail: String,
    /// The class that colors the emphasized phrase.
    pub(crate) class: &'static str,
    /// Whether it's the live caption, as opposed to a step or a lesson's own text.
    pub(crate) is_live: bool,
}

/// The caption that applies now, in any view.
pub(crate) fn current(app: &App) -> Narration {
    let step =
        app.session.current_step().and_then(|n| app.session.with(|player| player.tour()?.steps.get(n).cloned())?);
    if let Some(step) = step {
        return Narration { headline: step.caption, detail: step.detail, class: tone_class(step.tone), is_live: false };
    }
    let live = app.speech.caption();
    if let Some(lesson) = app.session.lesson() {
        // Where the challenge's text is hidden, the stage says how it went.
        let is_alone = app.address.present || takes_turns(app);
        if let Some((is_solved, text)) = app.learner.outcome(&lesson).filter(|_| is_alone) {
            let (headline, class) = if is_solved { ("*Solved!*", "tone-plain") } else { ("*Not yet.*", "tone-bad") };
            return Narration { headline: headline.into(), detail: text.into(), class, is_live: false };
        }
        let subject = lesson.stage_in(app.learner.step);
        let headline = match subject {
            _ if app.hides_causes() => Some(HIDDEN.to_owned()),
            _ if app.learner.step == Step::Run && app.session.is_in_tour() => lesson.watch.first().cloned(),
            // The live caption talks about brokers, which a lesson about a topic hasn't introduced.
            Subject::Topic(_) => app.session.with(|player| summary(subject, player.scene())),
            _ if live.weight == CaptionWeight::Calm => app.session.with(|player| summary(subject, player.scene())),
            _ => None,
        };
        match (headline, app.learner.latest_move(&lesson)) {
            (Some(detail), Some(label)) => {
                return Narration {
                    headline: format!("Your move: *{label}*"),
                    detail,
                    class: "tone-plain",
                    is_live: false,
                };
            }
            (Some(headline), None) => return Narration { headline, ..Narration::default() },
            (None, _) => {}
        }
    }
    let class = match live.weight {
        CaptionWeight::Loss => "tone-bad",
        CaptionWeight::Wait | CaptionWeight::State => "tone-warn",
        CaptionWeight::News | CaptionWeight::Calm => "tone-plain",
    };
    Narration { headline: live.headline.clone(), detail: live.detail.clone(), class, is_live: true }
}

/// The class that gives a step its color.
pub(crate) fn tone_class(tone: Tone) -> &'static str {
    match tone {
        Tone::Quiet | Tone::Plain => "tone-plain",
        Tone::Warn => "tone-warn",
        Tone::Bad => "tone-bad",
    }
}

/// Describes a lesson's subject while nothing is happening.
fn summary(subject: &Subject, scene: &Scene) -> String {
    let count = |n: i64, noun: &str| match n {
        0 => format!("no {noun}s"),
        1 => format!("1 {noun}"),
        n => format!("{n} {noun}s"),
    };
    match subject {
        Subject::Partition(tp) => match scene.partitions.get(tp).and_then(|partition| partition.leader) {
            Some(leader) => format!("Broker {leader} leads `{tp}`."),
            None => format!("`{tp}` has no leader."),
        },
        Subject::Group(id) => {
            let members = scene.groups.get(id).map_or(0, |group| group.members.len());
            format!("The group `{id}` has {}.", count(members as i64, "consumer"))
        }
        Subject::Topic(topic) if !scene.topics.contains_key(topic) => format!("The topic `{topic}` doesn't exist yet."),
        Subject::Topic(topic) => {
            let logs =
                scene.partitions.keys().filter(|tp| tp.topic == *topic).filter_map(|tp| scene.foremost_replica(tp));
            format!("The topic `{topic}` has received {}.", count(logs.map(|log| log.leo).sum(), "record"))
        }
    }
}

/// The sandbox's caption. Its height is fixed, so the stage doesn't move when the text changes.
pub(crate) fn caption(app: &App, ctx: &Context<App>) -> Html {
    let mut caption = current(app);
    if app.preferences.greets
        && app.has_panels()
        && !app.has_drawer()
        && caption.is_live
        && app.speech.caption().weight == CaptionWeight::Calm
    {
        caption.detail = "*Click anything* to change it.".into();
    }
    if caption.is_live && app.session.is_in_tour() && !app.session.playing() {
        caption.detail = "*Play* the scenario, or take it one step at a time.".into();
    }
    let now = app.session.with(Player::now).unwrap_or_default();
    let muted = app.speech.muted();
    let mute = ctx.link().callback(|_| Msg::Mute);
    let wait = app.speech.caption().wait.as_ref().filter(|_| caption.is_live);
    html! {
        <section class={classes!("story", caption.class, app.session.is_in_tour().then_some("with-steps"))} aria-label="Caption">
            if let Some(wait) = wait { { ring(wait, now, 32.0) } }
            <p title={caption.detail.replace(['`', '*'], "")}><b>{ sentence(&caption.headline) }</b>{ " " }<span>{ sentence(&caption.detail) }</span></p>
            if caption.is_live && app.has_panels() { { why(app, ctx) } }
            <button class="tbtn" onclick={mute} aria-pressed={muted.to_string()} aria-label="Mute announcements"
                title="Stop screen readers from announcing captions">{ icon(if muted { "mute" } else { "say" }, 18) }</button>
        </section>
    }
}

/// Renders the button that opens the inspector at the caption's subject, where its causes are listed.
fn why(app: &App, ctx: &Context<App>) -> Html {
    let caption = app.speech.caption();
    let Some(about) = caption.about.clone().filter(|_| caption.weight > CaptionWeight::Calm) else {
        return Html::default();
    };
    let see = ctx
        .link()
        .batch_callback(move |_| vec![SelectAction::This(about.clone()).into(), Msg::Panel(Panel::Inspector, true)]);
    html! { <button class="btn line" onclick={see} title="What led to it">{ "Why?" }</button> }
}

/// Renders a caption, with names as code and the emphasized phrase highlighted.
pub(crate) fn sentence(text: &str) -> Html {
    let name = |words: CaptionSpan<'_>| match words {
        CaptionSpan::Name(name) => html! { <code>{ name.to_owned() }</code> },
        CaptionSpan::Plain(text) | CaptionSpan::New(text) => html! { { text.to_owned() } },
    };
    let piece = |words: CaptionSpan<'_>| match words {
        CaptionSpan::New(text) => html! { <mark>{ for names(text).map(name) }</mark> },
        other => name(other),
    };
    pieces(text).map(piece).collect()
}

/// Renders a countdown ring. It fills between the last heartbeat and the timeout, and shows the elapsed seconds inside.
fn ring(wait: &Wait, now: f64, size: f64) -> Html {
    let Some(part) = wait.fraction(now) else { return Html::default() };
    let seconds = ((now - wait.since.0 as f64) / 1e6).max(0.0);
    let length = 17.0 * TAU;
    let done = format!("{:.1} {length:.1}", part * length);
    html! {
        <svg class={classes!("deadline", wait.overdue.then_some("late"))} viewBox="0 0 40 40" width={size.to_string()} height={size.to_string()} aria-hidden="true">
            <circle cx="20" cy="20" r="17" />
            <circle class="part" cx="20" cy="20" r="17" stroke-dasharray={done} transform="rotate(-90 20 20)" />
            <text x="20" y="25.2" text-anchor="middle">{ format!("{seconds:.0}") }</text>
        </svg>
    }
}
