//! The states of a transaction (`TransactionState`).

/// Where a transactional id stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransactionState {
    /// A producer has been initialised and has written nothing yet.
    Empty,
    /// A transaction is open.
    Ongoing,
    /// It will be committed: markers are being written.
    PrepareCommit,
    /// It will be aborted: markers are being written.
    PrepareAbort,
    /// All its markers are written.
    CompleteCommit,
    /// All its markers are written.
    CompleteAbort,
    /// The id has expired and is being forgotten.
    Dead,
    /// A producer is being fenced. Only ever a state to come.
    PrepareEpochFence,
}

impl TransactionState {
    /// All states, in the order of their numbers in the log.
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

    /// Kafka's name of it.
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

    /// The state of this name.
    pub fn of_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.name() == name)
    }

    /// Its number in the log.
    pub fn number(self) -> i8 {
        self as i8
    }

    /// The state of this number.
    pub fn of_number(number: i8) -> Option<Self> {
        Self::ALL.get(usize::try_from(number).ok()?).copied()
    }

    /// Whether nothing is under way: the next transaction may begin, and the id may expire.
    pub fn is_at_rest(self) -> bool {
        matches!(self, Self::Empty | Self::CompleteCommit | Self::CompleteAbort)
    }

    /// Whether its markers are being written.
    pub fn is_ending(self) -> bool {
        matches!(self, Self::PrepareCommit | Self::PrepareAbort)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_have_the_numbers_of_the_log() {
        for (number, state) in TransactionState::ALL.into_iter().enumerate() {
            assert_eq!(state.number() as usize, number);
            assert_eq!(TransactionState::of_number(number as i8), Some(state));
            assert_eq!(TransactionState::of_name(state.name()), Some(state));
        }
        assert_eq!((TransactionState::of_number(8), TransactionState::of_number(-1)), (None, None));
    }
}
