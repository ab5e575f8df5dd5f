//! Learn: the home page, a playlist's overview, summaries, assessments, and handouts.

mod exam;
mod handout;
mod hero;
mod home;
mod playlist;
mod summary;

use crate::browser::icons::icon;
use crate::store::progress::{self, Exams};
use crate::store::{classes, custom_lessons};
use crate::widgets::shell::ViewProps;
use handout::Handout;
pub(crate) use hero::save_first_frame;
use playlist::{CodeAction, Student};
use terrarium_course::{ExamKind, Progress};
use terrarium_model::route::View;
use terrarium_model::text::count;
use yew::prelude::*;

pub(crate) enum Msg {
    /// Start another attempt at an assessment.
    Retake(ExamKind),
    Code(CodeAction),
    /// Remove one of the user's own lessons.
    Remove(String),
    /// Put a removed lesson back, given its name and source.
    Restore(String, String),
}

pub(crate) struct LearnView {
    progress: Progress,
    exams: Exams,
    student: Student,
}

impl Component for LearnView {
    type Message = Msg;
    type Properties = ViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let homework = crate::store::playlist::homework(&ctx.props().route);
        Self { progress: progress::load(homework), exams: Exams::load(), student: Student::load() }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let shell = &ctx.props().shell;
        match msg {
            Msg::Retake(kind) => {
                self.exams.retake(kind);
                shell.visit(self.exams.next_route(kind));
            }
            Msg::Code(action) => self.student.update(ctx, action),
            Msg::Remove(name) => {
                let Some(text) = custom_lessons::text(&name) else { return true };
                custom_lessons::remove(&name);
                let used = classes::all().iter().filter(|class| class.items.contains(&name)).count();
                let from = if used > 0 {
                    format!(" from your lessons and {}", count(used as i64, "playlist"))
                } else {
                    String::new()
                };
                let message = format!("Removed “{}”{from}.", custom_lessons::title(&text).0);
                shell.notify(message, "Undo", ctx.link().callback(move |()| Msg::Restore(name.clone(), text.clone())));
            }
            Msg::Restore(name, text) => {
                custom_lessons::set_text(&name, &text);
            }
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let route = &ctx.props().route;
        match &route.view {
            View::Summary(module) => summary::summary(self, ctx, *module),
            View::Exam(kind) => exam::exam(self, ctx, ExamKind::from_keyword(kind)),
            View::Handout(number) => html! { <Handout number={*number} route={route.clone()} /> },
            _ => playlist::overview(self, ctx).unwrap_or_else(|| home::home(self, ctx)),
        }
    }
}

/// A button that prints the page.
fn print_button(label: &'static str) -> Html {
    // This fails only where nothing can be printed.
    let onclick = |_| drop(gloo::utils::window().print());
    html! { <button class="btn line print" {onclick}>{ icon("print", 16) }{ label }</button> }
}
