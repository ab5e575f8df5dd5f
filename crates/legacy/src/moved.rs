//! The bodies of released methods whose types can't import what they need. [`terrarium_base::compat`] explains how.

use crate::hall::Hall;
use crate::layout::{Layout, rows};
use std::sync::Arc;
use terrarium_base::compat::Moved;
use terrarium_base::reports::{HistoryAnalysis, Rebalancing, Trial, TrialResult};
use terrarium_base::{SimTime, SortedSet, TopicPartition};
use terrarium_model::compare::PairPlayer;
use terrarium_model::forms::{ConfigCatalog, Draft, Owner, Settings, Verdict};
use terrarium_model::inspector::{Dissection, Instance};
use terrarium_model::scene::Scene;
use terrarium_model::stage::Selection;
use terrarium_model::timeline::{Line, TimelineDelta, Write};
use terrarium_sim::check::GuaranteeReport;
use terrarium_sim::check::jepsen::{Op, analyze_history};
use terrarium_sim::script::EventDetails;
use terrarium_sim::session::Observation;
use terrarium_sim::sim::{TraceEvent, World};
use terrarium_watch::narrate::{self, PreviousPartitions};
use terrarium_watch::queries;

/// See [`Moved`].
#[doc(hidden)]
pub struct Engine;

/// Implements the body of a released method on a type that can no longer import the engine.
macro_rules! moved {
    ($($type:ty, $n:literal, ($($name:ident: $argument:ty),*) -> $output:ty = $body:expr;)*) => {$(
        impl<'a> Moved<$n, ($($argument,)*), Engine> for $type {
            type Output = $output;

            fn call(($($name,)*): ($($argument,)*)) -> $output {
                $body
            }
        }
    )*};
}

moved! {
    Trial, 0, (trial: &'a Trial, how: Rebalancing) -> Observation = Observation::of_trial(trial, how);
    Trial, 1, (trial: &'a Trial, how: Rebalancing) -> TrialResult = Observation::run_trial(trial, how);
    PairPlayer, 0, (pair: &'a PairPlayer, side: usize, still: bool) -> Option<Hall> = Hall::of_side(pair, side, still);
    Selection, 0, (scene: &'a Scene, layout: &'a Layout) -> Vec<Vec<Selection>> = rows(scene, layout);
    ConfigCatalog, 0, (owner: &'a Owner) -> ConfigCatalog = queries::catalog(owner);
    Verdict, 0, (world: &'a World, owner: &'a Owner, name: &'a str, value: &'a str) -> Verdict =
        queries::check_value(world, owner, name, value);
    Verdict, 1, (line: &'a str) -> Verdict = queries::check_line(line);
    Settings, 0, (world: &'a World, owner: &'a Owner) -> Settings = queries::settings(world, owner);
    Settings, 1, (world: &'a World, owner: &'a Owner, name: &'a str) -> Option<Arc<str>> =
        queries::effective_setting(world, owner, name);
    Instance, 0, (world: &'a World) -> Vec<Instance> = queries::instances(world);
    Draft, 0, (draft: &'a Draft) -> Option<(usize, String)> = queries::check_draft(draft);
    Write, 0, (event: &'a TraceEvent) -> Option<(TopicPartition, Write)> = narrate::write_of(event);
    TimelineDelta, 0, (event: &'a TraceEvent) -> bool = narrate::is_marked(event);
    TimelineDelta, 1, (chapter: &'a mut TimelineDelta, event: &'a TraceEvent, line: Option<&'a Line>, scene: &'a Scene, before: &'a PreviousPartitions) -> () =
        narrate::mark_event(chapter, event, &EventDetails::without_world(event), line, scene, before);
    TimelineDelta, 2, (chapter: &'a mut TimelineDelta, law: &'a GuaranteeReport, at: SimTime) -> () = narrate::mark_breach(chapter, law, at);
}

impl<'a, I: IntoIterator<Item = &'a TraceEvent>> Moved<0, (&TraceEvent, I), Engine> for Dissection {
    type Output = Option<Self>;

    fn call((event, events): (&TraceEvent, I)) -> Option<Self> {
        queries::dissect(event, events)
    }
}

impl<F: Fn(i64) -> String> Moved<0, (&[Op], &SortedSet<String>, bool, F), Engine> for HistoryAnalysis {
    type Output = Self;

    fn call((history, out_of_reach, losses, name): (&[Op], &SortedSet<String>, bool, F)) -> Self {
        analyze_history(history, out_of_reach, losses, name)
    }
}
