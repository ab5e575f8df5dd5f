//! The metadata quorum and the simulated disk, each on its own.

mod quorum;
mod storage;
