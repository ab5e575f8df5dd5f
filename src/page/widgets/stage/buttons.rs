//! The buttons on top of the canvas. Keyboard users select an actor and press its key, so these aren't tab stops.

use super::selection::SelectAction;
use crate::browser::icons::icon;
use crate::widgets::cluster::Cluster;
use terrarium_model::stage::Rect;
use terrarium_model::stage::controls::{self, Button, Command};
use yew::prelude::*;

/// Returns each button with its area, in CSS pixels.
pub(super) fn placed(cluster: &Cluster) -> Vec<(Button, Rect)> {
    let selected = cluster.selected().filter(|it| cluster.selection.is_user_selection(it));
    let placed = cluster.canvas.screen.with(|screen| {
        let all = cluster.session.with_player(|it| controls::buttons(screen.picture(), it.scene(), selected.as_ref()));
        Vec::from_iter(all.into_iter().flatten().map(|(button, area)| (button, screen.to_pixels(area))))
    });
    placed.unwrap_or_default()
}

pub(super) fn buttons(cluster: &Cluster, placed: &[(Button, Rect)]) -> Html {
    html! {
        <div class="stage-buttons">{ for placed.iter().map(|(it, area)| button(cluster, it.clone(), *area)) }</div>
    }
}

fn button(cluster: &Cluster, button: Button, Rect { x, y, w, h }: Rect) -> Html {
    let style = format!("left: {x:.0}px; top: {y:.0}px; width: {w:.0}px; height: {h:.0}px");
    let run = |command: &Option<Command>, class: Classes, name: &str, style: Option<String>| {
        let Some(Command { label, line }) = command.clone() else {
            return html! { <span class="unavailable" aria-hidden="true">{ icon(name, 14) }</span> };
        };
        let onclick = cluster.sender.callback(move |_| SelectAction::Button(line.clone()));
        html! {
            <button {class} {style} {onclick} tabindex="-1" aria-label={label.clone()} title={label}>
                { icon(name, 14) }
            </button>
        }
    };

    match button {
        Button::Power { command, is_on, is_on_color } => {
            let class = classes!("power", (!is_on).then_some("off"), is_on_color.then_some("on-color"));
            run(&Some(command), class, "power", Some(style))
        }
        Button::Scissors { command, is_cut } => {
            run(&Some(command), classes!("scissors", is_cut.then_some("off")), "cut", Some(style))
        }
        Button::Rack(name) => {
            let label = format!("Rack {name}");
            let onclick = cluster.sender.callback(move |_| SelectAction::Rack(name.clone()));
            html! {
                <button class="rack" {style} {onclick} tabindex="-1" aria-label={label.clone()} title={label}></button>
            }
        }
        Button::Size { size, fewer, more } => html! {
            <div class="stepper" {style}>
                { run(&fewer, Classes::new(), "minus", None) }
                <b>{ size }</b>
                { run(&more, Classes::new(), "plus", None) }
            </div>
        },
    }
}
