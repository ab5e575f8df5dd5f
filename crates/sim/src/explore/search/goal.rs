//! Handles the search's goal, the condition that must never be true: parses it, checks that the setup can exercise it,
//! and explains why it became true.

use super::plan::run_until_failure;
pub use crate::base::reports::SearchGoal;
use crate::base::{SimDuration, SimTime, SortedSet};
use crate::check::GUARANTEES;
use crate::script::{Expression, ExpressionKind, Query, Runner, Value};
use crate::sim::World;

/// How many seconds a run continues after its last command. A group takes 45 seconds to notice a dead member.
const FOLLOW_UP_SECS: u64 = 60;

/// Returns suggested goals for this cluster's topics, groups, and producers.
pub fn suggested_goals(world: &World) -> Vec<SearchGoal> {
    let mut goals = Vec::new();
    let mut add = |title: String, never: String| goals.push(SearchGoal { title, never });
    for topic in world.topics().iter().map(|topic| &topic.name).filter(|name| !name.starts_with("__")) {
        let prefix = if world.producer(topic).is_some() { "topic " } else { "" };
        add(format!("{topic} loses no records"), format!("lost({prefix}{topic}) > 0"));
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
    goals
}

/// Parses a predicate or the ID of a guarantee.
pub(super) fn parse(text: &str) -> Result<Expression, String> {
    let text = text.trim();
    let is_guarantee = GUARANTEES.iter().any(|(id, _)| *id == text);
    let never = Expression::predicate(&if is_guarantee { format!("not law({text}) holds") } else { text.to_owned() });
    match never.map_err(|error| format!("invalid condition `{text}`: {}", error.message))? {
        Expression { kind: ExpressionKind::LawsHold | ExpressionKind::LawHolds(_), .. } => Err(format!(
            "expected a condition that must never be true, but `{text}` should always be true: use `not {text}`"
        )),
        never => Ok(never),
    }
}

/// Keeps running after the last command, which ran at `last`. Returns whether `never` becomes true.
pub(super) fn fails_after(runner: &mut Runner, never: &Expression, last: SimTime) -> bool {
    // Once all replicas are back in sync, every loss has been counted.
    let can_stop_early = !never.refers_to_guarantees() && never.queries().into_iter().all(Query::is_loss);
    for seconds in (3..=FOLLOW_UP_SECS).step_by(3) {
        if run_until_failure(runner, never, last + SimDuration::from_secs(seconds)) {
            return true;
        }
        if can_stop_early && is_healthy(runner.world()) {
            break;
        }
    }
    false
}

/// Returns whether all faults have ended and every replica is in sync.
fn is_healthy(world: &World) -> bool {
    let is_in_sync = |tp: &_| world.partition(tp).is_some_and(|it| it.isr.len() == it.replicas.len());
    world.is_up()
        && world.unusual_links().next().is_none()
        && world.servers().all(|(host, _)| world.is_running(host) && !world.is_paused(host))
        && world.all_partitions().iter().all(is_in_sync)
}

fn referenced_groups(never: &Expression) -> impl Iterator<Item = &String> {
    never.queries().into_iter().filter_map(|query| match query {
        Query::Duplicates(group) | Query::Unprocessed(group) | Query::Skipped(group) => Some(group),
        _ => None,
    })
}

/// Rejects unknown names, so that a typo doesn't make the cluster look unbreakable.
pub(super) fn check_names(never: &Expression, world: &World) -> Result<(), String> {
    let missing = never.evaluate(world).missing.into_iter().map(|(_, message)| message).next();
    match missing.or_else(|| {
        referenced_groups(never).find(|group| !world.group_exists(group)).map(|group| format!("no group {group}"))
    }) {
        Some(missing) => Err(format!("{} refers to something that isn't in this setup ({missing}).", never.text)),
        None => Ok(()),
    }
}

/// Rejects a setup with no writes, which would also look unbreakable.
pub(super) fn check_load(never: &Expression, world: &World) -> Result<(), String> {
    use Query::{Duplicates, Failed, Lag, Lost, LostIn, Skipped, SlowestAck, Unprocessed};
    let mut user_partitions = world.all_partitions();
    user_partitions.retain(|tp| !tp.topic.starts_with("__"));
    let queries = never.queries();
    match queries[..] {
        [Lost(Some(name))] if world.producer(name).is_some() => {}
        [Lost(Some(topic)) | LostIn(topic)] => user_partitions.retain(|tp| *tp.topic == **topic),
        _ => {}
    }
    let has_records = |tp| {
        world.brokers().any(|(_, broker)| world.replica(broker.id(), tp).is_some_and(|log| log.log_end_offset() > 0))
    };
    let needs_records = |query: &&Query| {
        matches!(
            query,
            Lost(_) | LostIn(_) | Duplicates(_) | Unprocessed(_) | Skipped(_) | Lag(..) | Failed(_) | SlowestAck(_)
        )
    };
    if user_partitions.iter().any(has_records) || !queries.iter().all(needs_records) {
        return Ok(());
    }
    let topic = user_partitions.first().map_or("orders", |tp| &tp.topic);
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
    let mut caveats = Vec::new();
    if has_loss_query(never) {
        let without_acks = world.producers().filter(|(_, producer)| producer.config().acks == 0);
        caveats.extend(without_acks.map(|(_, producer)| {
            format!(
                "{} has acks=0, so it can lose records, but only acknowledged records count as lost.",
                producer.name()
            )
        }));
    }
    if world.producers().all(|(_, producer)| producer.workload().is_none()) {
        caveats.push("No producer has a `--rate`, so most faults hit while no records were in flight.".into());
    }
    caveats
}

fn has_loss_query(never: &Expression) -> bool {
    never.queries().into_iter().any(Query::is_loss)
}

/// Describes the state at the moment `never` became true, and what the guarantee checks know about the cause.
pub(super) fn explain(never: &Expression, world: &World) -> String {
    let mut parts = vec![never.findings(world)];
    // The summary covers all losses, so skip it if the expression counts only some of them.
    let lost = |query: &Query| Expression { kind: ExpressionKind::Query(query.clone()), ..never.clone() };
    let total = Value::Number((world.lost() * world.traffic_scale()) as i64);
    let counts_all = |query: &&Query| lost(query).evaluate(world).value == total;
    if has_loss_query(never) && never.queries().iter().any(counts_all) {
        parts.extend(world.first_loss().map(|loss| loss.what.clone()));
    }
    parts.extend(referenced_groups(never).filter_map(|group| world.duplicate_causes(group).into_iter().next()));
    for query in never.queries() {
        if let Query::Failed(producer) = query {
            parts.extend(world.last_error(producer).flatten().map(str::to_owned));
        }
    }
    parts.join("; ").trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::Script;

    #[test]
    fn a_loss_is_explained_when_the_traffic_is_scaled() {
        let script = "cluster --brokers 2 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1:2
producer p --topic orders --producer-property acks=1
send p value=a
run 2s
cut broker 1 broker 2
send p value=b
run 1s
crash broker 1
run 20s
send p value=c
run until lost() > 0 within 30s";
        let mut runner = Script::parse(script).unwrap().into_runner(1);
        runner.finish();
        runner.world_mut().set_traffic_scale(10);
        let loss = runner.world().first_loss().expect("a record was lost");
        let explanation = explain(&parse("lost() > 0").unwrap(), runner.world());
        assert!(explanation.ends_with(loss.what.trim_end_matches('.')), "{explanation}");
    }
}
