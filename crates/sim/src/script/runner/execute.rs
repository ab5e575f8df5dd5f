//! Executes statements.

use super::{CommandSequence, CommandSource, Next, Runner, RunningTool, Scheduled, Wait};
use crate::base::{HostId, SimTime};
use crate::cluster::config_defs::is_simulated_broker_config;
use crate::script::ast::{Fault, Line, Statement};
use crate::script::command_line;
use crate::script::error::{Error, Position};
use crate::script::output::{CommandResult, Origin, Output};
use crate::script::shell::{Pipeline, skip_notice};
use crate::script::unsimulated::no_effect_notice;
use crate::sim::deployments::cloned_config;
use crate::sim::{Applied, ClusterCommand, Command, CommandLine, ConnectCommand, episodes};
use crate::tools::{ToolInput, numbered_properties};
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
        if self.attend_to_terminals() {
            return;
        }

        let script = self.script.clone();
        let index = self.next_line;
        let line = &script.lines[index];
        self.next_line += 1;
        let source =
            CommandSource { origin: Origin::Script, at: line.at, command: self.as_written(line), line: Some(index) };
        if let Err(error) = self.execute(&line.kind, source.clone()) {
            self.handle_deferred_failure(error, source);
        }
        self.check_breakpoints();
    }

    /// Returns a script line for the trace. `scale traffic` has changed its statement, but observers need the user's values.
    fn as_written(&self, line: &Line) -> CommandLine {
        if self.world.traffic_scale() > 1 { command_line(&line.text) } else { line.command_line() }
    }

    /// Runs a typed command, and then any script lines that it unblocks.
    ///
    /// # Errors
    /// Fails if the command is rejected.
    ///
    /// # Panics
    /// Panics on `run`, because the caller is responsible for advancing time.
    pub(crate) fn run_typed(&mut self, line: &Line) -> Result<Reply, Error> {
        let origin = Origin::Typed(self.typed_count);
        self.typed_count += 1;
        let outputs_before = self.outputs.len();
        let source = CommandSource { origin, at: line.at, command: line.command_line(), line: None };
        let tools_before = self.tools.len();
        assert!(
            !matches!(line.kind, Statement::Run(_) | Statement::RunUntil { .. }),
            "the caller must handle `run` by taking turns"
        );
        if let Some(error) = self.memory_limit_error() {
            return Err(Error::new(line.at, error.message.clone()));
        }
        let result = self.execute(&line.kind, source);
        self.check_progress();
        if result.is_ok() {
            self.enforce_memory_limit();
        }
        self.settle();
        result?;
        let typed_output = self.outputs.iter().skip(outputs_before).find(|output| output.origin == origin);
        Ok(match typed_output {
            Some(output) => Reply::Said(output.said.clone()),
            None if self.tools.len() > tools_before && self.tools.iter().any(|tool| tool.source.origin == origin) => {
                Reply::Waits(origin)
            }
            None => Reply::Done,
        })
    }

    /// Executes a statement. In a script, `run` and tools also make the script wait.
    pub(super) fn execute(&mut self, statement: &Statement, source: CommandSource) -> Result<(), Error> {
        let now = self.world.now();
        match statement {
            Statement::Note(_) => {}
            Statement::SetUp { ignored, .. } => self.report_ignored_configs(ignored, &source),
            Statement::Change(Command::Clusters(ClusterCommand::MirrorFile(path)))
                if self.world.files().read(path).is_some() =>
            {
                let properties = numbered_properties(self.world.files().read(path).unwrap_or_default());
                let properties = properties.into_iter().map(|(_, name, value)| (name, value)).collect();
                return self.execute(
                    &Statement::Change(Command::Clusters(ClusterCommand::Mirror("mm2".into(), properties))),
                    source,
                );
            }
            Statement::Change(command @ Command::Connect(ConnectCommand::Sql(sql))) => {
                let sql_result = self.world.systems().execute(sql).unwrap_or_default();
                if self.apply_command(command, source.clone())?.is_some() {
                    self.push_output(&source, CommandResult::Status(format!("{sql_result}\n")));
                }
            }
            Statement::Change(command @ (Command::Producer { .. } | Command::Consumer { .. })) => {
                return match self.with_overrides(command) {
                    Ok(command) => self.apply_command(&command, source).map(drop),
                    Err(message) => self.reject(message, &source),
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
                let ignored: Vec<String> =
                    ignored.into_iter().filter(|name| !is_simulated_broker_config(name)).collect();
                if self.apply_command(command, source.clone())?.is_some() {
                    if let Command::Clusters(command) = command {
                        if let Some(text) = self.world.mirror_addresses(command) {
                            self.push_output(&source, CommandResult::Status(text));
                        }
                        self.report_ignored_configs(&command.ignored_configs(), &source);
                    }
                    if let Command::Connect(ConnectCommand::Worker { config, .. }) = command {
                        self.report_ignored_configs(&config.ignored(), &source);
                    }
                    self.report_ignored_configs(&ignored, &source);
                    if let Command::Program(deployment) = command {
                        let notice = "Its code only runs in the browser, after you click Run in the code lab.";
                        self.push_output(
                            &source,
                            CommandResult::Status(format!("Deployed {}. {notice}\n", deployment.name)),
                        );
                    }
                }
            }
            Statement::Tool(invocation) => {
                let pipeline = Pipeline::from_tool(invocation, source.command.text.clone());
                return self.run_shell([pipeline].into(), source);
            }
            Statement::Shell(line) => return self.run_shell(line.clone(), source),
            Statement::Input(input) => {
                let Some(host) = self.tool_for(input) else {
                    return self.reject("cannot send input: no tool is running".into(), &source);
                };
                return self.apply_command(&Command::ToolInput(host, input.clone()), source).map(drop);
            }
            Statement::Front(name) => {
                let found = self.tools.iter().find(|tool| self.client_name(tool.host) == *name).map(|tool| tool.host);
                if found.is_none() {
                    return self.reject(format!("unknown tool `{name}`: no running tool has that name"), &source);
                }
                self.foreground = found;
            }
            Statement::Run(duration) => self.wait = Wait::Time(now + *duration),
            Statement::RunUntil { predicate, within } => {
                self.wait = Wait::Predicate {
                    line: source.line.expect("`run` only appears as a top-level script line"),
                    expression: Arc::new(predicate.clone()),
                    moments: predicate.moments().into(),
                    deadline: now + *within,
                };
                self.check_run_until();
            }
            Statement::At { time, then } => return self.schedule(*time, then, source),
            Statement::Show(expression) => return self.show(expression, source),
            Statement::Break(command) => return self.change_breakpoints(command, &source),
            Statement::Several(lines) => {
                // Start all of the consumers or none of them.
                if let Err(message) = lines.iter().try_for_each(|line| self.check_new_consumer(&line.kind)) {
                    return self.reject(message, &source);
                }
                for line in lines {
                    self.execute(&line.kind, CommandSource { command: line.command_line(), ..source.clone() })?;
                }
            }
            Statement::RestartGroup { group, flags, .. } => return self.restart_group(group, flags, &source),
            Statement::Roll(roll) => return self.start_roll(roll, source),
            Statement::ResetMetrics => self.world.reset_metrics(),
            Statement::Allow(expression) => self.world.allow(Arc::new(expression.clone())),
            Statement::Status => {
                let text = self.status();
                self.push_output(&source, CommandResult::Status(text));
            }
            Statement::Expect(predicate) => self.check_predicate(predicate, &source),
            Statement::ExpectOutput(text) => self.check_output(text, &source),
            Statement::ExpectOutputMatches(pattern) => self.check_output_matches(pattern, &source),
            Statement::ExpectError(text) => self.check_error(text, &source),
            Statement::CancelScript => self.cancel_script(),
            Statement::SetPartition(tp, state) => return self.set_partition(tp, state, &source),
            Statement::HealPartition(tp) => return self.heal_partition(tp, &source),
            Statement::Settle { within, jitter } => return self.start_settling(*within, *jitter, source),
            Statement::CloneConsumer { original, name } => return self.clone_consumer(original, name, source),
            Statement::ScaleGroup(group, size) => return self.scale_group(group, *size, &source),
            Statement::RollBack(target, name) => return self.roll_back(*target, name, &source),
            Statement::Rollout(plan) => return self.start_rollout(plan, source),
            Statement::Backlog(topic, backlog) => return self.start_backlog(topic, backlog, source),
            Statement::ScaleTraffic(factor) => return self.scale_traffic(*factor, &source),
            Statement::Override(change) => self.overrides.push_back(change.clone()),
            Statement::Tune(tuning) => {
                let result = self.world.tune(&source.command, tuning);
                return result.or_else(|error| self.reject(error.0, &source));
            }
            Statement::Why => self.push_output(&source, CommandResult::Status(super::why_text(&episodes(&self.world)))),
            Statement::Metrics => self.push_output(&source, CommandResult::Status(super::status::metrics(&self.world))),
            Statement::LimitMemory(bytes) => {
                self.world.usage.memory_limit = *bytes;
                self.world.usage.has_explicit_limit = true;
            }
            Statement::ForceRestart(name) => {
                let result = self.world.force_restart(&source.command, name);
                return result.or_else(|error| self.reject(error.0, &source));
            }
            Statement::LimitBandwidth { broker, bytes_per_second } => {
                let result = self.world.limit_bandwidth(&source.command, *broker, *bytes_per_second);
                return result.or_else(|error| self.reject(error.0, &source));
            }
            Statement::RequestFault(fault) => {
                self.world.add_request_fault(&source.command, (**fault).clone());
                self.previous_results(source.origin).failure = None;
            }
            Statement::Fault(Fault::Heal(None)) => return self.heal_all(&source),
            Statement::Fault(fault) => {
                return match self.resolve_nodes(fault, &source).resolve(&self.world) {
                    Ok(fault) => self.apply_command(&Command::Fault(fault), source).map(drop),
                    Err(error) => {
                        let at = Position { line: error.line, column: error.column };
                        self.reject(error.message, &CommandSource { at, ..source })
                    }
                };
            }
        }
        Ok(())
    }

    /// Returns a command that starts a client, with any `override` for that client applied.
    fn with_overrides(&self, command: &Command) -> Result<Command, String> {
        let mut command = command.clone();
        for change in self.overrides.iter() {
            change.apply(&mut command).map_err(|error| error.to_string())?;
        }
        Ok(command)
    }

    /// Checks whether a `consumer` command would succeed.
    fn check_new_consumer(&self, statement: &Statement) -> Result<(), String> {
        let Statement::Change(command @ Command::Consumer { name, .. }) = statement else { return Ok(()) };
        let command = self.with_overrides(command)?;
        command.addressed(&self.world).and_then(|_| self.world.check_new_client(name)).map_err(|error| error.0)
    }

    fn clone_consumer(&mut self, original: &str, name: &str, source: CommandSource) -> Result<(), Error> {
        let Some(consumer) = self.world.upcoming_consumer(original) else {
            return self.reject(format!("unknown consumer `{original}`"), &source);
        };
        let reads = consumer.reads().clone();
        let config = Box::new(cloned_config(consumer, name));
        let is_new = self.world.upcoming_consumer(name).is_none();

        self.execute(&Statement::Change(Command::Consumer { name: name.into(), reads, config }), source)?;
        if is_new {
            self.world.copy_versions(original, name);
        }
        Ok(())
    }

    fn scale_traffic(&mut self, factor: Option<u64>, source: &CommandSource) -> Result<(), Error> {
        let Some(factor) = factor.filter(|_| source.origin == Origin::Script) else {
            return self
                .reject("cannot use `scale traffic` here: it must directly follow the cluster's setup".into(), source);
        };

        self.world.set_traffic_scale(factor);
        if factor > 1 {
            let text = format!(
                "Each simulated record represents {factor} real records. The metrics are scaled back up, but offsets, \
                 other counts, and the commands that you type aren't.\n"
            );
            self.push_output(source, CommandResult::Status(text));
        }
        Ok(())
    }

    /// Tells the user about any configs that have no effect in the simulation.
    fn report_ignored_configs(&mut self, names: &[String], source: &CommandSource) {
        if let Some(text) = no_effect_notice(names) {
            self.push_output(source, CommandResult::Status(text));
        }
    }

    pub(super) fn apply_command(&mut self, command: &Command, source: CommandSource) -> Result<Option<Applied>, Error> {
        match self.world.run_command(&source.command, command) {
            Ok(applied) => {
                self.previous_results(source.origin).failure = None;
                Ok(Some(applied))
            }
            Err(rejection) => self.reject(rejection.to_string(), &source).map(|()| None),
        }
    }

    /// Handles a rejected command. This stops the script unless an `expect error` follows.
    pub(super) fn reject(&mut self, message: String, source: &CommandSource) -> Result<(), Error> {
        self.previous_results(source.origin).failure = Some(message.clone());
        if self.failure_is_expected(source) {
            self.push_output(source, CommandResult::Refused(message));
            return Ok(());
        }
        Err(Error::new(source.at, message))
    }

    /// Returns the `fg` name of the tool that a command is waiting for, if typed input could go to a different tool.
    pub fn background_tool_name(&self, origin: Origin) -> Option<&str> {
        let host = self.tools.iter().find(|tool| tool.source.origin == origin)?.host;
        (self.tools.len() > 1 && self.foreground != Some(host)).then(|| self.client_name(host))
    }

    /// Picks the tool that receives typed input. A tool chosen with `fg` always wins. Otherwise, Ctrl+C goes to the
    /// foreground tool, and lines go to the most recent producer, even if a consumer was started after it.
    fn tool_for(&self, input: &ToolInput) -> Option<HostId> {
        let is_producer = |tool: &&RunningTool| self.world.producers().any(|(host, _)| host == tool.host);
        let foreground = self.foreground.filter(|foreground| self.tools.iter().any(|tool| tool.host == *foreground));
        let latest_producer = || self.tools.iter().rfind(is_producer).map(|tool| tool.host);
        let line_recipient = || if matches!(input, ToolInput::Interrupt) { None } else { latest_producer() };
        foreground.or_else(line_recipient).or_else(|| self.tool_in_front())
    }

    /// Returns the running tools whose output is displayed, each with the origin of the command that started it.
    pub fn running_tools(&self) -> impl Iterator<Item = (Origin, HostId)> {
        self.tools.iter().filter(|tool| tool.job.is_shown()).map(|tool| (tool.source.origin, tool.host))
    }

    /// Returns a client's name without its kind prefix.
    fn client_name(&self, host: HostId) -> &str {
        self.world.host_name(host).split_once(' ').map_or("", |(_, name)| name)
    }

    /// Returns the foreground tool: the one chosen with `fg`, or else the latest typed tool that is still running, or
    /// else the latest running tool.
    pub fn tool_in_front(&self) -> Option<HostId> {
        if let Some(foreground) =
            self.foreground.filter(|foreground| self.tools.iter().any(|tool| tool.host == *foreground))
        {
            return Some(foreground);
        }
        let tools = || self.tools.iter().filter(|tool| tool.job.shutdown.is_none());
        let typed = tools().rfind(|tool| matches!(tool.source.origin, Origin::Typed(_)));
        typed.or_else(|| tools().next_back()).map(|tool| tool.host)
    }

    fn schedule(&mut self, time: SimTime, then: &Line, source: CommandSource) -> Result<(), Error> {
        if time < self.world.now() {
            let message = format!("cannot schedule a command in the past: the time is already {}", self.world.now());
            return Err(Error::new(source.at, message));
        }
        let origin = if source.origin == Origin::Script { Origin::At } else { source.origin };
        let scheduled = Scheduled { line: Arc::new(then.clone()), origin };
        self.scheduled.insert((time, self.next_scheduled), scheduled);
        self.next_scheduled += 1;
        Ok(())
    }

    /// Runs one thing that is due at `now`: a scheduled command, or the end of the current line's wait.
    pub(super) fn run_due(&mut self, now: SimTime) {
        if self.check_shutdowns() {
            return self.check_progress();
        }
        let first = self.scheduled.get_min().map(|(key, _)| *key).filter(|(time, _)| *time <= now);
        if let Some(Scheduled { line, origin }) = first.and_then(|key| self.scheduled.remove(&key)) {
            let source = CommandSource { origin, at: line.at, command: self.as_written(&line), line: None };
            if let Err(error) = self.execute(&line.kind, source.clone()) {
                self.handle_deferred_failure(error, source);
            }
            return self.check_progress();
        }
        self.continue_roll();
        match &self.wait {
            Wait::Time(time) | Wait::Cluster(time) if *time <= now => self.wait = Wait::Nothing,
            Wait::Predicate { .. } => self.check_run_until(),
            _ => {}
        }
    }

    /// Handles the failure of a command that has no caller to return the error to.
    pub(super) fn handle_deferred_failure(&mut self, error: Error, source: CommandSource) {
        match source.origin {
            Origin::Typed(_) => self.push_output(&source, CommandResult::Refused(error.message)),
            _ if self.is_tutorial => {
                self.push_output(&source, CommandResult::Status(skip_notice(&error.message) + "\n"))
            }
            _ => self.stop(error, source),
        }
    }

    /// Reacts to a change in the simulation: finishes tools that have exited and rechecks `run until`.
    pub(super) fn check_progress(&mut self) {
        self.check_breakpoints();
        if matches!(self.wait, Wait::Cluster(_)) && self.world.is_up() {
            // Start on a whole second so that times are easier to read.
            let up = self.world.now().0;
            self.wait = Wait::Time(SimTime(up.next_multiple_of(1_000_000)));
        }
        while self.check_shutdowns() {}
        let find_exited = |runner: &Self| {
            let result_of =
                |(index, tool): (usize, &RunningTool)| Some((index, runner.world.tool_output(tool.host)?.clone()));
            runner.tools.iter().enumerate().find_map(result_of)
        };
        while let Some((index, result)) = find_exited(self) {
            let tool = self.tools.remove(index);
            self.handle_tool_exit(tool, result);
        }
        self.continue_roll();
        self.check_run_until();
    }

    fn has_event_until(&mut self, time: SimTime) -> bool {
        matches!(self.next(), Next::World(at) if at <= time)
    }

    fn check_run_until(&mut self) {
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
        self.end_run_until();
    }

    /// Ends the current `run until`, whether or not its predicate is true.
    pub(super) fn end_run_until(&mut self) {
        let Wait::Predicate { line, expression, .. } = std::mem::replace(&mut self.wait, Wait::Nothing) else { return };
        let line = &self.script.clone().lines[line];
        let source = CommandSource { origin: Origin::Script, at: line.at, command: line.command_line(), line: None };
        self.check_wait_result(&expression, &source);
    }

    pub(super) fn push_output(&mut self, source: &CommandSource, result: CommandResult) {
        self.world.usage.add_output(match &result {
            CommandResult::Tool(tool) => tool.stdout.len() + tool.stderr.len(),
            CommandResult::Status(text) | CommandResult::Failed(text) | CommandResult::Refused(text) => text.len(),
            CommandResult::Value(_) | CommandResult::Met => 0,
        });
        let time = self.world.now();
        self.outputs.push_back(Output {
            time,
            origin: source.origin,
            at: source.at,
            text: source.command.text.clone(),
            said: result,
        });
    }

    /// Returns the results of the previous commands from this origin.
    pub(super) fn previous_results(&mut self, origin: Origin) -> &mut super::PreviousResults {
        let sequence = match origin {
            Origin::Script => CommandSequence::Script,
            Origin::At => CommandSequence::At,
            Origin::Typed(_) => CommandSequence::Typed,
        };
        self.previous_results.entry(sequence).or_default()
    }
}
