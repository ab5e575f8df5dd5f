//! The `override` command, which changes a client's settings before it starts. A restart has side effects, so a
//! what-if uses this to isolate a setting.

use crate::client::{ConfigError, ConsumerChanges, ConsumerConfig, ProducerChanges};
use crate::sim::Command;

/// The `group.instance.id` that stands for each consumer's own name, since no two members can share one.
const MEMBER_NAME: &str = "MEMBER_NAME";

/// The name of a client or a group, and the settings to change.
#[derive(Clone, Debug, PartialEq)]
pub enum Override {
    Producer(String, ProducerChanges),
    Consumer(String, ConsumerChanges),
    Group(String, ConsumerChanges),
}

impl Override {
    /// Changes a command, if it starts a matching client.
    pub(super) fn apply(&self, command: &mut Command) -> Result<(), ConfigError> {
        match (self, command) {
            (Self::Producer(target, changes), Command::Producer { name, topic, config, workload })
                if target == name =>
            {
                **config = config.with_changes(changes)?;
                *workload = changes.workload(workload.as_ref())?;
                if let Some(new) = &changes.topic {
                    topic.clone_from(new);
                }
            }
            (Self::Consumer(_, changes) | Self::Group(_, changes), Command::Consumer { name, reads, config })
                if self.applies_to(name, config) =>
            {
                // Unlike a restart, this keeps a planned crash.
                let changes = ConsumerChanges { dies: changes.dies.or(config.application.dies), ..changes.clone() };
                **config = config.with_changes(&changes)?;
                if config.group_instance_id.as_deref() == Some(MEMBER_NAME) {
                    config.group_instance_id = Some(name.as_str().into());
                }
                if let Some(new) = changes.reads(Some(reads), config)? {
                    *reads = new;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn applies_to(&self, consumer: &str, config: &ConsumerConfig) -> bool {
        match (self, &config.group_id) {
            (Self::Consumer(name, _), _) => name == consumer,
            (Self::Group(name, _), Some(id)) => {
                name == id || config.common.cluster.as_ref().is_some_and(|cluster| *name == format!("{cluster}/{id}"))
            }
            _ => false,
        }
    }
}
