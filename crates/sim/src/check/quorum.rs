//! Checks the metadata log: one leader per epoch, and the same log on every node.

use super::violations::{Guarantee, Violations};
use crate::base::{HostId, OrdMap};

/// How many recent epochs and batches to remember. At two batches per second, this is about an hour.
const MAX_HISTORY_LEN: usize = 8_192;

/// A committed batch's last offset, epoch, and checksum.
type Batch = (i64, i32, u32);

/// The state of the metadata log's checks.
#[derive(Clone, Debug, Default)]
pub(super) struct QuorumCheck {
    leaders: OrdMap<i32, HostId>,
    committed: OrdMap<i64, Batch>,
}

impl QuorumCheck {
    /// Checks a replica that became the quorum's leader.
    pub(super) fn check_leader(&mut self, host: HostId, epoch: i32, violations: &mut Violations) {
        let leader = *self.leaders.entry(epoch).or_insert(host);
        if leader != host {
            violations
                .report(Guarantee::OneLeaderPerEpoch, format!("two controllers both led the quorum in epoch {epoch}"));
        }
        evict_oldest(&mut self.leaders);
    }

    /// Checks a batch that a node considers committed.
    pub(super) fn check_committed(&mut self, base_offset: i64, batch: Batch, violations: &mut Violations) {
        if self.committed.len() == MAX_HISTORY_LEN
            && self.committed.get_min().is_some_and(|(oldest, _)| base_offset < *oldest)
        {
            return;
        }
        let known = *self.committed.entry(base_offset).or_insert(batch);
        if known != batch {
            let message = format!(
                "the metadata batch at offset {base_offset} differs between nodes (epoch {} on one, epoch {} \
                 on another)",
                known.1, batch.1
            );
            violations.report(Guarantee::MetadataAgrees, message);
        }
        evict_oldest(&mut self.committed);
    }
}

fn evict_oldest<K: Ord + Clone, V: Clone>(map: &mut OrdMap<K, V>) {
    if map.len() > MAX_HISTORY_LEN
        && let Some(oldest) = map.get_min().map(|(key, _)| key.clone())
    {
        map.remove(&oldest);
    }
}
