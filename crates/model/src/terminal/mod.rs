//! What the terminal does while the user types.

mod changes;
mod complete;
mod help;

mod time_command;
mod vocabulary;
pub use changes::changes;
pub use complete::{Completion, Completions, complete, is_command, reads_lines, tool_called};
pub use time_command::TimeCommand;
pub use vocabulary::{Usage, Vocabulary};
