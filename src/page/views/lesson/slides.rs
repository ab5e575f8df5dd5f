//! A lesson in presenter mode: one slide at a time in large type, above the stage. The prediction is a show of hands.

use super::panel::act;
use super::{Learner, LearnerAction, challenge};
use super::{LessonView, Msg};
use crate::store::playlist;
use crate::widgets::presentation::{headline, keep_focus};
use crate::widgets::text::plain_prose;
use terrarium_model::lesson::{ResolvedLesson, Step, letter};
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
            html! { <>{ heading(&lesson.question) }{ options(ctx, lesson, step, learner.bet, false) }{ learner.hands.view(ctx, lesson, false) }</> }
        }
        Step::Look => {
            html! { <>{ heading(&lesson.look) }{ options(ctx, lesson, step, learner.seen, learner.shows_answer) }</> }
        }
        Step::Why => why(ctx, lesson, learner),
        Step::Task => return your_turn(view, ctx, lesson),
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
    html! { <p class="reason" key={n}><small hidden={all == 1}>{ format!("{n} of {all}") }</small><span>{ plain_prose(&terrarium_course::with_titles(text)) }</span></p> }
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
        html! { <button class="btn line" {title} onclick={act(ctx, action)} onmousedown={keep_focus()}>{ label }</button> }
    };
    let ((slide, _), hands) = (view.learner.slide(), &view.learner.hands);
    let is_last = view.cluster.session.lesson().is_some_and(|lesson| view.learner.is_on_last_slide(&lesson));
    html! {
        <>
            if slide.step == Step::Task {
                if !view.learner.moves.is_solved() && !view.learner.moves.is_broken() {
                    { button(if view.learner.hides_moves { "Show moves" } else { "Hide moves" }, "The goals and the moves", LearnerAction::ToggleMoves) }
                }
                { button("Wait 10 s", "Let the cluster run", LearnerAction::Do("run 10s".into())) }
                { button("Start over", "Restart the challenge", LearnerAction::Try) }
            }
            if hands.counting.is_some() {
                { button("Show the bars", "Show of hands (H)", LearnerAction::Hands(0)) }
            } else if slide.step == Step::Bet {
                { button("Count hands", "Show of hands (H)", LearnerAction::Hands(0)) }
                if hands.has_vote(0) { { button("Vote again", "Count a second show of hands", LearnerAction::Hands(1)) } }
            }
            // During the run, the play bar has its own buttons for this.
            if slide.step != Step::Run {
                <button class="tbtn" aria-label="Previous slide" title="Previous slide (PageUp)" onclick={act(ctx, LearnerAction::Turn(false))}
                    onmousedown={keep_focus()}>{ crate::browser::icons::icon("left", 18) }</button>
            }
            if slide.step != Step::Run && (!is_last || playlist::of(&view.cluster.route).is_some()) {
                { button("Next slide", "Next slide (PageDown)", LearnerAction::Turn(true)) }
            }
        </>
    }
}

/// Renders a challenge for the class to solve together. After the first move, its caption replaces the instruction.
///
/// The picture needs the rest of the screen, so the goals and the moves go on top of it, and only between moves.
fn your_turn(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let (Some(task), moves) = (lesson.tasks.first(), &view.learner.moves) else { return Html::default() };
    let attempt = moves.attempts.first().cloned().unwrap_or_default();
    let offer = |n: usize| {
        let (label, commands) = &task.offers[n];
        let onclick = act(ctx, LearnerAction::Do(commands.clone()));
        html! { <button class="btn line" {onclick} onmousedown={keep_focus()}>{ plain_prose(label) }</button> }
    };
    let is_hidden = view.learner.hides_moves || moves.is_solved() || moves.is_broken() || moves.is_busy();
    html! {
        <>
            <div class="slide task">
                { if moves.has_started() { headline(&view.cluster) } else { heading(&format!("Your turn: {}", task.goal)) } }
            </div>
            <div class="your-turn" hidden={is_hidden}><div>
                { challenge::goals(task.goals.iter().enumerate().map(|(n, goal)| (goal, challenge::state(&attempt, n, goal)))) }
                <div class="moves" role="group" aria-label="Moves">{ for lesson.order(Step::Task).into_iter().map(offer) }</div>
            </div></div>
        </>
    }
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
                { learner.hands.view(ctx, lesson, true) }
            }
        </>
    }
}
