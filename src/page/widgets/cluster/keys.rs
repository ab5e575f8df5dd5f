//! Keyboard shortcuts.
//!
//! Single letters change the cluster, so they apply only where the user can see it and can't be trying to type.

use super::{Action, Cluster, LessonKey, Sender};
use crate::browser::dom::{self, KeyOrder, is_in_field};
use crate::session::actions::PlaybackAction;
use crate::widgets::episodes::EpisodeAction;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::stage::suggestions::Suggestion;
use crate::widgets::stage::zoom::Zoom;
use crate::widgets::terminal::{self, TerminalAction};
use gloo::events::EventListener;
use std::cell::Cell;
use std::rc::Rc;
use terrarium_model::forms::Addition;
use terrarium_model::lesson::Step;
use terrarium_model::route::{Dialog, View};
use terrarium_model::stage::Tool;
use web_sys::{Element, KeyboardEvent};
use yew::TargetCast;

/// What is on screen, as far as shortcuts are concerned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Scope {
    /// A cluster that the user can change.
    Cluster,
    /// A lesson before its task.
    Lesson,
    /// A lesson's task, which has a prompt but no panels.
    Task,
    /// A modal dialog.
    Dialog,
    /// The cluster is hidden, or next to the lesson maker's form.
    #[default]
    Off,
}

/// The state that determines what each key does.
#[derive(Clone, Copy, Default)]
struct KeyState {
    has_letter_shortcuts: bool,
    is_presenting: bool,
    presents_episode: bool,
    offers_detour: bool,
    scope: Scope,
    /// Whether a clicker's keys move through a tour's steps.
    page_keys_step_tour: bool,
    /// Whether the left and right arrows do.
    arrow_keys_step_tour: bool,
}

/// A cluster's key listener.
pub(super) struct Shortcuts {
    keys: Rc<Cell<KeyState>>,
    _listener: EventListener,
}

impl Shortcuts {
    pub(super) fn new(sender: Sender) -> Self {
        let keys = Rc::<Cell<KeyState>>::default();
        let current = keys.clone();
        let handle = move |event: &KeyboardEvent| {
            current.get().action_for_shortcut(event).map(|it| sender.send_message(it)).is_some()
        };
        Self { keys, _listener: dom::on_key(KeyOrder::View, handle) }
    }

    /// Matches the shortcuts to what's on screen, so that none acts on something hidden.
    pub(super) fn update(&self, cluster: &Cluster) {
        let Cluster { session, route, lesson, .. } = cluster;
        let is_lesson_text = session.is_for_lessons() && lesson.step != Step::Task;
        // A presented lesson has its own slides. If the step buttons move by single events, so do the arrows.
        let has_steps = session.has_tour() && !(is_lesson_text && route.present);
        let arrows_apply = is_lesson_text || session.is_in_tour() && !cluster.panels.steps_every_event;
        let scope = match &route.dialog {
            _ if !cluster.is_shown => Scope::Off,
            Some(Dialog::Compare(_)) => Scope::Off,
            Some(_) => Scope::Dialog,
            None if !session.is_for_lessons() => Scope::Cluster,
            None if matches!(route.view, View::Make(_)) => Scope::Off,
            None if is_lesson_text => Scope::Lesson,
            None => Scope::Task,
        };
        self.keys.set(KeyState {
            has_letter_shortcuts: cluster.preferences.letter_shortcuts,
            is_presenting: route.present,
            presents_episode: cluster.presents_episode(),
            offers_detour: cluster.offers_detour(),
            scope,
            page_keys_step_tour: has_steps && (!is_lesson_text || lesson.step == Step::Run),
            arrow_keys_step_tour: has_steps && arrows_apply,
        });
    }

    /// Returns the action for a clicker key that was pressed in the speaker notes window.
    pub(super) fn clicker_action(&self, key: &str) -> Option<Action> {
        let keys = self.keys.get();
        match keys.scope {
            Scope::Off | Scope::Dialog => None,
            Scope::Lesson => keys.lesson_action(key, ""),
            _ if let Some(step) = keys.episode_step_action(key) => Some(step),
            _ => keys
                .tour_step_action(key)
                .or_else(|| playback_action(key, false, ""))
                .map(Action::Playback)
                .or_else(|| keys.page_action(key)),
        }
    }
}

impl KeyState {
    /// Handles a keyboard shortcut by returning its action.
    /// A key that's meant for the terminal moves the focus to its prompt instead, and the browser types it there.
    fn action_for_shortcut(&self, event: &KeyboardEvent) -> Option<Action> {
        let (scope, key) = (self.scope, event.key());
        let target = event.target_dyn_into::<Element>();
        let is_in = |selector: &str| dom::is_in(event, selector);
        // The scrubber is an input, but the playback keys have to work on it.
        if event.alt_key() || scope == Scope::Off || is_in_field(event) && !is_in(".scrubber") {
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
            return (key == "Escape").then_some(Action::Dismiss);
        }
        if let Some(step) = self.episode_step_action(&key) {
            return Some(step);
        }
        // Panels need these keys for scrolling.
        if let Some(step) =
            self.tour_step_action(&key).filter(|_| !event.shift_key() && !is_in(".drawer, .quick, .code, pre"))
        {
            return Some(step.into());
        }
        let tag = target.as_ref().map(|it| it.tag_name().to_lowercase()).unwrap_or_default();
        let is_character = key.chars().count() == 1 && key != " ";
        let is_letter = is_character && key.chars().all(char::is_alphabetic);
        // The stage and its card keep their shortcuts while the terminal is open.
        let is_for_prompt = is_character && is_in(".tm, .typed, #tab-terminal")
            || is_letter && scope == Scope::Cluster && !is_in(".glass, .quick");
        if is_for_prompt && terminal::focus_prompt() || is_letter && (event.repeat() || is_in(".code")) {
            return None;
        }
        let is_harmless = matches!(key.as_str(), "Escape" | "?" | "e" | "E");
        let action = match scope {
            Scope::Lesson => self.lesson_action(&key, &tag),
            Scope::Cluster if self.has_letter_shortcuts && event.shift_key() && key.eq_ignore_ascii_case("c") => {
                Some(Action::RemoveMember)
            }
            Scope::Task if is_letter && !is_harmless && !self.is_presenting && !key.eq_ignore_ascii_case("f") => None,
            _ => {
                playback_action(&key, event.shift_key(), &tag).map(Action::Playback).or_else(|| self.page_action(&key))
            }
        };
        if action.is_none() && is_letter && !is_harmless && scope != Scope::Cluster {
            terminal::focus_prompt();
        }
        action
    }

    /// Returns the move through a presented episode's diagram that a key triggers.
    fn episode_step_action(&self, key: &str) -> Option<Action> {
        let is_step = self.presents_episode && matches!(key, "PageDown" | "PageUp" | "ArrowRight" | "ArrowLeft");
        is_step.then(|| EpisodeAction::Step(matches!(key, "PageDown" | "ArrowRight")).into())
    }

    /// Returns the move through a tour's steps that a key triggers.
    fn tour_step_action(&self, key: &str) -> Option<PlaybackAction> {
        match key {
            "PageDown" | "PageUp" if self.page_keys_step_tour => Some(PlaybackAction::Slide(key == "PageDown")),
            "ArrowRight" | "ArrowLeft" if self.arrow_keys_step_tour => Some(PlaybackAction::Slide(key == "ArrowRight")),
            _ => None,
        }
    }

    /// Handles a key in a lesson. A letter or number chooses an answer, and the space bar triggers the main button. In
    /// presenter mode, a clicker changes slides, and a number marks an answer for a show of hands.
    fn lesson_action(&self, key: &str, tag: &str) -> Option<Action> {
        let key = key.to_lowercase();
        let is_presenting = self.is_presenting;
        Some(match key.as_str() {
            " " if !is_button(tag) => Action::Lesson(LessonKey::Space),
            "escape" => Action::Dismiss,
            "pagedown" | "arrowright" if is_presenting => Action::Lesson(LessonKey::TurnSlide(true)),
            "pageup" | "arrowleft" if is_presenting => Action::Lesson(LessonKey::TurnSlide(false)),
            "home" if is_presenting => Action::Lesson(LessonKey::Replay),
            "h" if is_presenting => Action::Lesson(LessonKey::Hands),
            "1" | "2" | "3" | "4" if is_presenting || self.has_letter_shortcuts => {
                Action::Lesson(LessonKey::Answer((key.as_bytes()[0] - b'1').into()))
            }
            "c" | "w" | "/" if is_presenting => return self.page_action(&key),
            _ if !self.has_letter_shortcuts => return None,
            "f" => Action::Present,
            "t" => Action::Detour,
            "a" | "b" | "c" | "d" if !is_presenting => {
                Action::Lesson(LessonKey::Answer((key.as_bytes()[0] - b'a').into()))
            }
            _ => return None,
        })
    }

    /// Returns the action for a keyboard shortcut that isn't about playback, such as Escape or zoom.
    fn page_action(&self, key: &str) -> Option<Action> {
        let is_presenting = self.is_presenting;
        Some(match key {
            "Escape" => Action::Dismiss,
            "PageDown" if is_presenting => PlaybackAction::Slide(true).into(),
            "PageUp" if is_presenting => PlaybackAction::Slide(false).into(),
            "Home" if is_presenting => PlaybackAction::Rewind.into(),
            "t" | "T" if is_presenting && self.has_letter_shortcuts && self.offers_detour => Action::Detour,
            "c" | "C" if is_presenting && self.has_letter_shortcuts => Action::Suggest(Suggestion::AddConsumer),
            "/" => Action::Terminal(TerminalAction::Open),
            "+" | "=" => Action::Zoom(Zoom::In),
            "-" => Action::Zoom(Zoom::Out),
            "0" => Action::Zoom(Zoom::Fit),
            letter if self.has_letter_shortcuts => return self::letter_action(letter),
            _ => return None,
        })
    }
}

/// Returns whether an element with this tag handles the space bar itself.
fn is_button(tag: &str) -> bool {
    matches!(tag, "button" | "a" | "summary")
}

/// Returns the playback action for a key. `tag` is the focused element's tag name.
fn playback_action(key: &str, shift: bool, tag: &str) -> Option<PlaybackAction> {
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

/// Returns the action for a single letter or digit.
fn letter_action(key: &str) -> Option<Action> {
    Some(match key {
        "a" | "A" => PlaybackAction::AutoTempo.into(),
        "f" | "F" => Action::Present,
        "s" | "S" => Action::Open(Dialog::Sessions),
        "w" | "W" => Action::Open(Dialog::WhatIf),
        "u" | "U" => Action::Open(Dialog::Share),
        "n" | "N" => Action::Open(Dialog::Add),
        digit @ ("1" | "2" | "3" | "4" | "5") => Action::TabNumber(digit.parse().ok()?),
        key if addition_for_key(key).is_some() => Action::Add(addition_for_key(key)?),
        key => {
            SelectAction::Tool(Tool::ALL.into_iter().find(|tool| key.eq_ignore_ascii_case(&tool.key().to_string()))?)
                .into()
        }
    })
}

fn addition_for_key(key: &str) -> Option<Addition> {
    Addition::ALL.into_iter().find(|addition| key.eq_ignore_ascii_case(&addition.key().to_string()))
}
