//! Captions for steady states: an ongoing problem, or a summary of a healthy cluster.

use super::news::refuses;
use super::words::{brokers, brokers_are, is_internal, name, number, seen_at, shares_again};
use super::{Caption, CaptionContext, CaptionWeight, zookeeper};
use crate::base::TopicPartition;
use crate::scene::{BrokerView, PartitionView, Process, Scene, is_recording};
use crate::stage::Selection;
use crate::text::capital;
use crate::timeline::MarkKind;
use std::sync::Arc;

/// The detail line for a reassignment in progress.
pub(super) const COPIES_FIRST: &str = "Reads and writes continue while the records are copied.";

/// Returns the headline for a partition that is being reassigned.
pub(super) fn moves(tp: &TopicPartition, view: &PartitionView) -> String {
    match (&view.adding[..], &view.removing[..]) {
        ([], from) => format!("{} is *moving off* {}.", name(tp), brokers(from)),
        (to, []) => format!("{} is *being replicated* to {}.", name(tp), brokers(to)),
        (to, _) => format!("{} is *moving* to {}.", name(tp), brokers(to)),
    }
}

/// Returns the caption for an ongoing problem, if there is one.
pub(super) fn state(now: &CaptionContext<'_>) -> Option<Caption> {
    let scene = now.scene;
    let told = |headline: String, detail: String| Some(Caption::new(CaptionWeight::State, headline, detail));
    if let Some(cluster) = scene.dead_cluster() {
        return told(
            format!("Cluster {cluster} is *down*."),
            "The other cluster has only what was already mirrored.".into(),
        );
    }
    if scene.clusters.as_ref().is_some_and(|clusters| clusters.is_cut) {
        return told(
            "The link between the clusters is *cut*.".into(),
            "Both keep running, but nothing is mirrored.".into(),
        );
    }
    if let Some((tp, _)) = scene.partitions.iter().find(|(tp, _)| !is_internal(tp) && scene.hw_held(tp)) {
        return Some(refuses(now, tp, CaptionWeight::State));
    }
    let shares = scene.groups.iter().find(|(_, group)| group.state.rebalances());
    if let Some((id, _)) = shares {
        return Some(told(shares_again(scene, id), String::new())?.about(Some(Selection::Group(id.clone()))));
    }
    // The session has timed out, but the controller's decision is still in flight.
    let is_given_up = |(id, view): &(&i32, &BrokerView)| {
        !view.fenced && matches!(scene.broker_process(**id), Process::Crashed | Process::Paused)
    };
    let given_up: Vec<i32> = scene.brokers.iter().filter(is_given_up).map(|(id, _)| *id).collect();
    if let Some(first) = given_up.first() {
        let caption = told(format!("{} *not responding*.", brokers_are(&given_up)), String::new())?;
        return Some(caption.about(Some(seen_at(scene, *first))));
    }
    let down: Vec<i32> = scene.brokers.keys().filter(|id| !scene.broker_process(**id).is_up()).copied().collect();
    if let Some(first) = down.first() {
        let caption = told(format!("{} *down*.", brokers_are(&down)), copies_left(scene, &down))?;
        return Some(caption.about(Some(seen_at(scene, *first))));
    }
    if let Some(caption) = zookeeper::amiss(now) {
        return Some(caption);
    }
    if let Some((tp, view)) = scene.partitions.iter().find(|(tp, view)| !is_internal(tp) && view.is_moving()) {
        let caption = told(moves(tp, view), COPIES_FIRST.into())?;
        return Some(caption.about(Some(Selection::Partition(tp.clone()))));
    }
    let fewer = |view: &PartitionView| view.leader.is_some() && view.isr.len() < view.copies();
    if let Some((tp, view)) = scene.partitions.iter().find(|(tp, view)| !is_internal(tp) && fewer(view)) {
        let (in_sync, copies) = (view.isr.len(), view.replicas.len());
        let caption = told(format!("{} has {in_sync} of {copies} replicas *in sync*.", name(tp)), String::new())?;
        return Some(caption.about(Some(Selection::Partition(tp.clone()))));
    }
    let all = scene.controllers.len();
    let down: Vec<i32> =
        scene.controllers.keys().filter(|id| !scene.controller_process(**id).is_up()).copied().collect();
    if let [first, ..] = down[..] {
        let who =
            if down.len() == 1 { format!("Controller {first} is") } else { format!("{} controllers are", down.len()) };
        let left = all - down.len();
        return told(
            format!("{who} *down*."),
            format!("{left} of {all} {} still up.", if left == 1 { "is" } else { "are" }),
        );
    }
    if let Some(host) = scene.hosts.values().find(|host| host.process == Process::Paused) {
        return told(format!("{} is *paused*.", capital(&host.name)), String::new());
    }
    let unusual: Vec<_> = scene.links.iter().filter(|(_, link)| !link.is_usual()).collect();
    let ((from, to), link) = unusual.first()?;
    let (from, to) = (scene.host_name(*from), scene.host_name(*to));
    told(format!("The link between {from} and {to} is *{}*.", if link.cut { "cut" } else { "slow" }), String::new())
}

/// Describes how many replicas the partitions have left while the brokers in `down` are down.
fn copies_left(scene: &Scene, down: &[i32]) -> String {
    let own = scene.partitions.iter().filter(|(tp, _)| !is_internal(tp));
    let fewer: Vec<_> = own.filter(|(_, view)| view.replicas.iter().any(|id| down.contains(id))).collect();
    match fewer[..] {
        [] => String::new(),
        [(tp, view)] => {
            let left = view.replicas.iter().filter(|id| !down.contains(id)).count();
            format!("{} has {left} of {} replicas left.", name(tp), view.replicas.len())
        }
        _ => format!("{} partitions are missing replicas.", fewer.len()),
    }
}

/// Returns the caption for a healthy cluster.
pub(super) fn calm(now: &CaptionContext<'_>) -> Caption {
    let scene = now.scene;
    let told = |headline: String, detail: String| Caption::new(CaptionWeight::Calm, headline, detail);
    if is_recording(scene) {
        let mut so_far = now.chronicle.marks().iter().filter(|mark| mark.at <= now.at);
        let fault = so_far.rfind(|mark| matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
        let detail = fault.map(|mark| format!("Last fault, at {}: {}", mark.at, mark.text));
        return told("This is *a recording* of real clients.".into(), detail.unwrap_or_default());
    }
    let mut topics: Vec<&Arc<str>> =
        scene.topics.keys().filter(|topic| !crate::scene::is_system_topic(topic)).collect();
    // Leave out topics that no producer writes to. An application, such as a mirror, may be writing to those.
    let writers = writers(now);
    let is_written = |topic: &&Arc<str>| writers.iter().any(|name| scene.producers[*name].topic == **topic);
    if topics.iter().any(is_written) {
        topics.retain(is_written);
    }
    let brokers = capital(&number(scene.brokers.len(), "broker"));
    let are = if scene.brokers.len() == 1 { "is" } else { "are" };
    let Some(topic) = topics.first() else {
        return match scene.brokers.len() {
            0 => told("There are no brokers yet.".into(), String::new()),
            _ => told(format!("{brokers} {are} ready."), "There are no topics yet.".into()),
        };
    };
    let what = if topics.len() == 1 { name(topic) } else { number(topics.len(), "topic") };
    let write = match &writers[..] {
        // Applications also write, but they aren't listed as producers.
        [] if !scene.applications().is_empty() => format!("The cluster stores {what}."),
        [] => format!("No producer is writing to {what}."),
        [one] => format!("{} is writing to {what}.", name(one)),
        [one, other] => format!("{} and {} are writing to {what}.", name(one), name(other)),
        all => format!("{} are writing to {what}.", capital(&number(all.len(), "producer"))),
    };
    let copies = scene.topics.get(*topic).map_or(1, |view| usize::from(view.replication_factor.unsigned_abs()));
    let sharing = scene.groups.iter().find(|(_, group)| group.is_share() && !group.members.is_empty());
    let keep = match (copies, scene.brokers.len()) {
        _ if let Some((id, _)) = sharing => format!("In share group {}, each record goes to one member.", name(id)),
        (1, 1) => "One broker stores the records.".into(),
        (1, _) => "Each partition is stored on one broker.".into(),
        (n, all) if n == all => format!("{brokers} each store a replica."),
        (n, _) => format!("{} store a replica of each partition.", capital(&number(n, "broker"))),
    };
    let about = scene.partitions.keys().find(|tp| tp.topic == **topic).cloned().map(Selection::Partition);
    told(write, keep).about(about)
}

/// Returns the running producers that have had at least one record acknowledged.
fn writers<'a>(now: &CaptionContext<'a>) -> Vec<&'a Arc<str>> {
    let up = |host: u32| now.scene.hosts.get(&host).is_some_and(|host| host.process.is_up());
    let running = now.scene.producers.iter().filter(|(_, view)| up(view.host));
    running.filter(|(_, view)| view.acked > 0 || view.oldest.is_some()).map(|(name, _)| name).collect()
}
