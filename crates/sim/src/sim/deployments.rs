//! Manages clients as an orchestrator does: which instances should be running, and which versions came before.

use super::host::Node;
use super::{Command, CommandError, Fault, Restart, World};
use crate::base::{HostId, SimTime};
use crate::client::{Consumer, ConsumerChanges, ConsumerSettings, ProducerChanges};
use crate::sim::CommandLine;
use std::cmp::Reverse;
use std::sync::Arc;

/// The number of earlier versions to keep, like `revisionHistoryLimit` in Kubernetes.
const MAX_VERSIONS: usize = 10;

#[derive(Clone, Debug, Default)]
pub(super) struct DeployHistory {
    /// Whether a command closed the client, as opposed to an exit or a crash.
    pub(super) is_stopped: bool,
    pub(super) restarts: u32,
    /// When the client was last asked to close.
    pub(super) closed_at: SimTime,
    pub(super) started_at: SimTime,
    /// Clients with the earlier settings, oldest first. They never ran.
    versions: Vec<Arc<Node>>,
}

/// A simulated producer or consumer, whether or not it's running.
#[derive(Clone, Debug)]
pub struct Instance {
    pub host: HostId,
    pub name: String,
    pub is_producer: bool,
    pub group: Option<String>,
    pub is_stopped: bool,
    pub restarts: u32,
    /// When it was asked to close, if it hasn't exited yet.
    pub closing_since: Option<SimTime>,
    /// How many times it can be rolled back.
    pub earlier_versions: usize,
}

/// The commands that change a group's size.
pub(crate) struct ScalingPlan {
    pub(crate) is_shrinking: bool,
    /// Each consumer's name, and the command that stops or starts it.
    pub(crate) commands: Vec<(String, String)>,
}

/// Returns the producers and consumers, oldest first. Tools and copiers aren't included.
pub fn instances(world: &World) -> impl Iterator<Item = Instance> {
    world.hosts().filter_map(|(id, host)| {
        let (name, is_producer, group) = match host.upcoming_node() {
            Node::Producer(producer) => (producer.name(), true, None),
            Node::Consumer(consumer) => (consumer.name(), false, consumer.group().map(String::from)),
            _ => return None,
        };
        let DeployHistory { is_stopped, restarts, closed_at, ref versions, .. } = host.deploys;
        let closing_since = (host.is_running && (is_stopped || host.next_node.is_some())).then_some(closed_at);
        let earlier_versions = versions.len();
        Some(Instance {
            host: id,
            name: name.into(),
            is_producer,
            group,
            is_stopped,
            restarts,
            closing_since,
            earlier_versions,
        })
    })
}

/// Returns the consumers that a deploy of a group replaces: those that weren't stopped, or all if all were.
///
/// # Errors
/// Fails if the group has no consumers.
pub fn group_instances(world: &World, group: &str) -> Result<Vec<Instance>, String> {
    let mut members: Vec<_> = instances(world).filter(|it| it.group.as_deref() == Some(group)).collect();
    if members.iter().any(|it| !it.is_stopped) {
        members.retain(|it| !it.is_stopped);
    }
    if members.is_empty() { Err(format!("unknown group `{group}`: no consumer belongs to it")) } else { Ok(members) }
}

/// Returns when a process started or, if it isn't running, when it exited. Freezing it changes nothing.
pub fn status_since(world: &World, host: HostId) -> SimTime {
    if world.is_running(host) { world.host(host).deploys.started_at } else { world.host_since(host) }
}

/// Returns a consumer's config for another instance of its application.
pub(crate) fn cloned_config(consumer: &Consumer, name: &str) -> ConsumerSettings {
    let mut config = ConsumerSettings::of(consumer).clone();
    // Two members with one instance ID would fence each other.
    config.group_instance_id = config.group_instance_id.as_ref().map(|_| name.into());
    config.common.client_id = None;
    config.application.dies = None;
    config
}

impl World {
    /// Remembers a client's settings if `next` is about to change them.
    pub(super) fn remember_version(&mut self, id: HostId, next: &Node) {
        let current = self.host(id).upcoming_node();
        let no_changes = match (current, next) {
            (Node::Producer(a), Node::Producer(b))
                if (a.topic(), a.config(), a.workload()) != (b.topic(), b.config(), b.workload()) =>
            {
                Restart::Producer(String::new(), ProducerChanges::default())
            }
            (Node::Consumer(a), Node::Consumer(b)) if (a.reads(), a.config()) != (b.reads(), b.config()) => {
                Restart::Consumer(String::new(), ConsumerChanges::default())
            }
            _ => return,
        };
        let Some(Ok(version)) = self.restarted_node(current, &no_changes) else { return };
        let versions = &mut self.host_mut(id).deploys.versions;
        if versions.len() == MAX_VERSIONS {
            versions.remove(0);
        }
        versions.push(Arc::new(version));
    }

    /// Gives a cloned consumer the original's earlier versions, so that they roll back together.
    pub(crate) fn copy_versions(&mut self, original: &str, name: &str) {
        let host = |name: &str| self.host_named(&format!("consumer {name}"));
        let Some((from, to)) = host(original).zip(host(name)) else { return };
        let rename = |consumer: &Consumer| {
            let bootstrap = self.bootstrap_for(consumer.config().common.is_in_docker);
            Arc::new(Node::Consumer(cloned_config(consumer, name).into_consumer(
                name,
                consumer.reads().clone(),
                bootstrap,
            )))
        };
        let versions = self.host(from).deploys.versions.iter().filter_map(|it| it.consumer()).map(rename).collect();
        self.host_mut(to).deploys.versions = versions;
    }

    /// Restarts the clients that have an earlier version with that version.
    pub(crate) fn roll_back(&mut self, line: &CommandLine, clients: &[Instance]) -> Result<(), CommandError> {
        let newest = clients.iter().map(|it| it.earlier_versions).max().unwrap_or(0);
        if newest == 0 {
            return Err(CommandError("cannot roll back: there is no earlier version".into()));
        }
        clients.iter().try_for_each(|it| self.check_not_paused(it.host))?;
        let cause = self.record_command(line);
        // After a partial deploy, only the instances that it reached go back.
        for client in clients.iter().filter(|it| it.earlier_versions == newest) {
            let version = self.host_mut(client.host).deploys.versions.pop().expect("it has an earlier version");
            self.replace_client(client.host, Node::clone(&version), cause);
        }
        self.drop_stale_alarms();
        Ok(())
    }

    /// Kills a client whose restart is waiting for it to close. Unlike a crash, this lets the restart continue.
    pub(crate) fn force_restart(&mut self, line: &CommandLine, name: &str) -> Result<(), CommandError> {
        let host = instances(self).find(|it| it.name == name).map(|it| it.host);
        let pending = host.and_then(|host| Some((host, self.host(host).next_node.clone()?)));
        let (host, next) =
            pending.ok_or_else(|| CommandError(format!("cannot force a restart: {name} isn't restarting")))?;
        self.run_command(
            &CommandLine::generated(format!("crash {}", self.host_name(host))),
            &Command::Fault(Fault::Crash(host)),
        )?;
        let cause = self.record_command(line);
        self.host_mut(host).next_node = Some(next);
        self.start_next(host, cause);
        self.drop_stale_alarms();
        Ok(())
    }

    /// Returns the commands that bring a group to `size` consumers.
    pub(crate) fn scaling_plan(&self, group: &str, size: usize) -> Result<ScalingPlan, String> {
        // After a partial deploy, new consumers get the newest version, whichever instances it reached.
        let newest = group_instances(self, group)?.into_iter().min_by_key(|it| Reverse(it.earlier_versions));
        let template = newest.expect("a known group has a consumer");
        let members = instances(self).filter(|it| it.group == template.group);
        let (stopped, active): (Vec<_>, Vec<_>) = members.partition(|it| it.is_stopped);
        active.iter().skip(size).try_for_each(|it| self.check_not_paused(it.host)).map_err(|error| error.0)?;
        let closed = active.iter().skip(size).map(|it| (it.name.clone(), format!("close {}", it.name)));
        let current = stopped.into_iter().filter(|it| it.earlier_versions == template.earlier_versions);
        let restarted = current.map(|it| (it.name.clone(), format!("restart consumer {}", it.name)));
        let base_name = template.name.trim_end_matches(|c: char| c.is_ascii_digit());
        let names = (2..).map(|n| format!("{base_name}{n}")).filter(|name| self.check_new_client(name).is_ok());
        let cloned = names.map(|name| (name.clone(), format!("clone consumer {} {name}", template.name)));
        let commands = closed.chain(restarted.chain(cloned).take(size.saturating_sub(active.len()))).collect();
        Ok(ScalingPlan { is_shrinking: active.len() > size, commands })
    }

    /// Marks a consumer that has already exited as stopped. Returns `false` if it's running.
    pub(crate) fn stop_if_exited(&mut self, name: &str) -> bool {
        let exited = self.host_named(&format!("consumer {name}")).filter(|host| !self.is_running(*host));
        exited.inspect(|host| self.host_mut(*host).deploys.is_stopped = true).is_some()
    }
}
