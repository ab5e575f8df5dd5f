//! The events that a cluster sends to a page that embeds this one.
//!
//! They must contain nothing private. docs/teach/embedding.md lists them.

use super::LessonStatus;
use crate::browser::dom::find;
use crate::session::{Phase, Session};
use gloo::utils::window;
use js_sys::{Object, Reflect};
use terrarium_model::lesson::{ResolvedLesson, Step, letter};
use wasm_bindgen::JsValue;
use web_sys::Window;

/// The name and version on messages in both directions. Later versions add messages.
pub(crate) const NAME: &str = "kafka-terrarium";

const VERSION: u32 = 1;

/// The minimum height at which a lesson's stage is readable, in pixels.
const LOWEST: f64 = 480.0;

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
}

impl EmbeddingPage {
    /// Connects to the embedding page. Returns `None` unless this page is in a frame and in embed mode.
    pub(crate) fn new(embedded: bool) -> Option<Self> {
        Some(Self { frame: parent().filter(|_| embedded)?, known: ReportedState::default() })
    }

    /// Reports what has changed since the last call. `measures` is set if the page is measuring its layout anyway.
    pub(crate) fn report(&mut self, session: &Session, status: &LessonStatus, measures: bool) {
        if session.phase() != Phase::Open {
            return;
        }
        let lesson = session.lesson();
        let id = lesson.as_ref().map(|lesson| lesson.id.clone());
        let before = std::mem::take(&mut self.known);
        let is_new = before.ready.as_ref() != Some(&id);
        let height = match &lesson {
            // During playback only the stage changes, so the height stays the same.
            Some(_) if is_new || !session.playing() || before.step != Some(status.step) => height_of_lesson(),
            None if measures => height_of_stage(),
            _ => before.height,
        };
        self.known = ReportedState {
            step: lesson.as_ref().map(|_| status.step),
            bet: status.prediction.filter(|_| lesson.is_some()),
            solved: lesson.is_some() && status.is_solved,
            height,
            ready: Some(id),
        };
        self.report_since(if is_new { ReportedState::default() } else { before }, lesson.as_deref());
    }

    fn report_since(&self, before: ReportedState, lesson: Option<&ResolvedLesson>) {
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

/// Returns the window around this one, if this page is in a frame.
pub(crate) fn parent() -> Option<Window> {
    window().parent().ok().flatten().filter(|frame| *frame != window())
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
