//! The display list: plain shapes that a canvas or an SVG can draw without knowing anything about Kafka.

use crate::stage::Rect;

/// A position in the picture's units.
pub type Point = (f64, f64);

/// The name of a design token in `tokens.css`, without the leading dashes.
pub type Color = &'static str;

/// An outline.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// A rectangle with corner radii, clockwise from the top left.
    Box(Rect, [f64; 4]),
    /// A circle with its center and radius.
    Circle(Point, f64),
    /// An open line through the points.
    Line(Vec<Point>),
    /// Separate straight segments.
    Segments(Vec<[Point; 2]>),
    /// An SVG path in its own coordinates. It's scaled, rotated by `rotation` radians, and then moved to `at`. The
    /// width of its stroke is in the picture's units.
    Glyph {
        /// The path data.
        path: &'static str,
        /// Where its origin goes.
        at: Point,
        /// How many units one unit of the path takes.
        scale: f64,
        /// Its clockwise rotation.
        rotation: f64,
    },
    /// One line of text, centered vertically in `area`. It must be squeezed if it's wider than `area`.
    Text {
        /// The text.
        text: String,
        /// The space that is reserved for it.
        area: Rect,
        /// Its font.
        font: Font,
        /// Its horizontal alignment in `area`.
        align: Align,
    },
}

/// A typeface, size, and weight.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Font {
    /// The token of its family: `font-ui`, `font-text`, or `font-mono`.
    pub family: &'static str,
    /// Its size in the picture's units.
    pub size: f64,
    /// Whether its weight is 700 instead of 400.
    pub bold: bool,
}

/// Horizontal alignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Align {
    /// At the left edge.
    Left,
    /// In the middle.
    Center,
    /// At the right edge.
    Right,
}

/// How a shape is filled.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fill {
    /// With one color.
    Solid(Color),
    /// With a gradient from the top of its bounds to the bottom.
    Down(Color, Color),
    /// With a gradient from the left of its bounds to the right.
    Across(Color, Color),
}

/// How a shape's outline is drawn. Caps and joins are always round.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stroke {
    /// Its color.
    pub color: Color,
    /// Its width.
    pub width: f64,
    /// The lengths of a dash and a gap.
    pub dash: Option<[f64; 2]>,
}

/// A shape that is filled and then stroked.
#[derive(Clone, Debug, PartialEq)]
pub struct Op {
    /// The outline.
    pub shape: Shape,
    /// Its fill.
    pub fill: Option<Fill>,
    /// Its stroke.
    pub stroke: Option<Stroke>,
    /// The opacity of both, from 0 to 1.
    pub alpha: f64,
}

impl Op {
    /// A rectangle that contains everything that the op draws. Glyph paths stay within 1.25 of their origin.
    pub fn bounds(&self) -> Rect {
        let around = |(x, y): Point, r: f64| Rect::new(x - r, y - r, 2.0 * r, 2.0 * r);
        let hull = |points: &mut dyn Iterator<Item = &Point>| {
            points.map(|point| around(*point, 0.0)).reduce(|all, next| all.around(&next)).unwrap_or_default()
        };
        let inner = match &self.shape {
            Shape::Box(rect, _) => *rect,
            Shape::Circle(at, r) => around(*at, *r),
            Shape::Line(points) => hull(&mut points.iter()),
            Shape::Segments(segments) => hull(&mut segments.iter().flatten()),
            Shape::Glyph { at, scale, rotation, .. } => around(*at, scale * if *rotation == 0.0 { 1.25 } else { 1.8 }),
            Shape::Text { area, font, .. } => area.grown(font.size * 0.25),
        };
        inner.grown(self.stroke.map_or(0.0, |stroke| stroke.width / 2.0))
    }
}
