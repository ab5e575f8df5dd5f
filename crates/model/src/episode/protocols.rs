//! Compares one rebalance under each protocol: which partitions paused, and for how long.

use crate::base::format::{count, format_seconds};
use crate::base::reports::{Episode, EpisodeSubject, Stall};
use crate::base::{SimDuration, SimTime, Sort, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const MAX_LANES: usize = 6;

/// The key and the label of each request that gets a marker.
const GROUP_APIS: [(i16, &str); 3] = [(11, "JoinGroup"), (14, "SyncGroup"), (68, "Heartbeat")];

/// Requests that are closer together share a marker.
const SAME_ROUND: SimDuration = SimDuration::from_millis(300);

/// How one episode went for one group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupRun {
    /// One for each of the group's partitions, in order.
    pub lanes: Vec<Lane>,
    /// The requests that started a round or moved a partition, in order.
    pub requests: Vec<(SimTime, String)>,
    /// An episode only counts them for all groups together, so this is `None` if it affected several.
    pub duplicates: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lane {
    pub partition: TopicPartition,
    /// Its owner before and after the episode.
    pub owners: [Option<Arc<str>>; 2],
    /// The start and the end of each time that the group couldn't read it.
    pub pauses: Vec<(SimTime, SimTime)>,
}

/// Each member's partitions.
pub type Owners<'a> = &'a [(Arc<str>, Vec<TopicPartition>)];

impl GroupRun {
    /// `episode` is `None` if nothing went wrong in this run.
    pub fn new(group: &Arc<str>, episode: Option<&Episode>, owners: [Owners<'_>; 2], now: SimTime) -> Self {
        let subject = EpisodeSubject::Group(group.clone());
        let stalls = || episode.iter().flat_map(|it| &it.stalls).filter(|stall| stall.subject == subject);

        let assigned = owners.iter().copied().flatten().flat_map(|(_, partitions)| partitions);
        let mut partitions = Vec::from_iter(assigned.chain(stalls().flat_map(|stall| &stall.partitions)));
        partitions.order();
        partitions.dedup();

        let is_only_group = |episode: &&Episode| {
            episode.stalls.iter().all(|it| it.subject == subject || !matches!(it.subject, EpisodeSubject::Group(_)))
        };
        let lane = |tp: &TopicPartition| Lane {
            partition: tp.clone(),
            owners: owners.map(|members| Some(members.iter().find(|(_, owned)| owned.contains(tp))?.0.clone())),
            pauses: stalls()
                .filter(|it| it.partitions.contains(tp))
                .map(|it| (it.start, it.end.unwrap_or(now)))
                .collect(),
        };
        Self {
            lanes: partitions.into_iter().map(lane).collect(),
            requests: decisive_requests(stalls()),
            duplicates: episode.filter(is_only_group).map(|episode| episode.harm.duplicates),
        }
    }

    pub fn paused(&self) -> usize {
        self.lanes.iter().filter(|lane| !lane.pauses.is_empty()).count()
    }

    /// For example, `*1* paused for *3.5 s* · 2 duplicates`.
    pub fn summary(&self) -> String {
        let longest = format_seconds(self.lanes.iter().map(|lane| lane.paused_time().0).max().unwrap_or(0), 1);
        let pauses = match self.paused() {
            0 => "*None* paused".into(),
            1 => format!("*1* paused for *{longest}*"),
            paused => format!("*{paused}* paused for up to *{longest}*"),
        };
        match self.duplicates {
            None | Some(0) => pauses,
            Some(duplicates) => format!("{pauses} · {}", count(duplicates as i64, "duplicate")),
        }
    }
}

/// Returns when the members joined, and when they were told about their partitions.
fn decisive_requests<'a>(stalls: impl Iterator<Item = &'a Stall>) -> Vec<(SimTime, String)> {
    let mut requests = Vec::from_iter(stalls.flat_map(|stall| &stall.milestones).filter_map(|milestone| {
        let (_, name) = GROUP_APIS.iter().find(|(key, _)| milestone.exchange.is_some_and(|it| it.api == *key))?;
        Some((milestone.at, name.to_string()))
    }));
    requests.order();
    requests.dedup_by(|later, earlier| later.0.since(earlier.0) < SAME_ROUND);
    requests
}

impl Lane {
    pub fn paused_time(&self) -> SimDuration {
        SimDuration(self.pauses.iter().map(|(start, end)| end.since(*start).0).sum())
    }

    pub fn has_moved(&self) -> bool {
        self.owners[0] != self.owners[1]
    }
}

/// The same episode under several protocols, each with its name. The original comes first.
pub struct ProtocolComparison<'a>(pub Vec<(&'a str, &'a GroupRun)>);

impl ProtocolComparison<'_> {
    pub fn headline(&self) -> String {
        let (name, run) = self.0[0];
        match (run.paused(), run.lanes.len()) {
            (0, _) => format!("{name} paused *no partitions*."),
            (1, 1) => format!("{name} paused *the only partition*."),
            (2, 2) => format!("{name} paused *both partitions*."),
            (paused, all) if paused == all => format!("{name} paused *all {all} partitions*."),
            (paused, all) => format!("{name} paused *{paused} of {all} partitions*."),
        }
    }

    /// Says how many partitions the other protocols paused.
    pub fn detail(&self) -> String {
        let sentence = |(name, run): &(&str, &GroupRun)| match run.paused() {
            0 => format!("{name} paused none."),
            paused => format!("{name} paused {paused}."),
        };

        // A member that owned more partitions leaves more behind, whatever the protocol.
        let orphans = |run: &GroupRun| {
            let has_left = |owner: &Option<Arc<str>>| run.lanes.iter().all(|lane| lane.owners[1] != *owner);
            run.lanes.iter().filter(|lane| has_left(&lane.owners[0])).count()
        };
        let is_uneven = self.0.iter().any(|(_, run)| orphans(run) != orphans(self.0[0].1));
        let note = is_uneven.then(|| "The member that left didn’t own as many partitions in every run.".to_owned());
        Vec::from_iter(self.0[1..].iter().map(sentence).chain(note)).join(" ")
    }

    /// Returns the partitions to draw for every protocol. If there are too many, the ones that moved are kept.
    pub fn partitions(&self) -> Vec<&TopicPartition> {
        let has_moved = |tp: &TopicPartition| {
            self.0.iter().flat_map(|it| &it.1.lanes).any(|it| it.partition == *tp && it.has_moved())
        };
        let mut partitions = Vec::from_iter(self.0[0].1.lanes.iter().map(|lane| &lane.partition));
        partitions.order_by_key(|tp| (!has_moved(tp), *tp));
        partitions.truncate(MAX_LANES);
        partitions.order();
        partitions
    }

    /// Returns a run's markers as fractions of the axis. One that is too close to the previous label has none.
    pub fn markers<'r>(&self, run: &'r GroupRun) -> Vec<(f64, Option<&'r str>)> {
        const LABEL_WIDTH: f64 = 0.2;
        let (start, end) = self.period();

        let mut labeled_at = f64::MIN;
        let marker = |(at, label): &'r (SimTime, String)| {
            let x = at.since(start).0 as f64 / end.since(start).0 as f64;
            let has_room = x - labeled_at >= LABEL_WIDTH;
            labeled_at = if has_room { x } else { labeled_at };
            (x, has_room.then_some(&**label))
        };
        run.requests.iter().filter(|(at, _)| (start..end).contains(at)).map(marker).collect()
    }

    /// Returns the time axis that they share. It leaves room for the owners' names on both sides of the pauses.
    pub fn period(&self) -> (SimTime, SimTime) {
        let pauses = || self.0.iter().flat_map(|(_, run)| &run.lanes).flat_map(|lane| &lane.pauses);
        let start = pauses().map(|pause| pause.0).min().unwrap_or_default();
        let end = pauses().map(|pause| pause.1).max().unwrap_or_default();

        let margin = (end.since(start).0 * 3 / 10).max(1);
        (SimTime(start.0.saturating_sub(margin)), SimTime(end.0 + margin))
    }
}
