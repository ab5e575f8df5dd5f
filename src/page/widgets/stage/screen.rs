//! Keeps a player's picture on a canvas that fills its box.

use super::legend::RecentMarks;
use super::surface::Surface;
use crate::session::is_inside;
use gloo::utils::window;
use terrarium_model::picture::{Detail, Moment, Picture, Setup, TEXT, draw};
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;
use terrarium_model::stage::{Rect, Selection};
use terrarium_model::tour::Cast;
use wasm_bindgen::JsCast;
use web_sys::{HtmlCanvasElement, HtmlElement};

/// A message that is in flight for less than this many milliseconds would only flicker.
const FLICKER_MS: f64 = 90.0;

/// The smallest size of text on any screen, in CSS pixels.
const SMALLEST: f64 = 12.0;

/// Where the cast comes from.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Casting {
    /// The tour's cast while the playhead is inside the tour, and everyone at other times.
    #[default]
    Session,
    /// The tour's cast. Without a tour, the cast that explains this subject.
    Lesson(Subject),
    /// The cast that explains a subject, or everyone.
    Around(Option<Subject>),
    /// This cast, at all times.
    Fixed(Cast),
}

/// How the page wants the stage drawn.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Look {
    /// The size of the smallest text in CSS pixels.
    pub(crate) text: f64,
    /// How many times larger than its box the picture is.
    pub(crate) zoom: f64,
    pub(crate) detail: Detail,
    pub(crate) casting: Casting,
    /// Whether the learner is still looking for the cause of a problem.
    pub(crate) from_outside: bool,
    pub(crate) selected: Option<Selection>,
    /// Whether the user prefers reduced motion.
    pub(crate) still: bool,
}

impl Look {
    /// The actors that are on the stage now.
    pub(crate) fn cast(&self, player: &Player) -> Cast {
        let cast = match (&self.casting, player.tour()) {
            (Casting::Session, Some(tour)) if is_inside(tour, player.now()) => tour.cast.clone(),
            (Casting::Lesson(_), Some(tour)) => tour.cast.clone(),
            (Casting::Lesson(subject) | Casting::Around(Some(subject)), _) => Cast::around(subject),
            (Casting::Fixed(cast), _) => cast.clone(),
            (Casting::Session | Casting::Around(None), _) => Cast::everyone(),
        };
        Cast { from_outside: self.from_outside, ..cast }
    }

    /// Draws the player's current moment, at a size in the picture's units.
    pub(crate) fn draw(&self, player: &Player, width: f64, height: f64, moving: bool) -> Picture {
        let setup = Setup {
            width,
            height,
            detail: self.detail,
            cast: self.cast(player),
            selected: self.selected.clone(),
            still: self.still,
            blurred: player.playing() && player.hop_ms() < FLICKER_MS,
            moving,
        };
        draw(Moment::of(player), &setup)
    }
}

/// The size of the stage's smallest text, in a window of this size.
pub(crate) fn text_size((width, height): (f64, f64), is_lesson: bool, is_presented: bool) -> f64 {
    match () {
        () if width < 620.0 => SMALLEST,
        () if is_presented => (22.0 * (width / 1280.0).min(height / 720.0)).max(TEXT),
        () if is_lesson && width >= 1440.0 && height >= 800.0 => 14.0,
        () => TEXT,
    }
}

/// A canvas in a box. The box scrolls only if the picture is zoomed or can't be folded any further.
pub(crate) struct Screen {
    surface: Surface,
    host: HtmlElement,
    /// The look, the box's size, and the device pixel ratio of the last frame, if that frame is still valid.
    drawn: Option<(Look, (i32, i32), f64)>,
    /// The canvas's size in CSS pixels.
    size: (f64, f64),
    /// CSS pixels per unit.
    unit: f64,
    was_moving: bool,
    pub(crate) marks: RecentMarks,
    /// Counts the changes to what the rest of the page shows: the picture's rows, its names, and its legend.
    pub(crate) arrangements: u64,
}

impl Screen {
    /// Returns `None` if the canvas isn't in a box or has no 2D context.
    pub(crate) fn new(canvas: HtmlCanvasElement) -> Option<Self> {
        let host = canvas.parent_element()?.dyn_into().ok()?;
        let surface = Surface::new(canvas)?;
        Some(Self {
            surface,
            host,
            drawn: None,
            size: (0.0, 0.0),
            unit: 1.0,
            was_moving: false,
            marks: RecentMarks::default(),
            arrangements: 0,
        })
    }

    /// Whether this screen draws on `canvas`.
    pub(crate) fn is_on(&self, canvas: &HtmlCanvasElement) -> bool {
        self.surface.canvas() == canvas
    }

    /// Makes the next call of [`Self::show`] draw, even if the player is paused.
    pub(crate) fn invalidate(&mut self) {
        self.drawn = None;
    }

    /// Picks up a change of theme.
    pub(crate) fn restyle(&mut self) {
        self.surface.restyle();
        self.invalidate();
    }

    /// Brings the canvas up to date. Call this on every frame.
    pub(crate) fn show(&mut self, player: &Player, look: &Look, moving: bool) {
        self.show_picture(look, moving, &|width, height| look.draw(player, width, height, moving));
    }

    /// Like [`Self::show`], without a player. `draw` takes a size in the picture's units.
    pub(crate) fn show_picture(&mut self, look: &Look, moving: bool, draw: &dyn Fn(f64, f64) -> Picture) {
        let (room, ratio) = ((self.host.client_width(), self.host.client_height()), window().device_pixel_ratio());
        let is_current = self.drawn.as_ref().is_some_and(|drawn| (&drawn.0, drawn.1, drawn.2) == (look, room, ratio));
        if room.0 == 0 || room.1 == 0 || look.text == 0.0 || is_current && !moving && !self.was_moving {
            return;
        }
        (self.drawn, self.was_moving, self.unit) = (Some((look.clone(), room, ratio)), moving, look.text / TEXT);
        let (width, height) = (f64::from(room.0) * look.zoom, f64::from(room.1) * look.zoom);
        let mut picture = draw(width / self.unit, height / self.unit);
        // An audience can't scroll, so a picture that is too tall gets smaller text first.
        if picture.height * self.unit > height + 0.5 && look.text > SMALLEST {
            self.unit = (height / picture.height).max(SMALLEST / TEXT);
            picture = draw(width / self.unit, height / self.unit);
        }
        let size = (width.round(), (picture.height * self.unit).max(height).round());
        if !is_current || size != self.size {
            self.resize(size, room);
        }
        let has_new_marks = self.marks.update(&picture.legend, moving);
        let old = self.picture();
        self.arrangements += u64::from(has_new_marks || picture.rows != old.rows || picture.aliases != old.aliases);
        let pixels = ((size.0 * ratio).round() as u32, (size.1 * ratio).round() as u32);
        self.surface.paint(picture, pixels, self.unit * ratio, moving);
    }

    /// Sets the canvas's CSS size, and the size of its smallest text. If that zooms it, the middle of the visible part stays in place.
    fn resize(&mut self, size: (f64, f64), room: (i32, i32)) {
        let (room, before) = ((f64::from(room.0), f64::from(room.1)), std::mem::replace(&mut self.size, size));
        let middle =
            (f64::from(self.host.scroll_left()) + room.0 / 2.0, f64::from(self.host.scroll_top()) + room.1 / 2.0);
        let overflow = |size: f64, room: f64| if size > room { "auto" } else { "hidden" };
        // Only a computed style rejects changes.
        let _ = self
            .host
            .style()
            .set_property("overflow", &format!("{} {}", overflow(size.0, room.0), overflow(size.1, room.1)));
        self.surface.canvas().style().set_css_text(&format!(
            "width: {}px; height: {}px; font-size: {}px",
            size.0,
            size.1,
            self.unit * TEXT
        ));
        if before.0 > 0.0 && size.0 != before.0 && size.0 > room.0 {
            let by = size.0 / before.0;
            self.host.set_scroll_left((middle.0 * by - room.0 / 2.0) as i32);
            self.host.set_scroll_top((middle.1 * by - room.1 / 2.0) as i32);
        }
    }

    /// The picture that is on the canvas.
    pub(crate) fn picture(&self) -> &Picture {
        self.surface.picture()
    }

    /// Converts a position on the canvas from CSS pixels to the picture's units.
    pub(crate) fn to_units(&self, x: f64, y: f64) -> (f64, f64) {
        (x / self.unit, y / self.unit)
    }

    /// Converts an area of the picture to CSS pixels on the canvas.
    pub(crate) fn to_pixels(&self, Rect { x, y, w, h }: Rect) -> Rect {
        Rect::new(x * self.unit, y * self.unit, w * self.unit, h * self.unit)
    }

    /// Scrolls until an area, in CSS pixels, is visible.
    pub(crate) fn reveal(&self, area: Rect) {
        let area = area.grown(12.0);
        let nearest = |now: i32, from: f64, to: f64, room: i32| now.max(to as i32 - room).min(from as i32);
        self.host.set_scroll_left(nearest(self.host.scroll_left(), area.x, area.right(), self.host.client_width()));
        self.host.set_scroll_top(nearest(self.host.scroll_top(), area.y, area.bottom(), self.host.client_height()));
    }
}
