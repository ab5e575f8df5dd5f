//! Executes statements.

use super::{CommandSource, Next, Runner, RunningTool, Scheduled, Strand, Wait};
use crate::base::{HostId, SimTime};
use crate::cluster::config_defs::is_built_for_brokers;
use crate::script::ast::{Fault, Line, Statement};
use crate::script::built::kept_only;
use crate::script::error::{Error, Position};
use crate::script::output::{CommandResult, Origin, Output};
use crate::script::shell::{Pipeline, ScriptCommand};
use crate::sim::deployments::cloned_config;
use crate::sim::{Applied, ClusterCommand, Command, ConnectCommand};
use crate::tools::ToolInput;
use crate::tools::numbered_properties;
use std::sync::Arc;

/// The immediate result of a typed command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The command finished without output.
    Done,
    /// The command finished with this output.
    Said(CommandResult),
    /// The command started a tool that is still running. Its output will have this origin.
    Waits(Origin),
}

impl Runner {
    /// Runs the script's next line.
    pub(super) fn run_line(&mut self) {
        let script = self.script.clone();
        let index = self.next_line;
        let line = &script.lines[index];
        self.next_line += 1;
        let by = CommandSource { origin: Origin::Script, at: line.at, text: line.text.clone(), line: Some(index) };
        if let Err(error) = self.act(&line.kind, by.clone()) {
            self.stop(error, by);
        }
        self.look_at_breakpoints();
    }

    /// Runs a typed command, and then any script lines that it unblocks.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    ///
    /// # Panics
    /// Panics on `run`, because the caller is responsible for advancing time.
    pub fn type_line(&mut self, line: &Line) -> Result<Reply, Error> {
        let origin = Origin::Typed(self.typed);
        self.typed += 1;
        let before = self.outputs.len();
        let by = CommandSource { origin, at: line.at, text: line.text.clone(), line: None };
        let tools = self.tools.len();
        assert!(
            !matches!(line.kind, Statement::Run(_) | Statement::RunUntil { .. }),
            "the caller must handle `run` by taking turns"
        );
        if let Some(error) = self.exhausted() {
            return Err(Error::new(line.at, error.message.clone()));
        }
        let acted = self.act(&line.kind, by);
        self.look_around();
        if acted.is_ok() {
            self.enforce_memory_limit();
        }
        self.settle();
        acted?;
        let said = self.outputs.iter().skip(before).find(|output| output.origin == origin);
        Ok(match said {
            Some(output) => Reply::Said(output.said.clone()),
            None if self.tools.len() > tools && self.tools.iter().any(|tool| tool.by.origin == origin) => {
                Reply::Waits(origin)
            }
            None => Reply::Done,
        })
    }

    /// Executes a statement. In a script, `run` and tools also make the script wait.
    pub(super) fn act(&mut self, statement: &Statement, by: CommandSource) -> Result<(), Error> {
        let now = self.world.now();
        match statement {
            Statement::Note(_) => {}
            Statement::SetUp { ignored } => self.tell_ignored(ignored, &by),
            Statement::Change(Command::Clusters(ClusterCommand::MirrorFile(path)))
                if self.world.files().read(path).is_some() =>
            {
                let properties = numbered_properties(self.world.files().read(path).unwrap_or_default());
                let properties = properties.into_iter().map(|(_, name, value)| (name, value)).collect();
                return self
                    .act(&Statement::Change(Command::Clusters(ClusterCommand::Mirror("mm2".into(), properties))), by);
            }
            Statement::Change(command @ Command::Connect(ConnectCommand::Sql(sql))) => {
                let answer = self.world.systems().execute(sql).unwrap_or_default();
                self.change(command, by.clone())?.into_iter().for_each(|_| {
                    self.say(
                        &by,
                        CommandResult::Status(format!(
                            "{answer}
"
                        )),
                    )
                });
            }
            Statement::Change(command @ (Command::Producer { .. } | Command::Consumer { .. })) => {
                let mut command = command.clone();
                return match self.overrides.iter().try_for_each(|change| change.apply(&mut command)) {
                    Ok(()) => self.change(&command, by).map(drop),
                    Err(error) => self.refused(error.to_string(), &by),
                };
            }
            Statement::Change(command) => {
                let ignored = match command {
                    Command::Broker(broker) => broker.configs.iter().map(|(name, _)| name.clone()).collect(),
                    Command::Controller(controller) => {
                        controller.configs.iter().map(|(name, _)| name.clone()).collect()
                    }
                    _ => Vec::new(),
                };
                let ignored: Vec<String> = ignored.into_iter().filter(|name| !is_built_for_brokers(name)).collect();
                if self.change(command, by.clone())?.is_some() {
                    if let Command::Clusters(command) = command {
                        if let Some(text) = self.world.mirror_addresses(command) {
                            self.say(&by, CommandResult::Status(text));
                        }
                        self.tell_ignored(&command.ignored_configs(), &by);
                    }
                    if let Command::Connect(ConnectCommand::Worker { config, .. }) = command {
                        self.tell_ignored(&config.ignored(), &by);
                    }
                    self.tell_ignored(&ignored, &by);
                    if let Command::Program(deployment) = command {
                        let only = "Its code only runs in the browser, after you click Run in the code lab.";
                        self.say(&by, CommandResult::Status(format!("Deployed {}. {only}\n", deployment.name)));
                    }
                }
            }
            Statement::Tool(invocation) => {
                let alone = Pipeline::of(invocation, by.text.clone());
                return self.run_shell([alone].into(), by);
            }
            Statement::Shell(line) => return self.run_shell(line.clone(), by),
            Statement::Input(input) => {
                let Some(host) = self.tool_for(input) else {
                    return self.refused("cannot send input: no tool is running".into(), &by);
                };
                return self.change(&Command::ToolInput(host, input.clone()), by).map(drop);
            }
            Statement::Front(name) => {
                let found = self.tools.iter().find(|tool| self.client_name(tool.host) == *name).map(|tool| tool.host);
                if found.is_none() {
                    return self.refused(format!("unknown tool `{name}`: no running tool has that name"), &by);
                }
                self.front = found;
            }
            Statement::Run(span) => self.wait = Wait::Moment(now + *span),
            Statement::RunUntil { predicate, within } => {
                self.wait = Wait::Predicate {
                    line: by.line.expect("`run` only appears as a top-level script line"),
                    expression: Arc::new(predicate.clone()),
                    moments: predicate.moments().into(),
                    deadline: now + *within,
                };
                self.look_at_predicate();
            }
            Statement::At { time, then } => return self.schedule(*time, then, by),
            Statement::Show(expression) => return self.show(expression, by),
            Statement::Break(command) => return self.change_breakpoints(command, &by),
            Statement::Several(lines) => {
                // Start all of the consumers or none of them.
                let mut trial = self.clone();
                for line in lines {
                    if let Err(error) = trial.act(&line.kind, CommandSource { text: line.text.clone(), ..by.clone() }) {
                        return self.refused(error.message, &by);
                    }
                }
                *self = trial;
            }
            Statement::RestartGroup { group, flags } => return self.restart_group(group, flags, &by),
            Statement::Roll(roll) => return self.start_roll(roll, by),
            Statement::ResetMetrics => self.world.reset_metrics(),
            Statement::Allow(expression) => self.world.allow(Arc::new(expression.clone())),
            Statement::Status => {
                let text = self.status();
                self.say(&by, CommandResult::Status(text));
            }
            Statement::Expect(predicate) => self.judge(predicate, &by),
            Statement::ExpectOutput(text) => self.judge_output(text, &by),
            Statement::ExpectOutputMatches(pattern) => self.judge_pattern(pattern, &by),
            Statement::ExpectError(text) => self.judge_error(text, &by),
            Statement::Fault(Fault::Heal(None)) => return self.heal_all(&by),
            Statement::Fault(fault) => {
                return match self.choose(fault, &by).in_world(&self.world) {
                    Ok(fault) => self.change(&Command::Fault(fault), by).map(drop),
                    Err(error) => {
                        let at = Position { line: error.line, column: error.column };
                        self.refused(error.message, &CommandSource { at, ..by })
                    }
                };
            }
        }
        Ok(())
    }

    pub(super) fn run_script_command(&mut self, command: &ScriptCommand, by: CommandSource) -> Result<(), Error> {
        match command {
            ScriptCommand::CancelScript => {
                self.cancel_script();
                Ok(())
            }
            ScriptCommand::SetPartition(tp, state) => self.set_partition(tp, state, &by),
            ScriptCommand::Settle { within, jitter } => self.start_settling(*within, *jitter, by),
            ScriptCommand::HealPartition(tp) => self.heal_partition(tp, &by),
            ScriptCommand::CloneConsumer { original, name } => {
                let Some(consumer) = self.world.consumer_to_be(original) else {
                    return self.refused(format!("unknown consumer `{original}`"), &by);
                };
                let (reads, config) = (consumer.reads().clone(), cloned_config(consumer, name));
                let is_new = self.world.consumer_to_be(name).is_none();
                self.act(&Statement::Change(Command::Consumer { name: name.clone(), reads, config }), by)?;
                if is_new {
                    self.world.copy_versions(original, name);
                }
                Ok(())
            }
            ScriptCommand::RequestFault(fault) => {
                self.world.add_request_fault(&by.text, (**fault).clone());
                self.before(by.origin).failure = None;
                Ok(())
            }
            ScriptCommand::ScaleGroup(group, size) => self.scale_group(group, *size, &by),
            ScriptCommand::ForceRestart(name) => {
                self.world.force_restart(&by.text, name).or_else(|error| self.refused(error.0, &by))
            }
            ScriptCommand::RollBack(kind, name) => self.roll_back(kind, name, &by),
            ScriptCommand::Override(change) => {
                self.overrides.push_back(change.clone());
                Ok(())
            }
            ScriptCommand::Rollout(plan) => self.start_rollout(plan, by),
            ScriptCommand::Backlog(topic, backlog) => self.start_backlog(topic, backlog, by),
            ScriptCommand::ScaleTraffic(Some(factor)) if by.origin == Origin::Script => {
                self.world.set_traffic_scale(*factor);
                if *factor > 1 {
                    let text = format!(
                        "Each simulated record represents {factor} real records. The metrics are scaled back up, but offsets, other counts, and the commands that you type aren't.\n"
                    );
                    self.say(&by, CommandResult::Status(text));
                }
                Ok(())
            }
            ScriptCommand::ScaleTraffic(_) => {
                self.refused("cannot use `scale traffic` here: it must directly follow the cluster's setup".into(), &by)
            }
            ScriptCommand::LimitBandwidth { broker, bytes_per_second } => self
                .world
                .limit_bandwidth(&by.text, *broker, *bytes_per_second)
                .or_else(|error| self.refused(error.0, &by)),
            ScriptCommand::Metrics => {
                self.say(&by, CommandResult::Status(super::status::metrics(&self.world)));
                Ok(())
            }
            ScriptCommand::LimitMemory(bytes) => {
                self.world.usage.memory_limit = *bytes;
                self.world.usage.has_own_limit = true;
                Ok(())
            }
        }
    }

    /// Tells the user about any configs that have no effect in the simulation.
    fn tell_ignored(&mut self, names: &[String], by: &CommandSource) {
        if let Some(text) = kept_only(names) {
            self.say(by, CommandResult::Status(text));
        }
    }

    pub(super) fn change(&mut self, command: &Command, by: CommandSource) -> Result<Option<Applied>, Error> {
        match self.world.apply(&by.text, command) {
            Ok(applied) => {
                self.before(by.origin).failure = None;
                Ok(Some(applied))
            }
            Err(refusal) => self.refused(refusal.to_string(), &by).map(|()| None),
        }
    }

    /// Handles a rejected command. This stops the script unless an `expect error` follows.
    pub(super) fn refused(&mut self, message: String, by: &CommandSource) -> Result<(), Error> {
        self.before(by.origin).failure = Some(message.clone());
        if self.failure_is_expected(by) {
            self.say(by, CommandResult::Refused(message));
            return Ok(());
        }
        Err(Error::new(by.at, message))
    }

    /// Returns the `fg` name of the tool that a command is waiting for, if typed input could go to a different tool.
    pub fn behind_others(&self, origin: Origin) -> Option<&str> {
        let host = self.tools.iter().find(|tool| tool.by.origin == origin)?.host;
        (self.tools.len() > 1 && self.front != Some(host)).then(|| self.client_name(host))
    }

    /// Picks the tool that receives typed input. A tool chosen with `fg` always wins. Otherwise, Ctrl+C goes to the
    /// foreground tool, and lines go to the most recent producer, even if a consumer was started after it.
    fn tool_for(&self, input: &ToolInput) -> Option<HostId> {
        let writes = |tool: &&RunningTool| self.world.producers().any(|(host, _)| host == tool.host);
        let front = self.front.filter(|front| self.tools.iter().any(|tool| tool.host == *front));
        let writer = || self.tools.iter().rfind(writes).map(|tool| tool.host);
        let reader = || if matches!(input, ToolInput::Interrupt) { None } else { writer() };
        front.or_else(reader).or_else(|| self.tool_in_front())
    }

    /// Returns the running tools whose output is displayed, each with the origin of the command that started it.
    pub fn running_tools(&self) -> impl Iterator<Item = (Origin, HostId)> {
        self.tools.iter().filter(|tool| tool.job.is_shown()).map(|tool| (tool.by.origin, tool.host))
    }

    /// Returns a client's name without its kind prefix.
    fn client_name(&self, host: HostId) -> &str {
        self.world.host_name(host).split_once(' ').map_or("", |(_, name)| name)
    }

    /// Returns the foreground tool: the one chosen with `fg`, or else the latest typed tool that is still running, or
    /// else the latest running tool.
    pub fn tool_in_front(&self) -> Option<HostId> {
        if let Some(front) = self.front.filter(|front| self.tools.iter().any(|tool| tool.host == *front)) {
            return Some(front);
        }
        let tools = || self.tools.iter().filter(|tool| tool.job.shutdown.is_none());
        let typed = tools().rfind(|tool| matches!(tool.by.origin, Origin::Typed(_)));
        typed.or_else(|| tools().next_back()).map(|tool| tool.host)
    }

    fn schedule(&mut self, time: SimTime, then: &Line, by: CommandSource) -> Result<(), Error> {
        if time < self.world.now() {
            let message = format!("cannot schedule a command in the past: the time is already {}", self.world.now());
            return Err(Error::new(by.at, message));
        }
        let origin = if by.origin == Origin::Script { Origin::At } else { by.origin };
        let scheduled = Scheduled { line: Arc::new(then.clone()), origin };
        self.scheduled.insert((time, self.next_scheduled), scheduled);
        self.next_scheduled += 1;
        Ok(())
    }

    /// Runs one thing that is due at `now`: a scheduled command, or the end of the current line's wait.
    pub(super) fn run_due(&mut self, now: SimTime) {
        if self.look_at_shutdowns() {
            return self.look_around();
        }
        let first = self.scheduled.get_min().map(|(key, _)| *key).filter(|(moment, _)| *moment <= now);
        if let Some(Scheduled { line, origin }) = first.and_then(|key| self.scheduled.remove(&key)) {
            let by = CommandSource { origin, at: line.at, text: line.text.clone(), line: None };
            if let Err(error) = self.act(&line.kind, by.clone()) {
                self.cannot_go_on(error, by);
            }
            return self.look_around();
        }
        self.continue_roll();
        match &self.wait {
            Wait::Moment(moment) | Wait::Cluster(moment) if *moment <= now => self.wait = Wait::Nothing,
            Wait::Predicate { .. } => self.look_at_predicate(),
            _ => {}
        }
    }

    /// Handles the failure of a scheduled command, or of one that was to run after a tool.
    pub(super) fn cannot_go_on(&mut self, error: Error, by: CommandSource) {
        match by.origin {
            Origin::Typed(_) => self.say(&by, CommandResult::Refused(error.message)),
            _ => self.stop(error, by),
        }
    }

    /// Reacts to a change in the simulation: finishes tools that have exited and rechecks `run until`.
    pub(super) fn look_around(&mut self) {
        self.look_at_breakpoints();
        if matches!(self.wait, Wait::Cluster(_)) && self.world.is_up() {
            // Start on a whole second so that times are easier to read.
            let up = self.world.now().0;
            self.wait = Wait::Moment(SimTime(up.next_multiple_of(1_000_000)));
        }
        while self.look_at_shutdowns() {}
        let answered = |runner: &Self| {
            let result_of =
                |(index, tool): (usize, &RunningTool)| Some((index, runner.world.tool_output(tool.host)?.clone()));
            runner.tools.iter().enumerate().find_map(result_of)
        };
        while let Some((index, result)) = answered(self) {
            let tool = self.tools.remove(index);
            self.tool_ended(tool, result);
        }
        self.continue_roll();
        self.look_at_predicate();
    }

    fn has_event_until(&mut self, moment: SimTime) -> bool {
        matches!(self.next(), Next::World(at) if at <= moment)
    }

    fn look_at_predicate(&mut self) {
        let Wait::Predicate { expression, deadline, .. } = &self.wait else { return };
        let deadline = *deadline;
        let holds = expression.holds(&self.world);
        if !holds && self.world.now() < deadline {
            return;
        }
        // Events at exactly the deadline run before the wait times out.
        if !holds && self.has_event_until(deadline) {
            return;
        }
        self.end_predicate();
    }

    /// Ends the current `run until`, whether or not its predicate is true.
    pub(super) fn end_predicate(&mut self) {
        let Wait::Predicate { line, expression, .. } = std::mem::replace(&mut self.wait, Wait::Nothing) else { return };
        let line = &self.script.clone().lines[line];
        let by = CommandSource { origin: Origin::Script, at: line.at, text: line.text.clone(), line: None };
        self.judge_wait(&expression, &by);
    }

    pub(super) fn say(&mut self, by: &CommandSource, said: CommandResult) {
        self.world.usage.add_output(match &said {
            CommandResult::Tool(tool) => tool.stdout.len() + tool.stderr.len(),
            CommandResult::Status(text) | CommandResult::Failed(text) | CommandResult::Refused(text) => text.len(),
            CommandResult::Value(_) | CommandResult::Met => 0,
        });
        let time = self.world.now();
        self.outputs.push_back(Output { time, origin: by.origin, at: by.at, text: by.text.clone(), said });
    }

    /// Returns the results of the previous commands from this origin.
    pub(super) fn before(&mut self, origin: Origin) -> &mut super::PreviousResults {
        let strand = match origin {
            Origin::Script => Strand::Script,
            Origin::At => Strand::At,
            Origin::Typed(_) => Strand::Typed,
        };
        self.befores.entry(strand).or_default()
    }
}
