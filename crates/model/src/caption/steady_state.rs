//! Captions for steady states: an ongoing problem, or a summary of a healthy cluster.

use super::events::rejecting_writes;
use super::phrases::{
    broker_subject, brokers, brokers_are, is_internal, name, rebalancing_headline, selection_for_broker, spelled_count,
};
use super::{Caption, CaptionContext, CaptionWeight, StateCaption, situation, zookeeper};
use crate::base::format::count_or_no;
use crate::base::reports::EpisodeSubject;
use crate::base::{HostId, TopicPartition};
use crate::presentation::Subject;
use crate::scene::{BrokerView, PartitionView, Process, Scene, TransactionPart, is_recording};
use crate::stage::Selection;
use crate::text::capitalize;
use crate::timeline::MarkKind;
use std::sync::Arc;

pub(super) const REASSIGNMENT_DETAIL: &str = "Reads and writes continue while the records are copied.";

pub(super) fn reassignment_headline(tp: &TopicPartition, view: &PartitionView) -> String {
    match (&view.adding[..], &view.removing[..]) {
        ([], from) => format!("{} is *moving off* {}.", name(tp), brokers(from)),
        (to, []) => format!("{} is *being replicated* to {}.", name(tp), brokers(to)),
        (to, _) => format!("{} is *moving* to {}.", name(tp), brokers(to)),
    }
}

/// Returns the caption for an ongoing problem, if there is one.
pub(super) fn ongoing_problem(context: &CaptionContext<'_>) -> Option<StateCaption> {
    cluster_problem(context.scene)
        .or_else(|| blocked_partition_or_group(context))
        .or_else(|| broker_problem(context))
        .or_else(|| zookeeper::ongoing_problem(context))
        .or_else(|| partition_problem(context.scene))
        .or_else(|| host_or_link_problem(context.scene))
}

fn state(headline: impl Into<String>, detail: impl Into<String>) -> Caption {
    Caption::new(CaptionWeight::State, headline, detail)
}

fn about_partition(caption: Caption, tp: &TopicPartition) -> StateCaption {
    (caption.about(Some(Selection::Partition(tp.clone()))), EpisodeSubject::Partition(tp.clone()))
}

fn cluster_problem(scene: &Scene) -> Option<StateCaption> {
    if let Some(cluster) = scene.dead_cluster() {
        let detail = "The other cluster has only what was already mirrored.";
        return Some((state(format!("Cluster {cluster} is *down*."), detail), EpisodeSubject::Quorum));
    }
    scene.clusters.as_ref().filter(|clusters| clusters.is_cut)?;
    let ((from, to), _) = scene.links.iter().find(|(_, link)| link.cut)?;
    let caption = state("The link between the clusters is *cut*.", "Both keep running, but nothing is mirrored.");
    Some((caption, EpisodeSubject::Link(HostId(*from), HostId(*to))))
}

fn blocked_partition_or_group(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let scene = context.scene;
    if let Some((tp, _)) = scene.partitions.iter().find(|(tp, _)| !is_internal(tp) && scene.hw_held(tp)) {
        return Some(about_partition(rejecting_writes(context, tp, CaptionWeight::State), tp));
    }

    let (id, _) = scene.groups.iter().find(|(_, group)| group.state.rebalances())?;
    let subject = EpisodeSubject::Group(id.clone());
    let caption = state(rebalancing_headline(scene, id), situation::reason(context, &subject).unwrap_or_default());
    Some((caption.about(Some(Selection::Group(id.clone()))), subject))
}

fn broker_problem(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let scene = context.scene;
    let (unresponsive, down) = (unresponsive_brokers(scene), down_brokers(scene));
    let first = *unresponsive.first().or(down.first())?;
    let subject = broker_subject(scene, first)?;

    let caption = match unresponsive.is_empty() {
        true => state(format!("{} *down*.", brokers_are(&down)), describe_remaining_replicas(scene, &down)),
        false => {
            let detail = situation::reason(context, &subject).unwrap_or_default();
            state(format!("{} *not responding*.", brokers_are(&unresponsive)), detail)
        }
    };
    Some((caption.about(Some(selection_for_broker(scene, first))), subject))
}

fn partition_problem(scene: &Scene) -> Option<StateCaption> {
    let partitions = || scene.partitions.iter().filter(|(tp, _)| !is_internal(tp));
    if let Some((tp, view)) = partitions().find(|(_, view)| view.is_moving()) {
        return Some(about_partition(state(reassignment_headline(tp, view), REASSIGNMENT_DETAIL), tp));
    }

    let (tp, view) =
        partitions().find(|(_, view)| view.leader.is_some() && view.isr.len() < view.replication_factor())?;
    let (in_sync, replicas) = (view.isr.len(), view.replicas.len());
    Some(about_partition(state(format!("{} has {in_sync} of {replicas} replicas *in sync*.", name(tp)), ""), tp))
}

fn host_or_link_problem(scene: &Scene) -> Option<StateCaption> {
    let total = scene.controllers.len();
    let down = Vec::from_iter(scene.controllers.keys().filter(|id| !scene.controller_process(**id).is_up()));
    if let [first, ..] = down[..] {
        let subject =
            if down.len() == 1 { format!("Controller {first} is") } else { format!("{} controllers are", down.len()) };
        let remaining = total - down.len();
        let detail = format!("{remaining} of {total} {} still up.", if remaining == 1 { "is" } else { "are" });
        return Some((state(format!("{subject} *down*."), detail), EpisodeSubject::Quorum));
    }
    if let Some((id, host)) = scene.hosts.iter().find(|(_, host)| host.process == Process::Paused) {
        return Some((
            state(format!("{} is *paused*.", capitalize(&host.name)), ""),
            EpisodeSubject::Host(HostId(*id)),
        ));
    }

    let ((from, to), link) = scene.links.iter().find(|(_, link)| !link.is_usual())?;
    let (names, condition) = ((scene.host_name(*from), scene.host_name(*to)), if link.cut { "cut" } else { "slow" });
    let headline = format!("The link between {} and {} is *{condition}*.", names.0, names.1);
    Some((state(headline, ""), EpisodeSubject::Link(HostId(*from), HostId(*to))))
}

/// Returns the brokers that are crashed or paused, but not fenced yet.
fn unresponsive_brokers(scene: &Scene) -> Vec<i32> {
    let is_unresponsive = |(id, view): &(&i32, &BrokerView)| {
        !view.fenced && matches!(scene.broker_process(**id), Process::Crashed | Process::Paused)
    };
    scene.brokers.iter().filter(is_unresponsive).map(|(id, _)| *id).collect()
}

fn down_brokers(scene: &Scene) -> Vec<i32> {
    scene.brokers.keys().filter(|id| !scene.broker_process(**id).is_up()).copied().collect()
}

/// Describes how many replicas the partitions have left while the brokers in `down` are down.
fn describe_remaining_replicas(scene: &Scene, down: &[i32]) -> String {
    let user_partitions = scene.partitions.iter().filter(|(tp, _)| !is_internal(tp));
    let affected: Vec<_> =
        user_partitions.filter(|(_, view)| view.replicas.iter().any(|id| down.contains(id))).collect();
    match affected[..] {
        [] => String::new(),
        [(tp, view)] => {
            let remaining = view.replicas.iter().filter(|id| !down.contains(id)).count();
            format!("{} has {remaining} of {} replicas left.", name(tp), view.replicas.len())
        }
        _ => format!("{} partitions are missing replicas.", affected.len()),
    }
}

/// Returns the caption for a healthy cluster.
pub(super) fn healthy_summary(context: &CaptionContext<'_>) -> Caption {
    let scene = context.scene;
    let new_caption = |headline: String, detail: String| Caption::new(CaptionWeight::Calm, headline, detail);
    if is_recording(scene) {
        let mut past_marks = context.timeline.marks().iter().filter(|mark| mark.at <= context.at);
        let fault = past_marks.rfind(|mark| matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
        let detail = fault.map(|mark| format!("Last fault, at {}: {}", mark.at, mark.text));
        return new_caption("This is *a recording* of real clients.".into(), detail.unwrap_or_default());
    }
    let mut topics: Vec<&Arc<str>> =
        scene.topics.keys().filter(|topic| !crate::scene::is_system_topic(topic)).collect();
    // Leave out topics that no producer writes to. An application, such as a mirror, may be writing to those.
    let producers = active_producers(context);
    let is_written = |topic: &&Arc<str>| producers.iter().any(|name| scene.producers[*name].topic == **topic);
    if topics.iter().any(is_written) {
        topics.retain(is_written);
    }
    let brokers = capitalize(&spelled_count(scene.brokers.len(), "broker"));
    let are = if scene.brokers.len() == 1 { "is" } else { "are" };
    let Some(topic) = topics.first() else {
        return match scene.brokers.len() {
            0 => new_caption("There are no brokers yet.".into(), String::new()),
            _ => new_caption(format!("{brokers} {are} ready."), "There are no topics yet.".into()),
        };
    };
    let topics_text = if topics.len() == 1 { name(topic) } else { spelled_count(topics.len(), "topic") };
    let headline = match &producers[..] {
        // Applications also write, but they aren't listed as producers.
        [] if !scene.applications().is_empty() => format!("The cluster stores {topics_text}."),
        [] if topics.len() > 1 => "No producer is writing.".into(),
        [] => format!("No producer is writing to {topics_text}."),
        [producer] => format!("{} is writing to {topics_text}.", name(producer)),
        [first, second] => format!("{} and {} are writing to {topics_text}.", name(first), name(second)),
        all => format!("{} are writing to {topics_text}.", capitalize(&spelled_count(all.len(), "producer"))),
    };
    let replication_factor =
        scene.topics.get(*topic).map_or(1, |view| usize::from(view.replication_factor.unsigned_abs()));
    let share_group = scene.groups.iter().find(|(_, group)| group.is_share() && !group.members.is_empty());
    let detail = match (replication_factor, scene.brokers.len()) {
        _ if let Some((id, _)) = share_group => format!("In share group {}, each record goes to one member.", name(id)),
        (1, 1) => "One broker stores the records.".into(),
        (1, _) => "Each partition is stored on one broker.".into(),
        (n, broker_count) if n == broker_count => format!("{brokers} each store a replica."),
        (n, _) => format!("{} store a replica of each partition.", capitalize(&spelled_count(n, "broker"))),
    };
    let about = scene.partitions.keys().find(|tp| tp.topic == **topic).cloned().map(Selection::Partition);
    new_caption(headline, detail).about(about)
}

/// Returns the running producers that have started writing and aren't idle.
fn active_producers<'a>(context: &CaptionContext<'a>) -> Vec<&'a Arc<str>> {
    let is_up = |host: u32| context.scene.hosts.get(&host).is_some_and(|host| host.process.is_up());
    let running =
        context.scene.producers.iter().filter(|(_, view)| is_up(view.host) && !view.is_idle(context.scene, context.at));
    running.filter(|(_, view)| view.acked > 0 || view.oldest.is_some()).map(|(name, _)| name).collect()
}

/// Describes a lesson's subject while nothing is happening.
pub fn subject_summary(subject: &Subject, scene: &Scene) -> String {
    match subject {
        Subject::Partition(tp) => match scene.partitions.get(tp).and_then(|partition| partition.leader) {
            Some(leader) => format!("Broker {leader} leads `{tp}`."),
            None => format!("`{tp}` has no leader."),
        },
        Subject::Group(id) => {
            let members = scene.groups.get(id).map_or(0, |group| group.members.len());
            format!("The group `{id}` has {}.", count_or_no(members as i64, "consumer"))
        }
        Subject::Topic(topic) if !scene.topics.contains_key(topic) => format!("The topic `{topic}` doesn't exist yet."),
        Subject::Topic(topic) => {
            let (mut records, mut note) = (0, "");
            for tp in scene.partitions.keys().filter(|tp| tp.topic == *topic) {
                let Some(log) = scene.foremost_replica(tp) else { continue };
                records += scene.log_end_offset(tp);
                if log.tail.iter().any(|cell| matches!(cell.transaction, Some(TransactionPart::Marker { .. }))) {
                    note = ", including transaction markers";
                }
            }
            format!("The topic `{topic}` has received {}{note}.", count_or_no(records, "record"))
        }
    }
}
