//! An assessment's page: its introduction, and then its results with the production checklist.

use super::lesson::panel::plain_prose;
use super::{home, lesson_address, link, print_button, top};
use crate::app::{App, Msg};
use crate::browser::files::course_file;
use crate::browser::icons::icon;
use crate::browser::keep;
use terrarium_course::{Answered, Exam, ExamKind, ItemKind, Path, lesson};
use terrarium_model::address::{Address, View};
use yew::prelude::*;

const NAME: &str = "terrarium-exams";

/// The learner's latest attempt at each assessment.
#[derive(Default)]
pub(crate) struct Exams(Vec<Exam>);

impl Exams {
    pub(crate) fn load() -> Self {
        Self(keep::get(NAME).unwrap_or_default())
    }

    /// The latest attempt, or the one that would start now.
    pub(crate) fn get(&self, kind: ExamKind) -> Exam {
        self.0.iter().find(|exam| exam.kind == kind).cloned().unwrap_or_else(|| self.fresh(kind))
    }

    fn fresh(&self, kind: ExamKind) -> Exam {
        Exam { kind, attempt: self.0.iter().map(|exam| exam.attempt + 1).max().unwrap_or(0), answers: Vec::new() }
    }

    pub(crate) fn record(&mut self, kind: ExamKind, answer: Answered) {
        let mut exam = self.get(kind);
        exam.record(answer);
        self.put(exam);
    }

    /// Starts another attempt.
    pub(crate) fn retake(&mut self, kind: ExamKind) {
        self.put(self.fresh(kind));
    }

    fn put(&mut self, exam: Exam) {
        self.0.retain(|other| other.kind != exam.kind);
        self.0.push(exam);
        keep::set(NAME, &self.0);
    }

    /// The first unanswered question, or the results.
    pub(crate) fn next(&self, kind: ExamKind) -> Address {
        self.get(kind).next().map_or_else(|| address(kind), |id| question(kind, &id))
    }
}

/// The address of an assessment.
pub(super) fn address(kind: ExamKind) -> Address {
    Address { view: View::Exam(kind.word().to_owned()), ..Address::default() }
}

fn question(kind: ExamKind, id: &str) -> Address {
    lesson_address(id, if kind == ExamKind::Core { Path::Core } else { Path::Full })
}

/// The page.
pub(crate) fn exam(app: &App, ctx: &Context<App>, kind: ExamKind) -> Html {
    let exam = app.learner.exams.get(kind);
    let content = if exam.next().is_some() { introduction(app, ctx, &exam) } else { results(app, ctx, &exam) };
    html! { <div class="course exam">{ top(app, ctx) }<main><h1>{ kind.title() }</h1>{ content }</main></div> }
}

fn introduction(app: &App, ctx: &Context<App>, exam: &Exam) -> Html {
    let (pass, most) = exam.kind.points();
    let parts = match exam.kind {
        ExamKind::Final => {
            "You’ll make eight predictions, fix two incidents, and design a topic. It takes about 30 minutes."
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
            <p class="text">{ format!("There’s no timer, and you can leave and come back. You’ll get feedback at the end. You need {pass} of {most} points to pass.") }</p>
            <div class="ways">{ link(ctx, app.learner.exams.next(exam.kind), "btn big primary", html! { <>{ label }{ icon("right", 16) }</> }) }</div>
        </>
    }
}

fn results(app: &App, ctx: &Context<App>, exam: &Exam) -> Html {
    let (kind, points, (pass, most)) = (exam.kind, exam.points(), exam.kind.points());
    let one = |Answered { id, points, .. }: &Answered| {
        let (item, most) = (lesson(id)?, ItemKind::of(id)?.points());
        let review = |see: &str| {
            link(ctx, lesson_address(see, Path::Full), "link", html! { { format!("Review lesson {see}") } })
        };
        Some(html! {
            <li>
                <span>{ plain_prose(&item.title) }</span>
                <small class={if *points == most { "right" } else { "wrong" }}>{ format!("{points} of {most}") }</small>
                { link(ctx, question(kind, id), "link", html! { "Replay" }) }
                { for item.see.iter().filter(|_| *points < most).flat_map(|see| see.split(',')).map(review) }
            </li>
        })
    };
    let track = |path: Path| html! { <p class="text">{ format!("{}: ", path.title()) }{ home::start(app, ctx, path, "link") }</p> };
    html! {
        <>
            <div class={classes!("verdict", if points >= pass { "right" } else { "wrong" })}>
                <strong>{ if points >= pass { "You passed!" } else { "Not passed yet" } }</strong>
                <p>{ format!("You earned {points} of {most} points. You need {pass} to pass.") }</p>
            </div>
            <ol class="results">{ for exam.answers.iter().filter_map(one) }</ol>
            <div class="ways"><button class="btn line" onclick={ctx.link().callback(move |_| Msg::Retake(kind))}>{ "Retake with different settings" }</button></div>
            if kind == ExamKind::Core { <h2>{ "Choose a track" }</h2>{ track(Path::Build) }{ track(Path::Run) } }
            <Checklist />
        </>
    }
}

/// The production checklist. Each line of its file is a `# Heading`, or `LESSON: item`.
#[function_component(Checklist)]
fn checklist() -> Html {
    let file = use_state(String::new);
    let loaded = file.clone();
    use_effect_with((), move |()| {
        course_file("checklist.txt", move |text| loaded.set(text.unwrap_or_else(|it| format!("# {it}"))))
    });
    let line = |line: &str| match line.strip_prefix("# ") {
        Some(heading) => Some(html! { <h3>{ heading }</h3> }),
        None => line
            .split_once(": ")
            .map(|(id, text)| html! { <p>{ plain_prose(text) }<small>{ format!(" Lesson {id}") }</small></p> }),
    };
    html! {
        <section class="checklist">
            <header class="heading"><h2>{ "Production checklist" }</h2>{ print_button("Print the checklist") }</header>
            { for file.lines().filter_map(line) }
        </section>
    }
}
