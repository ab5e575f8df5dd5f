//! Draws a sequence diagram as SVG. Rows and arrows carry their indexes, so the page can react to clicks.

use super::{Arrow, Diagram, Outage, Row, RowKind};
use crate::base::SimTime;
use crate::base::format::markup::escape_html;
use crate::base::reports::plain_text;
use std::fmt::Write as _;

const HEADER_HEIGHT: f64 = 46.0;
const ROW_HEIGHT: f64 = 38.0;
const FOLD_HEIGHT: f64 = 34.0;

/// The room on the left, for the times and the segments' colors.
const GUTTER: f64 = 62.0;

/// An estimate for text of 12 px.
const CHARACTER_WIDTH: f64 = 6.7;

/// The light theme's colors, for an image that has to work without the page's style sheets.
const IMAGE_STYLE: &str = "text{font:12px sans-serif;fill:#14201b}.name,.pill text,.headline{font-weight:700}\
.headline{font-size:18px}.role,.time,.fold text{fill:#56655e}.life{stroke:#b5c2bc;stroke-width:1.5}.hit{fill:none}\
.fold rect{fill:#f1f5f3}.pill rect{fill:#fff;stroke:#56655e}.cause rect{fill:#fde8e4;stroke:#b3261e}\
.cause text{fill:#b3261e}.arrow path{fill:none;stroke:#14201b;stroke-width:1.5}\
.label{paint-order:stroke;stroke:#fff;stroke-width:4px}.detect{fill:#e18a12}.agree{fill:#3d4b45}\
.resume{fill:#a3cfb8}.stuck{fill:#b3261e}";

impl Diagram {
    /// Returns the vertical center of each row, and the total height.
    pub fn row_positions(&self) -> (Vec<f64>, f64) {
        let mut bottom = HEADER_HEIGHT;
        let center = |row: &Row| {
            bottom += ROW_HEIGHT + if row.fold.is_some() { FOLD_HEIGHT } else { 0.0 };
            bottom - ROW_HEIGHT / 2.0
        };
        (self.rows.iter().map(center).collect(), bottom)
    }

    /// Returns the rows that fit a height. They're the first ones, unless that would leave out the row at `now`.
    pub fn excerpt(&self, now: SimTime, height: f64) -> Self {
        let mut excerpt = self.clone();
        let mut current = self.row_at(now).unwrap_or(0);
        while excerpt.row_positions().1 > height && excerpt.rows.len() > 2 {
            if current + 1 < excerpt.rows.len() {
                excerpt.rows.pop();
            } else {
                excerpt.rows.remove(0);
                excerpt.rows[0].fold = None;
                current -= 1;
            }
        }
        excerpt
    }

    /// Returns the elements of a drawing with this width.
    pub fn elements(&self, width: f64) -> String {
        let mut drawing = Drawing { diagram: self, width, svg: String::new() };
        let (centers, height) = self.row_positions();

        drawing.actors(height);
        for (index, (row, y)) in self.rows.iter().zip(&centers).enumerate() {
            drawing.row(index, row, *y, centers.get(index + 1).copied().unwrap_or(height));
        }
        drawing.svg
    }
}

impl Outage {
    /// Returns an SVG file with the causes, the headline, the bar, the waits, and the diagram.
    pub fn image(&self, causes: &str) -> String {
        const WIDTH: f64 = 720.0;
        let text = |class: &str, y: f64, text: &str| {
            format!(r#"<text class="{class}" y="{y}">{}</text>"#, escape_html(&plain_text(text).replace('*', "")))
        };
        let mut body = text("role", 12.0, causes) + &text("headline", 38.0, &self.headline);

        let (mut x, mut y) = (0.0, 104.0);
        for segment in &self.segments {
            let (class, wait) = (segment.kind.css_class(), &segment.wait);
            let width = WIDTH * wait.length(self.start + self.length).0 as f64 / self.length.0.max(1) as f64;
            let setting = wait.setting.as_ref().map(|it| format!(" {} is {}.", it.name, it.value_text()));
            let sentence = format!("{}: {}{}", segment.length_text(), wait.text, setting.unwrap_or_default());

            let _ = write!(body, r#"<rect class="{class}" x="{x:.1}" y="52" width="{width:.1}" height="28"/>"#);
            let _ = write!(body, r#"<rect class="{class}" y="{}" width="10" height="10"/>"#, y - 9.0);
            let _ = write!(body, r#"<g transform="translate(16)">{}</g>"#, text("", y, &sentence));
            (x, y) = (x + width, y + 20.0);
        }

        let (width, height) = (WIDTH + 140.0, y + self.diagram.row_positions().1 + 40.0);
        format!(
            r##"<svg xmlns="http://www.w3.org/2000/svg" viewBox="-20 -20 {width} {height}" width="{width}" height="{height}"><style>{IMAGE_STYLE}</style><rect x="-20" y="-20" width="100%" height="100%" fill="#fff"/>{body}<g transform="translate(0 {y})">{}</g></svg>"##,
            self.diagram.elements(WIDTH)
        )
    }
}

/// Writing to a string can't fail, so the results are ignored.
struct Drawing<'a> {
    diagram: &'a Diagram,
    width: f64,
    svg: String,
}

impl Drawing<'_> {
    fn x(&self, actor: usize) -> f64 {
        GUTTER + (self.width - GUTTER) * (actor as f64 + 0.5) / self.diagram.actors.len() as f64
    }

    /// Returns the center and the width of some text, moved as far as it takes to fit.
    fn fit(&self, center: f64, text: &str) -> (f64, f64) {
        let width = (text.chars().count() as f64 * CHARACTER_WIDTH + 16.0).min(self.width - GUTTER);
        (center.max(GUTTER + width / 2.0).min(self.width - width / 2.0), width)
    }

    fn centered(&mut self, class: &str, (x, y): (f64, f64), text: &str) {
        let text = escape_html(text);
        let _ = write!(self.svg, r#"<text class="{class}" x="{x:.1}" y="{y:.1}" text-anchor="middle">{text}</text>"#);
    }

    fn actors(&mut self, height: f64) {
        for (index, actor) in self.diagram.actors.iter().enumerate() {
            let x = self.x(index);
            self.centered("name", (x, 20.0), &actor.name);
            self.centered("role", (x, 36.0), &actor.role);
            let _ = write!(self.svg, r#"<path class="life" d="M{x:.1} {HEADER_HEIGHT}V{height}"/>"#);
        }
    }

    fn row(&mut self, index: usize, row: &Row, y: f64, next_y: f64) {
        let (top, width) = (y - ROW_HEIGHT / 2.0, self.width);
        if let Some(text) = &row.fold {
            let (y, length) = (top - FOLD_HEIGHT + 6.0, width - GUTTER);
            let _ = write!(self.svg, r#"<g class="fold"><rect x="{GUTTER}" y="{y}" width="{length}" height="22"/>"#);
            self.centered("", (GUTTER + length / 2.0, y + 15.0), text);
            self.svg += "</g>";
        }
        if let Some(kind) = row.segment {
            let (class, x, height) = (kind.css_class(), GUTTER - 12.0, next_y - y);
            let _ = write!(self.svg, r#"<rect class="{class}" x="{x}" y="{y}" width="5" height="{height}"/>"#);
        }

        let seconds = row.at.0 as f64 / 1e6;
        let _ = write!(
            self.svg,
            r#"<g data-row="{index}"><rect class="hit" y="{top}" width="{width}" height="{ROW_HEIGHT}"/><text class="time" x="44" y="{}" text-anchor="end">{seconds:.2}</text>"#,
            y + 4.0
        );
        match &row.arrows[..] {
            [] => self.pill(row, y),
            arrows => self.arrows(arrows, &row.text, y),
        }
        self.svg += "</g>";
    }

    fn pill(&mut self, row: &Row, y: f64) {
        let center = row.actor.map_or((self.width + GUTTER) / 2.0, |actor| self.x(actor));
        let (x, width) = self.fit(center, &row.text);
        let class = if row.kind == RowKind::Cause { "pill cause" } else { "pill" };

        let (left, top) = (x - width / 2.0, y - 10.0);
        let _ = write!(
            self.svg,
            r#"<g class="{class}"><rect x="{left:.1}" y="{top}" width="{width:.1}" height="20" rx="10"/>"#
        );
        self.centered("", (x, y + 4.0), &row.text);
        self.svg += "</g>";
    }

    fn arrows(&mut self, arrows: &[Arrow], text: &str, y: f64) {
        let (x, _) = self.fit((self.x(arrows[0].from) + self.x(arrows[0].to)) / 2.0, text);
        self.centered("label", (x, y - 4.0), text);

        for (index, arrow) in arrows.iter().enumerate() {
            let (from, to, y) = (self.x(arrow.from), self.x(arrow.to), y + 3.0 + 9.0 * index as f64);
            let (back, dash) = (if to > from { -6.0 } else { 6.0 }, if index > 0 { "4 3" } else { "none" });
            let _ = write!(
                self.svg,
                r#"<g class="arrow" data-arrow="{index}"><rect class="hit" x="{:.1}" y="{}" width="{:.1}" height="9"/><path d="M{from:.1} {y}H{to:.1}" stroke-dasharray="{dash}"/><path d="M{:.1} {}L{to:.1} {y}l{back} 3.5"/></g>"#,
                from.min(to),
                y - 4.5,
                (to - from).abs(),
                to + back,
                y - 3.5
            );
        }
    }
}
