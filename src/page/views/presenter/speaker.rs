//! The presentation's side of the speaker notes. It sends what's on screen to the notes window, and handles the keys
//! pressed there.

use super::notes::line::{NotesChannel, NotesMessage, PresentedContent};
use crate::app::{App, Msg, navigation};
use crate::session::Phase;
use crate::widgets::stage::caption::{self, Narration};
use gloo::utils::window;
use js_sys::Date;
use terrarium_model::address::View;
use terrarium_model::caption::Caption;
use terrarium_model::playback::Player;
use terrarium_model::presentation::Cues;
use yew::prelude::*;

/// The minimum time between updates to the notes during playback, in milliseconds.
const OFTEN_MS: f64 = 200.0;

/// Opens the notes as a separate window, because a tab would cover the presentation.
const BESIDE: &str = "popup,width=1180,height=760";

pub(crate) struct Speaker {
    line: Option<NotesChannel>,
    /// The last update sent to the notes, and when it was sent.
    sent: Option<(PresentedContent, f64)>,
    /// The view being presented, and when the presentation started.
    since: Option<(View, f64)>,
    /// Whether a notes window is open.
    has_notes: bool,
}

impl Speaker {
    /// Starts listening for a notes window.
    pub(crate) fn new(ctx: &Context<App>) -> Self {
        let link = ctx.link().clone();
        let line = NotesChannel::open(move |said| link.send_message(Msg::Noted(said)));
        Self { line, sent: None, since: None, has_notes: false }
    }

    /// Handles a message from the notes. Returns the key that was pressed there, if any.
    pub(crate) fn hear(&mut self, said: NotesMessage) -> Option<String> {
        match said {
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
    pub(crate) fn tell(&mut self, view: &View, shown: Option<PresentedContent>) {
        let (Some(line), now) = (&self.line, Date::now()) else { return };
        let Some(shown) = shown else {
            if self.sent.take().is_some() {
                line.say(&NotesMessage::Over);
            }
            return;
        };
        let since = match &self.since {
            Some((of, since)) if of == view => *since,
            _ => now,
        };
        self.since = Some((view.clone(), since));
        if self.sent.as_ref().is_none_or(|(before, _)| *before != shown) {
            line.say(&NotesMessage::Shown(shown.clone(), since));
            self.sent = Some((shown, now));
        }
    }

    /// Returns whether it's too soon for another update during playback.
    fn waits(&self) -> bool {
        self.sent.as_ref().is_some_and(|(_, at)| Date::now() < at + OFTEN_MS)
    }
}

impl App {
    /// Updates the notes with what's on screen.
    pub(crate) fn tell_notes(&mut self) {
        let is_open = self.session.phase() == Phase::Open;
        if self.address.present && (!is_open || self.session.playing() && self.speaker.waits()) {
            return;
        }
        let shown = if self.address.present { self.presented() } else { None };
        self.speaker.tell(&self.address.view, shown);
    }

    fn presented(&self) -> Option<PresentedContent> {
        if super::class::is_on_cover(&self.address) {
            let (title, instruction) = super::class::cover_text(&self.address);
            let said = (title.clone(), instruction.into());
            return Some(PresentedContent::Caption(Cues { title, said, ..Cues::default() }));
        }
        if !self.session.is_for_lessons() {
            let Narration { headline, detail, .. } = caption::current(self);
            let said = Caption { headline, detail, ..Caption::default() };
            let cues = |player: &Player| {
                let mut cues = Cues::new(&self.session.title(), &said, player);
                let steps = player.tour().into_iter().flat_map(|tour| &tour.steps);
                let ahead = steps
                    .filter(|step| step.key.0 as f64 > player.now())
                    .map(|step| (step.key, step.caption.replace('*', "")));
                cues.next.splice(0..0, ahead);
                cues
            };
            return self.session.with(cues).map(PresentedContent::Caption);
        }
        let lesson = self.session.lesson()?;
        let (slide, called) = self.learner.slide();
        Some(PresentedContent::Lesson { id: lesson.id.clone(), seed: lesson.seed, slide, called })
    }

    /// Returns the URL of this presentation's notes.
    fn notes(&self) -> String {
        let seed = self.session.lesson().map(|lesson| lesson.seed);
        navigation::address_of_notes(&self.address.view, seed)
    }

    /// Opens the notes in a separate window. If the browser blocks that, the Notes link still works.
    pub(crate) fn open_notes(&self) {
        open(&self.notes());
    }
}

/// Opens the notes window, and returns whether that worked.
fn open(address: &str) -> bool {
    let opened = window().open_with_url_and_target_and_features(address, "terrarium-notes", BESIDE);
    opened.ok().flatten().is_some()
}

/// Renders the link to the notes. It's hidden while they're open, because the audience doesn't need to see it.
pub(crate) fn button(app: &App) -> Html {
    if app.speaker.has_notes || app.speaker.line.is_none() {
        return Html::default();
    }
    let address = app.notes();
    let press = {
        let address = address.clone();
        // If pop-ups are blocked, the link opens a tab instead.
        Callback::from(move |event: MouseEvent| {
            if open(&address) {
                event.prevent_default();
            }
        })
    };
    html! { <a class="to-notes" href={address} target="terrarium-notes" onclick={press} title="Open the speaker notes in a separate window (N)">{ "Notes" }</a> }
}
