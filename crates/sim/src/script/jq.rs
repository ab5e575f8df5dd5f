//! The subset of `jq` that tutorials use after `curl`: paths, `|`, `,`, objects, arrays, and a few functions.

use super::cursor::Word;
use super::error::Error;
use super::shell_utilities::MAX_TEXT_BYTES;
use crate::base::{Json, Sort};

/// The supported syntax, for error messages.
const SUPPORTED_SYNTAX: &str =
    "the simulation supports ., .name, .[0], .[], |, commas, {name: …}, […], keys, length, tojson, and fromjson";

const FUNCTIONS: [&str; 5] = ["keys", "length", "tojson", "tostring", "fromjson"];

/// The nesting limit for brackets.
const MAX_DEPTH: usize = 16;

/// The limit on a filter's results. Commas after pipes multiply the number of values.
const MAX_VALUES: usize = 100_000;

/// The limit on the bytes of all the values that a filter creates for one input. Each `| [., .]` doubles them.
const MAX_CREATED_BYTES: usize = 200 << 20;

/// The nesting limit for values, which are copied and printed recursively.
const MAX_VALUE_DEPTH: usize = 256;

/// A parsed `jq` command.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Jq {
    filter: Filter,
    /// `-r`: prints strings without quotes.
    raw: bool,
    /// `-c`: prints each value on one line.
    compact: bool,
}

/// Maps one value to any number of values.
#[derive(Clone, Debug, PartialEq)]
enum Filter {
    /// Feeds each filter's output to the next. An empty pipe is `.`.
    Pipe(Vec<Filter>),
    /// Applies every filter to the same input.
    Comma(Vec<Filter>),
    Field(String),
    Index(i64),
    Each,
    Array(Box<Filter>),
    Object(Vec<(String, Filter)>),
    Text(String),
    Function(&'static str),
}

impl Jq {
    /// Parses the arguments. Also returns the remaining words, which are file names.
    pub(super) fn parse(words: &[Word]) -> Result<(Self, Vec<Word>), Error> {
        let (flags, mut positional): (Vec<Word>, Vec<Word>) =
            words.iter().cloned().partition(|word| word.text.len() > 1 && word.text.starts_with('-'));
        let mut jq = Self { filter: Filter::Pipe(Vec::new()), raw: false, compact: false };
        for flag in &flags {
            let letters = match flag.text.as_str() {
                "--raw-output" => "r",
                "--compact-output" => "c",
                other => &other[1..],
            };
            if !letters.chars().all(|letter| "rcMC".contains(letter)) {
                return Err(flag.error(format!("unsupported `jq` option `{}`: expected -r or -c", flag.text)));
            }
            jq.raw |= letters.contains('r');
            jq.compact |= letters.contains('c');
        }
        if !positional.is_empty() {
            let word = positional.remove(0);
            let mut parser = FilterParser { rest: &word.text, depth: 0 };
            let filter = if word.text.trim().is_empty() { Some(jq.filter) } else { parser.pipe() };
            let filter = filter.filter(|_| parser.rest.trim().is_empty());
            jq.filter = filter
                .ok_or_else(|| word.error(format!("unsupported `jq` filter `{}`: {SUPPORTED_SYNTAX}", word.text)))?;
        }
        Ok((jq, positional))
    }

    /// Runs the filter on each JSON value in `text` and returns the output.
    pub(super) fn run(&self, text: &str) -> Result<String, String> {
        let mut out = String::new();
        for value in Json::parse_all(text).map_err(|reason| format!("parse error: {reason}"))? {
            for value in
                self.filter.apply(&value, &mut { MAX_CREATED_BYTES }).map_err(|reason| format!("error: {reason}"))?
            {
                out += &match value {
                    Json::Text(text) if self.raw => text,
                    value if self.compact => value.to_string(),
                    value => value.pretty(),
                };
                out.push('\n');
                if out.len() > MAX_TEXT_BYTES {
                    return Err(format!("error: cannot print more than {} MiB", MAX_TEXT_BYTES >> 20));
                }
            }
        }
        Ok(out)
    }
}

impl Filter {
    /// Returns the results, and subtracts their size from `budget`.
    fn apply(&self, value: &Json, budget: &mut usize) -> Result<Vec<Json>, String> {
        let values = match (self, value) {
            (Self::Pipe(filters), _) => {
                charge(value, 0, budget)?;
                return filters.iter().try_fold(vec![value.clone()], |values, filter| {
                    concat_results(&mut values.iter().map(|value| filter.apply(value, budget)))
                });
            }
            (Self::Comma(filters), _) => {
                return concat_results(&mut filters.iter().map(|filter| filter.apply(value, budget)));
            }
            (Self::Field(_) | Self::Index(_), Json::Null) => vec![Json::Null],
            (Self::Field(name), Json::Object(_)) => vec![value.field(name).cloned().unwrap_or(Json::Null)],
            (Self::Field(name), _) => return Err(format!("Cannot index {} with \"{name}\"", value.kind())),
            (Self::Index(index), Json::Array(items)) => {
                let index = if *index < 0 { index + items.len() as i64 } else { *index };
                vec![usize::try_from(index).ok().and_then(|index| items.get(index)).cloned().unwrap_or(Json::Null)]
            }
            (Self::Index(_), _) => return Err(format!("Cannot index {} with number", value.kind())),
            (Self::Each, Json::Array(items)) => items.clone(),
            (Self::Each, Json::Object(fields)) => fields.iter().map(|(_, value)| value.clone()).collect(),
            (Self::Each, _) => return Err(format!("Cannot iterate over {}", value.kind())),
            (Self::Array(filter), _) => vec![Json::Array(filter.apply(value, budget)?)],
            (Self::Object(fields), _) => {
                let mut object = Vec::new();
                for (name, filter) in fields {
                    let results = <[Json; 1]>::try_from(filter.apply(value, budget)?);
                    let [result] = results.map_err(|_| format!("expected exactly one value for field {name}"))?;
                    object.push((name.clone(), result));
                }
                vec![Json::Object(object)]
            }
            (Self::Text(text), _) => vec![text.as_str().into()],
            (Self::Function(name), _) => vec![call(name, value)?],
        };
        values.iter().try_for_each(|value| charge(value, 0, budget))?;
        Ok(values)
    }
}

/// Subtracts a value's approximate size from `budget`. That includes its indentation when it's printed.
fn charge(value: &Json, depth: usize, budget: &mut usize) -> Result<(), String> {
    let text_len = match value {
        Json::Text(text) | Json::Decimal(text) => text.len(),
        Json::Object(fields) => fields.iter().map(|(name, _)| name.len() + 24).sum(),
        _ => 0,
    };
    let remaining = budget.checked_sub(32 + 2 * depth + text_len).filter(|_| depth <= MAX_VALUE_DEPTH);
    *budget = remaining.ok_or("cannot produce values this large or this deeply nested")?;
    match value {
        Json::Array(items) => items.iter().try_for_each(|value| charge(value, depth + 1, budget)),
        Json::Object(fields) => fields.iter().try_for_each(|(_, value)| charge(value, depth + 1, budget)),
        _ => Ok(()),
    }
}

fn concat_results(parts: &mut dyn Iterator<Item = Result<Vec<Json>, String>>) -> Result<Vec<Json>, String> {
    let mut values = Vec::new();
    for part in parts {
        values.extend(part?);
        if values.len() > MAX_VALUES {
            return Err(format!("cannot produce more than {MAX_VALUES} values"));
        }
    }
    Ok(values)
}

fn call(function: &str, value: &Json) -> Result<Json, String> {
    let count = |n: usize| Json::Number(n as i64);
    Ok(match (function, value) {
        ("keys", Json::Object(fields)) => {
            let mut names: Vec<&str> = fields.iter().map(|(name, _)| name.as_str()).collect();
            names.order();
            Json::array(names)
        }
        ("keys", Json::Array(items)) => Json::array((0..items.len()).map(count)),
        ("length", Json::Object(fields)) => count(fields.len()),
        ("length", Json::Array(items)) => count(items.len()),
        ("length", Json::Text(text)) => count(text.chars().count()),
        ("length", Json::Null) => count(0),
        ("tostring", Json::Text(_)) => value.clone(),
        ("tojson" | "tostring", _) => value.to_string().into(),
        ("fromjson", Json::Text(text)) => Json::parse(text)?,
        _ => return Err(format!("cannot apply {function} to {} ({value})", value.kind())),
    })
}

/// A filter parser. Each method returns `None` for unsupported syntax.
struct FilterParser<'a> {
    rest: &'a str,
    depth: usize,
}

impl<'a> FilterParser<'a> {
    fn take(&mut self, symbol: char) -> bool {
        self.rest.trim_start().strip_prefix(symbol).map(|rest| self.rest = rest).is_some()
    }

    fn word(&mut self) -> &'a str {
        let end = self.rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        word
    }

    /// Parses a bare or quoted name, without skipping whitespace first.
    fn name(&mut self) -> Option<String> {
        let Some(quoted) = self.rest.strip_prefix('"') else {
            return Some(self.word().to_owned()).filter(|word| !word.is_empty());
        };
        let (name, rest) = quoted.split_once('"').filter(|(name, _)| !name.contains('\\'))?;
        self.rest = rest;
        Some(name.to_owned())
    }

    fn list(&mut self, separator: char, parse: fn(&mut Self) -> Option<Filter>) -> Option<Vec<Filter>> {
        let mut filters = vec![parse(self)?];
        while self.take(separator) {
            filters.push(parse(self)?);
        }
        Some(filters)
    }

    fn pipe(&mut self) -> Option<Filter> {
        self.list('|', |parser| parser.list(',', Self::path).map(Filter::Comma)).map(Filter::Pipe)
    }

    /// Parses a term and any fields and indexes after it.
    fn path(&mut self) -> Option<Filter> {
        self.rest = self.rest.trim_start();
        self.depth += 1;
        let mut steps = if self.rest.starts_with('.') { Vec::new() } else { vec![self.term()?] };
        self.depth -= 1;
        loop {
            if let Some(rest) = self.rest.strip_prefix('.').filter(|rest| !rest.starts_with('.')) {
                self.rest = rest;
                steps.extend(self.name().map(Filter::Field));
            } else if let Some(rest) = self.rest.strip_prefix('[') {
                let (inner, rest) = rest.split_once(']')?;
                self.rest = rest;
                steps.push(match Json::parse(inner) {
                    Ok(Json::Number(index)) => Filter::Index(index),
                    Ok(Json::Text(name)) => Filter::Field(name),
                    _ => inner.trim().is_empty().then_some(Filter::Each)?,
                });
            } else {
                return Some(Filter::Pipe(steps));
            }
        }
    }

    fn term(&mut self) -> Option<Filter> {
        if self.depth > MAX_DEPTH {
            None
        } else if self.take('(') {
            self.pipe().filter(|_| self.take(')'))
        } else if self.take('[') {
            self.pipe().filter(|_| self.take(']')).map(|filter| Filter::Array(Box::new(filter)))
        } else if self.take('{') {
            self.object()
        } else if self.rest.starts_with('"') {
            self.name().map(Filter::Text)
        } else {
            let word = self.word();
            FUNCTIONS.into_iter().find(|name| *name == word).map(Filter::Function)
        }
    }

    fn object(&mut self) -> Option<Filter> {
        let mut fields = Vec::new();
        while fields.is_empty() || self.take(',') {
            self.rest = self.rest.trim_start();
            let name = self.name()?;
            let value =
                if self.take(':') { Filter::Pipe(self.list('|', Self::path)?) } else { Filter::Field(name.clone()) };
            fields.push((name, value));
        }
        self.take('}').then_some(Filter::Object(fields))
    }
}
