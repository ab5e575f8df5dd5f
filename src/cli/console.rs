//! Writes to stdout and stderr. Only a terminal gets colors and wrapped lines, so a pipe gets the same text every time.

use super::Status;
use super::commands::MAX_WIDTH;
use anstream::ColorChoice;
use clap::builder::StyledStr;
use clap::builder::styling::{AnsiColor, Style};
use std::io::Write;

pub(super) const GOOD: Style = AnsiColor::Green.on_default().bold();
pub(super) const BAD: Style = AnsiColor::Red.on_default().bold();
pub(super) const WARNING: Style = AnsiColor::Yellow.on_default().bold();
pub(super) const STRONG: Style = Style::new().bold();
pub(super) const QUIET: Style = Style::new().dimmed();

/// What stdout and stderr can show. The default is a pipe.
#[derive(Clone, Copy, Default)]
pub(super) struct Screen {
    has_colored_out: bool,
    has_colored_err: bool,
    /// The number of columns to wrap stdout at.
    width: Option<usize>,
}

impl Screen {
    /// Asks the process's own streams. `NO_COLOR` and `CLICOLOR_FORCE` have their usual meanings.
    pub(super) fn of_process() -> Self {
        let columns = terminal_size::terminal_size_of(std::io::stdout()).map(|(columns, _)| usize::from(columns.0));
        Self {
            has_colored_out: anstream::stdout().current_choice() != ColorChoice::Never,
            has_colored_err: anstream::stderr().current_choice() != ColorChoice::Never,
            width: columns.map(|columns| columns.min(MAX_WIDTH)),
        }
    }

    pub(super) fn is_terminal(self) -> bool {
        self.has_colored_out || self.width.is_some()
    }

    /// Returns some text for stdout, in a style if there are colors.
    pub(super) fn paint(self, style: Style, text: &str) -> String {
        if self.has_colored_out { format!("{style}{text}{style:#}") } else { text.to_owned() }
    }

    /// Wraps each line of some prose for stdout.
    pub(super) fn wrap(self, text: &str) -> String {
        let Some(width) = self.width else { return text.to_owned() };
        text.lines().map(|line| wrap_line(line, width) + "\n").collect()
    }
}

/// Wraps a line. The rest of it lines up with its last column, which starts after a bullet or at least two spaces.
fn wrap_line(line: &str, width: usize) -> String {
    let after_spaces = line.rfind("  ").map_or(0, |at| at + 2);
    let start = after_spaces + if line[after_spaces..].starts_with("- ") { 2 } else { 0 };
    let (head, rest) = line.split_at(start);

    // A column that's too narrow for prose starts over on the left.
    let head_width = textwrap::core::display_width(head);
    let indent = " ".repeat(if head_width * 2 < width { head_width } else { 4 });
    let options = textwrap::Options::new(width).initial_indent(head).subsequent_indent(&indent);
    textwrap::fill(rest, options.break_words(false).word_splitter(textwrap::WordSplitter::NoHyphenation))
}

pub(super) struct Console<'a> {
    out: &'a mut dyn Write,
    err: &'a mut dyn Write,
    pub(super) screen: Screen,
    /// The error that ended writing to `out`, if any.
    write_error: Option<std::io::Error>,
}

impl<'a> Console<'a> {
    pub(super) fn new(out: &'a mut dyn Write, err: &'a mut dyn Write, screen: Screen) -> Self {
        Self { out, err, screen, write_error: None }
    }

    pub(super) fn out(&mut self, text: &str) {
        if self.write_error.is_none() {
            self.write_error = self.out.write_all(text.as_bytes()).and_then(|()| self.out.flush()).err();
        }
    }

    /// Prints text that can be wrapped, unlike a table, a script, or JSON.
    pub(super) fn prose(&mut self, text: &str) {
        self.out(&self.screen.wrap(text));
    }

    pub(super) fn help(&mut self, text: &StyledStr) {
        self.out(&if self.screen.has_colored_out { text.ansi().to_string() } else { text.to_string() });
    }

    pub(super) fn err(&mut self, text: &str) {
        // If even stderr fails, the exit status is all that's left.
        let _ = self.err.write_all(text.as_bytes()).and_then(|()| self.err.flush());
    }

    /// Prints why the script or the command line is invalid, and returns the status for that.
    pub(super) fn reject(&mut self, message: &str) -> Status {
        // A message starts with the program's name or a position in a file.
        match message.split_once(": ").filter(|_| self.screen.has_colored_err) {
            Some((source, problem)) => self.err(&format!("{BAD}{source}:{BAD:#} {problem}\n")),
            None => self.err(&format!("{message}\n")),
        }
        Status::Wrong
    }

    /// Like [`Self::reject`], for an error from clap. Without a command, that's the help.
    pub(super) fn reject_arguments(&mut self, error: &clap::Error) -> Status {
        let text = error.render();
        let text = if self.screen.has_colored_err { text.ansi().to_string() } else { text.to_string() };
        let is_error = error.kind() != clap::error::ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand;
        self.err(&if is_error { text.replacen("error:", "terrarium:", 1) } else { text });
        Status::Wrong
    }

    /// Returns the final exit status. A write error is a failure, unless the reader just closed the pipe, as `head`
    /// does.
    pub(super) fn finish(mut self, status: Status) -> Status {
        match self.write_error.take() {
            Some(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                self.reject(&format!("terrarium: cannot write the output: {error}"))
            }
            _ => status,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrapped_line_keeps_its_column() {
        let screen = Screen { has_colored_out: true, width: Some(26), ..Screen::default() };
        let text =
            format!("- one two three four five six\n\n  {}  seven eight nine ten eleven\n", screen.paint(BAD, "███"));
        let wrapped = anstream::adapter::strip_str(&screen.wrap(&text)).to_string();
        assert_eq!(wrapped, "- one two three four five\n  six\n\n  ███  seven eight nine\n       ten eleven\n");
        assert_eq!(Screen::default().wrap(&text), text);
    }
}
