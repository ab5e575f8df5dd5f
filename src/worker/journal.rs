//! The worker's side of the page's journal: how far it is in the session, and doing again what a save lacks.

use super::Worker;
use crate::base::SimTime;
use crate::computing::Task;
use crate::run::Run;
use crate::script::{Line, Statement};
use std::cell::{Cell, RefCell};
use terrarium_model::link::{Act, Entry};
use terrarium_model::playback::Goal;
use terrarium_model::save::Mark;

/// How far the page's journal has come, and of which session.
#[derive(Default)]
pub(super) struct Journal {
    /// The session's own number.
    pub(super) session: Cell<u64>,
    /// The number of the last entry that the page has made.
    pub(super) last: Cell<u64>,
    /// An entry whose doing takes time, and the task that does it.
    under_way: Cell<Option<(u64, Task)>>,
    /// What earlier pages put down and perhaps nobody stored.
    pub(super) left: RefCell<Vec<Entry>>,
}

impl Worker {
    /// What the session as it stands has of the journal.
    pub(super) fn mark(&self) -> Mark {
        let Journal { session, last, .. } = &self.journal;
        Mark { session: session.get(), up_to: self.unfinished().map_or(last.get(), |(number, _)| number - 1) }
    }

    /// The first entry whose doing is still under way.
    fn unfinished(&self) -> Option<(u64, Task)> {
        self.journal.under_way.get().filter(|(_, task)| *self.task.borrow() == Some(*task))
    }

    /// The page has made another entry, and what it says is done or under way.
    pub(super) fn count_entry(&self, act: &Act) {
        let number = self.journal.last.get() + 1;
        self.journal.last.set(number);
        let takes_time = match act {
            Act::Line(line) => span(line).is_some(),
            Act::Undo | Act::Redo | Act::Branch(_) | Act::WhatIf(_) => true,
            Act::EditBranch(_) => false,
        };
        let task = self.task.borrow().filter(|_| takes_time);
        self.journal.under_way.set(self.unfinished().or(task.map(|task| (number, task))));
    }

    /// Does again what was asked of a session after it was saved; whether there was anything.
    pub(super) fn catch_up(&self, run: &mut Run, saved: Mark) -> bool {
        let mut left = self.journal.left.take();
        left.retain(|entry| entry.session == saved.session && entry.number > saved.up_to);
        left.iter().for_each(|entry| repeat(entry, run));
        !left.is_empty()
    }
}

fn repeat(entry: &Entry, run: &mut Run) {
    match &entry.act {
        Act::Undo => {
            // What undo takes back depends on where the session stands.
            go_there(entry, run);
            run.go(Goal::Undo);
        }
        Act::Redo => run.go(Goal::Redo),
        Act::Branch(id) => {
            go_there(entry, run);
            run.go(Goal::Branch(*id));
        }
        Act::WhatIf(what) => {
            go_there(entry, run);
            run.branches.what_if(what);
            run.go(Goal::WhatIf);
        }
        Act::EditBranch(edit) => run.branches.edit(edit),
        Act::Line(line) => {
            go_there(entry, run);
            match span(line) {
                Some(span) => advance(run, entry.at + span),
                // What was refused then is refused again.
                None => drop(run.command(0, line, true, &mut Vec::new())),
            }
        }
    }
}

/// Takes the session to where it stood when this was asked.
fn go_there(entry: &Entry, run: &mut Run) {
    let here = run.position();
    // Another history has other steps.
    let steps = entry.steps.filter(|_| run.difference().is_none());
    if here.at > entry.at || steps.is_some_and(|steps| here.steps > steps) {
        run.go(steps.map_or(Goal::Time(entry.at), Goal::Steps));
    }
    while steps.is_some_and(|steps| run.position().steps < steps) {
        let before = run.position().steps;
        run.step(&mut Vec::new());
        if run.position().steps == before {
            break;
        }
    }
    advance(run, entry.at);
}

/// How much time a line lets pass, if that is what it does.
fn span(line: &str) -> Option<crate::base::SimDuration> {
    match Line::parse(line).ok()?.kind {
        Statement::Run(span) => Some(span),
        _ => None,
    }
}

fn advance(run: &mut Run, to: SimTime) {
    while run.advance(to, &mut Vec::new()) {}
}
