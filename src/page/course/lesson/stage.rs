//! The stage of a lesson: one sentence, the picture, and below it the time.

use super::{Learn, narrow};
use crate::app::{App, Msg};
use crate::base::SimTime;
use crate::browser::icons::icon;
use crate::panels::topic;
use crate::panels::topic::Room;
use crate::present;
use crate::stage::caption::{ring, sentence, weight};
use crate::terms::figure::px;
use gloo::utils::window;
use terrarium_model::caption::CaptionWeight;
use terrarium_model::lesson::{Step, Told};
use terrarium_model::playback::Player;
use terrarium_model::presentation::{Hall, HallShape, Subject};
use terrarium_model::timeline::MarkKind;
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Below this width the parts of a picture stand one above the other.
const NARROW: f64 = 640.0;

/// What stands above the stage before the bet where the person looks for a cause.
const HIDDEN: &str = "Something is wrong. The picture shows the cause after your bet.";

/// What is on the stage now.
pub(super) struct Shown {
    hall: Hall,
    pub(super) now: f64,
    /// The time that rings show.
    ringing: f64,
    pub(super) headline: String,
    /// Whether the story is told above it.
    pub(super) tells_story: bool,
}

impl Shown {
    /// Looks at the lesson's cluster, once there is one.
    pub(super) fn new(app: &App, told: &Told) -> Option<Self> {
        let hides = app.learner.hides_causes(told);
        let subject = told.stage_in(app.learner.step);
        let look = |player: &Player| {
            let (scene, now) = (player.scene(), player.now());
            // Where little is to move, nothing flies.
            let flights = if app.learner.still { &player.flights()[..0] } else { player.flights() };
            let hall = if hides {
                Hall::from_outside(subject, scene)
            } else {
                Hall::new(subject, scene, player.waits(), flights, now)
            };
            (hall, now)
        };
        let (hall, now) = app.desk.with(look)?;
        // And rings jump from second to second.
        let ringing = if app.learner.still { (now / 1e6).floor() * 1e6 } else { now };
        // A story of brokers would be about something that nobody sees here.
        let story = app.speech.caption();
        let headline = match subject {
            _ if hides => HIDDEN.to_owned(),
            Subject::Topic(topic) => hall.headline(topic),
            Subject::Group(group) if story.weight == CaptionWeight::Calm => hall.headline(group),
            Subject::Partition(tp) if story.weight == CaptionWeight::Calm => hall.headline(&tp.to_string()),
            _ => story.headline.clone(),
        };
        let tells_story = !hides && hall.shape != HallShape::Topic;
        Some(Self { hall, now, ringing, headline, tells_story })
    }

    /// The picture.
    pub(super) fn picture(&self, ctx: &Context<App>, room: Room) -> Html {
        match self.hall.shape {
            HallShape::Topic => topic::picture(&self.hall, room),
            HallShape::Copies | HallShape::Group if room == Room::Phone => narrow::picture(&self.hall),
            HallShape::Copies | HallShape::Group => present::stage(ctx, &self.hall, self.ringing),
        }
    }
}

/// The stage.
pub(crate) fn stage(app: &App, ctx: &Context<App>, told: &Told) -> Html {
    let is_narrow = window().inner_width().ok().and_then(|width| width.as_f64()).is_some_and(|width| width < NARROW);
    let Some(shown) = Shown::new(app, told) else { return Html::default() };
    let Shown { now, ringing, tells_story, .. } = shown;
    let story = app.speech.caption();
    // A story is said elsewhere on the page.
    let is_said = !tells_story && !app.speech.muted();
    html! {
        <section class="lesson-stage" aria-label="Stage">
            <div class={classes!("telling", tells_story.then(|| weight(story)).flatten())}>
                if let (Some(wait), true) = (&story.wait, tells_story) { { ring(wait, ringing, 52.0) } }
                <p aria-live={is_said.then_some("polite")}>{ sentence(&shown.headline) }</p>
            </div>
            <div class="lesson-picture">{ shown.picture(ctx, if is_narrow { Room::Phone } else { Room::Page }) }</div>
            { time(app, ctx, told, now) }
        </section>
    }
}

/// The time of the run: what has been written so far, and the present, which can be dragged once it is over.
pub(super) fn time(app: &App, ctx: &Context<App>, told: &Told, now: f64) -> Html {
    let (from, to) = (told.moments.begin.0 as f64, told.moments.end.0 as f64);
    let (to, step) = (to.max(now).max(from + 1.0), app.learner.step);
    let place = |at: f64| ((at - from) / (to - from)).clamp(0.0, 1.0) * 1_000.0;
    let seen = if step >= Step::Look { f64::MAX } else { now };
    let is_seen = |at: f64| at >= from && at <= seen;
    let hides = app.learner.hides_causes(told);
    let look = |player: &Player| {
        let chronicle = player.chronicle();
        let writes = player.scene().partitions.keys().filter(|tp| !terrarium_model::scene::is_system_topic(&tp.topic));
        let writes = writes.flat_map(|tp| chronicle.writes().of(tp).iter().map(|write| write.at.0 as f64));
        let deeds =
            chronicle.marks().iter().filter(|mark| !hides && mark.kind.is_command() && mark.kind != MarkKind::Command);
        let deeds = deeds.map(|mark| (mark.at.0 as f64, mark.kind == MarkKind::Repair));
        (writes.filter(|at| is_seen(*at)).collect::<Vec<_>>(), deeds.filter(|(at, _)| is_seen(*at)).collect::<Vec<_>>())
    };
    let (writes, deeds) = app.desk.with(look).unwrap_or_default();
    let playing = app.desk.playing() && !app.desk.has_arrived();
    let drag = ctx.link().batch_callback(move |event: InputEvent| {
        let input = event.target()?.dyn_into::<HtmlInputElement>().ok()?;
        let part = input.value_as_number() / 1_000.0;
        Some(Msg::Learn(Learn::See(SimTime((from + part * (to - from)) as u64))))
    });
    let deed = |(at, repair): &(f64, bool)| {
        let class = if *repair { "deed repair" } else { "deed" };
        html! { <circle {class} cx={px(place(*at))} cy="20" r="8" /> }
    };
    // For a hall it only shows: it must not take the clicker's keys.
    let fixed = app.address.present || !matches!(step, Step::Look | Step::Why);
    html! {
        <div class="lesson-time">
            <span class="state">{ icon(if playing { "play" } else { "pause" }, 18) }</span>
            <span class="clock" role="timer" aria-live="off" aria-label="World clock, seconds since start">{ format!("{:.1}", now / 1e6) }<small>{ " s" }</small></span>
            <div class="run">
                <svg viewBox="0 0 1000 40" preserveAspectRatio="none" aria-hidden="true">
                    <rect class="ground" x="0" y="8" width="1000" height="24" />
                    { for writes.iter().map(|at| html! { <rect class="write" x={px(place(*at) - 2.0)} y="10" width="4" height="20" /> }) }
                    { for deeds.iter().map(deed) }
                    <path class="now" d={format!("M{:.1} 0V40", place(now))} />
                </svg>
                <input type="range" min="0" max="1000" step="1" value={format!("{:.0}", place(now))} disabled={fixed} oninput={drag}
                    aria-label="Moment of the run" aria-valuetext={format!("{:.1} seconds", now / 1e6)} />
            </div>
        </div>
    }
}
