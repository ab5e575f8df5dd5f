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
    let wanted = use_state(String::new);
    let search = {
        let wanted = wanted.clone();
        Callback::from(move |event: InputEvent| {
            let input = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
            wanted.set(input.map(|input| input.value().to_lowercase()).unwrap_or_default());
        })
    };
    let holds = |term: &&Term| {
        let text = term.text.to_lowercase();
        term.names().any(|name| name.to_lowercase().contains(wanted.trim())) || text.contains(wanted.trim())
    };
    let row = |term: &'static Term<'static>| {
        html! {
            <div key={term.name}><dt>{ super::mark(term, term.name) }{ for term.short.map(|short| html! { <small>{ short }</small> }) }</dt>
                <dd>{ term.text }</dd></div>
        }
    };
    let section = |title: &'static str, laws: bool| {
        let rows: Vec<Html> = terms().iter().filter(|term| term.law.is_some() == laws).filter(holds).map(row).collect();
        html! { if !rows.is_empty() { <h3>{ title }</h3><dl>{ rows }</dl> } }
    };
    let body = html! {
        <div class="glossary">
            <label>{ "Find" }<input type="search" class="first" oninput={search} /></label>
            { section("Terms", false) }
            { section("Guarantees", true) }
        </div>
    };
    let shut = props.close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line" onclick={shut}>{ "Close" }</button> };
    dialog::frame("Kafka glossary", props.close.clone(), body, buttons)
}

pub(crate) fn list(close: Callback<()>) -> Html {
    html! { <List {close} /> }
}
