//! Explains broker fencing and unfencing, controller elections, and topic creation and deletion.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use super::zookeeper::service_change;
use crate::base::format::plural;
use crate::base::{EventId, SimDuration, SimTime, Sort};
use crate::machine::Fact;
use crate::script::{Fault, Statement};
use crate::wire::{ApiKey, ErrorCode};
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::{count, format_duration, format_ids};

impl Explainer<'_> {
    /// Explains why a broker was fenced.
    pub(super) fn explain_fencing(&self, event: &PastEvent, broker: i32) -> Vec<Cause> {
        self.explain_fencings(&[(event, broker)])
    }

    /// Explains why brokers were fenced, by a controlled shutdown or an expired session. Brokers that were fenced
    /// together share a sentence.
    pub(super) fn explain_fencings(&self, fencings: &[(&PastEvent, i32)]) -> Vec<Cause> {
        let mut causes = Vec::new();
        let mut expired = Vec::new();
        for (event, broker) in fencings {
            let shutdown_request = self.facts_before(event.id).find_map(|(event, fact)| match fact {
                Fact::BrokerUnfenced { broker: other } if other == broker => Some(None),
                Fact::ControlledShutdown { broker: other } if other == broker => Some(Some(event)),
                _ => None,
            });
            match shutdown_request.flatten() {
                Some(shutdown_request) => causes.extend(self.explain_controlled_shutdown(shutdown_request, *broker)),
                None => match self.explain_graceful_exit(event, *broker) {
                    Some(exit_causes) => causes.extend(exit_causes),
                    None => expired.push((*event, *broker)),
                },
            }
        }
        causes.extend(self.explain_expired_sessions(&expired));
        if let Some((last, _)) = fencings.last() {
            let ids: Vec<i32> = fencings.iter().map(|(_, broker)| *broker).collect();
            let text = format!("{} fenced {}.", self.controller_subject(last.host), format_brokers(&ids));
            causes.push(Cause::new(last.id, last.at, CauseKind::Event, text));
        }
        causes
    }

    /// Explains why the controller got no heartbeats from these brokers.
    fn explain_expired_sessions(&self, fencings: &[(&PastEvent, i32)]) -> Vec<Cause> {
        let mut causes = Vec::new();
        let Some((event, _)) = fencings.last() else { return causes };
        let Some(controller) = event.host else { return causes };
        for (event, broker) in fencings {
            causes.extend(
                self.broker_host(*broker)
                    .map_or_else(Vec::new, |host| self.explain_silence(host, controller, event.id)),
            );
        }
        // A new controller restarts every broker's session timeout.
        let active = self.facts_before(event.id).find(|(_, fact)| matches!(fact, Fact::ControllerActive { .. }));
        let activation = active.map_or((EventId(0), SimTime::ZERO), |(active, _)| (active.id, active.at));
        let last_heartbeat = |broker: i32| {
            let hosts = (self.broker_host(broker)?, controller);
            self.messages.last_received(hosts, Some(ApiKey::BrokerHeartbeat), (activation.0, event.id))
        };
        let since = fencings.iter().filter_map(|(_, broker)| last_heartbeat(*broker)).min();
        if since.is_none() && activation.0 > EventId(0) {
            causes.extend(self.explain_event(activation.0));
            let text = "The new controller restarted every broker’s session timeout.";
            causes.push(Cause::new(activation.0, activation.1, CauseKind::Event, text));
            causes.sort_and_dedup();
        }
        let since = since.unwrap_or(activation);
        let (subject, ids) =
            (self.controller_subject(event.host), fencings.iter().map(|(_, broker)| *broker).collect::<Vec<_>>());
        let text = format!(
            "{subject} got no heartbeat from {} for {}.",
            format_brokers(&ids),
            format_duration(event.at.since(since.1))
        );
        let setting = self.node_setting("broker.session.timeout.ms", self.node_id(event), event.id);
        causes.push(self.missing_cause(since, event, &causes, text).with(setting));
        causes
    }

    /// Returns the `node.id` of an event's host.
    pub(super) fn node_id(&self, event: &PastEvent) -> i32 {
        self.node_id_of_host(event.host)
    }

    /// Explains a broker's request for a controlled shutdown.
    pub(super) fn explain_controlled_shutdown(&self, event: &PastEvent, broker: i32) -> Vec<Cause> {
        let mut causes: Vec<Cause> = self.stop_command(broker, event.id).into_iter().collect();
        let text = format!("Broker {broker} asked {} for a controlled shutdown.", self.controller_name(event.host));
        let setting = self.node_setting("controlled.shutdown.enable", broker, event.id);
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        causes
    }

    /// Explains the graceful shutdown of a broker that led no partitions. The controller fences it at its last
    /// heartbeat, long before its session would expire.
    fn explain_graceful_exit(&self, event: &PastEvent, broker: i32) -> Option<[Cause; 2]> {
        let command = self.stop_command(broker, event.id)?;
        let hosts = (self.broker_host(broker)?, event.host?);
        let (last, at) = self.messages.last_received(hosts, Some(ApiKey::BrokerHeartbeat), (EventId(0), event.id))?;
        let session = self.node_setting("broker.session.timeout.ms", self.node_id(event), event.id).value?;
        if event.at.since(at) >= SimDuration::from_millis(session.parse().ok()?) {
            return None;
        }
        let text = format!("Broker {broker} told {} that it was shutting down.", self.controller_name(event.host));
        let setting = self.node_setting("controlled.shutdown.enable", broker, event.id);
        Some([command, Cause::new(last, at, CauseKind::Event, text).with(setting)])
    }

    /// Returns the last command that shut a broker down gracefully.
    pub(super) fn stop_command(&self, broker: i32, before: EventId) -> Option<Cause> {
        self.command_before(before, |statement| match statement {
            Statement::Fault(Fault::Stop(node)) => self.host_of(node, before) == self.broker_host(broker),
            _ => false,
        })
    }

    /// Explains why a broker was unfenced.
    pub(super) fn explain_unfencing(&self, event: &PastEvent, broker: i32) -> Vec<Cause> {
        let mut causes = self.broker_host(broker).map_or_else(Vec::new, |host| self.explain_recovery(host, event.id));
        let subject = self.controller_subject(event.host);
        let text = format!("{subject} unfenced broker {broker} because it had caught up on the metadata log.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why the active controller changed.
    pub(super) fn explain_controller_election(&self, event: &PastEvent, epoch: i32) -> Vec<Cause> {
        let subject = self.controller_subject(event.host);
        let mut causes = Vec::new();
        if let Some((previous, host)) =
            self.active_controller(event.id).filter(|host| Some(*host) != event.host).zip(event.host)
        {
            causes = self.explain_silence(previous, host, event.id);
            let previous_name = self.controller_name(Some(previous));
            if let Some(last_contact) = self.messages.last_received((previous, host), None, (EventId(0), event.id)) {
                let noticed = self.facts_before(event.id).take_while(|(event, _)| event.id > last_contact.0).filter(
                    |(other, fact)| {
                        other.host == event.host
                            && matches!(fact, Fact::QuorumRole { role, .. } if &**role == "Prospective")
                    },
                );
                if let Some((noticed, _)) = noticed.last() {
                    let text = format!(
                        "{subject} didn’t hear from {previous_name} for {}.",
                        format_duration(noticed.at.since(last_contact.1))
                    );
                    let setting =
                        self.node_setting("controller.quorum.fetch.timeout.ms", self.node_id(event), event.id);
                    causes.push(self.missing_cause(last_contact, noticed, &causes, text).with(setting));
                }
            }
        }
        let text = format!(
            "A majority voted for {}, so it became the active controller in epoch {epoch}.",
            self.controller_name(event.host)
        );
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a topic was created or deleted, either by a tool or at a client's request.
    pub(super) fn explain_topic_change(&self, event: &PastEvent, topic: &str) -> Vec<Cause> {
        let names_topic = |statement: &Statement| match statement {
            Statement::Tool(tool) => tool.tool == "kafka-topics" && tool.args.iter().any(|word| word == topic),
            _ => false,
        };
        let mut causes: Vec<Cause> = self.command_before(event.id, names_topic).into_iter().collect();
        let is_created =
            matches!(&event.kind, PastEventKind::Fact(fact) if matches!(**fact, Fact::TopicCreated { .. }));
        let store = if self.has_zookeeper() { "ZooKeeper" } else { "the metadata log" };
        let text = format!("{} recorded the change in {store}.", self.controller_subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        if !is_created {
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, format!("Topic {topic} was deleted.")));
            return causes;
        }
        // In ZooKeeper mode, the partitions' znodes are created after the topic's.
        let until = event.at + SimDuration::from_secs(if self.has_zookeeper() { 5 } else { 0 });
        let new_partitions = self.after(event.id).take_while(|other| other.at <= until).filter(|other| match &other.kind {
            PastEventKind::Fact(fact) => {
                matches!(&**fact, Fact::PartitionChanged { partition, partition_epoch: 0, .. } if *partition.topic == *topic)
            }
            _ => false,
        });
        let text = format!("Topic {topic} was created with {}.", count(new_partitions.count() as i64, "partition"));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a broker failed to create a topic automatically.
    pub(super) fn explain_topic_not_created(&self, event: &PastEvent, fact: &Fact) -> Vec<Cause> {
        let Fact::TopicNotCreated { topic, error, message } = fact else { return Vec::new() };
        let mut causes = Vec::new();
        if *error == ErrorCode::INVALID_REPLICATION_FACTOR {
            let name = match &**topic {
                "__consumer_offsets" => "offsets.topic.replication.factor",
                _ => "default.replication.factor",
            };
            let (usable, fencings) = self.brokers_in_service(event.id);
            causes.extend(fencings.into_iter().flat_map(|(event, _)| self.explain_event(event.id)));
            let text = format!("Only {} available.", count_with_verb(usable, "broker"));
            let setting = self.node_setting(name, self.node_id(event), event.id);
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        }
        let text = match causes.is_empty() {
            true => format!("Topic {topic} couldn’t be created: {}.", message.trim_end_matches('.')),
            false => format!("Topic {topic} couldn’t be created."),
        };
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Returns how many brokers are in service at an event, and when each of the others was fenced.
    fn brokers_in_service(&self, id: EventId) -> (usize, Vec<(&PastEvent, i32)>) {
        let mut seen: Vec<(i32, Option<&PastEvent>)> = Vec::new();
        for (event, fact) in self.facts_before(id) {
            let Some((broker, is_in_service)) = service_change(fact) else { continue };
            let fenced = (!is_in_service).then_some(event);
            if seen.iter().all(|(known, _)| *known != broker) {
                seen.push((broker, fenced));
            }
        }
        let usable = seen.iter().filter(|(_, fenced)| fenced.is_none()).count();
        (usable, seen.into_iter().rev().filter_map(|(broker, fenced)| Some((fenced?, broker))).collect())
    }
}

/// Formats broker IDs as `broker 2` or `brokers 1 and 3`.
pub(super) fn format_brokers(ids: &[i32]) -> String {
    let mut ids = ids.to_vec();
    ids.order();
    format!("{} {}", plural(ids.len() as i64, "broker", "brokers"), format_ids(&ids))
}

/// Formats a count as `1 broker is` or `2 brokers are`.
pub(super) fn count_with_verb(n: usize, noun: &str) -> String {
    format!("{} {}", count(n as i64, noun), plural(n as i64, "is", "are"))
}

/// Sorts causes by time and removes duplicates.
pub(super) trait SortCauses {
    fn sort_and_dedup(&mut self);
}

impl SortCauses for Vec<Cause> {
    fn sort_and_dedup(&mut self) {
        // A command comes before its effects, even at the same timestamp.
        self.order_by_key(|cause| {
            (cause.at, if cause.kind == CauseKind::Command { cause.id } else { EventId(u64::MAX) })
        });
        let mut kept: Vec<Cause> = Vec::with_capacity(self.len());
        for cause in self.drain(..) {
            if !kept.contains(&cause) {
                kept.push(cause);
            }
        }
        *self = kept;
    }
}
