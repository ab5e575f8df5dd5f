//! The frame loop: advances playback and draws the stage.
//!
//! While anything is changing, it also refreshes each part of the page outside the canvas ten times per second, one
//! part at a time.

use super::parts::PART_COUNT;
use crate::session::{Event, Session};
use crate::widgets::stage::canvas::SharedScreen;
use crate::widgets::stage::screen::{Screen, StageOptions};
use gloo::render::{AnimationFrame, request_animation_frame};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use yew::Callback;

/// The time between two refreshes of parts that are not on the canvas.
const REFRESH_MS: f64 = 100.0 / PART_COUNT as f64;

struct Inner {
    session: Rc<Session>,
    screen: SharedScreen,
    look: Rc<RefCell<StageOptions>>,
    refresh: Callback<()>,
    /// How many parts have yet to show the last change.
    stale_parts: Cell<usize>,
    last_frame_ms: Cell<f64>,
    last_refresh_ms: Cell<f64>,
    next: RefCell<Option<AnimationFrame>>,
}

/// The frame loop. Dropping it stops the loop.
pub(crate) struct FrameLoop(Rc<Inner>);

impl Drop for FrameLoop {
    fn drop(&mut self) {
        self.0.next.replace(None);
    }
}

impl FrameLoop {
    pub(crate) fn start(
        session: Rc<Session>,
        screen: SharedScreen,
        look: Rc<RefCell<StageOptions>>,
        refresh: Callback<()>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session: session.clone(),
            screen,
            look,
            refresh,
            stale_parts: Cell::new(PART_COUNT),
            last_frame_ms: Cell::new(0.0),
            last_refresh_ms: Cell::new(0.0),
            next: RefCell::new(None),
        });
        let weak = Rc::downgrade(&inner);
        session.listen(move |event| {
            if let (Event::Changed, Some(inner)) = (event, weak.upgrade()) {
                inner.stale_parts.set(PART_COUNT);
                inner.screen.with(Screen::invalidate);
            }
        });
        inner.clone().schedule_next_frame();
        Self(inner)
    }
}

impl Inner {
    fn schedule_next_frame(self: Rc<Self>) {
        let inner = self.clone();
        let frame = request_animation_frame(move |now| inner.on_frame(now));
        self.next.replace(Some(frame));
    }

    /// Runs on each animation frame: advances playback, and redraws the stage.
    fn on_frame(self: Rc<Self>, now: f64) {
        let ms = (now - self.last_frame_ms.replace(now)).clamp(0.0, 1_000.0);
        self.session.tick(ms);
        let playing = self.session.is_playing();
        self.screen.with(|screen| {
            let arrangements = screen.layout_version;
            self.session.with_player(|player| screen.show(player, &self.look.borrow(), playing));
            // The list for screen readers has to match the new layout.
            if screen.layout_version != arrangements {
                self.stale_parts.set(PART_COUNT);
            }
        });
        let stale_parts = self.stale_parts.get();
        if (playing || stale_parts > 0) && now - self.last_refresh_ms.get() >= REFRESH_MS {
            self.last_refresh_ms.set(now);
            self.stale_parts.set(stale_parts.saturating_sub(1));
            self.refresh.emit(());
        }
        self.schedule_next_frame();
    }
}
