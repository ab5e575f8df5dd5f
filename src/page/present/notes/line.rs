//! The line between a presentation and its notes: two windows of one browser, without a server between them.

use crate::browser::keep;
use gloo::events::EventListener;
use serde::{Deserialize, Serialize};
use terrarium_model::lesson::Slide;
use terrarium_model::link::{decode, encode};
use terrarium_model::presentation::Cues;
use wasm_bindgen::JsCast;
use web_sys::{BroadcastChannel, MessageEvent};

/// What is said on it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Said {
    /// Notes are open: what is presented?
    Open,
    /// Notes are closed.
    Closed,
    /// This is presented, since this moment of the clock on the wall.
    Shown(Shown, f64),
    /// Nothing is presented any more.
    Over,
    /// Somebody has pressed this key of a clicker at the notes.
    Pressed(String),
}

/// What is presented.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Shown {
    /// A lesson.
    Lesson {
        /// Its number.
        id: String,
        /// The seed of its run.
        seed: u64,
        /// What the hall reads.
        slide: Slide,
        /// The option that is called.
        called: Option<usize>,
    },
    /// A session.
    Caption(Cues),
}

/// See the module.
pub(crate) struct Line {
    channel: BroadcastChannel,
    _heard: EventListener,
}

impl Line {
    /// Opens it; none in a browser that has no such thing.
    pub(crate) fn open(heard: impl Fn(Said) + 'static) -> Option<Self> {
        let channel = BroadcastChannel::new(&keep::own("terrarium-notes")).ok()?;
        let hear = move |event: &web_sys::Event| {
            let data = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
            // A page of another version may say what this one does not know.
            let said = data.and_then(|data| decode(&js_sys::Uint8Array::new(&data).to_vec()));
            said.into_iter().for_each(&heard);
        };
        Some(Self { _heard: EventListener::new(&channel, "message", hear), channel })
    }

    /// Says something to all who listen.
    pub(crate) fn say(&self, said: &Said) {
        // Refused only for what cannot be copied, and once the page is left.
        let _ = self.channel.post_message(&js_sys::Uint8Array::from(encode(said).as_slice()));
    }
}
