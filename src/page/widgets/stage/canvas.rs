//! The main stage's canvas, and hit testing on it. All positions are in CSS pixels from its top left corner.

use super::Listing;
use super::screen::{CastSource, Screen, StageOptions};
use crate::base::TopicPartition;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::stage::{Rect, Selection};
use web_sys::{Element, HtmlCanvasElement};
use yew::prelude::*;

/// A record in one replica: its partition, broker, and offset.
pub(crate) type RecordId = (TopicPartition, i32, i64);

/// The screen of the current view, if it has a stage. The frame loop and the pointer's listeners share it.
#[derive(Clone, Default)]
pub(crate) struct SharedScreen(Rc<RefCell<Option<Screen>>>);

impl SharedScreen {
    /// Calls `action` with the screen, if there is one.
    pub(crate) fn with<T>(&self, action: impl FnOnce(&mut Screen) -> T) -> Option<T> {
        self.0.borrow_mut().as_mut().map(action)
    }

    /// The frontmost selectable thing at a position.
    pub(crate) fn actor_at(&self, x: f64, y: f64) -> Option<Selection> {
        self.with(|screen| {
            let (x, y) = screen.to_units(x, y);
            screen.picture().actor_at(x, y).cloned()
        })?
    }

    /// The glossary term of the label at a position, and the label's area.
    pub(crate) fn term_at(&self, x: f64, y: f64) -> Option<(&'static str, Rect)> {
        self.with(|screen| {
            let (x, y) = screen.to_units(x, y);
            let mut hits = screen.picture().labels.iter().rev().filter(|label| label.area.holds(x, y));
            hits.find_map(|label| Some((label.term?, screen.to_pixels(label.area))))
        })?
    }

    /// The record at a position, and its area.
    pub(crate) fn record_at(&self, x: f64, y: f64) -> Option<(RecordId, Rect)> {
        self.with(|screen| {
            let (x, y) = screen.to_units(x, y);
            let (record, area) = screen.picture().records.iter().rfind(|(_, area)| area.holds(x, y))?;
            Some((record.clone(), screen.to_pixels(*area)))
        })?
    }

    /// Where a selectable thing is. A partition that has no area uses the area of one of its replicas.
    pub(crate) fn area_of(&self, selection: &Selection) -> Option<Rect> {
        self.with(|screen| {
            let picture = screen.picture();
            let related = || {
                let tp = selection.partition()?;
                picture.actors.iter().find(|(actor, _)| actor.partition() == Some(tp)).map(|(_, area)| *area)
            };
            picture.area_of(selection).or_else(related).map(|area| screen.to_pixels(area))
        })?
    }

    /// Everything that the arrow keys reach, row by row.
    pub(crate) fn rows(&self) -> Vec<Vec<Selection>> {
        self.with(|screen| screen.picture().rows.clone()).unwrap_or_default()
    }
}

/// The page's state for the stage.
#[derive(Default)]
pub(crate) struct Canvas {
    pub(crate) node: NodeRef,
    pub(crate) screen: SharedScreen,
    /// How the frame loop should draw it.
    pub(crate) options: Rc<RefCell<StageOptions>>,
    /// Where the cast comes from, unless a lesson decides that.
    pub(crate) cast_source: CastSource,
    /// The window's width.
    pub(crate) width: f64,
    /// The window's height.
    pub(crate) height: f64,
    /// An index into [`super::zoom::LEVELS`].
    pub(crate) zoom: usize,
    /// The stage as a list for screen readers.
    pub(crate) listing: RefCell<Listing>,
    pub(crate) long_press: super::long_press::LongPress,
}

impl Canvas {
    /// Keeps a screen on the current canvas element, which a change of view replaces.
    pub(crate) fn attach_screen(&self) {
        let canvas = self.node.cast::<HtmlCanvasElement>();
        if canvas.as_ref().and_then(|canvas| self.screen.with(|screen| screen.is_on(canvas))) != Some(true) {
            self.screen.0.replace(canvas.and_then(Screen::new));
            self.listing.take();
        }
    }

    /// Drops everything that was drawn or listed for the previous session.
    pub(crate) fn reset(&mut self) {
        self.screen.with(Screen::invalidate);
        self.listing.take();
        self.zoom = 0;
    }

    /// The drawer's width, without its margins.
    pub(crate) fn drawer_width(&self) -> f64 {
        crate::browser::dom::find(".drawer").map_or(self.width.min(470.0), |drawer| drawer.client_width().into()) - 40.0
    }

    /// Converts an area of the canvas to the window's coordinates.
    pub(crate) fn to_window_area(&self, area: Rect) -> Rect {
        to_window_area(&self.node, area)
    }

    /// Scrolls to something that is out of sight.
    pub(crate) fn scroll_into_view(&self, selection: &Selection) {
        if let Some(area) = self.screen.area_of(selection) {
            self.screen.with(|screen| screen.scroll_into_view(area));
        }
    }
}

/// Converts an area of an element to the window's coordinates.
pub(crate) fn to_window_area(element: &NodeRef, area: Rect) -> Rect {
    let Some(bounds) = element.cast::<Element>().map(|element| element.get_bounding_client_rect()) else { return area };
    Rect { x: area.x + bounds.left(), y: area.y + bounds.top(), ..area }
}
