//! Sick clusters on the page. Each is a lesson that its seed writes, under the name `sick-SEED`.

use super::app::{App, Msg};
use super::worker::fresh_seed;
use crate::explore::Case;
use crate::view::View;
use std::cell::RefCell;
use std::rc::Rc;
use yew::prelude::*;

const PREFIX: &str = "sick-";
/// Seeds that the page draws are short enough to tell somebody.
const SEEDS: u64 = 9_999;

thread_local! {
    /// The case that was asked for last: the page asks in every frame.
    static LAST: RefCell<Option<Rc<Case>>> = const { RefCell::new(None) };
}

/// The case behind a lesson's name, if it is one.
pub(super) fn case(name: &str) -> Option<Rc<Case>> {
    let seed: u64 = name.strip_prefix(PREFIX)?.parse().ok()?;
    LAST.with_borrow_mut(|last| {
        last.take_if(|case| case.seed != seed);
        Some(last.get_or_insert_with(|| Rc::new(Case::new(seed))).clone())
    })
}

/// Opens a case by chance.
pub(super) fn open(ctx: &Context<App>) -> Callback<MouseEvent> {
    let seed = || 1 + fresh_seed() % SEEDS;
    ctx.link().callback(move |_| Msg::Go(View::Lesson(format!("{PREFIX}{}", seed()))))
}

/// What a sick cluster is, for whoever has not seen one.
pub(super) const ABOUT: &str =
    "A customer calls. Find the cause with Kafka’s tools, then cure it. A new case every time.";

/// The offer below the course.
pub(super) fn section(ctx: &Context<App>) -> Html {
    html! {
        <section class="yours" aria-label="On call">
            <header class="heading"><h2>{ "On call" }</h2><p>{ ABOUT }</p></header>
            <div class="ways"><button class="btn line" onclick={open(ctx)}>{ "Give me a sick cluster" }</button></div>
        </section>
    }
}

/// How many commands were used, beside how many are enough; nothing in other lessons.
pub(super) fn par(app: &App, name: &str) -> Html {
    let Some(case) = case(name) else { return Html::default() };
    html! { <p class="aside par">{ format!("Commands used: {}. Par: {}.", app.desk.commands_before_bet(), case.par.len()) }</p> }
}
