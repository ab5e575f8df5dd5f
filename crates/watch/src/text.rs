//! Lesson text with embedded expressions, such as `It waited for {lag(billing)} records.`

use crate::base::format::list;
use crate::script::{Error, Expression, Line, Position, Statement, Value};
use crate::sim::World;
use terrarium_model::text::format_duration;

/// A piece of lesson text. Names go in backticks, as they do in captions.
#[derive(Clone, Debug, PartialEq)]
pub struct Text {
    /// Where the text starts in the file.
    pub at: Position,
    pieces: Vec<Piece>,
}

#[derive(Clone, Debug, PartialEq)]
enum Piece {
    Literal(String),
    Value(Expression),
}

impl Text {
    /// Returns the text with its expressions evaluated in `world`.
    ///
    /// # Errors
    /// Fails if an expression refers to something that doesn't exist.
    pub fn resolve(&self, world: &World) -> Result<String, Error> {
        let piece = |piece: &Piece| match piece {
            Piece::Literal(literal) => Ok(literal.clone()),
            Piece::Value(expression) => {
                let found = expression.evaluate(world);
                match found.missing.into_iter().next() {
                    Some((_, message)) => Err(Error::new(expression.at, message)),
                    None => Ok(format_value(&found.value)),
                }
            }
        };
        self.pieces.iter().map(piece).collect()
    }
}

/// Parses a text that starts at `at` in a lesson.
///
/// # Errors
/// Fails if it contains an invalid expression.
pub fn text_at(text: &str, at: Position) -> Result<Text, Error> {
    let (mut pieces, mut rest, mut column) = (Vec::new(), text, at.column);
    while let Some((literal, after)) = rest.split_once('{') {
        column += literal.chars().count() as u32 + 1;
        let position = Position { column, ..at };
        let Some((expression, next)) = after.split_once('}') else {
            return Err(Error::new(position, "missing `}`: write a value from the run like `{leo(orders-0)}`"));
        };
        if !literal.is_empty() {
            pieces.push(Piece::Literal(literal.to_owned()));
        }
        pieces.push(Piece::Value(expression_at(expression, position)?));
        column += expression.chars().count() as u32 + 1;
        rest = next;
    }
    if !rest.is_empty() {
        pieces.push(Piece::Literal(rest.to_owned()));
    }
    Ok(Text { at, pieces })
}

/// Returns the shortest form that the text can take: no backticks, and one character for each value.
pub fn shortest_form(text: &Text) -> String {
    let piece = |piece: &Piece| match piece {
        Piece::Literal(literal) => literal.replace('`', ""),
        Piece::Value(_) => "0".to_owned(),
    };
    text.pieces.iter().map(piece).collect()
}

/// Parses an expression that starts at `at` in a lesson.
pub fn expression_at(text: &str, at: Position) -> Result<Expression, Error> {
    parse_after_verb("show", text, at)
}

/// Parses a predicate that starts at `at` in a lesson.
pub fn predicate_at(text: &str, at: Position) -> Result<Expression, Error> {
    parse_after_verb("expect", text, at)
}

fn parse_after_verb(verb: &str, text: &str, at: Position) -> Result<Expression, Error> {
    let before = verb.len() as u32 + 1;
    let relocate = |column: u32| Position { line: at.line, column: at.column + column.saturating_sub(before + 1) };
    let line = Line::parse(&format!("{verb} {text}"));
    let line = line.map_err(|error| Error::new(relocate(error.column), error.message))?;
    match line.kind {
        Statement::Show(expression) | Statement::Expect(expression) => Ok(Expression { at, ..expression }),
        _ => Err(Error::new(at, format!("expected an expression, found `{text}`"))),
    }
}

/// Formats a value for use in a sentence: `8.6 s`, `1, 2 and 3`.
fn format_value(value: &Value) -> String {
    match value {
        Value::Duration(span) => format_duration(*span),
        Value::Set(items) | Value::Sequence(items) if items.is_empty() => "none".into(),
        Value::Set(items) | Value::Sequence(items) => list(items.iter().map(format_value), "and"),
        other => other.to_string(),
    }
}
