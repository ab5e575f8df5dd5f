//! A run in a form the search can modify: setup lines followed by timed commands.

use crate::base::{SimDuration, SimTime, Sort};
use crate::script::{DEFAULT_RUN_UNTIL_TIMEOUT, Expression, Runner, Script, Turn};

/// One second, in microseconds (the unit of `SimTime`).
pub(super) const SECOND: u64 = 1_000_000;

/// The time limit for the setup. Without it, a tool that never exits would block the search forever.
const SETUP_TIMEOUT: SimTime = SimTime(3_600 * SECOND);

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Plan {
    pub(super) seed: u64,
    pub(super) setup: Vec<String>,
    /// Sorted by time.
    pub(super) timed: Vec<TimedCommand>,
    /// How long to ignore the goal after the setup. For example, a group isn't stable while it's still forming.
    pub(super) warm_up: SimDuration,
}

/// A command and the time it runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TimedCommand {
    pub(super) at: SimTime,
    pub(super) line: String,
    /// `true` if the search added it, `false` if the user did.
    pub(super) is_added: bool,
}

impl Plan {
    /// Returns the script without its final `run until` line.
    fn text(&self) -> String {
        let timed = self.timed.iter().map(|command| format!("at {} {}", format_time(command.at), command.line));
        let warm_up = (self.warm_up.0 > 0).then(|| format!("run {}", self.warm_up));
        self.setup.iter().cloned().chain(timed).chain(warm_up).map(|line| line + "\n").collect()
    }

    /// Returns a script that ends when `never` becomes true, which happens at `at`.
    pub(super) fn script(&self, never: &Expression, at: SimTime) -> String {
        let within = if at.0 < DEFAULT_RUN_UNTIL_TIMEOUT.0 {
            String::new()
        } else {
            format!(" within {}m", at.0 / (60 * SECOND) + 1)
        };
        format!("{}run until {}{within}\n", self.text(), never.text)
    }

    /// Returns the number of commands in that script.
    pub(super) fn line_count(&self) -> usize {
        self.setup.len() + self.timed.len() + usize::from(self.warm_up.0 > 0) + 1
    }

    pub(super) fn last_command_time(&self) -> SimTime {
        self.timed.last().map_or(SimTime::ZERO, |command| command.at)
    }

    /// Returns a copy with `more` merged in.
    pub(super) fn with_commands(&self, more: Vec<TimedCommand>) -> Self {
        let mut timed = [self.timed.clone(), more].concat();
        timed.order_by_key(|command| command.at);
        Self { timed, ..self.clone() }
    }

    /// Returns a runner that has finished the setup and warm-up, with the timed commands still pending.
    pub(super) fn start(&self) -> Result<Runner, String> {
        let mut runner = Script::parse(&self.text()).map_err(|error| error.message)?.into_runner(self.seed);
        while !runner.lines_are_over() {
            if runner.turn(SETUP_TIMEOUT) == Turn::Rests {
                return Err("it never finishes".into());
            }
            runner.world_mut().take_trace();
        }
        match runner.stopped() {
            Some(error) => Err(error.message.clone()),
            None => Ok(runner),
        }
    }

    /// Delays the timed commands until after the setup, whose duration depends on the seed.
    pub(super) fn delay_until_after_setup(&mut self) -> Result<(), String> {
        let Some(first) = self.timed.first() else { return Ok(()) };
        let setup_only = Self { seed: self.seed, setup: self.setup.clone(), ..Self::default() };
        let delay = SimDuration(setup_only.start()?.world().now().since(first.at).0.next_multiple_of(SECOND));
        for command in self.timed.iter_mut() {
            command.at += delay;
        }
        Ok(())
    }
}

/// Runs until `never` is true or time reaches `limit`, and returns whether it is true. Returns `false` if a command is
/// rejected along the way.
pub(super) fn run_until_failure(runner: &mut Runner, never: &Expression, limit: SimTime) -> bool {
    while runner.stopped().is_none() {
        if never.holds(runner.world()) {
            return true;
        }
        if runner.turn(limit) == Turn::Rests {
            break;
        }
        // Discard the trace, because nothing reads it and it retains every message.
        if runner.world().steps().is_multiple_of(32) || runner.world().has_large_trace() {
            runner.world_mut().take_trace();
        }
    }
    false
}

/// Runs until `time`, without letting the trace pile up.
pub(super) fn skip_to(runner: &mut Runner, time: SimTime) {
    while runner.turn(time) != Turn::Rests {
        runner.world_mut().trim_trace();
    }
}

/// Formats a time as `12s` or `12.5s`.
pub(super) fn format_time(at: SimTime) -> String {
    let exact = format!("{}.{:06}", at.0 / SECOND, at.0 % SECOND);
    format!("{}s", exact.trim_end_matches('0').trim_end_matches('.'))
}
