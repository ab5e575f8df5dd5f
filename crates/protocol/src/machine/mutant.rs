//! Mutants: deliberate bugs that let tests prove that a guarantee's checker detects violations.
//!
//! Only a test can inject one, with `World::with_mutant`. Scripts, saves, and the page can't.

/// A deliberate bug that affects the machines in a simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// A leader treats records as committed as soon as it has appended them.
    HighWatermarkIgnoresFollowers,
    /// A leader's high watermark tracks its slowest replica, even if that moves it backward.
    HighWatermarkFollowsSlowest,
    /// After a leader change, a follower truncates to its high watermark, as it did before KIP-101.
    FollowerTruncatesToHighWatermark,
    /// A leader doesn't compare epochs when a follower fetches.
    LeaderIgnoresDivergence,
    /// A deposed leader adopts the new epoch and keeps leading.
    DeposedLeaderStays,
    /// A leader removes followers from the ISR without asking the controller.
    IsrShrinksAlone,
    /// With `acks=all`, a leader acknowledges records as soon as it has appended them.
    AcksAllAnsweredAtOnce,
    /// A leader occasionally overwrites the last batch with a new one.
    AppendReusesOffset,
    /// A replica of the metadata log votes for every candidate that asks.
    VoteGrantedTwice,
    /// A node applies uncommitted metadata.
    MetadataAppliedBeforeCommit,
    /// An unclean election leaves the ISR unchanged.
    UncleanElectionKeepsIsr,
    /// A leader does not check the sequence numbers of idempotent producers.
    LeaderIgnoresSequences,
    /// A leader lets `read_committed` consumers read records from open transactions.
    LeaderIgnoresOpenTransactions,
    /// A group keeps offsets from aborted transactions.
    GroupKeepsAbortedOffsets,
    /// A consumer returns records from aborted transactions.
    ConsumerTakesWhatWasAborted,
    /// Auto-commit commits everything that was fetched, including records that no poll has returned yet.
    ConsumerCommitsWhatIsFetched,
    /// The log cleaner treats records in open transactions as committed.
    CleanerIgnoresTransactions,
    /// A group member consumes every partition of its topics, regardless of its assignment.
    MemberTakesEverything,
    /// MirrorMaker uses a group's source offset on the target without translating it.
    MirrorKeepsOffsets,
    /// A source task flushes the offsets of records that haven't been acknowledged yet.
    SourceFlushesBeforeAck,
    /// A failing sink task commits the offsets of the records that it failed on.
    SinkCommitsWhatFailed,
    /// A Streams task starts processing before it has restored its state from the changelog.
    TaskRunsBeforeItIsRestored,
    /// A leader lets a share group's member acquire records that another member has locked.
    ShareLeaderIgnoresLocks,
    /// A new leader reads only a share partition's start offset, and not which later records are finished.
    ShareLeaderForgetsAcknowledgments,
    /// A leader makes a record available again even after its last allowed delivery.
    ShareLeaderIgnoresDeliveryLimit,
    /// A leader moves a share partition's start offset past the last finished record, like a committed offset.
    ShareStartSkipsUnfinished,
}
