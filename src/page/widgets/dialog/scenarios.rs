//! The New cluster dialog: plain clusters first, then the scenarios with their thumbnails.

use crate::browser::files;
use crate::widgets::cluster::{Action, OpenRequest, Sender};
use crate::widgets::dialog;
use crate::widgets::filter::FilterField;
use std::cell::RefCell;
use terrarium_course::search::search_scenarios;
use terrarium_model::route::Dialog;
use terrarium_model::scenarios::{SCENARIOS, Scenario};
use yew::prelude::*;

thread_local! {
    /// Each scenario's name and SVG thumbnail, generated from its run. `None` until the dialog first opens.
    static THUMBNAILS: RefCell<Option<Vec<(String, String)>>> = const { RefCell::new(None) };
}

/// Renders a scenario's thumbnail, or an empty space until the thumbnails have been downloaded and `on_loaded` is
/// called.
pub(crate) fn thumbnail(name: &str, on_loaded: Callback<()>) -> Html {
    let download = || {
        files::fetch_static_file("thumbnails.json", move |text| {
            let value = text.ok().and_then(|text| js_sys::JSON::parse(&text).ok());
            THUMBNAILS.set(Some(value.and_then(|it| serde_wasm_bindgen::from_value(it).ok()).unwrap_or_default()));
            on_loaded.emit(());
        });
        Vec::new()
    };
    let svg = THUMBNAILS.with_borrow_mut(|thumbnails| {
        let found = thumbnails.get_or_insert_with(download).iter().find(|(scenario, _)| scenario == name);
        found.map(|(_, svg)| Html::from_html_unchecked(svg.clone().into()))
    });
    html! { <div class="thumbnail" aria-hidden="true">{ svg.unwrap_or_default() }</div> }
}

#[derive(Properties)]
struct Props {
    sender: Sender,
}

impl PartialEq for Props {
    /// The thumbnails may have arrived whenever the page is refreshed.
    fn eq(&self, _: &Self) -> bool {
        false
    }
}

#[function_component(Gallery)]
fn gallery(Props { sender }: &Props) -> Html {
    let query = use_state(String::new);
    let setter = query.setter();
    let change = Callback::from(move |text| setter.set(text));
    let field =
        FilterField { label: "Search scenarios", placeholder: "Search scenarios", text: &query, on_change: change };
    let found = search_scenarios(&query);
    let card = |scenario: &'static Scenario| {
        let open = sender.callback(move |_| OpenRequest::Scenario(scenario));
        let is_first = scenario.name == SCENARIOS[0].name;
        html! {
            <button key={scenario.name} class={classes!("scenario", is_first.then_some("first"))} onclick={open}>
                <b>{ scenario.title() }</b><span>{ scenario.text() }</span>
                if scenario.group.is_some() { { thumbnail(scenario.name, sender.callback(|()| Action::Refresh)) } }
            </button>
        }
    };
    let group = |scenarios: &[&'static Scenario]| {
        html! {
            <>
                if let Some(title) = scenarios[0].group { <h3>{ title }</h3> }
                <div class="scenarios">{ for scenarios.iter().copied().map(card) }</div>
            </>
        }
    };
    html! {
        <div class="gallery">
            { field.view(Html::default()) }
            if found.is_empty() { { field.no_match("scenarios", "Try other words, or a Kafka term such as leader.") } }
            if query.trim().is_empty() {
                { for found.chunk_by(|a, b| a.group == b.group).map(group) }
            } else if !found.is_empty() {
                // The best match comes first, whichever section it's in.
                <div class="scenarios">{ for found.iter().copied().map(card) }</div>
            }
        </div>
    }
}

pub(crate) fn dialog(sender: &Sender) -> Html {
    let body = html! {
        <>
            { dialog::clusters_switch(sender, &Dialog::NewCluster) }
            <p class="q">{ "Your choice replaces the current session. Undo brings it back." }</p>
            <Gallery sender={sender.clone()} />
        </>
    };
    let cancel = sender.callback(|_: MouseEvent| Action::Close);
    let import = sender.callback(|_: MouseEvent| OpenRequest::Import);
    let script = sender.callback(|_: MouseEvent| OpenRequest::EditScript(dialog::script::ScriptSource::default()));
    let buttons = html! {
        <>
            <button class="btn line" onclick={script} title="Run a .terra file or a script that you paste">
                { "Open a script" }
            </button>
            <button
                class="btn line"
                onclick={import}
                title="Open a Compose file, a properties file, or the output of --describe"
            >
                { "Import a cluster" }
            </button>
            <button class="btn line" onclick={cancel}>{ "Cancel" }</button>
        </>
    };
    dialog::frame("New cluster", sender.callback(|()| Action::Close), body, buttons)
}
