//! Zooms the stage by giving it a larger area than its viewport, so that it shows things larger or shows more of them.
//!
//! The user scrolls to the rest with the wheel, by touch, by dragging, or with the arrow keys.

use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use terrarium_model::stage::Rect;
use terrarium_model::stage::controls::Button;
use web_sys::WheelEvent;
use yew::prelude::*;

/// The stage's size as a multiple of its viewport.
pub(crate) const LEVELS: [f64; 6] = [1.0, 1.25, 1.5, 2.0, 2.5, 3.0];

/// The room that the buttons take in the stage's corner, with their margins, in CSS pixels.
const CORNER_SIZE: (f64, f64) = (160.0, 40.0);

/// A move between [`LEVELS`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Zoom {
    In,
    Out,
    /// Show the whole stage.
    Fit,
}

impl Zoom {
    /// Returns the index of the new level, given the current one.
    pub(crate) fn apply(self, level: usize) -> usize {
        match self {
            Self::In => (level + 1).min(LEVELS.len() - 1),
            Self::Out => level.saturating_sub(1),
            Self::Fit => 0,
        }
    }
}

/// Renders the legend's button and the zoom buttons in the stage's corner, but clear of the stage's own buttons.
pub(crate) fn buttons(cluster: &Cluster, stage_buttons: &[(Button, Rect)]) -> Html {
    let obstacles = Vec::from_iter(stage_buttons.iter().map(|(_, area)| *area));
    let style = cluster.canvas.screen.with(|screen| {
        let stage = screen.to_pixels(Rect::new(0.0, 0.0, screen.picture().width, screen.picture().height));
        let corner = Rect::new(stage.w - CORNER_SIZE.0, stage.h - CORNER_SIZE.1, CORNER_SIZE.0, CORNER_SIZE.1);
        let clear = corner.moved_clear_of(&obstacles);
        format!("margin: 0 {:.0}px {:.0}px 0", corner.x - clear.x, corner.y - clear.y)
    });

    let button = |zoom: Zoom, name: &'static str, label: &'static str, key: &'static str, is_disabled: bool| {
        let onclick = cluster.sender.callback(move |_| Action::Zoom(zoom));
        html! {
            <button
                class="tbtn"
                onclick={onclick}
                disabled={is_disabled}
                aria-label={label}
                aria-keyshortcuts={key}
                title={format!("{label} ({key})")}
            >
                { icon(name, 16) }
            </button>
        }
    };
    html! {
        <div class="zoom" role="group" aria-label="Zoom" {style}>
            if cluster.has_panels() { { super::legend::button(cluster) } }
            { button(Zoom::In, "plus", "Zoom in", "+", cluster.canvas.zoom + 1 == LEVELS.len()) }
            { button(Zoom::Out, "minus", "Zoom out", "-", cluster.canvas.zoom == 0) }
            { button(Zoom::Fit, "fit", "Fit the stage", "0", cluster.canvas.zoom == 0) }
        </div>
    }
}

/// Returns the zoom action for Ctrl+wheel, as in drawing applications.
pub(crate) fn wheel_action(event: &WheelEvent) -> Option<Action> {
    if !event.ctrl_key() || event.delta_y() == 0.0 {
        return None;
    }
    event.prevent_default();
    Some(Action::Zoom(if event.delta_y() < 0.0 { Zoom::In } else { Zoom::Out }))
}
