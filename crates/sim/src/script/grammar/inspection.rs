//! Parses the read-only commands: `show`, `expect`, and `allow`, which exempts intentional losses from the guarantees.

use super::expect_expression_end;
use super::expression::{expression, predicate};
use crate::script::ast::{Pattern, Statement};
use crate::script::cursor::{Cursor, Word};
use crate::script::error::Error;
use crate::script::expression::Query;

/// `show EXPRESSION`.
pub(super) fn show(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let shown = expression(cursor)?;
    expect_expression_end(cursor)?;
    Ok(Statement::Show(shown))
}

/// `expect PREDICATE`, `expect output …`, `expect error "TEXT"`.
pub(super) fn expect(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    if cursor.take_word("output").is_some() {
        return expect_output(cursor);
    }
    if cursor.take_word("error").is_some() {
        let text = cursor.expect_word("part of the error message, in quotes")?;
        cursor.expect_end("the `expect error` command")?;
        return Ok(Statement::ExpectError(text.text));
    }
    let expected = predicate(cursor)?;
    expect_expression_end(cursor)?;
    Ok(Statement::Expect(expected))
}

/// `allow PREDICATE`. The predicate describes the intended losses, so it must call `lost` and can't refer to a
/// guarantee.
pub(super) fn allow(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    let allowed = predicate(cursor)?;
    expect_expression_end(cursor)?;
    let has_loss_query = allowed.queries().into_iter().any(Query::is_loss);
    match has_loss_query && !allowed.refers_to_guarantees() {
        true => Ok(Statement::Allow(allowed)),
        false => {
            let message = format!(
                "cannot allow `{}`: expected a condition on lost records, such as `allow lost() > 0`",
                allowed.text
            );
            Err(Error::new(allowed.at, message))
        }
    }
}

fn expect_output(cursor: &mut Cursor<'_>) -> Result<Statement, Error> {
    if cursor.take_word("matches").is_some() {
        let pattern = cursor.expect_word("a regular expression in quotes")?;
        cursor.expect_end("the `expect output matches` command")?;
        return Ok(Statement::ExpectOutputMatches(compile(&pattern)?));
    }
    cursor.expect_end("the `expect output` command, or `matches` and a regular expression")?;
    match cursor.stdin() {
        Some((_, text)) => Ok(Statement::ExpectOutput(text.clone())),
        None => {
            let message = "missing argument: expected `<<END` followed by the output, or `matches \"REGEX\"`";
            Err(Error::new(cursor.position(), message))
        }
    }
}

fn compile(word: &Word) -> Result<Pattern, Error> {
    // Use multi-line mode, because people expect `^` and `$` to match each line of a tool's output.
    regex_lite::RegexBuilder::new(&word.text).multi_line(true).size_limit(1 << 20).build().map(Pattern).map_err(
        |error| {
            let reason = error.to_string();
            let reason = reason.lines().last().unwrap_or_default().trim_start_matches("error: ");
            word.error(format!("invalid regular expression `{}`: {reason}", word.text))
        },
    )
}
