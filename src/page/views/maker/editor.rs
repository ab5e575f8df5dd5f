//! The draft that's being edited, and what each action does to it.
//!
//! The source text is the only state, and it's stored on every change. The worker runs it and reports what's still
//! missing.

use crate::browser::{dom, download, tab_storage};
use crate::session::Session;
use crate::store::custom_lessons;
use gloo::timers::callback::Timeout;
use gloo::utils::document;
use std::rc::Rc;
use terrarium_model::lesson::{Draft, Field, LEFT_OUT, OptionVariant, Phase, file_name};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

/// How long after the last keystroke the lesson is run again.
const DEBOUNCE_MS: u32 = 450;

/// How many changes can still be undone after a preview or a reload.
const MAX_STORED_CHANGES: usize = 100;

/// The form's tabs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub(crate) enum MakerTab {
    #[default]
    SetUp,
    Bet,
    Run,
    Outcome,
    Task,
    /// The lesson's source.
    Text,
}

impl MakerTab {
    pub(super) const ALL: [(Self, &'static str); 6] = [
        (Self::SetUp, "Setup"),
        (Self::Bet, "Predict"),
        (Self::Run, "Run"),
        (Self::Outcome, "Result"),
        (Self::Task, "Challenge"),
        (Self::Text, "Source"),
    ];

    /// Returns the tab that a field is on.
    pub(super) fn of(field: Field) -> Self {
        match field {
            Field::Title | Field::Minutes | Field::Stage | Field::Text | Field::Commands | Field::Cast => Self::SetUp,
            Field::Deed | Field::Watch | Field::StepTitle(_) | Field::StepAnchor(_) | Field::StepCaption(_) => {
                Self::Run
            }
            Field::Look | Field::Figure | Field::Outcome | Field::Chain | Field::Explanation => Self::Outcome,
            Field::Goal | Field::Reached | Field::Hint => Self::Task,
            _ => Self::Bet,
        }
    }
}

/// An action in the lesson maker.
#[derive(Clone, Debug)]
pub(crate) enum MakerAction {
    ShowTab(MakerTab),
    FocusField(Field),
    TypeInField(Field, String),
    /// Set a field's value with a click.
    Set(Field, String),
    /// The field lost focus.
    Blur,
    ReplaceSource(String),
    SelectCommand(usize),
    /// Start a phase at the selected command.
    StartPhase(Phase),
    /// Remove the selected command from the lesson.
    RemoveCommand,
    /// Add a command to the run.
    AddCommand(String),
    /// Replace the selected command.
    EditCommand(String),
    /// Say which option the author expects to be true. This never changes the lesson.
    Expect(Option<usize>),
    /// Confirm that an option's condition is the intended one, although its wording suggests another.
    KeepCondition(usize),
    /// Add a step that is anchored to this predicate.
    AddStep(String),
    RemoveStep(usize),
    AddOption,
    RemoveOption(usize),
    RemoveTask,
    /// Switch to typing predicates by hand.
    ByHand,
    /// Run the lesson.
    Run,
    /// Check the lesson with many seeds.
    Check,
    /// Search for changes that would make the other options correct.
    Search,
    /// Accept a change that the search found.
    AcceptVariant(OptionVariant),
    /// Replace the lesson's commands with those from another source.
    ReplaceCommands(String),
    /// Download the lesson as a file.
    Export,
    Undo,
    Redo,
}

/// The lesson maker's state.
#[derive(Default)]
pub(crate) struct Maker {
    /// The name that the lesson is stored under.
    pub(crate) name: String,
    pub(super) draft: Draft,
    pub(super) tab: MakerTab,
    /// The text being typed. Its field shows it verbatim until the field loses focus.
    pub(super) typed: Option<(Option<Field>, String)>,
    /// Whether the current change hasn't altered the source yet, as when it starts with a trailing space.
    is_change_empty: bool,
    pub(super) selected_command: Option<usize>,
    /// The option that the author marked as right.
    pub(super) expected: Option<usize>,
    /// The claims that the author has confirmed.
    pub(super) confirmed: Vec<String>,
    /// Whether a command was just added, and has to be scrolled into view.
    pub(super) has_new_command: bool,
    /// Whether predicates are typed by hand.
    pub(super) is_by_hand: bool,
    /// Whether the browser failed to store the lesson.
    pub(super) is_unstored: bool,
    /// The sources that Undo and Redo go to, nearest last.
    pub(super) undo_stack: Vec<String>,
    pub(super) redo_stack: Vec<String>,
    /// The field to focus once it has been rendered.
    pub(super) pending_focus: Option<Field>,
    pending_run: Option<Timeout>,
}

impl Maker {
    /// Opens one of the user's lessons for editing.
    pub(crate) fn open(name: &str, session: &Session) -> Self {
        let draft = Draft::read(&custom_lessons::text(name).unwrap_or_default());
        let selected_command = draft.commands().iter().position(|(phase, _)| *phase == Phase::Act);
        let tab = tab_storage::get(&tab_key(name)).unwrap_or_default();
        session.run_draft(draft.text(), tab > MakerTab::Run, true);
        let history = tab_storage::get::<[Vec<String>; 2]>(&history_key(name));
        // The history ends with the source that it belongs to, which another tab may have changed since.
        let [mut undo_stack, redo_stack] =
            history.filter(|[sources, _]| sources.last() == Some(&draft.text())).unwrap_or_default();
        undo_stack.pop();
        let expected = tab_storage::get(&expected_key(name));
        Self {
            name: name.to_owned(),
            draft,
            selected_command,
            tab,
            expected,
            undo_stack,
            redo_stack,
            ..Self::default()
        }
    }

    /// Handles an action. Calls `run` once the user has paused typing.
    pub(crate) fn update(&mut self, action: MakerAction, session: &Rc<Session>, run: impl FnOnce() + 'static) {
        let before = self.draft.text();
        // Typing in one field is a single change.
        let is_new_change = match &action {
            MakerAction::Undo | MakerAction::Redo => false,
            _ if self.is_change_empty => true,
            MakerAction::TypeInField(field, _) => self.typed.as_ref().is_none_or(|(typed, _)| *typed != Some(*field)),
            MakerAction::ReplaceSource(_) => self.typed.is_none(),
            _ => true,
        };
        // A pending run would cancel the check or the search.
        if matches!(action, MakerAction::Check | MakerAction::Search) {
            self.run_now(session);
        }
        match action {
            MakerAction::ShowTab(tab) => self.show_tab(tab, session),
            MakerAction::FocusField(field) => {
                self.show_tab(MakerTab::of(field), session);
                self.pending_focus = Some(field);
            }
            MakerAction::TypeInField(field, text) => {
                self.draft.set(field, &text);
                self.typed = Some((Some(field), text));
            }
            MakerAction::Set(field, text) => {
                self.draft.set(field, &text);
                self.typed = None;
            }
            MakerAction::Blur => self.typed = None,
            MakerAction::ReplaceSource(text) => {
                self.draft = Draft::read(&text);
                self.typed = Some((None, text));
            }
            MakerAction::SelectCommand(index) => self.selected_command = Some(index),
            MakerAction::StartPhase(phase) => {
                if let Some(index) = self.selected_command {
                    self.draft.begin(phase, index);
                }
            }
            MakerAction::RemoveCommand => {
                if let Some(index) = self.selected_command {
                    self.draft.remove_command(index);
                }
            }
            MakerAction::AddCommand(line) => self.add_command(line),
            MakerAction::EditCommand(line) => {
                let mut commands = self.draft.commands();
                if let Some(command) =
                    self.selected_command.and_then(|index| commands.get_mut(index)).filter(|_| !line.trim().is_empty())
                {
                    command.1 = line;
                }
                self.draft.set_commands(commands);
            }
            MakerAction::Expect(option) => self.expected = option,
            MakerAction::KeepCondition(n) => self.confirmed.push(self.claim(n)),
            MakerAction::AddStep(predicate) => self.add_step(&predicate, &session.draft_report().offers.facts),
            MakerAction::RemoveStep(n) => self.draft.remove_step(n),
            MakerAction::AddOption => self.draft.add_option(),
            MakerAction::RemoveOption(index) => {
                self.draft.remove_option(index);
                self.expected = None;
            }
            MakerAction::RemoveTask => self.draft.remove_task(),
            MakerAction::ByHand => self.is_by_hand = true,
            MakerAction::Run => return self.run_now(session),
            MakerAction::Check => session.check_lesson(before.clone()),
            MakerAction::Search => session.search_lesson_variants(before.clone()),
            MakerAction::AcceptVariant(OptionVariant { option, old, new }) => {
                self.draft.set(Field::New(option), &new);
                self.draft.set(Field::Old(option), &old);
                if new != LEFT_OUT {
                    let added = new.strip_prefix(&*old).and_then(|added| added.rsplit(' ').next()).unwrap_or(&new);
                    self.draft.set(Field::Says(option), &format!("With `{added}`, this would be right."));
                }
            }
            MakerAction::ReplaceCommands(text) => self.draft.set_commands(Draft::read(&text).commands()),
            MakerAction::Undo | MakerAction::Redo => {
                let (from, to) = match action {
                    MakerAction::Undo => (&mut self.undo_stack, &mut self.redo_stack),
                    _ => (&mut self.redo_stack, &mut self.undo_stack),
                };
                if let Some(text) = from.pop() {
                    to.push(before.clone());
                    self.draft = Draft::read(&text);
                    self.typed = None;
                    self.selected_command = None;
                }
            }
            MakerAction::Export => {
                download::save_bytes(&file_name(&self.draft.get(Field::Title)), before.as_bytes());
            }
        }
        tab_storage::set(&expected_key(&self.name), self.expected);
        let text = self.draft.text();
        self.is_change_empty = is_new_change && text == before;
        if text != before {
            if is_new_change {
                self.undo_stack.push(before);
                self.redo_stack.clear();
            }
            self.is_unstored = !custom_lessons::set_text(&self.name, &text);
            let recent = &self.undo_stack[self.undo_stack.len().saturating_sub(MAX_STORED_CHANGES)..];
            tab_storage::set(&history_key(&self.name), [&[recent, &[text]].concat(), &self.redo_stack]);
            self.pending_run = Some(Timeout::new(DEBOUNCE_MS, run));
        }
    }

    /// Runs the lesson if it has changed since its last run.
    pub(crate) fn run_now(&mut self, session: &Session) {
        if self.pending_run.take().is_some() {
            session.run_draft(self.draft.text(), self.tab > MakerTab::Run, false);
        }
    }

    /// Shows a tab, along with the matching moment of the run.
    fn show_tab(&mut self, tab: MakerTab, session: &Rc<Session>) {
        self.tab = tab;
        self.typed = None;
        tab_storage::set(&tab_key(&self.name), tab);
        let chains = &session.draft_report().offers.chains;
        if let (MakerTab::Outcome, Some((_, chain))) = (tab, chains.first().filter(|_| self.draft.has_default_chain()))
        {
            self.draft.set(Field::Chain, chain);
        }
        let Some(lesson) = session.lesson() else { return };
        match tab {
            MakerTab::SetUp | MakerTab::Bet => session.pause_at(lesson.moments.bet),
            MakerTab::Run => session.play_from(lesson.moments.bet),
            MakerTab::Outcome | MakerTab::Task => session.pause_at(lesson.moments.end),
            MakerTab::Text => {}
        }
    }

    /// Returns the text to display in a field.
    pub(super) fn display_text(&self, field: Option<Field>) -> String {
        match (&self.typed, field) {
            (Some((typed, text)), _) if *typed == field => text.clone(),
            (_, Some(field)) => self.draft.get(field),
            (_, None) => self.draft.text(),
        }
    }

    /// Focuses the requested field. Call this after rendering.
    pub(crate) fn after_render(&mut self) {
        if std::mem::take(&mut self.has_new_command) {
            dom::focus(".done-list .on input");
        }
        let Some(field) = self.pending_focus.take() else { return };
        let element = document().get_element_by_id(&field_id(field)).and_then(|it| it.dyn_into::<HtmlElement>().ok());
        // A removed element doesn't need focus.
        if let Some(element) = element {
            let _ = element.focus();
        }
    }
}

/// Returns the ID of a field's element.
pub(super) fn field_id(field: Field) -> String {
    format!("{field:?}")
}

/// The key under which the browser tab remembers a draft's open tab.
fn tab_key(name: &str) -> String {
    format!("terrarium-sheet {name}")
}

fn history_key(name: &str) -> String {
    format!("terrarium-undo {name}")
}

fn expected_key(name: &str) -> String {
    format!("terrarium-expected {name}")
}
