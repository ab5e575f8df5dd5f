//! Implements groups that use the consumer protocol (KIP-848).
//!
//! The coordinator computes a target assignment, and each member converges on it independently over a series of
//! heartbeats. No member has to wait for the whole group, and partitions that don't move are consumed throughout.
//!
//! # Epochs
//!
//! Three epochs replace the classic protocol's generation. A change reaches them in this order:
//!
//! | Epoch | Advances |
//! |---|---|
//! | Group | when a member joins or leaves, or when the subscribed topics or their partitions change |
//! | Target assignment | to the group epoch, on the next heartbeat after it falls behind |
//! | Member | to the target epoch, once the member has revoked the partitions it's losing |
//!
//! The group's [state](ConsumerGroupState) is derived from them. It's Assigning while the target is behind the group
//! epoch, Reconciling until every member has its target, and then Stable. With no members, it's Empty.
//!
//! # Example
//!
//! Member A owns partitions 0 and 1 in epoch 1, and then B joins. Each row is one ConsumerGroupHeartbeat:
//!
//! | Request | The coordinator | Response | [`MemberState`] |
//! |---|---|---|---|
//! | B: epoch 0 | starts epoch 2, with partition 1 as B's target | epoch 2, no partitions | UnreleasedPartitions |
//! | A: epoch 1 | asks A to revoke partition 1 | epoch 1, partition 0 | UnrevokedPartitions |
//! | A: epoch 1, owns partition 0 | marks partition 1 as free | epoch 2 | Stable |
//! | B: epoch 2 | assigns partition 1 to B | epoch 2, partition 1 | Stable |
//!
//! A stays in epoch 1 while it revokes, and can still commit its offset for partition 1. To follow this in the code,
//! start at `join_or_heartbeat` in `heartbeat.rs`, and then read `subscribe.rs` and `reconcile.rs`.
//!
//! # Timeouts
//!
//! | Timer | Length (default) | Starts |
//! |---|---|---|
//! | Session | `group.consumer.session.timeout.ms` (45 s) | again with each heartbeat |
//! | Revocation | the member's rebalance timeout (5 min) | when the member is asked to revoke partitions |
//!
//! When either one expires, the coordinator removes the member, frees its partitions, and bumps the group epoch
//! (`fence.rs`). The broker sets the session timeout and `group.consumer.heartbeat.interval.ms` (5 s), and a group's
//! config can override both. The Java consumer sends `max.poll.interval.ms` as its rebalance timeout.
//!
//! # Rules
//!
//! - **Everything goes through heartbeats.** A member sends epoch 0 to join and -1 to leave. A static member sends -2
//!   to leave temporarily. The response carries the assignment, and the next request reports what the member owns.
//! - **A partition moves in two steps.** The old owner revokes it and reports that. Only then does the new owner get
//!   it.
//! - **The member epoch fences stale members.** A heartbeat with the wrong epoch gets FENCED_MEMBER_EPOCH, and the
//!   member must abandon its partitions and rejoin. The previous epoch is accepted if the member only missed a
//!   response. An offset commit with the wrong epoch gets STALE_MEMBER_EPOCH.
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
