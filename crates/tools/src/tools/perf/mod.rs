//! `kafka-producer-perf-test.sh` and `kafka-consumer-perf-test.sh`.

pub(super) mod consumer;
pub(super) mod producer;

/// Bytes of a megabyte, as Kafka's tools count.
const MEGABYTE: f64 = 1024.0 * 1024.0;
