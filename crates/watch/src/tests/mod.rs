//! Tests of `model` code that need a running engine.

mod additions;
mod captions;
mod completion;
mod cues;
mod faults;
mod gallery;
mod player;

mod terms;
mod waits;
