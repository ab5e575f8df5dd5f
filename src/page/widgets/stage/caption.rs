//! The caption above the stage: a tour's current step, or else what matters in the cluster right now.

use crate::widgets::cluster::Cluster;
use std::f64::consts::TAU;
use terrarium_model::caption::{CaptionSpan, CaptionWeight, latest_event, names, pieces, subject_summary};
use terrarium_model::lesson::Step;
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;
use terrarium_model::scene::{Tone, Wait};
use terrarium_model::stage::Selection;
use yew::prelude::*;

/// The caption before the prediction, in a lesson that asks for a cause.
const CAUSES_HIDDEN_CAPTION: &str = "Something is wrong. The stage shows only the symptoms for now.";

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

/// The caption that applies now, in any view. It calls each partition what the stage calls it.
pub(crate) fn current(cluster: &Cluster) -> Narration {
    let mut caption = choose_caption(cluster);
    if let Some((is_solved, text)) = cluster.lesson.outcome.clone().filter(|_| cluster.session.current_step().is_none())
    {
        let (headline, class) = if is_solved { ("*Solved!*", "tone-plain") } else { ("*Not yet.*", "tone-bad") };
        let detail = text.or_else(|| cluster.lesson.latest_move.clone()).unwrap_or_default();
        caption = Narration { headline: headline.into(), detail, class, is_live: false };
    }
    cluster.canvas.screen.with(|screen| {
        caption.headline = screen.picture().apply_aliases(&caption.headline);
        caption.detail = screen.picture().apply_aliases(&caption.detail);
    });
    caption
}

/// Chooses the caption's source: the tour's current step if there is one, or else the lesson or the live caption.
fn choose_caption(cluster: &Cluster) -> Narration {
    if let Some(reason) = cluster.lesson.not_ready {
        let detail = "You can make a move when that’s done.".into();
        return Narration { headline: reason.into(), detail, class: "tone-plain", is_live: false };
    }
    let step = cluster
        .session
        .current_step()
        .and_then(|n| cluster.session.with_player(|player| player.tour()?.steps.get(n).cloned())?);
    if let Some(step) = step {
        return Narration { headline: step.caption, detail: step.detail, class: tone_class(step.tone), is_live: false };
    }
    let live = cluster.announcer.caption();
    if let Some(lesson) = cluster.session.lesson() {
        let subject = lesson.stage_in(cluster.lesson.step);
        let headline = match subject {
            _ if cluster.lesson.hides_causes => Some(CAUSES_HIDDEN_CAPTION.to_owned()),
            _ if cluster.lesson.step == Step::Run && cluster.session.is_in_tour() => {
                lesson.watch.first().map(|text| format!("Coming up: {text}"))
            }
            _ if cluster.lesson.step == Step::Task => {
                let event = cluster.session.with_player(|player| {
                    // An event from before the latest move would read as that move's result.
                    let mut cast = cluster.canvas.options.borrow().cast(player);
                    cast.judged_from = cast.judged_from.max(cluster.lesson.moved_at);
                    latest_event(player.scene(), &cast)
                });
                // A wait explains why nothing is happening, and a loss matters more than anything that is.
                let is_broker_event = live.weight > CaptionWeight::Calm && matches!(subject, Subject::Partition(_));
                let is_live = is_broker_event || matches!(live.weight, CaptionWeight::Wait | CaptionWeight::Loss);

                // A challenge starts from the run's result.
                let is_fresh = cluster.session.playhead() <= lesson.moments.end.0 as f64 && !cluster.lesson.is_graded;
                event
                    .flatten()
                    .or_else(|| is_fresh.then(|| lesson.result()))
                    .or_else(|| cluster.session.with_player(|it| subject_summary(subject, it.scene())))
                    .filter(|_| !is_live)
            }
            // The live caption talks about brokers, which a lesson about a topic hasn't introduced.
            Subject::Topic(_) => cluster.session.with_player(|player| subject_summary(subject, player.scene())),
            _ if live.weight == CaptionWeight::Calm => {
                cluster.session.with_player(|player| subject_summary(subject, player.scene()))
            }
            _ => None,
        };
        if let Some(headline) = headline {
            let latest = cluster.lesson.latest_move.as_ref().filter(|_| cluster.lesson.step == Step::Task);
            let detail = latest.cloned().unwrap_or_default();
            return Narration { headline, detail, class: "tone-plain", is_live: false };
        }
    }
    // The group's own captions start only when its coordinator hears from the new consumer.
    let is_vague = live.weight == CaptionWeight::State && matches!(live.about, Some(Selection::Group(_)));
    if (is_vague || live.weight == CaptionWeight::Calm)
        && let Some(headline) = cluster.session.activity().joining.clone()
    {
        return Narration { headline, class: "tone-warn", ..Narration::default() };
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

/// The sandbox's caption, with `status` at its end. It has room for two lines, so the stage rarely moves when the text
/// changes.
pub(crate) fn caption(cluster: &Cluster, status: Html) -> Html {
    let mut caption = current(cluster);
    if cluster.preferences.suggestions
        && cluster.has_panels()
        && !cluster.has_drawer()
        && caption.is_live
        && cluster.announcer.caption().weight == CaptionWeight::Calm
        && cluster.announcer.why_target(&cluster.session).is_none()
    {
        caption.detail = "Click a power button to crash something, or *click anything* to change it.".into();
    }
    if caption.is_live && cluster.session.is_in_tour() && !cluster.session.is_playing() {
        caption.detail = "*Play* the scenario, or take it one step at a time.".into();
    }
    let now = cluster.session.with_player(Player::now).unwrap_or_default();
    let wait = cluster.announcer.caption().wait.as_ref().filter(|_| caption.is_live);
    html! {
        <section
            class={classes!("story", caption.class, cluster.session.is_in_tour().then_some("with-steps"))}
            aria-label="Caption"
        >
            if let Some(wait) = wait { { countdown_ring(wait, now, 32.0) } }
            <p>
                <b>{ render_caption(&caption.headline) }</b>{ " " }
                <span>{ render_caption(&caption.detail) }</span>
            </p>
            { status }
        </section>
    }
}

/// Renders a caption, with names as code and the emphasized phrase highlighted.
pub(crate) fn render_caption(text: &str) -> Html {
    let name = |span: CaptionSpan<'_>| match span {
        CaptionSpan::Name(name) => html! { <code translate="no">{ name.to_owned() }</code> },
        CaptionSpan::Plain(text) | CaptionSpan::New(text) => html! { { text.to_owned() } },
    };
    let piece = |span: CaptionSpan<'_>| match span {
        CaptionSpan::New(text) => html! { <mark>{ for names(text).map(name) }</mark> },
        other => name(other),
    };
    pieces(text).map(piece).collect()
}

/// Renders a countdown ring. It fills between the last heartbeat and the timeout, and shows the seconds left inside.
fn countdown_ring(wait: &Wait, now: f64, size: f64) -> Html {
    let Some((fraction, until)) = wait.fraction(now).zip(wait.until) else { return Html::default() };
    let seconds = ((until.0 as f64 - now) / 1e6).max(0.0);
    let length = 17.0 * TAU;
    let dash_array = format!("{:.1} {length:.1}", fraction * length);
    html! {
        <svg
            class={classes!("deadline", wait.overdue.then_some("late"))}
            viewBox="0 0 40 40"
            width={size.to_string()}
            height={size.to_string()}
            aria-hidden="true"
        >
            <circle cx="20" cy="20" r="17" />
            <circle class="part" cx="20" cy="20" r="17" stroke-dasharray={dash_array} transform="rotate(-90 20 20)" />
            <text x="20" y="25.2" text-anchor="middle">{ seconds.ceil().to_string() }</text>
        </svg>
    }
}
