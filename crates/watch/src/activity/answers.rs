//! Answers the questions that the sandbox's suggestions ask.

use super::episodes::Reader;
use crate::base::format::format_seconds;
use crate::base::reports::{Allowance, ElectionTrigger, ElectionWinner, EpisodeReport, EpisodeSubject, StallWait};
use crate::base::{EventId, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::branches::Track;
use crate::history::WatchExt;
use crate::machine::Fact;
use crate::narrate::member_client;
use crate::sim::episodes::grounds;
use crate::sim::{World, election_reason};
use std::fmt::Display;
use terrarium_model::activity::{Answer, UserAction};
use terrarium_model::scene::is_system_topic;
use terrarium_model::stage::Selection;
use terrarium_model::text::{count, curl_apostrophes, format_duration, format_ids};
use terrarium_model::timeline::{Leadership, Mark, MarkKind};

/// Sums up the episode of the user's latest action that has one.
pub(super) fn outcome(track: &Track, report: &EpisodeReport, actions: &[UserAction]) -> Option<Answer> {
    let episode = actions.iter().rev().find_map(|action| {
        let is_cause = |at: SimTime, command: &str| at == action.at && command == action.line.trim();
        report.episodes.iter().rfind(|episode| episode.causes.iter().any(|it| is_cause(it.at, &it.command)))
    })?;

    let reader = Reader::new(track, track.watch.full_session().world(), report);
    let Some(outage) = reader.main_outage(episode) else {
        return Some(Answer { since: episode.start, text: reader.summary(episode) });
    };

    // An unfinished outage's length is left out, because a screen reader would announce each change.
    let mut waits = outage.segments.iter().map(|segment| &segment.wait);
    let (summary, wait) = match outage.end {
        None => (outage.symptom.clone(), waits.next_back()?),
        Some(_) => (reader.summary(episode), waits.max_by_key(|wait| wait.length(report.time))?),
    };
    let setting = wait.setting.as_ref().map(|it| format!(" `{}` is {}.", it.name, it.value_text()));
    let text = format!("{summary} {}{}", wait.text, setting.unwrap_or_default());
    Some(Answer { since: episode.start, text: curl_apostrophes(&text) })
}

/// Says who took over from the leader that crashed at `at`, if one did.
pub(super) fn takeover(track: &Track, at: SimTime, now: SimTime) -> Option<Answer> {
    let has_crashed = |id: &&i32| track.chronicle.processes(**id).iter().any(|it| it.at == at && !it.up);
    let text = track
        .watch
        .stage_scene()
        .brokers
        .keys()
        .filter(has_crashed)
        .find_map(|id| describe_successors(track, *id, at, now))?;
    Some(Answer { since: at, text })
}

/// A partition, its new leader, and the time of the election.
type Takeover<'a> = (&'a TopicPartition, i32, SimTime);

fn describe_successors(track: &Track, broker: i32, at: SimTime, now: SimTime) -> Option<String> {
    let (scene, timeline) = (track.watch.stage_scene(), &track.chronicle);
    let (mut offline, mut waiting, mut regained, mut misled) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    let mut takeovers_by_reason: SortedMap<String, Vec<Takeover<'_>>> = SortedMap::new();
    let is_up = |id: i32, time: SimTime| timeline.processes(id).iter().rfind(|it| it.at <= time).is_none_or(|it| it.up);
    for tp in scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic)) {
        let history = timeline.leaderships(tp);
        let Some(old) = history.iter().rfind(|it| it.at <= at).filter(|it| it.leader == Some(broker)) else { continue };
        let later = || history.iter().filter(|it| it.at > at && it.at <= now && it.epoch > old.epoch);
        // Until a crashed broker's session expires, the controller may elect it, or give it a new epoch.
        match later().find_map(|it| Some((it.leader.filter(|id| is_up(*id, it.at))?, it))) {
            Some((leader, _)) if leader == broker => regained.push(tp),
            Some((leader, election)) => {
                let reason = takeover_reason(track, tp, (broker, at), election);
                takeovers_by_reason.entry(reason).or_default().push((tp, leader, election.at));
            }
            None => match later().next_back().map_or(Some(broker), |it| it.leader) {
                None => offline.push(tp),
                Some(leader) if leader == broker => waiting.push(tp),
                Some(_) => misled.push(tp),
            },
        }
    }
    let mut sentences = Vec::new();
    for (reason, takeovers) in &takeovers_by_reason {
        // Name the brokers in the order of their partitions.
        let mut seen = SortedSet::new();
        let leaders: Vec<i32> = takeovers.iter().map(|it| it.1).filter(|id| seen.insert(*id)).collect();
        let new_leaders = match leaders.len() {
            1 => format!("Broker {}", leaders[0]),
            2 | 3 => format!("Brokers {}", format_ids(&leaders)),
            n => format!("{n} brokers"),
        };
        let partitions = name_or_count(takeovers.iter().map(|it| it.0), "partition");
        let delay = format_duration(takeovers.iter().map(|it| it.2).max().unwrap_or(at).since(at));
        sentences.push(format!("{new_leaders} took over {partitions}, {delay} after broker {broker} went down."));
        sentences.extend((!reason.is_empty()).then(|| reason.clone()));
    }
    if !misled.is_empty() {
        let partitions = name_or_count(&misled, "partition");
        sentences.push(format!("The broker that the controller elected for {partitions} was down too."));
    }
    if !offline.is_empty() {
        let partitions = name_or_count(&offline, "partition");
        sentences
            .push(format!("No broker could take over {partitions}, because no other in-sync replica was available."));
    }
    if !regained.is_empty() {
        let partitions = name_or_count(&regained, "partition");
        sentences.push(format!("No other broker took over {partitions} before broker {broker} came back."));
    }
    if !waiting.is_empty() {
        let partitions = name_or_count(&waiting, "partition");
        sentences.push(format!("Broker {broker} crashed, and no new leader has been elected for {partitions} yet."));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Returns every event and every wait that led to a decision.
fn ancestry(world: &World, decision: EventId) -> (SortedSet<EventId>, Vec<StallWait>) {
    let (mut events, mut waits, mut pending) = (SortedSet::new(), Vec::new(), vec![decision]);
    while let Some(event) = pending.pop() {
        let grounds = grounds(world, event);
        pending.extend(grounds.events.into_iter().filter(|earlier| events.insert(*earlier)));
        waits.extend(grounds.waits);
    }
    (events, waits)
}

/// Says what led to the election that replaced a crashed leader. It's empty if the world recorded nothing.
fn takeover_reason(
    track: &Track,
    tp: &TopicPartition,
    (crashed, crashed_at): (i32, SimTime),
    election: &Leadership,
) -> String {
    let (world, timeline) = (track.watch.full_session().world(), &track.chronicle);
    let Some(reported) = election_reason(world, election.id) else { return String::new() };
    let (events, waits) = ancestry(world, election.id);
    let involves =
        |is_match: &dyn Fn(&Mark) -> bool| timeline.marks().iter().any(|it| events.contains(&it.id) && is_match(it));
    let has_returned =
        |mark: &Mark| mark.kind == MarkKind::Unfenced && mark.about == election.leader.map(Selection::Broker);
    let changes = || timeline.leaderships(tp).iter().filter(|it| it.at > crashed_at && it.id < election.id);

    let reason = match (reported.trigger, reported.winner) {
        (ElectionTrigger::UncleanRequest, ElectionWinner::OutOfSync) => {
            "No in-sync replica was available, and an operator forced an unclean election."
        }
        (trigger, ElectionWinner::OutOfSync) if trigger != ElectionTrigger::Command => {
            "No in-sync replica was available, and `unclean.leader.election.enable=true` allowed an unclean election."
        }
        _ if reported.is_unclean() => "No in-sync replica was available, so the election was unclean.",
        (ElectionTrigger::Reassignment, _) => "A reassignment moved the leadership.",
        _ if involves(&has_returned) => "There was no leader until an eligible replica came back.",
        _ if changes().any(|it| it.leader.is_some_and(|id| id != crashed)) => {
            "The controller first elected a broker that was down too."
        }
        _ => {
            let Some(setting) = waits.first().and_then(|wait| wait.setting.as_ref()) else { return String::new() };
            let is_new = involves(&|mark| mark.kind == MarkKind::Controller);
            let takeover = if is_new { " A new controller also had to take over." } else { "" };
            return format!("The controller first waited for `{}`.{takeover}", setting.name);
        }
    };
    reason.into()
}

/// Says who stopped reading for the consumer that started at `at`. While it's still joining, also returns a headline.
pub(super) fn rebalance(
    track: &Track,
    report: &EpisodeReport,
    name: &str,
    group: &str,
    at: SimTime,
    now: SimTime,
) -> (Option<Answer>, Option<String>) {
    // In a long session, the facts may be gone.
    if !track.watch.whole_digest().rebalances.knows_ownership_since(group, at) {
        return (None, None);
    }
    let answer = |text| Some(Answer { since: at, text });
    let described = describe_pauses(track, report, name, group, at, now);
    if let Some(text) = described.or_else(|| describe_replacement(track, name, group, at, now)) {
        return (answer(text), None);
    }
    let scene = track.watch.stage_scene();
    if scene.hosts.values().any(|host| &*host.name == name && host.process.is_up()) {
        let headline = format!("`{name}` is *joining* group `{group}`.");
        (answer(format!("`{name}` is still joining. Watch the consumers in `{group}`.")), Some(headline))
    } else {
        (answer(format!("`{name}` stopped before it finished joining `{group}`.")), None)
    }
}

/// Describes how a consumer got its partitions without a rebalance, by taking a static member's place.
fn describe_replacement(track: &Track, name: &str, group: &str, at: SimTime, now: SimTime) -> Option<String> {
    let is_since = |time: SimTime| at < time && time <= now;
    if track.chronicle.assignments_of(group).iter().any(|it| it.assigned.is_some() && is_since(it.at)) {
        return None;
    }

    let scene = track.watch.stage_scene();
    let mut changes = track.watch.whole_digest().rebalances.ownership_changes(group);
    let owned = changes.find_map(|(time, host, fact)| match &**fact {
        Fact::PartitionsAssigned { owned, .. } if is_since(*time) && &*scene.host_name(host.0) == name => Some(owned),
        _ => None,
    })?;
    let received = if owned.is_empty() { "no partitions".into() } else { name_or_count(owned, "partition") };
    Some(format!("`{name}` took a static member’s place without a rebalance, and got {received}."))
}

/// Describes the rebalance that added a consumer, once every partition is being read again.
fn describe_pauses(
    track: &Track,
    report: &EpisodeReport,
    name: &str,
    group: &str,
    at: SimTime,
    now: SimTime,
) -> Option<String> {
    let (scene, history) = (track.watch.stage_scene(), track.chronicle.assignments_of(group));
    let member = scene.consumers.get(name).and_then(|it| it.member.as_deref()).map_or(name, member_client);
    let before = history.iter().rev().filter(|it| it.at <= at).find_map(|it| it.assigned.as_ref());
    let owned_before = || before.into_iter().flatten().map(|(_, partitions)| partitions);
    let old: SortedSet<&TopicPartition> = owned_before().flatten().collect();
    let (decided, target) =
        history.iter().filter(|assignment| assignment.at > at && assignment.at <= now).find_map(|assignment| {
            let members = assignment.assigned.as_ref()?;
            let (_, target) = members.iter().find(|(client, _)| &**client == member || &**client == name)?;
            // The first round of a cooperative rebalance leaves out the partitions that move.
            let assigned: SortedSet<&TopicPartition> = members.iter().flat_map(|(_, partitions)| partitions).collect();
            old.is_subset(&assigned).then_some((assignment.at, target))
        })?;
    let (mut revokers, mut revoked, mut unowned) = (SortedSet::new(), SortedSet::new(), SortedSet::new());
    let mut has_partitions = target.is_empty();
    for (time, host, fact) in track.watch.whole_digest().rebalances.ownership_changes(group).filter(|it| it.0 > at) {
        if *time > now || *time > decided && has_partitions && unowned.is_empty() {
            break;
        }
        match &**fact {
            Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. } => {
                for tp in partitions {
                    revokers.insert(scene.host_name(host.0).to_string());
                    revoked.insert(tp);
                    unowned.insert(tp);
                }
            }
            Fact::PartitionsAssigned { owned, .. } | Fact::ShareAssigned { owned, .. } => {
                for tp in owned {
                    unowned.remove(&tp);
                }
                has_partitions |= !owned.is_empty() && &*scene.host_name(host.0) == name;
            }
            _ => {}
        }
    }

    // The world doesn't keep a stall that's shorter than a tenth of a second.
    let stalls = report.episodes.iter().flat_map(|episode| &episode.stalls);
    let stalls =
        stalls.filter(|it| it.subject == EpisodeSubject::Group(group.into()) && it.causes.iter().any(|it| it.at == at));
    let longest = stalls.map(|stall| stall.length(report.time).0).max();
    let pause = longest.map_or("less than 0.1 s".into(), |micros| format_seconds(micros, 1));
    let consumers = name_or_count(revokers.iter(), "consumer");

    // A crashed member revokes nothing, so only the members that revoked something say whether they kept reading.
    let kept_reading = owned_before()
        .any(|owned| owned.iter().any(|tp| revoked.contains(&tp)) && owned.iter().any(|tp| !revoked.contains(&tp)));
    let stopped = if revoked.is_empty() {
        "No consumer had to stop.".into()
    } else if !kept_reading {
        let pause = if longest.is_some() { format!("up to {pause}") } else { pause };
        format!("{consumers} stopped reading for {pause} while the group rebalanced.")
    } else {
        format!(
            "{consumers} stopped reading only {}, which had no consumer for {pause}.",
            name_or_count(revoked.iter(), "partition")
        )
    };
    let received = if target.is_empty() { "no partitions".into() } else { name_or_count(target, "partition") };
    (has_partitions && unowned.is_empty()).then(|| format!("{stopped} `{name}` got {received}."))
}

/// Says whether a producer with `acks=1` lost anything, if there is one.
pub(super) fn acks(track: &Track) -> Option<Answer> {
    let world = track.watch.full_session().world();
    let most_lost = |acks: i16| {
        let producers = track.watch.stage_scene().producers.iter().filter(|(_, view)| view.acks == acks);
        producers.filter_map(|(name, _)| Some((world.lost_of(name)?, name))).max()
    };
    let (lost, name) = most_lost(1)?;
    if lost == 0 {
        let text =
            format!("`{name}` lost nothing in this run, but `acks=1` can lose records when a leader is replaced.");
        return Some(Answer { since: track.chronicle.ready(), text });
    }
    let is_cause = world.losses().iter().all(|loss| loss.causes.contains(&Allowance::AcksOne));
    let cause = if is_cause { " that only the old leader had" } else { "" };
    let mut text = format!("No. With `acks=1`, `{name}` lost {}{cause}.", count(lost as i64, "acknowledged record"));
    if let Some((lost, name)) = most_lost(-1) {
        text +=
            &format!(" With `acks=all`, `{name}` lost {}.", if lost == 0 { "none".into() } else { lost.to_string() });
    }
    let last_loss_mark =
        track.chronicle.marks().iter().rfind(|mark| matches!(mark.kind, MarkKind::Cut | MarkKind::Broken));
    Some(Answer { since: last_loss_mark.map_or(track.chronicle.ready(), |mark| mark.at), text })
}

/// Names one or two things, and counts more.
fn name_or_count(items: impl IntoIterator<Item: Display>, noun: &str) -> String {
    let names: Vec<String> = items.into_iter().map(|name| format!("`{name}`")).collect();
    if names.len() > 2 { count(names.len() as i64, noun) } else { names.join(" and ") }
}
