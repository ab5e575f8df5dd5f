//! Kafka's command-line tools in the language: their names and words, handed to [`crate::tools`].

use super::built::not_yet;
use super::cursor::Word;
use super::error::Error;
use crate::tools::Invocation;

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
