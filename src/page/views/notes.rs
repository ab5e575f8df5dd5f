//! Speaker notes: a second window for the presenter's laptop, without a stage.
//!
//! If a presentation is open in the same browser, the notes follow and control it. Otherwise, the presenter advances
//! them manually.

pub(crate) mod lesson;

use crate::base::SimTime;
use crate::base::format::{count, format_seconds, format_stopwatch};
use crate::browser::icons::icon;
use crate::browser::url;
use crate::session::actions::PlaybackAction;
use crate::session::{Phase, Session, SessionOptions};
use crate::store::custom_lessons;
use crate::store::preferences::{Preference, Preferences};
use crate::widgets::presentation::channel::{ItemNotes, NotesChannel, NotesMessage, PresentedContent};
use crate::widgets::stage::announcer::Announcer;
use crate::widgets::stage::caption::render_caption;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::timers::callback::{Interval, Timeout};
use gloo::utils::{document, window};
use js_sys::Date;
use std::rc::Rc;
use terrarium_model::lesson::{ResolvedLesson, Slide, Step};
use terrarium_model::presentation::Cues;
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};
use yew::prelude::*;

/// A presentation that doesn't respond within this many milliseconds is considered closed.
const RESPONSE_TIMEOUT_MS: u32 = 1_500;

/// The keys that are forwarded to the presentation: a clicker's keys, and the numbers that mark an answer.
const KEYS: [&str; 13] =
    [" ", "q", "PageDown", "PageUp", "ArrowRight", "ArrowLeft", "Home", "b", ".", "1", "2", "3", "4"];

pub(crate) enum Msg {
    /// Something on screen has changed.
    Changed,
    /// A message from a presentation.
    Received(NotesMessage),
    /// A clicker key, or the equivalent button.
    Press(String),
    /// No presentation responded to this key.
    NoResponse(String),
    RestartTimer,
    ToggleTheme,
}

/// The speaker notes window.
pub(crate) struct Notes {
    view: View,
    /// Why the lesson in the URL couldn't be opened.
    link_error: Option<String>,
    /// Runs the lesson to get its result, or holds the session from a link.
    session: Rc<Session>,
    slide: Slide,
    marked: Option<usize>,
    cues: Option<Cues>,
    item: ItemNotes,
    speech: Announcer,
    /// Whether the notes are following an open presentation.
    is_following: bool,
    /// When the timer started, and the start time that the presentation last reported.
    since: (f64, f64),
    preferences: Preferences,
    channel: Option<NotesChannel>,
    response_timeout: Option<Timeout>,
    _clock: Interval,
    _listeners: [EventListener; 2],
}

impl Component for Notes {
    type Message = Msg;
    type Properties = ();

    fn create(ctx: &Context<Self>) -> Self {
        let mut route = Route::parse(&window().location().search().unwrap_or_default());
        let link_error = custom_lessons::import_from_url(&mut route).err();
        let link = ctx.link().clone();
        let channel = NotesChannel::open(move |message| link.send_message(Msg::Received(message)));
        let refresh = ctx.link().clone();
        let step = Step::ALL.iter().find(|(step, _)| Some(step.css_class()) == route.step.as_deref());
        let now = Date::now();
        let mut notes = Self {
            view: View::Sandbox,
            link_error,
            session: Session::for_lessons(),
            slide: Slide { step: step.map_or(Step::SetUp, |(step, _)| *step), reasons: 0 },
            marked: None,
            cues: None,
            item: ItemNotes::default(),
            speech: Announcer::default(),
            is_following: false,
            since: (now, now),
            preferences: Preferences::new(),
            channel,
            response_timeout: None,
            _clock: Interval::new(1_000, move || refresh.send_message(Msg::Changed)),
            _listeners: [key_listener(ctx), close_listener()],
        };
        notes.listen(ctx);
        match (route.view, url::session_link()) {
            (View::Lesson(id), _) if terrarium_course::incident_id(&id).is_some() => notes.view = View::Sandbox,
            (View::Lesson(id), _) => notes.open_lesson(ctx, &id, route.seed.unwrap_or(1)),
            (_, Some(link)) => notes.open_link(ctx, link),
            _ => {}
        }
        notes.send(&NotesMessage::Open);
        notes
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Changed => self.update_cues(ctx),
            Msg::Received(message) => return self.on_message(ctx, message),
            Msg::Press(key) if self.is_following => {
                self.send(&NotesMessage::Pressed(key.clone()));
                let link = ctx.link().clone();
                self.response_timeout =
                    Some(Timeout::new(RESPONSE_TIMEOUT_MS, move || link.send_message(Msg::NoResponse(key))));
                return false;
            }
            Msg::Press(key) => self.turn_slide(&key),
            Msg::NoResponse(key) => {
                self.is_following = false;
                self.turn_slide(&key);
            }
            Msg::RestartTimer => self.since.0 = Date::now(),
            Msg::ToggleTheme => self.preferences.update(Preference::Theme),
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let lesson =
            self.session.lesson().filter(|_| self.session.phase() == Phase::Open && self.view != View::Sandbox);
        html! {
            <div class="notes">
                { self.header(ctx) }
                <main>
                    { match (&self.view, &lesson, &self.cues) {
                        (View::Lesson(_), Some(lesson), _) => lesson::notes(self, ctx, lesson),
                        (View::Lesson(_), None, _) => {
                            html! { <p class="waits" role="status">{ self.loading_status() }</p> }
                        }
                        (_, _, Some(cues)) => scenario_notes(cues, self.teacher_notes()),
                        _ => self.link_error.as_ref().map_or_else(
                            empty_state,
                            |error| html! { <p class="waits" role="alert">{ error }</p> },
                        ),
                    } }
                </main>
                { self.footer(ctx, lesson.as_deref()) }
            </div>
        }
    }
}

impl Notes {
    fn send(&self, message: &NotesMessage) {
        if let Some(channel) = &self.channel {
            channel.broadcast(message);
        }
    }

    /// Prepares a lesson's notes by running it.
    fn open_lesson(&mut self, ctx: &Context<Self>, id: &str, seed: u64) {
        if terrarium_course::lesson(id).is_none() && !custom_lessons::exists_after_reload(id) {
            return;
        }
        if !self.session.is_for_lessons() {
            self.session = Session::for_lessons();
            self.listen(ctx);
        }
        self.view = View::Lesson(id.to_owned());
        self.session.start_lesson(id, seed, true);
        url::replace_route(&Route { seed: Some(seed), ..self.route() });
    }

    /// Opens the session in a link, so that the presenter can step through it manually.
    fn open_link(&mut self, ctx: &Context<Self>, link: String) {
        self.session = Session::new(false, SessionOptions { is_ephemeral: true, ..SessionOptions::default() });
        self.listen(ctx);
        self.session.start();
        self.session.open_link(link);
    }

    fn listen(&self, ctx: &Context<Self>) {
        let link = ctx.link().clone();
        self.session.listen(move |_| link.send_message(Msg::Changed));
    }

    fn route(&self) -> Route {
        Route { view: self.view.clone(), notes: true, ..Route::default() }
    }

    /// Updates the cues from this window's own session.
    fn update_cues(&mut self, ctx: &Context<Self>) {
        if !self.is_following && !self.session.is_for_lessons() && self.session.phase() == Phase::Open {
            let link = ctx.link().clone();
            self.speech.update(&self.session, move || link.send_message(Msg::Changed));
            self.cues =
                self.session.with_player(|player| Cues::new(&self.session.title(), self.speech.caption(), player));
        }
    }

    fn on_message(&mut self, ctx: &Context<Self>, message: NotesMessage) -> bool {
        match message {
            NotesMessage::Shown(shown, since, item) => {
                self.item = item;
                self.response_timeout = None;
                if !std::mem::replace(&mut self.is_following, true) {
                    self.send(&NotesMessage::Open);
                }
                if self.since.1 != since {
                    self.since = (since, since);
                }
                match shown {
                    PresentedContent::Lesson { id, seed, slide, called: marked } => {
                        let is_open =
                            self.session.lesson().is_some_and(|lesson| lesson.id == id && lesson.seed == seed);
                        if !is_open || self.view != View::Lesson(id.clone()) {
                            self.open_lesson(ctx, &id, seed);
                        }
                        self.slide = slide;
                        self.marked = marked;
                    }
                    PresentedContent::Caption(cues) => (self.view, self.cues) = (View::Sandbox, Some(cues)),
                }
            }
            NotesMessage::Over => self.is_following = false,
            // These come from another notes window.
            NotesMessage::Open | NotesMessage::Closed | NotesMessage::Pressed(_) => return false,
        }
        true
    }

    /// Advances the notes manually.
    fn turn_slide(&mut self, key: &str) {
        let next = match key {
            " " | "PageDown" | "ArrowRight" => true,
            "PageUp" | "ArrowLeft" => false,
            _ => return,
        };
        match self.session.lesson() {
            Some(lesson) => self.slide = self.slide.turn(next, lesson.reasons().count()),
            None if !self.session.is_for_lessons() => PlaybackAction::Slide(next).perform(&self.session, true),
            None => {}
        }
    }

    fn teacher_notes(&self) -> Html {
        html! {
            if !self.item.text.trim().is_empty() {
                <p class="own-notes"><b>{ "Your notes: " }</b>{ &self.item.text }</p>
            }
        }
    }

    fn loading_status(&self) -> String {
        match self.session.phase() {
            Phase::Failed(message) => message,
            _ => "Running the lesson to get its result…".into(),
        }
    }

    fn header(&self, ctx: &Context<Self>) -> Html {
        let theme = ctx.link().callback(|_| Msg::ToggleTheme);
        let title = match (&self.view, &self.cues) {
            (View::Lesson(id), _) => custom_lessons::heading(id).map(|(title, _)| title),
            (_, cues) => cues.as_ref().map(|cues| cues.title.clone()),
        };
        let state = match (self.is_following, &self.view, &self.cues) {
            (true, ..) => "Following the presentation",
            (false, View::Sandbox, None) => "Waiting for a presentation",
            _ => "Manual mode",
        };
        html! {
            <header class="topbar">
                { icon("logo", 24) }
                <b class="title">{ title.unwrap_or_else(|| "Speaker notes".into()) }</b>
                <span class="grow"></span>
                <span class={classes!("state", self.is_following.then_some("on"))} role="status">{ state }</span>
                <button
                    class="btn"
                    onclick={theme}
                    aria-pressed={self.preferences.is_dark.to_string()}
                    aria-label="Dark theme"
                >
                    { icon("theme", 18) }
                </button>
            </header>
        }
    }

    fn footer(&self, ctx: &Context<Self>, lesson: Option<&ResolvedLesson>) -> Html {
        let press = |key: &'static str| ctx.link().callback(move |_| Msg::Press(key.to_owned()));
        let restart = ctx.link().callback(|_| Msg::RestartTimer);
        let minutes = lesson
            .and_then(|lesson| custom_lessons::heading(&lesson.id))
            .map(|(_, minutes)| minutes)
            .or(self.item.minutes);
        let seconds = ((Date::now() - self.since.0) / 1e3).max(0.0) as u32;
        let is_late = minutes.is_some_and(|minutes| seconds > minutes * 60);
        html! {
            <footer>
                <button class="btn big line" onclick={press("PageUp")}>{ icon("left", 18) }{ "Back" }</button>
                <button
                    class={classes!("clock", is_late.then_some("late"))}
                    onclick={restart}
                    title="Restart the timer"
                >
                    <b role="timer" aria-live="off">{ format_stopwatch(seconds) }</b>
                    if let Some(minutes) = minutes {
                        <small>{ format!("of {}", count(i64::from(minutes), "minute")) }</small>
                    }
                </button>
                <button class="btn big primary" onclick={press("PageDown")}>{ "Next" }{ icon("right", 18) }</button>
            </footer>
        }
    }
}

/// Renders a scenario's notes: the current caption, and what comes next.
fn scenario_notes(cues: &Cues, teacher_notes: Html) -> Html {
    let description = Scenario::titled(&cues.title).map(Scenario::text);
    let next = |(at, text): &(SimTime, String)| {
        let wait = format_seconds(at.since(cues.now).0, 1);
        html! {
            <li>
                <span class="mono">{ format_seconds(at.0, 1) }<small>{ format!("in {wait}") }</small></span>
                <p>{ render_caption(text) }</p>
            </li>
        }
    };
    html! {
        <>
            <section class="now">
                <h2>
                    { "On screen" }
                    if cues.now > SimTime::ZERO { <span class="mono">{ format_seconds(cues.now.0, 1) }</span> }
                </h2>
                <h1>{ render_caption(&cues.said.0) }</h1>
                <p>{ render_caption(&cues.said.1) }</p>
                { teacher_notes }
                if let Some(description) = description.filter(|description| *description != cues.said.1) {
                    <h2>{ "This scenario" }</h2>
                    <p>{ description }</p>
                }
            </section>
            <section class="next">
                <h2>{ "Up next" }</h2>
                if cues.next.is_empty() {
                    <p>
                        {
                            if cues.now == SimTime::ZERO {
                                "Click Next to continue."
                            } else {
                                "Nothing yet. Let it run, or break something."
                            }
                        }
                    </p>
                }
                <ol class="times">{ for cues.next.iter().map(next) }</ol>
            </section>
        </>
    }
}

fn empty_state() -> Html {
    html! {
        <section class="now">
            <h1>{ "No presentation is open" }</h1>
            <p>
                { "Open a lesson or the sandbox in this browser and press " }
                <kbd translate="no">{ "F" }</kbd>
                { ". The notes will appear here." }
            </p>
        </section>
    }
}

/// Listens for a clicker's keys, wherever the focus is.
fn key_listener(ctx: &Context<Notes>) -> EventListener {
    let link = ctx.link().clone();
    let options = EventListenerOptions::enable_prevent_default();
    EventListener::new_with_options(&document(), "keydown", options, move |event| {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else { return };
        let tag = event.target().and_then(|it| it.dyn_into::<Element>().ok()).map(|it| it.tag_name().to_lowercase());
        // A focused button or link handles the space bar itself.
        let is_taken = event.key() == " " && matches!(tag.as_deref(), Some("button" | "a" | "summary"));
        if !(is_taken || event.ctrl_key() || event.meta_key() || event.alt_key()) && KEYS.contains(&&*event.key()) {
            event.prevent_default();
            link.send_message(Msg::Press(event.key()));
        }
    })
}

/// Tells the presentation when this window closes, so that it shows its Notes link again.
fn close_listener() -> EventListener {
    EventListener::new(&window(), "pagehide", |_| {
        if let Some(channel) = NotesChannel::open(|_| {}) {
            channel.broadcast(&NotesMessage::Closed);
        }
    })
}
