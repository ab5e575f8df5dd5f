//! Identifies the engine version in saves.

use super::Session;
use crate::base::SimTime;
use std::sync::OnceLock;

/// A run that exercises a large part of the engine.
const STANDARD_SCRIPT: &str = "\
cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic t --partitions 2 --replication-factor 3
producer p --topic t --rate 20/s --keys uniform:5
consumer c --topic t --group g
run 4s
crash leader(t-0)
run 12s
";

/// Returns the engine's name: the package version plus the trace hash of a standard run, so the name changes
/// automatically when behavior does. It is only for display. Checkpoints determine whether histories differ.
pub fn engine() -> &'static str {
    static NAME: OnceLock<String> = OnceLock::new();
    NAME.get_or_init(|| {
        let mut session = Session::start(STANDARD_SCRIPT, 1).expect("the standard script is valid");
        session.advance_to(SimTime(20_000_000));
        format!("{} ({:08x})", env!("CARGO_PKG_VERSION"), session.world().trace_hash() >> 32)
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_engine_name_has_a_version_and_a_hash() {
        let name = super::engine();
        assert!(name.starts_with(env!("CARGO_PKG_VERSION")) && name.len() > 14, "{name}");
    }
}
