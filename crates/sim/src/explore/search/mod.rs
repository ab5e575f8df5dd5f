//! Find what breaks it: the fewest and mildest faults that make an expression true, as the shortest script.
//!
//! What somebody gives becomes a plan (`given`, `plan`). Schedules of faults (`faults`) are tried on snapshots of its run
//! (`tries`) until the expression (`goal`) is true. Then the run is made as short as it can be (`shrink`). A search is a
//! function of what it is given, and goes on one try at a time, so that whoever drives it can show progress and stop.

mod faults;
mod given;
mod goal;
mod plan;
mod shrink;
mod tries;

pub use crate::base::reports::{Found, Options, Outcome, Progress};
pub use faults::FaultKind;
pub use goal::{Promise, promises};

use super::counted;
use crate::base::SimTime;
use crate::script::Expression;
use given::Given;
use shrink::Shrinker;
use tries::Tries;

/// A search for the faults that make an expression true.
#[derive(Clone, Debug)]
pub struct Search {
    never: Expression,
    options: Options,
    tries: u32,
    phase: Phase,
}

#[derive(Clone, Debug)]
enum Phase {
    Reading(Box<Given>),
    Trying(Box<Tries>),
    Shrinking(Box<Shrinker>),
    Over(Outcome),
}

impl Search {
    /// A search in the run of a script and of the commands that were typed after it. `never` is a predicate or a law's name.
    ///
    /// # Errors
    /// What is wrong with the script, the predicate or the options.
    pub fn new(
        script: &str,
        seed: u64,
        typed: &[(SimTime, String)],
        never: &str,
        options: Options,
    ) -> Result<Self, String> {
        if options.tries == 0 || options.faults.is_empty() {
            return Err("a search needs at least one try and one kind of fault".into());
        }
        if !(1..=8).contains(&options.max_faults) {
            return Err("a try has 1 to 8 faults".into());
        }
        let never = goal::read(never)?;
        Ok(Self { never, options, tries: 0, phase: Phase::Reading(Box::new(Given::new(script, seed, typed)?)) })
    }

    /// Does one try.
    pub fn step(&mut self) -> Progress {
        if let Some(next) = self.next_phase().unwrap_or_else(|why| Some(Phase::Over(Outcome::Unfit(why)))) {
            self.phase = next;
        }
        let (sentence, outcome) = match &self.phase {
            Phase::Trying(tries) if tries.level() > 0 => {
                (format!("Trying {} at a time.", counted(tries.level(), "fault", "faults")), None)
            }
            Phase::Reading(_) | Phase::Trying(_) => ("Running it as it is.".into(), None),
            Phase::Shrinking(it) => (format!("It breaks. Shortening the script: {} lines.", it.lines()), None),
            Phase::Over(outcome) => ("Done.".into(), Some(outcome.clone())),
        };
        Progress { tries: self.tries, of: self.options.tries, sentence, outcome }
    }

    fn next_phase(&mut self) -> Result<Option<Phase>, String> {
        let (never, options) = (&self.never, &self.options);
        let is_over = match &mut self.phase {
            Phase::Reading(given) => {
                let tries = given.step()?.map(|(plan, end)| Tries::new(plan, end, options.clone()));
                return Ok(tries.map(|tries| Phase::Trying(Box::new(tries))));
            }
            Phase::Trying(tries) => {
                self.tries += 1;
                if let Some(broken) = tries.step(never)? {
                    return Ok(Some(Phase::Shrinking(Box::new(Shrinker::new(broken, options.faults.clone(), never)))));
                }
                self.tries == options.tries
            }
            Phase::Shrinking(shrinker) => !shrinker.step(never),
            Phase::Over(_) => false,
        };
        Ok(is_over.then(|| Phase::Over(self.stop())))
    }

    /// What it has if it stops now: the shortest script so far, or what was tried.
    pub fn stop(&self) -> Outcome {
        match &self.phase {
            Phase::Trying(tries) if self.tries > 0 => Outcome::Nothing(tries.report(&self.never)),
            Phase::Reading(_) | Phase::Trying(_) => Outcome::Nothing("Stopped before the first try.".into()),
            Phase::Shrinking(shrinker) => Outcome::Found(shrinker.found(&self.never)),
            Phase::Over(outcome) => outcome.clone(),
        }
    }
}
