//! Keeps released methods working under their old names. Live code doesn't call them.
//!
//! "The API boundary" in ARCHITECTURE.md has the rules for released code.

use crate::tools::ToolOutput;

impl ToolOutput {
    #[deprecated(note = "renamed to `combined_output`")]
    pub fn said(&self) -> String {
        self.combined_output()
    }
}
