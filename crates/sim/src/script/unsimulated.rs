//! Messages for features that the parser accepts but the engine doesn't implement yet.
//!
//! Unsupported features are always reported by name, never silently ignored.

use crate::cluster::config_defs::{missing_feature, unsimulated_reason};

/// Returns the error for a valid tool, flag, or value that isn't implemented.
pub(super) fn not_simulated_error(feature: &str) -> String {
    format!("{feature} isn't simulated")
}

/// Returns a notice for a tool that failed, if any of its configs needs a feature that isn't simulated. Kafka's own
/// error would suggest a typo, or a broker config to enable.
pub(super) fn missing_features_notice(names: &[String]) -> Option<String> {
    let notice = |name: &String| Some(format!("{name} isn't simulated. {}\n", missing_feature(name)?));
    names.iter().filter_map(notice).reduce(|all, next| all + &next)
}

/// Returns a notice that these configs are stored but have no effect, and why. Returns `None` if `names` is empty.
pub(super) fn no_effect_notice(names: &[String]) -> Option<String> {
    let mut reasons: Vec<Option<&str>> = Vec::new();
    for reason in names.iter().map(|name| unsimulated_reason(name)) {
        if !reasons.contains(&reason) {
            reasons.push(reason);
        }
    }
    let describe = |reason: Option<&str>| {
        let matching: Vec<&str> =
            names.iter().map(String::as_str).filter(|name| unsimulated_reason(name) == reason).collect();
        match (matching.as_slice(), reason) {
            ([name], None) => format!("{name} isn't simulated yet. Its value is stored but has no effect.\n"),
            (names, None) => {
                format!("{} aren't simulated yet. Their values are stored but have no effect.\n", names.join(", "))
            }
            ([name], Some(explanation)) => format!("{name} is stored but has no effect. {explanation}\n"),
            (names, Some(explanation)) => {
                format!("{} are stored but have no effect. {explanation}\n", names.join(", "))
            }
        }
    };
    (!names.is_empty()).then(|| reasons.into_iter().map(describe).collect())
}
