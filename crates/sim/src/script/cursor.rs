//! Scans a command from left to right, as shell words or as expression tokens, depending on what the grammar asks for.

use super::error::{Error, Position};
use super::source::{Char, Source};

/// A shell word, with its quotes removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Word {
    pub(super) text: String,
    pub(super) at: Position,
}

impl Word {
    /// Creates an error that points to this word.
    pub(super) fn error(&self, message: impl Into<String>) -> Error {
        Error::new(self.at, message)
    }

    /// Splits a Docker flag from its attached value, as in `--tail=20`. The `short_flags` don't need the `=`: `-n20`.
    pub(super) fn split_flag(&self, short_flags: &[&str]) -> (&str, Option<&str>) {
        match self.text.split_at_checked(2) {
            Some((flag, value)) if short_flags.contains(&flag) && !value.is_empty() => {
                (flag, Some(value.trim_start_matches('=')))
            }
            _ => self.text.split_once('=').map_or((&*self.text, None), |(flag, value)| (flag, Some(value))),
        }
    }

    /// Returns the word without its first `skip` characters. The position is only accurate if they weren't quoted.
    pub(super) fn skip_chars(&self, skip: usize) -> Self {
        let text = self.text.chars().skip(skip).collect();
        Self { text, at: Position { line: self.at.line, column: self.at.column + skip as u32 } }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// A name, number, duration, or keyword.
    Word(String),
    /// Quoted text, which is always a name.
    Quoted(String),
    /// An operator, parenthesis, brace, or comma.
    Symbol(&'static str),
    /// The end of the command.
    End,
}

/// A read position in a command's text.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cursor<'a> {
    source: &'a Source,
    next: usize,
}

const SYMBOLS: [&str; 14] = ["!=", "<=", ">=", "==", "=", "<", ">", "(", ")", "{", "}", ",", "+", "*"];

/// Characters that end a shell word.
const SHELL_DELIMITERS: &str = "|&;<>";

/// Shell operators. Longer ones come before their prefixes so that they match first.
const SHELL_OPERATORS: [&str; 10] = ["&&", "&>", "||", ">>", "<<<", "|", "&", ";", "<", ">"];

/// Returns `true` if `c` can be part of a name, number, or duration in an expression.
fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | ':' | '/')
}

impl<'a> Cursor<'a> {
    pub(super) fn new(source: &'a Source) -> Self {
        Self { source, next: 0 }
    }

    /// Returns the position of `<<` and the body of the command's heredoc.
    pub(super) fn stdin(&self) -> Option<&'a (Position, String)> {
        self.source.stdin.as_ref()
    }

    fn peek_char(&self) -> Option<Char> {
        self.source.chars.get(self.next).copied()
    }

    fn skip_whitespace(&mut self) {
        while self.peek_char().is_some_and(|c| c.c.is_whitespace()) {
            self.next += 1;
        }
    }

    /// Returns the position of the next non-whitespace character, or the end of the command.
    pub(super) fn position(&mut self) -> Position {
        self.skip_whitespace();
        self.peek_char().map_or(self.source.end, |c| c.at)
    }

    /// Returns the rest of the command without consuming it.
    pub(super) fn rest(&mut self) -> String {
        self.skip_whitespace();
        self.source.chars[self.next..].iter().map(|c| c.c).collect()
    }

    /// Returns the text up to the next `|`, `;`, or `&&`, without consuming it.
    pub(super) fn program_text(&mut self) -> String {
        self.skip_whitespace();
        let mut ahead = *self;
        ahead.skip_to(&["|", ";", "&&"]);
        ahead.text_since(*self)
    }

    /// Consumes the rest of the command, including leading whitespace.
    pub(super) fn raw_rest(&mut self) -> String {
        let rest = self.source.chars[self.next..].iter().map(|c| c.c).collect();
        self.next = self.source.chars.len();
        rest
    }

    /// Returns the trimmed text between `start` and the cursor.
    pub(super) fn text_since(&self, start: Cursor<'_>) -> String {
        let text: String = self.source.chars[start.next..self.next].iter().map(|c| c.c).collect();
        text.trim().to_owned()
    }

    pub(super) fn is_at_end(&mut self) -> bool {
        self.skip_whitespace();
        self.next == self.source.chars.len()
    }

    pub(super) fn peek_shell_operator(&mut self) -> Option<&'static str> {
        self.skip_whitespace();
        let remaining = &self.source.chars[self.next..];
        let is_next = |operator: &&&str| operator.chars().eq(remaining.iter().take(operator.len()).map(|c| c.c));
        SHELL_OPERATORS.iter().find(is_next).copied()
    }

    /// Returns `true` if `c` comes next, with no whitespace before it.
    pub(super) fn is_next_char(&self, c: char) -> bool {
        self.peek_char().is_some_and(|next| next.c == c)
    }

    /// Skips to the `;` or `&&` after the current shell command, or to the end.
    pub(super) fn skip_command(&mut self) {
        self.skip_to(&[";", "&&"]);
    }

    fn skip_to(&mut self, operators: &[&str]) {
        loop {
            match self.peek_shell_operator() {
                Some(operator) if operators.contains(&operator) => return,
                Some(operator) => self.skip(operator.len()),
                None if self.scan_word(SHELL_DELIMITERS).is_none() => return,
                None => {}
            }
        }
    }

    pub(super) fn skip(&mut self, characters: usize) {
        self.next = (self.next + characters).min(self.source.chars.len());
    }

    /// Reads the next word of a script command. Only unquoted whitespace ends the word.
    pub(super) fn word(&mut self) -> Option<Word> {
        self.scan_word("").map(|(word, _)| word)
    }

    /// Reads the next word the way a shell does, so operators such as `|` also end it.
    ///
    /// # Errors
    /// Fails if a shell would expand part of the word, because variables aren't supported.
    pub(super) fn shell_word(&mut self) -> Result<Option<Word>, Error> {
        let Some((word, expansion)) = self.scan_word(SHELL_DELIMITERS) else { return Ok(None) };
        match expansion {
            Some(at) => Err(Error::new(
                at,
                format!("cannot expand `{}`: variables aren't supported, so use a literal value", word.text),
            )),
            None => Ok(Some(word)),
        }
    }

    /// Reads a word, up to whitespace or a character in `delimiters`. Also returns the position of the first shell
    /// expansion in it.
    fn scan_word(&mut self, delimiters: &str) -> Option<(Word, Option<Position>)> {
        self.skip_whitespace();
        let (at, start) = (self.peek_char()?.at, self.next);
        let (mut text, mut quote, mut expansion) = (String::new(), None, None);
        while let Some(Char { c, at }) = self.peek_char() {
            match (quote, c) {
                (None, c) if c.is_whitespace() || delimiters.contains(c) => break,
                (None, '"' | '\'') => quote = Some(c),
                (Some(open), c) if open == c => quote = None,
                (None | Some('"'), '\\') => {
                    // A shell also unescapes `$` and a backtick in double quotes.
                    let next = self.source.chars.get(self.next + 1).map(|next| next.c);
                    let is_special = !delimiters.is_empty() && matches!(next, Some('$' | '`'));
                    text.push_str(&self.read_escape(quote.is_some() && !is_special));
                }
                (_, c) => {
                    let after = self.source.chars.get(self.next + 1).map_or(' ', |next| next.c);
                    let is_variable = c == '$' && (after.is_ascii_alphabetic() || "_{(".contains(after));
                    if quote != Some('\'') && (is_variable || c == '`') {
                        expansion.get_or_insert(at);
                    }
                    text.push(c);
                }
            }
            self.next += 1;
        }
        (self.next > start).then_some((Word { text, at }, expansion))
    }

    /// Decodes a backslash escape and leaves the cursor on its second character. As in a shell, a backslash inside
    /// double quotes is literal unless it escapes a quote or another backslash.
    fn read_escape(&mut self, in_quotes: bool) -> String {
        let Some(next) = self.source.chars.get(self.next + 1) else { return "\\".into() };
        self.next += 1;
        match next.c {
            c if in_quotes && !matches!(c, '"' | '\\') => format!("\\{c}"),
            c => c.to_string(),
        }
    }

    /// Reads a required word. `expected` describes it in the error, after "expected".
    pub(super) fn expect_word(&mut self, expected: &str) -> Result<Word, Error> {
        let at = self.position();
        self.word().ok_or_else(|| Error::new(at, format!("missing argument: expected {expected}")))
    }

    /// Consumes the next word if it equals `text`.
    pub(super) fn take_word(&mut self, text: &str) -> Option<Word> {
        let mut ahead = *self;
        let word = ahead.word().filter(|word| word.text == text)?;
        *self = ahead;
        Some(word)
    }

    /// Fails if any words remain. `after` follows "expected the end of" in the error.
    pub(super) fn expect_end(&mut self, after: &str) -> Result<(), Error> {
        match self.word() {
            Some(word) => Err(word.error(format!("expected the end of {after}, found `{}`", word.text))),
            None => Ok(()),
        }
    }

    /// Reads the next expression token and its position.
    pub(super) fn token(&mut self) -> Result<(Token, Position), Error> {
        let at = self.position();
        let Some(Char { c, .. }) = self.peek_char() else { return Ok((Token::End, at)) };
        if matches!(c, '"' | '\'') {
            return Ok((Token::Quoted(self.read_quoted(c)), at));
        }
        let remaining = &self.source.chars[self.next..];
        let symbol = SYMBOLS.iter().find(|symbol| symbol.chars().eq(remaining.iter().take(symbol.len()).map(|c| c.c)));
        if let Some(symbol) = symbol {
            self.next += symbol.len();
            return Ok((Token::Symbol(symbol), at));
        }
        let word: String = remaining.iter().map(|c| c.c).take_while(|c| is_word_char(*c)).collect();
        if word.is_empty() {
            return Err(Error::new(at, format!("invalid character `{c}` in an expression")));
        }
        self.next += word.chars().count();
        Ok((Token::Word(word), at))
    }

    /// Reads a quoted string, starting at its opening quote.
    fn read_quoted(&mut self, quote: char) -> String {
        let mut text = String::new();
        self.next += 1;
        while let Some(Char { c, .. }) = self.peek_char() {
            self.next += 1;
            match c {
                c if c == quote => break,
                '\\' if quote == '"' => {
                    self.next -= 1;
                    text.push_str(&self.read_escape(true));
                    self.next += 1;
                }
                c => text.push(c),
            }
        }
        text
    }

    /// Returns the next expression token without consuming it.
    pub(super) fn peek_token(&self) -> Result<(Token, Position), Error> {
        let mut ahead = *self;
        ahead.token()
    }

    /// Consumes `symbol` if it comes next.
    pub(super) fn take_symbol(&mut self, symbol: &str) -> bool {
        let mut ahead = *self;
        let taken = matches!(ahead.token(), Ok((Token::Symbol(found), _)) if found == symbol);
        if taken {
            *self = ahead;
        }
        taken
    }

    /// Consumes `keyword` if it comes next.
    pub(super) fn take_keyword(&mut self, keyword: &str) -> bool {
        let mut ahead = *self;
        let taken = matches!(ahead.token(), Ok((Token::Word(found), _)) if found == keyword);
        if taken {
            *self = ahead;
        }
        taken
    }

    /// Consumes `symbol`, or fails. `context` follows the symbol in the error.
    pub(super) fn expect_symbol(&mut self, symbol: &str, context: &str) -> Result<(), Error> {
        if self.take_symbol(symbol) {
            return Ok(());
        }
        let (found, at) = self.token()?;
        Err(Error::new(at, format!("expected `{symbol}` {context}, found {found}")))
    }
}

/// Formats the token for an error message.
impl std::fmt::Display for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Word(word) => write!(f, "`{word}`"),
            Self::Quoted(text) => write!(f, "\"{text}\""),
            Self::Symbol(symbol) => write!(f, "`{symbol}`"),
            Self::End => f.write_str("the end of the command"),
        }
    }
}
