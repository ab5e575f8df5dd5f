//! A group coordinator shard with a mock log that acknowledges writes on demand.

use super::json;
use crate::{int, text};
use kafka_terrarium::base::SimTime;
use kafka_terrarium::broker::group::consumer::ClusterImage;
use kafka_terrarium::broker::group::{
    Effect, GroupConfig, GroupResponse, GroupShard, MemberIdRandom, RequestContext, RequestToken, Turn, WriteId,
};
use kafka_terrarium::wire::group_records::{GroupMetadataKey, GroupMetadataValue};
use kafka_terrarium::wire::{ErrorCode, GroupRecord, StrBytes};
use serde_json::Value;
use std::collections::BTreeMap;
use uuid::Uuid;

/// The initial clock time in Kafka's tests.
pub(super) const START_MS: i64 = 0;

/// Supplies the member IDs that Kafka's test generated.
pub(super) struct FixedMemberId(pub(super) Uuid);

impl MemberIdRandom for FixedMemberId {
    fn member_uuid(&mut self) -> Uuid {
        self.0
    }
}

pub(super) struct Lab {
    pub(super) shard: GroupShard,
    pub(super) now: SimTime,
    pub(super) next_member_id: FixedMemberId,
    /// The responses, by request.
    pub(super) responses: BTreeMap<u64, GroupResponse>,
    pub(super) response_times_ms: BTreeMap<u64, i64>,
    /// The records of each write, and the request that made it (`None` for a timer).
    pub(super) writes: BTreeMap<WriteId, (Vec<GroupRecord>, Option<u64>)>,
}

impl Lab {
    /// Creates a shard that has loaded these records.
    pub(super) fn new(config: GroupConfig, records: &[GroupRecord]) -> Self {
        Self::in_cluster(config, ClusterImage::default(), records)
    }

    /// Like `new`, but in a cluster with topics.
    pub(super) fn in_cluster(config: GroupConfig, image: ClusterImage, records: &[GroupRecord]) -> Self {
        let mut shard = GroupShard::new(config);
        shard.cluster_changed(image, [].into_iter(), true);
        let mut lab = Self {
            shard,
            now: SimTime::ZERO,
            next_member_id: FixedMemberId(Uuid::nil()),
            responses: BTreeMap::new(),
            response_times_ms: BTreeMap::new(),
            writes: BTreeMap::new(),
        };
        for record in records.iter() {
            lab.shard.replay(record);
        }
        lab.shard.replayed_to_high_watermark();
        let loaded = lab.turn(None, |shard, turn| shard.loaded(turn));
        lab.turn(None, |shard, turn| shard.committed(turn, loaded));
        lab
    }

    /// Passes an input to the shard and applies its effects.
    pub(super) fn turn<T>(
        &mut self,
        request: Option<u64>,
        input: impl FnOnce(&mut GroupShard, &mut Turn<'_>) -> T,
    ) -> T {
        let mut effects = Vec::new();
        let mut turn = Turn::new(self.now, START_MS, &mut self.next_member_id, &mut effects);
        let result = input(&mut self.shard, &mut turn);
        for effect in effects {
            match effect {
                Effect::Append { write, records, .. } => drop(self.writes.insert(write, (records, request))),
                Effect::Respond { request, response } => {
                    self.response_times_ms.insert(request.0, (self.now.0 / 1_000) as i64);
                    let before = self.responses.insert(request.0, response);
                    assert!(before.is_none(), "request {} is answered twice", request.0);
                }
                Effect::Event(_) => {}
            }
        }
        result
    }

    /// Unloads the shard, as if another broker had become the partition's leader.
    pub(super) fn unload(&mut self) {
        self.turn(None, |shard, turn| shard.clone().unload(turn));
    }

    /// Acknowledges every write.
    pub(super) fn commit_all(&mut self) {
        if let Some(last) = self.writes.keys().last().copied() {
            self.turn(None, |shard, turn| shard.committed(turn, last));
        }
    }

    /// Acknowledges a request's writes, or fails them with `error`.
    pub(super) fn complete(&mut self, request: u64, error: Option<ErrorCode>) -> Result<(), String> {
        let mut writes =
            self.writes.iter().filter(|(_, (_, writer))| *writer == Some(request)).map(|(write, _)| *write);
        let write = writes.next().ok_or_else(|| format!("request {request} has appended nothing"))?;
        self.turn(None, |shard, turn| match error {
            None => shard.committed(turn, write),
            Some(error) => shard.failed(turn, write, error),
        });
        Ok(())
    }

    /// Returns the records that a request appended.
    pub(super) fn records(&self, request: u64) -> Vec<&GroupRecord> {
        let by_request = self.writes.values().filter(|(_, writer)| *writer == Some(request));
        by_request.flat_map(|(records, _)| records).collect()
    }

    /// Like `records`, but as JSON.
    pub(super) fn records_json(&self, request: u64) -> Vec<(Value, Value)> {
        self.records(request).into_iter().map(json::record).collect()
    }
}

pub(super) fn context(request: u64, api_version: &Value, client_id: &str) -> RequestContext {
    RequestContext {
        token: RequestToken(request),
        api_version: api_version.as_i64().unwrap_or(9) as i16,
        client_id: StrBytes::from_string(client_id.to_string()),
        client_host: StrBytes::from_static_str("/127.0.0.1"),
    }
}

/// Parses an entry's settings.
pub(super) fn config(configs: &Value) -> GroupConfig {
    GroupConfig {
        min_session_timeout_ms: int(&configs["classic_group_min_session_timeout_ms"]) as i32,
        max_session_timeout_ms: int(&configs["classic_group_max_session_timeout_ms"]) as i32,
        initial_rebalance_delay_ms: int(&configs["classic_group_initial_rebalance_delay_ms"]) as i32,
        max_size: int(&configs["classic_group_max_size"]) as i32,
        ..GroupConfig::default()
    }
}

/// Returns the record for an empty group.
pub(super) fn empty_group(group_id: &Value) -> GroupRecord {
    let key = GroupMetadataKey { group: StrBytes::from_string(text(group_id).to_string()) };
    GroupRecord::GroupMetadata(key, Some(GroupMetadataValue { protocol: None, leader: None, ..Default::default() }))
}

/// Looks up an error code by name.
pub(super) fn error(name: &Value) -> ErrorCode {
    let known = (-1..200).map(ErrorCode).find(|code| code.name() == text(name));
    known.unwrap_or_else(|| panic!("no error is called {name}"))
}
