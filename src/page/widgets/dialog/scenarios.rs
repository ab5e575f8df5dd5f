//! The New cluster dialog: plain clusters first, then the scenarios with their thumbnails.

use crate::browser::files;
use crate::widgets::cluster::{Action, Opening, Sender};
use crate::widgets::dialog;
use crate::widgets::filter::FilterField;
use std::cell::RefCell;
use terrarium_model::route::Dialog;
use terrarium_model::scenarios::{SCENARIOS, Scenario, search};
use yew::prelude::*;

thread_local! {
    /// Each scenario's name and SVG thumbnail, generated from its run. `None` until the dialog first opens.
    static THUMBNAILS: RefCell<Option<Vec<(String, String)>>> = const { RefCell::new(None) };
}

/// Renders a scenario's thumbnail, or an empty space until the thumbnails have been downloaded and `loaded` is called.
pub(crate) fn thumbnail(name: &str, loaded: Callback<()>) -> Html {
    let download = || {
        files::static_file("thumbnails.json", move |text| {
            let value = text.ok().and_then(|text| js_sys::JSON::parse(&text).ok());
            THUMBNAILS.set(Some(value.and_then(|it| serde_wasm_bindgen::from_value(it).ok()).unwrap_or_default()));
            loaded.emit(());
        });
        Vec::new()
    };
    let svg = THUMBNAILS.with_borrow_mut(|all| {
        let found = all.get_or_insert_with(download).iter().find(|(of, _)| of == name);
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
    let field = FilterField { label: "Search scenarios", placeholder: "Search scenarios", text: &query, change };
    let found = search(&query);
    let one = |scenario: &'static Scenario| {
        let begin = sender.callback(move |_| Opening::Scenario(scenario));
        let is_first = scenario.name == SCENARIOS[0].name;
        html! {
            <button key={scenario.name} class={classes!("scenario", is_first.then_some("first"))} onclick={begin}>
                <b>{ scenario.title() }</b><span>{ scenario.text() }</span>
                if scenario.group.is_some() { { thumbnail(scenario.name, sender.callback(|()| Action::Refresh)) } }
            </button>
        }
    };
    let group = |all: &[&'static Scenario]| {
        html! {
            <>
                if let Some(title) = all[0].group { <h3>{ title }</h3> }
                <div class="scenarios">{ for all.iter().copied().map(one) }</div>
            </>
        }
    };
    html! {
        <div class="gallery">
            { field.view(Html::default()) }
            if found.is_empty() { { field.no_match("scenarios", "Try fewer words, or a Kafka term such as leader.") } }
            { for found.chunk_by(|a, b| a.group == b.group).map(group) }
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
    let shut = sender.callback(|_: MouseEvent| Action::Close);
    let bring = sender.callback(|_: MouseEvent| Action::Step(dialog::Step::Import));
    let script = sender.callback(|_: MouseEvent| Opening::EditScript(dialog::script::Source::default()));
    let buttons = html! {
        <>
            <button class="btn line" onclick={script} title="Run a .terra file or a script that you paste">{ "Open a script" }</button>
            <button class="btn line" onclick={bring} title="Open a Compose file, a properties file, or the output of --describe">{ "Import a cluster" }</button>
            <button class="btn line" onclick={shut}>{ "Cancel" }</button>
        </>
    };
    dialog::frame("New cluster", sender.callback(|()| Action::Close), body, buttons)
}
