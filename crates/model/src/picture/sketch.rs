//! Collects shapes and labels, and places the labels so that none of them overlap.

use super::shapes::{Align, Color, Fill, Font, Op, Point, Shape, Stroke};
use super::{Label, MIN_FONT_SIZE, Mark, Picture, Reading};
use crate::base::Sort;
use crate::stage::{Rect, Selection};

/// The abbreviations to try, in order, before truncating a label.
const ABBREVIATIONS: &[(&str, &str)] = &[
    ("acknowledged", "acked"),
    ("Poll due in", "Poll due:"),
    ("Poll due:", "Due in"),
    ("Nothing sent yet", "None sent"),
    ("Waiting for the assignment", "Syncing"),
    ("Waiting for ack", "No ack yet"),
    ("Waiting for members", "Forming"),
    ("Waiting for ", "Waiting "),
    ("Waiting to retry", "Retrying"),
    ("Computing the assignment", "Assigning"),
    ("Rebalancing: ", ""),
    (" times out in ", ": "),
    ("Not running", "Down"),
    ("Left the group", "Left group"),
    ("Too slow to poll", "Too slow"),
    ("No offset found", "No offset"),
    ("Can't deserialize", "Bad format"),
    ("Not authorized", "Denied"),
    ("No coordinator", "No coord."),
    ("Still reading", "Reading"),
    (" per record", " each"),
    (" records failed", " failed"),
    (" record failed", " failed"),
    ("Group coordinator", "Coordinator"),
    ("Share consumer", "Consumer"),
    ("Advertises ", ""),
    (" written", ""),
    ("heartbeat: ", "beats: "),
    ("MirrorMaker ", ""),
    ("Candidate", "Electing"),
    (" copied", ""),
    ("-value", ""),
];

/// How much a label matters. When two labels want the same space, the lower rank gets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// A name or a fault. The layout must leave room for it.
    Essential,
    /// An actor's status, or a number. The layout must leave room for it too.
    Status,
    /// The name of a message or a mark. This and the ranks after it are left out once the picture has enough words.
    Tag,
    /// An explanation.
    Extra,
    /// Something that the picture already implies.
    Minor,
}

/// A label that hasn't been placed yet.
#[derive(Clone, Debug)]
pub(super) struct Text {
    text: String,
    /// What it says instead if it doesn't fit.
    fallback: Option<String>,
    font: Font,
    color: Color,
    background: Option<Color>,
    padding: f64,
    rank: Rank,
    term: Option<&'static str>,
    is_cut: bool,
    is_exempt_from_limit: bool,
    /// What it says, once it has been placed.
    readings: Vec<Reading>,
}

impl Text {
    pub(super) fn new(text: impl ToString, rank: Rank) -> Self {
        let font = Font { family: "font-ui", size: MIN_FONT_SIZE, bold: false };
        Self {
            text: text.to_string(),
            fallback: None,
            font,
            color: "ink-2",
            background: None,
            padding: 0.0,
            rank,
            term: None,
            is_cut: false,
            is_exempt_from_limit: false,
            readings: Vec::new(),
        }
    }

    pub(super) fn bold(mut self, color: Color) -> Self {
        self.font.bold = true;
        self.color = color;
        self
    }

    pub(super) fn color(self, color: Color) -> Self {
        Self { color, ..self }
    }

    pub(super) fn size(mut self, size: f64) -> Self {
        self.font.size = size.max(MIN_FONT_SIZE);
        self
    }

    pub(super) fn family(mut self, family: &'static str) -> Self {
        self.font.family = family;
        self
    }

    /// Bold text on a rounded background.
    pub(super) fn pill(self, color: Color, background: Color) -> Self {
        Self { background: Some(background), padding: 7.0, ..self.bold(color) }
    }

    /// Text that hides the wire behind it.
    pub(super) fn with_background(self, background: Color) -> Self {
        Self { background: Some(background), padding: 2.0, ..self }
    }

    /// The same without a margin, for lines of text that are close together.
    pub(super) fn with_tight_background(self, background: Color) -> Self {
        Self { background: Some(background), ..self }
    }

    pub(super) fn term(self, term: &'static str) -> Self {
        Self { term: Some(term), ..self }
    }

    /// Notes that it gives the value of a script function.
    pub(super) fn with_reading(mut self, call: String, value: impl ToString) -> Self {
        self.readings.push(Reading::Value(call, value.to_string()));
        self
    }

    /// Gives it a version with fewer details, for when there's no room.
    pub(super) fn with_fallback(self, fallback: impl ToString) -> Self {
        Self { fallback: Some(fallback.to_string()), ..self }
    }

    /// Exempts a record's name or an offset from the limit on words.
    pub(super) fn exempt_from_limit(self) -> Self {
        Self { is_exempt_from_limit: true, ..self }
    }

    /// Breaks it into lines that fit a width.
    pub(super) fn wrapped(self, width: f64) -> Vec<Self> {
        let mut lines: Vec<Self> = Vec::new();
        for word in self.text.split_whitespace() {
            let longer = lines.last().map(|line| Self { text: format!("{} {word}", line.text), ..self.clone() });
            match longer.filter(|line| line.width() <= width).zip(lines.last_mut()) {
                Some((longer, last)) => *last = longer,
                None => lines.push(Self { text: word.into(), ..self.clone() }.fit_width(width)),
            }
        }
        lines
    }

    /// Notes that it gives an offset.
    pub(super) fn offset(mut self, offset: i64) -> Self {
        self.readings.push(Reading::Offset(offset));
        self
    }

    /// Notes that it counts things that aren't drawn.
    pub(super) fn omits(mut self, subject: &str, count: usize) -> Self {
        self.readings.push(Reading::Omitted(subject.into(), count));
        self
    }

    /// Makes the text fit: first by going down to the smallest size, then with its fallback or shorter words, and then by
    /// cutting out its middle.
    pub(super) fn fit_width(mut self, width: f64) -> Self {
        self.font.size = (self.font.size * width / self.width()).floor().clamp(MIN_FONT_SIZE, self.font.size);
        if let Some(fallback) = self.fallback.take().filter(|_| self.width() > width) {
            self.text = fallback;
        }
        let mut shorter = ABBREVIATIONS.iter();
        while self.width() > width
            && let Some((long, short)) = shorter.next()
        {
            self.text = self.text.replace(long, short);
        }
        if self.width() <= width {
            return self;
        }
        self.is_cut = true;
        let letters: Vec<char> = self.text.chars().collect();
        let mut kept = letters.len().min((width / 4.0) as usize);
        // Names differ at their ends, and sentences at their starts.
        let is_name = !letters.contains(&' ');
        while self.width() > width && kept > 1 {
            kept -= 1;
            let tail = if is_name { kept / 3 } else { 0 };
            self.text = letters[..kept - tail].iter().chain(&['…']).chain(&letters[letters.len() - tail..]).collect();
        }
        self
    }

    /// An estimate of its width. The painter can't measure fonts, so a canvas squeezes text that turns out wider.
    pub(super) fn width(&self) -> f64 {
        let em = |letter: char| match letter {
            _ if self.font.family == "font-mono" => 0.61,
            'i' | 'j' | 'l' | 'I' | '.' | ',' | ':' | '\'' | '·' | ' ' => 0.27,
            'f' | 'r' | 't' | '-' | '/' | '(' | ')' => 0.38,
            'c' | 's' | 'z' | '_' => 0.48,
            'm' | 'w' | 'M' | 'W' | '…' | '←' | '→' => 0.9,
            'A'..='Z' => 0.66,
            ' '..='~' => 0.59,
            _ => 1.0,
        };
        let bold = if self.font.bold && self.font.family != "font-mono" { 1.07 } else { 1.0 };
        let serif = if self.font.family == "font-text" { 1.05 } else { 1.0 };
        self.text.chars().map(em).sum::<f64>() * self.font.size * bold * serif + self.padding * 2.0
    }

    /// The space that it takes when it's anchored at a point.
    pub(super) fn area(&self, (x, y): Point, align: Align) -> Rect {
        let (w, h) = (self.width(), self.font.size + self.padding);
        let left = match align {
            Align::Left => x,
            Align::Center => x - w / 2.0,
            Align::Right => x - w,
        };
        Rect::new(left, y - h / 2.0, w, h)
    }
}

/// Whether a label counts toward a level's limit. Numbers and chips such as `P0` don't.
pub fn has_words(text: &str) -> bool {
    text.chars().filter(|letter| letter.is_alphabetic()).count() > 1
}

/// A label with the places where it may go, best first.
struct LabelRequest {
    text: Text,
    places: Vec<(Rect, Align)>,
    is_placed: bool,
}

/// A picture in the making.
pub(super) struct Sketch {
    pub(super) picture: Picture,
    alpha: f64,
    label_requests: Vec<LabelRequest>,
    /// The marks that labels and paused messages avoid, besides records and text.
    pub(super) badges: Vec<Rect>,
    /// How many ops go behind the labels. The rest are messages, which pass over them.
    background_op_count: Option<usize>,
}

pub(super) fn rounded(rect: Rect, radius: f64) -> Shape {
    Shape::Box(rect, [radius.min(rect.w / 2.0).min(rect.h / 2.0).max(0.0); 4])
}

pub(super) fn square((x, y): Point, size: f64) -> Rect {
    Rect::new(x - size / 2.0, y - size / 2.0, size, size)
}

pub(super) fn glyph(path: &'static str, at: Point, scale: f64) -> Shape {
    Shape::Glyph { path, at, scale, rotation: 0.0 }
}

pub(super) fn lerp(from: f64, to: f64, fraction: f64) -> f64 {
    from + (to - from) * fraction
}

pub(super) fn smoothstep(fraction: f64) -> f64 {
    let fraction = fraction.clamp(0.0, 1.0);
    fraction * fraction * (3.0 - 2.0 * fraction)
}

impl Sketch {
    pub(super) fn new(width: f64, height: f64) -> Self {
        Self {
            picture: Picture { width, height, ..Picture::default() },
            alpha: 1.0,
            label_requests: Vec::new(),
            badges: Vec::new(),
            background_op_count: None,
        }
    }

    pub(super) fn push_op(&mut self, shape: Shape, fill: Option<Fill>, stroke: Option<Stroke>) {
        if self.alpha > 0.0 {
            self.picture.ops.push(Op { shape, fill, stroke, alpha: self.alpha });
        }
    }

    pub(super) fn fill(&mut self, shape: Shape, color: Color) {
        self.push_op(shape, Some(Fill::Solid(color)), None);
    }

    pub(super) fn stroke(&mut self, shape: Shape, color: Color, width: f64) {
        self.push_op(shape, None, Some(Stroke { color, width, dash: None }));
    }

    pub(super) fn dash(&mut self, shape: Shape, color: Color, width: f64, dash: [f64; 2]) {
        self.push_op(shape, None, Some(Stroke { color, width, dash: Some(dash) }));
    }

    /// Fills a shape and outlines it.
    pub(super) fn paint(&mut self, shape: Shape, fill: Color, color: Color, width: f64) {
        self.push_op(shape, Some(Fill::Solid(fill)), Some(Stroke { color, width, dash: None }));
    }

    pub(super) fn faded(&mut self, alpha: f64, draw: impl FnOnce(&mut Self)) {
        let before = self.alpha;
        self.alpha *= alpha.clamp(0.0, 1.0);
        draw(self);
        self.alpha = before;
    }

    /// A raised surface. Its shadow is a shifted copy, because blurs are too slow without a GPU.
    pub(super) fn card(&mut self, rect: Rect, radius: f64, fill: Color, line: Color) {
        self.faded(0.07, |sketch| {
            sketch.fill(rounded(Rect { y: rect.y + 3.0, ..rect }.grown(1.0), radius + 1.0), "shadow")
        });
        self.paint(rounded(rect, radius), fill, line, 1.2);
    }

    /// Writes text that is part of a mark, and so moves with it.
    pub(super) fn write(&mut self, text: Text, at: Point) {
        self.emit(text.area(at, Align::Center), Align::Center, text);
    }

    fn emit(&mut self, area: Rect, align: Align, text: Text) {
        let padding = text.padding;
        for reading in text.readings {
            self.add_reading(reading);
        }
        if text.text.strip_prefix('+').is_some_and(|count| count.parse::<u64>().is_ok()) {
            self.add_to_legend(Mark::More);
        }
        if let Some(background) = text.background {
            self.fill(rounded(area, area.h), background);
        }
        let align = if text.background.is_some() { Align::Center } else { align };
        let area = Rect::new(area.x + padding, area.y, area.w - 2.0 * padding, area.h);
        self.fill(Shape::Text { text: text.text, area, font: text.font, align }, text.color);
    }

    pub(super) fn label(&mut self, text: Text, at: Point, align: Align) {
        self.label_among(text, &[(at, align)]);
    }

    /// Asks for a label at the first of these places that is free.
    pub(super) fn label_among(&mut self, text: Text, places: &[(Point, Align)]) {
        let (width, height) = (self.picture.width, self.picture.height);
        let inside = |&(at, align): &(Point, Align)| {
            let area = text.area(at, align);
            (
                Rect { x: area.x.min(width - area.w - 2.0).max(2.0), y: area.y.min(height - area.h).max(0.0), ..area },
                align,
            )
        };
        if !text.text.is_empty() {
            let places = places.iter().map(inside).collect();
            self.label_requests.push(LabelRequest { text, places, is_placed: false });
        }
    }

    pub(super) fn add_actor(&mut self, selection: Selection, area: Rect) {
        self.picture.actors.push((selection, area));
    }

    pub(super) fn add_name(&mut self, name: impl ToString) {
        self.picture.names.push(name.to_string());
    }

    /// Notes that these script functions can be read from the picture.
    pub(super) fn add_readable(&mut self, functions: &[&str], argument: &dyn std::fmt::Display) {
        self.picture.readable.extend(functions.iter().map(|function| format!("{function}({argument})")));
    }

    pub(super) fn add_reading(&mut self, reading: Reading) {
        if let Reading::Value(call, _) = &reading {
            self.picture.readable.push(call.clone());
        }
        self.picture.readings.push(reading);
    }

    /// Everything drawn from now on goes in front of the labels.
    pub(super) fn begin_foreground(&mut self) {
        self.background_op_count = Some(self.picture.ops.len());
    }

    pub(super) fn behind_labels(&mut self, draw: impl FnOnce(&mut Self)) {
        let mut front = self.picture.ops.split_off(self.background_op_count.unwrap_or(self.picture.ops.len()));
        draw(self);
        self.begin_foreground();
        self.picture.ops.append(&mut front);
    }

    /// Draws in front of only the first `index` ops, which must be behind the labels.
    pub(super) fn insert(&mut self, index: usize, draw: impl FnOnce(&mut Self)) {
        let mut front = self.picture.ops.split_off(index);
        draw(self);
        self.background_op_count = self.background_op_count.map(|behind| behind + self.picture.ops.len() - index);
        self.picture.ops.append(&mut front);
    }

    pub(super) fn add_to_legend(&mut self, mark: Mark) {
        if let Err(index) = self.picture.legend.binary_search(&mark) {
            self.picture.legend.insert(index, mark);
        }
    }

    /// Gives each label so far its first free place, by rank, and returns those places. They don't change afterward.
    pub(super) fn place_labels(&mut self) -> Vec<Rect> {
        self.label_requests.order_by_key(|request| (!request.is_placed, request.text.rank, request.places.len() > 1));
        let mut taken: Vec<Rect> = Vec::new();
        for request in &mut self.label_requests {
            if !std::mem::replace(&mut request.is_placed, true) {
                let mut free = request.places.iter().filter(|(area, _)| !taken.iter().any(|it| it.overlaps(area)));
                let is_clear = |(area, _): &&(Rect, Align)| {
                    let mut marks = self.picture.records.iter().map(|(_, tile)| tile).chain(&self.badges);
                    request.places.len() == 1 || !marks.any(|mark| mark.grown(-3.0).overlaps(area))
                };
                request.places = free.clone().find(is_clear).or_else(|| free.next()).copied().into_iter().collect();
            }
            taken.extend(request.places.iter().map(|(area, _)| *area));
        }
        taken
    }

    /// Draws the labels. Optional ones stop once `max_labels` different labels have words.
    pub(super) fn finish(mut self, max_labels: usize) -> Picture {
        self.place_labels();
        let mut requests = std::mem::take(&mut self.label_requests);
        requests.order_by_key(|request| request.text.rank);
        let mut prose_count = 0;
        self.behind_labels(|sketch| {
            for LabelRequest { text, places, .. } in requests {
                let is_optional = text.rank > Rank::Status;
                let is_prose = !text.is_exempt_from_limit
                    && has_words(&text.text)
                    && sketch.picture.labels.iter().all(|it| it.text != text.text);
                match places.first() {
                    Some(_) if is_optional && is_prose && prose_count >= max_labels => {}
                    Some(&(area, align)) => {
                        prose_count += usize::from(is_prose);
                        let is_error = text.color == "bad" || text.background == Some("bad");
                        let Text { term, is_cut, .. } = text;
                        sketch.picture.labels.push(Label {
                            text: text.text.clone(),
                            area,
                            term,
                            is_cut,
                            is_error,
                            is_prose,
                        });
                        sketch.emit(area, align, text);
                    }
                    None if is_optional => {}
                    None => sketch.picture.dropped.push(text.text),
                }
            }
        });
        self.picture
    }
}
