//! The events that a cluster sends to a page that embeds this one.
//!
//! They must contain nothing private. docs/reference/page.md lists them.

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
const MIN_HEIGHT: f64 = 480.0;

/// The state that was last reported to the embedding page.
#[derive(Clone, Debug, Default, PartialEq)]
struct ReportedState {
    /// The open lesson, or `Some(None)` for the sandbox. `None` until either is ready.
    ready: Option<Option<String>>,
    step: Option<Step>,
    /// The predicted option, and whether it was correct.
    prediction: Option<(usize, bool)>,
    is_solved: bool,
    height: Option<u32>,
}

/// The connection to the embedding page.
pub(crate) struct EmbeddingPage {
    frame: Window,
    reported: ReportedState,
}

impl EmbeddingPage {
    /// Connects to the embedding page. Returns `None` unless this page is in a frame and in embed mode.
    pub(crate) fn new(is_embedded: bool) -> Option<Self> {
        Some(Self { frame: parent().filter(|_| is_embedded)?, reported: ReportedState::default() })
    }

    /// Reports what has changed since the last call. `is_measuring` is set if the page is measuring its layout anyway.
    pub(crate) fn report(&mut self, session: &Session, status: &LessonStatus, is_measuring: bool) {
        if session.phase() != Phase::Open {
            return;
        }
        let lesson = session.lesson();
        let id = lesson.as_ref().map(|lesson| lesson.id.clone());
        let before = std::mem::take(&mut self.reported);
        let is_new = before.ready.as_ref() != Some(&id);
        let height = match &lesson {
            // During playback only the stage changes, so the height stays the same.
            Some(_) if is_new || !session.is_playing() || before.step != Some(status.step) => height_of_lesson(),
            None if is_measuring => height_of_stage(),
            _ => before.height,
        };
        self.reported = ReportedState {
            step: lesson.as_ref().map(|_| status.step),
            prediction: status.prediction.filter(|_| lesson.is_some()),
            is_solved: lesson.is_some() && status.is_solved,
            height,
            ready: Some(id),
        };
        self.report_since(if is_new { ReportedState::default() } else { before }, lesson.as_deref());
    }

    fn report_since(&self, before: ReportedState, lesson: Option<&ResolvedLesson>) {
        let now = &self.reported;
        if before.ready.is_none() {
            self.post_event("ready", lesson, &[]);
        }
        if let Some(step) = now.step.filter(|_| now.step != before.step) {
            self.post_event("step", lesson, &[("step", step.css_class().into())]);
        }
        if let Some((answer, is_correct)) = now.prediction.filter(|_| now.prediction != before.prediction) {
            self.post_event(
                "bet",
                lesson,
                &[("answer", letter(answer).to_string().into()), ("held", is_correct.into())],
            );
        }
        if now.is_solved && !before.is_solved {
            self.post_event("solved", lesson, &[]);
        }
        if let Some(height) = now.height.filter(|_| now.height != before.height) {
            self.post_event("height", lesson, &[("height", height.into())]);
        }
    }

    fn post_event(&self, event: &str, lesson: Option<&ResolvedLesson>, extra_fields: &[(&str, JsValue)]) {
        let message = Object::new();
        let common_fields = [("name", NAME.into()), ("version", VERSION.into()), ("event", event.into())];
        let lesson = lesson.map(|lesson| ("lesson", lesson.id.as_str().into()));
        for (name, value) in common_fields.iter().chain(&lesson).chain(extra_fields) {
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
    u32::try_from(above + below + hidden).ok().map(|height| height.max(MIN_HEIGHT as u32))
}

/// Returns the height that a lesson needs to show its text without scrolling.
fn height_of_lesson() -> Option<u32> {
    let (lesson, body) = (find(".lesson")?, find(".lesson-body")?);
    // The stage fills whatever height it gets.
    if body.offset_height() == 0 {
        return u32::try_from(lesson.offset_height()).ok().map(|height| height.max(MIN_STAGE_ONLY_HEIGHT));
    }
    let (top, last) = (body.get_bounding_client_rect().top(), body.last_element_child()?.get_bounding_client_rect());
    let text = last.bottom() - top + f64::from(body.scroll_top()) + PADDING;
    let height = f64::from(lesson.offset_height() - body.offset_height()) + text;
    Some(height.max(MIN_HEIGHT).ceil() as u32)
}

/// A lesson's minimum height while it shows the stage instead of the text.
const MIN_STAGE_ONLY_HEIGHT: u32 = 620;

/// The padding below a lesson's text.
const PADDING: f64 = 16.0;
