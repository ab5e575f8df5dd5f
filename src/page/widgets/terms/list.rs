//! The glossary dialog, which lists every term with its definition.

use crate::widgets::dialog;
use terrarium_model::terms::{Term, terms};
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) close: Callback<()>,
}

#[function_component(List)]
fn terms_list(props: &Props) -> Html {
    let query = use_state(String::new);
    let search = {
        let query = query.clone();
        Callback::from(move |event: InputEvent| {
            let input = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
            query.set(input.map(|input| input.value().to_lowercase()).unwrap_or_default());
        })
    };
    let matches_query = |term: &&Term| {
        let text = term.text.to_lowercase();
        term.names().any(|name| name.to_lowercase().contains(query.trim())) || text.contains(query.trim())
    };
    let row = |term: &'static Term<'static>| {
        html! {
            <div key={term.name}>
                <dt>
                    { super::term_span(term, term.name) }
                    { for term.short.map(|short| html! { <small>{ short }</small> }) }
                </dt>
                <dd>{ term.text }</dd>
            </div>
        }
    };
    let section = |title: &'static str, is_guarantee: bool| {
        let rows: Vec<Html> =
            terms().iter().filter(|term| term.law.is_some() == is_guarantee).filter(matches_query).map(row).collect();
        html! { if !rows.is_empty() { <h3>{ title }</h3><dl>{ rows }</dl> } }
    };
    let body = html! {
        <div class="glossary">
            <label>{ "Find" }<input type="search" class="first" oninput={search} /></label>
            { section("Terms", false) }
            { section("Guarantees", true) }
        </div>
    };
    let close = props.close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line" onclick={close}>{ "Close" }</button> };
    dialog::frame("Kafka glossary", props.close.clone(), body, buttons)
}

pub(crate) fn list(close: Callback<()>) -> Html {
    html! { <List {close} /> }
}
