//! The ways to take an experiment elsewhere: to a file, a link, or the stage.

use super::outcome::{Outcome, Source};
use super::workspace::{Editor, Workspace};
use super::{Action, Experiments};
use crate::base::link::packed;
use crate::base::reports::Measure;
use crate::browser::{clipboard, download, url};
use crate::widgets::detour::{Detour, Start};
use crate::widgets::rail::{Rail, Tool};
use crate::widgets::shell::{Shell, ShellAction, Toast, ViewProps};
use crate::widgets::stage::export;
use terrarium_model::experiment::differing_numbers;
use terrarium_model::route::View;
use yew::prelude::*;

pub(super) fn rail(view: &Experiments, shell: &Shell) -> Html {
    let workspace = view.current();
    let has_draft = view.opening_link().is_none() && workspace.draft().is_some();
    // A file can't show that its results are faded.
    let can_export =
        has_draft && Outcome::of(workspace).is_some_and(|it| !it.is_stale && it.results.finished_runs() > 0);
    let tool = |icon, label, description, action: Action| {
        Tool::new(icon, label, description, view.send.reform(move |()| action.clone())).enabled(has_draft)
    };
    let formats = vec![
        tool("list", "CSV", "Every run’s data", Action::ExportCsv),
        tool("screen", "PNG", "A picture for a slide or a ticket", Action::ExportPng),
    ];
    let tools = vec![
        Tool::menu("download", "Export", "Save the results", formats).enabled(can_export),
        tool("code", "Script", "View or edit the script", Action::Editor(Some(Editor::Script))),
    ];
    let footer = vec![tool("share", "Share", "Copy a link that reruns this experiment", Action::Share)];
    html! { <Rail shell={shell.clone()} {tools} {footer} /> }
}

pub(super) fn export_csv(workspace: &Workspace) {
    if let Some(Outcome { results, .. }) = Outcome::of(workspace) {
        download::save_bytes(&export::file_name(&results.experiment.title, "csv"), results.csv().as_bytes());
    }
}

pub(super) fn export_png(workspace: &Workspace) {
    if let Some(outcome) = Outcome::of(workspace) {
        // This fails only in a browser without a canvas.
        let _ = export::save_picture(outcome.results.poster(&outcome.charted()), &outcome.results.experiment.title);
    }
}

pub(super) fn share(workspace: &Workspace, shell: &Shell) {
    let Some(script) = workspace.script() else { return };
    if !workspace.errors().is_empty() {
        return shell.show_error("Cannot share this experiment until you correct the marked fields.".into());
    }
    let page = url::route_url(&View::Experiments(String::new()).into());
    let (link, shell) = (format!("{page}#experiment={}", packed(script.as_bytes())), shell.clone());
    wasm_bindgen_futures::spawn_local(async move {
        if clipboard::copy(&link).await {
            let text = "Copied a link that reruns this experiment.".into();
            shell.send(ShellAction::Notify(Toast { text, is_error: false, button: None }));
        } else {
            shell.show_error(format!("Cannot use the clipboard. Copy this link instead: {link}"));
        }
    });
}

/// Opens a variant's median run in a detour, just before its first fault.
pub(super) fn watch_run(workspace: &Workspace, variant: usize, measure: Measure, page: &ViewProps) {
    let Some(Source { results, variant, .. }) = Outcome::of(workspace).map(|it| it.source(variant)) else { return };
    let Some((seed, run)) = results.median_run(variant, measure) else { return };
    let title = format!("{}: {}", results.experiment.title, results.name(variant));
    let at = run.faults.first().map_or(run.end, |fault| fault.at);
    let start = Start::Run { script: results.experiment.variant_script(variant), seed: Some(seed), at: Some(at) };
    let description = match workspace.cleaned_draft().and_then(|draft| differing_numbers(&results.experiment, &draft)) {
        Some(numbers) => format!("{title}, seed {seed}, from the results for {numbers}."),
        None => format!("{title}, seed {seed}."),
    };
    let detour = Detour::new(&page.route, title, description, "Back to the results".into(), start);
    page.shell.send(ShellAction::Detour(detour));
}
