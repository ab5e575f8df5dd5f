//! Bring your config: the cluster of a `docker-compose.yml` or a `server.properties`, and what will go wrong with it.
//!
//! A file becomes a script, so whatever works on a script works on it: the gateway, the page, a link. On the way everything
//! in the file is either used, or named by its line. A [`Warning`] says what will go wrong with the real cluster, or what
//! could not be read. A note says where the simulated cluster differs from it.
//!
//! | file | holds |
//! |---|---|
//! | `yaml` | a YAML text as a tree with lines |
//! | `variables` | `${NAME:-default}` |
//! | `compose` | the services of a compose file: Kafka's nodes, and the others |
//! | `images` | how each image makes configs of its environment |
//! | `topics` | the topics that a file creates |
//! | `node` | one node with its settings, from either kind of file |
//! | `listeners` | a node's listeners, and what Kafka refuses in them |
//! | `settings` | the other settings: kept, removed from Kafka, or unknown |
//! | `cluster` | from nodes to a script |
//! | `checks` | what will go wrong in the cluster as a whole |
//! | `client` | what will go wrong for a client's properties |

mod checks;
mod client;
mod cluster;
mod compose;
mod images;
mod listeners;
mod node;
mod settings;
mod topics;
mod variables;
mod yaml;

pub use crate::base::syntax::FileKind;
pub use client::check_client;
pub use variables::{Variables, variables_of};

use crate::base::Sort;
use crate::script::{Error, Position};
use serde::Serialize;
use std::fmt;

/// No such file is longer, and the work on one grows faster than its length.
const MAX_BYTES: usize = 256 * 1024;

/// Something to know about a line of a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Warning {
    /// The line, from 1.
    pub line: u32,
    /// Further lines of which the same is true.
    pub also: Vec<u32>,
    /// What is so, as a sentence.
    pub message: String,
    /// Why that matters, and what helps.
    pub reason: String,
    /// The lesson that shows it.
    pub lesson: Option<&'static str>,
}

/// The message, the reason, further lines and the lesson.
impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.message, self.reason)?;
        if !self.also.is_empty() {
            write!(f, " The same in line{} {}.", if self.also.len() > 1 { "s" } else { "" }, listed(self.also.iter()))?;
        }
        self.lesson.map_or(Ok(()), |lesson| write!(f, " See lesson {lesson}."))
    }
}

/// All that there is to say about a file, in the order of its lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// What will go wrong, and what could not be read.
    pub warnings: Vec<Warning>,
    /// What is good to know, and where the simulation differs.
    pub notes: Vec<Warning>,
}

impl Report {
    fn warn(&mut self, line: u32, message: String, reason: &str, lesson: Option<&'static str>) {
        add(&mut self.warnings, Warning { line, also: Vec::new(), message, reason: reason.to_owned(), lesson });
    }

    fn note(&mut self, line: u32, message: String, reason: &str, lesson: Option<&'static str>) {
        add(&mut self.notes, Warning { line, also: Vec::new(), message, reason: reason.to_owned(), lesson });
    }

    /// Something in the file cannot be read, and is left out.
    fn not_understood(&mut self, line: u32, what: &str, reason: &str) {
        self.warn(line, format!("{what} is not understood, and is left out."), reason, None);
    }

    fn in_order(mut self) -> Self {
        for list in [&mut self.warnings, &mut self.notes] {
            list.order_by_key(|warning| warning.line);
        }
        self
    }
}

/// Brokers often have the same settings: what is true of each is said once.
fn add(list: &mut Vec<Warning>, new: Warning) {
    match list.iter_mut().find(|known| known.message == new.message) {
        Some(known) if known.line == new.line || known.also.contains(&new.line) => {}
        Some(known) => known.also.push(new.line),
        None => list.push(new),
    }
}

/// The cluster of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// What it is, as a sentence.
    pub summary: String,
    /// What there is to say about the file.
    pub report: Report,
    /// The script's title and its set-up lines.
    set_up: String,
    /// The set-up lines that put the gateway's brokers where the file has them on the host.
    on_host: String,
    /// The lines behind the set-up.
    commands: String,
}

impl Imported {
    /// Reads a compose file or a server's properties. `name` becomes the script's title.
    ///
    /// # Errors
    /// Why the text describes no cluster, and where.
    pub fn read(name: &str, text: &str, variables: Variables<'_>) -> Result<Self, Error> {
        if text.len() > MAX_BYTES {
            return Err(error(1, format!("a file of {} bytes; at most {MAX_BYTES} are read", text.len())));
        }
        let text = plain(text);
        let mut report = Report::default();
        let described = match FileKind::of(name, &text) {
            FileKind::Compose => compose::read(&text, variables, &mut report)?,
            FileKind::Server => node::of_properties(&text, &mut report)?,
            FileKind::Client => return Err(error(1, "these are a client's properties, and they describe no cluster")),
        };
        cluster::import(name, &described, report)
    }

    /// The cluster as a script.
    pub fn script(&self) -> String {
        format!("{}{}", self.set_up, self.commands)
    }

    /// The same for a gateway that listens at the ports which the file gives the brokers on the host.
    pub fn script_on_host(&self) -> String {
        format!("{}{}{}", self.set_up, self.on_host, self.commands)
    }
}

/// A text without a byte order mark, with the line ends of Unix, and with empty lines for the fences of Markdown.
fn plain(text: &str) -> String {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    text.split('\n').map(|line| if line.starts_with("```") { "" } else { line }).collect::<Vec<_>>().join("\n")
}

fn error(line: u32, message: impl Into<String>) -> Error {
    Error::new(Position { line, column: 1 }, message)
}

/// `a, b, c`.
fn listed(items: impl Iterator<Item = impl ToString>) -> String {
    items.map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

/// `1 broker`, `3 brokers`.
fn count(n: usize, what: &str) -> String {
    format!("{n} {what}{}", if n == 1 { "" } else { "s" })
}
