//! Accepts a gateway's commands on stdin, just like the control port, and implements `--until-eof`.

#![expect(clippy::disallowed_methods, reason = "threads block on stdin, and watch the parent process")]

use crate::cli::Status;
use crate::gateway::{Commander, Refusal, answer_line};
use std::io::{BufRead as _, Write as _};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use terrarium_gateway::CommandSplitter;

/// How many commands are read ahead. That reveals the end of the input during a long command.
const READ_AHEAD: usize = 1_000;

const PARENT_CHECK_INTERVAL: Duration = Duration::from_millis(100);

type Command = Result<String, Refusal>;

pub(super) struct Stdin {
    commands: Receiver<Command>,
    until_eof: bool,
    /// Set once the gateway has run its script.
    gateway: Arc<OnceLock<Commander>>,
}

impl Stdin {
    /// Starts reading. With `until_eof`, the remaining commands still run after the end, unless the parent process dies.
    pub(super) fn start_reading(until_eof: bool) -> Self {
        let (sender, commands) = sync_channel(READ_AHEAD);
        let stdin = Self { commands, until_eof, gateway: Arc::default() };
        let (gateway, parent) = (stdin.gateway.clone(), parent_id());
        std::thread::spawn(move || {
            read_commands(sender);
            if !until_eof || parent.is_none() {
                return;
            }
            while parent_id() == parent {
                std::thread::sleep(PARENT_CHECK_INTERVAL);
            }
            match gateway.get() {
                Some(gateway) => gateway.stop(),
                None => std::process::exit(Status::Wrong as i32),
            }
        });
        stdin
    }

    /// Starts running the commands. Returns a function that waits for the current command's response to be printed.
    pub(super) fn run_commands(self, commander: Commander) -> impl FnOnce() {
        self.gateway.get_or_init(|| commander.clone());
        let responding = Arc::new(Mutex::new(()));
        let last_response = responding.clone();

        std::thread::spawn(move || {
            for command in self.commands {
                let _responding = responding.lock();
                let response = answer_line(&command.and_then(|line| commander.command(&line)));
                // It's fine if nothing is reading the responses.
                let _ = std::io::stdout().write_all(response.as_bytes());
            }
            if self.until_eof {
                commander.stop();
            }
        });

        // Never unlock it, so that no response follows the `stopped` line.
        move || std::mem::forget(last_response.lock())
    }
}

fn read_commands(sender: SyncSender<Command>) {
    let (mut stdin, mut buffer, mut is_open) = (std::io::stdin().lock(), CommandSplitter::default(), true);
    while is_open {
        let mut line = Vec::new();
        is_open = stdin.read_until(b'\n', &mut line).is_ok_and(|n| n > 0);
        buffer.extend(&line);
        if !is_open && !buffer.pending().is_empty() {
            // Treat EOF as the end of the last line.
            buffer.extend(b"\n");
        }
        while let Some(command) = buffer.take() {
            is_open &= sender.send(command).is_ok();
        }
    }
}

/// Returns the parent's process ID, on systems where it changes when the parent dies.
fn parent_id() -> Option<u32> {
    #[cfg(unix)]
    return Some(std::os::unix::process::parent_id());
    #[cfg(not(unix))]
    None
}
