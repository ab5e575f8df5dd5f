//! The stage's canvases: who paints them, how large they are, and what lies where on them.

use super::paint::brush::Word;
use super::paint::{BELOW, Look, Painter};
use super::zoom::Zoom;
use super::{Told, zoom};
use crate::desk::Desk;
use gloo::utils::window;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::playback::Player;
use terrarium_model::stage::{Rect, Room, Selection, rows};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlCanvasElement, HtmlElement};
use yew::prelude::*;

/// A stage narrower than this shows one partition.
const NARROW: f64 = 600.0;

/// A stage of this width has room for three partitions record by record.
const RECORDS: f64 = 860.0;

/// In this much height three brokers have room for records. A window with less shows a part of the stage.
const READABLE: f64 = 368.0;

/// The canvases. A view without a stage has none; the painter comes and goes with them.
#[derive(Default)]
pub(crate) struct Canvas {
    /// The uppermost: it has the focus and hears the pointer.
    pub(crate) top: NodeRef,
    /// Those below it.
    pub(crate) under: [NodeRef; BELOW],
    /// Who paints them, while they are there.
    pub(crate) painter: Rc<RefCell<Option<Painter>>>,
    /// What is to be painted.
    pub(crate) look: Rc<RefCell<Look>>,
    /// The window's width in CSS pixels.
    pub(crate) width: f64,
    /// The window's height.
    pub(crate) height: f64,
    /// Whether the stage is so narrow that it shows one partition.
    pub(crate) narrow: bool,
    /// Whether it stands beside the code lab. Programs stand at its edges, so all of its width must be seen.
    beside_code: bool,
    /// How far the stage is zoomed: a place in [`zoom::LEVELS`].
    pub(crate) zoom: usize,
    /// By how much it has just been zoomed.
    zoomed: Option<f64>,
    /// The stage as a list, as it was told last.
    pub(crate) told: RefCell<Told>,
}

impl Canvas {
    /// Keeps a painter on the current canvases, which a change of view replaces. Returns `true` if it made a new one.
    pub(crate) fn settle(&self) -> bool {
        let Some(pile) = self.pile() else {
            self.painter.take();
            return false;
        };
        if self.painter.borrow().as_ref().is_some_and(|painter| painter.is_on(&pile)) {
            return false;
        }
        self.painter.replace(Painter::new(pile));
        self.told.take();
        self.painter.borrow().is_some()
    }

    /// Drops everything that was drawn or listed for the previous session.
    pub(crate) fn forget(&mut self) {
        self.tell(Painter::forget);
        self.told.take();
        self.zoom = 0;
    }

    /// The canvases, once they are there.
    fn pile(&self) -> Option<[HtmlCanvasElement; BELOW + 1]> {
        let [ways, figure, field, sides] = self.under.each_ref().map(|canvas| canvas.cast::<HtmlCanvasElement>());
        Some([ways?, figure?, field?, sides?, self.top.cast()?])
    }

    /// Asks the painter for something, if there is one.
    pub(crate) fn tell(&self, what: impl FnOnce(&mut Painter)) {
        if let Some(painter) = self.painter.borrow_mut().as_mut() {
            what(painter);
        }
    }

    /// Shows more or less of the stage.
    pub(crate) fn zoom(&mut self, by: Zoom) {
        let before = zoom::LEVELS[self.zoom];
        self.zoom = by.from(self.zoom);
        self.zoomed = Some(zoom::LEVELS[self.zoom] / before);
    }

    /// Keeps the middle of what is seen in its place, once the canvases have their new size.
    pub(crate) fn keep_middle(&mut self) {
        if let Some(by) = self.zoomed.take() {
            zoom::keep_middle(&self.top, by);
        }
    }

    /// Everything that the arrow keys reach, row by row.
    pub(crate) fn reachable(&self, desk: &Desk) -> Vec<Vec<Selection>> {
        let painter = self.painter.borrow();
        let Some(painter) = painter.as_ref() else { return Vec::new() };
        desk.with(|p| rows(p.scene(), painter.layout())).unwrap_or_default()
    }

    /// What lies at a place, in CSS pixels.
    pub(crate) fn hit(&self, desk: &Desk, x: f64, y: f64) -> Option<Selection> {
        let painter = self.painter.borrow();
        desk.with(|p| painter.as_ref().and_then(|painter| painter.hit(p.scene(), x, y))).flatten()
    }

    /// The term that is written at a place, in CSS pixels.
    pub(crate) fn word_at(&self, x: f64, y: f64) -> Option<Word> {
        self.painter.borrow().as_ref()?.word_at(x, y)
    }

    /// The room that something has on the stage, in CSS pixels.
    pub(crate) fn rect_of(&self, desk: &Desk, selection: &Selection) -> Option<Rect> {
        let rect = self.with_layout(desk, |player, layout| {
            let Rect { x, y, w, h } = layout.place_of(player.scene(), selection)?;
            Some(Rect::new(x * layout.unit, y * layout.unit, w * layout.unit, h * layout.unit))
        });
        rect.flatten()
    }

    /// Where something is, in CSS pixels.
    pub(crate) fn place_of(&self, desk: &Desk, selection: &Selection) -> (f64, f64) {
        let painter = self.painter.borrow();
        let Some(layout) = painter.as_ref().map(Painter::layout) else { return (0.0, 0.0) };
        let rect = desk.with(|p| layout.place_of(p.scene(), selection)).flatten();
        rect.map_or((40.0, 40.0), |r| (r.center() * layout.unit, r.bottom() * layout.unit))
    }

    /// The width of what is between toolbox and inspector, in CSS pixels, without margins.
    pub(crate) fn center_width(&self) -> f64 {
        let center = self.top.cast::<Element>().and_then(|c| c.closest(".center").ok().flatten());
        center.map_or(self.width, |e| f64::from(e.client_width())) - 28.0
    }

    /// Takes in how large the window is.
    pub(crate) fn measure(&mut self) {
        let size = |value: Result<wasm_bindgen::JsValue, _>| value.ok().and_then(|v| v.as_f64()).unwrap_or(0.0);
        (self.width, self.height) = (size(window().inner_width()), size(window().inner_height()));
    }

    /// How wide the stage is at least, however little of it is seen: a few partitions have room for their records.
    pub(crate) fn least_width(&self, large: bool) -> f64 {
        if self.narrow || self.beside_code || large { 0.0 } else { RECORDS }
    }

    /// Tells the painter what to show. The lists below the stage may have `lists` pixels of its height.
    pub(crate) fn show(&mut self, selected: Option<Selection>, lists: f64, large: bool, still: bool) {
        let glass = self.top.cast::<HtmlElement>().and_then(|canvas| canvas.parent_element());
        self.beside_code = glass.as_ref().is_some_and(|it| it.closest(".with-code").is_ok_and(|view| view.is_some()));
        let width = glass.map_or(0.0, |e| f64::from(e.client_width()));
        self.narrow = width < NARROW;
        let width = width.max(self.least_width(large));
        let (zoom, height) = (zoom::LEVELS[self.zoom], self.height_for_stage(lists).unwrap_or(0.0).max(READABLE));
        let room = Room { width: width * zoom, height: height * zoom, large };
        self.look.replace(Look { room, selected, still });
    }

    /// What is left of the height when everything else has its own. It does not depend on how much of it the lists cover
    /// now: the stage does not move for them.
    fn height_for_stage(&self, lists: f64) -> Option<f64> {
        let closest = |of: &Element, what: &str| of.closest(what).ok().flatten()?.dyn_into::<HtmlElement>().ok();
        let glass = closest(&self.top.cast::<Element>()?, ".glass")?;
        let (upper, center) = (closest(&glass, ".upper")?, closest(&glass, ".center")?);
        let around = f64::from(upper.scroll_height() - glass.offset_height());
        let find = |what: &str| center.query_selector(what).ok().flatten()?.dyn_into::<HtmlElement>().ok();
        let below = match (find(".bottom"), find(".panel")) {
            (Some(bottom), _) if bottom.offset_left() > upper.offset_left() => 0.0,
            (Some(bottom), Some(panel)) if panel.offset_height() > 0 => {
                f64::from(bottom.offset_height() - panel.offset_height()) + lists
            }
            (Some(bottom), _) => f64::from(bottom.offset_height()),
            _ => 0.0,
        };
        Some(f64::from(center.client_height()) - around - below)
    }

    /// Scrolls to something that is not seen.
    pub(crate) fn reveal(&self, desk: &Desk, selection: &Selection) {
        let rect = self.with_layout(desk, |player, layout| {
            let rect = layout.place_of(player.scene(), selection)?;
            Some((rect.y * layout.unit, rect.bottom() * layout.unit))
        });
        let glass = self.top.cast::<Element>().and_then(|canvas| canvas.parent_element());
        let (Some((top, bottom)), Some(glass)) = (rect.flatten(), glass) else { return };
        let (from, height) = (f64::from(glass.scroll_top()), f64::from(glass.client_height()));
        let margin = 12.0;
        if bottom + margin > from + height {
            glass.set_scroll_top((bottom + margin - height).min(top - margin) as i32);
        } else if top - margin < from {
            glass.set_scroll_top((top - margin) as i32);
        }
    }

    /// How the stage's painter stands to a player's scene: for those who look things up in both.
    pub(crate) fn with_layout<T>(
        &self,
        desk: &Desk,
        look: impl FnOnce(&Player, &terrarium_model::stage::Layout) -> T,
    ) -> Option<T> {
        let painter = self.painter.borrow();
        let layout = painter.as_ref().map(Painter::layout)?;
        desk.with(|player| look(player, layout))
    }
}
