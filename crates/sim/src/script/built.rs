//! What this build cannot do yet. The grammar is whole; what it reads and the engine lacks is refused here, by name, so
//! that nothing is ever silently left out.

use crate::cluster::config_defs::why_unbuilt;

/// The message for a tool, a flag or a value that Kafka or the language has and this build has not.
pub(super) fn not_yet(what: &str) -> String {
    format!("{what} is not built yet")
}

/// What is said to whoever sets configs that are kept and change nothing, with the reason; nothing when there are none.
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
            ([name], None) => format!("{name} is not built yet: its value is kept and changes nothing.\n"),
            (names, None) => {
                format!("{} are not built yet: their values are kept and change nothing.\n", names.join(", "))
            }
            ([name], Some(why)) => format!("{name} is kept and changes nothing. {why}\n"),
            (names, Some(why)) => format!("{} are kept and change nothing. {why}\n", names.join(", ")),
        }
    };
    (!names.is_empty()).then(|| reasons.into_iter().map(tell).collect())
}
