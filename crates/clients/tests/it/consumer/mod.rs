//! What a consumer in a group does about what the coordinator says: joining, rebalances, heartbeats, commits. And from
//! whom a consumer reads.
//!
//! The orders of requests and listener calls are those of Kafka's own tests and of the recorded stories.

mod commits;
mod consumer_groups;
mod lab;
mod membership;
mod reads;
mod rebalances;
