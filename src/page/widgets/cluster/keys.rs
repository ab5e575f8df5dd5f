//! Keyboard shortcuts.
//!
//! Single letters change the cluster, so they apply only where the user can see it and can't be trying to type.

use super::{App, Msg, is_lesson};
use crate::course::lesson::LearnerAction;
use crate::session::actions::PlaybackAction;
use crate::widgets::stage::choice::SelectAction;
use crate::widgets::stage::zoom::Zoom;
use crate::widgets::terminal;
use crate::widgets::terminal::TerminalAction;
use crate::widgets::terms::CardAction;
use std::cell::Cell;
use terrarium_model::address::{Dialog, View};
use terrarium_model::forms::Addition;
use terrarium_model::lesson::Step;
use terrarium_model::stage::Tool;
use web_sys::{Element, Event, KeyboardEvent};
use yew::TargetCast;

/// What is on screen, as far as shortcuts are concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The user's cluster: the sandbox, the code lab, or a presentation.
    Cluster,
    /// A lesson before its task.
    Lesson,
    /// A lesson's task, which has a prompt but no toolbox.
    Task,
    /// A page without a cluster, such as the course.
    Text,
    /// A modal dialog.
    Dialog,
    /// A view that handles all keys itself: the lesson maker, a comparison, or the live view.
    Form,
}

/// The state that determines what each key does.
pub(crate) struct Keys {
    /// Whether single-letter shortcuts are enabled.
    pub(crate) letters: Cell<bool>,
    /// Whether presenter mode is on.
    pub(crate) presenting: Cell<bool>,
    pub(crate) scope: Cell<Scope>,
    /// Whether a clicker's keys move through a tour's steps.
    pub(crate) pages_step: Cell<bool>,
    /// Whether the left and right arrows do.
    pub(crate) arrows_step: Cell<bool>,
}

impl Keys {
    /// Starts outside presenter mode.
    pub(crate) fn new(letters: bool) -> Self {
        Self {
            letters: Cell::new(letters),
            presenting: Cell::new(false),
            scope: Cell::new(Scope::Text),
            pages_step: Cell::new(false),
            arrows_step: Cell::new(false),
        }
    }

    /// Returns the message for a key. A key that's meant for the terminal moves the focus to its prompt instead, and
    /// the browser types it there.
    pub(crate) fn meaning(&self, event: &KeyboardEvent) -> Option<Msg> {
        let (scope, key) = (self.scope.get(), event.key());
        let target = event.target_dyn_into::<Element>();
        let is_in =
            |selector: &str| target.as_ref().is_some_and(|it| it.closest(selector).is_ok_and(|it| it.is_some()));
        // The scrubber is an input, but the playback keys have to work on it.
        if event.alt_key()
            || event.default_prevented()
            || scope == Scope::Form
            || is_in_field(event) && !is_in(".scrubber")
        {
            return None;
        }
        if event.ctrl_key() || event.meta_key() {
            return match key.as_str() {
                _ if !matches!(scope, Scope::Cluster | Scope::Task) => None,
                "z" => Some(PlaybackAction::Undo.into()),
                "Z" | "y" => Some(PlaybackAction::Redo.into()),
                _ => None,
            };
        }
        if scope == Scope::Dialog {
            return (key == "Escape").then_some(Msg::Leave);
        }
        // Panels need these keys for scrolling.
        if let Some(step) = self.step(&key).filter(|_| !event.shift_key() && !is_in(".panel, .insp, .tm, .code, pre")) {
            return Some(step.into());
        }
        let tag = target.as_ref().map(|it| it.tag_name().to_lowercase()).unwrap_or_default();
        let is_character = key.chars().count() == 1 && key != " ";
        let is_letter = is_character && key.chars().all(char::is_alphabetic);
        // The stage and the toolbox keep their shortcuts while the terminal is open.
        let is_for_prompt = is_character && is_in(".tm, .typed, #tab-terminal")
            || is_letter && scope == Scope::Cluster && !is_in(".glass, .tools");
        if is_for_prompt && terminal::focus_prompt() || is_letter && (event.repeat() || is_in(".code")) {
            return None;
        }
        let is_harmless = matches!(key.as_str(), "Escape" | "?" | "e" | "E");
        let msg = match scope {
            Scope::Lesson => self.lesson(&key, &tag),
            Scope::Text if !is_harmless => None,
            Scope::Task if is_letter && !is_harmless && !self.presenting.get() && !key.eq_ignore_ascii_case("f") => {
                None
            }
            _ => time(&key, event.shift_key(), &tag).map(Msg::Time).or_else(|| self.page(&key)),
        };
        if msg.is_none() && is_letter && scope != Scope::Cluster {
            terminal::focus_prompt();
        }
        msg
    }

    /// Returns the move through a tour's steps that a key triggers.
    fn step(&self, key: &str) -> Option<PlaybackAction> {
        match key {
            "PageDown" | "PageUp" if self.pages_step.get() => Some(PlaybackAction::Slide(key == "PageDown")),
            "ArrowRight" | "ArrowLeft" if self.arrows_step.get() => Some(PlaybackAction::Slide(key == "ArrowRight")),
            _ => None,
        }
    }

    /// Returns the message for a clicker key that was pressed in the speaker notes window.
    pub(crate) fn clicked(&self, key: &str) -> Option<Msg> {
        if self.scope.get() == Scope::Lesson {
            return self.lesson(key, "");
        }
        self.step(key).or_else(|| time(key, false, "")).map(Msg::Time).or_else(|| self.page(key))
    }

    /// Handles a key in a lesson. A letter or number chooses an answer, and the space bar triggers the main button. In
    /// presenter mode, a clicker changes slides, and a number marks an answer for a show of hands.
    fn lesson(&self, key: &str, tag: &str) -> Option<Msg> {
        let key = key.to_lowercase();
        let presenting = self.presenting.get();
        Some(match key.as_str() {
            " " if presenting && !is_button(tag) => {
                Msg::Learn(LearnerAction::Space(Box::new(LearnerAction::Turn(true))))
            }
            "pagedown" | "arrowright" if presenting => Msg::Learn(LearnerAction::Turn(true)),
            "pageup" | "arrowleft" if presenting => Msg::Learn(LearnerAction::Turn(false)),
            "home" if presenting => Msg::Learn(LearnerAction::Again),
            "b" | "." if presenting => Msg::Blank,
            "n" if presenting => Msg::Notes,
            "q" if presenting => Msg::ShowCode,
            "h" if presenting => Msg::Learn(LearnerAction::Hands),
            "1" | "2" | "3" | "4" if presenting => Msg::Learn(LearnerAction::Call((key.as_bytes()[0] - b'1').into())),
            "a" | "c" | "d" if presenting => return None,
            "f" if self.letters.get() => Msg::Present,
            " " if !is_button(tag) => Msg::Learn(LearnerAction::Space(Box::new(LearnerAction::Next))),
            "escape" => Msg::Leave,
            "?" => Msg::Open(Dialog::Keys),
            "e" if self.letters.get() => Msg::Explain(CardAction::Focused),
            "a" | "b" | "c" | "d" if self.letters.get() => {
                Msg::Learn(LearnerAction::Choose((key.as_bytes()[0] - b'a').into()))
            }
            "1" | "2" | "3" | "4" if self.letters.get() => {
                Msg::Learn(LearnerAction::Choose((key.as_bytes()[0] - b'1').into()))
            }
            _ => return None,
        })
    }

    fn page(&self, key: &str) -> Option<Msg> {
        let presenting = self.presenting.get();
        Some(match key {
            "Escape" => Msg::Leave,
            "PageDown" if presenting => PlaybackAction::Slide(true).into(),
            "PageUp" if presenting => PlaybackAction::Slide(false).into(),
            "Home" if presenting => PlaybackAction::Rewind.into(),
            "b" | "B" | "." if presenting => Msg::Blank,
            "n" | "N" if presenting => Msg::Notes,
            "q" | "Q" if presenting => Msg::ShowCode,
            "?" => Msg::Open(Dialog::Keys),
            "/" => Msg::Typing(TerminalAction::Begin),
            "+" | "=" => Msg::Zoom(Zoom::In),
            "-" => Msg::Zoom(Zoom::Out),
            "0" => Msg::Zoom(Zoom::Fit),
            letter if self.letters.get() => return self::letter(letter),
            _ => return None,
        })
    }
}

impl App {
    /// Updates the shortcut scope to match what's on screen, so that no shortcut acts on something hidden.
    pub(super) fn learn(&self) {
        let (keys, is_lesson_text) = (&self.preferences.keys, !self.can_act());
        // A presented lesson has its own slides. With the drawer open, the arrows move by single events.
        let has_steps = self.session.has_tour() && !(is_lesson_text && self.address.present);
        let shows_stage = self.address.view.has_stage() || self.address.present;
        let pages = has_steps && shows_stage && (!is_lesson_text || self.learner.step == Step::Run);
        let arrows = is_lesson_text || self.session.is_in_tour() && !(self.has_panels() && self.has_drawer());
        keys.pages_step.set(pages);
        keys.arrows_step.set(has_steps && shows_stage && arrows);
        keys.scope.set(match (&self.address.view, &self.address.dialog) {
            (View::Make(_), _) | (View::Live(_), None) | (_, Some(Dialog::Compare(_))) => Scope::Form,
            (_, Some(_)) => Scope::Dialog,
            (view, _) if is_lesson(view) && self.learner.step == Step::Task => Scope::Task,
            (view, _) if is_lesson(view) || crate::present::class::is_on_cover(&self.address) => Scope::Lesson,
            (view, _) if !view.has_stage() && !self.address.present => Scope::Text,
            _ => Scope::Cluster,
        });
    }
}

/// Whether the event's target is a form field.
pub(crate) fn is_in_field(event: &Event) -> bool {
    event
        .target_dyn_into::<Element>()
        .is_some_and(|it| matches!(it.tag_name().as_str(), "INPUT" | "TEXTAREA" | "SELECT"))
}

/// Returns whether an element with this tag handles the space bar itself.
fn is_button(tag: &str) -> bool {
    matches!(tag, "button" | "a" | "summary")
}

/// Returns the playback action for a key. `tag` is the focused element's tag name.
fn time(key: &str, shift: bool, tag: &str) -> Option<PlaybackAction> {
    // The canvas uses the arrow keys to move the selection.
    Some(match key {
        " " if !is_button(tag) => PlaybackAction::Toggle,
        "ArrowRight" if shift => PlaybackAction::Mark(true),
        "ArrowLeft" if shift => PlaybackAction::Mark(false),
        "ArrowRight" if tag != "canvas" => PlaybackAction::Step,
        "ArrowLeft" if tag != "canvas" => PlaybackAction::StepBack,
        "[" => PlaybackAction::Faster(false),
        "]" => PlaybackAction::Faster(true),
        _ => return None,
    })
}

/// Returns the message for a single letter or digit.
fn letter(key: &str) -> Option<Msg> {
    Some(match key {
        "a" | "A" => PlaybackAction::AutoTempo.into(),
        "f" | "F" => Msg::Present,
        "s" | "S" => Msg::Open(Dialog::Sessions),
        "w" | "W" => Msg::Open(Dialog::WhatIf),
        "u" | "U" => Msg::Open(Dialog::Share),
        "n" | "N" => Msg::Open(Dialog::New),
        "e" | "E" => Msg::Explain(CardAction::Focused),
        digit @ ("1" | "2" | "3" | "4" | "5" | "6" | "7" | "8" | "9") => Msg::TabNumber(digit.parse().ok()?),
        key if added(key).is_some() => Msg::Add(added(key)?),
        key => {
            SelectAction::Tool(Tool::ALL.into_iter().find(|tool| key.eq_ignore_ascii_case(&tool.key().to_string()))?)
                .into()
        }
    })
}

fn added(key: &str) -> Option<Addition> {
    Addition::ALL.into_iter().find(|addition| key.eq_ignore_ascii_case(&addition.key().to_string()))
}
