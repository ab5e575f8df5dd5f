//! The console's terminal, and the menus that insert commands into it.

use super::{Ctx, IncidentView, Msg, Pane, Response, button, send, toggle};
use crate::base::syntax::source::is_incomplete;
use crate::browser::{clipboard, dom};
use crate::widgets::rail::use_popup;
use terrarium_model::incident::{Console, as_list, placeholder};
use terrarium_model::lesson::split_commands;
use terrarium_model::link::requests::{CompleteIncidentCommand, RunIncidentCommand};
use wasm_bindgen::JsCast;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

pub(super) const PROMPT_SELECTOR: &str = ".incident-terminal textarea";

#[derive(Clone)]
pub(crate) enum TerminalAction {
    Run(String),
    Insert(String),
    Complete(String),
    /// Recall an older (`true`) or newer command.
    Recall(bool),
    Menu(Option<usize>),
}

#[derive(Default)]
pub(super) struct Terminal {
    entries: Vec<(String, String)>,
    /// The number of entries that `clear` has hidden.
    hidden: usize,
    /// How many commands back the prompt is.
    recalled: usize,
    menu: Option<usize>,
    /// Completions, or advice about the prompt's text.
    note: String,
    /// What to put in the prompt once it's on screen.
    inserted: Option<String>,
    pub(super) needs_scroll: bool,
}

fn prompt() -> Option<HtmlTextAreaElement> {
    dom::find(PROMPT_SELECTOR).map(JsCast::unchecked_into)
}

impl Terminal {
    pub(super) fn show(&mut self, entries: Vec<(String, String)>) {
        self.entries = entries;
        self.needs_scroll = true;
    }

    pub(super) fn complete(&mut self, line: &str, completions: &[String]) {
        // The player may have kept typing.
        if prompt().is_some_and(|prompt| !prompt.value().is_empty() && line.starts_with(&prompt.value())) {
            self.inserted = Some(line.into());
            self.note = completions.join("  ");
        }
    }

    /// Updates the prompt and the scroll position. Call this after rendering.
    pub(super) fn after_render(&mut self) {
        if let Some((line, prompt)) = self.inserted.take().zip(prompt()) {
            prompt.set_value(&line);
            dom::focus(PROMPT_SELECTOR);
            let range = placeholder(&line).unwrap_or(line.len()..line.len());
            // The browser counts UTF-16 code units, not bytes.
            let utf16_offset = |offset: usize| line[..offset].encode_utf16().count() as u32;
            // This fails only for fields that aren't text.
            let _ = prompt.set_selection_range(utf16_offset(range.start), utf16_offset(range.end));
        }
        if std::mem::take(&mut self.needs_scroll) {
            // Long output starts at its top, where a table has its headings.
            dom::scroll_to_center(".transcript > :last-child", ".transcript");
            if let Some(transcript) = dom::find(".transcript") {
                transcript.set_scroll_left(0);
            }
        }
    }
}

impl IncidentView {
    pub(super) fn update_terminal(&mut self, action: TerminalAction) {
        let terminal = &mut self.terminal;
        terminal.menu = None;
        terminal.note.clear();
        match action {
            TerminalAction::Run(text) if text.trim() == "clear" => terminal.hidden = terminal.entries.len(),
            TerminalAction::Run(text) if placeholder(&text).is_none() => {
                terminal.recalled = 0;
                for command in split_commands(&text) {
                    self.request(RunIncidentCommand { line: command }, Response::Console);
                }
            }
            TerminalAction::Run(text) | TerminalAction::Insert(text) => {
                terminal.note = match placeholder(&text) {
                    Some(range) => format!("Replace {}, and then press Enter.", &text[range]),
                    None => "Press Enter to run it.".into(),
                };
                terminal.inserted = Some(text);
                self.pane = Pane::Terminal;
            }
            TerminalAction::Complete(line) => self.request(CompleteIncidentCommand { line }, Response::Completions),
            TerminalAction::Recall(is_older) => {
                let count = terminal.entries.len();
                terminal.recalled =
                    if is_older { count.min(terminal.recalled + 1) } else { terminal.recalled.saturating_sub(1) };
                terminal.inserted = Some(terminal.entries.get(count - terminal.recalled).map_or("", |it| &it.0).into());
            }
            TerminalAction::Menu(menu) => terminal.menu = menu,
        }
    }
}

/// Empties the prompt, and returns the action that runs its text.
fn submit() -> Option<TerminalAction> {
    let (prompt, text) = prompt().map(|it| (it.clone(), it.value()))?;
    prompt.set_value("");
    Some(TerminalAction::Run(text))
}

fn on_key(event: &KeyboardEvent, is_tool_running: bool) -> Option<Msg> {
    let text = prompt()?.value();
    let action = match event.key().as_str() {
        _ if event.shift_key() || event.is_composing() => return None,
        "Enter" if !is_incomplete(&text) => submit()?,
        "Tab" if !text.is_empty() => TerminalAction::Complete(text),
        key @ ("ArrowUp" | "ArrowDown") if !text.contains('\n') => TerminalAction::Recall(key == "ArrowUp"),
        "c" if event.ctrl_key() && is_tool_running && !clipboard::has_selection() => {
            TerminalAction::Run("interrupt".into())
        }
        "Escape" => {
            dom::focus(".transcript");
            TerminalAction::Menu(None)
        }
        _ => return None,
    };
    event.prevent_default();
    Some(Msg::Terminal(action))
}

pub(super) fn view(view: &IncidentView, ctx: &Ctx, console: &Console) -> Html {
    let (terminal, menus, is_tool_running) = (&view.terminal, &view.briefing.menus, console.is_tool_running);
    let menu_button = |(n, (name, _)): (usize, &(String, _))| {
        toggle(
            ctx,
            "btn",
            Some(terminal.menu == Some(n)),
            name.as_str().into(),
            Msg::Terminal(TerminalAction::Menu(Some(n))),
        )
    };
    let item = |(label, command): &(String, String)| {
        let content = html! { <><b>{ label }</b><code translate="no">{ command }</code></> };
        toggle(ctx, "item", None, content, Msg::Terminal(TerminalAction::Insert(command.clone())))
    };
    let is_narrow = ctx.props().size.0 < 900.0 || ctx.props().route.present;
    let entry = |(command, output): &(String, String)| {
        let list = as_list(output).filter(|_| is_narrow);
        let is_table = list.is_none() && output.contains("   ");
        html! {
            <div>
                <b>{ command }</b>
                <pre class={is_table.then_some("aligned")}>{ list.as_ref().unwrap_or(output) }</pre>
            </div>
        }
    };
    html! {
        <section class="incident-terminal" aria-label="Terminal">
            <header>
                <h2>{ "Terminal" }</h2>{ for menus.iter().enumerate().map(menu_button) }
                <small>{ "Commands take effect. There’s no undo." }</small>
                if let Some(n) = terminal.menu {
                    <Menu close={send(ctx, Msg::Terminal(TerminalAction::Menu(None)))}>
                        { for menus[n].1.iter().map(item) }
                    </Menu>
                }
            </header>
            <div class="transcript" role="log" aria-label="Output" translate="no" tabindex="0">
                { for terminal.entries.iter().skip(terminal.hidden).map(entry) }
            </div>
            <p role="status">
                { &terminal.note }
                if is_tool_running {
                    {
                        if view.is_paused {
                            " A tool is still running. Resume or skip ahead to see its output. "
                        } else {
                            " A tool is still running. "
                        }
                    }
                    { button(ctx, "link", "Interrupt it", Msg::Terminal(TerminalAction::Run("interrupt".into()))) }
                }
            </p>
            <footer>
                <textarea
                    rows="1"
                    aria-label="Command"
                    placeholder="Use a menu, or type help"
                    autocomplete="off"
                    autocapitalize="off"
                    autocorrect="off"
                    spellcheck="false"
                    enterkeyhint="go"
                    onkeydown={ctx.link().batch_callback(move |event| on_key(&event, is_tool_running))}
                />
                <button class="btn" onclick={ctx.link().batch_callback(|_| submit().map(Msg::Terminal))}>
                    { "Run" }
                </button>
            </footer>
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct MenuProps {
    close: Callback<()>,
    children: Html,
}

#[function_component(Menu)]
fn menu(MenuProps { close, children }: &MenuProps) -> Html {
    let backdrop = use_popup(true, ".incident-terminal .item", close.clone());
    html! { <>{ backdrop }<div class="popup">{ children.clone() }</div></> }
}
