//! Keeps released methods working under their old names. Live code doesn't call them.

use crate::reports::{Experiment, Hit};
use crate::syntax::FileKind;
use crate::syntax::source::Continuation;

impl<B> Hit<B> {
    #[deprecated(note = "renamed to `message_without_stopping`")]
    pub fn in_passing(&self) -> String {
        self.message_without_stopping()
    }
}

impl Experiment {
    #[deprecated(note = "renamed to `to_script`")]
    pub fn written(&self) -> String {
        self.to_script()
    }
}

impl FileKind {
    #[deprecated(note = "renamed to `has_config_extension`")]
    pub fn is_named(name: &str) -> bool {
        Self::has_config_extension(name)
    }
}

impl Continuation {
    #[deprecated(note = "renamed to `continues_after`")]
    pub fn goes_on(&mut self, line: &str) -> bool {
        self.continues_after(line)
    }
}
