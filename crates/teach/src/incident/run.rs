//! One history of an incident: the cluster, its metrics, and the alert. Cloning it forks the history.

use super::file::{FILE_START, Incident, Remedy, error_at};
use super::metric::Metric;
use super::orchestrator;
use super::unstored::Unstored;
use crate::base::{HostId, SimTime};
use crate::script::{Access, CommandResult, Error, Origin, Reply, Statement, TypedLine, access};
use crate::session::{Session, SessionExt, limits};
use crate::sim::{World, deployments, monitoring};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The most seconds that a script can take before the page.
const MAX_LEAD_SECS: u32 = 1_800;

/// The most work before the page, in events.
const MAX_LEAD_EVENTS: u64 = 10_000_000;

/// The seconds that a fix waits for one of its tools.
const TOOL_TIMEOUT_SECS: u32 = 90;

/// A producer is still failing if a record has failed within this many seconds.
const RECENT_FAILURE_SECS: u32 = 10;

/// A consumer is in a crash loop if it will exit within this many seconds.
const CRASH_LOOP_SECS: u32 = 60;

/// The seconds after the page when an incident ends in any case.
pub(super) const TIME_LIMIT_SECS: u32 = 3_600;

#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) incident: Arc<Incident>,
    pub(super) session: Session,
    pub(super) now: u32,
    pub(super) metrics: Vec<Metric>,
    /// The script's latest line at each second before the page.
    line_by_second: Vec<u32>,
    pub(super) paged_at: u32,
    /// The last second at which the alert's metric was unhealthy.
    pub(super) breached_at: u32,
    pub(super) cleared_at: Option<u32>,
    /// For each producer with failures: how many records have failed, and the second in which the last one did.
    failures: BTreeMap<String, (u64, u32)>,
    pub(super) unstored: Unstored,
}

pub(super) fn sim_time(second: u32) -> SimTime {
    SimTime(u64::from(second) * 1_000_000)
}

impl Run {
    fn new(incident: Arc<Incident>) -> Result<Self, Error> {
        let mut run = Self {
            session: Session::start(&incident.script, incident.seed)?,
            metrics: incident.metrics.clone(),
            incident,
            now: 0,
            line_by_second: vec![0],
            paged_at: u32::MAX,
            breached_at: 0,
            cleared_at: None,
            failures: BTreeMap::new(),
            unstored: Unstored::default(),
        };
        run.sample();
        Ok(run)
    }

    /// Runs the incident's script, up to the page.
    pub(super) fn start(incident: Incident) -> Result<Self, Error> {
        let mut run = Self::new(Arc::new(incident))?;
        while !run.session.lines_are_over() {
            run.tick();
            let latest = run.session.next_line().checked_sub(1).and_then(|n| run.session.parsed_script().lines.get(n));
            let at = latest.map_or(FILE_START, |line| line.at);
            run.line_by_second.push(at.line);
            limits::check_work(&run.session, MAX_LEAD_EVENTS)?;
            if run.now > MAX_LEAD_SECS {
                return Err(Error::new(at, "cannot run for more than 30 minutes before the alert"));
            }
        }
        run.paged_at = run.now;
        run.check_setup().map(|()| run)
    }

    /// Returns this history as it was at a second before the page.
    pub(super) fn rewound(&self, second: u32) -> Self {
        self.with_incident(self.incident.clone(), second).expect("the script has run before")
    }

    /// Runs an edited incident up to a second, with this history's times for the page and the recurring faults.
    pub(super) fn with_incident(&self, incident: Arc<Incident>, second: u32) -> Result<Self, Error> {
        let line_by_second = self.line_by_second.clone();
        let mut run = Self { line_by_second, paged_at: self.paged_at, ..Self::new(incident)? };
        run.advance_to(second);
        Ok(run)
    }

    pub(super) fn trigger_at(&self) -> Option<u32> {
        self.incident.trigger_line().map(|line| self.time_of_line(line))
    }

    /// Returns the first problem with one of the script's own commands.
    pub(super) fn script_error(&self) -> Option<Error> {
        let mut outputs = self.session.outputs().iter().filter(|it| it.origin == Origin::Script);
        self.session.stopped().cloned().or_else(|| {
            outputs.find_map(|output| match &output.said {
                CommandResult::Failed(reason) => Some(Error::new(output.at, reason.clone())),
                _ => None,
            })
        })
    }

    fn check_setup(&self) -> Result<(), Error> {
        self.script_error().map_or(Ok(()), Err)?;
        if let Some(metric) = self.metrics.iter().find(|it| (0..=self.now).all(|second| it.value(second).is_none())) {
            return Err(Error::new(metric.at, "this metric has no data before the alert: check its names"));
        }
        if self.is_healthy(self.now) {
            let message =
                format!("the alert doesn't fire when the script ends: its metric is {}", self.alert_reading());
            return Err(error_at(self.incident.alert.line, message));
        }
        Ok(())
    }

    pub(super) fn world(&self) -> &World {
        self.session.world()
    }

    pub(super) fn alert_metric(&self) -> &Metric {
        &self.metrics[self.incident.charts[0].1[0]]
    }

    pub(super) fn alert_reading(&self) -> String {
        terrarium_model::incident::format_reading(self.alert_metric().unit, self.alert_metric().value(self.now))
    }

    /// A metric without data isn't healthy, so turning things off doesn't clear an alert.
    pub(super) fn is_healthy(&self, second: u32) -> bool {
        let alert = &self.incident.alert;
        let is_within_threshold =
            |value| if alert.fires_above { value <= alert.threshold } else { value >= alert.threshold };
        self.alert_metric().value(second).is_some_and(is_within_threshold)
    }

    /// Returns the producers whose writes are still failing. Writes that fail quickly can clear an alert on latency or lag.
    pub(super) fn failing_producers(&self) -> impl Iterator<Item = &String> {
        self.failures.iter().filter(|(_, (_, at))| self.now - at < RECENT_FAILURE_SECS).map(|(name, _)| name)
    }

    /// Returns the consumers that will exit if nothing changes. A past exit proves nothing, because it may be fixed.
    pub(super) fn crashing_consumers(&self) -> BTreeSet<String> {
        let (mut future, mut names) = (self.clone(), BTreeSet::new());
        for _ in 0..CRASH_LOOP_SECS {
            future.tick();
            let world = future.world();
            let exited = deployments::instances(world).filter(|it| orchestrator::has_exited(world, it));
            names.extend(exited.filter(|it| world.host_since(it.host) > sim_time(self.now)).map(|it| it.name));
        }
        names
    }

    /// Returns the second in which the script got past a line of the file.
    pub(super) fn time_of_line(&self, line: u32) -> u32 {
        let after = self.line_by_second.partition_point(|latest| *latest < line);
        if after < self.line_by_second.len() { after.saturating_sub(1) as u32 } else { self.paged_at }
    }

    pub(super) fn advance_to(&mut self, second: u32) {
        while self.now < second {
            self.tick();
        }
    }

    pub(super) fn advance_until_cleared(&mut self, limit: u32) {
        while self.now < limit && self.cleared_at.is_none() {
            self.tick();
        }
    }

    pub(super) fn tick(&mut self) {
        self.now += 1;
        limits::skip_to(&mut self.session, sim_time(self.now));
        for command in self.background_commands() {
            // The player may have removed a recurring fault's target.
            let _ = self.session.command(&command);
        }
        self.sample();
    }

    fn sample(&mut self) {
        let events = self.session.take_trace();
        self.unstored.read(&events);
        for (index, metric) in self.metrics.iter_mut().enumerate() {
            // A chart shows what the producer reports, but customers also feel what `acks=0` hides from it.
            let unstored = self.incident.impact.contains(&index).then_some(&self.unstored);
            metric.sample(self.session.world(), &events, unstored);
        }
        let world = self.session.world();
        for producer in deployments::instances(world).filter(|it| it.is_producer) {
            let failed = monitoring::writes(world, producer.host).failed + self.unstored.of(producer.host);
            if failed > self.failures.get(&producer.name).map_or(0, |(before, _)| *before) {
                self.failures.insert(producer.name, (failed, self.now));
            }
        }
        if !self.is_healthy(self.now) {
            self.breached_at = self.now;
        } else if self.now > self.paged_at && self.now - self.breached_at > self.incident.alert.hold_secs {
            self.cleared_at.get_or_insert(self.now);
        }
    }

    /// Returns what happens now without the player: the orchestrator's restarts and kills, and recurring faults.
    fn background_commands(&self) -> Vec<String> {
        let world = self.world();
        let mut commands = orchestrator::due_commands(world);
        for fault in &self.incident.recurring {
            let since = self.now.saturating_sub(self.time_of_line(fault.line));
            if since > 0 && since.is_multiple_of(fault.seconds) && fault.condition.iter().all(|it| it.holds(world)) {
                commands.push(fault.command.clone());
            }
        }
        // A roll starts its brokers some time after the command.
        commands.extend(self.running_destroyed_node(world).map(|(node, _)| format!("power-loss {node}")));
        commands
    }

    /// Returns whether a host's machine responds, whether or not its process is running.
    pub(super) fn has_machine(&self, host: HostId) -> bool {
        let world = self.world();
        let is_destroyed = self.incident.destroyed.iter().any(|(node, _)| world.host_named(node) == Some(host));
        !is_destroyed && world.host_state(host) != "dark"
    }

    /// Returns a destroyed node that is running, with the reason that it can't be.
    fn running_destroyed_node(&self, world: &World) -> Option<&(String, String)> {
        let is_running = |node: &str| world.host_named(node).is_some_and(|host| world.is_running(host));
        self.incident.destroyed.iter().find(|(node, _)| self.now >= self.paged_at && is_running(node))
    }

    /// Runs an operator's command, other than `run`. If it fails, nothing has changed.
    pub(super) fn command(&mut self, typed: &TypedLine) -> Result<Reply, String> {
        match access(typed.statement()) {
            Access::SimulatorOnly => return Err(super::tools::UNAVAILABLE.into()),
            Access::Rewrites => return Err(super::tools::ONLY_SETTINGS.into()),
            Access::Reads | Access::Changes => {}
        }
        let (session, reply) = orchestrator::apply(&self.session, typed)?;
        if let Some((node, reason)) = self.running_destroyed_node(session.world()) {
            return Err(format!("cannot start {node}: {reason}"));
        }
        self.session = session;
        Ok(reply)
    }

    /// Returns a command's result, once it has finished.
    pub(super) fn result(&self, origin: Origin) -> Option<&CommandResult> {
        let latest = self.session.outputs().iter().rfind(|output| output.origin == origin);
        latest.filter(|_| !self.session.is_waiting(origin)).map(|output| &output.said)
    }

    /// Runs the commands of a fix, each after the previous one has finished.
    pub(super) fn apply(&mut self, remedy: &Remedy) -> Result<(), Error> {
        for text in &remedy.commands {
            let failed = |reason: &str| error_at(remedy.line, format!("`{text}` failed: {reason}"));
            let typed = TypedLine::parse(text).map_err(|error| failed(&error.message))?;
            if let Statement::Run(span) = typed.statement() {
                self.advance_to(self.time_after(span.0.div_ceil(1_000_000)));
            } else if let Reply::Waits(origin) = self.command(&typed).map_err(|reason| failed(&reason))? {
                let deadline = self.time_after(TOOL_TIMEOUT_SECS.into());
                while self.session.is_waiting(origin) && self.now < deadline {
                    self.tick();
                }
                match self.result(origin) {
                    Some(CommandResult::Tool(tool)) if tool.exit != 0 => return Err(failed(tool.reason())),
                    None => return Err(failed("it didn't finish")),
                    _ => {}
                }
            }
        }
        Ok(())
    }

    /// Returns a later time, within the time limit.
    pub(super) fn time_after(&self, seconds: u64) -> u32 {
        (u64::from(self.now) + seconds).min((self.paged_at + TIME_LIMIT_SECS).into()) as u32
    }
}
