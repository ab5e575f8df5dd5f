//! Builds the response to a fetch that is ready to complete. `fetch` decides when that is.
//!
//! Partitions are read one after another, and share the request's byte limit. The records are sent as the log stores
//! them, so a `read_committed` consumer also gets aborted records, with a list of the transactions to skip.

use super::fetch::{Fetch, FetchLookup, Fetcher, RequestedPartition};
use super::produce::is_wrong_leader;
use super::{Broker, Serving};
use crate::machine::Fact;
use crate::storage::{Log, LogId};
use crate::wire::messages::FetchResponse;
use crate::wire::messages::fetch_response::{
    AbortedTransaction, EpochEndOffset, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData,
};
use crate::wire::quota::CONSUMER_BYTE_RATE;
use crate::wire::{BrokerId, ErrorCode, ResponseKind, TopicName};
use bytes::Bytes;

/// The first version that reports the current leader (KIP-951).
const FIRST_WITH_CURRENT_LEADER: i16 = 16;

impl Fetch {
    /// Returns the aborted transactions in the `size` bytes from `offset`, if this is a `read_committed` fetch.
    fn aborted_transactions(&self, log: &Log, offset: i64, size: usize) -> Option<Vec<AbortedTransaction>> {
        let Fetcher::Consumer { read_committed: true, .. } = self.fetcher else { return None };
        let transactions = if size == 0 { Vec::new() } else { log.aborted_transactions(offset, size) };
        let to_response = |aborted: crate::storage::AbortedTransaction| {
            AbortedTransaction::default()
                .with_producer_id(aborted.producer_id.into())
                .with_first_offset(aborted.first_offset)
        };
        Some(transactions.into_iter().map(to_response).collect())
    }
}

impl Broker {
    /// Builds the fetch response. If it would put a consumer over its quota, returns only a throttle time.
    pub(super) fn build_fetch_response(&mut self, fetch: &Fetch, serving: &mut Serving<'_, '_>) -> ResponseKind {
        let quota = match fetch.fetcher {
            Fetcher::Consumer { .. } => self.quota(CONSUMER_BYTE_RATE, fetch.conn),
            Fetcher::Follower { .. } => None,
        };
        let Some(quota) = quota else { return self.read_partitions(fetch, serving) };

        // Reading updates the session with what was sent. A throttled client gets none of it, so keep a snapshot to
        // restore.
        let sessions_before = self.sessions.clone();
        let response = self.read_partitions(fetch, serving);

        // Kafka counts the body and the length prefix.
        let Some(throttle_time) = self.throttle(&quota, response.size(fetch.version) + 4, serving.ctx) else {
            return response;
        };

        self.sessions = sessions_before;
        let session = self.sessions.on_throttled(fetch.session, fetch.partitions.is_none());
        FetchResponse::default()
            .with_session_id(session.id())
            .with_throttle_time_ms(throttle_time.as_millis() as i32)
            .into()
    }

    /// Reads records from each partition's log into a fetch response.
    fn read_partitions(&mut self, fetch: &Fetch, serving: &mut Serving<'_, '_>) -> ResponseKind {
        let mut bytes_read = 0;
        let mut throttled_bytes = 0;
        let mut leaders = Vec::new();
        let mut topics: Vec<FetchableTopicResponse> = Vec::new();

        for entry in self.partitions_to_check(fetch).iter() {
            let requested = &*entry.requested;
            let lookup = self.look_up_partition(fetch, requested, serving.disk);

            // An incremental response leaves out a partition that has no records and whose offsets haven't changed.
            if let Ok(FetchLookup::Log(log, id)) = lookup {
                if self.can_rest(fetch, requested, log, id) {
                    self.sessions.rest(fetch.session, entry);
                }
                if requested.fetch_offset >= fetch.max_offset(log) && self.sessions.can_omit(fetch.session, entry, log)
                {
                    continue;
                }
            }

            let mut data = match lookup {
                Err(error) => {
                    serving.ctx.fact(Fact::Refused { partition: requested.tp.clone(), error });
                    partition_error(requested.tp.partition, error)
                }
                Ok(FetchLookup::Log(log, _)) => {
                    let limit = fetch.read_limit(bytes_read, requested, log);
                    let records = match self.is_fetch_throttled(fetch, requested, serving.ctx.now()) {
                        true => Bytes::new(),
                        false => log.read(requested.fetch_offset, limit).expect("the offset was validated"),
                    };

                    let mut data = empty_partition_data(requested, log);
                    data.aborted_transactions = fetch.aborted_transactions(log, requested.fetch_offset, records.len());
                    data.records = Some(records);
                    data
                }
                Ok(FetchLookup::Diverging(end)) => {
                    let log = serving.disk.log(&requested.tp).expect("the partition was just looked up");
                    let diverging = EpochEndOffset::default().with_epoch(end.epoch).with_end_offset(end.end_offset);
                    empty_partition_data(requested, log)
                        .with_diverging_epoch(diverging)
                        .with_records(Some(Bytes::new()))
                }
                Ok(FetchLookup::PreferredReplica(replica, log)) => empty_partition_data(requested, log)
                    .with_preferred_read_replica(BrokerId(replica))
                    .with_records(Some(Bytes::new())),
            };

            if fetch.version >= FIRST_WITH_CURRENT_LEADER && is_wrong_leader(data.error_code) {
                leaders.extend(self.set_current_leader(requested, &mut data));
            }

            let size = data.records.as_ref().map_or(0, Bytes::len);
            bytes_read += size;
            if matches!(fetch.fetcher, Fetcher::Follower { .. }) && self.is_leader_throttled(&requested.tp) {
                throttled_bytes += size;
            }

            if self.sessions.data(fetch.session, entry, &data) {
                push_partition_data(&mut topics, requested, data);
            }
        }

        self.record_throttled_send(throttled_bytes, serving.ctx.now());
        self.sessions.finish_response(fetch.session, fetch.partitions.is_none());

        let endpoints = self.node_endpoints(fetch.conn, leaders, |id, host, port, rack| {
            NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port).with_rack(rack)
        });
        let mut response = FetchResponse::default();
        response.session_id = fetch.session.id();
        response.responses = topics;
        response.node_endpoints = endpoints;
        ResponseKind::Fetch(response)
    }

    /// Adds the current leader to a partition response, according to this broker's metadata.
    fn set_current_leader(&self, requested: &RequestedPartition, data: &mut PartitionData) -> Option<i32> {
        let topic = self.metadata.topics().by_name(&requested.tp.topic)?;
        let partition = topic.partitions.get(&requested.tp.partition)?;
        data.current_leader = LeaderIdAndEpoch::default()
            .with_leader_id(BrokerId(partition.leader))
            .with_leader_epoch(partition.leader_epoch);
        Some(partition.leader)
    }

    /// Returns `true` if fetches can skip a partition after this response, until the partition changes.
    fn can_rest(&self, fetch: &Fetch, requested: &RequestedPartition, log: &Log, id: LogId) -> bool {
        let offset = requested.fetch_offset;

        // A replica selector needs up-to-date fetch times for followers.
        if fetch.partitions.is_some() || offset != log.log_end_offset() || self.config.rack_aware_replica_selector {
            return false;
        }

        let partition = self.partitions.by_log(id).expect("the partition was just looked up");
        let Some(leader) = partition.leader() else { return false };
        match fetch.fetcher {
            Fetcher::Consumer { .. } => offset == fetch.max_offset(log) && !self.metadata.has_authorizer(),
            Fetcher::Follower { id, .. } => {
                let is_recorded = |follower: &super::FollowerState| follower.log_end_offset == offset;
                partition.metadata.isr.contains(&id) && leader.followers.get(&id).is_some_and(is_recorded)
            }
        }
    }
}

/// Appends a partition response to the last topic if it matches, or else to a new topic.
fn push_partition_data(topics: &mut Vec<FetchableTopicResponse>, requested: &RequestedPartition, data: PartitionData) {
    let is_same_topic = |topic: &FetchableTopicResponse| match requested.topic_id.is_nil() {
        true => **topic.topic == *requested.tp.topic,
        false => topic.topic_id == requested.topic_id,
    };

    match topics.last_mut().filter(|topic| is_same_topic(topic)) {
        Some(topic) => topic.partitions.push(data),
        None => {
            let mut topic = FetchableTopicResponse::default();
            topic.partitions = vec![data];
            match requested.topic_id.is_nil() {
                true => topic.topic = TopicName(super::str_bytes(&requested.tp.topic)),
                false => topic.topic_id = requested.topic_id,
            }

            // Most responses have one topic.
            topics.reserve_exact(usize::from(topics.is_empty()));
            topics.push(topic);
        }
    }
}

/// Builds a partition response with the log's offsets and no records.
fn empty_partition_data(requested: &RequestedPartition, log: &Log) -> PartitionData {
    let mut data = PartitionData::default();
    data.partition_index = requested.tp.partition;
    data.high_watermark = log.high_watermark();
    data.last_stable_offset = log.last_stable_offset();
    data.log_start_offset = log.log_start_offset();
    data.aborted_transactions = None;
    data
}

fn partition_error(index: i32, error: ErrorCode) -> PartitionData {
    PartitionData::default()
        .with_partition_index(index)
        .with_error_code(error.0)
        .with_high_watermark(-1)
        .with_last_stable_offset(-1)
        .with_log_start_offset(-1)
        .with_aborted_transactions(None)
        .with_records(Some(Bytes::new()))
}
