//! One client's outage in an episode, as a bar of at most four segments that add up to its length.

use super::{Diagram, Names};
use crate::base::format::{count, format_seconds};
use crate::base::reports::{Episode, EpisodeSubject, Notice, NoticeKind, SettingOwner, Stall, StallKind, StallWait};
use crate::base::{SimDuration, SimTime, Sort, SortedSet, TopicPartition};
use crate::text::capitalize;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;

const MAX_SEGMENTS: usize = 4;

/// A client's other outages in the same episode get a sentence each, if they're at least this long.
const MIN_MENTIONED: SimDuration = SimDuration::from_secs(2);
const MAX_MENTIONED: usize = 2;

const SAMPLE_SIZE: usize = 12;

const MAX_OUTAGES: usize = 12;

/// If a partition stalls this many times in a row, some records are getting through.
const MIN_REPEATS: usize = 3;

/// Partitions share a headline unless their stalls differ by this much, and by a fifth.
const MIN_LENGTH_DIFFERENCE: SimDuration = SimDuration::from_millis(500);

/// A longer wait without a timer is a problem, and not a step toward the end.
const MAX_STEP: SimDuration = SimDuration::from_secs(3);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    pub kind: StallKind,
    pub client: String,
    pub subject: EpisodeSubject,
    pub headline: String,
    /// Like the headline while it lasts, without a length that keeps changing.
    pub symptom: String,
    /// For example, `P0–P2`.
    pub partitions: String,
    /// Its first few partitions. An idle time has none.
    pub sample: Vec<TopicPartition>,
    pub start: SimTime,
    pub end: Option<SimTime>,
    /// Its length, or its length so far.
    pub length: SimDuration,
    pub segments: Vec<Segment>,
    pub diagram: Diagram,
    /// What else to know about this client.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Segment {
    /// Its longest wait, stretched over the whole segment.
    pub wait: StallWait,
    pub kind: SegmentKind,
    /// Its length in tenths of a second, rounded so that the segments add up to the headline.
    pub tenths: u64,
    /// How many other waits it includes.
    pub merged: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SegmentKind {
    /// A timer is running.
    Detect,
    /// Machines are exchanging messages.
    Agree,
    /// The client is getting going again.
    Resume,
    /// No timer ends it.
    Stuck,
}

impl SegmentKind {
    pub fn css_class(self) -> &'static str {
        match self {
            Self::Detect => "detect",
            Self::Agree => "agree",
            Self::Resume => "resume",
            Self::Stuck => "stuck",
        }
    }
}

impl Segment {
    pub fn length_text(&self) -> String {
        if self.tenths == 0 { "<0.1 s".into() } else { format!("{}.{} s", self.tenths / 10, self.tenths % 10) }
    }
}

impl Outage {
    /// Returns the outage for a process that's only idle until a timer fires. `name` is what a sentence calls it.
    pub fn idle(name: &str, notice: &Notice, (start, end): (SimTime, Option<SimTime>), now: SimTime) -> Self {
        let length = end.unwrap_or(now).since(start);
        let (is_broker, seconds) = (notice.kind == NoticeKind::Idle, format_seconds(length.0, 1));
        let headline = match (is_broker, end) {
            (true, None) if tenths(length) == 0 => format!("{} is in sync, but *leads nothing*.", capitalize(name)),
            (true, None) => format!("{} is in sync, but has led nothing for *{seconds}*.", capitalize(name)),
            (true, Some(_)) => format!("{} led nothing for *{seconds}*.", capitalize(name)),
            (false, None) => format!("`{name}` still hasn’t found the new partition after *{seconds}*."),
            (false, Some(_)) => format!("`{name}` took *{seconds}* to find the new partition."),
        };

        let (label, text) = match is_broker {
            true => ("Waiting for the next check", "The controller restores preferred leaders on a timer."),
            false => ("Waiting for a refresh", "A client only finds new partitions when it refreshes its metadata."),
        };
        let Notice { subject, deadline, setting, remedy, .. } = notice.clone();
        let is_producer = setting.as_ref().is_some_and(|setting| setting.owner == SettingOwner::Producer);
        let wait = StallWait { start, end, label: label.into(), text: text.into(), deadline, setting, remedy };
        Self {
            kind: if is_producer { StallKind::Writes } else { StallKind::Reads },
            client: name.into(),
            subject,
            symptom: notice.text.clone(),
            headline,
            partitions: if is_broker { "leads nothing" } else { "new partition" }.into(),
            sample: Vec::new(),
            start,
            end,
            length,
            segments: segments(vec![wait], now),
            diagram: Diagram::default(),
            notes: Vec::new(),
        }
    }

    /// Like [`Self::length_text`], with a plus if it hasn't ended.
    pub fn short_length_text(&self) -> String {
        self.length_text() + if self.end.is_none() { "+" } else { "" }
    }

    pub fn is_idle(&self) -> bool {
        self.sample.is_empty()
    }

    /// Returns whether it's still going on, with no timer to end it.
    pub fn is_stuck(&self) -> bool {
        self.end.is_none() && self.segments.last().is_some_and(|segment| segment.kind == SegmentKind::Stuck)
    }

    pub fn length_text(&self) -> String {
        format_seconds(self.length.0, 1)
    }

    /// Returns how long it will have lasted when its current timer expires.
    pub fn length_to_deadline(&self) -> SimDuration {
        self.deadline().map_or(self.length, |deadline| deadline.since(self.start).max(self.length))
    }

    pub fn is_same_client(&self, other: &Self) -> bool {
        (self.kind, &self.client) == (other.kind, &other.client)
    }

    /// Returns when a timer will end the current wait.
    pub fn deadline(&self) -> Option<SimTime> {
        self.segments.last().filter(|_| self.end.is_none())?.wait.deadline
    }
}

/// Returns each client's longest outage: producers first, and then those with the most partitions.
pub fn outages(episode: &Episode, now: SimTime, names: &dyn Names) -> Vec<Outage> {
    let outage = |runs: Vec<&[Stall]>| {
        let (mut outage, run) = outage(episode, runs[0], now, names);
        let story = with_beginning(last_to_end(run), &run[0]);
        outage.diagram = Diagram::new(&episode.causes, &story, &outage.segments, names);

        let others = runs[1..].iter().filter(|run| run_length(run, now) >= MIN_MENTIONED).take(MAX_MENTIONED);
        outage.notes.extend(others.map(|run| {
            let (length, start) = (format_seconds(run_length(run, now).0, 1), format_seconds(run[0].start.0, 1));
            format!("{} also couldn’t {} for {length}, starting at {start}.", run[0].client_text(), run[0].kind.verb())
        }));
        outage
    };
    runs_by_client(episode, now).map(outage).collect()
}

/// Returns the outage that an episode opens with, without its diagram. A client that's stuck comes first.
pub fn main_outage(episode: &Episode, now: SimTime, names: &dyn Names) -> Option<Outage> {
    let outages = runs_by_client(episode, now).map(|runs| outage(episode, runs[0], now, names).0);
    outages.min_by_key(|outage| !outage.is_stuck())
}

fn runs_by_client(episode: &Episode, now: SimTime) -> impl Iterator<Item = Vec<&[Stall]>> {
    let by_client = episode.stalls.chunk_by(|a, b| (a.kind, &a.client) == (b.kind, &b.client));
    let mut all = Vec::from_iter(by_client.map(|stalls| runs(stalls, now)));
    all.order_by_key(|runs| (runs[0][0].kind, Reverse(partitions(runs[0]).len())));
    all.into_iter().take(MAX_OUTAGES)
}

fn run_length(run: &[Stall], now: SimTime) -> SimDuration {
    last_to_end(run).end.unwrap_or(now).since(run[0].start)
}

/// Returns the runs of overlapping stalls, longest first. An unfinished one matters more than any other.
fn runs(stalls: &[Stall], now: SimTime) -> Vec<&[Stall]> {
    let mut runs = Vec::new();
    let (mut first, mut end) = (0, SimTime::ZERO);
    for (index, stall) in stalls.iter().enumerate() {
        if index > 0 && stall.start > end {
            runs.push(&stalls[first..index]);
            first = index;
        }
        end = end.max(stall.end.unwrap_or(now));
    }
    runs.push(&stalls[first..]);

    runs.order_by_key(|run| (last_to_end(run).end.is_some(), Reverse(run_length(run, now)), run[0].start));
    runs
}

fn last_to_end(stalls: &[Stall]) -> &Stall {
    stalls.iter().rev().max_by_key(|stall| (stall.end.is_none(), stall.end)).expect("a run has a stall")
}

/// Returns a run's outage without its diagram, and the stalls that it describes.
fn outage<'a>(episode: &Episode, mut run: &'a [Stall], now: SimTime, names: &dyn Names) -> (Outage, &'a [Stall]) {
    let mut notes = Vec::new();
    let repeats = run.iter().filter(|stall| stall.partitions.contains(&run[0].partitions[0])).count();
    if repeats >= MIN_REPEATS {
        notes.push(format!("{} kept stalling, and this was its longest stall.", run[0].client_text()));
        run = std::slice::from_ref(run.iter().max_by_key(|stall| stall.length(now)).expect("a run has a stall"));
    }

    let (start, last) = (run[0].start, last_to_end(run));
    if last.is_brokers_view {
        notes.push("This is what the brokers can see. The client may have waited longer.".into());
    }

    let length = last.end.unwrap_or(now).since(start);

    // While it lasts, it's only about the partitions that haven't recovered.
    let mut affected = Vec::from_iter(run.iter().filter(|stall| last.end.is_some() || stall.end.is_none()).cloned());

    // The headline's length isn't true of partitions that waited less, as in the rebalance at the end of a long wait.
    let longest = affected.iter().map(|stall| stall.length(now)).max().unwrap_or_default();
    let margin = MIN_LENGTH_DIFFERENCE.max(SimDuration(longest.0 / 5));
    let paused = Vec::from_iter(affected.extract_if(.., |stall| stall.length(now) + margin < longest));
    let is_named = |stall: &Stall| stall.partitions.iter().all(|tp| partitions(&affected).contains(&tp));
    if let Some(pause) = paused.iter().filter(|stall| !is_named(stall)).map(|stall| stall.length(now)).max() {
        let pause = format_seconds(pause.0.next_multiple_of(100_000), 1);
        let paused = if last.end.is_some() { "paused" } else { "have been paused" };
        notes.push(format!("{}’s other partitions {paused} for at most {pause}.", last.client_text()));
    }

    // A group's other members keep reading, and without other clients, there's no tile to name the partitions.
    let is_alone = episode.stalls.iter().all(|stall| (stall.kind, &stall.client) == (last.kind, &last.client));
    let partition_names = partitions_text(&affected);
    let topic = &affected[0].partitions[0].topic;
    let needs_topic = !names.has_one_topic() && partitions(&affected).iter().all(|tp| tp.topic == *topic);
    let object = partition_names.replace(',', " and") + &if needs_topic { format!(" of `{topic}`") } else { "".into() };
    let verb = match last.kind {
        StallKind::Reads => format!("read {object}"),
        StallKind::Writes if is_alone => format!("write to {object}"),
        StallKind::Writes => "write".into(),
    };

    let (client, seconds) = (last.client_text(), format_seconds(length.0, 1));
    let headline = match last.end {
        Some(_) => format!("{client} couldn’t {verb} for *{seconds}*."),
        None if length.0 == 0 => format!("{client} *can’t {verb}*."),
        None => format!("{client} still can’t {verb} after *{seconds}*."),
    };

    let outage = Outage {
        kind: last.kind,
        client: last.client.clone(),
        subject: last.subject.clone(),
        headline,
        symptom: format!("{client} can’t {verb}."),
        partitions: partition_names,
        sample: partitions(&affected).into_iter().take(SAMPLE_SIZE).cloned().collect(),
        start,
        end: last.end,
        length,
        segments: segments(consecutive_waits(run, now), now),
        diagram: Diagram::default(),
        notes,
    };
    (outage, run)
}

/// Adds what happened to the first stall before the last one started, such as the crash that led to a rebalance.
fn with_beginning(last: &Stall, first: &Stall) -> Stall {
    let earlier = first.milestones.iter().filter(|it| it.at < last.start && !last.milestones.contains(it));
    let mut milestones = Vec::from_iter(earlier.chain(&last.milestones).cloned());
    milestones.order_by_key(|milestone| (milestone.at, milestone.event));
    Stall { milestones, causes: [&first.causes[..], &last.causes].concat(), ..last.clone() }
}

/// Returns the waits of the stall that ends last. Before that one starts, they come from the earlier ones.
fn consecutive_waits(run: &[Stall], now: SimTime) -> Vec<StallWait> {
    let mut waits = last_to_end(run).waits.clone();
    loop {
        let start = waits[0].start;
        let Some(earlier) = run.iter().find(|it| it.start < start && start <= it.end.unwrap_or(now)) else {
            return waits;
        };
        let clip =
            |wait: &StallWait| StallWait { end: Some(wait.end.map_or(start, |end| end.min(start))), ..wait.clone() };
        waits.splice(0..0, earlier.waits.iter().filter(|wait| wait.start < start).map(clip));
    }
}

fn segments(waits: Vec<StallWait>, now: SimTime) -> Vec<Segment> {
    let start = waits[0].start;
    let mut merged: Vec<(StallWait, usize)> = Vec::new();
    for wait in waits {
        let is_short = |wait: &StallWait| wait.end.is_some() && wait.length(now) < StallWait::SHORT;
        match merged.last_mut() {
            Some(last) if last.0.text == wait.text => last.0 = StallWait { start: last.0.start, ..wait },
            Some(last) if last.0.label == wait.label && is_short(&wait) => *last = join(last.clone(), (wait, 0), now),
            _ => merged.push((wait, 0)),
        }
    }

    // The current wait says what would end the outage, so it keeps its own segment.
    while merged.len() > MAX_SEGMENTS {
        let cost = |index: &usize| {
            let (first, second) = (&merged[*index].0, &merged[*index + 1].0);
            let lengths = [first.length(now), second.length(now)];
            (second.end.is_none(), lengths[0].min(lengths[1]) >= StallWait::SHORT, lengths[0] + lengths[1])
        };
        let index = (0..merged.len() - 1).min_by_key(cost).expect("there are several segments");
        let second = merged.remove(index + 1);
        merged[index] = join(merged[index].clone(), second, now);
    }

    // Merging can leave two neighbors that say the same thing.
    while let Some(index) = merged.windows(2).position(|pair| pair[0].0.text == pair[1].0.text) {
        let (second, count) = merged.remove(index + 1);
        merged[index] = (StallWait { start: merged[index].0.start, ..second }, merged[index].1 + count);
    }

    let last = merged.len() - 1;
    let segment = |(index, (wait, merged)): (usize, (StallWait, usize))| {
        let kind = match wait.deadline {
            Some(_) => SegmentKind::Detect,
            None if wait.remedy.is_some() || wait.length(now) > MAX_STEP => SegmentKind::Stuck,
            None if index == last && wait.end.is_some() => SegmentKind::Resume,
            None => SegmentKind::Agree,
        };
        let tenths = tenths(wait.end.unwrap_or(now).since(start)) - tenths(wait.start.since(start));
        Segment { wait, kind, tenths, merged }
    };
    merged.into_iter().enumerate().map(segment).collect()
}

/// Joins two neighbors, each with the number of other waits that it includes. The longer one describes both.
fn join(first: (StallWait, usize), second: (StallWait, usize), now: SimTime) -> (StallWait, usize) {
    let (start, end, merged) = (first.0.start, second.0.end, first.1 + second.1 + 1);
    let longer = if second.0.length(now) > first.0.length(now) { second.0 } else { first.0 };
    (StallWait { start, end, ..longer }, merged)
}

/// Rounds exactly as a headline does.
fn tenths(length: SimDuration) -> u64 {
    format_seconds(length.0, 1)
        .bytes()
        .filter(u8::is_ascii_digit)
        .fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0'))
}

fn partitions(run: &[Stall]) -> Vec<&crate::base::TopicPartition> {
    SortedSet::from_iter(run.iter().flat_map(|stall| &stall.partitions)).into_iter().collect()
}

fn partitions_text(run: &[Stall]) -> String {
    let all = partitions(run);
    let (first, last) = (all[0], all[all.len() - 1]);
    let is_range = first.topic == last.topic && (last.partition - first.partition) as usize + 1 == all.len();
    match all.len() {
        1 => format!("P{}", first.partition),
        2 if first.topic == last.topic => format!("P{}, P{}", first.partition, last.partition),
        _ if is_range => format!("P{}–P{}", first.partition, last.partition),
        number => count(number as i64, "partition"),
    }
}
