//! Parses YAML into a tree with line numbers, the way Compose does.
//!
//! Every scalar becomes the string that a container would see: variables are expanded, and numbers are normalized.
//! Aliases share their anchor's node, and count toward a limit on the expanded size, which bounds all later work.

use super::variables::{Variables, expand};
use super::{MAX_EXPANDED_BYTES, MAX_ITEMS, Report, error, too_large};
use crate::script::{Error, Position};
use saphyr_parser::{Event, Parser, ScalarStyle, Tag};
use std::rc::Rc;

/// Deeper than any real Compose file. A limit is needed because dropping the tree is recursive.
const MAX_DEPTH: usize = 40;

/// The size of a node, not counting its text.
const NODE_SIZE: usize = 32;

/// A node in the YAML tree.
#[derive(Debug, Default)]
pub(super) struct Yaml {
    pub(super) line: u32,
    pub(super) value: Value,
    pub(super) merge: Merge,
    /// The unset variables that a scalar refers to.
    pub(super) unset: Vec<String>,
    /// Whether a scalar is null because its variables couldn't be expanded.
    pub(super) is_invalid: bool,
    /// The approximate size in bytes, with all aliases expanded.
    pub(super) size: usize,
    depth: usize,
}

/// How a value combines with the one that it inherits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Merge {
    #[default]
    Combine,
    /// `!override`
    Override,
    /// `!reset`
    Reset,
}

#[derive(Debug, Default)]
pub(super) enum Value {
    #[default]
    Null,
    Text(String),
    List(Vec<Rc<Yaml>>),
    Map(Vec<Entry>),
}

/// One entry of a map. `line` is the line of the key.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) key: String,
    pub(super) line: u32,
    pub(super) value: Rc<Yaml>,
}

impl Yaml {
    pub(super) fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns a map's entries, or an empty slice for any other node.
    pub(super) fn entries(&self) -> &[Entry] {
        match &self.value {
            Value::Map(entries) => entries,
            _ => &[],
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&Yaml> {
        self.entries().iter().find(|entry| entry.key == key).map(|entry| &*entry.value)
    }

    /// Returns a list's items. Null counts as an empty list, and any other node as a list of one.
    pub(super) fn items(&self) -> Vec<&Yaml> {
        match &self.value {
            Value::Null => Vec::new(),
            Value::List(items) => items.iter().map(|item| &**item).collect(),
            _ => vec![self],
        }
    }
}

/// Parses the YAML documents in `text`. There is always at least one.
pub(super) fn read(text: &str, variables: Variables<'_>, report: &mut Report) -> Result<Vec<Rc<Yaml>>, Error> {
    let mut attempt = |text: String| {
        let mut attempt_report = Report::default();
        let documents = parse_leniently(text, variables, &mut attempt_report)?;
        report.warnings.extend(attempt_report.warnings);
        Ok::<_, Error>(documents)
    };
    let has_odd_indent = |line: &str| line.chars().take_while(|c| c.is_whitespace()).any(|c| c != ' ');
    let first_odd_line =
        text.lines().position(|line| has_odd_indent(line) && !line.trim().is_empty() && !line.trim().starts_with('#'));
    let Some(index) = first_odd_line else { return attempt(with_plain_spaces(text, 8)) };
    // Tabs are valid inside a multiline string.
    if !text.contains('\u{a0}')
        && let Ok(documents) = attempt(text.to_owned())
    {
        return Ok(documents);
    }
    // The author's tab width is unknown, but most files that mix tabs and spaces only parse with the right one.
    let mut with_tab = |width: usize| attempt(with_plain_spaces(text, width));
    let documents = with_tab(8).or_else(|first| with_tab(4).or_else(|_| with_tab(2)).map_err(|_| first))?;
    let reason = "YAML requires plain spaces, so Docker Compose may reject the file. The import treats them as spaces.";
    report.warn(index as u32 + 1, "Lines are indented with tabs or non-breaking spaces.".into(), reason, None);
    Ok(documents)
}

/// Replaces tabs and non-breaking spaces with plain spaces.
fn with_plain_spaces(text: &str, tab_width: usize) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.lines() {
        let rest = line.trim_start();
        let step = |width: usize, c: char| if c == '\t' { (width / tab_width + 1) * tab_width } else { width + 1 };
        out.extend(std::iter::repeat_n(' ', line[..line.len() - rest.len()].chars().fold(0, step)));
        out.push_str(&rest.replace(['\t', '\u{a0}'], " "));
        out.push('\n');
    }
    out
}

/// Parses `text`, and repairs what Compose accepts but the YAML standard doesn't.
fn parse_leniently(mut text: String, variables: Variables<'_>, report: &mut Report) -> Result<Vec<Rc<Yaml>>, Error> {
    let mut work = 0;
    loop {
        *report = Report::default();
        let parse_error = match parse(&text, variables, report, &mut work) {
            Err(parse_error) if work < 2 * MAX_EXPANDED_BYTES => parse_error,
            result => return result,
        };
        work += text.len();
        text = repaired(&text, &parse_error).ok_or(parse_error)?;
    }
}

/// Returns `text` with the cause of an error removed, without changing its meaning or its line numbers.
fn repaired(text: &str, parse_error: &Error) -> Option<String> {
    const INDENT: &str = "                ";
    let start: usize =
        text.split_inclusive('\n').take((parse_error.line as usize).saturating_sub(1)).map(str::len).sum();
    let (before, rest) = text.split_at(start + text[start..].char_indices().nth(parse_error.column as usize - 1)?.0);
    let has = |part: &str| parse_error.message.contains(part);
    Some(if has("indentation in quoted") {
        // Indent the rest of the string. A doubled quote closes it and opens it again.
        let (quote, mut is_open, mut is_escaped) = (rest.chars().next()?, false, false);
        let (end, _) = rest.char_indices().find(|(_, c)| {
            is_open ^= *c == quote && !is_escaped;
            is_escaped = quote == '"' && *c == '\\' && !is_escaped;
            !is_open && *c != quote
        })?;
        [before, &rest[..end].replace('\n', &format!("\n{INDENT}")), &rest[end..]].concat()
    } else if has("invalid indentation") {
        // Compose ignores indentation between brackets.
        [&text[..start], INDENT, &text[start..]].concat()
    } else if has("comments must be separated") {
        [before, " ", rest].concat()
    } else if has("cannot start with '-'") {
        [before, "'-'", rest.strip_prefix('-')?].concat()
    } else {
        return None;
    })
}

/// A list or map that is still being parsed.
struct OpenCollection {
    line: u32,
    anchor: usize,
    merge: Merge,
    is_map: bool,
    children: Vec<Rc<Yaml>>,
}

fn merge_of(tag: Option<&Tag>) -> Merge {
    match tag.map(|tag| &*tag.suffix) {
        Some("override") => Merge::Override,
        Some("reset") => Merge::Reset,
        _ => Merge::Combine,
    }
}

/// Parses standard YAML, and adds the size of each node to `work`.
fn parse(text: &str, variables: Variables<'_>, report: &mut Report, work: &mut usize) -> Result<Vec<Rc<Yaml>>, Error> {
    let (mut open, mut anchors) = (Vec::<OpenCollection>::new(), Vec::<Option<Rc<Yaml>>>::new());
    let (mut documents, limit) = (Vec::new(), *work + MAX_EXPANDED_BYTES);
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|parse_error| {
            let at =
                Position { line: parse_error.marker().line() as u32, column: parse_error.marker().col() as u32 + 1 };
            Error::new(at, format!("invalid YAML: {}", parse_error.info()))
        })?;
        let line = span.start.line() as u32;
        let (node, anchor) = match &event {
            Event::Scalar(text, style, anchor, tag) => {
                let mut node = Yaml { line, merge: merge_of(tag.as_deref()), ..Yaml::default() };
                let is_typed = *style == ScalarStyle::Plain && tag.as_ref().is_none_or(|tag| tag.suffix != "str");
                let is_key = open.last().is_some_and(|it| it.is_map && it.children.len().is_multiple_of(2));
                node.value = match &**text {
                    "" | "~" | "null" | "Null" | "NULL" if is_typed => Value::Null,
                    text if is_key => Value::Text(text.to_owned()),
                    text => match expand(text, variables, &mut node.unset, 0) {
                        Ok(expanded) => Value::Text(normalize_scalar(text).filter(|_| is_typed).unwrap_or(expanded)),
                        Err(message) => {
                            report.warn_compose_rejects(line, message, "");
                            node.is_invalid = true;
                            Value::Null
                        }
                    },
                };
                node.size = NODE_SIZE + text.len().max(node.text().map_or(0, str::len));
                *work += node.size;
                (Rc::new(node), *anchor)
            }
            Event::Alias(id) => {
                let found = anchors.get(*id).cloned().flatten();
                let node = found.ok_or_else(|| error(line, "cannot use an alias inside its own anchor"))?;
                *work += node.size;
                (node, 0)
            }
            Event::SequenceStart(anchor, tag) | Event::MappingStart(anchor, tag) => {
                let (merge, is_map) = (merge_of(tag.as_deref()), matches!(event, Event::MappingStart(..)));
                open.push(OpenCollection { line, anchor: *anchor, merge, is_map, children: Vec::new() });
                continue;
            }
            Event::SequenceEnd | Event::MappingEnd => {
                let Some(OpenCollection { line, anchor, merge, is_map, children }) = open.pop() else { continue };
                let depth = 1 + children.iter().map(|child| child.depth).max().unwrap_or(0);
                if depth > MAX_DEPTH {
                    return Err(error(line, format!("cannot nest lists and maps more than {MAX_DEPTH} levels deep")));
                }
                let size = NODE_SIZE + children.iter().map(|child| child.size).sum::<usize>();
                let value = match is_map {
                    true => build_map(&children, report).map(Value::Map),
                    false => (children.len() <= MAX_ITEMS).then_some(Value::List(children)),
                };
                let too_long = || error(line, format!("cannot import a list or map with more than {MAX_ITEMS} items"));
                let value = value.ok_or_else(too_long)?;
                (Rc::new(Yaml { line, value, merge, size, depth, ..Yaml::default() }), anchor)
            }
            _ => continue,
        };
        if *work > limit {
            return Err(too_large(line));
        }
        if anchor > 0 {
            anchors.resize(anchors.len().max(anchor + 1), None);
            anchors[anchor] = Some(node.clone());
        }
        match open.last_mut() {
            Some(parent) => parent.children.push(node),
            None if matches!(node.value, Value::Null) => {}
            None if documents.len() < MAX_DEPTH => documents.push(node),
            None => return Err(error(line, format!("cannot import more than {MAX_DEPTH} YAML documents"))),
        }
    }
    if documents.is_empty() { Err(error(1, "the file is empty")) } else { Ok(documents) }
}

/// Returns an unquoted number or Boolean as Compose prints it. For example, `010` is 8, and `1.0` is 1.
fn normalize_scalar(text: &str) -> Option<String> {
    if matches!(text, "True" | "TRUE" | "False" | "FALSE") {
        return Some(text.to_ascii_lowercase());
    }
    let plain = text.replace('_', "").to_ascii_lowercase();
    let digits = plain.strip_prefix(['+', '-']).unwrap_or(&plain);
    if text.starts_with('_') || !digits.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }
    let sign = if plain.starts_with('-') { "-" } else { "" };
    let radixes = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)];
    let (rest, radix) = radixes.into_iter().find_map(|(prefix, radix)| Some((digits.strip_prefix(prefix)?, radix)))?;
    if let Ok(integer) = u64::from_str_radix(rest, radix) {
        return Some(format!("{sign}{integer}"));
    }
    let number = digits.parse::<f64>().ok().filter(|number| number.is_finite())?;
    let scientific = format!("{number:e}");
    let (mantissa, exponent) = scientific.split_once('e')?;
    Some(match exponent.parse::<i32>().ok()? {
        -4..6 => format!("{sign}{number}"),
        exponent => format!("{sign}{mantissa}e{exponent:+03}"),
    })
}

/// Builds a map from alternating keys and values. Its own entries take precedence over those merged with `<<`. Returns
/// `None` if there are too many.
fn build_map(children: &[Rc<Yaml>], report: &mut Report) -> Option<Vec<Entry>> {
    let (mut own, mut merged) = (Vec::<Entry>::new(), Vec::new());
    if children.len() > 2 * MAX_ITEMS {
        return None;
    }
    for [key, value] in children.as_chunks().0 {
        let Some(text) = key.text() else {
            report.warn_ignored(key.line, "A key that isn't a string", "Compose keys must be plain names.");
            continue;
        };
        if let Some(index) = own.iter().position(|entry| entry.key == text) {
            let message = format!("`{text}` is already defined on line {}.", own.remove(index).line);
            let help = if text == "<<" { " Write `<<: [*a, *b]`." } else { " The import uses the last one." };
            report.warn_compose_rejects(key.line, message, help);
        }
        if text == "<<" {
            merged.extend(value.items().into_iter().map(Yaml::entries));
        }
        own.push(Entry { key: text.to_owned(), line: key.line, value: value.clone() });
    }
    own.retain(|entry| entry.key != "<<");
    for entry in merged.into_iter().flatten() {
        if own.len() <= MAX_ITEMS && own.iter().all(|known| known.key != entry.key) {
            own.push(entry.clone());
        }
    }
    (own.len() <= MAX_ITEMS).then_some(own)
}
