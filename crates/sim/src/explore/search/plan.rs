//! A run in a form the search can modify: setup lines followed by timed commands.

use crate::base::{SimDuration, SimTime, Sort};
use crate::script::{Expression, Runner, Script, Turn};

/// One second, in microseconds (the unit of `SimTime`).
pub(super) const SECOND: u64 = 1_000_000;

/// The time limit for the setup. Without it, a tool that never exits would block the search forever.
const LONGEST_SET_UP: SimTime = SimTime(3_600 * SECOND);

/// The default timeout of `run until`.
const USUAL_WAIT: u64 = 300 * SECOND;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Plan {
    pub(super) seed: u64,
    pub(super) set_up: Vec<String>,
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
        let timed = self.timed.iter().map(|one| format!("at {} {}", moment(one.at), one.line));
        let warm_up = (self.warm_up.0 > 0).then(|| format!("run {}", self.warm_up));
        self.set_up.iter().cloned().chain(timed).chain(warm_up).map(|line| line + "\n").collect()
    }

    /// Returns a script that ends when `never` becomes true, which happens at `at`.
    pub(super) fn script(&self, never: &Expression, at: SimTime) -> String {
        let within = if at.0 < USUAL_WAIT { String::new() } else { format!(" within {}m", at.0 / (60 * SECOND) + 1) };
        format!("{}run until {}{within}\n", self.text(), never.text)
    }

    /// Returns the number of commands in that script.
    pub(super) fn lines(&self) -> usize {
        self.set_up.len() + self.timed.len() + usize::from(self.warm_up.0 > 0) + 1
    }

    /// Returns the time of the last command.
    pub(super) fn last(&self) -> SimTime {
        self.timed.last().map_or(SimTime::ZERO, |one| one.at)
    }

    /// Returns a copy with `more` merged in.
    pub(super) fn with(&self, more: Vec<TimedCommand>) -> Self {
        let mut timed = [self.timed.clone(), more].concat();
        timed.order_by_key(|one| one.at);
        Self { timed, ..self.clone() }
    }

    /// Returns a runner that has finished the setup and warm-up, with the timed commands still pending.
    pub(super) fn start(&self) -> Result<Runner, String> {
        let mut runner = Runner::new(Script::parse(&self.text()).map_err(|error| error.message)?, self.seed);
        while !runner.lines_are_over() {
            if runner.turn(LONGEST_SET_UP) == Turn::Rests {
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
    pub(super) fn fit(&mut self) -> Result<(), String> {
        let Some(first) = self.timed.first() else { return Ok(()) };
        let alone = Self { seed: self.seed, set_up: self.set_up.clone(), ..Self::default() };
        let late = SimDuration(alone.start()?.world().now().since(first.at).0.next_multiple_of(SECOND));
        self.timed.iter_mut().for_each(|one| one.at += late);
        Ok(())
    }
}

/// Runs until `never` is true or time reaches `limit`, and returns whether it is true. Returns `false` if a command is
/// rejected along the way.
pub(super) fn breaks(runner: &mut Runner, never: &Expression, limit: SimTime) -> bool {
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
pub(super) fn moment(at: SimTime) -> String {
    let exact = format!("{}.{:06}", at.0 / SECOND, at.0 % SECOND);
    format!("{}s", exact.trim_end_matches('0').trim_end_matches('.'))
}
