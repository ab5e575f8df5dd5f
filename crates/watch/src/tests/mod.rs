//! Tests of `model` code that need a running engine.

mod additions;
mod captions;
mod completion;
pub(crate) mod course;
mod cues;
mod drafts;
mod faults;
mod gallery;
mod lesson_links;
mod alternate_names;
mod presenter_notes;
mod player;

mod terms;
mod tours;
mod waits;
