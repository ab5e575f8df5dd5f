//! What a producer does about what brokers say: sequences, retries, timeouts, memory, batching.

mod batching;
mod lab;
mod metadata;
mod sequences;
mod transactions;
mod waiting;
