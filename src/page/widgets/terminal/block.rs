//! One command in the terminal, with its output.

use crate::base::format::format_seconds;
use crate::browser::clipboard;
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::session::commands::{TerminalEntry, format_rejection};
use crate::widgets::text::moment_button;
use std::rc::Rc;
use terrarium_model::link::CommandRejection;
use yew::prelude::*;

#[derive(Properties)]
pub(super) struct Props {
    pub(super) entry: Rc<TerminalEntry>,
    /// Goes to a moment.
    pub(super) seek: Callback<PlaybackAction>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.entry, &other.entry)
    }
}

/// Lines up to this many characters long fit in any window.
const MAX_NARROW_CHARS: usize = 40;

/// A command and its output. It re-renders only when the command's state changes.
#[function_component(Block)]
pub(super) fn block(props: &Props) -> Html {
    let entry = &props.entry;
    let at = entry.at;
    let seek = props.seek.reform(move |_: MouseEvent| PlaybackAction::Seek(at));
    let output = match &entry.result {
        None => entry.output.clone(),
        Some(Ok(text)) => text.clone(),
        Some(Err(rejection)) => format_rejection(rejection),
    };
    let copied = output.clone();
    let copy = Callback::from(move |_: MouseEvent| {
        let text = copied.clone();
        wasm_bindgen_futures::spawn_local(async move {
            // This fails if the user has denied clipboard access.
            let _ = clipboard::copy(&text).await;
        });
    });
    html! {
        <>
            <div class="cmd">
                { moment_button(at, 1, seek) }
                <pre><i>{ "$ " }</i>{ entry.line.strip_prefix("$ ").unwrap_or(&entry.line) }</pre>
                if !output.trim().is_empty() {
                    <button class="copy" aria-label="Copy output" onclick={copy}>{ icon("copy", 15) }</button>
                }
            </div>
            if !entry.input_lines.is_empty() {
                <pre class="out typed">{ for entry.input_lines.iter().map(|line| format!("> {line}\n")) }</pre>
            }
            { render_output(entry, output) }
        </>
    }
}

fn render_output(entry: &TerminalEntry, output: String) -> Html {
    if let Some((since, pieces)) = &entry.diff {
        let piece = |(is_changed, text): &(bool, String)| match is_changed {
            true => html! { <mark>{ text }</mark> },
            false => html! { { text } },
        };
        return html! {
            <>
                { output_block(&output, html! { { for pieces.iter().map(piece) } }) }
                <p class="since">{ format!("Changes since {} are highlighted.", format_seconds(since.0, 1)) }</p>
            </>
        };
    }
    match &entry.result {
        None if output.is_empty() && entry.input_lines.is_empty() => html! { <pre class="out q">{ "…" }</pre> },
        _ if output.trim().is_empty() => Html::default(),
        None | Some(Ok(_)) => output_block(&output, html! { { output.trim_end() } }),
        Some(Err(rejection)) => {
            let column = rejection.column.map(|column| " ".repeat(column.saturating_sub(1) as usize + 2) + "^");
            html! {
                <>
                    { column.map(|caret| html! { <pre class="caret" aria-hidden="true">{ caret }</pre> }) }
                    { render_rejection(entry, rejection) }
                </>
            }
        }
    }
}

/// Renders a failed command. The first line is the error, and the rest is whatever the tool adds, such as its options.
/// Requested help isn't shown as an error, even though Kafka's tools exit with an error status.
fn render_rejection(entry: &TerminalEntry, rejection: &CommandRejection) -> Html {
    let output = format_rejection(rejection);
    let text = output.trim_end();
    if rejection.column.is_some() {
        return html! { <p class="refused">{ text }</p> };
    }
    if entry.is_help_request() {
        return output_block(text, html! { { text } });
    }
    let end = text.find('\n').unwrap_or(text.len());
    output_block(text, html! { <><b class="bad">{ &text[..end] }</b>{ &text[end..] }</> })
}

/// Renders a tool's output with its columns intact. Long lines scroll instead of wrapping, except in a log.
fn output_block(text: &str, html: Html) -> Html {
    let is_wide = text.lines().any(|line| line.chars().count() > MAX_NARROW_CHARS);
    html! {
        <pre class={if terrarium_errors::is_log(text) { "out wraps" } else { "out" }} tabindex={is_wide.then_some("0")}>
            { html }
        </pre>
    }
}
