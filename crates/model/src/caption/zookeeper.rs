//! Captions for ZooKeeper mode, which has sessions instead of heartbeats, and a controller race instead of a vote.

use super::phrases::{brokers, brokers_are};
use super::{Caption, CaptionContext, CaptionWeight};
use crate::scene::{EnsembleView, Process, Scene};
use crate::stage::Selection;
use crate::text::capitalize;

/// Returns the headline and detail while ZooKeeper waits for unresponsive brokers. `span` is the whole timeout.
pub(super) fn unresponsive(scene: &Scene, ids: &[i32], span: &str) -> (String, String) {
    match ids {
        [id] if scene.is_controller(*id) => (
            "The controller is *not responding*.".into(),
            format!("Broker {id} owns `/controller` until its session expires after {span}."),
        ),
        [_] => (
            format!("{} *not responding*.", brokers_are(ids)),
            format!("Nothing happens until its ZooKeeper session expires after {span}."),
        ),
        _ => (
            format!("{} *not responding*.", brokers_are(ids)),
            "Nothing happens until their ZooKeeper sessions expire.".into(),
        ),
    }
}

/// Returns the headline and detail while ZooKeeper has no leader.
pub(super) fn leaderless(scene: &Scene) -> (String, String) {
    if !scene.lacks_majority() {
        return (
            "ZooKeeper has *no leader*.".into(),
            "Its servers are electing one. The brokers keep their sessions.".into(),
        );
    }
    let is_undetected = |id: &i32| scene.broker_process(*id) != Process::Running && !scene.brokers[id].fenced;
    let undetected: Vec<i32> = scene.brokers.keys().copied().filter(is_undetected).collect();
    let detail = match undetected[..] {
        [] => "Records still flow, but no leader, ISR, or topic can change.".into(),
        _ => format!("Sessions can’t expire, so no broker takes over from {}.", brokers(&undetected)),
    };
    let is_standalone = scene.ensemble.as_ref().is_some_and(|it| it.servers.len() == 1);
    (if is_standalone { "ZooKeeper is *unavailable*." } else { "ZooKeeper has *no majority*." }.into(), detail)
}

/// Returns the caption for a broker that won the controller race.
pub(super) fn controller_elected(ensemble: &EnsembleView) -> Option<Caption> {
    let race = ensemble.race.as_ref()?;
    let detail = match race.refused[..] {
        [] => "It was the first to create `/controller`.".into(),
        _ => format!("It created `/controller` first. {} lost the race.", capitalize(&brokers(&race.refused))),
    };
    let caption = Caption::new(CaptionWeight::News, format!("Broker {} is the *new controller*.", race.winner), detail);
    Some(caption.about(Some(Selection::Broker(race.winner))))
}

/// Returns the caption for a new ZooKeeper leader.
pub(super) fn leader_elected(ensemble: &EnsembleView) -> Option<Caption> {
    let (id, detail) = (ensemble.leader?, "Every session’s timeout starts over.");
    let headline = match ensemble.servers.len() {
        1 => "ZooKeeper is *back*.".into(),
        _ => format!("ZooKeeper server {id} is the *new leader*."),
    };
    Some(Caption::new(CaptionWeight::News, headline, detail).about(Some(Selection::ZooKeeper(id))))
}

/// Returns the caption for a running broker without a znode, or for servers that are down while the ensemble keeps a
/// majority.
pub(super) fn ongoing_problem(context: &CaptionContext<'_>) -> Option<Caption> {
    let ensemble = context.scene.ensemble.as_ref()?;
    let is_running = |id: i32| context.scene.broker_process(id) == Process::Running;
    if let Some((id, _)) = context.scene.brokers.iter().find(|(id, view)| view.fenced && is_running(**id)) {
        let detail = "The controller considers it dead. The broker doesn’t know and keeps serving.";
        let caption = Caption::new(CaptionWeight::State, format!("Broker {id} has *lost its session*."), detail);
        return Some(caption.about(Some(Selection::Broker(*id))));
    }
    let down: Vec<i32> =
        ensemble.servers.keys().copied().filter(|id| !context.scene.zookeeper_process(*id).is_up()).collect();
    let (first, total) = (*down.first()?, ensemble.servers.len());
    let subject = match down.len() {
        1 => format!("ZooKeeper server {first} is"),
        n => format!("{n} ZooKeeper servers are"),
    };
    let detail = format!("{} of {total} are still up, and a majority is {}.", total - down.len(), ensemble.majority());
    Some(
        Caption::new(CaptionWeight::State, format!("{subject} *down*."), detail)
            .about(Some(Selection::ZooKeeper(first))),
    )
}
