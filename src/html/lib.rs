//! Yew, with an `html!` macro that generates less code. The page imports this crate under the name `yew`.
//!
//! Yew's macro expands each element into the code that builds it, which is a lot to download for thousands of
//! elements. This one takes the same syntax and builds the same virtual DOM, but it expands into a template string and
//! one call for each expression. `same_as_yew.rs` compares the two macros.

mod template;
mod values;

pub use terrarium_html_macro::html;
pub use values::Values;
/// Yew's macro, which ours falls back to.
pub use yew::macros::html as original_html;
pub use yew::*;

/// Yew's prelude, with our macro.
pub mod prelude {
    pub use terrarium_html_macro::html;
    pub use yew::prelude::*;
}
