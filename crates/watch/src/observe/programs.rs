//! Observes code lab programs. Each one appears on the stage as the clients that it created.

use super::Observer;
use crate::base::{HostId, SortedSet};
use crate::sim::World;
use crate::sim::program::{Program, ProgramConsumer};
use terrarium_model::scene::{ConsumerView, Delta, HostView, ProducerView, ProgramView, Role};

impl Observer {
    /// Updates every program and adds the hosts of the running ones to `running_hosts`. Returns whether a consumer was added.
    pub(super) fn update_programs(
        &mut self,
        world: &World,
        running_hosts: &mut SortedSet<u32>,
        delta: &mut Delta,
    ) -> bool {
        let hosts = self.scene.hosts.iter().filter(|(_, host)| host.program.is_some());
        let mut consumer_added = false;
        for (id, previous) in hosts.map(|(id, host)| (*id, host.clone())).collect::<Vec<_>>() {
            let Some(program) = world.program(HostId(id)) else { continue };
            let (name, clients) = (previous.name.clone(), program.clients());
            let (role, view) = role_and_view(program);
            delta.hosts.put(&mut self.scene.hosts, id, HostView { role, program: Some(view), ..previous });
            if !world.is_running(HostId(id)) {
                continue;
            }
            running_hosts.insert(id);
            match role {
                Role::Consumer => delta.producers.remove(&mut self.scene.producers, &name),
                _ => delta.producers.put(&mut self.scene.producers, name.clone(), producer_view(id, program)),
            }
            match &clients.consumer {
                Some(client) => {
                    consumer_added |= !self.scene.consumers.contains_key(&name);
                    delta.consumers.put(
                        &mut self.scene.consumers,
                        name,
                        consumer_view(id, client, program.is_stopping()),
                    );
                }
                None => delta.consumers.remove(&mut self.scene.consumers, &name),
            }
        }
        consumer_added
    }
}

/// Returns a program's role and view. A program without a consumer is drawn with the producers, even if it never
/// writes.
fn role_and_view(program: &Program) -> (Role, ProgramView) {
    let (producer, consumer) = (program.clients().producer.as_ref(), program.clients().consumer.as_ref());
    let role = match (consumer, producer) {
        (Some(_), Some(producer)) if !producer.topic.is_empty() => Role::Copier,
        (Some(_), _) => Role::Consumer,
        (None, _) => Role::Producer,
    };
    let line = consumer.map(|it| it.line).or(producer.map(|it| it.line));
    (role, ProgramView { line, group: consumer.map(|it| it.group.clone()) })
}

fn producer_view(host: u32, program: &Program) -> ProducerView {
    let producer = program.clients().producer.clone().unwrap_or_default();
    let (acks, acked, pending) = (producer.acks, producer.acked, program.clients().pending());
    ProducerView { host, topic: producer.topic, acks, pending, acked, failed: 0, oldest: None, transaction: None }
}

fn consumer_view(host: u32, consumer: &ProgramConsumer, is_closing: bool) -> ConsumerView {
    ConsumerView {
        host,
        delivered: consumer.fetched,
        read_committed: consumer.read_committed,
        positions: consumer.fetches.iter().map(|(partition, (_, last))| (partition.clone(), *last)).collect(),
        begun: consumer.fetches.values().map(|(first, _)| *first).collect(),
        group: Some(consumer.group.clone()),
        member: consumer.member.as_ref().map(|(id, _)| id.clone()),
        generation: consumer.member.as_ref().map_or(-1, |(_, generation)| *generation),
        rebalances: consumer.is_joining,
        is_closing,
        assigned: consumer.assigned.clone(),
        heartbeat: consumer.heartbeat,
        overworked: None,
    }
}
