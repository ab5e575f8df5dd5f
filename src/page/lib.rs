//! The web page: Yew components around a canvas.
//!
//! Imports point one way: from `app` (the root) to `views`, `widgets`, `session` (the worker's client), `store`, and
//! `browser`. No view imports another.
//!
//! The page owns playback and never waits for the engine, which runs in a worker. The two exchange the messages in
//! [`terrarium_model::link`]. Plain JavaScript values appear only in the public API, which [`api`] documents.

pub mod api;
mod app;
mod browser;
mod session;
mod store;
mod views;
mod widgets;

use terrarium_base as base;

/// Starts the page.
pub fn start() {
    // Enable the style sheets that were deferred so that they wouldn't block the first paint.
    while let Ok(Some(sheet)) = gloo::utils::document().query_selector("link[disabled]") {
        sheet.remove_attribute("disabled").expect("the attribute name is valid");
    }
    browser::dom::render_after_input();
    views::learn::save_first_frame();
    if browser::url::is_notes_window() {
        yew::Renderer::<views::notes::Notes>::new().render();
    } else {
        yew::Renderer::<app::App>::new().render();
    }
}
