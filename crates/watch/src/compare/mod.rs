//! Two histories side by side, with one playhead.
//!
//! The worker has a [`Pair`]: copies of both, so that comparing changes neither. The page has a `PairPlayer`. A
//! [`Comparison`] is what can be said of the two as a whole.

mod contrasts;
mod modes;
mod outcome;

use crate::base::{SimDuration, SimTime};
use crate::branches::{Branches, Track, aftermath};
use crate::session::{Fork, Typed};
use std::sync::Arc;
use terrarium_model::compare::{Comparison, Contrast, PairNews, Side};
use terrarium_model::presentation::{FALLING, Subject};
use terrarium_model::stage::Selection;
use terrarium_model::timeline::MarkKind;

/// So much is shown before two branches part, in microseconds.
const BEFORE: u64 = 1_000_000;

/// A stretch that the page asks for has about so many frames: one for each that a screen shows of it.
const FRAMES: u64 = 24;

/// See the module.
#[derive(Debug)]
pub struct Pair {
    tracks: [Track; 2],
    comparison: Comparison,
    /// How the sentence names each side, while it is still to be made.
    names: Option<[String; 2]>,
    /// What is still to be done to the sides, if they are two modes.
    modes: Option<modes::Modes>,
}

impl Pair {
    /// Two branches. The shorter one runs on without commands, so that both are judged at the same moment.
    pub fn of_branches(branches: &Branches, [left, right]: [u32; 2]) -> Option<Self> {
        let mut tracks = [branches.get(left)?.clone(), branches.get(right)?.clone()];
        tracks.iter_mut().for_each(|track| drop(track.go(track.end())));
        let own = own_commands(&tracks);
        let first = own.iter().flatten().min_by_key(|typed| typed.at);
        let fork = first.map_or(tracks[0].end().min(tracks[1].end()), |typed| typed.at);
        let end = tracks[0].end().max(tracks[1].end()).max(first.map_or(fork, |it| fork + aftermath(&it.line)));
        let mut sides = [0, 1].map(|n| Side {
            name: tracks[n].branch.name.clone(),
            change: only_in(&own[n], &own[1 - n]),
            end,
            ..Side::default()
        });
        let mut names = [0, 1].map(|n| format!("in “{}”", sides[n].name));
        let change = sole_change(&tracks, &own);
        if let Some(setting) = change.and_then(|fork| fork.setting.as_ref()) {
            for (n, value) in setting.values.iter().enumerate() {
                (sides[n].change, sides[n].value) = (setting.name.clone(), value.clone());
                // A long name stands right below the sentence.
                names[n] = if setting.name.len() > 12 {
                    format!("with {value}")
                } else {
                    format!("with `{}={value}`", setting.name)
                };
            }
            if setting.values.iter().any(|value| value.len() > 12) {
                names = ["with the old value", "with the new one"].map(Into::into);
            }
        } else if let Some(fork) = change {
            let words = if fork.line.len() > 30 { "the command".into() } else { format!("`{}`", fork.line) };
            names = [format!("without {words}"), "with it".into()];
        }
        let from = SimTime(fork.0.saturating_sub(BEFORE));
        let comparison = Comparison { sides, from, fork, end, ..Comparison::default() };
        Some(Self { tracks, comparison, names: Some(names), modes: None })
    }

    /// A branch in ZooKeeper mode and in KRaft. If nothing fails in it, a leader crashes in both.
    ///
    /// # Errors
    /// Why it cannot run in the other mode, in a sentence.
    pub fn of_modes(branch: &Track) -> Result<Self, String> {
        let (modes, tracks, comparison) = modes::Modes::of(branch)?;
        Ok(Self { tracks, comparison, names: Some(modes::IN_SENTENCE.map(Into::into)), modes: Some(modes) })
    }

    /// Two runs that stand at their ends, of which all is said but their differences.
    pub fn of_runs(tracks: [Track; 2], comparison: Comparison) -> Self {
        Self { tracks, comparison, names: None, modes: None }
    }

    /// Does a little of what is to be computed first; the comparison once it is there.
    pub fn prepare(&mut self) -> Option<PairNews> {
        let it = &mut self.comparison;
        if self.modes.as_mut().is_some_and(|modes| !modes.go_on(&mut self.tracks, it.end)) {
            return None;
        }
        for (track, side) in self.tracks.iter_mut().zip(&it.sides) {
            if track.end() < side.end && !track.leap(side.end) {
                return None;
            }
        }
        it.contrasts = contrasts::between(&self.tracks, it.fork);
        it.producer = main_producer(&self.tracks);
        if let Some(names) = self.names.take() {
            outcome::tell(&self.tracks, &names, it);
            let shown = it.contrasts.iter().rev().filter(|row| row.about.as_ref().and_then(subject).is_some());
            // A loss is seen best where a log is cut back.
            let loses = self.tracks.iter().any(|track| track.watch.session().world().lost() > 0);
            let gravest = shown.max_by_key(|row| (loses && row.kind == MarkKind::Cut, row.kind));
            let first = self.tracks[0]
                .watch
                .scene()
                .partitions
                .keys()
                .find(|tp| !terrarium_model::scene::is_system_topic(&tp.topic));
            it.start = gravest.map_or(it.end, |row| row.at);
            it.subject =
                gravest.and_then(|row| subject(row.about.as_ref()?)).or(first.cloned().map(Subject::Partition));
            if self.modes.take().is_some() {
                modes::tell(&self.tracks, it);
            }
        }
        let sides = it.sides.each_ref().map(|side| side.result.clone().map(|(words, _)| words).unwrap_or_default());
        if sides[0] != sides[1] {
            it.contrasts.push(Contrast {
                at: it.end,
                both: "In the end".into(),
                sides,
                kind: MarkKind::Command,
                about: None,
            });
        }
        let side = |it: &Track| (it.watch.scene().clone(), it.watch.position(), it.chronicle.whole());
        let hop = self.tracks[0].watch.session().world().spec().network.typical_hop();
        Some(PairNews::Opened(Box::new(it.clone()), self.tracks.iter().map(side).collect(), hop))
    }

    /// Takes both to a moment: at once if they `jump`, else frame by frame.
    pub fn go(&mut self, to: SimTime, jump: bool) -> PairNews {
        let one = |(track, side): (&mut Track, &Side)| {
            let to = to.min(side.end);
            let sought = jump.then(|| track.go(before_loss(track, to)));
            let stride = SimDuration(to.0.saturating_sub(track.watch.position().at.0) / FRAMES);
            let mut frames = Vec::new();
            loop {
                let (frame, arrived) = track.watch.within(to, stride);
                frames.extend(frame);
                if arrived {
                    return (sought, frames, track.watch.position());
                }
            }
        };
        PairNews::Moved(to, self.tracks.iter_mut().zip(&self.comparison.sides).map(one).collect())
    }
}

/// Where to jump on the way to `to`. Lost records are drawn only by an observer that saw them being cut off.
fn before_loss(track: &Track, to: SimTime) -> SimTime {
    let mut cuts = track.chronicle.marks().iter().filter(|mark| mark.kind == MarkKind::Cut && !mark.is_internal());
    let cut = cuts.find(|mark| mark.at <= to && to < mark.at + FALLING);
    cut.filter(|_| track.watch.whole().world().lost() > 0).map_or(to, |mark| SimTime(mark.at.0.saturating_sub(1)))
}

/// The producer that the what-if changed, or else the one that lost the most records.
fn main_producer(tracks: &[Track; 2]) -> Option<Arc<str>> {
    let names = || tracks.iter().flat_map(|track| track.watch.scene().producers.keys());
    let words: Vec<&str> = tracks[1].branch.fork.iter().flat_map(|fork| fork.line.split_whitespace()).collect();
    let changed = names().find(|name| words.windows(2).any(|pair| pair == ["producer", &***name]));
    let lost = |name: &&Arc<str>| -> u64 {
        tracks.iter().filter_map(|track| track.watch.session().world().lost_of(name)).sum()
    };
    changed.or_else(|| names().filter(|name| lost(name) > 0).max_by_key(lost)).cloned()
}

fn subject(about: &Selection) -> Option<Subject> {
    match about {
        Selection::Group(id) => Some(Subject::Group(id.clone())),
        _ => about.partition().cloned().map(Subject::Partition),
    }
}

/// The commands of each side behind those that both share.
fn own_commands(tracks: &[Track; 2]) -> [Vec<Typed>; 2] {
    let logs = tracks.each_ref().map(|track| track.watch.whole().log());
    let shared = logs[0].iter().zip(logs[1].iter()).take_while(|(left, right)| left == right).count();
    logs.map(|log| log.iter().skip(shared).cloned().collect())
}

/// The commands that were done on one side and not given on the other.
fn missing<'a>(own: &'a [Typed], other: &[Typed]) -> Vec<&'a Typed> {
    let is_missing = |it: &&Typed| other.iter().all(|other| (other.at, &other.line) != (it.at, &it.line));
    own.iter()
        .filter(|it| it.refused.is_none() && crate::queries::check_line(&it.line).changes)
        .filter(is_missing)
        .collect()
}

/// The same in a few words.
fn only_in(own: &[Typed], other: &[Typed]) -> String {
    match missing(own, other)[..] {
        [] => String::new(),
        [one] => one.line.clone(),
        [first, ref rest @ ..] => format!("{} and {} more", first.line, rest.len()),
    }
}

/// The fork of the right side, if its command is all that differs. Only then does a sentence put the outcome down to it.
fn sole_change<'a>(tracks: &'a [Track; 2], [left, right]: &[Vec<Typed>; 2]) -> Option<&'a Fork> {
    let fork = tracks[1].branch.fork.as_ref()?;
    let is_sole = missing(left, right).is_empty() && matches!(missing(right, left)[..], [one] if one.line == fork.line);
    (is_sole && !outcome::outside_differs(tracks)).then_some(fork)
}
