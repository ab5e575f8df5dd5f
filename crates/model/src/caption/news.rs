//! Captions for recent events. If there are several, the most important one wins.

use super::calm::{COPIES_FIRST, moves};
use super::words::{brokers as some_brokers, brokers_are, name, partitions, seconds, seen_at};
use super::{Caption, CaptionContext, CaptionWeight, zookeeper};
use crate::base::reports::{Allowance, ApplicationKind, Loss, MemberInfo};
use crate::base::{SimDuration, Sort, TopicPartition};
use crate::inspector::{oldest, reason};
use crate::scene::records_text;
use crate::scene::{BrokerPhase, BrokerView, Process};
use crate::stage::Selection;
use crate::text::{capital, count};
use crate::timeline::{Mark, MarkKind};
use crate::timeline::{MarkDetail, ShareEvent};
use std::sync::Arc;

/// If writes resume this soon after a leadership change, they were waiting for that change.
const SOON: SimDuration = SimDuration::from_secs(3);

/// Returns the caption for the most important recent event, if any deserves one.
pub(super) fn news(now: &CaptionContext<'_>) -> Option<Caption> {
    let (_, kind) = now.news.iter().filter_map(|mark| Some((rank(now, mark)?, mark.kind))).max()?;
    let all: Vec<&Mark> = now.news.iter().filter(|mark| mark.kind == kind && rank(now, mark).is_some()).collect();
    let last = *all.last()?;
    let (tps, ids) = (changed(&all), brokers(&all));
    let news = |headline: String, detail: String| Some(Caption::new(CaptionWeight::News, headline, detail));
    let caption = match kind {
        MarkKind::Broken => Some(broken(now, last)),
        MarkKind::Cut => cut(now, last.about.as_ref()?),
        MarkKind::UncleanElection | MarkKind::Election => elected(now, &tps, kind == MarkKind::UncleanElection),
        MarkKind::IsrShrinks => out_of_sync(now, &tps),
        MarkKind::IsrGrows => in_sync(now, &tps),
        MarkKind::Moving => moving(now, &tps),
        MarkKind::Moved => moved(now, &tps),
        MarkKind::ZooKeeperLeader => zookeeper::elected(now.scene.ensemble.as_ref()?),
        MarkKind::Controller if let Some(ensemble) = &now.scene.ensemble => zookeeper::race(ensemble),
        MarkKind::Controller => {
            let id = now.scene.quorum.active?;
            news(
                format!("Controller {id} is now the *active controller*."),
                "A majority of the controllers voted for it.".into(),
            )
        }
        MarkKind::Fenced => fenced(now, &ids),
        MarkKind::Unfenced => back(now, &ids),
        MarkKind::Assigned => assigned(now, last),
        MarkKind::Resumed => resumed(now, &tps),
        MarkKind::Transaction => transaction(&last.detail),
        MarkKind::Compacted => compacted(last),
        MarkKind::LockExpired | MarkKind::Archived => shared(&last.detail, tps.first()?),
        MarkKind::Dropped => dropped(&last.detail, tps.first()?),
        MarkKind::TransactionTimedOut => {
            let detail = "The coordinator aborted it so that consumers can continue.";
            news("A transaction *timed out*.".into(), detail.into())
        }
        MarkKind::ProducerFenced => {
            let MarkDetail::ProducerFenced(who) = &last.detail else { return None };
            news(format!("{who} was *fenced*."), "Another producer took over its transactional ID.".into())
        }
        MarkKind::Registered | MarkKind::WrongSchema => {
            let MarkDetail::Schema(who, event) = &last.detail else { return None };
            let (what, why) = event.sentences(who);
            news(format!("{what}."), format!("{why}."))
        }
        MarkKind::LogDirFailed => news(format!("Broker {} *lost a disk*.", ids.first()?), last.text.clone()),
        MarkKind::Halted if last.detail == MarkDetail::OldSession => {
            let detail = "Its old session’s znode still exists. Restart it after that session expires.";
            news(format!("Broker {} *can’t start* yet.", ids.first()?), detail.into())
        }
        MarkKind::Halted => {
            let MarkDetail::Halted(message) = &last.detail else { return None };
            news(format!("{} *down* after a fatal error.", brokers_are(&ids)), format!("{}.", capital(message)))
        }
        MarkKind::Command | MarkKind::Repair | MarkKind::Fault | MarkKind::Crash => None,
        MarkKind::NoLeader | MarkKind::Rebalance => None,
    }?;
    let about = || tps.first().cloned().map(Selection::Partition);
    let seen = || about().or_else(|| ids.first().map(|id| seen_at(now.scene, *id)));
    let about = caption.about.clone().or_else(seen).or_else(|| last.about.clone());
    Some(caption.about(about))
}

/// Returns a mark's priority, or `None` if it gets no caption. Commands speak for themselves, internal topics are
/// ignored, and leaderless partitions and rebalances are captioned as waits.
fn rank(now: &CaptionContext<'_>, mark: &Mark) -> Option<u8> {
    if mark.is_internal() {
        return None;
    }
    let tp = mark.about.as_ref().and_then(Selection::partition);
    Some(match mark.kind {
        MarkKind::Broken => 11,
        MarkKind::Cut if lost(now, mark.about.as_ref()) > 0 => 10,
        MarkKind::UncleanElection => 9,
        MarkKind::Election => 8,
        MarkKind::IsrShrinks if tp.is_some_and(|tp| now.scene.hw_held(tp)) => 7,
        // In ZooKeeper mode, the new controller elects leaders immediately, which would otherwise hide the controller
        // race.
        MarkKind::Controller if now.scene.ensemble.is_some() => 9,
        MarkKind::Controller => 6,
        MarkKind::Assigned => 5,
        MarkKind::Resumed | MarkKind::Halted | MarkKind::Archived => 4,
        MarkKind::LockExpired => 3,
        MarkKind::ProducerFenced | MarkKind::WrongSchema => 4,
        MarkKind::Fenced | MarkKind::LogDirFailed | MarkKind::TransactionTimedOut => 3,
        MarkKind::Transaction | MarkKind::Registered | MarkKind::ZooKeeperLeader => 2,
        // During a reassignment, the new replicas join the ISR one at a time.
        MarkKind::IsrGrows if tp.is_some_and(|tp| now.scene.partitions.get(tp).is_some_and(|p| p.is_moving())) => {
            return None;
        }
        MarkKind::Moving | MarkKind::Moved => 5,
        MarkKind::IsrShrinks | MarkKind::IsrGrows => 2,
        MarkKind::Unfenced | MarkKind::Cut => 1,
        MarkKind::Compacted => 0,
        MarkKind::Dropped => 1,
        MarkKind::NoLeader | MarkKind::Rebalance => return None,
        MarkKind::Command | MarkKind::Repair | MarkKind::Fault | MarkKind::Crash => return None,
    })
}

/// Returns the partitions that the marks refer to.
fn changed(all: &[&Mark]) -> Vec<TopicPartition> {
    let partition = |mark: &&Mark| mark.about.as_ref()?.partition().cloned();
    let mut out: Vec<TopicPartition> = all.iter().filter_map(partition).collect();
    out.order();
    out.dedup();
    out
}

/// Returns the brokers that the marks refer to.
fn brokers(all: &[&Mark]) -> Vec<i32> {
    let broker = |mark: &&Mark| match mark.about {
        Some(Selection::Broker(id)) => Some(id),
        _ => None,
    };
    let mut out: Vec<i32> = all.iter().filter_map(broker).collect();
    out.order();
    out.dedup();
    out
}

fn elected(now: &CaptionContext<'_>, all: &[TopicPartition], is_unclean: bool) -> Option<Caption> {
    let view = |tp: &TopicPartition| now.scene.partitions.get(tp);
    let led: Vec<(&TopicPartition, i32)> = all.iter().filter_map(|tp| Some((tp, view(tp)?.leader?))).collect();
    let (first, id) = *led.first()?;
    let partition = view(first)?;
    if led.iter().any(|(_, leader)| *leader != id) {
        let what = capital(&partitions(all));
        let detail = match is_unclean {
            true => "No in-sync replica was available, so the elections were unclean.",
            false => "They were elected from the in-sync replicas.",
        };
        return Some(Caption::new(CaptionWeight::News, format!("{what} have *new leaders*."), detail));
    }
    let what = partitions(all);
    if now.scene.leads_with_old_copy(first) {
        let headline = format!("An *out-of-date replica* on broker {id} now leads {what}.");
        return Some(Caption::new(CaptionWeight::Loss, headline, "No up-to-date replica was available."));
    }
    let from = partition.election.and_then(|election| election.from);
    // A broker that is cut off is still running, but it didn't hand over leadership.
    let is_heard = |id: i32| {
        let is_in_touch = |view: &BrokerView| view.phase == BrokerPhase::Stopping || !view.fenced;
        now.scene.broker_process(id) == Process::Running && now.scene.brokers.get(&id).is_some_and(is_in_touch)
    };
    let has_lost_disk = |id: i32| {
        let host = now.scene.brokers.get(&id).and_then(|broker| now.scene.hosts.get(&broker.host));
        !partition.isr.contains(&id) && host.is_some_and(|host| host.dirs.iter().any(|dir| dir.offline))
    };
    let (is_back, why) = match (partition.replicas.first() == Some(&id), from) {
        _ if is_unclean => (false, "It wasn’t in sync, so the election was unclean.".to_owned()),
        (_, Some(from)) if has_lost_disk(from) => (false, format!("Broker {from} lost a disk.")),
        (true, Some(from)) if is_heard(from) => (true, "It’s the preferred leader.".to_owned()),
        (true, None) => (true, String::new()),
        (false, Some(from)) if is_heard(from) => (false, format!("Broker {from} handed over leadership.")),
        _ => (false, "Its replica was in sync.".to_owned()),
    };
    let headline = match is_back {
        true => format!("Broker {id} is the *leader* of {what} *again*."),
        false => format!("Broker {id} is the *new leader* of {what}."),
    };
    Some(Caption::new(CaptionWeight::News, headline, why))
}

/// Returns the caption for replicas that dropped out of the ISR.
fn out_of_sync(now: &CaptionContext<'_>, all: &[TopicPartition]) -> Option<Caption> {
    if let Some(held) = all.iter().find(|tp| now.scene.hw_held(tp)) {
        return Some(refuses(now, held, CaptionWeight::News));
    }
    let out = |tp: &TopicPartition| {
        let view = now.scene.partitions.get(tp)?;
        Some(view.replicas.iter().filter(|id| !view.isr.contains(id)).copied().collect::<Vec<i32>>())
    };
    let mut ids: Vec<i32> = all.iter().filter_map(out).flatten().collect();
    ids.order();
    ids.dedup();
    let without = if ids.len() == 1 { "it" } else { "them" };
    let detail = format!("Writes to {} continue without {without}.", partitions(all));
    (!ids.is_empty())
        .then(|| Caption::new(CaptionWeight::News, format!("{} *out of sync*.", brokers_are(&ids)), detail))
}

/// Returns the caption for a partition that rejects `acks=all` writes.
pub(super) fn refuses(now: &CaptionContext<'_>, tp: &TopicPartition, weight: CaptionWeight) -> Caption {
    let in_sync = now.scene.partitions.get(tp).map_or(0, |view| view.isr.len());
    let mut detail = format!("It needs {} in-sync replicas but has {in_sync}.", now.scene.min_isr(tp));
    if !now.scene.groups.is_empty() && now.scene.leader_replica(tp).is_some_and(|(_, log)| log.leo > log.hw + 3) {
        detail += " Lag counts only readable records.";
    }
    Caption::new(weight, format!("{} is *rejecting writes* with acks=all.", name(tp)), detail)
        .about(Some(Selection::Partition(tp.clone())))
}

fn in_sync(now: &CaptionContext<'_>, all: &[TopicPartition]) -> Option<Caption> {
    let view = now.scene.partitions.get(all.first()?)?;
    let (in_sync, copies) = (view.isr.len(), view.copies());
    let is_whole = |tp: &TopicPartition| now.scene.partitions.get(tp).is_some_and(|p| p.isr.len() == p.copies());
    let headline = match all {
        [one] if (in_sync, copies) == (2, 2) => format!("Both replicas of {} are *in sync* again.", name(one)),
        [one] if in_sync == copies => format!("All {copies} replicas of {} are *in sync* again.", name(one)),
        [one] => format!("{} has {in_sync} of {copies} replicas *in sync*.", name(one)),
        _ if all.iter().all(is_whole) => format!("All replicas of {} are *in sync* again.", partitions(all)),
        _ => format!("More replicas of {} are now *in sync*.", partitions(all)),
    };
    Some(Caption::new(CaptionWeight::News, headline, ""))
}

/// Returns the caption for reassignments that have started.
fn moving(now: &CaptionContext<'_>, all: &[TopicPartition]) -> Option<Caption> {
    let view = now.scene.partitions.get(all.first()?)?;
    let headline = match all {
        [one] => moves(one, view),
        _ => format!("{} are *being reassigned*.", capital(&partitions(all))),
    };
    Some(Caption::new(CaptionWeight::News, headline, COPIES_FIRST))
}

/// Returns the caption for reassignments that have finished or were canceled.
fn moved(now: &CaptionContext<'_>, all: &[TopicPartition]) -> Option<Caption> {
    let view = now.scene.partitions.get(all.first()?)?;
    let (headline, detail) = match all {
        [one] => {
            let leads = view.leader.map_or(String::new(), |id| format!("Broker {id} is the leader."));
            (format!("{} is *now on* {}.", name(one), some_brokers(&view.replicas)), leads)
        }
        _ => (format!("{} have *finished moving*.", capital(&partitions(all))), String::new()),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn fenced(now: &CaptionContext<'_>, ids: &[i32]) -> Option<Caption> {
    let one = *ids.first()?;
    let stops = |id: &i32| {
        let phase = now.scene.brokers.get(id).map(|broker| broker.phase);
        now.scene.broker_process(*id) == Process::Stopped || phase == Some(BrokerPhase::Stopping)
    };
    let stopped = ids.iter().all(stops);
    let (headline, detail) = match ids {
        [_] if stopped => (format!("Broker {one} is *out of service*."), "It shut down gracefully."),
        [_] if now.scene.ensemble.is_some() => (
            format!("Broker {one}’s session has *expired*."),
            "The controller finds out only because its znode is gone.",
        ),
        [_] if now.scene.starts(one) => {
            (format!("Broker {one}’s old session has *expired*."), "Its new process can now register.")
        }
        [_] => (format!("The controller *fenced* broker {one}."), "Its heartbeats stopped arriving."),
        _ => (format!("{} *out of service*.", brokers_are(ids)), ""),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn back(now: &CaptionContext<'_>, ids: &[i32]) -> Option<Caption> {
    let first = *ids.first()?;
    let is_new = now.scene.brokers.get(&first).is_some_and(|broker| broker.holds == 0);
    let is_behind = |id: &i32| {
        let mut led = now.scene.partitions.values().filter(|view| view.leader.is_some());
        led.any(|view| view.replicas.contains(id) && !view.isr.contains(id))
    };
    let (headline, detail) = match ids {
        [_] if is_new => (format!("Broker {first} is *in service*."), "It has no partitions yet."),
        _ if ids.iter().any(is_behind) => (format!("{} *back*.", brokers_are(ids)), "Replication is now catching up."),
        _ => (format!("{} *back*.", brokers_are(ids)), ""),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn transaction(detail: &MarkDetail) -> Option<Caption> {
    let MarkDetail::TransactionEnded { producer, committed } = detail else { return None };
    let (end, detail) = match committed {
        true => ("committed", "Consumers using `read_committed` get all of its records."),
        false => ("aborted", "Consumers using `read_committed` get none of its records."),
    };
    Some(Caption::new(CaptionWeight::News, format!("The transaction from {producer} was *{end}*."), detail))
}

fn shared(detail: &MarkDetail, tp: &TopicPartition) -> Option<Caption> {
    let MarkDetail::Shared(first, last, event) = detail else { return None };
    let what = if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") };
    let (what, archived) = (format!("{what} of {}", name(tp)), "The leader *archived*");
    let (headline, detail) = match event {
        ShareEvent::Expired(holder) => {
            (format!("The lock on {what} *expired*."), format!("{} didn’t acknowledge in time.", name(holder)))
        }
        ShareEvent::Rejected => (format!("{archived} {what}."), "The group never redelivers a rejected record.".into()),
        ShareEvent::OutOfDeliveries(limit) => {
            (format!("{archived} {what}."), format!("The group allows only {limit} deliveries of a record."))
        }
        ShareEvent::DeadLettered(topic) => (
            format!("The leader *dead-lettered* {what}."),
            format!("The group’s dead-letter queue is {}.", name(topic)),
        ),
        ShareEvent::NotDeadLettered(topic) => {
            (format!("{archived} {what}."), format!("It couldn’t write to the dead-letter queue, {}.", name(topic)))
        }
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn compacted(mark: &Mark) -> Option<Caption> {
    let (Selection::Replica(tp, broker), MarkDetail::Compacted { kept, of }) = (mark.about.as_ref()?, &mark.detail)
    else {
        return None;
    };
    let headline = format!("Broker {broker} *compacted* {}.", name(tp));
    let detail = format!("It kept {kept} of {}: the latest for each key.", records_text(*of));
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn dropped(detail: &MarkDetail, tp: &TopicPartition) -> Option<Caption> {
    let (what, why) = match *detail {
        MarkDetail::SegmentsDeleted(segments, cause) => {
            (format!("deleted its {}", oldest(segments)), capital(&reason(segments, cause)))
        }
        MarkDetail::RecordsDeleted(start) => {
            (format!("now starts at offset {start}"), "Its older records were deleted manually".into())
        }
        _ => return None,
    };
    Some(Caption::new(CaptionWeight::News, format!("{} *{what}*.", name(tp)), format!("{why}.")))
}

/// Returns the caption for writes that are being acknowledged again after an outage.
fn resumed(now: &CaptionContext<'_>, all: &[TopicPartition]) -> Option<Caption> {
    let outage =
        |tp: &TopicPartition| Some((now.chronicle.outages(tp).iter().rfind(|it| it.to <= now.at)?, tp.clone()));
    let (outage, tp) = all.iter().filter_map(outage).max_by_key(|(outage, _)| outage.to.since(outage.from))?;
    if let Some(held) = all.iter().find(|tp| now.scene.hw_held(tp)) {
        let detail = format!("{} still has too few in-sync replicas for `acks=all`.", name(held));
        let caption = Caption::new(CaptionWeight::News, "Writes with `acks=1` have *resumed*.", detail);
        return Some(caption.about(Some(Selection::Partition(held.clone()))));
    }
    let span = seconds(outage.to.since(outage.from));
    // A producer can keep waiting for a dead broker's response long after other producers could write again.
    let changed = now.chronicle.leaderships(&tp).iter().rfind(|it| it.at <= outage.to);
    let detail = match outage.broker_down && changed.is_some_and(|it| outage.to.since(it.at) < SOON) {
        true => format!("For {span}, {} couldn’t accept writes.", name(&tp)),
        false => format!("For {span}, nothing was written to {}.", name(&tp)),
    };
    Some(Caption::new(CaptionWeight::News, "Writes have *resumed*.", detail).about(Some(Selection::Partition(tp))))
}

/// Returns how many acknowledged records a replica truncated.
fn lost(now: &CaptionContext<'_>, about: Option<&Selection>) -> u32 {
    let Some(Selection::Replica(tp, broker)) = about else { return 0 };
    now.scene.cuts.get(&(tp.clone(), *broker)).map_or(0, |cut| cut.lost)
}

fn cut(now: &CaptionContext<'_>, about: &Selection) -> Option<Caption> {
    let Selection::Replica(tp, broker) = about else { return None };
    let cut = now.scene.cuts.get(&(tp.clone(), *broker))?;
    let headline = format!("Broker {broker} *truncated* {} from {}.", count(cut.to - cut.from, "record"), name(tp));
    let (lost, total) = (u64::from(cut.lost), Loss::total(&now.scene.losses));
    Some(match lost {
        0 if total == 0 => Caption::new(CaptionWeight::News, headline, "No acknowledged record has been lost."),
        0 => Caption::new(CaptionWeight::News, headline, "Its log now matches the leader’s."),
        _ if lost == total => Caption::new(CaptionWeight::Loss, headline, format!("{}.", Loss::counted(lost))),
        _ => {
            let detail = format!("That includes {lost} of the {total} acknowledged records lost so far.");
            Caption::new(CaptionWeight::Loss, headline, detail)
        }
    })
}

/// Returns the caption for a violated guarantee. For a loss, it gives the current total.
fn broken(now: &CaptionContext<'_>, mark: &Mark) -> Caption {
    let losses = &now.scene.losses;
    let (Some(_), Some(first)) = (&mark.about, losses.iter().find(|loss| loss.records > 0)) else {
        let what = if let MarkDetail::Broken { what, .. } = &mark.detail { what } else { &mark.text };
        return Caption::new(CaptionWeight::Loss, "A Kafka guarantee was *broken*.", format!("{}.", capital(what)));
    };
    let headline = format!("*{} from {}.*", Loss::counted(Loss::total(losses)), partitions(&Loss::partitions(losses)));
    // A caption has room for one cause. Electing the last known leader only exposes an earlier loss, so it comes last.
    let rank = |cause: &&Allowance| match cause {
        Allowance::DiskReplaced => 0,
        Allowance::ForcedElection | Allowance::UncleanElection | Allowance::ReassignedBack => 1,
        Allowance::PowerLoss => 2,
        Allowance::AcksOne => 3,
        Allowance::LastKnownLeader => 4,
    };
    let why = match first.causes.iter().min_by_key(rank) {
        Some(Allowance::DiskReplaced) => "The disk of the last in-sync replica was replaced.",
        Some(Allowance::ForcedElection) => "An operator forced an unclean election, and an out-of-sync replica won.",
        Some(Allowance::UncleanElection) => "`unclean.leader.election.enable=true` let an out-of-sync replica lead.",
        Some(Allowance::ReassignedBack) => "A reassignment left an empty replica eligible, and it became the leader.",
        Some(Allowance::PowerLoss) => "The power failed before the data was flushed to disk.",
        Some(Allowance::AcksOne) => "With `acks=1`, the old leader didn’t wait for its followers.",
        Some(Allowance::LastKnownLeader) => "The last known leader was elected with an incomplete log (KIP-966).",
        None => "No setting allows that.",
    };
    Caption::new(CaptionWeight::Loss, headline, why).about(Some(Selection::Partition(first.partition.clone())))
}

/// Returns the caption for a group's new assignment.
fn assigned(now: &CaptionContext<'_>, mark: &Mark) -> Option<Caption> {
    let Selection::Group(id) = mark.about.as_ref()? else { return None };
    let members = &now.scene.groups.get(id).filter(|_| !now.scene.is_connect(id))?.members;
    let reads = |member: &MemberInfo| match &member.assigned[..] {
        [] => format!("{} has nothing to read", name(&member.client)),
        some => format!("{} is reading {}", name(&member.client), partitions(some)),
    };
    let shared = format!("Group {} has a *new assignment*.", name(id));
    let (headline, detail) = match &members[..] {
        [] => return None,
        // The members find out at their next heartbeats, so their own assignments are still the old ones.
        _ if now.scene.is_share(id) => {
            let members = count(members.len() as i64, "member");
            (format!("Share group {} now has *{members}*.", name(id)), "Several members can read one partition.".into())
        }
        // A Streams application's cards already list its tasks, and the member names and partitions would take three
        // lines.
        _ if now.scene.application_kind(id) == Some(ApplicationKind::Streams) => {
            let instances = count(members.len() as i64, "instance");
            (format!("{} *reassigned its tasks*.", name(id)), format!("It’s running on {instances}."))
        }
        [one] if had_others(now, id, mark, &one.client) => {
            (format!("{} *took over*.", name(&one.client)), format!("It’s now reading {}.", partitions(&one.assigned)))
        }
        [one] => (format!("{}.", reads(one)), String::new()),
        [one, other] => (shared, format!("{}, and {}.", reads(one), reads(other))),
        _ => match &members.iter().filter(|member| member.assigned.is_empty()).collect::<Vec<_>>()[..] {
            [] => (shared, format!("Its {} members will share the partitions.", members.len())),
            [one] => (shared, format!("{}.", reads(one))),
            idle => (shared, format!("{} members have nothing to read.", idle.len())),
        },
    };
    Some(Caption::new(CaptionWeight::News, headline, detail).about(mark.about.clone()))
}

/// Returns `true` if members other than `client` had partitions in the previous assignment.
fn had_others(now: &CaptionContext<'_>, group: &Arc<str>, mark: &Mark, client: &Arc<str>) -> bool {
    let all = now.chronicle.assignments_of(group);
    let before = all.iter().rev().filter(|assignment| assignment.id < mark.id).find_map(|it| it.assigned.as_ref());
    before.is_some_and(|all| all.iter().any(|(name, tps)| name != client && !tps.is_empty()))
}
