//! The script language: scenario files, golden tests, the page's terminal and command log are all lines of it.
//!
//! A script is lines, a line is a command as one would type it in a shell. [`Script::parse`] reads a whole script,
//! [`Line::parse`] one command that somebody types now; both come to the same values by the same grammar, and an error
//! names its line, its column, what was found there and what would be right.
//!
//! | file | holds |
//! |---|---|
//! | `source` | lines joined, comments gone, every character with its place |
//! | `cursor` | shell words and expression tokens |
//! | `grammar` | from words to statements |
//! | `built` | what the language has and this build has not |
//! | `pasted` | lines as people copy them from a tutorial |
//! | `shell` | lines with `\|`, `;`, `&&`, `<` and `>` around tools |
//! | `programs` | the small programs that such lines call: `grep`, `echo` |
//! | `files` | the files that they write and read |
//! | `tools` | Kafka's command-line tools, handed to [`crate::tools`] |
//! | `functions` | what expressions can ask for |
//! | `evaluate` | what an expression comes to in a world |
//! | `breakpoints` | what somebody waits for, and noticing it |
//! | `runner` | a script and its world, turn by turn |

mod ast;
mod breakpoints;
mod built;
mod cursor;
mod date;
mod evaluate;
mod expression;
mod functions;
mod grammar;
mod jq;
mod output;
mod programs;
mod runner;
mod shell;
mod streams;
mod tools;
mod verbs;
mod zookeeper;

use crate::base::syntax::{error, pasted, source};
pub use crate::tools::ToolOutput;
pub use ast::{Fault, Line, Named, Node, Pattern, Script, Stated, Statement};
pub use breakpoints::{BREAKPOINTS, BreakCommand, Breakpoint, Breakpoints, Hit};
pub use date::format_utc;
pub use error::{Error, Position};
pub use evaluate::Evaluated;
pub(crate) use evaluate::partitions;
pub use expression::{Comparison, Expression, ExpressionKind, Kind, Operator, Query, Value};
pub use functions::{FUNCTIONS, Function};
pub use output::{Origin, Output, Said, Summary};
pub use programs::Program;
pub use runner::{Chosen, Reply, Runner, Seen, Turn};
pub use shell::Pipeline;
pub use source::{MAX_SCRIPT_BYTES, goes_on, quoted, text_of_file};
pub use verbs::{VERBS, Verb};
pub use zookeeper::ZooKeeperQuery;
