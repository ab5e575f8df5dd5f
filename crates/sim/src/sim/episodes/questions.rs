//! Answers questions about one event or one subject.

use super::decisions::State;
use super::history::StoredStall;
use super::inquiry::Inquiry;
use super::obstacle::Obstacle;
use super::report::{open_stalls, to_stall};
use super::wording::describe;
use super::{MIN_RECORD_WAIT, notices};
use crate::base::reports::{EpisodeSubject, Grounds, Situation, Stall, StallWait};
use crate::base::{EventId, HostId, TopicPartition};
use crate::sim::World;
use std::sync::Arc;

/// Makes a world faster, for a replay that only needs its stalls. It keeps no trace, logs, or grounds from now on.
pub fn keep_only_stalls(world: &mut World) {
    world.keep_only_metrics();
}

/// Returns a number that changes whenever [`situation`] may have.
pub fn change_count(world: &World) -> u64 {
    world.episodes.schedule.count
}

/// Returns the name of the code lab program that a group's member belongs to. Its `client.id` is usually the library's.
pub fn member_program(world: &World, member: &str) -> Option<Arc<str>> {
    let host = world.episodes.decisions.host_of_member(member).filter(|host| world.program(*host).is_some())?;
    Some(world.host_name(host).rsplit(' ').next()?.into())
}

/// Returns what is going wrong right now.
pub fn situation(world: &World) -> Situation {
    // The last few round trips of a recovery are over before anyone could read about them.
    let is_worth_telling = |stall: &StoredStall| {
        let (since, obstacle) = stall.waits.all.last().expect("a stall has a wait");
        let since = if obstacle.reason.is_brief() { *since } else { stall.waits.start() };
        world.now().since(since) >= MIN_RECORD_WAIT
    };
    let stalls = open_stalls(world).into_iter().filter(is_worth_telling).map(|stored| {
        let mut stall = to_stall(world, &stored, None);
        stall.waits.drain(..stall.waits.len() - 1);
        stall
    });
    Situation {
        stalls: stalls.collect(),
        notices: notices::find(world).into_iter().map(|(notice, _)| notice).collect(),
    }
}

/// Returns what led directly to the decision that an event reports. It's empty if no cause is known.
pub fn grounds(world: &World, event: EventId) -> Grounds {
    let Some(basis) = world.episodes.decisions.basis(event) else { return Grounds::default() };
    let waits = basis.waits.iter().map(|(obstacle, start, end)| describe(world, obstacle, *start, Some(*end)));
    Grounds { events: basis.events.clone(), waits: waits.collect(), unreplicated: basis.unreplicated.clone() }
}

/// Returns what led to a subject's current state. The last wait is the one that is still going on, if there is one.
pub fn state_grounds(world: &World, subject: &EpisodeSubject) -> Grounds {
    let notice = notices::find(world).into_iter().find(|(notice, _)| notice.subject == *subject);

    // A group's partitions can be waiting for different things, and then its rebalance matters most.
    let is_about_notice = |stall: &Stall| {
        notice.as_ref().zip(stall.waits.last()).is_some_and(|((notice, _), wait)| wait.text == notice.text)
    };
    let stalls = open_stalls(world).into_iter().map(|stored| to_stall(world, &stored, None));
    let own = stalls.filter(|stall| stall.subject == *subject);
    if let Some(stall) = own.min_by_key(|stall| (!is_about_notice(stall), stall.start)) {
        return Grounds {
            events: stall.causes.iter().map(|it| it.event).collect(),
            waits: stall.waits,
            ..Grounds::default()
        };
    }

    let inquiry = Inquiry::new(world, &world.episodes.origins);
    let state = |state| world.episodes.decisions.state(state);
    let mut grounds = Grounds::default();
    match subject {
        EpisodeSubject::Host(host) => grounds.events = host_events(&inquiry, *host),
        EpisodeSubject::Link(a, b) => {
            let causes = inquiry.cut(*a, *b).or_else(|| Some(inquiry.slowness(*a, *b)?.causes));
            grounds.events.extend(causes.unwrap_or_default().events());
        }
        EpisodeSubject::Quorum => {
            grounds.events.extend(world.clusters().flat_map(|it| Vec::from_iter(inquiry.quorum_trouble(it).events())));
        }
        EpisodeSubject::Partition(tp) => return partition_grounds(&inquiry, tp),
        EpisodeSubject::Group(group) => grounds.events.extend(state(State::Rebalance(group.clone()))),
        EpisodeSubject::Member(..) => {}
    }

    if let Some((notice, causes)) = notice {
        grounds.events.extend(causes.events());
        grounds.waits.push(StallWait {
            start: causes.iter().last().map_or(world.now(), |action| action.at),
            end: None,
            label: notice.name,
            text: notice.text,
            deadline: notice.deadline,
            setting: notice.setting,
            remedy: notice.remedy,
        });
    }
    grounds
}

fn host_events(inquiry: &Inquiry<'_>, host: HostId) -> Vec<EventId> {
    let world = inquiry.world;
    let state = |state| world.episodes.decisions.state(state);
    let out_of_service = state(State::OutOfService(host));

    let mut events = Vec::from_iter(out_of_service);
    if !world.is_running(host) {
        events.extend(state(State::Exited(host)));
    } else if world.is_paused(host) {
        events.extend(inquiry.why_stopped(host).events());
    } else if let Some(broker) = world.broker_on(host) {
        // It's on its way into or out of service.
        let changes = [State::Started(host), State::Repaired(host)].into_iter().filter_map(state);
        let commands = inquiry.why_stopped(host);
        let is_serving = out_of_service.is_none() && broker.is_accepting();
        let in_service = state(State::InService(host));
        events
            .extend(commands.events().chain(changes.max().filter(|_| !is_serving)).filter(|it| Some(*it) > in_service));
    }
    events
}

fn partition_grounds(inquiry: &Inquiry<'_>, tp: &TopicPartition) -> Grounds {
    let world = inquiry.world;
    let state = |state| world.episodes.decisions.state(state);
    let Some(roles) = world.episodes.origins.partitions.get(tp) else { return Grounds::default() };

    let mut events = Vec::from_iter(roles.out_of_sync().filter_map(|id| state(State::OutOfSync(tp.clone(), id))));
    events.extend(state(State::Leader(tp.clone())).filter(|_| roles.leader.is_none()));
    if roles.is_moving {
        events.extend(inquiry.origin(super::Origin::Reassignment(tp.clone())).events());
    }

    let blocked = inquiry.commit_obstacle(tp).filter(|obstacle| obstacle.is_certain);
    let obstacle = blocked.or_else(|| inquiry.replica_obstacle(tp, roles.out_of_sync().next()?));
    events.extend(obstacle.iter().flat_map(|it| it.causes.events()));
    let waits =
        obstacle.iter().map(|it| describe(world, it, it.causes.iter().last().map_or(world.now(), |it| it.at), None));
    Grounds { events, waits: waits.collect(), ..Grounds::default() }
}

/// Describes, in the past tense, what keeps a partition from having a working leader or, if it `has_to_commit`, from
/// committing records.
pub fn partition_wait(world: &World, tp: &TopicPartition, has_to_commit: bool) -> Option<StallWait> {
    let inquiry = Inquiry::new(world, &world.episodes.origins);
    let obstacle = if has_to_commit { inquiry.commit_obstacle(tp) } else { inquiry.leader_obstacle(tp) };
    obstacle.filter(|obstacle| obstacle.is_certain).map(|obstacle| in_past_tense(world, &obstacle))
}

/// Describes, in the past tense, what keeps a replica out of the ISR.
pub fn replica_wait(world: &World, tp: &TopicPartition, broker: i32) -> Option<StallWait> {
    let obstacle = Inquiry::new(world, &world.episodes.origins).replica_obstacle(tp, broker)?;
    Some(in_past_tense(world, &obstacle))
}

/// Returns whether a record that only a former leader has was acknowledged, so that its producer won't send it again.
pub fn was_acknowledged(world: &World, tp: &TopicPartition, offset: i64, epoch: i32) -> bool {
    world.guarantee_state().was_acknowledged(tp, offset, epoch)
}

fn in_past_tense(world: &World, obstacle: &Obstacle) -> StallWait {
    describe(world, obstacle, world.now(), Some(world.now()))
}
