//! Chooses the event that **Why?** explains for a caption.

use super::steady_state::{down_brokers, unresponsive_brokers};
use super::{CaptionWeight, Captioner};
use crate::base::EventId;
use crate::playback::Player;
use crate::scene::WaitKind;
use crate::stage::Selection;
use crate::timeline::{Mark, MarkDetail, MarkKind, TimelineLog};
use std::sync::Arc;

/// What a caption reports. The subject alone is ambiguous: a caption about a broker selects one of its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WhyTarget {
    /// Something that just happened.
    Event(EventId),
    /// The state of a broker.
    Broker(i32),
    /// The state of a group member.
    Member(Arc<str>),
    /// The state of the caption's subject.
    Subject,
}

impl WhyTarget {
    /// Returns what the current caption reports.
    pub fn of(captioner: &Captioner, player: &Player) -> Self {
        let (caption, scene) = (captioner.caption(), player.scene());
        if caption.weight >= CaptionWeight::News {
            return captioner.reported_event(player).map_or(Self::Subject, Self::Event);
        }
        match (caption.wait.as_ref().map(|wait| &wait.kind), &caption.about) {
            (
                Some(
                    WaitKind::Failover { broker }
                    | WaitKind::BrokerSilent { broker }
                    | WaitKind::BrokerStarting { broker }
                    | WaitKind::BrokerStopping { broker }
                    | WaitKind::ReplicaBehind { broker, .. }
                    | WaitKind::CatchingUp { broker, .. },
                ),
                _,
            ) => Self::Broker(*broker),
            (Some(WaitKind::MemberSilent { member, .. } | WaitKind::NotPolling { consumer: member, .. }), _) => {
                Self::Member(member.clone())
            }
            // These follow the order in `ongoing_problem`.
            (Some(_), _) | (_, Some(Selection::Group(_))) => Self::Subject,
            (_, Some(Selection::Partition(tp))) if scene.hw_held(tp) => Self::Subject,
            _ => {
                let (unresponsive, down) = (unresponsive_brokers(scene), down_brokers(scene));
                unresponsive.first().or(down.first()).map_or(Self::Subject, |id| Self::Broker(*id))
            }
        }
    }

    /// Returns the latest event that bears on the target, as of the player's time.
    pub fn event<'a>(&self, subject: &Selection, player: &'a Player) -> Option<&'a Mark> {
        let (scene, timeline) = (player.scene(), player.timeline());
        let is_member = |group: &str, name: &Arc<str>| {
            scene.groups.get(group).is_some_and(|view| view.members.iter().any(|member| member.client == *name))
        };
        let is_relevant = |mark: &Mark| match (self, subject) {
            (Self::Event(id), _) => mark.id == *id,
            (Self::Broker(id), _) => affects_broker(mark, *id, timeline),
            (Self::Member(name), Selection::Group(group)) if is_member(group, name) => {
                mark.kind.is_command() && mark.mentions(name)
            }
            (_, Selection::Group(_)) => mark.about.as_ref() == Some(subject),
            (_, Selection::Partition(_)) => {
                use MarkKind::{Election, IsrShrinks, Moving, NoLeader, UncleanElection};
                mark.about.as_ref() == Some(subject)
                    && matches!(mark.kind, Election | IsrShrinks | Moving | NoLeader | UncleanElection)
            }
            _ => mark.mentions(&subject.name(scene)),
        };
        timeline.marks().iter().rfind(|mark| mark.at.0 as f64 <= player.now() && is_relevant(mark))
    }
}

/// Returns `true` if a mark took a broker out of service, or is a fault or repair that was applied to it.
fn affects_broker(mark: &Mark, id: i32, timeline: &TimelineLog) -> bool {
    match (mark.kind, &mark.detail) {
        (_, MarkDetail::Fault { broker: Some(broker), .. }) if *broker == id => true,
        (MarkKind::Repair, _) | (_, MarkDetail::Fault { .. }) if mark.mentions(&format!("broker {id}")) => true,
        (_, MarkDetail::Fault { broker: Some(_), .. }) | (MarkKind::Unfenced, _) => false,
        // A command for a rack or a cluster doesn't name its brokers.
        (MarkKind::Crash | MarkKind::Fault | MarkKind::Repair, _) => {
            timeline.processes(id).iter().any(|change| change.at == mark.at)
        }
        _ => mark.about == Some(Selection::Broker(id)),
    }
}
