//! Derives steps for a run that doesn't declare any, by picking its most important events.

use super::key_frames::event_key_frame;
use super::roster::is_in_cast;
use crate::base::reports::{NoticeKind, Situation, StallKind};
use crate::base::{SimDuration, SimTime, Sort, TopicPartition};
use crate::sim::World;
use crate::sim::episodes::situation;
use std::sync::Arc;
use terrarium_model::caption::format_partitions;
use terrarium_model::scene::Tone;
use terrarium_model::text::{capitalize, curl_apostrophes, format_duration};
use terrarium_model::tour::{Cast, MAX_STEPS, TourStep};

/// The most highlights that are kept for one run, and for one kind of event.
const MAX_HIGHLIGHTS: usize = 120;

const MAX_PER_KIND: usize = 8;

/// How much less a highlight is worth for each one of its kind that has been picked.
const REPEAT_PENALTY: i32 = 30;

/// Highlights that are worth less than this are never picked.
const MIN_SCORE: i32 = 10;

/// A run that continues for more hops than this after its last highlight gets a closing step.
const TAIL_HOPS: u64 = 8;

/// The longest second line, in bytes.
pub(super) const MAX_DETAIL_LEN: usize = 100;

/// What a closing step says.
pub(super) enum Ending {
    /// A lesson's result.
    Result(String),
    /// A client is still stalled, or a process has exited.
    Trouble {
        caption: String,
        detail: String,
    },
    Quiet,
}

impl Ending {
    /// Returns the ending of a script that isn't a lesson.
    pub(super) fn of(world: &World) -> Self {
        let Situation { stalls, notices } = situation(world);
        let exit = notices
            .iter()
            .find(|notice| notice.kind == NoticeKind::Exited)
            .map(|notice| (format!("{} has *stopped running*.", capitalize(&notice.name)), &notice.text));
        let stall = || {
            let stall = stalls.iter().min_by_key(|stall| (stall.kind, stall.start))?;
            let partitions = format_partitions(&stall.partitions);
            let problem = if stall.kind == StallKind::Writes { "*can’t write* to" } else { "*can’t read*" };
            Some((format!("{} still {problem} {partitions}.", stall.client_text()), &stall.waits.last()?.text))
        };
        let trouble =
            |(caption, detail): (String, &String)| Self::Trouble { caption, detail: curl_apostrophes(detail) };
        exit.or_else(stall).map_or(Self::Quiet, trouble)
    }
}

/// A kind of event that can become a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HighlightKind {
    Fault,
    QuorumFault,
    Repair,
    Command,
    Send,
    Produce,
    Ack,
    Rejection,
    Failure,
    Delivery,
    Processing,
    Resume,
    Reset,
    Exit,
    Unreachable,
    Fencing,
    Election,
    Offline,
    Isr,
    Truncation,
    Rebalance,
    Revocation,
    Assignment,
    Eviction,
    Commit,
    Transaction,
    Retention,
    Compaction,
    QuorumElection,
    Application,
    Tool,
}

impl HighlightKind {
    /// How important an event of this kind is to a run.
    fn score(self) -> i32 {
        match self {
            Self::Fault | Self::QuorumFault => 100,
            Self::Failure | Self::Truncation | Self::Exit => 92,
            Self::Election | Self::Offline | Self::QuorumElection | Self::Retention | Self::Compaction => 90,
            Self::Repair | Self::Command | Self::Eviction | Self::Transaction | Self::Application => 85,
            Self::Fencing | Self::Rejection | Self::Unreachable | Self::Tool => 75,
            Self::Isr | Self::Revocation | Self::Assignment | Self::Resume => 65,
            Self::Produce | Self::Delivery => 60,
            Self::Ack | Self::Send | Self::Reset => 55,
            Self::Rebalance | Self::Commit | Self::Processing => 45,
        }
    }

    /// Whether the script causes it directly.
    fn is_command(self) -> bool {
        matches!(self, Self::Fault | Self::QuorumFault | Self::Repair | Self::Command | Self::Send)
    }

    /// Whether the cast has everything that such a step talks about.
    fn is_shown_by(self, cast: &Cast) -> bool {
        match self {
            Self::Fencing | Self::QuorumFault | Self::QuorumElection => cast.controller,
            Self::Isr | Self::Truncation => cast.followers,
            Self::Rebalance | Self::Revocation | Self::Assignment | Self::Eviction => cast.coordinator,
            Self::Commit => cast.commits,
            _ => true,
        }
    }
}

/// An event that could become a step.
#[derive(Clone, Debug)]
pub(super) struct Highlight {
    pub(super) kind: HighlightKind,
    pub(super) step: TourStep,
    /// The client and the partition that it's about.
    pub(super) client: Option<Arc<str>>,
    pub(super) partition: Option<TopicPartition>,
    pub(super) is_about_rack: bool,
}

impl Highlight {
    /// A highlight whose times are filled in by [`Highlights::add`].
    pub(super) fn new(kind: HighlightKind, title: &str, caption: String) -> Self {
        let (from, key) = (SimTime::ZERO, SimTime::ZERO);
        let step = TourStep { title: title.to_owned(), caption, detail: String::new(), tone: Tone::Plain, from, key };
        Self { kind, step, client: None, partition: None, is_about_rack: false }
    }

    pub(super) fn detail(mut self, detail: impl Into<String>) -> Self {
        self.step.detail = detail.into();
        self
    }

    pub(super) fn tone(mut self, tone: Tone) -> Self {
        self.step.tone = tone;
        self
    }

    pub(super) fn with_partition(mut self, partition: &TopicPartition) -> Self {
        self.partition = Some(partition.clone());
        self
    }

    fn is_shown_by(&self, cast: &Cast) -> bool {
        self.kind.is_shown_by(cast)
            && self.client.as_ref().is_none_or(|client| !cast.hidden.contains(client))
            && self.partition.as_ref().is_none_or(|partition| is_in_cast(cast, partition))
    }
}

/// The candidates for a run's steps, in order.
#[derive(Clone, Debug, Default)]
pub(super) struct Highlights {
    all: Vec<Highlight>,
    /// Where the highlights since the last turning point start. Until the next one, the same thing isn't highlighted again.
    phase_start: usize,
    /// Whether retention or compaction has removed records at any time, even during the setup.
    has_cleaned: bool,
}

impl Highlights {
    pub(super) fn has(&self, kind: HighlightKind) -> bool {
        self.all.iter().any(|highlight| highlight.kind == kind)
    }

    pub(super) fn mentions_rack(&self) -> bool {
        self.all.iter().any(|highlight| highlight.is_about_rack)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn has_cleaned(&self) -> bool {
        self.has_cleaned
    }

    pub(super) fn mark_cleaned(&mut self) {
        self.has_cleaned = true;
    }

    /// Whether there's room for more.
    pub(super) fn has_room(&self) -> bool {
        self.all.len() < MAX_HIGHLIGHTS
    }

    /// Adds a highlight unless it repeats a recent one, and returns whether it did.
    pub(super) fn add(&mut self, mut new: Highlight, at: SimTime, key: SimTime) -> bool {
        let is_repeat = |old: &Highlight| {
            old.kind == new.kind
                && match new.kind {
                    HighlightKind::Fault
                    | HighlightKind::QuorumFault
                    | HighlightKind::Repair
                    | HighlightKind::Command => false,
                    HighlightKind::Tool => old.step.detail == new.step.detail,
                    _ => old.step.title == new.step.title && old.client == new.client,
                }
        };
        let same_kind_count = self.all.iter().filter(|old| old.kind == new.kind).count();
        if !self.has_room() || same_kind_count == MAX_PER_KIND || self.all[self.phase_start..].iter().any(is_repeat) {
            return false;
        }
        if matches!(
            new.kind,
            HighlightKind::Fault
                | HighlightKind::Repair
                | HighlightKind::Command
                | HighlightKind::Election
                | HighlightKind::Exit
        ) {
            self.phase_start = self.all.len();
        }
        new.step.from = at;
        new.step.key = key;
        // The controller writes a fencing and its effects as one batch, with the cause last.
        let is_effect = |old: &&Highlight| {
            new.kind == HighlightKind::Fencing
                && old.step.from == at
                && matches!(old.kind, HighlightKind::Election | HighlightKind::Offline | HighlightKind::Isr)
        };
        let effects = self.all.iter().rev().take_while(is_effect).count();
        self.all.insert(self.all.len() - effects, new);
        true
    }

    /// Picks the steps. There's at least one, and the last one's key frame is `end`.
    ///
    /// A closing step is added if the run ends in trouble, or if nothing that was picked happens near the end.
    pub(super) fn pick_steps(
        &self,
        cast: &Cast,
        (start, end): (SimTime, SimTime),
        hop: SimDuration,
        ending: Ending,
    ) -> Vec<TourStep> {
        let mut remaining = self.candidates(cast, hop);
        let mut picked: Vec<Highlight> = Vec::new();
        let is_troubled = matches!(ending, Ending::Trouble { .. });
        let ends_near =
            |picked: &[Highlight]| !is_troubled && picked.iter().any(|it| end.since(it.step.from) <= hop * TAIL_HOPS);
        loop {
            let score = |highlight: &Highlight| {
                let same_kind = picked.iter().filter(|old| old.kind == highlight.kind);
                let penalty = |old: &Highlight| if old.step.caption == highlight.step.caption { 2 } else { 1 };
                highlight.kind.score()
                    - REPEAT_PENALTY * same_kind.map(penalty).sum::<i32>()
                        / if highlight.kind.is_command() { 2 } else { 1 }
            };
            // In a tie, the earliest wins.
            let best = remaining.iter().enumerate().rev().max_by_key(|(_, it)| score(it));
            let Some((index, _)) = best.filter(|(_, it)| score(it) >= MIN_SCORE) else { break };
            let next = [remaining.remove(index)];
            // The last place is kept for the closing step, if one is needed.
            if picked.len() + 1 < MAX_STEPS || ends_near(&picked) || ends_near(&next) {
                picked.extend(next);
            }
            if picked.len() == MAX_STEPS {
                break;
            }
        }
        let needs_closing = !ends_near(&picked);
        picked.order_by_key(|it| (it.step.from, it.step.key));
        let mut steps: Vec<TourStep> = picked.into_iter().map(|it| it.step).collect();
        if needs_closing {
            let since = steps.last().map_or(start, |step| step.from);
            let later = format_duration(end.since(since));
            let (caption, detail) = match ending {
                Ending::Result(result) => (result, format!("The run ends here, {later} after the previous step.")),
                Ending::Trouble { caption, detail } => (caption, detail),
                Ending::Quiet => (format!("The run ends *{later} later*."), String::new()),
            };
            let closing = Highlight::new(HighlightKind::Command, "The result", caption).detail(detail);
            let closing = if is_troubled { closing.tone(Tone::Warn) } else { closing }.step;
            steps.push(TourStep { from: (end - hop).max(since), ..closing });
        }
        if let Some(last) = steps.last_mut() {
            last.key = end.max(event_key_frame(last.from, hop));
        }
        steps
    }

    /// Whether a highlight is just steady traffic: nothing before it in the tour sent a record, moved a leader, or affected
    /// its client. Without a fault, a steady commit may be all there is to show.
    fn is_background(&self, index: usize) -> bool {
        let highlight = &self.all[index];
        let is_traffic = |kind| {
            matches!(
                kind,
                HighlightKind::Produce | HighlightKind::Ack | HighlightKind::Delivery | HighlightKind::Processing
            )
        };
        let explains = |earlier: &Highlight| {
            matches!(earlier.kind, HighlightKind::Send | HighlightKind::Election)
                || (earlier.client == highlight.client
                    && !is_traffic(earlier.kind)
                    && earlier.kind != HighlightKind::Commit)
        };
        let is_routine =
            is_traffic(highlight.kind) || (highlight.kind == HighlightKind::Commit && self.has(HighlightKind::Fault));
        is_routine && !self.all[..index].iter().any(explains)
    }

    /// The highlights that the cast can show. Commands that run at the same instant become one.
    fn candidates(&self, cast: &Cast, hop: SimDuration) -> Vec<Highlight> {
        let mut candidates: Vec<Highlight> = Vec::new();
        for (index, highlight) in self.all.iter().enumerate().filter(|(_, highlight)| highlight.is_shown_by(cast)) {
            let is_its_request = |later: &Highlight| {
                later.kind == HighlightKind::Produce
                    && later.client == highlight.client
                    && later.step.from <= highlight.step.from + hop * 20
            };
            if (highlight.kind == HighlightKind::Send && self.all[index..].iter().any(is_its_request))
                || self.is_background(index)
            {
                continue;
            }
            let is_its_error = |last: &mut Highlight| {
                (last.kind, highlight.kind) == (HighlightKind::Failure, HighlightKind::Exit)
                    && last.client == highlight.client
                    && last.step.from == highlight.step.from
            };
            if let Some(error) = candidates.pop_if(is_its_error) {
                candidates.push(highlight.clone().detail(error.step.detail));
                continue;
            }
            let is_simultaneous = |last: &&mut Highlight| {
                last.kind.is_command() && highlight.kind.is_command() && last.step.from == highlight.step.from
            };
            match candidates.last_mut().filter(is_simultaneous) {
                Some(first) => first.merge(highlight),
                None => {
                    // Ties in time are broken by key frames, so these must keep the order of the trace.
                    let key = candidates
                        .last()
                        .filter(|last| last.step.from == highlight.step.from)
                        .map(|last| last.step.key);
                    candidates.push(highlight.clone());
                    let added = &mut candidates.last_mut().expect("it was just added").step;
                    added.key = key.map_or(added.key, |key| added.key.max(key + SimDuration(1)));
                }
            }
        }
        candidates
    }
}

impl Highlight {
    /// Mentions another command in the second line, if there's room.
    fn merge(&mut self, other: &Self) {
        if other.kind.score() > self.kind.score() {
            let first = std::mem::replace(self, other.clone());
            return self.merge(&first);
        }
        let joined = format!("{} {}", self.step.detail, other.step.caption.replace('*', ""));
        if joined.len() <= MAX_DETAIL_LEN {
            joined.trim().clone_into(&mut self.step.detail);
        }
    }
}
