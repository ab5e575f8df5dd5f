//! Small helpers for elements and events.

use gloo::events::{EventListener, EventListenerOptions, EventListenerPhase};
use gloo::utils::{document, window};
use std::pin::pin;
use std::task::{Context, Waker};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, Event, HtmlElement, KeyboardEvent};
use yew::TargetCast;

/// When a key listener runs, relative to the others.
#[derive(Clone, Copy)]
pub(crate) enum KeyOrder {
    /// Before the focused element.
    First,
    /// After the focused element.
    View,
    /// After the view.
    Last,
}

/// Listens for keys that nothing has handled yet. `handle` returns whether it handled one.
pub(crate) fn on_key(order: KeyOrder, handle: impl Fn(&KeyboardEvent) -> bool + 'static) -> EventListener {
    let (target, phase): (web_sys::EventTarget, _) = match order {
        KeyOrder::First => (document().into(), EventListenerPhase::Capture),
        KeyOrder::View => (document().into(), EventListenerPhase::Bubble),
        KeyOrder::Last => (window().into(), EventListenerPhase::Bubble),
    };
    EventListener::new_with_options(&target, "keydown", EventListenerOptions { phase, passive: false }, move |event| {
        if !event.default_prevented() && event.dyn_ref().is_some_and(&handle) {
            event.prevent_default();
        }
    })
}

/// Finishes pending renders, and the focus changes that follow them, before the next key or click can arrive.
///
/// Yew postpones slow work with a timer, and browsers deliver input before timers. So on a busy machine, the letters of
/// a command could arrive before the prompt appeared, and act as shortcuts.
pub(crate) fn finish_rendering() {
    // One poll does all the work. Awaiting would hang, because two pending flushes wake each other forever.
    wasm_bindgen_futures::spawn_local(async {
        let _ = pin!(yew::scheduler::flush()).poll(&mut Context::from_waker(Waker::noop()));
    });
}

/// Calls [`finish_rendering`] after each key and click.
pub(crate) fn render_after_input() {
    for event in ["keydown", "keyup", "pointerdown", "click", "input", "change"] {
        EventListener::new(&window(), event, |_| finish_rendering()).forget();
    }
}

/// Returns the key, unless it has a modifier or is being typed into a field.
pub(crate) fn shortcut(event: &KeyboardEvent) -> Option<String> {
    let is_typed = find(":is(input:not([type=range]), textarea, select, .code, .code *):focus").is_some();
    (!(is_typed || event.ctrl_key() || event.meta_key() || event.alt_key())).then(|| event.key())
}

/// Whether the event's target is in an element that matches `selector`.
pub(crate) fn is_in(event: &Event, selector: &str) -> bool {
    event.target_dyn_into::<Element>().is_some_and(|target| target.closest(selector).is_ok_and(|it| it.is_some()))
}

/// Whether the event's target is a form field.
pub(crate) fn is_in_field(event: &Event) -> bool {
    is_in(event, "input, textarea, select")
}

pub(crate) fn find(selector: &str) -> Option<HtmlElement> {
    document().query_selector(selector).ok().flatten()?.dyn_into().ok()
}

/// Moves the focus to the first element that matches `selector`.
pub(crate) fn focus(selector: &str) {
    if let Some(element) = find(selector) {
        // A hidden element doesn't need focus.
        let _ = element.focus();
    }
}

/// The window's width and height, in CSS pixels.
pub(crate) fn window_size() -> (f64, f64) {
    let pixels = |value: Result<JsValue, _>| value.ok().and_then(|value| value.as_f64()).unwrap_or(0.0);
    (pixels(window().inner_width()), pixels(window().inner_height()))
}

/// Scrolls a positioned list so that an item is in its middle, or at its top if the item is taller.
pub(crate) fn scroll_to_center(item: &str, list: &str) {
    if let (Some(item), Some(list)) = (find(item), find(list)) {
        list.set_scroll_top(item.offset_top() - (list.client_height() - item.offset_height()).max(0) / 2);
    }
}
