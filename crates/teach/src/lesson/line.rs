//! Splits one of a lesson's own lines into quoted texts, words, and flags.

use crate::script::{Error, Position};
use terrarium_model::lesson::read_token;

/// One of the lesson's own lines, split into its parts.
pub(crate) struct LessonLine {
    pub(crate) at: Position,
    /// The quoted texts, in order.
    texts: Vec<(String, Position)>,
    /// The unquoted words.
    words: Vec<(String, Position)>,
    flags: Vec<(String, String, Position)>,
    end: Position,
}

impl LessonLine {
    /// Splits a line, skipping its verb.
    pub(crate) fn parse(line: &str, number: u32) -> Result<Self, Error> {
        let chars: Vec<char> = line.chars().collect();
        let position_of = |n: usize| Position { line: number, column: n as u32 + 1 };
        let mut parsed =
            Self { at: position_of(0), texts: vec![], words: vec![], flags: vec![], end: position_of(chars.len()) };
        let mut at = chars.iter().position(|c| c.is_whitespace()).unwrap_or(chars.len());
        while at < chars.len() {
            if chars[at].is_whitespace() {
                at += 1;
                continue;
            }
            let (piece, from, next) =
                read_token(&chars, at).ok_or_else(|| Error::new(position_of(at), "missing closing quote"))?;
            if !piece.starts_with("--") || from > at {
                if from > at {
                    parsed.texts.push((piece, position_of(from)))
                } else {
                    parsed.words.push((piece, position_of(from)))
                }
                at = next;
                continue;
            }
            let value = next + chars[next..].iter().take_while(|c| c.is_whitespace()).count();
            if value >= chars.len() {
                return Err(Error::new(position_of(at), format!("missing value for `{piece}`")));
            }
            if piece == "--if" || piece == "--chain" {
                // The value contains spaces and runs to the end of the line.
                parsed.flags.push((
                    piece,
                    chars[value..].iter().collect::<String>().trim_end().to_owned(),
                    position_of(value),
                ));
                break;
            }
            let (text, from, next) = self::read_token(&chars, value)
                .ok_or_else(|| Error::new(position_of(value), "missing closing quote"))?;
            parsed.flags.push((piece, text, position_of(from)));
            at = next;
        }
        parsed.texts.reverse();
        parsed.words.reverse();
        Ok(parsed)
    }

    pub(crate) fn text(&mut self, expected: &str) -> Result<(String, Position), Error> {
        self.texts.pop().ok_or_else(|| Error::new(self.end, format!("expected {expected} in quotes")))
    }

    pub(crate) fn word(&mut self, expected: &str) -> Result<String, Error> {
        let word = self.words.pop().map(|(word, _)| word);
        word.ok_or_else(|| Error::new(self.end, format!("expected {expected}")))
    }

    pub(crate) fn optional_flag(&mut self, name: &str) -> Option<(String, Position)> {
        let at = self.flags.iter().position(|(flag, ..)| flag == name)?;
        let (_, value, position) = self.flags.remove(at);
        Some((value, position))
    }

    pub(crate) fn required_flag(&mut self, name: &str) -> Result<(String, Position), Error> {
        self.optional_flag(name).ok_or_else(|| Error::new(self.end, format!("missing `{name}` and its value")))
    }

    /// Fails if anything is left on the line.
    pub(crate) fn finish(&self) -> Result<(), Error> {
        let rest = self.texts.iter().chain(&self.words).map(|(text, at)| (text, *at));
        let rest = rest.chain(self.flags.iter().map(|(flag, _, _)| (flag, self.at))).next();
        match rest {
            Some((text, at)) => Err(Error::new(at, format!("unexpected `{text}`"))),
            None => Ok(()),
        }
    }
}
