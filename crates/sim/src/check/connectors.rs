//! What Connect promises: at least once, in both directions.
//!
//! A task goes on from the offset that was written down last. So nothing is lost as long as no such offset is ahead of the
//! records that have arrived. What arrives twice breaks no law, and is counted.

use super::verdicts::{Law, Verdicts};
use crate::base::OrdMap;
use crate::machine::{ConnectFact, Fact};
use std::sync::Arc;

/// The law's name.
pub const CONNECT_LAW: &str = "connect-at-least-once";

#[derive(Clone, Debug, Default)]
pub(super) struct Connectors {
    /// By connector and the partition that it reads.
    places: OrdMap<(Arc<str>, Arc<str>), Place>,
    /// How many records each connector has copied, and how many of them it had copied before.
    counts: OrdMap<Arc<str>, (u64, u64)>,
    /// Whether a worker has been heard of.
    pub(super) is_used: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct Place {
    /// The furthest offset up to which records have arrived.
    reached: Option<i64>,
    /// The first record that a sink has polled and still owes.
    owed: Option<i64>,
}

impl Connectors {
    pub(super) fn counts(&self, connector: &str) -> (u64, u64) {
        self.counts.get(connector).copied().unwrap_or_default()
    }

    fn place(&mut self, connector: &str, partition: &str) -> &mut Place {
        self.places.entry((connector.into(), partition.into())).or_default()
    }

    pub(super) fn observe(&mut self, fact: &Fact, verdicts: &mut Verdicts) {
        match fact {
            Fact::Connect(fact) => self.of_worker(fact, verdicts),
            Fact::OffsetsCommitted { group, member, offsets, .. } => {
                let Some(connector) = group.strip_prefix("connect-") else { return };
                for (partition, offset) in offsets {
                    let place = self.place(connector, &partition.to_string());
                    // People may skip what they like, with a tool or with a consumer of their own.
                    if !member.starts_with("connector-consumer-") {
                        place.owed = None;
                    } else if let Some(owed) = place.owed.filter(|owed| owed < offset) {
                        let what = format!("{connector} committed {partition} to {offset} and never put record {owed}");
                        verdicts.breach(Law::ConnectAtLeastOnce, what);
                    }
                }
            }
            _ => {}
        }
    }

    fn of_worker(&mut self, fact: &ConnectFact, verdicts: &mut Verdicts) {
        self.is_used = true;
        match fact {
            ConnectFact::Copied { connector, partition, ends, reached } => {
                let place = self.place(connector, partition);
                let again = ends.iter().filter(|end| Some(**end) <= place.reached).count() as u64;
                *place = Place { reached: place.reached.max(Some(*reached)), owed: None };
                let counts = self.counts.entry(connector.clone()).or_default();
                *counts = (counts.0 + ends.len() as u64, counts.1 + again);
            }
            ConnectFact::OffsetFlushed { connector, partition, offset }
                if self.place(connector, partition).reached < Some(*offset) =>
            {
                let what = format!("{connector} stored offset {offset} of {partition} before Kafka had those records");
                verdicts.breach(Law::ConnectAtLeastOnce, what);
            }
            ConnectFact::NotPut { connector, partition, offset } => {
                let place = self.place(connector, &partition.to_string());
                // Another task may have put it before.
                place.owed = Some(*offset).filter(|offset| place.reached <= Some(*offset));
            }
            _ => {}
        }
    }
}
