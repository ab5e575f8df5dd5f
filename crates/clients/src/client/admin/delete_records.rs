//! The `deleteRecords` operation, which is sent to partition leaders.

use super::driver::{BrokerResult, Handler, LookupStrategy, Results, named_call};
use super::leaders::{PartitionLeaders, fail_missing_partitions};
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
    const LOOKUP: &'static dyn LookupStrategy<TopicPartition> = &PartitionLeaders;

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
                    _ if error.is_ok() => {
                        done.insert(tp, Ok(result.low_watermark));
                    }
                    ErrorHandling::RefreshAndRetry => {
                        unmapped.insert(tp);
                    }
                    ErrorHandling::Retry => {
                        retriable.insert(tp);
                    }
                    ErrorHandling::Fatal => {
                        done.insert(tp, Err(Throwable::of(error, None)));
                    }
                }
            }
        }
        if unmapped.is_empty() {
            fail_missing_partitions(broker, keys, &retriable, &mut done);
        }
        BrokerResult { done, unmapped }
    }
}
