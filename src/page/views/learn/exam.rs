//! An assessment's page: its introduction, and then its results with the production checklist.

use super::{LearnView, Msg, home, print_button};
use crate::browser::files::fetch_course_file;
use crate::browser::icons::icon;
use crate::store::progress::{lesson_route, question_route};
use crate::widgets::text::{lesson_link, plain_prose};
use terrarium_course::{AnsweredQuestion, Exam, ExamKind, ItemKind, Path, lesson, with_titles};
use yew::prelude::*;

/// The page.
pub(crate) fn exam(view: &LearnView, ctx: &Context<LearnView>, kind: ExamKind) -> Html {
    let exam = view.exams.get(kind);
    let content =
        if exam.next_question().is_some() { introduction(view, ctx, &exam) } else { results(view, ctx, &exam) };
    html! { <div class="course exam"><main><h1>{ kind.title() }</h1>{ content }</main></div> }
}

fn introduction(view: &LearnView, ctx: &Context<LearnView>, exam: &Exam) -> Html {
    let (pass_points, max_points) = exam.kind.points();
    let parts = match exam.kind {
        ExamKind::Final => {
            "You’ll make eight predictions, fix two incidents, and design a topic. It takes about 30 minutes."
        }
        ExamKind::Build => "You’ll make seven predictions and fix one incident. It takes about 20 minutes.",
        ExamKind::Run => {
            "You’ll make six predictions, fix one incident, and design a topic. It takes about 25 minutes."
        }
        ExamKind::Core => "You’ll make five predictions and fix one incident. It takes about 10 minutes.",
    };
    let label = match exam.answers.len() {
        0 => "Start the assessment".to_owned(),
        done => format!("Continue with question {}", done + 1),
    };
    html! {
        <>
            <p class="text">{ "Apply what you’ve learned to a different business. " }{ parts }</p>
            <p class="text">
                {
                    format!("There’s no timer, and you can leave and come back. You’ll get feedback at the end. You \
                             need {pass_points} of {max_points} points to pass.")
                }
            </p>
            <div class="ways">
                { ctx.props().shell.link(
                    view.exams.next_route(exam.kind),
                    "btn big primary",
                    html! { <>{ label }{ icon("right", 16) }</> },
                ) }
            </div>
        </>
    }
}

fn results(view: &LearnView, ctx: &Context<LearnView>, exam: &Exam) -> Html {
    let (kind, points, (pass_points, max_points)) = (exam.kind, exam.points(), exam.kind.points());
    let answer_row = |AnsweredQuestion { id, points, .. }: &AnsweredQuestion| {
        let (item, max_points) = (lesson(id)?, ItemKind::from_id(id)?.points());
        let review = |lesson_id: &str| {
            let label = plain_prose(&with_titles(&format!("Review lesson {lesson_id}")));
            ctx.props().shell.link(lesson_route(lesson_id, kind.path()), "link review", label)
        };
        Some(html! {
            <li>
                <span>{ plain_prose(&item.title) }</span>
                <small class={if *points == max_points { "right" } else { "wrong" }}>
                    { format!("{points} of {max_points}") }
                </small>
                { ctx.props().shell.link(question_route(kind, id), "link", html! { "Replay" }) }
                { for item.see.iter().filter(|_| *points < max_points).flat_map(|see| see.split(',')).map(review) }
            </li>
        })
    };
    let track = |path: Path| {
        html! {
            <p class="text">{ format!("{}: ", path.title()) }{ home::start_link(view, ctx, path, "link") }</p>
        }
    };
    html! {
        <>
            <div class={classes!("verdict", if points >= pass_points { "right" } else { "wrong" })}>
                <strong>{ if points >= pass_points { "You passed!" } else { "Not passed yet" } }</strong>
                <p>{ format!("You earned {points} of {max_points} points. You need {pass_points} to pass.") }</p>
            </div>
            <ol class="results">{ for exam.answers.iter().filter_map(answer_row) }</ol>
            <div class="ways">
                <button class="btn line" onclick={ctx.link().callback(move |_| Msg::Retake(kind))}>
                    { "Retake with different settings" }
                </button>
            </div>
            if kind == ExamKind::Core { <h2>{ "Choose a track" }</h2>{ track(Path::Build) }{ track(Path::Run) } }
            <Checklist path={kind.path()} />
        </>
    }
}

#[derive(PartialEq, Properties)]
struct ChecklistProps {
    path: Path,
}

/// The production checklist for what a path taught. Each line of its file is a `# Heading`, or `LESSON: item`.
#[function_component(Checklist)]
fn checklist(ChecklistProps { path }: &ChecklistProps) -> Html {
    let file = use_state(String::new);
    let loaded = file.clone();
    use_effect_with((), move |()| {
        fetch_course_file("checklist.txt", move |text| loaded.set(text.unwrap_or_else(|it| format!("# {it}"))))
    });
    let item = |line: &str| {
        let (id, text) = line.split_once(": ").filter(|(id, _)| path.covers(id))?;
        Some(html! { <p>{ plain_prose(text) }{ " " }<small>{ lesson(id).map(lesson_link) }</small></p> })
    };
    let section = |text: &str| {
        let (heading, lines) = text.split_once('\n').unwrap_or((text, ""));
        let items: Vec<Html> = lines.lines().filter_map(item).collect();
        html! { if !items.is_empty() || lines.is_empty() { <h3>{ heading.trim_start_matches("# ") }</h3>{ items } } }
    };
    html! {
        <section class="checklist">
            <header class="heading"><h2>{ "Production checklist" }</h2>{ print_button("Print the checklist") }</header>
            { for file.split_terminator("\n\n").map(section) }
        </section>
    }
}
