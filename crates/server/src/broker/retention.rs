//! Old records: deleting segments that retention leaves no room for (`LogManager.cleanupLogs`).

use super::{Broker, Serving};
use crate::base::TopicPartition;
use crate::machine::Fact;
use crate::storage::LogConfig;

impl Broker {
    /// Deletes the old segments of all logs that are compacted, or of all others.
    pub(super) fn delete_old_segments(&mut self, are_compacted: bool, serving: &mut Serving<'_, '_>) {
        let now_ms = serving.ctx.wall_clock_ms();
        let is_wanted = |config: &LogConfig| config.compaction.is_some() == are_compacted;
        for (partition, deleted) in serving.disk.delete_old_segments(now_ms, is_wanted) {
            self.log_start_moved(&partition);
            serving.ctx.fact(Fact::SegmentsDeleted {
                partition,
                segments: deleted.segments as u32,
                bytes: deleted.bytes as u64,
                from: deleted.from,
                to: deleted.to,
                cause: deleted.cause,
            });
        }
    }

    /// A log of this broker begins later than before: its followers are to hear of it with their next fetch, and its leader
    /// with the next that this broker sends.
    pub(super) fn log_start_moved(&mut self, tp: &TopicPartition) {
        self.stir(tp);
        if let Some(topic_id) = self.partitions.get(tp).map(|partition| partition.topic_id) {
            self.name_again(topic_id, tp.partition);
        }
    }
}
