//! Loads a save with all of its branches.

use super::Branches;
use super::track::{BranchChange, Track};
use crate::history::{Replay, ReplayProgress, WatchExt};
use crate::session::{Branch, LoadError, Tree};
use std::collections::VecDeque;

/// Replays the branches one at a time, in slices.
#[derive(Debug)]
pub struct BranchesLoader {
    remaining: VecDeque<(Branch, Replay)>,
    tracks: Vec<Track>,
    open_id: u32,
    next_id: u32,
    permille: u16,
}

impl BranchesLoader {
    /// Starts loading a save.
    ///
    /// # Errors
    /// Fails if the bytes aren't a save that this version can read.
    pub fn new(save: &[u8]) -> Result<Self, LoadError> {
        let Tree { branches, next } = Tree::of(save)?;
        let open = branches.iter().find(|(_, branch_save)| branch_save.is_none()).map_or(0, |(branch, _)| branch.id);
        let mut remaining = VecDeque::new();
        for (branch, branch_save) in branches {
            remaining.push_back((branch, Replay::new(branch_save.as_deref().unwrap_or(save))?));
        }
        Ok(Self { remaining, tracks: Vec::new(), open_id: open, next_id: next, permille: 0 })
    }

    /// Returns the progress, in thousandths.
    pub fn permille(&self) -> u16 {
        self.permille
    }

    /// Replays at most `turns` turns. Once all branches are loaded, returns them, each at the end of its history.
    ///
    /// # Errors
    /// Fails if the save is corrupt.
    ///
    /// # Panics
    /// Panics if it has already returned the branches.
    pub fn advance(&mut self, turns: u64) -> Result<Option<Branches>, LoadError> {
        let (done, total) = (self.tracks.len(), self.tracks.len() + self.remaining.len());
        let (branch, replay) = self.remaining.front_mut().expect("a loader is not used after it finishes");
        match replay.advance(turns)? {
            ReplayProgress::Part(permille) => self.permille = ((done * 1_000 + usize::from(permille)) / total) as u16,
            ReplayProgress::Whole(watched) => {
                let change = branch.fork.as_ref().and_then(BranchChange::load);
                let mut track = Track { branch: branch.clone(), change, ..Track::new(*watched) };

                // A rerun with a startup setting has an edited script, whose steps still describe the original.
                let source = track.watch.full_session().source();
                if self.tracks.first().is_some_and(|first| first.watch.full_session().source() != source) {
                    track.watch.discard_tour();
                }
                self.tracks.push(track);
                self.remaining.pop_front();
            }
        }
        Ok(self.remaining.is_empty().then(|| {
            let tracks = std::mem::take(&mut self.tracks);
            Branches { tracks, open_id: self.open_id, next_id: self.next_id, undone: Vec::new(), rerun: None }
        }))
    }
}
