//! An outage's sequence diagram, tied to the playhead.

use super::EpisodeAction;
use crate::base::SimTime;
use crate::base::format::format_seconds;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::selection::SelectAction;
use terrarium_model::episode::{Diagram, EpisodeKey, Row};
use web_sys::Element;
use yew::prelude::*;

/// In CSS pixels.
const MAX_WIDTH: f64 = 760.0;

pub(super) fn diagram(cluster: &Cluster, key: EpisodeKey, diagram: &Diagram) -> Html {
    with_width(cluster, key, diagram, cluster.canvas.drawer_width().min(MAX_WIDTH))
}

pub(super) fn with_width(cluster: &Cluster, key: EpisodeKey, diagram: &Diagram, width: f64) -> Html {
    if diagram.actors.is_empty() || diagram.rows.len() < 2 {
        return Html::default();
    }
    let (centers, height) = diagram.row_positions();
    let current = diagram.row_at(SimTime(cluster.session.playhead().ceil() as u64));

    // The first row can be before the episode starts, so going there must not open an earlier one.
    let can_inspect = cluster.has_panels();
    let go_to = move |row: &Row, arrow: Option<usize>| {
        let arrow = arrow.and_then(|index| row.arrows.get(index)).filter(|_| can_inspect);
        let inspect = arrow.map(|arrow| SelectAction::GoToMessage(arrow.message, arrow.sent_at).into());
        vec![Action::from(EpisodeAction::Show(key)), inspect.unwrap_or_else(|| PlaybackAction::Seek(row.at).into())]
    };

    let rows = diagram.rows.clone();
    let onclick = cluster.sender.batch_callback(move |event: MouseEvent| {
        let index = |name: &str| {
            let element = event.target_dyn_into::<Element>()?.closest(&format!("[{name}]")).ok()??;
            element.get_attribute(name)?.parse::<usize>().ok()
        };
        index("data-row").and_then(|row| rows.get(row)).map(|row| go_to(row, index("data-arrow"))).unwrap_or_default()
    });

    let rows = diagram.rows.clone();
    let onkeydown = cluster.sender.batch_callback(move |event: KeyboardEvent| {
        let now = current.map(|index| rows[index].at);
        let (row, arrow) = match event.key().as_str() {
            "ArrowDown" => (rows.iter().find(|row| Some(row.at) > now), None),
            "ArrowUp" => (rows.iter().rfind(|row| Some(row.at) < now), None),
            "Enter" => (current.map(|index| &rows[index]), Some(0)),
            _ => return Vec::new(),
        };
        event.prevent_default();
        row.map(|row| go_to(row, arrow)).unwrap_or_default()
    });

    let option = |(index, row): (usize, &Row)| {
        let actor = row.actor.map(|actor| format!("{}: ", diagram.actors[actor].name)).unwrap_or_default();
        let (id, is_selected) = (format!("step-{index}"), (current == Some(index)).to_string());
        html! {
            <div {id} class="vh" role="option" aria-selected={is_selected}>
                { format!("{}, {actor}{}", format_seconds(row.at.0, 2), row.text) }
            </div>
        }
    };
    let svg = format!(r#"<svg width="{width}" height="{height}" aria-hidden="true">{}</svg>"#, diagram.elements(width));
    html! {
        <div class="sequence" role="listbox" aria-label="Sequence of events" tabindex="0" {onclick} {onkeydown}
            aria-activedescendant={current.map(|index| format!("step-{index}"))}>
            if let Some(index) = current { <i style={format!("top: {:.0}px", centers[index] - 18.0)}></i> }
            { Html::from_html_unchecked(svg.into()) }
            { for diagram.rows.iter().enumerate().map(option) }
        </div>
    }
}
