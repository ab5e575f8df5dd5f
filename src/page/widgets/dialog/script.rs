//! Opening a `.terra` script as a new session.
//!
//! A valid script from a file or the clipboard opens immediately. The dialog is for typing one, fixing an invalid one,
//! and choosing the seed.

use crate::base::syntax::tutorial::{addresses_real_cluster, marked_as_script};
use crate::browser::{files, tab_storage};
use crate::session::{Session, use_parsed};
use crate::widgets::cluster::{Action, Cluster, OpenRequest};
use crate::widgets::dialog;
use crate::widgets::shell::Shell;
use std::rc::Rc;
use terrarium_model::link::requests::ParseScript;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

/// The seed that `terrarium run` uses by default, so that the page shows the same run.
const DEFAULT_SEED: u64 = 1;

/// The key for what the user typed last, so that closing the dialog doesn't lose it.
const DRAFT_KEY: &str = "terrarium-script";

const EXAMPLE: &str = "cluster --brokers 3
kafka-topics.sh --create --topic orders --replication-factor 3
producer checkout --topic orders --rate 5/s
run 5s
crash leader(orders-0)
run 15s";

/// A script that the user wants to open.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ScriptSource {
    /// The file's name. It becomes the session's title if the script has none.
    pub(crate) name: Option<String>,
    pub(crate) text: String,
    /// The seed that the user entered.
    seed: Option<u64>,
}

impl ScriptSource {
    /// Drops the file's name, for a script that has its own title.
    pub(crate) fn without_name(self) -> Self {
        Self { name: None, ..self }
    }

    /// A script from the clipboard.
    pub(crate) fn pasted(text: String) -> Self {
        Self { text, ..Self::default() }
    }

    /// The seed that the user entered, or the one from [`with_seed`]'s comment, or the default.
    pub(crate) fn seed(&self) -> u64 {
        let seed_in_comment = |line: &str| line.strip_prefix("# seed ")?.trim().parse().ok();
        self.seed.or_else(|| self.text.lines().find_map(seed_in_comment)).unwrap_or(DEFAULT_SEED)
    }
}

/// Adds a comment with the seed, so that the saved script opens as the same run.
pub(crate) fn with_seed(script: &str, seed: u64) -> String {
    format!("{}\n# seed {seed}\n", script.trim_end())
}

pub(crate) fn is_script_name(name: &str) -> bool {
    name.to_ascii_lowercase().ends_with(".terra")
}

/// Whether the first command is `cluster`, which makes the text a whole script instead of commands for the open
/// cluster.
pub(crate) fn starts_cluster(text: &str) -> bool {
    let mut words =
        text.trim_start_matches('\u{feff}').split(['\n', '\r']).filter_map(|line| line.split_whitespace().next());
    words.find(|word| !word.starts_with(['#', '>'])) == Some("cluster")
}

/// Reads a script file and opens it.
pub(crate) fn read(file: gloo::file::File, shell: &Shell) {
    shell.read_text(file, |shell, name, text| {
        let may_be_misread = is_script_name(&name) && !starts_cluster(&text) && addresses_real_cluster(&text);
        let text = if may_be_misread { marked_as_script(&text) } else { text };
        shell.open(OpenRequest::Script(ScriptSource { name: Some(name), text, seed: None }))
    });
}

pub(super) fn dialog(cluster: &Cluster) -> Html {
    let shell = cluster.shell.clone();
    let file = Callback::from(move |event: Event| {
        if let Some(file) = files::take_chosen_file(&event) {
            read(file.into(), &shell);
        }
    });
    let (open, close) = (cluster.sender.callback(OpenRequest::Script), cluster.sender.callback(|()| Action::Close));
    html! { <Editor session={cluster.session.clone()} source={cluster.dialog.script.clone()} {file} {open} {close} /> }
}

#[derive(Properties)]
struct Props {
    session: Rc<Session>,
    source: ScriptSource,
    file: Callback<Event>,
    open: Callback<ScriptSource>,
    close: Callback<()>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        self.source == other.source
    }
}

#[function_component(Editor)]
fn editor(props: &Props) -> Html {
    let text = use_state(|| props.source.text.clone());
    let seed = use_state(|| None::<String>);
    let field = use_node_ref();
    {
        let text = text.clone();
        use_effect_with(props.source.clone(), move |source| {
            text.set(
                tab_storage::get(DRAFT_KEY).filter(|_| source.text.is_empty()).unwrap_or_else(|| source.text.clone()),
            );
        });
    }
    let entered = seed.as_ref().map(|seed| seed.trim().parse::<u64>());
    let source = ScriptSource {
        name: props.source.name.clone(),
        text: (*text).clone(),
        seed: entered.clone().and_then(Result::ok),
    };
    let error = use_parsed(&props.session, Some(ParseScript { text: (*text).clone() })).0.and_then(Result::err);
    let is_bad_seed = matches!(entered, Some(Err(_)));
    let cannot_open = error.is_some() || is_bad_seed || text.trim().is_empty();
    let shown_seed = (*seed).clone().unwrap_or_else(|| source.seed().to_string());
    let edit_text = {
        let text = text.clone();
        move |event: InputEvent| {
            let typed = event.target_unchecked_into::<HtmlTextAreaElement>().value();
            tab_storage::set(DRAFT_KEY, &typed);
            text.set(typed);
        }
    };
    let edit_seed = move |event: InputEvent| seed.set(Some(event.target_unchecked_into::<HtmlInputElement>().value()));
    let body = html! {
        <div class="inquiry wide script-source">
            <p>
                { "Paste a script, or choose a " }
                <code>{ ".terra" }</code>
                { " file. It runs in a new session, and Undo brings back the current one." }
            </p>
            <textarea
                ref={field.clone()}
                class="first"
                aria-label="Script"
                placeholder={EXAMPLE}
                spellcheck="false"
                wrap="off"
                value={(*text).clone()}
                oninput={edit_text}
            />
            if let Some((line, message)) = error {
                <p class="bad" role="alert">
                    { super::import::line_button(format!("Line {line}"), line, &field) }{ format!(": {message}") }
                </p>
            }
            <label class="own">{ "Seed" }<input inputmode="numeric" value={shown_seed} oninput={edit_seed} /></label>
            if is_bad_seed { <p class="bad" role="alert">{ "Invalid seed: expected a whole number, such as 1." }</p> }
        </div>
    };
    let buttons = html! {
        <>
            <label class="btn line file">
                { "Choose a file" }
                <input type="file" accept=".terra" onchange={props.file.clone()} />
            </label>
            <button class="btn line" onclick={props.close.reform(|_| ())}>{ "Cancel" }</button>
            <button class="btn primary" disabled={cannot_open} onclick={props.open.reform(move |_| source.clone())}>
                { "Run the script" }
            </button>
        </>
    };
    dialog::frame("Open a script", props.close.clone(), body, buttons)
}
