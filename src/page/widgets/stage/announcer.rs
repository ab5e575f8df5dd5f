//! Keeps the live caption up to date, and announces captions to screen readers.

use super::caption::Narration;
use crate::session::Session;
use gloo::timers::callback::Timeout;
use terrarium_model::caption::{Caption, CaptionWeight, Captioner, WhyTarget};
use terrarium_model::stage::Selection;
use yew::prelude::*;

/// The minimum time between caption updates during playback, in milliseconds.
const MIN_UPDATE_INTERVAL_MS: f64 = 90.0;

/// While paused, how long to wait before checking again for a pending caption. Nothing else triggers a refresh then.
const RECHECK_DELAY_MS: u32 = 250;

#[derive(Default)]
pub(crate) struct Announcer {
    captioner: Captioner,
    /// The caption that was announced last.
    announced: Narration,
    updated_at_ms: f64,
    polite_text: String,
    assertive_text: String,
    recheck_timer: Option<Timeout>,
}

impl Announcer {
    /// Updates the caption from the player. If another caption is pending, `on_recheck` is called a little later.
    pub(crate) fn update(&mut self, session: &Session, on_recheck: impl FnOnce() + 'static) {
        let now = gloo::utils::window().performance().map_or(0.0, |p| p.now());
        let elapsed_ms = now - self.updated_at_ms;
        if session.is_playing() && elapsed_ms < MIN_UPDATE_INTERVAL_MS {
            return;
        }
        self.updated_at_ms = now;
        session.with_player(|player| self.captioner.turn(elapsed_ms, player));
        let is_due = !session.is_playing() && !self.captioner.is_settled();
        self.recheck_timer = is_due.then(|| Timeout::new(RECHECK_DELAY_MS, on_recheck));
    }

    /// The live caption.
    pub(crate) fn caption(&self) -> &Caption {
        self.captioner.caption()
    }

    /// What the live caption reports, if that has an explanation.
    pub(crate) fn why_target(&self, session: &Session) -> Option<(Selection, WhyTarget)> {
        session.with_player(|player| WhyTarget::of(&self.captioner, player))?
    }

    /// Announces the caption above the stage, if it has changed. A loss interrupts the screen reader.
    pub(crate) fn announce(&mut self, caption: Narration, is_muted: bool) {
        if is_muted {
            self.polite_text.clear();
            self.assertive_text.clear();
        } else if caption != self.announced {
            let region = if caption.is_live && self.caption().weight == CaptionWeight::Loss {
                &mut self.assertive_text
            } else {
                &mut self.polite_text
            };
            *region = format!("{} {}", caption.headline, caption.detail).replace(['`', '*'], "").trim_end().to_owned();
        }
        self.announced = caption;
    }

    /// Renders the two ARIA live regions: one polite and one assertive.
    pub(crate) fn live_regions(&self) -> Html {
        html! {
            <>
                <p class="vh" aria-live="polite" id="narrative">{ &self.polite_text }</p>
                <p class="vh" aria-live="assertive" id="alarm">{ &self.assertive_text }</p>
            </>
        }
    }
}
