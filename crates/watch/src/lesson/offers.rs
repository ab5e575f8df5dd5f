//! What a run offers to whoever writes a lesson about it: what can be said of its end in words, each with its predicate.

use super::text::predicate_at;
use crate::base::{Sort, TopicPartition};
use crate::script::Position;
use crate::sim::World;
use crate::why::{About, Causes};
use terrarium_model::lesson::{Fact, Offers};

/// Of more partitions than that nothing is offered.
const PARTITIONS: usize = 6;

/// The first partitions of topics that somebody made.
fn partitions(world: &World) -> Vec<TopicPartition> {
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    let mut all: Vec<TopicPartition> =
        topics.flat_map(|topic| (0..topic.partitions).map(move |n| TopicPartition::new(&*topic.name, n))).collect();
    all.order();
    all.truncate(PARTITIONS);
    all
}

/// What the end of a run offers. What is otherwise with other seeds is left out: it would be no answer for everybody.
pub(super) fn offers(causes: &Causes, worlds: &[&World]) -> Offers {
    let Some(world) = worlds.first() else { return Offers::default() };
    let mut out = Offers::default();
    let partitions = partitions(world);
    of_clients(&mut out, world);
    partitions.iter().for_each(|tp| of_partition(&mut out, world, tp));
    of_losses(&mut out, world, &partitions);
    of_groups(&mut out, world);
    let start = Position { line: 1, column: 1 };
    out.facts.retain_mut(|fact| {
        let Ok(predicate) = predicate_at(&fact.predicate, start) else { return false };
        fact.holds = predicate.holds(world);
        worlds.iter().all(|other| predicate.holds(other) == fact.holds)
    });
    of_causes(&mut out, causes, world, &partitions);
    out
}

fn add_fact(out: &mut Offers, words: String, predicate: String) {
    out.facts.push(Fact { words, predicate, holds: false });
}

/// A number of records: `words` has `{}` where they stand.
fn count(out: &mut Offers, words: &str, expression: &str, n: u64) {
    let records = |how: &str, n: u64| match n {
        0 if how.is_empty() => words.replace("{}", "no record"),
        0 => words.replace("{}", "a record"),
        1 => words.replace("{}", &format!("{how}1 record")),
        n => words.replace("{}", &format!("{how}{n} records")),
    };
    add_fact(out, records("", n), format!("{expression} = {n}"));
    if n > 0 {
        add_fact(out, records("", 0), format!("{expression} = 0"));
        add_fact(out, records("fewer than ", n), format!("{expression} < {n}"));
    }
    add_fact(out, records("more than ", n), format!("{expression} > {n}"));
    out.figures.push((words.replace("{}", "so many records"), format!("{{{expression}}}")));
}

fn of_clients(out: &mut Offers, world: &World) {
    for (_, consumer) in world.consumers() {
        let name = consumer.name();
        count(out, &format!("`{name}` got {{}}"), &format!("delivered({name})"), consumer.delivered());
    }
    for (_, producer) in world.producers() {
        let name = producer.name();
        count(out, &format!("Kafka confirmed {{}} of `{name}`"), &format!("acked({name})"), producer.acked());
        count(out, &format!("`{name}` gave up {{}}"), &format!("failed({name})"), producer.failed());
    }
}

fn of_partition(out: &mut Offers, world: &World, tp: &TopicPartition) {
    let Some(info) = world.partition(tp) else { return };
    for broker in &info.replicas {
        add_fact(out, format!("broker {broker} leads `{tp}`"), format!("leader({tp}) = {broker}"));
    }
    add_fact(out, format!("nobody leads `{tp}`"), format!("leader({tp}) = none"));
    if info.replicas.len() > 1 {
        let (all, now) = (info.replicas.len(), info.isr.len());
        let set: Vec<String> = info.isr.iter().map(ToString::to_string).collect();
        let copies = if now == all { "all copies".to_owned() } else { format!("{now} of {all} copies") };
        add_fact(out, format!("{copies} of `{tp}` are in sync"), format!("isr({tp}) = {{{}}}", set.join(",")));
    }
    if let Some(log) = info.leader.and_then(|leader| world.replica(leader, tp)) {
        let end = u64::try_from(log.log_end_offset()).unwrap_or_default();
        count(out, &format!("`{tp}` has {{}}"), &format!("leo({tp})"), end);
    }
}

/// Whether records are gone that Kafka had confirmed. The law of losses knows it once others stand in their place; where
/// there is one partition, counting says it at once.
fn of_losses(out: &mut Offers, world: &World, partitions: &[TopicPartition]) {
    let confirmed: Vec<String> = world.producers().map(|(_, it)| format!("acked({})", it.name())).collect();
    let (what, lost, safe) = match partitions {
        [tp] if !confirmed.is_empty() => {
            let all = confirmed.join(" + ");
            (format!("`{tp}`"), format!("{all} > leo({tp})"), format!("{all} <= leo({tp})"))
        }
        _ => ("the cluster".to_owned(), "lost() > 0".to_owned(), "lost() = 0".to_owned()),
    };
    add_fact(out, format!("{what} lost a record that Kafka had confirmed"), lost);
    add_fact(out, format!("{what} has every record that Kafka had confirmed"), safe);
}

fn of_groups(out: &mut Offers, world: &World) {
    for group in world.groups() {
        let id = &group.id;
        add_fact(out, format!("`{id}` worked on a record twice"), format!("duplicates({id}) > 0"));
        add_fact(out, format!("`{id}` worked on no record twice"), format!("duplicates({id}) = 0"));
        add_fact(out, format!("`{id}` never worked on some record"), format!("unprocessed({id}) > 0"));
    }
}

/// What something is known of, what is rare first; and what can be shown.
fn of_causes(out: &mut Offers, causes: &Causes, world: &World, partitions: &[TopicPartition]) {
    let mut all: Vec<(String, About)> = Vec::new();
    let lost = About::first_loss(world);
    all.extend(lost.map(|lost| ("the record that is lost".into(), lost)));
    let groups = world.groups();
    for group in &groups {
        let id = &group.id;
        all.push((format!("what `{id}` read twice"), About::ReadTwice(id.clone())));
        all.push((format!("what `{id}` never read"), About::NeverRead(id.clone())));
    }
    for tp in partitions {
        all.push((format!("a write to `{tp}` that was refused"), About::Refusal(tp.clone())));
        all.push((format!("who leads `{tp}`"), About::Leader(tp.clone())));
        all.push((format!("which copies of `{tp}` are in sync"), About::Isr(tp.clone())));
    }
    all.extend(
        groups.iter().map(|group| (format!("who reads what in `{}`", group.id), About::Group(group.id.clone()))),
    );
    let consumers = world.consumers().map(|(_, it)| it.name());
    all.extend(consumers.map(|name| (format!("what `{name}` got"), About::Received(name.into()))));
    let producers = world.producers().map(|(_, it)| it.name());
    all.extend(producers.map(|name| (format!("what `{name}` wrote last"), About::Sent(name.into()))));
    all.push(("who is the active controller".into(), About::Controller));
    let is_known = |about: &About| causes.explain(about, world).is_some_and(|why| !why.causes.is_empty());
    let known = all.into_iter().filter(|(_, about)| is_known(about));
    out.chains = known.map(|(words, about)| (words, about.to_string())).collect();
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    out.stages =
        topics.map(|topic| (format!("the records of `{}`", topic.name), format!("topic:{}", topic.name))).collect();
    out.stages.extend(
        partitions.iter().map(|tp| (format!("the brokers with their copies of `{tp}`"), format!("partition:{tp}"))),
    );
    out.stages.extend(groups.iter().map(|group| (format!("the group `{}`", group.id), format!("group:{}", group.id))));
}
