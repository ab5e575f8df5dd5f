//! Writes a picture as SVG, for paper, thumbnails, and contact sheets.

use super::Picture;
use super::shapes::{Align, Color, Fill, Op, Point, Shape};
use crate::base::format::markup::escape_only;
use crate::stage::Rect;

/// A thumbnail leaves out these colors.
const DECORATION: [Color; 4] = ["fern", "shadow", "glass-shine", "dead"];

impl Picture {
    /// The picture as an `<svg>` element that gets its colors and fonts from the page's tokens.
    pub fn svg(&self) -> String {
        self.element(&self.ops, 10.0)
    }

    /// A much smaller `<svg>` element, without text or decoration.
    pub fn thumbnail(&self) -> String {
        let simplify = |op: &Op| {
            let fill = op.fill.map(|(Fill::Solid(color) | Fill::Down(color, _) | Fill::Across(_, color))| color);
            let is_decoration = fill.or(op.stroke.map(|it| it.color)).is_some_and(|it| DECORATION.contains(&it));
            let shape = match &op.shape {
                _ if is_decoration => return None,
                Shape::Segments(_) => return None,
                Shape::Glyph { scale, .. } | Shape::Circle(_, scale) if *scale < 7.0 => return None,
                Shape::Line(points) => Shape::Line(points.iter().step_by(2).chain(points.last()).copied().collect()),
                other => other.clone(),
            };
            Some(Op { shape, fill: fill.map(Fill::Solid), ..*op })
        };
        self.element(&self.ops.iter().filter(|op| !self.is_label(op)).filter_map(simplify).collect::<Vec<_>>(), 1.0)
    }

    /// The text that [`Self::thumbnail`] leaves out, as an `<svg>` element that goes on top of it.
    pub fn thumbnail_labels(&self) -> String {
        self.element(&self.ops.iter().filter(|op| self.is_label(op)).cloned().collect::<Vec<_>>(), 1.0)
    }

    /// Whether `op` is text, or the background of a label.
    fn is_label(&self, op: &Op) -> bool {
        match op.shape {
            Shape::Text { .. } => true,
            Shape::Box(area, _) => self.labels.iter().any(|it| it.area == area),
            _ => false,
        }
    }

    /// Coordinates are rounded to one part in `precision`.
    fn element(&self, ops: &[Op], precision: f64) -> String {
        let mut writer = Writer { precision, gradients: Vec::new() };
        let body: String = ops.iter().map(|op| writer.op(op)).collect();
        format!(
            "<svg viewBox='0 0 {:.0} {:.0}' fill='none' stroke-linecap='round' stroke-linejoin='round'>{}{body}</svg>",
            self.width,
            self.height,
            writer.gradients.concat()
        )
    }
}

struct Writer {
    precision: f64,
    gradients: Vec<String>,
}

impl Writer {
    fn number(&self, value: f64) -> f64 {
        // Adding zero turns -0 into 0.
        (value * self.precision).round() / self.precision + 0.0
    }

    fn point(&self, (x, y): Point) -> String {
        format!("{} {}", self.number(x), self.number(y))
    }

    fn fill(&mut self, fill: Fill) -> String {
        let (from, to, end) = match fill {
            Fill::Solid(color) => return format!("fill:var(--{color});"),
            Fill::Down(from, to) => (from, to, "x2='0' y2='1'"),
            Fill::Across(from, to) => (from, to, "x2='1'"),
        };
        let gradient = format!(
            "<linearGradient id='{from}-{to}' {end}><stop style='stop-color:var(--{from})'/>\
             <stop offset='1' style='stop-color:var(--{to})'/></linearGradient>"
        );
        if !self.gradients.contains(&gradient) {
            self.gradients.push(gradient);
        }
        // The color after the URL applies if the first picture with this ID is hidden.
        format!("fill:url(#{from}-{to}) var(--{to});")
    }

    fn outline(&self, r: Rect, [a, b, c, d]: [f64; 4]) -> String {
        let corner = |from: Point, radius: f64, to: Point| {
            if radius == 0.0 {
                return self.point(to);
            }
            format!("{}A{} 0 0 1 {}", self.point(from), self.point((radius, radius)), self.point(to))
        };
        let (right, bottom) = (r.right(), r.bottom());
        format!(
            "M{}L{}L{}L{}z",
            corner((r.x, r.y + a), a, (r.x + a, r.y)),
            corner((right - b, r.y), b, (right, r.y + b)),
            corner((right, bottom - c), c, (right - c, bottom)),
            corner((r.x + d, bottom), d, (r.x, bottom - d))
        )
    }

    /// Joins the segments that continue each other, because the static pages have a size budget.
    fn segments(&self, segments: &[[Point; 2]]) -> String {
        let (mut path, mut pen) = (String::new(), None);
        for &[from, to] in segments {
            if pen != Some(from) {
                path += &format!("M{}", self.point(from));
            }
            path += &format!(" {}", self.point(to));
            pen = Some(to);
        }
        path
    }

    fn op(&mut self, op: &Op) -> String {
        let mut style = op.fill.map(|fill| self.fill(fill)).unwrap_or_default();
        let scale = if let Shape::Glyph { scale, .. } = op.shape { scale } else { 1.0 };
        if let Some(stroke) = op.stroke {
            let width = (stroke.width / scale * 100.0).round() / 100.0;
            style += &format!("stroke:var(--{});stroke-width:{width};", stroke.color);
            style.extend(stroke.dash.map(|[on, off]| format!("stroke-dasharray:{on} {off};")));
        }
        if op.alpha < 1.0 {
            style += &format!("opacity:{:.2};", op.alpha);
        }
        let n = |value| self.number(value);
        let line =
            |points: &[Point]| format!("M{}", points.iter().map(|it| self.point(*it)).collect::<Vec<_>>().join(" "));
        let tag = match &op.shape {
            Shape::Box(r, radii) if radii.iter().all(|radius| *radius == radii[0]) => {
                format!(
                    "rect x='{}' y='{}' width='{}' height='{}' rx='{}'",
                    n(r.x),
                    n(r.y),
                    n(r.w),
                    n(r.h),
                    n(radii[0])
                )
            }
            Shape::Box(r, radii) => format!("path d='{}'", self.outline(*r, *radii)),
            Shape::Circle((x, y), r) => format!("circle cx='{}' cy='{}' r='{}'", n(*x), n(*y), n(*r)),
            Shape::Line(points) => format!("path d='{}'", line(points)),
            Shape::Segments(segments) => format!("path d='{}'", self.segments(segments)),
            Shape::Glyph { path, at, rotation, .. } => {
                let rotation =
                    if *rotation == 0.0 { String::new() } else { format!("rotate({})", n(rotation.to_degrees())) };
                format!("path d='{path}' transform='translate({}){rotation}scale({})'", self.point(*at), n(scale))
            }
            Shape::Text { text, area, font, align } => {
                let (x, anchor) = match align {
                    Align::Left => (area.x, ""),
                    Align::Center => (area.center(), " text-anchor='middle'"),
                    Align::Right => (area.right(), " text-anchor='end'"),
                };
                let (weight, y) = (if font.bold { "700 " } else { "" }, area.middle() + font.size * 0.36);
                let text = escape_only(text, &['&', '<']);
                return format!(
                    "<text x='{}' y='{}'{anchor} style='{style}font:{weight}{}px var(--{})'>{text}</text>",
                    n(x),
                    n(y),
                    n(font.size),
                    font.family
                );
            }
        };
        format!("<{tag} style='{}'/>", style.trim_end_matches(';'))
    }
}
