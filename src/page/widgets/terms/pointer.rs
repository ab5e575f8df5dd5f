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
const REST_MS: u32 = 400;

/// The same delay for a button that also has its own action.
const LONG_REST_MS: u32 = 1_000;

/// How long a card stays open after the pointer leaves, so that the pointer can reach it.
const LEAVE_MS: u32 = 350;

/// What the pointer is over.
#[derive(Clone, Debug, PartialEq)]
enum PointerTarget {
    Nothing,
    Card,
    Element(HtmlElement),
    /// A label on the stage, identified by its position.
    Word(i32, i32),
}

/// The listeners' shared state.
struct PointerState {
    action: Callback<CardAction>,
    screen: SharedScreen,
    on: RefCell<Option<PointerTarget>>,
    waits: RefCell<Option<Timeout>>,
    /// How the current card was opened.
    open: Cell<Option<OpenedBy>>,
}

pub(super) struct Pointer {
    known: Rc<PointerState>,
    _listeners: [EventListener; 4],
}

impl Pointer {
    /// Starts listening. Sends card actions to `action`.
    pub(super) fn new(action: Callback<CardAction>, screen: SharedScreen) -> Self {
        let known = Rc::new(PointerState {
            action,
            screen,
            on: RefCell::default(),
            waits: RefCell::default(),
            open: Cell::default(),
        });
        let listen = |name: &'static str, hear: fn(&Rc<PointerState>, &Event)| {
            let known = known.clone();
            // Use the capture phase to run before the page's other listeners, because a card is on top of everything.
            let first = EventListenerOptions { phase: EventListenerPhase::Capture, passive: false };
            EventListener::new_with_options(&document(), name, first, move |event| hear(&known, event))
        };
        let listeners = [
            listen("pointermove", |known, event| known.moved(event)),
            listen("pointerdown", |known, event| known.pressed(event)),
            listen("click", |known, event| known.clicked(event)),
            listen("keydown", |known, event| known.typed(event)),
        ];
        Self { known, _listeners: listeners }
    }

    /// Records how the current card was opened, or that none is open.
    pub(super) fn tell(&self, open: Option<OpenedBy>) {
        self.known.open.set(open);
        self.known.waits.take();
    }
}

impl PointerState {
    fn ask(&self, action: CardAction) {
        self.action.emit(action);
    }

    /// Returns what an event's target is.
    fn on(&self, event: &Event) -> PointerTarget {
        let Some(element) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) else {
            return PointerTarget::Nothing;
        };
        let closest =
            |what: &str| element.closest(what).ok().flatten().and_then(|it| it.dyn_into::<HtmlElement>().ok());
        if closest(".card").is_some() {
            return PointerTarget::Card;
        }
        if let Some(term) = closest("[data-term]") {
            return PointerTarget::Element(term);
        }
        let (Some(canvas), Some(at)) = (element.dyn_ref::<HtmlCanvasElement>(), event.dyn_ref::<MouseEvent>()) else {
            return PointerTarget::Nothing;
        };
        let (x, y) = (at.offset_x().into(), at.offset_y().into());
        let has_actions = canvas.class_name() == "has-actions" && self.screen.actor_at(x, y).is_some();
        let word = self.screen.term_at(x, y);
        let cursor = if has_actions {
            "pointer"
        } else if word.is_some() {
            "help"
        } else {
            ""
        };
        // This fails only for a read-only style.
        let _ = canvas.style().set_property("cursor", cursor);
        // A tap on an actor or a record belongs to its menu or its tooltip.
        let is_taken = event.type_() == "click" && has_actions || self.screen.record_at(x, y).is_some();
        word.filter(|_| !is_taken)
            .map_or(PointerTarget::Nothing, |(_, area)| PointerTarget::Word(area.center() as i32, area.middle() as i32))
    }

    fn moved(self: &Rc<Self>, event: &Event) {
        let by_finger = event.dyn_ref::<PointerEvent>().is_some_and(|event| event.pointer_type() == "touch");
        let on = self.on(event);
        if by_finger || self.on.borrow().as_ref() == Some(&on) {
            return;
        }
        self.on.replace(Some(on.clone()));
        let known = self.clone();
        let later = |ms: u32, action: CardAction| Some(Timeout::new(ms, move || known.ask(action)));
        let waits = match on {
            // A card that was opened explicitly stays open.
            _ if self.open.get() == Some(OpenedBy::Press) => None,
            PointerTarget::Element(element) => {
                let ms = if element.has_attribute("aria-haspopup") { REST_MS } else { LONG_REST_MS };
                later(ms, CardAction::Element(element, OpenedBy::Rest))
            }
            PointerTarget::Word(x, y) => later(REST_MS, CardAction::Stage(x.into(), y.into(), OpenedBy::Rest)),
            PointerTarget::Nothing if self.open.get() == Some(OpenedBy::Rest) => later(LEAVE_MS, CardAction::Close),
            PointerTarget::Nothing | PointerTarget::Card => None,
        };
        self.waits.replace(waits);
    }

    /// Closes the card on a click outside it.
    fn pressed(&self, event: &Event) {
        self.waits.take();
        if self.open.get().is_some() && self.on(event) == PointerTarget::Nothing {
            self.ask(CardAction::Close);
        }
    }

    fn clicked(&self, event: &Event) {
        let by_finger = event.dyn_ref::<PointerEvent>().is_some_and(|event| event.pointer_type() == "touch");
        match self.on(event) {
            PointerTarget::Element(element) if element.has_attribute("aria-haspopup") => {
                // Don't also trigger the element that contains the term.
                event.prevent_default();
                event.stop_propagation();
                self.ask(CardAction::Element(element, OpenedBy::Press));
            }
            PointerTarget::Word(x, y) if by_finger => self.ask(CardAction::Stage(x.into(), y.into(), OpenedBy::Press)),
            _ => {}
        }
    }

    fn typed(&self, event: &Event) {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else { return };
        match event.key().as_str() {
            "Enter" | " " if dom::is_in(event, ".explained") => self.clicked(event),
            "Escape" if self.open.get().is_some() => {
                event.stop_propagation();
                event.prevent_default();
                self.ask(CardAction::Close);
            }
            "Tab" if self.open.get() == Some(OpenedBy::Press) => self.step(event),
            _ => {}
        }
    }

    /// Moves the focus from the term into its card, or from the card back to the term.
    fn step(&self, event: &KeyboardEvent) {
        let button = document().query_selector(".card .tbtn").ok().flatten();
        let Some(button) = button.and_then(|it| it.dyn_into::<HtmlElement>().ok()) else { return };
        event.prevent_default();
        event.stop_propagation();
        if document().active_element().as_ref() == Some(button.as_ref()) {
            self.ask(CardAction::Close);
        } else {
            // A removed element doesn't need focus.
            let _ = button.focus();
        }
    }
}
