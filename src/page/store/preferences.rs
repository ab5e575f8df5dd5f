//! The user's preferences: theme, level of detail, and single-letter shortcuts.

use super::keys::Keys;
use crate::browser::keep;
use gloo::utils::{document_element, window};
use std::rc::Rc;
use terrarium_model::picture::Detail;

const THEME: &str = "terrarium-theme";

const LETTERS: &str = "terrarium-letter-keys";

const DETAIL: &str = "terrarium-detail";

const GREETED: &str = "terrarium-greeted";

/// A change to a preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Preference {
    /// Toggle single-letter shortcuts.
    Letters,
    /// Toggle the theme.
    Theme,
    Detail(Detail),
}

pub(crate) struct Preferences {
    /// Whether the dark theme is on. A separate script applies the theme before the first paint.
    pub(crate) dark: bool,
    /// Whether the user prefers reduced motion.
    pub(crate) still: bool,
    /// How much the stage shows.
    pub(crate) detail: Detail,
    /// Whether the sandbox still shows its suggestions for a first visit.
    pub(crate) greets: bool,
    /// The keyboard shortcuts' current state.
    pub(crate) keys: Rc<Keys>,
}

impl Preferences {
    /// Loads the stored preferences.
    pub(crate) fn new() -> Self {
        let still = window().match_media("(prefers-reduced-motion: reduce)").ok().flatten();
        Self {
            dark: document_element().get_attribute("data-theme").as_deref() == Some("dark"),
            still: still.is_some_and(|list| list.matches()),
            detail: keep::get(DETAIL).unwrap_or_default(),
            greets: keep::get(GREETED) != Some(true),
            keys: Rc::new(Keys::new(keep::get(LETTERS).unwrap_or(true))),
        }
    }

    /// Applies a change and stores it.
    pub(crate) fn update(&mut self, action: Preference) {
        match action {
            Preference::Letters => {
                self.keys.letters.set(!self.keys.letters.get());
                keep::set(LETTERS, self.keys.letters.get());
            }
            Preference::Detail(detail) => {
                self.detail = detail;
                keep::set(DETAIL, detail);
            }
            Preference::Theme => {
                self.dark = !self.dark;
                let name = if self.dark { "dark" } else { "light" };
                // This fails only for an invalid attribute name.
                let _ = document_element().set_attribute("data-theme", name);
                keep::set(THEME, name);
            }
        }
    }

    /// Hides the suggestions permanently.
    pub(crate) fn end_greeting(&mut self) {
        if std::mem::take(&mut self.greets) {
            keep::set(GREETED, true);
        }
    }

    /// Turns presenter mode on or off. It uses larger type and handles a clicker's keys.
    pub(crate) fn present(&self, present: bool) {
        self.keys.presenting.set(present);
        let root = document_element();
        // This fails only for an invalid attribute name.
        let _ = if present { root.set_attribute("data-mode", "presenter") } else { root.remove_attribute("data-mode") };
    }
}
