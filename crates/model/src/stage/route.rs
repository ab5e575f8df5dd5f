//! The polylines that messages travel along on the stage.

/// A polyline with its length precomputed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Route {
    points: Vec<(f64, f64)>,
    length: f64,
}

impl Route {
    pub fn new(points: Vec<(f64, f64)>) -> Self {
        let length = points.windows(2).map(|p| distance(p[0], p[1])).sum();
        Self { points, length }
    }

    /// Returns the corners, including both ends.
    pub fn points(&self) -> &[(f64, f64)] {
        &self.points
    }

    /// Returns the position and direction at a fraction of the route, from 0 to 1.
    pub fn at(&self, fraction: f64) -> Place {
        let mut remaining = self.length * fraction.clamp(0.0, 1.0);
        for pair in self.points.windows(2) {
            let (a, b) = (pair[0], pair[1]);
            let d = distance(a, b);
            if remaining <= d && d > 0.0 {
                let t = remaining / d;
                return Place {
                    x: a.0 + (b.0 - a.0) * t,
                    y: a.1 + (b.1 - a.1) * t,
                    dx: (b.0 - a.0) / d,
                    dy: (b.1 - a.1) / d,
                };
            }
            remaining -= d;
        }
        let (x, y) = self.points.last().copied().unwrap_or_default();
        Place { x, y, dx: 1.0, dy: 0.0 }
    }
}

/// A position on a route, and the direction of travel there.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Place {
    pub x: f64,
    pub y: f64,
    pub dx: f64,
    pub dy: f64,
}

/// A message's endpoint on the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Station {
    /// A client's or a tool's box, by host.
    Client(u32),
    /// A broker's row.
    Broker(i32),
    /// A controller's or ZooKeeper server's box, in the bar above the brokers.
    Controller(i32),
}

fn distance(a: (f64, f64), b: (f64, f64)) -> f64 {
    let (dx, dy) = (b.0 - a.0, b.1 - a.1);
    (dx * dx + dy * dy).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_are_proportional_to_the_route_length() {
        let route = Route::new(vec![(0.0, 0.0), (10.0, 0.0), (10.0, 30.0)]);
        let position = |fraction: f64| {
            let p = route.at(fraction);
            (p.x, p.y)
        };
        assert_eq!([0.0, 0.25, 0.5, 1.0].map(position), [(0.0, 0.0), (10.0, 0.0), (10.0, 10.0), (10.0, 30.0)]);
        assert_eq!(route.at(0.5).dy, 1.0);
        assert_eq!(Route::new(vec![]).at(0.5).x, 0.0);
    }
}
