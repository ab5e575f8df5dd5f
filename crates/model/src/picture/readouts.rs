//! The strip at the bottom of a lesson's picture, with the counts, settings, and errors that its text depends on.

use super::Reading;
use super::shapes::Align;
use super::sketch::{Rank, Sketch, Text};
use super::view::View;
use crate::base::SimTime;
use crate::scene::{Readout, Tone};
use std::sync::Arc;

const LINE_HEIGHT: f64 = 21.0;
const GAP: f64 = 6.0;

fn visible_readouts<'a>(view: &'a View) -> impl Iterator<Item = &'a Readout> {
    let is_due = view.cast.readouts.is_some_and(|after| view.now > after.0 as f64) && !view.cast.from_outside;
    let readouts = view.details.iter().filter(move |_| is_due).flat_map(|it| &it.readouts);
    readouts.filter(|readout| is_relevant(view, readout))
}

fn is_relevant(view: &View, readout: &Readout) -> bool {
    let has_recovered = |name| view.producers.iter().any(|it| it.name == name && view.has_recovered(it));
    let matters = |name: &Arc<str>| {
        !view.cast.hidden.contains(name) && (readout.tone != Tone::Bad || !has_recovered(name.clone()))
    };
    let is_due = match view.cast.judged_from {
        None => !readout.is_for_verdict,
        // A comparison judges the whole run.
        Some(SimTime::ZERO) => true,
        Some(_) => !readout.is_for_prediction || matches!(readout.tone, Tone::Bad | Tone::Warn),
    };
    is_due && (readout.subjects.is_empty() || readout.subjects.iter().any(matters))
}

/// Returns a readout's words and tone. A challenge doesn't blame the learner for the lesson's own failures.
fn text_and_tone(view: &View, readout: &Readout) -> (String, Tone) {
    let Some((call, value)) = &readout.value else { return (readout.text.clone(), readout.tone) };
    match (view.baseline(call), value.parse::<u64>()) {
        (earlier @ 1.., Ok(total)) if total > earlier => {
            (format!("{} ({} new)", readout.text, total - earlier), readout.tone)
        }
        (1.., Ok(1..)) => (format!("{} (from before)", readout.text), Tone::Quiet),
        _ => (readout.text.clone(), readout.tone),
    }
}

/// Breaks the readouts into lines.
fn lines(view: &View) -> Vec<Vec<Text>> {
    let width = view.setup.width - 8.0;
    let (mut lines, mut used): (Vec<Vec<Text>>, f64) = (Vec::new(), width);
    for readout in visible_readouts(view) {
        let (label, tone) = text_and_tone(view, readout);
        let (ink, background) = match tone {
            Tone::Bad => ("bad", "bad-soft"),
            Tone::Warn => ("warn", "warn-soft"),
            Tone::Plain => ("ink", "bg"),
            Tone::Quiet => ("ink-2", "bg"),
        };
        for text in Text::new(label, Rank::Essential).pill(ink, background).wrapped(width) {
            if used + text.width() > width {
                lines.push(Vec::new());
                used = 0.0;
            }
            used += text.width() + GAP;
            lines.last_mut().expect("the first text starts a line").push(text);
        }
    }
    lines
}

/// Returns the strip's height. A count of zero keeps a line free, so that the cluster doesn't move when it grows.
pub(super) fn height(view: &View) -> f64 {
    LINE_HEIGHT * lines(view).len().max(usize::from(visible_readouts(view).next().is_some())) as f64
}

/// Draws the readouts below the cluster.
pub(super) fn draw_readouts(sketch: &mut Sketch, view: &View, top: f64) {
    for (n, line) in lines(view).into_iter().enumerate() {
        let mut x = (view.setup.width + GAP - line.iter().map(|text| text.width() + GAP).sum::<f64>()) / 2.0;
        for text in line {
            let width = text.width();
            sketch.label(text, (x, top + (n as f64 + 0.5) * LINE_HEIGHT), Align::Left);
            x += width + GAP;
        }
    }
    for (call, value) in visible_readouts(view).filter_map(|readout| readout.value.clone()) {
        sketch.add_reading(Reading::Value(call, value));
    }
}
