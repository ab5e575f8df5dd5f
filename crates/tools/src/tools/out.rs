//! Collects a tool's output.

use super::java::{log_time, padded};
use super::zookeeper_shell::EXITING;
use std::fmt::{Display, Write};

/// It warns about failed connections, which a tool retries.
pub(super) const NETWORK_LOGGER: &str = "org.apache.kafka.clients.NetworkClient";

/// A tool's output and exit status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ToolOutput {
    pub stdout: String,
    pub stderr: String,
    pub exit: i32,
}

impl ToolOutput {
    /// Returns stdout followed by stderr, for `expect error`.
    pub fn combined_output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    /// Returns the line that explains the failure: the last line of stdout, or else the first line of stderr, which may
    /// be followed by help and stack traces.
    pub fn reason(&self) -> &str {
        let is_text = |line: &&str| !line.trim().is_empty();
        // The ZooKeeper shell prints the reason last, just before it logs its exit.
        let mut errors = self.stderr.lines().rev();
        let shell_reason = errors.next().filter(|last| last.contains(EXITING)).and_then(|_| errors.next());
        let printed = shell_reason.or_else(|| self.stdout.lines().rfind(is_text));
        let error = || self.stderr.lines().filter(is_text).min_by_key(|line| line.contains(NETWORK_LOGGER));
        printed.or_else(error).unwrap_or("no output")
    }
}

/// A running tool's stdout and stderr.
#[derive(Debug, Default)]
pub(super) struct Out {
    pub(super) stdout: String,
    pub(super) stderr: String,
}

impl Out {
    /// `System.out.print`.
    pub(super) fn print(&mut self, text: impl Display) {
        let _ = write!(self.stdout, "{text}");
    }

    /// `System.out.println`.
    pub(super) fn line(&mut self, text: impl Display) {
        let _ = writeln!(self.stdout, "{text}");
    }

    /// Prints a table like `ToolsUtils.prettyPrintTable`. Each column is as wide as its widest cell and ends with a
    /// tab.
    pub(super) fn table<const N: usize>(&mut self, columns: &[&str; N], rows: &[[String; N]]) {
        let width = |column: usize| rows.iter().map(|row| row[column].len()).fold(columns[column].len(), usize::max);
        let widths: Vec<usize> = (0..N).map(width).collect();
        let mut print = |cells: Vec<&str>| {
            let padded = cells.iter().zip(&widths).map(|(cell, width)| padded(cell, *width) + "\t");
            self.line(padded.collect::<String>());
        };
        print(columns.to_vec());
        for row in rows.iter() {
            print(row.iter().map(String::as_str).collect());
        }
    }

    /// `System.err.print`.
    pub(super) fn error(&mut self, text: impl Display) {
        let _ = write!(self.stderr, "{text}");
    }

    /// `System.err.println`.
    pub(super) fn error_line(&mut self, text: impl Display) {
        let _ = writeln!(self.stderr, "{text}");
    }

    /// Writes a log line to stderr, with the timestamp and the logger's class.
    pub(super) fn log(&mut self, wall_clock_ms: i64, level: &str, text: impl Display, logger: &str) {
        let _ = writeln!(self.stderr, "[{}] {level} {text} ({logger})", log_time(wall_clock_ms));
    }
}
