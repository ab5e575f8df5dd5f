//! The terminal: past commands with their output, and the prompt.

pub(crate) mod block;
pub(crate) mod command_history;
pub(crate) mod prompt;

use crate::base::SimTime;
use crate::base::format::{format_elapsed, format_seconds};
use crate::base::syntax::Continuation;
use crate::base::syntax::tutorial::is_whole_tutorial;
use crate::browser::clipboard;
use crate::browser::icons::icon;
use crate::session::commands::{TerminalEntry, format_rejection};
use crate::widgets::cluster::{Action, Cluster, OpenRequest, Sender};
use crate::widgets::dialog::script::{ScriptSource, starts_cluster};
use block::Block;
use std::rc::Rc;
use terrarium_model::playback::Player;
use terrarium_model::route::Tab;
use terrarium_model::terminal::complete;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

/// A terminal action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TerminalAction {
    /// Open the terminal and focus the prompt.
    Open,
    /// The input has changed.
    Changed,
    /// Run the input.
    Submit,
    /// Recall an earlier (`true`) or later command.
    Recall(bool),
    /// Insert the next completion.
    NextCompletion,
    /// Accept the completion at this index.
    AcceptCompletion(usize),
    /// Search the history, or go to the next match.
    Search,
    /// Hide the completions.
    Escape,
    /// Go back to the stage.
    Leave,
    /// Ctrl+C: stop the running tool, or clear the input.
    Interrupt,
    /// Ctrl+D: close the running tool's input.
    EndInput,
    /// Paste several lines.
    Paste(String),
    /// Clear the output.
    Clear,
    /// Stop fast-forwarding.
    StopFastForward,
    /// Dismiss the last command's error.
    DismissError,
}

impl TerminalAction {
    pub(crate) fn affects_only_terminal(&self) -> bool {
        !matches!(self, Self::Open | Self::Leave | Self::DismissError)
    }
}

/// Moves the focus to the prompt. Returns `false` if no prompt is visible.
pub(crate) fn focus_prompt() -> bool {
    let document = gloo::utils::document();
    let Some(prompt) = document.get_element_by_id("line") else { return false };
    // A hidden prompt ignores this.
    let _ = prompt.unchecked_ref::<HtmlInputElement>().focus();
    document.active_element() == Some(prompt)
}

/// Splits pasted text into commands, skipping comments and blank lines.
fn split_commands(text: &str) -> Vec<String> {
    let mut commands: Vec<String> = Vec::new();
    let (mut pending, mut continuation) = (String::new(), Continuation::default());
    for line in text.lines() {
        if pending.is_empty() && (line.trim().is_empty() || line.trim_start().starts_with('#')) {
            continue;
        }
        pending += line;
        if continuation.continues_after(line) {
            pending.push('\n');
        } else {
            commands.push(std::mem::take(&mut pending).replace("\\\n", " "));
        }
    }
    commands.extend(Some(pending).filter(|pending| !pending.trim().is_empty()));
    commands
}

/// Renders the terminal, with the drawer's `buttons`.
pub(crate) fn terminal(cluster: &Cluster, buttons: Html) -> Html {
    // As in any terminal, a click puts the cursor at the prompt. Dragging selects text instead.
    let focus = cluster.sender.batch_callback(|event: MouseEvent| {
        let is_on_button = event.target_dyn_into::<Element>()?.closest("button").ok()?.is_some();
        (!is_on_button && !clipboard::has_selection()).then_some(Action::Terminal(TerminalAction::Open))
    });
    html! {
        <div class="tm" onclick={focus}>
            <header>
                <h2>{ "Terminal" }</h2>
                <span class="q">{ "Run Kafka’s tools, or commands such as " }<code>{ "crash broker 2" }</code></span>
                { buttons }
            </header>
            { within(cluster) }
            { shortcut_buttons(cluster) }
        </div>
    }
}

/// Renders just the output and the prompt, for use inside another view.
pub(crate) fn within(cluster: &Cluster) -> Html {
    html! {
        <div class="tscroll" ref={cluster.prompt.scroll.clone()}>
            <div>{ transcript(cluster) }{ prompt_line(cluster) }{ completion_list(cluster) }</div>
        </div>
    }
}

/// Renders the commands so far, newest last.
fn transcript(cluster: &Cluster) -> Html {
    let entries = cluster.session.terminal_entries();
    let seek = cluster.sender.callback(Action::from);
    let item = |entry: &Rc<TerminalEntry>| {
        let progress = cluster
            .session
            .fast_forward_progress(entry)
            .map(|fraction| fast_forward_progress(&cluster.sender, entry, fraction));
        html! { <li key={entry.id}><Block entry={entry.clone()} seek={seek.clone()} />{ progress }</li> }
    };
    html! {
        <div role="log" aria-label="Commands and output">
            if entries.is_empty() {
                <p class="empty">
                    { "Type a Kafka command, such as " }<code>{ "kafka-topics.sh --list" }</code>
                    if !cluster.session.is_for_lessons() {
                        { ", or change the cluster with " }
                        <code>{ "crash broker 1" }</code>
                    }
                    { ". " }<code>{ "help" }</code>{ " lists every command." }
                </p>
            } else {
                <ol class="term">{ for entries.iter().map(item) }</ol>
            }
            if !cluster.prompt.unfinished.is_empty() { <pre class="unfinished">{ &cluster.prompt.unfinished }</pre> }
        </div>
    }
}

fn fast_forward_progress(sender: &Sender, entry: &TerminalEntry, fraction: f64) -> Html {
    let stop = sender.callback(|_| Action::Terminal(TerminalAction::StopFastForward));
    let until = entry.until.unwrap_or_default();
    let total_seconds = until.since(entry.at).0 as f64 / 1e6;
    html! {
        <div class="passing">
            <progress max="100" value={format!("{:.0}", fraction * 100.0)} aria-label="Time elapsed"></progress>
            <span class="mono">
                { format!(
                    "{} of {}",
                    format_elapsed((total_seconds * fraction) as u64),
                    format_elapsed(total_seconds as u64)
                ) }
            </span>
            <button class="btn line" onclick={stop}>{ "Stop" }</button>
        </div>
    }
}

/// Renders the prompt.
fn prompt_line(cluster: &Cluster) -> Html {
    let submit = cluster.sender.callback(|event: SubmitEvent| {
        event.prevent_default();
        Action::Terminal(TerminalAction::Submit)
    });
    let changed = cluster.sender.callback(|_: InputEvent| Action::Terminal(TerminalAction::Changed));
    let opens_scripts = !cluster.session.is_for_lessons() && cluster.session.input_tool().is_none();
    let paste = cluster.sender.batch_callback(move |event: Event| {
        let text = clipboard::pasted_text(&event).filter(|text| text.trim_end_matches('\r').contains('\n'))?;
        event.prevent_default();
        Some(match opens_scripts && (starts_cluster(&text) || is_whole_tutorial(&text)) {
            true => OpenRequest::Script(ScriptSource::pasted(text)).into(),
            false => Action::Terminal(TerminalAction::Paste(text)),
        })
    });
    let (session, is_searching, has_completions) =
        (cluster.session.clone(), cluster.prompt.is_searching, cluster.prompt.has_completions());
    let onkeydown = cluster.sender.batch_callback(move |event: KeyboardEvent| {
        let input: HtmlInputElement = event.target_dyn_into()?;
        let can_complete = |line: &str| {
            session
                .with_player(|player| !complete(line, player.scene(), &session.vocabulary()).items.is_empty())
                .unwrap_or(false)
        };
        let action = action_for_key(&event, &input, is_searching || has_completions, can_complete)?;
        event.prevent_default();
        event.stop_propagation();
        Some(Action::Terminal(action))
    });
    let (symbol, hint) = match cluster.session.input_tool() {
        _ if let Some(reason) = cluster.lesson.not_ready => ("$", reason),
        _ if is_searching => ("?", "search command history"),
        _ if !cluster.prompt.unfinished.is_empty() => (">", "continue the command, or Ctrl+C to cancel"),
        Some(_) => (">", "type a record, or $ and a command"),
        None => ("$", ""),
    };
    let now = SimTime(cluster.session.with_player(Player::now).unwrap_or_default() as u64);
    let disabled = cluster.lesson.not_ready.is_some();
    let chosen = (cluster.prompt.has_completions())
        .then(|| format!("offer-{}", cluster.prompt.selected_completion.unwrap_or(0)));
    html! {
        <form class="cmd now" onsubmit={submit}>
            <span class="mono" aria-hidden="true">{ format_seconds(now.0, 1) }</span>
            <label for="line"><i aria-hidden="true">{ symbol }</i><span class="vh">{ "Command line" }</span></label>
            <input
                id="line"
                ref={cluster.prompt.input.clone()}
                class="mono"
                autocomplete="off"
                autocapitalize="off"
                autocorrect="off"
                spellcheck="false"
                enterkeyhint="go"
                aria-autocomplete="list"
                aria-controls="offers"
                aria-activedescendant={chosen}
                placeholder={hint}
                {disabled}
                oninput={changed}
                onkeydown={onkeydown}
                onpaste={paste}
            />
            <button class="btn line" type="submit" {disabled}>{ "Run" }</button>
        </form>
    }
}

/// Returns the action for a key at the prompt. `has_completions` is whether completions are showing.
fn action_for_key(
    event: &KeyboardEvent,
    input: &HtmlInputElement,
    has_completions: bool,
    can_complete: impl Fn(&str) -> bool,
) -> Option<TerminalAction> {
    let (line, key) = (input.value(), event.key());
    Some(match key.as_str() {
        "c" if event.ctrl_key() && input.selection_start() == input.selection_end() => TerminalAction::Interrupt,
        "d" if event.ctrl_key() => TerminalAction::EndInput,
        "l" if event.ctrl_key() => TerminalAction::Clear,
        "r" if event.ctrl_key() => TerminalAction::Search,
        _ if event.ctrl_key() || event.meta_key() || event.alt_key() => return None,
        "ArrowUp" => TerminalAction::Recall(true),
        "ArrowDown" => TerminalAction::Recall(false),
        "Tab" if !event.shift_key() && (has_completions || !line.trim().is_empty() && can_complete(&line)) => {
            TerminalAction::NextCompletion
        }
        "Escape" if has_completions => TerminalAction::Escape,
        "Escape" => TerminalAction::Leave,
        _ => return None,
    })
}

fn completion_list(cluster: &Cluster) -> Html {
    let items = &cluster.prompt.completions.items;
    if items.is_empty() {
        return html! { <div id="offers" role="listbox" aria-label="Completions" hidden=true></div> };
    }
    let chosen = cluster.prompt.selected_completion.unwrap_or(0);
    let option = |(index, item): (usize, &terrarium_model::terminal::Completion)| {
        let accept =
            cluster.sender.callback(move |_: MouseEvent| Action::Terminal(TerminalAction::AcceptCompletion(index)));
        html! {
            <li
                id={format!("offer-{index}")}
                role="option"
                aria-selected={(index == chosen).to_string()}
                onclick={accept}
            >
                <code>{ &item.text }</code><span>{ &item.about }</span>
                if index == chosen { <kbd>{ "Tab" }</kbd> }
            </li>
        }
    };
    html! {
        <ul id="offers" class="comp" role="listbox" aria-label="Completions">
            { for items.iter().take(60).enumerate().map(option) }
        </ul>
    }
}

/// Renders the prompt's shortcuts as buttons, for devices without a keyboard.
fn shortcut_buttons(cluster: &Cluster) -> Html {
    let button = |key: &'static str, label: &'static str, action: TerminalAction| {
        let press = cluster.sender.callback(move |_: MouseEvent| Action::Terminal(action.clone()));
        html! { <button class="btn" onclick={press}><kbd>{ key }</kbd>{ label }</button> }
    };
    html! {
        <div class="tkeys">
            if cluster.session.running_tool().is_some() {
                { button("Ctrl C", "stop the tool", TerminalAction::Interrupt) }
            }
            if cluster.session.input_tool().is_some() { { button("Ctrl D", "end input", TerminalAction::EndInput) } }
            { button("Tab", "complete", TerminalAction::NextCompletion) }
            { button("↑", "earlier commands", TerminalAction::Recall(true)) }
            { button("Ctrl R", "search", TerminalAction::Search) }
            { button("Ctrl L", "clear", TerminalAction::Clear) }
            { button("Esc", "back to the stage", TerminalAction::Leave) }
        </div>
    }
}

/// Shows the first line of the last command's error, if it failed. The full output is in the terminal.
pub(crate) fn error_bar(cluster: &Cluster) -> Html {
    let entries = cluster.session.terminal_entries();
    let shown = entries
        .last()
        .filter(|entry| !entry.is_restored)
        .filter(|entry| cluster.prompt.dismissed_error != Some(entry.id) && cluster.route.tab != Tab::Terminal);
    let Some((line, rejection)) = shown.and_then(|entry| Some((&entry.line, entry.result.as_ref()?.as_ref().err()?)))
    else {
        return Html::default();
    };
    let text = format_rejection(rejection);
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let first = lines.next().unwrap_or_default().trim().to_owned();
    let (dismiss, show_details) = (
        cluster.sender.callback(|_| Action::Terminal(TerminalAction::DismissError)),
        cluster.sender.callback(|_| Action::Terminal(TerminalAction::Open)),
    );
    html! {
        <div class="refusal" role="alert">
            <p><code>{ line }</code>{ " " }{ first }</p>
            if lines.next().is_some() { <button class="btn line" onclick={show_details}>{ "Show details" }</button> }
            <button class="tbtn" aria-label="Dismiss this message" onclick={dismiss}>{ icon("x", 14) }</button>
        </div>
    }
}
