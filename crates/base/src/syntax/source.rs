//! Splits a script into commands and notes.
//!
//! This step joins continued lines, removes comments, and extracts heredocs. Every character keeps its source position
//! so that later errors can point to it.

use super::error::{Error, Position};
use super::pasted;
use std::borrow::Cow;

/// The size limit for a script: far larger than any handwritten one, but small enough to read in one go.
pub const MAX_SCRIPT_BYTES: usize = 1 << 20;

/// A character and its source position.
#[derive(Clone, Copy, Debug)]
pub struct Char {
    pub c: char,
    pub at: Position,
}

/// A top-level element of a script.
#[derive(Clone, Debug)]
pub enum Item {
    /// A line of narration, which starts with `>`.
    Note {
        at: Position,
        /// The text after `>`.
        text: String,
    },
    Command(Source),
}

/// The source text of one command.
#[derive(Clone, Debug)]
pub struct Source {
    /// The characters, without surrounding whitespace or comments.
    pub chars: Vec<Char>,
    /// The position just after the last character.
    pub end: Position,
    /// The position of `<<` and the body of the heredoc.
    pub stdin: Option<(Position, String)>,
}

/// Quotes a word, if necessary, so that a script or a shell reads it as one word. Newlines become spaces.
pub fn quoted(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-./:=,".contains(c)) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\n', " ").replace('\'', r"'\''"))
}

/// Decodes a file as UTF-8, or as UTF-16 if it has a byte order mark, which some Windows editors write. Returns `None`
/// if the file isn't text.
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

/// Undoes what a terminal or an old editor did to a script file: colored lines, and lone CRs as line endings. A color
/// code elsewhere stays, because it may be part of a record.
pub fn repair_script(text: String) -> String {
    let (mut command, mut is_open) = (Continuation::default(), false);
    let is_colored = |line: &str| {
        let starts_command = !std::mem::replace(&mut is_open, command.continues_after(line));
        starts_command && line.split_whitespace().next().is_some_and(|word| word.contains("\u{1b}["))
    };
    if text.contains('\u{1b}') && text.lines().any(is_colored) {
        super::plain_text(&text)
    } else if text.split('\r').skip(1).any(|rest| !rest.starts_with('\n')) {
        normalize_line_endings(&text).into_owned()
    } else {
        text
    }
}

/// Splits a script into commands and notes.
pub fn read(text: &str) -> Result<Vec<Item>, Error> {
    let start = Position { line: 1, column: 1 };
    if text.len() > MAX_SCRIPT_BYTES {
        let message = format!("cannot read a script of {} bytes: the limit is {MAX_SCRIPT_BYTES}", text.len());
        return Err(Error::new(start, message));
    }
    let text = normalize_line_endings(text.strip_prefix('\u{feff}').unwrap_or(text));
    let mut reader = Reader { lines: text.split('\n').collect(), next: 0, is_incomplete: false };
    let mut items = Vec::new();
    while let Some(item) = reader.read_item()? {
        items.extend(item);
    }
    Ok(items)
}

/// Returns `true` if the command is incomplete: its last line ends with `\`, or its heredoc is still open. To ask
/// after every line, use [`Continuation`], which doesn't start over each time.
pub fn is_incomplete(text: &str) -> bool {
    let text = normalize_line_endings(text);
    let mut reader = Reader { lines: text.split('\n').collect(), next: 0, is_incomplete: false };
    while let Ok(Some(_)) = reader.read_item() {}
    reader.is_incomplete
}

/// Finds where commands end in text that arrives line by line. It reads each line only once.
#[derive(Default)]
pub struct Continuation {
    /// The command so far, if its last line ended with `\`.
    scan: Option<Scan>,
    /// The heredoc that is still open.
    heredoc: Option<Heredoc>,
}

impl Continuation {
    /// Takes the next line, without its `\n`. Returns `true` if the command continues after it.
    pub fn continues_after(&mut self, line: &str) -> bool {
        for line in line.strip_suffix('\r').unwrap_or(line).split('\r') {
            self.scan_line(line);
        }
        self.scan.is_some() || self.heredoc.is_some()
    }

    fn scan_line(&mut self, line: &str) {
        if self.heredoc.is_some() {
            self.heredoc.take_if(|heredoc| heredoc.content(line).is_none());
            return;
        }
        let rest = line.trim_start();
        if self.scan.is_none() && (is_blank(rest) || rest.starts_with('>') || is_input(rest)) {
            return;
        }
        let mut scan = self.scan.take().unwrap_or_else(|| Scan::new(line));
        match scan.scan_line(line, 1, true) {
            Ok(LineEnd::Continues) => self.scan = Some(scan),
            Ok(LineEnd::Command) => self.heredoc = scan.heredoc,
            Err(_) => {}
        }
    }
}

/// Returns `true` if a trimmed line has nothing but a prompt or a comment.
fn is_blank(line: &str) -> bool {
    matches!(pasted::without_prompt(line).chars().next(), None | Some('#'))
}

fn is_input(line: &str) -> bool {
    line.split(' ').next() == Some("input")
}

/// Converts Windows and classic Mac line endings to `\n`.
pub(super) fn normalize_line_endings(text: &str) -> Cow<'_, str> {
    match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n").into(),
        false => text.into(),
    }
}

struct Reader<'a> {
    lines: Vec<&'a str>,
    next: usize,
    /// The text ended in the middle of a command.
    is_incomplete: bool,
}

/// The scanner's state within one command.
#[derive(Default)]
struct Scan {
    chars: Vec<Char>,
    quote: Option<Char>,
    heredoc: Option<Heredoc>,
    /// This is a shell command, so it may have been pasted from a web page.
    is_shell_command: bool,
    /// The first line has been read.
    has_started: bool,
}

/// A heredoc's opening `<<END`.
struct Heredoc {
    at: Position,
    tag: String,
    /// `<<-END`, which strips leading tabs from the body.
    strips_tabs: bool,
}

impl Heredoc {
    /// Returns a line of the body, or `None` for the line that ends it.
    fn content<'a>(&self, line: &'a str) -> Option<&'a str> {
        let line = if self.strips_tabs { line.trim_start_matches('\t') } else { line };
        (line.trim_end() != self.tag).then_some(line)
    }
}

/// Whether a line ends its command or continues on the next line.
enum LineEnd {
    Command,
    Continues,
}

impl Reader<'_> {
    /// Reads the next item. Returns `Some(None)` for a blank line or a comment, and `None` at the end of the script.
    fn read_item(&mut self) -> Result<Option<Option<Item>>, Error> {
        let Some(line) = self.lines.get(self.next) else { return Ok(None) };
        let indent = line.chars().take_while(|c| c.is_whitespace()).count();
        let at = Position { line: self.next as u32 + 1, column: indent as u32 + 1 };
        let rest = line.trim_start();
        if is_blank(rest) {
            self.next += 1;
            return Ok(Some(None));
        }
        if let Some(note) = rest.strip_prefix('>') {
            self.next += 1;
            let text = note.strip_prefix(' ').unwrap_or(note).trim_end().to_owned();
            return Ok(Some(Some(Item::Note { at, text })));
        }
        if is_input(rest) {
            self.next += 1;
            return Ok(Some(Some(Item::Command(verbatim(rest, at)))));
        }
        self.read_command().map(|source| Some(Some(Item::Command(source))))
    }

    fn read_command(&mut self) -> Result<Source, Error> {
        let mut scan = Scan::new(self.lines[self.next]);
        loop {
            let (text, line) = (self.lines[self.next], self.next as u32 + 1);
            self.next += 1;
            match scan.scan_line(text, line, self.next == self.lines.len())? {
                LineEnd::Command => break,
                LineEnd::Continues if self.next < self.lines.len() => {}
                LineEnd::Continues => {
                    self.is_incomplete = true;
                    let at = Position { line, column: text.chars().count() as u32 };
                    return Err(Error::new(at, "expected another line after `\\`, found the end of the script"));
                }
            }
        }
        let stdin = match scan.heredoc.take() {
            Some(heredoc) => Some((heredoc.at, self.read_heredoc(&heredoc)?)),
            None => None,
        };
        Ok(scan.finish(stdin))
    }

    /// Reads a heredoc's body, up to the line that contains only `tag`.
    fn read_heredoc(&mut self, heredoc: &Heredoc) -> Result<String, Error> {
        let mut body = String::new();
        while let Some(line) = self.lines.get(self.next) {
            self.next += 1;
            let Some(line) = heredoc.content(line) else { return Ok(body) };
            body.push_str(line);
            body.push('\n');
        }
        self.is_incomplete = true;
        let Heredoc { at, tag, .. } = heredoc;
        Err(Error::new(*at, format!("missing end of `<<{tag}`: add a line that contains only `{tag}`")))
    }
}

/// Takes a line literally. It's input for a tool, so quotes, backslashes, and `#` have no special meaning.
fn verbatim(line: &str, at: Position) -> Source {
    let position = |column: usize| Position { column: at.column + column as u32, ..at };
    let chars: Vec<Char> = line.chars().enumerate().map(|(column, c)| Char { c, at: position(column) }).collect();
    Source { end: position(chars.len()), chars, stdin: None }
}

impl Scan {
    /// Starts a command whose first line is `first`.
    fn new(first: &str) -> Self {
        // A shell command can have `<<END` in the middle of its line, even after `at 12s`.
        let scheduled = first.trim_start().strip_prefix("at ").and_then(|rest| rest.trim_start().split_once(' '));
        let is_shell_command = pasted::is_for_shell(first)
            || scheduled.is_some_and(|(_, rest)| rest.contains("<<") && pasted::is_for_shell(rest));
        Self { is_shell_command, ..Self::default() }
    }

    /// Strips the prompt from a command's first line, or the indentation from a later one.
    fn without_margin<'a>(&mut self, line: &'a str) -> &'a str {
        let rest = line.trim_start();
        if !std::mem::replace(&mut self.has_started, true) {
            return pasted::without_prompt(rest);
        }
        if self.quote.is_some() || !self.chars.last().is_some_and(|last| last.c.is_whitespace()) {
            return line;
        }
        // A shell shows `> ` before a continuation line. Before a flag, it can't be meant as a redirection.
        let flag = rest.strip_prefix("> ").map(str::trim_start);
        flag.filter(|flag| self.is_shell_command && flag.starts_with('-')).unwrap_or(rest)
    }

    fn scan_line(&mut self, raw_line: &str, line: u32, is_last: bool) -> Result<LineEnd, Error> {
        let text: Vec<char> =
            raw_line.chars().map(|c| if self.is_shell_command { pasted::plain(c) } else { c }).collect();
        let mut i = text.len() - self.without_margin(raw_line).chars().count();
        while i < text.len() {
            let current = Char { c: text[i], at: Position { line, column: i as u32 + 1 } };
            let after = &text[i + 1..];
            match (self.quote, current.c) {
                (None, '#') if self.at_word_start() => break,
                (None, '<') if self.is_shell_command && after.starts_with(&['<', '<']) => {
                    // `<<<` starts a here-string, not a heredoc.
                    for n in 0..3 {
                        self.push(Char { c: '<', at: Position { line, column: (i + n) as u32 + 1 } })?;
                    }
                    i += 3;
                    continue;
                }
                (None, '<') if (self.is_shell_command || self.at_word_start()) && after.first() == Some(&'<') => {
                    i += self.read_heredoc_tag(current.at, after)?;
                    continue;
                }
                (None, '\\') if after.is_empty() => return Ok(LineEnd::Continues),
                (Some(Char { c: '"', .. }), '\\') if self.is_shell_command && after.is_empty() => {
                    return Ok(LineEnd::Continues);
                }
                (None, '\\') if self.is_shell_command && after.iter().all(|c| c.is_whitespace()) => {
                    return Ok(LineEnd::Continues);
                }
                (None, '\\') if after.iter().all(|c| c.is_whitespace()) => {
                    let message = "invalid whitespace after `\\`: remove it to continue the command on the next line";
                    return Err(Error::new(current.at, message));
                }
                (None, '\\') | (Some(Char { c: '"', .. }), '\\') if !after.is_empty() => {
                    self.push(current)?;
                    i += 1;
                    self.push(Char { c: text[i], at: Position { line, column: i as u32 + 1 } })?;
                    i += 1;
                    continue;
                }
                (None, c) if self.is_shell_command && self.at_word_start() && pasted::is_long_dash(c) => {
                    self.push(Char { c: '-', ..current })?;
                    self.push(Char { c: '-', ..current })?;
                    i += 1;
                    continue;
                }
                (None, '"' | '\'') => self.quote = Some(current),
                (Some(open), c) if open.c == c => self.quote = None,
                _ => {}
            }
            self.push(current)?;
            i += 1;
        }
        match self.quote {
            // As in a shell, a quoted string can span lines.
            Some(_) if self.is_shell_command && !is_last => {
                self.push(Char { c: '\n', at: Position { line, column: text.len() as u32 + 1 } })?;
                Ok(LineEnd::Continues)
            }
            Some(open) => {
                Err(Error::new(open.at, format!("missing closing quote: add {} before the end of the line", open.c)))
            }
            None => Ok(LineEnd::Command),
        }
    }

    fn push(&mut self, c: Char) -> Result<(), Error> {
        match &self.heredoc {
            Some(Heredoc { tag, .. }) if !self.is_shell_command && !c.c.is_whitespace() => Err(Error::new(
                c.at,
                format!("unexpected `{}` after `<<{tag}`: `<<{tag}` must come last in the command", c.c),
            )),
            Some(_) if !self.is_shell_command => Ok(()),
            _ => {
                self.chars.push(c);
                Ok(())
            }
        }
    }

    fn at_word_start(&self) -> bool {
        (self.heredoc.is_some() && !self.is_shell_command)
            || self.chars.last().is_none_or(|last| last.c.is_whitespace())
    }

    /// Reads `<<TAG`, whose first `<` is at `at`, and returns its length.
    fn read_heredoc_tag(&mut self, at: Position, after: &[char]) -> Result<usize, Error> {
        let strips_tabs = self.is_shell_command && after.get(1) == Some(&'-');
        let spaces =
            after[1..].iter().skip(usize::from(strips_tabs)).take_while(|c| self.is_shell_command && **c == ' ');
        let start = 1 + usize::from(strips_tabs) + spaces.count();
        // Shells allow a quoted tag, which turns off variable expansion.
        let is_quoted = after.get(start).filter(|c| self.is_shell_command && matches!(c, '"' | '\'')).is_some();
        let word = after[start + usize::from(is_quoted)..].iter();
        let tag: String = word.take_while(|c| c.is_ascii_alphanumeric() || **c == '_').collect();
        if tag.is_empty() {
            return Err(Error::new(
                at,
                "missing delimiter after `<<`: write `<<END`, then the text, then a line that contains only `END`",
            ));
        }
        if self.heredoc.is_some() {
            return Err(Error::new(
                at,
                format!("unexpected second heredoc `<<{tag}`: a command has only one standard input"),
            ));
        }
        let length = 1 + start + 2 * usize::from(is_quoted) + tag.len();
        self.heredoc = Some(Heredoc { at, tag, strips_tabs });
        Ok(length)
    }

    fn finish(mut self, stdin: Option<(Position, String)>) -> Source {
        while self.chars.last().is_some_and(|last| last.c.is_whitespace()) {
            self.chars.pop();
        }
        let indent = self.chars.iter().take_while(|c| c.c.is_whitespace()).count();
        self.chars.drain(..indent);
        let end = match (self.chars.last(), &stdin) {
            (Some(last), _) => Position { line: last.at.line, column: last.at.column + 1 },
            (None, Some((at, _))) => *at,
            (None, None) => Position { line: 1, column: 1 },
        };
        Source { chars: self.chars, end, stdin }
    }
}
