//! A session as a tree of histories.
//!
//! Acting in the past starts a branch, and the later history stays in the parent. Each branch has its own [`Watch`],
//! which starts as a clone of its parent's, so opening a branch costs one seek.

mod loading;
mod startup;
mod track;
mod what_if;

pub use loading::BranchesLoader;
pub use track::Track;
pub(crate) use what_if::{UNSET, settling_time};

use crate::base::SimTime;
use crate::history::{Watch, WatchExt};
use crate::script::{Error, Reply, TypedLine};
use crate::session::{Branch, Fork, Tree};
use terrarium_model::compare::{BranchEdit, BranchList, BranchView, WhatIf};
use terrarium_model::playback::{Goal, SeekResult, StageFrame, Undoable};
use terrarium_model::scene::Delta;
use terrarium_model::timeline::TimelineDelta;
use what_if::Rerun;

/// The maximum length of a branch name, in characters.
const MAX_NAME_LEN: usize = 40;

/// All the branches of a session.
#[derive(Debug)]
pub struct Branches {
    /// Sorted by branch ID.
    tracks: Vec<Track>,
    open_id: u32,
    next_id: u32,
    undone: Vec<RemovedBranch>,
    /// The what-if being computed, or why the last one failed.
    rerun: Option<Result<Rerun, String>>,
}

/// A branch that was removed by undo.
#[derive(Debug)]
struct RemovedBranch {
    track: Track,
    /// Its children, as they were before they moved to its parent.
    children: Vec<Branch>,
    /// The branch that was open afterward, and how many of that branch's commands were undone at the time.
    state_after_undo: (u32, usize),
}

impl Branches {
    /// Creates a session with one branch.
    pub fn new(watched: (Watch, TimelineDelta)) -> Self {
        Self { tracks: vec![Track::new(watched)], open_id: 0, next_id: 1, undone: Vec::new(), rerun: None }
    }

    /// Returns the branch with this ID.
    pub fn get(&self, id: u32) -> Option<&Track> {
        self.tracks.iter().find(|track| track.branch.id == id)
    }

    fn get_mut(&mut self, id: u32) -> Option<&mut Track> {
        self.tracks.iter_mut().find(|track| track.branch.id == id)
    }

    /// Returns the open branch.
    pub fn open(&self) -> &Track {
        self.get(self.open_id).expect("the open branch is never removed")
    }

    /// Returns the open branch, so that the caller can advance it.
    pub fn open_mut(&mut self) -> &mut Track {
        self.get_mut(self.open_id).expect("the open branch is never removed")
    }

    /// Returns all branches, oldest first.
    pub fn all(&self) -> &[Track] {
        &self.tracks
    }

    /// Returns the branch list for the page.
    pub fn list(&self) -> BranchList {
        let all = self.tracks.iter().map(|it| BranchView { branch: it.branch.clone(), end: it.end() }).collect();
        BranchList { all, open: self.open_id, refused: self.rerun.as_ref().and_then(|it| it.as_ref().err().cloned()) }
    }

    /// Encodes all branches as a save that reopens at the open branch's current time.
    pub fn to_save(&self) -> Vec<u8> {
        let save_entry = |track: &Track| {
            (track.branch.clone(), (track.branch.id != self.open_id).then(|| track.watch.full_session().to_save()))
        };
        let tree = Tree { branches: self.tracks.iter().map(save_entry).collect(), next: self.next_id };
        let watch = &self.open().watch;
        watch.full_session().to_save_with(Some(watch.position().at), tree)
    }

    /// Adds a branch and returns its ID.
    fn add(&mut self, mut track: Track) -> u32 {
        let id = self.next_id;
        track.branch.id = id;
        track.branch.name = self.unique_name("what if", id);
        self.next_id += 1;
        self.undone.clear();
        self.tracks.push(track);
        id
    }

    /// Returns `name`, with a number appended if a branch other than `id` already uses it.
    fn unique_name(&self, name: &str, id: u32) -> String {
        let is_free = |name: &String| self.tracks.iter().all(|it| it.branch.id == id || it.branch.name != *name);
        let numbered = (2..=self.tracks.len() + 1).map(|n| format!("{name} {n}"));
        [name.to_owned()].into_iter().chain(numbered).find(is_free).expect("there are more names than branches")
    }

    /// Renames or removes a branch.
    pub fn edit(&mut self, edit: &BranchEdit) {
        match edit {
            BranchEdit::Rename(id, name) if !name.trim().is_empty() => {
                let name = self.unique_name(&name.trim().chars().take(MAX_NAME_LEN).collect::<String>(), *id);
                if let Some(track) = self.get_mut(*id) {
                    track.branch.name = name;
                }
            }
            BranchEdit::Remove(id) if *id != self.open_id => {
                // A branch waiting for redo may be a child of this one.
                self.undone.clear();
                self.remove(*id);
            }
            BranchEdit::Rename(..) | BranchEdit::Remove(_) => {}
        }
    }

    /// Removes a branch, unless it's the root, and moves its children to its parent.
    fn remove(&mut self, id: u32) -> Option<RemovedBranch> {
        let Fork { parent, at, .. } = self.get(id)?.branch.fork.clone()?;
        let track = self.tracks.remove(self.tracks.partition_point(|it| it.branch.id < id));
        let mut children = Vec::new();
        for branch in self.tracks.iter_mut().map(|it| &mut it.branch) {
            if let Some(fork) = branch.fork.clone().filter(|fork| fork.parent == id) {
                children.push(branch.clone());
                branch.fork = Some(Fork { parent, at: fork.at.min(at), ..fork });
            }
        }
        Some(RemovedBranch { track, children, state_after_undo: (self.open_id, self.open().undone.len()) })
    }

    /// Returns the open branch's fork if the next undo would remove the whole branch.
    fn fork_to_undo(&self) -> Option<&Fork> {
        let Track { branch, watch, .. } = self.open();
        branch.fork.as_ref().filter(|fork| watch.session().log().len() <= fork.commands as usize)
    }

    /// Returns the branch that the next redo would restore, if any.
    fn branch_to_redo(&self) -> Option<&Branch> {
        let last = self.undone.last().filter(|last| last.state_after_undo == (self.open_id, self.open().undone.len()));
        last.map(|last| &last.track.branch)
    }

    /// Returns what undo and redo would apply to.
    pub fn undoable(&self) -> Undoable {
        let Undoable { undo, redo } = self.open().watch.undoable();
        let label = |branch: &Branch| format!("the branch “{}”", branch.name);
        Undoable {
            undo: self.fork_to_undo().map(|_| label(&self.open().branch)).or(undo),
            redo: self.branch_to_redo().map(label).or(redo),
        }
    }

    /// Prepares a what-if on the open branch. Seeking to [`Goal::WhatIf`] computes it.
    pub fn what_if(&mut self, what_if: &WhatIf) {
        self.rerun = Some(Rerun::new(self.open(), what_if));
    }

    /// Starts a seek to another time or branch. Returns `false` if there is no such target.
    pub fn seek(&mut self, goal: Goal) -> bool {
        if goal != Goal::WhatIf {
            self.rerun = None;
        }
        match goal {
            Goal::WhatIf => self.rerun.is_some(),
            Goal::Branch(id) => self.get(id).is_some(),
            Goal::Undo if self.fork_to_undo().is_some() => true,
            Goal::Redo if self.branch_to_redo().is_some() => true,
            _ => {
                self.open_mut().watch.seek(goal);
                self.open().watch.is_seeking()
            }
        }
    }

    fn restore(&mut self, RemovedBranch { mut track, children, .. }: RemovedBranch) -> SeekResult {
        let (id, at) = (track.branch.id, track.watch.position().at);
        track.branch.name = self.unique_name(&track.branch.name, id);
        self.tracks.insert(self.tracks.partition_point(|it| it.branch.id < id), track);
        for child in children {
            if let Some(track) = self.get_mut(child.id) {
                track.branch.fork = child.fork;
            }
        }
        self.switch(id, at)
    }

    fn continue_rerun(&mut self, turns: u64) -> Option<SeekResult> {
        match self.rerun.take()?.and_then(|mut rerun| Ok((rerun.run_turns(turns)?, rerun))) {
            Ok((false, rerun)) => {
                self.rerun = Some(Ok(rerun));
                None
            }
            Ok((true, rerun)) => {
                let (track, at) = rerun.finish();
                let id = self.add(track);
                Some(self.switch(id, at))
            }
            Err(error) => {
                self.rerun = Some(Err(error));
                Some(self.open().current_seek_result())
            }
        }
    }

    /// Opens a branch at `at`, or at its end if that's earlier.
    fn switch(&mut self, id: u32, at: SimTime) -> SeekResult {
        let before = &self.open().watch;
        let (scene, title) = (before.stage_scene().clone(), before.session().title().map(str::to_owned));
        self.open_id = id;
        let track = self.open_mut();
        if let Some(title) = &title {
            track.watch.rename(title);
        }
        let mut seek_result = track.seek_to(at);
        seek_result.frame.base.delta = Delta::between(&scene, track.watch.stage_scene());
        seek_result.branch = Some((track.chronicle.whole(), track.undone.clone()));
        seek_result.tour = track.watch.tour().cloned();
        seek_result
    }
}

/// The methods of [`Branches`] that other crates need, but that aren't released.
pub trait BranchesExt {
    /// Runs a user command.
    ///
    /// In the past, the command is rejected unless `branch` is set. If it starts a branch, that branch becomes the open
    /// one, and the result includes the number of events it shares with its parent.
    ///
    /// # Errors
    /// Fails if the command is rejected, in which case no branch is started.
    fn run_typed(&mut self, typed: &TypedLine, branch: bool)
    -> Result<(Reply, Option<StageFrame>, Option<u64>), Error>;

    /// Continues the seek for about `turns` turns, and returns its result once it arrives.
    fn poll_seek(&mut self, goal: Goal, turns: u64) -> Option<SeekResult>;
}

impl BranchesExt for Branches {
    fn run_typed(
        &mut self,
        typed: &TypedLine,
        branch: bool,
    ) -> Result<(Reply, Option<StageFrame>, Option<u64>), Error> {
        let changes = typed.statement().changes_history();
        if !(branch && changes && self.open().watch.tip().is_some()) {
            let outcome = self.open_mut().command(typed, false)?;
            if changes {
                self.undone.clear();
            }
            return Ok(outcome);
        }
        let mut track = self.open().clone();
        let outcome = track.command(typed, true)?;
        let (at, commands) = (track.end(), track.watch.full_session().log().len() as u32);
        track.branch.fork =
            Some(Fork { parent: self.open_id, at, line: typed.source.to_string(), setting: None, commands });
        track.change = Some(track::BranchChange { line: typed.line.clone(), is_omitted: false });
        self.open_id = self.add(track);
        Ok(outcome)
    }

    fn poll_seek(&mut self, goal: Goal, turns: u64) -> Option<SeekResult> {
        match goal {
            Goal::WhatIf => self.continue_rerun(turns),
            Goal::Branch(id) => Some(self.switch(id, self.open().watch.position().at)),
            Goal::Undo if self.fork_to_undo().is_some() => {
                let (id, fork) = (self.open_id, self.fork_to_undo()?.clone());
                let seek_result = self.switch(fork.parent, fork.at);
                let undone = self.remove(id);
                self.undone.extend(undone);
                Some(seek_result)
            }
            Goal::Redo if self.branch_to_redo().is_some() => self.undone.pop().map(|it| self.restore(it)),
            _ => self.open_mut().continue_seek(goal, turns),
        }
    }
}
