//! Reports real producers' acknowledged batches to the guarantee checks, as a simulated producer does for itself.

use super::{Peers, RealConnection};
use crate::base::{EventId, HostId, SimDuration, SimTime, TopicPartition};
use crate::check::jepsen::{AnomalyExample, AnomalyGroup, HistoryAnalysis};
use crate::machine::Fact;
use crate::sim::World;
use crate::wire::messages::{ProduceRequest, ProduceResponse};
use crate::wire::{ErrorCode, records};
use std::sync::Arc;

/// Brokers don't know how long a client waits for a response. We assume that it allows for at least this long, plus
/// [`HEALTHY_HOPS`].
const MIN_CLIENT_TIMEOUT: SimDuration = SimDuration::from_millis(100);

/// An upper bound on the network hops that an `acks=all` write takes in a healthy cluster.
const HEALTHY_HOPS: u64 = 8;

/// How long the gateway may take to read the requests that piled up in a socket during a stall.
const BACKLOG_TIME: SimDuration = SimDuration::from_secs(1);

impl World {
    /// Marks a connection as stalled if the response that is arriving now was slow.
    pub(super) fn note_stall(&self, state: &mut RealConnection, sent_at: SimTime) {
        let network = self.spec().network;
        let healthy = SimDuration((network.latency.0 + network.jitter.0).saturating_mul(HEALTHY_HOPS));
        if self.now() >= sent_at + healthy + MIN_CLIENT_TIMEOUT {
            state.stalled_at = Some(self.now());
        }
    }

    /// Returns whether a client may have timed out before the response that is arriving now.
    pub(super) fn is_response_late(&self, state: &RealConnection, broker: HostId, sent_at: SimTime) -> bool {
        let stall_end = state.stalled_at.max(self.real_clients.resumed_at.get(&broker).copied());
        stall_end.is_some_and(|end| sent_at <= end + BACKLOG_TIME)
    }

    pub(super) fn observe_write(
        &mut self,
        peers: &Peers,
        (request, response): (&ProduceRequest, &ProduceResponse),
        is_late: bool,
        event: EventId,
    ) {
        // A response lists the topics and partitions in the request's order.
        for (sent, results) in request.topic_data.iter().zip(&response.responses) {
            let Some((topic, topic_id)) = self.resolve_topic(peers.broker, &sent.name, sent.topic_id) else { continue };
            for (data, result) in sent.partition_data.iter().zip(&results.partition_responses) {
                let batch = data.records.as_ref().filter(|_| result.error_code == ErrorCode::NONE.0);
                let Some((batch, Ok(header))) = batch.map(|batch| (batch, records::header(batch))) else { continue };
                let partition = TopicPartition::new(topic.clone(), data.index);
                let position = (&partition, result.base_offset);
                if let Some(loss) = self.guarantee_state().find_reused_sequence(event, position, batch, self) {
                    let (now, records) = (self.now(), loss.records);
                    if self.guarantee_state_mut().record_reused_sequence(peers.client.0, loss, batch, now) {
                        self.count_acknowledged(peers, &topic, records, is_late);
                    }
                    continue;
                }
                let Some(crc) = self.guarantee_state().acknowledged_crc(&partition, result.base_offset, &header, self)
                else {
                    continue;
                };
                let fact = Fact::Acknowledged {
                    partition: partition.clone(),
                    topic_id,
                    base_offset: result.base_offset,
                    records: header.record_count as u32,
                    acks: request.acks,
                    crc,
                    sequence: (header.producer_id, header.producer_epoch, header.base_sequence),
                };
                self.guarantee_state_mut().record_real_producer_write(&partition);
                self.check_fact(event, peers.client.0, &fact);
                self.count_acknowledged(peers, &topic, header.record_count as u64, is_late);
                let client = self.real_clients.clients.entry(peers.client.clone()).or_default();
                client.producer = (header.producer_id >= 0).then_some((header.producer_id, header.producer_epoch));
                // Idempotence doesn't help if the application sends a record again after a timeout.
                if is_late && !header.is_transactional() {
                    self.guarantee_state_mut().record_late_ack(&partition, result.base_offset, crc);
                }
                self.note_real_ack(&peers.caller(), &partition);
            }
        }
    }

    fn count_acknowledged(&mut self, peers: &Peers, topic: &Arc<str>, records: u64, is_late: bool) {
        *self.real_clients.acknowledged.entry(topic.clone()).or_default() += records;
        let client = self.real_clients.clients.entry(peers.client.clone()).or_default();
        client.acked += records;
        if is_late {
            client.acked_late += records;
        }
    }

    /// Remembers a request's topics, because retries can leave duplicates even if no attempt is acknowledged.
    pub(super) fn observe_write_attempt(&mut self, peers: &Peers, request: &ProduceRequest, is_withheld: bool) {
        for sent in &request.topic_data {
            if let Some((topic, _)) = self.resolve_topic(peers.broker, &sent.name, sent.topic_id) {
                for data in &sent.partition_data {
                    self.note_real_write(&peers.caller(), &TopicPartition::new(topic.clone(), data.index), is_withheld);
                }
                self.real_clients.acknowledged.entry(topic).or_default();
            }
        }
    }

    pub(super) fn observe_write_without_acks(&mut self, peers: &Peers, request: &ProduceRequest) {
        for sent in &request.topic_data {
            let Some((topic, _)) = self.resolve_topic(peers.broker, &sent.name, sent.topic_id) else { continue };
            let headers = sent.partition_data.iter().filter_map(|data| records::header(data.records.as_ref()?).ok());
            let count = headers.map(|header| header.record_count.max(0) as u64).sum();
            self.guarantee_state_mut().record_sent_without_acks(peers.client.0, &topic, count);
        }
    }

    /// Returns how many of the records that were acknowledged to real producers have been lost.
    pub(crate) fn lost_by_real_producers(&self) -> u64 {
        self.real_clients.producers.iter().map(|host| self.guarantee_state().lost_of(*host)).sum()
    }

    /// Adds real producers' writes to the result of a history check, whose operations are only the simulated clients'.
    pub(in crate::sim) fn add_real_writes(&self, analysis: &mut HistoryAnalysis) {
        analysis.sent += self.real_clients.acknowledged() as usize;
        let example = |text, at: SimTime| AnomalyExample { text, times_us: vec![at.0] };
        let mut duplicates = AnomalyGroup {
            name: "duplicate".into(),
            meaning: "A value appears more than once because a producer sent it again.".into(),
            is_allowed: false,
            is_meant: false,
            count: 0,
            examples: Vec::new(),
        };
        for topic in self.real_clients.written_topics() {
            if let Ok(count @ 1..) = self.guarantee_state().duplicate_writes(topic, self) {
                duplicates.count += count as usize;
                duplicates.examples.push(example(format!("duplicate-writes({topic}) is {count}"), self.now()));
            }
        }
        // The final read has already found the retries that repeated a whole batch exactly.
        match analysis.kinds.iter_mut().find(|kind| kind.name == duplicates.name) {
            Some(existing) => existing.count = existing.count.max(duplicates.count),
            None if duplicates.count > 0 => analysis.kinds.insert(0, duplicates),
            None => {}
        }
        let lost = self.lost_by_real_producers() as usize;
        if lost > 0 {
            let is_allowed = self.allows_losses();
            let first = self.first_loss().zip(self.guarantee_state().first_loss_at());
            let losses = AnomalyGroup {
                name: "lost-write".into(),
                meaning: "A value that was acknowledged to a real producer is missing.".into(),
                is_allowed,
                is_meant: is_allowed,
                count: lost,
                examples: first.map(|(loss, at)| example(loss.what.clone(), at)).into_iter().collect(),
            };
            match analysis.kinds.iter_mut().find(|kind| kind.name == losses.name) {
                Some(existing) => existing.count += lost,
                None => analysis.kinds.insert(if is_allowed { analysis.kinds.len() } else { 0 }, losses),
            }
        }
    }
}
