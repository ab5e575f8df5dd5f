//! What happens in a schema registry, and in the serializers that ask it.

use crate::base::TopicPartition;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A fact about schemas. New kinds go to the end: the trace hash counts them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RegistryFact {
    /// The registry has read its topic to the end, and answers from now on.
    Loaded {
        /// How many versions it has found that are not deleted.
        versions: u32,
    },
    /// A subject has a new version.
    Registered {
        /// The subject.
        subject: Arc<str>,
        /// The version.
        version: i32,
        /// The id of its schema.
        id: i32,
    },
    /// A schema does not fit an earlier version.
    Refused {
        /// The subject.
        subject: Arc<str>,
        /// That version.
        version: i32,
        /// The compatibility level that counts.
        level: Arc<str>,
        /// The first reason.
        reason: String,
    },
    /// A compatibility level is set.
    LevelSet {
        /// The subject; none for all that have no level of their own.
        subject: Option<Arc<str>>,
        /// The level.
        level: Arc<str>,
    },
    /// A producer's serializer refuses a record, which never leaves.
    NotSerialized {
        /// The topic that it was for.
        topic: Arc<str>,
        /// Why.
        reason: String,
    },
    /// A consumer's deserializer cannot read a record: an exception comes out of `poll`.
    NotDeserialized {
        /// The record's partition.
        partition: TopicPartition,
        /// Its offset.
        offset: i64,
        /// Why.
        reason: String,
    },
}
