//! Keeps released methods working on types that have moved below the engine.
//!
//! `Trial::run`, for example, needs the engine, but `Trial` is now defined in a crate that can't import it. Only that crate can
//! give `Trial` a method, so the method calls [`Moved`], and the `legacy` crate implements the trait. Don't use these
//! methods inside the workspace, and don't add more.

use crate::reports::{HistoryAnalysis, Rebalancing, Trial, TrialResult};

/// The body of a method. `N` tells a type's methods apart. `Engine` is a private type of the implementing crate, which the orphan
/// rule requires and the compiler infers.
pub trait Moved<const N: u8, Arguments, Engine> {
    /// What the method returns.
    type Output;

    /// Runs the method.
    fn call(arguments: Arguments) -> Self::Output;
}

impl Trial {
    /// Forms the group and makes the change. Returns a `session::Observation`.
    pub fn begin<'a, E>(&'a self, how: Rebalancing) -> <Self as Moved<0, (&'a Self, Rebalancing), E>>::Output
    where
        Self: Moved<0, (&'a Self, Rebalancing), E>,
    {
        Self::call((self, how))
    }

    /// Runs the trial to its end.
    pub fn run<'a, E>(&'a self, how: Rebalancing) -> TrialResult
    where
        Self: Moved<1, (&'a Self, Rebalancing), E, Output = TrialResult>,
    {
        Self::call((self, how))
    }
}

impl HistoryAnalysis {
    /// Same as `check::jepsen::judge`.
    pub fn of<'a, Op, F: Fn(i64) -> String, E>(
        history: &'a [Op],
        out_of_reach: &'a crate::SortedSet<String>,
        losses: bool,
        name: F,
    ) -> Self
    where
        Self: Moved<0, (&'a [Op], &'a crate::SortedSet<String>, bool, F), E, Output = Self>,
    {
        Self::call((history, out_of_reach, losses, name))
    }
}
