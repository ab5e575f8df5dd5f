//! Incidents. Each one is a lesson that's generated from a seed and named `sick-SEED`.

use crate::app::{App, Msg};
use terrarium_model::address::View;
use terrarium_model::lesson::case_name;
use yew::prelude::*;

/// Keeps seeds short enough to read out to someone.
const SEEDS: u64 = 9_999;

/// Returns a callback that opens a random incident.
pub(crate) fn open(ctx: &Context<App>) -> Callback<MouseEvent> {
    #[expect(clippy::disallowed_methods, reason = "a new case is chosen at random, outside any simulation")]
    let seed = || 1 + getrandom::u64().unwrap_or_default() % SEEDS;
    ctx.link().callback(move |_| Msg::Go(View::Lesson(case_name(seed()))))
}

/// A short introduction to incidents.
pub(crate) const ABOUT: &str =
    "Something is broken. Find the cause with Kafka’s tools, and then fix it. Every incident is different.";

/// Renders the home page's "On call" section.
pub(crate) fn section(ctx: &Context<App>) -> Html {
    html! {
        <section class="yours" aria-label="On call">
            <header class="heading"><h2>{ "On call" }</h2><p>{ ABOUT }</p></header>
            <div class="ways"><button class="btn line" onclick={open(ctx)}>{ "Start an incident" }</button></div>
        </section>
    }
}

/// Shows how many commands the learner has used, compared with par. Renders nothing in lessons without a par.
pub(crate) fn par(app: &App) -> Html {
    let Some(par) = app.session.lesson_details().par else { return Html::default() };
    html! { <p class="aside par">{ format!("Commands used: {}. Par: {par}.", app.session.commands_before_bet()) }</p> }
}
