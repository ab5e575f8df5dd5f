//! Opens and closes glossary cards in response to the pointer and the keyboard, with one set of listeners for the whole
//! page.

use super::{CardAction, OpenedBy};
use crate::browser::dom;
use crate::widgets::stage::canvas::SharedScreen;
use gloo::events::{EventListener, EventListenerOptions, EventListenerPhase};
use gloo::timers::callback::Timeout;
use gloo::utils::document;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlCanvasElement, HtmlElement, KeyboardEvent, MouseEvent, PointerEvent};
use yew::Callback;

/// How long the pointer must hover over a term before its card opens.
const HOVER_DELAY_MS: u32 = 400;

/// The same delay for a button that also has its own action.
const LONG_HOVER_DELAY_MS: u32 = 1_000;

/// How long a card stays open after the pointer leaves, so that the pointer can reach it.
const CLOSE_DELAY_MS: u32 = 350;

/// What the pointer is over.
#[derive(Clone, Debug, PartialEq)]
enum PointerTarget {
    Nothing,
    Card,
    Element(HtmlElement),
    /// A label on the stage, identified by its position.
    Label(i32, i32),
}

/// The listeners' shared state.
struct PointerState {
    action: Callback<CardAction>,
    screen: SharedScreen,
    target: RefCell<Option<PointerTarget>>,
    timer: RefCell<Option<Timeout>>,
    /// How the current card was opened.
    opened_by: Cell<Option<OpenedBy>>,
}

pub(super) struct Pointer {
    state: Rc<PointerState>,
    _listeners: [EventListener; 4],
}

impl Pointer {
    /// Starts listening. Sends card actions to `action`.
    pub(super) fn new(action: Callback<CardAction>, screen: SharedScreen) -> Self {
        let state = Rc::new(PointerState {
            action,
            screen,
            target: RefCell::default(),
            timer: RefCell::default(),
            opened_by: Cell::default(),
        });
        let listen = |name: &'static str, handler: fn(&Rc<PointerState>, &Event)| {
            let state = state.clone();
            // Use the capture phase to run before the page's other listeners, because a card is on top of everything.
            let options = EventListenerOptions { phase: EventListenerPhase::Capture, passive: false };
            EventListener::new_with_options(&document(), name, options, move |event| handler(&state, event))
        };
        let listeners = [
            listen("pointermove", |state, event| state.on_pointer_move(event)),
            listen("pointerdown", |state, event| state.on_pointer_down(event)),
            listen("click", |state, event| state.on_click(event)),
            listen("keydown", |state, event| state.on_key_down(event)),
        ];
        Self { state, _listeners: listeners }
    }

    /// Records how the current card was opened, or that none is open.
    pub(super) fn set_opened_by(&self, opened_by: Option<OpenedBy>) {
        self.state.opened_by.set(opened_by);
        self.state.timer.take();
    }
}

impl PointerState {
    fn send(&self, action: CardAction) {
        self.action.emit(action);
    }

    /// Returns what an event's target is.
    fn target_of(&self, event: &Event) -> PointerTarget {
        let Some(element) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) else {
            return PointerTarget::Nothing;
        };
        let closest =
            |selector: &str| element.closest(selector).ok().flatten().and_then(|it| it.dyn_into::<HtmlElement>().ok());
        if closest(".card").is_some() {
            return PointerTarget::Card;
        }
        if let Some(term) = closest("[data-term]") {
            return PointerTarget::Element(term);
        }
        let (Some(canvas), Some(mouse)) = (element.dyn_ref::<HtmlCanvasElement>(), event.dyn_ref::<MouseEvent>())
        else {
            return PointerTarget::Nothing;
        };
        let (x, y) = (mouse.offset_x().into(), mouse.offset_y().into());
        let has_actions = canvas.class_name() == "has-actions" && self.screen.actor_at(x, y).is_some();
        let label = self.screen.term_at(x, y);
        let cursor = if has_actions {
            "pointer"
        } else if label.is_some() {
            "help"
        } else {
            ""
        };
        // This fails only for a read-only style.
        let _ = canvas.style().set_property("cursor", cursor);
        // A tap on an actor or a record belongs to its menu or its tooltip.
        let is_taken = event.type_() == "click" && has_actions || self.screen.record_at(x, y).is_some();
        label.filter(|_| !is_taken).map_or(PointerTarget::Nothing, |(_, area)| {
            PointerTarget::Label(area.center() as i32, area.middle() as i32)
        })
    }

    fn on_pointer_move(self: &Rc<Self>, event: &Event) {
        let is_touch = event.dyn_ref::<PointerEvent>().is_some_and(|event| event.pointer_type() == "touch");
        let target = self.target_of(event);
        if is_touch || self.target.borrow().as_ref() == Some(&target) {
            return;
        }
        self.target.replace(Some(target.clone()));
        let state = self.clone();
        let later = |ms: u32, action: CardAction| Some(Timeout::new(ms, move || state.send(action)));
        let timer = match target {
            // A card that was opened explicitly stays open.
            _ if self.opened_by.get() == Some(OpenedBy::Press) => None,
            PointerTarget::Element(element) => {
                let ms = if element.has_attribute("aria-haspopup") { HOVER_DELAY_MS } else { LONG_HOVER_DELAY_MS };
                later(ms, CardAction::Element(element, OpenedBy::Hover))
            }
            PointerTarget::Label(x, y) => later(HOVER_DELAY_MS, CardAction::Stage(x.into(), y.into(), OpenedBy::Hover)),
            PointerTarget::Nothing if self.opened_by.get() == Some(OpenedBy::Hover) => {
                later(CLOSE_DELAY_MS, CardAction::Close)
            }
            PointerTarget::Nothing | PointerTarget::Card => None,
        };
        self.timer.replace(timer);
    }

    /// Closes the card on a click outside it.
    fn on_pointer_down(&self, event: &Event) {
        self.timer.take();
        if self.opened_by.get().is_some() && self.target_of(event) == PointerTarget::Nothing {
            self.send(CardAction::Close);
        }
    }

    fn on_click(&self, event: &Event) {
        let is_touch = event.dyn_ref::<PointerEvent>().is_some_and(|event| event.pointer_type() == "touch");
        match self.target_of(event) {
            PointerTarget::Element(element) if element.has_attribute("aria-haspopup") => {
                // Don't also trigger the element that contains the term.
                event.prevent_default();
                event.stop_propagation();
                self.send(CardAction::Element(element, OpenedBy::Press));
            }
            PointerTarget::Label(x, y) if is_touch => self.send(CardAction::Stage(x.into(), y.into(), OpenedBy::Press)),
            _ => {}
        }
    }

    fn on_key_down(&self, event: &Event) {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else { return };
        match event.key().as_str() {
            "Enter" | " " if dom::is_in(event, ".explained") => self.on_click(event),
            "Escape" if self.opened_by.get().is_some() => {
                event.stop_propagation();
                event.prevent_default();
                self.send(CardAction::Close);
            }
            "Tab" if self.opened_by.get() == Some(OpenedBy::Press) => self.toggle_focus(event),
            _ => {}
        }
    }

    /// Moves the focus from the term into its card, or from the card back to the term.
    fn toggle_focus(&self, event: &KeyboardEvent) {
        let button = document().query_selector(".card .tbtn").ok().flatten();
        let Some(button) = button.and_then(|it| it.dyn_into::<HtmlElement>().ok()) else { return };
        event.prevent_default();
        event.stop_propagation();
        if document().active_element().as_ref() == Some(button.as_ref()) {
            self.send(CardAction::Close);
        } else {
            // A removed element doesn't need focus.
            let _ = button.focus();
        }
    }
}
