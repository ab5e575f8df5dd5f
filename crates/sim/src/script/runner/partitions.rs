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
        source: &CommandSource,
    ) -> Result<(), Error> {
        let result = self.world.set_partition_state(&source.command, tp, state).map(|stalled| {
            let ids = stalled.iter().map(i32::to_string).collect::<Vec<_>>().join(", ");
            match stalled.len() {
                0 => format!("Set the state of {tp}.\n"),
                1 => format!("The replica of {tp} on broker {ids} is stalled until you run `heal`.\n"),
                _ => format!("The replicas of {tp} on brokers {ids} are stalled until you run `heal`.\n"),
            }
        });
        self.report_result(result, source)
    }

    pub(super) fn heal_partition(&mut self, tp: &TopicPartition, source: &CommandSource) -> Result<(), Error> {
        let result = self.world.heal_partition(&source.command, tp);
        self.report_result(result.map(|()| format!("Healed the stalled replicas of {tp}.\n")), source)
    }

    /// Runs `heal` without arguments.
    pub(super) fn heal_all(&mut self, source: &CommandSource) -> Result<(), Error> {
        let stalled = self.world.stalled_partitions();
        let text = match stalled.iter().all(|tp| self.world.can_heal(tp)) {
            true => "Healed all links and stalled replicas.\n",
            false => "Healed all links. To heal the stalled replicas, run `heal` again once a controller is active.\n",
        };
        self.apply_command(&Command::Fault(Fault::Heal(None)), source.clone())?;

        let mut text = if stalled.is_empty() { String::new() } else { text.to_owned() };
        text.extend(self.stalled_connections().map(|advice| format!("A connection is still stalled, {advice}.\n")));
        if !text.is_empty() {
            self.push_output(source, CommandResult::Status(text));
        }
        Ok(())
    }

    fn report_result(&mut self, result: Result<String, CommandError>, source: &CommandSource) -> Result<(), Error> {
        match result {
            Ok(text) => {
                self.previous_results(source.origin).failure = None;
                self.push_output(source, CommandResult::Status(text));
                Ok(())
            }
            Err(error) => self.reject(error.0, source),
        }
    }
}
