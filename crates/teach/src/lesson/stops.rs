//! The frames that a learner stops on, and the screens that they're seen on.

use super::challenge::run_to_completion;
use super::parts::{Lesson, Task};
use super::run::StartedLesson;
use crate::base::SimTime;
use crate::script::{Error, Position, TypedLine};
use crate::sim::World;
use terrarium_model::picture::{Moment, Picture, Setup, draw};
use terrarium_model::playback::Player;
use terrarium_model::terminal::CommandKind;
use terrarium_model::timeline::TimelineDelta;
use terrarium_model::tour::Cast;
use terrarium_watch::history::{HistoryCollector, Playback, PlaybackExt, Watch, WatchExt};
use terrarium_watch::tour::PlanExt;

/// A screen size for checking pictures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screen {
    /// 1440x900.
    Desktop,
    /// 1280x720.
    Laptop,
    /// Presenter mode at 1280x720.
    Presenter,
    /// 390x664.
    Phone,
}

impl Screen {
    pub const ALL: [Self; 4] = [Self::Desktop, Self::Laptop, Self::Presenter, Self::Phone];

    pub fn name(self) -> &'static str {
        ["desktop", "laptop", "presenter", "phone"][self as usize]
    }

    /// Returns the size of the stage in the picture's units. `tests/browser/pictures.test.mjs` compares it with the page.
    pub fn stage(self, kind: StopKind) -> (f64, f64) {
        let sizes = match kind {
            StopKind::Setup | StopKind::Check => [(888, 659), (820, 554), (756, 276), (422, 420)],
            StopKind::Step(_) => [(962, 659), (876, 554), (756, 316), (422, 520)],
            StopKind::Alternate => [(662, 440), (585, 380), (756, 316), (390, 250)],
            StopKind::Solved(_) | StopKind::Failed(_) => [(888, 589), (820, 479), (756, 316), (422, 490)],
        };
        let (width, height) = sizes[self as usize];
        (width.into(), height.into())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopKind {
    /// The setup and the prediction.
    Setup,
    /// A step of the run, which is also where its replay stops.
    Step(usize),
    /// The end of the run, next to the Check question.
    Check,
    /// The end of the run in which a wrong prediction is right.
    Alternate,
    /// The end of this challenge's solution.
    Solved(usize),
    /// The end of one of this challenge's listed mistakes.
    Failed(usize),
}

/// A frame that a learner stops on.
#[derive(Clone)]
pub struct Stop {
    pub kind: StopKind,
    /// How a message refers to it.
    pub name: String,
    /// A step's two lines, or the verdict.
    pub text: [String; 2],
    pub cast: Cast,
    pub player: Player,
    pub world: World,
    /// Where it's defined in its file.
    pub(super) at: Position,
    /// The predicate behind its verdict, if it has one.
    pub(super) verdict: String,
}

impl Stop {
    fn new(kind: StopKind, name: String, playback: &Playback, cast: &Cast) -> Self {
        Self {
            kind,
            name,
            text: Default::default(),
            cast: cast.clone(),
            player: playback.player().clone(),
            world: playback.world().clone(),
            at: Position { line: 1, column: 1 },
            verdict: String::new(),
        }
    }

    /// Returns the steps of a lesson's or a scenario's run.
    pub fn of_steps(watch: &Watch) -> Vec<Self> {
        let Some(tour) = watch.tour() else { return Vec::new() };
        let mut playback = playback_of(watch.clone());
        let stops = tour.steps.iter().enumerate().map(|(n, step)| {
            playback.go_to(step.key);
            let stop = Self::new(StopKind::Step(n), format!("step \"{}\"", step.title), &playback, &tour.cast);
            Self { text: [step.caption.clone(), step.detail.clone()], ..stop }
        });
        stops.collect()
    }

    /// Returns a lesson's stops, from first to last.
    ///
    /// # Errors
    /// Returns what fails with this seed, and where.
    pub fn of_lesson(lesson: &Lesson, seed: u64) -> Result<Vec<Self>, Error> {
        let StartedLesson { told: resolved, watched: (watch, _), .. } = lesson.start(seed)?;
        let Some(cast) = watch.tour().map(|tour| &tour.cast) else { return Ok(Vec::new()) };
        let mut playback = playback_of(watch.clone());
        let mut end = Self { at: lesson.look.at, ..Self::new(StopKind::Check, "the check".into(), &playback, cast) };
        end.verdict =
            resolved.correct_choice().map(|right| lesson.choices[right].holds.text.clone()).unwrap_or_default();
        playback.go_to(resolved.moments.bet);
        let before = Cast { from_outside: resolved.asks_why, ..cast.clone() };
        let mut stops = vec![Self::new(StopKind::Setup, "the setup".into(), &playback, &before)];
        for (n, stop) in Self::of_steps(&watch).into_iter().enumerate() {
            stops.push(Self { at: lesson.plan.caption_position(n).unwrap_or(lesson.deed.at), ..stop });
        }
        stops.push(end);
        let choices = lesson.choices.iter().zip(&resolved.choices);
        for (choice, option) in choices.filter(|(_, option)| option.holds_elsewhere && !option.holds) {
            let mut history = HistoryCollector::from(lesson.recorder());
            let run = lesson.changed(&choice.elsewhere)?.run(seed, |run, events| history.record_turn(run, events))?;
            let playback = Playback::start(Watch::after(run.session, history));
            let name = format!("the run for \"{}\"", option.answer);
            stops.push(Self {
                text: [option.elsewhere.clone().unwrap_or_default(), String::new()],
                at: choice.answer.at,
                verdict: choice.holds.text.clone(),
                ..Self::new(StopKind::Alternate, name, &playback, &cast.for_comparison())
            });
        }
        for (n, (task, texts)) in lesson.tasks.iter().zip(&resolved.tasks).enumerate() {
            let cast = cast.for_challenge(task.stage.as_ref(), resolved.moments.end);
            let ending = |kind, name, lines: &[String], text: &str| -> Result<Self, Error> {
                let stop = Self::new(kind, name, &playback_of(play_commands(&watch, lines)?), &cast);
                Ok(Self { text: [text.into(), String::new()], ..stop })
            };
            let solved = ending(StopKind::Solved(n), "the solution".into(), &task.solution, &texts.success)?;
            stops.push(Self { at: task.goal.at, verdict: success_predicate(task), ..solved });
            for (index, (mistake, (verdict, text))) in task.slips.iter().zip(&texts.slips).enumerate() {
                let failed = ending(StopKind::Failed(n), format!("slip {}", index + 1), &mistake.lines, text)?;
                stops.push(Self { at: mistake.ends.at, verdict: verdict.clone(), ..failed });
            }
        }
        Ok(stops)
    }

    pub fn setup(&self, screen: Screen) -> Setup {
        let (width, height) = screen.stage(self.kind);
        Setup { width, height, cast: self.cast.clone(), ..Setup::default() }
    }

    pub fn draw(&self, screen: Screen) -> Picture {
        draw(Moment::of(&self.player), &self.setup(screen))
    }
}

/// Returns what is true when a challenge is solved. The goals before the last one may have stopped being true.
pub(super) fn success_predicate(task: &Task) -> String {
    let last = task.goals.iter().rfind(|goal| goal.lasts.is_some());
    format!("{} and {}", task.reached.text, last.map_or(&task.reached.text, |goal| &goal.holds.text))
}

fn playback_of(watch: Watch) -> Playback {
    Playback::start((watch, TimelineDelta::default()))
}

/// Plays a challenge's commands as the page does: each wait's end is worked out first, and then watched.
fn play_commands(start: &Watch, lines: &[String]) -> Result<Watch, Error> {
    let mut watch = start.clone();
    for line in lines {
        let mut ahead = watch.session().clone();
        run_to_completion(&mut ahead, line)?;
        if !CommandKind::of(line).controls_time() {
            watch.run_typed(&TypedLine::parse(line)?, false)?;
        }
        let until: SimTime = ahead.world().now();
        if until > watch.position().at {
            while !watch.advance_unwatched(until).1 {}
        }
    }
    Ok(watch)
}
