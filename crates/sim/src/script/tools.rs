//! Kafka's command-line tools in the language: their names and words, handed to [`crate::tools`].

use super::built::not_yet;
use super::cursor::Word;
use super::error::Error;
use crate::tools::Invocation;

/// A program's name without `.sh`, or Windows' `.bat`.
pub(super) fn without_ending(name: &str) -> &str {
    name.strip_suffix(".sh").or_else(|| name.strip_suffix(".bat")).unwrap_or(name)
}

/// The tool that a word names, with or without its ending.
pub(super) fn name_of(word: &str) -> Option<&'static str> {
    let word = without_ending(word);
    crate::tools::names().chain(crate::tools::other_names()).find(|tool| *tool == word)
}

/// Reads a tool's arguments. What it cannot do here is refused before anything runs; what Kafka's tool refuses, it
/// refuses itself when its turn comes, for until then files may be written that its words name.
pub(super) fn read(tool: &'static str, verb: &Word, words: &[Word]) -> Result<Invocation, Error> {
    let invocation = Invocation::new(tool, words.iter().map(|word| word.text.as_str()));
    match invocation.read() {
        Ok(_) => Ok(invocation),
        Err(missing) => {
            let place = missing.argument.and_then(|argument| words.get(argument)).unwrap_or(verb);
            Err(place.error(not_yet(&missing.what)))
        }
    }
}
