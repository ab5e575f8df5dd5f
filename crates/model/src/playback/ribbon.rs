//! Records how fast each part of history was played, for the timeline's tempo ribbon.
//!
//! This describes playback rather than the simulation, so it lives in the player and is never saved.

use super::time::SimInstant;
use crate::base::SortedMap;

/// The size of one bucket, in simulated microseconds.
const BUCKET_US: f64 = 250_000.0;

/// The maximum number of buckets. The oldest are dropped first.
const MAX_BUCKETS: usize = 20_000;

#[derive(Clone, Debug, Default)]
pub struct Ribbon {
    /// The speed in each bucket, where 1 is normal speed.
    speeds: SortedMap<u64, f32>,
}

/// A part of the timeline that was played at one speed. `from` and `to` are fractions of the timeline's width.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Piece {
    pub from: f64,
    pub to: f64,
    /// From 0 at the slowest speed to 1 at the fastest.
    pub thickness: f64,
}

impl Ribbon {
    /// Records that playback covered `from` to `to` at `speed`.
    pub(super) fn record(&mut self, from: SimInstant, to: SimInstant, speed: f64) {
        if to <= from {
            return;
        }
        for bucket in (from.as_micros() / BUCKET_US) as u64..=(to.as_micros() / BUCKET_US) as u64 {
            self.speeds.insert(bucket, speed as f32);
        }
        while self.speeds.len() > MAX_BUCKETS {
            self.speeds.pop_first();
        }
    }

    /// Discards everything after a point where history branches.
    pub(super) fn truncate_after(&mut self, after: SimInstant) {
        self.speeds.split_off(&((after.as_micros() / BUCKET_US) as u64 + 1));
    }

    /// Returns at most `max_pieces` pieces for a timeline that ends at `end` microseconds. Parts that were never played are
    /// gaps.
    pub fn pieces(&self, end: f64, max_pieces: usize) -> Vec<Piece> {
        let width = (end / max_pieces.max(1) as f64).max(BUCKET_US);
        let mut out: Vec<Piece> = Vec::new();
        let mut current: Option<(u64, f32)> = None;
        let mut push_piece = |(n, speed): (u64, f32)| {
            let (from, to) = (n as f64 * width / end, ((n + 1) as f64 * width / end).min(1.0));
            let thickness = thickness(f64::from(speed));
            match out.last_mut().filter(|last| last.thickness == thickness && from - last.to < 1e-9) {
                Some(last) => last.to = to,
                None => out.push(Piece { from, to, thickness }),
            }
        };
        for (bucket, speed) in &self.speeds {
            let n = (*bucket as f64 * BUCKET_US / width) as u64;
            current = match current {
                // Keep the slowest speed, so that a brief slowdown stays visible in a long session.
                Some((at, slowest)) if at == n => Some((n, slowest.min(*speed))),
                before => {
                    if let Some(piece) = before {
                        push_piece(piece);
                    }
                    Some((n, *speed))
                }
            };
        }
        if let Some(piece) = current {
            push_piece(piece);
        }
        out
    }
}

/// Converts a speed to a fraction of the ribbon's height. Each doubling adds a sixteenth.
fn thickness(speed: f64) -> f64 {
    let mut doublings = 0_i32;
    let mut remaining = speed.clamp(1.0 / 64.0, 4_096.0);
    while remaining >= 1.5 {
        remaining /= 2.0;
        doublings += 1;
    }
    while remaining <= 0.75 {
        remaining *= 2.0;
        doublings -= 1;
    }
    f64::from((doublings + 6).clamp(1, 16)) / 16.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ribbon_is_thin_where_slow_and_absent_where_unplayed() {
        let mut ribbon = Ribbon::default();
        ribbon.record(SimInstant::from_micros(0.0), SimInstant::from_micros(4e6), 1.0);
        ribbon.record(SimInstant::from_micros(4e6), SimInstant::from_micros(4.9e6), 0.25);
        ribbon.record(SimInstant::from_micros(6e6), SimInstant::from_micros(8e6), 64.0);
        let pieces = ribbon.pieces(10e6, 40);
        let ranges: Vec<(f64, f64)> = pieces.iter().map(|p| (p.from, p.to)).collect();
        assert_eq!(ranges, [(0.0, 0.4), (0.4, 0.5), (0.6, 0.825)]);
        assert!(pieces[1].thickness < pieces[0].thickness && pieces[0].thickness < pieces[2].thickness, "{pieces:?}");
        ribbon.truncate_after(SimInstant::from_micros(5e6));
        assert_eq!(ribbon.pieces(10e6, 40).len(), 2);
        ribbon.record(SimInstant::from_micros(0.0), SimInstant::from_micros(5e6), 1.0);
        assert_eq!(ribbon.pieces(10e6, 40).len(), 1, "a replayed part shows its latest speed");
    }

    #[test]
    fn a_long_session_has_few_pieces() {
        let mut ribbon = Ribbon::default();
        for n in 0..3_600 {
            let at = f64::from(n) * 1e6;
            ribbon.record(
                SimInstant::from_micros(at),
                SimInstant::from_micros(at + 1e6),
                if n % 2 == 0 { 0.25 } else { 16.0 },
            );
        }
        assert!(ribbon.pieces(3_600e6, 200).len() <= 200);
    }
}
