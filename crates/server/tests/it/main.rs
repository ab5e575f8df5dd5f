//! The metadata quorum and the simulated disk, each on its own, and the config names in the source.

mod config_names;
mod quorum;
mod storage;
