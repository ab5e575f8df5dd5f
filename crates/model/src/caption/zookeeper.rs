//! Captions for ZooKeeper mode, which has sessions instead of heartbeats, and a controller race instead of a vote.

use super::phrases::{broker_subject, brokers};
use super::{Caption, CaptionContext, CaptionWeight, StateCaption};
use crate::base::reports::EpisodeSubject;
use crate::scene::{EnsembleView, Process, Scene};
use crate::stage::Selection;
use crate::text::capitalize;

/// Returns the headline while ZooKeeper has no leader.
pub(super) fn leaderless(scene: &Scene) -> String {
    let is_standalone = scene.ensemble.as_ref().is_some_and(|it| it.servers.len() == 1);
    let headline = match scene.lacks_majority() {
        false => "ZooKeeper has *no leader*.",
        true if is_standalone => "ZooKeeper is *unavailable*.",
        true => "ZooKeeper has *no majority*.",
    };
    headline.into()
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
pub(super) fn ongoing_problem(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let ensemble = context.scene.ensemble.as_ref()?;
    let is_running = |id: i32| context.scene.broker_process(id) == Process::Running;
    if let Some((id, _)) = context.scene.brokers.iter().find(|(id, view)| view.fenced && is_running(**id)) {
        let detail = "The controller considers it dead. The broker doesn’t know and keeps serving.";
        let caption = Caption::new(CaptionWeight::State, format!("Broker {id} has *lost its session*."), detail);
        return Some((caption.about(Some(Selection::Broker(*id))), broker_subject(context.scene, *id)?));
    }
    let down: Vec<i32> =
        ensemble.servers.keys().copied().filter(|id| !context.scene.zookeeper_process(*id).is_up()).collect();
    let (first, total) = (*down.first()?, ensemble.servers.len());
    let subject = match down.len() {
        1 => format!("ZooKeeper server {first} is"),
        n => format!("{n} ZooKeeper servers are"),
    };
    let detail = format!("{} of {total} are still up, and a majority is {}.", total - down.len(), ensemble.majority());
    let caption = Caption::new(CaptionWeight::State, format!("{subject} *down*."), detail);
    Some((caption.about(Some(Selection::ZooKeeper(first))), EpisodeSubject::Quorum))
}
