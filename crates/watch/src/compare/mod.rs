//! Plays two runs side by side with one playhead.
//!
//! The worker owns a [`Pair`], which clones both runs so that comparing them changes neither. The page owns a
//! `PairPlayer`. A [`Comparison`] summarizes the two.

mod causes;
mod command_names;
mod contrasts;
mod measures;
mod modes;
mod outcome;
mod reruns;
mod survey;

use crate::base::reports::ChangedSetting;
use crate::base::{SimDuration, SimTime};
use crate::branches::{Branches, Track, UNSET, settling_time};
use crate::history::WatchExt;
use crate::script::{Statement, Target, TypedLine, targets};
use crate::session::{Fork, SessionExt};
use crate::sim::Command;
use command_names::command_name;
use measures::{Measure, Run};
use reruns::Rerun;
use std::sync::Arc;
use survey::Survey;
use terrarium_model::activity::WITHOUT_PREFIX;
use terrarium_model::compare::{Comparison, Contrast, PairResponse, Side};
use terrarium_model::playback::{Frame, StageFrame};
use terrarium_model::presentation::{FALLING, Subject};
use terrarium_model::stage::Selection;
use terrarium_model::timeline::MarkKind;

/// How much is shown before two branches diverge, in microseconds.
const LEAD_IN_MICROS: u64 = 1_000_000;

/// The approximate number of frames in each span that the page requests: one per frame that the screen draws.
const FRAMES_PER_SPAN: u64 = 24;

/// The most characters of a setting's name or value that a sentence repeats.
const MAX_QUOTED_LEN: usize = 20;

/// Two runs and their comparison.
#[derive(Debug)]
pub struct Pair {
    tracks: [Track; 2],
    comparison: Comparison,
    /// How the summary sentence refers to each side. `None` once the sentence has been written.
    side_names: Option<[String; 2]>,
    /// The commands that are still pending, when comparing ZooKeeper mode with KRaft.
    modes: Option<modes::ModeComparison>,
    /// What happened on each side, while the summary is being prepared.
    surveys: Option<[Survey; 2]>,
}

impl Pair {
    /// Compares two branches. The shorter one keeps running without commands, so that both are measured at the same
    /// time.
    pub fn of_branches(branches: &Branches, [left, right]: [u32; 2]) -> Option<Self> {
        let mut tracks = [branches.get(left)?.clone(), branches.get(right)?.clone()];
        for track in tracks.iter_mut() {
            track.seek_to(track.end());
        }
        let diverging = diverging_commands(&tracks);
        let first = diverging.iter().flatten().min_by_key(|typed| typed.at);
        let fork = first.map_or(tracks[0].end().min(tracks[1].end()), |typed| typed.at);
        let end =
            tracks[0].end().max(tracks[1].end()).max(first.map_or(fork, |it| fork + settling_time(it.statement())));
        let mut sides = [0, 1].map(|n| Side {
            name: tracks[n].branch.name.clone(),
            change: describe_extra_commands(&tracks[n], &diverging[n], &diverging[1 - n]),
            end,
            ..Side::default()
        });
        let mut names = [0, 1].map(|n| format!("in “{}”", sides[n].name));
        let change = sole_change(&tracks, &diverging);
        if let Some(setting) = change.and_then(|fork| fork.setting.as_ref()) {
            for (n, value) in setting.values.iter().enumerate() {
                sides[n].change = setting.name.clone();
                sides[n].value = value.clone();
            }
            names = setting_names(setting);
        } else if let Some(fork) = change {
            names = [format!("without {}", command_name(&fork.line, tracks[1].changed_statement())), "with it".into()];
        } else if let ([left_out], []) =
            (&commands_only_in(&diverging[0], &diverging[1])[..], &commands_only_in(&diverging[1], &diverging[0])[..])
            && !outcome::external_input_differs(tracks.each_ref())
        {
            names = [format!("with {}", command_name(&left_out.line, left_out.statement())), "without it".into()];
            sides[1].change = format!("{WITHOUT_PREFIX}{}", left_out.line);
        }
        let from = SimTime(fork.0.saturating_sub(LEAD_IN_MICROS));
        let comparison = Comparison { sides, from, fork, end, ..Comparison::default() };
        Some(Self { tracks, comparison, side_names: Some(names), modes: None, surveys: None })
    }

    /// Compares a branch in ZooKeeper mode and in KRaft. If the branch has no fault, a leader crashes on both sides.
    ///
    /// # Errors
    /// Returns a sentence that explains why the branch can't run in the other mode.
    pub fn of_modes(branch: &Track) -> Result<Self, String> {
        let (modes, tracks, comparison) = modes::ModeComparison::new(branch)?;
        Ok(Self {
            tracks,
            comparison,
            side_names: Some(modes::MODE_PHRASES.map(Into::into)),
            modes: Some(modes),
            surveys: None,
        })
    }

    /// Compares two runs that are positioned at their ends. `comparison` must be complete except for the differences.
    pub fn of_runs(tracks: [Track; 2], comparison: Comparison) -> Self {
        Self { tracks, comparison, side_names: None, modes: None, surveys: None }
    }
}

/// The methods of [`Pair`] that other crates need, but that aren't released.
pub trait PairExt {
    /// Does one slice of the initial computation. Returns the comparison when it's ready.
    fn poll(&mut self) -> Option<PairResponse>;

    /// Moves both sides to `to`, directly if `jump` is set and frame by frame otherwise.
    fn move_sides(&mut self, to: SimTime, jump: bool) -> PairResponse;
}

impl PairExt for Pair {
    fn poll(&mut self) -> Option<PairResponse> {
        let comparison = &mut self.comparison;
        if self.modes.as_mut().is_some_and(|modes| !modes.advance(&mut self.tracks, comparison.end)) {
            return None;
        }
        for (track, side) in self.tracks.iter_mut().zip(&comparison.sides) {
            if track.end() < side.end && !track.fast_forward(side.end) {
                return None;
            }
        }
        if self.side_names.is_some() {
            let start = || Survey::of_sides(&self.tracks, comparison.fork);
            let surveys = self.surveys.get_or_insert_with(start);
            if !surveys.iter_mut().all(Survey::advance) {
                return None;
            }
            let runs = [0, 1].map(|n| Run { track: &self.tracks[n], survey: &surveys[n] });
            if surveys[0].reruns.is_none()
                && Measure::applicable(runs).into_iter().any(|it| reruns::may_be_timing_noise(it, runs))
            {
                for (survey, track) in surveys.iter_mut().zip(&self.tracks) {
                    survey.reruns = Some(Rerun::for_side(track, survey.fork));
                }
                return None;
            }
        }
        comparison.contrasts = contrasts::between(&self.tracks, comparison.fork);
        comparison.producer = main_producer(&self.tracks);
        if let Some((names, surveys)) = self.side_names.take().zip(self.surveys.take()) {
            outcome::summarize([0, 1].map(|n| Run { track: &self.tracks[n], survey: &surveys[n] }), &names, comparison);
            let shown = comparison.contrasts.iter().rev().filter(|row| row.about.as_ref().and_then(subject).is_some());
            // A loss is easiest to see when a log is truncated.
            let has_loss = self.tracks.iter().any(|track| track.watch.session().world().lost() > 0);
            let most_severe = shown.max_by_key(|row| (has_loss && row.kind == MarkKind::Cut, row.kind));
            let first_partition = self.tracks[0]
                .watch
                .stage_scene()
                .partitions
                .keys()
                .find(|tp| !terrarium_model::scene::is_system_topic(&tp.topic));
            comparison.start = most_severe.map_or(comparison.end, |row| row.at);
            comparison.subject = most_severe
                .and_then(|row| subject(row.about.as_ref()?))
                .or(first_partition.cloned().map(Subject::Partition));
            if self.modes.take().is_some() {
                modes::summarize_reactions(&self.tracks, comparison);
            }
        }
        let sides =
            comparison.sides.each_ref().map(|side| side.result.clone().map(|(label, _)| label).unwrap_or_default());
        if sides[0] != sides[1] {
            comparison.contrasts.push(Contrast {
                at: comparison.end,
                both: "At the end".into(),
                sides,
                kind: MarkKind::Command,
                about: None,
            });
        }
        let initial_state = |track: &Track| {
            let base = Frame { position: track.watch.position(), ..Frame::default() };
            let frame = StageFrame {
                base,
                details: track.watch.observer.details.clone(),
                situation: Some(Box::new(track.watch.observer.situation.clone())),
            };
            (track.watch.stage_scene().clone(), frame, track.chronicle.whole())
        };
        let hop = self.tracks[0].watch.session().world().spec().network.typical_hop();
        Some(PairResponse::Opened(Box::new(comparison.clone()), self.tracks.iter().map(initial_state).collect(), hop))
    }

    fn move_sides(&mut self, to: SimTime, jump: bool) -> PairResponse {
        let move_side = |(track, side): (&mut Track, &Side)| {
            let to = to.min(side.end);
            let seek_result = jump.then(|| track.seek_to(before_loss(track, to)));
            let stride = SimDuration(to.0.saturating_sub(track.watch.position().at.0) / FRAMES_PER_SPAN);
            let mut frames = Vec::new();
            loop {
                let (frame, arrived) = track.watch.advance_within(to, stride);
                frames.extend(frame);
                if arrived {
                    return (seek_result, frames, track.watch.position());
                }
            }
        };
        PairResponse::Moved(to, self.tracks.iter_mut().zip(&self.comparison.sides).map(move_side).collect())
    }
}

/// Returns how the summary refers to each value of a setting. A long name appears only once, and a long value only
/// above its stage.
fn setting_names(ChangedSetting { name, values: [old, new] }: &ChangedSetting) -> [String; 2] {
    if old.len().max(new.len()) > MAX_QUOTED_LEN {
        [format!("with the old `{name}`"), "with the new one".into()]
    } else if old == UNSET {
        [format!("without `{name}`"), format!("with it set to `{new}`")]
    } else if name.len() > MAX_QUOTED_LEN {
        [format!("with `{name}={old}`"), format!("with it set to `{new}`")]
    } else {
        [old, new].map(|value| format!("with `{name}={value}`"))
    }
}

/// Returns where to jump on the way to `to`. An observer draws lost records only if it saw them being truncated.
fn before_loss(track: &Track, to: SimTime) -> SimTime {
    let mut cuts = track.chronicle.marks().iter().filter(|mark| mark.kind == MarkKind::Cut && !mark.is_internal());
    let cut = cuts.find(|mark| mark.at <= to && to < mark.at + FALLING);
    cut.filter(|_| track.watch.full_session().world().lost() > 0)
        .map_or(to, |mark| SimTime(mark.at.0.saturating_sub(1)))
}

/// Returns the producer that the what-if changed, or else the one that lost the most records.
fn main_producer(tracks: &[Track; 2]) -> Option<Arc<str>> {
    let names = || tracks.iter().flat_map(|track| track.watch.stage_scene().producers.keys());
    let changed_clients = match tracks[1].changed_statement() {
        Some(Statement::Change(Command::Producer { name, .. })) => vec![Target::Producer(name.clone())],
        Some(statement) => targets(statement),
        None => Vec::new(),
    };
    let changed = names().find(|name| changed_clients.contains(&Target::Producer(name.to_string())));
    let lost = |name: &&Arc<str>| -> u64 {
        tracks
            .iter()
            .map(|track| measures::lost_by(track.watch.stage_scene(), track.watch.session().world(), name))
            .sum()
    };
    changed.or_else(|| names().filter(|name| lost(name) > 0).max_by_key(lost)).cloned()
}

fn subject(about: &Selection) -> Option<Subject> {
    match about {
        Selection::Group(id) => Some(Subject::Group(id.clone())),
        _ => about.partition().cloned().map(Subject::Partition),
    }
}

/// A command that the user typed on one side.
struct IssuedCommand {
    at: SimTime,
    line: String,
    /// `None` if it was rejected.
    parsed: Option<TypedLine>,
}

impl IssuedCommand {
    fn statement(&self) -> Option<&Statement> {
        self.parsed.as_ref().map(TypedLine::statement)
    }
}

/// Returns each side's commands after their common prefix.
fn diverging_commands(tracks: &[Track; 2]) -> [Vec<IssuedCommand>; 2] {
    let logs = tracks.each_ref().map(|track| track.watch.full_session().log());
    let shared = logs[0].iter().zip(logs[1].iter()).take_while(|(left, right)| left == right).count();
    tracks.each_ref().map(|track| {
        let session = track.watch.full_session();
        let commands = session.log().iter().enumerate().skip(shared);
        commands
            .map(|(nth, it)| IssuedCommand {
                at: it.at,
                line: it.line.clone(),
                parsed: session.typed_line(nth).cloned(),
            })
            .collect()
    })
}

/// Returns the commands that took effect on one side and were never issued on the other.
fn commands_only_in<'a>(commands: &'a [IssuedCommand], other: &[IssuedCommand]) -> Vec<&'a IssuedCommand> {
    let is_missing =
        |typed: &&IssuedCommand| other.iter().all(|other| (other.at, &other.line) != (typed.at, &typed.line));
    commands.iter().filter(|it| it.statement().is_some_and(Statement::changes_history)).filter(is_missing).collect()
}

/// Summarizes the result of [`commands_only_in`] in a few words.
fn describe_extra_commands(track: &Track, commands: &[IssuedCommand], other: &[IssuedCommand]) -> String {
    let actions = crate::activity::actions(track.watch.full_session());
    let describe = |command: &IssuedCommand| {
        let action = actions.iter().find(|action| (action.at, &action.line) == (command.at, &command.line));
        action.map_or(&command.line, |action| &action.label).clone()
    };
    match commands_only_in(commands, other)[..] {
        [] => String::new(),
        [only] => describe(only),
        [first, ref rest @ ..] => format!("{} and {} more", describe(first), rest.len()),
    }
}

/// Returns the right side's fork if its command is the only difference. Only then may the summary attribute the outcome
/// to it.
fn sole_change<'a>(tracks: &'a [Track; 2], [left, right]: &[Vec<IssuedCommand>; 2]) -> Option<&'a Fork> {
    let fork = tracks[1].branch.fork.as_ref()?;
    let is_sole = commands_only_in(left, right).is_empty()
        && matches!(commands_only_in(right, left)[..], [one] if one.line == fork.line);
    (is_sole && !outcome::external_input_differs(tracks.each_ref())).then_some(fork)
}
