//! Chooses the actors and the rows of an outage's sequence diagram. Every arrow is a message from the trace.

use super::{Segment, SegmentKind};
use crate::base::format::format_seconds;
use crate::base::reports::{EpisodeCause, Milestone, Stall, Transit, plain_text};
use crate::base::{EventId, HostId, SimDuration, SimTime, Sort};
use serde::{Deserialize, Serialize};

const MAX_ACTORS: usize = 4;

const MAX_ROWS: usize = 9;

/// A longer gap between two rows is drawn as a fold.
const MIN_FOLD: SimDuration = SimDuration::from_secs(2);

/// Looks up what a report only has IDs for.
pub trait Names {
    /// Hosts with the same actor share a column, such as all of the controllers.
    fn actor(&self, host: HostId) -> Actor;

    fn api(&self, key: i16) -> String;

    /// Returns whether a partition's number is enough to identify it.
    fn has_one_topic(&self) -> bool;

    /// Returns a word or two for what a command did to its host.
    fn effect(&self, cause: &EpisodeCause) -> String;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    pub name: String,
    pub role: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Diagram {
    pub actors: Vec<Actor>,
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Row {
    pub at: SimTime,
    pub kind: RowKind,
    pub text: String,
    /// The index of the actor that it's about. A command can be about none.
    pub actor: Option<usize>,
    /// A request, and then its response if that's part of the row.
    pub arrows: Vec<Arrow>,
    /// The kind of the segment that starts or continues here.
    pub segment: Option<SegmentKind>,
    /// Describes the time since the previous row, if that's folded away.
    pub fold: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RowKind {
    Cause,
    Step,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arrow {
    pub from: usize,
    pub to: usize,
    pub message: EventId,
    pub sent_at: SimTime,
}

impl Diagram {
    pub(super) fn new(causes: &[EpisodeCause], stall: &Stall, segments: &[Segment], names: &dyn Names) -> Self {
        let causes = Vec::from_iter(causes.iter().filter(|cause| stall.causes.contains(cause)));
        let actors = choose_actors(&causes, &stall.milestones, names);
        let column = |host: HostId| {
            let actor = names.actor(host);
            actors.iter().position(|other| *other == actor)
        };

        let row = |at, kind, text, actor| Row { at, kind, text, actor, arrows: Vec::new(), segment: None, fold: None };
        let cause_row = |cause: &&EpisodeCause| match cause.host.and_then(column) {
            Some(actor) => row(cause.at, RowKind::Cause, names.effect(cause), Some(actor)),
            None => row(cause.at, RowKind::Cause, short_command(&cause.command), None),
        };
        let step_row = |milestone: &Milestone| {
            let (actor, arrows) = (column(milestone.host)?, arrows(milestone, &column).unwrap_or_default());
            let api = milestone.exchange.filter(|_| !arrows.is_empty()).map(|it| format!(" ({})", names.api(it.api)));
            let text = plain_text(&milestone.text) + &api.unwrap_or_default();
            Some(Row { arrows, ..row(milestone.at, RowKind::Step, text, Some(actor)) })
        };
        let mut rows = Vec::from_iter(causes.iter().map(cause_row).chain(stall.milestones.iter().filter_map(step_row)));
        rows.order_by_key(|row| row.at);
        rows.dedup_by(|a, b| (&a.text, a.actor, a.kind) == (&b.text, b.actor, b.kind));

        // The start says what went wrong, and the end says how it recovered.
        if rows.len() > MAX_ROWS {
            rows.drain(MAX_ROWS / 3..rows.len() - (MAX_ROWS - MAX_ROWS / 3));
        }
        add_waits(&mut rows, segments);
        Self { actors, rows }
    }

    /// Returns the index of the last row that a moment has reached.
    pub fn row_at(&self, now: SimTime) -> Option<usize> {
        self.rows.iter().rposition(|row| row.at <= now)
    }
}

/// Returns a command without its options. For a pipeline, it returns the last command.
fn short_command(line: &str) -> String {
    let command = line.rsplit(" | ").next().unwrap_or(line);
    command.split(" --").next().unwrap_or(command).chars().take(48).collect()
}

/// Returns the most important actors, in the order in which they appear.
fn choose_actors(causes: &[&EpisodeCause], milestones: &[Milestone], names: &dyn Names) -> Vec<Actor> {
    let peers = |it: &Milestone| it.exchange.into_iter().flat_map(|it| [it.client, it.server]);
    let culprits = || causes.iter().filter_map(|cause| cause.host);

    let last = milestones.last().map(|it| it.host);
    let by_importance = last.into_iter().chain(culprits().take(2)).chain(milestones.iter().map(|it| it.host));
    let mut chosen: Vec<Actor> = Vec::new();
    for actor in by_importance.chain(milestones.iter().flat_map(peers)).map(|host| names.actor(host)) {
        if chosen.len() < MAX_ACTORS && !chosen.contains(&actor) {
            chosen.push(actor);
        }
    }

    let appearances = culprits().chain(milestones.iter().flat_map(|it| [it.host].into_iter().chain(peers(it))));
    let order = Vec::from_iter(appearances.map(|host| names.actor(host)));
    let recovered = last.map(|host| names.actor(host)).filter(|_| chosen.len() > 1);
    chosen.order_by_key(|actor| (Some(actor) == recovered.as_ref(), order.iter().position(|it| it == actor)));
    chosen
}

/// A response never comes without its request, so it's drawn as a round trip.
fn arrows(milestone: &Milestone, column: &dyn Fn(HostId) -> Option<usize>) -> Option<Vec<Arrow>> {
    let exchange = milestone.exchange?;
    let (client, server) = (column(exchange.client)?, column(exchange.server)?);
    let arrow = |from, to, Transit { id, sent_at, .. }| Arrow { from, to, message: id, sent_at };

    let response = exchange.response.filter(|it| it.sent_at <= milestone.at).map(|it| arrow(server, client, it));
    (client != server).then(|| [arrow(client, server, exchange.request)].into_iter().chain(response).collect())
}

/// Gives each row its segment, and folds the long gaps.
fn add_waits(rows: &mut [Row], segments: &[Segment]) {
    let mut previous: Option<SimTime> = None;
    for row in rows {
        let contains = |it: &&Segment| it.wait.start <= row.at && it.wait.end.is_none_or(|end| row.at < end);
        row.segment = segments.iter().find(contains).map(|segment| segment.kind);

        if let Some(since) = previous.replace(row.at).filter(|since| row.at.since(*since) >= MIN_FOLD) {
            row.fold = Some(format!("{} later", format_seconds(row.at.since(since).0, 1)));
        }
    }
}
