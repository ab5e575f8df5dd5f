//! What matters now, in one sentence above the stage.

use super::choice::Choose;
use crate::app::{App, Msg};
use crate::browser::icons::icon;
use crate::panels::bottom;
use std::f64::consts::TAU;
use terrarium_model::address::Tab;
use terrarium_model::caption::{Caption, CaptionWeight, Words, names, pieces};
use terrarium_model::playback::Player;
use terrarium_model::scene::Wait;
use yew::prelude::*;

/// The caption. It has its room even when there is nothing to tell, so that the stage stays where it is.
pub(crate) fn caption(app: &App, ctx: &Context<App>) -> Html {
    let caption = app.speech.caption();
    let now = app.desk.with(Player::now).unwrap_or_default();
    let muted = app.speech.muted();
    let mute = ctx.link().callback(|_| Msg::Mute);
    html! {
        <section class={classes!("story", weight(caption))} aria-label="Story">
            if let Some(wait) = &caption.wait { { ring(wait, now, 40.0) } }
            <p><b>{ sentence(&caption.headline) }</b>{ " " }<span>{ sentence(&caption.detail) }</span></p>
            { why(app, ctx) }
            <button class="tbtn" onclick={mute} aria-pressed={muted.to_string()} aria-label="Mute announcements"
                title="Screen readers say this sentence. Mute them here">{ icon(if muted { "mute" } else { "say" }, 18) }</button>
        </section>
    }
}

/// The way from a caption to its causes, which are among the details of what it is about.
fn why(app: &App, ctx: &Context<App>) -> Html {
    let caption = app.speech.caption();
    let Some(about) = caption.about.clone().filter(|_| caption.weight > CaptionWeight::Calm) else {
        return Html::default();
    };
    let has_tab = bottom::offered(app).contains(&Tab::Inspector);
    let see = ctx.link().batch_callback(move |_: MouseEvent| {
        let details = has_tab.then_some(Msg::Tab(Tab::Inspector));
        std::iter::once(Choose::This(about.clone()).into()).chain(details).collect::<Vec<Msg>>()
    });
    html! { <button class="btn line" onclick={see} title="What led to it">{ "Why?" }</button> }
}

/// Its class by how much it matters: what is new stands out most.
pub(crate) fn weight(caption: &Caption) -> Option<&'static str> {
    match caption.weight {
        CaptionWeight::Loss => Some("loss"),
        CaptionWeight::News => Some("news"),
        CaptionWeight::Wait | CaptionWeight::State | CaptionWeight::Calm => None,
    }
}

/// A sentence with its names and what is new in it.
pub(crate) fn sentence(text: &str) -> Html {
    let name = |words: Words<'_>| match words {
        Words::Name(name) => html! { <code>{ name.to_owned() }</code> },
        Words::Plain(text) | Words::New(text) => html! { { text.to_owned() } },
    };
    let piece = |words: Words<'_>| match words {
        Words::New(text) => html! { <mark>{ for names(text).map(name) }</mark> },
        other => name(other),
    };
    pieces(text).map(piece).collect()
}

/// A deadline ring: it fills from the last sign of life to the time-out, with the seconds since then inside.
pub(crate) fn ring(wait: &Wait, now: f64, size: f64) -> Html {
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
