//! Code that exists only so that programs written against a release keep compiling.
//!
//! Only the root crate's re-exports use it, and the page doesn't contain it. Deprecated methods aren't here, because a method has
//! to be in its type's crate, in the `released` module.

pub mod address;
pub mod hall;
pub mod layout;
pub mod link;
mod moved;
pub mod renamed;

pub use moved::Engine;
