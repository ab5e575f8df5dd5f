//! Runs `partition` and `heal partition`, and reports what `heal` does to stalled replicas.

use super::{CommandSource, Runner};
use crate::base::TopicPartition;
use crate::cluster::PartitionState;
use crate::script::error::Error;
use crate::script::output::CommandResult;
use crate::sim::{Command, CommandError, Fault};

impl Runner {
    pub(super) fn set_partition(
        &mut self,
        tp: &TopicPartition,
        state: &PartitionState,
        by: &CommandSource,
    ) -> Result<(), Error> {
        let result = self.world.set_partition_state(&by.text, tp, state).map(|stalled| {
            let ids = stalled.iter().map(i32::to_string).collect::<Vec<_>>().join(", ");
            match stalled.len() {
                0 => format!("Set the state of {tp}.\n"),
                1 => format!("The replica of {tp} on broker {ids} is stalled until you run `heal`.\n"),
                _ => format!("The replicas of {tp} on brokers {ids} are stalled until you run `heal`.\n"),
            }
        });
        self.confirm(result, by)
    }

    pub(super) fn heal_partition(&mut self, tp: &TopicPartition, by: &CommandSource) -> Result<(), Error> {
        let result = self.world.heal_partition(&by.text, tp);
        self.confirm(result.map(|()| format!("Healed the stalled replicas of {tp}.\n")), by)
    }

    /// Runs `heal` without arguments.
    pub(super) fn heal_all(&mut self, by: &CommandSource) -> Result<(), Error> {
        let stalled = self.world.stalled_partitions();
        let text = match stalled.iter().all(|tp| self.world.can_heal(tp)) {
            true => "Healed all links and stalled replicas.\n",
            false => "Healed all links. To heal the stalled replicas, run `heal` again once a controller is active.\n",
        };
        self.change(&Command::Fault(Fault::Heal(None)), by.clone())?;
        if !stalled.is_empty() {
            self.say(by, CommandResult::Status(text.into()));
        }
        Ok(())
    }

    fn confirm(&mut self, result: Result<String, CommandError>, by: &CommandSource) -> Result<(), Error> {
        match result {
            Ok(text) => {
                self.before(by.origin).failure = None;
                self.say(by, CommandResult::Status(text));
                Ok(())
            }
            Err(error) => self.refused(error.0, by),
        }
    }
}
