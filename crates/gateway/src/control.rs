//! A control port connection: reads commands, and writes one JSON line for each, in order.
//!
//! The next command is read only after the previous response has been written, which limits the memory per connection.
//! A connection that starts with an HTTP request is closed, so that web pages can't send commands.

use crate::response::{Answer, Refusal, answer_line, printed_line};
use crate::script::{Continuation, MAX_SCRIPT_BYTES};
use std::io::{self, Read, Write};

pub(crate) struct ControlConnection<T> {
    stream: T,
    commands: CommandSplitter,
    unsent: Vec<u8>,
    /// The socket may have more data to read.
    pub(crate) is_readable: bool,
    /// A command is awaiting its response, so the next command has to wait.
    pub(crate) is_awaiting_response: bool,
    /// The client has used `stream`. From then on, `input` and `interrupt` get no response.
    pub(crate) is_streaming: bool,
    /// Its skip was canceled, which also cancels the commands that were sent along with it.
    pub(crate) is_canceled: bool,
    /// The connection is in the driver's queue.
    pub(crate) is_queued: bool,
}

/// The result of reading from a control connection.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ControlInput {
    Command(String),
    /// Input that can't be a command.
    Rejected(Refusal),
    /// No complete command yet.
    Incomplete,
    /// The client closed the connection, or it broke.
    Closed,
    /// A command that exceeds the maximum script size.
    TooLong,
    /// An HTTP or HTTPS request. Any web page can make a browser send one here, with commands in its body.
    Http,
}

impl<T: Read + Write> ControlConnection<T> {
    pub(crate) fn new(stream: T) -> Self {
        Self {
            stream,
            commands: CommandSplitter::default(),
            unsent: Vec::new(),
            is_readable: true,
            is_awaiting_response: false,
            is_streaming: false,
            is_canceled: false,
            is_queued: false,
        }
    }

    pub(crate) fn queue_response(&mut self, answer: &Result<Answer, Refusal>) {
        self.queue_response_line(&answer_line(answer));
    }

    pub(crate) fn queue_response_line(&mut self, line: &str) {
        self.is_awaiting_response = false;
        self.unsent.extend_from_slice(line.as_bytes());
    }

    /// Queues a running command's output.
    pub(crate) fn queue_output(&mut self, out: &str, err: &str) {
        self.unsent.extend_from_slice(printed_line(out, err).as_bytes());
    }

    /// Returns whether all responses have been written. The next command isn't read until they have.
    pub(crate) fn is_flushed(&self) -> bool {
        self.unsent.is_empty()
    }

    /// Writes as much as the socket accepts.
    ///
    /// # Errors
    /// Fails if the connection is broken.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        while !self.unsent.is_empty() {
            match self.stream.write(&self.unsent) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(n) => {
                    self.unsent.drain(..n);
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Reads the next command, using `scratch` as the read buffer.
    pub(crate) fn next_command(&mut self, scratch: &mut [u8]) -> ControlInput {
        loop {
            if self.commands.is_at_first_line() && looks_like_http(self.commands.pending()) {
                return ControlInput::Http;
            }
            let command = self.commands.take();
            self.is_canceled &= command.is_some();
            if self.is_canceled {
                return ControlInput::Rejected(Refusal::new("the skip before this command was canceled"));
            }
            if let Some(command) = command {
                return command.map_or_else(ControlInput::Rejected, ControlInput::Command);
            }
            if self.commands.pending().len() > MAX_SCRIPT_BYTES {
                return ControlInput::TooLong;
            }
            if !self.is_readable {
                return ControlInput::Incomplete;
            }
            match self.stream.read(scratch) {
                Ok(0) if self.commands.pending().is_empty() => return ControlInput::Closed,
                Ok(0) if self.commands.pending().ends_with(b"\n") => return self.commands.finish(),
                // Treat EOF as the end of the last line.
                Ok(0) => self.commands.extend(b"\n"),
                Ok(n) => self.commands.extend(&scratch[..n]),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.is_readable = false,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(_) => return ControlInput::Closed,
            }
        }
    }
}

/// Returns whether `buffer` starts with an HTTP request line, a `Host` header, or a TLS handshake. No command starts that
/// way.
///
/// Only the first line of a command is checked, so a heredoc or `input` can still carry HTTP text as data.
fn looks_like_http(buffer: &[u8]) -> bool {
    const TLS_HANDSHAKE: [u8; 2] = [0x16, 0x03];
    let line = buffer.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii();
    let mut words = line.split(|byte| *byte == b' ');
    let first = words.next().unwrap_or_default();
    let is_method = first.iter().all(u8::is_ascii_uppercase);
    let is_request_line = is_method && words.any(|word| word.starts_with(b"/") || word.starts_with(b"HTTP/"));
    let is_host_header = line.get(..5).is_some_and(|name| name.eq_ignore_ascii_case(b"host:"));
    is_request_line || is_host_header || buffer.starts_with(&TLS_HANDSHAKE)
}

/// Removes the first complete command from `buffer`: one line, or several if it continues. Blank lines and comments count
/// as no-op commands, so every line gets a response. Invalid UTF-8 is rejected rather than decoded lossily.
pub fn take_command(buffer: &mut Vec<u8>) -> Option<Result<String, Refusal>> {
    let mut commands = CommandSplitter { buffer: std::mem::take(buffer), ..CommandSplitter::default() };
    let command = commands.take();
    commands.buffer.drain(..commands.start);
    *buffer = commands.buffer;
    command
}

/// Splits incoming bytes into commands, like [`take_command`]. It remembers how far it has looked, so the time that a
/// command takes is proportional to its length, however it arrives.
#[derive(Default)]
pub struct CommandSplitter {
    buffer: Vec<u8>,
    /// Where the current command starts.
    start: usize,
    /// Where its current line starts.
    line_start: usize,
    /// How far that line has been searched for a newline.
    searched: usize,
    continuation: Continuation,
}

impl CommandSplitter {
    /// Adds the bytes that just arrived.
    pub fn extend(&mut self, bytes: &[u8]) {
        let taken = std::mem::take(&mut self.start);
        self.buffer.drain(..taken);
        self.line_start -= taken;
        self.searched -= taken;
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the bytes that haven't been taken as commands yet.
    pub fn pending(&self) -> &[u8] {
        &self.buffer[self.start..]
    }

    fn is_at_first_line(&self) -> bool {
        self.line_start == self.start
    }

    /// Removes the first complete command.
    pub fn take(&mut self) -> Option<Result<String, Refusal>> {
        while let Some(length) = self.buffer[self.searched..].iter().position(|byte| *byte == b'\n') {
            let (line, end) = (self.line_start, self.searched + length);
            self.line_start = end + 1;
            self.searched = end + 1;
            let command = match std::str::from_utf8(&self.buffer[line..end]) {
                Ok(text) if self.continuation.continues_after(text) => continue,
                Ok(_) => Ok(String::from_utf8_lossy(&self.buffer[self.start..end]).into_owned()),
                Err(error) => {
                    let before = String::from_utf8_lossy(&self.buffer[line..line + error.valid_up_to()]);
                    Err(Refusal {
                        message: "this line is not UTF-8 text".into(),
                        column: before.chars().count() as u32 + 1,
                    })
                }
            };
            self.start = end + 1;
            self.continuation = Continuation::default();
            return Some(command);
        }
        self.searched = self.buffer.len();
        None
    }

    /// Returns the unfinished command at the end of the input, so that the parser can say what's missing.
    fn finish(&mut self) -> ControlInput {
        ControlInput::Command(String::from_utf8_lossy(std::mem::take(self).pending()).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_end_at_a_newline_unless_continued() {
        let mut buffer = b"status\r\n\n# nothing\nrun \\\n  9s\nkafka-x.sh <<END\na\nEND\nshow ti".to_vec();
        let mut commands = Vec::new();
        while let Some(command) = take_command(&mut buffer) {
            commands.push(command.expect("text"));
        }
        assert_eq!(commands, ["status\r", "", "# nothing", "run \\\n  9s", "kafka-x.sh <<END\na\nEND"]);
        assert_eq!(buffer, b"show ti");
    }

    #[test]
    fn rejects_invalid_utf8_and_reads_the_next_line() {
        let mut buffer = b"send p1 value=caf\xe9\nstatus\n".to_vec();
        let refusal = take_command(&mut buffer).expect("a line").expect_err("it is Latin-1");
        assert_eq!((refusal.message.as_str(), refusal.column), ("this line is not UTF-8 text", 18));
        assert_eq!(take_command(&mut buffer), Some(Ok("status".into())));
        assert_eq!(take_command(&mut buffer), None);
    }
}
