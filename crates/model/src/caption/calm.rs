//! What stays as it is: something that is not as it should be, or what there is to see when all is well.

use super::news::refuses;
use super::words::{brokers, brokers_are, is_internal, name, number, seen_at, shares_again};
use super::{Caption, CaptionWeight, Now, zookeeper};
use crate::base::TopicPartition;
use crate::scene::{BrokerView, PartitionView, Process, Scene};
use crate::stage::Selection;
use crate::text::capital;
use std::sync::Arc;

/// What a broker does that is to have a copy.
pub(super) const COPIES_FIRST: &str = "The records are copied first. Reading and writing go on meanwhile.";

/// A partition whose replicas go to other brokers.
pub(super) fn moves(tp: &TopicPartition, view: &PartitionView) -> String {
    match (&view.adding[..], &view.removing[..]) {
        ([], from) => format!("{} *leaves* {}.", name(tp), brokers(from)),
        (to, []) => format!("{} *gets a copy* on {}.", name(tp), brokers(to)),
        (to, _) => format!("{} *moves* to {}.", name(tp), brokers(to)),
    }
}

/// What is not as it should be, and stays so.
pub(super) fn state(now: &Now<'_>) -> Option<Caption> {
    let scene = now.scene;
    let told = |headline: String, detail: String| Some(Caption::new(CaptionWeight::State, headline, detail));
    if let Some(cluster) = scene.dead_cluster() {
        return told(
            format!("Cluster {cluster} is *down*."),
            "The other cluster has only what was copied to it.".into(),
        );
    }
    if scene.clusters.as_ref().is_some_and(|clusters| clusters.is_cut) {
        return told("The link between the clusters is *cut*.".into(), "Both go on. Nothing is copied.".into());
    }
    if let Some((tp, _)) = scene.partitions.iter().find(|(tp, _)| !is_internal(tp) && scene.hw_held(tp)) {
        return Some(refuses(now, tp, CaptionWeight::State));
    }
    let shares = scene.groups.iter().find(|(_, group)| group.state.rebalances());
    if let Some((id, _)) = shares {
        return Some(told(shares_again(scene, id), String::new())?.about(Some(Selection::Group(id.clone()))));
    }
    // The time-out is over, and what the controller has decided is on its way.
    let is_given_up = |(id, view): &(&i32, &BrokerView)| {
        !view.fenced && matches!(scene.broker_process(**id), Process::Crashed | Process::Paused)
    };
    let given_up: Vec<i32> = scene.brokers.iter().filter(is_given_up).map(|(id, _)| *id).collect();
    if let Some(first) = given_up.first() {
        let caption = told(format!("{} *silent*.", brokers_are(&given_up)), String::new())?;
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
        let caption = told(format!("{} has {in_sync} of {copies} copies *in sync*.", name(tp)), String::new())?;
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
            format!("{left} of {all} {} left.", if left == 1 { "is" } else { "are" }),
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

/// What the topics have left without some brokers.
fn copies_left(scene: &Scene, down: &[i32]) -> String {
    let own = scene.partitions.iter().filter(|(tp, _)| !is_internal(tp));
    let fewer: Vec<_> = own.filter(|(_, view)| view.replicas.iter().any(|id| down.contains(id))).collect();
    match fewer[..] {
        [] => String::new(),
        [(tp, view)] => {
            let left = view.replicas.iter().filter(|id| !down.contains(id)).count();
            format!("{} has {left} of {} copies left.", name(tp), view.replicas.len())
        }
        _ => format!("{} partitions have fewer copies.", fewer.len()),
    }
}

/// What there is to see when all is well.
pub(super) fn calm(now: &Now<'_>) -> Caption {
    let scene = now.scene;
    let told = |headline: String, detail: String| Caption::new(CaptionWeight::Calm, headline, detail);
    let mut topics: Vec<&Arc<str>> =
        scene.topics.keys().filter(|topic| !crate::scene::is_system_topic(topic)).collect();
    // Other topics may be written by applications, such as a mirror.
    let writers = writers(now);
    let is_written = |topic: &&Arc<str>| writers.iter().any(|name| scene.producers[*name].topic == **topic);
    if topics.iter().any(is_written) {
        topics.retain(is_written);
    }
    let brokers = capital(&number(scene.brokers.len(), "broker"));
    let are = if scene.brokers.len() == 1 { "is" } else { "are" };
    let Some(topic) = topics.first() else {
        return match scene.brokers.len() {
            0 => told("There is no broker yet.".into(), String::new()),
            _ => told(format!("{brokers} {are} ready."), "There is no topic yet.".into()),
        };
    };
    let what = if topics.len() == 1 { name(topic) } else { number(topics.len(), "topic") };
    let write = match &writers[..] {
        // Applications write too, and are not among the producers.
        [] if !scene.applications().is_empty() => format!("The cluster holds {what}."),
        [] => format!("Nobody writes to {what}."),
        [one] => format!("{} writes to {what}.", name(one)),
        [one, other] => format!("{} and {} write to {what}.", name(one), name(other)),
        all => format!("{} write to {what}.", capital(&number(all.len(), "producer"))),
    };
    let copies = scene.topics.get(*topic).map_or(1, |view| usize::from(view.replication_factor.unsigned_abs()));
    let keep = match (copies, scene.brokers.len()) {
        (1, 1) => "One broker keeps the records.".into(),
        (1, _) => "One broker keeps each partition.".into(),
        (n, all) if n == all => format!("{brokers} keep a copy each."),
        (n, _) => format!("{} keep a copy of each partition.", capital(&number(n, "broker"))),
    };
    let about = scene.partitions.keys().find(|tp| tp.topic == **topic).cloned().map(Selection::Partition);
    told(write, keep).about(about)
}

/// The producers that run and have written something.
fn writers<'a>(now: &Now<'a>) -> Vec<&'a Arc<str>> {
    let up = |host: u32| now.scene.hosts.get(&host).is_some_and(|host| host.process.is_up());
    now.scene.producers.iter().filter(|(_, view)| view.acked > 0 && up(view.host)).map(|(name, _)| name).collect()
}
