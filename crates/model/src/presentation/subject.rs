//! The partition, group, or topic that a lesson or a comparison is about.

use crate::base::{SimDuration, TopicPartition};
use crate::caption::{Caption, CaptionWeight, is_internal};
use crate::scene::{Scene, WaitKind};
use crate::stage::Selection;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// How long a lost record is shown falling.
pub const FALLING: SimDuration = SimDuration::from_secs(15);

/// What a presentation shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// A partition, with a row for each replica.
    Partition(TopicPartition),
    /// A group, with a row for each partition that it reads.
    Group(Arc<str>),
    /// A topic, with a row for each partition, plus its producers and consumers.
    Topic(Arc<str>),
}

impl Subject {
    /// Returns the subject to show with `caption`. The current subject stays as long as it shows what the caption is
    /// about.
    pub fn next(current: Option<Self>, caption: &Caption, scene: &Scene) -> Option<Self> {
        if caption.weight < CaptionWeight::Wait {
            return current;
        }
        let tp = match &caption.about {
            Some(Selection::Group(id)) => return Some(Self::Group(id.clone())),
            Some(about) => about.partition().filter(|tp| !is_internal(tp)),
            None => None,
        };
        let (Some(tp), Some(Self::Partition(shown))) = (tp, &current) else {
            return tp.cloned().map(Self::Partition).or(current);
        };
        let is_named = caption.plain().contains(&tp.to_string());
        let led_by = |tp: &TopicPartition| scene.partitions.get(tp).and_then(|view| view.leader);
        let stays = match caption.wait.as_ref().map(|wait| &wait.kind) {
            Some(WaitKind::BrokerSilent { broker }) => led_by(shown) == Some(*broker) || led_by(tp) != Some(*broker),
            _ => !is_named,
        };
        if stays && scene.partitions.contains_key(shown) { current } else { Some(Self::Partition(tp.clone())) }
    }
}
