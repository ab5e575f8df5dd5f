//! The presentation's side of the speaker notes. It sends what's on screen to the notes window, and receives the keys
//! pressed there.

use crate::store::{classes, custom_lessons, playlist};
use crate::widgets::presentation::channel::{ItemNotes, NotesChannel, NotesMessage, PresentedContent};
use crate::widgets::presentation::current_item;
use gloo::utils::window;
use js_sys::Date;
use terrarium_model::route::Route;
use yew::prelude::*;

/// Opens the notes as a separate window, because a tab would cover the presentation.
const NOTES_WINDOW_FEATURES: &str = "popup,width=1180,height=760";

pub(super) struct Speaker {
    channel: Option<NotesChannel>,
    /// The last update sent to the notes.
    sent: Option<PresentedContent>,
    /// The item being presented, and when it started.
    since: Option<(String, f64)>,
    /// Whether a notes window is open.
    has_notes: bool,
}

impl Speaker {
    /// Starts listening for a notes window.
    pub(super) fn new(on_message: Callback<NotesMessage>) -> Self {
        let channel = NotesChannel::open(move |message| on_message.emit(message));
        Self { channel, sent: None, since: None, has_notes: false }
    }

    /// Handles a message from the notes. Returns the key that was pressed there, if any.
    pub(super) fn receive(&mut self, message: NotesMessage) -> Option<String> {
        match message {
            NotesMessage::Open => self.has_notes = true,
            NotesMessage::Closed => self.has_notes = false,
            NotesMessage::Pressed(key) => {
                self.sent = None;
                return Some(key);
            }
            // These come from another window that's also presenting.
            NotesMessage::Shown(..) | NotesMessage::Over => return None,
        }
        self.sent = None;
        None
    }

    /// Sends what's being presented to the notes, if it has changed.
    pub(super) fn show(&mut self, route: &Route, content: &PresentedContent) {
        let item = current_item(route).unwrap_or_default();
        self.since.take_if(|(previous, _)| *previous != item);
        let (_, since) = self.since.get_or_insert_with(|| (item.clone(), Date::now()));
        if let Some(channel) = self.channel.as_ref().filter(|_| self.sent.as_ref() != Some(content)) {
            let notes = ItemNotes {
                text: classes::for_route(route).unwrap_or_default().note(&item).to_owned(),
                minutes: custom_lessons::heading(&item).map(|(_, minutes)| minutes),
                skips_challenge: playlist::skips(route, "challenges"),
            };
            channel.broadcast(&NotesMessage::Shown(content.clone(), *since, notes));
            self.sent = Some(content.clone());
        }
    }

    /// Tells the notes that the presentation is over.
    pub(super) fn end(&mut self) {
        if let (Some(channel), Some(_)) = (&self.channel, self.sent.take()) {
            channel.broadcast(&NotesMessage::Over);
        }
    }

    /// Renders the link to the notes. It's hidden while they're open, because the audience doesn't need to see it.
    pub(super) fn button(&self, href: String) -> Html {
        if self.has_notes || self.channel.is_none() {
            return Html::default();
        }
        let url = href.clone();
        // If pop-ups are blocked, the link opens a tab instead.
        let onclick = move |event: MouseEvent| {
            if open(&url) {
                event.prevent_default();
            }
        };
        let title = "Open the speaker notes in a separate window (N)";
        html! { <a class="to-notes" {href} target="terrarium-notes" {onclick} {title}>{ "Notes" }</a> }
    }
}

/// Opens the notes window, and returns whether that worked.
pub(super) fn open(url: &str) -> bool {
    window()
        .open_with_url_and_target_and_features(url, "terrarium-notes", NOTES_WINDOW_FEATURES)
        .ok()
        .flatten()
        .is_some()
}
