//! What-ifs: makes one change at an earlier moment and then reruns the commands that followed.

use super::startup;
use super::track::{BranchChange, Track};
use crate::base::{SimDuration, SimTime};
use crate::history::{HistoryCollector, Watch, WatchExt};
use crate::queries::effective_setting;
use crate::script::{CommandResult, Origin, Statement, Target, TypedLine, targets};
use crate::session::{ChangedSetting, Fork, Session, SessionExt, TypedCommand};
use std::collections::VecDeque;
use terrarium_model::activity::{STARTUP_PREFIX, WITHOUT_PREFIX};
use terrarium_model::compare::WhatIf;
use terrarium_model::forms::Owner;
use terrarium_model::playback::Goal;
use terrarium_model::timeline::MarkKind;

/// The placeholder for the old value of a setting that had none.
pub(crate) const UNSET: &str = "no value";

/// Returns the minimum time to simulate after a change. By default, Kafka detects a dead broker after 9 s and a dead
/// consumer after 45 s.
pub(crate) fn settling_time(change: Option<&Statement>) -> SimDuration {
    let affects_consumers = change.is_some_and(|change| targets(change).contains(&Target::Consumers));
    SimDuration::from_secs(if affects_consumers { 60 } else { 20 })
}

/// Returns a moment just before a client or a group's first consumer started, and one just after.
fn bisect_start_time(track: &mut Track, owner: &Owner) -> (SimTime, SimTime) {
    let (mut before, mut after) = (SimTime::ZERO, track.end());
    while after.since(before) > SimDuration::from_millis(10) {
        let middle = SimTime(before.0.midpoint(after.0));
        track.seek_to(middle);
        let scene = track.watch.stage_scene();
        let has_started = match owner {
            Owner::Producer(name) | Owner::Consumer(name) => scene.hosts.values().any(|host| host.name == *name),
            Owner::Group(id) => scene.groups.contains_key(id) || scene.consumers_of(id).next().is_some(),
            _ => true,
        };
        *(if has_started { &mut after } else { &mut before }) = middle;
    }
    (before, after)
}

/// A what-if that's being computed.
#[derive(Debug)]
pub(super) struct Rerun {
    track: Track,
    fork: Fork,
    /// Identifies the change's output, which shows whether it failed. `None` if a command was left out.
    change_origin: Option<Origin>,
    later_commands: VecDeque<(SimTime, TypedLine)>,
    end: SimTime,
    /// The script line at which the parent stopped, if it did.
    stopped_line: Option<u32>,
}

impl Rerun {
    /// Applies the change to a clone of `parent`.
    pub(super) fn new(parent: &Track, what_if: &WhatIf) -> Result<Self, String> {
        if let Some(line) = what_if.line.strip_prefix(WITHOUT_PREFIX) {
            return Self::without_command(parent, what_if, line);
        }
        if let Some(settings) = what_if.line.strip_prefix(STARTUP_PREFIX) {
            return Self::from_startup(parent, what_if, settings);
        }
        let change = TypedLine::parse(&what_if.line).map_err(|error| error.message)?;
        if !change.statement().changes_history() {
            return Err("this command changes nothing in the cluster".into());
        }
        let mut track = parent.clone();
        let client = what_if.setting.as_ref().filter(|_| matches!(change.statement(), Statement::Override(_)));
        let (fork_at, started) =
            client.map_or((what_if.at, what_if.at), |(owner, ..)| bisect_start_time(&mut track, owner));
        track.seek_to(started);
        let session = track.watch.session();
        let setting = what_if.setting.clone().map(|(owner, name, value)| {
            let old = effective_setting(session.world(), &owner, &name);
            ChangedSetting { name, values: [old.as_deref().unwrap_or(UNSET).to_owned(), value] }
        });
        if let Some(unchanged) = setting.as_ref().filter(|it| it.values[0] == it.values[1]) {
            return Err(format!("{} is already {} at this point", unchanged.name, unchanged.values[0]));
        }
        if let Some((owner, name, value)) = client {
            // A restart finds out whether this client can have the setting.
            TypedLine::parse(&owner.set_line(name, value))
                .and_then(|restart| track.clone().command(&restart, true))
                .map_err(|error| error.message)?;
            track.seek_to(fork_at);
        }
        let (at, before) = (track.watch.session().world().now(), track.watch.session().log().len());
        track.command(&change, true).map_err(|error| error.message)?;
        let fork = Fork { parent: parent.branch.id, at, line: what_if.line.clone(), setting, commands: 0 };
        track.change = Some(BranchChange { line: change.line, is_omitted: false });
        Ok(Self { change_origin: Some(Origin::Typed(before as u32)), ..Self::continuing(parent, track, fork, before) })
    }

    /// Takes a clone of `parent` back to just before the command `line`, which the user typed at `what_if.at`.
    fn without_command(parent: &Track, what_if: &WhatIf, line: &str) -> Result<Self, String> {
        let is_target = |typed: &TypedCommand| {
            typed.at == what_if.at && typed.line.trim() == line.trim() && typed.refused.is_none()
        };
        let Some(nth) = parent.watch.full_session().log().iter().position(is_target) else {
            return Err(format!("cannot leave out `{line}`: you didn’t run it at {}", what_if.at));
        };
        let mut track = parent.clone();
        // Several commands can have the same time, so a seek alone can't stop between them.
        track.seek_to(what_if.at + SimDuration(1));
        for _ in nth..track.watch.session().log().len() {
            track.watch.seek(Goal::Undo);
            track.continue_seek(Goal::Undo, u64::MAX).ok_or("cannot rewind to that command")?;
        }
        track.watch.clear_redo();
        track.undone.clear();
        let fork =
            Fork { parent: parent.branch.id, at: what_if.at, line: what_if.line.clone(), setting: None, commands: 0 };
        let omitted = parent.watch.full_session().typed_line(nth);
        track.change = omitted.map(|typed| BranchChange { line: typed.line.clone(), is_omitted: true });
        Ok(Self::continuing(parent, track, fork, nth + 1))
    }

    /// Starts the session again, on a cluster whose nodes have some `name=value` settings from the start.
    fn from_startup(parent: &Track, what_if: &WhatIf, settings: &str) -> Result<Self, String> {
        let original = parent.watch.full_session();
        if original.outside().next().is_some() {
            return Err("real clients and code lab programs can’t run again".into());
        }

        let settings = settings.split(" --set ").filter_map(|setting| setting.split_once('='));
        let source = settings.fold(original.source().to_owned(), |source, (name, value)| {
            startup::with_cluster_setting(&source, name, value)
        });
        let mut session = Session::start(&source, original.seed()).map_err(|error| error.message)?;
        session.rename(original.title().map(str::to_owned));

        let mut history = HistoryCollector::default();
        history.record_turn(&session, Vec::new());
        let mut track = Track::new(Watch::after(session, history));

        let broker = original.world().brokers().next().map(|(_, server)| Owner::Broker(server.id()));
        let setting = what_if.setting.clone().map(|(_, name, value)| {
            let old = broker.and_then(|broker| effective_setting(original.world(), &broker, &name));
            ChangedSetting { name, values: [old.as_deref().unwrap_or(UNSET).to_owned(), value] }
        });
        let fork =
            Fork { parent: parent.branch.id, at: SimTime::ZERO, line: what_if.line.clone(), setting, commands: 0 };
        track.change = BranchChange::load(&fork);
        Ok(Self::continuing(parent, track, fork, 0))
    }

    /// Prepares to rerun the parent's commands from the one at index `next`.
    fn continuing(parent: &Track, track: Track, fork: Fork, next: usize) -> Self {
        let session = parent.watch.full_session();
        // An override or a startup setting starts to matter only when something goes wrong.
        let waits_for_fault = track.change.as_ref().is_some_and(|change| {
            !change.is_omitted && matches!(change.line.kind, Statement::Override(_) | Statement::SetUp { .. })
        });
        let settling_time = settling_time(track.changed_statement());
        let mut marks = parent.chronicle.marks().iter().filter(|_| waits_for_fault);
        let fault = marks.rfind(|mark| mark.at > fork.at && matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
        Self {
            track,
            change_origin: None,
            later_commands: session.accepted_commands(next).map(|(at, typed)| (at, typed.clone())).collect(),
            end: parent.end().max(fault.map_or(fork.at, |mark| mark.at) + settling_time),
            stopped_line: session.stopped().map(|error| error.line),
            fork,
        }
    }

    /// Continues for about `turns` turns. Returns whether the branch is complete.
    pub(super) fn run_turns(&mut self, turns: u64) -> Result<bool, String> {
        let until = self.track.watch.position().steps.saturating_add(turns);
        while self.track.watch.position().steps < until {
            // The change may make a script line fail. The lines after it are still part of the scenario.
            self.track.watch.skip_rejected_lines(self.stopped_line);
            if self.track.fast_forward(self.later_commands.front().map_or(self.end, |(at, _)| *at)) {
                let Some((_, typed)) = self.later_commands.pop_front() else {
                    return self.failure().map_or(Ok(true), Err);
                };
                // The log records a rejected command, and the comparison reports it.
                let _ = self.track.command(&typed, false);
            }
        }
        self.failure().map_or(Ok(false), Err)
    }

    /// Returns why the change failed, if it did. A tool only knows once the cluster has responded.
    fn failure(&self) -> Option<String> {
        if let Some(error) = crate::session::limits::memory_limit_error(self.track.watch.session()) {
            return Some(error.message.clone());
        }
        let outputs = self.track.watch.session().outputs();
        outputs.iter().filter(|output| Some(output.origin) == self.change_origin).find_map(|output| {
            match &output.said {
                CommandResult::Tool(tool) if !matches!(tool.exit, 0 | 130) => {
                    // Java prints a chain of exceptions with the root cause last.
                    let output = tool.combined_output();
                    let cause = output.rsplit("Exception: ").next().map(str::trim).filter(|cause| !cause.is_empty());
                    Some(match cause {
                        None if output.contains("UnknownTopicOrPartition") => {
                            "the topic doesn’t exist at this point".into()
                        }
                        _ => cause.unwrap_or(tool.reason()).into(),
                    })
                }
                CommandResult::Refused(message) => Some(message.clone()),
                _ => None,
            }
        })
    }

    /// Returns the branch and the time of its change.
    pub(super) fn finish(mut self) -> (Track, SimTime) {
        let (at, commands) = (self.fork.at, self.track.watch.full_session().log().len() as u32);
        self.track.branch.fork = Some(Fork { commands, ..self.fork });
        (self.track, at)
    }
}
