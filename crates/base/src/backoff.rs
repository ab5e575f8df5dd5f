//! Kafka's retry backoff.

use super::{Rng, SimDuration};

/// Returns the time to wait before a retry (`ExponentialBackoff`, KIP-580). `backoff` doubles with each failure, gets
/// ±20% of jitter, and is capped at `max`. If `max` isn't greater than `backoff`, returns `max` without jitter.
pub fn exponential_backoff(failures: u32, backoff: SimDuration, max: SimDuration, rng: &mut Rng) -> SimDuration {
    if max.0 <= backoff.0 {
        return max;
    }
    let doubled = backoff.0.saturating_mul(1 << failures.saturating_sub(1).min(20));
    SimDuration(rng.jittered(doubled.min(max.0), 20).min(max.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let mut rng = Rng::stream(1, "backoff");
        let (backoff, max) = (SimDuration::from_millis(100), SimDuration::from_secs(1));
        let mut bounds = |failures| {
            let draws = (0..2_000).map(|_| exponential_backoff(failures, backoff, max, &mut rng).as_millis());
            draws.fold((u64::MAX, 0), |(lowest, highest), draw| (lowest.min(draw), highest.max(draw)))
        };
        assert_eq!((bounds(1), bounds(3), bounds(9)), ((80, 119), (320, 479), (800, 1_000)));
        assert_eq!(exponential_backoff(3, max, max, &mut rng), max);
        assert_eq!(exponential_backoff(3, max, backoff, &mut rng), backoff);
    }
}
