//! Runs build steps and commands, and prints each step's name, output, and duration.

use anyhow::{Context, Result, bail};
use std::io::{Read, Write};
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

/// Runs a command with its stderr on the terminal. If it fails, the error includes the stderr too.
pub fn run_capturing_stderr(command: &mut Command) -> Result<()> {
    let mut child =
        command.stderr(Stdio::piped()).spawn().with_context(|| format!("cannot start {}", command_line(command)))?;
    let mut errors = child.stderr.take().context("cannot read the command's stderr")?;
    let mut captured = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        let read = errors.read(&mut buffer)?;
        if read == 0 {
            break;
        }
        std::io::stderr().write_all(&buffer[..read])?;
        captured.extend_from_slice(&buffer[..read]);
    }
    if !child.wait()?.success() {
        bail!("{}", String::from_utf8_lossy(&captured).trim());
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
