//! Checks that Connect delivers at least once, for both sources and sinks.
//!
//! A task resumes from the last stored offset, so nothing is lost as long as that offset is never ahead of the
//! delivered records. Duplicates are counted, but they aren't violations.

use super::violations::{Guarantee, Violations};
use crate::base::OrdMap;
use crate::machine::{ConnectFact, Fact};
use std::sync::Arc;

/// The ID of the Connect guarantee.
pub const CONNECT_GUARANTEE: &str = "connect-at-least-once";

#[derive(Clone, Debug, Default)]
pub(super) struct ConnectCheck {
    /// Keyed by connector and the partition that it reads.
    progress: OrdMap<(Arc<str>, Arc<str>), ConnectorProgress>,
    /// For each connector, how many records it has copied and how many of those were duplicates.
    counts: OrdMap<Arc<str>, (u64, u64)>,
    /// Whether any worker has reported a fact.
    pub(super) is_used: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct ConnectorProgress {
    /// The highest offset up to which records have been delivered.
    delivered_to: Option<i64>,
    /// The first record that a sink has polled but not delivered.
    first_undelivered: Option<i64>,
}

impl ConnectCheck {
    pub(super) fn counts(&self, connector: &str) -> (u64, u64) {
        self.counts.get(connector).copied().unwrap_or_default()
    }

    fn progress_mut(&mut self, connector: &str, partition: &str) -> &mut ConnectorProgress {
        self.progress.entry((connector.into(), partition.into())).or_default()
    }

    pub(super) fn observe(&mut self, fact: &Fact, violations: &mut Violations) {
        match fact {
            Fact::Connect(fact) => self.observe_worker_fact(fact, violations),
            Fact::OffsetsCommitted { group, member, offsets, .. } => {
                let Some(connector) = group.strip_prefix("connect-") else { return };
                for (partition, offset) in offsets {
                    let progress = self.progress_mut(connector, &partition.to_string());
                    // Users are free to skip records with a tool or their own consumer.
                    if !member.starts_with("connector-consumer-") {
                        progress.first_undelivered = None;
                    } else if let Some(undelivered) =
                        progress.first_undelivered.filter(|undelivered| undelivered < offset)
                    {
                        let message = format!(
                            "{connector} committed offset {offset} for {partition} but never delivered offset \
                         {undelivered} to the sink"
                        );
                        violations.report(Guarantee::ConnectAtLeastOnce, message);
                    }
                }
            }
            _ => {}
        }
    }

    fn observe_worker_fact(&mut self, fact: &ConnectFact, violations: &mut Violations) {
        self.is_used = true;
        match fact {
            ConnectFact::Copied { connector, partition, ends, reached } => {
                let progress = self.progress_mut(connector, partition);
                let duplicates = ends.iter().filter(|end| Some(**end) <= progress.delivered_to).count() as u64;
                *progress = ConnectorProgress {
                    delivered_to: progress.delivered_to.max(Some(*reached)),
                    first_undelivered: None,
                };
                let counts = self.counts.entry(connector.clone()).or_default();
                *counts = (counts.0 + ends.len() as u64, counts.1 + duplicates);
            }
            ConnectFact::OffsetFlushed { connector, partition, offset }
                if self.progress_mut(connector, partition).delivered_to < Some(*offset) =>
            {
                let message =
                    format!("{connector} stored offset {offset} for {partition} before those records reached Kafka");
                violations.report(Guarantee::ConnectAtLeastOnce, message);
            }
            ConnectFact::NotPut { connector, partition, offset } => {
                let progress = self.progress_mut(connector, &partition.to_string());
                // Another task may have delivered it already.
                progress.first_undelivered = Some(*offset).filter(|offset| progress.delivered_to <= Some(*offset));
            }
            _ => {}
        }
    }
}
