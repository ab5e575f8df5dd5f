//! Finds the flaws of a paused picture: text that can't be read, and counts that disagree with the scene.
//!
//! It looks at the finished shapes, so that it doesn't share the painter's mistakes.

use super::view::View;
use super::{Moment, Picture, Reading, Setup, Shape};
use crate::base::SortedSet;
use crate::stage::{Rect, Selection};

/// Describes each flaw of a picture that was drawn from this moment and setup.
pub fn flaws(picture: &Picture, moment: Moment<'_>, setup: &Setup) -> Vec<String> {
    let mut found = unreadable_text(picture);
    found.extend(wrong_counts(picture, &View::new(moment, setup)));
    found
}

fn unreadable_text(picture: &Picture) -> Vec<String> {
    let mut found: Vec<String> = picture.dropped.iter().map(|text| format!("there's no room for \"{text}\"")).collect();
    found.extend(picture.labels.iter().filter(|label| label.is_cut).map(|it| format!("\"{}\" is cut off", it.text)));
    // Text doesn't fill its line, so areas may touch.
    let touches = |one: &Rect, other: &Rect| one.grown(-1.0).overlaps(&other.grown(-1.0));
    let texts: Vec<(&str, Rect)> = picture.texts().collect();
    for (n, (text, area)) in texts.iter().enumerate() {
        if let Some((other, _)) = texts[..n].iter().find(|(_, other)| touches(area, other)) {
            found.push(format!("\"{text}\" overlaps \"{other}\""));
        }
    }
    let messages = || picture.actors.iter().filter(|(it, _)| matches!(it, Selection::Packet(_))).map(|(_, area)| area);
    for label in &picture.labels {
        if messages().any(|area| touches(area, &label.area)) {
            found.push(format!("a message covers \"{}\"", label.text));
        }
        // A badge may sit on a tile's edge, but not on its key.
        if picture.records.iter().any(|(_, tile)| touches(&tile.grown(-tile.w / 4.0), &label.area)) {
            found.push(format!("\"{}\" covers a record", label.text));
        }
    }
    if picture.records.iter().any(|(_, tile)| messages().any(|area| touches(area, tile))) {
        found.push("a message covers a record".into());
    }
    found
}

fn wrong_counts(picture: &Picture, v: &View) -> Vec<String> {
    let mut found = Vec::new();
    let mut compare = |what: &str, expected: usize, drawn: usize| {
        let omitted = picture.readings.iter().map(|reading| match reading {
            Reading::Omitted(kind, count) if kind == what => *count,
            _ => 0,
        });
        let shown = drawn + omitted.sum::<usize>();
        if shown != expected {
            found.push(format!("there are {expected} {what}, but the stage shows {shown}"));
        }
    };
    let actors = || picture.actors.iter().map(|(actor, _)| actor);
    let clients = || v.writers.iter().chain(v.readers());
    let is_drawn = |client: &&super::view::Client| match client.host {
        Some(host) => picture.area_of(&Selection::Client(host)).is_some(),
        None => picture.names.iter().any(|name| **name == *client.name),
    };
    compare("clients", clients().count(), clients().filter(is_drawn).count());
    let own = |tp: &&_| v.shown(tp).is_some_and(|it| !it.is_internal);
    let partitions: SortedSet<_> = actors().filter_map(Selection::partition).filter(own).collect();
    let placed = v.partitions.iter().filter(|it| !it.is_internal && v.scene.brokers.contains_key(&it.home));
    compare("partitions", placed.count(), partitions.len());
    for (id, group) in &v.scene.groups {
        let shelf = group.coordinator.and_then(|id| picture.area_of(&Selection::Broker(id))).unwrap_or_default();
        let is_panel =
            |(actor, area): &&(Selection, Rect)| *actor == Selection::Group(id.clone()) && shelf.overlaps(area);
        let Some((_, panel)) = picture.actors.iter().find(is_panel) else { continue };
        // A member's ring is filled and outlined. A message's outline is thinner.
        let rings = picture.ops.iter().filter(|op| {
            matches!(op.shape, Shape::Circle((x, y), _) if panel.holds(x, y))
                && op.fill.is_some()
                && op.stroke.is_some_and(|stroke| stroke.width >= 3.0)
        });
        compare(&format!("members of {id}"), group.members.len(), rings.count());
    }
    found
}
