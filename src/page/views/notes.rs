//! Speaker notes: a second window for the presenter's laptop, without a stage.
//!
//! If a presentation is open in the same browser, the notes follow and control it. Otherwise, the presenter advances
//! them manually.

pub(crate) mod lesson;

use crate::base::SimTime;
use crate::browser::icons::icon;
use crate::browser::url;
use crate::session::actions::PlaybackAction;
use crate::session::{Phase, Session, SessionOptions};
use crate::store::own;
use crate::store::preferences::{Preference, Preferences};
use crate::widgets::presentation::channel::{ItemNotes, NotesChannel, NotesMessage, PresentedContent};
use crate::widgets::stage::caption::sentence;
use crate::widgets::stage::speech::Speech;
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
const ANSWER_MS: u32 = 1_500;

/// The keys that are forwarded to the presentation: a clicker's keys, and the numbers that mark an answer.
const KEYS: [&str; 13] =
    [" ", "q", "PageDown", "PageUp", "ArrowRight", "ArrowLeft", "Home", "b", ".", "1", "2", "3", "4"];

pub(crate) enum Msg {
    /// Something on screen has changed.
    Changed,
    /// A message from a presentation.
    Heard(NotesMessage),
    /// A clicker key, or the equivalent button.
    Press(String),
    /// No presentation responded to this key.
    Alone(String),
    /// Restart the timer.
    Restart,
    /// Toggle the theme.
    Theme,
}

/// The speaker notes window.
pub(crate) struct Notes {
    view: View,
    /// Runs the lesson to get its result, or holds the session from a link.
    session: Rc<Session>,
    slide: Slide,
    called: Option<usize>,
    cues: Option<Cues>,
    item: ItemNotes,
    speech: Speech,
    /// Whether the notes are following an open presentation.
    follows: bool,
    /// When the timer started, and the start time that the presentation last reported.
    since: (f64, f64),
    preferences: Preferences,
    line: Option<NotesChannel>,
    answer: Option<Timeout>,
    _clock: Interval,
    _listeners: [EventListener; 2],
}

impl Component for Notes {
    type Message = Msg;
    type Properties = ();

    fn create(ctx: &Context<Self>) -> Self {
        let mut route = Route::parse(&window().location().search().unwrap_or_default());
        if let Err(message) = own::follow_link(&mut route) {
            gloo::dialogs::alert(&message);
        }
        let link = ctx.link().clone();
        let line = NotesChannel::open(move |said| link.send_message(Msg::Heard(said)));
        let refresh = ctx.link().clone();
        let step = Step::ALL.iter().find(|(step, _)| Some(step.word()) == route.step.as_deref());
        let now = Date::now();
        let mut notes = Self {
            view: View::Sandbox,
            session: Session::for_lessons(),
            slide: Slide { step: step.map_or(Step::SetUp, |(step, _)| *step), reasons: 0 },
            called: None,
            cues: None,
            item: ItemNotes::default(),
            speech: Speech::default(),
            follows: false,
            since: (now, now),
            preferences: Preferences::new(),
            line,
            answer: None,
            _clock: Interval::new(1_000, move || refresh.send_message(Msg::Changed)),
            _listeners: [pressed(ctx), left()],
        };
        notes.listen(ctx);
        match (route.view, url::link()) {
            (View::Lesson(id), _) if terrarium_course::incident_id(&id).is_some() => notes.view = View::Sandbox,
            (View::Lesson(id), _) => notes.learn(ctx, &id, route.seed.unwrap_or(1)),
            (_, Some(link)) => notes.recall(ctx, link),
            _ => {}
        }
        notes.say(&NotesMessage::Open);
        notes
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Changed => self.look(ctx),
            Msg::Heard(said) => return self.hear(ctx, said),
            Msg::Press(key) if self.follows => {
                self.say(&NotesMessage::Pressed(key.clone()));
                let link = ctx.link().clone();
                self.answer = Some(Timeout::new(ANSWER_MS, move || link.send_message(Msg::Alone(key))));
                return false;
            }
            Msg::Press(key) => self.turn(&key),
            Msg::Alone(key) => {
                self.follows = false;
                self.turn(&key);
            }
            Msg::Restart => self.since.0 = Date::now(),
            Msg::Theme => self.preferences.update(Preference::Theme),
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let lesson =
            self.session.lesson().filter(|_| self.session.phase() == Phase::Open && self.view != View::Sandbox);
        html! {
            <div class="notes">
                { self.top(ctx) }
                <main>
                    { match (&self.view, &lesson, &self.cues) {
                        (View::Lesson(_), Some(lesson), _) => lesson::notes(self, ctx, lesson),
                        (View::Lesson(_), None, _) => html! { <p class="waits" role="status">{ self.news() }</p> },
                        (_, _, Some(cues)) => story(cues, self.own_notes()),
                        _ => nothing(),
                    } }
                </main>
                { self.foot(ctx, lesson.as_deref()) }
            </div>
        }
    }
}

impl Notes {
    fn say(&self, said: &NotesMessage) {
        self.line.iter().for_each(|line| line.say(said));
    }

    /// Prepares a lesson's notes by running it.
    fn learn(&mut self, ctx: &Context<Self>, id: &str, seed: u64) {
        if terrarium_course::lesson(id).is_none() && !own::reload_has(id) {
            return;
        }
        if !self.session.is_for_lessons() {
            self.session = Session::for_lessons();
            self.listen(ctx);
        }
        self.view = View::Lesson(id.to_owned());
        self.session.teach(id, seed, true);
        url::rename(&Route { seed: Some(seed), ..self.route() });
    }

    /// Opens the session in a link, so that the presenter can step through it manually.
    fn recall(&mut self, ctx: &Context<Self>, link: String) {
        self.session = Session::new(false, SessionOptions { alone: true, ..SessionOptions::default() });
        self.listen(ctx);
        self.session.start();
        self.session.follow(link);
    }

    fn listen(&self, ctx: &Context<Self>) {
        let link = ctx.link().clone();
        self.session.listen(move |_| link.send_message(Msg::Changed));
    }

    fn route(&self) -> Route {
        Route { view: self.view.clone(), notes: true, ..Route::default() }
    }

    /// Updates the cues from this window's own session.
    fn look(&mut self, ctx: &Context<Self>) {
        if !self.follows && !self.session.is_for_lessons() && self.session.phase() == Phase::Open {
            let link = ctx.link().clone();
            self.speech.hear(&self.session, move || link.send_message(Msg::Changed));
            self.cues = self.session.with(|player| Cues::new(&self.session.title(), self.speech.caption(), player));
        }
    }

    fn hear(&mut self, ctx: &Context<Self>, said: NotesMessage) -> bool {
        match said {
            NotesMessage::Shown(shown, since, item) => {
                self.item = item;
                self.answer = None;
                if !std::mem::replace(&mut self.follows, true) {
                    self.say(&NotesMessage::Open);
                }
                if self.since.1 != since {
                    self.since = (since, since);
                }
                match shown {
                    PresentedContent::Lesson { id, seed, slide, called } => {
                        let is_open =
                            self.session.lesson().is_some_and(|lesson| lesson.id == id && lesson.seed == seed);
                        if !is_open || self.view != View::Lesson(id.clone()) {
                            self.learn(ctx, &id, seed);
                        }
                        (self.slide, self.called) = (slide, called);
                    }
                    PresentedContent::Caption(cues) => (self.view, self.cues) = (View::Sandbox, Some(cues)),
                }
            }
            NotesMessage::Over => self.follows = false,
            // These come from another notes window.
            NotesMessage::Open | NotesMessage::Closed | NotesMessage::Pressed(_) => return false,
        }
        true
    }

    /// Advances the notes manually.
    fn turn(&mut self, key: &str) {
        let next = match key {
            " " | "PageDown" | "ArrowRight" => true,
            "PageUp" | "ArrowLeft" => false,
            _ => return,
        };
        match self.session.lesson() {
            Some(lesson) => self.slide = self.slide.turn(next, lesson.reasons().count()),
            None if !self.session.is_for_lessons() => PlaybackAction::Slide(next).pass(&self.session, true),
            None => {}
        }
    }

    fn own_notes(&self) -> Html {
        html! { if !self.item.text.trim().is_empty() { <p class="own-notes"><b>{ "Your notes: " }</b>{ &self.item.text }</p> } }
    }

    fn news(&self) -> String {
        match self.session.phase() {
            Phase::Failed(message) => message,
            _ => "Running the lesson to get its result…".into(),
        }
    }

    fn top(&self, ctx: &Context<Self>) -> Html {
        let theme = ctx.link().callback(|_| Msg::Theme);
        let title = match (&self.view, &self.cues) {
            (View::Lesson(id), _) => own::heading(id).map(|(title, _)| title),
            (_, cues) => cues.as_ref().map(|cues| cues.title.clone()),
        };
        let state = match (self.follows, &self.view, &self.cues) {
            (true, ..) => "Following the presentation",
            (false, View::Sandbox, None) => "Waiting for a presentation",
            _ => "Manual mode",
        };
        html! {
            <header class="topbar">
                { icon("logo", 24) }
                <b class="title">{ title.unwrap_or_else(|| "Speaker notes".into()) }</b>
                <span class="grow"></span>
                <span class={classes!("state", self.follows.then_some("on"))} role="status">{ state }</span>
                <button class="btn" onclick={theme} aria-pressed={self.preferences.dark.to_string()} aria-label="Dark theme">{ icon("theme", 18) }</button>
            </header>
        }
    }

    fn foot(&self, ctx: &Context<Self>, lesson: Option<&ResolvedLesson>) -> Html {
        let press = |key: &'static str| ctx.link().callback(move |_| Msg::Press(key.to_owned()));
        let restart = ctx.link().callback(|_| Msg::Restart);
        let minutes =
            lesson.and_then(|lesson| own::heading(&lesson.id)).map(|(_, minutes)| minutes).or(self.item.minutes);
        let seconds = ((Date::now() - self.since.0) / 1e3).max(0.0) as u32;
        let is_late = minutes.is_some_and(|minutes| seconds > minutes * 60);
        html! {
            <footer>
                <button class="btn big line" onclick={press("PageUp")}>{ icon("left", 18) }{ "Back" }</button>
                <button class={classes!("clock", is_late.then_some("late"))} onclick={restart} title="Restart the timer">
                    <b role="timer" aria-live="off">{ format!("{}:{:02}", seconds / 60, seconds % 60) }</b>
                    if let Some(minutes) = minutes { <small>{ format!("of {minutes} minutes") }</small> }
                </button>
                <button class="btn big primary" onclick={press("PageDown")}>{ "Next" }{ icon("right", 18) }</button>
            </footer>
        }
    }
}

/// Renders a scenario's notes: the current caption, and what comes next.
fn story(cues: &Cues, own_notes: Html) -> Html {
    let about = Scenario::titled(&cues.title).map(Scenario::text);
    let seconds = |at: SimTime| at.0 as f64 / 1e6;
    let next = |(at, text): &(SimTime, String)| {
        let wait = seconds(*at) - seconds(cues.now);
        html! { <li><span class="mono">{ format!("{:.1} s", seconds(*at)) }<small>{ format!("in {wait:.1} s") }</small></span><p>{ sentence(text) }</p></li> }
    };
    html! {
        <>
            <section class="now">
                <h2>{ "On screen" }if cues.now > SimTime::ZERO { <span class="mono">{ format!("{:.1} s", seconds(cues.now)) }</span> }</h2>
                <h1>{ sentence(&cues.said.0) }</h1>
                <p>{ sentence(&cues.said.1) }</p>
                { own_notes }
                if let Some(about) = about.filter(|about| *about != cues.said.1) { <h2>{ "This scenario" }</h2><p>{ about }</p> }
            </section>
            <section class="next">
                <h2>{ "Up next" }</h2>
                if cues.next.is_empty() { <p>{ if cues.now == SimTime::ZERO { "Click Next to continue." } else { "Nothing yet. Let it run, or break something." } }</p> }
                <ol class="times">{ for cues.next.iter().map(next) }</ol>
            </section>
        </>
    }
}

fn nothing() -> Html {
    html! {
        <section class="now">
            <h1>{ "No presentation is open" }</h1>
            <p>{ "Open a lesson or the sandbox in this browser and press " }<kbd translate="no">{ "F" }</kbd>{ ". The notes will appear here." }</p>
        </section>
    }
}

/// Listens for a clicker's keys, wherever the focus is.
fn pressed(ctx: &Context<Notes>) -> EventListener {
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
fn left() -> EventListener {
    EventListener::new(&window(), "pagehide", |_| {
        if let Some(line) = NotesChannel::open(|_| {}) {
            line.say(&NotesMessage::Closed);
        }
    })
}
