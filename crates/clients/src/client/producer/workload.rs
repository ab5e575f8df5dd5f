//! Generates the records that a producer sends automatically, with a given rate, key distribution, and size.

use super::Producer;
use super::sampling::KeySampler;
use crate::base::{Rng, SimDuration, SimTime, earlier};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The records that a producer sends automatically.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workload {
    /// The time between records at a steady rate.
    pub interval: Option<SimDuration>,
    pub burst: Option<Burst>,
    pub keys: Keys,
    /// The minimum and maximum value size in bytes. Sizes are uniformly distributed.
    pub value_size: (usize, usize),
}

/// A group of records that are sent together at regular intervals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Burst {
    pub records: u32,
    pub interval: SimDuration,
}

/// A workload's key distribution. Keys are named `key-00`, `key-01`, and so on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keys {
    None,
    /// This many equally likely keys.
    Uniform(u32),
    /// The nth key is 1/n^s times as likely as the first.
    Zipf {
        keys: u32,
        /// The exponent s in thousandths. At least 1.
        exponent_thousandths: u32,
    },
    /// The first key gets a fixed share of the records, and the others split the rest.
    Hot {
        /// The number of keys, including the hot one.
        keys: u32,
        /// The hot key's share of the records, in thousandths.
        share_thousandths: u32,
    },
}

impl Workload {
    /// The default minimum and maximum value size, in bytes.
    pub const VALUE_SIZE: (usize, usize) = (100, 100);

    /// Returns a workload that sends one fixed-size record every `interval`.
    pub fn steady(interval: SimDuration, keys: Keys, value_size: usize) -> Self {
        Self { interval: Some(interval), burst: None, keys, value_size: (value_size, value_size) }
    }
}

impl Keys {
    /// Picks the next key.
    pub fn draw(&self, rng: &mut Rng) -> Option<Bytes> {
        self.draw_index(rng).map(key_name)
    }

    pub(super) fn draw_index(&self, rng: &mut Rng) -> Option<u64> {
        Some(match *self {
            Self::None => return None,
            Self::Uniform(keys) => rng.below(u64::from(keys)),
            Self::Zipf { keys, exponent_thousandths } => zipf(keys, f64::from(exponent_thousandths) / 1e3, rng) - 1,
            Self::Hot { keys, share_thousandths } => match rng.below(1_000) < u64::from(share_thousandths) {
                true => 0,
                false if keys < 2 => 0,
                false => 1 + rng.below(u64::from(keys) - 1),
            },
        })
    }
}

pub(super) fn key_name(index: u64) -> Bytes {
    format!("key-{index:02}").into()
}

/// Makes each record of a producer's workload stand for `factor` records.
pub fn sample_workload(producer: &mut Producer, factor: u32) {
    if let Some(workload) = &mut producer.running_workload {
        workload.sampler = Some(Box::new(KeySampler::new(factor, producer.config.librdkafka_partitioner.clone())));
    }
}

/// Makes a new producer write these numbers of records to its topic's partitions, and then close.
pub fn write_backlog(producer: &mut Producer, counts: &[u64]) {
    let workload = Workload { interval: None, burst: None, keys: Keys::None, value_size: Workload::VALUE_SIZE };
    let backlog = (0..).zip(counts.iter().copied()).filter(|(_, count)| *count > 0).collect();
    let burst_remaining = u32::try_from(counts.iter().sum::<u64>()).unwrap_or(u32::MAX);
    producer.running_workload = Some(RunningWorkload { backlog, burst_remaining, ..RunningWorkload::new(workload) });
}

/// Makes a running producer write at a steady rate, with the same keys and values as before.
pub fn set_rate(producer: &mut Producer, interval: SimDuration, now: SimTime) {
    let idle = Workload { interval: None, burst: None, keys: Keys::None, value_size: Workload::VALUE_SIZE };
    let running = producer.running_workload.get_or_insert_with(|| RunningWorkload::new(idle));
    running.workload.interval = Some(interval);
    running.next_record_at = earlier(running.next_record_at, Some(now + interval));
}

/// Samples a Zipf distribution from 1 to `n`. It uses rejection-inversion (Hörmann and Derflinger 1996), which needs no
/// lookup table for any `n`.
fn zipf(n: u32, exponent: f64, rng: &mut Rng) -> u64 {
    // The integral of x^-s and its inverse, written to stay accurate for exponents near 1.
    let helper = |x: f64| if libm::fabs(x) > 1e-8 { libm::expm1(x) / x } else { 1.0 + x / 2.0 };
    let helper_inverse = |x: f64| if libm::fabs(x) > 1e-8 { libm::log1p(x) / x } else { 1.0 - x / 2.0 };
    let integral = |x: f64| helper((1.0 - exponent) * libm::log(x)) * libm::log(x);
    let inverse = |y: f64| libm::exp(helper_inverse((y * (1.0 - exponent)).max(-1.0)) * y);
    let weight = |x: f64| libm::exp(-exponent * libm::log(x));
    let (from, to) = (integral(1.5) - 1.0, integral(f64::from(n) + 0.5));
    let threshold = 2.0 - inverse(integral(2.5) - weight(2.0));
    loop {
        let unit = rng.below(1 << 53) as f64 / (1u64 << 53) as f64;
        let drawn = to + unit * (from - to);
        let x = inverse(drawn);
        let k = libm::floor(x + 0.5).clamp(1.0, f64::from(n));
        if k - x <= threshold || drawn >= integral(k + 0.5) - weight(k) {
            return k as u64;
        }
    }
}

/// A running workload. It generates no records while the application is blocked in `send`.
#[derive(Clone, Debug)]
pub(super) struct RunningWorkload {
    pub(super) workload: Workload,
    next_record_at: Option<SimTime>,
    next_burst_at: Option<SimTime>,
    burst_remaining: u32,
    produced: u64,
    sampler: Option<Box<KeySampler>>,
    /// The partitions that still need records for a backlog, and how many.
    pub(super) backlog: Vec<(i32, u64)>,
}

impl RunningWorkload {
    pub(super) fn new(workload: Workload) -> Self {
        Self {
            workload,
            next_record_at: None,
            next_burst_at: None,
            burst_remaining: 0,
            produced: 0,
            sampler: None,
            backlog: Vec::new(),
        }
    }

    pub(super) fn start(&mut self, now: SimTime) {
        self.next_record_at = self.workload.interval.map(|_| now);
        self.next_burst_at = self.workload.burst.map(|_| now);
    }

    /// Returns when the next record is due.
    pub(super) fn next_at(&self) -> Option<SimTime> {
        match self.burst_remaining {
            0 => earlier(self.next_record_at, self.next_burst_at),
            _ => Some(SimTime::ZERO),
        }
    }

    /// Returns the next record's key and value, if one is due.
    pub(super) fn next_record(
        &mut self,
        name: &str,
        now: SimTime,
        rng: &mut Rng,
        partitions: impl FnOnce() -> usize,
    ) -> Option<(Option<Bytes>, Bytes)> {
        let due = |at: Option<SimTime>| at.filter(|at| *at <= now);
        if let (Some(burst), 0, Some(_)) = (self.workload.burst, self.burst_remaining, due(self.next_burst_at)) {
            self.burst_remaining = burst.records;
            self.next_burst_at = Some(now + burst.interval);
        }
        if self.burst_remaining > 0 {
            self.burst_remaining -= 1;
        } else {
            // After being blocked, resume at the normal rate instead of catching up.
            let at = due(self.next_record_at)?;
            let interval = self.workload.interval.expect("only a steady rate sets `next_record_at`");
            self.next_record_at = Some((at + interval).max(now));
        }
        self.produced += 1;
        let (min, max) = self.workload.value_size;
        let size = min + rng.below((max - min) as u64 + 1) as usize;
        let key = match self.sampler.as_mut().map(|sampler| (sampler, partitions())) {
            Some((sampler, partitions @ 1..)) => sampler.draw(&self.workload.keys, partitions, rng),
            _ => self.workload.keys.draw(rng),
        };
        Some((key, self.value(name, size)))
    }

    /// Returns the partition for a backlog's next record.
    pub(super) fn next_partition(&mut self) -> Option<i32> {
        let (partition, count) = self.backlog.pop()?;
        self.backlog.extend((count > 1).then_some((partition, count - 1)));
        Some(partition)
    }

    /// Returns the producer's name and a counter, padded or truncated to `size` bytes.
    fn value(&self, name: &str, size: usize) -> Bytes {
        let mut text = format!("{name} #{}", self.produced).into_bytes();
        text.resize(size, b'.');
        text.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how often each of the first three keys appears in 20,000 samples, as a percentage.
    fn shares(keys: Keys) -> [u64; 3] {
        let mut rng = Rng::stream(1, "keys");
        let mut counts = [0; 3];
        for _ in 0..20_000 {
            let key = keys.draw(&mut rng).expect("there are keys");
            let at = (0..3).find(|n| key == format!("key-{n:02}"));
            if let Some(n) = at {
                counts[n] += 1;
            }
        }
        counts.map(|count| count / 200)
    }

    #[test]
    fn keys_follow_their_distribution() {
        assert!(shares(Keys::Uniform(4)).iter().all(|share| (24..=26).contains(share)));
        let [hot, other, _] = shares(Keys::Hot { keys: 11, share_thousandths: 800 });
        assert!((79..=81).contains(&hot) && (1..=2).contains(&other));
        // With exponent 1 and 10 keys, the shares are 1/2.929, half of that, and a third of that.
        let [first, second, third] = shares(Keys::Zipf { keys: 10, exponent_thousandths: 1_000 });
        assert!((33..=35).contains(&first) && (16..=18).contains(&second) && (10..=12).contains(&third));
        // With exponent 2 and a million keys, the shares are 6/pi^2, a quarter of that, and a ninth of that.
        let [first, second, third] = shares(Keys::Zipf { keys: 1_000_000, exponent_thousandths: 2_000 });
        assert!((59..=62).contains(&first) && (14..=16).contains(&second) && (6..=7).contains(&third));
        assert_eq!(shares(Keys::Zipf { keys: 1, exponent_thousandths: 500 })[0], 100);
        assert_eq!(shares(Keys::Hot { keys: 1, share_thousandths: 500 })[0], 100);
    }

    #[test]
    fn combines_bursts_with_a_steady_rate() {
        let burst = Some(Burst { records: 3, interval: SimDuration(100) });
        let workload = Workload { burst, ..Workload::steady(SimDuration(40), Keys::None, 20) };
        let mut running = RunningWorkload::new(Workload { value_size: (20, 30), ..workload });
        let mut rng = Rng::stream(1, "work");
        running.start(SimTime(0));
        let mut counts = Vec::new();
        for now in [0, 40, 80, 100, 120] {
            let records = std::iter::from_fn(|| running.next_record("p", SimTime(now), &mut rng, || 1));
            counts.push(records.inspect(|(_, value)| assert!((20..=30).contains(&value.len()))).count());
        }
        assert_eq!((counts, running.next_at()), (vec![4, 1, 1, 3, 1], Some(SimTime(160))));
    }
}
