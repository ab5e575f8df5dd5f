//! Groups the commands, stalls, losses, and duplicates into episodes.

use super::flow::RECOVERY_TIME;
use super::history::{SAME_EPISODE_GAP, StoredHarm, StoredStall};
use super::inquiry::Inquiry;
use super::obstacle::{GroupKind, Obstacle, Reason};
use super::origins::Causes;
use super::wording::{client_name, describe, describe_workload, marked_name};
use super::{Client, MAX_BRIEF_WAIT};
use crate::base::format::format_seconds;
use crate::base::reports::{
    Episode, EpisodeCause, EpisodeReport, EpisodeSubject, Harm, NoticeKind, Stall, StallKind, StallWait,
};
use crate::base::{EventId, HostId, SimTime, Sort, SortedMap};
use crate::sim::World;

const OPEN_CONNECTION: &str =
    "The connection stayed open, unlike after a crash, so only a timeout could end the request.";

/// A partition that stalls this many times in one outage keeps stalling.
const MIN_REPEATS: usize = 3;

/// Returns a world's episodes so far.
pub fn episodes(world: &World) -> EpisodeReport {
    report(world, false)
}

/// Like [`episodes`], for a run that's over. Even the waits that never ended are described in the past tense.
pub fn episodes_in_past_tense(world: &World) -> EpisodeReport {
    report(world, true)
}

fn report(world: &World, is_over: bool) -> EpisodeReport {
    let (state, now) = (&world.episodes, world.now());
    let mut drafts = Drafts::default();

    // One line can run a command for each of a group's members.
    let actions = Vec::from_iter(state.history.actions.iter());
    for line in actions.chunk_by(|a, b| (a.at, &a.line) == (b.at, &b.line)) {
        let (start, causes) = (line[0].at, line.iter().map(|action| Causes::of((*action).clone())).collect());
        drafts.add(Draft { start, causes, ..Draft::default() }, start);
    }

    let finished = state.history.stalls.iter().map(|stall| stall_draft(world, stall, Some(stall.end)));
    let unfinished = open_stalls(world).into_iter().map(|stall| {
        let (_, mut draft) = stall_draft(world, &stall, is_over.then_some(now));
        draft.stalls[0].end = None;
        (now, draft)
    });
    let stalls = finished.chain(unfinished);

    // A test's recording can end right after a retry, before a review has counted its duplicates.
    let retried = world.real_clients.written_topics().filter(|topic| state.retried.contains_key(*topic));
    let uncounted = retried.filter_map(|topic| {
        state.uncounted_writes(world, topic, world.guarantee_state().duplicate_writes(topic, world).ok()?)
    });
    let harms = state.history.harms.iter().cloned().chain(uncounted).map(
        |StoredHarm { at, latest_at, causes, harm, detail, broken }| {
            (
                latest_at,
                Draft {
                    start: at,
                    causes,
                    harm,
                    details: Vec::from_iter(detail),
                    broken: Vec::from_iter(broken),
                    ..Draft::default()
                },
            )
        },
    );

    let mut parts = Vec::from_iter(stalls.chain(harms));
    parts.order_by_key(|(_, part)| part.start);
    for (end, part) in parts {
        drafts.add(part, end);
    }

    // A consumer can fall behind without ever stalling.
    let notices = super::notices::find(world);
    for (notice, causes) in notices.iter().filter(|(it, causes)| it.kind == NoticeKind::Lagging && !causes.is_empty()) {
        let lagging = vec![notice.name.to_string()];
        drafts.add(Draft { start: now, causes: causes.clone(), lagging, ..Draft::default() }, now);
    }

    let is_partial = world.has_opaque_clients();
    let mut episodes: Vec<Episode> =
        drafts.all.into_iter().flatten().map(|draft| draft.finish(now, is_partial)).collect();
    episodes.order_by_key(|episode| episode.start);
    let notices = notices.into_iter().map(|(notice, _)| notice).chain(super::notices::stranded(world)).collect();
    let dropped_before = state.history.dropped_before.max(state.milestones.dropped_before);
    EpisodeReport { time: now, episodes, notices, dropped_before }
}

/// Returns a stall's end, and an episode that has only that stall.
fn stall_draft(world: &World, stored: &StoredStall, end: Option<SimTime>) -> (SimTime, Draft) {
    let stall = Stall { milestones: world.episodes.milestones.of(stored), ..to_stall(world, stored, end) };

    let obstacles = stored.waits.all.iter().filter(|_| stored.causes.is_empty());
    let workloads = obstacles.filter_map(|(_, obstacle)| describe_workload(world, &obstacle.reason)).collect();
    let causes = stored.causes.clone();

    // A repair can also end such a request.
    let has_hung = stored.waits.spans().any(|(start, next, obstacle)| {
        let wait_end = next.unwrap_or(stored.end);
        let has_expired = obstacle.deadline().is_some_and(|at| at <= wait_end + RECOVERY_TIME);
        matches!(obstacle.reason, Reason::RequestTimeout { .. })
            && wait_end.since(start) > MAX_BRIEF_WAIT
            && (has_expired || next.or(end).is_none())
    });

    let rule = Inquiry::new(world, &world.episodes.origins).background(stored);
    let rules = has_hung.then_some(OPEN_CONNECTION).into_iter().chain(rule).map(String::from);
    let rules = rules.chain(shared_group(world, stored)).collect();
    (stored.end, Draft { start: stall.start, causes, workloads, rules, stalls: vec![stall], ..Draft::default() })
}

/// Explains a classic group's stall if it was caused by a member that reads other topics.
fn shared_group(world: &World, stall: &StoredStall) -> Option<String> {
    world.episodes.clients.get(&stall.client).filter(|state| state.protocol == Some(GroupKind::Classic))?;

    let inquiry = Inquiry::new(world, &world.episodes.origins);
    let hosts = stall.causes.iter().filter_map(|action| action.host);
    hosts.filter(|host| world.episodes.readers.get(host) == Some(&stall.client)).find_map(|host| {
        let topics = inquiry.topics_of(host, world.host(host).node.consumer()?);
        let other = &stall.partitions.iter().find(|tp| !topics.contains(&tp.topic))?.topic;
        let name = marked_name(world, host);
        Some(format!(
            "{name} doesn't read `{other}`, but it has the same `group.id`. A rebalance involves the whole group. Give \
             each application its own `group.id`."
        ))
    })
}

pub(super) fn open_stalls(world: &World) -> Vec<StoredStall> {
    let mut stalls: Vec<StoredStall> = Vec::new();
    for (client, state) in world.episodes.clients.iter() {
        let first = stalls.len();
        for (tp, waits) in state.flows.iter().filter_map(|(tp, flow)| Some((tp, flow.waits()?))) {
            let stall = StoredStall::new(client, tp, (waits.clone(), world.now()), state.is_opaque);

            // Partitions that are waiting for different things will probably recover at different times.
            let reason = |it: &StoredStall| it.waits.all.last().map(|(_, obstacle)| obstacle.reason.clone());
            match stalls[first..].iter_mut().find(|it| it.is_same(&stall) && reason(it) == reason(&stall)) {
                Some(same) => same.merge(stall),
                None if stall.is_notable() || !stall.causes.is_empty() => stalls.push(stall),
                None => {}
            }
        }
    }
    stalls
}

pub(super) fn to_stall(world: &World, stall: &StoredStall, end: Option<SimTime>) -> Stall {
    let mut waits: Vec<StallWait> = Vec::new();
    for (start, next, obstacle) in stall.waits.spans() {
        let end = next.or(end);
        let is_overdue = obstacle.reason.is_brief() && end.unwrap_or(world.now()).since(start) > MAX_BRIEF_WAIT;
        let unexplained = Obstacle::possible(Reason::Unexplained, Causes::default());
        waits.push(describe(world, if is_overdue { &unexplained } else { obstacle }, start, end));
    }

    let host = |kind, host: &HostId| (kind, client_name(world, *host).into(), EpisodeSubject::Host(*host));
    let partition = || EpisodeSubject::Partition(stall.partitions[0].clone());
    let (kind, client, subject) = match &stall.client {
        Client::Producer(id) => host(StallKind::Writes, id),
        Client::Consumer(id) => host(StallKind::Reads, id),
        Client::Group(group) => (StallKind::Reads, group.to_string(), EpisodeSubject::Group(group.clone())),
        Client::RealProducers => (StallKind::Writes, "real producers".into(), partition()),
        Client::Application(application, kind) => (*kind, super::applications::name(*application).into(), partition()),
    };
    Stall {
        kind,
        client,
        subject,
        partitions: stall.partitions.clone(),
        start: stall.waits.start(),
        end,
        waits,
        causes: to_causes(&stall.causes),
        milestones: Vec::new(),
        is_brokers_view: stall.is_opaque,
    }
}

fn to_causes(causes: &Causes) -> Vec<EpisodeCause> {
    let commands = causes.iter().filter(|action| action.is_command);
    let mut causes = Vec::from_iter(commands.map(|it| EpisodeCause {
        command: it.line.to_string(),
        at: it.at,
        event: it.event,
        host: it.host,
    }));

    // One line can run a command for each of a group's members.
    causes.dedup_by(|a, b| (a.at, &a.command) == (b.at, &b.command));
    causes
}

#[derive(Default)]
struct Drafts {
    /// One that was merged into another is `None`.
    all: Vec<Option<Draft>>,
    by_action: SortedMap<EventId, usize>,
    /// The latest episode without a command, and when its last stall ended.
    causeless: Option<(usize, SimTime)>,
}

#[derive(Default)]
struct Draft {
    start: SimTime,
    causes: Causes,
    /// Descriptions of ongoing causes that have no `Action`, such as slow processing.
    workloads: Vec<String>,
    stalls: Vec<Stall>,
    harm: Harm,
    /// The titles of the guarantees that it broke.
    broken: Vec<&'static str>,
    /// The consumers that are far behind now.
    lagging: Vec<String>,
    /// How the harm came about.
    details: Vec<String>,
    /// The behavior of Kafka that led to the stalls.
    rules: Vec<String>,
}

impl Drafts {
    /// Adds a part that lasts until `end` to the episode of its causes, after merging the ones that they had until now.
    /// Parts without causes have to come in the order of their starts.
    fn add(&mut self, mut draft: Draft, end: SimTime) {
        let mut indexes = Vec::from_iter(draft.causes.iter().filter_map(|it| self.by_action.get(&it.event).copied()));
        let previous =
            self.causeless.filter(|(_, end)| draft.causes.is_empty() && draft.start <= *end + SAME_EPISODE_GAP);
        indexes.extend(previous.map(|(index, _)| index));
        indexes.order();
        indexes.dedup();

        let index = indexes.first().copied().unwrap_or(self.all.len());
        if draft.causes.is_empty() {
            self.causeless = Some((index, previous.map_or(end, |(_, earlier)| earlier.max(end))));
        }
        draft.start = draft.causes.iter().map(|action| action.at).fold(draft.start, SimTime::min);
        self.by_action.extend(draft.causes.iter().map(|action| (action.event, index)));
        if indexes.is_empty() {
            return self.all.push(Some(draft));
        }

        let mut merged = self.all[index].take().expect("an action's episode hasn't been merged");
        let others = Vec::from_iter(indexes.into_iter().skip(1).filter_map(|other| self.all[other].take()));
        for other in others.into_iter().chain([draft]) {
            self.by_action.extend(other.causes.iter().map(|action| (action.event, index)));
            merged.start = merged.start.min(other.start);
            merged.causes.add(&other.causes);
            merged.workloads.extend(other.workloads);
            merged.broken.extend(other.broken);
            merged.lagging.extend(other.lagging);
            merged.stalls.extend(other.stalls);
            merged.harm += other.harm;
            merged.details.extend(other.details);
            merged.rules.extend(other.rules);
        }
        self.all[index] = Some(merged);
    }
}

impl Draft {
    /// `is_partial` says whether some clients could have stalled without the brokers noticing.
    fn finish(mut self, now: SimTime, is_partial: bool) -> Episode {
        self.stalls.order_by_key(|stall| (stall.kind, stall.client.clone(), stall.start));

        for sentences in [&mut self.details, &mut self.rules, &mut self.workloads] {
            sentences.order();
            sentences.dedup();
        }
        self.details.append(&mut self.rules);

        let mut aftermath = Vec::from_iter(self.harm.other_sentences());
        aftermath.extend(self.broken.iter().map(|title| format!("A guarantee was broken: “{title}.”")));
        aftermath.extend(match &self.lagging[..] {
            [] => None,
            [name] => Some(format!("{} has fallen behind.", name.trim_start_matches("consumer "))),
            names => Some(format!("{} consumers have fallen behind.", names.len())),
        });

        let opening = self.harm.loss_sentence().into_iter().chain(self.headline(now));
        let mut sentences = Vec::from_iter(opening.chain(aftermath.clone()));
        let is_harmless = sentences.is_empty();
        if is_harmless {
            let qualifier = if is_partial { ", as far as the brokers can see" } else { "" };
            sentences.push(format!("No client has stalled{qualifier}."));
            self.details
                .extend(self.causes.iter().filter_map(|action| Some(action.why_harmless.as_deref()?.to_owned())));
        }

        let Self { start, causes, workloads, stalls, harm, details, .. } = self;
        let actions = causes.iter().filter(|action| !action.is_command).map(|it| it.line.to_string());
        let workloads = actions.chain(workloads).collect();
        let (summary, causes) = (sentences.join(" "), to_causes(&causes));
        Episode { summary, start, causes, workloads, stalls, harm, aftermath, details, is_harmless }
    }

    /// Describes the longest outage. One lasts until the client's last affected partition has recovered.
    fn headline(&self, now: SimTime) -> Option<String> {
        let mut outages: Vec<(&Stall, Option<SimTime>)> = Vec::new();
        for stall in &self.stalls {
            match outages.last_mut() {
                Some((first, end))
                    if (first.kind, &first.client) == (stall.kind, &stall.client)
                        && stall.start <= end.unwrap_or(now) =>
                {
                    *end = end.zip(stall.end).map(|(a, b)| a.max(b));
                }
                _ => outages.push((stall, stall.end)),
            }
        }

        let length = |(first, end): &(&Stall, Option<SimTime>)| end.unwrap_or(now).since(first.start);
        let longest = outages.iter().rev().max_by_key(|outage| outage.0.kind.weigh(length(outage)))?;

        // If that outage is over, prefer an ongoing one that has already lasted clearly longer.
        let is_left = |it: &&(&Stall, Option<SimTime>)| it.1.is_none() && length(it) > length(longest) + MAX_BRIEF_WAIT;
        let outage = outages.iter().filter(is_left).max_by_key(|it| length(it)).filter(|_| longest.1.is_some());
        let outage = outage.unwrap_or(longest);

        let (client, kind) = (outage.0.client_text(), outage.0.kind);
        let (verb, seconds) = (kind.verb(), format_seconds(length(outage).0, 1));

        // If one partition stalls again and again, some records are getting through.
        let is_part = |it: &&Stall| {
            (it.kind, &it.client) == (kind, &outage.0.client)
                && (outage.0.start..=outage.1.unwrap_or(now)).contains(&it.start)
        };
        let parts = || self.stalls.iter().filter(is_part);
        let first_partition = &outage.0.partitions[0];
        let longest = parts().map(|it| it.length(now).0).max()?;
        let is_repeating = parts().filter(|it| it.partitions.contains(first_partition)).count() >= MIN_REPEATS;

        // The same goes for partitions that stall one after another.
        let is_alternating = parts().count() >= MIN_REPEATS && longest * 3 < length(outage).0 * 2;
        let longest = format_seconds(longest, 1);
        if (is_repeating || is_alternating) && longest != seconds {
            let kept = if outage.1.is_some() { "kept" } else { "has kept" };
            return Some(format!("{client} {kept} stalling for {seconds}, for up to {longest} at a time."));
        }

        Some(match outage.1 {
            Some(_) => format!("{client} couldn't {verb} for {seconds}."),
            None => format!("{client} can't {verb}. The wait has lasted {seconds} so far."),
        })
    }
}
