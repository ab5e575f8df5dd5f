//! The "Import a cluster" dialog. It opens a Compose file, a properties file, or `--describe` output as a cluster, and
//! lists what will go wrong with it.
//!
//! The text is stored outside the component, because the dialog unmounts while the cluster opens, and because the user
//! may come back to fix a line, even after a reload.

use super::risk;
use crate::base::SortedSet;
use crate::base::reports::Outage;
use crate::base::syntax::{FileKind, is_describe_output};
use crate::browser::{files, tab_storage};
use crate::session::{Session, use_parsed};
use crate::widgets::cluster::{Action, Cluster, OpenRequest};
use crate::widgets::dialog;
use crate::widgets::shell::Shell;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::requests::{ParseClusterNumbers, ParseConfig, ParseDescribeOutput};
use terrarium_model::link::{ConfigFinding, ConfigReport, DescribedCluster, SetUp};
use terrarium_model::route::View;
use terrarium_model::text::capitalize;
use web_sys::{Element, HtmlTextAreaElement};
use yew::prelude::*;

/// The name for text that didn't come from a file.
const PASTED_NAME: &str = "Your config";

const STORAGE_KEY: &str = "terrarium-import";

/// The longest text that survives a reload. A tab can store only about 5 MB, and detours need room too.
const MAX_STORED_BYTES: usize = 1_000_000;

/// The config that the user provided.
#[derive(Clone, Default)]
struct ConfigInput {
    name: String,
    text: String,
    is_describe_output: bool,
    /// The rack map for the output of `--describe`.
    racks: String,
    /// Whether its cluster should open automatically.
    should_open: bool,
    /// The script that was opened last.
    opened_script: Option<String>,
    /// Whether the user has typed in the text or the rack map.
    is_edited: bool,
    /// Counts the changes, so that the dialog re-renders.
    version: u32,
}

impl ConfigInput {
    fn load() -> Self {
        let (name, text, racks, opened_script, is_edited): (String, String, _, _, _) =
            tab_storage::get(STORAGE_KEY).unwrap_or_default();
        Self {
            name,
            is_describe_output: is_describe_output(&text),
            text,
            racks,
            opened_script,
            is_edited,
            ..Self::default()
        }
    }
}

thread_local! {
    static INPUT: RefCell<ConfigInput> = RefCell::new(ConfigInput::load());
}

/// Changes the input, and stores it in the browser tab.
fn edit(change: impl FnOnce(&mut ConfigInput)) {
    INPUT.with_borrow_mut(|input| {
        change(input);
        if input.text.len() > MAX_STORED_BYTES {
            return tab_storage::remove(STORAGE_KEY);
        }
        tab_storage::replace(
            STORAGE_KEY,
            (&input.name, &input.text, &input.racks, &input.opened_script, input.is_edited),
        );
    });
}

fn set_input(name: String, text: String, should_open: bool) {
    edit(|input| {
        let racks = if should_open { String::new() } else { std::mem::take(&mut input.racks) };
        *input = ConfigInput {
            name,
            is_describe_output: is_describe_output(&text),
            text,
            racks,
            should_open,
            opened_script: input.opened_script.take(),
            is_edited: !should_open,
            version: input.version + 1,
        }
    });
}

/// Reads a file, and opens its cluster.
pub(crate) fn read(file: gloo::file::File, shell: &Shell) {
    shell.read_text(file, |shell, name, text| open_text(name, text, shell));
}

/// Opens the cluster in a file that was already read.
pub(crate) fn open_text(name: String, text: String, shell: &Shell) {
    let replaced = INPUT.with_borrow(|input| (input.is_edited && !input.text.trim().is_empty()).then(|| input.clone()));
    set_input(name, text, true);
    shell.open(OpenRequest::Import);
    if let Some(replaced) = replaced {
        let restore = shell.callback(move |shell| {
            edit(|input| *input = ConfigInput { opened_script: None, version: input.version + 1, ..replaced.clone() });
            shell.open(OpenRequest::Import);
        });
        shell.notify("This import replaced the text you edited.".into(), "Undo", restore);
    }
}

/// Opens a pasted config.
pub(crate) fn paste(text: String, shell: &Shell) {
    open_text(PASTED_NAME.into(), text, shell);
}

/// Returns whether the dialog still has the output of `--describe` that a cluster was opened from.
pub(crate) fn has_describe_output() -> bool {
    INPUT.with_borrow(|input| input.is_describe_output && input.opened_script.is_some())
}

pub(super) fn dialog(cluster: &Cluster) -> Html {
    let shell = cluster.shell.clone();
    let file = Callback::from(move |file| read(file, &shell));
    let (version, close) = (INPUT.with_borrow(|input| input.version), cluster.sender.callback(|()| Action::Close));
    let cancel = match cluster.dialog.import_origin.clone() {
        Some(origin) => cluster.shell.callback(move |shell| shell.visit(origin.clone())),
        None => close.clone(),
    };
    html! {
        <Import
            session={cluster.session.clone()}
            setup={cluster.session.setup()}
            shell={cluster.shell.clone()}
            {version}
            {file}
            {close}
            {cancel}
        />
    }
}

#[derive(Properties)]
struct Props {
    session: Rc<Session>,
    shell: Shell,
    setup: Option<Rc<SetUp>>,
    version: u32,
    file: Callback<gloo::file::File>,
    /// Closes the dialog, and shows the sandbox.
    close: Callback<()>,
    /// Returns to the view that opened the dialog.
    cancel: Callback<()>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.session, &other.session) && self.setup == other.setup && self.version == other.version
    }
}

fn open(session: &Session, script: &str) {
    edit(|input| input.opened_script = Some(script.to_owned()));
    session.start_new_session(Some(script.to_owned()), None);
}

/// Returns a callback that opens the cluster and then stops a broker or a rack.
fn outage_opener(props: &Props, error: UseStateSetter<Option<String>>) -> Callback<Outage> {
    let (session, close) = (props.session.clone(), props.close.clone());
    Callback::from(move |outage| {
        let ConfigInput { name, text, racks, .. } = INPUT.with_borrow(ConfigInput::clone);
        let (opener, close, error) = (session.clone(), close.clone(), error.clone());
        session.request(ParseDescribeOutput { name, text, racks, outage: Some(outage) }, move |_, described| {
            match described.report {
                Ok(ConfigReport { script: Some(script), .. }) => {
                    close.emit(());
                    opener.set_playing(false);
                    open(&opener, &script);
                    opener.stop_at_last_step();
                }
                Err((_, message)) => error.set(Some(message)),
                _ => {}
            }
        });
    })
}

/// A button that takes a group's table to the experiment that predicts its lag.
fn catch_up_button(props: &Props) -> Html {
    let (session, shell, close) = (props.session.clone(), props.shell.clone(), props.close.clone());
    let onclick = move |_| {
        let (shell, close) = (shell.clone(), close.clone());
        session.request(
            ParseClusterNumbers { text: INPUT.with_borrow(|input| input.text.clone()) },
            move |_, numbers| {
                close.emit(());
                shell.inboxes.experiments.send(numbers.ok());
                shell.visit(View::Experiments("scale-out".into()));
            },
        );
    };
    html! { <p><button class="btn line" {onclick}>{ "Find out when this group will catch up" }</button></p> }
}

#[function_component(Import)]
fn import(props: &Props) -> Html {
    let (rerender, field, gutter) = (use_force_update(), use_node_ref(), use_node_ref());
    let current = INPUT.with_borrow(ConfigInput::clone);
    let name = if current.name.is_empty() { PASTED_NAME.into() } else { current.name.clone() };
    let is_client = FileKind::of(&name, &current.text) == FileKind::Client;
    let cluster = props.setup.as_ref().filter(|_| is_client).map(|setup| setup.script.clone());
    let (text, racks) = (current.text.clone(), current.racks.clone());
    let (describe_request, config_request) = match current.is_describe_output {
        _ if text.trim().is_empty() => (None, None),
        true => (Some(ParseDescribeOutput { name, text, racks, outage: None }), None),
        false => (None, Some(ParseConfig { name, text, cluster })),
    };
    let (described, is_described_current) = use_parsed(&props.session, describe_request);
    let (config, is_config_current) = use_parsed(&props.session, config_request);
    let is_current = is_described_current && is_config_current;
    let row_error = use_state(|| None);
    let (check_result, risk) = match described {
        Some(DescribedCluster { report, risk, rack_error }) => {
            let rerender = rerender.clone();
            let set_racks = Callback::from(move |racks| {
                edit(|input| {
                    input.racks = racks;
                    input.is_edited = true;
                });
                rerender.force_update();
            });
            let problem = rack_error.or((*row_error).clone()).map(|text| capitalize(&text.replace('`', "\"")));
            let open = outage_opener(props, row_error.setter());
            let section = match (risk, &report) {
                (Some(risk), _) => Some(risk::section(&risk, &current.racks, problem.as_deref(), &set_racks, &open)),
                (None, Ok(report)) if report.script.as_ref().is_some_and(|script| script.contains("\nbacklog ")) => {
                    Some(catch_up_button(props))
                }
                (None, _) => None,
            };
            (Some(report), section)
        }
        None => (config, None),
    };
    let script = check_result.as_ref().and_then(|check_result| check_result.as_ref().ok()?.script.clone());
    {
        let (session, script) = (props.session.clone(), script.clone());
        use_effect_with((props.version, is_client, is_current), move |_| {
            let should_open = is_current && INPUT.with_borrow_mut(|input| std::mem::take(&mut input.should_open));
            match script {
                Some(script) if should_open => open(&session, &script),
                _ if is_client => session.request_setup(),
                _ => {}
            }
        });
    }
    let is_open = script.is_some() && (current.should_open || current.opened_script == script);
    let oninput = Callback::from(move |event: InputEvent| {
        let text = event.target_unchecked_into::<HtmlTextAreaElement>().value();
        // The new text may be a different kind of file than the name suggests.
        let is_same = |input: &ConfigInput| FileKind::of_text(&input.text) == FileKind::of_text(&text);
        let name = INPUT.with_borrow(|input| if is_same(input) { input.name.clone() } else { PASTED_NAME.into() });
        set_input(name, text, false);
        rerender.force_update();
    });
    let file = props.file.clone();
    let onchange = Callback::from(move |event: Event| {
        if let Some(picked) = files::take_chosen_file(&event) {
            file.emit(picked.into());
        }
    });
    let invalid_lines: SortedSet<u32> = match &check_result {
        Some(Ok(report)) => {
            report.warnings.iter().flat_map(|warning| warning.also.iter().copied().chain([warning.line])).collect()
        }
        Some(Err((line, _))) => [*line].into_iter().collect(),
        None => SortedSet::new(),
    };
    let numbers = line_numbers(&current.text, &invalid_lines);
    let is_invalid = matches!(check_result, Some(Err(_)));
    let onscroll = {
        let gutter = gutter.clone();
        Callback::from(move |event: Event| {
            let top = event.target_unchecked_into::<Element>().scroll_top();
            if let Some(gutter) = gutter.cast::<Element>() {
                gutter.set_scroll_top(top);
            }
        })
    };
    let body = html! {
        <div class="inquiry wide brought">
            { risk }
            { match &check_result {
                None => html! {
                    <p>
                        { "Paste a docker-compose.yml or server.properties file, or drop one anywhere on the page. \
                           You’ll get that cluster and a list of what will go wrong. To see which brokers are safe to \
                           restart, paste the output of kafka-topics.sh --describe. You can add \
                           kafka-consumer-groups.sh --describe. Client properties are checked against the open \
                           cluster. Nothing leaves this browser." }
                    </p>
                },
                Some(Err((line, message))) => html! {
                    <p class="bad" role="alert">
                        { line_button(format!("Line {line}"), *line, &field) }
                        { format!(": {message}.") }
                    </p>
                },
                Some(Ok(report)) => findings(report, is_open, &field),
            } }
            <div class="numbered">
                <textarea
                    ref={field.clone()}
                    class={classes!(check_result.is_none().then_some("first"))}
                    aria-label="File contents"
                    aria-invalid={is_invalid.then_some("true")}
                    spellcheck="false"
                    wrap="off"
                    value={current.text}
                    oninput={oninput}
                    onscroll={onscroll}
                />
                <div ref={gutter} aria-hidden="true">{ numbers }</div>
            </div>
        </div>
    };
    let close = if script.is_some() { props.close.clone() } else { props.cancel.clone() };
    let dismiss = if is_open { props.close.clone() } else { props.cancel.clone() };
    let (session, to_open) = (props.session.clone(), script.filter(|_| !is_open));
    let to_open_is_stale = to_open.is_some() && !is_current;
    let label = if to_open.is_some() {
        "Open this cluster"
    } else if is_open {
        "Go to the cluster"
    } else {
        "Close"
    };
    let can_cancel = to_open.is_some();
    let main_action = Callback::from(move |_: MouseEvent| {
        close.emit(());
        if let Some(script) = &to_open {
            open(&session, script);
        }
    });
    let buttons = html! {
        <>
            if can_cancel { <button class="btn line" onclick={props.cancel.reform(drop)}>{ "Cancel" }</button> }
            <label class="btn line file">
                { "Open a file" }
                <input type="file" accept=".yml,.yaml,.properties,.txt,.log,.out" onchange={onchange} />
            </label>
            <button
                class={classes!("btn", "line", check_result.is_some().then_some("first"))}
                onclick={main_action}
                disabled={to_open_is_stale}
            >
                { label }
            </button>
        </>
    };
    dialog::frame("Import a cluster", dismiss, body, buttons)
}

/// Renders a text's line numbers, and marks the invalid ones.
fn line_numbers(text: &str, invalid_lines: &SortedSet<u32>) -> Html {
    let (mut parts, mut plain) = (Vec::new(), String::new());
    for line in 1..=text.split('\n').count() as u32 {
        if invalid_lines.contains(&line) {
            parts.push(html! { <>{ std::mem::take(&mut plain) }<mark>{ line }</mark></> });
        } else {
            plain += &line.to_string();
        }
        plain.push('\n');
    }
    html! { <>{ for parts }{ plain }</> }
}

fn findings(report: &ConfigReport, is_open: bool, field: &NodeRef) -> Html {
    let heading = match report.warnings.len() {
        0 => "No problems found".to_owned(),
        1 => "1 warning".to_owned(),
        n => format!("{n} warnings"),
    };
    let list = |findings: &[ConfigFinding]| {
        html! {
            <ul>{ for findings.iter().map(|warning| finding_item(warning, field)) }</ul>
        }
    };
    html! {
        <>
            <p role="status">{ if is_open { "Now open: " } else { "" } }{ &report.summary }</p>
            <h3>{ heading }</h3>
            if !report.warnings.is_empty() { <div class="warnings">{ list(&report.warnings) }</div> }
            if !report.notes.is_empty() {
                <details>
                    <summary>{ format!("Good to know ({})", report.notes.len()) }</summary>
                    { list(&report.notes) }
                </details>
            }
        </>
    }
}

fn finding_item(warning: &ConfigFinding, field: &NodeRef) -> Html {
    let line = warning.line;
    let other_lines: String = warning.also.iter().map(|line| format!(", {line}")).collect();
    html! {
        <li>
            { line_button(format!("line {line}{other_lines}"), line, field) }
            <div>
                <b>{ warning.message.replace('`', "") }</b>{ " " }{ warning.reason.replace('`', "") }{ " " }
                { warning.lesson.as_deref().and_then(terrarium_course::lesson).map(crate::widgets::text::lesson_link) }
            </div>
        </li>
    }
}

/// A button that selects `line` in a text area.
pub(super) fn line_button(label: String, line: u32, field: &NodeRef) -> Html {
    let field = field.clone();
    let show = move |_| {
        if let Some(field) = field.cast::<HtmlTextAreaElement>() {
            select_line(&field, line);
        }
    };
    html! { <button class="at" title="Show this line" onclick={show}>{ label }</button> }
}

/// Selects a line of the text, and scrolls to it.
fn select_line(field: &HtmlTextAreaElement, line: u32) {
    let lengths: Vec<u32> = field.value().split('\n').map(|line| line.encode_utf16().count() as u32 + 1).collect();
    let index = (line as usize).clamp(1, lengths.len()) - 1;
    let start: u32 = lengths[..index].iter().sum();
    // A removed field doesn't need focus or a selection.
    let _ = (field.focus(), field.set_selection_range(start, start + lengths[index] - 1));
    field.set_scroll_top(field.scroll_height() * index as i32 / lengths.len() as i32 - field.client_height() / 2);
}
