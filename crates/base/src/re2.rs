//! Regular expressions in RE2 syntax, which consumers use to subscribe to topics (KIP-848).

use regex_lite::Regex;

/// Compiles a pattern.
///
/// # Errors
/// Returns RE2's error message if the pattern is invalid.
pub fn re2(pattern: &str) -> Result<Regex, String> {
    Regex::new(pattern).map_err(|error| to_re2_message(&error))
}

/// Translates an error into RE2's wording. Errors with no RE2 equivalent keep their original text.
fn to_re2_message(error: &regex_lite::Error) -> String {
    let text = error.to_string();
    let translations = [
        ("no closing bracket", "missing closing ]"),
        ("unclosed character class", "missing closing ]"),
        ("open group without closing", "missing closing )"),
        ("expected closing ')'", "missing closing )"),
        ("closing ')' without matching", "unexpected )"),
        ("must be applied to a sub-expression", "missing argument to repetition operator"),
        ("invalid range in character class", "invalid character class range"),
        ("saw start of escape sequence", "trailing backslash at end of expression"),
        ("unrecognized escape sequence", "invalid escape sequence"),
        ("backreferences are not supported", "invalid escape sequence"),
        ("look-around", "invalid or unsupported Perl syntax"),
        ("a min bigger than its max", "invalid repeat count"),
    ];
    let found = translations
        .iter()
        .find(|(fragment, _)| text.contains(fragment))
        .map(|(_, re2_message)| (*re2_message).to_owned());
    found.unwrap_or_else(|| text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned())
}

#[cfg(test)]
mod tests {
    #[test]
    fn invalid_patterns_get_re2_error_messages() {
        assert!(super::re2("a.*").is_ok_and(|regex| regex.is_match("ab")));
        let cases = [
            ("[", "missing closing ]"),
            ("[a-", "missing closing ]"),
            ("(a", "missing closing )"),
            ("a)", "unexpected )"),
            ("*a", "missing argument to repetition operator"),
            ("[b-a]", "invalid character class range"),
            ("a\\", "trailing backslash at end of expression"),
            (r"(a)\1", "invalid escape sequence"),
            ("(?=a)", "invalid or unsupported Perl syntax"),
            ("a{2,1}", "invalid repeat count"),
        ];
        for (pattern, message) in cases {
            assert_eq!(super::re2(pattern).unwrap_err(), message, "{pattern}");
        }
    }
}
