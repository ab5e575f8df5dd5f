//! A canvas of the stage's pile. What is drawn on it stays until something in it changes; the browser lays the pile
//! together, which costs less than to draw one canvas on another.

use super::brush::{Brush, Memory, Word};
use super::palette::Palette;
use terrarium_model::stage::Layout;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

/// See the module.
pub(crate) struct Layer {
    canvas: HtmlCanvasElement,
    ctx: CanvasRenderingContext2d,
    memory: Memory,
    /// The size in CSS pixels that it was given last.
    height: f64,
    fresh: bool,
}

impl Layer {
    /// A layer on a canvas; none when the browser has no 2d context.
    pub(crate) fn new(canvas: HtmlCanvasElement) -> Option<Self> {
        let ctx = canvas.get_context("2d").ok()??.dyn_into().ok()?;
        Some(Self { canvas, ctx, memory: Memory::default(), height: 0.0, fresh: false })
    }

    /// What was drawn is not true any more.
    pub(crate) fn forget(&mut self) {
        self.fresh = false;
        self.memory.forget_fonts();
    }

    /// Whether what was drawn still holds on a stage of this size, where a unit has so many pixels.
    pub(crate) fn fits(&self, layout: &Layout, unit: f64) -> bool {
        self.fresh && self.has_height() && (self.canvas.width(), self.canvas.height()) == pixels(layout, unit)
    }

    /// The page writes the whole style again when the stage's width changes, and that takes the height away.
    fn has_height(&self) -> bool {
        self.canvas.style().get_property_value("height").is_ok_and(|height| !height.is_empty())
    }

    /// Draws the picture again.
    pub(crate) fn renew(&mut self, palette: &Palette, layout: &Layout, unit: f64, draw: impl FnOnce(&Brush)) {
        self.fit(layout, unit);
        // Refused only for what is no number.
        let _ = self.ctx.set_transform(unit, 0.0, 0.0, unit, 0.0, 0.0);
        self.ctx.clear_rect(0.0, 0.0, layout.width, layout.height);
        self.memory.words.borrow_mut().clear();
        draw(&Brush { ctx: &self.ctx, palette, memory: &self.memory });
        self.fresh = true;
    }

    /// The term that is written at a place.
    pub(crate) fn word_at(&self, x: f64, y: f64) -> Option<Word> {
        self.memory.words.borrow().iter().find(|word| word.place.holds(x, y)).copied()
    }

    /// Erases the layer and shrinks it, so that it can't make the stage scroll.
    pub(crate) fn clear(&mut self) {
        self.fresh = false;
        if self.canvas.height() > 0 {
            self.canvas.set_height(0);
            // Fails only for a read-only style.
            let _ = self.canvas.style().remove_property("height");
        }
    }

    /// Whether this layer draws on `canvas`.
    pub(crate) fn is_on(&self, canvas: &HtmlCanvasElement) -> bool {
        self.canvas == *canvas
    }

    /// Whether the layer needs to be drawn again, even if the scene hasn't changed.
    pub(crate) fn is_stale(&self) -> bool {
        !self.fresh || !self.has_height()
    }

    /// Gives the canvas as many pixels as the screen has for it.
    fn fit(&mut self, layout: &Layout, unit: f64) {
        let (w, h) = pixels(layout, unit);
        if (self.canvas.width(), self.canvas.height()) != (w, h) {
            self.canvas.set_width(w);
            self.canvas.set_height(h);
            self.memory.wipe();
            // Rims of letters have no spikes.
            self.ctx.set_line_join("round");
        }
        let height = layout.height * layout.unit;
        if self.height != height || !self.has_height() {
            self.height = height;
            // Refused only for a style sheet that is read-only.
            let _ = self.canvas.style().set_property("height", &format!("{height:.2}px"));
        }
    }
}

fn pixels(layout: &Layout, unit: f64) -> (u32, u32) {
    ((layout.width * unit).round() as u32, (layout.height * unit).round() as u32)
}
