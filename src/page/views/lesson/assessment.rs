//! A lesson used as an assessment question. Answers are recorded, and all feedback waits for the results page.

use super::{Learner, LearnerAction};
use super::{LessonView, Msg};
use crate::session::Session;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use terrarium_course::{AnsweredQuestion, ItemKind};
use terrarium_model::lesson::{ResolvedLesson, Step, Variable, variables};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

impl Learner {
    /// Submits a prediction, a diagnosis, a fix, or a design.
    pub(super) fn submit(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let is_right = u32::from(self.prediction.is_some() && self.prediction == lesson.correct_choice());
        match ItemKind::from_id(&lesson.id) {
            Some(ItemKind::Design) => {
                // The variant's columns are stored with the learner's choices.
                let file = session.lesson_source().unwrap_or_default();
                let pick = |(n, variable): (usize, &Variable<'_>)| match variable.label {
                    Some(_) => self.picks.get(n).copied().unwrap_or(0),
                    None => lesson.seed as usize - 1,
                };
                self.picks = variables(&file).iter().enumerate().map(pick).collect();
                self.pending_step = Some(Step::Run);
                session.reopen_lesson_with(&self.picks);
            }
            _ if self.prediction.is_none() => {}
            Some(ItemKind::Incident) if self.step == Step::Bet => self.visit(Step::Task, lesson, session),
            // A fix from the stage or the terminal gets the rest of the time limit, as the prepared moves do.
            Some(ItemKind::Incident)
                if !self.moves.is_submitted && !self.moves.is_solved() && !self.moves.is_broken() =>
            {
                self.moves.is_submitted = true;
                self.moves.queue(["run 1m".into()]);
                self.moves.advance(lesson, session, false);
            }
            _ => self.record(
                lesson,
                self.prediction.into_iter().collect(),
                is_right + 2 * u32::from(self.moves.is_solved()),
            ),
        }
    }

    /// Records the design that has just been run, and starts showing that run.
    pub(super) fn score_design(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let met = lesson.tasks.iter().flat_map(|task| &task.goals).filter(|goal| goal.holds).count();
        self.record(lesson, self.picks.clone(), met as u32);
        self.exam = None;
        self.start_run(lesson, session, false);
    }

    fn record(&mut self, lesson: &ResolvedLesson, picks: Vec<usize>, points: u32) {
        if let Some(kind) = self.exam {
            self.exams.record(kind, AnsweredQuestion { id: lesson.id.clone(), picks, points });
        }
    }

    /// Whether the open question has just been answered, so that the next one is due.
    pub(crate) fn has_answered(&self, id: &str) -> bool {
        self.exam.is_some_and(|kind| self.exams.get(kind).answer(id).is_some())
    }
}

/// The fields of a design.
pub(super) fn design_form(view: &LessonView, ctx: &Context<LessonView>) -> Html {
    let field = |(n, variable): (usize, Variable<'_>)| {
        let chosen = view.learner.picks.get(n).copied().unwrap_or_default();
        let pick = ctx.link().callback(move |event: Event| {
            Msg::Learn(LearnerAction::Pick(
                n,
                event.target_unchecked_into::<HtmlSelectElement>().selected_index().max(0) as usize,
            ))
        });
        let option = |(n, (text, _)): (usize, &(&str, &str))| {
            html! {
                <option selected={n == chosen}>{ text.replace('`', "") }</option>
            }
        };
        Some(html! {
            <label>
                <span>{ plain_prose(variable.label?) }</span>
                <select onchange={pick} disabled={view.learner.exam.is_none()}>
                    { for variable.values.iter().enumerate().map(option) }
                </select>
            </label>
        })
    };
    let file = view.cluster.session.lesson_source().unwrap_or_default();
    html! { <div class="design">{ for variables(&file).into_iter().enumerate().filter_map(field) }</div> }
}
