//! A lesson in presenter mode: one slide at a time in large type, above the stage. The prediction is a show of hands.

use super::panel::action_callback;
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
            html! {
                <>
                    { heading(&lesson.title) }
                    {
                        for lesson
                            .text
                            .get(learner.paragraph)
                            .map(|text| numbered_paragraph(text, learner.paragraph + 1, lesson.text.len()))
                    }
                </>
            }
        }
        Step::Bet => {
            html! {
                <>
                    { heading(&lesson.question) }
                    { options(ctx, lesson, step, learner.prediction, false) }
                    { learner.hands.view(ctx, lesson, false) }
                </>
            }
        }
        Step::Look => {
            html! {
                <>{ heading(&lesson.look) }{ options(ctx, lesson, step, learner.check_answer, learner.shows_answer) }</>
            }
        }
        Step::Why => explanation_slide(ctx, lesson, learner),
        Step::Task => return challenge_slide(view, ctx, lesson),
    };
    html! {
        <header
            class={classes!("slide", step.css_class())}
            aria-live={(!view.cluster.preferences.is_muted).then_some("polite")}
        >
            { text }
        </header>
    }
}

/// Tells the style sheet how long a text is, which decides how large it can be.
fn length_style(text: &str) -> String {
    format!("--letters: {}", text.chars().filter(|c| !matches!(c, '*' | '`')).count().max(1))
}

fn heading(text: &str) -> Html {
    html! { <h1 style={length_style(text)}>{ plain_prose(text) }</h1> }
}

/// Renders one of several paragraphs that take turns.
fn numbered_paragraph(text: &str, n: usize, total: usize) -> Html {
    html! {
        <p class="reason" key={n}>
            <small hidden={total == 1}>{ format!("{n} of {total}") }</small>
            <span>{ plain_prose(&terrarium_course::with_titles(text)) }</span>
        </p>
    }
}

/// Renders the options with their letters, and highlights the marked one. `shows_answer` shows the check's answer.
fn options(
    ctx: &Context<LessonView>,
    lesson: &ResolvedLesson,
    step: Step,
    marked: Option<usize>,
    shows_answer: bool,
) -> Html {
    let option_button = |(position, n): (usize, usize)| {
        let mark = ctx.link().callback(move |_| Msg::Learn(LearnerAction::MarkOption(position)));
        let is_marked = marked == Some(n);
        let is_right = shows_answer && lesson.check.answers[n].1;
        let answer = if step == Step::Look { &lesson.check.answers[n].0 } else { &lesson.choices[n].answer };
        html! {
            <button
                key={n}
                class={classes!("call", is_marked.then_some("on"), is_right.then_some("right"))}
                aria-pressed={is_marked.to_string()}
                onclick={mark}
                onmousedown={keep_focus()}
            >
                <kbd translate="no">{ letter(position) }</kbd>
                <span>
                    <b style={length_style(answer)}>{ plain_prose(answer) }</b>
                    if step == Step::Bet { <small>{ plain_prose(&lesson.choices[n].reason) }</small> }
                    if is_right { <small>{ "✓ Correct answer" }</small> }
                </span>
            </button>
        }
    };
    // The reasons share one size, which depends on the longest one and on the number of columns.
    let longest = lesson.choices.iter().map(|choice| choice.reason.chars().count()).fold(1, usize::max);
    let style = format!("--reason-letters: {}", longest * lesson.choices.len());
    html! {
        <div class="calls" {style} role="group" aria-label="Answers">
            { for lesson.order(step).into_iter().enumerate().map(option_button) }
        </div>
    }
}

/// The play bar's buttons for a show of hands, the next slide, or a challenge.
pub(crate) fn buttons(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    if !view.cluster.session.is_lesson_open() {
        return Html::default();
    }
    let button = |label: &'static str, title: &'static str, action| {
        html! {
            <button class="btn line" {title} onclick={action_callback(ctx, action)} onmousedown={keep_focus()}>
                { label }
            </button>
        }
    };
    let ((slide, _), hands) = (view.learner.slide(), &view.learner.hands);
    let is_last = view.cluster.session.lesson().is_some_and(|lesson| view.learner.is_on_last_slide(&lesson));
    html! {
        <>
            if slide.step == Step::Task {
                if !view.learner.moves.is_solved() && !view.learner.moves.is_broken() {
                    { button(
                        if view.learner.hides_moves { "Show moves" } else { "Hide moves" },
                        "The goals and the moves",
                        LearnerAction::ToggleMoves,
                    ) }
                }
                { button("Wait 10 s", "Let the cluster run", LearnerAction::RunCommand("run 10s".into())) }
                { button("Start over", "Restart the challenge", LearnerAction::StartChallenge) }
            }
            if hands.counting.is_some() {
                { button("Show the bars", "Show of hands (H)", LearnerAction::Hands(0)) }
            } else if slide.step == Step::Bet {
                { button("Count hands", "Show of hands (H)", LearnerAction::Hands(0)) }
                if hands.has_vote(0) {
                    { button("Vote again", "Count a second show of hands", LearnerAction::Hands(1)) }
                }
            }
            // During the run, the play bar has its own buttons for this.
            if slide.step != Step::Run {
                <button
                    class="tbtn"
                    aria-label="Previous slide"
                    title="Previous slide (PageUp)"
                    onclick={action_callback(ctx, LearnerAction::TurnSlide(false))}
                    onmousedown={keep_focus()}
                >
                    { crate::browser::icons::icon("left", 18) }
                </button>
            }
            if slide.step != Step::Run && (!is_last || playlist::for_route(&view.cluster.route).is_some()) {
                { button("Next slide", "Next slide (PageDown)", LearnerAction::TurnSlide(true)) }
            }
        </>
    }
}

/// Renders a challenge for the class to solve together. After the first move, its caption replaces the instruction.
///
/// The picture needs the rest of the screen, so the goals and the moves go on top of it, and only between moves.
fn challenge_slide(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Html {
    let (Some(task), moves) = (lesson.tasks.first(), &view.learner.moves) else { return Html::default() };
    let attempt = moves.attempts.first().cloned().unwrap_or_default();
    let offer = |n: usize| {
        let (label, commands) = &task.offers[n];
        let onclick = action_callback(ctx, LearnerAction::RunCommand(commands.clone()));
        html! { <button class="btn line" {onclick} onmousedown={keep_focus()}>{ plain_prose(label) }</button> }
    };
    let is_hidden = view.learner.hides_moves || moves.is_solved() || moves.is_broken() || moves.is_busy();
    html! {
        <>
            <div class="slide task">
                {
                    if moves.has_started() {
                        headline(&view.cluster)
                    } else {
                        heading(&format!("Your turn: {}", task.goal))
                    }
                }
            </div>
            <div class="your-turn" hidden={is_hidden}>
                <div>
                    { challenge::goals(
                        task.goals
                            .iter()
                            .enumerate()
                            .map(|(n, goal)| (goal, challenge::goal_state(&attempt, n, goal))),
                    ) }
                    <div class="moves" role="group" aria-label="Moves">
                        { for lesson.order(Step::Task).into_iter().map(offer) }
                    </div>
                </div>
            </div>
        </>
    }
}

/// Renders the result, first with the prediction's correct option, and then with each reason.
fn explanation_slide(ctx: &Context<LessonView>, lesson: &ResolvedLesson, learner: &Learner) -> Html {
    let correct = lesson.shown_choices().find(|(_, choice)| choice.holds);
    let reason = learner.reading.reason().and_then(|n| Some((n + 1, lesson.reasons().nth(n)?)));
    html! {
        <>
            { heading(&lesson.result()) }
            if let Some((n, text)) = reason {
                { numbered_paragraph(text, n, lesson.reasons().count()) }
            } else {
                <p class="recalled">{ "Earlier question: " }{ plain_prose(&lesson.question) }</p>
                if let Some((n, choice)) = correct {
                    <p class="held"><kbd translate="no">{ letter(n) }</kbd><b>{ plain_prose(&choice.answer) }</b></p>
                }
                { learner.hands.view(ctx, lesson, true) }
            }
        </>
    }
}
