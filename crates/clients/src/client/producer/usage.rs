//! How much a producer has been given and how much it still holds, for the simulator's limits.

use super::Producer;
use crate::wire::records::size_upper_bound;

/// The estimated bytes of memory for a buffered record, on top of its encoded size.
const RECORD_OVERHEAD: u64 = 180;

/// How much memory an application's records can take before it has to wait for the next input.
const MAX_MEMORY_PER_INPUT: u64 = 128 << 20;

/// The records that were passed to `send`, whether or not they were delivered.
#[derive(Clone, Copy, Debug, Default)]
pub struct Produced {
    pub records: u64,
    /// The total size of their values.
    pub bytes: u64,
}

impl Produced {
    pub fn by(producer: &Producer) -> Self {
        Self { records: producer.accepted, bytes: producer.accepted_bytes }
    }

    /// Returns what was added after `earlier`.
    pub fn since(self, earlier: Self) -> Self {
        Self { records: self.records.saturating_sub(earlier.records), bytes: self.bytes.saturating_sub(earlier.bytes) }
    }

    /// Returns the estimated bytes of memory that it takes to buffer these records.
    pub fn memory(self) -> u64 {
        self.records * RECORD_OVERHEAD + self.bytes
    }

    /// Returns whether a loop that has sent these records should stop and continue on its next wakeup. The limits are
    /// checked between inputs, and `send` never blocks if the buffer is huge or every record is rejected.
    pub fn exceeds_input_limit(self) -> bool {
        self.memory() > MAX_MEMORY_PER_INPUT
    }
}

/// Returns the estimated bytes of memory for a producer's metadata, batches, and blocked `send` calls.
pub fn producer_memory(producer: &Producer) -> u64 {
    let batches = producer.accumulator.batches.newest_first().map(|batch| batch.held_bytes() as u64);
    let blocked = producer.blocked_sends.iter().map(|send| size_upper_bound(send.record()) as u64);
    producer.pending() * RECORD_OVERHEAD + batches.chain(blocked).sum::<u64>() + producer.net.metadata().memory()
}
