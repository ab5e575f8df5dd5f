//! A lesson in presenter mode: one slide at a time in large type, above the stage. The prediction is a show of hands.

use super::{Learner, LearnerAction};
use super::{LessonView, Msg};
use crate::store::playlist;
use crate::widgets::presentation::{headline, keep_focus};
use crate::widgets::text::plain_prose;
use gloo::timers::callback::Timeout;
use terrarium_model::lesson::{ResolvedChoice, ResolvedLesson, Step, letter};
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Renders the slide above the stage.
pub(crate) fn slide(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    let Some(lesson) = &view.cluster.session.lesson() else { return Html::default() };
    let (learner, step) = (&view.learner, view.learner.reading.text(view.learner.step));
    let text = match step {
        Step::Run => return headline(&view.cluster),
        Step::SetUp => {
            html! { <>{ heading(&lesson.title) }{ for lesson.text.get(learner.paragraph).map(|text| numbered(text, learner.paragraph + 1, lesson.text.len())) }</> }
        }
        Step::Bet => {
            html! { <>{ heading(&lesson.question) }{ options(ctx, lesson, step, learner.bet, false) }{ hands(ctx, lesson, learner, false) }</> }
        }
        Step::Look => {
            html! { <>{ heading(&lesson.look) }{ options(ctx, lesson, step, learner.seen, learner.shows_answer) }</> }
        }
        Step::Why | Step::Task => why(ctx, lesson, learner),
    };
    html! { <header class={classes!("slide", step.word())} aria-live={(!view.cluster.preferences.muted).then_some("polite")}>{ text }</header> }
}

/// Tells the style sheet how long a text is, which decides how large it can be.
fn long(text: &str) -> String {
    format!("--letters: {}", text.chars().filter(|c| !matches!(c, '*' | '`')).count().max(1))
}

fn heading(text: &str) -> Html {
    html! { <h1 style={long(text)}>{ plain_prose(text) }</h1> }
}

/// Renders one of several paragraphs that take turns.
fn numbered(text: &str, n: usize, all: usize) -> Html {
    html! { <p class="reason" key={n}><small>{ format!("{n} of {all}") }</small><span>{ plain_prose(&terrarium_course::with_titles(text)) }</span></p> }
}

/// Renders the options with their letters, and highlights the marked one. `reveals` shows the check's answer.
fn options(
    ctx: &Context<LessonView>,
    lesson: &ResolvedLesson,
    step: Step,
    called: Option<usize>,
    reveals: bool,
) -> Html {
    let one = |(shown, n): (usize, usize)| {
        let call = ctx.link().callback(move |_| Msg::Learn(LearnerAction::Call(shown)));
        let is_called = called == Some(n);
        let is_right = reveals && lesson.check.answers[n].1;
        let answer = if step == Step::Look { &lesson.check.answers[n].0 } else { &lesson.choices[n].answer };
        html! {
            <button key={n} class={classes!("call", is_called.then_some("on"), is_right.then_some("right"))} aria-pressed={is_called.to_string()} onclick={call} onmousedown={keep_focus()}>
                <kbd translate="no">{ letter(shown) }</kbd>
                <span><b style={long(answer)}>{ plain_prose(answer) }</b>if step == Step::Bet { <small>{ plain_prose(&lesson.choices[n].reason) }</small> }if is_right { <small>{ "✓ Correct answer" }</small> }</span>
            </button>
        }
    };
    // The reasons share one size, which depends on the longest one and on the number of columns.
    let longest = lesson.choices.iter().map(|choice| choice.reason.chars().count()).fold(1, usize::max);
    let style = format!("--reason-letters: {}", longest * lesson.choices.len());
    html! { <div class="calls" {style} role="group" aria-label="Answers">{ for lesson.order(step).into_iter().enumerate().map(one) }</div> }
}

/// The play bar's buttons for a show of hands, the next slide, or a challenge.
pub(crate) fn buttons(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    if !view.cluster.session.is_lesson_open() {
        return Html::default();
    }
    let button = |label: &'static str, title: &'static str, action| {
        html! { <button class="btn line" {title} onclick={super::panel::act(ctx, action)} onmousedown={keep_focus()}>{ label }</button> }
    };
    if view.learner.step == Step::Task {
        return button("Start over", "Restart the challenge", LearnerAction::Try);
    }
    let (slide, _) = view.learner.slide();
    let is_last = view
        .cluster
        .session
        .lesson()
        .is_some_and(|lesson| slide.step == Step::Why && slide.reasons == lesson.reasons().count());
    let hands = if view.learner.is_counting { "Show the bars" } else { "Count hands" };
    html! {
        <>
            if slide.step == Step::Bet { { button(hands, "Show of hands (H)", LearnerAction::Hands) } }
            // During the run, the play bar has its own Next button.
            if slide.step != Step::Run && (!is_last || playlist::of(&view.cluster.route).is_some()) {
                { button("Next slide", "Next slide (PageDown)", LearnerAction::Turn(true)) }
            }
        </>
    }
}

/// Moves the focus to the first field of a show of hands, once it has been rendered.
pub(super) fn focus_hands() {
    let focus = || {
        let field = gloo::utils::document().query_selector(".hands input").ok().flatten();
        field.iter().map(JsCast::unchecked_ref::<HtmlInputElement>).for_each(|field| {
            // A removed element doesn't need focus.
            let _ = field.focus();
            field.select();
        });
    };
    Timeout::new(0, focus).forget();
}

/// Renders a show of hands: a field for each option while the presenter counts, and then a bar.
fn hands(ctx: &Context<LessonView>, lesson: &ResolvedLesson, learner: &Learner, reveals: bool) -> Html {
    let (all, most) = (learner.hands.iter().sum::<u32>(), learner.hands.into_iter().fold(1, u32::max));
    if all == 0 && !learner.is_counting {
        return Html::default();
    }
    let one = |(n, choice): (usize, &ResolvedChoice)| {
        let hands = learner.hands.get(n).copied().unwrap_or_default();
        if learner.is_counting {
            let oninput = ctx.link().callback(move |event: InputEvent| {
                let typed = event.target_unchecked_into::<HtmlInputElement>().value();
                Msg::Learn(LearnerAction::Count(n, typed.parse().unwrap_or_default()))
            });
            let value = if hands > 0 { hands.to_string() } else { String::new() };
            return html! { <label>{ format!("Hands for {}", letter(n)) }<input inputmode="numeric" maxlength="4" {value} {oninput} /></label> };
        }
        let (class, mark) = if reveals && choice.holds { ("right", " ✓") } else { ("", "") };
        let text = format!("{}{mark}: {hands} ({}%)", letter(n), (200 * hands + all) / (2 * all));
        html! { <div {class} style={format!("--part: {}%", 100 * hands / most)}>{ text }</div> }
    };
    // The page's shortcuts don't apply in a field.
    let onkeydown = ctx.link().batch_callback(|event: KeyboardEvent| {
        let is_done = matches!(&*event.key(), "Enter" | "Escape" | "PageDown" | "PageUp" | "h" | "H");
        is_done.then(|| {
            event.prevent_default();
            Msg::Learn(LearnerAction::Hands)
        })
    });
    html! { <div class="hands" role="group" aria-label="Show of hands" {onkeydown}>{ for lesson.shown_choices().map(one) }</div> }
}

/// Renders the result, first with the prediction's correct option, and then with each reason.
fn why(ctx: &Context<LessonView>, lesson: &ResolvedLesson, learner: &Learner) -> Html {
    let held = lesson.shown_choices().find(|(_, choice)| choice.holds);
    let reason = learner.reading.reason().and_then(|n| Some((n + 1, lesson.reasons().nth(n)?)));
    html! {
        <>
            { heading(&lesson.result()) }
            if let Some((n, text)) = reason {
                { numbered(text, n, lesson.reasons().count()) }
            } else {
                <p class="recalled">{ "Earlier question: " }{ plain_prose(&lesson.question) }</p>
                if let Some((n, choice)) = held { <p class="held"><kbd translate="no">{ letter(n) }</kbd><b>{ plain_prose(&choice.answer) }</b></p> }
                { hands(ctx, lesson, learner, true) }
            }
        </>
    }
}
