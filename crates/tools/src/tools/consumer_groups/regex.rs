//! Implements `--validate-regex`, which checks a pattern against RE2, the syntax of server-side subscriptions
//! (KIP-848).

use crate::base::re2;

/// Returns the tool's output for a pattern.
pub(super) fn validation_output(pattern: &str) -> String {
    match re2(pattern) {
        Ok(_) => format!("The regular expression `{pattern}` is valid.\n"),
        Err(reason) => format!("The regular expression `{pattern}` is invalid: {reason}.\n"),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn reports_why_a_pattern_is_invalid() {
        assert_eq!(super::validation_output("a.*"), "The regular expression `a.*` is valid.\n");
        assert_eq!(super::validation_output("["), "The regular expression `[` is invalid: missing closing ].\n");
    }
}
