//! The verdicts on a learner's prediction and on their answer to the Check question. Each one names the answer.

use super::panel::action_callback;
use super::{LearnerAction, LessonView, Msg};
use crate::browser::icons::icon;
use crate::widgets::cluster::Action;
use crate::widgets::text::{plain_prose, prose};
use terrarium_model::compare::Sides;
use terrarium_model::lesson::{ResolvedLesson, check_reasons};
use terrarium_model::route::Dialog;
use yew::prelude::*;

/// A box that says clearly whether something went right.
pub(super) fn verdict(is_good: bool, title: &'static str, details: Html) -> Html {
    html! {
        <div class={classes!("verdict", if is_good { "right" } else { "wrong" })}>
            <strong><i>{ icon(if is_good { "check" } else { "x" }, 18) }</i>{ title }</strong>{ details }
        </div>
    }
}

/// Renders a sentence that ends by quoting an answer.
fn quote(start: &str, answer: &str) -> Html {
    html! { <p>{ format!("{start} “") }<b>{ plain_prose(answer.trim_end_matches('.')) }</b>{ ".”" }</p> }
}

/// Shows whether the learner's prediction was right or wrong, with its feedback.
pub(super) fn prediction(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Option<Html> {
    let index = view.learner.prediction?;
    let choice = lesson.choices.get(index)?;
    let right = lesson.correct_choice().filter(|_| !choice.holds).map(|right| &lesson.choices[right].answer);

    let replies = choice.reply.iter().chain(choice.elsewhere.iter().filter(|_| !choice.holds));
    let compare = ctx.link().callback(move |_| Msg::Cluster(Action::Open(Dialog::Compare(Sides::Bet(index)))));
    let details = html! {
        <>
            { quote(if lesson.asks_why { "You answered" } else { "You predicted" }, &choice.answer) }
            { right.map(|answer| quote("The answer is", answer)) }
            <p>{ for replies.map(|text| html! { <>{ prose(text, lesson) }{ " " }</> }) }</p>
            if choice.holds_elsewhere && !choice.holds {
                <button class="link" onclick={compare}>{ "See when you’d be right" }</button>
            }
        </>
    };
    Some(verdict(choice.holds, if choice.holds { "You called it" } else { "Not quite" }, details))
}

/// Renders the reason of the Check answer at a position in the file, if it has one.
fn reason(view: &LessonView, lesson: &ResolvedLesson, index: usize) -> Option<Html> {
    let reasons = check_reasons(&view.cluster.session.lesson_file()?);
    let text = reasons.get(index).filter(|text| !text.is_empty())?;
    Some(html! { <p>{ prose(text, lesson) }</p> })
}

/// Says whether the chosen answer to the Check question is right, and why. It doesn't give away the right one.
pub(super) fn check(view: &LessonView, ctx: &Context<LessonView>, lesson: &ResolvedLesson) -> Option<Html> {
    let index = view.learner.check_answer.filter(|_| !view.learner.has_ungraded_check(&lesson.id))?;
    let (answer, is_right) = lesson.check.answers.get(index)?;

    let (replay, label) = match lesson.check.step {
        Some(step) => (LearnerAction::ReplayStep(step), format!("Replay step {}", step + 1)),
        None => (LearnerAction::ReplayRun, "Replay the run".to_owned()),
    };
    let details = html! {
        <>
            { quote("You answered", answer) }{ reason(view, lesson, index) }
            if !is_right { <button class="link" onclick={action_callback(ctx, replay)}>{ label }</button> }
        </>
    };
    Some(verdict(*is_right, if *is_right { "That’s right" } else { "Take another look" }, details))
}

/// Gives the answer to the Check question, if the learner has moved on without finding it.
pub(super) fn missed_check(view: &LessonView, lesson: &ResolvedLesson) -> Option<Html> {
    let (chosen, _) = lesson.check.answers.get(view.learner.check_answer?).filter(|(_, is_right)| !is_right)?;
    let right = lesson.check.answers.iter().position(|(_, is_right)| *is_right)?;
    let details = html! {
        <>
            <p>{ plain_prose(&lesson.look) }</p>
            { quote("You answered", chosen) }{ quote("The answer is", &lesson.check.answers[right].0) }
            { reason(view, lesson, right) }
        </>
    };
    Some(verdict(false, "Not quite", details))
}
