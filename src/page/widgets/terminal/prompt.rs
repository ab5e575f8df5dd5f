//! The terminal's prompt: key handling, history, and completion.

use super::TerminalAction;
use super::command_history::CommandHistory;
use crate::base::syntax::Continuation;
use crate::session::Session;
use gloo::utils::document;
use terrarium_model::terminal::{Completion, Completions, complete, is_command};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

pub(crate) struct Prompt {
    pub(super) input: NodeRef,
    pub(super) scroll: NodeRef,
    /// The input as of the last render. A change of layout replaces it, and the new one inherits its text.
    last_input: Option<HtmlInputElement>,
    history: CommandHistory,
    /// The lines so far of a command that continues, after a `\` or in a heredoc.
    pub(super) unfinished: String,
    /// The completions for the current input.
    pub(super) completions: Completions,
    /// The completion that Tab last inserted.
    pub(super) selected_completion: Option<usize>,
    /// Whether the input is searching the history.
    pub(super) is_searching: bool,
    /// Whether to focus the prompt once it has been rendered.
    wants_focus: bool,
    /// The ID of the last command whose error was dismissed.
    pub(super) dismissed_error: Option<u32>,
    is_open: bool,
}

impl Prompt {
    /// Loads the stored history.
    pub(crate) fn new() -> Self {
        Self {
            input: NodeRef::default(),
            scroll: NodeRef::default(),
            last_input: None,
            history: CommandHistory::new(),
            unfinished: String::new(),
            completions: Completions::default(),
            selected_completion: None,
            is_searching: false,
            wants_focus: false,
            dismissed_error: None,
            is_open: false,
        }
    }

    pub(crate) fn update(&mut self, action: TerminalAction, session: &Session) {
        // After a click on one of the terminal's buttons, typing continues at the prompt.
        self.wants_focus |= !matches!(action, TerminalAction::Leave | TerminalAction::DismissError);
        match action {
            TerminalAction::Open => {}
            TerminalAction::DismissError => {
                self.dismissed_error = session.terminal_entries().last().map(|entry| entry.id)
            }
            TerminalAction::StopFastForward => session.stop_fast_forward(),
            TerminalAction::Clear => session.clear_terminal(),
            _ => {
                if let Some(input) = self.input.cast::<HtmlInputElement>() {
                    self.edit(action, &input, session);
                }
            }
        }
    }

    fn edit(&mut self, action: TerminalAction, input: &HtmlInputElement, session: &Session) {
        let line = input.value();
        match action {
            TerminalAction::Changed => self.update_completions(&line, session),
            TerminalAction::Submit if self.is_searching => {
                let found =
                    self.completions.items.get(self.selected_completion.unwrap_or(0)).map(|item| item.text.clone());
                self.set_input(input, &found.unwrap_or(line), session);
                self.submit(input, session);
            }
            TerminalAction::Submit => self.submit(input, session),
            TerminalAction::Recall(is_backward) => {
                let recalled = self.history.recall(is_backward, &line);
                self.set_input(input, &recalled, session);
                self.completions = Completions::default();
            }
            TerminalAction::NextCompletion => self.next_completion(input, &line, session),
            TerminalAction::AcceptCompletion(index) => self.accept_completion(index, input, &line, session),
            TerminalAction::Search => {
                if self.is_searching && !self.completions.items.is_empty() {
                    self.selected_completion =
                        Some((self.selected_completion.unwrap_or(0) + 1) % self.completions.items.len());
                } else {
                    self.is_searching = true;
                    self.update_completions(&line, session);
                }
            }
            TerminalAction::Escape => {
                self.is_searching = false;
                self.completions = Completions::default();
                self.selected_completion = None;
            }
            TerminalAction::Interrupt if !self.unfinished.is_empty() => {
                self.unfinished.clear();
                self.set_input(input, "", session);
            }
            TerminalAction::Interrupt if session.running_tool().is_some() => session.run_command("interrupt"),
            TerminalAction::Interrupt => self.set_input(input, "", session),
            TerminalAction::EndInput if session.input_tool().is_some() && line.is_empty() => {
                session.run_command("input --end")
            }
            TerminalAction::Paste(text) => self.paste(&text, input, &line, session),
            _ => {}
        }
    }

    /// Updates the completions, or the history matches during a search.
    fn update_completions(&mut self, line: &str, session: &Session) {
        self.selected_completion = None;
        self.completions = if self.is_searching {
            let found = self.history.search(line).into_iter();
            Completions { from: 0, items: found.map(|text| Completion { text, about: String::new() }).collect() }
        } else if !self.unfinished.is_empty() || session.input_tool().is_some() && !is_command(line) {
            Completions::default()
        } else {
            session.with_player(|player| complete(line, player.scene(), &session.vocabulary())).unwrap_or_default()
        };
    }

    /// Returns whether there are completions, so that Tab has something to do.
    pub(super) fn has_completions(&self) -> bool {
        !self.completions.items.is_empty()
    }

    fn set_input(&mut self, input: &HtmlInputElement, line: &str, session: &Session) {
        input.set_value(line);
        self.is_searching = false;
        self.update_completions(line, session);
    }

    /// Inserts the first completion, or cycles to the next one.
    fn next_completion(&mut self, input: &HtmlInputElement, line: &str, session: &Session) {
        if self.is_searching || self.completions.items.len() == 1 {
            return self.accept_completion(self.selected_completion.unwrap_or(0), input, line, session);
        }
        let Some(index) = self
            .completions
            .items
            .len()
            .checked_sub(1)
            .map(|last| self.selected_completion.map_or(0, |index| if index == last { 0 } else { index + 1 }))
        else {
            return;
        };
        input.set_value(&format!("{}{}", &line[..self.completions.from], self.completions.items[index].text));
        self.selected_completion = Some(index);
    }

    fn accept_completion(&mut self, index: usize, input: &HtmlInputElement, line: &str, session: &Session) {
        let Some(item) = self.completions.items.get(index) else { return };
        let (before, text) = (line.get(..self.completions.from).unwrap_or_default(), &item.text);
        // No space goes between a config's `=` and its value.
        let end = if self.is_searching || text.ends_with('=') { "" } else { " " };
        let completed = format!("{before}{text}{end}");
        self.set_input(input, &completed, session);
    }

    /// Runs the command typed in the terminal, unless it continues on the next line.
    fn submit(&mut self, input: &HtmlInputElement, session: &Session) {
        let line = input.value().trim_end().to_owned();
        input.set_value("");
        self.completions = Completions::default();
        self.selected_completion = None;
        self.scroll_to_end();
        let is_record = self.unfinished.is_empty() && session.input_tool().is_some();
        let full_text = std::mem::take(&mut self.unfinished) + &line;
        let mut continuation = Continuation::default();
        if !is_record && full_text.split('\n').fold(false, |_, line| continuation.continues_after(line)) {
            self.unfinished = full_text + "\n";
        } else {
            self.run_line(&full_text.replace("\\\n", " "), session);
        }
    }

    fn run_line(&mut self, line: &str, session: &Session) {
        // For a running tool, an empty line is a record.
        if line.trim().is_empty() && session.input_tool().is_none() {
            return;
        }
        self.history.add(line);
        session.submit_line(line);
    }

    /// Runs pasted lines in order. If the last one has no newline, it stays at the prompt for the user to review.
    fn paste(&mut self, text: &str, input: &HtmlInputElement, line: &str, session: &Session) {
        let (from, to) = (input.selection_start(), input.selection_end());
        let cursor =
            |at: Result<Option<u32>, _>| at.ok().flatten().map_or(line.encode_utf16().count(), |at| at as usize);
        let units: Vec<u16> = line.encode_utf16().collect();
        let (from, to) = (cursor(from).min(units.len()), cursor(to).min(units.len()));
        let full_text = std::mem::take(&mut self.unfinished)
            + &String::from_utf16_lossy(&units[..from])
            + text
            + &String::from_utf16_lossy(&units[to..]);
        let mut commands = super::split_commands(&full_text);
        let last = if full_text.ends_with('\n') { String::new() } else { commands.pop().unwrap_or_default() };
        self.scroll_to_end();
        for command in commands.iter() {
            self.history.add(command);
        }
        session.paste(commands);
        // The input has only one line.
        let (earlier, last) = last.split_at(last.rfind('\n').map_or(0, |at| at + 1));
        self.unfinished = earlier.into();
        self.set_input(input, last, session);
    }

    /// Scrolls to the newest output. It then stays in view, because the CSS makes the list grow upward.
    fn scroll_to_end(&self) {
        if let Some(scroll) = self.scroll.cast::<Element>() {
            scroll.set_scroll_top(0);
        }
    }

    /// Focuses the prompt if that was requested. Call this after rendering.
    pub(crate) fn after_render(&mut self) {
        if let Some(input) = self.input.cast::<HtmlInputElement>()
            && let Some(old) = self.last_input.replace(input.clone()).filter(|old| *old != input)
        {
            input.set_value(&old.value());
        }
        if let Some(input) = self.input.cast::<HtmlInputElement>().filter(|_| std::mem::take(&mut self.wants_focus)) {
            // A removed element doesn't need focus.
            let _ = input.focus();
        }
        let is_open = self.scroll.get().is_some();
        if is_open && !std::mem::replace(&mut self.is_open, is_open) {
            // The Terminal tab is last in a list that may overflow.
            let tabs = document().get_element_by_id("tab-terminal").and_then(|tab| tab.parent_element());
            if let Some(tabs) = tabs {
                tabs.set_scroll_left(tabs.scroll_width());
            }
        }
        self.is_open = is_open;
    }
}
