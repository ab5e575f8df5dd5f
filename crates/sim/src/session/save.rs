//! The save format, version 3. `legacy_formats` reads versions 1 and 2.
//!
//! ```text
//! 8 bytes   "KTERRASV"
//! 2 bytes   format version, little endian
//! 8 bytes   length of the rest
//! 8 bytes   XXH3 of the rest, seeded with the format version
//! the rest  Save, in postcard, and whatever later versions append to it
//! ```
//!
//! New data can be appended after [`Save`] without changing the format version. An older build ignores the extra data
//! when it loads the save, and preserves it when it renames the save.

use super::checkpoints::Checkpoint;
use super::legacy_formats::{SaveV1, SaveV2};
use super::load::LoadError;
use super::response_tracker::ErroredResponse;
use super::{ExternalInput, Session, Tree, TypedCommand, engine};
use crate::base::SimTime;
use crate::script::NodeChoice;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The format version that this build writes, and the highest one it can read.
pub const FORMAT_VERSION: u16 = 3;

/// The latest valid time in a save: far beyond any real run, but small enough that arithmetic can't overflow.
const MAX_TIME: SimTime = SimTime(1 << 53);

const MAGIC: &[u8; 8] = b"KTERRASV";
const HEADER_LEN: usize = 8 + 2 + 8 + 8;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Save {
    pub(super) engine: String,
    pub(super) title: Option<String>,
    pub(super) script: String,
    pub(super) seed: u64,
    pub(super) log: Vec<TypedCommand>,
    /// The run's position when it was saved.
    pub(super) position: Checkpoint,
    pub(super) checkpoints: Vec<Checkpoint>,
    pub(super) outside: Vec<ExternalInput>,
    /// `None` in formats 1 and 2.
    pub(super) known: Option<ReplayInfo>,
    /// The error responses that external clients got. Appended, because the earliest format 3 saves don't have it.
    #[serde(skip)]
    pub(super) failed: Option<Vec<ErroredResponse>>,
    /// The time the user was viewing, if it wasn't the end. Appended after `failed`.
    #[serde(skip)]
    pub(super) shown: Option<SimTime>,
    /// The branches. Appended after `shown`.
    #[serde(skip)]
    pub(super) tree: Tree,
    /// A failed test's message, or data appended by a later version.
    #[serde(skip)]
    pub(super) later: Vec<u8>,
}

/// The extra data a different engine version needs to replay the run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ReplayInfo {
    /// The nodes selected by expressions in commands.
    pub(super) chosen: Vec<NodeChoice>,
    /// The number of script lines completed.
    pub(super) script: u32,
    /// Whether the script had stopped with an error at that point.
    pub(super) stopped: bool,
}

impl Session {
    /// Saves the session as bytes.
    ///
    /// # Panics
    /// Panics after [`Session::forget_outside`], because the run couldn't be replayed.
    pub fn to_save(&self) -> Vec<u8> {
        self.to_save_at(None)
    }

    /// Serializes the session so that it opens at `shown` instead of at its end.
    ///
    /// # Panics
    /// See [`Session::to_save`].
    pub fn to_save_at(&self, shown: Option<SimTime>) -> Vec<u8> {
        self.to_save_with(shown, Tree::default())
    }

    /// Like [`Session::to_save_at`], but saves the session as the open branch of `tree`.
    ///
    /// # Panics
    /// See [`Session::to_save`].
    pub fn to_save_with(&self, shown: Option<SimTime>, tree: Tree) -> Vec<u8> {
        let outside = self.external_inputs.as_ref().expect("only a run that records external input is saved");
        let save = Save {
            engine: engine().into(),
            title: self.title.clone(),
            script: self.source.to_string(),
            seed: self.seed(),
            log: self.log.iter().cloned().collect(),
            position: Checkpoint::of(self.world()),
            checkpoints: self.checkpoints.all().copied().collect(),
            outside: outside.iter().cloned().collect(),
            known: Some(ReplayInfo {
                chosen: self.runner.chosen().iter().cloned().collect(),
                script: self.runner.lines_done() as u32,
                stopped: self.stopped().is_some(),
            }),
            failed: Some(self.responses.failed().cloned().collect()),
            shown: shown.filter(|at| *at < self.world().now()),
            tree,
            later: Vec::new(),
        };
        save.to_bytes()
    }
}

/// Returns whether the bytes start like a save. The save may still be incomplete.
pub fn is_save(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}

/// A save's metadata, available without replaying it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SaveSummary {
    pub title: Option<String>,
    pub seed: u64,
    /// The simulated time at the end of the run.
    pub at: SimTime,
    /// The number of typed commands.
    pub commands: usize,
    /// The time to open the session at, if not the end.
    pub shown: Option<SimTime>,
}

/// Reads a save's metadata.
///
/// # Errors
/// Fails if the bytes aren't a save that this version can read.
pub fn describe(bytes: &[u8]) -> Result<SaveSummary, LoadError> {
    let save = Save::from_bytes(bytes)?;
    let Save { title, seed, position, log, shown, .. } = save;
    Ok(SaveSummary { title, seed, at: position.at, commands: log.len(), shown })
}

/// Returns the save with a new title.
///
/// # Errors
/// Fails if the bytes aren't a save that this version can read.
pub fn retitled(bytes: &[u8], title: &str) -> Result<Vec<u8>, LoadError> {
    let save = Save { title: Some(title.to_owned()), ..Save::from_bytes(bytes)? };
    Ok(save.to_bytes())
}

impl Save {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut body = postcard::to_vec(self).expect("serializing to memory cannot fail");
        if let Some(failed) = &self.failed {
            postcard::to_extend(&(failed, self.shown), &mut body).expect("serializing to memory cannot fail");
            body = self.tree.append(body);
        }
        body.extend_from_slice(&self.later);
        with_header(&body, FORMAT_VERSION)
    }

    /// Decodes a save, after checking its header, its format version, and its checksum.
    pub(super) fn from_bytes(bytes: &[u8]) -> Result<Self, LoadError> {
        let magic_seen = &bytes[..bytes.len().min(MAGIC.len())];
        if bytes.is_empty() || !MAGIC.starts_with(magic_seen) {
            return Err(LoadError::NotASave);
        }
        let Some((header, body)) = bytes.split_at_checked(HEADER_LEN) else { return Err(LoadError::Truncated) };
        let version = u16::from_le_bytes([header[8], header[9]]);
        if version > FORMAT_VERSION {
            return Err(LoadError::NewerFormat { version });
        }
        let length = read_u64_le(&header[10..18]);
        if (body.len() as u64) < length {
            return Err(LoadError::Truncated);
        }
        if body.len() as u64 != length || version == 0 || checksum(body, version) != read_u64_le(&header[18..26]) {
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
        let (tree, later) = Tree::take_from_bytes(later)?;
        match shown {
            Some(at) if at > save.position.at => Err(LoadError::Corrupted),
            _ => Ok(Self { shown, tree, later: later.to_vec(), ..save }),
        }
    }

    /// Returns whether all recorded positions are in order.
    fn is_in_order(&self) -> bool {
        let typed = self.log.iter().map(|typed| (typed.steps, typed.at));
        let checkpoints = self.checkpoints.iter().map(|checkpoint| (checkpoint.steps, checkpoint.at));
        let end = (self.position.steps, self.position.at);
        let input = self.outside.iter().map(|input| (input.steps, input.at));
        let typed_before = self.outside.iter().map(|input| (u64::from(input.typed), SimTime::ZERO));
        let typed_total = (self.log.len() as u64, SimTime::ZERO);
        self.position.at <= MAX_TIME
            && is_monotonic(typed.chain([end]))
            && is_monotonic(checkpoints.chain([end]))
            && is_monotonic(input.chain([end]))
            && is_monotonic(typed_before.chain([typed_total]))
    }
}

/// Prepends the header to a body.
pub(super) fn with_header(body: &[u8], version: u16) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HEADER_LEN + body.len());
    bytes.extend_from_slice(MAGIC);
    bytes.extend_from_slice(&version.to_le_bytes());
    bytes.extend_from_slice(&(body.len() as u64).to_le_bytes());
    bytes.extend_from_slice(&checksum(body, version).to_le_bytes());
    bytes.extend_from_slice(body);
    bytes
}

/// Returns whether the positions never go backward.
fn is_monotonic(positions: impl Iterator<Item = (u64, SimTime)> + Clone) -> bool {
    positions.clone().zip(positions.skip(1)).all(|(a, b)| a.0 <= b.0 && a.1 <= b.1)
}

fn checksum(body: &[u8], version: u16) -> u64 {
    xxh3_64_with_seed(body, u64::from(version))
}

fn read_u64_le(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
