//! Exports a session as files for a real Kafka cluster in Docker, or as a test against the gateway.
//!
//! Anything that has no equivalent stays in the file as a comment that says why. A session may come from an untrusted
//! link, so its text must reach a shell or a program only as a quoted word or a comment.
//!
//! | Module | Produces |
//! |---|---|
//! | `compose` | The cluster as a Compose file for the Apache Kafka image |
//! | `history` | The session's commands and their times, from a replay |
//! | `shell` | Those commands as a script that uses Kafka's tools and Docker |
//! | `test` | A script for `terrarium gateway`, and a test that drives it |

mod compose;
mod history;
mod shell;
mod test;

use crate::base::Json;
use crate::session::Session;
use terrarium_model::link::{File, Format};

/// Replays a session up to its current position and returns the exported files.
pub fn export(session: &Session, format: Format) -> Vec<File> {
    let files = match format {
        Format::Docker => {
            [("session.sh", shell::script(session)), ("docker-compose.yml", compose::compose_file(session.world()))]
        }
        language => test::files(session, language),
    };
    files.into_iter().map(|(name, text)| File { name: name.to_owned(), text }).collect()
}

/// Formats text as comment lines that start with `prefix`.
fn comment(prefix: &str, text: &str) -> String {
    // Languages disagree on which characters end a line, so split on all of them.
    let lines = text.trim_end().split(|c: char| (c.is_control() && c != '\t') || matches!(c, '\u{2028}' | '\u{2029}'));
    lines.map(|line| format!("{prefix} {}\n", escape_invisible(line))).collect()
}

/// Formats text as a string literal that is valid in YAML and in every test language.
fn literal(text: &str) -> String {
    escape_invisible(&Json::from(text).to_string())
}

/// Escapes the invisible characters that a source file can't contain. For example, Go rejects a byte order mark.
fn escape_invisible(text: &str) -> String {
    let escape = |c: char| match c {
        '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
            format!("\\u{:04X}", c as u32)
        }
        c => c.into(),
    };
    text.chars().map(escape).collect()
}

/// Returns the comment for a command that can't be exported.
fn not_exported_comment(prefix: &str, command: &str, reason: &str) -> String {
    comment(prefix, &format!("Not exported ({reason}): {command}"))
}
