//! The `postMessage` protocol between this page and a page that embeds it.
//!
//! Events must contain nothing private, and requests must not do anything that this page's own controls can't.
//! docs/teach/embedding.md lists the messages.

use super::{App, Msg};
use crate::session::Phase;
use gloo::events::EventListener;
use gloo::utils::{document, window};
use js_sys::{Object, Reflect};
use terrarium_course::lesson;
use terrarium_model::address::View;
use terrarium_model::lesson::{ResolvedLesson, Step, letter};
use terrarium_model::scenarios::Scenario;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{HtmlElement, MessageEvent, Window};
use yew::Context;

/// The name and version on messages in both directions. Later versions add messages.
const NAME: &str = "kafka-terrarium";

const VERSION: u32 = 1;

/// The minimum height at which a lesson's stage is readable, in pixels.
const LOWEST: f64 = 480.0;

/// A request from the embedding page.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum EmbedRequest {
    Lesson(String),
    Scenario(&'static Scenario),
    /// Play (`true`) or pause.
    Play(bool),
    /// Start (`true`) or exit presenter mode.
    Present(bool),
}

/// The state that was last reported to the embedding page.
#[derive(Clone, Debug, Default, PartialEq)]
struct ReportedState {
    /// The open lesson, or `Some(None)` for the sandbox. `None` until either is ready.
    ready: Option<Option<String>>,
    step: Option<Step>,
    /// The predicted option, and whether it was correct.
    bet: Option<(usize, bool)>,
    solved: bool,
    height: Option<u32>,
}

/// The connection to the embedding page.
pub(crate) struct EmbeddingPage {
    frame: Window,
    known: ReportedState,
    _requests: EventListener,
}

impl EmbeddingPage {
    /// Connects to the embedding page. Returns `None` unless this page is in a frame and in embed mode.
    pub(crate) fn new(app: &Context<App>, embedded: bool) -> Option<Self> {
        let frame = window().parent().ok().flatten().filter(|frame| embedded && *frame != window())?;
        let (link, parent) = (app.link().clone(), JsValue::from(frame.clone()));
        let _requests = EventListener::new(&window(), "message", move |event| {
            let event = event.dyn_ref::<MessageEvent>().filter(|event| get(event, "source") == parent);
            if let Some(action) = event.and_then(|event| action(&event.data())) {
                link.send_message(Msg::Asked(action));
            }
        });
        Some(Self { frame, known: ReportedState::default(), _requests })
    }

    /// Reports what has changed since the last call. `measures` is set if the page is measuring its layout anyway.
    pub(crate) fn tell(&mut self, app: &App, measures: bool) {
        if app.session.phase() != Phase::Open {
            return;
        }
        let lesson = app.session.lesson();
        let id = lesson.as_ref().map(|lesson| lesson.id.clone());
        let before = std::mem::take(&mut self.known);
        let is_new = before.ready.as_ref() != Some(&id);
        let height = match &lesson {
            // During playback only the stage changes, so the height stays the same.
            Some(_) if is_new || !app.session.playing() || before.step != Some(app.learner.step) => height_of_lesson(),
            None if measures => height_of_stage(),
            _ => before.height,
        };
        self.known = ReportedState {
            step: lesson.as_ref().map(|_| app.learner.step),
            bet: app.learner.decided.filter(|_| lesson.is_some()),
            solved: lesson.is_some() && app.learner.solved,
            height,
            ready: Some(id),
        };
        self.tell_since(if is_new { ReportedState::default() } else { before }, lesson.as_deref());
    }

    fn tell_since(&self, before: ReportedState, lesson: Option<&ResolvedLesson>) {
        let now = &self.known;
        if before.ready.is_none() {
            self.say("ready", lesson, &[]);
        }
        if let Some(step) = now.step.filter(|_| now.step != before.step) {
            self.say("step", lesson, &[("step", step.word().into())]);
        }
        if let Some((answer, held)) = now.bet.filter(|_| now.bet != before.bet) {
            self.say("bet", lesson, &[("answer", letter(answer).to_string().into()), ("held", held.into())]);
        }
        if now.solved && !before.solved {
            self.say("solved", lesson, &[]);
        }
        if let Some(height) = now.height.filter(|_| now.height != before.height) {
            self.say("height", lesson, &[("height", height.into())]);
        }
    }

    fn say(&self, event: &str, lesson: Option<&ResolvedLesson>, more: &[(&str, JsValue)]) {
        let message = Object::new();
        let first = [("name", NAME.into()), ("version", VERSION.into()), ("event", event.into())];
        let lesson = lesson.map(|lesson| ("lesson", lesson.id.as_str().into()));
        for (name, value) in first.iter().chain(&lesson).chain(more) {
            // This fails only for frozen objects, and this one isn't.
            let _ = Reflect::set(&message, &(*name).into(), value);
        }
        // Events aren't private, so any origin may receive them.
        let _ = self.frame.post_message(&message, "*");
    }
}

fn get(of: &JsValue, name: &str) -> JsValue {
    Reflect::get(of, &name.into()).unwrap_or_default()
}

/// Parses a request. Returns `None` if the message isn't a valid one.
fn action(message: &JsValue) -> Option<EmbedRequest> {
    let text = |name| message.is_object().then(|| get(message, name).as_string()).flatten();
    if text("name")? != NAME {
        return None;
    }
    let is_off = get(message, "on") == JsValue::FALSE;
    Some(match text("do")?.as_str() {
        "open" => match text("lesson") {
            Some(id) => EmbedRequest::Lesson(lesson(&id)?.id.clone()),
            None => EmbedRequest::Scenario(Scenario::named(&text("scenario")?)?),
        },
        "play" => EmbedRequest::Play(true),
        "pause" => EmbedRequest::Play(false),
        "present" => EmbedRequest::Present(!is_off),
        _ => return None,
    })
}

impl App {
    /// Handles a request from the embedding page.
    pub(crate) fn grant(&mut self, ctx: &Context<Self>, action: EmbedRequest) {
        match action {
            EmbedRequest::Lesson(id) => ctx.link().send_message(Msg::Go(View::Lesson(id))),
            EmbedRequest::Scenario(scenario) => {
                ctx.link().send_message_batch(vec![Msg::Go(View::Sandbox), Msg::Begin(scenario)]);
            }
            EmbedRequest::Play(on) => self.session.play(on),
            EmbedRequest::Present(on) => self.address.present = on,
        }
    }
}

fn find(selector: &str) -> Option<HtmlElement> {
    document().query_selector(selector).ok().flatten()?.dyn_into().ok()
}

/// Returns the height that the stage and its controls need to fit without scrolling.
fn height_of_stage() -> Option<u32> {
    let (above, below) = (find(".upper")?.offset_height(), find(".bottom")?.offset_height());
    let hidden = find(".scroll").map_or(0, |scroll| scroll.scroll_height() - scroll.client_height());
    u32::try_from(above + below + hidden).ok().map(|height| height.max(LOWEST as u32))
}

/// Returns the height that a lesson needs to show its text without scrolling.
fn height_of_lesson() -> Option<u32> {
    let (all, body) = (find(".lesson")?, find(".lesson-body")?);
    // The stage fills whatever height it gets.
    if body.offset_height() == 0 {
        return u32::try_from(all.offset_height()).ok().map(|height| height.max(STAGE_ALONE));
    }
    let (top, last) = (body.get_bounding_client_rect().top(), body.last_element_child()?.get_bounding_client_rect());
    let text = last.bottom() - top + f64::from(body.scroll_top()) + PADDING;
    let height = f64::from(all.offset_height() - body.offset_height()) + text;
    Some(height.max(LOWEST).ceil() as u32)
}

/// A lesson's minimum height while it shows the stage instead of the text.
const STAGE_ALONE: u32 = 620;

/// The padding below a lesson's text.
const PADDING: f64 = 16.0;
