//! Restarts a group's consumers, or the brokers: one at a time for `roll`, or all together for `restart group`.
//!
//! Both run ordinary commands, so the trace and the timeline show each stop and start. `settle` waits the same way
//! that a roll does.

use super::rollout::{Rollout, RolloutPlan};
use super::settle::{self, Settling};
use super::{CommandSource, Runner, Wait};
use crate::base::{HostId, SimDuration, SimTime, Vector};
use crate::broker::BrokerProcess;
use crate::script::ast::{Line, Roll, RollbackTarget, Statement};
use crate::script::error::Error;
use crate::script::output::{CommandResult, Origin};
use crate::sim::CommandLine;
use crate::sim::deployments::{ScalingPlan, group_instances, instances};
use crate::sim::{Backlog, Command, World};

/// The longest that a roll waits for a process to exit or for the replicas to catch up.
const ROLL_STEP_TIMEOUT: SimDuration = SimDuration::from_secs(1_800);

const ROLL_IN_PROGRESS: &str =
    "cannot start a roll while another one is in progress, or while the script waits in `settle`";

#[derive(Clone, Debug)]
pub(super) struct ActiveRoll {
    steps: Vector<Step>,
    /// When the current step ends or times out.
    pub(super) until: Option<SimTime>,
    source: CommandSource,
}

#[derive(Clone, Debug)]
enum Step {
    /// Runs a command, unless the host's process is already in this state: running, or not.
    Command(String, HostId, bool),
    Sleep(SimDuration),
    AwaitExit(HostId),
    /// Waits until the broker is in service and no partition is under-replicated.
    AwaitIsr(HostId),
    Settle(Settling),
    Rollout(Rollout),
    /// Records the duration of a roll that started at this time.
    Finish(SimTime),
}

impl Runner {
    pub(crate) fn is_rolling(&self) -> bool {
        self.rolling.is_some()
    }

    /// Runs a command on behalf of the line that `source` refers to.
    fn execute_generated(&mut self, line: &Line, source: &CommandSource) -> Result<(), Error> {
        let typed = source.command.part_of.as_ref().unwrap_or(&source.command.text);
        let command = CommandLine { part_of: Some(typed.clone()), ..line.command_line() };
        let result = self.execute(&line.kind, CommandSource { command, line: None, ..source.clone() });
        result.map_err(|error| Error::new(source.at, error.message))
    }

    fn execute_text(&mut self, text: &str, source: &CommandSource) -> Result<(), Error> {
        let line = Line::parse(text).map_err(|error| Error::new(source.at, error.message))?;
        self.execute_generated(&line, source)
    }

    pub(super) fn restart_group(&mut self, group: &str, flags: &str, source: &CommandSource) -> Result<(), Error> {
        match group_restarts(&self.world, group, flags) {
            Ok(lines) => lines.iter().try_for_each(|line| self.execute_generated(line, source)),
            Err(message) => self.reject(message, source),
        }
    }

    pub(super) fn scale_group(&mut self, group: &str, size: usize, source: &CommandSource) -> Result<(), Error> {
        let ScalingPlan { is_shrinking, commands } = match self.world.scaling_plan(group, size) {
            Ok(plan) => plan,
            Err(message) => return self.reject(message, source),
        };
        for (name, command) in &commands {
            if !(is_shrinking && self.world.stop_if_exited(name)) {
                self.execute_text(command, source)?;
            }
        }
        let names = commands.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
        let text = match is_shrinking {
            _ if commands.is_empty() => "The group already has that many consumers.\n".into(),
            true => format!("Stopping {names}.\n"),
            false => format!("Starting {names}.\n"),
        };
        self.push_output(source, CommandResult::Status(text));
        Ok(())
    }

    pub(super) fn roll_back(
        &mut self,
        target: RollbackTarget,
        name: &str,
        source: &CommandSource,
    ) -> Result<(), Error> {
        let find_client = |is_producer: bool| {
            let client = instances(&self.world).find(|client| client.name == name && client.is_producer == is_producer);
            client.map(|client| vec![client])
        };
        let clients = match target {
            RollbackTarget::Producer => find_client(true).ok_or_else(|| format!("unknown producer `{name}`")),
            RollbackTarget::Consumer => find_client(false).ok_or_else(|| format!("unknown consumer `{name}`")),
            RollbackTarget::Group => group_instances(&self.world, name),
        };
        let result =
            clients.and_then(|clients| self.world.roll_back(&source.command, &clients).map_err(|error| error.0));
        result.or_else(|message| self.reject(message, source))
    }

    pub(super) fn start_roll(&mut self, roll: &Roll, source: CommandSource) -> Result<(), Error> {
        let members = match &roll.group {
            _ if self.rolling.is_some() => Err(ROLL_IN_PROGRESS.into()),
            Some(group) => self.world.group_members(group),
            None => Ok(self.world.brokers().map(|(host, server)| (host, server.id().to_string())).collect()),
        };
        let members = match members {
            Ok(members) => members,
            Err(message) => return self.reject(message, &source),
        };
        let (stop, start) = match (&roll.group, roll.kills) {
            (Some(_), false) => ("close", "restart consumer"),
            (Some(_), true) => ("crash consumer", "restart consumer"),
            (None, false) => ("stop broker", "start broker"),
            (None, true) => ("crash broker", "start broker"),
        };
        let mut steps = Vector::new();
        for (host, name) in members {
            steps.push_back(Step::Command(format!("{stop} {name}"), host, false));
            steps.push_back(Step::AwaitExit(host));
            steps.push_back(Step::Sleep(roll.down));
            steps.push_back(Step::Command(format!("{start} {name}"), host, true));
            if roll.waits_for_isr {
                steps.push_back(Step::AwaitIsr(host));
            }
            steps.push_back(Step::Sleep(roll.gap));
        }
        steps.push_back(Step::Finish(self.world.now()));
        self.start_steps(steps, source);
        Ok(())
    }

    pub(super) fn start_rollout(&mut self, plan: &RolloutPlan, source: CommandSource) -> Result<(), Error> {
        if self.rolling.is_some() {
            return self.reject(ROLL_IN_PROGRESS.into(), &source);
        }

        // A crashed consumer still has a pod, but one that a command closed doesn't.
        let pods = instances(&self.world).filter(|it| it.group.as_ref() == Some(&plan.group) && !it.is_stopped);
        let pods: Vec<_> = pods.collect();
        if pods.is_empty() {
            return self.reject(format!("group {} has no running consumers", plan.group), &source);
        }

        let rollout = Rollout::new(plan.clone(), pods, &self.world);
        self.start_steps([Step::Rollout(rollout), Step::Finish(self.world.now())].into_iter().collect(), source);
        Ok(())
    }

    /// Starts writing a backlog. A script waits until it's written.
    pub(super) fn start_backlog(&mut self, topic: &str, backlog: &Backlog, source: CommandSource) -> Result<(), Error> {
        match self.world.start_backlog(&source.command, topic, backlog) {
            Err(error) => return self.reject(error.0, &source),
            Ok(Some(host)) if source.origin == Origin::Script && self.rolling.is_none() => {
                self.start_steps([Step::AwaitExit(host)].into_iter().collect(), source);
            }
            Ok(_) => {}
        }
        Ok(())
    }

    pub(super) fn start_settling(
        &mut self,
        within: SimDuration,
        jitter: SimDuration,
        source: CommandSource,
    ) -> Result<(), Error> {
        if source.origin != Origin::Script {
            return self.reject(
                "cannot use `settle` here: it must be on its own line in a script. Use `run` instead".into(),
                &source,
            );
        }
        if self.rolling.is_some() {
            return self.reject("cannot settle while a roll is in progress".into(), &source);
        }
        let settling = Step::Settle(Settling::until(self.world.now() + within));
        self.start_steps(
            [settling, Step::Sleep(settle::jitter(jitter, self.world.seed()))].into_iter().collect(),
            source,
        );
        Ok(())
    }

    fn start_steps(&mut self, steps: Vector<Step>, source: CommandSource) {
        if source.origin == Origin::Script {
            self.wait = Wait::Roll;
        }
        self.rolling = Some(Box::new(ActiveRoll { steps, until: None, source }));
        self.continue_roll();
    }

    /// Takes every step of the roll that is due.
    pub(super) fn continue_roll(&mut self) {
        let Some(mut rolling) = self.rolling.take() else { return };
        let (now, mut result) = (self.world.now(), Ok(()));
        while let (Some(step), Ok(())) = (rolling.steps.front_mut(), &result) {
            let is_done = match step {
                Step::Command(text, host, should_run) => {
                    if self.world.is_running(*host) != *should_run {
                        result = self.execute_text(text, &rolling.source);
                    }
                    true
                }
                Step::Sleep(duration) => now >= *rolling.until.get_or_insert(now + *duration),
                Step::Settle(_) if rolling.until.is_some_and(|next_check| now < next_check) => false,
                Step::Settle(settling) => {
                    rolling.until = Some(now + settle::CHECK_INTERVAL);
                    let outcome = settling.check(&self.world);
                    if outcome == Some(false) {
                        let text = "The cluster didn't settle in time. The script continues anyway.\n";
                        self.push_output(&rolling.source, CommandResult::Status(text.into()));
                    }
                    outcome.is_some()
                }
                Step::Rollout(rollout) => {
                    while let (Ok(()), Some(command)) = (&result, rollout.next_command(&self.world)) {
                        result = self.execute_text(&command, &rolling.source);
                    }
                    rolling.until = rollout.deadline();
                    if rolling.until.is_none() {
                        rollout.finish(&mut self.world);
                    }
                    rolling.until.is_none() || result.is_err()
                }
                Step::Finish(started_at) => {
                    self.world.add_roll_time(now.since(*started_at));
                    true
                }
                Step::AwaitExit(host) => !self.world.is_running(*host),
                Step::AwaitIsr(host) => {
                    self.world.under_replicated_partitions() == 0
                        && self.world.broker_on(*host).is_some_and(|it| it.process() == BrokerProcess::Running)
                }
            };
            if is_done {
                rolling.steps.pop_front();
                rolling.until = None;
            } else if now < *rolling.until.get_or_insert(now + ROLL_STEP_TIMEOUT) {
                self.rolling = Some(rolling);
                return;
            } else {
                let problem = match step {
                    Step::AwaitExit(host) => format!("{} is still shutting down", self.world.host_name(*host)),
                    _ => "some partitions are still under-replicated".into(),
                };
                let message = format!("cannot finish the roll: {problem} after {}", ROLL_STEP_TIMEOUT.rounded());
                result = Err(Error::new(rolling.source.at, message));
            }
        }
        if matches!(self.wait, Wait::Roll) {
            self.wait = Wait::Nothing;
        }
        if let Err(error) = result {
            self.handle_deferred_failure(error, rolling.source);
        }
    }
}

impl World {
    /// Returns the hosts and names of a group's running consumers, in the order they were first started.
    fn group_members(&self, group: &str) -> Result<Vec<(HostId, String)>, String> {
        let members = self.group_consumers(group).map(|(host, consumer)| (host, consumer.name().to_owned()));
        let members: Vec<_> = members.collect();
        if members.is_empty() { Err(format!("group {group} has no running consumers")) } else { Ok(members) }
    }
}

/// Returns the `restart consumer` command for each of a group's members.
///
/// # Errors
/// Fails if the group has no members, or if any of the commands would fail.
pub fn group_restarts(world: &World, group: &str, flags: &str) -> Result<Vec<Line>, String> {
    let mut lines = Vec::new();
    for (_, name) in world.group_members(group)? {
        let line = Line::parse(&format!("restart consumer {name} {flags}")).map_err(|error| error.message)?;
        if let Statement::Change(Command::Restart(restart)) = &line.kind {
            world.check_restart(restart).map_err(|error| error.0)?;
        }
        lines.push(line);
    }
    Ok(lines)
}
