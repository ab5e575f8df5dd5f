//! `--validate-regex`: whether RE2, the dialect of server-side subscriptions (KIP-848), takes an expression.

use crate::base::re2;

/// What the tool says of an expression.
pub(super) fn verdict(pattern: &str) -> String {
    match re2(pattern) {
        Ok(_) => format!("The regular expression `{pattern}` is valid.\n"),
        Err(reason) => format!("The regular expression `{pattern}` is invalid: {reason}.\n"),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_broken_expression_is_told() {
        assert_eq!(super::verdict("a.*"), "The regular expression `a.*` is valid.\n");
        assert_eq!(super::verdict("["), "The regular expression `[` is invalid: missing closing ].\n");
    }
}
