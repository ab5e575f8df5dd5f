//! KRaft's version of Raft, which replicates the metadata log (KIP-595, with pre-votes from KIP-996).
//!
//! A [`Replica`] stores the log `__cluster_metadata-0`. Controllers are voters and brokers are observers. The voters
//! elect a leader for each epoch, and only the leader appends. A record is committed once a majority of the voters has
//! it. The state machines on top (controllers and brokers) apply committed records in order.
//!
//! # Elections
//!
//! An *epoch* is what the Raft paper calls a term. When the leader fails, the voters replace it like this:
//!
//! 1. A follower's fetch timeout expires (`poll.rs`). It becomes Prospective, and sends the other voters a Vote request
//!    marked as a pre-vote. Granting a pre-vote doesn't use up a voter's vote.
//! 2. If a majority agrees (`tally.rs`), it becomes a Candidate in the next epoch, votes for itself, and sends Vote
//!    again. Each voter decides in `requests.rs`, using `State::can_grant_vote`.
//! 3. With a majority of the votes, it becomes the Leader (`replica.rs`). It appends a LeaderChange record and sends
//!    BeginQuorumEpoch, and the other voters start fetching from it.
//!
//! Three rules keep this safe:
//!
//! - **One vote per epoch.** A voter writes its vote to disk before it responds. Any two majorities share a voter, so
//!   an epoch has at most one leader.
//! - **No vote for an outdated log.** The candidate's log must end in a later epoch than the voter's, or in the same
//!   epoch and be at least as long. A majority has every committed record, so the winner does too (Raft, section
//!   5.4.1).
//! - **The later epoch wins.** Voters reject Vote, BeginQuorumEpoch, and Fetch requests from an earlier epoch with
//!   FENCED_LEADER_EPOCH, and the response tells the sender the current one. Voters that have moved on no longer fetch
//!   from the old leader, so it can't get a majority for new records.
//!
//! # Differences from textbook Raft
//!
//! - **Followers fetch.** There is no AppendEntries. A follower sends its log end offset and the epoch of its last
//!   record. The leader holds the request for up to 500 ms, until it has records or a new high watermark. The fetch
//!   offset acknowledges everything before it.
//! - **The leader detects divergence.** If the follower's offset and epoch aren't in the leader's log, the response
//!   says where that epoch ends on the leader, and the follower truncates to that offset. This can take several rounds,
//!   one per epoch.
//! - **A new leader must announce itself.** It doesn't push records, so it sends BeginQuorumEpoch to the voters every
//!   second, even to those that already know. A replica that doesn't know the leader sends fetches to the voters, and
//!   learns the leader from their error responses.
//! - **Both sides check liveness.** A follower that gets no response for `controller.quorum.fetch.timeout.ms` (2 s)
//!   becomes Prospective. A leader that gets no fetches from a majority for 1.5 times as long resigns, so an isolated
//!   leader doesn't keep acting as one.
//! - **Voting takes two rounds.** A Prospective voter asks for pre-votes in the current epoch. Voters that still get
//!   responses from a leader reject it. It only starts the next epoch as a Candidate if a majority agrees, so a voter
//!   that returns from a network partition can't disrupt a healthy leader. A lost election runs until it times out
//!   (`controller.quorum.election.timeout.ms`, randomized to 1 to 2 s), which staggers the next attempts.
//! - **A new leader's high watermark is unknown** (-1 on the wire) until the LeaderChange record that starts its epoch
//!   is committed. Until then, it can't treat anything else as committed (Raft, section 5.4.2).
//! - **Leaders resign gracefully.** A leader that shuts down or is told to resign sends EndQuorumEpoch, listing the
//!   voters with the longest log first. The first voter starts an election immediately, and the others back off
//!   exponentially (`controller.quorum.election.backoff.max.ms`).
//! - **A restarted leader is Resigned** in its old epoch. It may have lost the tail of its log, and an offset and epoch
//!   must always identify the same record.
//!
//! | State | Transitions |
//! |---|---|
//! | Unattached | Prospective on election timeout; Follower on discovering a leader |
//! | Prospective | Candidate with a majority; Follower of its last leader (or Unattached) on rejection or timeout |
//! | Candidate | Leader with a majority; Prospective on timeout |
//! | Leader | Resigned on losing its majority, on shutdown, or on request; also steps down for a later epoch |
//! | Resigned | Unattached in the next epoch on election timeout; Follower on discovering a leader |
//! | Follower | Prospective on fetch timeout; also moves on to a later epoch |
//!
//! # Usage
//!
//! A replica is a plain value with no clock, network, or disk. Its owner, a simulated machine, passes network input to
//! [`Replica::handle_request`], [`handle_response`](Replica::handle_response), and
//! [`handle_failure`](Replica::handle_failure), and passes records to [`append`](Replica::append). It calls
//! [`poll`](Replica::poll) after each of these and at [`next_deadline`](Replica::next_deadline). Every call produces
//! [`Effect`]s that the owner must run. Committed records are in [`Replica::log`], below [`Replica::high_watermark`].
//! [`Replica::durable`] returns the state that survives when the process exits.
//!
//! # Voter changes
//!
//! With `kraft.version` 1 (KIP-853), the voter set is stored in the log as voters records. A replica uses the last one
//! in its log, even if it isn't committed. The leader adds or removes one voter at a time, and a change can't start
//! until the previous one is committed, so the old and new majorities always overlap. A new voter must first catch up
//! as an observer. A leader that removes itself resigns once the removal is committed.

mod change_voters;
mod config;
mod connections;
mod describe;
mod effect;
mod fetch;
mod leader;
mod log;
mod manager;
mod messages;
mod poll;
mod replica;
mod requests;
mod responses;
mod state;
mod tally;
mod update_voter;
mod voters;

pub use config::{METADATA_TOPIC, METADATA_TOPIC_ID, QuorumConfig, ReplicaKey, Voter};
pub use effect::{Effect, RequestToken, Turn};
pub use leader::Progress;
pub use log::{LogBatch, MetadataLog, OffsetAndEpoch, Validity};
pub use manager::{RaftEvent, RaftManager, quorum_connection_wait};
pub(crate) use messages::LISTENER_NAME;
pub use replica::{AppendError, DurableRaftState, Replica};
pub use state::{ElectionState, Role};
pub use voters::Voters;
