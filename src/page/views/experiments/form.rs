//! The experiment's form: the question, the user's numbers, what to vary, and the seeds.

use super::{Editor, ExperimentAction, Experiments, button, pool, send};
use crate::base::reports::{Experiment, Parameter, QUESTIONS};
use crate::browser::icons::icon;
use crate::widgets::dialog::compose::value;
use terrarium_model::route::View;
use terrarium_model::text::{capital, count};
use yew::prelude::*;

pub(super) fn form(state: &Experiments, ctx: &Context<Experiments>) -> Html {
    let question = |(name, title): (&'static str, &'static str)| {
        let onclick = ctx.props().shell.go(View::Experiments(name.into()));
        let is_open = state.draft.as_ref().map_or(state.name == name, |draft| draft.title == title);
        html! { <button type="button" aria-pressed={is_open.to_string()} {onclick}>{ title }</button> }
    };
    let onsubmit = send(ctx).reform(|event: SubmitEvent| {
        event.prevent_default();
        ExperimentAction::Run
    });
    html! {
        <form {onsubmit} aria-label="Experiment">
            <div class="scrolls">
                <h2>{ "Question" }</h2>
                <div class="pairs questions">{ for QUESTIONS.map(question) }</div>
                if let Some(draft) = &state.draft { { settings(state, draft, ctx) } }
            </div>
            if let Some(draft) = &state.draft { { controls(state, draft, ctx) } }
        </form>
    }
}

fn settings(state: &Experiments, draft: &Experiment, ctx: &Context<Experiments>) -> Html {
    let invalid_line = state.checked.as_ref().and_then(|(_, checked)| Some(checked.as_ref().err()?.0));
    let fields = |is_extra: bool| -> Html {
        let is_shown = |it: &Parameter| it.is_extra == is_extra && draft.vary.iter().all(|(name, _)| *name != it.name);
        let field = |(nth, it): (usize, &Parameter)| {
            let edit = send(ctx).reform(move |value| ExperimentAction::Set(nth, value));
            let control = match it.choices.is_empty() {
                true => input(&it.label, &it.value, &it.unit, &edit),
                false => select(&it.label, &it.choices, &it.value, &edit),
            };
            let is_invalid = invalid_line == Some(it.place.0 + 1);
            let class = classes!((it.label.len() > 22).then_some("wide"), is_invalid.then_some("wrong"));
            html! { <label key={it.name.clone()} {class}>{ &it.label }{ control }</label> }
        };
        draft.parameters.iter().enumerate().filter(|(_, it)| is_shown(it)).map(field).collect()
    };
    html! {
        <>
            <h2>{ "Your numbers" }</h2>
            <div class="pairs">{ fields(false) }</div>
            <details><summary>{ "More settings" }</summary><div class="pairs">{ fields(true) }</div></details>
            { button(ctx, "link", None, "Import from a real cluster".into(), Box::new(|| ExperimentAction::Edit(Some(Editor::Cluster)))) }
            <h2>{ "What to vary" }</h2>
            { for (0..=draft.vary.len().min(1)).map(|nth| varied(draft, nth, ctx)) }
        </>
    }
}

/// Renders the first or the second varied parameter.
fn varied(draft: &Experiment, nth: usize, ctx: &Context<Experiments>) -> Html {
    let (label, nothing) = [("First setting to vary", "Nothing"), ("Second setting to vary", "No second setting")][nth];
    let is_free = |it: &&Parameter| draft.vary.get(1 - nth).is_none_or(|(name, _)| *name != it.name);
    let names = draft.parameters.iter().filter(is_free).map(|it| (it.name.clone(), it.label.clone()));
    let names: Vec<_> = [(String::new(), nothing.to_owned())].into_iter().chain(names).collect();
    let (name, values) = draft.vary.get(nth).cloned().unwrap_or_default();
    let values = match draft.parameter(&name) {
        None => Html::default(),
        Some(it) if it.choices.is_empty() => {
            let edit = send(ctx).reform(move |list| ExperimentAction::Values(nth, list));
            input(&format!("Values of {}, separated by commas", it.label), &values.join(","), &it.unit, &edit)
        }
        Some(it) => {
            let is_on = |choice: &str| values.iter().any(|value| value.trim() == choice);
            let chip = |(choice, label): &(String, String)| {
                let toggled =
                    it.choices.iter().map(|(other, _)| &**other).filter(|other| is_on(other) != (other == choice));
                let list = toggled.collect::<Vec<_>>().join(",");
                button(
                    ctx,
                    "chip",
                    Some(is_on(choice)),
                    label.into(),
                    Box::new(move || ExperimentAction::Values(nth, list.clone())),
                )
            };
            it.choices.iter().map(chip).collect()
        }
    };
    let choose = send(ctx).reform(move |name| ExperimentAction::Vary(nth, name));
    html! { <div class="varied">{ select(label, &names, &name, &choose) }{ values }</div> }
}

/// Varies another parameter, starting with all of its choices, or with its value and twice that.
pub(super) fn vary(draft: &mut Experiment, nth: usize, name: &str) {
    let values = draft.parameter(name).map(|it| match it.value.parse::<u32>() {
        _ if !it.choices.is_empty() => it.choices.iter().map(|(choice, _)| choice.clone()).collect(),
        Ok(number) => vec![it.value.clone(), format!(" {}", (2 * u64::from(number)).max(1))],
        Err(_) => vec![it.value.clone()],
    });
    draft.vary.splice(nth..draft.vary.len().min(nth + 1), values.map(|values| (name.to_owned(), values)));
}

fn controls(state: &Experiments, draft: &Experiment, ctx: &Context<Experiments>) -> Html {
    let seeds =
        |n: u32| button(ctx, "", Some(n == draft.seeds), n.into(), Box::new(move || ExperimentAction::Seeds(n)));
    let mut counts = vec![1, 3, 5, 20, 50];
    counts.extend(Some(draft.seeds).filter(|it| !counts.contains(it)));
    let (runs, note) = match &state.checked {
        Some((_, Ok(it))) => (it.runs(), Ok(format!("Takes about {}.", duration(pool::seconds(it))))),
        Some((_, Err((_, message)))) => (draft.runs(), Err(format!("{}.", capital(message).replace('`', "\"")))),
        None => (draft.runs(), Ok(String::new())),
    };
    html! {
        <footer>
            <div class="seeds"><h2>{ "Seeds" }<small>{ "Runs per variant" }</small></h2>
                <div class="seg" role="group" aria-label="Seeds">{ for counts.into_iter().map(seeds) }</div></div>
            if state.pool.is_some() {
                { button(ctx, "btn big line", None, "Stop and keep results".into(), Box::new(|| ExperimentAction::Stop)) }
            } else {
                <button class="btn big primary" disabled={note.is_err()}>{ icon("play", 14) }{ format!("Run {}", count(runs as i64, "simulation")) }</button>
            }
            <p class={if note.is_err() { "wrong" } else { "q" }} aria-live="polite">{ note.unwrap_or_else(|message| message) }</p>
        </footer>
    }
}

/// Formats an estimate.
pub(super) fn duration(seconds: u64) -> String {
    match seconds {
        ..100 => count(seconds.next_multiple_of(5) as i64, "second"),
        _ => count(seconds.div_ceil(60) as i64, "minute"),
    }
}

fn input(label: &str, text: &str, unit: &str, edit: &Callback<String>) -> Html {
    let oninput = edit.reform(|event: InputEvent| value(event.target()));
    html! {
        <span class="field"><input aria-label={label.to_owned()} title={label.to_owned()} autocomplete="off" value={text.to_owned()} {oninput} /><i>{ unit }</i></span>
    }
}

/// Renders a dropdown of `(value, label)` pairs.
fn select(label: &str, all: &[(String, String)], chosen: &str, edit: &Callback<String>) -> Html {
    let onchange = edit.reform(|event: Event| value(event.target()));
    // Browsers ignore `selected` on an option that the user has picked before, so the key forces a new element.
    let option = |(value, label): &(String, String)| {
        html! { <option key={format!("{value} {}", value == chosen)} selected={value == chosen} value={value.clone()}>{ label }</option> }
    };
    html! { <select class="field" aria-label={label.to_owned()} {onchange}>{ for all.iter().map(option) }</select> }
}
