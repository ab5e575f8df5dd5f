//! The payloads that workers exchange in JoinGroup and SyncGroup (`IncrementalCooperativeConnectProtocol`).

use bytes::{Buf, BufMut, Bytes};
use std::fmt;
use std::sync::Arc;

/// The protocols that a worker offers and their versions, in order of preference.
pub(super) const PROTOCOLS: [(&str, i16); 3] = [("sessioned", 2), ("compatible", 1), ("default", 0)];

/// The task number that represents the connector itself.
const CONNECTOR_TASK: i32 = -1;

/// A unit of assignment: a connector or one of its tasks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct JobId {
    pub(super) connector: Arc<str>,
    /// `None` for the connector itself.
    pub(super) task: Option<i32>,
}

impl JobId {
    pub(super) fn new(connector: &str, task: Option<i32>) -> Self {
        Self { connector: connector.into(), task }
    }

    /// Parses a task ID such as `NAME-3`.
    pub(super) fn parse_task(text: &str) -> Option<Self> {
        let (connector, task) = text.rsplit_once('-')?;
        Some(Self::new(connector, Some(task.parse().ok()?)))
    }
}

impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.task {
            Some(task) => write!(f, "{}-{task}", self.connector),
            None => f.write_str(&self.connector),
        }
    }
}

/// The leader's assignment for one worker. It's incremental, so jobs that aren't revoked keep running.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Assignment {
    pub(super) leader: String,
    pub(super) leader_url: String,
    /// The config topic offset that the worker must reach first.
    pub(super) config_offset: i64,
    pub(super) assigned: Vec<JobId>,
    pub(super) revoked: Vec<JobId>,
    /// The milliseconds until all workers rejoin.
    pub(super) delay_ms: i32,
}

/// A worker's JoinGroup metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct WorkerState {
    pub(super) url: String,
    pub(super) config_offset: i64,
    /// The worker's last assignment, listing all of its current jobs. `None` on the first join.
    pub(super) allocation: Option<Assignment>,
}

impl Assignment {
    pub(super) fn encode(&self, version: i16) -> Bytes {
        let mut out = Vec::new();
        out.put_i16(version);
        out.put_i16(0);
        put_string(&mut out, &self.leader);
        put_string(&mut out, &self.leader_url);
        out.put_i64(self.config_offset);
        put_jobs(&mut out, &self.assigned);
        put_jobs(&mut out, &self.revoked);
        out.put_i32(self.delay_ms);
        out.into()
    }

    /// Returns `None` if the bytes are malformed or contain an error code.
    pub(super) fn decode(mut bytes: &[u8]) -> Option<Self> {
        let (_version, error) = (bytes.try_get_i16().ok()?, bytes.try_get_i16().ok()?);
        let assignment = Self {
            leader: get_string(&mut bytes)?,
            leader_url: get_string(&mut bytes)?,
            config_offset: bytes.try_get_i64().ok()?,
            assigned: get_jobs(&mut bytes)?,
            revoked: get_jobs(&mut bytes)?,
            delay_ms: bytes.try_get_i32().ok()?,
        };
        (error == 0).then_some(assignment)
    }
}

impl WorkerState {
    pub(super) fn encode(&self, version: i16) -> Bytes {
        let mut out = Vec::new();
        out.put_i16(version);
        put_string(&mut out, &self.url);
        out.put_i64(self.config_offset);
        match self.allocation.as_ref().map(|allocation| allocation.encode(version)) {
            _ if version == 0 => {}
            Some(allocation) => {
                out.put_i32(allocation.len() as i32);
                out.put(allocation);
            }
            None => out.put_i32(-1),
        }
        out.into()
    }

    pub(super) fn decode(mut bytes: &[u8]) -> Option<Self> {
        bytes.try_get_i16().ok()?;
        let (url, config_offset) = (get_string(&mut bytes)?, bytes.try_get_i64().ok()?);
        let allocation = bytes.try_get_i32().ok().and_then(|_| Assignment::decode(bytes));
        Some(Self { url, config_offset, allocation })
    }
}

fn put_string(out: &mut Vec<u8>, text: &str) {
    out.put_i16(text.len() as i16);
    out.put(text.as_bytes());
}

fn get_string(bytes: &mut &[u8]) -> Option<String> {
    let length = usize::try_from(bytes.try_get_i16().ok()?).ok()?;
    let (text, rest) = bytes.split_at_checked(length)?;
    *bytes = rest;
    String::from_utf8(text.to_vec()).ok()
}

fn put_jobs(out: &mut Vec<u8>, jobs: &[JobId]) {
    let connectors: Vec<&[JobId]> = jobs.chunk_by(|a, b| a.connector == b.connector).collect();
    out.put_i32(connectors.len() as i32);
    for jobs in connectors {
        put_string(out, &jobs[0].connector);
        out.put_i32(jobs.len() as i32);
        for job in jobs.iter() {
            out.put_i32(job.task.unwrap_or(CONNECTOR_TASK));
        }
    }
}

fn get_jobs(bytes: &mut &[u8]) -> Option<Vec<JobId>> {
    let mut jobs = Vec::new();
    for _ in 0..bytes.try_get_i32().ok()? {
        let connector = get_string(bytes)?;
        for _ in 0..bytes.try_get_i32().ok()? {
            jobs.push(JobId::new(&connector, Some(bytes.try_get_i32().ok()?).filter(|task| *task != CONNECTOR_TASK)));
        }
    }
    Some(jobs)
}
