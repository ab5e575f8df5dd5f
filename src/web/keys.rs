//! Keys that work everywhere on the page, except while somebody types.

use super::app::Msg;
use super::choice::Choose;
use super::lesson::Learn;
use super::terminal::Typing;
use super::terms::Explain;
use super::time::Time;
use super::zoom::Zoom;
use crate::view::{Addition, Dialog, Tool};
use std::cell::Cell;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

/// What decides about the keys' meaning.
pub(super) struct Keys {
    /// Whether single letters are shortcuts.
    pub(super) letters: Cell<bool>,
    /// Whether it is presented to a hall.
    pub(super) presenting: Cell<bool>,
    /// Whether all keys belong to what is shown: the form of a lesson that is being made, or a comparison.
    pub(super) making: Cell<bool>,
    /// Whether a lesson is open in which there is nothing to do to its cluster yet.
    pub(super) learning: Cell<bool>,
}

impl Keys {
    /// Keys of a page that is not presented.
    pub(super) fn new(letters: bool) -> Self {
        Self {
            letters: Cell::new(letters),
            presenting: Cell::new(false),
            learning: Cell::new(false),
            making: Cell::new(false),
        }
    }

    /// What a key asks for.
    pub(super) fn meaning(&self, event: &KeyboardEvent) -> Option<Msg> {
        if event.alt_key() || event.default_prevented() || self.making.get() {
            return None;
        }
        let target = event.target().and_then(|t| t.dyn_into::<Element>().ok());
        let tag = target.as_ref().map(|t| t.tag_name().to_lowercase()).unwrap_or_default();
        if matches!(tag.as_str(), "input" | "textarea" | "select") {
            return None;
        }
        let is_plain = !event.ctrl_key() && !event.meta_key();
        if self.learning.get() {
            return is_plain.then(|| self.lesson(&event.key(), &tag)).flatten();
        }
        if !is_plain {
            return match event.key().as_str() {
                "z" => Some(Time::Undo.into()),
                "Z" | "y" => Some(Time::Redo.into()),
                _ => None,
            };
        }
        time(&event.key(), event.shift_key(), &tag).map(Msg::Time).or_else(|| self.page(&event.key()))
    }

    /// What a key of a clicker asks for that was pressed at the notes of a presentation.
    pub(super) fn clicked(&self, key: &str) -> Option<Msg> {
        if self.learning.get() {
            return self.lesson(key, "");
        }
        time(key, false, "").map(Msg::Time).or_else(|| self.page(key))
    }

    /// In a lesson, a letter or its number is an answer, and the space bar presses the button below. For a hall, a clicker
    /// turns its texts, and a number calls an answer.
    fn lesson(&self, key: &str, tag: &str) -> Option<Msg> {
        let key = key.to_lowercase();
        let presenting = self.presenting.get();
        Some(match key.as_str() {
            " " if presenting && !is_button(tag) => Msg::Learn(Learn::Turn(true)),
            "pagedown" | "arrowright" if presenting => Msg::Learn(Learn::Turn(true)),
            "pageup" | "arrowleft" if presenting => Msg::Learn(Learn::Turn(false)),
            "home" if presenting => Msg::Learn(Learn::Again),
            "b" | "." if presenting => Msg::Blank,
            "n" if presenting => Msg::Notes,
            "1" | "2" | "3" | "4" if presenting => Msg::Learn(Learn::Call((key.as_bytes()[0] - b'1').into())),
            "a" | "c" | "d" if presenting => return None,
            "f" if self.letters.get() => Msg::Present,
            " " if !is_button(tag) => Msg::Learn(Learn::Next),
            "escape" => Msg::Leave,
            "?" => Msg::Open(Dialog::Keys),
            "e" if self.letters.get() => Msg::Explain(Explain::Focused),
            "a" | "b" | "c" | "d" if self.letters.get() => Msg::Learn(Learn::Choose((key.as_bytes()[0] - b'a').into())),
            "1" | "2" | "3" | "4" if self.letters.get() => Msg::Learn(Learn::Choose((key.as_bytes()[0] - b'1').into())),
            _ => return None,
        })
    }

    fn page(&self, key: &str) -> Option<Msg> {
        let presenting = self.presenting.get();
        Some(match key {
            "Escape" => Msg::Leave,
            "PageDown" if presenting => Time::Slide(true).into(),
            "PageUp" if presenting => Time::Slide(false).into(),
            "Home" if presenting => Time::Rewind.into(),
            "b" | "B" | "." if presenting => Msg::Blank,
            "n" | "N" if presenting => Msg::Notes,
            "?" => Msg::Open(Dialog::Keys),
            "/" => Msg::Typing(Typing::Begin),
            "+" | "=" => Msg::Zoom(Zoom::In),
            "-" => Msg::Zoom(Zoom::Out),
            "0" => Msg::Zoom(Zoom::Fit),
            letter if self.letters.get() => return self::letter(letter),
            _ => return None,
        })
    }
}

/// Whether what has the focus takes the space bar for itself.
fn is_button(tag: &str) -> bool {
    matches!(tag, "button" | "a" | "summary")
}

/// What a key does to time; `tag` is what has the focus.
fn time(key: &str, shift: bool, tag: &str) -> Option<Time> {
    // The stage takes the arrows for itself.
    Some(match key {
        " " if !is_button(tag) => Time::Toggle,
        "ArrowRight" if shift => Time::Mark(true),
        "ArrowLeft" if shift => Time::Mark(false),
        "ArrowRight" if tag != "canvas" => Time::Step,
        "ArrowLeft" if tag != "canvas" => Time::StepBack,
        "[" => Time::Faster(false),
        "]" => Time::Faster(true),
        _ => return None,
    })
}

/// What a single letter or digit asks for.
fn letter(key: &str) -> Option<Msg> {
    Some(match key {
        "a" | "A" => Time::AutoTempo.into(),
        "f" | "F" => Msg::Present,
        "s" | "S" => Msg::Open(Dialog::Sessions),
        "w" | "W" => Msg::Open(Dialog::WhatIf),
        "u" | "U" => Msg::Open(Dialog::Share),
        "n" | "N" => Msg::Open(Dialog::New),
        "e" | "E" => Msg::Explain(Explain::Focused),
        digit @ ("1" | "2" | "3" | "4" | "5" | "6" | "7" | "8" | "9") => Msg::TabNumber(digit.parse().ok()?),
        key if added(key).is_some() => Msg::Add(added(key)?),
        key => {
            Choose::Tool(Tool::ALL.into_iter().find(|tool| key.eq_ignore_ascii_case(&tool.key().to_string()))?).into()
        }
    })
}

/// What a key adds.
fn added(key: &str) -> Option<Addition> {
    Addition::ALL.into_iter().find(|addition| key.eq_ignore_ascii_case(&addition.key().to_string()))
}
