//! Finds the parts of a canvas that differ between two frames.

use terrarium_model::picture::{Op, Point, Shape};
use terrarium_model::stage::Rect;

/// How far to look for an op that has moved in the list because others were added or removed.
const LOOKAHEAD: usize = 48;

/// A coarse grid over the canvas, with the cells that have to be repainted.
pub(super) struct Damage {
    /// One bit for each of 64 columns.
    rows: Vec<u64>,
    /// The side of a cell in device pixels.
    cell_size: f64,
    /// Device pixels per unit.
    scale: f64,
}

impl Damage {
    /// Marks every op that is in only one of the frames. The ops that are left are the same, in the same order.
    pub(super) fn between(mut old: &[Op], mut new: &[Op], (width, height): (u32, u32), scale: f64) -> Self {
        let cell_size = width.div_ceil(64).max(16);
        let mut damage =
            Self { rows: vec![0; height.div_ceil(cell_size) as usize], cell_size: cell_size.into(), scale };
        while let (Some(old_op), Some(new_op)) = (old.first(), new.first()) {
            if old_op == new_op {
                old = &old[1..];
                new = &new[1..];
                continue;
            }
            let find = |op: &Op, ops: &[Op]| ops.iter().take(LOOKAHEAD).position(|other| other == op);
            let (removed, added) = match (find(new_op, old), find(old_op, new)) {
                (Some(removed), Some(added)) if added < removed => (0, added),
                (Some(removed), _) => (removed, 0),
                (None, Some(added)) => (0, added),
                (None, None) => (1, 1),
            };
            for op in old[..removed].iter().chain(&new[..added]) {
                damage.mark(op);
            }
            old = &old[removed..];
            new = &new[added..];
        }
        for op in old.iter().chain(new) {
            damage.mark(op);
        }
        damage
    }

    /// Whether repainting the marked cells is cheaper than repainting everything.
    pub(super) fn is_small(&self) -> bool {
        self.rows.iter().map(|row| row.count_ones() as usize).sum::<usize>() < self.rows.len() * 32
    }

    /// Whether an op draws in a marked cell.
    pub(super) fn touches(&self, op: &Op) -> bool {
        let is_marked = |area: Rect| {
            let (rows, columns) = self.cells(area);
            self.rows[rows].iter().any(|row| row & columns != 0)
        };
        is_marked(op.bounds()) && segment_bounds(op).is_none_or(|mut pieces| pieces.any(is_marked))
    }

    /// The marked cells as rectangles in device pixels.
    pub(super) fn areas(&self) -> Vec<Rect> {
        let mut areas = Vec::new();
        for (y, row) in self.rows.iter().enumerate() {
            let mut rest = *row;
            while rest != 0 {
                let first = rest.trailing_zeros();
                let count = (rest >> first).trailing_ones();
                let (x, w) = (f64::from(first) * self.cell_size, f64::from(count) * self.cell_size);
                areas.push(Rect::new(x, y as f64 * self.cell_size, w, self.cell_size));
                rest &= u64::MAX.checked_shl(first + count).unwrap_or(0);
            }
        }
        areas
    }

    fn mark(&mut self, op: &Op) {
        let mut mark = |area: Rect| {
            let (rows, columns) = self.cells(area);
            for row in &mut self.rows[rows] {
                *row |= columns;
            }
        };
        match segment_bounds(op) {
            Some(pieces) => {
                for piece in pieces {
                    mark(piece);
                }
            }
            None => mark(op.bounds()),
        }
    }

    /// The rows and columns that an area covers, with a margin for antialiasing.
    fn cells(&self, area: Rect) -> (std::ops::Range<usize>, u64) {
        let index = |at: f64, margin: f64| ((at * self.scale + margin) / self.cell_size) as usize;
        let end = (index(area.bottom(), 2.0) + 1).min(self.rows.len());
        let (left, right) = (index(area.x, -2.0).min(63), index(area.right(), 2.0).min(63));
        (index(area.y, -2.0).min(end)..end, (u64::MAX << left) & (u64::MAX >> (63 - right)))
    }
}

/// The bounds of each segment of an unfilled line. A wire's own bounds can cover most of the stage.
fn segment_bounds(op: &Op) -> Option<impl Iterator<Item = Rect>> {
    let (Shape::Line(points), None, Some(stroke)) = (&op.shape, op.fill, op.stroke) else { return None };
    let dot = move |(x, y): Point| Rect::new(x, y, 0.0, 0.0).grown(stroke.width / 2.0);
    Some(points.windows(2).map(move |pair| dot(pair[0]).around(&dot(pair[1]))))
}
