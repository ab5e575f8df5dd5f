//! Saves the stage with its caption, as a PNG of the current frame or as a video.
//!
//! Both are drawn on their own 16:9 canvas, so they fit on a slide whatever the window's size. A video is recorded in
//! real time while the session plays.

use super::screen::StageOptions;
use super::surface::Surface;
use crate::browser::download;
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use gloo::events::EventListener;
use gloo::timers::callback::Interval;
use gloo::utils::{document, window};
use js_sys::{Date, Reflect};
use terrarium_model::lesson::Step;
use terrarium_model::picture::{Align, Fill, Font, Op, Picture, Shape};
use terrarium_model::route::Dialog;
use terrarium_model::stage::Rect;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Blob, BlobEvent, MediaRecorder, MediaRecorderOptions};
use yew::prelude::*;

/// A frame's width, in the picture's units.
const WIDTH: f64 = 1120.0;

const HEIGHT: f64 = 630.0;

/// The height of the caption at the bottom of a frame.
const CAPTION_HEIGHT: f64 = 74.0;

const PNG_PIXELS: (u32, u32) = (1920, 1080);

const VIDEO_PIXELS: (u32, u32) = (1280, 720);

/// Video formats and their file extensions. Slide programs and chats handle MP4 best.
const FORMATS: [(&str, &str); 4] =
    [("video/mp4;codecs=avc1", "mp4"), ("video/webm;codecs=vp8", "webm"), ("video/webm", "webm"), ("video/mp4", "mp4")];

/// The length of a video without a tour.
const CLIP_MS: f64 = 15_000.0;

/// How long a video rests on its last frame.
const LAST_FRAME_MS: f64 = 1_500.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExportAction {
    /// Save the current frame.
    Image,
    /// Start recording a video.
    Video,
    /// Record the next frame.
    Frame,
    /// The video has been saved.
    Saved,
    /// Stop recording and discard the video.
    Cancel,
}

/// The recording in progress, and how the last export ended.
#[derive(Default)]
pub(crate) struct Exporter {
    recording: Option<Recording>,
    status: &'static str,
}

struct Recording {
    surface: Surface,
    recorder: MediaRecorder,
    has_tour: bool,
    /// When the first frame was recorded, and when playback ended, in milliseconds.
    started_ms: Option<f64>,
    ended_ms: Option<f64>,
    /// `None` once the recorder has been stopped.
    frame_timer: Option<Interval>,
    _save_listener: EventListener,
}

impl Drop for Recording {
    fn drop(&mut self) {
        // This fails only if the recorder isn't running.
        let _ = self.recorder.stop();
    }
}

impl Cluster {
    /// Handles an export action. Returns whether the page has to be rendered again.
    pub(crate) fn export(&mut self, action: ExportAction) -> bool {
        self.exporter.status = match action {
            ExportAction::Frame if self.route.dialog == Some(Dialog::Share) => {
                if let Some(mut recording) = self.exporter.recording.take() {
                    self.record_frame(&mut recording);
                    self.exporter.recording = Some(recording);
                }
                return false;
            }
            // Closing the dialog cancels the recording.
            ExportAction::Frame | ExportAction::Cancel => {
                self.exporter.recording = None;
                self.session.pause_if_playing();
                ""
            }
            ExportAction::Saved => {
                self.exporter.recording = None;
                "The video is in your downloads."
            }
            ExportAction::Image => {
                self.save_image().map_or("This browser can't save the image.", |()| "The image is in your downloads.")
            }
            ExportAction::Video => {
                self.exporter.recording = self.start_recording();
                if self.exporter.recording.is_some() { "Recording. Keep this tab visible." } else { UNSUPPORTED }
            }
        };
        true
    }

    fn save_image(&self) -> Option<()> {
        let mut surface = new_surface()?;
        self.paint_frame(&mut surface, PNG_PIXELS, false);
        save_png(&surface, self.file_name("png"))
    }

    /// Starts recording a video of the stage.
    fn start_recording(&self) -> Option<Recording> {
        let ((format, extension), mut surface) = (video_format()?, new_surface()?);
        self.paint_frame(&mut surface, VIDEO_PIXELS, false);
        let options = MediaRecorderOptions::new();
        options.set_mime_type(format);
        let stream = surface.canvas().capture_stream().ok()?;
        let recorder = MediaRecorder::new_with_media_stream_and_media_recorder_options(&stream, &options).ok()?;
        let (name, sender) = (self.file_name(extension), self.sender.clone());
        let save_listener = EventListener::new(&recorder, "dataavailable", move |event| {
            if let Some(blob) = event.unchecked_ref::<BlobEvent>().data() {
                download::save_blob(&name, blob);
            }
            sender.send_message(Action::Export(ExportAction::Saved));
        });
        let sender = self.sender.clone();
        let frame_timer = Some(Interval::new(33, move || sender.send_message(Action::Export(ExportAction::Frame))));
        let tour = self.session.tour();
        match &tour {
            Some(tour) => self.session.play_steps(tour.start, tour.end()),
            None => self.session.resume(),
        }
        Some(Recording {
            surface,
            recorder,
            has_tour: tour.is_some(),
            started_ms: None,
            ended_ms: None,
            frame_timer,
            _save_listener: save_listener,
        })
    }

    fn record_frame(&self, recording: &mut Recording) {
        if recording.frame_timer.is_none() || recording.started_ms.is_none() && self.session.is_seeking() {
            return;
        }
        let now = Date::now();
        // A canvas that doesn't change emits no frames, so the resting picture is repainted.
        if recording.ended_ms.is_some() {
            recording.surface.restyle();
        }
        self.paint_frame(&mut recording.surface, VIDEO_PIXELS, true);
        // The recorder rejects these calls only if it's already in that state.
        let started = *recording.started_ms.get_or_insert_with(|| {
            let _ = recording.recorder.start();
            now
        });
        if !recording.has_tour && now > started + CLIP_MS - LAST_FRAME_MS {
            self.session.pause_if_playing();
        }
        if !self.session.is_playing() && now > *recording.ended_ms.get_or_insert(now) + LAST_FRAME_MS {
            recording.frame_timer = None;
            let _ = recording.recorder.stop();
        }
    }

    fn paint_frame(&self, surface: &mut Surface, pixels: (u32, u32), is_moving: bool) {
        // A video moves even for someone who prefers reduced motion, because it's made for others.
        let options = StageOptions {
            selected: None,
            spotlight: None,
            reduced_motion: self.preferences.reduced_motion && !is_moving,
            ..self.stage_options()
        };
        let Some(mut picture) = self
            .session
            .with_player(|player| options.draw(player, WIDTH, HEIGHT - CAPTION_HEIGHT, self.session.is_playing()))
        else {
            return;
        };
        let (caption, top) = (super::caption::current(self), picture.height);
        let line = |text: &str, y: f64, family, size: f64, color| {
            let (area, font) = (Rect::new(20.0, top + y, WIDTH - 40.0, size * 1.3), Font { family, size, bold: false });
            let shape = Shape::Text { text: text.replace(['`', '*'], ""), area, font, align: Align::Center };
            Op { shape, fill: Some(Fill::Solid(color)), stroke: None, alpha: 1.0 }
        };
        picture.ops.push(line(&caption.headline, 6.0, "font-text", 26.0, "ink"));
        picture.ops.push(line(&caption.detail, 43.0, "font-ui", 16.0, "ink-2"));
        surface.paint(picture, pixels, f64::from(pixels.1) / (top + CAPTION_HEIGHT).max(HEIGHT), is_moving);
    }

    fn file_name(&self, extension: &str) -> String {
        let title =
            self.session.lesson().map_or_else(|| self.session.title(), |lesson| format!("lesson {}", lesson.id));
        file_name(&title, extension)
    }
}

/// Returns the name of a download about `title`.
pub(crate) fn file_name(title: &str, extension: &str) -> String {
    let words: Vec<&str> = title.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    format!("kafka-terrarium-{}.{extension}", words.join("-").to_ascii_lowercase())
}

/// Downloads any picture as a PNG, with two pixels per unit.
pub(crate) fn save_picture(picture: Picture, title: &str) -> Option<()> {
    let (mut surface, pixels) = (new_surface()?, (2 * picture.width as u32, 2 * picture.height as u32));
    surface.paint(picture, pixels, 2.0, false);
    save_png(&surface, file_name(title, "png"))
}

fn save_png(surface: &Surface, name: String) -> Option<()> {
    let save = Closure::once_into_js(move |blob: Option<Blob>| {
        if let Some(blob) = blob {
            download::save_blob(&name, blob);
        }
    });
    surface.canvas().to_blob(save.unchecked_ref()).ok()
}

const UNSUPPORTED: &str = "This browser can't record video. You can still save an image.";

fn new_surface() -> Option<Surface> {
    Surface::new(document().create_element("canvas").ok()?.dyn_into().ok()?)
}

/// The best format that this browser can record.
fn video_format() -> Option<(&'static str, &'static str)> {
    let has_recorder = Reflect::get(&window(), &"MediaRecorder".into()).is_ok_and(|class| class.is_function());
    FORMATS.into_iter().find(|(format, _)| has_recorder && MediaRecorder::is_type_supported(format))
}

/// The export section of the Share dialog.
pub(crate) fn section(cluster: &Cluster) -> Html {
    let click = |action| cluster.sender.callback(move |_| Action::Export(action));
    let unavailable_reason = match () {
        () if video_format().is_none() => Some(UNSUPPORTED),
        () if cluster.session.is_for_lessons() && cluster.lesson.step < Step::Run => {
            Some("You can save a video after you've made your prediction.")
        }
        () => None,
    };
    let description = if cluster.session.tour().is_some() {
        "The video shows every step, with captions."
    } else {
        "The video shows the next 15 seconds, with captions."
    };
    let (action, label) = match cluster.exporter.recording {
        Some(_) => (ExportAction::Cancel, "Cancel recording"),
        None => (ExportAction::Video, "Save video"),
    };
    html! {
        <section class="export">
            <h3>{ "For slides and chat" }</h3>
            <button class="btn line" onclick={click(ExportAction::Image)}>
                { icon("screen", 16) }{ "Save image" }
            </button>
            <button class="btn line" onclick={click(action)} disabled={unavailable_reason.is_some()}>
                { icon("play", 16) }{ label }
            </button>
            <p>{ unavailable_reason.unwrap_or(description) }</p>
            <p class="q" aria-live="polite">{ cluster.exporter.status }</p>
        </section>
    }
}
