//! Reads save formats 1 and 2. They don't record which nodes expressions selected, which commands were rejected, or how
//! far the script had run.

use super::checkpoints::Checkpoint;
use super::save::Save;
use super::{External, ExternalInput, TypedCommand};
use crate::base::{ConnId, SimTime, SortedSet};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SaveV1 {
    engine: String,
    title: Option<String>,
    script: String,
    seed: u64,
    log: Vec<TypedV1>,
    position: Checkpoint,
    checkpoints: Vec<Checkpoint>,
}

/// Format 2 adds external clients.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SaveV2 {
    inner: SaveV1,
    outside: Vec<ExternalInputV2>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct TypedV1 {
    at: SimTime,
    steps: u64,
    line: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct ExternalInputV2 {
    at: SimTime,
    steps: u64,
    typed: u32,
    what: ExternalV2,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum ExternalV2 {
    Arrive,
    Connect { broker: i32 },
    Send { conn: ConnId, frame: Bytes },
    Close { conn: ConnId },
}

impl From<SaveV1> for Save {
    fn from(save: SaveV1) -> Self {
        SaveV2 { inner: save, outside: Vec::new() }.into()
    }
}

impl From<SaveV2> for Save {
    fn from(save: SaveV2) -> Self {
        let SaveV2 { inner: SaveV1 { engine, title, script, seed, log, position, checkpoints }, outside } = save;
        let log = log.into_iter().map(|TypedV1 { at, steps, line }| TypedCommand {
            at,
            steps,
            line,
            script: 0,
            refused: None,
        });
        Self {
            engine,
            title,
            script,
            seed,
            log: log.collect(),
            position,
            checkpoints,
            outside: with_connections(outside),
            known: None,
            failed: None,
            shown: None,
            tree: super::Tree::default(),
            later: Vec::new(),
        }
    }
}

/// Recovers the connection IDs, which format 2 doesn't store with each connect. IDs only increase and nearly every
/// connection is used, so the used IDs are assigned to the connects in order.
fn with_connections(inputs: Vec<ExternalInputV2>) -> Vec<ExternalInput> {
    let used_conn = |input: &ExternalInputV2| match input.what {
        ExternalV2::Send { conn, .. } | ExternalV2::Close { conn } => Some(conn),
        _ => None,
    };
    let conn_ids: SortedSet<ConnId> = inputs.iter().filter_map(used_conn).collect();
    let mut conn_ids = conn_ids.into_iter();
    let upgrade = |input: ExternalInputV2| {
        let action = match input.what {
            ExternalV2::Arrive => External::Arrive,
            // An unused connection gets an ID that nothing refers to.
            ExternalV2::Connect { broker } => {
                External::Connect { broker, conn: conn_ids.next().unwrap_or(ConnId(u32::MAX)) }
            }
            ExternalV2::Send { conn, frame } => External::Send { conn, frame },
            ExternalV2::Close { conn } => External::Close { conn },
        };
        ExternalInput { at: input.at, steps: input.steps, typed: input.typed, what: action }
    };
    inputs.into_iter().map(upgrade).collect()
}
