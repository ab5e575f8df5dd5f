//! The list of questions.

use super::opening::workspace_name;
use super::{Experiments, LINKED_INDEX};
use crate::base::reports::QUESTIONS;
use crate::widgets::cluster::OpenRequest;
use crate::widgets::shell::Shell;
use terrarium_model::experiment::QUESTION_TEXTS;
use terrarium_model::route::View;
use yew::prelude::*;

pub(super) fn questions(view: &Experiments, shell: &Shell) -> Html {
    let entry = |question: usize, title: &str, text: &str| {
        let workspace = &view.workspaces[question];
        let is_open = question == view.location.question && view.opening_link().is_none();
        let note = match () {
            () if workspace.pool.is_some() => Some("Running"),
            () if question == LINKED_INDEX => Some("From a link"),
            () => (workspace.form.is_edited || workspace.form.cluster.is_some()).then_some("Your numbers"),
        };
        let onclick = shell.visit_callback(View::Experiments(workspace_name(question).into()));
        html! {
            <li>
                <button aria-pressed={is_open.to_string()} {onclick}>
                    <b>{ title }</b>
                    if let Some(note) = note { <small>{ note }</small> }
                    <span>{ text }</span>
                </button>
            </li>
        }
    };
    html! {
        <nav class="scrolls" aria-label="Questions">
            <h2>{ "Questions" }</h2>
            <button class="link restart-check" onclick={shell.callback(|shell| shell.open(OpenRequest::Import))}>
                { "Can I restart a broker or lose a zone right now? Check your own cluster." }
            </button>
            <ul class="questions">
                {
                    view.workspaces[LINKED_INDEX]
                        .draft()
                        .map(|draft| entry(LINKED_INDEX, &draft.title, &draft.question))
                }
                {
                    for (0..LINKED_INDEX)
                        .map(|question| entry(question, QUESTIONS[question].1, QUESTION_TEXTS[question]))
                }
            </ul>
        </nav>
    }
}
