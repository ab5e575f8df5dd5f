//! Finds the flaws of a paused picture: text that can't be read, and counts that disagree with the scene.
//!
//! It looks at the finished shapes, so that it doesn't share the painter's mistakes.

use super::view::View;
use super::{Moment, Picture, Reading, Setup, Shape};
use crate::base::SortedSet;
use crate::stage::{Rect, Selection};

/// Describes each flaw of a picture that was drawn from this moment and setup.
pub fn find_flaws(picture: &Picture, moment: Moment<'_>, setup: &Setup) -> Vec<String> {
    let mut flaws = unreadable_text(picture);
    flaws.extend(wrong_counts(picture, &View::new(moment, setup)));
    flaws
}

fn unreadable_text(picture: &Picture) -> Vec<String> {
    let mut flaws: Vec<String> = picture.dropped.iter().map(|text| format!("there's no room for \"{text}\"")).collect();
    flaws.extend(picture.labels.iter().filter(|label| label.is_cut).map(|it| format!("\"{}\" is cut off", it.text)));
    // Text doesn't fill its line, so areas may touch.
    let touches = |area: &Rect, other: &Rect| area.grown(-1.0).overlaps(&other.grown(-1.0));
    let texts: Vec<(&str, Rect)> = picture.texts().collect();
    for (n, (text, area)) in texts.iter().enumerate() {
        if let Some((other, _)) = texts[..n].iter().find(|(_, other)| touches(area, other)) {
            flaws.push(format!("\"{text}\" overlaps \"{other}\""));
        }
    }
    let messages = || picture.actors.iter().filter(|(it, _)| matches!(it, Selection::Packet(_))).map(|(_, area)| area);
    for label in &picture.labels {
        if messages().any(|area| touches(area, &label.area)) {
            flaws.push(format!("a message covers \"{}\"", label.text));
        }
        // A badge may sit on a tile's edge, but not on its key.
        if picture.records.iter().any(|(_, tile)| touches(&tile.grown(-tile.w / 4.0), &label.area)) {
            flaws.push(format!("\"{}\" covers a record", label.text));
        }
    }
    if picture.records.iter().any(|(_, tile)| messages().any(|area| touches(area, tile))) {
        flaws.push("a message covers a record".into());
    }
    flaws
}

fn wrong_counts(picture: &Picture, view: &View) -> Vec<String> {
    let mut flaws = Vec::new();
    let mut compare = |subject: &str, expected: usize, drawn: usize| {
        let omitted = picture.readings.iter().map(|reading| match reading {
            Reading::Omitted(kind, count) if kind == subject => *count,
            _ => 0,
        });
        let shown = drawn + omitted.sum::<usize>();
        if shown != expected {
            flaws.push(format!("there are {expected} {subject}, but the stage shows {shown}"));
        }
    };
    let actors = || picture.actors.iter().map(|(actor, _)| actor);
    let clients = || view.producers.iter().chain(view.consumers());
    let is_drawn = |client: &&super::view::Client| match client.host {
        Some(host) => picture.area_of(&Selection::Client(host)).is_some(),
        None => picture.names.iter().any(|name| **name == *client.name),
    };
    compare("clients", clients().count(), clients().filter(is_drawn).count());
    let is_user_partition = |tp: &&_| view.shown_partition(tp).is_some_and(|it| !it.is_internal);
    let partitions: SortedSet<_> = actors().filter_map(Selection::partition).filter(is_user_partition).collect();
    let placed =
        view.partitions.iter().filter(|it| !it.is_internal && view.scene.brokers.contains_key(&it.primary_broker));
    compare("partitions", placed.count(), partitions.len());
    for (id, group) in &view.scene.groups {
        let broker_panel = group.coordinator.and_then(|id| picture.area_of(&Selection::Broker(id))).unwrap_or_default();
        let is_panel =
            |(actor, area): &&(Selection, Rect)| *actor == Selection::Group(id.clone()) && broker_panel.overlaps(area);
        let Some((_, panel)) = picture.actors.iter().find(is_panel) else { continue };
        // A member's ring is filled and outlined. A message's outline is thinner.
        let rings = picture.ops.iter().filter(|op| {
            matches!(op.shape, Shape::Circle((x, y), _) if panel.holds(x, y))
                && op.fill.is_some()
                && op.stroke.is_some_and(|stroke| stroke.width >= 3.0)
        });
        compare(&format!("members of {id}"), group.members.len(), rings.count());
    }
    flaws
}
