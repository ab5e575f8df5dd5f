//! Keeps the live caption up to date, and announces captions to screen readers.

use super::caption::Narration;
use crate::session::Session;
use gloo::timers::callback::Timeout;
use terrarium_model::caption::{Caption, Captioner};
use yew::prelude::*;

/// The minimum time between caption updates during playback, in milliseconds.
const OFTEN_MS: f64 = 90.0;

/// While paused, how long to wait before checking again for a pending caption. Nothing else triggers a refresh then.
const LATER_MS: u32 = 250;

#[derive(Default)]
pub(crate) struct Speech {
    teller: Captioner,
    /// The caption that was announced last.
    announced: Narration,
    turned_at: f64,
    polite: String,
    alarm: String,
    later: Option<Timeout>,
}

impl Speech {
    /// Updates the caption from the player. If another caption is pending, `again` is called a little later.
    pub(crate) fn hear(&mut self, session: &Session, again: impl FnOnce() + 'static) {
        let now = gloo::utils::window().performance().map_or(0.0, |p| p.now());
        let ms = now - self.turned_at;
        if session.playing() && ms < OFTEN_MS {
            return;
        }
        self.turned_at = now;
        session.with(|player| self.teller.turn(ms, player));
        let is_due = !session.playing() && !self.teller.is_settled();
        self.later = is_due.then(|| Timeout::new(LATER_MS, again));
    }

    /// The live caption.
    pub(crate) fn caption(&self) -> &Caption {
        self.teller.caption()
    }

    /// Announces the caption above the stage, if it has changed. A loss interrupts the screen reader.
    pub(crate) fn announce(&mut self, caption: Narration, muted: bool) {
        if muted {
            self.polite.clear();
            self.alarm.clear();
        } else if caption != self.announced {
            let region =
                if caption.is_live && caption.class == "tone-bad" { &mut self.alarm } else { &mut self.polite };
            *region = format!("{} {}", caption.headline, caption.detail).replace(['`', '*'], "").trim_end().to_owned();
        }
        self.announced = caption;
    }

    /// Renders the two ARIA live regions: one polite and one assertive.
    pub(crate) fn regions(&self) -> Html {
        html! {
            <>
                <p class="vh" aria-live="polite" id="narrative">{ &self.polite }</p>
                <p class="vh" aria-live="assertive" id="alarm">{ &self.alarm }</p>
            </>
        }
    }
}
