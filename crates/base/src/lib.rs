//! The foundation of every other crate: virtual time, identifiers, named random streams, the trace hasher, and Kafka's
//! partitioning hash.
//!
//! Nothing here may depend on the outside world:
//! - Time is the number of microseconds since the simulation started. The cluster spec gives the start a date.
//! - Randomness comes from named streams. Each is seeded only from the world's seed and its own name, so adding a draw
//!   to one stream doesn't affect any other.
//! - All collections are ordered, because hash order differs from one process to the next.

mod backoff;
#[doc(hidden)]
pub mod compat;
mod files;
pub mod format;
mod hash;
mod id;
mod interner;
mod json;
pub mod link;
pub mod logs;
pub mod member_name;
mod murmur2;
pub mod names;
mod nearest;
mod persistent;
mod re2;
mod released;
pub mod reports;
mod rng;
mod sort;
mod sorted;
pub mod syntax;
mod time;
mod uuid;

pub use backoff::exponential_backoff;
pub use files::Files;
pub use hash::TraceHasher;
pub use id::{ConnId, Endpoint, EventId, HostId, TopicPartition, by_topic};
pub use interner::Interner;
pub use json::Json;
pub use murmur2::{murmur2, partition_for_key};
pub use nearest::nearest;
pub use persistent::{OrdMap, OrdSet, Slots, Vector};
pub use re2::re2;
pub use rng::Rng;
pub use sort::{Sort, natural_order};
pub use sorted::{SortedMap, SortedSet};
pub use time::{Countdown, ParseDurationError, SimDuration, SimTime, earlier};
pub use uuid::{uuid_from_text, uuid_text};
