//! The `html!` macro: turns Yew's markup into a template and the calls that collect its values.
//!
//! `template.rs` in the parent crate describes the template format. Markup that this macro doesn't parse goes to Yew's
//! macro unchanged, so rare syntax still works and mistakes get Yew's error messages.

mod expand;
mod parse;

use parse::Node;
use proc_macro2::TokenStream;
use quote::quote;

/// Builds a virtual DOM, exactly like `yew::html!`.
#[proc_macro]
pub fn html(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let input = TokenStream::from(input);
    match syn::parse2(input.clone()) {
        Ok(root @ (Node::Element(_) | Node::Fragment(_) | Node::If(_))) => expand::root(&root).into(),
        _ => quote!(::yew::original_html! { #input }).into(),
    }
}
