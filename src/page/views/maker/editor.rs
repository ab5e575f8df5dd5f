//! The lesson maker: a form that edits a lesson's source, next to the stage that runs it.
//!
//! The source text is the only state, and it's stored on every change. The worker runs it and reports what's still
//! missing.

pub(crate) mod fields;
pub(crate) mod form;
mod guided;

use super::own;
use crate::browser::download;
use crate::session::Session;
pub(crate) use form::maker;
use gloo::timers::callback::Timeout;
use gloo::utils::document;
use std::rc::Rc;
use terrarium_model::lesson::{Draft, Field, LEFT_OUT, OptionVariant, Phase, file_name};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

/// How long after the last keystroke the lesson is run again.
const PAUSE_MS: u32 = 450;

/// The form's tabs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sheet {
    #[default]
    SetUp,
    Bet,
    Run,
    Outcome,
    Task,
    /// The lesson's source.
    Text,
}

impl Sheet {
    const ALL: [(Self, &'static str); 6] = [
        (Self::SetUp, "Setup"),
        (Self::Bet, "Predict"),
        (Self::Run, "Run"),
        (Self::Outcome, "Result"),
        (Self::Task, "Challenge"),
        (Self::Text, "Source"),
    ];

    /// Returns the tab that a field is on.
    fn of(field: Field) -> Self {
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
    /// Show a tab.
    Turn(Sheet),
    /// Focus a field.
    Go(Field),
    /// Set a field's value.
    Write(Field, String),
    /// The field lost focus.
    Left,
    /// Replace the whole source.
    Text(String),
    /// Select a command in the list.
    Choose(usize),
    /// Start a phase at the selected command.
    Begin(Phase),
    /// Remove the selected command from the lesson.
    Remove,
    /// Add a command to the run.
    AddCommand(String),
    /// Replace the selected command.
    EditCommand(String),
    /// Make this option the true one, with this predicate or else the one that fits it best.
    MarkRight(usize, Option<String>),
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
    Take(OptionVariant),
    /// Reload the commands from the sandbox.
    Retake,
    /// Replace the lesson's commands with those from another source.
    Commands(String),
    /// Download the lesson as a file.
    Export,
}

/// The lesson maker's state.
#[derive(Default)]
pub(crate) struct Maker {
    /// The name that the lesson is stored under.
    pub(crate) name: String,
    draft: Draft,
    sheet: Sheet,
    /// The text being typed. Its field shows it verbatim until the field loses focus.
    typed: Option<(Option<Field>, String)>,
    /// The selected command.
    chosen: Option<usize>,
    /// Whether predicates are typed by hand.
    by_hand: bool,
    /// Whether the browser failed to store the lesson.
    is_unstored: bool,
    /// Whether the commands are being reloaded from the sandbox.
    pub(crate) retakes: bool,
    /// The field to focus once it has been rendered.
    wanted: Option<Field>,
    later: Option<Timeout>,
}

impl Maker {
    /// Opens one of the user's lessons for editing.
    pub(crate) fn open(&mut self, name: &str, session: &Session) {
        let draft = Draft::read(&own::text(name).unwrap_or_default());
        let chosen = draft.commands().iter().position(|(phase, _)| *phase == Phase::Act);
        *self = Self { name: name.to_owned(), draft, chosen, ..Self::default() };
        session.make(self.draft.text(), false, true);
    }

    /// Handles an action. Calls `run` once the user has paused typing.
    pub(crate) fn update(&mut self, action: MakerAction, session: &Rc<Session>, run: impl FnOnce() + 'static) {
        let before = self.draft.text();
        // A pending run would cancel the check or the search.
        if matches!(action, MakerAction::Check | MakerAction::Search) {
            self.run_now(session);
        }
        match action {
            MakerAction::Turn(sheet) => self.turn(sheet, session),
            MakerAction::Go(field) => {
                self.turn(Sheet::of(field), session);
                self.wanted = Some(field);
            }
            MakerAction::Write(field, text) => {
                self.draft.set(field, &text);
                self.typed = Some((Some(field), text));
            }
            MakerAction::Left => self.typed = None,
            MakerAction::Text(text) => {
                self.draft = Draft::read(&text);
                self.typed = Some((None, text));
            }
            MakerAction::Choose(at) => self.chosen = Some(at),
            MakerAction::Begin(phase) => self.chosen.into_iter().for_each(|at| self.draft.begin(phase, at)),
            MakerAction::Remove => self.chosen.into_iter().for_each(|at| self.draft.remove_command(at)),
            MakerAction::AddCommand(line) => self.add_command(line),
            MakerAction::EditCommand(line) => {
                let mut all = self.draft.commands();
                if let Some(command) = self.chosen.and_then(|at| all.get_mut(at)).filter(|_| !line.trim().is_empty()) {
                    command.1 = line;
                }
                self.draft.set_commands(all);
            }
            MakerAction::MarkRight(n, predicate) => self.mark_right(n, predicate, &session.made().offers.facts),
            MakerAction::AddStep(predicate) => self.add_step(&predicate, &session.made().offers.facts),
            MakerAction::RemoveStep(n) => self.draft.remove_step(n),
            MakerAction::AddOption => self.draft.add_option(),
            MakerAction::RemoveOption(nth) => self.draft.remove_option(nth),
            MakerAction::RemoveTask => self.draft.remove_task(),
            MakerAction::ByHand => self.by_hand = true,
            MakerAction::Run => return self.run_now(session),
            MakerAction::Check => session.check_lesson(before.clone()),
            MakerAction::Search => session.search(before.clone()),
            MakerAction::Take(OptionVariant { option, old, new }) => {
                self.draft.set(Field::New(option), &new);
                self.draft.set(Field::Old(option), &old);
                if new != LEFT_OUT {
                    let more = new.strip_prefix(&*old).and_then(|more| more.rsplit(' ').next()).unwrap_or(&new);
                    self.draft.set(Field::Says(option), &format!("With `{more}`, this would be right."));
                }
            }
            MakerAction::Retake => self.retakes = true,
            MakerAction::Commands(text) => self.draft.set_commands(Draft::read(&text).commands()),
            MakerAction::Export => {
                let warning = "This lesson hasn’t passed its check, so it may not work for students. Export it anyway?";
                if own::has_passed(&before) || gloo::dialogs::confirm(warning) {
                    download::offer(&file_name(&self.draft.get(Field::Title)), before.as_bytes());
                }
            }
        }
        let text = self.draft.text();
        if text != before {
            self.is_unstored = !own::put(&self.name, &text);
            self.later = Some(Timeout::new(PAUSE_MS, run));
        }
    }

    /// Cancels a pending run, which would replace the next lesson that opens.
    pub(crate) fn leave(&mut self) {
        self.later = None;
    }

    /// Runs the lesson if it has changed since its last run.
    pub(crate) fn run_now(&mut self, session: &Session) {
        if self.later.take().is_some() {
            session.make(self.draft.text(), self.sheet > Sheet::Run, false);
        }
    }

    /// Shows a tab, along with the matching moment of the run.
    fn turn(&mut self, sheet: Sheet, session: &Rc<Session>) {
        (self.sheet, self.typed) = (sheet, None);
        let chains = &session.made().offers.chains;
        if let (Sheet::Outcome, Some((_, chain))) = (sheet, chains.first().filter(|_| self.draft.has_first_chain())) {
            self.draft.set(Field::Chain, chain);
        }
        let Some(lesson) = session.lesson() else { return };
        match sheet {
            Sheet::SetUp | Sheet::Bet => session.rest_at(lesson.moments.bet),
            Sheet::Run => session.play_from(lesson.moments.bet),
            Sheet::Outcome | Sheet::Task => session.rest_at(lesson.moments.end),
            Sheet::Text => {}
        }
    }

    /// Returns the text to display in a field.
    fn shown(&self, field: Option<Field>) -> String {
        match (&self.typed, field) {
            (Some((typed, text)), _) if *typed == field => text.clone(),
            (_, Some(field)) => self.draft.get(field),
            (_, None) => self.draft.text(),
        }
    }

    /// Focuses the requested field. Call this after rendering.
    pub(crate) fn settle(&mut self) {
        let Some(field) = self.wanted.take() else { return };
        let element = document().get_element_by_id(&id(field)).and_then(|it| it.dyn_into::<HtmlElement>().ok());
        // A removed element doesn't need focus.
        element.into_iter().for_each(|element| drop(element.focus()));
    }
}

/// Returns the ID of a field's element.
fn id(field: Field) -> String {
    format!("{field:?}")
}
