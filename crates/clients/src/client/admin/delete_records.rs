//! The `deleteRecords` operation, which is sent to partition leaders.

use super::driver::{BrokerResult, Handler, KeyOutcome, LookupStrategy, named_call};
use super::leaders::{PartitionLeaders, leader_result};
use super::{Admin, Call, Route, Step, Throwable, body, request_topics};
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
    const LOOKUP: &'static dyn LookupStrategy<TopicPartition> = &PartitionLeaders;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let partition = |tp: &TopicPartition| {
            DeleteRecordsPartition::default().with_partition_index(tp.partition).with_offset(self.before_offsets[tp])
        };
        let topics = request_topics(keys, partition, |name, partitions| {
            DeleteRecordsTopic::default().with_name(name).with_partitions(partitions)
        });
        let request = DeleteRecordsRequest::default().with_topics(topics).with_timeout_ms(self.timeout_ms);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut outcomes = Vec::new();
        for topic in &body!(DeleteRecords, response).topics {
            for partition in &topic.partitions {
                let error = ErrorCode(partition.error_code);
                let outcome = match error.treatment() {
                    _ if error.is_ok() => KeyOutcome::Done(Ok(partition.low_watermark)),
                    ErrorHandling::RefreshAndRetry => KeyOutcome::LookUpAgain,
                    ErrorHandling::Retry => KeyOutcome::Retry,
                    ErrorHandling::Fatal => KeyOutcome::Done(Err(Throwable::of(error, None))),
                };
                outcomes.push((TopicPartition::new(&**topic.name, partition.partition_index), outcome));
            }
        }
        leader_result::<Self>(broker, keys, outcomes)
    }
}
