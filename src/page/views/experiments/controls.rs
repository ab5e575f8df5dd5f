//! The buttons and fields that the form and the results share.

use super::Action;
use super::outcome::Outcome;
use super::workspace::Workspace;
use crate::base::reports::Experiment;
use crate::widgets::dialog::add_form::input_value;
use terrarium_model::text::count;
use yew::prelude::*;

pub(super) fn button(send: &Callback<Action>, class: &'static str, content: impl Into<Html>, action: Action) -> Html {
    html! { <button type="button" {class} onclick={on_click(send, action)}>{ content.into() }</button> }
}

pub(super) fn toggle(
    send: &Callback<Action>,
    class: &'static str,
    is_on: bool,
    content: impl Into<Html>,
    action: Action,
) -> Html {
    html! {
        <button type="button" {class} aria-pressed={is_on.to_string()} onclick={on_click(send, action)}>
            { content.into() }
        </button>
    }
}

fn on_click(send: &Callback<Action>, action: Action) -> Callback<MouseEvent> {
    send.reform(move |event: MouseEvent| {
        // Rendering can turn Stop into Run during the click, which would then submit the form.
        event.prevent_default();
        action.clone()
    })
}

/// Renders Run, or Stop during a run. In a form, Enter also presses Run.
pub(super) fn run_button(workspace: &Workspace, send: &Callback<Action>) -> Html {
    if workspace.pool.is_some() || workspace.wants_run {
        return button(send, "btn line", "Stop", Action::Stop);
    }
    let total = workspace.cleaned_draft().as_ref().map_or(0, Experiment::runs);
    let runs = total - Outcome::of(workspace).filter(Outcome::can_continue).map_or(0, |it| it.results.finished_runs());
    let disabled = workspace.current_check().is_some_and(|check| !check.errors.is_empty());
    html! {
        <button class="btn primary" {disabled} onclick={on_click(send, Action::Run)}>
            { format!("Run {}", count(runs as i64, "simulation")) }
        </button>
    }
}

pub(super) fn input(label: &str, text: &str, unit: &str, is_invalid: bool, edit: &Callback<String>) -> Html {
    let oninput = edit.reform(|event: InputEvent| input_value(event.target()));
    html! {
        <span class="field">
            <input aria-label={label.to_owned()} title={label.to_owned()} aria-invalid={is_invalid.then_some("true")}
                autocomplete="off" value={text.to_owned()} {oninput} />
            <i>{ unit }</i>
        </span>
    }
}

/// Renders a dropdown of `(value, label)` pairs.
pub(super) fn select(label: &str, options: &[(String, String)], current: &str, edit: &Callback<String>) -> Html {
    let onchange = edit.reform(|event: Event| input_value(event.target()));
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |(value, label): &(String, String)| {
        html! {
            <option key={format!("{value} {}", value == current)} selected={value == current} value={value.clone()}>
                { label }
            </option>
        }
    };
    html! { <select class="field" aria-label={label.to_owned()} {onchange}>{ for options.iter().map(option) }</select> }
}
