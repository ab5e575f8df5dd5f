//! The worker's side of the page's journal. Tracks which entries the session includes, and replays the ones that a save
//! is missing.

use super::Worker;
use crate::base::SimTime;
use crate::run::Run;
use crate::script::{Statement, TypedLine};
use crate::tasks::Task;
use std::cell::{Cell, RefCell};
use terrarium_model::link::{Entry, JournalAction};
use terrarium_model::playback::Goal;
use terrarium_model::save::Mark;

/// The worker's position in the page's journal.
#[derive(Default)]
pub(super) struct Journal {
    /// The session's ID.
    pub(super) session: Cell<u64>,
    /// The number of the page's latest entry.
    pub(super) last_entry: Cell<u64>,
    /// An entry that is still being applied, and the task that is applying it.
    in_progress: Cell<Option<(u64, Task)>>,
    /// Entries from earlier page loads that may never have been saved.
    pub(super) unsaved: RefCell<Vec<Entry>>,
}

impl Worker {
    /// Returns how much of the journal the session includes now.
    pub(super) fn journal_mark(&self) -> Mark {
        let Journal { session, last_entry: last, .. } = &self.journal;
        Mark { session: session.get(), up_to: self.unfinished_entry().map_or(last.get(), |(number, _)| number - 1) }
    }

    /// Returns the first entry that is still being applied.
    fn unfinished_entry(&self) -> Option<(u64, Task)> {
        self.journal.in_progress.get().filter(|(_, task)| *self.task.borrow() == Some(*task))
    }

    /// Counts a new entry from the page, whose action has finished or is in progress.
    pub(super) fn count_entry(&self, has_started_task: bool) {
        let number = self.journal.last_entry.get() + 1;
        self.journal.last_entry.set(number);
        let task = self.task.borrow().filter(|_| has_started_task);
        self.journal.in_progress.set(self.unfinished_entry().or(task.map(|task| (number, task))));
    }

    /// Replays the entries that were made after the session was saved. Returns `true` if there were any.
    pub(super) fn replay_journal(&self, run: &mut Run, saved: Mark) -> bool {
        let mut unsaved = self.journal.unsaved.take();
        unsaved.retain(|entry| entry.session == saved.session && entry.number > saved.up_to);
        for entry in unsaved.iter() {
            replay_entry(entry, run);
        }
        !unsaved.is_empty()
    }
}

fn replay_entry(entry: &Entry, run: &mut Run) {
    match &entry.act {
        JournalAction::Undo => {
            // What undo reverts depends on the session's position.
            seek_to_entry(entry, run);
            run.seek_blocking(Goal::Undo);
        }
        JournalAction::Redo => run.seek_blocking(Goal::Redo),
        JournalAction::Branch(id) => {
            seek_to_entry(entry, run);
            run.seek_blocking(Goal::Branch(*id));
        }
        JournalAction::WhatIf(what) => {
            seek_to_entry(entry, run);
            run.branches.what_if(what);
            run.seek_blocking(Goal::WhatIf);
        }
        JournalAction::EditBranch(edit) => run.branches.edit(edit),
        JournalAction::Line(line) => {
            seek_to_entry(entry, run);
            let Ok(typed) = TypedLine::parse(line) else { return };
            match typed.statement() {
                Statement::Run(duration) => advance(run, entry.at + *duration),
                // A command that was rejected then is rejected again.
                _ => drop(run.command(0, &typed, true, &mut Vec::new())),
            }
        }
    }
}

/// Moves the session to where it was when the entry was made.
fn seek_to_entry(entry: &Entry, run: &mut Run) {
    let position = run.position();
    // Step counts don't apply if the history has changed.
    let steps = entry.steps.filter(|_| run.difference().is_none());
    if position.at > entry.at || steps.is_some_and(|steps| position.steps > steps) {
        run.seek_blocking(steps.map_or(Goal::Time(entry.at), Goal::Steps));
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

fn advance(run: &mut Run, to: SimTime) {
    while run.advance(to, false, &mut Vec::new()) {}
}
