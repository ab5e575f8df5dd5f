//! The `BroadcastChannel` between a presentation and its speaker notes. It connects two windows of one browser, without
//! a server.

use crate::browser::local_storage;
use gloo::events::EventListener;
use serde::{Deserialize, Serialize};
use terrarium_model::lesson::Slide;
use terrarium_model::link::{decode, encode};
use terrarium_model::presentation::Cues;
use wasm_bindgen::JsCast;
use web_sys::{BroadcastChannel, MessageEvent};

/// A message on the channel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum NotesMessage {
    /// The notes have opened and want to know what's being presented.
    Open,
    /// The notes have closed.
    Closed,
    /// What's being presented, and the wall-clock time at which the presentation started.
    Shown(PresentedContent, f64, ItemNotes),
    /// The presentation has ended.
    Over,
    /// A clicker key was pressed in the notes window.
    Pressed(String),
}

/// What the class's plan says about the item on screen.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ItemNotes {
    /// The teacher's own notes.
    pub(crate) text: String,
    pub(crate) minutes: Option<u32>,
    pub(crate) skips_challenge: bool,
}

/// What's being presented.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum PresentedContent {
    Lesson {
        id: String,
        seed: u64,
        slide: Slide,
        /// The option that's marked for a show of hands.
        called: Option<usize>,
    },
    /// A sandbox session.
    Caption(Cues),
}

/// One end of the channel.
pub(crate) struct NotesChannel {
    channel: BroadcastChannel,
    _listener: EventListener,
}

impl NotesChannel {
    /// Opens the channel. Returns `None` if the browser doesn't support it.
    pub(crate) fn open(on_message: impl Fn(NotesMessage) + 'static) -> Option<Self> {
        let channel = BroadcastChannel::new(&local_storage::scoped_key("terrarium-notes")).ok()?;
        let handle_event = move |event: &web_sys::Event| {
            let data = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
            // Ignore messages that don't decode, because the other window may be a different version.
            let message = data.and_then(|data| decode(&js_sys::Uint8Array::new(&data).to_vec()));
            if let Some(message) = message {
                on_message(message);
            }
        };
        Some(Self { _listener: EventListener::new(&channel, "message", handle_event), channel })
    }

    pub(crate) fn broadcast(&self, message: &NotesMessage) {
        // This fails only for a value that can't be cloned, or after the page has unloaded.
        let _ = self.channel.post_message(&js_sys::Uint8Array::from(encode(message).as_slice()));
    }
}
