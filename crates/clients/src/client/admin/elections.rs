//! Partition leader elections (`electLeaders`).

use super::{Admin, Call, Route, Step, Throwable, body, check_error, exception_for, topic_name};
use crate::base::TopicPartition;
use crate::wire::RequestKind;
use crate::wire::messages::ElectLeadersRequest;
use crate::wire::messages::elect_leaders_request::TopicPartitions;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ElectionType {
    /// Elects the first replica, if it's in sync.
    Preferred,
    /// Elects a replica that may be missing acknowledged records.
    Unclean,
}

/// Matches Java's `toString`.
impl std::fmt::Display for ElectionType {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Preferred => "PREFERRED",
            Self::Unclean => "UNCLEAN",
        })
    }
}

impl Admin<'_, '_> {
    /// Elects leaders for `partitions`, or for all eligible partitions if `None` (`electLeaders`). Returns each
    /// partition with its error, if any, in response order.
    pub fn elect_leaders(
        &mut self,
        kind: ElectionType,
        partitions: Option<&[TopicPartition]>,
    ) -> Step<Vec<(TopicPartition, Option<Throwable>)>> {
        let topics = partitions.map(|partitions| {
            let mut topics: Vec<TopicPartitions> = Vec::new();
            for tp in partitions {
                match topics.iter_mut().find(|topic| **topic.topic == *tp.topic) {
                    Some(topic) => topic.partitions.push(tp.partition),
                    None => topics.push(
                        TopicPartitions::default()
                            .with_topic(topic_name(&tp.topic))
                            .with_partitions(vec![tp.partition]),
                    ),
                }
            }
            topics
        });
        let (election_type, min_version) = match kind {
            ElectionType::Preferred => (0, 0),
            ElectionType::Unclean => (1, 1),
        };
        let request = ElectLeadersRequest::default().with_election_type(election_type).with_topic_partitions(topics);
        let call = Call::new("electLeaders", Route::Controller, request).since(min_version).set_request_timeout(
            |request, timeout_ms| match request {
                RequestKind::ElectLeaders(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            },
        );
        let response = self.call(call)?;
        let response = body!(ElectLeaders, &response.body);
        check_error(response.error_code, None)?;
        let mut results = Vec::new();
        for topic in &response.replica_election_results {
            for result in &topic.partition_result {
                let tp = TopicPartition::new(&**topic.topic, result.partition_id);
                results.push((tp, exception_for(result.error_code, result.error_message.as_ref())));
            }
        }
        Ok(results)
    }
}
