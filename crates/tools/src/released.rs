//! Keeps released methods working under their old names. Live code doesn't call them.
//!
//! An inherent method must be in the crate that defines its type, so these can't move to the root package.
//! "The API boundary" in docs/internals/extending.md has the rules for released code.

use crate::tools::ToolOutput;

impl ToolOutput {
    #[deprecated(note = "renamed to `combined_output`")]
    pub fn said(&self) -> String {
        self.combined_output()
    }
}
