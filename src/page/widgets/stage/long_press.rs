//! Detects a long press, because Safari on iOS never fires `contextmenu`.

use gloo::timers::callback::Timeout;
use std::cell::Cell;
use std::rc::Rc;
use yew::prelude::*;

const HOLD_MS: u32 = 500;

#[derive(Clone, Default)]
pub(crate) struct LongPress {
    timer: Rc<Cell<Option<Timeout>>>,
    has_fired: Rc<Cell<bool>>,
}

impl LongPress {
    /// Handles `pointerdown`. Calls `on_long_press` if a single finger or a pen stays down.
    pub(super) fn start(&self, event: &PointerEvent, on_long_press: impl FnOnce() + 'static) {
        let has_fired = self.has_fired.clone();
        has_fired.set(false);
        let fire = move || {
            has_fired.set(true);
            on_long_press();
        };
        self.timer.set((event.is_primary() && event.pointer_type() != "mouse").then(|| Timeout::new(HOLD_MS, fire)));
    }

    /// The listener for `pointerup`, and for the `pointercancel` that scrolling causes.
    pub(super) fn cancel(&self) -> Callback<PointerEvent> {
        let timer = self.timer.clone();
        Callback::from(move |_| timer.set(None))
    }

    /// The listener for `touchend`. Lifting the finger must not click what has opened under it.
    pub(super) fn suppress_click(&self) -> Callback<TouchEvent> {
        let has_fired = self.has_fired.clone();
        Callback::from(move |event: TouchEvent| {
            if has_fired.take() && event.cancelable() {
                event.prevent_default();
            }
        })
    }
}
