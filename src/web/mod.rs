//! The browser: the page (Yew components around a canvas) and the worker, in one program.
//!
//! The page owns playback and never waits; the worker owns the session. What they say to each other is in
//! [`crate::link`]. Plain JavaScript values cross only at the edge that is documented in [`api`].

pub mod api;
mod app;
mod applications;
mod bottom;
mod branches;
mod breakpoints;
mod bytes;
mod canvas;
mod choice;
mod class;
mod clipboard;
mod compare;
mod compose;
mod configs;
mod course;
mod desk;
mod details;
mod dialog;
mod download;
mod embedding;
mod explorer;
mod files;
mod frame;
mod groups;
mod handout;
mod held;
mod help;
mod host;
mod icons;
mod keep;
mod keys;
mod lab;
mod laws;
mod lesson;
mod maker;
mod menu;
mod metrics;
mod navigation;
mod notes;
mod notices;
mod own;
mod paint;
mod panels;
mod preferences;
mod present;
mod qr;
mod rebalancing;
mod records;
mod sandbox;
mod scenarios;
mod schemas;
mod sessions;
mod share;
mod sick;
mod speaker;
mod speech;
mod stage;
mod story;
mod terminal;
mod terms;
mod time;
mod timeline;
mod tools;
mod topbar;
mod topic;
mod transport;
mod what_if;
mod worker;
mod znodes;
mod zoom;

/// Starts the half that belongs where this program runs: the page in a window, the worker in a worker. Elsewhere, as under
/// Node.js, neither: there the program is what it exports.
pub fn start() {
    if web_sys::window().is_none() {
        return worker::start();
    }
    // The style sheets that the first text did not wait for.
    while let Ok(Some(sheet)) = gloo::utils::document().query_selector("link[disabled]") {
        sheet.remove_attribute("disabled").expect("the name is an attribute's");
    }
    if navigation::asks_for_notes() {
        yew::Renderer::<notes::Notes>::new().render();
    } else {
        yew::Renderer::<app::App>::new().render();
    }
}
