//! Formats the counts, settings, and errors below a lesson's cluster. An author chooses which ones appear, but every value
//! comes from the world.

use super::Observer;
use super::details::{Counter, WantedDetails};
use crate::base::{HostId, SimDuration};
use crate::cluster::config_defs::{broker_config, topic_config};
use crate::queries::{catalog, effective_setting};
use crate::sim::{World, monitoring};
use std::sync::Arc;
use terrarium_clients::client::{GroupProtocol, OnFailure};
use terrarium_model::forms::Owner;
use terrarium_model::scene::{Readout, Role, Tone, is_system_topic};
use terrarium_model::text::{count, format_duration};
use terrarium_sim::check::skipped_uncommitted;

const MAX_ERROR_LEN: usize = 110;

/// How long the `impact` keyword shows a running client's error.
const RECENT_ERROR_WINDOW: SimDuration = SimDuration::from_secs(5);

/// Returns whether a `cast` word names a config of a client, a topic, or a broker.
pub(crate) fn is_setting(word: &str) -> bool {
    let is_config_of = |owner: Owner| catalog(&owner).configs.iter().any(|config| config.name == word);
    word.contains('.')
        && (topic_config(word).is_some()
            || broker_config(word).is_some()
            || is_config_of(Owner::Producer("".into()))
            || is_config_of(Owner::Consumer("".into())))
}

pub(super) fn readout(text: String, tone: Tone) -> Readout {
    Readout { text, tone, value: None, subjects: Vec::new(), is_for_verdict: false, is_for_prediction: false }
}

/// Returns a readout that starts with the names of its subjects.
pub(super) fn readout_about(subjects: &[Arc<str>], text: &str, tone: Tone) -> Readout {
    Readout { subjects: subjects.into(), ..readout(format!("{}: {text}", subjects.join(", ")), tone) }
}

impl Observer {
    pub(super) fn readouts(&self, world: &World, wanted: &WantedDetails) -> Vec<Readout> {
        let mut readouts = self.settings.clone();
        readouts.extend(self.cause_readouts(world, wanted));
        readouts.extend(wanted.counters.iter().filter_map(|counter| self.counter_readout(counter, world)));
        for id in self.scene.groups.keys().filter(|_| wanted.has("history")) {
            let call = format!("duplicates({id})");
            if wanted.counters.iter().all(|counter| counter.call != call) {
                readouts.extend(self.format_counter(&call, world.duplicates(id).to_string(), true));
            }
        }
        for id in
            self.scene.groups.keys().filter(|id| wanted.counters.iter().any(|it| it.call == format!("skipped({id})")))
        {
            if let pending @ 1.. = skipped_uncommitted(world.guarantee_state(), id) {
                let text = format!("{pending} skipped since the last commit");
                readouts.push(Readout { is_for_verdict: true, ..readout(text, Tone::Bad) });
            }
        }
        let policy = |topic: &Arc<str>| effective_setting(world, &Owner::Topic(topic.clone()), "cleanup.policy");
        let mut policies = self.scene.topics.keys().filter(|topic| !is_system_topic(topic)).filter_map(policy);
        if wanted.has("segments") && policies.any(|policy| policy.contains("compact")) {
            readouts.push(readout("The cleaner only compares closed segments".into(), Tone::Quiet));
        }
        if wanted.has("stranded") && !self.scene.transactions.is_empty() {
            readouts.push(readout("The database is outside the transaction".into(), Tone::Quiet));
        }
        if wanted.has("impact") {
            readouts.extend(self.impact_readouts(world));
        }
        readouts.extend(self.error_readouts(world));
        readouts
    }

    fn impact_readouts(&self, world: &World) -> Vec<Readout> {
        let mut readouts = Vec::new();
        for (client, (quota, until)) in &self.digest.details.throttled {
            if world.now() < *until + RECENT_ERROR_WINDOW {
                readouts.push(readout_about(std::slice::from_ref(client), &format!("throttled ({quota})"), Tone::Warn));
            }
        }
        for (host, producer) in world.producers() {
            if producer.pending() > 1 && monitoring::writes(world, host).latency > Some(SimDuration::from_secs(1)) {
                readouts.push(readout_about(
                    &[producer.name().into()],
                    &format!("{} records waiting", producer.pending()),
                    Tone::Warn,
                ));
            }
        }
        for id in self.scene.groups.keys() {
            let totals = [("duplicates", world.duplicates(id)), ("unprocessed", monitoring::missing(world, id))];
            let totals = totals.into_iter().filter(|(_, total)| *total > 0);
            readouts.extend(
                totals
                    .filter_map(|(name, total)| self.format_counter(&format!("{name}({id})"), total.to_string(), true))
                    .map(|it| Readout { value: None, ..it }),
            );
        }
        for tp in self.scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic)) {
            let start = self.scene.foremost_replica(tp).map(|log| log.start).filter(|start| *start > 0);
            readouts.extend(
                start.map(|start| readout(format!("P{}: deleted before offset {start}", tp.partition), Tone::Warn)),
            );
        }
        readouts
    }

    fn counter_readout(&self, counter: &Counter, world: &World) -> Option<Readout> {
        // Most calls aren't counters, and evaluating them on every frame would be wasted.
        self.format_counter(&counter.call, String::new(), false)?;
        let value = counter.expression.resolve(world).ok().filter(|value| value != "none")?;
        let readout = self.format_counter(&counter.call, value.clone(), counter.is_predicted)?;
        let readout = Readout { is_for_prediction: !counter.is_in_challenge, ..readout };
        // A record that goes to a retry or dead-letter topic isn't dropped.
        let group = counter.call.strip_prefix("unprocessed(").and_then(|it| it.strip_suffix(')'));
        Some(match group.filter(|group| value != "0" && world.skipped(group) == 0 && forwards_failures(world, group)) {
            Some(group) => Readout { text: format!("{group} set {value} aside"), tone: Tone::Plain, ..readout },
            None => readout,
        })
    }

    /// Formats a function's value. Returns `None` for a function that the rest of the picture shows.
    fn format_counter(&self, call: &str, value: String, is_predicted: bool) -> Option<Readout> {
        let (function, argument) = call.strip_suffix(')')?.split_once('(')?;
        let group = if self.scene.groups.len() > 1 { format!("{argument}: ") } else { String::new() };
        let (text, tone) = match function {
            "duplicates" if self.wants("replay") && value != "0" => (format!("{group}{value} replayed"), Tone::Plain),
            "duplicates" => (format!("{group}{}", count(value.parse().unwrap_or(0), "duplicate")), Tone::Bad),
            "unprocessed" => (format!("{group}{value} never processed"), Tone::Bad),
            "skipped" => (format!("{group}{value} skipped"), Tone::Bad),
            "revoked" if !group.is_empty() => (format!("{group}{value} revoked"), Tone::Warn),
            "revoked" => {
                let names: Vec<String> =
                    self.digest.details.revoked.iter().map(|tp| format!("P{}", tp.partition)).collect();
                (format!("{value} revoked: {}", names.join(" ")), Tone::Warn)
            }
            "redelivered" => (format!("{group}Redeliveries: {value}"), Tone::Warn),
            "open-transactions" => (format!("Open transactions: {value}"), Tone::Warn),
            "slowest-ack" if self.scene.producers.get(argument).is_some_and(|it| it.pending > 0) => {
                (format!("{argument}: slowest ack so far: {value}"), Tone::Quiet)
            }
            "slowest-ack" => (format!("{argument}: slowest ack took {value}"), Tone::Plain),
            "longest-stall" => (format!("{argument}: longest stall: {value}"), Tone::Plain),
            "unrouted" => (format!("{argument}: {value} sent to any partition"), Tone::Warn),
            "keyed" => (format!("{argument}: {value} with a key"), Tone::Warn),
            "config" => {
                let name = argument.rsplit(", ").next()?;
                (format!("{name}={}", if name == "acks" && value == "-1" { "all" } else { &value }), Tone::Quiet)
            }
            "requests" => {
                let producer = argument.strip_prefix("Produce, ")?;
                (format!("{producer}: {}", count(value.parse().unwrap_or(0), "Produce request")), Tone::Plain)
            }
            "lag" if self.is_lag_already_shown(argument) => (String::new(), Tone::Quiet),
            "lag" if !argument.contains(',') => (format!("{argument}: total lag {value}"), Tone::Quiet),
            "delivered" => (format!("{argument}: {value} received"), Tone::Quiet),
            "worked" => (format!("{argument}: {value} processed"), Tone::Quiet),
            "acked" if self.scene.producers.get(argument).is_some_and(|it| it.acks == 0) => {
                (format!("{argument}: {value} sent"), Tone::Quiet)
            }
            "acked" => (format!("{argument}: {value} acked"), Tone::Quiet),
            _ => return None,
        };
        // A client's own counters start over with its process. Its card has all of them but the number of requests.
        let client = argument.trim_start_matches("Produce, ");
        let mut hosts = self.scene.hosts.iter().filter(|(_, host)| *host.name == *client);
        let has_restarted = hosts.any(|(id, _)| self.digest.clients.has_restarted(HostId(*id)));
        let text = match function {
            "delivered" | "worked" | "acked" if has_restarted => return None,
            "requests" if has_restarted => format!("{text} since its restart"),
            _ => text,
        };

        let is_harmful = matches!(tone, Tone::Bad | Tone::Warn);
        let text = if is_harmful && value == "0" { String::new() } else { text };
        Some(Readout {
            value: Some((call.into(), value)),
            is_for_verdict: tone == Tone::Quiet || function != "duplicates" && !is_predicted,
            ..readout(text, tone)
        })
    }

    fn wants(&self, word: &str) -> bool {
        self.digest.details.wanted.as_ref().is_some_and(|wanted| wanted.has(word))
    }

    /// Returns whether a group's whole lag is already next to its only partition.
    fn is_lag_already_shown(&self, group: &str) -> bool {
        self.wants("commits")
            && self.scene.groups.len() == 1
            && self.scene.groups.get(group).is_some_and(|group| group.committed.len() == 1)
    }

    /// Returns each client's last error, and the newest tool's.
    fn error_readouts(&self, world: &World) -> Vec<Readout> {
        let newest_tool = self.scene.hosts.iter().rfind(|(_, view)| view.role == Role::Tool).map(|(host, _)| *host);
        let mut clients_by_error: Vec<(Vec<Arc<str>>, String)> = Vec::new();
        for (host, view) in self.scene.hosts.iter().filter(|(host, _)| !terrarium_model::scene::is_real_client(**host))
        {
            let recorded_error =
                self.digest.details.errors.iter().find(|(own, ..)| own.0 == *host).map(|(.., error)| &**error);
            let error = match view.role {
                Role::Tool => {
                    world.tool_output(HostId(*host)).filter(|_| newest_tool == Some(*host)).and_then(|output| {
                        let printed = output.stdout.lines().find_map(|line| line.strip_prefix("Error: "));
                        printed.or((output.exit != 0).then(|| output.reason()))
                    })
                }
                _ => recorded_error.or_else(|| world.last_error(&view.name).flatten()),
            };
            let Some(error) = error.map(shorten_error) else { continue };
            // A client that is still running may have recovered.
            let may_have_recovered = recorded_error.is_none() && view.role != Role::Tool && view.process.is_up();
            let is_recent = self
                .digest
                .details
                .failed_at
                .get(&HostId(*host))
                .is_some_and(|at| world.now().since(*at) <= RECENT_ERROR_WINDOW);
            if may_have_recovered && !is_recent && self.wants("impact") {
                continue;
            }
            let error = if may_have_recovered { format!("{error} (last error)") } else { error };
            match clients_by_error.iter_mut().find(|(_, known)| *known == error) {
                Some((names, _)) => names.push(view.name.clone()),
                None => clients_by_error.push((vec![view.name.clone()], error)),
            }
        }
        clients_by_error.iter().map(|(names, error)| readout_about(names, error, Tone::Bad)).collect()
    }

    /// Returns the settings that the cast names. Owners that have the same value share a readout.
    pub(super) fn setting_readouts(&self, world: &World, wanted: &WantedDetails) -> Vec<Readout> {
        let clients = self.scene.hosts.values().filter_map(|host| match host.role {
            Role::Producer => Some((host.name.clone(), Owner::Producer(host.name.clone()))),
            Role::Consumer => Some((host.name.clone(), Owner::Consumer(host.name.clone()))),
            _ => None,
        });
        let topics = self.scene.topics.keys().filter(|topic| !is_system_topic(topic));
        let owners: Vec<_> = clients.chain(topics.map(|topic| (topic.clone(), Owner::Topic(topic.clone())))).collect();
        let mut readouts = Vec::new();
        for word in wanted.words.iter().filter(|word| word.contains('.') || *word == "work") {
            let is_uniform = || {
                let mut values = owners.iter().filter_map(|(_, owner)| effective_setting(world, owner, word));
                let first = values.next();
                values.all(|value| Some(value) == first)
                    && world.consumers().all(|(_, it)| it.config().group_protocol != GroupProtocol::Consumer)
            };
            let text = |owner: &Owner| match owner {
                Owner::Consumer(name) if word == "work" => {
                    Some(format!("{} per record", format_duration(world.consumer(name)?.config().application.work)))
                }
                // With KIP-848, the coordinator assigns the partitions.
                Owner::Consumer(name)
                    if word == "partition.assignment.strategy"
                        && world.consumer(name)?.config().group_protocol == GroupProtocol::Consumer =>
                {
                    Some("group.protocol=consumer".into())
                }
                Owner::Consumer(_) if word == "partition.assignment.strategy" => {
                    effective_setting(world, owner, word).map(|list| format_assignors(&list, is_uniform()))
                }
                _ => effective_setting(world, owner, word).map(|value| format_setting(word, &value)),
            };
            let mut values: Vec<(Vec<Arc<str>>, String)> = Vec::new();
            for (name, text) in owners.iter().filter_map(|(name, owner)| Some((name.clone(), text(owner)?))) {
                match values.iter_mut().find(|(_, known)| *known == text) {
                    Some((names, _)) => names.push(name),
                    None => values.push((vec![name], text)),
                }
            }
            let shared = match &values[..] {
                [] => self.scene.brokers.keys().next().and_then(|id| text(&Owner::Broker(*id))),
                [(_, text)] if word != "work" => Some(text.clone()),
                _ => None,
            };
            match shared {
                Some(text) => readouts.push(readout(text, Tone::Quiet)),
                None => readouts.extend(values.iter().map(|(names, text)| readout_about(names, text, Tone::Quiet))),
            }
        }
        readouts
    }
}

fn forwards_failures(world: &World, group: &str) -> bool {
    let mut members = world.consumers().filter(|(_, it)| it.group() == Some(group));
    members.any(|(_, it)| matches!(it.config().application.on_failure, OnFailure::Forward(_) | OnFailure::Divert(_)))
}

/// Formats a consumer's assignors. The group is sure to use the first one only if every member has the same list, but
/// any eager assignor in the list makes this consumer rebalance eagerly.
fn format_assignors(list: &str, is_uniform: bool) -> String {
    let classes: Vec<&str> = list.split(',').map(|class| class.rsplit('.').next().unwrap_or(class).trim()).collect();
    match classes.iter().position(|class| *class != "CooperativeStickyAssignor") {
        Some(eager) if classes.len() > 1 && (eager > 0 || !is_uniform) => {
            format!("{} listed, so eager", classes[eager])
        }
        _ if classes[0] == "CooperativeStickyAssignor" => classes[0].into(),
        _ => format!("{} (eager: revokes everything)", classes[0]),
    }
}

/// Formats a config. A list of Java classes is too long for that, and its first class says enough.
fn format_setting(name: &str, value: &str) -> String {
    match value.split(',').next().and_then(|first| first.rsplit_once('.')) {
        Some((package, class)) if package.starts_with("org.apache.kafka.") => class.into(),
        _ => format!("{name}={value}"),
    }
}

/// Returns an error's first sentence, without the name of its Java class.
fn shorten_error(error: &str) -> String {
    let message = error.rsplit("Exception: ").next().unwrap_or(error);
    let message = message.trim_start_matches("Error while executing topic command : ");
    // A `FetchPosition` is long, and only its offset matters.
    let position = message
        .split_once("FetchPosition{offset=")
        .and_then(|(before, rest)| Some([before, rest.split(',').next()?, rest.rsplit('}').next()?].concat()));
    let message = position.as_deref().unwrap_or(message);
    let sentence = message.split(". ").next().unwrap_or(message).trim_end_matches('.');
    if sentence.chars().count() <= MAX_ERROR_LEN {
        return sentence.replace(" @", " at offset ");
    }
    let prefix: String = sentence.chars().take(MAX_ERROR_LEN).collect();
    let whole_words = prefix.rsplit_once(' ').map_or(&*prefix, |(whole_words, _)| whole_words);
    prefix.rsplit_once(", ").map_or_else(|| format!("{whole_words}…"), |(clause, _)| clause.into())
}

#[cfg(test)]
mod tests {
    use super::format_assignors;

    #[test]
    fn an_assignor_that_the_group_may_not_use_is_only_called_listed() {
        let (range, cooperative) = ("a.RangeAssignor", "a.CooperativeStickyAssignor");
        let default = format!("{range},{cooperative}");
        assert_eq!(format_assignors(&default, true), "RangeAssignor (eager: revokes everything)");
        assert_eq!(format_assignors(&default, false), "RangeAssignor listed, so eager");
        assert_eq!(format_assignors(&format!("{cooperative}, {range}"), true), "RangeAssignor listed, so eager");
        assert_eq!(format_assignors(cooperative, false), "CooperativeStickyAssignor");
        assert_eq!(format_assignors(range, false), "RangeAssignor (eager: revokes everything)");
    }
}
