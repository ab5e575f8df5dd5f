//! A lesson's speaker notes: the current slide, the reasoning behind each answer, and what comes next.

use super::{Msg, Notes};
use crate::browser::icons::icon;
use crate::browser::qr;
use crate::browser::url;
use crate::store::playlist;
use crate::widgets::presentation::LocalWarning;
use crate::widgets::text::plain_prose;
use terrarium_course::with_titles;
use terrarium_model::lesson::{ResolvedChoice, ResolvedLesson, Slide, Step, letter};
use terrarium_model::route::Route;
use yew::prelude::*;

/// Renders the notes for the current slide.
pub(super) fn notes(notes: &Notes, ctx: &Context<Notes>, lesson: &ResolvedLesson) -> Html {
    let talking_points = lesson.speaker_notes(notes.slide);
    html! {
        <>
            <div class="first">
                <section class={classes!("now", notes.slide.step.css_class())}>
                    <h2>{ "On screen" }{ slide_position(notes.slide, lesson) }</h2>
                    <h1>{ plain_prose(&with_titles(&lesson.text_at(notes.slide))) }</h1>
                    { notes.teacher_notes() }
                    if !talking_points.is_empty() {
                        <ul>
                            {
                                for talking_points
                                    .iter()
                                    .map(|text| html! { <li>{ plain_prose(&with_titles(text)) }</li> })
                            }
                        </ul>
                    }
                </section>
                <section class="letters">
                    <h2>
                        { "Answers" }
                        <span class="secret">{ icon("lock", 14) }{ "Only you can see which is correct" }</span>
                    </h2>
                    <ol>{ for lesson.shown_choices().map(|(n, it)| choice_item(notes, ctx, lesson, n, it)) }</ol>
                </section>
            </div>
            <div class="second">
                { up_next(notes, lesson) }
                { follow_up_notes(lesson) }
                { keys(lesson) }
                { other_device_link(notes, ctx, lesson) }
            </div>
        </>
    }
}

/// Renders a slide's position in the lesson.
fn slide_position(slide: Slide, lesson: &ResolvedLesson) -> Html {
    let name = Step::ALL.iter().find(|(step, _)| *step == slide.step).map_or("Challenge", |(_, name)| *name);
    let reason = (slide.reasons > 0).then(|| format!(", {} of {}", slide.reasons, lesson.reasons().count()));
    html! { <span>{ name }{ reason }</span> }
}

/// Renders an option: the answer, the reasoning behind it, and the feedback.
fn choice_item(
    notes: &Notes,
    ctx: &Context<Notes>,
    lesson: &ResolvedLesson,
    n: usize,
    choice: &ResolvedChoice,
) -> Html {
    let mark = ctx.link().callback(move |_| Msg::Press((n + 1).to_string()));
    let is_marked = notes.slide.step == Step::Bet && notes.marked == lesson.order(Step::Bet).get(n).copied();
    html! {
        <li key={n} class={classes!(choice.holds.then_some("holds"), is_marked.then_some("called"))}>
            <button onclick={mark} aria-pressed={is_marked.to_string()} title="Mark this answer for a show of hands">
                { letter(n) }
            </button>
            <div>
                <b>{ plain_prose(&choice.answer) }</b>
                if choice.holds { <strong>{ icon("check", 14) }{ "Correct" }</strong> }
                <p class="belief-of">{ "“" }{ plain_prose(&choice.reason) }{ "”" }</p>
                { for choice.reply.iter().map(|text| html! { <p>{ plain_prose(&with_titles(text)) }</p> }) }
            </div>
        </li>
    }
}

fn up_next(notes: &Notes, lesson: &ResolvedLesson) -> Html {
    let mut slide = notes.slide.turn(true, lesson.reasons().count());
    if slide == notes.slide && notes.is_following && !lesson.tasks.is_empty() && !notes.item.skips_challenge {
        slide.step = Step::Task;
    }
    let is_last = slide == notes.slide || notes.slide.step == Step::Task;
    let answer = lesson.check.answers.iter().find(|(_, is_right)| *is_right && notes.slide.step == Step::Look);
    html! {
        <section class="next">
            <h2>{ "Up next" }</h2>
            if let Some((answer, _)) = answer {
                <p>{ "This question’s answer (" }{ plain_prose(answer) }{ "), and then:" }</p>
            }
            if is_last {
                <p>
                    { "This is the lesson’s last slide. In a playlist, click Next to continue. Press " }
                    <kbd translate="no">{ "F" }</kbd>
                    { " to return to the lesson." }
                </p>
            } else {
                <p class="text">{ plain_prose(&with_titles(&lesson.text_at(slide))) }</p>
            }
            if slide.step == Step::Run {
                <pre translate="no">{ notes.session.lesson_details().commands.join("\n") }</pre>
            }
        </section>
    }
}

/// Renders when the other answers would be correct, and what else the presenter can demonstrate.
fn follow_up_notes(lesson: &ResolvedLesson) -> Html {
    let right = lesson.shown_choices().filter_map(|(n, it)| Some((n, it.elsewhere.as_ref()?)));
    let offers = lesson.tasks.iter().flat_map(|task| &task.offers);
    html! {
        <section class="asked">
            <h2>{ "If anyone asks" }</h2>
            <p>{ "When the other answers would be right:" }</p>
            <dl>
                { for right.map(
                    |(n, text)| html! { <><dt>{ letter(n) }</dt><dd>{ plain_prose(&with_titles(text)) }</dd></> },
                ) }
            </dl>
            if !lesson.tasks.is_empty() {
                <p>{ "The challenge’s moves, which you can also paste into a detour’s terminal:" }</p>
            }
            <ul>
                { for offers.map(
                    |(label, line)| html! { <li>{ plain_prose(label) }<pre translate="no">{ line }</pre></li> },
                ) }
            </ul>
        </section>
    }
}

fn keys(lesson: &ResolvedLesson) -> Html {
    let last = lesson.choices.len();
    let shortcuts = [
        ("PageDown".to_owned(), "next"),
        ("PageUp".to_owned(), "back"),
        (format!("1 to {last}"), "mark an answer"),
        ("Home".to_owned(), "replay"),
        ("B".to_owned(), "blank"),
        ("Q".to_owned(), "QR code"),
    ];
    let key_item = |(key, description): &(String, &'static str)| {
        html! {
            <li><kbd translate="no">{ key.clone() }</kbd>{ format!(" {description}") }</li>
        }
    };
    html! {
        <section class="clicker"><h2>{ "Clicker keys" }</h2><ul>{ for shortcuts.iter().map(key_item) }</ul></section>
    }
}

/// Renders a link and a QR code for opening these notes on another device.
fn other_device_link(notes: &Notes, ctx: &Context<Notes>, lesson: &ResolvedLesson) -> Html {
    let route = playlist::shared_link(&Route { seed: Some(lesson.seed), ..notes.route() });
    html! {
        <details>
            <summary>{ "On another device" }</summary>
            { qr::render(&route, "QR code that opens these notes on a phone") }
            if url::is_local() { <LocalWarning on_change={ctx.link().callback(|()| Msg::Changed)} /> }
            <p>{ "On another device, you advance the notes manually." }</p>
            <a href={route.clone()}>{ route.split('#').next().unwrap_or_default() }</a>
        </details>
    }
}
