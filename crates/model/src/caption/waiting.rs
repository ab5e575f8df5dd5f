//! Captions for waits: who is waiting for what, and what happens on a timeout.

use super::phrases::{
    any_broker, brokers, brokers_are, format_partitions, is_internal, name, rebalancing_headline, selection_for_broker,
};
use super::{Caption, CaptionContext, CaptionWeight, zookeeper};
use crate::base::format::format_short_seconds;
use crate::base::{SimDuration, TopicPartition};
use crate::scene::{Process, Scene, Wait, WaitKind};
use crate::stage::Selection;
use std::sync::Arc;

/// A consumer that isn't polling gets a caption only if its poll timeout is at most this long.
const MAX_CAPTIONED_POLL_TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// Returns the caption for the most important wait, if any deserves one.
pub(super) fn wait_caption(context: &CaptionContext<'_>) -> Option<Caption> {
    let (wait, caption) = context.waits.iter().find_map(|wait| Some((wait, describe_wait(context, wait)?)))?;
    Some(Caption { wait: Some(wait.clone()), ..caption })
}

fn describe_wait(context: &CaptionContext<'_>, wait: &Wait) -> Option<Caption> {
    let span = wait.until.map_or(String::new(), |until| format_short_seconds(until.since(wait.since)));
    let (about, headline, detail) = match &wait.kind {
        WaitKind::Election { next } => {
            let detail = match next {
                Some(id) if !has_majority(context, *id) => "An election needs a majority, and too few are left.",
                Some(_) => "The others will notice soon and elect a new one.",
                None => "There’s no controller left to elect.",
            };
            (None, "No controller is *active*.".into(), detail.into())
        }
        WaitKind::ZooKeeperLeader { .. } => {
            let (headline, detail) = zookeeper::leaderless(context.scene);
            (None, headline, detail)
        }
        WaitKind::Race => {
            (None, "There’s *no controller*.".into(), "The brokers are racing to create `/controller`.".into())
        }
        WaitKind::Failover { broker } => {
            let headline = format!("Broker {broker}’s znode is *gone*.");
            (
                Some(selection_for_broker(context.scene, *broker)),
                headline,
                "The controller is failing over its partitions.".into(),
            )
        }
        WaitKind::BrokerSilent { broker } if context.scene.ensemble.is_some() => {
            let (headline, detail) =
                zookeeper::unresponsive(context.scene, &unresponsive_brokers(context).collect::<Vec<_>>(), &span);
            (Some(selection_for_broker(context.scene, *broker)), headline, detail)
        }
        WaitKind::BrokerSilent { broker } => {
            let ids: Vec<i32> = unresponsive_brokers(context).collect();
            let detail = match has_majority(context, *broker) {
                true => format!("The controller waits {span} for a heartbeat."),
                false => "The controllers have no majority, so they can’t elect new leaders.".into(),
            };
            (
                Some(selection_for_broker(context.scene, *broker)),
                format!("{} *not responding*.", brokers_are(&ids)),
                detail,
            )
        }
        WaitKind::NoLeader { partition, candidates } => return leaderless(context, partition, candidates),
        WaitKind::MemberSilent { group, member } => {
            let detail = match context.scene.groups.get(group).is_some_and(|it| it.locks(Some(member)) > 0) {
                true => "Its records stay locked until their locks expire.".into(),
                false => format!("Group {} waits {span} for a heartbeat.", name(group)),
            };
            let prefix = if has_old_member(context, group, member) { "The old " } else { "" };
            let state = match is_member_running(context.scene, group, member) {
                true => "running, but its *heartbeat is late*",
                false => "*not responding*",
            };
            (Some(Selection::Group(group.clone())), format!("{prefix}{} is {state}.", name(member)), detail)
        }
        WaitKind::Rebalance { group, missing } => return Some(rebalance(context, group, missing, &span)),
        WaitKind::NotPolling { group, consumer } => {
            let is_short = wait.until.is_some_and(|until| until.since(wait.since) <= MAX_CAPTIONED_POLL_TIMEOUT);
            if !is_short {
                return None;
            }
            let detail = format!("If it doesn’t poll within {span}, it will leave group {}.", name(group));
            (Some(Selection::Group(group.clone())), format!("{} is *busy*.", name(consumer)), detail)
        }
        WaitKind::ReplicaBehind { partition, .. } | WaitKind::CatchingUp { partition, .. }
            if is_internal(partition) =>
        {
            return None;
        }
        WaitKind::ReplicaBehind { partition, broker } => {
            let headline = format!("Broker {broker} is *falling behind* on {}.", name(partition));
            (
                Some(Selection::Partition(partition.clone())),
                headline,
                format!("The leader gives it {span} to catch up."),
            )
        }
        WaitKind::BrokerStarting { broker } if !context.scene.is_starting(*broker) => {
            let headline = format!("Broker {broker} is running, but it’s *fenced*.");
            let detail = "The controller will unfence it when its heartbeats arrive.";
            (Some(selection_for_broker(context.scene, *broker)), headline, detail.into())
        }
        WaitKind::BrokerStarting { broker } => {
            let detail = match context.scene.ensemble {
                Some(_) => "It creates its znode, and then the controller sends it its partitions.",
                None => "First it catches up on the cluster’s metadata.",
            };
            (
                Some(selection_for_broker(context.scene, *broker)),
                format!("Broker {broker} is *starting*."),
                detail.into(),
            )
        }
        WaitKind::BrokerStopping { broker } => {
            let leads = context.scene.brokers.get(broker).is_some_and(|view| view.leads > 0);
            let detail =
                if leads { "First it hands over its partitions." } else { "Other brokers lead its partitions now." };
            (
                Some(selection_for_broker(context.scene, *broker)),
                format!("Broker {broker} is *shutting down*."),
                detail.into(),
            )
        }
        WaitKind::CatchingUp { partition, broker } => {
            let headline = format!("Broker {broker} is *catching up* on {}.", name(partition));
            (Some(Selection::Partition(partition.clone())), headline, String::new())
        }
        // If the cause of these waits is worth a caption, it gets its own.
        WaitKind::AwaitingAck { .. } | WaitKind::Tool { .. } | WaitKind::Pause => return None,
    };
    Some(Caption::new(CaptionWeight::Wait, headline, detail).about(about))
}

/// Returns `true` if a majority of the controllers in this node's cluster are running.
fn has_majority(context: &CaptionContext<'_>, node: i32) -> bool {
    let scene = context.scene;
    let controllers = || scene.controllers.keys().filter(|id| scene.side_of_node(**id) == scene.side_of_node(node));
    controllers().filter(|id| scene.controller_process(**id) == Process::Running).count() * 2 > controllers().count()
}

/// Returns the brokers that have stopped sending heartbeats.
fn unresponsive_brokers<'a>(context: &'a CaptionContext<'_>) -> impl Iterator<Item = i32> + 'a {
    context.waits.iter().filter_map(|wait| match wait.kind {
        WaitKind::BrokerSilent { broker } => Some(broker),
        _ => None,
    })
}

fn leaderless(context: &CaptionContext<'_>, partition: &TopicPartition, candidates: &[i32]) -> Option<Caption> {
    if is_internal(partition) {
        return None;
    }
    let tps = context.waits.iter().filter_map(|wait| match &wait.kind {
        WaitKind::NoLeader { partition, .. } if !is_internal(partition) => Some(partition.clone()),
        _ => None,
    });
    let tps: Vec<TopicPartition> = tps.collect();
    let differs = |wait: &Wait| matches!(&wait.kind, WaitKind::NoLeader { partition, candidates: own } if !is_internal(partition) && **own != *candidates);
    let detail = match context.waits.iter().any(differs) {
        true => "None of them has an in-sync replica available.".into(),
        false => describe_candidates(context.scene, partition, candidates),
    };
    let headline = format!("There’s *no leader* for {}.", format_partitions(&tps));
    Some(Caption::new(CaptionWeight::Wait, headline, detail).about(Some(Selection::Partition(partition.clone()))))
}

/// Says which brokers a partition without a leader is waiting for.
///
/// A broker that restarts after a crash leaves the eligible leader replicas (KIP-966). Once they have all left, the
/// controller elects the last known leader.
fn describe_candidates(scene: &Scene, partition: &TopicPartition, candidates: &[i32]) -> String {
    let view = &scene.partitions[partition];
    let will_be_ineligible = |id: &i32| view.elr.contains(id) && scene.broker_process(*id) == Process::Crashed;
    let mut trusted = candidates.to_vec();
    if candidates.iter().any(will_be_ineligible) {
        trusted.retain(|id| !will_be_ineligible(id) && !scene.is_starting(*id));
    }
    match (candidates, &view.last_known_elr[..]) {
        ([], []) => "No replica is eligible to lead.".into(),
        ([], [last, ..]) => format!("The controller is waiting for broker {last}, the last leader."),
        ([id], [last, ..]) if id != last => {
            format!("Broker {last} may have lost records, so the controller is waiting for broker {id}.")
        }
        ([id], _) if !scene.broker_process(*id).is_up() => {
            format!("Only broker {id} was still in sync, and it’s down.")
        }
        _ if trusted.is_empty() => format!("The controller is waiting for {} to return.", brokers(candidates)),
        _ => format!("The controller is waiting for {} to return.", any_broker(&trusted)),
    }
}

/// Returns whether a simulated consumer has restarted, and its group still has the member from before the restart.
fn has_old_member(context: &CaptionContext<'_>, group: &str, client: &str) -> bool {
    let scene = context.scene;
    let Some((group, consumer)) = scene.groups.get(group).zip(scene.consumers.get(client)) else { return false };
    let members = || group.members.iter().filter(|member| *member.client == *client);
    !crate::scene::is_real_client(consumer.host)
        && members().count() > 1
        && members().any(|member| scene.consumer_of(member).is_none())
}

/// Returns whether the process that joined a group is known to be running. Its heartbeats can still be held up by the
/// network, or by an earlier request that the coordinator hasn't finished.
fn is_member_running(scene: &Scene, group: &str, client: &str) -> bool {
    let Some((group, consumer)) = scene.groups.get(group).zip(scene.consumers.get(client)) else { return false };
    !crate::scene::is_real_client(consumer.host)
        && scene.hosts.get(&consumer.host).is_some_and(|host| host.process == Process::Running)
        && group.members.iter().all(|member| *member.client != *client || scene.consumer_of(member).is_some())
}

fn rebalance(context: &CaptionContext<'_>, group: &Arc<str>, missing: &[Arc<str>], span: &str) -> Caption {
    let is_forming = context.scene.groups.get(group).is_some_and(|group| group.gathers);
    let is_running = |host: u32| context.scene.hosts.get(&host).is_some_and(|host| host.process == Process::Running);
    let past_assignments =
        context.timeline.assignments_of(group).iter().filter(|assignment| assignment.at <= context.at);
    let known = past_assignments.rev().find_map(|assignment| assignment.assigned.as_ref());
    let was_member = |client: &Arc<str>| known.is_some_and(|assigned| assigned.iter().any(|(name, _)| name == client));
    let mut consumers = context.scene.consumers_of(group);
    // A real client's name may differ from its `client.id`, and the live view has no history.
    let is_new =
        |name: &Arc<str>, consumer: &crate::scene::ConsumerView| match crate::scene::is_real_client(consumer.host) {
            true => consumer.generation <= 0,
            false => !was_member(name) && (known.is_some() || consumer.generation <= 0),
        };
    let newcomer = consumers.find(|(name, consumer)| is_new(name, consumer) && is_running(consumer.host));
    let rebalancing = rebalancing_headline(context.scene, group);
    let (headline, detail) = match (missing, newcomer) {
        _ if is_forming => {
            (format!("Group {} is *forming*.", name(group)), format!("It waits {span} for more members."))
        }
        (_, Some((newcomer, _))) => (
            format!("{} is *joining* group {}.", name(newcomer), name(group)),
            "The group is rebalancing its partitions.".into(),
        ),
        ([], _) => (rebalancing, String::new()),
        _ if let Some(member) = missing.iter().find(|member| has_old_member(context, group, member)) => {
            (rebalancing, format!("It’s waiting for the old {} to time out.", name(member)))
        }
        ([member], _) => (rebalancing, format!("It’s waiting for {} to find out.", name(member))),
        (members, _) => (rebalancing, format!("It’s waiting for {} members to find out.", members.len())),
    };
    Caption::new(CaptionWeight::Wait, headline, detail).about(Some(Selection::Group(group.clone())))
}
