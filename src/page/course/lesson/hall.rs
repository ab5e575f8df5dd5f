//! A lesson for a hall: one text at a time in large type, and the picture below it. The bet is a show of hands.

use super::panel::plain_prose;
use super::stage::{Shown, time};
use super::{Learn, Learner};
use crate::app::{App, Msg};
use crate::panels::topic::Room;
use crate::stage::caption::{sentence, weight};
use terrarium_model::caption::CaptionWeight;
use terrarium_model::lesson::{Step, Told, ToldChoice, letter};
use yew::prelude::*;

/// The lesson that is open.
pub(crate) fn hall(app: &App, ctx: &Context<App>) -> Html {
    let Some(told) = app.desk.lesson() else { return Html::default() };
    let Some(shown) = Shown::new(app, &told) else { return Html::default() };
    let step = app.learner.reading.text(app.learner.step);
    // The story is said elsewhere on the page.
    let is_said = step != Step::Run && !app.speech.muted();
    html! {
        <>
            <header class={classes!("slide", step.word())} aria-live={is_said.then_some("polite")}>{ text(app, ctx, &told, &shown, step) }</header>
            <div class="slide-picture">{ shown.picture(ctx, Room::Hall) }</div>
            { time(app, ctx, &told, shown.now) }
        </>
    }
}

fn text(app: &App, ctx: &Context<App>, told: &Told, shown: &Shown, step: Step) -> Html {
    let learner = &app.learner;
    match step {
        Step::SetUp => html! { <>{ heading(&told.title) }{ for told.text.iter().map(|text| paragraph(text)) }</> },
        Step::Bet => html! { <>{ heading(&told.question) }{ options(ctx, told, learner.bet, true) }</> },
        Step::Run => running(app, told, shown),
        Step::Look => html! { <>{ heading(&told.look) }{ options(ctx, told, learner.seen, false) }</> },
        Step::Why | Step::Task => why(told, learner),
    }
}

/// Tells the style sheet how long a text is, which decides how large it can be.
fn long(text: &str) -> String {
    format!("--letters: {}", text.chars().filter(|c| !matches!(c, '*' | '`')).count().max(1))
}

fn heading(text: &str) -> Html {
    html! { <h1 style={long(text)}>{ plain_prose(text) }</h1> }
}

fn paragraph(text: &str) -> Html {
    html! { <p>{ plain_prose(text) }</p> }
}

/// The options with their letters. The one that is called is marked.
fn options(ctx: &Context<App>, told: &Told, called: Option<usize>, with_reasons: bool) -> Html {
    let one = |(n, choice): (usize, &ToldChoice)| {
        let call = ctx.link().callback(move |_| Msg::Learn(Learn::Call(n)));
        // A press takes no focus: the space bar goes on.
        let stay = Callback::from(|event: MouseEvent| event.prevent_default());
        let is_called = called == Some(n);
        html! {
            <button key={n} class={classes!("call", is_called.then_some("on"))} aria-pressed={is_called.to_string()} onclick={call} onmousedown={stay}>
                <kbd>{ letter(n) }</kbd>
                <span><b style={long(&choice.answer)}>{ plain_prose(&choice.answer) }</b>if with_reasons { <small>{ plain_prose(&choice.reason) }</small> }</span>
            </button>
        }
    };
    html! { <div class="calls" role="group" aria-label="Answers">{ for told.choices.iter().enumerate().map(one) }</div> }
}

/// What happens now, or what to look at until something does.
fn running(app: &App, told: &Told, shown: &Shown) -> Html {
    let story = app.speech.caption();
    let mut watch = told.watch.iter().map(String::as_str);
    let headline = Some(shown.headline.as_str()).filter(|text| !text.is_empty()).or_else(|| watch.next());
    let detail = Some(story.detail.as_str())
        .filter(|text| shown.tells_story && story.weight > CaptionWeight::Calm && !text.is_empty());
    let headline = headline.unwrap_or_default();
    html! {
        <div class={classes!("caption-of-run", shown.tells_story.then(|| weight(story)).flatten())}>
            <h1 style={long(headline)}>{ sentence(headline) }</h1>
            <p>{ sentence(detail.or_else(|| watch.next()).unwrap_or_default()) }</p>
        </div>
    }
}

/// What happened, the option that held, and one reason.
fn why(told: &Told, learner: &Learner) -> Html {
    let held = told.choices.iter().enumerate().find(|(_, choice)| choice.holds);
    let reason = learner.reading.reason().and_then(|n| Some((n + 1, told.reasons().nth(n)?)));
    html! {
        <>
            { heading(&told.result()) }
            if let Some((n, choice)) = held { <p class="held"><kbd>{ letter(n) }</kbd><b>{ plain_prose(&choice.answer) }</b></p> }
            if let Some((n, text)) = reason { <p class="reason" key={n}><small>{ format!("{n} of {}", told.reasons().count()) }</small><span>{ plain_prose(text) }</span></p> }
        </>
    }
}
