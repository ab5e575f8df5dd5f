//! Captions for waits: who is waiting for what, and what happens on a timeout.

use super::words::{any_broker, brokers_are, is_internal, name, partitions, seconds, seen_at, shares_again};
use super::{Caption, CaptionContext, CaptionWeight, zookeeper};
use crate::base::{SimDuration, TopicPartition};
use crate::scene::{Process, Wait, WaitKind};
use crate::stage::Selection;
use std::sync::Arc;

/// A consumer that isn't polling gets a caption only if its poll timeout is at most this long.
const PATIENCE: SimDuration = SimDuration::from_secs(60);

/// Returns the caption for the most important wait, if any deserves one.
pub(super) fn wait(now: &CaptionContext<'_>) -> Option<Caption> {
    let (wait, caption) = now.waits.iter().find_map(|wait| Some((wait, waited(now, wait)?)))?;
    Some(Caption { wait: Some(wait.clone()), ..caption })
}

fn waited(now: &CaptionContext<'_>, wait: &Wait) -> Option<Caption> {
    let span = wait.until.map_or(String::new(), |until| seconds(until.since(wait.since)));
    let (about, headline, detail) = match &wait.kind {
        WaitKind::Election { next } => {
            let detail = match next {
                Some(id) if !has_majority(now, *id) => "An election needs a majority, and too few are left.",
                Some(_) => "The others will notice soon and elect a new one.",
                None => "There’s no controller left to elect.",
            };
            (None, "No controller is *active*.".into(), detail.into())
        }
        WaitKind::ZooKeeperLeader { .. } => {
            let (headline, detail) = zookeeper::leaderless(now.scene);
            (None, headline, detail)
        }
        WaitKind::Race => {
            (None, "There’s *no controller*.".into(), "The brokers are racing to create `/controller`.".into())
        }
        WaitKind::Failover { broker } => {
            let headline = format!("Broker {broker}’s znode is *gone*.");
            (Some(seen_at(now.scene, *broker)), headline, "The controller is failing over its partitions.".into())
        }
        WaitKind::BrokerSilent { broker } if now.scene.ensemble.is_some() => {
            let (headline, detail) = zookeeper::silent(now.scene, &silent(now).collect::<Vec<_>>(), &span);
            (Some(seen_at(now.scene, *broker)), headline, detail)
        }
        WaitKind::BrokerSilent { broker } => {
            let ids: Vec<i32> = silent(now).collect();
            let detail = match has_majority(now, *broker) {
                true => format!("The controller waits {span} for a heartbeat."),
                false => "The controllers have no majority, so they can’t elect new leaders.".into(),
            };
            (Some(seen_at(now.scene, *broker)), format!("{} *not responding*.", brokers_are(&ids)), detail)
        }
        WaitKind::NoLeader { partition, candidates } => return leaderless(now, partition, candidates),
        WaitKind::MemberSilent { group, member } => {
            let detail = match now.scene.groups.get(group).is_some_and(|it| it.locks(Some(member)) > 0) {
                true => "Its records stay locked until their locks expire.".into(),
                false => format!("Group {} waits {span} for a heartbeat.", name(group)),
            };
            (Some(Selection::Group(group.clone())), format!("{} is *not responding*.", name(member)), detail)
        }
        WaitKind::Rebalance { group, missing } => return Some(rebalance(now, group, missing, &span)),
        WaitKind::NotPolling { group, consumer } => {
            let minded = wait.until.is_some_and(|until| until.since(wait.since) <= PATIENCE);
            if !minded {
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
        WaitKind::BrokerStarting { broker } if !now.scene.starts(*broker) => {
            let headline = format!("Broker {broker} is running, but it’s *fenced*.");
            let detail = "The controller will unfence it when its heartbeats arrive.";
            (Some(seen_at(now.scene, *broker)), headline, detail.into())
        }
        WaitKind::BrokerStarting { broker } => {
            let detail = match now.scene.ensemble {
                Some(_) => "It creates its znode, and then the controller sends it its partitions.",
                None => "First it catches up on the cluster’s metadata.",
            };
            (Some(seen_at(now.scene, *broker)), format!("Broker {broker} is *starting*."), detail.into())
        }
        WaitKind::BrokerStopping { broker } => {
            let leads = now.scene.brokers.get(broker).is_some_and(|view| view.leads > 0);
            let detail =
                if leads { "First it hands over its partitions." } else { "Other brokers lead its partitions now." };
            (Some(seen_at(now.scene, *broker)), format!("Broker {broker} is *shutting down*."), detail.into())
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
fn has_majority(now: &CaptionContext<'_>, node: i32) -> bool {
    let scene = now.scene;
    let all = || scene.controllers.keys().filter(|id| scene.side_of_node(**id) == scene.side_of_node(node));
    all().filter(|id| scene.controller_process(**id) == Process::Running).count() * 2 > all().count()
}

/// Returns the brokers that have stopped sending heartbeats.
fn silent<'a>(now: &'a CaptionContext<'_>) -> impl Iterator<Item = i32> + 'a {
    now.waits.iter().filter_map(|wait| match wait.kind {
        WaitKind::BrokerSilent { broker } => Some(broker),
        _ => None,
    })
}

fn leaderless(now: &CaptionContext<'_>, partition: &TopicPartition, candidates: &[i32]) -> Option<Caption> {
    if is_internal(partition) {
        return None;
    }
    let all = now.waits.iter().filter_map(|wait| match &wait.kind {
        WaitKind::NoLeader { partition, .. } if !is_internal(partition) => Some(partition.clone()),
        _ => None,
    });
    let all: Vec<TopicPartition> = all.collect();
    let differs = |wait: &Wait| matches!(&wait.kind, WaitKind::NoLeader { partition, candidates: own } if !is_internal(partition) && **own != *candidates);
    let detail = match candidates {
        _ if now.waits.iter().any(differs) => "None of them has an in-sync replica available.".into(),
        [] => "No replica is eligible to lead.".into(),
        [one] if !now.scene.broker_process(*one).is_up() => {
            format!("Only broker {one} was still in sync, and it’s down.")
        }
        some => format!("The controller is waiting for {} to return.", any_broker(some)),
    };
    let headline = format!("There’s *no leader* for {}.", partitions(&all));
    Some(Caption::new(CaptionWeight::Wait, headline, detail).about(Some(Selection::Partition(partition.clone()))))
}

fn rebalance(now: &CaptionContext<'_>, group: &Arc<str>, missing: &[Arc<str>], span: &str) -> Caption {
    let gathers = now.scene.groups.get(group).is_some_and(|group| group.gathers);
    let runs = |host: u32| now.scene.hosts.get(&host).is_some_and(|host| host.process == Process::Running);
    let so_far = now.chronicle.assignments_of(group).iter().filter(|assignment| assignment.at <= now.at);
    let known = so_far.rev().find_map(|assignment| assignment.assigned.as_ref());
    let had = |client: &Arc<str>| known.is_some_and(|all| all.iter().any(|(name, _)| name == client));
    let mut consumers = now.scene.consumers_of(group);
    // A real client's name may differ from its `client.id`, and the live view has no history.
    let is_new = |name: &Arc<str>, consumer: &crate::scene::ConsumerView| match crate::scene::is_real(consumer.host) {
        true => consumer.generation <= 0,
        false => !had(name) && (known.is_some() || consumer.generation <= 0),
    };
    let newcomer = consumers.find(|(name, consumer)| is_new(name, consumer) && runs(consumer.host));
    let shares = shares_again(now.scene, group);
    let (headline, detail) = match (missing, newcomer) {
        _ if gathers => (format!("Group {} is *forming*.", name(group)), format!("It waits {span} for more members.")),
        (_, Some((newcomer, _))) => (
            format!("{} is *joining* group {}.", name(newcomer), name(group)),
            "The group is rebalancing its partitions.".into(),
        ),
        ([], _) => (shares, String::new()),
        ([one], _) => (shares, format!("It’s waiting for {} to find out.", name(one))),
        (some, _) => (shares, format!("It’s waiting for {} members to find out.", some.len())),
    };
    Caption::new(CaptionWeight::Wait, headline, detail).about(Some(Selection::Group(group.clone())))
}
