//! Says what **Why?** explains for a caption.

use super::{CaptionWeight, Captioner};
use crate::base::EventId;
use crate::base::reports::EpisodeSubject;
use crate::playback::Player;
use crate::scene::{Role, Scene};
use crate::stage::Selection;

/// What a caption reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WhyTarget {
    /// Something that just happened.
    Event(EventId),
    State(EpisodeSubject),
}

impl WhyTarget {
    /// Returns what the current caption reports, and what to select for it. A healthy cluster needs no explanation.
    pub fn of(captioner: &Captioner, player: &Player) -> Option<(Selection, Self)> {
        let caption = captioner.caption();
        if caption.weight >= CaptionWeight::News {
            return Some((caption.about.clone()?, Self::Event(captioner.reported_event(player)?)));
        }

        let subject = captioner.subject.clone()?;
        let selection = caption.about.clone().or_else(|| selection_for(&subject, player.scene()))?;
        Some((selection, Self::State(subject)))
    }
}

fn selection_for(subject: &EpisodeSubject, scene: &Scene) -> Option<Selection> {
    let controller = || scene.controllers.keys().next().map(|id| Selection::Controller(*id));
    let server = || scene.ensemble.as_ref()?.servers.keys().next().map(|id| Selection::ZooKeeper(*id));
    match subject {
        EpisodeSubject::Quorum => server().or_else(controller),
        EpisodeSubject::Link(from, to) => Some(Selection::link(from.0, to.0)),
        EpisodeSubject::Host(host) => Some(match scene.hosts.get(&host.0)?.role {
            Role::Broker(id) => Selection::Broker(id),
            Role::Controller(id) => Selection::Controller(id),
            Role::ZooKeeper(id) => Selection::ZooKeeper(id),
            _ => Selection::Client(host.0),
        }),
        EpisodeSubject::Partition(tp) => Some(Selection::Partition(tp.clone())),
        EpisodeSubject::Group(group) | EpisodeSubject::Member(group, _) => Some(Selection::Group(group.clone())),
    }
}
