//! Places the episodes on the scrubber.

use super::EpisodeEntry;
use crate::base::SimTime;

/// In CSS pixels.
const MIN_WIDTH: f64 = 14.0;

/// An estimate of the room that a name needs, for each character and for its marker.
const NAME_WIDTH: (f64, f64) = (7.0, 20.0);

/// One episode, or several that would overlap. Positions are fractions of the scrubber's width.
#[derive(Clone, Debug, PartialEq)]
pub struct Span<'a> {
    pub from: f64,
    pub to: f64,
    pub entries: Vec<&'a EpisodeEntry>,
    /// Empty if there's no room for it.
    pub name: String,
}

/// Lays out the entries on a scrubber that's `width` pixels wide.
pub fn spans<'a>(entries: &'a [EpisodeEntry], width: f64, position: &dyn Fn(SimTime) -> f64) -> Vec<Span<'a>> {
    let min_width = (MIN_WIDTH / width).min(1.0);
    let mut spans: Vec<Span<'a>> = Vec::new();
    for entry in entries {
        let from = position(entry.key.start).min(1.0 - min_width);
        let to = position(entry.end).max(from + min_width);
        match spans.last_mut().filter(|last| from < last.to) {
            Some(last) => {
                last.to = last.to.max(to);
                last.entries.push(entry);
                last.name = format!("{} episodes", last.entries.len());
            }
            None => spans.push(Span { from, to, entries: vec![entry], name: entry.name.clone() }),
        }
    }

    let mut next = 1.0;
    for span in spans.iter_mut().rev() {
        if (next - span.from) * width < span.name.len() as f64 * NAME_WIDTH.0 + NAME_WIDTH.1 {
            span.name = if span.entries.len() > 1 { span.entries.len().to_string() } else { String::new() };
        }
        next = span.from;
    }
    spans
}
