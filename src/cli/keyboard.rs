//! Reads terminal input: lines on stdin, EOF, and Ctrl+C.

#![expect(clippy::disallowed_methods, reason = "threads block on stdin and on signals")]

use std::io::{BufRead as _, IsTerminal as _};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum InputEvent {
    /// A line, without its line ending.
    Line(String),
    /// Ctrl+D, or the end of piped input.
    Eof,
    /// Ctrl+C.
    Interrupt,
}

/// Returns whether both stdin and stdout are terminals.
pub(super) fn is_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Passes each line and EOF to `handler` from a background thread, until `handler` returns `false`.
pub(super) fn on_input(mut handler: impl FnMut(InputEvent) -> bool + Send + 'static) {
    std::thread::spawn(move || {
        let mut stdin = std::io::stdin().lock();
        loop {
            let mut line = Vec::new();
            let is_eof = stdin.read_until(b'\n', &mut line).unwrap_or(0) == 0;
            let text = String::from_utf8_lossy(&line);
            let input =
                if is_eof { InputEvent::Eof } else { InputEvent::Line(text.trim_end_matches(['\n', '\r']).to_owned()) };
            // A terminal can still deliver input after Ctrl+D.
            if !handler(input) || (is_eof && !std::io::stdin().is_terminal()) {
                return;
            }
        }
    });
}

/// Calls `handler` on every Ctrl+C, and also on SIGTERM if `include_sigterm` is set.
///
/// # Errors
/// Fails if the handler can't be installed.
#[cfg(unix)]
pub(super) fn on_interrupt(include_sigterm: bool, mut handler: impl FnMut() + Send + 'static) -> Result<(), String> {
    use signal_hook::consts::{SIGINT, SIGTERM};
    let wanted = if include_sigterm { &[SIGINT, SIGTERM][..] } else { &[SIGINT] };
    let signals = signal_hook::iterator::Signals::new(wanted);
    let mut signals = signals.map_err(|error| format!("terrarium: cannot install the signal handler: {error}"))?;
    std::thread::spawn(move || {
        for _ in signals.forever() {
            handler();
        }
    });
    Ok(())
}

/// Calls `handler` on every Ctrl+C.
///
/// # Errors
/// Fails if the handler can't be installed.
#[cfg(windows)]
pub(super) fn on_interrupt(_include_sigterm: bool, handler: impl FnMut() + Send + 'static) -> Result<(), String> {
    ctrlc::set_handler(handler).map_err(|error| format!("terrarium: cannot install the Ctrl+C handler: {error}"))
}

#[cfg(not(any(unix, windows)))]
pub(super) fn on_interrupt(_include_sigterm: bool, _handler: impl FnMut() + Send + 'static) -> Result<(), String> {
    Ok(())
}
