//! The form: the user's numbers, the settings to vary, and the seeds.

use super::controls::{button, input, run_button, select, toggle};
use super::editing::Edit;
use super::workspace::{Editor, Workspace};
use super::{Action, pool};
use crate::base::format::format_estimate;
use crate::base::reports::{Experiment, Parameter, required_choice};
use crate::browser::icons::icon;
use terrarium_model::experiment::Field;
use terrarium_model::text::capitalize;
use yew::prelude::*;

/// A field with a longer label than this takes both columns.
const MAX_SHORT_LABEL_LEN: usize = 22;

pub(super) fn form(workspace: &Workspace, draft: &Experiment, send: &Callback<Action>) -> Html {
    let back = html! { <>{ icon("left", 14) }{ "Questions" }</> };
    let has_hidden_error = (draft.parameters.iter().enumerate())
        .any(|(nth, parameter)| parameter.is_extra && is_invalid(workspace, Field::Parameter(nth)));
    html! {
        <form onsubmit={|event: SubmitEvent| event.prevent_default()} aria-label="Experiment">
            <div class="scrolls">
                <p class="trail">
                    { button(send, "to-questions", back, Action::ShowForm(false)) }{ "·" }<b>{ &draft.title }</b>
                </p>
                <header>
                    <h2>{ "Your numbers" }</h2>
                    if workspace.original().is_some() { { button(send, "link", "Reset to defaults", Action::Reset) } }
                </header>
                { fields(workspace, draft, false, send) }
                <div class="more-settings">
                    <details>
                        <summary class={has_hidden_error.then_some("wrong")}>{ "More settings" }</summary>
                        { fields(workspace, draft, true, send) }
                    </details>
                    { button(send, "link", "Import from a real cluster", Action::Editor(Some(Editor::Cluster))) }
                </div>
                <h2>{ "Settings to vary" }</h2>
                { varied_parameter(workspace, draft, 0, send) }
                if !draft.vary.is_empty() { { varied_parameter(workspace, draft, 1, send) } }
                <h2>{ "Seeds " }<small>{ "Runs per variant" }</small></h2>
                { seeds(workspace, draft, send) }
            </div>
            <footer><div aria-live="polite">{ footer_notes(workspace) }</div>{ run_button(workspace, send) }</footer>
        </form>
    }
}

fn is_invalid(workspace: &Workspace, field: Field) -> bool {
    workspace.errors().iter().any(|(invalid, _)| *invalid == field)
}

fn fields(workspace: &Workspace, draft: &Experiment, is_extra: bool, send: &Callback<Action>) -> Html {
    let field = |(nth, parameter): (usize, &Parameter)| {
        let Parameter { name, label, value, unit, choices, .. } = parameter;
        let is_invalid = is_invalid(workspace, Field::Parameter(nth));
        // A varied parameter's own value has to be valid too, so its field stays until it is.
        let is_unused = draft.vary.iter().any(|(varied, _)| varied == name) || required_choice(draft, name).is_some();
        if parameter.is_extra != is_extra || is_unused && !is_invalid {
            return None;
        }
        let edit = send.reform(move |value| Action::Edit(Edit::Set(nth, value)));
        let control = match choices.is_empty() {
            true => input(label, value, unit, is_invalid, &edit),
            false => select(label, choices, value, &edit),
        };
        let default = workspace.original().and_then(|original| original.parameter(name));
        let class = classes!(
            (label.len() > MAX_SHORT_LABEL_LEN).then_some("wide"),
            default.is_some_and(|default| default.value != *value).then_some("edited"),
            is_invalid.then_some("wrong"),
        );
        Some(html! { <label key={name.clone()} {class}>{ label }{ control }</label> })
    };
    html! { <div class="pairs">{ for draft.parameters.iter().enumerate().filter_map(field) }</div> }
}

/// Renders the first or the second varied parameter.
fn varied_parameter(workspace: &Workspace, draft: &Experiment, nth: usize, send: &Callback<Action>) -> Html {
    let (label, nothing) = [("First setting to vary", "Nothing"), ("Second setting to vary", "No second setting")][nth];
    let is_invalid = is_invalid(workspace, Field::Varied(nth));
    let is_free = |parameter: &&Parameter| match draft.vary.iter().position(|(name, _)| *name == parameter.name) {
        Some(index) => index == nth,
        None => required_choice(draft, &parameter.name).is_none(),
    };
    let names = draft.parameters.iter().filter(is_free).map(|it| (it.name.clone(), it.label.clone()));
    let names: Vec<_> = [(String::new(), nothing.to_owned())].into_iter().chain(names).collect();
    let (name, values) = draft.vary.get(nth).cloned().unwrap_or_default();
    let values = match draft.parameter(&name) {
        None => Html::default(),
        Some(Parameter { label, unit, choices, .. }) if choices.is_empty() => {
            let edit = send.reform(move |list| Action::Edit(Edit::Values(nth, list)));
            input(&format!("Values of {label}, separated by commas"), &values.join(","), unit, is_invalid, &edit)
        }
        Some(Parameter { choices, .. }) => {
            let is_on = |choice: &str| values.iter().any(|value| value.trim() == choice);
            let chip = |(choice, label): &(String, String)| {
                let toggled =
                    choices.iter().map(|(other, _)| &**other).filter(|other| is_on(other) != (other == choice));
                let edit = Edit::Values(nth, toggled.collect::<Vec<_>>().join(","));
                toggle(send, "chip", is_on(choice), label, Action::Edit(edit))
            };
            choices.iter().map(chip).collect()
        }
    };
    let choose = send.reform(move |name| Action::Edit(Edit::Vary(nth, name)));
    let class = classes!("varied", is_invalid.then_some("wrong"));
    html! { <div {class}>{ select(label, &names, &name, &choose) }<>{ values }</></div> }
}

fn seeds(workspace: &Workspace, draft: &Experiment, send: &Callback<Action>) -> Html {
    let choice = |seeds: u32| toggle(send, "", seeds == draft.seeds, seeds, Action::Edit(Edit::Seeds(seeds)));
    let mut counts = vec![1, 3, 5, 20, 50];
    counts.extend(Some(draft.seeds).filter(|seeds| !counts.contains(seeds)));
    let class = classes!("seg", is_invalid(workspace, Field::Seeds).then_some("wrong"));
    html! { <div {class} role="group" aria-label="Seeds">{ for counts.into_iter().map(choice) }</div> }
}

/// Renders every error, or else how long a run takes.
fn footer_notes(workspace: &Workspace) -> Html {
    let error = |(_, message): &(Field, String)| {
        html! { <p class="wrong">{ format!("{}.", capitalize(message).replace('`', "\"")) }</p> }
    };
    match (workspace.errors(), workspace.described_experiment()) {
        ([], Some(experiment)) if workspace.pool.is_none() => {
            html! {
                <p class="q">{ format!("Takes about {}.", format_estimate(pool::estimated_seconds(experiment))) }</p>
            }
        }
        (errors, _) => errors.iter().map(error).collect(),
    }
}
