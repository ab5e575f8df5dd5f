//! Keeps a player's picture on a canvas that fills its box.

use super::legend::RecentMarks;
use super::surface::Surface;
use crate::base::SimTime;
use crate::session::is_within_tour;
use gloo::utils::window;
use terrarium_model::picture::{Detail, MIN_FONT_SIZE, Moment, Picture, Setup, Spotlight, draw};
use terrarium_model::playback::Player;
use terrarium_model::presentation::Subject;
use terrarium_model::stage::{Rect, Selection};
use terrarium_model::tour::Cast;
use wasm_bindgen::JsCast;
use web_sys::{HtmlCanvasElement, HtmlElement};

/// A message that is in flight for less than this many milliseconds would only flicker.
const FLICKER_MS: f64 = 90.0;

/// The smallest size of text on any screen, in CSS pixels.
const MIN_TEXT_SIZE: f64 = 12.0;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum CastSource {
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
pub(crate) struct StageOptions {
    /// The size of the smallest text in CSS pixels.
    pub(crate) text_size: f64,
    /// How many times larger than its box the picture is.
    pub(crate) zoom: f64,
    pub(crate) detail: Detail,
    pub(crate) cast_source: CastSource,
    /// Whether the learner is still looking for the cause of a problem.
    pub(crate) hides_causes: bool,
    pub(crate) selected: Option<Selection>,
    /// The start and the end of the episode that's on screen.
    pub(crate) episode: Option<(SimTime, SimTime)>,
    pub(crate) spotlight: Option<Spotlight>,
    pub(crate) has_position_handles: bool,
    pub(crate) reduced_motion: bool,
}

impl StageOptions {
    /// The actors that are on the stage now.
    pub(crate) fn cast(&self, player: &Player) -> Cast {
        let cast = match (&self.cast_source, player.tour()) {
            (CastSource::Session, Some(tour)) if is_within_tour(tour, player.now()) => tour.cast.clone(),
            (CastSource::Lesson(_), Some(tour)) => tour.cast.clone(),
            (CastSource::Lesson(subject) | CastSource::Around(Some(subject)), _) => Cast::around(subject),
            (CastSource::Fixed(cast), _) => cast.clone(),
            (CastSource::Session | CastSource::Around(None), _) => Cast::everyone(),
        };
        Cast { from_outside: self.hides_causes, ..cast }
    }

    /// Draws the player's current moment, at a size in the picture's units.
    pub(crate) fn draw(&self, player: &Player, width: f64, height: f64, is_moving: bool) -> Picture {
        let setup = Setup {
            width,
            height,
            detail: self.detail,
            cast: self.cast(player),
            selected: self.selected.clone(),
            episode: self.episode,
            spotlight: self.spotlight.clone(),
            has_position_handles: self.has_position_handles,
            has_reduced_motion: self.reduced_motion,
            is_blurred: player.playing() && player.hop_ms() < FLICKER_MS,
            is_moving,
        };
        draw(Moment::of(player), &setup)
    }
}

/// The size of the stage's smallest text, in a window of this size.
pub(crate) fn text_size((width, height): (f64, f64), is_lesson: bool, is_presented: bool) -> f64 {
    match () {
        () if width < 620.0 => MIN_TEXT_SIZE,
        () if is_presented => (22.0 * (width / 1280.0).min(height / 720.0)).max(MIN_FONT_SIZE),
        () if is_lesson && width >= 1440.0 && height >= 800.0 => 14.0,
        () => MIN_FONT_SIZE,
    }
}

/// Returns the actors that the stage's buttons are placed on.
fn fixed_actors(picture: &Picture) -> impl Iterator<Item = &(Selection, Rect)> {
    let has_button =
        |actor: &Selection| matches!(actor, Selection::Broker(_) | Selection::Client(_) | Selection::Group(_));
    picture.actors.iter().filter(move |(actor, _)| has_button(actor))
}

/// A canvas in a box. The box scrolls only if the picture is zoomed or can't be folded any further.
pub(crate) struct Screen {
    surface: Surface,
    container: HtmlElement,
    /// The look, the box's size, and the device pixel ratio of the last frame, if that frame is still valid.
    last_frame: Option<(StageOptions, (i32, i32), f64)>,
    /// The canvas's size in CSS pixels.
    size: (f64, f64),
    /// CSS pixels per unit.
    pixels_per_unit: f64,
    was_moving: bool,
    pub(crate) marks: RecentMarks,
    /// Counts the changes to what the rest of the page shows: the picture's actors, rows, names, and legend.
    pub(crate) layout_version: u64,
}

impl Screen {
    /// Returns `None` if the canvas isn't in a box or has no 2D context.
    pub(crate) fn new(canvas: HtmlCanvasElement) -> Option<Self> {
        let container = canvas.parent_element()?.dyn_into().ok()?;
        let surface = Surface::new(canvas)?;
        Some(Self {
            surface,
            container,
            last_frame: None,
            size: (0.0, 0.0),
            pixels_per_unit: 1.0,
            was_moving: false,
            marks: RecentMarks::default(),
            layout_version: 0,
        })
    }

    /// Whether this screen draws on `canvas`.
    pub(crate) fn is_on(&self, canvas: &HtmlCanvasElement) -> bool {
        self.surface.canvas() == canvas
    }

    /// Makes the next call of [`Self::show`] draw, even if the player is paused.
    pub(crate) fn invalidate(&mut self) {
        self.last_frame = None;
    }

    /// Picks up a change of theme.
    pub(crate) fn restyle(&mut self) {
        self.surface.restyle();
        self.invalidate();
    }

    /// Brings the canvas up to date. Call this on every frame.
    pub(crate) fn show(&mut self, player: &Player, options: &StageOptions, is_moving: bool) {
        self.show_picture(options, is_moving, &|width, height| options.draw(player, width, height, is_moving));
    }

    /// Like [`Self::show`], without a player. `draw` takes a size in the picture's units.
    pub(crate) fn show_picture(&mut self, options: &StageOptions, is_moving: bool, draw: &dyn Fn(f64, f64) -> Picture) {
        let (container_size, ratio) =
            ((self.container.client_width(), self.container.client_height()), window().device_pixel_ratio());
        let is_current = self
            .last_frame
            .as_ref()
            .is_some_and(|frame| (&frame.0, frame.1, frame.2) == (options, container_size, ratio));
        if container_size.0 == 0
            || container_size.1 == 0
            || options.text_size == 0.0
            || is_current && !is_moving && !self.was_moving
        {
            return;
        }
        self.last_frame = Some((options.clone(), container_size, ratio));
        self.was_moving = is_moving;
        self.pixels_per_unit = options.text_size / MIN_FONT_SIZE;
        let (width, height) = (f64::from(container_size.0) * options.zoom, f64::from(container_size.1) * options.zoom);
        let mut picture = draw(width / self.pixels_per_unit, height / self.pixels_per_unit);
        // An audience can't scroll, so a picture that is too tall gets smaller text first.
        if picture.height * self.pixels_per_unit > height + 0.5 && options.text_size > MIN_TEXT_SIZE {
            self.pixels_per_unit = (height / picture.height).max(MIN_TEXT_SIZE / MIN_FONT_SIZE);
            picture = draw(width / self.pixels_per_unit, height / self.pixels_per_unit);
        }
        let size = (width.round(), (picture.height * self.pixels_per_unit).max(height).round());
        if !is_current || size != self.size {
            self.resize(size, container_size);
        }
        let has_new_marks = self.marks.update(&picture.legend, is_moving);
        let old = self.picture();
        let has_moved =
            !fixed_actors(&picture).eq(fixed_actors(old)) || picture.position_handles != old.position_handles;
        self.layout_version +=
            u64::from(has_new_marks || has_moved || picture.rows != old.rows || picture.aliases != old.aliases);
        let pixels = ((size.0 * ratio).round() as u32, (size.1 * ratio).round() as u32);
        self.surface.paint(picture, pixels, self.pixels_per_unit * ratio, is_moving);
    }

    /// Sets the canvas's CSS size, and the size of its smallest text. If that zooms it, the middle of the visible part
    /// stays in place.
    fn resize(&mut self, size: (f64, f64), container_size: (i32, i32)) {
        let (container_size, before) =
            ((f64::from(container_size.0), f64::from(container_size.1)), std::mem::replace(&mut self.size, size));
        let middle = (
            f64::from(self.container.scroll_left()) + container_size.0 / 2.0,
            f64::from(self.container.scroll_top()) + container_size.1 / 2.0,
        );
        let overflow = |size: f64, available: f64| if size > available { "auto" } else { "hidden" };
        // Only a computed style rejects changes.
        let _ = self.container.style().set_property(
            "overflow",
            &format!("{} {}", overflow(size.0, container_size.0), overflow(size.1, container_size.1)),
        );
        self.surface.canvas().style().set_css_text(&format!(
            "width: {}px; height: {}px; font-size: {}px",
            size.0,
            size.1,
            self.pixels_per_unit * MIN_FONT_SIZE
        ));
        if before.0 > 0.0 && size.0 != before.0 && size.0 > container_size.0 {
            let factor = size.0 / before.0;
            self.container.set_scroll_left((middle.0 * factor - container_size.0 / 2.0) as i32);
            self.container.set_scroll_top((middle.1 * factor - container_size.1 / 2.0) as i32);
        }
    }

    /// The picture that is on the canvas.
    pub(crate) fn picture(&self) -> &Picture {
        self.surface.picture()
    }

    /// Converts a position on the canvas from CSS pixels to the picture's units.
    pub(crate) fn to_units(&self, x: f64, y: f64) -> (f64, f64) {
        (x / self.pixels_per_unit, y / self.pixels_per_unit)
    }

    /// Converts an area of the picture to CSS pixels on the canvas.
    pub(crate) fn to_pixels(&self, Rect { x, y, w, h }: Rect) -> Rect {
        Rect::new(
            x * self.pixels_per_unit,
            y * self.pixels_per_unit,
            w * self.pixels_per_unit,
            h * self.pixels_per_unit,
        )
    }

    /// Scrolls until an area, in CSS pixels, is visible.
    pub(crate) fn scroll_into_view(&self, area: Rect) {
        let area = area.grown(12.0);
        let nearest =
            |scroll: i32, from: f64, to: f64, available: i32| scroll.max(to as i32 - available).min(from as i32);
        self.container.set_scroll_left(nearest(
            self.container.scroll_left(),
            area.x,
            area.right(),
            self.container.client_width(),
        ));
        self.container.set_scroll_top(nearest(
            self.container.scroll_top(),
            area.y,
            area.bottom(),
            self.container.client_height(),
        ));
    }
}
