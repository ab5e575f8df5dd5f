//! The dialog that lists and sets the configs of a topic, a broker, all brokers, or a client.
//!
//! Every change runs a command: either `kafka-configs.sh` or a restart of the client.

use crate::base::{Sort, SortedMap};
use crate::widgets::dialog;
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::forms::{ConfigCatalog, KnownConfig, Owner, Settings, Verdict};
use terrarium_model::link::Question;
use wasm_bindgen::JsCast;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) owner: Owner,
    /// The configs that a challenge is about. They come first.
    pub(crate) featured: Vec<String>,
    /// The current values, once they have arrived.
    pub(crate) settings: Option<Rc<Settings>>,
    /// The available configs, once they have arrived.
    pub(crate) catalogue: Option<Rc<ConfigCatalog>>,
    /// The worker's latest validation of a value.
    pub(crate) verdict: Option<Rc<Verdict>>,
    /// Sends a query to the worker.
    pub(crate) ask: Callback<Question>,
    /// Runs a command.
    pub(crate) run: Callback<String>,
    pub(crate) close: Callback<()>,
}

#[function_component(Configs)]
pub(crate) fn configs(props: &Props) -> Html {
    let edited = use_state(|| None::<(String, String)>);
    let filter = use_state(String::new);
    let (ask, owner) = (props.ask.clone(), props.owner.clone());
    use_effect_with((*edited).clone(), move |edited| {
        if let Some((name, value)) = edited.clone() {
            ask.emit(Question::Value(owner, name, value));
        }
    });
    // A value that was submitted before the worker had validated it.
    let submitted = use_state(|| None::<(String, String)>);
    {
        let right =
            props.verdict.as_ref().filter(|verdict| verdict.wrong.is_none()).map(|verdict| verdict.text.clone());
        let (run, owner, edited, submitted) = (does(props), props.owner.clone(), edited.clone(), submitted.clone());
        use_effect_with(((*submitted).clone(), right), move |(action, right)| {
            if let Some((name, value)) = action.as_ref().filter(|(n, v)| right.as_ref() == Some(&format!("{n}={v}"))) {
                run.emit(owner.set_line(name, value));
                edited.set(None);
                submitted.set(None);
            }
        });
    }
    let nothing = Settings { owner: props.owner.clone(), own: SortedMap::new(), under: SortedMap::new() };
    let known = props.settings.as_deref().filter(|settings| settings.owner == props.owner).unwrap_or(&nothing);
    let search = {
        let filter = filter.clone();
        Callback::from(move |event: InputEvent| filter.set(value(&event)))
    };
    let there = props.catalogue.iter().filter(|catalogue| catalogue.owner == props.owner);
    let wanted = |config: &&KnownConfig| config.name.contains(filter.trim());
    let mut all: Vec<&KnownConfig> = there.flat_map(|catalogue| &catalogue.configs).filter(wanted).collect();
    all.order_by_key(|c| {
        (
            !props.featured.contains(&c.name),
            !known.own.contains_key(c.name.as_str()),
            c.fixed.is_some(),
            c.meaning.is_none(),
            &c.name,
        )
    });
    let rows: Html = all.into_iter().map(|config| row(props, known, config, &edited, &submitted)).collect();
    let body = html! {
        <div class="configs">
            if let Some(note) = note(&props.owner) { <p class="q">{ note }</p> }
            <label>{ "Find" }<input type="search" class="mono" oninput={search} /></label>
            <ul>{ rows }</ul>
        </div>
    };
    let shut = props.close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> };
    dialog::frame(&title(&props.owner), props.close.clone(), body, buttons)
}

fn title(owner: &Owner) -> String {
    match owner {
        Owner::Topic(topic) => format!("Configs for {topic}"),
        Owner::Broker(id) => format!("Configs for broker {id}"),
        Owner::Brokers => "Configs for all brokers".into(),
        Owner::Producer(name) | Owner::Consumer(name) | Owner::Group(name) => format!("Configs for {name}"),
    }
}

fn note(owner: &Owner) -> Option<&'static str> {
    match owner {
        Owner::Brokers => Some("These defaults apply unless a broker overrides them."),
        Owner::Producer(_) | Owner::Consumer(_) => Some("Changing a setting restarts this client."),
        _ => None,
    }
}

/// Returns a callback that runs a command and then requests the settings again. A client's pending restart hasn't
/// changed the scene yet, so nothing else would trigger that.
fn does(props: &Props) -> Callback<String> {
    let (run, ask, owner) = (props.run.clone(), props.ask.clone(), props.owner.clone());
    Callback::from(move |line: String| {
        run.emit(line);
        ask.emit(Question::Settings(owner.clone()));
    })
}

type Edited = UseStateHandle<Option<(String, String)>>;

fn row(props: &Props, known: &Settings, key: &KnownConfig, edited: &Edited, submitted: &Edited) -> Html {
    let name = key.name.as_str();
    let set = known.own.get(name);
    let shown = edited.as_ref().filter(|(of, _)| of == name).map(|(_, text)| text.clone());
    let text = shown.clone().or_else(|| set.map(|v| v.to_string())).unwrap_or_default();
    let typed = format!("{name}={text}");
    let known_of = props.verdict.as_ref().filter(|verdict| shown.is_some() && verdict.text == typed);
    let right = known_of.map(|verdict| verdict.wrong.is_none());
    let wrong = known_of.and_then(|verdict| verdict.wrong.clone()).filter(|_| !text.is_empty());
    let fixed = key.fixed.as_deref();
    let edit = {
        let (edited, name, choices) = (edited.clone(), name.to_owned(), choices(key));
        Callback::from(move |event: InputEvent| {
            // Kafka needs a class's package too.
            let typed = value(&event);
            let class = choices.iter().find(|choice| choice.ends_with(&format!(".{typed}")));
            edited.set(Some((name.clone(), class.cloned().unwrap_or(typed))));
        })
    };
    let reset = props.owner.reset_line(key).filter(|_| set.is_some() && shown.is_none()).map(|line| {
        let (run, edited) = (does(props), edited.clone());
        Callback::from(move |_: MouseEvent| {
            run.emit(line.clone());
            edited.set(None);
        })
    });
    let submit = {
        let (submitted, action) = (submitted.clone(), (name.to_owned(), text.clone()));
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            submitted.set(Some(action.clone()).filter(|(_, value)| !value.is_empty()));
        })
    };
    let text_is_empty = text.is_empty();
    let under = known.under.get(name);
    let placeholder = under.map(|(v, _)| v.to_string()).or_else(|| key.default.clone()).unwrap_or_default();
    html! {
        <li key={name.to_owned()} class={classes!(set.is_some().then_some("set"))}>
            <form onsubmit={submit}>
                <label><code translate="no">{ name.to_owned() }</code><small>{ about(key, under, fixed) }</small>
                    <input class="mono" autocomplete="off" autocapitalize="none" list={format!("values-{name}")} value={text} {placeholder} oninput={edit} readonly={fixed.is_some()}
                        aria-invalid={wrong.is_some().to_string()} /></label>
                if shown.is_some() && fixed.is_none() { <button class="btn line" type="submit" disabled={right == Some(false) || text_is_empty}>{ "Set" }</button> }
                if let Some(reset) = reset { <button class="btn line" type="button" onclick={reset}>{ "Reset" }</button> }
            </form>
            <datalist id={format!("values-{name}")}>{ for choices(key).iter().map(|value| html! { <option value={value.clone()} /> }) }</datalist>
            if let Some(wrong) = wrong { <p class="bad" role="alert">{ wrong }</p> }
        </li>
    }
}

/// Returns the values to suggest, for a config that has only a few.
fn choices(key: &KnownConfig) -> Vec<String> {
    const ASSIGNORS: &str = "org.apache.kafka.clients.consumer.";
    let values = match key.name.as_str() {
        _ if key.kind == "Boolean" => "true false",
        "acks" => "0 1 all",
        "auto.offset.reset" => "earliest latest none",
        "cleanup.policy" => "delete compact",
        "group.protocol" => "classic consumer",
        "isolation.level" => "read_committed read_uncommitted",
        "partition.assignment.strategy" => "@RangeAssignor @RoundRobinAssignor @CooperativeStickyAssignor",
        "--commit" => "sync async each first never",
        "--on-close" => "finish drop",
        _ => "",
    };
    values.split_whitespace().map(|value| value.replace('@', ASSIGNORS)).collect()
}

/// Describes a config's type, default, and meaning.
fn about(key: &KnownConfig, under: Option<&(Arc<str>, Arc<str>)>, fixed: Option<&str>) -> String {
    let default = key.default.as_ref().map_or("no default".to_owned(), |value| format!("default {value}"));
    let mut parts = vec![key.kind.clone(), default];
    parts.extend(under.map(|(value, place)| format!("{value} in {place}")));
    parts.extend(fixed.map(str::to_owned));
    parts.push(key.meaning.as_deref().unwrap_or("stored, but not simulated yet").to_owned());
    parts.join(" · ")
}

fn value(event: &InputEvent) -> String {
    let input = event.target().and_then(|t| t.dyn_into::<HtmlInputElement>().ok());
    input.map(|i| i.value()).unwrap_or_default()
}
