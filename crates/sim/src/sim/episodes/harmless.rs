//! Says why losing a process may not affect any client, from the role that it has just before the fault.

use super::inquiry::Inquiry;
use super::wording::marked_name;
use crate::base::HostId;
use crate::controller::QuorumController;

impl Inquiry<'_> {
    /// Returns the sentence for a fault's episode, in case no client ever waits for it.
    pub(super) fn why_harmless(&self, host: HostId, is_graceful: bool) -> Option<String> {
        if let Some(consumer) = self.world.consumer_on(host) {
            return consumer
                .assigned()
                .is_empty()
                .then(|| format!("{} had no partitions.", marked_name(self.world, host)));
        }
        match self.world.broker_on(host) {
            Some(broker) => self.harmless_broker(broker.id(), is_graceful),
            None => self.harmless_voter(host),
        }
    }

    fn harmless_broker(&self, id: i32, is_graceful: bool) -> Option<String> {
        let roles = || self.origins.partitions.values();
        if !roles().any(|it| it.isr().contains(&id)) {
            return Some(format!("Broker {id} wasn't a leader or an in-sync replica of any partition."));
        }
        is_graceful.then(|| format!("In a controlled shutdown, broker {id} hands its partitions over before it exits."))
    }

    fn harmless_voter(&self, host: HostId) -> Option<String> {
        let cluster = self.world.cluster_of(host);
        let voters = self.voters(cluster);
        voters.contains(&host).then_some(())?;

        let has_zookeeper = self.world.spec_of(cluster).has_zookeeper();
        let noun = if has_zookeeper { "ZooKeeper servers" } else { "controllers" };
        let left = voters.iter().filter(|it| **it != host && self.world.is_working(**it)).count();
        let rest = match left * 2 > voters.len() {
            true => format!("{left} of {} {noun} are still a majority", voters.len()),
            false => "without a majority, no leader or ISR can change if something else fails".into(),
        };

        let is_standby = !has_zookeeper && !self.quorum_controller_on(host).is_some_and(QuorumController::is_active);
        Some(match (is_standby, left * 2 > voters.len()) {
            (true, true) => format!("It was a standby, and {rest}."),
            (false, true) => format!("Clients only talk to brokers, and {rest}."),
            (_, false) => format!("Clients only talk to brokers. But {rest}."),
        })
    }
}
