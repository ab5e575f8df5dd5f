//! `terrarium tool`: runs a Kafka tool against a gateway's cluster. Also writes the wrapper scripts that call it.

#![expect(
    clippy::disallowed_methods,
    reason = "tools read the files in their arguments, and wrapper scripts are written to disk"
)]
#![expect(clippy::disallowed_types, reason = "the gateway's control port is a socket")]

use super::arguments::ToolArguments;
use super::keyboard::{self, InputEvent};
use super::{Console, Status};
use crate::script::quoted;
use serde_json::Value;
use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::path::Path;

/// The server start scripts that tutorials also run, even though the gateway's cluster is already up.
const SERVER_START_SCRIPTS: [&str; 2] = ["kafka-server-start", "zookeeper-server-start"];

/// The text after the binary's path in every wrapper script. It distinguishes the wrappers from Kafka's real scripts.
const WRAPPER_MARKER: &str = " tool --control ";

/// The maximum size of a file sent to the gateway, in bytes.
const MAX_FILE_BYTES: u64 = 512 << 10;

pub(super) fn run(arguments: &ToolArguments, console: &mut Console<'_>) -> Status {
    try_run(arguments, console).unwrap_or_else(|message| console.reject(&message))
}

fn try_run(arguments: &ToolArguments, console: &mut Console<'_>) -> Result<Status, String> {
    let address = arguments.control;
    let connection_error = |error: std::io::Error| format!("terrarium: cannot reach the gateway at {address}: {error}");
    let mut socket = TcpStream::connect(address).map_err(connection_error)?;
    let mut responses = BufReader::new(socket.try_clone().map_err(connection_error)?).lines();
    let mut next_response = || -> Result<Value, String> {
        let line = responses.next().ok_or("terrarium: the gateway has stopped")?.map_err(connection_error)?;
        serde_json::from_str(&line)
            .map_err(|error| format!("terrarium: {address} is not a gateway's control port: {error}"))
    };
    for path in file_arguments(&arguments.words) {
        let text = std::fs::read_to_string(path).map_err(|error| format!("terrarium: {path}: {error}"))?;
        socket
            .write_all(with_heredoc(&format!("cat > {}", quoted(path)), &text).as_bytes())
            .map_err(connection_error)?;
        next_response()?;
    }
    let command = arguments.words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ");
    let mut command = format!("stream {command}\n");
    if arguments.words.iter().any(|word| word.ends_with("/dev/stdin")) {
        let mut text = String::new();
        std::io::stdin().read_to_string(&mut text).map_err(|error| format!("terrarium: standard input: {error}"))?;
        command = with_heredoc(command.trim_end(), &text);
    }
    socket.write_all(command.as_bytes()).map_err(connection_error)?;
    let is_shell = arguments.words[0].contains("zookeeper-shell") && arguments.words.len() == 2;
    forward_input(&socket, is_shell || arguments.words[0].contains("kafka-console-producer"))
        .map_err(connection_error)?;
    loop {
        let response = next_response()?;
        let text = |part: &Value, name: &str| part[name].as_str().unwrap_or_default().to_owned();
        if let Some(message) = response["error"]["message"].as_str() {
            return Err(message.to_owned());
        }
        let (printed, result) = (&response["printed"], &response["ok"]);
        let part = if result.is_object() { result } else { printed };
        console.out(&text(part, "out"));
        console.err(&text(part, "err"));
        if result.is_object() {
            return Ok(if result["exit"].as_i64().unwrap_or(0) == 0 { Status::Good } else { Status::Failed });
        }
    }
}

/// Forwards Ctrl+C, and also stdin if the tool reads it.
fn forward_input(socket: &TcpStream, reads_stdin: bool) -> std::io::Result<()> {
    let (mut interrupts, mut lines) = (socket.try_clone()?, socket.try_clone()?);
    let mut was_interrupted = false;
    // A second Ctrl+C disconnects without waiting for the tool's final output.
    let handle_interrupt = move || {
        let _ = match std::mem::replace(&mut was_interrupted, true) {
            false => interrupts.write_all(b"interrupt\n"),
            true => interrupts.shutdown(Shutdown::Both),
        };
    };
    // If this fails, Ctrl+C kills the process, and the closed connection still stops the tool.
    let _ = keyboard::on_interrupt(false, handle_interrupt);
    if !reads_stdin {
        return Ok(());
    }
    let prompt = if keyboard::is_terminal() { ">" } else { "" };
    let show_prompt =
        move || drop(std::io::stdout().write_all(prompt.as_bytes()).and_then(|()| std::io::stdout().flush()));
    show_prompt();
    keyboard::on_input(move |input| {
        let InputEvent::Line(line) = input else {
            let _ = lines.write_all(b"input --end\n");
            return false;
        };
        let is_sent = lines.write_all(format!("input {line}\n").as_bytes()).is_ok();
        show_prompt();
        is_sent
    });
    Ok(())
}

/// Returns the files named in the arguments, as `FILE` or `--option=FILE`.
fn file_arguments(words: &[String]) -> impl Iterator<Item = &str> {
    let names = words[1..].iter().flat_map(|word| [Some(word.as_str()), word.split_once('=').map(|(_, value)| value)]);
    let is_file =
        |name: &&str| std::fs::metadata(name).is_ok_and(|file| file.is_file() && file.len() <= MAX_FILE_BYTES);
    names.flatten().filter(is_file)
}

fn with_heredoc(command: &str, text: &str) -> String {
    let mut delimiter = "END".to_owned();
    while text.lines().any(|line| line.trim_end() == delimiter) {
        delimiter.push('_');
    }
    let line_end = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    format!("{command} <<{delimiter}\n{text}{line_end}{delimiter}\n")
}

/// Writes wrapper scripts, named after Kafka's tools, that run against the gateway at `control`.
///
/// # Errors
/// Fails if the directory isn't writable or contains Kafka's real scripts.
pub(super) fn write_wrappers(directory: &Path, control: SocketAddr) -> Result<(), String> {
    let program = std::env::current_exe()
        .map_err(|error| format!("terrarium: cannot find the path of this executable: {error}"))?;
    let write_error = |error: std::io::Error| format!("terrarium: cannot write to {}: {error}", directory.display());
    std::fs::create_dir_all(directory).map_err(write_error)?;
    for name in crate::tools::names().chain(SERVER_START_SCRIPTS) {
        let file = if cfg!(windows) { format!("{name}.bat") } else { format!("{name}.sh") };
        let path = directory.join(&file);
        if std::fs::read_to_string(&path).is_ok_and(|text| !text.contains(WRAPPER_MARKER)) {
            return Err(format!("terrarium: cannot overwrite {} because terrarium didn't create it", path.display()));
        }
        let mut text = String::new();
        let program = program.display().to_string();
        let _ = match cfg!(windows) {
            true => write!(text, "@\"{program}\"{WRAPPER_MARKER}{control} {name}.sh %*\r\n"),
            false => write!(text, "#!/bin/sh\nexec {}{WRAPPER_MARKER}{control} {name}.sh \"$@\"\n", quoted(&program)),
        };
        std::fs::write(&path, text).map_err(write_error)?;
        make_executable(&path).map_err(write_error)?;
    }
    Ok(())
}

#[cfg(unix)]
fn make_executable(path: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755))
}

#[cfg(not(unix))]
fn make_executable(_path: &Path) -> std::io::Result<()> {
    Ok(())
}
