//! Messages for features that the parser accepts but the engine doesn't implement yet.
//!
//! Unsupported features are always reported by name, never silently ignored.

use crate::cluster::config_defs::{missing_feature, why_unbuilt};

/// Returns the error for a valid tool, flag, or value that isn't implemented.
pub(super) fn not_yet(what: &str) -> String {
    format!("{what} isn't simulated")
}

/// Returns a notice for a tool that failed, if any of its configs needs a feature that isn't simulated. Kafka's own
/// error would suggest a typo, or a broker config to enable.
pub(super) fn missing_features(names: &[String]) -> Option<String> {
    let notice = |name: &String| Some(format!("{name} isn't simulated. {}\n", missing_feature(name)?));
    names.iter().filter_map(notice).reduce(|all, next| all + &next)
}

/// Returns a notice that these configs are stored but have no effect, and why. Returns `None` if `names` is empty.
pub(super) fn kept_only(names: &[String]) -> Option<String> {
    let mut reasons: Vec<Option<&str>> = Vec::new();
    for reason in names.iter().map(|name| why_unbuilt(name)) {
        if !reasons.contains(&reason) {
            reasons.push(reason);
        }
    }
    let tell = |reason: Option<&str>| {
        let of_it: Vec<&str> = names.iter().map(String::as_str).filter(|name| why_unbuilt(name) == reason).collect();
        match (of_it.as_slice(), reason) {
            ([name], None) => format!("{name} isn't simulated yet. Its value is stored but has no effect.\n"),
            (names, None) => {
                format!("{} aren't simulated yet. Their values are stored but have no effect.\n", names.join(", "))
            }
            ([name], Some(why)) => format!("{name} is stored but has no effect. {why}\n"),
            (names, Some(why)) => format!("{} are stored but have no effect. {why}\n", names.join(", ")),
        }
    };
    (!names.is_empty()).then(|| reasons.into_iter().map(tell).collect())
}
