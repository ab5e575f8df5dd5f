//! Turns the grounds and the stalls that the world recorded into lists of causes.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::base::format::format_seconds;
use crate::base::reports::{EpisodeSubject, Grounds, Stall, StallWait, merge_short_waits, plain_text};
use crate::base::{EventId, HostId, SimDuration, Sort, SortedSet, TopicPartition};
use crate::machine::Fact;
use crate::sim::episodes::{episodes, grounds, state_grounds};
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::curl_apostrophes;

/// An explanation follows at most this many events.
const MAX_EVENTS: usize = 40;

/// A shorter wait would be shown as 0.0 s.
const MIN_LISTED_WAIT: SimDuration = SimDuration::from_millis(50);

impl Explainer<'_> {
    /// Explains the state that a subject is in.
    pub(super) fn explain_state(&self, subject: &EpisodeSubject) -> Vec<Cause> {
        let world = self.world;
        let (mut grounds, id) = (state_grounds(world, subject), EventId(world.event_count()));
        grounds.waits = merge_short_waits(&grounds.waits);

        // The wait that is still going on comes last, whenever it started.
        let ongoing = grounds.waits.pop_if(|wait| wait.end.is_none());
        let mut causes = self.follow(grounds, id);
        if let Some(wait) = ongoing {
            let at = causes.last().map_or(wait.start, |last| last.at.max(wait.start));
            let mut text = curl_apostrophes(&plain_text(&wait.text));
            let left = wait.deadline.filter(|deadline| *deadline > world.now()).map(|it| it.since(world.now()));
            text.extend(left.map(|left| format!(" Time left: {}.", format_seconds(left.0, 1))));
            text.extend(wait.remedy.iter().map(|remedy| format!(" {}", plain_text(remedy))));
            causes.push(Cause { setting: setting_of(&wait), ..Cause::new(id, at, CauseKind::Event, text) });
        }
        if let Some(last) = causes.last_mut() {
            last.kind = CauseKind::Outcome;
        }
        causes
    }

    /// Returns the causes of a decision, ending with the decision itself.
    pub(super) fn explain_decision(&self, event: &PastEvent) -> Vec<Cause> {
        let (causes, own) = (self.causes_of(event), self.describe(event));
        if own.is_empty() && event.fact().is_some() { Vec::new() } else { [causes, own].concat() }
    }

    /// Returns everything that led to an event, without the event itself.
    pub(super) fn causes_of(&self, event: &PastEvent) -> Vec<Cause> {
        self.follow(self.grounds_of(event), event.id)
    }

    /// Follows grounds all the way back. They belong to the event `owner`.
    pub(super) fn follow(&self, grounds: Grounds, owner: EventId) -> Vec<Cause> {
        let mut causes = Vec::new();
        self.collect(grounds, owner, &mut SortedSet::new(), &mut causes);
        causes.sort_and_dedup();
        causes
    }

    fn collect(&self, grounds: Grounds, owner: EventId, seen: &mut SortedSet<EventId>, causes: &mut Vec<Cause>) {
        for event in grounds.events.into_iter().filter_map(|id| self.event(id)) {
            if seen.len() < MAX_EVENTS && seen.insert(event.id) {
                self.collect(self.grounds_of(event), event.id, seen, causes);
                causes.extend(self.describe(event));
            }
        }
        let waits = grounds.waits.iter().filter(|wait| wait.length(wait.start) >= MIN_LISTED_WAIT);
        causes.extend(waits.map(|wait| wait_cause(wait, owner)));
    }

    fn grounds_of(&self, event: &PastEvent) -> Grounds {
        match &event.kind {
            PastEventKind::Started => Grounds { events: Vec::from_iter(event.cause), ..Grounds::default() },

            // Only the first of a series has its own grounds.
            PastEventKind::Fact(fact) if let Fact::Throttled { client_id, again: true, .. } = &**fact => {
                let is_first = |fact: &Fact| matches!(fact, Fact::Throttled { client_id: id, again: false, .. } if id == client_id);
                let first = self.facts_before(event.id).find(|(_, fact)| is_first(fact));
                first.map(|(first, _)| grounds(self.world, first.id)).unwrap_or_default()
            }
            _ => grounds(self.world, event.id),
        }
    }

    fn stalls_of(&self, host: HostId) -> impl Iterator<Item = Stall> {
        let stalls = episodes(self.world).episodes.into_iter().flat_map(|episode| episode.stalls);
        stalls.filter(move |stall| stall.subject == EpisodeSubject::Host(host))
    }

    /// Returns the stall that an event's client was in, or had just come out of, in one of some partitions.
    pub(super) fn stall_at(&self, event: &PastEvent, is_wanted: impl Fn(&TopicPartition) -> bool) -> Option<Stall> {
        let contains =
            |stall: &Stall| stall.start <= event.at && stall.end.is_none_or(|end| event.at <= end + StallWait::SHORT);
        self.stalls_of(event.host?)
            .filter(|it| contains(it) && it.partitions.iter().any(&is_wanted))
            .min_by_key(|it| it.start)
    }

    pub(super) fn latest_stall_cause(&self, host: HostId) -> Option<EventId> {
        let unfinished = self.stalls_of(host).filter(|stall| stall.end.is_none());
        unfinished.flat_map(|stall| stall.causes).map(|cause| cause.event).max()
    }

    /// Returns a stall's causes, and its waits up to an event.
    pub(super) fn explain_stall(&self, stall: &Stall, event: &PastEvent) -> Vec<Cause> {
        let commands = stall.causes.iter().filter(|cause| cause.at <= event.at);
        let waits = merge_short_waits(&stall.waits).into_iter().filter(|wait| wait.start < event.at);
        let waits =
            waits.map(|wait| StallWait { end: Some(wait.end.map_or(event.at, |end| end.min(event.at))), ..wait });
        let grounds = Grounds {
            events: commands.map(|cause| cause.event).collect(),
            waits: waits.collect(),
            ..Grounds::default()
        };
        self.follow(grounds, event.id)
    }
}

fn wait_cause(wait: &StallWait, owner: EventId) -> Cause {
    let length = wait.length(wait.start);
    let text = curl_apostrophes(&plain_text(&wait.text));
    let text = format!("{} ({}).", text.trim_end_matches('.'), format_seconds(length.0, 1));
    Cause { setting: setting_of(wait), ..Cause::new(owner, wait.start, CauseKind::Missing(length), text) }
}

fn setting_of(wait: &StallWait) -> Option<Setting> {
    wait.setting.as_ref().map(|setting| Setting::known(&setting.name, setting.value))
}

/// Sorts causes by time and removes duplicates.
pub(super) trait SortCauses {
    fn sort_and_dedup(&mut self);
}

impl SortCauses for Vec<Cause> {
    fn sort_and_dedup(&mut self) {
        // A command comes before its effects, even at the same timestamp.
        self.order_by_key(|cause| {
            (cause.at, if cause.kind == CauseKind::Command { cause.id } else { EventId(u64::MAX) })
        });

        let mut kept: Vec<Cause> = Vec::with_capacity(self.len());
        for cause in self.drain(..) {
            if !kept.iter().any(|other| (other.at, &other.text) == (cause.at, &cause.text)) {
                kept.push(cause);
            }
        }
        *self = kept;
    }
}
