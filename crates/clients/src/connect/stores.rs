//! The state built from the three internal topics (`KafkaConfigBackingStore`, `KafkaOffsetBackingStore`, and
//! `KafkaStatusBackingStore`).
//!
//! A worker only knows what it has read from those topics. Even its own writes take effect only when it reads them
//! back.

use super::config::Properties;
use super::protocol::JobId;
use crate::base::{Json, OrdMap, SortedSet};
use std::sync::Arc;

/// The simulation's limit on tasks per connector.
pub(super) const MAX_TASKS: i32 = 64;

/// The state that the user has requested for a connector.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum TargetState {
    #[default]
    Started,
    Paused,
    Stopped,
}

impl TargetState {
    /// Returns the record value. The `state` field is for older workers, which don't support `STOPPED`.
    pub(super) fn to_json(self) -> Json {
        let (old, new) = match self {
            Self::Started => ("STARTED", "STARTED"),
            Self::Paused => ("PAUSED", "PAUSED"),
            Self::Stopped => ("PAUSED", "STOPPED"),
        };
        Json::object([("state", old.into()), ("state.v2", new.into())])
    }
}

/// A connector as stored in the config topic.
#[derive(Clone, Debug, Default)]
pub(super) struct Connector {
    pub(super) config: Arc<Properties>,
    /// The offset of the config record.
    pub(super) version: i64,
    pub(super) tasks: Arc<[Properties]>,
    /// The offset of the record that committed `tasks`.
    pub(super) tasks_version: i64,
}

/// A config change that the worker must act on.
#[derive(Clone, Debug)]
pub(super) enum Change {
    /// The set of jobs changed.
    Rebalance,
    Restart {
        connector: Arc<str>,
        include_tasks: bool,
        only_failed: bool,
    },
}

#[derive(Clone, Debug, Default)]
pub(super) struct Stores {
    /// The offset after the last record read from the config topic, or -1 if none has been read.
    pub(super) config_offset: i64,
    pub(super) has_session_key: bool,
    pub(super) connectors: OrdMap<Arc<str>, Connector>,
    target_states: OrdMap<Arc<str>, TargetState>,
    /// Task configs don't take effect until their commit record is read.
    uncommitted: OrdMap<JobId, Properties>,
    pub(super) statuses: OrdMap<JobId, Json>,
    /// Source offsets, keyed by connector and JSON source partition.
    pub(super) offsets: OrdMap<(Arc<str>, String), Json>,
}

impl Stores {
    pub(super) fn new() -> Self {
        Self { config_offset: -1, ..Self::default() }
    }

    pub(super) fn target_state(&self, connector: &str) -> TargetState {
        self.target_states.get(connector).copied().unwrap_or_default()
    }

    pub(super) fn configured_jobs(&self) -> SortedSet<JobId> {
        let mut jobs = SortedSet::new();
        for (name, connector) in self.connectors.iter() {
            jobs.insert(JobId::new(name, None));
            jobs.extend((0..connector.tasks.len()).map(|task| JobId::new(name, Some(task as i32))));
        }
        jobs
    }

    /// Returns a job's config and its version.
    pub(super) fn config(&self, job: &JobId) -> Option<(&Properties, i64)> {
        let connector = self.connectors.get(&job.connector)?;
        match job.task {
            None => Some((&connector.config, connector.version)),
            Some(task) => Some((connector.tasks.get(usize::try_from(task).ok()?)?, connector.tasks_version)),
        }
    }

    /// Applies a record from the config topic. Malformed records are skipped.
    pub(super) fn apply_config_record(&mut self, offset: i64, key: &str, value: Option<Json>) -> Option<Change> {
        self.config_offset = offset + 1;
        self.has_session_key |= key == "session-key";
        let properties = || Properties::from_json(value.as_ref()?.field("properties")?);
        if let Some(name) = key.strip_prefix("connector-") {
            if value.is_none() {
                return self.connectors.remove(name).map(|_| Change::Rebalance);
            }
            let (config, known) = (Arc::new(properties()?), self.connectors.get(name).cloned());
            let change = known.is_none().then_some(Change::Rebalance);
            self.connectors.insert(name.into(), Connector { config, version: offset, ..known.unwrap_or_default() });
            return change;
        } else if let Some(task) = key.strip_prefix("task-") {
            self.uncommitted.insert(JobId::parse_task(task)?, properties()?);
        } else if let Some(name) = key.strip_prefix("commit-") {
            let count = value?.field("tasks")?.integer()?.clamp(0, MAX_TASKS.into()) as i32;
            let tasks = (0..count).map(|task| self.uncommitted.remove(&JobId::new(name, Some(task))));
            let tasks: Vec<Properties> = tasks.collect::<Option<_>>()?;
            let connector = self.connectors.get_mut(name)?;
            connector.tasks = tasks.into();
            connector.tasks_version = offset;
            return Some(Change::Rebalance);
        } else if let Some(name) = key.strip_prefix("target-state-") {
            let target = match value.as_ref().and_then(|value| value.field("state.v2")?.text()) {
                Some("PAUSED") => TargetState::Paused,
                Some("STOPPED") => TargetState::Stopped,
                _ => TargetState::Started,
            };
            self.target_states.insert(name.into(), target);
        } else if let Some(name) = key.strip_prefix("restart-connector-") {
            let flag = |name| value.as_ref().and_then(|value| value.field(name)) == Some(&Json::Bool(true));
            let (include_tasks, only_failed) = (flag("include-tasks"), flag("only-failed"));
            return Some(Change::Restart { connector: name.into(), include_tasks, only_failed });
        }
        None
    }

    pub(super) fn apply_offset_record(&mut self, key: &str, value: Option<Json>) {
        let Ok(Json::Array(key)) = Json::parse(key) else { return };
        let [Json::Text(connector), partition] = &key[..] else { return };
        let key = (connector.as_str().into(), partition.to_string());
        match value {
            Some(value) => self.offsets.insert(key, value),
            None => self.offsets.remove(&key),
        };
    }

    pub(super) fn apply_status_record(&mut self, key: &str, value: Option<Json>) {
        let connector = key.strip_prefix("status-connector-").map(|name| JobId::new(name, None));
        let Some(job) = connector.or_else(|| JobId::parse_task(key.strip_prefix("status-task-")?)) else { return };
        match value {
            Some(value) => self.statuses.insert(job, value),
            None => self.statuses.remove(&job),
        };
    }

    /// Returns a field from a job's latest status.
    pub(super) fn status(&self, job: &JobId, field: &str) -> Option<&str> {
        self.statuses.get(job)?.field(field)?.text()
    }

    /// Returns the estimated bytes of memory for the configs, statuses, and offsets.
    pub(super) fn memory(&self) -> u64 {
        const SETTING_OVERHEAD: usize = 80;
        const ENTRY_SIZE: usize = 500;
        let configs = self.connectors.values().flat_map(|connector| connector.tasks.iter().chain([&*connector.config]));
        let settings = configs.chain(self.uncommitted.values()).flat_map(|config| &config.0);
        let bytes: u64 = settings.map(|(name, value)| (SETTING_OVERHEAD + name.len() + value.len()) as u64).sum();
        bytes + ((self.statuses.len() + self.offsets.len()) * ENTRY_SIZE) as u64
    }
}
