//! Estimates how much real memory a simulated disk takes. The sizes are constants, so every platform agrees.

use super::{Disk, Segment};

/// The bytes for a replica, including its state in the broker.
const BYTES_PER_LOG: u64 = 800;
const BYTES_PER_SEGMENT: u64 = 400;
const BYTES_PER_BATCH: u64 = 100;

/// Returns the estimated bytes of memory for a disk's logs, including deleted segments whose files still exist.
pub fn disk_memory(disk: &Disk) -> u64 {
    let mut bytes = 0;
    for (_, log) in disk.logs() {
        let deleted = log.deleted.iter().map(|deleted| &*deleted.segment);
        bytes += BYTES_PER_LOG + log.segments().chain(deleted).map(segment_memory).sum::<u64>();
    }
    bytes
}

fn segment_memory(segment: &Segment) -> u64 {
    BYTES_PER_SEGMENT
        + segment.batches().len() as u64 * BYTES_PER_BATCH
        + segment.size().saturating_sub(segment.shared_bytes) as u64
}
