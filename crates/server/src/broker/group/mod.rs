//! Implements the group coordinator for one partition of `__consumer_offsets` (Kafka's `GroupCoordinatorShard`,
//! `GroupMetadataManager`, `ClassicGroup`, and `OffsetMetadataManager`).
//!
//! Each group ID hashes to one partition ([`coordinator_partition`]), and that partition's leader is the group's
//! coordinator. Everything that must survive a failover is stored in the partition: a record for each group generation
//! with its members and assignments, a record for each committed offset, and tombstones. The next leader loads the
//! partition and continues in the same generation.
//!
//! There are three group types. In a classic group, a member computes the assignment. In a consumer group
//! ([`consumer`]) or a share group ([`share`]), the coordinator does.
//!
//! # The classic protocol
//!
//! A group's members divide their topics' partitions among themselves, so that each partition has one owner. Whenever
//! the membership changes, they agree on a new assignment in a *rebalance*. Each member sends these requests:
//!
//! 1. **JoinGroup** (`join.rs`) lists the protocols that the member supports. For a consumer, these are its assignors,
//!    each with its subscription. The coordinator *parks* the request, which means that it holds back the response,
//!    until all members have joined. It then starts a new *generation* (`rebalance.rs`), and responds to all of them.
//!    One member is the group leader, and its response includes every member's subscription.
//! 2. **SyncGroup** (`sync.rs`) asks for the member's assignment. The leader's request carries the assignment for the
//!    whole group. Once that's committed to the log, the coordinator sends each member its part.
//! 3. **Heartbeat** (`heartbeat.rs`) keeps the member's session alive. If the response is REBALANCE_IN_PROGRESS, the
//!    member goes back to step 1.
//! 4. **OffsetCommit** (`offset_commit.rs`) stores the member's progress, so a partition's next owner can resume there.
//! 5. **LeaveGroup** (`leave.rs`) starts a rebalance without waiting for the member's session to expire.
//!
//! ## States
//!
//! | State | What happens | Ends when |
//! |---|---|---|
//! | Empty | Offsets can be committed without joining. | the first JoinGroup arrives |
//! | PreparingRebalance | JoinGroups are parked. Heartbeats tell the rest to rejoin. | all rejoin, or it times out |
//! | CompletingRebalance | The leader has the member list. SyncGroups are parked. | the assignment is in the log |
//! | Stable | SyncGroups return immediately. | a member joins, leaves, times out, or changes its protocols |
//!
//! PreparingRebalance leads to Empty if no members are left. A membership change during CompletingRebalance sends the
//! group back to PreparingRebalance.
//!
//! ## Generations
//!
//! The generation ID increases by one each time the group leaves PreparingRebalance. Members send it with SyncGroup,
//! Heartbeat, and OffsetCommit. The coordinator rejects any other generation with ILLEGAL_GENERATION, and a member that
//! it has removed with UNKNOWN_MEMBER_ID. A consumer that stalls through a rebalance therefore can't overwrite the
//! offsets that the new owner commits. It can still process records until it finds out, because Fetch doesn't check
//! group membership.
//!
//! ## Timeouts
//!
//! | Timer | Length (default) | On expiry |
//! |---|---|---|
//! | Session | the member's `session.timeout.ms` (45 s) | The member is removed, and the group rebalances. |
//! | Initial delay | `group.initial.rebalance.delay.ms` (3 s) | A group that was empty starts its generation. |
//! | Join | the rebalance timeout (5 min) | Dynamic members that haven't rejoined are removed. The rest continue. |
//! | Sync | the rebalance timeout (5 min) | Members that haven't synced are removed, and the group rebalances. |
//!
//! The initial delay is a broker config. Members choose the other timeouts, and those defaults are the Java consumer's.
//! It sends `max.poll.interval.ms` as its rebalance timeout, because it only rejoins from inside `poll`. The group uses
//! the longest rebalance timeout among its members.
//!
//! ## Rules
//!
//! - **The coordinator never contacts a member.** A member learns of a rebalance from its next Heartbeat response.
//! - **The coordinator doesn't assign partitions.** The members vote for a protocol that they all support, and the
//!   group leader uses it to compute the assignment. The coordinator only stores and forwards the assignment as opaque
//!   bytes.
//! - **The first rebalance is delayed**, so that consumers that start together can join the same generation. The delay
//!   is extended while new members keep arriving, up to the rebalance timeout (KIP-134).
//! - **A new member must rejoin with the ID it's given** (KIP-394), so a retried request doesn't create a second
//!   member.
//! - **Static members** (KIP-345) keep their assignment if they return before their session expires. They get a new ID,
//!   and the old one is fenced. A returning leader is told to skip the assignment (KIP-814).
//! - **The session timeout** runs from a response to the next request. It doesn't apply while a request is parked,
//!   because the connection is muted.
//!
//! # Writes and rollback
//!
//! As in Kafka, a classic group changes immediately and its record is written afterward. Offsets and the set of groups,
//! however, change by replaying the records that an operation appends. If the log rejects a write, those two are rolled
//! back (the `timeline` module keeps a snapshot for each uncommitted write), but anything promised to members is not.
//!
//! A response that depends on a write waits until the high watermark passes it, for at most
//! `offsets.commit.timeout.ms`. Responses with no write wait too, because they may reveal earlier writes.
//! DescribeGroups, ListGroups, and OffsetFetch without `requireStable` respond immediately from committed state.
//!
//! Offsets can be part of a producer's transaction (TxnOffsetCommit). They're kept apart from the committed offsets
//! until the transaction marker is in the log, which either commits or discards them. Until then, an OffsetFetch with
//! `requireStable` returns an error for those partitions.
//!
//! # Using a shard
//!
//! A [`GroupShard`] has no clock, randomness, network, or log. Each operation takes a [`Turn`] and emits [`Effect`]s,
//! which must be executed in order. The owning broker must:
//!
//! 1. Load the shard on becoming the partition's leader: [`replay`](GroupShard::replay) the log up to the high
//!    watermark, call [`replayed_to_high_watermark`](GroupShard::replayed_to_high_watermark), replay the rest, and call
//!    [`loaded`](GroupShard::loaded). Skip keys that [`GroupRecord::decode`](crate::wire::GroupRecord::decode) reports
//!    as unknown. Until then, respond with COORDINATOR_LOAD_IN_PROGRESS, except that a Heartbeat succeeds.
//! 2. Pass it requests: [`join_group`](GroupShard::join_group), [`sync_group`](GroupShard::sync_group),
//!    [`heartbeat`](GroupShard::heartbeat), [`leave_group`](GroupShard::leave_group),
//!    [`consumer_group_heartbeat`](GroupShard::consumer_group_heartbeat),
//!    [`commit_offsets`](GroupShard::commit_offsets) and
//!    [`commit_offsets_in_transaction`](GroupShard::commit_offsets_in_transaction) (after handling unknown topics
//!    itself), [`fetch_offsets`](GroupShard::fetch_offsets),
//!    [`fetch_stable_offsets`](GroupShard::fetch_stable_offsets), [`delete_offsets`](GroupShard::delete_offsets),
//!    [`describe_groups`](GroupShard::describe_groups), [`list_groups`](GroupShard::list_groups), and
//!    [`delete_groups`](GroupShard::delete_groups). The broker splits requests that cover several groups and merges the
//!    results.
//! 3. Append each `Effect::Append` as if with `acks=1`. Call [`committed`](GroupShard::committed) when the high
//!    watermark passes it, or [`failed`](GroupShard::failed) if the log rejects it. Writes that share a batch
//!    (`group.coordinator.append.linger.ms`) fail together.
//! 4. Call [`poll`](GroupShard::poll) at [`next_deadline`](GroupShard::next_deadline).
//! 5. Call [`transaction_ended`](GroupShard::transaction_ended) after appending a transaction marker.
//! 6. Report metadata changes with [`cluster_changed`](GroupShard::cluster_changed), starting before the shard is
//!    loaded, and with [`partitions_deleted`](GroupShard::partitions_deleted).
//! 7. Call [`unload`](GroupShard::unload) on losing leadership. A broker that isn't the leader responds with
//!    NOT_COORDINATOR.

mod classic;
mod config;
pub mod consumer;
mod describe;
mod effect;
mod heartbeat;
mod join;
mod leave;
mod member;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod offsets;
mod partition;
mod rebalance;
mod shard;
pub mod share;
mod subscription;
mod sync;
#[cfg(test)]
mod tests;
mod timeline;
mod timers;
mod writes;

pub use classic::{ClassicGroup, ClassicState};
pub use config::GroupConfig;
pub use effect::{
    Effect, GroupEvent, GroupResponse, MemberIdRandom, Removal, RequestContext, RequestToken, Turn, WriteId,
};
pub(in crate::broker) use join::FIRST_JOIN_WITHOUT_PROTOCOL;
pub use member::{ClassicMember, Protocol};
pub use offsets::OffsetAndMetadata;
pub use partition::coordinator_partition;
pub use shard::GroupShard;
pub(in crate::broker) use sync::FIRST_SYNC_WITH_PROTOCOLS;
pub(in crate::broker) use writes::response_error;
