//! Captions for recent events. If there are several, the most important one wins.

use super::phrases::{brokers, brokers_are, format_partitions, is_internal, name, selection_for_broker};
use super::steady_state::{REASSIGNMENT_DETAIL, reassignment_headline};
use super::{Caption, CaptionContext, CaptionWeight, situation, zookeeper};
use crate::base::format::format_seconds;
use crate::base::reports::{Allowance, ApplicationKind, ElectionTrigger, EpisodeSubject, Loss, MemberInfo};
use crate::base::{HostId, Sort, TopicPartition};
use crate::inspector::{deletion_reason, oldest_segments_text};
use crate::scene::{BrokerPhase, Process, Scene, records_text};
use crate::stage::Selection;
use crate::text::{capitalize, count};
use crate::timeline::{Mark, MarkDetail, MarkKind, ShareEvent};
use std::sync::Arc;

/// Returns the caption for the most important recent event, if any deserves one.
pub(super) fn event_caption(context: &CaptionContext<'_>) -> Option<Caption> {
    let marks = most_important_marks(context.scene, context.notable_events);
    let last = *marks.last()?;
    let kind = last.kind;
    let (tps, ids) = (marked_partitions(&marks), marked_brokers(&marks));
    let new_caption = |headline: String, detail: String| Some(Caption::new(CaptionWeight::News, headline, detail));
    let caption = match kind {
        MarkKind::Broken => Some(guarantee_violated(context, last)),
        MarkKind::Cut => truncated(context, last.about.as_ref()?),
        MarkKind::UncleanElection | MarkKind::Election => leader_elected(context, &tps, &marks),
        MarkKind::IsrShrinks => out_of_sync(context, &tps),
        MarkKind::IsrGrows => in_sync(context, &tps),
        MarkKind::Moving => reassignment_started(context, &tps),
        MarkKind::Moved => reassignment_ended(context, &tps),
        MarkKind::ZooKeeperLeader => zookeeper::leader_elected(context.scene.ensemble.as_ref()?),
        MarkKind::Controller if let Some(ensemble) = &context.scene.ensemble => zookeeper::controller_elected(ensemble),
        MarkKind::Controller => {
            let id = context.scene.quorum.active?;
            new_caption(
                format!("Controller {id} is now the *active controller*."),
                "A majority of the controllers voted for it.".into(),
            )
        }
        MarkKind::Fenced => fenced(context, &ids),
        MarkKind::Unfenced => unfenced(context, &ids),
        MarkKind::Assigned => new_assignment(context, last),
        MarkKind::Resumed => writes_resumed(&marks),
        MarkKind::Transaction => transaction_ended(&last.detail),
        MarkKind::Compacted => compacted(last),
        MarkKind::LockExpired | MarkKind::Archived => share_event(&last.detail, tps.first()?),
        MarkKind::Dropped => records_deleted(&last.detail, tps.first()?),
        MarkKind::TransactionTimedOut => {
            let detail = "The coordinator aborted it so that consumers can continue.";
            new_caption("A transaction *timed out*.".into(), detail.into())
        }
        MarkKind::ProducerFenced => {
            let MarkDetail::ProducerFenced(client) = &last.detail else { return None };
            new_caption(format!("{client} was *fenced*."), "Another producer took over its transactional ID.".into())
        }
        MarkKind::Registered | MarkKind::WrongSchema => {
            let MarkDetail::Schema(client, event) = &last.detail else { return None };
            let (headline, detail) = event.sentences(client);
            new_caption(format!("{headline}."), format!("{detail}."))
        }
        MarkKind::LogDirFailed => new_caption(format!("Broker {} *lost a disk*.", ids.first()?), last.text.clone()),
        MarkKind::Halted if last.detail == MarkDetail::OldSession => {
            let detail = "Its old session’s znode still exists. Restart it after that session expires.";
            new_caption(format!("Broker {} *can’t start* yet.", ids.first()?), detail.into())
        }
        MarkKind::Halted => {
            let MarkDetail::Halted(message) = &last.detail else { return None };
            new_caption(
                format!("{} *down* after a fatal error.", brokers_are(&ids)),
                format!("{}.", capitalize(message)),
            )
        }
        MarkKind::Command | MarkKind::Repair | MarkKind::Fault | MarkKind::Crash => None,
        MarkKind::NoLeader | MarkKind::Rebalance => None,
    }?;
    let about = || tps.first().cloned().map(Selection::Partition);
    let subject = || about().or_else(|| ids.first().map(|id| selection_for_broker(context.scene, *id)));
    let about = caption.about.clone().or_else(subject).or_else(|| last.about.clone());
    Some(caption.about(about))
}

/// Returns the marks of the kind that gets the caption.
pub(super) fn most_important_marks<'a>(scene: &Scene, marks: &'a [Mark]) -> Vec<&'a Mark> {
    let kind = marks.iter().filter_map(|mark| Some((rank(scene, mark)?, mark.kind))).max().map(|(_, kind)| kind);
    marks.iter().filter(|mark| Some(mark.kind) == kind && rank(scene, mark).is_some()).collect()
}

/// Returns a mark's priority, or `None` if it gets no caption. Commands speak for themselves, internal topics are
/// ignored, and leaderless partitions and rebalances are captioned as waits.
fn rank(scene: &Scene, mark: &Mark) -> Option<u8> {
    if mark.is_internal() {
        return None;
    }
    let tp = mark.about.as_ref().and_then(Selection::partition);
    Some(match mark.kind {
        MarkKind::Broken => 11,
        MarkKind::Cut if lost_records(scene, mark.about.as_ref()) > 0 => 10,
        MarkKind::UncleanElection => 9,
        MarkKind::Election => 8,
        MarkKind::IsrShrinks if tp.is_some_and(|tp| scene.hw_held(tp)) => 7,
        // In ZooKeeper mode, the new controller elects leaders immediately, which would otherwise hide the controller
        // race.
        MarkKind::Controller if scene.ensemble.is_some() => 9,
        MarkKind::Controller => 6,
        MarkKind::Assigned => 5,
        MarkKind::Resumed | MarkKind::Halted | MarkKind::Archived => 4,
        MarkKind::LockExpired => 3,
        MarkKind::ProducerFenced | MarkKind::WrongSchema => 4,
        MarkKind::Fenced | MarkKind::LogDirFailed | MarkKind::TransactionTimedOut => 3,
        MarkKind::Transaction | MarkKind::Registered | MarkKind::ZooKeeperLeader => 2,
        // During a reassignment, the new replicas join the ISR one at a time.
        MarkKind::IsrGrows if tp.is_some_and(|tp| scene.partitions.get(tp).is_some_and(|p| p.is_moving())) => {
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

fn marked_partitions(marks: &[&Mark]) -> Vec<TopicPartition> {
    let partition = |mark: &&Mark| mark.about.as_ref()?.partition().cloned();
    let mut out: Vec<TopicPartition> = marks.iter().filter_map(partition).collect();
    out.order();
    out.dedup();
    out
}

fn marked_brokers(marks: &[&Mark]) -> Vec<i32> {
    let broker = |mark: &&Mark| match mark.about {
        Some(Selection::Broker(id)) => Some(id),
        _ => None,
    };
    let mut out: Vec<i32> = marks.iter().filter_map(broker).collect();
    out.order();
    out.dedup();
    out
}

fn leader_elected(context: &CaptionContext<'_>, tps: &[TopicPartition], marks: &[&Mark]) -> Option<Caption> {
    let is_unclean = marks.last()?.kind == MarkKind::UncleanElection;
    let view = |tp: &TopicPartition| context.scene.partitions.get(tp);
    let led: Vec<(&TopicPartition, i32)> = tps.iter().filter_map(|tp| Some((tp, view(tp)?.leader?))).collect();
    let (first, id) = *led.first()?;
    let partition = view(first)?;
    if led.iter().any(|(_, leader)| *leader != id) {
        let partitions_text = capitalize(&format_partitions(tps));
        let detail = match is_unclean {
            true => "No in-sync replica was available, so the elections were unclean.",
            false => "They were elected from the in-sync replicas.",
        };
        return Some(Caption::new(CaptionWeight::News, format!("{partitions_text} have *new leaders*."), detail));
    }
    let partitions_text = format_partitions(tps);
    if context.scene.has_stale_leader(first) {
        let headline = format!("An *out-of-date replica* on broker {id} now leads {partitions_text}.");
        return Some(Caption::new(CaptionWeight::Loss, headline, "No up-to-date replica was available."));
    }
    let from = partition.election.and_then(|election| election.from);
    let mark = marks.iter().rfind(|mark| mark.about.as_ref().and_then(Selection::partition) == Some(first))?;
    let trigger = if let MarkDetail::Elected(reason) = mark.detail { Some(reason.trigger) } else { None };
    let (is_back, detail) = match (trigger, from) {
        _ if is_unclean => (false, "It wasn’t in sync, so the election was unclean.".to_owned()),
        (Some(ElectionTrigger::LogDirFailed), Some(from)) => (false, format!("Broker {from} lost a disk.")),
        (Some(ElectionTrigger::ImbalanceCheck | ElectionTrigger::PreferredRequest), _) => {
            (true, "It’s the preferred leader.".to_owned())
        }
        (Some(ElectionTrigger::ControlledShutdown | ElectionTrigger::Reassignment), Some(from)) => {
            (false, format!("Broker {from} handed over leadership."))
        }
        (_, None) if partition.replicas.first() == Some(&id) => (true, String::new()),
        _ => (false, "Its replica was in sync.".to_owned()),
    };
    let headline = match is_back {
        true => format!("Broker {id} is the *leader* of {partitions_text} *again*."),
        false => format!("Broker {id} is the *new leader* of {partitions_text}."),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

/// Returns the caption for replicas that dropped out of the ISR.
fn out_of_sync(context: &CaptionContext<'_>, tps: &[TopicPartition]) -> Option<Caption> {
    if let Some(held) = tps.iter().find(|tp| context.scene.hw_held(tp)) {
        return Some(rejecting_writes(context, held, CaptionWeight::News));
    }
    let out_of_sync_ids = |tp: &TopicPartition| {
        let view = context.scene.partitions.get(tp)?;
        Some(view.replicas.iter().filter(|id| !view.isr.contains(id)).copied().collect::<Vec<i32>>())
    };
    let mut ids: Vec<i32> = tps.iter().filter_map(out_of_sync_ids).flatten().collect();
    ids.order();
    ids.dedup();
    let without = if ids.len() == 1 { "it" } else { "them" };
    let detail = format!("Writes to {} continue without {without}.", format_partitions(tps));
    (!ids.is_empty())
        .then(|| Caption::new(CaptionWeight::News, format!("{} *out of sync*.", brokers_are(&ids)), detail))
}

/// Returns the caption for a partition that rejects `acks=all` writes. The headline covers every such partition.
pub(super) fn rejecting_writes(context: &CaptionContext<'_>, tp: &TopicPartition, weight: CaptionWeight) -> Caption {
    let in_sync = context.scene.partitions.get(tp).map_or(0, |view| view.isr.len());
    let is_rejecting = |other: &&TopicPartition| !is_internal(other) && context.scene.hw_held(other);
    let rejecting: Vec<TopicPartition> = context.scene.partitions.keys().filter(is_rejecting).cloned().collect();
    let (subject, example) = match rejecting.len() {
        0 | 1 => (format!("{} is", name(tp)), "It".to_owned()),
        _ => (format!("{} are", format_partitions(&rejecting)), name(tp)),
    };
    let mut detail = format!("{example} needs {} in-sync replicas but has {in_sync}.", context.scene.min_isr(tp));
    if !context.scene.groups.is_empty() && context.scene.leader_replica(tp).is_some_and(|(_, log)| log.leo > log.hw + 3)
    {
        detail += " Lag counts only readable records.";
    }
    Caption::new(weight, format!("{subject} *rejecting writes* with acks=all."), detail)
        .about(Some(Selection::Partition(tp.clone())))
}

fn in_sync(context: &CaptionContext<'_>, tps: &[TopicPartition]) -> Option<Caption> {
    let view = context.scene.partitions.get(tps.first()?)?;
    // A broker stays in the ISR until its failure is noticed, so a full ISR doesn't always mean a recovery.
    let mut members = tps.iter().filter_map(|tp| context.scene.partitions.get(tp)).flat_map(|view| &view.isr);
    if let Some(id) =
        members.find(|id| matches!(context.scene.broker_process(**id), Process::Crashed | Process::Paused))
    {
        let headline = format!("A replica has *caught up* on {}.", format_partitions(tps));
        let detail = format!("Broker {id} still counts as in sync, but it’s not responding.");
        return Some(Caption::new(CaptionWeight::News, headline, detail));
    }
    let (in_sync, replicas) = (view.isr.len(), view.replication_factor());
    let is_fully_in_sync =
        |tp: &TopicPartition| context.scene.partitions.get(tp).is_some_and(|p| p.isr.len() == p.replication_factor());
    let headline = match tps {
        [tp] if (in_sync, replicas) == (2, 2) => format!("Both replicas of {} are *in sync* again.", name(tp)),
        [tp] if in_sync == replicas => format!("All {replicas} replicas of {} are *in sync* again.", name(tp)),
        [tp] => format!("{} has {in_sync} of {replicas} replicas *in sync*.", name(tp)),
        _ if tps.iter().all(is_fully_in_sync) => {
            format!("All replicas of {} are *in sync* again.", format_partitions(tps))
        }
        _ => format!("More replicas of {} are now *in sync*.", format_partitions(tps)),
    };
    Some(Caption::new(CaptionWeight::News, headline, ""))
}

/// Returns the caption for reassignments that have started.
fn reassignment_started(context: &CaptionContext<'_>, tps: &[TopicPartition]) -> Option<Caption> {
    let view = context.scene.partitions.get(tps.first()?)?;
    let headline = match tps {
        [tp] => reassignment_headline(tp, view),
        _ => format!("{} are *being reassigned*.", capitalize(&format_partitions(tps))),
    };
    Some(Caption::new(CaptionWeight::News, headline, REASSIGNMENT_DETAIL))
}

/// Returns the caption for reassignments that have finished or were canceled.
fn reassignment_ended(context: &CaptionContext<'_>, tps: &[TopicPartition]) -> Option<Caption> {
    let view = context.scene.partitions.get(tps.first()?)?;
    let (headline, detail) = match tps {
        [tp] => {
            let leads = view.leader.map_or(String::new(), |id| format!("Broker {id} is the leader."));
            (format!("{} is *now on* {}.", name(tp), brokers(&view.replicas)), leads)
        }
        _ => (format!("{} have *finished moving*.", capitalize(&format_partitions(tps))), String::new()),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn fenced(context: &CaptionContext<'_>, ids: &[i32]) -> Option<Caption> {
    let first = *ids.first()?;
    let is_stopping = |id: &i32| {
        let phase = context.scene.brokers.get(id).map(|broker| broker.phase);
        context.scene.broker_process(*id) == Process::Stopped || phase == Some(BrokerPhase::Stopping)
    };
    let all_stopped = ids.iter().all(is_stopping);
    let (headline, detail) = match ids {
        [_] if all_stopped => (format!("Broker {first} is *out of service*."), "It shut down gracefully."),
        [_] if context.scene.ensemble.is_some() => (
            format!("Broker {first}’s session has *expired*."),
            "The controller finds out only because its znode is gone.",
        ),
        [_] if context.scene.is_starting(first) => {
            (format!("Broker {first}’s old session has *expired*."), "Its new process can now register.")
        }
        [_] => (format!("The controller *fenced* broker {first}."), "Its heartbeats stopped arriving."),
        _ => (format!("{} *out of service*.", brokers_are(ids)), ""),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn unfenced(context: &CaptionContext<'_>, ids: &[i32]) -> Option<Caption> {
    let first = *ids.first()?;
    let is_new = context.scene.brokers.get(&first).is_some_and(|broker| broker.holds == 0);
    let is_behind = |id: &i32| {
        let mut led = context.scene.partitions.values().filter(|view| view.leader.is_some());
        led.any(|view| view.replicas.contains(id) && !view.isr.contains(id))
    };
    let (headline, detail) = match ids {
        [_] if is_new => (
            format!("Broker {first} is *in service*."),
            "It has no partitions, and Kafka won’t move any automatically.",
        ),
        _ if ids.iter().any(is_behind) => (format!("{} *back*.", brokers_are(ids)), "Replication is now catching up."),
        _ => (format!("{} *back*.", brokers_are(ids)), ""),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail))
}

fn transaction_ended(detail: &MarkDetail) -> Option<Caption> {
    let MarkDetail::TransactionEnded { producer, committed } = detail else { return None };
    let (end, detail) = match committed {
        true => ("committed", "Consumers using `read_committed` get all of its records."),
        false => ("aborted", "Consumers using `read_committed` get none of its records."),
    };
    Some(Caption::new(CaptionWeight::News, format!("The transaction from {producer} was *{end}*."), detail))
}

fn share_event(detail: &MarkDetail, tp: &TopicPartition) -> Option<Caption> {
    let MarkDetail::Shared(first, last, event) = detail else { return None };
    let offsets = if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") };
    let (offsets, archived) = (format!("{offsets} of {}", name(tp)), "The leader *archived*");
    let (headline, detail) = match event {
        ShareEvent::Expired(holder) => {
            (format!("The lock on {offsets} *expired*."), format!("{} didn’t acknowledge in time.", name(holder)))
        }
        ShareEvent::Rejected => {
            (format!("{archived} {offsets}."), "The group never redelivers a rejected record.".into())
        }
        ShareEvent::OutOfDeliveries(limit) => {
            (format!("{archived} {offsets}."), format!("The group allows only {limit} deliveries of a record."))
        }
        ShareEvent::DeadLettered(topic) => (
            format!("The leader *dead-lettered* {offsets}."),
            format!("The group’s dead-letter queue is {}.", name(topic)),
        ),
        ShareEvent::NotDeadLettered(topic) => {
            (format!("{archived} {offsets}."), format!("It couldn’t write to the dead-letter queue, {}.", name(topic)))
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

fn records_deleted(detail: &MarkDetail, tp: &TopicPartition) -> Option<Caption> {
    let (action, cause) = match *detail {
        MarkDetail::SegmentsDeleted(segments, cause) => {
            (format!("deleted its {}", oldest_segments_text(segments)), capitalize(&deletion_reason(segments, cause)))
        }
        MarkDetail::RecordsDeleted(start) => {
            (format!("now starts at offset {start}"), "Its older records were deleted manually".into())
        }
        _ => return None,
    };
    Some(Caption::new(CaptionWeight::News, format!("{} *{action}*.", name(tp)), format!("{cause}.")))
}

/// Returns the caption for writes that are being acknowledged again after an outage.
fn writes_resumed(marks: &[&Mark]) -> Option<Caption> {
    let stalls = marks.iter().filter_map(|mark| match &mark.detail {
        MarkDetail::Resumed(producer, start) => {
            Some((mark.at.since(*start), producer, mark.about.as_ref()?.partition()?))
        }
        _ => None,
    });
    let (length, producer, tp) = stalls.max()?;
    let detail = format!("For {}, it couldn’t write to {}.", format_seconds(length.0, 1), name(tp));
    let caption = Caption::new(CaptionWeight::News, format!("Writes from {} have *resumed*.", name(producer)), detail);
    Some(caption.about(Some(Selection::Partition(tp.clone()))))
}

/// Returns how many acknowledged records a replica truncated.
fn lost_records(scene: &Scene, about: Option<&Selection>) -> u32 {
    let Some(Selection::Replica(tp, broker)) = about else { return 0 };
    scene.cuts.get(&(tp.clone(), *broker)).map_or(0, |cut| cut.lost)
}

fn truncated(context: &CaptionContext<'_>, about: &Selection) -> Option<Caption> {
    let Selection::Replica(tp, broker) = about else { return None };
    let cut = context.scene.cuts.get(&(tp.clone(), *broker))?;
    let headline = format!("Broker {broker} *truncated* {} from {}.", count(cut.to - cut.from, "record"), name(tp));
    let (lost, total) = (u64::from(cut.lost), Loss::total(&context.scene.losses));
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
fn guarantee_violated(context: &CaptionContext<'_>, mark: &Mark) -> Caption {
    let losses = &context.scene.losses;
    let (Some(_), Some(first)) = (&mark.about, losses.iter().find(|loss| loss.records > 0)) else {
        let violation =
            if let MarkDetail::Broken { what: violation, .. } = &mark.detail { violation } else { &mark.text };
        return Caption::new(
            CaptionWeight::Loss,
            "A Kafka guarantee was *broken*.",
            format!("{}.", capitalize(violation)),
        );
    };
    let headline =
        format!("*{} from {}.*", Loss::counted(Loss::total(losses)), format_partitions(&Loss::partitions(losses)));
    // A caption has room for one cause. Electing the last known leader only exposes an earlier loss, so it comes last.
    let rank = |cause: &&Allowance| match cause {
        Allowance::DiskReplaced => 0,
        Allowance::ForcedElection | Allowance::UncleanElection | Allowance::ReassignedBack => 1,
        Allowance::PowerLoss => 2,
        Allowance::AcksOne => 3,
        Allowance::LastKnownLeader => 4,
    };
    let detail = match first.causes.iter().min_by_key(rank) {
        Some(Allowance::DiskReplaced) => "The disk of the last in-sync replica was replaced.",
        Some(Allowance::ForcedElection) => "An operator forced an unclean election, and an out-of-sync replica won.",
        Some(Allowance::UncleanElection) => "`unclean.leader.election.enable=true` let an out-of-sync replica lead.",
        Some(Allowance::ReassignedBack) => "A reassignment left an empty replica eligible, and it became the leader.",
        Some(Allowance::PowerLoss) => "The power failed before the data was flushed to disk.",
        Some(Allowance::AcksOne) => "With `acks=1`, the old leader didn’t wait for its followers.",
        Some(Allowance::LastKnownLeader) => "The last known leader was elected with an incomplete log (KIP-966).",
        None => "No setting allows that.",
    };
    Caption::new(CaptionWeight::Loss, headline, detail).about(Some(Selection::Partition(first.partition.clone())))
}

/// Returns the caption for a group's new assignment.
fn new_assignment(context: &CaptionContext<'_>, mark: &Mark) -> Option<Caption> {
    let Selection::Group(id) = mark.about.as_ref()? else { return None };
    let members = &context.scene.groups.get(id).filter(|_| !context.scene.is_connect(id))?.members;
    let describe_member = |member: &MemberInfo| match &member.assigned[..] {
        [] => format!("{} has nothing to read", name(&member.client)),
        tps => format!("{} is reading {}", name(&member.client), format_partitions(tps)),
    };
    let idle_reason = |member: &MemberInfo| {
        situation::idle_reason(context, &EpisodeSubject::Host(HostId(context.scene.consumer_of(member)?.1.host)))
    };
    let group_headline = format!("Group {} has a *new assignment*.", name(id));
    let (headline, detail) = match &members[..] {
        [] => return None,
        // The members find out at their next heartbeats, so their own assignments are still the old ones.
        _ if context.scene.is_share(id) => {
            let members = count(members.len() as i64, "member");
            (format!("Share group {} now has *{members}*.", name(id)), "Several members can read one partition.".into())
        }
        // A Streams application's cards already list its tasks, and the member names and partitions would take three
        // lines.
        _ if context.scene.application_kind(id) == Some(ApplicationKind::Streams) => {
            let instances = count(members.len() as i64, "instance");
            (format!("{} *reassigned its tasks*.", name(id)), format!("It’s running on {instances}."))
        }
        [member] if had_other_members(context, id, mark, &member.client) => (
            format!("{} *took over*.", name(&member.client)),
            format!("It’s now reading {}.", format_partitions(&member.assigned)),
        ),
        [member] => (format!("{}.", describe_member(member)), String::new()),
        [first, second] => (group_headline, format!("{}, and {}.", describe_member(first), describe_member(second))),
        _ => match &members.iter().filter(|member| member.assigned.is_empty()).collect::<Vec<_>>()[..] {
            [] => (group_headline, format!("Its {} members will share the partitions.", members.len())),
            [member] if let Some(reason) = idle_reason(member) => (format!("{}.", describe_member(member)), reason),
            [member] => (group_headline, format!("{}.", describe_member(member))),
            idle => (group_headline, format!("{} members have nothing to read.", idle.len())),
        },
    };
    Some(Caption::new(CaptionWeight::News, headline, detail).about(mark.about.clone()))
}

/// Returns `true` if members other than `client` had partitions in the previous assignment.
fn had_other_members(context: &CaptionContext<'_>, group: &Arc<str>, mark: &Mark, client: &Arc<str>) -> bool {
    let assignments = context.timeline.assignments_of(group);
    let before =
        assignments.iter().rev().filter(|assignment| assignment.id < mark.id).find_map(|it| it.assigned.as_ref());
    before.is_some_and(|assigned| assigned.iter().any(|(name, tps)| name != client && !tps.is_empty()))
}
