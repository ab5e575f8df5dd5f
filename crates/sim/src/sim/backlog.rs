//! The `backlog` command, which fills a topic's partitions with records.

use super::host::Node;
use super::{CommandError, World};
use crate::base::{HostId, SimDuration, TopicPartition};
use crate::client::{Producer, ProducerConfig, write_backlog};
use crate::sim::CommandLine;

/// How many records each partition gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Backlog {
    PerPartition(Vec<u64>),
    /// The first partition gets at least `largest`, and the range that the first of `consumers` would read gets at
    /// least `busiest`. The other partitions split the rest.
    Total {
        records: u64,
        largest: u64,
        busiest: u64,
        consumers: u64,
    },
}

impl Backlog {
    pub(crate) fn total(&self) -> u64 {
        match self {
            Self::PerPartition(counts) => counts.iter().sum(),
            Self::Total { records, largest, busiest, .. } => *records.max(largest).max(busiest),
        }
    }

    fn counts(&self, partitions: u64) -> Vec<u64> {
        match self {
            Self::PerPartition(counts) => counts.clone(),
            Self::Total { largest, busiest, consumers, .. } => {
                let split = |records: u64, parts: u64| (0..parts).map(move |n| (records + n) / parts);
                let range = if *busiest > 0 { partitions.div_ceil((*consumers).max(1)) } else { 1 };
                let in_range = (self.total() * range).div_ceil(partitions).max(*busiest).max(*largest);
                let first = in_range.div_ceil(range).max(*largest);
                [first]
                    .into_iter()
                    .chain(split(in_range - first, range - 1))
                    .chain(split(self.total() - in_range, partitions - range))
                    .collect()
            }
        }
    }
}

impl World {
    /// Starts a producer that writes a backlog and exits. Returns its host, unless there's nothing to write.
    pub(crate) fn start_backlog(
        &mut self,
        line: &CommandLine,
        topic: &str,
        backlog: &Backlog,
    ) -> Result<Option<HostId>, CommandError> {
        let partitions =
            (0..).take_while(|n| self.partition_registration(&TopicPartition::new(topic, *n)).is_some()).count();
        if partitions == 0 {
            return Err(CommandError(format!("unknown topic `{topic}`")));
        }
        let scale = self.traffic_scale();
        let counts: Vec<u64> =
            backlog.counts(partitions as u64).iter().map(|count| (count + scale / 2) / scale).collect();
        if counts.len() > partitions {
            return Err(CommandError(format!("cannot fill {} partitions: {topic} has {partitions}", counts.len())));
        }
        if counts.iter().all(|count| *count == 0) {
            return Ok(None);
        }
        let name = (1..).map(|n| format!("backlog-{n}")).find(|name| self.check_new_client(name).is_ok());
        let name = name.expect("some number is unused");
        let config = ProducerConfig { linger: SimDuration::from_millis(50), ..ProducerConfig::default() };
        let mut producer = Producer::new(&name, topic, config, None, self.bootstrap());
        write_backlog(&mut producer, &counts);
        let host = HostId(self.host_count() as u32);
        self.start_client(line, format!("producer {name}"), Node::Producer(producer));
        Ok(Some(host))
    }
}
