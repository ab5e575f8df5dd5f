//! Parses the inline markup of captions, lessons, and error pages, and escapes text for HTML.
//!
//! Names go between backticks, and emphasized text goes between asterisks.
//!
//! `xtask` includes this file to prerender the course, so it must use only `std`.

/// A span of text, without its delimiters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Span<'a> {
    Plain(&'a str),
    /// The name of a topic, client, or setting.
    Name(&'a str),
    /// Emphasized text, such as a new term or what is new in a caption. It may contain names.
    New(&'a str),
}

/// Splits text that has no emphasis into plain and name spans.
pub fn names(text: &str) -> impl Iterator<Item = Span<'_>> {
    split(text, "`", Span::Name)
}

/// Splits text into plain and emphasized spans. `delimiter` is `*` or `**`. Backticks stay in the spans.
pub fn emphasis<'a>(text: &'a str, delimiter: &'static str) -> impl Iterator<Item = Span<'a>> {
    split(text, delimiter, Span::New)
}

/// Splits a lesson's text into spans. Asterisks are ordinary characters in a name, and wherever they don't pair up.
pub fn prose(text: &str) -> Vec<Span<'_>> {
    let mut spans = Vec::new();
    for span in names(text) {
        match span {
            Span::Plain(text) if text.matches('*').count().is_multiple_of(2) => spans.extend(emphasis(text, "*")),
            _ => spans.push(span),
        }
    }
    spans
}

/// Alternates between plain and `marked` spans, which may be empty. An unclosed span runs to the end of the text.
fn split<'a>(
    text: &'a str,
    delimiter: &'static str,
    marked: fn(&'a str) -> Span<'a>,
) -> impl Iterator<Item = Span<'a>> {
    text.split(delimiter).enumerate().map(move |(n, part)| if n % 2 == 1 { marked(part) } else { Span::Plain(part) })
}

/// Escapes text for HTML or XML, including attribute values in double quotes.
pub fn escape_html(text: &str) -> String {
    escape_only(text, &['&', '<', '>', '"'])
}

/// Like [`escape_html`], but only for the characters in `special`. An element's text needs only `&` and `<`.
pub fn escape_only(text: &str, special: &[char]) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match (c, special.contains(&c)) {
            ('&', true) => escaped.push_str("&amp;"),
            ('<', true) => escaped.push_str("&lt;"),
            ('>', true) => escaped.push_str("&gt;"),
            ('"', true) => escaped.push_str("&quot;"),
            _ => escaped.push(c),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::Span::{Name, New, Plain};
    use super::*;

    #[test]
    fn prose_has_names_and_emphasis() {
        assert_eq!(prose("A *replica* of `a`."), [Plain("A "), New("replica"), Plain(" of "), Name("a"), Plain(".")]);
    }

    #[test]
    fn an_asterisk_stays_in_a_name_or_without_a_partner() {
        assert_eq!(prose("Use `*.*` for 2 * 3"), [Plain("Use "), Name("*.*"), Plain(" for 2 * 3")]);
    }

    #[test]
    fn emphasis_may_contain_names() {
        let spans: Vec<_> = emphasis("Set **`acks` to all** for 2 * 3", "**").collect();
        assert_eq!(spans, [Plain("Set "), New("`acks` to all"), Plain(" for 2 * 3")]);
    }

    #[test]
    fn an_unclosed_name_runs_to_the_end() {
        assert_eq!(names("`a` or `b").collect::<Vec<_>>(), [Plain(""), Name("a"), Plain(" or "), Name("b")]);
    }

    #[test]
    fn only_the_requested_characters_are_escaped() {
        let text = r#"<a> & "é" &lt;"#;
        assert_eq!(escape_html(text), "&lt;a&gt; &amp; &quot;é&quot; &amp;lt;");
        assert_eq!(escape_only(text, &['&', '<']), r#"&lt;a> &amp; "é" &amp;lt;"#);
    }
}
