//! Tests of `model` code that need lessons.

mod alternate_names;
pub(crate) mod course;
mod drafts;
mod lesson_links;
mod presenter_notes;
mod tours;
