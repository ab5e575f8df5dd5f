//! Handles log directory failures (`ReplicaManager.handleLogDirFailure`, KIP-112, KIP-858).
//!
//! The broker stops serving the directory's replicas and reports it in every later heartbeat. The controller removes
//! those replicas from their ISRs. The broker keeps running on its other directories, unless the failed one held the
//! metadata log or was the last one. In that case, the process exits, and the cluster only notices when its session
//! expires.

use super::{Broker, ConfigLayers, Serving};
use crate::base::TopicPartition;
use crate::machine::Fact;
use crate::wire::ErrorCode;

impl Broker {
    /// Takes the replicas offline in any log directory where a disk write just failed.
    pub(super) fn handle_log_dir_failures(&mut self, serving: &mut Serving<'_, '_>) {
        while let Some(dir) = serving.disk.take_failed_dir() {
            let (info, logs) = (serving.disk.dir_info(dir), serving.disk.logs_in(dir));
            serving.ctx.fact(Fact::LogDirFailed { path: info.path, full: !info.failed, partitions: logs.clone() });
            let has_metadata =
                self.zookeeper.is_none() && ConfigLayers::file(&self.static_configs).metadata_dir() == Some(dir);
            if has_metadata || serving.disk.online_dirs().next().is_none() {
                // The process exits before it can report the failure.
                return;
            }
            for tp in logs {
                let Some(topic_id) = self.partitions.get(&tp).map(|partition| partition.topic_id) else { continue };
                self.log_dirs.offline.insert(tp.clone());
                self.stop_replica(&tp, topic_id, serving);
            }
            match &mut self.zookeeper {
                Some(mode) => mode.has_failed_dir = true,
                None => self.lifecycle.report_offline_dir(self.log_dirs.id(dir), serving.ctx.now()),
            }
            self.last_poll = None;
            self.complete_delayed_requests(serving);
        }
    }

    /// Returns the error for a partition that has no online replica on this broker.
    pub(super) fn missing_replica_error(&self, tp: &TopicPartition) -> ErrorCode {
        match self.partition_exists(tp) {
            true if self.log_dirs.offline.contains(tp) => ErrorCode::KAFKA_STORAGE_ERROR,
            true => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            false => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        }
    }
}
