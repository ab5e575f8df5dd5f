//! Runs build steps and commands, and prints each step's name, output, and duration.

use anyhow::{Context, Result, bail};
use std::io::{BufReader, Read};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

/// Prints a step's name, runs it, and prints how long it took.
pub fn step<T>(name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
    println!("=> {name}");
    let start = Instant::now();
    let value = work().with_context(|| name.to_owned())?;
    println!("   {:.1} s", start.elapsed().as_secs_f64());
    Ok(value)
}

/// Runs a command with its output on the terminal.
pub fn run(command: &mut Command) -> Result<()> {
    let status = command.status().with_context(|| format!("cannot start {}", command_line(command)))?;
    if !status.success() {
        bail!("{} failed ({status})", command_line(command));
    }
    Ok(())
}

/// Runs a command and returns its stdout. Its stderr goes to the terminal.
pub fn output(command: &mut Command) -> Result<String> {
    let output =
        command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot start {}", command_line(command)))?;
    if !output.status.success() {
        bail!("{} failed ({})", command_line(command), output.status);
    }
    String::from_utf8(output.stdout).with_context(|| format!("the output of {} is not UTF-8", command_line(command)))
}

/// The state of cargo's progress bar.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Progress {
    pub done: u32,
    pub total: u32,
    /// The crates that are being compiled, separated by commas.
    pub crates: String,
}

impl Progress {
    /// Parses a line such as `Building [=>  ] 12/200: bytes, serde`.
    fn parse(line: &str) -> Option<Self> {
        let (_bar, rest) = line.trim().strip_prefix("Building [")?.split_once("] ")?;
        let (counts, crates) = rest.split_once(": ").unwrap_or((rest, ""));
        let (done, total) = counts.trim().split_once('/')?;
        Some(Self { done: done.parse().ok()?, total: total.parse().ok()?, crates: crates.to_owned() })
    }
}

/// Runs a command with its stderr on the terminal. If it fails, the error includes the stderr too. If the command is
/// cargo, `on_progress` gets each update of its progress bar.
pub fn run_capturing_stderr(command: &mut Command, on_progress: &dyn Fn(Progress)) -> Result<()> {
    // By default, cargo hides the bar when stderr is a pipe.
    command.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", "120");
    command.env("CARGO_TERM_COLOR", "never").stderr(Stdio::piped());
    let mut child = command.spawn().with_context(|| format!("cannot start {}", command_line(command)))?;
    let stderr = child.stderr.take().context("cannot read the command's stderr")?;

    let mut captured = String::new();
    let mut line = Vec::new();
    for byte in BufReader::new(stderr).bytes().chain([Ok(b'\r')]) {
        let byte = byte?;
        line.push(byte);
        // The bar ends with a carriage return instead of a newline.
        if !matches!(byte, b'\r' | b'\n') {
            continue;
        }

        let text = String::from_utf8_lossy(&line);
        if let Some(progress) = Progress::parse(&text) {
            on_progress(progress);
        } else {
            let text = text.trim_end_matches(['\r', ' ']);
            eprint!("{text}");
            captured += text;
        }
        line.clear();
    }

    if !child.wait()?.success() {
        bail!("{}", captured.trim());
    }
    Ok(())
}

/// Silently runs a command such as `program --version`, and returns `true` if it succeeds.
pub fn succeeds(command: &mut Command) -> bool {
    command.stdout(Stdio::null()).stderr(Stdio::null()).status().is_ok_and(|status| status.success())
}

/// Formats a command as a user would type it, without its directory or environment.
fn command_line(command: &Command) -> String {
    let program = Path::new(command.get_program());
    let words = std::iter::once(program.file_name().unwrap_or(program.as_os_str())).chain(command.get_args());
    words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    const BAR: &str = "    Building [=>    ] 12/200: bytes, serde(build.rs)…   \r";

    #[test]
    fn reads_the_progress_bar() {
        let expected = Progress { done: 12, total: 200, crates: "bytes, serde(build.rs)…".into() };
        assert_eq!(Progress::parse(BAR), Some(expected));
        assert_eq!(Progress::parse("   Compiling bytes v1.12.1\n"), None);
    }

    #[test]
    fn cutting_any_part_out_of_the_bar_never_adds_progress() {
        for (start, _) in BAR.char_indices() {
            for (end, _) in BAR.char_indices().filter(|(end, _)| *end >= start) {
                let line = [&BAR[..start], &BAR[end..]].concat();
                assert!(Progress::parse(&line).is_none_or(|progress| progress.done <= 12), "{line}");
            }
        }
    }
}
