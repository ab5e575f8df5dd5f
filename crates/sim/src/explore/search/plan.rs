//! A run in the form that a search can change: lines that set up, then commands at their moments.

use crate::base::{SimDuration, SimTime, Sort};
use crate::script::{Expression, Runner, Script, Turn};

/// A second, in the microseconds of which moments are made.
pub(super) const SECOND: u64 = 1_000_000;

/// How long a set-up may take at most. A tool that never ends would hold it for ever.
const LONGEST_SET_UP: SimTime = SimTime(3_600 * SECOND);

/// How long `run until` waits by itself.
const USUAL_WAIT: u64 = 300 * SECOND;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Plan {
    pub(super) seed: u64,
    pub(super) set_up: Vec<String>,
    /// In the order of time.
    pub(super) timed: Vec<Timed>,
    /// How long after the set-up nobody looks: while a group forms, it is not stable yet.
    pub(super) warm_up: SimDuration,
}

/// A command at its moment.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Timed {
    pub(super) at: SimTime,
    pub(super) line: String,
    /// The search has added it.
    pub(super) is_added: bool,
}

impl Plan {
    /// The script, without its last line.
    fn text(&self) -> String {
        let timed = self.timed.iter().map(|one| format!("at {} {}", moment(one.at), one.line));
        let warm_up = (self.warm_up.0 > 0).then(|| format!("run {}", self.warm_up));
        self.set_up.iter().cloned().chain(timed).chain(warm_up).map(|line| line + "\n").collect()
    }

    /// The script that ends when `never` comes true, which is at `at`.
    pub(super) fn script(&self, never: &Expression, at: SimTime) -> String {
        let within = if at.0 < USUAL_WAIT { String::new() } else { format!(" within {}m", at.0 / (60 * SECOND) + 1) };
        format!("{}run until {}{within}\n", self.text(), never.text)
    }

    /// How many commands that script has.
    pub(super) fn lines(&self) -> usize {
        self.set_up.len() + self.timed.len() + usize::from(self.warm_up.0 > 0) + 1
    }

    /// The moment of its last command.
    pub(super) fn last(&self) -> SimTime {
        self.timed.last().map_or(SimTime::ZERO, |one| one.at)
    }

    /// The same with more commands.
    pub(super) fn with(&self, more: Vec<Timed>) -> Self {
        let mut timed = [self.timed.clone(), more].concat();
        timed.order_by_key(|one| one.at);
        Self { timed, ..self.clone() }
    }

    /// A runner that has done the set-up and the warm-up, and waits for the moments of the other commands.
    pub(super) fn start(&self) -> Result<Runner, String> {
        let mut runner = Runner::new(Script::parse(&self.text()).map_err(|error| error.message)?, self.seed);
        while !runner.lines_are_over() {
            if runner.turn(LONGEST_SET_UP) == Turn::Rests {
                return Err("it does not end".into());
            }
            runner.world_mut().take_trace();
        }
        match runner.stopped() {
            Some(error) => Err(error.message.clone()),
            None => Ok(runner),
        }
    }

    /// Moves its commands behind the set-up, which takes another time with each seed.
    pub(super) fn fit(&mut self) -> Result<(), String> {
        let Some(first) = self.timed.first() else { return Ok(()) };
        let alone = Self { seed: self.seed, set_up: self.set_up.clone(), ..Self::default() };
        let late = SimDuration(alone.start()?.world().now().since(first.at).0.next_multiple_of(SECOND));
        self.timed.iter_mut().for_each(|one| one.at += late);
        Ok(())
    }
}

/// Runs until `never` is true, and at most to `limit`. Whether it is; not so when a command is refused on the way.
pub(super) fn breaks(runner: &mut Runner, never: &Expression, limit: SimTime) -> bool {
    while runner.stopped().is_none() {
        if never.holds(runner.world()) {
            return true;
        }
        if runner.turn(limit) == Turn::Rests {
            break;
        }
        // Nobody reads the events, and they hold every message.
        if runner.world().steps().is_multiple_of(32) {
            runner.world_mut().take_trace();
        }
    }
    false
}

/// `12s`, `12.5s`.
pub(super) fn moment(at: SimTime) -> String {
    let exact = format!("{}.{:06}", at.0 / SECOND, at.0 % SECOND);
    format!("{}s", exact.trim_end_matches('0').trim_end_matches('.'))
}
