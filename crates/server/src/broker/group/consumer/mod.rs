//! Groups of the consumer protocol (KIP-848): the coordinator assigns, and every member goes its own way to what it shall
//! have, heartbeat by heartbeat. Nobody waits for all others.
//!
//! | epoch | goes up |
//! |---|---|
//! | the group's | when a member comes or goes, or when what they subscribe to changes, in name or in partitions |
//! | the target assignment's | to the group's, with the next heartbeat that finds it behind |
//! | a member's | to the target's, when it has given up what it shall not keep |
//!
//! - **A heartbeat does everything.** With epoch 0 a member joins, with -1 it leaves, with -2 a static member goes away for a
//!   while. What it is to read is in the answer; what it has it says in the next request.
//! - **A partition changes hands in two steps.** Its old owner gives it up and says so, then the new one finds it free.
//! - **Everything is in the log**: what members say, the target assignment, what each has. A group changes only by the
//!   records that are appended, and goes back with them.
//! - **Both protocols meet in one group** while its clients are upgraded: a classic group becomes one of these when the first
//!   client of the new protocol joins, and the other way round when the last has gone (`migrate`, `classic_members`).

pub mod assignor;
mod classic_members;
mod config;
mod describe;
mod draft;
mod fence;
mod group;
mod heartbeat;
mod image;
mod member;
mod migrate;
mod offsets;
mod partitions;
mod reconcile;
mod refused;
mod regex;
mod subscribe;

pub use config::{ConsumerGroupConfig, MigrationPolicy};
pub use group::{ConsumerGroup, ConsumerGroupState};
pub use image::ClusterImage;
pub use member::{ConsumerMember, MemberState};
pub use partitions::Partitions;

pub(super) use classic_members::ClassicAnswer;
pub(super) use config::NAMES;
pub(in crate::broker) use heartbeat::refusal;
pub(super) use image::TopicHashes;
