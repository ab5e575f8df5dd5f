//! From a script's text to its commands: lines joined, comments gone, notes and standard input set apart. Every
//! character keeps its place, so that whatever is wrong with it later can be pointed at.

use super::error::{Error, Position};
use super::pasted;
use std::borrow::Cow;

/// The longest script, in bytes: far beyond any that a person writes, and little enough to read at once.
pub const MAX_SCRIPT_BYTES: usize = 1 << 20;

/// One character and its place.
#[derive(Clone, Copy, Debug)]
pub struct Char {
    /// The character.
    pub c: char,
    /// Its position in the script.
    pub at: Position,
}

/// What a script consists of.
#[derive(Clone, Debug)]
pub enum Item {
    /// A line of notes for the reader, without its `>`.
    Note {
        /// Where it starts.
        at: Position,
        /// The text after `>`.
        text: String,
    },
    /// A command.
    Command(Source),
}

/// One command's text.
#[derive(Clone, Debug)]
pub struct Source {
    /// Its characters, from the first that is not blank to the last; a comment is left out.
    pub chars: Vec<Char>,
    /// Just behind the last one.
    pub end: Position,
    /// What `<<END` brings it, and where the `<<` stands.
    pub stdin: Option<(Position, String)>,
}

/// A word as a script or a shell must have it to read this, on one line.
pub fn quoted(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-./:=,".contains(c)) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\n', " ").replace('\'', r"'\''"))
}

/// A file's bytes as text: UTF-8, or UTF-16 with its mark, as some editors on Windows write it. None: it is no text.
pub fn text_of_file(bytes: Vec<u8>) -> Option<String> {
    let utf_16 = |read: fn([u8; 2]) -> u16| {
        let (pairs, rest) = bytes[2..].as_chunks();
        let units: Vec<u16> = pairs.iter().map(|pair| read(*pair)).collect();
        String::from_utf16(&units).ok().filter(|_| rest.is_empty())
    };
    match bytes[..] {
        [0xff, 0xfe, ..] => utf_16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => utf_16(u16::from_be_bytes),
        _ => String::from_utf8(bytes).ok(),
    }
}

/// Takes a script apart.
pub fn read(text: &str) -> Result<Vec<Item>, Error> {
    let start = Position { line: 1, column: 1 };
    if text.len() > MAX_SCRIPT_BYTES {
        let message = format!("a script of {} bytes; at most {MAX_SCRIPT_BYTES} are read", text.len());
        return Err(Error::new(start, message));
    }
    let text = with_plain_ends(text.strip_prefix('\u{feff}').unwrap_or(text));
    let mut reader = Reader { lines: text.split('\n').collect(), next: 0, ran_out: false };
    let mut items = Vec::new();
    while let Some(item) = reader.item()? {
        items.extend(item);
    }
    Ok(items)
}

/// Whether a command goes on beyond this text: its last line ends with `\`, or its `<<END` has no end yet. For whoever
/// reads commands line by line.
pub fn goes_on(text: &str) -> bool {
    let text = with_plain_ends(text);
    let mut reader = Reader { lines: text.split('\n').collect(), next: 0, ran_out: false };
    while let Ok(Some(_)) = reader.item() {}
    reader.ran_out
}

/// A text whose lines end as on Unix, whether they ended as on Windows or on an old Mac.
fn with_plain_ends(text: &str) -> Cow<'_, str> {
    match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n").into(),
        false => text.into(),
    }
}

struct Reader<'a> {
    lines: Vec<&'a str>,
    next: usize,
    /// The last command has no end.
    ran_out: bool,
}

/// Where the scan of a command stands.
#[derive(Default)]
struct Scan {
    chars: Vec<Char>,
    quote: Option<Char>,
    heredoc: Option<Heredoc>,
    /// It is for a shell, and may be copied from a web page.
    is_shells: bool,
}

/// A `<<END`.
struct Heredoc {
    at: Position,
    tag: String,
    /// `<<-END`: the lines begin behind their tabs.
    is_indented: bool,
}

/// How a line of a command ends.
enum LineEnd {
    Command,
    GoesOn,
}

impl Reader<'_> {
    /// The next line: what it holds, if anything; nothing at the script's end.
    fn item(&mut self) -> Result<Option<Option<Item>>, Error> {
        let Some(line) = self.lines.get(self.next) else { return Ok(None) };
        let blanks = line.chars().take_while(|c| c.is_whitespace()).count();
        let at = Position { line: self.next as u32 + 1, column: blanks as u32 + 1 };
        let rest = line.trim_start();
        if rest.is_empty() || rest.starts_with('#') {
            self.next += 1;
            return Ok(Some(None));
        }
        if let Some(note) = rest.strip_prefix('>') {
            self.next += 1;
            let text = note.strip_prefix(' ').unwrap_or(note).trim_end().to_owned();
            return Ok(Some(Some(Item::Note { at, text })));
        }
        if rest.split(' ').next() == Some("input") {
            self.next += 1;
            return Ok(Some(Some(Item::Command(verbatim(rest, at)))));
        }
        self.command().map(|source| Some(Some(Item::Command(source))))
    }

    fn command(&mut self) -> Result<Source, Error> {
        let first = self.lines[self.next];
        // Behind `at 12s`, too, a shell's `<<END` may stand in the middle of its line.
        let put_off = first.trim_start().strip_prefix("at ").and_then(|rest| rest.trim_start().split_once(' '));
        let is_shells = pasted::is_for_shell(first)
            || put_off.is_some_and(|(_, rest)| rest.contains("<<") && pasted::is_for_shell(rest));
        let mut scan = Scan { is_shells, ..Scan::default() };
        loop {
            let line = self.next as u32 + 1;
            let chars = self.lines[self.next].chars();
            let text: Vec<char> = chars.map(|c| if scan.is_shells { pasted::plain(c) } else { c }).collect();
            self.next += 1;
            match scan.line(&text, line, self.next == self.lines.len())? {
                LineEnd::Command => break,
                LineEnd::GoesOn if self.next < self.lines.len() => {}
                LineEnd::GoesOn => {
                    self.ran_out = true;
                    let at = Position { line, column: text.len() as u32 };
                    return Err(Error::new(at, "`\\` says that the line goes on, but the script ends here"));
                }
            }
        }
        let stdin = match scan.heredoc.take() {
            Some(heredoc) => Some((heredoc.at, self.heredoc(&heredoc)?)),
            None => None,
        };
        Ok(scan.finish(stdin))
    }

    /// The lines up to the one that is `tag` alone.
    fn heredoc(&mut self, Heredoc { at, tag, is_indented }: &Heredoc) -> Result<String, Error> {
        let mut body = String::new();
        while let Some(line) = self.lines.get(self.next) {
            self.next += 1;
            let line = if *is_indented { line.trim_start_matches('\t') } else { line };
            if line.trim_end() == tag {
                return Ok(body);
            }
            body.push_str(line);
            body.push('\n');
        }
        self.ran_out = true;
        Err(Error::new(*at, format!("`<<{tag}` without an end; a line that is `{tag}` alone ends it")))
    }
}

/// A line whose quotes, backslashes and `#` are what somebody types into a tool.
fn verbatim(line: &str, at: Position) -> Source {
    let place = |column: usize| Position { column: at.column + column as u32, ..at };
    let chars: Vec<Char> = line.chars().enumerate().map(|(column, c)| Char { c, at: place(column) }).collect();
    Source { end: place(chars.len()), chars, stdin: None }
}

impl Scan {
    fn line(&mut self, text: &[char], line: u32, is_last: bool) -> Result<LineEnd, Error> {
        // A line that goes on goes on with its next word, however far that is indented.
        let goes_on = self.quote.is_none() && self.chars.last().is_some_and(|last| last.c.is_whitespace());
        let mut i = if goes_on { text.iter().take_while(|c| c.is_whitespace()).count() } else { 0 };
        while i < text.len() {
            let here = Char { c: text[i], at: Position { line, column: i as u32 + 1 } };
            let after = &text[i + 1..];
            match (self.quote, here.c) {
                (None, '#') if self.at_word_start() => break,
                (None, '<') if self.is_shells && after.starts_with(&['<', '<']) => {
                    // `<<<` brings a line, which stands behind it.
                    for n in 0..3 {
                        self.push(Char { c: '<', at: Position { line, column: (i + n) as u32 + 1 } })?;
                    }
                    i += 3;
                    continue;
                }
                (None, '<') if (self.is_shells || self.at_word_start()) && after.first() == Some(&'<') => {
                    i += self.heredoc_tag(here.at, after)?;
                    continue;
                }
                (None, '\\') if after.is_empty() => return Ok(LineEnd::GoesOn),
                (None, '\\') if self.is_shells && after.iter().all(|c| c.is_whitespace()) => {
                    return Ok(LineEnd::GoesOn);
                }
                (None, '\\') if after.iter().all(|c| c.is_whitespace()) => {
                    let message = "`\\` followed by blanks; delete the blanks if the line goes on";
                    return Err(Error::new(here.at, message));
                }
                (None, '\\') | (Some(Char { c: '"', .. }), '\\') if !after.is_empty() => {
                    self.push(here)?;
                    i += 1;
                    self.push(Char { c: text[i], at: Position { line, column: i as u32 + 1 } })?;
                    i += 1;
                    continue;
                }
                (None, c) if self.is_shells && self.at_word_start() && pasted::is_long_dash(c) => {
                    self.push(Char { c: '-', ..here })?;
                    self.push(Char { c: '-', ..here })?;
                    i += 1;
                    continue;
                }
                (None, '"' | '\'') => self.quote = Some(here),
                (Some(open), c) if open.c == c => self.quote = None,
                _ => {}
            }
            self.push(here)?;
            i += 1;
        }
        match self.quote {
            // As in a shell: the text in quotes has a line's end in it.
            Some(_) if self.is_shells && !is_last => {
                self.push(Char { c: '\n', at: Position { line, column: text.len() as u32 + 1 } })?;
                Ok(LineEnd::GoesOn)
            }
            Some(open) => Err(Error::new(open.at, format!("a quote {} that does not end on its line", open.c))),
            None => Ok(LineEnd::Command),
        }
    }

    fn push(&mut self, c: Char) -> Result<(), Error> {
        match &self.heredoc {
            Some(Heredoc { tag, .. }) if !self.is_shells && !c.c.is_whitespace() => {
                Err(Error::new(c.at, format!("`{}` after `<<{tag}`; `<<{tag}` ends a command", c.c)))
            }
            Some(_) if !self.is_shells => Ok(()),
            _ => {
                self.chars.push(c);
                Ok(())
            }
        }
    }

    fn at_word_start(&self) -> bool {
        (self.heredoc.is_some() && !self.is_shells) || self.chars.last().is_none_or(|last| last.c.is_whitespace())
    }

    /// Reads `<<TAG`, of which the first `<` stands at `at`; gives its length.
    fn heredoc_tag(&mut self, at: Position, after: &[char]) -> Result<usize, Error> {
        let is_indented = self.is_shells && after.get(1) == Some(&'-');
        let blanks = after[1..].iter().skip(usize::from(is_indented)).take_while(|c| self.is_shells && **c == ' ');
        let start = 1 + usize::from(is_indented) + blanks.count();
        // In a shell a tag in quotes says that nothing is to be filled in.
        let quote = after.get(start).filter(|c| self.is_shells && matches!(c, '"' | '\'')).is_some();
        let word = after[start + usize::from(quote)..].iter();
        let tag: String = word.take_while(|c| c.is_ascii_alphanumeric() || **c == '_').collect();
        if tag.is_empty() {
            return Err(Error::new(
                at,
                "`<<` without a word; write `<<END`, then lines, then a line that is END alone",
            ));
        }
        if self.heredoc.is_some() {
            return Err(Error::new(at, format!("a second `<<{tag}`; a command has one standard input")));
        }
        let length = 1 + start + 2 * usize::from(quote) + tag.len();
        self.heredoc = Some(Heredoc { at, tag, is_indented });
        Ok(length)
    }

    fn finish(mut self, stdin: Option<(Position, String)>) -> Source {
        while self.chars.last().is_some_and(|last| last.c.is_whitespace()) {
            self.chars.pop();
        }
        let blanks = self.chars.iter().take_while(|c| c.c.is_whitespace()).count();
        self.chars.drain(..blanks);
        let end = match (self.chars.last(), &stdin) {
            (Some(last), _) => Position { line: last.at.line, column: last.at.column + 1 },
            (None, Some((at, _))) => *at,
            (None, None) => Position { line: 1, column: 1 },
        };
        Source { chars: self.chars, end, stdin }
    }
}
