//! What the user has done in a session, what happened as a result, and what to ask next.

use crate::base::{SimTime, Sort};
use crate::compare::WhatIf;
use crate::forms::Owner;
use crate::scene::{Scene, is_system_topic};
use crate::timeline::{MarkKind, TimelineLog};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::sync::Arc;

/// Starts the line of a what-if that leaves a command out, as in `without crash broker 2`. [`WhatIf`] and a branch's fork
/// are released and stored, so they can't get a field for it. No script command starts with this word.
pub const WITHOUT_PREFIX: &str = "without ";

/// Starts the line of a what-if that runs the whole session again, on a cluster with other startup settings.
pub const STARTUP_PREFIX: &str = "cluster --set ";

/// The most ready questions that leave out one of the user's actions.
const MAX_OMISSION_QUESTIONS: usize = 3;

/// The worker's report on the open branch. Backticks mark names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// Oldest first, including those after the playhead.
    pub actions: Vec<UserAction>,
    /// What the user's latest fault or change did to the clients.
    pub outcome: Option<Answer>,
    /// Who took over from the last leader that the user crashed.
    pub takeover: Option<Answer>,
    /// Who stopped reading for the last consumer that the user added to a group.
    pub rebalance: Option<Answer>,
    /// The headline about that consumer, until it has its partitions.
    pub joining: Option<String>,
    /// Whether `acks=1` was safe in the whole run.
    pub acks: Option<Answer>,
    /// Whether the session's script is still going to change the cluster.
    pub has_script_left: bool,
}

/// A command from the user that changed the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserAction {
    pub at: SimTime,
    pub line: String,
    /// For example, "You crashed broker 2".
    pub label: String,
    /// For example, "What if broker 2 hadn’t crashed?"
    pub question: String,
    pub is_fault: bool,
}

/// The answer to a suggestion's question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The earliest moment at which to show it.
    pub since: SimTime,
    pub text: String,
}

/// Returns the what-ifs to offer at `now`, each with its question.
pub fn suggested_what_ifs(
    actions: &[UserAction],
    scene: &Scene,
    timeline: &TimelineLog,
    now: SimTime,
) -> Vec<(String, WhatIf)> {
    let mut ranked: Vec<&UserAction> = actions.iter().collect();
    ranked.order_by_key(|action| Reverse((action.is_fault, action.at)));
    let mut questions = Vec::new();
    for action in ranked.into_iter().take(MAX_OMISSION_QUESTIONS) {
        questions
            .push((action.question.clone(), WhatIf::command(action.at, &format!("{WITHOUT_PREFIX}{}", action.line))));
    }
    let partitions = || scene.partitions.iter().filter(|(tp, _)| !is_system_topic(&tp.topic));
    let leader = partitions().filter_map(|(_, view)| view.leader).find(|id| scene.broker_process(*id).is_up());
    if let Some(id) = leader {
        questions
            .push((format!("What if broker {id} crashed now?"), WhatIf::command(now, &format!("crash broker {id}"))));
    }
    if let Some((name, producer)) = scene.producers.iter().min_by_key(|(_, producer)| producer.acks == -1) {
        let acks = if producer.acks == -1 { "1" } else { "all" };
        let what_if = acks_what_if(name, acks);
        questions.push((format!("What if `{name}` had used `acks={acks}`?"), what_if));
    }
    // This setting matters only when a replica fails.
    let stricter = partitions().find_map(|(tp, view)| {
        let min_isr = scene.topics.get(&tp.topic)?.min_isr + 1;
        let at = before_first_fault(timeline, timeline.leaderships(tp).first()?.at)?;
        (min_isr as usize <= view.replicas.len()).then_some((&tp.topic, min_isr, at))
    });
    if let Some((topic, min_isr, at)) = stricter {
        let what_if = WhatIf::setting(at, Owner::Topic(topic.clone()), "min.insync.replicas", &min_isr.to_string());
        questions.push((format!("What if `{topic}` had `min.insync.replicas={min_isr}`?"), what_if));
    }
    questions
}

/// Gives a producer another `acks` setting from its start.
pub fn acks_what_if(producer: &Arc<str>, acks: &str) -> WhatIf {
    WhatIf::setting(SimTime::ZERO, Owner::Producer(producer.clone()), "acks", acks)
}

/// Returns the moment a second before the first fault after `start`, or halfway there if that's later.
fn before_first_fault(timeline: &TimelineLog, start: SimTime) -> Option<SimTime> {
    let mut marks = timeline.marks().iter();
    let fault = marks.find(|mark| mark.at > start && matches!(mark.kind, MarkKind::Fault | MarkKind::Crash))?;
    Some(SimTime(fault.at.0.saturating_sub(1_000_000).max(start.0.midpoint(fault.at.0))))
}

/// The command that keeps a lesson's or a scenario's later lines from running in a detour.
pub const CANCEL_SCRIPT: &str = "cancel script";
