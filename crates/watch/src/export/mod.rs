//! Take it home: a session as files for a real Kafka in Docker, or as a test against the gateway.
//!
//! Whatever has no equal there stays in the file as a comment that says why. A session may come from a stranger's link, so
//! nothing of it reaches a shell or a program except as a quoted word or as a comment.
//!
//! | file | holds |
//! |---|---|
//! | `compose` | the cluster as a compose file for Apache's image |
//! | `history` | what was done, and when, from a replay |
//! | `shell` | that as a script of Kafka's tools and Docker's commands |
//! | `test` | a script for `terrarium gateway`, and a test around it |

mod compose;
mod history;
mod shell;
mod test;

use crate::session::Session;
use terrarium_model::link::{File, Format};

/// A session up to where it stands, as files. This replays it.
pub fn export(session: &Session, format: Format) -> Vec<File> {
    let files = match format {
        Format::Docker => {
            [("session.sh", shell::script(session)), ("docker-compose.yml", compose::file(session.world()))]
        }
        language => test::files(session, language),
    };
    files.into_iter().map(|(name, text)| File { name: name.to_owned(), text }).collect()
}

/// A text as lines of comment that begin with `mark`.
fn comment(mark: &str, text: &str) -> String {
    // Some languages end a line at more characters than others do.
    let lines = text.trim_end().split(|c: char| (c.is_control() && c != '\t') || matches!(c, '\u{2028}' | '\u{2029}'));
    lines.map(|line| format!("{mark} {line}\n")).collect()
}

/// The comment for a command that cannot be exported.
fn left_out(mark: &str, command: &str, why: &str) -> String {
    comment(mark, &format!("Not exported ({why}): {command}"))
}
