//! The `status` command, which prints an overview of the simulation.

use super::Runner;
use super::why::{notice_text, shortened_list, wait_text};
use crate::base::reports::{EpisodeSubject, NoticeKind};
use crate::base::syntax::source::quoted;
use crate::base::{Sort, SortedSet, TopicPartition, natural_order};
use crate::client::{Consumer, ProcessReport, TaskHealth};
use crate::connect::Worker;
use crate::machine::qualified;
use crate::script::coverage::{coverage_notes, late_ack_notes, records_on_stopped_brokers, unchecked_reason};
use crate::sim::World;
use crate::sim::episodes::situation;
use std::fmt::Write as _;

impl Runner {
    /// Lists the time, the brokers, each partition's leader and offsets, the clients, and the guarantees.
    pub(super) fn status(&self) -> String {
        let world = &self.world;
        let mut text = format!("time {}\n", world.now());
        self.clusters_status(&mut text);
        self.zookeeper_status(&mut text);
        for controller in world.controllers() {
            let (id, role) = (controller.id, controller.role.as_deref().unwrap_or("down"));
            let active = if controller.is_active { " · active" } else { "" };
            let (epoch, end) = (controller.epoch, controller.log_end_offset);
            push_line(&mut text, format_args!("controller {id} · {role} · epoch {epoch} · leo {end}{active}"));
        }
        for (host, server) in world.brokers() {
            let listener = server.broker_listener().expect("a broker has a broker listener");
            let state = world.host_state(host);
            push_line(&mut text, format_args!("broker {} · {listener} · {state}", server.id()));
            for dir in world.log_dirs(host) {
                if let Some(problem) = dir.trouble() {
                    push_line(&mut text, format_args!("broker {} · {} · {problem}", server.id(), dir.path));
                }
            }
        }
        for topic in sorted_by_name(world.topics(), |topic| &topic.name) {
            for partition in 0..topic.partitions {
                self.partition_status(&mut text, &TopicPartition::new(topic.name.clone(), partition));
            }
        }
        for (_, producer) in sorted_by_name(world.producers(), |(_, producer)| producer.name()) {
            let (acked, failed, pending) = (producer.acked(), producer.failed(), producer.pending());
            let name = producer.name();
            push_line(&mut text, format_args!("producer {name} · {acked} acked · {failed} failed · {pending} pending"));
        }
        for (_, consumer) in sorted_by_name(world.consumers(), |(_, consumer)| consumer.name()) {
            push_line(&mut text, format_args!("consumer {} · {} delivered", consumer.name(), consumer.delivered()));
        }
        // The lines above only list the running clients, and don't say what any of them is waiting for.
        let situation = situation(world);
        for notice in &situation.notices {
            let is_broker = |host| world.brokers().any(|(broker, _)| broker == host);
            let is_listed = match notice.subject {
                EpisodeSubject::Group(_) => true,
                EpisodeSubject::Host(host) if is_broker(host) => notice.kind == NoticeKind::Exited,
                EpisodeSubject::Host(_) => notice.kind != NoticeKind::Waiting,
                _ => false,
            };
            if is_listed {
                push_line(&mut text, format_args!("{} · {}", notice.name, notice_text(notice, world.now())));
            }
        }

        // A group can be stalled while none of its members is waiting for anything.
        for stall in situation.stalls.iter().filter(|stall| situation.notices_about(&stall.subject).next().is_none()) {
            let (EpisodeSubject::Group(group), Some(wait)) = (&stall.subject, stall.waits.last()) else { continue };
            let partitions = shortened_list(stall.partitions.iter().map(ToString::to_string).collect());
            push_line(&mut text, format_args!("group {group} · {partitions}: {}", wait_text(wait, world.now())));
        }
        for (host, program) in world.programs() {
            push_line(&mut text, format_args!("program {} · {}", program.name(), world.host_state(host)));
        }
        self.real_producers_status(&mut text);
        self.applications_status(&mut text);
        let group = |(host, c): (_, &Consumer)| Some(qualified(world.prefix(world.cluster_of(host)), c.group()?));
        let groups: SortedSet<_> =
            world.consumers().filter_map(group).chain(world.real_clients.groups().cloned()).collect();
        for group in sorted_by_name(&groups, |group| group) {
            let is_real = world.real_clients.has_group(group);
            if is_real {
                let refetched = world.refetched(group).map(|count| format!(" · {count} refetched")).unwrap_or_default();
                push_line(&mut text, format_args!("group {group} · real consumers{refetched} · processing unknown"));
            } else {
                let (duplicates, unprocessed) = (world.duplicates(group), world.unprocessed(group));
                push_line(
                    &mut text,
                    format_args!("group {group} · {duplicates} reprocessed · {unprocessed} never processed"),
                );
            }
            for member in world.group(group).into_iter().flat_map(|info| info.members) {
                if let Some((epoch, target)) = &member.target {
                    let (client, assigned_list, target_list) = (&member.client, join(&member.assigned), join(target));
                    push_line(
                        &mut text,
                        format_args!(
                            "group {group} · {client} · epoch {epoch} · assigned {assigned_list} · target {target_list}"
                        ),
                    );
                }
            }
            for cause in world.duplicate_causes(group).into_iter().filter(|_| !is_real) {
                push_line(&mut text, format_args!("group {group} · {cause}"));
            }
        }
        for guarantee in world.guarantees() {
            let verdict = match guarantee.breach {
                Some(_) => "is broken",
                None if unchecked_reason(&guarantee.name, world).is_some() => "isn't checked for real consumers",
                None => "holds",
            };
            push_line(&mut text, format_args!("guarantee {} {verdict}", guarantee.name));
        }
        if let Some(loss) = world.first_loss() {
            push_line(&mut text, format_args!("loss · {}", loss.what));
        }
        if let Some((_, sentence)) = records_on_stopped_brokers(world) {
            push_line(&mut text, format_args!("at risk · {sentence}"));
        }
        for fault in world.pending_faults() {
            push_line(&mut text, format_args!("pending fault · {fault}"));
        }
        for advice in self.stalled_connections() {
            push_line(&mut text, format_args!("stalled connection · {advice}"));
        }
        for note in late_ack_notes(world).chain(coverage_notes(world)) {
            push_line(&mut text, format_args!("note · {note}"));
        }
        text
    }

    /// Says what stalled each real client's stalled connection, and how to end that.
    pub(super) fn stalled_connections(&self) -> impl Iterator<Item = String> {
        self.world.stalled_connections().map(|(client, broker)| {
            let ends = format!("client {} {}", quoted(client), self.world.host_name(broker));
            format!("caused by `drop next`. Reconnect the client, or run `reset {ends}`")
        })
    }

    fn real_producers_status(&self, text: &mut String) {
        let (world, real) = (&self.world, &self.world.real_clients);
        if real.has_producers() {
            let (acked, lost) = (real.acknowledged(), world.lost_by_real_producers());
            push_line(text, format_args!("real producers · {acked} acked · {lost} lost"));
        }
        for topic in real.written_topics() {
            if let count @ 1.. = world.guarantee_state().unacknowledged_writes(topic, world) {
                push_line(text, format_args!("topic {topic} · {count} written but not acknowledged"));
            }
            if let Ok(count @ 1..) = world.guarantee_state().duplicate_writes(topic, world) {
                push_line(text, format_args!("topic {topic} · {count} written again"));
            }
        }
    }

    /// Lists the registry and each application process with its tasks, and says why any of them failed.
    fn applications_status(&self, text: &mut String) {
        let world = &self.world;
        for host in world.application_hosts() {
            let (name, ProcessReport { health, tasks, .. }) =
                (world.host_name(host), world.process_report(host).unwrap_or_default());
            // A failed task has its own line.
            let error = world.process_error(host).filter(|_| tasks.iter().all(|it| it.health != TaskHealth::Failed));
            let has_failed = health == TaskHealth::Failed || error.is_some() && !world.is_running(host);
            let state = if has_failed { "failed" } else { world.host_state(host) };
            push_line(
                text,
                format_args!("{name} · {state}{}", error.map(|why| format!(" · {why}")).unwrap_or_default()),
            );
            for task in tasks {
                push_line(text, format_args!("{name} · {} · {} · {}", task.label, task.state, task.detail));
            }
        }
        for (_, worker) in world.processes::<Worker>().filter(|(host, _)| world.is_running(*host)) {
            for (connector, note) in worker.notes() {
                push_line(text, format_args!("connector {connector} · {note}"));
            }
        }
    }

    /// Lists the ZooKeeper servers and the broker that is the controller.
    fn zookeeper_status(&self, text: &mut String) {
        let world = &self.world;
        for (host, server) in world.zookeeper_servers() {
            let (id, address, role) = (server.id(), server.address(), server.role());
            let paused = if world.is_paused(host) { " · paused" } else { "" };
            let (epoch, zxid) = (server.epoch(), server.last_zxid());
            push_line(
                text,
                format_args!("zookeeper {id} · {address} · {role} · epoch {epoch} · zxid {zxid:#x}{paused}"),
            );
        }
        if world.spec().has_zookeeper() {
            let controller = world.active_controller().map_or("none".into(), |id| format!("broker {id}"));
            push_line(text, format_args!("controller · {controller}"));
        }
    }

    /// Lists each cluster's nodes, if there are two clusters.
    fn clusters_status(&self, text: &mut String) {
        let world = &self.world;
        let Some((is_cut, latency)) = world.cluster_link() else { return };
        for cluster in world.clusters() {
            let nodes: Vec<i32> = world.servers_of(cluster).map(|(_, server)| server.id()).collect();
            let (name, nodes, servers) = (&world.spec_of(cluster).name, join(&nodes), join(&world.addresses(cluster)));
            push_line(text, format_args!("cluster {name} · nodes {nodes} · {servers}"));
        }
        push_line(text, format_args!("link · {} ms{}", latency.as_millis(), if is_cut { " · cut" } else { "" }));
    }

    fn partition_status(&self, text: &mut String, partition: &TopicPartition) {
        let Some(info) = self.world.partition(partition) else { return };
        let log = info.leader.and_then(|id| Some((id, self.world.replica(id, partition)?)));
        let leader = info.leader.map_or("none".into(), |id| id.to_string());
        match log {
            None => push_line(text, format_args!("{partition} · leader {leader}")),
            Some((id, log)) => {
                let hw = self.world.shown_high_watermark(id, partition, log);
                let (start, end) = (log.log_start_offset(), log.log_end_offset());
                let (epoch, isr) = (info.leader_epoch, join(&info.isr));
                push_line(
                    text,
                    format_args!(
                        "{partition} · leader {leader} · epoch {epoch} · isr {isr} · start {start} · hw {hw} · leo {end}"
                    ),
                );
            }
        }
        let stalled = self.world.stalled_replicas(partition);
        if !stalled.is_empty() {
            push_line(
                text,
                format_args!("{partition} · stalled {} · run `heal partition {partition}`", join(&stalled)),
            );
        }
    }
}

fn sorted_by_name<T>(items: impl IntoIterator<Item = T>, name: impl Fn(&T) -> &str) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    items.order_by(|a, b| natural_order(name(a), name(b)));
    items
}

fn join(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

fn push_line(text: &mut String, line: std::fmt::Arguments<'_>) {
    writeln!(text, "{line}").expect("writing to a `String` never fails");
}

/// Returns the output of `metrics`: each source's current and highest value.
pub(super) fn metrics(world: &World) -> String {
    /// The default of `metrics.sample.window.ms`, in microseconds.
    const SAMPLE_WINDOW_MICROS: u64 = 30_000_000;
    let (mut text, report) = (String::new(), crate::sim::operator_metrics(world));
    for metric in report.metrics {
        push_line(&mut text, format_args!("{} · {}", metric.label, metric.kafka_name));
        for (source, values) in &metric.sources {
            let recent =
                || values.iter().rev().take(SAMPLE_WINDOW_MICROS.div_ceil(report.step.0) as usize).flatten().copied();
            let current = match values.last().copied().flatten() {
                _ if metric.is_time => recent().max(),
                Some(_) if metric.kafka_name.ends_with("PerSec") => {
                    recent().sum::<u64>().checked_div(recent().count() as u64)
                }
                latest => latest,
            };
            let [now, peak] = [current, values.iter().flatten().max().copied()].map(|value| metric.format(value));
            push_line(&mut text, format_args!("  {source} · now {now} · peak {peak}"));
        }
    }
    text
}
