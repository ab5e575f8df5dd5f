//! The dialog that lists and sets the configs of a topic, a broker, all brokers, or a client.
//!
//! Every change runs a command: either `kafka-configs.sh` or a restart of the client.

use super::add_form::input_value;
use crate::base::{Sort, SortedMap};
use crate::widgets::dialog;
use crate::widgets::text::plain_prose;
use std::rc::Rc;
use std::sync::Arc;
use terrarium_model::forms::{ConfigCatalog, KnownConfig, Owner, Settings, Verdict};
use terrarium_model::link::Question;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) owner: Owner,
    /// The configs that a challenge is about. They come first.
    pub(crate) featured: Vec<String>,
    /// The current values, once they have arrived.
    pub(crate) settings: Option<Rc<Settings>>,
    /// The available configs, once they have arrived.
    pub(crate) catalog: Option<Rc<ConfigCatalog>>,
    /// The worker's latest validation of a value.
    pub(crate) verdict: Option<Rc<Verdict>>,
    /// Sends a query to the worker.
    pub(crate) query: Callback<Question>,
    /// Runs a command.
    pub(crate) run: Callback<String>,
    pub(crate) close: Callback<()>,
}

#[function_component(Configs)]
pub(crate) fn configs(props: &Props) -> Html {
    let edited = use_state(|| None::<(String, String)>);
    let filter = use_state(String::new);
    let (query, owner) = (props.query.clone(), props.owner.clone());
    use_effect_with((*edited).clone(), move |edited| {
        if let Some((name, value)) = edited.clone() {
            query.emit(Question::Value(owner, name, value));
        }
    });
    // A value that was submitted before the worker had validated it.
    let submitted = use_state(|| None::<(String, String)>);
    {
        let valid_text =
            props.verdict.as_ref().filter(|verdict| verdict.wrong.is_none()).map(|verdict| verdict.text.clone());
        let (run, owner, edited, submitted) =
            (run_and_refresh(props), props.owner.clone(), edited.clone(), submitted.clone());
        use_effect_with(((*submitted).clone(), valid_text), move |(submitted_pair, valid_text)| {
            if let Some((name, value)) =
                submitted_pair.as_ref().filter(|(n, v)| valid_text.as_ref() == Some(&format!("{n}={v}")))
            {
                run.emit(owner.set_line(name, value));
                edited.set(None);
                submitted.set(None);
            }
        });
    }
    let empty = Settings { owner: props.owner.clone(), own: SortedMap::new(), under: SortedMap::new() };
    let current = props.settings.as_deref().filter(|settings| settings.owner == props.owner).unwrap_or(&empty);
    let search = {
        let filter = filter.clone();
        Callback::from(move |event: InputEvent| filter.set(input_value(event.target())))
    };
    let catalogs = props.catalog.iter().filter(|catalog| catalog.owner == props.owner);
    let matches_filter =
        |config: &&KnownConfig| config.name.contains(filter.trim()) || unapplied(&edited) == Some(&config.name);
    let mut configs: Vec<&KnownConfig> = catalogs.flat_map(|catalog| &catalog.configs).filter(matches_filter).collect();
    configs.order_by_key(|config| {
        (
            !props.featured.contains(&config.name),
            !current.own.contains_key(config.name.as_str()),
            config.fixed.is_some(),
            config.meaning.is_none(),
            &config.name,
        )
    });
    let rows: Html = configs.into_iter().map(|config| row(props, current, config, &edited, &submitted)).collect();
    let body = html! {
        <div class="configs">
            if let Some(note) = note(&props.owner) { <p class="q">{ note }</p> }
            <label>{ "Find" }<input type="search" class="mono" oninput={search} /></label>
            <ul>{ rows }</ul>
        </div>
    };
    let close = props.close.reform(|_: MouseEvent| ());
    let is_invalid = props.verdict.as_ref().is_some_and(|verdict| verdict.wrong.is_some());
    let advice = if is_invalid { "Fix the value of" } else { "Click Set to apply" };
    let buttons = html! {
        <>
            if let Some(name) = unapplied(&edited) {
                <p class="q" role="status">{ format!("{advice} {name}, or clear its field.") }</p>
            }
            <button class="btn line first" onclick={close}>{ "Close" }</button>
        </>
    };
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
fn run_and_refresh(props: &Props) -> Callback<String> {
    let (run, query, owner) = (props.run.clone(), props.query.clone(), props.owner.clone());
    Callback::from(move |line: String| {
        run.emit(line);
        query.emit(Question::Settings(owner.clone()));
    })
}

type Edited = UseStateHandle<Option<(String, String)>>;

/// Returns the config whose new value hasn't been set. Typing in another field would discard that value.
fn unapplied(edited: &Edited) -> Option<&str> {
    edited.as_ref().filter(|(_, value)| !value.is_empty()).map(|(name, _)| &**name)
}

fn row(props: &Props, current: &Settings, config: &KnownConfig, edited: &Edited, submitted: &Edited) -> Html {
    let name = config.name.as_str();
    let override_value = current.own.get(name);
    let edited_text = edited.as_ref().filter(|(edited_name, _)| edited_name == name).map(|(_, text)| text.clone());
    let text = edited_text.clone().or_else(|| override_value.map(|v| v.to_string())).unwrap_or_default();
    let assignment = format!("{name}={text}");
    let current_verdict = props.verdict.as_ref().filter(|verdict| edited_text.is_some() && verdict.text == assignment);
    let is_valid = current_verdict.map(|verdict| verdict.wrong.is_none());
    let error = current_verdict.and_then(|verdict| verdict.wrong.clone()).filter(|_| !text.is_empty());
    let read_only_reason = config.fixed.as_deref();
    let edit = {
        let (edited, name, choices) = (edited.clone(), name.to_owned(), choices(config));
        Callback::from(move |event: InputEvent| {
            // Kafka needs a class's package too.
            let typed = input_value(event.target());
            let class = choices.iter().find(|choice| choice.ends_with(&format!(".{typed}")));
            edited.set(Some((name.clone(), class.cloned().unwrap_or(typed))));
        })
    };
    let reset =
        props.owner.reset_line(config).filter(|_| override_value.is_some() && edited_text.is_none()).map(|line| {
            let (run, edited) = (run_and_refresh(props), edited.clone());
            Callback::from(move |_: MouseEvent| {
                run.emit(line.clone());
                edited.set(None);
            })
        });
    let submit = {
        let (submitted, pair) = (submitted.clone(), (name.to_owned(), text.clone()));
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            submitted.set(Some(pair.clone()).filter(|(_, value)| !value.is_empty()));
        })
    };
    let disabled = unapplied(edited).is_some_and(|other| other != name);
    let text_is_empty = text.is_empty();
    let inherited = current.under.get(name);
    let placeholder = inherited.map(|(v, _)| v.to_string()).or_else(|| config.default.clone()).unwrap_or_default();
    html! {
        <li key={name.to_owned()} class={classes!(override_value.is_some().then_some("set"))}>
            <form onsubmit={submit}>
                <label>
                    <code translate="no">{ name.to_owned() }</code>
                    <small>{ plain_prose(&describe(config, inherited, read_only_reason)) }</small>
                    <input
                        class="mono"
                        autocomplete="off"
                        autocapitalize="none"
                        list={format!("values-{name}")}
                        value={text}
                        {placeholder}
                        oninput={edit}
                        readonly={read_only_reason.is_some()}
                        {disabled}
                        aria-invalid={error.is_some().to_string()}
                    />
                </label>
                if edited_text.is_some() && read_only_reason.is_none() {
                    <button class="btn line" type="submit" disabled={is_valid == Some(false) || text_is_empty}>
                        { "Set" }
                    </button>
                }
                if let Some(reset) = reset {
                    <button class="btn line" type="button" onclick={reset} {disabled}>{ "Reset" }</button>
                }
            </form>
            <datalist id={format!("values-{name}")}>
                { for choices(config).iter().map(|value| html! { <option value={value.clone()} /> }) }
            </datalist>
            if let Some(error) = error { <p class="bad" role="alert">{ error.replace('`', "\"") }</p> }
        </li>
    }
}

/// Returns the values to suggest, for a config that has only a few.
fn choices(config: &KnownConfig) -> Vec<String> {
    const ASSIGNOR_PACKAGE: &str = "org.apache.kafka.clients.consumer.";
    let values = match config.name.as_str() {
        _ if config.kind == "Boolean" => "true false",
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
    values.split_whitespace().map(|value| value.replace('@', ASSIGNOR_PACKAGE)).collect()
}

/// Describes a config's type, default, and meaning.
fn describe(config: &KnownConfig, inherited: Option<&(Arc<str>, Arc<str>)>, read_only_reason: Option<&str>) -> String {
    let default = config.default.as_ref().map_or("not set by default".to_owned(), |value| format!("default {value}"));
    let mut parts = vec![config.kind.clone(), default];
    parts.extend(inherited.map(|(value, source)| format!("{value} in {source}")));
    parts.extend(read_only_reason.map(str::to_owned));
    parts.push(config.meaning.as_deref().unwrap_or("stored, but not simulated yet").to_owned());
    parts.join(" · ")
}
