//! The search for terms, error messages, lessons, and scenarios.

use crate::browser::icons::icon;
use crate::browser::{clipboard, dom};
use crate::widgets::links::use_error_fragments;
use crate::widgets::rail::use_popup;
use crate::widgets::shell::Shell;
use crate::widgets::text::plain_prose;
use terrarium_base::Sort;
use terrarium_course::search::{Hit, Kind, search};
use terrarium_model::route::View;
use web_sys::HtmlInputElement;
use yew::prelude::*;

const LABEL: &str = "Search terms, lessons, and errors";

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub(super) shell: Shell,
    /// Opens the list of all terms.
    pub(super) glossary: Callback<()>,
}

#[function_component(Search)]
pub(super) fn search_box(Props { shell, glossary }: &Props) -> Html {
    // The query, and the highlighted result. `None` while the search is closed.
    let state = use_state_eq(|| None::<(String, usize)>);
    let setter = state.setter();
    let set_state = Callback::from(move |value| setter.set(value));
    let close = set_state.reform(|()| None);
    let backdrop = use_popup(state.is_some(), ".search input", close.clone());
    let (query, current) = (*state).clone().unwrap_or_default();
    let fragments = use_error_fragments(state.is_some());
    let hits = search(&query, &fragments);

    let input_value = |event: &Event| event.target_unchecked_into::<HtmlInputElement>().value();
    let oninput = set_state.reform(move |event: InputEvent| Some((input_value(&event), 0)));
    let count = hits.len().max(1);
    let select = set_state.clone();
    let onkeydown = move |event: KeyboardEvent| {
        let next = match event.key().as_str() {
            "ArrowDown" => (current + 1) % count,
            "ArrowUp" => (current + count - 1) % count,
            "Enter" => {
                // After this event, so that the click isn't handled in the middle of it.
                let Some(result) = dom::find(".search [aria-selected=true]") else { return };
                wasm_bindgen_futures::spawn_local(async move { result.click() });
                return;
            }
            _ => return,
        };
        event.prevent_default();
        select.emit(Some((input_value(&event), next)));
    };
    let onpaste = {
        let (shell, close) = (shell.clone(), close.clone());
        move |event: Event| {
            if let Some(log) = clipboard::pasted_text(&event).filter(|text| text.trim().contains('\n')) {
                event.prevent_default();
                close.emit(());
                shell.explain_log(log);
            }
        }
    };
    let group = |(kind, heading): (Kind, &'static str)| {
        let found = hits.iter().enumerate().filter(|(_, hit)| hit.kind == kind);
        let results: Vec<Html> = found.map(|(n, hit)| result(hit, n, n == current, shell, &close)).collect();
        html! {
            if !results.is_empty() {
                <div role="group" aria-label={heading}>
                    <p class="kind" aria-hidden="true">{ heading }</p>
                    { results }
                </div>
            }
        }
    };
    let mut groups = [
        (Kind::Term, "Terms"),
        (Kind::Error, "Error messages"),
        (Kind::Lesson, "Lessons"),
        (Kind::Scenario, "Scenarios"),
    ];
    // The arrow keys follow the order of the hits, so the groups have to as well.
    groups.order_by_key(|(kind, _)| hits.iter().position(|hit| hit.kind == *kind));
    let (glossary, open_state) = (glossary.clone(), Some((query.clone(), current)));
    let open = set_state.reform(move |_: MouseEvent| open_state.clone());
    html! {
        <div class={classes!("search", state.is_some().then_some("open"))} role="search">
            { backdrop }
            <button class="btn" onclick={open.clone()}>{ icon("search", 18) }{ "Search" }</button>
            <label>
                { icon("search", 18) }
                <input
                    role="combobox"
                    aria-label={LABEL}
                    placeholder={LABEL}
                    autocomplete="off"
                    spellcheck="false"
                    aria-expanded={(!hits.is_empty()).to_string()}
                    aria-controls="search-results"
                    aria-activedescendant={(!hits.is_empty()).then(|| format!("result-{current}"))}
                    value={query.clone()}
                    {oninput}
                    {onkeydown}
                    {onpaste}
                    onclick={open}
                />
            </label>
            if state.is_some() {
                <div class="popup">
                    if !hits.is_empty() {
                        <div id="search-results" role="listbox" aria-label="Results">{ for groups.map(group) }</div>
                    } else if !query.trim().is_empty() {
                        <p class="no-match" role="status">
                            <b>{ format!("No results for “{}”", query.trim()) }</b>{ " Try other words." }
                        </p>
                    }
                    <footer>
                        <button class="link" onclick={close.reform(move |_| glossary.emit(()))}>
                            { "Browse all terms" }
                        </button>
                    </footer>
                </div>
            }
        </div>
    }
}

/// Renders a result. A term opens its card, and anything else opens its view.
fn result(hit: &Hit, n: usize, is_current: bool, shell: &Shell, close: &Callback<()>) -> Html {
    let is_term = hit.kind == Kind::Term;
    let (view, symbol) = match hit.kind {
        Kind::Error => (View::Errors(hit.id.into()), "warn"),
        _ => (View::Lesson(hit.id.into()), if is_term { "book" } else { "play" }),
    };
    let shell = shell.clone();
    let onclick = (!is_term).then(|| close.reform(move |_: MouseEvent| shell.visit(view.clone())));
    html! {
        <div class="item" role="option" id={format!("result-{n}")} aria-selected={is_current.to_string()} {onclick}
            data-term={is_term.then_some(hit.id)} aria-haspopup={is_term.then_some("dialog")}>
            { icon(symbol, 20) }<b>{ plain_prose(&hit.title) }</b>
            if !hit.summary.is_empty() { <small>{ plain_prose(&hit.summary) }</small> }
        </div>
    }
}
