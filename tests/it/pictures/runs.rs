//! The key frames of every lesson and gallery scenario.

use kafka_terrarium::base::SimTime;
use kafka_terrarium::session::Session;
use terrarium_model::lesson::ResolvedLesson;
use terrarium_model::picture::{Detail, Moment, Picture, Setup, draw};
use terrarium_model::playback::{Goal, Player, PlayerExt};
use terrarium_model::scenarios::{SCENARIOS, STORY_SEED};
use terrarium_model::tour::Tour;
use terrarium_teach::lesson::Lesson;
use terrarium_watch::history::{Watch, WatchExt};

/// The stage of each layout, in the picture's units: a large lesson, a wide slide, the sandbox, and a phone. `lesson
/// check` has its own sizes, and only draws the Simple level.
pub(crate) const SIZES: [(&str, f64, f64); 4] =
    [("lesson", 1040.0, 654.0), ("presenter", 924.0, 420.0), ("sandbox", 1440.0, 746.0), ("phone", 422.0, 520.0)];

/// A lesson or a scenario.
pub(crate) struct Run {
    pub(crate) name: String,
    pub(crate) tour: Tour,
    /// A player at each step's key frame.
    pub(crate) frames: Vec<Player>,
    /// A built-in lesson's text, and a player at the moment of its prediction.
    pub(crate) setup: Option<(ResolvedLesson, Player)>,
}

impl Run {
    /// The names of all of them: lesson numbers first, and then scenarios.
    pub(crate) fn names() -> Vec<String> {
        let scenarios = SCENARIOS.iter().filter(|it| it.group.is_some()).map(|it| it.name.to_owned());
        terrarium_course::lessons().iter().map(|it| it.id.clone()).chain(scenarios).collect()
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        let Some(text) = terrarium_course::lesson_source(name) else { return Self::of(name, watch(name)?) };
        let started = Lesson::parse(text).ok()?.start(1).ok()?;
        let mut watch = started.watched.0;
        let player = seek(&mut watch, started.told.moments.bet);
        Some(Self { setup: Some((started.told, player)), ..Self::of(name, watch)? })
    }

    pub(crate) fn of(name: &str, mut watch: Watch) -> Option<Self> {
        let tour = watch.tour()?.clone();
        let frames = tour.steps.iter().map(|step| seek(&mut watch, step.key)).collect();
        Some(Self { name: name.to_owned(), tour, frames, setup: None })
    }

    pub(crate) fn draw(&self, step: usize, (width, height): (f64, f64), detail: Detail) -> Picture {
        let setup = Setup { width, height, detail, cast: self.tour.cast.clone(), ..Setup::default() };
        draw(Moment::of(&self.frames[step]), &setup)
    }
}

/// A lesson or a scenario that has run to its end.
pub(crate) fn watch(name: &str) -> Option<Watch> {
    Some(match terrarium_course::lesson_source(name) {
        Some(text) => Lesson::parse(text).ok()?.start(1).ok()?.watched.0,
        None => Watch::start(Session::start(SCENARIOS.iter().find(|it| it.name == name)?.script, STORY_SEED).ok()?).0,
    })
}

/// A player that has scrubbed to a moment.
pub(crate) fn seek(watch: &mut Watch, at: SimTime) -> Player {
    let hop = watch.session().world().spec().network.typical_hop();
    let mut player = Player::new(watch.stage_scene().clone(), watch.position(), hop);
    watch.seek(Goal::Time(at));
    while watch.is_seeking() {
        if let Some(seek_result) = watch.poll_seek(1_000) {
            player.finish_seek(seek_result);
        }
    }
    player
}
