//! The web page: Yew components around a canvas. The folders are named after what users see.
//!
//! The page owns playback and never waits for the engine, which runs in a worker. The two exchange the messages in
//! [`terrarium_model::link`]. Plain JavaScript values appear only in the public API, which [`api`] documents.

pub mod api;
mod app;
mod browser;
mod course;
mod experiments;
mod lab;
mod live;
mod present;
mod session;
mod widgets;

use app::navigation;
use present::notes;
use terrarium_base as base;

/// Starts the page.
pub fn start() {
    // Enable the style sheets that were deferred so that they wouldn't block the first paint.
    while let Ok(Some(sheet)) = gloo::utils::document().query_selector("link[disabled]") {
        sheet.remove_attribute("disabled").expect("the attribute name is valid");
    }
    course::hero::keep_first_frame();
    if navigation::asks_for_notes() {
        yew::Renderer::<notes::Notes>::new().render();
    } else {
        yew::Renderer::<app::App>::new().render();
    }
}
