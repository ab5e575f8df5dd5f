//! Implements groups that use the consumer protocol (KIP-848).
//!
//! The coordinator computes a target assignment, and each member converges on it independently over a series of
//! heartbeats. No member has to wait for the whole group.
//!
//! | Epoch | Advances |
//! |---|---|
//! | Group | when a member joins or leaves, or when the subscribed topics or their partitions change |
//! | Target assignment | to the group epoch, on the next heartbeat after it falls behind |
//! | Member | to the target epoch, once the member has revoked the partitions it's losing |
//!
//! - **Everything goes through heartbeats.** A member sends epoch 0 to join and -1 to leave. A static member sends -2
//!   to leave temporarily. The response carries the assignment, and the next request reports what the member owns.
//! - **A partition moves in two steps.** The old owner revokes it and reports that. Only then does the new owner get
//!   it.
//! - **All state is in the log**: member metadata, the target assignment, and current assignments. A group changes only
//!   through appended records, and is rolled back if they fail.
//! - **A group can mix both protocols** during a client upgrade. A classic group becomes a consumer group when the
//!   first consumer-protocol member joins, and converts back when the last one leaves (`migrate`, `classic_members`).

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
mod regex;
mod rejection;
mod subscribe;

pub use config::{ConsumerGroupConfig, MigrationPolicy};
pub use group::{ConsumerGroup, ConsumerGroupState};
pub use image::ClusterImage;
pub use member::{ConsumerMember, MemberState};
pub use partitions::Partitions;

pub(super) use classic_members::PendingClassicResponse;
pub(super) use config::NAMES;
pub(in crate::broker) use heartbeat::error_response;
pub(super) use image::TopicHashes;
