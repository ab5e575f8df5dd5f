//! Icons: one sprite, referred to by name.

use gloo::utils::document;
use yew::prelude::*;

thread_local! {
    /// The sprite's file. Where the whole page is one file, the sprite stands in it.
    static SPRITE: &'static str = if document().get_element_by_id("i-logo").is_some() { "" } else { "www/icons.svg" };
}

/// The icon called `name`, `size` pixels wide. It is decoration: what it stands for is said in words beside it.
pub(crate) fn icon(name: &str, size: u32) -> Html {
    let size = size.to_string();
    let href = SPRITE.with(|sprite| format!("{sprite}#i-{name}"));
    html! {
        <svg class="i" width={size.clone()} height={size} aria-hidden="true"><use {href}/></svg>
    }
}
