//! Named random streams.

use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// One named stream of a world's randomness: xoshiro256++, seeded from the world's seed and the stream's name.
///
/// A stream belongs to one machine or one link. Two streams never share a draw, so that an extra draw in one of them
/// leaves all others as they were.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rng(Xoshiro256PlusPlus);

impl Rng {
    /// The stream called `name` of the world with `seed`.
    pub fn stream(seed: u64, name: &str) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(xxh3_64_with_seed(name.as_bytes(), seed)))
    }

    /// A whole number from 0 to `bound` - 1; 0 when `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        if bound == 0 { 0 } else { self.0.random_range(0..bound) }
    }

    /// Sixteen random bytes, for an identifier.
    pub fn bytes16(&mut self) -> [u8; 16] {
        let mut bytes = [0; 16];
        self.0.fill_bytes(&mut bytes);
        bytes
    }

    /// A random UUID as Kafka makes them (`Uuid.randomUuid`): none whose text begins with a dash, which would be taken for
    /// an option on a command line.
    pub fn uuid(&mut self) -> Uuid {
        loop {
            let id = uuid::Builder::from_random_bytes(self.bytes16()).into_uuid();
            if !super::uuid_text(id).starts_with('-') {
                return id;
            }
        }
    }

    /// `base` less or more up to `percent` per cent of it, as Kafka jitters its backoffs.
    pub fn jittered(&mut self, base: u64, percent: u64) -> u64 {
        let spread = base * percent / 100;
        base - spread + self.below(2 * spread + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_its_seed_and_name() {
        let draws = |seed, name| {
            let mut rng = Rng::stream(seed, name);
            [rng.below(1 << 40), rng.below(1 << 40)]
        };
        assert_eq!(draws(7, "broker 1"), draws(7, "broker 1"));
        assert_ne!(draws(7, "broker 1"), draws(8, "broker 1"));
        assert_ne!(draws(7, "broker 1"), draws(7, "broker 2"));
        // Pinned: a change of these values changes every saved session's history.
        assert_eq!(draws(7, "broker 1"), PINNED);
    }

    const PINNED: [u64; 2] = [50_967_035_789, 87_560_894_590];

    #[test]
    fn jitter_stays_in_its_band() {
        let mut rng = Rng::stream(1, "jitter");
        for _ in 0..1_000 {
            assert!((80..=120).contains(&rng.jittered(100, 20)));
        }
    }
}
