//! Fills in what the page shows of a branch's episodes, and compares an episode with its rerun.

use crate::api_label;
use crate::base::format::{format_seconds, list as list_of};
use crate::base::reports::{Episode, EpisodeCause, EpisodeReport, EpisodeSubject, NoticeKind, StallKind};
use crate::base::{EventId, HostId, SimDuration, SimTime, Sort, SortedMap, TopicPartition};
use crate::branches::{Branches, Track};
use crate::history::WatchExt;
use crate::observe::cells_between;
use crate::session::{Session, limits};
use crate::sim::episodes::{IdleTime, episodes, idle_times, situation, was_acknowledged};
use crate::sim::{World, client_of};
use terrarium_model::activity::UserAction;
use terrarium_model::episode::{
    Actor, DivergedLogs, EpisodeEntry, EpisodeKey, EpisodeList, EpisodeView, GroupRun, Names, Outage, Owners,
    RerunResult, background, facts, main_outage, outages,
};
use terrarium_model::scene::{Cell, Tone, is_system_topic};
use terrarium_model::text::{capitalize, curl_apostrophes};
use terrarium_model::timeline::{Mark, MarkKind};

const MAX_ENTRIES: usize = 100;

/// The most causes that a sentence names.
const MAX_CAUSES: usize = 3;

/// A comparison runs both sides for up to this long after their ends, so that their stalls can finish.
const MAX_EXTENSION_SECONDS: u64 = 60;

/// The same for idle times, which can last for minutes.
const MAX_IDLE_EXTENSION_SECONDS: u64 = 15;

/// Two heartbeats at the default interval.
const MAX_HANDOVER: SimDuration = SimDuration::from_secs(10);

/// The most idle times that an episode shows.
const MAX_IDLE_TIMES: usize = 4;

/// The most offsets to show after two logs diverge.
const MAX_DIVERGED_ROWS: i64 = 8;

/// How far before the first lost record to look for the point where the logs diverge.
const MAX_DIVERGENCE_DISTANCE: i64 = 1_000;

/// Returns the open branch's episodes up to `end`.
pub fn list(branches: &Branches, end: SimTime, playhead: SimTime, chosen: Option<EpisodeKey>) -> EpisodeList {
    let track = branches.open();
    let report = match track.watch.tip().filter(|_| end > track.watch.position().at) {
        Some(_) => episodes(track.watch.full_session().world()),
        None => track.watch.at_moment(end, |world, _| episodes(world)),
    };

    let reader = Reader::new(track, track.watch.full_session().world(), &report);
    let setup_end = setup_end(&branches.all()[0]);
    let mut shown = Vec::from_iter(report.episodes.iter().filter(|episode| !reader.is_setup(episode, setup_end)));
    shown.drain(..shown.len().saturating_sub(MAX_ENTRIES));

    let chosen = chosen.and_then(|key| shown.iter().find(|episode| key.matches(episode)));

    // Commands that run together start their episodes together, and most of those can be harmless.
    let started = shown.iter().filter(|episode| episode.start <= playhead);
    let latest = started.max_by_key(|episode| {
        let last_cause_at = episode.causes.iter().map(|cause| cause.at).filter(|at| *at <= playhead).max();
        (last_cause_at.unwrap_or(episode.start), episode.harm.lost, !episode.stalls.is_empty())
    });
    let open = chosen.or(latest).or(shown.first());
    EpisodeList {
        time: report.time,
        entries: shown.iter().map(|episode| reader.entry(episode)).collect(),
        open: open.map(|episode| reader.view(episode)),
        notices: report.notices.clone(),
        stalled: stalled_periods(&shown, report.time),
        dropped_before: report.dropped_before,
    }
}

/// Returns when each partition had a stalled client. Overlapping stalls share a period.
fn stalled_periods(episodes: &[&Episode], now: SimTime) -> Vec<(TopicPartition, Vec<(SimTime, SimTime)>)> {
    let mut stalls = Vec::from_iter(episodes.iter().flat_map(|episode| &episode.stalls));
    stalls.order_by_key(|stall| stall.start);

    let mut by_partition: SortedMap<TopicPartition, Vec<(SimTime, SimTime)>> = SortedMap::new();
    for stall in stalls {
        let end = stall.end.unwrap_or(now);
        for tp in &stall.partitions {
            let periods = by_partition.entry(tp.clone()).or_default();
            match periods.last_mut().filter(|last| stall.start <= last.1) {
                Some(last) => last.1 = last.1.max(end),
                None => periods.push((stall.start, end)),
            }
            periods.drain(..periods.len().saturating_sub(MAX_ENTRIES));
        }
    }
    by_partition.into_iter().collect()
}

/// Returns when a session's script had started everything, and before anything went wrong.
fn setup_end(track: &Track) -> SimTime {
    track.watch.tour().map_or(track.chronicle.ready(), |tour| tour.start)
}

/// Compares one of the parent branch's episodes with the open branch.
pub fn compare(branches: &Branches, original: EpisodeKey, group: Option<&str>) -> Option<RerunResult> {
    let rerun = branches.open();
    let parent = branches.get(rerun.branch.fork.as_ref()?.parent)?;
    let mut sessions = [parent, rerun].map(|track| with_stalls_finished(track.watch.full_session(), rerun.end()));

    // Unfinished waits are only comparable at the same moment.
    let end = sessions[0].world().now().max(sessions[1].world().now());
    for session in &mut sessions {
        limits::skip_to(session, end);
    }
    let reports = [0, 1].map(|side| episodes(sessions[side].world()));

    let original = reports[0].episodes.iter().find(|episode| original.matches(episode))?;
    let distance = |episode: &&Episode| episode.start.0.abs_diff(original.start.0);
    let is_same = |episode: &&Episode| match original.causes.first() {
        Some(first) => episode.causes.iter().any(|cause| cause.command == first.command),
        None => episode.causes.is_empty(),
    };
    let counterpart = reports[1].episodes.iter().filter(is_same).min_by_key(distance);

    // A value that Kafka rejects can stop a client altogether, which leaves no wait to compare.
    let exits = |side: usize| reports[side].notices.iter().filter(|notice| notice.kind == NoticeKind::Exited);
    let new_exit = exits(1).find(|exit| exits(0).all(|known| known.name != exit.name));
    let new_exit = new_exit.map(|exit| format!("In the rerun, {} stopped running. {}", exit.name, exit.text));

    let role_change = |cause: &EpisodeCause| {
        let again = counterpart?.causes.iter().find(|it| it.command == cause.command)?;
        let (before, after) = (role(parent, cause)?, role(rerun, again)?);
        (before != after)
            .then(|| format!("`{}` hit {before} in the original, but {after} in the rerun.", cause.command))
    };
    let runs = |group: &str| {
        let run =
            |side: usize, track, episode| group_run((track, sessions[side].world()), group, episode, original.start);
        [run(0, parent, Some(original)), run(1, rerun, counterpart)]
    };
    Some(RerunResult {
        group: group.map(runs),
        original: Reader::new(parent, sessions[0].world(), &reports[0]).view(original),
        rerun: counterpart.map(|episode| Reader::new(rerun, sessions[1].world(), &reports[1]).view(episode)),
        mismatch: new_exit.or_else(|| original.causes.iter().find_map(role_change)),
    })
}

/// Returns how an episode that starts at `start` went for a group. The world may have run past the end of its track.
fn group_run((track, world): (&Track, &World), group: &str, episode: Option<&Episode>, start: SimTime) -> GroupRun {
    let now = world.now();
    let ends = episode.iter().flat_map(|it| &it.stalls).map(|stall| stall.end.unwrap_or(now));
    let owners = |at: SimTime| -> Owners<'_> {
        let earlier = track.chronicle.assignments_of(group).iter().rev().filter(|it| it.at <= at);
        earlier.filter_map(|it| it.assigned.as_deref()).next().unwrap_or_default()
    };

    // A handover that was too quick to be a stall has no end.
    let end = ends.max().unwrap_or(start + MAX_HANDOVER);
    let members = world.group(group).into_iter().flat_map(|info| info.members);
    let latest = Vec::from_iter(members.map(|member| (member.client, member.assigned)));
    GroupRun::new(&group.into(), episode, [owners(start), if end > track.end() { &latest } else { owners(end) }], now)
}

/// Runs a copy of a session until at least `end`, and then for as long as a client is stalled or idle.
fn with_stalls_finished(session: &Session, end: SimTime) -> Session {
    let mut session = session.clone();
    limits::skip_to(&mut session, end);
    for second in 0..MAX_EXTENSION_SECONDS {
        let is_idle = second < MAX_IDLE_EXTENSION_SECONDS && idle_times(session.world()).any(|it| it.end.is_none());
        if !is_idle && situation(session.world()).stalls.is_empty() {
            break;
        }
        let next = session.world().now() + SimDuration::from_secs(1);
        limits::skip_to(&mut session, next);
    }
    session
}

/// Describes what a broker or a controller was doing just before a command hit it.
fn role(track: &Track, cause: &EpisodeCause) -> Option<String> {
    let mut track = track.clone();
    track.seek_to(SimTime(cause.at.0.saturating_sub(1)));
    let (scene, host) = (track.watch.stage_scene(), cause.host?.0);

    if let Some((id, _)) = scene.controllers.iter().find(|(id, it)| it.host == host && !scene.brokers.contains_key(*id))
    {
        let is_active = scene.quorum_of(*id).active == Some(*id);
        return Some(if is_active { "the active controller" } else { "a standby controller" }.into());
    }

    let (id, _) = scene.brokers.iter().find(|(_, broker)| broker.host == host)?;
    let led = scene.partitions.iter().filter(|(tp, it)| it.leader == Some(*id) && !is_system_topic(&tp.topic));
    let groups = scene.groups.iter().filter(|(_, group)| group.coordinator == Some(*id));

    let led = Vec::from_iter(led.map(|(tp, _)| format!("`{tp}`")));
    let mut duties = vec![format!("led {}", if led.is_empty() { "nothing".into() } else { list_of(led, "and") })];
    duties.extend(groups.map(|(group, _)| format!("coordinated `{group}`")));
    duties.extend(scene.is_controller(*id).then(|| "was the controller".into()));
    Some(format!("a broker that {}", list_of(duties, "and")))
}

/// Returns the old and the new leader's records, for the loss that an event reports.
pub fn diverged_logs(track: &Track, event: EventId) -> Option<DivergedLogs> {
    let loss = track.watch.full_session().world().losses().iter().find(|loss| loss.event == event)?.clone();
    let at = track.chronicle.marks().iter().find(|mark| mark.id == event)?.at;
    let (tp, from) = (&loss.partition, loss.offsets.start);

    // The old leader's records are only there until it truncates them.
    let mut track = track.clone();
    track.seek_to(SimTime(at.0.saturating_sub(1)));
    let range = from - MAX_DIVERGENCE_DISTANCE..from + MAX_DIVERGED_ROWS;
    let cells = |track: &Track, broker| {
        let world = track.watch.session().world();
        world.replica(broker, tp).map(|log| cells_between(world, log, range.clone())).unwrap_or_default()
    };
    let is_lost = |cell: &&Cell| loss.offsets.contains(&cell.offset) && cell.epoch < loss.epochs.end;
    let replicas = track.watch.stage_scene().partitions.get(tp)?.replicas.iter().map(|id| (*id, cells(&track, *id)));
    let (old, old_cells) = replicas.max_by_key(|(_, cells)| cells.iter().filter(is_lost).count())?;

    track.seek_to(at + SimDuration::from_millis(600));
    let new = track.watch.stage_scene().partitions.get(tp)?.leader.filter(|new| *new != old)?;
    let new_cells = cells(&track, new);

    let record = |cells: &[Cell], offset| {
        let cell = cells.iter().find(|cell| cell.offset == offset)?;
        let text = cell.text.as_deref().or(cell.key.as_deref()).unwrap_or("a record");
        Some((text.trim_end_matches(['.', '…']).to_owned(), cell.epoch))
    };
    let diverges_at = (range.start..from).rev().take_while(|offset| {
        let old = record(&old_cells, *offset);
        old.is_some() && old != record(&new_cells, *offset)
    });
    let diverges_at = diverges_at.last().unwrap_or(from);

    let offsets = (diverges_at - 1).max(0)..loss.offsets.end.min(diverges_at + MAX_DIVERGED_ROWS);
    let rows = Vec::from_iter(offsets.map(|offset| (offset, [record(&old_cells, offset), record(&new_cells, offset)])));

    let lost = rows.iter().filter_map(|(offset, [old, _])| {
        was_acknowledged(track.watch.session().world(), tp, *offset, old.as_ref()?.1).then_some(*offset)
    });
    let lost = lost.collect();

    // A power loss or a failed disk can take the old leader's records too.
    let is_complete = rows.iter().all(|(_, [old, _])| old.is_some());
    is_complete.then(|| DivergedLogs {
        partition: tp.clone(),
        brokers: [old, new],
        diverges_at,
        lost,
        rows,
        acknowledged: loss.records,
    })
}

/// An idle time that came first is the main story, as when a new partition leads to a rebalance minutes later.
fn comes_first(idle: &Outage, episode: &Episode) -> bool {
    episode.stalls.iter().all(|stall| idle.start < stall.start)
}

/// Reads a report together with its branch's history.
pub(super) struct Reader<'a> {
    track: &'a Track,
    world: &'a World,
    report: &'a EpisodeReport,
    actions: Vec<UserAction>,
    /// Each idle time so far, with the episode that shows it.
    idle: Vec<(EpisodeKey, &'a IdleTime)>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(track: &'a Track, world: &'a World, report: &'a EpisodeReport) -> Self {
        // A broker is idle because it once crashed, but that only shows after the command that started it again.
        let with_episode = |idle: &'a IdleTime| {
            let is_related = |cause: &EpisodeCause| {
                let is_subject = cause.host.is_some_and(|host| idle.notice.subject == EpisodeSubject::Host(host));
                let is_broker = idle.notice.kind == NoticeKind::Idle;
                cause.at <= idle.start && (idle.causes.contains(&cause.event) || is_subject && is_broker)
            };
            let episode = report.episodes.iter().rfind(|episode| episode.causes.iter().any(is_related))?;
            Some((EpisodeKey::of(episode), idle))
        };
        let idle = idle_times(world).filter(|idle| idle.start <= report.time).filter_map(with_episode).collect();
        Self { track, world, report, actions: super::actions(track.watch.full_session()), idle }
    }

    /// Returns an episode's idle times, with the producers first.
    fn idle_outages(&self, episode: &Episode) -> Vec<Outage> {
        let (key, now) = (EpisodeKey::of(episode), self.report.time);
        let outage = |(_, idle): &(EpisodeKey, &IdleTime)| {
            let name = client_of(&idle.notice.name).map_or(&*idle.notice.name, |(_, name)| name);
            Outage::idle(name, &idle.notice, (idle.start, idle.end.filter(|end| *end <= now)), now)
        };

        let mut outages = Vec::from_iter(self.idle.iter().filter(|it| it.0 == key).map(outage));
        outages.order_by_key(|outage| (outage.kind, outage.client.clone(), outage.start));
        outages.dedup_by(|a, b| a.is_same_client(b));
        outages.truncate(MAX_IDLE_TIMES);
        outages
    }

    fn mark(&self, cause: &EpisodeCause) -> Option<&Mark> {
        self.track.chronicle.marks().iter().rfind(|mark| mark.id == cause.event)
    }

    fn action(&self, cause: &EpisodeCause) -> Option<&UserAction> {
        self.actions.iter().find(|action| action.at == cause.at && action.line.trim() == cause.command)
    }

    fn is_fault(&self, cause: &EpisodeCause) -> bool {
        self.mark(cause).is_some_and(|mark| matches!(mark.kind, MarkKind::Crash | MarkKind::Fault))
    }

    /// Returns whether an episode is only a script's clients getting started.
    fn is_setup(&self, episode: &Episode, setup_end: SimTime) -> bool {
        let is_routine =
            |cause: &EpisodeCause| cause.at < setup_end && !self.is_fault(cause) && self.action(cause).is_none();
        let has_ended = episode
            .stalls
            .iter()
            .all(|stall| stall.end.is_some_and(|end| end <= setup_end + SimDuration::from_secs(1)));
        episode.start < setup_end
            && has_ended
            && episode.harm == Default::default()
            && episode.causes.iter().all(is_routine)
    }

    fn entry(&self, episode: &Episode) -> EpisodeEntry {
        let now = self.report.time;
        let first_idle = self.idle_outages(episode).into_iter().next();
        let starts_idle = first_idle.as_ref().is_some_and(|idle| comes_first(idle, episode));
        let idle = first_idle.filter(|_| episode.stalls.is_empty());
        let ends = episode.stalls.iter().map(|stall| stall.end).chain(idle.iter().map(|idle| idle.end));
        let end = ends.map(|end| end.unwrap_or(now)).max().unwrap_or(episode.start);
        let waits = || episode.stalls.iter().filter_map(|stall| stall.waits.last());
        let is_stuck = waits().any(|wait| wait.end.is_none() && wait.remedy.is_some());

        let (name, tone) = match episode.main_stall(now) {
            _ if episode.harm.lost > 0 => ("Records lost", Tone::Bad),
            Some(stall) if is_stuck && stall.kind == StallKind::Writes => ("Writes blocked", Tone::Bad),
            Some(_) if is_stuck => ("Reads blocked", Tone::Bad),
            Some(_) if starts_idle => ("Idle", Tone::Warn),
            Some(_) => (self.name(episode, end), Tone::Warn),
            None if idle.is_some() => ("Idle", Tone::Plain),
            None if episode.harm.duplicate_writes + episode.harm.refetched > 0 => ("Duplicates", Tone::Warn),
            None => ("No stall", Tone::Plain),
        };
        let idle = idle.filter(|_| episode.harm == Default::default());
        EpisodeEntry {
            key: EpisodeKey::of(episode),
            end,
            last_cause_at: episode.causes.last().map_or(episode.start, |cause| cause.at),
            name: name.into(),
            tone,
            summary: idle.map_or_else(|| self.summary(episode), |idle| idle.headline.replace('*', "")),
            causes: self.causes_text(episode),
        }
    }

    /// Returns the outage that an episode opens with.
    pub(super) fn main_outage(&self, episode: &Episode) -> Option<Outage> {
        main_outage(episode, self.report.time, self)
    }

    /// Sums up an episode, with the same client and the same length as its headline.
    pub(super) fn summary(&self, episode: &Episode) -> String {
        let Some(outage) = self.main_outage(episode) else {
            // Another command that ran at the same time may have stalled some.
            let is_concurrent = |other: &Episode| {
                other.start <= episode.start
                    && other.stalls.iter().any(|it| it.end.is_none_or(|end| episode.start < end))
            };
            return match episode.is_harmless && self.report.episodes.iter().any(is_concurrent) {
                true => "This change hasn’t stalled any client.".into(),
                false => curl_apostrophes(&episode.summary),
            };
        };

        let headline = outage.headline.replace('*', "");
        let sentences = episode.harm.loss_sentence().into_iter().chain([headline]).chain(episode.aftermath.clone());
        Vec::from_iter(sentences).join(" ")
    }

    /// Names an episode after the kind of host that its first cause hit.
    fn name(&self, episode: &Episode, end: SimTime) -> &'static str {
        let first = episode.causes.first();
        let host = first.and_then(|cause| cause.host);
        let marks = || self.track.chronicle.marks().iter().filter(|mark| (episode.start..=end).contains(&mark.at));
        let has_election = || marks().any(|mark| matches!(mark.kind, MarkKind::Election | MarkKind::UncleanElection));
        let has_rebalance = || marks().any(|mark| matches!(mark.kind, MarkKind::Rebalance | MarkKind::Assigned));
        let awaits_processing = || {
            let waits = episode.main_stall(end).into_iter().flat_map(|stall| &stall.waits);
            let setting = waits.max_by_key(|wait| wait.length(end)).and_then(|wait| wait.setting.as_ref());
            setting.is_some_and(|it| it.name.starts_with("max.poll."))
        };

        match host.and_then(|host| client_of(self.world.host_name(host))).map(|(kind, _)| kind.to_string()) {
            Some(kind) if kind == "consumer" && first.is_some_and(|cause| self.is_fault(cause)) => "Consumer fault",
            Some(kind) if kind == "consumer" && awaits_processing() => "Slow consumer",
            Some(kind) if kind == "consumer" && has_rebalance() => "Rebalance",
            None if host.is_some() && has_election() => "Failover",
            None if host.is_none() && has_rebalance() => "Rebalance",
            _ => "Stall",
        }
    }

    fn causes_text(&self, episode: &Episode) -> String {
        let phrase = |cause: &EpisodeCause| {
            let action = self.action(cause).map(|action| action.label.replacen("You", "you", 1));
            format!("{} at {}", action.unwrap_or_else(|| format!("`{}`", cause.command)), format_seconds(cause.at.0, 1))
        };
        let others = episode.causes.len().saturating_sub(MAX_CAUSES);
        let phrases = episode.causes.iter().take(MAX_CAUSES).map(phrase);
        match episode.causes.is_empty() {
            true => format!("It started at {}", format_seconds(episode.start.0, 1)),
            false => capitalize(&list_of(phrases.chain((others > 0).then(|| format!("{others} more"))), "and")),
        }
    }

    fn view(&self, episode: &Episode) -> EpisodeView {
        let has_lost = episode.harm.lost > 0;
        let marks = self.track.chronicle.marks().iter().filter(|mark| has_lost && mark.at >= episode.start);
        let loss = marks.map(|mark| mark.id).find(|id| self.world.losses().iter().any(|loss| loss.event == *id));

        let producers = self.world.producers().map(|(_, producer)| (producer.name(), producer.config().acks));
        let hasty = producers.filter(|(name, acks)| has_lost && *acks != -1 && self.world.lost_of(name) > Some(0));

        let mut outages = outages(episode, self.report.time, self);
        for wait in outages.iter_mut().flat_map(|outage| &mut outage.segments).map(|segment| &mut segment.wait) {
            wait.text = curl_apostrophes(&wait.text);
        }

        let mut idle = self.idle_outages(episode);
        idle.retain(|idle| !outages.iter().any(|outage| outage.is_same_client(idle)));
        let index = if idle.first().is_some_and(|idle| comes_first(idle, episode)) { 0 } else { outages.len() };
        outages.splice(index..index, idle);

        let first_start = outages.iter().map(|outage| outage.start).min();
        let triggers = episode.causes.iter().map(|cause| cause.at).filter(|at| Some(*at) <= first_start);

        EpisodeView {
            moves_from: triggers.max().unwrap_or(episode.start),
            entry: self.entry(episode),
            commands: episode.causes.clone(),
            facts: facts(episode).iter().map(|fact| curl_apostrophes(fact)).collect(),
            background: background(episode).iter().map(|sentence| curl_apostrophes(sentence)).collect(),
            harm: episode.harm,
            outages,
            loss,
            hasty_producers: hasty.map(|(name, acks)| (name.into(), acks)).collect(),
        }
    }
}

impl Names for Reader<'_> {
    fn actor(&self, host: HostId) -> Actor {
        let name = self.world.host_name(host);
        let is_broker = self.world.brokers().any(|(broker, _)| broker == host);
        let is_controller = self.world.controllers().iter().any(|controller| controller.host == host);
        let (name, role) = match client_of(name) {
            Some((kind, name)) => (name.to_owned(), kind.to_string()),
            None if is_broker => (capitalize(name), String::new()),
            None if is_controller => ("Controller".into(), "quorum".into()),
            None if self.world.zookeeper_servers().any(|(server, _)| server == host) => {
                ("ZooKeeper".into(), "ensemble".into())
            }
            None => (name.to_owned(), String::new()),
        };
        Actor { name, role }
    }

    fn api(&self, key: i16) -> String {
        api_label(key).unwrap_or_else(|| format!("API {key}"))
    }

    fn has_one_topic(&self) -> bool {
        self.track.watch.stage_scene().topics.keys().filter(|topic| !is_system_topic(topic)).count() <= 1
    }

    fn effect(&self, cause: &EpisodeCause) -> String {
        let is_quorum = cause.host.is_some_and(|host| matches!(&*self.actor(host).role, "quorum" | "ensemble"));
        let effect = match cause.command.split(' ').next().filter(|_| !is_quorum) {
            Some("crash") => "Crashed",
            Some("power-loss") => "Lost power",
            Some("pause") => "Paused",
            Some("stop" | "close") => "Shut down",
            Some("restart" | "roll") => "Restarted",
            Some("consumer" | "clone" | "start") => "Started",
            Some("cut") => "Link cut",
            Some("slow") => "Slowed down",
            Some("tune") => "Load changed",
            Some("busy") => "Stopped polling",
            _ => cause.command.split(" --").next().unwrap_or_default(),
        };
        effect.into()
    }
}
