//! The caption as it is told: what stands above the stage, in large letters in a presentation, and is said to people who do not
//! see it.

use crate::browser::keep;
use crate::desk::Desk;
use gloo::timers::callback::Timeout;
use terrarium_model::caption::{Caption, CaptionWeight, Captioner};
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;
use yew::prelude::*;

/// The caption is looked at this often while the picture runs, in milliseconds.
const OFTEN_MS: f64 = 90.0;

/// How long to wait for what could not be told yet, while nothing else asks for a refresh.
const LATER_MS: u32 = 250;

const MUTED: &str = "terrarium-muted";

/// See the module.
pub(crate) struct Speech {
    teller: Captioner,
    /// What a presentation shows.
    subject: Option<Subject>,
    /// Whether nothing is said.
    muted: bool,
    turned_at: f64,
    polite: String,
    alarm: String,
    later: Option<Timeout>,
}

impl Speech {
    /// As the person left it.
    pub(crate) fn new() -> Self {
        Self {
            teller: Captioner::default(),
            subject: None,
            muted: keep::get(MUTED).unwrap_or(false),
            turned_at: 0.0,
            polite: String::new(),
            alarm: String::new(),
            later: None,
        }
    }

    /// Takes in what the picture shows now. `again` asks for the same a little later.
    pub(crate) fn hear(&mut self, desk: &Desk, again: impl FnOnce() + 'static) {
        let now = gloo::utils::window().performance().map_or(0.0, |p| p.now());
        let ms = now - self.turned_at;
        if desk.playing() && ms < OFTEN_MS {
            return;
        }
        self.turned_at = now;
        let look = |player: &Player| {
            let is_new = self.teller.turn(ms, player);
            if is_new {
                self.subject = Subject::next(self.subject.take(), self.teller.caption(), player.scene());
            }
            is_new
        };
        if desk.with(look).unwrap_or(false) && !self.muted {
            let caption = self.teller.caption();
            let region = if caption.weight == CaptionWeight::Loss { &mut self.alarm } else { &mut self.polite };
            *region = caption.plain();
        }
        let is_due = !desk.playing() && !self.teller.is_settled();
        self.later = is_due.then(|| Timeout::new(LATER_MS, again));
    }

    /// What is told now.
    pub(crate) fn caption(&self) -> &Caption {
        self.teller.caption()
    }

    /// What a presentation shows, once the caption was about something.
    pub(crate) fn subject(&self) -> Option<&Subject> {
        self.subject.as_ref()
    }

    /// Whether nothing is said.
    pub(crate) fn muted(&self) -> bool {
        self.muted
    }

    /// Says nothing from now on, or speaks again.
    pub(crate) fn mute(&mut self) {
        self.muted = !self.muted;
        keep::set(MUTED, self.muted);
        (self.polite, self.alarm) = (String::new(), String::new());
    }

    /// The two regions that screen readers read out: one when they are at leisure, one at once.
    pub(crate) fn regions(&self) -> Html {
        html! {
            <>
                <p class="vh" aria-live="polite" id="narrative">{ &self.polite }</p>
                <p class="vh" aria-live="assertive" id="alarm">{ &self.alarm }</p>
            </>
        }
    }
}
