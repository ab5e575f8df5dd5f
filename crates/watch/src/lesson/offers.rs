//! Builds the lesson maker's menus from a run: statements about its final state, each with a predicate.

use super::text::predicate_at;
use crate::base::{Sort, TopicPartition};
use crate::script::Position;
use crate::sim::World;
use crate::why::{About, Causes};
use terrarium_model::lesson::{DraftSuggestions, Fact};
use terrarium_sim::check::skipped_at_start;

/// The maximum number of partitions that the menus cover.
const PARTITIONS: usize = 6;

/// The largest group whose members each get a statement about their membership.
const MEMBERS: usize = 4;

/// Returns the first few partitions of user-created topics.
fn partitions(world: &World) -> Vec<TopicPartition> {
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    let mut all: Vec<TopicPartition> =
        topics.flat_map(|topic| (0..topic.partitions).map(move |n| TopicPartition::new(&*topic.name, n))).collect();
    all.order();
    all.truncate(PARTITIONS);
    all
}

/// Returns the menu entries for the end of a run. Statements that depend on the seed are left out, because they
/// wouldn't be true for every learner. Statements that changed since `before`, the moment of the prediction, come first.
pub(super) fn offers(causes: &Causes, before: &World, worlds: &[&World]) -> DraftSuggestions {
    let Some(world) = worlds.first() else { return DraftSuggestions::default() };
    let mut out = DraftSuggestions::default();
    let partitions = partitions(world);
    of_members(&mut out, before, world, &partitions);
    of_clients(&mut out, world);
    partitions.iter().for_each(|tp| of_partition(&mut out, world, tp));
    of_losses(&mut out, world, &partitions);
    of_groups(&mut out, before, world);
    let start = Position { line: 1, column: 1 };
    out.facts.retain_mut(|fact| {
        let Ok(predicate) = predicate_at(&fact.predicate, start) else { return false };
        fact.holds = predicate.holds(world);
        worlds.iter().all(|other| predicate.holds(other) == fact.holds)
    });
    out.facts.order_by_key(|fact| predicate_at(&fact.predicate, start).is_ok_and(|it| it.holds(before) == fact.holds));
    of_causes(&mut out, causes, world, &partitions);
    out
}

fn add_fact(out: &mut DraftSuggestions, words: String, predicate: String) {
    out.facts.push(Fact { words, predicate, holds: false });
}

/// Adds statements about a record count. The count replaces `{}` in `words`.
fn count(out: &mut DraftSuggestions, words: &str, expression: &str, n: u64) {
    let records = |how: &str, n: u64| match n {
        0 if how.is_empty() => words.replace("{}", "no records"),
        0 => words.replace("{}", "at least 1 record"),
        1 => words.replace("{}", &format!("{how}1 record")),
        n => words.replace("{}", &format!("{how}{n} records")),
    };
    add_fact(out, records("", n), format!("{expression} = {n}"));
    if n > 0 {
        add_fact(out, records("", 0), format!("{expression} = 0"));
        add_fact(out, records("fewer than ", n), format!("{expression} < {n}"));
    }
    add_fact(out, records("more than ", n), format!("{expression} > {n}"));
    out.figures.push((words.replace("{}", "N records"), format!("{{{expression}}}")));
}

fn of_clients(out: &mut DraftSuggestions, world: &World) {
    for (_, consumer) in world.consumers() {
        let name = consumer.name();
        count(out, &format!("`{name}` received {{}}"), &format!("delivered({name})"), consumer.delivered());
    }
    for (_, producer) in world.producers() {
        let name = producer.name();
        count(out, &format!("Kafka acknowledged {{}} from `{name}`"), &format!("acked({name})"), producer.acked());
        count(out, &format!("{{}} from `{name}` failed"), &format!("failed({name})"), producer.failed());
    }
}

fn of_partition(out: &mut DraftSuggestions, world: &World, tp: &TopicPartition) {
    let Some(info) = world.partition(tp) else { return };
    for broker in &info.replicas {
        add_fact(out, format!("broker {broker} leads `{tp}`"), format!("leader({tp}) = {broker}"));
    }
    add_fact(out, format!("`{tp}` has no leader"), format!("leader({tp}) = none"));
    if info.replicas.len() > 1 {
        let (all, now) = (info.replicas.len(), info.isr.len());
        let set: Vec<String> = info.isr.iter().map(ToString::to_string).collect();
        let copies = if now == all { "all replicas".to_owned() } else { format!("{now} of {all} replicas") };
        add_fact(out, format!("the ISR of `{tp}` has {copies}"), format!("isr({tp}) = {{{}}}", set.join(",")));
    }
    if let Some(log) = info.leader.and_then(|leader| world.replica(leader, tp)) {
        let end = u64::try_from(log.log_end_offset()).unwrap_or_default();
        count(out, &format!("`{tp}` has {{}}"), &format!("leo({tp})"), end);
    }
}

/// Adds statements about lost acknowledged records. The loss guarantee notices only after other records take their
/// offsets. With a single partition, comparing counts shows the loss immediately.
fn of_losses(out: &mut DraftSuggestions, world: &World, partitions: &[TopicPartition]) {
    let confirmed: Vec<String> = world.producers().map(|(_, it)| format!("acked({})", it.name())).collect();
    let (what, lost, safe) = match partitions {
        [tp] if !confirmed.is_empty() => {
            let all = confirmed.join(" + ");
            (format!("`{tp}`"), format!("{all} > leo({tp})"), format!("{all} <= leo({tp})"))
        }
        _ => ("the cluster".to_owned(), "lost() > 0".to_owned(), "lost() = 0".to_owned()),
    };
    add_fact(out, format!("{what} lost an acknowledged record"), lost);
    add_fact(out, format!("{what} has every acknowledged record"), safe);
}

/// Adds statements about who is in each group and who owns which partitions, compared with `before`.
fn of_members(out: &mut DraftSuggestions, before: &World, world: &World, partitions: &[TopicPartition]) {
    let set = |names: &[String]| format!("{{{}}}", names.join(","));
    let names = |all: &[TopicPartition]| set(&all.iter().map(ToString::to_string).collect::<Vec<_>>());
    for group in world.groups() {
        let id = &group.id;
        let members = |world: &World| -> Vec<String> {
            world.group(id).iter().flat_map(|group| &group.members).map(|member| member.client.to_string()).collect()
        };
        let (then, now) = (members(before), members(world));
        let mut all = then.clone();
        all.extend(now.iter().filter(|name| !then.contains(name)).cloned());
        for (n, name) in all.iter().enumerate().filter(|_| all.len() <= MEMBERS) {
            // A predicate can't test for one element of a set, so it lists every set that has it, or doesn't.
            let any_set = |has_it: usize| {
                let subset = |mask: usize| {
                    let names = all.iter().enumerate().filter(|(at, _)| mask >> at & 1 == 1);
                    format!("members({id}) = {}", set(&names.map(|(_, name)| name.clone()).collect::<Vec<_>>()))
                };
                (0..1 << all.len()).filter(|mask| mask >> n & 1 == has_it).map(subset).collect::<Vec<_>>().join(" or ")
            };
            let mut add =
                |words: &str, predicate| add_fact(out, format!("`{name}` {words} the group `{id}`"), predicate);
            match requests_since(before, "LeaveGroup", name) {
                _ if !then.contains(name) => {
                    add("isn't in", any_set(0));
                    add("joined", any_set(1));
                }
                _ if !has_rejoined(before, world, id, name) => {
                    add("left", any_set(0));
                    add("is still in", any_set(1));
                }
                // The final members don't show that it was ever gone.
                Some(left) if is_true(&left, world) => {
                    add("left", left.clone());
                    add("stayed the whole time in", format!("not ({left})"));
                    add("ended up back in", any_set(1));
                }
                _ => add("ended up back in", any_set(1)),
            }
        }
        let has_returns = then.iter().any(|name| has_rejoined(before, world, id, name));
        let when = if has_returns { " at the end" } else { "" };
        if let Some(generation) = before.group(id).map(|group| group.generation) {
            add_fact(out, format!("`{id}` rebalanced"), format!("generation({id}) > {generation}"));
            add_fact(out, format!("`{id}` did not rebalance"), format!("generation({id}) = {generation}"));
        }
        if all.len() > 1 {
            add_fact(out, format!("`{id}` has no members"), format!("members({id}) = {{}}"));
            add_fact(out, format!("`{id}` has the same members{when}"), format!("members({id}) = {}", set(&then)));
        }
        for name in &all {
            let had = before.consumer(name).map(|it| it.assigned()).filter(|had| !had.is_empty());
            let has = world.consumer(name).map(|it| it.assigned()).unwrap_or_default();
            let mut owns = |words: &str, all: &[TopicPartition]| {
                let predicate = format!("assigned({name}) = {}", names(all));
                if out.facts.iter().all(|fact| fact.predicate != predicate) {
                    add_fact(out, format!("`{name}` {words}{when}"), predicate);
                }
            };
            // A consumer that has dropped out doesn't learn that it lost its partitions until it polls again.
            if now.contains(name) {
                owns("owns no partitions", &[]);
                let topic = has.iter().chain(had.iter().flatten()).next().map(|tp| &tp.topic);
                let whole: Vec<_> = partitions.iter().filter(|tp| Some(&tp.topic) == topic).cloned().collect();
                owns("owns every partition", &whole);
                if let Some(had) = had.as_ref().filter(|_| !has_returns) {
                    owns("still owns the same partitions", had);
                }
                owns(&format!("owns {}", names(&has).trim_matches(['{', '}']).replace(',', ", ")), &has);
            }
            if let Some(predicate) = requests_since(before, "LeaveGroup", name).filter(|_| !has_returns) {
                add_fact(out, format!("`{name}` sent a request to leave its group"), predicate);
            }
        }
    }
}

/// Returns the predicate that a client has sent a request, unless it had already sent one in `before`.
fn requests_since(before: &World, api: &str, client: &str) -> Option<String> {
    let predicate = format!("requests({api}, {client}) > 0");
    (!is_true(&predicate, before)).then_some(predicate)
}

fn is_true(predicate: &str, world: &World) -> bool {
    predicate_at(predicate, Position { line: 1, column: 1 }).is_ok_and(|it| it.holds(world))
}

/// Returns whether a client is a member of a group in both worlds, but with a new member ID.
fn has_rejoined(before: &World, world: &World, group: &str, client: &str) -> bool {
    let [old, new] = [before, world]
        .map(|world| Some(world.group(group)?.members.iter().find(|member| *member.client == *client)?.id.clone()));
    old.is_some() && new.is_some() && old != new
}

/// Adds statements about what groups did wrong. The learner doesn't see what happened before the prediction.
fn of_groups(out: &mut DraftSuggestions, before: &World, world: &World) {
    for group in world.groups() {
        let id = &group.id;
        let (duplicates, skipped) =
            (before.duplicates(id), before.unprocessed(id).max(skipped_at_start(world.law_state(), id)));
        add_fact(out, format!("`{id}` processed a record twice"), format!("duplicates({id}) > {duplicates}"));
        add_fact(out, format!("`{id}` processed no record twice"), format!("duplicates({id}) = {duplicates}"));
        add_fact(out, format!("`{id}` skipped a record"), format!("unprocessed({id}) > {skipped}"));
    }
}

/// Adds the subjects that have known causes, most unusual first, and the views that the stage can show.
fn of_causes(out: &mut DraftSuggestions, causes: &Causes, world: &World, partitions: &[TopicPartition]) {
    let mut all: Vec<(String, About)> = Vec::new();
    let lost = About::first_loss(world);
    all.extend(lost.map(|lost| ("the lost record".into(), lost)));
    let groups = world.groups();
    for group in &groups {
        let id = &group.id;
        all.push((format!("the records `{id}` read twice"), About::ReadTwice(id.clone())));
        all.push((format!("the records `{id}` never read"), About::NeverRead(id.clone())));
    }
    for tp in partitions {
        all.push((format!("a rejected write to `{tp}`"), About::Refusal(tp.clone())));
        all.push((format!("the leader of `{tp}`"), About::Leader(tp.clone())));
        all.push((format!("the ISR of `{tp}`"), About::Isr(tp.clone())));
    }
    all.extend(
        groups
            .iter()
            .map(|group| (format!("the partition assignment of `{}`", group.id), About::Group(group.id.clone()))),
    );
    let consumers = world.consumers().map(|(_, it)| it.name());
    all.extend(consumers.map(|name| (format!("the records `{name}` received"), About::Received(name.into()))));
    let producers = world.producers().map(|(_, it)| it.name());
    all.extend(producers.map(|name| (format!("the last write from `{name}`"), About::Sent(name.into()))));
    all.push(("the active controller".into(), About::Controller));
    let is_known = |about: &About| causes.explain(about, world).is_some_and(|why| !why.causes.is_empty());
    let known = all.into_iter().filter(|(_, about)| is_known(about));
    out.chains = known.map(|(words, about)| (words, about.to_string())).collect();
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    out.stages =
        topics.map(|topic| (format!("the records in `{}`", topic.name), format!("topic:{}", topic.name))).collect();
    out.stages.extend(
        partitions.iter().map(|tp| (format!("the brokers and their replicas of `{tp}`"), format!("partition:{tp}"))),
    );
    out.stages.extend(groups.iter().map(|group| (format!("the group `{}`", group.id), format!("group:{}", group.id))));
}
