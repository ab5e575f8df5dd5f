//! Parses `break when …`, `break list`, and `break remove`.

use super::expect_expression_end;
use super::expression::{known_guarantee, predicate};
use crate::script::breakpoints::{BREAKPOINTS, BreakCommand, BreakTrigger, Breakpoint};
use crate::script::cursor::Cursor;
use crate::script::error::Error;

/// Parses the arguments of `break`.
pub(super) fn command(cursor: &mut Cursor<'_>) -> Result<BreakCommand, Error> {
    let Some(word) = cursor.word() else { return Ok(BreakCommand::List) };
    let command = match word.text.as_str() {
        "when" => BreakCommand::Add(breakpoint(cursor)?),
        "list" => BreakCommand::List,
        "remove" if cursor.take_word("all").is_some() => BreakCommand::RemoveAll,
        "remove" => {
            let number = cursor.expect_word("a breakpoint number or `all`")?;
            let invalid = |_| number.error(format!("expected a breakpoint number or `all`, found `{}`", number.text));
            BreakCommand::Remove(number.text.parse().map_err(invalid)?)
        }
        other => {
            return Err(word.error(format!(
                "unknown subcommand `{other}`: expected `break when`, `break list`, or `break remove`"
            )));
        }
    };
    cursor.expect_end("the `break` command")?;
    Ok(command)
}

/// Parses the text after `break when`.
pub(super) fn breakpoint(cursor: &mut Cursor<'_>) -> Result<Breakpoint, Error> {
    let (at, start) = (cursor.position(), *cursor);
    let name = |cursor: &mut Cursor<'_>| cursor.word().map(|word| word.text);
    // Allow an article, as in "the ISR shrinks" or "a leader changes".
    let _ = cursor.take_word("the").or_else(|| cursor.take_word("a"));
    let [first, second] = [name(cursor), name(cursor)].map(Option::unwrap_or_default);
    let when = match (first.to_lowercase().as_str(), second.as_str()) {
        ("isr", "shrinks") => BreakTrigger::IsrShrinks(name(cursor)),
        ("leader", "changes") => BreakTrigger::LeaderChanges(name(cursor)),
        ("group", "rebalances") => BreakTrigger::GroupRebalances(name(cursor)),
        ("group", _) if cursor.take_word("rebalances").is_some() => BreakTrigger::GroupRebalances(Some(second)),
        ("law", "breaks") => {
            BreakTrigger::GuaranteeBreaks(cursor.word().map(|word| known_guarantee(word.text, word.at)).transpose()?)
        }
        ("key", _) if cursor.take_word("is").and(cursor.take_word("read")).is_some() => BreakTrigger::KeyIsRead(second),
        _ => {
            *cursor = start;
            // Without a function call or `laws`, the user can't have meant an expression.
            if !cursor.rest().contains('(') && !cursor.rest().contains("laws") {
                let choices = BREAKPOINTS.map(|(text, _)| format!("`{text}`")).join(", ");
                return Err(Error::new(
                    at,
                    format!("invalid breakpoint: expected {choices}, or a condition such as `lost() > 0`"),
                ));
            }
            let expression = predicate(cursor)?;
            expect_expression_end(cursor)?;
            BreakTrigger::True(Box::new(expression))
        }
    };
    cursor.expect_end("the breakpoint")?;
    Ok(Breakpoint { text: cursor.text_since(start), when })
}
