//! An open task's banner, and the dialog with its brief, its hints, and its test results.

use crate::browser::icons::icon;
use crate::session::{Phase, Session};
use crate::store::progress;
use crate::widgets::cluster::Action;
use crate::widgets::cluster::Cluster;
use crate::widgets::detour::{Detour, Start};
use crate::widgets::shell::{Shell, ShellAction};
use crate::widgets::text::plain_prose;
use crate::widgets::{dialog, links};
use terrarium_course::{Path, with_titles};
use terrarium_model::open_task::{Grade, OpenTask, REQUIRED_RUNS, TEST_SEEDS};
use terrarium_model::route::{Dialog, Route};
use yew::prelude::*;

/// Whether the last tests all passed.
fn has_passed(session: &Session) -> bool {
    session.grades().iter().filter(|grade| grade.failures.is_empty()).count() as u64 == REQUIRED_RUNS
}

/// Stores a pass in the learner's progress.
pub(super) fn record_pass(session: &Session, module: u32) {
    let id = progress::task_id(module);
    if has_passed(session) && !progress::load(None).has_solved(&id) {
        progress::update(None, &|progress| progress.solve(&id));
    }
}

pub(super) fn banner(cluster: &Cluster, module: u32, file: &str) -> Html {
    let Some(task) = OpenTask::parse(file) else { return Html::default() };
    let open = cluster.sender.callback(|_| Action::Open(Dialog::Task));
    html! {
        <>
            <section class="detour" aria-label="Open task">
                <p><b>{ "Open task" }</b>{ " " }<span>{ plain_prose(task.title()) }</span></p>
                <button class="btn line" onclick={open}>{ "Instructions" }</button>
                { test_button(cluster, file, "btn primary") }
            </section>
            if dialog::visible_dialog(cluster) == Some(Dialog::Task) { { instructions(cluster, module, file, &task) } }
        </>
    }
}

#[expect(clippy::disallowed_methods, reason = "the seeds are chosen at random, outside any simulation")]
fn test_button(cluster: &Cluster, file: &str, class: &'static str) -> Html {
    let (session, file, is_open) =
        (cluster.session.clone(), file.to_owned(), cluster.route.dialog == Some(Dialog::Task));
    let is_busy = session.phase() != Phase::Open || session.is_grading();
    let onclick = cluster.sender.batch_callback(move |_| {
        if !is_busy {
            let choices = TEST_SEEDS.count() as u64 / REQUIRED_RUNS;
            let seed = TEST_SEEDS.start() + REQUIRED_RUNS * (getrandom::u64().unwrap_or_default() % choices);
            wasm_bindgen_futures::spawn_local(session.clone().grade(file.clone(), seed));
        }
        (!is_open).then_some(Action::Open(Dialog::Task))
    });
    html! {
        <button {class} {onclick} aria-disabled={is_busy.then_some("true")}>
            { icon("play", 14) }{ "Run the tests" }
        </button>
    }
}

fn paragraph(text: &str) -> Html {
    html! { <p>{ plain_prose(&with_titles(text)) }</p> }
}

fn instructions(cluster: &Cluster, module: u32, file: &str, task: &OpenTask<'_>) -> Html {
    let Cluster { session, shell, route, .. } = cluster;
    let directions = match task.program() {
        Some(_) => "Edit the program. The tests deploy it in three new clusters with faults that you haven’t seen.",
        None => {
            "Work in the terminal (on a phone, it’s under Tools). The tests copy your cluster three times, and add \
             faults that you haven’t seen."
        }
    };
    let hint = |(n, text): (usize, &str)| {
        html! {
            <details><summary>{ format!("Hint {}", n + 1) }</summary>{ paragraph(text) }</details>
        }
    };
    let grades = session.grades();
    let body = html! {
        <div class="open-task">
            <div role="status">
                { for grades.iter().enumerate().map(|(n, grade)| result(shell, route, n + 1, grade)) }
                if session.is_grading() {
                    { paragraph(&format!("Running test {} of {REQUIRED_RUNS}…", grades.len() + 1)) }
                }
            </div>
            if has_passed(session) {
                { for task.explanation.lines().map(paragraph) }
            } else {
                { for task.brief().map(paragraph) }
                <ul>{ for task.requirements().map(|text| html! { <li>{ plain_prose(text) }</li> }) }</ul>
                { paragraph(directions) }{ for task.hints.lines().enumerate().map(hint) }
            }
        </div>
    };
    let (close, path) = (cluster.sender.callback(|()| Action::Close), Path::from_keyword(route.path.as_deref()));
    let next = |class| links::link_to_next(shell, path, path.after_module(module), class);
    let buttons = html! {
        <>
            if has_passed(session) {
                { next("btn big primary next") }
            } else {
                { next("link skip") }
                { test_button(cluster, file, "btn line") }
            }
            <button
                class={classes!("btn", "first", if has_passed(session) { "line" } else { "primary" })}
                onclick={close.reform(drop)}
            >
                { if task.program().is_some() { "Go to the code" } else { "Go to the cluster" } }
            </button>
        </>
    };
    dialog::frame(&task.title().replace('`', ""), close, body, buttons)
}

fn result(shell: &Shell, route: &Route, number: usize, grade: &Grade) -> Html {
    let (class, outcome) =
        if grade.failures.is_empty() { ("verdict right", "passed") } else { ("verdict wrong", "failed") };
    let title = format!("Test {number} of {REQUIRED_RUNS} {outcome}");
    let watch = grade.link.clone().map(|link| {
        let (route, title) = (route.clone(), format!("A failed test, with seed {}", grade.seed));
        let failure = grade.failures.first().map(|text| text.replace('`', "")).unwrap_or_default();
        let onclick = shell.callback(move |shell| {
            let (description, back) = (format!("{title}. {failure}"), "Back to the task".into());
            let detour = Detour::new(&route, title.clone(), description, back, Start::Fork(link.clone()));
            detour.pending.set(vec![Action::Play(true)]);
            shell.send(ShellAction::Detour(detour));
        });
        html! { <button class="link" {onclick}>{ "Watch this run" }</button> }
    });
    html! { <div {class}><b>{ title }</b>{ for grade.failures.iter().map(|text| paragraph(text)) }{ watch }</div> }
}
