//! Parses flags: `--name value`, `--name=value`, and `--switch`.

use crate::script::cursor::{Cursor, Word};
use crate::script::error::{Error, nearest};

pub(super) struct Flag {
    /// The flag's name, including the dashes.
    pub(super) name: Word,
    value: Option<Word>,
}

/// Parses the next word as one of the `known` flags. Returns `None` at the end of the command.
pub(super) fn next(cursor: &mut Cursor<'_>, verb: &str, known: &[&str]) -> Result<Option<Flag>, Error> {
    let Some(word) = cursor.word() else { return Ok(None) };
    let (name, value) = match word.text.split_once('=') {
        Some((name, _)) if word.text.starts_with("--") => {
            let value = word.skip_chars(name.chars().count() + 1);
            (Word { text: name.to_owned(), at: word.at }, Some(value))
        }
        _ => (word, None),
    };
    if known.contains(&name.text.as_str()) {
        return Ok(Some(Flag { name, value }));
    }
    let found = &name.text;
    let hint = match nearest(found, known) {
        Some(near) => format!("did you mean `{near}`?"),
        None => format!("`{verb}` accepts {}", known.join(", ")),
    };
    let kind = if found.starts_with('-') { "unknown flag " } else { "unexpected argument " };
    Err(name.error(format!("{kind}`{found}` after `{verb}`; {hint}")))
}

impl Flag {
    /// Returns the flag's value, which is either the text after `=` or the next word.
    pub(super) fn value(self, cursor: &mut Cursor<'_>, expected: &str) -> Result<Word, Error> {
        match self.value {
            Some(value) => Ok(value),
            None => cursor.expect_word(&format!("{expected} after `{}`", self.name.text)),
        }
    }

    /// Fails if a switch was given a value.
    pub(super) fn expect_no_value(self) -> Result<(), Error> {
        match self.value {
            Some(value) => Err(value.error(format!("unexpected value: `{}` doesn't take one", self.name.text))),
            None => Ok(()),
        }
    }
}

/// Fills `slot`, or fails if it's already set.
pub(super) fn set_once<T>(slot: &mut Option<T>, value: T, flag: &Word) -> Result<(), Error> {
    match slot.replace(value) {
        Some(_) => Err(flag.error(format!("cannot use `{}` more than once", flag.text))),
        None => Ok(()),
    }
}

/// Parses a whole number in an inclusive range.
pub(super) fn number(word: &Word, min: i64, max: i64) -> Result<i64, Error> {
    match word.text.parse::<i64>() {
        Ok(number) if (min..=max).contains(&number) => Ok(number),
        _ => Err(word.error(format!("invalid number `{}`: expected a whole number from {min} to {max}", word.text))),
    }
}

/// Splits `KEY=VALUE`, keeping the value's position.
pub(super) fn key_value(word: &Word) -> Result<(String, Word), Error> {
    match word.text.split_once('=') {
        Some((key, _)) if !key.is_empty() => Ok((key.to_owned(), word.skip_chars(key.chars().count() + 1))),
        _ => Err(word.error(format!("expected KEY=VALUE, found `{}`", word.text))),
    }
}

/// Validates a client or host name. `what` follows "invalid" in the error, so it has no article.
pub(super) fn name(word: Word, what: &str) -> Result<String, Error> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
    let has_valid_start = word.text.chars().next().is_some_and(|c| c.is_ascii_alphanumeric() || c == '_');
    if has_valid_start && word.text.chars().all(is_allowed) && word.text.len() <= 64 {
        return Ok(word.text);
    }
    let message = format!(
        "invalid {what} `{}`: expected up to 64 letters, digits, `_`, `-`, or `.`, not starting with `-` or `.`",
        word.text
    );
    Err(word.error(message))
}
