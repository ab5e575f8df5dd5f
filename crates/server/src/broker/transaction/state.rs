//! Defines the transaction states (Kafka's `TransactionState`).

/// The state of a transactional ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransactionState {
    /// The producer is initialized but hasn't written anything yet.
    Empty,
    /// A transaction is open.
    Ongoing,
    /// The transaction will be committed, and its markers are being written.
    PrepareCommit,
    /// The transaction will be aborted, and its markers are being written.
    PrepareAbort,
    /// All commit markers are written.
    CompleteCommit,
    /// All abort markers are written.
    CompleteAbort,
    /// The ID has expired and is being removed.
    Dead,
    /// A producer is being fenced. This is only ever a pending state.
    PrepareEpochFence,
}

impl TransactionState {
    /// All states, ordered by their numeric value in the log.
    pub const ALL: [Self; 8] = [
        Self::Empty,
        Self::Ongoing,
        Self::PrepareCommit,
        Self::PrepareAbort,
        Self::CompleteCommit,
        Self::CompleteAbort,
        Self::Dead,
        Self::PrepareEpochFence,
    ];

    /// Returns Kafka's name for the state.
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::PrepareCommit => "PrepareCommit",
            Self::PrepareAbort => "PrepareAbort",
            Self::CompleteCommit => "CompleteCommit",
            Self::CompleteAbort => "CompleteAbort",
            Self::Dead => "Dead",
            Self::PrepareEpochFence => "PrepareEpochFence",
        }
    }

    /// Looks up a state by its Kafka name.
    pub fn of_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.name() == name)
    }

    /// Returns the state's numeric value in the log.
    pub fn number(self) -> i8 {
        self as i8
    }

    /// Looks up a state by its numeric value in the log.
    pub fn of_number(number: i8) -> Option<Self> {
        Self::ALL.get(usize::try_from(number).ok()?).copied()
    }

    /// Returns `true` if no transaction is in progress, so a new one can begin or the ID can expire.
    pub fn is_idle(self) -> bool {
        matches!(self, Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
    }

    /// Returns `true` while markers are being written.
    pub fn is_ending(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_numbers_match_the_log_format() {
        for (number, state) in TransactionState::ALL.into_iter().enumerate() {
            assert_eq!(state.number() as usize, number);
            assert_eq!(TransactionState::of_number(number as i8), Some(state));
            assert_eq!(TransactionState::of_name(state.name()), Some(state));
        }
        assert_eq!((TransactionState::of_number(8), TransactionState::of_number(-1)), (None, None));
    }
}
