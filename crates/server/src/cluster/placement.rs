//! Assigns the replicas of new partitions to brokers (Kafka's `StripedReplicaPlacer`).
//!
//! Brokers are grouped by `broker.rack`. For each successive partition, the first replica advances by one rack, and by
//! one broker within the rack, which forms the stripes. The remaining replicas come from the racks in round-robin
//! order.
//!
//! A fenced broker is only used when its rack has no other brokers left, and never as the first replica (the preferred
//! leader). It still counts toward the total, so three brokers can satisfy a replication factor of 3 even if one is
//! down.
//!
//! After every N partitions, where N is the number of unfenced brokers, the lists are shuffled so that the same brokers
//! don't always share partitions.

use crate::base::{Sort, SortedMap};
use std::sync::Arc;

/// The source of randomness for starting offsets and shuffles.
pub trait PlacementRandom {
    /// Returns a random integer in `0..bound`.
    fn next_below(&mut self, bound: usize) -> usize;
}

impl PlacementRandom for crate::base::Rng {
    fn next_below(&mut self, bound: usize) -> usize {
        self.below(bound as u64) as usize
    }
}

/// A candidate broker for replica placement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsableBroker {
    pub id: i32,
    /// `broker.rack`.
    pub rack: Option<Arc<str>>,
    pub fenced: bool,
}

/// Assigns the replicas of new partitions to brokers (rack-aware placement). Each list starts with the preferred
/// leader.
///
/// # Errors
/// Returns Kafka's message if there aren't enough brokers or the replication factor isn't positive.
pub fn place_replicas(
    brokers: impl IntoIterator<Item = UsableBroker>,
    partitions: usize,
    replication_factor: i16,
    random: &mut impl PlacementRandom,
) -> Result<Vec<Vec<i32>>, String> {
    let mut racks = RackList::new(brokers, random);
    if replication_factor <= 0 {
        let reason = "the replication factor must be positive";
        return Err(format!("Invalid replication factor {replication_factor}: {reason}."));
    }
    if racks.unfenced == 0 {
        return Err("All brokers are currently fenced.".into());
    }
    if replication_factor as usize > racks.total {
        return Err(format!(
            "The target replication factor of {replication_factor} cannot be reached because only {} broker(s) are \
             registered.",
            racks.total
        ));
    }
    Ok((0..partitions).map(|_| racks.place(replication_factor as usize, random)).collect())
}

/// The brokers grouped by rack, and the current position in the stripe pattern.
struct RackList {
    racks: Vec<Rack>,
    /// Indexes into `racks`, in the order that the racks are visited.
    order: Vec<usize>,
    total: usize,
    unfenced: usize,
    epoch: usize,
    offset: usize,
}

impl RackList {
    fn new(brokers: impl IntoIterator<Item = UsableBroker>, random: &mut impl PlacementRandom) -> Self {
        let mut by_name: SortedMap<Option<Arc<str>>, Rack> = SortedMap::new();
        let (mut total, mut unfenced) = (0, 0);
        for broker in brokers {
            let rack = by_name.entry(broker.rack).or_default();
            total += 1;
            if broker.fenced {
                rack.fenced.brokers.push(broker.id);
            } else {
                unfenced += 1;
                rack.unfenced.brokers.push(broker.id);
            }
        }
        // Kafka stores racks in a `HashMap`, so draw the random offsets in that map's order. Placement visits the racks
        // in name order, starting with the brokers that have no rack.
        let capacity = java_capacity(by_name.len());
        let mut racks: Vec<(Option<Arc<str>>, Rack)> = by_name.into_iter().collect();
        racks.order_by_key(|(name, _)| java_bucket(name.as_deref(), capacity));
        let mut order: Vec<usize> = (0..racks.len()).collect();
        order.order_by_key(|&index| racks[index].0.clone());
        let mut racks: Vec<Rack> = racks.into_iter().map(|(_, rack)| rack).collect();
        for rack in &mut racks {
            rack.fenced.initialize(random);
            rack.unfenced.initialize(random);
        }
        let offset = if order.is_empty() { 0 } else { random.next_below(order.len()) };
        Self { racks, order, total, unfenced, epoch: 0, offset }
    }

    fn place(&mut self, replication_factor: usize, random: &mut impl PlacementRandom) -> Vec<i32> {
        if self.epoch == self.unfenced && self.unfenced > 1 {
            self.shuffle(random);
            self.epoch = 0;
        }
        if self.offset == self.order.len() {
            self.offset = 0;
        }
        let (mut first_rack, leader) = self.pick_leader();
        let mut replicas = vec![leader];
        let mut position = self.offset;
        while replicas.len() < replication_factor {
            // The leader's rack already has a replica, so skip it once.
            let next = if Some(position) == first_rack {
                first_rack = None;
                None
            } else {
                self.racks[self.order[position]].next(self.epoch)
            };
            replicas.extend(next);
            position = (position + 1) % self.order.len();
        }
        self.epoch += 1;
        self.offset += 1;
        replicas
    }

    /// Returns the first unfenced broker, searching from the current rack, along with its rack's position in `order`.
    fn pick_leader(&mut self) -> (Option<usize>, i32) {
        let racks = self.order.len();
        for position in (0..racks).map(|step| (self.offset + step) % racks) {
            if let Some(broker) = self.racks[self.order[position]].unfenced.next(self.epoch) {
                return (Some(position), broker);
            }
        }
        unreachable!("at least one broker is unfenced")
    }

    fn shuffle(&mut self, random: &mut impl PlacementRandom) {
        shuffle(&mut self.order, random);
        for rack in &mut self.racks {
            shuffle(&mut rack.fenced.brokers, random);
            shuffle(&mut rack.unfenced.brokers, random);
        }
    }
}

#[derive(Default)]
struct Rack {
    fenced: BrokerList,
    unfenced: BrokerList,
}

impl Rack {
    fn next(&mut self, epoch: usize) -> Option<i32> {
        self.unfenced.next(epoch).or_else(|| self.fenced.next(epoch))
    }
}

/// A round-robin list of brokers. Each partition (`epoch`) starts one position later.
#[derive(Default)]
struct BrokerList {
    brokers: Vec<i32>,
    epoch: usize,
    index: usize,
    offset: usize,
}

impl BrokerList {
    fn initialize(&mut self, random: &mut impl PlacementRandom) {
        if !self.brokers.is_empty() {
            self.brokers.order();
            self.offset = random.next_below(self.brokers.len());
        }
    }

    fn next(&mut self, epoch: usize) -> Option<i32> {
        if self.brokers.is_empty() {
            return None;
        }
        if self.epoch != epoch {
            self.epoch = epoch;
            self.index = 0;
            self.offset = (self.offset + 1) % self.brokers.len();
        }
        if self.index >= self.brokers.len() {
            return None;
        }
        let broker = self.brokers[(self.index + self.offset) % self.brokers.len()];
        self.index += 1;
        Some(broker)
    }
}

/// Shuffles like Java's `Collections.shuffle`.
fn shuffle<T>(items: &mut [T], random: &mut impl PlacementRandom) {
    for size in (2..=items.len()).rev() {
        items.swap(size - 1, random.next_below(size));
    }
}

/// Returns the number of buckets in a `java.util.HashMap` or `HashSet` with `len` entries.
pub(super) fn java_capacity(len: usize) -> usize {
    (len * 4 / 3 + 1).next_power_of_two().max(16)
}

/// Returns the `java.util.HashMap` bucket for an optional string key.
fn java_bucket(key: Option<&str>, capacity: usize) -> usize {
    let text = key.unwrap_or_default();
    let hash = text.encode_utf16().fold(0u32, |hash, unit| hash.wrapping_mul(31).wrapping_add(u32::from(unit)));
    (hash ^ (hash >> 16)) as usize & (capacity - 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{Rng, SortedSet};

    fn brokers(racks: &[Option<&str>], fenced: &[i32]) -> Vec<UsableBroker> {
        let broker = |(id, rack): (usize, &Option<&str>)| UsableBroker {
            id: id as i32,
            rack: rack.map(Arc::from),
            fenced: fenced.contains(&(id as i32)),
        };
        racks.iter().enumerate().map(broker).collect()
    }

    #[test]
    fn each_partition_spans_all_racks_without_repeating_a_broker() {
        let racks = [Some("a"), Some("a"), Some("b"), Some("b"), Some("c"), Some("c")];
        let mut rng = Rng::stream(1, "placement");
        for replicas in place_replicas(brokers(&racks, &[]), 50, 3, &mut rng).unwrap() {
            let used: SortedSet<_> = replicas.iter().map(|id| racks[*id as usize]).collect();
            assert_eq!((used.len(), replicas.len()), (3, 3), "{replicas:?}");
        }
    }

    #[test]
    fn a_fenced_broker_is_placed_last_but_still_counts() {
        let mut rng = Rng::stream(2, "placement");
        for replicas in place_replicas(brokers(&[None; 3], &[1]), 20, 3, &mut rng).unwrap() {
            assert_eq!(replicas[2], 1, "{replicas:?}");
        }
        let try_place =
            |count, factor| place_replicas(brokers(&[None; 3], &[0, 1, 2][..count]), 1, factor, &mut rng.clone());
        assert_eq!(try_place(3, 1), Err("All brokers are currently fenced.".into()));
        assert!(try_place(0, 4).unwrap_err().starts_with("The target replication factor of 4 cannot be reached"));
        assert!(try_place(0, 0).unwrap_err().starts_with("Invalid replication factor 0"));
    }

    #[test]
    fn leaders_are_spread_across_brokers() {
        let mut rng = Rng::stream(3, "placement");
        let placed = place_replicas(brokers(&[None; 4], &[]), 400, 2, &mut rng).unwrap();
        for id in 0..4 {
            let led = placed.iter().filter(|replicas| replicas[0] == id).count();
            assert_eq!(led, 100);
        }
    }
}
