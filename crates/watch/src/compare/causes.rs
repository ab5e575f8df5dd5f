//! Explains a problem from the state of the cluster at that moment.
//!
//! Each function returns a clause in the past tense, or `None` if the scene doesn't show a cause. None of them guesses.

use crate::base::TopicPartition;
use crate::base::reports::{Allowance, Loss, MemberInfo};
use terrarium_model::scene::{Process, ProducerView, Scene};
use terrarium_model::text::count;

/// Explains why a producer isn't getting an acknowledgment.
pub(super) fn explain_blocked_write(scene: &Scene, producer: &ProducerView) -> Option<String> {
    let name = scene.host_name(producer.host);
    if let Some(state) = host_problem(scene, producer.host) {
        return Some(format!("`{name}` {state}"));
    }
    let Some((tp, _)) = &producer.oldest else { return Some(format!("`{name}` was waiting for metadata")) };
    let stale_leader = || {
        let (_, leaders) = scene.clients.get(&producer.host)?.leaders.iter().find(|(topic, _)| *topic == tp.topic)?;
        let cached = *leaders.get(usize::try_from(tp.partition).ok()?)?;
        (cached >= 0 && Some(cached) != scene.partitions.get(tp)?.leader)
            .then(|| format!("`{name}` was still sending to broker {cached}, which was no longer the leader"))
    };
    explain_too_few_survivors(scene, tp)
        .filter(|_| producer.acks == -1)
        .or_else(|| explain_missing_leader(scene, tp))
        .or_else(|| explain_bad_link(scene, producer.host, tp))
        .or_else(|| explain_blocked_replication(scene, tp).filter(|_| producer.acks == -1))
        .or_else(stale_leader)
}

/// Explains why a group or a standalone consumer isn't reading a partition.
pub(super) fn explain_stalled_read(scene: &Scene, name: &str, tp: &TopicPartition) -> Option<String> {
    let consumer = match scene.groups.get(name) {
        None if !scene.consumers.contains_key(name) => return Some(format!("`{name}` wasn’t running")),
        None => scene.consumers.get(name)?,
        Some(_) if scene.consumers_of(name).next().is_none() => {
            return Some("the group had no running consumer".into());
        }
        Some(group) if group.coordinator.is_none_or(|id| !scene.broker_process(id).is_up()) => {
            return Some("the group had no running coordinator".into());
        }
        Some(group) => {
            let is_running = |host| scene.hosts.get(&host).is_some_and(|view| view.process == Process::Running);
            // A new consumer doesn't know its member ID until its JoinGroup gets a response.
            let is_unresponsive = |member: &MemberInfo| {
                !member.awaits_join && scene.consumer_of(member).is_none_or(|(_, view)| !is_running(view.host))
            };
            let awaited = group.members.iter().find(|it| is_unresponsive(it)).filter(|_| group.state.rebalances());
            if let Some(member) = group.owner(tp).filter(|it| is_unresponsive(it)).or(awaited) {
                // A static member keeps its first client ID when another consumer takes its place.
                let member_name = member
                    .instance
                    .as_ref()
                    .map_or(format!("`{}`", member.client), |id| format!("static member `{id}`"));
                return Some(format!(
                    "{member_name} stopped sending heartbeats, and the group waited for its session to expire"
                ));
            }
            if group.state.rebalances() {
                return Some("the group was rebalancing".into());
            }
            let Some(owner) = group.owner(tp) else { return Some(format!("no member was assigned `{tp}`")) };
            scene.consumer_of(owner)?.1
        }
    };
    let name = scene.host_name(consumer.host);
    let is_busy =
        consumer.overworked.is_some() || scene.clients.get(&consumer.host).is_some_and(|client| client.backlog > 0);
    let state = host_problem(scene, consumer.host).or(is_busy.then_some("was still processing its last poll"));
    state.map(|state| format!("`{name}` {state}")).or_else(|| explain_bad_link(scene, consumer.host, tp))
}

/// Explains why a partition has no leader that can respond.
pub(super) fn explain_missing_leader(scene: &Scene, tp: &TopicPartition) -> Option<String> {
    let Some(leader) = scene.partitions.get(tp)?.leader else {
        return Some(format!("`{tp}` had no leader, because no eligible replica was available"));
    };
    let state = process_problem(scene.broker_process(leader))?;
    let wait = match scene.ensemble.is_none() && scene.quorum_of(leader).active.is_none() {
        true => "there was no active controller to replace it",
        false => "the controller hadn’t replaced it yet",
    };
    Some(format!("the leader of `{tp}` {state}, and {wait}"))
}

/// Explains why replacing a dead leader won't be enough for `acks=all` writes.
pub(super) fn explain_too_few_survivors(scene: &Scene, tp: &TopicPartition) -> Option<String> {
    let partition = scene.partitions.get(tp)?;
    let is_up = |id: i32| scene.broker_process(id).is_up();
    let survivors = partition.replicas.iter().filter(|id| is_up(**id)).count() as i64;
    let needed = i64::from(scene.min_isr(tp));
    (!is_up(partition.leader?) && (1..needed).contains(&survivors)).then(|| {
        let replicas = count(survivors, "running replica");
        format!("`{}` had {replicas} but needed {needed} in sync, which blocks `acks=all` writes", tp.topic)
    })
}

/// Explains why a partition's high watermark isn't advancing, although it has a leader.
pub(super) fn explain_stalled_watermark(scene: &Scene, tp: &TopicPartition) -> Option<String> {
    let isr = &scene.partitions.get(tp)?.isr;
    if scene.hw_held(tp) {
        let replicas = count(isr.len() as i64, "in-sync replica");
        return Some(format!("`{}` had {replicas} but needed {}", tp.topic, scene.min_isr(tp)));
    }
    isr.iter().find_map(|id| Some(format!("{} but still in the ISR", explain_lagging_replica(scene, tp, *id)?)))
}

/// Explains why a partition's leader can't acknowledge `acks=all` writes.
pub(super) fn explain_blocked_replication(scene: &Scene, tp: &TopicPartition) -> Option<String> {
    explain_stalled_watermark(scene, tp).map(|cause| format!("{cause}, which blocks `acks=all` writes"))
}

/// Explains why a replica can't keep up with its leader.
pub(super) fn explain_lagging_replica(scene: &Scene, tp: &TopicPartition, broker: i32) -> Option<String> {
    let link = scene.broker_link(scene.partitions.get(tp)?.leader?, broker);
    let state = host_problem(scene, scene.brokers.get(&broker)?.host)
        .or(link.cut.then_some("was cut off from the leader"))
        .or(link.latency.map(|_| "was on a slow link"))?;
    Some(format!("broker {broker} {state}"))
}

pub(super) fn explain_loss(loss: &Loss) -> Option<String> {
    let clause = |cause: &Allowance| match cause {
        Allowance::AcksOne => "the leader acknowledged writes before its followers had them",
        Allowance::UncleanElection => "an unclean election chose a replica that didn’t have them",
        Allowance::ForcedElection => "an operator forced the election of a replica that didn’t have them",
        Allowance::LastKnownLeader => "the last known leader was elected without them",
        Allowance::PowerLoss => "the power failed before they were flushed to disk",
        Allowance::DiskReplaced => "the disk that stored them was replaced",
        Allowance::ReassignedBack => "a new, empty replica was elected",
    };
    let clauses: Vec<_> = loss.causes.iter().map(clause).collect();
    (!clauses.is_empty()).then(|| clauses.join(", and "))
}

/// Quotes the error with which a producer failed a record.
pub(super) fn explain_failure(producer: &str, error: &str) -> String {
    format!("`{producer}` got “{}”", error.trim_end_matches('.'))
}

fn explain_bad_link(scene: &Scene, client: u32, tp: &TopicPartition) -> Option<String> {
    let leader = scene.partitions.get(tp)?.leader?;
    let link = scene.link(client, scene.brokers.get(&leader)?.host);
    let state = link.cut.then_some("was cut off from").or(link.latency.map(|_| "had a slow link to"))?;
    Some(format!("`{}` {state} the leader, broker {leader}", scene.host_name(client)))
}

fn host_problem(scene: &Scene, host: u32) -> Option<&'static str> {
    let view = scene.hosts.get(&host)?;
    process_problem(view.process).or((view.slow_disk > 1 || view.slow_cpu > 1).then_some("was slow"))
}

fn process_problem(process: Process) -> Option<&'static str> {
    match process {
        Process::Running => None,
        Process::Paused => Some("was frozen"),
        Process::Crashed | Process::Stopped => Some("was down"),
    }
}
