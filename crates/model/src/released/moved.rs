//! Released methods that need the engine or the `legacy` crate. [`crate::base::compat`] explains how they keep working.

use crate::base::compat::Moved;
use crate::base::{SimTime, SortedMap, TopicPartition};
use crate::compare::PairPlayer;
use crate::forms::{ConfigCatalog, Draft, Owner, Settings, Verdict};
use crate::inspector::{Dissection, Instance};
use crate::scene::{PartitionView, Scene};
use crate::stage::{NavDirection, Selection};
use crate::timeline::{Line, TimelineDelta, Write};
use std::sync::Arc;

impl PairPlayer {
    /// Returns one side's presentation view, or `None` if the whole cluster is shown. Both sides get the same
    /// producers, and the same consumers of a topic. `still` leaves out the messages in flight.
    pub fn hall<'a, E>(&'a self, side: usize, still: bool) -> <Self as Moved<0, (&'a Self, usize, bool), E>>::Output
    where
        Self: Moved<0, (&'a Self, usize, bool), E>,
    {
        Self::call((self, side, still))
    }
}

impl Selection {
    /// Returns the selection that an arrow key moves to in a `view::Layout`.
    pub fn moved<'a, Layout, E>(&'a self, direction: NavDirection, scene: &'a Scene, layout: &'a Layout) -> Option<Self>
    where
        Self: Moved<0, (&'a Scene, &'a Layout), E, Output = Vec<Vec<Self>>>,
    {
        self.moved_in(direction, &Self::call((scene, layout)))
    }
}

impl ConfigCatalog {
    /// Same as `queries::catalog` in the `watch` crate.
    pub fn of<'a, E>(owner: &'a Owner) -> Self
    where
        Self: Moved<0, (&'a Owner,), E, Output = Self>,
    {
        Self::call((owner,))
    }
}

impl Verdict {
    /// Same as `queries::check_value` in the `watch` crate.
    pub fn of_value<'a, World, E>(world: &'a World, owner: &'a Owner, name: &'a str, value: &'a str) -> Self
    where
        Self: Moved<0, (&'a World, &'a Owner, &'a str, &'a str), E, Output = Self>,
    {
        Self::call((world, owner, name, value))
    }

    /// Same as `queries::check_line` in the `watch` crate.
    pub fn of_line<'a, E>(line: &'a str) -> Self
    where
        Self: Moved<1, (&'a str,), E, Output = Self>,
    {
        Self::call((line,))
    }
}

impl Settings {
    /// Same as `queries::settings` in the `watch` crate.
    pub fn of<'a, World, E>(world: &'a World, owner: &'a Owner) -> Self
    where
        Self: Moved<0, (&'a World, &'a Owner), E, Output = Self>,
    {
        Self::call((world, owner))
    }

    /// Same as `queries::effective_setting` in the `watch` crate.
    pub fn in_force<'a, World, E>(world: &'a World, owner: &'a Owner, name: &'a str) -> Option<Arc<str>>
    where
        Self: Moved<1, (&'a World, &'a Owner, &'a str), E, Output = Option<Arc<str>>>,
    {
        Self::call((world, owner, name))
    }
}

impl Instance {
    /// Same as `queries::instances` in the `watch` crate.
    pub fn all<'a, World, E>(world: &'a World) -> Vec<Self>
    where
        Self: Moved<0, (&'a World,), E, Output = Vec<Self>>,
    {
        Self::call((world,))
    }
}

impl Draft {
    /// Same as `queries::check_draft` in the `watch` crate.
    pub fn wrong<'a, E>(&'a self) -> Option<(usize, String)>
    where
        Self: Moved<0, (&'a Self,), E, Output = Option<(usize, String)>>,
    {
        Self::call((self,))
    }
}

impl Write {
    /// Same as `narrate::write_of` in the `watch` crate.
    pub fn of<'a, Event, E>(event: &'a Event) -> Option<(TopicPartition, Self)>
    where
        Self: Moved<0, (&'a Event,), E, Output = Option<(TopicPartition, Self)>>,
    {
        Self::call((event,))
    }
}

impl TimelineDelta {
    /// Same as `narrate::is_marked` in the `watch` crate.
    pub fn is_told<'a, Event, E>(event: &'a Event) -> bool
    where
        Self: Moved<0, (&'a Event,), E, Output = bool>,
    {
        Self::call((event,))
    }

    /// Same as `narrate::mark_event` in the `watch` crate.
    pub fn tell<'a, Event, E>(
        &'a mut self,
        event: &'a Event,
        line: Option<&'a Line>,
        scene: &'a Scene,
        before: &'a SortedMap<TopicPartition, PartitionView>,
    ) where
        Self: Moved<
                1,
                (&'a mut Self, &'a Event, Option<&'a Line>, &'a Scene, &'a SortedMap<TopicPartition, PartitionView>),
                E,
                Output = (),
            >,
    {
        Self::call((self, event, line, scene, before));
    }

    /// Same as `narrate::mark_breach` in the `watch` crate.
    pub fn broken<'a, Report, E>(&'a mut self, guarantee: &'a Report, at: SimTime)
    where
        Self: Moved<2, (&'a mut Self, &'a Report, SimTime), E, Output = ()>,
    {
        Self::call((self, guarantee, at));
    }
}

impl Dissection {
    /// Same as `queries::dissect` in the `watch` crate.
    pub fn of<'a, Event, Events, E>(event: &'a Event, events: Events) -> Option<Self>
    where
        Self: Moved<0, (&'a Event, Events), E, Output = Option<Self>>,
    {
        Self::call((event, events))
    }
}
