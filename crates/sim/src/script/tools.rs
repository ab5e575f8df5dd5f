//! Parses calls to Kafka's command-line tools and passes them to [`crate::tools`].

use super::cursor::Word;
use super::error::Error;
use super::unsimulated::not_simulated_error;
use crate::tools::Invocation;

/// Parses a tool's arguments.
///
/// Unsupported features are rejected now, before anything runs. Errors that the real tool would report wait until it
/// runs, because earlier commands may still create the files that its arguments name.
pub(super) fn parse(tool: &'static str, verb: &Word, words: &[Word]) -> Result<Invocation, Error> {
    let invocation = Invocation::new(tool, words.iter().map(|word| word.text.as_str()));
    match invocation.read() {
        Ok(_) => Ok(invocation),
        Err(missing) => {
            let word = missing.argument.and_then(|argument| words.get(argument)).unwrap_or(verb);
            Err(word.error(not_simulated_error(&missing.what)))
        }
    }
}
