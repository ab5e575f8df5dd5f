//! Labels each of a player's actions by replaying the incident: without the action, or with it before the trigger.
//!
//! A restart shifts a run's timing, which changes its totals by luck. So the only test of a fix is the alert itself.

use super::console::Action;
use super::effect::{LOOKAHEAD_SECS, look_ahead, recovered_at};
use super::file::Remedy;
use super::postmortem::serious_damage;
use super::run::Run;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use terrarium_model::incident::ActionLabel;
use terrarium_model::terminal::CommandKind;

/// Each of these takes a replay, so a longer fix is assumed to have started within its last few actions.
const MAX_FIX_ACTIONS: usize = 8;

/// How long before the trigger an action is tried as prevention, so that a restart is over by then.
const PREVENTION_LEAD_SECS: u32 = 30;

/// A setting above this is an amount, such as a timeout, whose exact value doesn't change the idea of a command.
const MAX_EXACT_VALUE: u64 = 100;

/// The actions that together made the alert clear. None of them can be left out.
pub(super) struct Cure {
    pub(super) actions: Vec<usize>,
    /// The history in which they did.
    run: Run,
}

pub(super) struct Judge<'a> {
    pub(super) at_page: &'a Run,
    pub(super) actions: &'a [Action],
    /// The player's history.
    pub(super) run: &'a Run,
    /// Whether each action did damage.
    pub(super) is_harmful: &'a [bool],
    /// Whether a history has cleared the alert by hiding the problem.
    pub(super) has_side_effects: &'a dyn Fn(&Run) -> bool,
}

impl Judge<'_> {
    /// Returns each action's label, and what cleared the alert.
    pub(super) fn labels(&self) -> (Vec<ActionLabel>, Option<Cure>) {
        let all = Vec::from_iter(0..self.actions.len());
        let is_wrong = |n: usize| self.is_harmful[n] || self.is_listed_mistake(n) && !self.is_in_best_fix(n);

        // A wrong fix can clear the alert first, which mustn't hide a right one.
        let harmless = Vec::from_iter(all.iter().copied().filter(|n| !is_wrong(*n)));
        let mut cure = self.find_cure(&harmless);
        if cure.is_none() && harmless.len() < all.len() {
            cure = self.find_cure(&all);
        }
        let is_clean = |cure: &&Cure| !cure.actions.iter().any(|n| is_wrong(*n)) && !(self.has_side_effects)(&cure.run);
        let fix_start = cure.as_ref().filter(is_clean).and_then(|cure| cure.actions.first().copied());

        // Rewinding reruns the script, so it waits for an action that has no other label.
        let before_trigger = LazyCell::new(|| {
            self.at_page.trigger_at().map(|at| self.at_page.rewound(at.saturating_sub(PREVENTION_LEAD_SECS)))
        });
        let label = |n: usize| match cure.as_ref().is_some_and(|cure| cure.actions.contains(&n)) {
            true if fix_start.is_some() => ActionLabel::Fix,
            true => ActionLabel::WrongFix,
            false if self.is_harmful[n] => ActionLabel::WrongFix,

            // The best fix can do more than the alert needs, such as starting a second broker.
            false if fix_start.is_some_and(|start| self.completes_fix(n, start)) => ActionLabel::Fix,
            false if self.is_listed_mistake(n) => ActionLabel::WrongFix,
            false if before_trigger.as_ref().is_some_and(|run| self.prevents(run, n)) => ActionLabel::Prevention,
            false => ActionLabel::NoEffect,
        };
        (all.iter().map(|n| label(*n)).collect(), cure)
    }

    /// Finds the first of these actions that clear the alert, and leaves out each one that they don't need.
    fn find_cure(&self, candidates: &[usize]) -> Option<Cure> {
        let mut run = self.at_page.clone();
        let mut states = Vec::new();
        let mut cure = candidates.iter().enumerate().find_map(|(position, n)| {
            states.push(run.clone());
            self.repeat(&mut run, *n);

            // A long backlog can take minutes to drain, so each attempt gets as long as the player gave it.
            let next = candidates.get(position + 1).map_or(self.run.now, |next| self.actions[*next].before.now);
            let future = look_ahead(&run, next.max(run.now) + LOOKAHEAD_SECS);
            future.cleared_at.map(|_| Cure { actions: candidates[..=position].to_vec(), run: future })
        })?;

        let skipped = cure.actions.len().saturating_sub(MAX_FIX_ACTIONS);
        let (start, limit) = (&states[skipped], recovered_at(&cure.run)? + LOOKAHEAD_SECS);
        cure.actions.drain(..skipped);
        for left_out in cure.actions.clone() {
            let actions = Vec::from_iter(cure.actions.iter().copied().filter(|n| *n != left_out));
            let mut run = start.clone();
            actions.iter().for_each(|n| self.repeat(&mut run, *n));

            let run = look_ahead(&run, limit);
            if run.cleared_at.is_some() {
                cure = Cure { actions, run };
            }
        }
        Some(cure)
    }

    /// Takes an action in another history, at the same time.
    fn repeat(&self, run: &mut Run, n: usize) {
        run.advance_to(self.actions[n].before.now);

        // It may need an action that was left out, and then changes nothing.
        let _ = run.command(&self.actions[n].typed);
    }

    /// Returns whether the alert would never have fired, had an action been taken before the trigger.
    fn prevents(&self, before_trigger: &Run, n: usize) -> bool {
        let mut run = before_trigger.clone();
        if run.command(&self.actions[n].typed).is_err() {
            return false;
        }
        run.advance_to(run.paged_at);

        let is_healthy = run.now - run.breached_at > run.incident.alert.hold_secs;
        is_healthy && run.script_error().is_none() && serious_damage(before_trigger, &run).is_empty()
    }

    fn is_in_best_fix(&self, n: usize) -> bool {
        signatures(&self.run.incident.fix).any(|it| it == signature(&self.actions[n].typed.source))
    }

    /// Returns whether an action is part of the best fix, and so is everything from it up to the cure's `start`.
    fn completes_fix(&self, n: usize, start: usize) -> bool {
        self.is_in_best_fix(n) && (n..start).all(|between| self.is_in_best_fix(between))
    }

    /// Returns whether an action is part of a wrong fix from the file, all of whose commands the player ran.
    fn is_listed_mistake(&self, n: usize) -> bool {
        let ran = Vec::from_iter(self.actions.iter().map(|action| signature(&action.typed.source)));
        let matches = |mistake: &Remedy| {
            signatures(mistake).any(|it| it == ran[n]) && signatures(mistake).all(|it| ran.contains(&it))
        };
        self.run.incident.mistakes.iter().any(matches)
    }
}

fn signatures(remedy: &Remedy) -> impl Iterator<Item = BTreeSet<&str>> {
    remedy.commands.iter().filter(|line| !CommandKind::of(line).is_wait()).map(|line| signature(line))
}

/// Returns what two commands share if they have the same idea: their words in any order, without addresses or amounts.
fn signature(command: &str) -> BTreeSet<&str> {
    let mut words = Vec::from_iter(command.split_whitespace());
    if let Some(flag) = words.iter().position(|word| *word == "--bootstrap-server") {
        words.drain(flag..words.len().min(flag + 2));
    }

    let is_amount = |value: &str| value.parse::<u64>().is_ok_and(|value| value > MAX_EXACT_VALUE);
    let without_amount =
        |word| str::split_once(word, '=').filter(|(_, value)| is_amount(value)).map_or(word, |it| it.0);
    words.into_iter().map(without_amount).collect()
}
