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

    /// Returns this rectangle, moved up or left just far enough to overlap none of the obstacles.
    pub fn moved_clear_of(&self, obstacles: &[Self]) -> Self {
        let (mut up, mut left) = (*self, *self);
        while let Some(obstacle) = obstacles.iter().find(|it| it.overlaps(&up)) {
            up.y = obstacle.y - up.h;
        }
        while let Some(obstacle) = obstacles.iter().find(|it| it.overlaps(&left)) {
            left.x = obstacle.x - left.w;
        }
        if self.y - up.y <= self.x - left.x { up } else { left }
    }
}

#[cfg(test)]
mod tests {
    use super::Rect;

    #[test]
    fn a_rectangle_takes_the_shorter_way_out() {
        let area = Rect::new(100.0, 100.0, 50.0, 20.0);
        let column = [10.0, 80.0, 105.0].map(|y| Rect::new(140.0, y, 20.0, 20.0));
        assert_eq!(area.moved_clear_of(&column), Rect { x: 90.0, ..area });
        assert_eq!(area.moved_clear_of(&column[..2]), area);
        assert_eq!(area.moved_clear_of(&[Rect::new(90.0, 110.0, 80.0, 20.0)]), Rect { y: 90.0, ..area });
    }
}
