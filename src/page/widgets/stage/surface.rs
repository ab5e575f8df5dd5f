//! Draws a [`Picture`] on a canvas.

use super::damage::Damage;
use crate::base::SortedMap;
use gloo::utils::{document_element, window};
use js_sys::Array;
use std::f64::consts::TAU;
use terrarium_model::picture::{Align, Fill, Font, Op, Picture, Shape, Stroke};
use terrarium_model::stage::Rect;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, Path2d};

/// A canvas, and the picture that is on it.
pub(crate) struct Surface {
    canvas: HtmlCanvasElement,
    pen: Pen,
    picture: Picture,
    /// The width and height in device pixels, and the pixels per unit. `None` if the canvas has to be repainted.
    frame: Option<(u32, u32, f64)>,
    /// Whether parts have been repainted since the last full repaint.
    is_patched: bool,
}

impl Surface {
    /// Returns `None` if the browser has no 2D context.
    pub(crate) fn new(canvas: HtmlCanvasElement) -> Option<Self> {
        let ctx = canvas.get_context("2d").ok()??.dyn_into().ok()?;
        let pen = Pen { ctx, tokens: SortedMap::new(), glyphs: SortedMap::new(), state: PenState::default() };
        Some(Self { canvas, pen, picture: Picture::default(), frame: None, is_patched: false })
    }

    pub(crate) fn canvas(&self) -> &HtmlCanvasElement {
        &self.canvas
    }

    /// The picture that was painted last.
    pub(crate) fn picture(&self) -> &Picture {
        &self.picture
    }

    /// Reads the design tokens again before the next frame. Call this when the theme changes.
    pub(crate) fn restyle(&mut self) {
        self.pen.tokens = SortedMap::new();
        self.frame = None;
    }

    /// Paints a picture at `scale` device pixels per unit. With `is_moving`, only the parts that changed are repainted.
    /// Clipping can change the antialiasing, so a picture at rest is always painted whole.
    pub(crate) fn paint(&mut self, picture: Picture, (width, height): (u32, u32), scale: f64, is_moving: bool) {
        let is_same_frame = self.frame.replace((width, height, scale)) == Some((width, height, scale));
        let before = std::mem::replace(&mut self.picture, picture);
        let (ops, ctx) = (&self.picture.ops, self.pen.ctx.clone());
        if is_same_frame && (is_moving || !self.is_patched) && before.ops == *ops {
            return;
        }
        if (self.canvas.width(), self.canvas.height()) != (width, height) {
            self.canvas.set_width(width);
            self.canvas.set_height(height);
        }
        let damage = (is_same_frame && is_moving).then(|| Damage::between(&before.ops, ops, (width, height), scale));
        let damage = damage.filter(Damage::is_small);
        self.is_patched = damage.is_some();
        self.pen.state = PenState::default();
        ctx.save();
        if let Some(damage) = &damage {
            ctx.begin_path();
            for area in damage.areas() {
                ctx.rect(area.x, area.y, area.w, area.h);
            }
            ctx.clip();
        }
        ctx.set_fill_style_str(self.pen.token("stage"));
        ctx.fill_rect(0.0, 0.0, width.into(), height.into());
        ctx.set_line_cap("round");
        ctx.set_line_join("round");
        ctx.set_text_baseline("alphabetic");
        // The canvas rejects only invalid numbers, such as a negative radius. Such a shape is left out.
        let _ = ctx.scale(scale, scale);
        for op in ops.iter().filter(|op| op.alpha > 0.0 && damage.as_ref().is_none_or(|damage| damage.touches(op))) {
            let _ = self.pen.draw(op, scale);
        }
        ctx.restore();
    }
}

/// What the context is set to. Every call into the browser is slow, so the pen skips those that change nothing.
#[derive(Default)]
struct PenState {
    fill: &'static str,
    stroke: &'static str,
    width: Option<f64>,
    dash: Option<[f64; 2]>,
    alpha: Option<f64>,
    font: Option<Font>,
    align: Option<Align>,
}

struct Pen {
    ctx: CanvasRenderingContext2d,
    tokens: SortedMap<&'static str, String>,
    /// Parsed paths, by the address and length of their data.
    glyphs: SortedMap<(usize, usize), Path2d>,
    state: PenState,
}

impl Pen {
    /// The value of a design token in the current theme.
    fn token(&mut self, name: &'static str) -> &str {
        if !self.tokens.contains_key(name) {
            let style = window().get_computed_style(&document_element()).ok().flatten();
            let value = style.and_then(|style| style.get_property_value(&format!("--{name}")).ok());
            self.tokens.insert(name, value.unwrap_or_default().replace('\n', " "));
        }
        &self.tokens[name]
    }

    /// Draws one of the picture's shapes on the canvas.
    fn draw(&mut self, op: &Op, scale: f64) -> Result<(), JsValue> {
        if self.state.alpha.replace(op.alpha) != Some(op.alpha) {
            self.ctx.set_global_alpha(op.alpha.min(1.0));
        }
        match &op.shape {
            Shape::Text { text, area, font, align } => self.draw_text(op, text, area, *font, *align),
            Shape::Glyph { path, at, scale: size, rotation } => {
                let (sin, cos) = if *rotation == 0.0 { (0.0, 1.0) } else { libm::sincos(*rotation) };
                let (a, b) = (cos * size * scale, sin * size * scale);
                self.ctx.set_transform(a, b, -b, a, at.0 * scale, at.1 * scale)?;
                let drawn = self.draw_glyph(op, path, *size);
                self.ctx.set_transform(scale, 0.0, 0.0, scale, 0.0, 0.0).and(drawn)
            }
            shape => {
                trace_path(&self.ctx, shape)?;
                if let Some(fill) = op.fill {
                    self.fill_with(fill, &|| op.bounds())?;
                    self.ctx.fill();
                }
                if let Some(stroke) = op.stroke {
                    self.stroke_with(stroke, 1.0)?;
                    self.ctx.stroke();
                }
                Ok(())
            }
        }
    }

    fn draw_glyph(&mut self, op: &Op, data: &'static str, size: f64) -> Result<(), JsValue> {
        let key = (data.as_ptr() as usize, data.len());
        if !self.glyphs.contains_key(&key) {
            self.glyphs.insert(key, Path2d::new_with_path_string(data)?);
        }
        if let Some(fill) = op.fill {
            self.fill_with(fill, &|| Rect::new(-1.0, -1.0, 2.0, 2.0))?;
            self.ctx.fill_with_path_2d(&self.glyphs[&key]);
        }
        if let Some(stroke) = op.stroke {
            self.stroke_with(stroke, size)?;
            self.ctx.stroke_with_path(&self.glyphs[&key]);
        }
        Ok(())
    }

    fn draw_text(&mut self, op: &Op, text: &str, area: &Rect, font: Font, align: Align) -> Result<(), JsValue> {
        if self.state.font.replace(font) != Some(font) {
            let css = format!("{} {:.2}px {}", if font.bold { 700 } else { 400 }, font.size, self.token(font.family));
            self.ctx.set_font(&css);
        }
        let (x, name) = match align {
            Align::Left => (area.x, "left"),
            Align::Center => (area.center(), "center"),
            Align::Right => (area.right(), "right"),
        };
        if self.state.align.replace(align) != Some(align) {
            self.ctx.set_text_align(name);
        }
        // This centers capitals and digits, which the "middle" baseline doesn't do in every browser.
        let y = area.middle() + font.size * 0.35;
        if let Some(fill) = op.fill {
            self.fill_with(fill, &|| *area)?;
            self.ctx.fill_text_with_max_width(text, x, y, area.w)?;
        }
        if let Some(stroke) = op.stroke {
            self.stroke_with(stroke, 1.0)?;
            self.ctx.stroke_text_with_max_width(text, x, y, area.w)?;
        }
        Ok(())
    }

    fn fill_with(&mut self, fill: Fill, bounds: &dyn Fn() -> Rect) -> Result<(), JsValue> {
        let (from, to) = match fill {
            Fill::Solid(color) => {
                if std::mem::replace(&mut self.state.fill, color) != color {
                    self.token(color);
                    self.ctx.set_fill_style_str(&self.tokens[color]);
                }
                return Ok(());
            }
            Fill::Down(from, to) | Fill::Across(from, to) => (from, to),
        };
        let area = bounds();
        let end = if matches!(fill, Fill::Down(..)) { (area.x, area.bottom()) } else { (area.right(), area.y) };
        let gradient = self.ctx.create_linear_gradient(area.x, area.y, end.0, end.1);
        gradient.add_color_stop(0.0, self.token(from))?;
        gradient.add_color_stop(1.0, self.token(to))?;
        self.ctx.set_fill_style_canvas_gradient(&gradient);
        self.state.fill = "";
        Ok(())
    }

    /// `size` is how many of the picture's units one unit of the path takes.
    fn stroke_with(&mut self, stroke: Stroke, size: f64) -> Result<(), JsValue> {
        if std::mem::replace(&mut self.state.stroke, stroke.color) != stroke.color {
            self.token(stroke.color);
            self.ctx.set_stroke_style_str(&self.tokens[stroke.color]);
        }
        let (width, dash) = (stroke.width / size, stroke.dash.map(|dash| dash.map(|length| length / size)));
        if self.state.width.replace(width) != Some(width) {
            self.ctx.set_line_width(width);
        }
        if std::mem::replace(&mut self.state.dash, dash) != dash {
            self.ctx.set_line_dash(&dash.map_or_else(Array::new, |[on, off]| Array::of2(&on.into(), &off.into())))?;
        }
        Ok(())
    }
}

/// Makes a shape the context's current path.
fn trace_path(ctx: &CanvasRenderingContext2d, shape: &Shape) -> Result<(), JsValue> {
    ctx.begin_path();
    match shape {
        Shape::Box(area, radii) => {
            // A box that's only rounded on its left, such as a partition's cap, can use its whole width for that.
            let max_width = if radii[1] + radii[2] == 0.0 { area.w } else { area.w / 2.0 };
            let max_radius = max_width.min(area.h / 2.0).max(0.0);
            let [a, b, c, d] = radii.map(|radius| radius.clamp(0.0, max_radius));
            if [a, a, a] == [b, c, d] {
                return ctx.round_rect_with_f64(area.x, area.y, area.w, area.h, a);
            }
            ctx.move_to(area.x + a, area.y);
            ctx.arc_to(area.right(), area.y, area.right(), area.bottom(), b)?;
            ctx.arc_to(area.right(), area.bottom(), area.x, area.bottom(), c)?;
            ctx.arc_to(area.x, area.bottom(), area.x, area.y, d)?;
            ctx.arc_to(area.x, area.y, area.right(), area.y, a)?;
            ctx.close_path();
        }
        Shape::Circle((x, y), radius) => ctx.arc(*x, *y, *radius, 0.0, TAU)?,
        Shape::Line(points) => {
            for (x, y) in points {
                ctx.line_to(*x, *y);
            }
        }
        Shape::Segments(segments) => {
            for [from, to] in segments {
                ctx.move_to(from.0, from.1);
                ctx.line_to(to.0, to.1);
            }
        }
        Shape::Glyph { .. } | Shape::Text { .. } => {}
    }
    Ok(())
}
