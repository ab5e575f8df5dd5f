//! Captions for waits. The headline says what the scene shows, and the detail says why, as the world reports it.

use super::phrases::{
    broker_subject, brokers_are, format_partitions, is_internal, name, rebalancing_headline, selection_for_broker,
};
use super::{Caption, CaptionContext, CaptionWeight, StateCaption, situation, zookeeper};
use crate::base::format::format_config_duration;
use crate::base::reports::EpisodeSubject;
use crate::base::{SimDuration, TopicPartition};
use crate::scene::{Process, Scene, Wait, WaitKind};
use crate::stage::Selection;
use std::sync::Arc;

/// A consumer that isn't polling only counts as a wait if its poll timeout is at most this long.
const MAX_CAPTIONED_POLL_TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// Returns the caption for the most important wait, if any deserves one.
pub(super) fn wait_caption(context: &CaptionContext<'_>) -> Option<StateCaption> {
    let describe = |wait: &Wait| {
        let (caption, subject) = describe_wait(context, wait)?;

        // A rebalance usually ends long before its timeout, so the countdown is for whatever it's waiting for.
        let until = match wait.kind {
            WaitKind::Rebalance { .. } => {
                context.situation.notices_about(&subject).next().and_then(|notice| notice.deadline.or(wait.until))
            }
            _ => wait.until,
        };
        Some((Caption { wait: Some(Wait { until, ..wait.clone() }), ..caption }, subject))
    };

    // A stalled client matters more than a replica or a broker that is only on its way back.
    let is_minor = |wait: &Wait| {
        use WaitKind::{BrokerStarting, BrokerStopping, CatchingUp, ReplicaBehind};
        matches!(wait.kind, ReplicaBehind { .. } | BrokerStarting { .. } | BrokerStopping { .. } | CatchingUp { .. })
    };
    let major = context.waits.iter().filter(|wait| !is_minor(wait)).find_map(describe);
    major.or_else(|| situation::stall_caption(context)).or_else(|| context.waits.iter().find_map(describe))
}

fn describe_wait(context: &CaptionContext<'_>, wait: &Wait) -> Option<StateCaption> {
    let scene = context.scene;
    let broker = |id: &i32| Some((Some(selection_for_broker(scene, *id)), broker_subject(scene, *id)?));
    let partition = |tp: &TopicPartition| {
        (!is_internal(tp)).then(|| (Some(Selection::Partition(tp.clone())), EpisodeSubject::Partition(tp.clone())))
    };
    let group = |id: &Arc<str>| Some(Selection::Group(id.clone()));

    let ((about, subject), headline) = match &wait.kind {
        WaitKind::Election { .. } => ((None, EpisodeSubject::Quorum), "No controller is *active*.".into()),
        WaitKind::ZooKeeperLeader { .. } => ((None, EpisodeSubject::Quorum), zookeeper::leaderless(scene)),
        WaitKind::Race => ((None, EpisodeSubject::Quorum), "There’s *no controller*.".into()),
        WaitKind::Failover { broker: id } => (broker(id)?, format!("Broker {id}’s znode is *gone*.")),
        WaitKind::BrokerSilent { broker: id } => (broker(id)?, unresponsive_headline(context)),
        WaitKind::NoLeader { partition: tp, .. } => (partition(tp)?, leaderless_headline(context)),
        WaitKind::MemberSilent { group: id, member } => {
            let prefix = if has_old_member(context, id, member) { "The old " } else { "" };
            let state = match is_member_running(scene, id, member) {
                true => "running, but its *heartbeat is late*",
                false => "*not responding*",
            };
            (
                (group(id), EpisodeSubject::Member(id.clone(), member.clone())),
                format!("{prefix}{} is {state}.", name(member)),
            )
        }
        WaitKind::Rebalance { group: id, .. } => {
            ((group(id), EpisodeSubject::Group(id.clone())), rebalance_headline(context, id))
        }
        WaitKind::NotPolling { group: id, consumer } => {
            wait.until.filter(|until| until.since(wait.since) <= MAX_CAPTIONED_POLL_TIMEOUT)?;
            let host = EpisodeSubject::Host(crate::base::HostId(scene.consumers.get(consumer)?.host));
            ((group(id), host), format!("{} is *busy*.", name(consumer)))
        }
        WaitKind::ReplicaBehind { partition: tp, broker: id } => {
            (partition(tp)?, format!("Broker {id} is *falling behind* on {}.", name(tp)))
        }
        WaitKind::BrokerStarting { broker: id } if scene.is_starting(*id) => {
            (broker(id)?, format!("Broker {id} is *starting*."))
        }
        WaitKind::BrokerStarting { broker: id } => (broker(id)?, format!("Broker {id} is running, but it’s *fenced*.")),
        WaitKind::BrokerStopping { broker: id } => (broker(id)?, format!("Broker {id} is *shutting down*.")),
        WaitKind::CatchingUp { partition: tp, broker: id } => {
            (partition(tp)?, format!("Broker {id} is *catching up* on {}.", name(tp)))
        }
        // If the cause of these waits is worth a caption, it gets its own.
        WaitKind::AwaitingAck { .. } | WaitKind::Tool { .. } | WaitKind::Pause => return None,
    };

    let reported = || situation::reason(context, &subject);
    let detail = scene_detail(scene, wait).or_else(reported).or_else(|| routine_detail(wait)).unwrap_or_default();
    Some((Caption::new(CaptionWeight::Wait, headline, detail).about(about), subject))
}

/// Returns the detail for a wait whose next step the scene shows.
fn scene_detail(scene: &Scene, wait: &Wait) -> Option<String> {
    let text = match &wait.kind {
        WaitKind::Race => "The brokers are racing to create `/controller`.",
        WaitKind::Failover { .. } => "The controller is electing new leaders for that broker’s partitions.",
        WaitKind::MemberSilent { group, member } if scene.groups.get(group)?.locks(Some(member)) > 0 => {
            "Its records stay locked until their locks expire."
        }
        WaitKind::BrokerStopping { broker } if scene.brokers.get(broker)?.leads > 0 => {
            "First it hands over leadership of its partitions."
        }
        WaitKind::BrokerStopping { .. } => "Other brokers lead its partitions now.",
        _ => return None,
    };
    Some(text.into())
}

/// Describes a wait that nothing is holding up, or that isn't stalling a client yet.
fn routine_detail(wait: &Wait) -> Option<String> {
    let timeout = || Some(format_config_duration(wait.until?.since(wait.since)));
    match wait.kind {
        // These timers limit the wait, but they aren't what it's waiting for.
        WaitKind::Rebalance { .. } | WaitKind::Election { .. } => None,
        WaitKind::BrokerStarting { .. } => Some("First it catches up on the cluster’s metadata.".into()),
        WaitKind::ReplicaBehind { .. } => Some(format!("The leader gives it {} to catch up.", timeout()?)),
        WaitKind::NotPolling { .. } => {
            Some(format!("If it doesn’t poll within {}, it will leave the group.", timeout()?))
        }
        _ => Some(format!("{} is {}.", name(wait.setting?), timeout()?)),
    }
}

fn unresponsive_headline(context: &CaptionContext<'_>) -> String {
    let silent = context.waits.iter().filter_map(|wait| match wait.kind {
        WaitKind::BrokerSilent { broker } => Some(broker),
        _ => None,
    });
    match Vec::from_iter(silent)[..] {
        [id] if context.scene.ensemble.is_some() && context.scene.is_controller(id) => {
            "The controller is *not responding*.".into()
        }
        ref ids => format!("{} *not responding*.", brokers_are(ids)),
    }
}

fn leaderless_headline(context: &CaptionContext<'_>) -> String {
    let leaderless = context.waits.iter().filter_map(|wait| match &wait.kind {
        WaitKind::NoLeader { partition, .. } if !is_internal(partition) => Some(partition.clone()),
        _ => None,
    });
    format!("There’s *no leader* for {}.", format_partitions(&Vec::from_iter(leaderless)))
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

fn rebalance_headline(context: &CaptionContext<'_>, group: &Arc<str>) -> String {
    if context.scene.groups.get(group).is_some_and(|group| group.gathers) {
        return format!("Group {} is *forming*.", name(group));
    }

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
    match newcomer {
        Some((newcomer, _)) => format!("{} is *joining* group {}.", name(newcomer), name(group)),
        None => rebalancing_headline(context.scene, group),
    }
}
