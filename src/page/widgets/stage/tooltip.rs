//! The tooltip that shows what is in a record.

use super::canvas::RecordId;
use crate::widgets::cluster::Cluster;
use terrarium_model::playback::Player;
use terrarium_model::scene::Token;
use yew::prelude::*;

/// Its width in CSS pixels.
const WIDTH: f64 = 280.0;

/// The rows of a [`terrarium_model::inspector::RecordView`] that it shows.
const SHOWN_ROWS: [&str; 4] = ["Key", "Value", "Timestamp", "Header"];

/// The tooltip of the record that the user is pointing at or has tapped.
pub(crate) fn tooltip(cluster: &Cluster) -> Html {
    let Some((record, area)) = cluster.selection.hovered_record.as_ref().filter(|_| cluster.selection.menu.is_none())
    else {
        return Html::default();
    };
    let area = cluster.canvas.to_window_area(*area);
    let left = (area.center() - WIDTH / 2.0).min(cluster.canvas.width - WIDTH - 8.0).max(8.0);
    let side = match area.middle() < cluster.canvas.height / 2.0 {
        true => format!("top: {:.0}px", area.bottom() + 8.0),
        false => format!("bottom: {:.0}px", cluster.canvas.height - area.y + 8.0),
    };
    html! {
        <div class="record-tip" role="tooltip" style={format!("left: {left:.0}px; width: {WIDTH}px; {side}")}>
            { cluster.session.with_player(|player| record_tooltip_contents(cluster, player, record)) }
        </div>
    }
}

fn record_tooltip_contents(cluster: &Cluster, player: &Player, (tp, broker, offset): &RecordId) -> Html {
    let scene = player.scene();
    let replica = scene.replicas.get(&(tp.clone(), *broker));
    let cell = replica.and_then(|replica| replica.tail.iter().find(|cell| cell.offset == *offset));
    // The worker describes the leader's record, and a replica that has diverged has a different one.
    let has_diverged = replica.and_then(|replica| replica.diverges).is_some_and(|from| *offset >= from);
    let view = cluster.session.tooltip_record().filter(|_| !has_diverged);
    let mut rows: Vec<(&str, &str)> = Vec::new();
    for prefix in SHOWN_ROWS {
        let found = view.iter().flat_map(|view| &view.rows).filter(|(name, _)| name.starts_with(prefix));
        rows.extend(found.map(|(name, value)| (&**name, &**value)));
    }
    if let Some(cell) = cell.filter(|_| rows.is_empty()) {
        rows.push(("Key", cell.key.as_deref().unwrap_or("none")));
        rows.extend(cell.text.as_deref().map(|text| ("Value", text)));
    }
    if view.is_some() && !rows.iter().any(|(name, _)| name.starts_with("Header")) {
        rows.push(("Headers", "none"));
    }
    let token = cell.map(|cell| Token::among(cell.key.as_deref(), &scene.keys).class());
    html! {
        <>
            <b class={classes!("key", token)}><i aria-hidden="true"></i>{ format!("{tp}, offset {offset}") }</b>
            <dl class="kv">
                { for rows.into_iter().map(|(name, value)| {
                    html! {
                        <>
                            <dt>{ name }</dt>
                            <dd>{ if name == "Timestamp" { format_timestamp(value) } else { trim_padding(value) } }</dd>
                        </>
                    }
                }) }
            </dl>
        </>
    }
}

/// A workload pads its values with dots, which aren't worth showing.
fn trim_padding(value: &str) -> String {
    if value.ends_with("....") { format!("{}…", value.trim_end_matches('.')) } else { value.to_owned() }
}

/// A timestamp such as `1767225621707 ms` as a date and time.
fn format_timestamp(value: &str) -> String {
    // JavaScript throws on a date that's out of range.
    let ms = terrarium_model::text::parse_decimal(value.trim_end_matches(" ms")).filter(|ms| (0.0..1e14).contains(ms));
    let iso = ms.map(|ms| String::from(js_sys::Date::new(&ms.into()).to_iso_string()));
    iso.map_or_else(|| value.to_owned(), |iso| iso.replace('T', " ").replace('Z', " UTC"))
}
