//! Axis-aligned rectangles.

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rect {
    /// The left edge.
    pub x: f64,
    /// The top edge.
    pub y: f64,
    pub w: f64,
    pub h: f64,
}

impl Rect {
    pub const fn new(x: f64, y: f64, w: f64, h: f64) -> Self {
        Self { x, y, w, h }
    }

    pub fn right(&self) -> f64 {
        self.x + self.w
    }

    pub fn bottom(&self) -> f64 {
        self.y + self.h
    }

    /// Returns the y coordinate of the center.
    pub fn middle(&self) -> f64 {
        self.y + self.h / 2.0
    }

    /// Returns the x coordinate of the center.
    pub fn center(&self) -> f64 {
        self.x + self.w / 2.0
    }

    /// Returns whether a point is inside.
    pub fn holds(&self, x: f64, y: f64) -> bool {
        (self.x..self.right()).contains(&x) && (self.y..self.bottom()).contains(&y)
    }

    /// Returns this rectangle expanded by `by` on every side.
    pub fn grown(&self, by: f64) -> Self {
        Self::new(self.x - by, self.y - by, self.w + 2.0 * by, self.h + 2.0 * by)
    }

    /// Returns the smallest rectangle that contains both.
    pub fn around(&self, other: &Self) -> Self {
        let (x, y) = (self.x.min(other.x), self.y.min(other.y));
        Self::new(x, y, self.right().max(other.right()) - x, self.bottom().max(other.bottom()) - y)
    }

    /// Returns whether two rectangles share more than an edge.
    pub fn overlaps(&self, other: &Self) -> bool {
        let apart = self.right() <= other.x + 0.01
            || other.right() <= self.x + 0.01
            || self.bottom() <= other.y + 0.01
            || other.bottom() <= self.y + 0.01;
        !apart
    }

    /// Returns this rectangle, moved up just far enough to overlap none of the obstacles.
    pub fn raised_above(mut self, obstacles: &[Self]) -> Self {
        while let Some(obstacle) = obstacles.iter().find(|it| it.overlaps(&self)) {
            self.y = obstacle.y - self.h;
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::Rect;

    #[test]
    fn a_rectangle_rises_to_the_first_gap_that_fits() {
        let area = Rect::new(0.0, 100.0, 50.0, 20.0);
        let obstacles = [10.0, 80.0, 105.0].map(|y| Rect::new(40.0, y, 20.0, 20.0));
        assert_eq!(area.raised_above(&obstacles), Rect { y: 60.0, ..area });
        assert_eq!(area.raised_above(&obstacles[..2]), area);
    }
}
