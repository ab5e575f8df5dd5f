//! What went wrong in a run, and why. The world fills these in, and every explanation reads from them.
//!
//! In their sentences, backticks mark the names of clients, partitions, and settings.

use crate::format::{count, format_config_duration, serial_list};
use crate::{EventId, HostId, SimDuration, SimTime, Sort, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A run's episodes up to some time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpisodeReport {
    pub time: SimTime,
    /// Oldest first.
    pub episodes: Vec<Episode>,
    /// Whatever is waiting, idle, or dead at that time, whether or not it stalls a client.
    pub notices: Vec<Notice>,
    /// Episodes before this time are missing or incomplete, because their history was dropped to save memory.
    pub dropped_before: Option<SimTime>,
}

/// What is going wrong right now. It only changes when a wait does, so the page can follow it frame by frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Situation {
    /// The unfinished stalls, each with only its current wait.
    pub stalls: Vec<Stall>,
    pub notices: Vec<Notice>,
}

/// Something that can wait, or be waited for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EpisodeSubject {
    Host(HostId),
    Link(HostId, HostId),
    /// The controllers, or the ZooKeeper ensemble.
    Quorum,
    Partition(TopicPartition),
    Group(Arc<str>),
    /// A group, and the client ID of one of its members.
    Member(Arc<str>, Arc<str>),
}

/// What led directly to a decision or to a state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grounds {
    /// Commands, and earlier decisions, which have grounds too.
    pub events: Vec<EventId>,
    pub waits: Vec<StallWait>,
    /// For a change of leaders, the commands that kept the followers from fetching from the old one.
    pub unreplicated: Vec<EventId>,
}

/// Some causes, and everything that they led to. Causes that share a stall share an episode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Episode {
    pub summary: String,
    pub start: SimTime,
    /// Empty if the cause is a setting or a workload.
    pub causes: Vec<EpisodeCause>,
    /// What processes did without being told to, such as exiting or taking too long to poll.
    pub workloads: Vec<String>,
    pub stalls: Vec<Stall>,
    pub harm: Harm,
    /// The summary's last sentences, about the records, the guarantees, and the consumers that have fallen behind.
    pub aftermath: Vec<String>,
    /// Sentences that say how the harm came about.
    pub details: Vec<String>,
    /// Whether no client stalled or fell behind, and nothing went wrong with any record.
    pub is_harmless: bool,
}

/// The numbers of records that something went wrong with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Harm {
    /// Acknowledged, and then lost.
    pub lost: u64,
    /// A producer couldn't deliver them, and stopped trying.
    pub failed: u64,
    /// A group jumped over them, or processed them again.
    pub skipped: u64,
    pub duplicates: u64,
    /// A producer's retry stored them a second time.
    pub duplicate_writes: u64,
    /// A group's real consumers were sent them again, and may have processed them again.
    pub refetched: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpisodeCause {
    /// The line as it was typed.
    pub command: String,
    pub at: SimTime,
    pub event: EventId,
    /// The first process that it stopped, started, or slowed down.
    pub host: Option<HostId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum StallKind {
    Writes,
    Reads,
}

/// A time during which a client couldn't write or read some partitions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    pub kind: StallKind,
    /// A producer, a group, a consumer that isn't in one, or a kind of application.
    pub client: String,
    pub subject: EpisodeSubject,
    pub partitions: Vec<TopicPartition>,
    pub start: SimTime,
    pub end: Option<SimTime>,
    /// These are consecutive, and add up to the stall's length.
    pub waits: Vec<StallWait>,
    pub causes: Vec<EpisodeCause>,
    /// In order, for the partition that recovered last.
    pub milestones: Vec<Milestone>,
    /// Whether this is only what the brokers can see. The client may have waited longer.
    pub is_brokers_view: bool,
}

/// One part of a stall: the wait at the end of the chain that starts at the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StallWait {
    pub start: SimTime,
    pub end: Option<SimTime>,
    /// A short heading, such as `Detecting the failure`.
    pub label: String,
    pub text: String,
    /// When its timer expires, if it has one.
    pub deadline: Option<SimTime>,
    pub setting: Option<Setting>,
    /// For an unfinished wait, what would end it.
    pub remedy: Option<String>,
}

/// A decision or a message that determined how long a stall lasted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Milestone {
    /// This can be before the stall starts, if the milestone is a message that started a timer.
    pub at: SimTime,
    pub event: EventId,
    pub host: HostId,
    /// What that host does, such as `Elects broker 3`.
    pub text: String,
    pub exchange: Option<Exchange>,
}

/// A request, and its response if one had been sent by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exchange {
    /// The API key, or the type of a ZooKeeper message.
    pub api: i16,
    pub client: HostId,
    pub server: HostId,
    pub request: Transit,
    pub response: Option<Transit>,
}

/// When a message was sent, and when it arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transit {
    /// The event that sent it.
    pub id: EventId,
    pub sent_at: SimTime,
    pub arrived_at: Option<SimTime>,
}

/// The config that controls a wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    pub name: String,
    pub owner: SettingOwner,
    pub value: i64,
    /// A value that would shorten the wait, if Kafka accepts one.
    pub suggestion: Option<i64>,
    /// The broker config that has to be lowered to the same value, or Kafka rejects the suggestion.
    pub minimum: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SettingOwner {
    /// The brokers and the controllers.
    Cluster,
    Topic,
    Producer,
    Consumer,
    /// A client ID or a user.
    Quota,
}

/// Why something is waiting, idle, or dead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    pub kind: NoticeKind,
    pub subject: EpisodeSubject,
    /// The subject's name, such as `broker 2` or `orders-3`.
    pub name: String,
    pub text: String,
    /// When a timer will change that.
    pub deadline: Option<SimTime>,
    pub setting: Option<Setting>,
    pub remedy: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoticeKind {
    /// It's waiting for another machine, or another machine is waiting for it.
    Waiting,
    /// A broker is down or leads nothing, or a member has no partitions.
    Idle,
    /// A client doesn't know about a new topic or partition.
    Unaware,
    /// A consumer won't finish its records before its poll deadline.
    Overworked,
    /// A consumer needs a long time for the records that are waiting for it.
    Lagging,
    /// A consumer can't use its coordinator.
    Uncoordinated,
    /// A producer can't send its records, or its latest ones have failed.
    Failing,
    Exited,
}

/// Returns a sentence without its backticks.
pub fn plain_text(text: &str) -> String {
    text.replace('`', "")
}

impl Situation {
    pub fn notices_about(&self, subject: &EpisodeSubject) -> impl Iterator<Item = &Notice> {
        self.notices.iter().filter(move |notice| notice.subject == *subject)
    }
}

impl Notice {
    /// Returns whether its text says who it's about, so that it needs no label.
    pub fn starts_with_name(&self) -> bool {
        self.text.to_lowercase().strip_prefix(&self.name).is_some_and(|rest| rest.starts_with(' '))
    }
}

impl StallKind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Writes => "writes",
            Self::Reads => "reads",
        }
    }

    pub fn verb(self) -> &'static str {
        match self {
            Self::Writes => "write",
            Self::Reads => "read",
        }
    }

    /// A consumer often waits for the same thing as a producer, so its stall only matters more if it's clearly longer.
    pub fn weigh(self, length: SimDuration) -> u64 {
        length.0 * if self == Self::Writes { 3 } else { 2 }
    }
}

impl Stall {
    /// Returns its client as the subject of a sentence.
    pub fn client_text(&self) -> String {
        match self.subject {
            EpisodeSubject::Partition(_) => self.client[..1].to_uppercase() + &self.client[1..],
            _ => format!("`{}`", self.client),
        }
    }

    /// Returns its length, or its length so far.
    pub fn length(&self, now: SimTime) -> SimDuration {
        self.end.unwrap_or(now).since(self.start)
    }
}

impl Milestone {
    /// Returns the moment when an exchange's client sent the request.
    pub fn of_request(exchange: Exchange, text: &str) -> Self {
        let Transit { id, sent_at, .. } = exchange.request;
        Self { at: sent_at, event: id, host: exchange.client, text: text.into(), exchange: Some(exchange) }
    }

    /// Returns the moment when an exchange's client got the response.
    pub fn of_response(exchange: Exchange, text: &str) -> Self {
        let Transit { id, sent_at, arrived_at } = exchange.last_message();
        Self { at: arrived_at.unwrap_or(sent_at), event: id, ..Self::of_request(exchange, text) }
    }
}

impl Exchange {
    pub fn last_message(&self) -> Transit {
        self.response.unwrap_or(self.request)
    }
}

impl Harm {
    pub fn loss_sentence(&self) -> Option<String> {
        records_sentence(self.lost, "acknowledged record", "were lost")
    }

    /// Returns a sentence for each of the other things that happened to any records.
    pub fn other_sentences(&self) -> impl Iterator<Item = String> + use<> {
        let fates = [
            (self.failed, "failed to send"),
            (self.skipped, "were skipped"),
            (self.duplicates, "were processed again"),
            (self.duplicate_writes, "were written twice"),
            (self.refetched, "were fetched again"),
        ];
        fates.into_iter().filter_map(|(number, fate)| records_sentence(number, "record", fate))
    }
}

fn records_sentence(number: u64, noun: &str, fate: &str) -> Option<String> {
    let fate = if number == 1 { fate.replace("were", "was") } else { fate.into() };
    (number > 0).then(|| format!("{} {fate}.", count(number as i64, noun)))
}

impl std::ops::AddAssign for Harm {
    fn add_assign(&mut self, other: Self) {
        self.lost += other.lost;
        self.failed += other.failed;
        self.skipped += other.skipped;
        self.duplicates += other.duplicates;
        self.duplicate_writes += other.duplicate_writes;
        self.refetched += other.refetched;
    }
}

impl Episode {
    /// Returns the stall that matters most: an unfinished one if there is one, and otherwise the longest.
    pub fn main_stall(&self, now: SimTime) -> Option<&Stall> {
        self.stalls.iter().rev().max_by_key(|stall| (stall.end.is_none(), stall.kind.weigh(stall.length(now))))
    }
}

impl Setting {
    pub fn new(name: &str, owner: SettingOwner, value: i64) -> Self {
        Self { name: name.into(), owner, value, suggestion: None, minimum: None }
    }

    /// Returns the value, with its unit if it's a duration.
    pub fn value_text(&self) -> String {
        match self.name.ends_with(".ms") {
            true => format_config_duration(SimDuration::from_millis(self.value.unsigned_abs())),
            false => self.value.to_string(),
        }
    }
}

/// Merges sentences that differ only in their leading name: keeps the first, and lists the other names after it.
pub fn without_repeats(sentences: &[String]) -> impl Iterator<Item = String> {
    fn split(sentence: &str) -> Option<(&str, &str)> {
        sentence.strip_prefix('`')?.split_once('`')
    }

    let mut groups: Vec<(&String, Vec<String>)> = Vec::new();
    for sentence in sentences {
        let parts = split(sentence);
        let is_same = |first: &str| split(first).zip(parts).is_some_and(|(first, it)| first.1 == it.1);
        match groups.iter_mut().find(|(first, _)| is_same(first)) {
            Some((_, others)) => others.extend(parts.map(|(name, _)| format!("`{name}`"))),
            None => groups.push((sentence, Vec::new())),
        }
    }

    groups.into_iter().map(|(first, others)| match others.is_empty() {
        true => first.clone(),
        false => format!("{first} The same goes for {}.", serial_list(others, "and")),
    })
}

/// Joins each run of waits that are too short to list separately.
pub fn merge_short_waits(waits: &[StallWait]) -> Vec<StallWait> {
    let is_short = |wait: &StallWait| wait.end.is_some_and(|end| end.since(wait.start) < StallWait::SHORT);
    let merge = |waits: &[StallWait]| match waits {
        [first, .., last] => {
            let mut labels = Vec::from_iter(waits.iter().map(|wait| wait.label[..1].to_lowercase() + &wait.label[1..]));
            labels.order();
            labels.dedup();
            let text = match labels.len() {
                1 => first.text.clone(),
                _ => format!("Several short waits: {}.", serial_list(labels, "and")),
            };
            StallWait {
                end: last.end,
                label: "Short waits".into(),
                text,
                deadline: None,
                setting: None,
                ..first.clone()
            }
        }
        _ => waits[0].clone(),
    };
    waits.chunk_by(|a, b| is_short(a) && is_short(b)).map(merge).collect()
}

impl StallWait {
    pub const SHORT: SimDuration = SimDuration::from_millis(500);

    /// The label of time that no machine accounts for.
    pub const UNEXPLAINED: &str = "Unexplained";

    /// Returns its length, or its length so far.
    pub fn length(&self, now: SimTime) -> SimDuration {
        self.end.unwrap_or(now).since(self.start)
    }
}
