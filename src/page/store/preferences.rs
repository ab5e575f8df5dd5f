//! The user's preferences.

use crate::browser::local_storage;
use gloo::utils::{document_element, window};
use terrarium_model::picture::Detail;

const THEME_KEY: &str = "terrarium-theme";
const LETTER_SHORTCUTS_KEY: &str = "terrarium-letter-keys";
const DETAIL_KEY: &str = "terrarium-detail";
const SUGGESTIONS_HIDDEN_KEY: &str = "terrarium-greeted";
const MUTED_KEY: &str = "terrarium-muted";

/// A change to a preference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Preference {
    /// Toggle single-letter shortcuts.
    Letters,
    /// Toggle the theme.
    Theme,
    /// The system's theme has become dark (`true`) or light. That only applies if the user hasn't chosen a theme.
    SystemTheme(bool),
    /// Toggle screen reader announcements.
    Mute,
    /// Show or hide the sandbox's suggestions.
    Suggestions(bool),
    Detail(Detail),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Preferences {
    /// Whether the dark theme is on. A separate script applies the theme before the first paint.
    pub(crate) is_dark: bool,
    /// Whether the user prefers reduced motion.
    pub(crate) reduced_motion: bool,
    /// How much the stage shows.
    pub(crate) detail: Detail,
    /// Whether the sandbox shows its suggestions.
    pub(crate) suggestions: bool,
    /// Whether single-letter shortcuts are enabled.
    pub(crate) letter_shortcuts: bool,
    /// Whether captions aren't announced to screen readers.
    pub(crate) is_muted: bool,
}

impl Preferences {
    /// Loads the stored preferences.
    pub(crate) fn new() -> Self {
        let reduced_motion = window().match_media("(prefers-reduced-motion: reduce)").ok().flatten();
        Self {
            is_dark: document_element().get_attribute("data-theme").as_deref() == Some("dark"),
            reduced_motion: reduced_motion.is_some_and(|list| list.matches()),
            detail: local_storage::get(DETAIL_KEY).unwrap_or_default(),
            suggestions: local_storage::get(SUGGESTIONS_HIDDEN_KEY) != Some(true),
            letter_shortcuts: local_storage::get(LETTER_SHORTCUTS_KEY).unwrap_or(true),
            is_muted: local_storage::get(MUTED_KEY).unwrap_or(false),
        }
    }

    /// Switches the dark or light theme, or changes another preference, and stores it.
    pub(crate) fn update(&mut self, change: Preference) {
        match change {
            Preference::Letters => {
                self.letter_shortcuts = !self.letter_shortcuts;
                local_storage::set(LETTER_SHORTCUTS_KEY, self.letter_shortcuts);
            }
            Preference::Mute => {
                self.is_muted = !self.is_muted;
                local_storage::set(MUTED_KEY, self.is_muted);
            }
            Preference::Suggestions(on) => {
                self.suggestions = on;
                local_storage::set(SUGGESTIONS_HIDDEN_KEY, !on);
            }
            Preference::Detail(detail) => {
                self.detail = detail;
                local_storage::set(DETAIL_KEY, detail);
            }
            Preference::Theme => {
                local_storage::set(THEME_KEY, self.apply_theme(!self.is_dark));
            }
            Preference::SystemTheme(is_dark) => {
                let is_in_url = window().location().search().is_ok_and(|query| query.contains("theme="));
                if !is_in_url && local_storage::get::<String>(THEME_KEY).is_none() {
                    self.apply_theme(is_dark);
                }
            }
        }
    }

    /// Returns the theme's name.
    fn apply_theme(&mut self, is_dark: bool) -> &'static str {
        self.is_dark = is_dark;
        let name = if is_dark { "dark" } else { "light" };
        // This fails only for an invalid attribute name.
        let _ = document_element().set_attribute("data-theme", name);
        name
    }
}
