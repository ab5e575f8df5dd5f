//! Handles the search's goal, the condition that must never be true: parses it, checks that the setup can exercise it,
//! and explains why it became true.

use super::plan::breaks;
pub use crate::base::reports::SearchGoal;
use crate::base::{SimDuration, SimTime, SortedSet};
use crate::check::LAWS;
use crate::script::{Expression, ExpressionKind, Query, Runner, Value};
use crate::sim::World;

/// How many seconds a run continues after its last command. A group takes 45 seconds to notice a dead member.
const PATIENCE: u64 = 60;

/// Returns suggested goals for this cluster's topics, groups, and producers.
pub fn promises(world: &World) -> Vec<SearchGoal> {
    let mut all = Vec::new();
    let mut add = |title: String, never: String| all.push(SearchGoal { title, never });
    for topic in world.topics().iter().map(|topic| &topic.name).filter(|name| !name.starts_with("__")) {
        let word = if world.producer(topic).is_some() { "topic " } else { "" };
        add(format!("{topic} loses no records"), format!("lost({word}{topic}) > 0"));
    }
    let groups: SortedSet<&str> = world.consumers().filter_map(|(_, consumer)| consumer.group()).collect();
    for group in groups {
        let is_plain = group.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        let name = if is_plain { group.to_owned() } else { format!("{group:?}") };
        add(format!("{group} never processes a record twice"), format!("duplicates({name}) > 0"));
        add(format!("{group} never commits an unprocessed record"), format!("unprocessed({name}) > skipped({name})"));
    }
    for name in world.producers().map(|(_, producer)| producer.name()) {
        add(format!("{name} has no failed sends"), format!("failed({name}) > 0"));
        add(format!("{name} never waits more than 5 s"), format!("slowest-ack({name}) > 5s"));
    }
    add("All guarantees hold".into(), "not laws hold".into());
    all
}

/// Parses a predicate or the ID of a guarantee.
pub(super) fn read(text: &str) -> Result<Expression, String> {
    let text = text.trim();
    let is_law = LAWS.iter().any(|(law, _)| *law == text);
    let never = Expression::predicate(&if is_law { format!("not law({text}) holds") } else { text.to_owned() });
    match never.map_err(|error| format!("invalid condition `{text}`: {}", error.message))? {
        Expression { kind: ExpressionKind::LawsHold | ExpressionKind::LawHolds(_), .. } => Err(format!(
            "expected a condition that must never be true, but `{text}` should always be true: use `not {text}`"
        )),
        never => Ok(never),
    }
}

/// Keeps running after the last command, which ran at `last`. Returns whether `never` becomes true.
pub(super) fn breaks_after(runner: &mut Runner, never: &Expression, last: SimTime) -> bool {
    // Once all replicas are back in sync, every loss has been counted.
    let may_end = !never.asks_laws() && never.queries().into_iter().all(is_loss);
    for seconds in (3..=PATIENCE).step_by(3) {
        if breaks(runner, never, last + SimDuration::from_secs(seconds)) {
            return true;
        }
        if may_end && is_whole(runner.world()) {
            break;
        }
    }
    false
}

/// Returns whether all faults have ended and every replica is in sync.
fn is_whole(world: &World) -> bool {
    let is_in_sync = |tp: &_| world.partition(tp).is_some_and(|it| it.isr.len() == it.replicas.len());
    world.is_up()
        && world.unusual_links().next().is_none()
        && world.servers().all(|(host, _)| world.host_state(host) == "running")
        && world.all_partitions().iter().all(is_in_sync)
}

pub(super) fn is_loss(query: &Query) -> bool {
    matches!(query, Query::Lost(_) | Query::LostIn(_))
}

fn groups(never: &Expression) -> impl Iterator<Item = &String> {
    never.queries().into_iter().filter_map(|query| match query {
        Query::Duplicates(group) | Query::Unprocessed(group) | Query::Skipped(group) => Some(group),
        _ => None,
    })
}

/// Rejects unknown names, so that a typo doesn't make the cluster look unbreakable.
pub(super) fn check_names(never: &Expression, world: &World) -> Result<(), String> {
    let is_there =
        |group: &str| world.group(group).is_some() || world.consumers().any(|(_, c)| c.group() == Some(group));
    let missing = never.evaluate(world).missing.into_iter().map(|(_, message)| message).next();
    match missing.or_else(|| groups(never).find(|group| !is_there(group)).map(|group| format!("no group {group}"))) {
        Some(missing) => Err(format!("{} refers to something that isn't in this setup ({missing}).", never.text)),
        None => Ok(()),
    }
}

/// Rejects a setup with no writes, which would also look unbreakable.
pub(super) fn check_load(never: &Expression, world: &World) -> Result<(), String> {
    use Query::{Duplicates, Failed, Lag, Lost, LostIn, Skipped, SlowestAck, Unprocessed};
    let mut own = world.all_partitions();
    own.retain(|tp| !tp.topic.starts_with("__"));
    let queries = never.queries();
    match queries[..] {
        [Lost(Some(name))] if world.producer(name).is_some() => {}
        [Lost(Some(topic)) | LostIn(topic)] => own.retain(|tp| *tp.topic == **topic),
        _ => {}
    }
    let is_written =
        |tp| world.brokers().any(|(_, it)| world.replica(it.id(), tp).is_some_and(|log| log.log_end_offset() > 0));
    let needs_records = |query: &&Query| {
        matches!(
            query,
            Lost(_) | LostIn(_) | Duplicates(_) | Unprocessed(_) | Skipped(_) | Lag(..) | Failed(_) | SlowestAck(_)
        )
    };
    if own.iter().any(is_written) || !queries.iter().all(needs_records) {
        return Ok(());
    }
    let topic = own.first().map_or("orders", |tp| &tp.topic);
    Err(
        match world
            .producers()
            .find(|(_, producer)| producer.pending() + producer.failed() > 0 && producer.acked() == 0)
        {
            Some((_, producer)) => format!("This setup is broken without faults: {} cannot write.", producer.name()),
            None => format!(
                "This setup has no load, so there are no records for a fault to affect. Add a line such as \
                 `producer load --topic {topic} --rate 20/s`."
            ),
        },
    )
}

/// Returns the reasons to distrust a search that finds nothing.
pub(super) fn caveats(never: &Expression, world: &World) -> Vec<String> {
    let mut all = Vec::new();
    if asks_losses(never) {
        let blind = world.producers().filter(|(_, producer)| producer.config().acks == 0);
        all.extend(blind.map(|(_, producer)| {
            format!(
                "{} has acks=0, so it can lose records, but only acknowledged records count as lost.",
                producer.name()
            )
        }));
    }
    if world.producers().all(|(_, producer)| producer.workload().is_none()) {
        all.push("No producer has a `--rate`, so most faults hit while no records were in flight.".into());
    }
    all
}

fn asks_losses(never: &Expression) -> bool {
    never.queries().into_iter().any(is_loss)
}

/// Describes the state at the moment `never` became true, and what the guarantee checks know about the cause.
pub(super) fn explained(never: &Expression, world: &World) -> String {
    let mut said = vec![never.findings(world)];
    // The summary covers all losses, so skip it if the expression counts only some of them.
    let lost = |query: &Query| Expression { kind: ExpressionKind::Query(query.clone()), ..never.clone() };
    let counts_all = |query: &&Query| lost(query).evaluate(world).value == Value::Number(world.lost() as i64);
    if asks_losses(never) && never.queries().iter().any(counts_all) {
        said.extend(world.first_loss().map(|loss| loss.what.clone()));
    }
    said.extend(groups(never).filter_map(|group| world.duplicate_causes(group).into_iter().next()));
    for query in never.queries() {
        if let Query::Failed(producer) = query {
            said.extend(world.last_error(producer).flatten().map(str::to_owned));
        }
    }
    said.join("; ").trim_end_matches('.').to_owned()
}
