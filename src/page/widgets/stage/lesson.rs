//! A lesson's stage, with the caption above it and the play bar below.

use super::LearnerAction;
use crate::app::held::Part;
use crate::app::{App, Msg};
use crate::browser::icons::icon;
use crate::widgets::stage::caption::{self, sentence};
use crate::widgets::stage::playbar::playbar;
use terrarium_model::lesson::Step;
use yew::prelude::*;

/// The stage. If it's `alone` on the screen, it's the page's main content, and it has a button that leads back to the text.
pub(crate) fn stage(app: &App, ctx: &Context<App>, alone: bool) -> Html {
    let upper = || {
        let caption = caption::current(app);
        let flip = ctx.link().callback(|_| Msg::Learn(LearnerAction::Flip));
        let (name, label) = match app.learner.step {
            Step::Run => ("list", "Steps"),
            Step::Task if app.learner.moves.is_solved() && app.learner.exam.is_none() => ("check", "Continue"),
            Step::Task => ("book", "Moves"),
            _ => ("book", "Text"),
        };
        html! {
            <>
                <div class={classes!("telling", caption.class)}>
                    <div>
                        <@{if alone { "h1" } else { "p" }} class="headline" tabindex={alone.then_some("-1")}>{ sentence(&caption.headline) }</@>
                        <p class="detail">{ sentence(&caption.detail) }</p>
                    </div>
                    if alone { <button class="flip" onclick={flip}>{ icon(name, 18) }{ label }</button> }
                </div>
                { crate::widgets::stage::stage(app, ctx) }
            </>
        }
    };
    html! {
        <section class="lesson-stage" role={alone.then_some("main")} aria-label="Lesson stage">
            { app.part(Part::Stage, upper) }
            { app.part(Part::Bottom, || playbar(app, ctx, Html::default())) }
        </section>
    }
}
