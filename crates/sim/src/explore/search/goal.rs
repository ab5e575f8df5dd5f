//! What must never be: reading it, whether a set-up can say anything about it, and why it came true.

use super::plan::breaks;
pub use crate::base::reports::Promise;
use crate::base::{SimDuration, SimTime, SortedSet};
use crate::check::LAWS;
use crate::script::{Expression, ExpressionKind, Query, Runner, Value, partitions};
use crate::sim::World;

/// How many seconds a run goes on after its last command. A group misses a member only after 45.
const PATIENCE: u64 = 60;

/// What people usually want of the topics, groups and producers of this world.
pub fn promises(world: &World) -> Vec<Promise> {
    let mut all = Vec::new();
    let mut add = |title: String, never: String| all.push(Promise { title, never });
    for topic in world.topics().iter().map(|topic| &topic.name).filter(|name| !name.starts_with("__")) {
        let word = if world.producer(topic).is_some() { "topic " } else { "" };
        add(format!("{topic} loses nothing"), format!("lost({word}{topic}) > 0"));
    }
    let groups: SortedSet<&str> = world.consumers().filter_map(|(_, consumer)| consumer.group()).collect();
    for group in groups {
        let is_plain = group.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        let name = if is_plain { group.to_owned() } else { format!("{group:?}") };
        add(format!("{group} works on no record twice"), format!("duplicates({name}) > 0"));
        add(
            format!("{group} commits no record before its work is done"),
            format!("unprocessed({name}) > skipped({name})"),
        );
    }
    for name in world.producers().map(|(_, producer)| producer.name()) {
        add(format!("{name} gives up no record"), format!("failed({name}) > 0"));
        add(format!("{name} never waits for more than 5 s"), format!("slowest-ack({name}) > 5s"));
    }
    add("Every law holds".into(), "not laws hold".into());
    all
}

/// Reads a predicate, or the name of a law.
pub(super) fn read(text: &str) -> Result<Expression, String> {
    let text = text.trim();
    let is_law = LAWS.iter().any(|(law, _)| *law == text);
    let never = Expression::predicate(&if is_law { format!("not law({text}) holds") } else { text.to_owned() });
    match never.map_err(|error| format!("`{text}`: {}", error.message))? {
        Expression { kind: ExpressionKind::LawsHold | ExpressionKind::LawHolds(_), .. } => {
            Err(format!("`{text}` is what should always be; what must never be is `not {text}`"))
        }
        never => Ok(never),
    }
}

/// Runs on after the last command, which was at `last`. Whether `never` comes true.
pub(super) fn breaks_after(runner: &mut Runner, never: &Expression, last: SimTime) -> bool {
    // Once all replicas are in sync again, whatever was lost has been counted.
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

/// Whether no fault is left, and every replica is in sync.
fn is_whole(world: &World) -> bool {
    let is_in_sync = |tp: &_| world.partition(tp).is_some_and(|it| it.isr.len() == it.replicas.len());
    world.is_up()
        && world.unusual_links().next().is_none()
        && world.servers().all(|(host, _)| world.host_state(host) == "running")
        && partitions(world).iter().all(is_in_sync)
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

/// A misspelt name must not pass for a cluster that nothing breaks.
pub(super) fn check_names(never: &Expression, world: &World) -> Result<(), String> {
    let is_there =
        |group: &str| world.group(group).is_some() || world.consumers().any(|(_, c)| c.group() == Some(group));
    let missing = never.evaluate(world).missing.into_iter().map(|(_, message)| message).next();
    match missing.or_else(|| groups(never).find(|group| !is_there(group)).map(|group| format!("no group {group}"))) {
        Some(missing) => Err(format!("{} asks for something that this set-up does not have ({missing}).", never.text)),
        None => Ok(()),
    }
}

/// Nor must a cluster in which nobody writes.
pub(super) fn check_load(never: &Expression, world: &World) -> Result<(), String> {
    use Query::{Duplicates, Failed, Lag, Lost, LostIn, Skipped, SlowestAck, Unprocessed};
    let mut own = partitions(world);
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
            Some((_, producer)) => format!("This set-up is broken without faults: {} cannot write.", producer.name()),
            None => format!(
                "This set-up has no load: no record is written that a fault could harm. Add a line such as \
             `producer load --topic {topic} --rate 20/s`."
            ),
        },
    )
}

/// What makes a search that finds nothing worth less than it seems.
pub(super) fn caveats(never: &Expression, world: &World) -> Vec<String> {
    let mut all = Vec::new();
    if asks_losses(never) {
        let blind = world.producers().filter(|(_, producer)| producer.config().acks == 0);
        all.extend(blind.map(|(_, producer)| {
            format!("{} has acks=0: it can lose records, but only acknowledged ones count as lost.", producer.name())
        }));
    }
    if world.producers().all(|(_, producer)| producer.workload().is_none()) {
        all.push("No producer has a `--rate`, so most faults met no record on its way.".into());
    }
    all
}

fn asks_losses(never: &Expression) -> bool {
    never.queries().into_iter().any(is_loss)
}

/// What is so at the moment when it has come true, and what the laws know of the cause.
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
