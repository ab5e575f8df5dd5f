//! The pane next to the form: the finding or the run's state, the results, and the assumptions.

use super::controls::{button, run_button};
use super::opening::Link;
use super::outcome::Outcome;
use super::pool::{self, Pool};
use super::workspace::{Defaults, Editor, Workspace};
use super::{Action, Experiments, charts, tables};
use crate::base::format::format_estimate;
use crate::base::format::markup::{Span, emphasis};
use crate::base::reports::{Experiment, SIMULATED};
use crate::browser::icons::icon;
use crate::widgets::notices::reload_button;
use crate::widgets::rail::tools_button;
use crate::widgets::shell::ViewProps;
use terrarium_model::experiment::{QUESTION_TEXTS, differing_numbers, main_numbers};
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

/// Below this window width, the form is above the results instead of next to them.
pub(super) const NARROW_WIDTH: f64 = 900.0;

pub(super) fn report(view: &Experiments, page: &ViewProps) -> Html {
    let workspace = view.current();
    let question = match workspace.described_experiment() {
        Some(experiment) if experiment.question.is_empty() => experiment.title.as_str(),
        Some(experiment) => experiment.question.as_str(),
        None => QUESTION_TEXTS.get(view.location.question).copied().unwrap_or_default(),
    };
    let (title, body) = match (view.opening_link(), &workspace.form.editor) {
        (Some(Link::Pending(_)), _) => ("Opening the experiment", waiting("Loading the simulator…")),
        (Some(Link::Failed(reason)), _) => {
            let advice = "Ask its author for a corrected link, or choose one of the questions.";
            let body = html! { <div class="result run-state" role="alert"><p>{ reason }</p><p>{ advice }</p></div> };
            ("Cannot open this experiment", body)
        }
        (None, Some((kind, text))) => editor(*kind, text, workspace, &view.send),
        (None, None) => (question, results_pane(view, page.size.0)),
    };
    let is_busy = matches!(workspace.defaults, Defaults::Loading);
    // The key makes each question start at the top.
    html! {
        <section id="results" key={view.location.question} aria-label="Results" aria-busy={is_busy.to_string()}>
            <header><h1 tabindex="-1">{ title }</h1>{ tools_button(&page.shell) }</header>
            if let Some(message) = &view.failure {
                <div class="notice failure" role="alert">
                    { icon("warn", 16) }<p>{ message }</p>{ reload_button("btn line") }
                </div>
            }
            { body }
        </section>
    }
}

/// Returns an editor's title and content.
fn editor(kind: Editor, text: &str, workspace: &Workspace, send: &Callback<Action>) -> (&'static str, Html) {
    let (title, description, apply) = match kind {
        Editor::Script => (
            "Script",
            "Each param line is a form field. To run this script in CI, save it and pass it to terrarium experiment.",
            "Use this script",
        ),
        Editor::Cluster => (
            "Your cluster",
            "Paste the output of kafka-topics.sh --describe, kafka-consumer-groups.sh --describe, or both. \
             It stays in your browser.",
            "Use these numbers",
        ),
    };
    let oninput =
        send.reform(|event: InputEvent| Action::Type(event.target_unchecked_into::<HtmlTextAreaElement>().value()));
    let content = html! {
        <div class="editor">
            <p>{ description }</p>
            <textarea class="mono" aria-label={title} spellcheck="false" wrap="off" value={text.to_owned()} {oninput} />
            if let Some(message) = &workspace.editor_error { <p class="wrong" role="alert">{ message }</p> }
            { button(send, "btn line", apply, Action::ApplyText) }
            { button(send, "btn", "Cancel", Action::Editor(None)) }
        </div>
    };
    (title, content)
}

/// Renders an experiment's finding and its results.
fn results_pane(view: &Experiments, window_width: f64) -> Html {
    let (workspace, outcome) = (view.current(), Outcome::of(view.current()));
    let final_results = outcome.as_ref().filter(|it| it.has_finding()).map(|it| it.results);
    let (finding, notes) = final_results.map(|results| (results.finding(), results.notes())).unwrap_or_default();
    let answer = final_results.and_then(|results| results.answer());
    let depends_on = final_results.and_then(|results| results.depends_on());
    let bullets = finding.iter().map(|text| html! { <li>{ emphasized(text) }</li> });
    let state = match (&outcome, &workspace.pool) {
        (Some(outcome), Some(pool)) => running(view, outcome, pool),
        _ if workspace.wants_run => waiting("Waiting for the simulator…"),
        (Some(outcome), None) if outcome.has_finding() => finished(view, outcome),
        (None, _) if matches!(workspace.defaults, Defaults::Loading) => waiting("Loading the results…"),
        _ => not_run(view, outcome.as_ref()),
    };
    let imported = workspace.form.cluster.as_ref().zip(workspace.draft()).map(|(numbers, draft)| numbers.notice(draft));
    html! {
        <>
            if let Some(message) = &workspace.run_error {
                <div class="notice failure" role="alert">{ icon("warn", 16) }<p>{ message }</p></div>
            }
            <div>
                <div aria-live="polite">
                    if let Some(text) = answer { <p class="finding-answer">{ emphasized(&text) }</p> }
                    if let Some(text) = depends_on { <p class="finding-depends">{ text }</p> }
                    <ul class="finding" aria-label="Finding">{ for bullets }</ul>
                </div>
                if !notes.is_empty() { <p class="finding-notes">{ notes.join(" ") }</p> }
                { state }
            </div>
            if let Some(text) = imported { <p class="status" role="status">{ text }</p> }
            if workspace.is_unsaved {
                <p class="status">{ "This browser can’t store your results. Export them before you reload." }</p>
            }
            if let Some(outcome) = &outcome { { results(view, outcome, window_width) } }
            if let Some(experiment) = workspace.described_experiment() { { assumptions(workspace, experiment) } }
        </>
    }
}

/// Renders part of the finding, with the text between asterisks in bold.
fn emphasized(text: &str) -> Html {
    let part = |span: Span<'_>| match span {
        Span::New(text) => html! { <b>{ text }</b> },
        Span::Plain(text) | Span::Name(text) => html! { { text } },
    };
    emphasis(text, "*").map(part).collect()
}

fn waiting(text: &'static str) -> Html {
    html! { <div class="result run-state"><h2>{ text }</h2><progress aria-label="Loading" /></div> }
}

fn form_button(view: &Experiments, class: &'static str) -> Html {
    html! {
        if !view.location.is_form_open { { button(&view.send, class, "Use your own numbers", Action::ShowForm(true)) } }
    }
}

/// Renders Run or Stop, unless the form has it.
fn actions(view: &Experiments) -> Html {
    html! {
        if !view.location.is_form_open && view.current().draft().is_some() {
            <div class="run-actions">{ run_button(view.current(), &view.send) }{ form_button(view, "btn line") }</div>
        }
    }
}

/// Says which numbers the faded results are for.
fn faded_note(workspace: &Workspace, outcome: &Outcome) -> Option<String> {
    let (faded, draft) = (&outcome.faded()?.experiment, workspace.cleaned_draft()?);
    let other = if faded.to_script() == draft.to_script() { "the same settings" } else { "other settings" };
    Some(format!("The faded results are for {}.", differing_numbers(faded, &draft).as_deref().unwrap_or(other)))
}

fn finished(view: &Experiments, outcome: &Outcome) -> Html {
    let (workspace, results) = (view.current(), outcome.results);
    let (done, total) = (results.finished_runs(), results.runs.len());
    let numbers = main_numbers(&results.experiment, workspace.original().unwrap_or(&results.experiment));
    let advice = if workspace.run_error.is_none() { " Run again to finish the rest." } else { "" };
    let sentences = [
        (done < total).then(|| format!("Stopped after {done} of {total} simulations.{advice}")),
        numbers.map(|numbers| format!("These results are for {numbers}.")),
        faded_note(workspace, outcome),
    ];
    html! {
        <div class="run-actions">
            { if done < total { actions(view) } else { form_button(view, "btn primary") } }
            <p>{ sentences.into_iter().flatten().collect::<Vec<_>>().join(" ") }</p>
        </div>
    }
}

fn running(view: &Experiments, outcome: &Outcome, pool: &Pool) -> Html {
    let (workspace, results) = (view.current(), outcome.results);
    let (done, total) = (results.finished_runs(), results.runs.len());
    let changes =
        workspace.history.previous.as_ref().and_then(|it| differing_numbers(&results.experiment, &it.experiment));
    let changes = changes.map(|numbers| format!(" with {numbers}")).unwrap_or_default();
    let note = match faded_note(workspace, outcome) {
        Some(note) if outcome.is_stale => format!("{note} To use your latest changes, stop and run again."),
        Some(note) => format!("{note} Each one is replaced as its runs finish."),
        None => "The finding appears when every run has finished. Keep this tab open.".into(),
    };
    html! {
        <div class="result run-state">
            <header>
                <h2>{ format!("Running simulation {} of {total}{changes}", done + 1) }</h2>
                <span class="q">
                    { format!(
                        "About {} left (updated after each simulation)",
                        format_estimate(pool.seconds_left(results))
                    ) }
                </span>
            </header>
            <progress aria-label="Simulations" value={done.to_string()} max={total.to_string()} />
            <p>{ note }</p>
            { actions(view) }
        </div>
    }
}

/// Says that there are no results for the form's numbers.
fn not_run(view: &Experiments, outcome: Option<&Outcome>) -> Html {
    let workspace = view.current();
    let is_missing = matches!(workspace.defaults, Defaults::Missing) && workspace.form.draft.is_none();
    let title = if is_missing { "Cannot load the default results" } else { "No results for these settings yet" };
    let advice = match workspace
        .described_experiment()
        .map(|experiment| format_estimate(pool::estimated_seconds(experiment)))
    {
        None => "You can run them here once the simulator has started.".into(),
        Some(_) if !workspace.errors().is_empty() => "Correct the marked fields, and then run the simulations.".into(),
        Some(time) if is_missing => format!("You can run them here. It takes about {time}."),
        Some(time) => format!("Run the simulations to get a finding. It takes about {time}."),
    };
    html! {
        <div class="result run-state">
            <h2 class={is_missing.then_some("wrong")}>{ title }</h2>
            <p>{ outcome.and_then(|outcome| faded_note(workspace, outcome)).map(|note| note + " ") }{ advice }</p>
            { actions(view) }
        </div>
    }
}

fn results(view: &Experiments, outcome: &Outcome, window_width: f64) -> Html {
    let (send, is_heat_map) = (&view.send, outcome.results.is_heat_map());
    // The panel, the rail, the padding, and a scroll bar take the rest.
    let width = window_width - if window_width < NARROW_WIDTH { 62.0 } else { 499.0 };
    let is_beside = is_heat_map && width > 880.0;
    let failures = outcome.results.failures().into_iter().take(5);
    html! {
        <div class={classes!("outcome", is_beside.then_some("beside"), outcome.is_stale.then_some("stale"))}>
            { for failures.map(|failure| html! { <p class="wrong">{ failure }</p> }) }
            if is_heat_map {
                <div class="result">{ tables::heat_map(outcome, view.current().metric, send) }</div>
            } else {
                <div class="result flush">{ tables::table(outcome, send) }</div>
            }
            <div class="result">{ charts::charts(outcome, if is_beside { 338.0 } else { width }, send) }</div>
            <details>
                <summary>{ "All metrics and errors" }</summary>
                <div class="result flush">{ tables::all_metrics(outcome, send) }</div>
                <p class="q">
                    { "Catch-up time starts at the peak lag, or earlier if new consumers start while the lag is \
                       growing. It ends when the lag is down to 5% of the peak, or a second’s worth of work." }
                </p>
            </details>
        </div>
    }
}

/// Renders the assumptions for the form's numbers. The first sentence of each one is its heading.
fn assumptions(workspace: &Workspace, experiment: &Experiment) -> Html {
    let paragraph = |text: &str| {
        let (heading, rest) = text.split_at(text.find(". ").map_or(text.len(), |at| at + 1));
        html! { <p><b>{ heading }</b>{ rest }</p> }
    };
    let is_outdated = workspace.script() != Some(experiment.to_script());
    html! {
        <aside aria-label="Assumptions">
            { paragraph(SIMULATED) }
            if !experiment.assumptions.is_empty() {
                <details>
                    <summary>{ "All assumptions" }</summary>
                    { for experiment.assumptions.iter().map(|text| paragraph(text)) }
                    if is_outdated && !workspace.errors().is_empty() {
                        <p class="wrong">{ "These use the default value for each invalid field." }</p>
                    }
                </details>
            }
        </aside>
    }
}
