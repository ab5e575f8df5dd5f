//! Changes what a running application does. Neither its rate nor its processing time is a Kafka config, so neither needs a
//! restart.

use super::command::CommandError;
use super::host::Node;
use super::{CommandLine, World};
use crate::base::{HostId, SimDuration};
use crate::client::{Consumer, set_rate, set_work};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Tuning {
    Rate {
        producer: String,
        /// The time between records.
        interval: SimDuration,
    },
    Work {
        /// A consumer's or a group's.
        name: String,
        is_group: bool,
        work: SimDuration,
        /// The most that a record can take on top of `work`.
        spread: SimDuration,
    },
}

impl World {
    pub(crate) fn tune(&mut self, line: &CommandLine, tuning: &Tuning) -> Result<(), CommandError> {
        let hosts = self.hosts_to_tune(tuning)?;
        let cause = self.record_command(line);

        for host in hosts {
            if let (Tuning::Work { work, .. }, Some(consumer)) = (tuning, self.consumer_on(host)) {
                self.blame_processing_time(host, work.cmp(&consumer.config().application.work));
            }

            self.with_host(host, Some(cause), |host, ctx| match (&mut host.node, tuning) {
                (Node::Producer(producer), Tuning::Rate { interval, .. }) => set_rate(producer, *interval, ctx.now()),
                (Node::Consumer(consumer), Tuning::Work { work, spread, .. }) => set_work(consumer, *work, *spread),
                _ => panic!("the hosts were chosen by their kind"),
            });
        }
        self.drop_stale_alarms();
        self.review_command();
        Ok(())
    }

    fn hosts_to_tune(&self, tuning: &Tuning) -> Result<Vec<HostId>, CommandError> {
        let (name, is_group) = match tuning {
            Tuning::Rate { producer, .. } => return Ok(vec![self.running_producer(producer)?]),
            Tuning::Work { name, is_group, .. } => (name.as_str(), *is_group),
        };

        let is_target = |it: &Consumer| if is_group { it.group() == Some(name) } else { it.name() == name };
        let hosts = Vec::from_iter(self.consumers().filter(|(_, it)| is_target(it)).map(|(host, _)| host));
        for host in &hosts {
            self.check_directly_controlled(*host)?;
            self.check_not_paused(*host)?;
        }
        match (hosts.is_empty(), is_group) {
            (true, true) => Err(CommandError(format!("group {name} has no running consumers"))),
            (true, false) => Err(CommandError(format!("consumer {name} is not running"))),
            (false, _) => Ok(hosts),
        }
    }
}
