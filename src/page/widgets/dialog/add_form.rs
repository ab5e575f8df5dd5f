//! The form that adds a broker, topic, client, or group.
//!
//! It shows the command that it will run, and the worker validates that command as the user types.

use crate::session::{Session, use_parsed};
use crate::widgets::dialog;
use std::rc::Rc;
use terrarium_model::forms::{Draft, FormField, Verdict};
use terrarium_model::link::Question;
use terrarium_model::link::requests::CheckTopicConfigs;
use wasm_bindgen::JsCast;
use web_sys::{EventTarget, HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Checks topic configs.
    pub(crate) session: Rc<Session>,
    /// The initial draft for each kind of addition.
    pub(crate) drafts: Vec<Draft>,
    /// The worker's latest validation of a command.
    pub(crate) verdict: Option<Rc<Verdict>>,
    /// Sends a query to the worker.
    pub(crate) query: Callback<Question>,
    /// Runs a command.
    pub(crate) run: Callback<String>,
    pub(crate) close: Callback<()>,
}

#[function_component(AddForm)]
pub(crate) fn add_form(props: &Props) -> Html {
    let drafts = use_state(|| props.drafts.clone());
    let chosen = use_state(|| 0_usize);
    // A command that was submitted before the worker had validated it.
    let submitted = use_state(|| None::<String>);
    let line = drafts.get(*chosen).map(Draft::line).unwrap_or_default();
    let query = props.query.clone();
    use_effect_with(line.clone(), move |line| query.emit(Question::Line(line.clone())));
    let current_verdict = props.verdict.as_ref().filter(|verdict| verdict.text == line);
    // Errors that the form can detect itself appear immediately.
    let configs = drafts.get(*chosen).and_then(Draft::topic_configs);
    let (parsed, is_current) =
        use_parsed(&props.session, configs.map(|(_, text)| CheckTopicConfigs { text: text.into() }));
    let bad_config = match (configs, parsed) {
        (Some((field, _)), Some(Some(message))) => Some((field, message)),
        _ => None,
    };
    let field_error = drafts.get(*chosen).and_then(Draft::mistake).or(bad_config);
    let is_valid = if field_error.is_some() {
        Some(false)
    } else {
        current_verdict.filter(|_| is_current).map(|verdict| verdict.wrong.is_none())
    };
    let (run, close) = (props.run.clone(), props.close.clone());
    use_effect_with(((*submitted).clone(), line.clone(), is_valid), move |(submitted, line, is_valid)| {
        if *is_valid == Some(true) && submitted.as_ref() == Some(line) {
            close.emit(());
            run.emit(line.clone());
        }
    });
    let Some(draft) = drafts.get(*chosen).cloned() else { return Html::default() };
    // Keep showing an error until the input is known to be valid, so that it doesn't flicker on every keystroke.
    let rejection = || props.verdict.as_ref().and_then(|verdict| verdict.wrong.clone());
    let error = field_error.as_ref().map(|(_, text)| text.clone()).or_else(rejection);
    let invalid_field = field_error.map(|(n, _)| n);
    let kinds = drafts.iter().enumerate().map(|(n, draft)| {
        let choose = chosen.clone();
        let pressed = (n == *chosen).to_string();
        html! {
            <button type="button" aria-pressed={pressed} onclick={Callback::from(move |_| choose.set(n))}>
                { draft.addition.label() }
            </button>
        }
    });
    let field = |(n, field): (usize, &FormField)| {
        let (drafts, chosen) = (drafts.clone(), *chosen);
        let edit = Callback::from(move |text: String| {
            let mut updated = (*drafts).clone();
            updated[chosen].fields[n].value = text;
            drafts.set(updated);
        });
        html! {
            <label key={field.label}>
                <code>{ field.label }</code>
                { input(field, edit, invalid_field == Some(n)) }
            </label>
        }
    };
    let submit = {
        let line = line.clone();
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            submitted.set(Some(line.clone()));
        })
    };
    let body = html! {
        <form class="compose" id="compose" onsubmit={submit}>
            <div class="seg" role="group" aria-label="What to add">{ for kinds }</div>
            <div class="fields" key={*chosen}>{ for draft.fields.iter().enumerate().map(field) }</div>
            <p class="line"><code>{ line }</code></p>
            if let Some(error) = &error { <p class="bad" role="alert">{ error }</p> }
        </form>
    };
    let cancel = props.close.reform(|_: MouseEvent| ());
    let buttons = html! {
        <>
            <button class="btn line" onclick={cancel}>{ "Cancel" }</button>
            <button class="btn line first" type="submit" form="compose" disabled={is_valid == Some(false)}>
                { format!("Add {}", draft.addition.label().to_lowercase()) }
            </button>
        </>
    };
    dialog::frame("Add to the cluster", props.close.clone(), body, buttons)
}

fn input(field: &FormField, edit: Callback<String>, is_invalid: bool) -> Html {
    if field.choices.is_empty() {
        let oninput = Callback::from(move |event: InputEvent| edit.emit(input_value(event.target())));
        return html! {
            <input
                class="mono"
                autocomplete="off"
                value={field.value.clone()}
                oninput={oninput}
                aria-invalid={is_invalid.to_string()}
            />
        };
    }
    let onchange = Callback::from(move |event: Event| edit.emit(input_value(event.target())));
    let option = |choice: &String| {
        html! { <option value={choice.clone()} selected={*choice == field.value}>{ choice }</option> }
    };
    html! { <select onchange={onchange}>{ for field.choices.iter().map(option) }</select> }
}

/// Returns the value of an input or a select.
pub(crate) fn input_value(target: Option<EventTarget>) -> String {
    let Some(target) = target else { return String::new() };
    match target.dyn_into::<HtmlInputElement>() {
        Ok(input) => input.value(),
        Err(other) => other.dyn_into::<HtmlSelectElement>().map(|select| select.value()).unwrap_or_default(),
    }
}
