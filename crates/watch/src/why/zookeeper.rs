//! Explains changes in ZooKeeper mode, where the controller acts only after a session ends, a znode is deleted, and a
//! watch fires.

use super::cluster::SortCauses;
use super::cluster::format_brokers;
use super::explainer::{Explainer, PartitionState, PastEvent, PastEventKind};
use crate::base::{EventId, HostId, SimTime, Sort};
use crate::machine::{Fact, ZooKeeperFact};
use crate::narrate::{broker_of, registration};
use crate::wire::zookeeper::WatchKind;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::scene::{BROKERS_ZNODE, CONTROLLER_ZNODE, ZnodeChange};
use terrarium_model::text::format_duration;

impl<'a> Explainer<'a> {
    /// Returns whether the cluster is in ZooKeeper mode.
    pub(super) fn has_zookeeper(&self) -> bool {
        self.world.spec().has_zookeeper()
    }

    fn zookeeper_facts(&self, id: EventId) -> impl Iterator<Item = (&'a PastEvent, &'a ZooKeeperFact)> + use<'a> {
        self.facts_before(id).filter_map(|(event, fact)| match fact {
            Fact::ZooKeeper(fact) => Some((event, fact)),
            _ => None,
        })
    }

    /// Returns the last ZooKeeper leader election before an event.
    fn last_zookeeper_election(&self, id: EventId) -> Option<&'a PastEvent> {
        self.zookeeper_facts(id).find(|(_, fact)| matches!(fact, ZooKeeperFact::Elected { .. })).map(|(event, _)| event)
    }

    /// Returns the host of the ZooKeeper leader at an event.
    pub(super) fn zookeeper_leader(&self, id: EventId) -> Option<HostId> {
        self.last_zookeeper_election(id)?.host
    }

    /// Explains why a broker found its previous session's znode: what stopped the old process, and what started this
    /// one so soon.
    pub(super) fn explain_early_restart(&self, event: &PastEvent) -> Vec<Cause> {
        let start = self.before(event.id).find(|it| it.host == event.host && matches!(it.kind, PastEventKind::Started));
        start.zip(event.host).map_or_else(Vec::new, |(start, host)| {
            [self.explain_not_running(host, start.id), self.explain_start(start)].concat()
        })
    }

    /// Explains something that ZooKeeper did.
    pub(super) fn explain_zookeeper_fact(&self, event: &PastEvent, fact: &ZooKeeperFact) -> Vec<Cause> {
        let cause = |text: String| Cause::new(event.id, event.at, CauseKind::Event, text);
        let paths = || crate::narrate::znode_changes(fact).map(|(_, path)| path).collect::<Vec<_>>().join(" and ");
        match (fact, registration(fact)) {
            (ZooKeeperFact::Elected { .. }, _) => self.explain_zookeeper_election(event),
            (ZooKeeperFact::SessionExpired { silent, .. }, Some((broker, _))) => {
                let mut causes =
                    self.explain_zookeeper_session_expiry(event, broker, SimTime(event.at.0.saturating_sub(silent.0)));
                causes.push(cause(format!("ZooKeeper expired the broker’s session and deleted {}.", paths())));
                causes
            }
            (ZooKeeperFact::SessionClosed { .. }, Some((broker, _))) => {
                let closed = cause(format!("Broker {broker} closed its session, so ZooKeeper deleted {}.", paths()));
                self.stop_command(broker, event.id).into_iter().chain([closed]).collect()
            }
            (_, Some((broker, true))) => {
                let mut causes =
                    self.broker_host(broker).map_or_else(Vec::new, |host| self.explain_recovery(host, event.id));
                causes.push(cause(format!("Broker {broker} created {BROKERS_ZNODE}/{broker} in a new session.")));
                causes
            }
            _ if crate::narrate::znode_changes(fact).any(|(change, _)| change == ZnodeChange::Deleted) => {
                let tool = self.command_before(event.id, |statement| match statement {
                    crate::script::Statement::Tool(tool) => tool.tool == "zookeeper-shell",
                    _ => false,
                });
                tool.into_iter().chain([cause(format!("ZooKeeper deleted {}.", paths()))]).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Explains why ZooKeeper hasn't heard from a broker since `since`.
    fn explain_zookeeper_session_expiry(&self, event: &PastEvent, broker: i32, since: SimTime) -> Vec<Cause> {
        let Some(host) = self.broker_host(broker) else { return Vec::new() };
        let servers: Vec<_> = self.world.zookeeper_servers().map(|(server, _)| server).collect();
        let mut causes: Vec<Cause> =
            servers.iter().flat_map(|server| self.explain_silence(host, *server, event.id)).collect();
        let last_contacts =
            servers.iter().filter_map(|to| self.messages.last_received((host, *to), None, (EventId(0), event.id)));
        let mut last = last_contacts.max().map_or(event.id, |(id, _)| id);
        if let Some(elected) = self.last_zookeeper_election(event.id).filter(|elected| elected.id > last) {
            causes.extend(self.explain_zookeeper_election(elected));
            last = elected.id;
        }
        causes.sort_and_dedup();
        let timeout = self.zookeeper_facts(event.id).find_map(|(_, fact)| match fact {
            ZooKeeperFact::SessionOpened { session, timeout, .. }
                if session.client == Some(self.host_name(Some(host))) =>
            {
                Some(Setting::known("zookeeper.session.timeout.ms", timeout.as_millis()))
            }
            _ => None,
        });
        let text =
            format!("ZooKeeper got no ping from broker {broker} for {}.", format_duration(event.at.since(since)));
        causes.push(Cause { setting: timeout, ..self.missing_cause((last, since), event, &causes, text) });
        causes
    }

    /// Explains why the ensemble elected a new leader.
    fn explain_zookeeper_election(&self, event: &PastEvent) -> Vec<Cause> {
        let before = self.last_zookeeper_election(event.id);
        let mut causes = Vec::new();
        if let Some(before) = before {
            for (server, _) in self.world.zookeeper_servers() {
                causes
                    .extend(event.host.map_or_else(Vec::new, |leader| self.explain_silence(server, leader, event.id)));
                causes.extend(self.explain_recovery(server, event.id).into_iter().filter(|cause| cause.id > before.id));
            }
        }
        causes.sort_and_dedup();
        let reset_text = if before.is_some() { " Every session’s timeout started over." } else { "" };
        let text = format!("ZooKeeper server {} became the leader.{reset_text}", self.node_id(event));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains why a broker became the controller: it was the first to create the znode.
    pub(super) fn explain_controller_race(&self, event: &PastEvent, epoch: i32) -> Vec<Cause> {
        let deletes_controller_znode = |fact: &ZooKeeperFact| {
            crate::narrate::znode_changes(fact).any(|it| it == (ZnodeChange::Deleted, CONTROLLER_ZNODE))
        };
        let deletion = self.zookeeper_facts(event.id).find(|(_, fact)| deletes_controller_znode(fact));
        let mut causes = deletion.map_or_else(Vec::new, |(event, fact)| self.explain_zookeeper_fact(event, fact));
        let since = deletion.map_or(EventId(0), |(event, _)| event.id);
        let notified = self.zookeeper_facts(event.id).take_while(|(event, _)| event.id > since);
        let mut notified: Vec<(&PastEvent, i32)> = notified
            .filter_map(|(past_event, fact)| match fact {
                ZooKeeperFact::WatchFired { session, event }
                    if event.path == CONTROLLER_ZNODE && event.kind == WatchKind::NodeDeleted =>
                {
                    Some((past_event, broker_of(session)?))
                }
                _ => None,
            })
            .collect();
        notified.order_by_key(|(event, _)| event.id);
        if let Some((first, _)) = notified.first().filter(|_| deletion.is_some()) {
            let mut ids: Vec<i32> = notified.iter().map(|(_, id)| *id).collect();
            ids.order();
            ids.dedup();
            let text = format!("That triggered the {CONTROLLER_ZNODE} watch for {}.", format_brokers(&ids));
            causes.push(Cause::new(first.id, first.at, CauseKind::Event, text));
        }
        let subject = self.subject(event.host);
        let text = format!("{subject} created {CONTROLLER_ZNODE} first, so it became the controller in epoch {epoch}.");
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains the broker event that made the controller change a partition: its znode was deleted or created, or it
    /// requested a shutdown.
    pub(super) fn explain_zookeeper_broker_trigger(
        &self,
        event: &PastEvent,
        before: &PartitionState<'_>,
        now: &PartitionState<'_>,
    ) -> Vec<Cause> {
        let is_out = |id: &&i32| !now.isr.contains(id) || now.leader != before.leader && before.leader == Some(**id);
        let returned_broker = now.leader.filter(|_| before.leader.is_none());
        let mut causes = Vec::new();
        for broker in before.isr.iter().filter(is_out).copied().chain(returned_broker) {
            let change = self.facts_before(event.id).find(|(_, fact)| match fact {
                Fact::ControlledShutdown { broker: other } => *other == broker,
                other => service_change(other).is_some_and(|(other, _)| other == broker),
            });
            match change {
                Some((request, Fact::ControlledShutdown { .. })) => {
                    causes.extend(self.explain_controlled_shutdown(request, broker))
                }
                Some((change, fact))
                    if service_change(fact) == Some((broker, false)) && returned_broker != Some(broker) =>
                {
                    causes.extend(self.explain_controller_discovery(
                        change,
                        event,
                        format!("that broker {broker} was gone"),
                    ));
                }
                Some((change, _)) if returned_broker == Some(broker) && change.id > before.id => {
                    causes.extend(self.explain_controller_discovery(
                        change,
                        event,
                        format!("that broker {broker} was back"),
                    ));
                }
                _ => {}
            }
        }
        causes.sort_and_dedup();
        causes
    }

    /// Explains how the controller that acted at `past_event` learned `finding` about a broker's znode: from a watch, or at
    /// startup.
    fn explain_controller_discovery(&self, change: &PastEvent, past_event: &PastEvent, finding: String) -> Vec<Cause> {
        let mut causes = self.explain_event(change.id);
        let since = || self.facts_before(past_event.id).take_while(|(other, _)| other.id > change.id);
        if let Some((activation, _)) = since().find(|(_, fact)| matches!(fact, Fact::ControllerActive { .. })) {
            causes.extend(self.explain_event(activation.id));
            let text = format!("It read {BROKERS_ZNODE} and saw {finding}.");
            causes.push(Cause::new(activation.id, activation.at, CauseKind::Event, text));
            return causes;
        }
        let is_brokers_watch = |fact: &Fact| matches!(fact, Fact::ZooKeeper(ZooKeeperFact::WatchFired { event, .. }) if event.path == BROKERS_ZNODE);
        let fired = since().filter(|(_, fact)| is_brokers_watch(fact)).last().map_or(change, |(fired, _)| fired);
        let text = format!("A watch notified the controller ({}) {finding}.", self.host_name(past_event.host));
        causes.push(Cause::new(fired.id, fired.at, CauseKind::Event, text));
        causes
    }
}

/// Returns the broker that a fact takes into or out of service, in either mode, and whether it's in service afterward.
pub(super) fn service_change(fact: &Fact) -> Option<(i32, bool)> {
    match fact {
        Fact::BrokerFenced { broker } => Some((*broker, false)),
        Fact::BrokerUnfenced { broker } => Some((*broker, true)),
        Fact::ZooKeeper(fact) => registration(fact),
        _ => None,
    }
}
