//! Positions a glossary card next to its term, without covering the term or the thing that it refers to.

use crate::stage::Rect;

/// A card's position.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CardPosition {
    /// The left edge.
    pub x: f64,
    /// The top edge.
    pub y: f64,
    /// The endpoints of the line that connects the card to its term.
    pub line: Option<[(f64, f64); 2]>,
}

/// The margin between a card and the window's edges or anything that it must not cover.
const GAP: f64 = 14.0;

/// Positions a `w` by `h` card in the window: below, next to, or above the term, wherever it fits. `around` is the
/// thing that the term refers to.
pub fn position_card(term: Rect, around: Rect, (w, h): (f64, f64), (width, height): (f64, f64)) -> CardPosition {
    let clamp_to_window = |at: f64, size: f64, available: f64| at.min(available - size - GAP).max(GAP);
    let (x, y) = (clamp_to_window(term.x - 24.0, w, width), clamp_to_window(term.y - 24.0, h, height));
    let below = |rect: Rect| (rect.bottom() + GAP + h <= height).then_some((x, rect.bottom() + GAP));
    let above = |rect: Rect| (rect.y - GAP - h >= 0.0).then_some((x, rect.y - GAP - h));
    let right = |rect: Rect| (rect.right() + GAP + w <= width).then_some((rect.right() + GAP, y));
    let left = |rect: Rect| (rect.x - GAP - w >= 0.0).then_some((rect.x - GAP - w, y));
    let find_space = |rect: Rect| below(rect).or_else(|| right(rect)).or_else(|| left(rect)).or_else(|| above(rect));
    // If there's no room next to `around`, at least keep the term visible.
    let (x, y) =
        find_space(around).or_else(|| find_space(term)).unwrap_or((x, clamp_to_window(term.bottom() + GAP, h, height)));
    let card = Rect::new(x, y, w, h);
    let from = (term.center(), term.middle());
    let to = (from.0.clamp(card.x, card.right()), from.1.clamp(card.y, card.bottom()));
    let edge = |to: f64, at: f64, size: f64| at + (to - at).clamp(-size / 2.0, size / 2.0);
    let from = (edge(to.0, from.0, term.w), edge(to.1, from.1, term.h));
    let is_apart = (to.0 - from.0).abs().max((to.1 - from.1).abs()) > 2.0;
    CardPosition { x, y, line: is_apart.then_some([from, to]) }
}
