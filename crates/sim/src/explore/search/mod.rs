//! The fault search: finds the fewest and mildest faults that make an expression true, and returns the shortest script
//! that reproduces it.
//!
//! The user's input becomes a plan (`first_run`, `plan`). Fault schedules (`faults`) run against snapshots of the
//! plan's run (`attempts`) until the expression (`goal`) is true, and then the run is minimized (`shrink`). A search is
//! deterministic. It advances one attempt at a time, so the caller can show progress and cancel.

mod attempts;
mod faults;
mod first_run;
mod goal;
mod plan;
mod shrink;

pub use crate::base::reports::{Counterexample, Options, Outcome, Progress};
pub use faults::FaultKind;
pub use goal::{SearchGoal, suggested_goals};

use crate::base::{SimTime, format};
use crate::script::Expression;
use attempts::Attempts;
use first_run::FirstRun;
use shrink::Shrinker;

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
    FirstRun(Box<FirstRun>),
    Trying(Box<Attempts>),
    Shrinking(Box<Shrinker>),
    Done(Outcome),
}

impl Search {
    /// Creates a search over a script and the commands typed after it. `never` is a predicate or the ID of a guarantee.
    ///
    /// # Errors
    /// Fails if the script, the predicate, or the options are invalid.
    pub fn new(
        script: &str,
        seed: u64,
        typed: &[(SimTime, String)],
        never: &str,
        options: Options,
    ) -> Result<Self, String> {
        if options.tries == 0 || options.faults.is_empty() {
            return Err("expected at least one try and one kind of fault".into());
        }
        if !(1..=8).contains(&options.max_faults) {
            return Err("expected 1 to 8 faults per try".into());
        }
        let never = goal::parse(never)?;
        Ok(Self { never, options, tries: 0, phase: Phase::FirstRun(Box::new(FirstRun::new(script, seed, typed)?)) })
    }

    /// Runs one attempt.
    pub fn step(&mut self) -> Progress {
        if let Some(next) = self.next_phase().unwrap_or_else(|reason| Some(Phase::Done(Outcome::Unfit(reason)))) {
            self.phase = next;
        }
        let (sentence, outcome) = match &self.phase {
            Phase::Trying(tries) if tries.current_fault_count() > 0 => {
                (format!("Trying {} at a time.", format::count(tries.current_fault_count() as i64, "fault")), None)
            }
            Phase::FirstRun(_) | Phase::Trying(_) => ("Running without added faults.".into(), None),
            Phase::Shrinking(shrinker) => {
                (format!("Found a failure. Shortening the script: {} lines.", shrinker.line_count()), None)
            }
            Phase::Done(outcome) => ("Done.".into(), Some(outcome.clone())),
        };
        Progress { tries: self.tries, of: self.options.tries, sentence, outcome }
    }

    fn next_phase(&mut self) -> Result<Option<Phase>, String> {
        let (never, options) = (&self.never, &self.options);
        let is_done = match &mut self.phase {
            Phase::FirstRun(first_run) => {
                let tries = first_run.step()?.map(|(plan, end)| Attempts::new(plan, end, options.clone()));
                return Ok(tries.map(|tries| Phase::Trying(Box::new(tries))));
            }
            Phase::Trying(tries) => {
                self.tries += 1;
                if let Some(failing_run) = tries.step(never)? {
                    return Ok(Some(Phase::Shrinking(Box::new(Shrinker::new(
                        failing_run,
                        options.faults.clone(),
                        never,
                    )))));
                }
                self.tries == options.tries
            }
            Phase::Shrinking(shrinker) => !shrinker.step(never),
            Phase::Done(_) => false,
        };
        Ok(is_done.then(|| Phase::Done(self.stop())))
    }

    /// Returns the result so far: the shortest script found, or a summary of the attempts.
    pub fn stop(&self) -> Outcome {
        match &self.phase {
            Phase::Trying(tries) if self.tries > 0 => Outcome::Nothing(tries.report(&self.never)),
            Phase::FirstRun(_) | Phase::Trying(_) => Outcome::Nothing("Stopped before the first try.".into()),
            Phase::Shrinking(shrinker) => Outcome::Found(shrinker.counterexample(&self.never)),
            Phase::Done(outcome) => outcome.clone(),
        }
    }
}
