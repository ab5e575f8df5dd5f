//! The frame loop: advances playback and draws the stage.
//!
//! While anything is changing, it also refreshes each part of the page outside the canvas ten times per second, one
//! part at a time.

use super::parts::PARTS;
use crate::session::{Event, Session};
use crate::widgets::stage::canvas::SharedScreen;
use crate::widgets::stage::screen::{Look, Screen};
use gloo::render::{AnimationFrame, request_animation_frame};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use yew::Callback;

/// The time between two refreshes of parts that are not on the canvas.
const REFRESH_MS: f64 = 100.0 / PARTS as f64;

struct Inner {
    session: Rc<Session>,
    screen: SharedScreen,
    look: Rc<RefCell<Look>>,
    refresh: Callback<()>,
    /// How many parts have yet to show the last change.
    behind: Cell<usize>,
    last: Cell<f64>,
    refreshed: Cell<f64>,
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
        look: Rc<RefCell<Look>>,
        refresh: Callback<()>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session: session.clone(),
            screen,
            look,
            refresh,
            behind: Cell::new(PARTS),
            last: Cell::new(0.0),
            refreshed: Cell::new(0.0),
            next: RefCell::new(None),
        });
        let weak = Rc::downgrade(&inner);
        session.listen(move |event| {
            if let (Event::Changed, Some(inner)) = (event, weak.upgrade()) {
                inner.behind.set(PARTS);
                inner.screen.with(Screen::invalidate);
            }
        });
        inner.clone().again();
        Self(inner)
    }
}

impl Inner {
    fn again(self: Rc<Self>) {
        let inner = self.clone();
        let frame = request_animation_frame(move |now| inner.frame(now));
        self.next.replace(Some(frame));
    }

    fn frame(self: Rc<Self>, now: f64) {
        let ms = (now - self.last.replace(now)).clamp(0.0, 1_000.0);
        self.session.tick(ms);
        let playing = self.session.playing();
        self.screen.with(|screen| {
            let arrangements = screen.arrangements;
            self.session.with(|player| screen.show(player, &self.look.borrow(), playing));
            // The list for screen readers has to match the new layout.
            if screen.arrangements != arrangements {
                self.behind.set(PARTS);
            }
        });
        let behind = self.behind.get();
        if (playing || behind > 0) && now - self.refreshed.get() >= REFRESH_MS {
            self.refreshed.set(now);
            self.behind.set(behind.saturating_sub(1));
            self.refresh.emit(());
        }
        self.again();
    }
}
