//! Builds the lesson maker's menus from a run: statements about its final state, each with a predicate.

use crate::base::format::count;
use crate::base::reports::Stall;
use crate::base::{Sort, TopicPartition};
use crate::script::Position;
use crate::sim::World;
use crate::sim::episodes::episodes;
use terrarium_model::lesson::{DraftSuggestions, Fact};
use terrarium_sim::check::skipped_at_start;
use terrarium_watch::text::predicate_at;
use terrarium_watch::why::{About, Causes};

/// The maximum number of partitions that the menus cover.
const MAX_PARTITIONS: usize = 6;

/// The largest group whose members each get a statement about their membership.
const MAX_MEMBERS: usize = 4;

/// Ranges of seconds around Kafka's usual timeouts. They don't overlap, so exactly one is true.
const STALL_LENGTHS: [(&str, Option<u32>, Option<u32>); 7] = [
    ("less than 1 second", None, Some(1)),
    ("about 3 seconds (1 to 6)", Some(1), Some(6)),
    ("about 10 seconds (6 to 15)", Some(6), Some(15)),
    ("about 20 seconds (15 to 25)", Some(15), Some(25)),
    ("about 30 seconds (25 to 40)", Some(25), Some(40)),
    ("about 45 seconds (40 to 60)", Some(40), Some(60)),
    ("a minute or more", Some(60), None),
];

/// Returns the first few partitions of user-created topics.
fn partitions(world: &World) -> Vec<TopicPartition> {
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    let mut partitions: Vec<TopicPartition> =
        topics.flat_map(|topic| (0..topic.partitions).map(move |n| TopicPartition::new(&*topic.name, n))).collect();
    partitions.order();
    partitions.truncate(MAX_PARTITIONS);
    partitions
}

/// Returns the menu entries for the end of a run. Statements that depend on the seed are left out, because they
/// wouldn't be true for every learner. Statements that changed since `before`, the moment of the prediction, come first.
pub(super) fn suggestions(causes: &Causes, before: &World, worlds: &[&World]) -> DraftSuggestions {
    let Some(world) = worlds.first() else { return DraftSuggestions::default() };
    let mut out = DraftSuggestions::default();
    let partitions = partitions(world);
    add_member_facts(&mut out, before, world, &partitions);
    add_client_facts(&mut out, world);
    for tp in partitions.iter() {
        add_partition_facts(&mut out, world, tp);
    }
    add_loss_facts(&mut out, world, &partitions);
    add_group_facts(&mut out, before, world);
    add_stall_facts(&mut out, before, world);
    let start = Position { line: 1, column: 1 };
    out.facts.retain_mut(|fact| {
        let Ok(predicate) = predicate_at(&fact.predicate, start) else { return false };
        fact.holds = predicate.holds(world);
        worlds.iter().all(|other| predicate.holds(other) == fact.holds)
    });
    out.facts.order_by_key(|fact| predicate_at(&fact.predicate, start).is_ok_and(|it| it.holds(before) == fact.holds));
    add_causes_and_stages(&mut out, causes, world, &partitions);
    out
}

fn add_fact(out: &mut DraftSuggestions, label: String, predicate: String) {
    out.facts.push(Fact { words: label, predicate, holds: false });
}

/// Adds statements about a record count. The count replaces `{}` in `words`.
fn add_count_facts(out: &mut DraftSuggestions, words: &str, expression: &str, n: u64) {
    let records = |qualifier: &str, n: u64| match n {
        0 if qualifier.is_empty() => words.replace("{}", "no records"),
        0 => words.replace("{}", "at least 1 record"),
        n => words.replace("{}", &format!("{qualifier}{}", count(n as i64, "record"))),
    };
    add_fact(out, records("", n), format!("{expression} = {n}"));
    if n > 0 {
        add_fact(out, records("", 0), format!("{expression} = 0"));
        add_fact(out, records("fewer than ", n), format!("{expression} < {n}"));
    }
    add_fact(out, records("more than ", n), format!("{expression} > {n}"));
    out.figures.push((words.replace("{}", "N records"), format!("{{{expression}}}")));
}

fn add_client_facts(out: &mut DraftSuggestions, world: &World) {
    for (_, consumer) in world.consumers() {
        let name = consumer.name();
        add_count_facts(out, &format!("`{name}` received {{}}"), &format!("delivered({name})"), consumer.delivered());
    }
    for (_, producer) in world.producers() {
        let name = producer.name();
        add_count_facts(
            out,
            &format!("Kafka acknowledged {{}} from `{name}`"),
            &format!("acked({name})"),
            producer.acked(),
        );
        add_count_facts(out, &format!("{{}} from `{name}` failed"), &format!("failed({name})"), producer.failed());
    }
}

fn add_partition_facts(out: &mut DraftSuggestions, world: &World, tp: &TopicPartition) {
    let Some(info) = world.partition(tp) else { return };
    for broker in &info.replicas {
        add_fact(out, format!("broker {broker} leads `{tp}`"), format!("leader({tp}) = {broker}"));
    }
    add_fact(out, format!("`{tp}` has no leader"), format!("leader({tp}) = none"));
    if info.replicas.len() > 1 {
        let (replica_count, isr_count) = (info.replicas.len(), info.isr.len());
        let set: Vec<String> = info.isr.iter().map(ToString::to_string).collect();
        let replicas = if isr_count == replica_count {
            "all replicas".to_owned()
        } else {
            format!("{isr_count} of {replica_count} replicas")
        };
        add_fact(out, format!("the ISR of `{tp}` has {replicas}"), format!("isr({tp}) = {{{}}}", set.join(",")));
    }
    if let Some(log) = info.leader.and_then(|leader| world.replica(leader, tp)) {
        let end = u64::try_from(log.log_end_offset()).unwrap_or_default();
        add_count_facts(out, &format!("`{tp}` has {{}}"), &format!("leo({tp})"), end);
    }
}

/// Adds statements about lost acknowledged records. The loss guarantee notices only after other records take their
/// offsets. With a single partition, comparing counts shows the loss immediately.
fn add_loss_facts(out: &mut DraftSuggestions, world: &World, partitions: &[TopicPartition]) {
    let acked: Vec<String> = world.producers().map(|(_, it)| format!("acked({})", it.name())).collect();
    let (subject, lost, safe) = match partitions {
        [tp] if !acked.is_empty() => {
            let total = acked.join(" + ");
            (format!("`{tp}`"), format!("{total} > leo({tp})"), format!("{total} <= leo({tp})"))
        }
        _ => ("the cluster".to_owned(), "lost() > 0".to_owned(), "lost() = 0".to_owned()),
    };
    add_fact(out, format!("{subject} lost an acknowledged record"), lost);
    add_fact(out, format!("{subject} has every acknowledged record"), safe);
}

/// Adds statements about who is in each group and who owns which partitions, compared with `before`.
fn add_member_facts(out: &mut DraftSuggestions, before: &World, world: &World, partitions: &[TopicPartition]) {
    let set = |names: &[String]| format!("{{{}}}", names.join(","));
    let names = |partitions: &[TopicPartition]| set(&partitions.iter().map(ToString::to_string).collect::<Vec<_>>());
    for group in world.groups() {
        let id = &group.id;
        let members = |world: &World| -> Vec<String> {
            world.group(id).iter().flat_map(|group| &group.members).map(|member| member.client.to_string()).collect()
        };
        let (old_members, new_members) = (members(before), members(world));
        let mut all_members = old_members.clone();
        all_members.extend(new_members.iter().filter(|name| !old_members.contains(name)).cloned());
        for (n, name) in all_members.iter().enumerate().filter(|_| all_members.len() <= MAX_MEMBERS) {
            // A predicate can't test for one element of a set, so it lists every set that has it, or doesn't.
            let any_set = |bit: usize| {
                let subset = |mask: usize| {
                    let names = all_members.iter().enumerate().filter(|(at, _)| mask >> at & 1 == 1);
                    format!("members({id}) = {}", set(&names.map(|(_, name)| name.clone()).collect::<Vec<_>>()))
                };
                (0..1 << all_members.len())
                    .filter(|mask| mask >> n & 1 == bit)
                    .map(subset)
                    .collect::<Vec<_>>()
                    .join(" or ")
            };
            let mut add = |verb: &str, predicate| add_fact(out, format!("`{name}` {verb} the group `{id}`"), predicate);
            match requests_since(before, "LeaveGroup", name) {
                _ if !old_members.contains(name) => {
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
        let any_rejoined = old_members.iter().any(|name| has_rejoined(before, world, id, name));
        let suffix = if any_rejoined { " at the end" } else { "" };
        if let Some(generation) = before.group(id).map(|group| group.generation) {
            add_fact(out, format!("`{id}` rebalanced"), format!("generation({id}) > {generation}"));
            add_fact(out, format!("`{id}` did not rebalance"), format!("generation({id}) = {generation}"));
        }
        if all_members.len() > 1 {
            add_fact(out, format!("`{id}` has no members"), format!("members({id}) = {{}}"));
            add_fact(
                out,
                format!("`{id}` has the same members{suffix}"),
                format!("members({id}) = {}", set(&old_members)),
            );
        }
        for name in &all_members {
            let old_assignment =
                before.consumer(name).map(|it| it.assigned()).filter(|old_assignment| !old_assignment.is_empty());
            let assignment = world.consumer(name).map(|it| it.assigned()).unwrap_or_default();
            let mut owns = |verb: &str, owned: &[TopicPartition]| {
                let predicate = format!("assigned({name}) = {}", names(owned));
                if out.facts.iter().all(|fact| fact.predicate != predicate) {
                    add_fact(out, format!("`{name}` {verb}{suffix}"), predicate);
                }
            };
            // A consumer that has dropped out doesn't learn that it lost its partitions until it polls again.
            if new_members.contains(name) {
                owns("owns no partitions", &[]);
                let topic = assignment.iter().chain(old_assignment.iter().flatten()).next().map(|tp| &tp.topic);
                let topic_partitions: Vec<_> =
                    partitions.iter().filter(|tp| Some(&tp.topic) == topic).cloned().collect();
                owns("owns every partition", &topic_partitions);
                if let Some(old_assignment) = old_assignment.as_ref().filter(|_| !any_rejoined) {
                    owns("still owns the same partitions", old_assignment);
                }
                owns(&format!("owns {}", names(&assignment).trim_matches(['{', '}']).replace(',', ", ")), &assignment);
            }
            if let Some(predicate) = requests_since(before, "LeaveGroup", name).filter(|_| !any_rejoined) {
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
fn add_group_facts(out: &mut DraftSuggestions, before: &World, world: &World) {
    for group in world.groups() {
        let id = &group.id;
        let (duplicates, skipped) =
            (before.duplicates(id), before.unprocessed(id).max(skipped_at_start(world.guarantee_state(), id)));
        add_fact(out, format!("`{id}` processed a record twice"), format!("duplicates({id}) > {duplicates}"));
        add_fact(out, format!("`{id}` processed no record twice"), format!("duplicates({id}) = {duplicates}"));
        add_fact(out, format!("`{id}` skipped a record"), format!("unprocessed({id}) > {skipped}"));
    }
}

/// Adds statements about how long each client stalled, so that a lesson can ask "How long?".
fn add_stall_facts(out: &mut DraftSuggestions, before: &World, world: &World) {
    let stalls = episodes(world).episodes.into_iter().flat_map(|episode| episode.stalls);
    let mut stalls = Vec::from_iter(stalls.filter(|stall| stall.end.is_none_or(|end| end > before.now())));
    stalls.order_by_key(|stall| stall.client.clone());
    stalls.dedup_by(|a, b| a.client == b.client);

    for Stall { client, kind, .. } in stalls {
        let (subject, call) = (format!("`{client}` couldn't {}", kind.verb()), format!("longest-stall({client})"));
        for (words, from, until) in STALL_LENGTHS {
            let bounds =
                from.map(|it| format!("{call} >= {it}s")).into_iter().chain(until.map(|it| format!("{call} < {it}s")));
            add_fact(out, format!("{subject} for {words}"), Vec::from_iter(bounds).join(" and "));
        }
        out.figures.push((format!("how long {subject}"), format!("{{{call}}}")));
    }
}

/// Adds the subjects that have known causes, most unusual first, and the views that the stage can show.
fn add_causes_and_stages(out: &mut DraftSuggestions, causes: &Causes, world: &World, partitions: &[TopicPartition]) {
    let mut subjects: Vec<(String, About)> = Vec::new();
    let lost = About::first_loss(world);
    subjects.extend(lost.map(|lost| ("the lost record".into(), lost)));
    let groups = world.groups();
    for group in &groups {
        let id = &group.id;
        subjects.push((format!("the records `{id}` read twice"), About::ReadTwice(id.clone())));
        subjects.push((format!("the records `{id}` never read"), About::NeverRead(id.clone())));
    }
    for tp in partitions {
        subjects.push((format!("a rejected write to `{tp}`"), About::Refusal(tp.clone())));
        subjects.push((format!("the leader of `{tp}`"), About::Leader(tp.clone())));
        subjects.push((format!("the ISR of `{tp}`"), About::Isr(tp.clone())));
    }
    subjects.extend(
        groups
            .iter()
            .map(|group| (format!("the partition assignment of `{}`", group.id), About::Group(group.id.clone()))),
    );
    let consumers = world.consumers().map(|(_, it)| it.name());
    subjects.extend(consumers.map(|name| (format!("the records `{name}` received"), About::Received(name.into()))));
    let producers = world.producers().map(|(_, it)| it.name());
    subjects.extend(producers.map(|name| (format!("the last write from `{name}`"), About::Sent(name.into()))));
    subjects.push(("the active controller".into(), About::Controller));
    let is_known = |about: &About| causes.explain(about, world).is_some_and(|why| !why.causes.is_empty());
    let known = subjects.into_iter().filter(|(_, about)| is_known(about));
    out.chains = known.map(|(label, about)| (label, about.to_string())).collect();
    let topics = world.topics().into_iter().filter(|topic| !topic.name.starts_with('_'));
    out.stages =
        topics.map(|topic| (format!("the records in `{}`", topic.name), format!("topic:{}", topic.name))).collect();
    out.stages.extend(
        partitions.iter().map(|tp| (format!("the brokers and their replicas of `{tp}`"), format!("partition:{tp}"))),
    );
    out.stages.extend(groups.iter().map(|group| (format!("the group `{}`", group.id), format!("group:{}", group.id))));
}
