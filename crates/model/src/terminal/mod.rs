//! What the terminal does while the user types.

mod changes;
mod complete;
mod help;

mod command_kind;
mod vocabulary;
pub use changes::changes;
pub use command_kind::CommandKind;
pub use complete::{Completion, Completions, complete, is_command, reads_lines, tool_called};
pub use vocabulary::{Usage, Vocabulary};
