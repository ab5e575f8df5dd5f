//! Minifies stylesheets by removing comments, indentation, and newlines. Also picks out the rules that a static
//! page needs for its first paint.

use std::collections::BTreeSet;

/// Minifies a stylesheet. Quoted strings are left unchanged.
pub fn minify(sheet: &str) -> String {
    let mut out = String::with_capacity(sheet.len());
    let mut rest = sheet;
    while let Some(first) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/").map_or("", |(_, after)| after);
        } else if first == '"' || first == '\'' {
            let end = end_of_string(rest, first);
            out += &rest[..end];
            rest = &rest[end..];
        } else if first.is_whitespace() {
            rest = rest.trim_start();
            let needs_no_space = |c: char| matches!(c, '{' | '}' | ';' | ',' | '>' | ' ');
            let is_needed = !out.ends_with(needs_no_space) && !rest.starts_with(needs_no_space) && !rest.is_empty();
            out.extend((is_needed && !out.is_empty() && !out.ends_with(':')).then_some(' '));
        } else {
            if first == '}' && out.ends_with(';') {
                out.pop();
            }
            out.push(first);
            rest = &rest[first.len_utf8()..];
        }
    }
    out
}

/// Returns the rules of a minified stylesheet that may apply to a page with only these `classes`.
pub fn rules_for(sheet: &str, classes: &BTreeSet<&str>) -> String {
    let mut out = String::new();
    let mut rest = sheet;
    while let Some((prelude, body, after)) = first_rule(rest) {
        rest = after;
        let body = match prelude.starts_with('@') {
            true => rules_for(body, classes),
            false if may_match(prelude, classes) => body.to_owned(),
            false => continue,
        };
        if !body.is_empty() {
            out += &format!("{prelude}{{{body}}}");
        }
    }
    out
}

/// Splits a stylesheet into what's before, inside, and after its first pair of braces.
fn first_rule(sheet: &str) -> Option<(&str, &str, &str)> {
    let (prelude, rest) = sheet.split_once('{')?;
    let (mut at, mut depth) = (0, 0);
    loop {
        match *rest.as_bytes().get(at)? {
            quote @ (b'"' | b'\'') => at += end_of_string(&rest[at..], quote.into()) - 1,
            b'{' => depth += 1,
            b'}' if depth == 0 => return Some((prelude, &rest[..at], &rest[at + 1..])),
            b'}' => depth -= 1,
            _ => {}
        }
        at += 1;
    }
}

/// Whether any of the selectors needs only these classes. In parentheses, only those of `:is` count as needed.
fn may_match(selectors: &str, classes: &BTreeSet<&str>) -> bool {
    let mut depth = 0;
    // Only the app enters presenter mode, so treat that like a class that no static page has.
    let mut outer = selectors.replace(r#"[data-mode="presenter"]"#, ".presenter-mode");
    let groups = selectors.split(":is(").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    for group in groups.filter(|group| !group.contains('(') && !may_match(group, classes)) {
        outer = outer.replace(&format!(":is({group})"), ".unused-group");
    }
    outer.retain(|c| {
        depth += i32::from(matches!(c, '(' | '[')) - i32::from(matches!(c, ')' | ']'));
        depth == 0
    });
    let ends_name = |c: char| !c.is_alphanumeric() && c != '-' && c != '_';
    let is_used = |rest: &str| rest.split(ends_name).next().is_some_and(|name| classes.contains(name));
    outer.split(',').any(|selector| selector.split('.').skip(1).all(is_used))
}

/// Returns the end of the quoted string that `text` starts with.
fn end_of_string(text: &str, quote: char) -> usize {
    let mut is_escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        match c {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            c if c == quote => return at + 1,
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_only_the_rules_that_a_page_may_need() {
        let classes = BTreeSet::from(["a"]);
        let kept = "p{x:1}.b,.a>i{x:'}'}.a:not(.b,.c){x:.5}";
        let sheet = format!(".a-b{{x:1}}{kept}.a .b{{x:1}}@media print{{.b{{x:1}}}}@media all{{.b{{x:1}}.a{{x:2}}}}");
        assert_eq!(rules_for(r#"[data-mode="presenter"] .a{x:1}"#, &classes), "");
        assert_eq!(rules_for(":is(.b,.c) p{x:1}:is(.a,.b){x:2}", &classes), ":is(.a,.b){x:2}");
        assert_eq!(rules_for(&sheet, &classes), format!("{kept}@media all{{.a{{x:2}}}}"));
    }

    #[test]
    fn picking_rules_survives_random_text() {
        let alphabet: Vec<char> = "{{}}()[]'\"\\@.,abé".chars().collect();
        let mut state = 1_u64;
        let mut random = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            alphabet[(state >> 33) as usize % alphabet.len()]
        };
        for _ in 0..5_000 {
            let sheet: String = (0..24).map(|_| random()).collect();
            assert!(rules_for(&sheet, &BTreeSet::from(["a"])).len() <= sheet.len(), "{sheet}");
        }
    }

    #[test]
    fn removes_only_comments_and_unneeded_whitespace() {
        let sheet = "/* A sheet. */\n.a > b :hover,\n.c {\n  margin: 0 calc(1px + 2px);  /* why */\n  content: \"a  /* b */ \\\" {\";\n}\n\n\
                     @media (min-width: 1px) and (hover) {\n  .d { color: red }\n}\n";
        let minified = ".a>b :hover,.c{margin:0 calc(1px + 2px);content:\"a  /* b */ \\\" {\"}\
                      @media (min-width:1px) and (hover){.d{color:red}}";
        assert_eq!(minify(sheet), minified);
        assert_eq!(minify(minified), minified);
        assert_eq!(minify("a { b: 'c"), "a{b:'c");
        assert_eq!(minify("a /* b"), "a ");
    }
}
