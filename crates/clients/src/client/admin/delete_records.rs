//! The `deleteRecords` operation, which is sent to partition leaders.

use super::driver::{BrokerResult, Handler, KeyLookupResult, Results, named_call};
use super::offsets::{build_leader_lookup_call, handle_leader_lookup_response};
use super::{Admin, Call, Route, Step, Throwable, body, topic_name};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::network::NodeId;
use crate::wire::messages::DeleteRecordsRequest;
use crate::wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use crate::wire::{ErrorCode, ErrorHandling, ResponseKind};

impl Admin<'_, '_> {
    /// Deletes each partition's records before the given offset, where -1 means the high watermark (`deleteRecords`).
    /// Returns a result per partition with its low watermark: the lowest log start offset among its replicas.
    pub fn delete_records(
        &mut self,
        before_offsets: &SortedMap<TopicPartition, i64>,
    ) -> Step<SortedMap<TopicPartition, Result<i64, Throwable>>> {
        let timeout_ms = self.client.config.default_api_timeout().as_millis() as i32;
        let mut handler = DeleteRecords { before_offsets, timeout_ms };
        self.drive(&mut handler, before_offsets.keys().cloned().collect(), &SortedMap::new(), None)
    }
}

struct DeleteRecords<'a> {
    before_offsets: &'a SortedMap<TopicPartition, i64>,
    timeout_ms: i32,
}

impl Handler for DeleteRecords<'_> {
    type Key = TopicPartition;
    type Value = i64;

    const NAME: &'static str = "deleteRecords";

    fn build_lookup_call(&self, keys: &SortedSet<TopicPartition>) -> Call {
        build_leader_lookup_call(Self::NAME, keys)
    }

    fn handle_lookup_response(
        &mut self,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> KeyLookupResult<TopicPartition> {
        handle_leader_lookup_response(keys, response)
    }

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let mut topics: Vec<DeleteRecordsTopic> = Vec::new();
        for tp in keys {
            let partition = DeleteRecordsPartition::default()
                .with_partition_index(tp.partition)
                .with_offset(self.before_offsets[tp]);
            match topics.last_mut().filter(|topic| **topic.name == *tp.topic) {
                Some(topic) => topic.partitions.push(partition),
                None => topics.push(
                    DeleteRecordsTopic::default().with_name(topic_name(&tp.topic)).with_partitions(vec![partition]),
                ),
            }
        }
        let request = DeleteRecordsRequest::default().with_topics(topics).with_timeout_ms(self.timeout_ms);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut done: Results<Self> = SortedMap::new();
        let (mut unmapped, mut retriable) = (SortedSet::new(), SortedSet::new());
        for topic in &body!(DeleteRecords, response).topics {
            for result in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, result.partition_index);
                let error = ErrorCode(result.error_code);
                match error.treatment() {
                    _ if error.is_ok() => drop(done.insert(tp, Ok(result.low_watermark))),
                    ErrorHandling::RefreshAndRetry => drop(unmapped.insert(tp)),
                    ErrorHandling::Retry => drop(retriable.insert(tp)),
                    ErrorHandling::Fatal => drop(done.insert(tp, Err(Throwable::of(error, None)))),
                }
            }
        }
        for tp in keys {
            if unmapped.is_empty() && !done.contains_key(tp) && !retriable.contains(tp) {
                let message =
                    format!("The response from broker {broker} did not contain a result for topic partition {tp}");
                done.insert(tp.clone(), Err(Throwable::new("org.apache.kafka.common.errors.ApiException", message)));
            }
        }
        BrokerResult { done, unmapped }
    }
}
