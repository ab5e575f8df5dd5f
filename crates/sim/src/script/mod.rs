//! The script language, used by scenario files, golden tests, and the page's terminal and command log.
//!
//! Each line of a script is a shell-style command. [`Script::parse`] parses a whole script, and [`Line::parse`] parses
//! one typed command. Both use the same grammar and produce the same values. Every error gives the line, the column,
//! what was found, and what was expected.
//!
//! | Module | Purpose |
//! |---|---|
//! | `source` | Joins lines, removes comments, and tracks each character's position |
//! | `cursor` | Scans shell words and expression tokens |
//! | `grammar` | Parses words into statements |
//! | `unsimulated` | Reports features that aren't simulated |
//! | `pasted` | Handles lines pasted from tutorials |
//! | `transcript` | Separates a script's commands from pasted records and output |
//! | `tutorial` | Reads a whole tutorial, and skips what can't run |
//! | `shell` | Parses `\|`, `;`, `&&`, `<`, and `>` around tools |
//! | `docker` | Parses commands such as `docker stop` |
//! | `shell_utilities` | Implements shell utilities such as `grep` and `echo` |
//! | `tools` | Passes Kafka's command-line tools to [`crate::tools`] |
//! | `functions` | Lists the functions that expressions can call |
//! | `evaluate` | Evaluates expressions |
//! | `coverage` | Reports what can't be measured, such as a real consumer's work |
//! | `classify` | Says what a statement affects |
//! | `event_details` | Looks up a trace event's statement |
//! | `breakpoints` | Defines breakpoints and detects hits |
//! | `runner` | Runs a script and its simulation, one turn at a time |

mod access;
mod ast;
mod breakpoints;
mod classify;
mod coverage;
mod cursor;
mod date;
mod docker;
mod evaluate;
mod event_details;
mod expression;
mod extended;
mod functions;
mod grammar;
mod jq;
mod logs;
mod output;
mod overrides;
mod real_clients;
mod runner;
mod shares;
mod shell;
mod shell_utilities;
pub(crate) mod size;
mod streams;
mod tools;
mod transcript;
mod tutorial;
mod unsimulated;
mod verbs;
mod zookeeper;

use crate::base::syntax::{error, pasted, source};
pub use crate::tools::ToolOutput;
pub(crate) use access::changes_cluster_config;
pub use access::{Access, access};
pub use ast::{
    ExplicitSettings, Fault, Line, LocatedNode, Node, Pattern, Roll, Script, SetupTarget, Statement, TypedLine,
};
pub use breakpoints::{BREAKPOINTS, BreakCommand, Breakpoint, Breakpoints, Hit};
pub use classify::{Target, targets};
pub use coverage::{coverage_notes, expression_note, records_on_stopped_brokers, unchecked_reason};
pub use date::format_utc;
pub use error::{Error, Position};
pub use evaluate::Evaluated;
pub(crate) use event_details::command_line;
pub use event_details::{EventDetails, statement_of};
pub use expression::{Comparison, Expression, ExpressionKind, Kind, Operator, Query, Value};
pub use functions::{FUNCTIONS, Function, all_functions};
pub(crate) use grammar::{DEFAULT_RUN_UNTIL_TIMEOUT, MAX_ACCURATE_WORK};
pub use output::{CommandResult, Origin, Output, Summary};
pub(crate) use runner::brief_why_text;
pub use runner::{NodeChoice, ReadOffsets, Reply, Runner, Turn, group_restarts, why_text, why_text_with_bars};
pub use shares::ShareQuery;
pub use shell::{Pipeline, is_omitted, only_reads_text, with_heredoc};
pub use shell_utilities::Program;
pub use source::{Continuation, MAX_SCRIPT_BYTES, is_incomplete, quoted, text_of_file};
pub use tutorial::is_tutorial;
pub use verbs::{VERBS, Verb};
pub use zookeeper::ZooKeeperQuery;
