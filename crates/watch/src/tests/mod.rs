//! Tests of `model` code that need a running engine.

mod additions;
mod alternate_names;
mod captions;
mod completion;
pub(crate) mod course;
mod cues;
mod drafts;
mod faults;
mod gallery;
mod lesson_links;
mod player;
mod presenter_notes;

mod terms;
mod tours;
mod waits;
