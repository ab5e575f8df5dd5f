//! The save format, version 3. Versions 1 and 2 are read too (`older`).
//!
//! ```text
//! 8 bytes   "KTERRASV"
//! 2 bytes   format version, little endian
//! 8 bytes   length of the rest
//! 8 bytes   XXH3 of the rest, seeded with the format version
//! the rest  Save, in postcard, and whatever later versions append to it
//! ```
//!
//! What is new can be appended behind [`Save`] without a new format: a version that does not know it opens the save
//! without it and keeps it when it gives the save another title.

use super::answers::Failed;
use super::checkpoints::Checkpoint;
use super::load::LoadError;
use super::older::{SaveV1, SaveV2};
use super::{FromOutside, Session, Tree, Typed, engine};
use crate::base::SimTime;
use crate::script::Chosen;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The version of the save format that this build writes, the highest that it reads.
pub const FORMAT_VERSION: u16 = 3;

/// The latest moment at which a run can stand: later than any clock goes, and early enough to reckon with.
const LATEST: SimTime = SimTime(1 << 53);

const MAGIC: &[u8; 8] = b"KTERRASV";
const HEADER: usize = 8 + 2 + 8 + 8;

/// What a save holds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Save {
    pub(super) engine: String,
    pub(super) title: Option<String>,
    pub(super) script: String,
    pub(super) seed: u64,
    pub(super) log: Vec<Typed>,
    /// Where the run stood.
    pub(super) position: Checkpoint,
    pub(super) checkpoints: Vec<Checkpoint>,
    pub(super) outside: Vec<FromOutside>,
    /// What formats 1 and 2 do not know.
    pub(super) known: Option<Known>,
    /// The answers with errors that clients outside got; appended, because the first saves of format 3 do not know them.
    #[serde(skip)]
    pub(super) failed: Option<Vec<Failed>>,
    /// The moment that somebody looked at, when that is not the end; appended behind `failed`.
    #[serde(skip)]
    pub(super) shown: Option<SimTime>,
    /// The branches; appended behind `shown`.
    #[serde(skip)]
    pub(super) tree: Tree,
    /// What a later version appended.
    #[serde(skip)]
    pub(super) later: Vec<u8>,
}

/// What another engine needs to know to do the same again.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Known {
    /// The nodes that expressions of commands chose.
    pub(super) chosen: Vec<Chosen>,
    /// How many lines of the script were done.
    pub(super) script: u32,
    /// Whether the script could not go on from there.
    pub(super) stopped: bool,
}

impl Session {
    /// The session as bytes, for a file or a store.
    ///
    /// # Panics
    /// After [`Session::forget_outside`]: such a run could not be replayed.
    pub fn to_save(&self) -> Vec<u8> {
        self.to_save_at(None)
    }

    /// The session as bytes, to be opened at an earlier moment than its end.
    ///
    /// # Panics
    /// As [`Session::to_save`].
    pub fn to_save_at(&self, shown: Option<SimTime>) -> Vec<u8> {
        self.to_save_with(shown, Tree::default())
    }

    /// The same, as the open branch of a tree.
    ///
    /// # Panics
    /// As [`Session::to_save`].
    pub fn to_save_with(&self, shown: Option<SimTime>, tree: Tree) -> Vec<u8> {
        let outside = self.outside.as_ref().expect("a run is saved that keeps what comes from outside");
        let save = Save {
            engine: engine().into(),
            title: self.title.clone(),
            script: self.source.to_string(),
            seed: self.seed(),
            log: self.log.iter().cloned().collect(),
            position: Checkpoint::of(self.world()),
            checkpoints: self.checkpoints.all().copied().collect(),
            outside: outside.iter().cloned().collect(),
            known: Some(Known {
                chosen: self.runner.chosen().iter().cloned().collect(),
                script: self.runner.lines_done() as u32,
                stopped: self.stopped().is_some(),
            }),
            failed: Some(self.answers.failed().cloned().collect()),
            shown: shown.filter(|at| *at < self.world().now()),
            tree,
            later: Vec::new(),
        };
        save.to_bytes()
    }
}

/// Whether these bytes begin as a save does, whole or not.
pub fn is_save(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}

/// What a save says of itself, without being replayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Described {
    /// The session's title, if it has one.
    pub title: Option<String>,
    /// The seed.
    pub seed: u64,
    /// How far the world had come.
    pub at: SimTime,
    /// How many commands had been typed.
    pub commands: usize,
    /// The moment to open it at, when that is not the end.
    pub shown: Option<SimTime>,
}

/// Reads what a save says of itself.
///
/// # Errors
/// When the bytes are no save that this version reads.
pub fn describe(bytes: &[u8]) -> Result<Described, LoadError> {
    let save = Save::from_bytes(bytes)?;
    let Save { title, seed, position, log, shown, .. } = save;
    Ok(Described { title, seed, at: position.at, commands: log.len(), shown })
}

/// The same save with another title.
///
/// # Errors
/// When the bytes are no save that this version reads.
pub fn retitled(bytes: &[u8], title: &str) -> Result<Vec<u8>, LoadError> {
    let save = Save { title: Some(title.to_owned()), ..Save::from_bytes(bytes)? };
    Ok(save.to_bytes())
}

impl Save {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut body = postcard::to_allocvec(self).expect("a save can be written to memory");
        if let Some(failed) = &self.failed {
            body = postcard::to_extend(&(failed, self.shown), body).expect("a save can be written to memory");
            body = self.tree.append(body);
        }
        body.extend_from_slice(&self.later);
        sealed(&body, FORMAT_VERSION)
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Result<Self, LoadError> {
        let magic_seen = &bytes[..bytes.len().min(MAGIC.len())];
        if bytes.is_empty() || !MAGIC.starts_with(magic_seen) {
            return Err(LoadError::NotASave);
        }
        let Some((header, body)) = bytes.split_at_checked(HEADER) else { return Err(LoadError::Truncated) };
        let version = u16::from_le_bytes([header[8], header[9]]);
        if version > FORMAT_VERSION {
            return Err(LoadError::NewerFormat { version });
        }
        let length = number(&header[10..18]);
        if (body.len() as u64) < length {
            return Err(LoadError::Truncated);
        }
        if body.len() as u64 != length || version == 0 || checksum(body, version) != number(&header[18..26]) {
            return Err(LoadError::Corrupted);
        }
        let (save, rest): (Self, _) = match version {
            1 => postcard::take_from_bytes::<SaveV1>(body).map(|(save, rest)| (save.into(), rest)),
            2 => postcard::take_from_bytes::<SaveV2>(body).map(|(save, rest)| (save.into(), rest)),
            _ => postcard::take_from_bytes(body),
        }
        .map_err(|_| LoadError::Corrupted)?;
        if !rest.is_empty() && version < 3 || !save.is_in_order() {
            return Err(LoadError::Corrupted);
        }
        if rest.is_empty() {
            return Ok(save);
        }
        let (failed, rest) = postcard::take_from_bytes(rest).map_err(|_| LoadError::Corrupted)?;
        let save = Self { failed: Some(failed), ..save };
        if rest.is_empty() {
            return Ok(save);
        }
        let (shown, later) = postcard::take_from_bytes(rest).map_err(|_| LoadError::Corrupted)?;
        let (tree, later) = Tree::take(later)?;
        match shown {
            Some(at) if at > save.position.at => Err(LoadError::Corrupted),
            _ => Ok(Self { shown, tree, later: later.to_vec(), ..save }),
        }
    }

    /// Whether its places in history follow each other.
    fn is_in_order(&self) -> bool {
        let typed = self.log.iter().map(|typed| (typed.steps, typed.at));
        let taken = self.checkpoints.iter().map(|checkpoint| (checkpoint.steps, checkpoint.at));
        let end = (self.position.steps, self.position.at);
        let came = self.outside.iter().map(|came| (came.steps, came.at));
        let after = self.outside.iter().map(|came| (u64::from(came.typed), SimTime::ZERO));
        let all = (self.log.len() as u64, SimTime::ZERO);
        self.position.at <= LATEST
            && follow(typed.chain([end]))
            && follow(taken.chain([end]))
            && follow(came.chain([end]))
            && follow(after.chain([all]))
    }
}

/// A body behind its header.
pub(super) fn sealed(body: &[u8], version: u16) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HEADER + body.len());
    bytes.extend_from_slice(MAGIC);
    bytes.extend_from_slice(&version.to_le_bytes());
    bytes.extend_from_slice(&(body.len() as u64).to_le_bytes());
    bytes.extend_from_slice(&checksum(body, version).to_le_bytes());
    bytes.extend_from_slice(body);
    bytes
}

/// Whether no place in history stands behind one that follows it.
fn follow(places: impl Iterator<Item = (u64, SimTime)> + Clone) -> bool {
    places.clone().zip(places.skip(1)).all(|(a, b)| a.0 <= b.0 && a.1 <= b.1)
}

fn checksum(body: &[u8], version: u16) -> u64 {
    xxh3_64_with_seed(body, u64::from(version))
}

/// Eight bytes, little endian.
fn number(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
