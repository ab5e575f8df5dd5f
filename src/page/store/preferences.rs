//! The user's preferences.

use crate::browser::keep;
use gloo::utils::{document_element, window};
use terrarium_model::picture::Detail;

const THEME: &str = "terrarium-theme";
const LETTERS: &str = "terrarium-letter-keys";
const DETAIL: &str = "terrarium-detail";
const GREETED: &str = "terrarium-greeted";
const MUTED: &str = "terrarium-muted";

/// A change to a preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Preference {
    /// Toggle single-letter shortcuts.
    Letters,
    /// Toggle the theme.
    Theme,
    /// Toggle screen reader announcements.
    Mute,
    /// Show or hide the sandbox's suggestions.
    Suggestions(bool),
    Detail(Detail),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Preferences {
    /// Whether the dark theme is on. A separate script applies the theme before the first paint.
    pub(crate) dark: bool,
    /// Whether the user prefers reduced motion.
    pub(crate) still: bool,
    /// How much the stage shows.
    pub(crate) detail: Detail,
    /// Whether the sandbox shows its suggestions.
    pub(crate) suggestions: bool,
    /// Whether single-letter shortcuts are enabled.
    pub(crate) letters: bool,
    /// Whether captions aren't announced to screen readers.
    pub(crate) muted: bool,
}

impl Preferences {
    /// Loads the stored preferences.
    pub(crate) fn new() -> Self {
        let still = window().match_media("(prefers-reduced-motion: reduce)").ok().flatten();
        Self {
            dark: document_element().get_attribute("data-theme").as_deref() == Some("dark"),
            still: still.is_some_and(|list| list.matches()),
            detail: keep::get(DETAIL).unwrap_or_default(),
            suggestions: keep::get(GREETED) != Some(true),
            letters: keep::get(LETTERS).unwrap_or(true),
            muted: keep::get(MUTED).unwrap_or(false),
        }
    }

    /// Applies a change and stores it.
    pub(crate) fn update(&mut self, change: Preference) {
        match change {
            Preference::Letters => {
                self.letters = !self.letters;
                keep::set(LETTERS, self.letters);
            }
            Preference::Mute => {
                self.muted = !self.muted;
                keep::set(MUTED, self.muted);
            }
            Preference::Suggestions(on) => {
                self.suggestions = on;
                keep::set(GREETED, !on);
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
}
