//! The names of troubleshooting cases. Each case is a lesson that the engine generates from a seed.

const PREFIX: &str = "sick-";

/// The name of the case with this seed.
pub fn case_name(seed: u64) -> String {
    format!("{PREFIX}{seed}")
}

/// The seed of a case, or `None` if `name` isn't a case.
pub fn case_seed(name: &str) -> Option<u64> {
    name.strip_prefix(PREFIX)?.parse().ok()
}
