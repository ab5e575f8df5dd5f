//! How a challenge's prepared moves relate to what a learner does on the stage.

use super::ResolvedTask;
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::scene::{ConsumerView, Process, Scene};
use crate::terminal::CommandKind;

/// The time that passes after an action on the stage, so that it has an effect.
const WAIT_AFTER_ACTION: &str = "run 5s";

/// A little more than the default `auto.commit.interval.ms`.
const NEXT_COMMIT_WAIT: SimDuration = SimDuration::from_secs(6);

/// Returns the commands for an action on the stage. If a prepared move does only that, it knows how long to wait.
pub fn stage_action_commands(task: &ResolvedTask, line: &str) -> String {
    // A control's command is a whole move.
    if line.lines().last().is_some_and(|last| CommandKind::of(last).is_wait()) {
        return line.into();
    }

    let wait_commands = |(_, commands): &(String, String)| {
        let (first, rest) = commands.split_once('\n')?;
        let is_same = first == line || [first, line].iter().all(|it| CommandKind::of(it) == CommandKind::CloneConsumer);
        (is_same && rest.lines().all(|it| CommandKind::of(it).is_wait())).then(|| rest.to_owned())
    };
    format!("{line}\n{}", task.offers.iter().find_map(wait_commands).as_deref().unwrap_or(WAIT_AFTER_ACTION))
}

/// Returns when a solved challenge can show its verdict, if that's later than `now`.
///
/// A consumer that has just read a backlog still shows all of it as lag, until its next commit. With steady traffic,
/// there's always some lag, so waiting wouldn't help.
pub fn verdict_time(scene: &Scene, now: SimTime) -> Option<SimTime> {
    let is_quiet = |tp: &TopicPartition| {
        let leader = scene.leader_replica(tp).and_then(|(leader, _)| scene.beliefs.get(&(tp.clone(), leader)));
        leader.is_some_and(|leader| leader.appended.is_none_or(|append| now.since(append.at) > NEXT_COMMIT_WAIT))
    };
    let has_uncommitted = |consumer: &ConsumerView| {
        let Some(group) = consumer.group.as_ref().and_then(|id| scene.groups.get(id)) else { return false };
        let is_ahead = |(tp, position): &(TopicPartition, i64)| {
            group.committed(tp).is_some_and(|committed| committed < *position) && is_quiet(tp)
        };
        scene.hosts.get(&consumer.host).is_some_and(|host| host.process == Process::Running)
            && consumer.positions.iter().any(is_ahead)
    };
    scene.consumers.values().any(has_uncommitted).then(|| now + NEXT_COMMIT_WAIT)
}

/// Returns whether any prepared move changes a setting, whether or not that helps.
pub fn changes_setting(task: &ResolvedTask, name: &str) -> bool {
    let lines = task.offers.iter().flat_map(|(_, commands)| commands.lines());
    let changes = lines.filter(|line| {
        CommandKind::of(line) == CommandKind::Restart || line.contains("--add-config") && !name.starts_with('-')
    });
    changes
        .flat_map(|line| line.split([' ', '=', ',', '"']))
        .any(|word| word == name || (word, name) == ("--group", "group.id"))
}
