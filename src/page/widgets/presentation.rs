//! Presenter mode: the caption and the stage in large type. It's laid out for 1280 × 720 and grows with the screen.

pub(crate) mod class;
pub(crate) mod notes;
pub(crate) mod speaker;

use crate::app::held::Part;
use crate::app::{App, Msg, notices};
use crate::browser::icons::icon;
use crate::course::lesson;
use crate::session::Phase;
use crate::widgets::stage::caption::{self, sentence};
use crate::widgets::stage::playbar::playbar;
use crate::widgets::stage::{self, suggestions, tools};
use terrarium_model::lesson::Step;
use yew::prelude::*;

/// Renders the presentation of a session or a lesson.
pub(super) fn hall(app: &App, ctx: &Context<App>) -> Html {
    if class::is_on_cover(&app.address) {
        return html! { <main key="cover" class="hall">{ class::cover(app, ctx) }{ blank(app) }</main> };
    }
    let has_slides = app.session.is_for_lessons() && app.learner.step != Step::Task;
    let buttons = || {
        html! {
            <>
                if !has_slides && !app.session.is_for_lessons() { { suggestions::for_teacher(app, ctx) } }
                if has_slides { { lesson::hall::buttons(app, ctx) } }
                <button class="to-notes" onclick={ctx.link().callback(|_| Msg::ShowCode)} onmousedown={lesson::hall::keep_focus()} title="Show the QR code (Q)">{ "QR" }</button>
                { speaker::button(app) }{ exit_button(ctx) }
            </>
        }
    };
    html! {
        <main key="hall" class="hall">
            { if app.session.phase() == Phase::Open { notices::crash(app, ctx) } else { app.news(ctx) } }
            { app.part(Part::Top, || if has_slides { lesson::slide(app, ctx) } else { headline(app) }) }
            { app.part(Part::Stage, || html! { <>{ stage::stage(app, ctx) }{ tools::hint(app) }{ trouble(app) }</> }) }
            { app.part(Part::Bottom, || playbar(app, ctx, buttons())) }
            if app.shows_code { { class::current_code(app, ctx) } }
            { blank(app) }
        </main>
    }
}

fn blank(app: &App) -> Html {
    html! { if app.blank { <div class="blank" role="img" aria-label="Blank screen"></div> } }
}

fn exit_button(ctx: &Context<App>) -> Html {
    html! { <button class="tbtn" onclick={ctx.link().callback(|_| Msg::Present)} aria-label="Exit presenter mode" title="Exit presenter mode (Esc)">{ icon("x", 18) }</button> }
}

/// The caption in large type.
pub(crate) fn headline(app: &App) -> Html {
    let caption = caption::current(app);
    let letters = caption.headline.chars().filter(|c| !matches!(c, '*' | '`')).count().max(1);
    html! {
        <header class={classes!("caption", caption.class)}>
            <h1 style={format!("--letters: {letters}")}>{ sentence(&caption.headline) }</h1>
            <p>{ sentence(&caption.detail) }</p>
        </header>
    }
}

/// A guarantee that is broken, or the reason why a what-if couldn't run.
fn trouble(app: &App) -> Html {
    if app.session.is_for_lessons() && app.learner.step != Step::Task {
        return Html::default();
    }
    let broken =
        app.session.with(|player| player.scene().laws.iter().find(|law| !law.holds).map(|law| law.title.clone()));
    let text = broken.flatten().map(|law| format!("Broken guarantee: {law}")).or(app.session.branches().refused);
    html! { if let Some(text) = text { <p class="broken" role="status">{ icon("x", 20) }{ text }</p> } }
}
