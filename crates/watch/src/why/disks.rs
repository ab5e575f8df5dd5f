//! Explains the effects of a failed or full disk.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::machine::Fact;
use crate::script::{Fault, Statement};
use crate::storage::DiskFault;
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Returns the command that broke or filled a disk on this event's host.
    pub(super) fn disk_fault_command(&self, event: &PastEvent) -> Option<Cause> {
        self.command_before(event.id, |statement| match statement {
            Statement::Fault(Fault::Disk(node, _, DiskFault::Fail | DiskFault::Fill(_))) => {
                self.host_of(node, event.id) == event.host
            }
            _ => false,
        })
    }

    /// Explains why a broker took a log directory offline.
    pub(super) fn explain_log_dir_failure(&self, event: &PastEvent, path: &str) -> Vec<Cause> {
        let text =
            format!("{} couldn’t write to {path}, so it took the replicas there offline.", self.subject(event.host));
        self.disk_fault_command(event)
            .into_iter()
            .chain([Cause::new(event.id, event.at, CauseKind::Event, text)])
            .collect()
    }

    /// Explains an ISR change that a failed log directory caused, if one did.
    pub(super) fn explain_offline_replica(&self, change: &PastEvent, previous_isr: &[i32]) -> Option<Vec<Cause>> {
        let PastEventKind::Fact(fact) = &change.kind else { return None };
        let Fact::PartitionChanged { partition, isr, .. } = &**fact else { return None };
        let mut removed_hosts = previous_isr.iter().filter(|id| !isr.contains(id)).map(|id| self.broker_host(*id));
        removed_hosts.find_map(|host| {
            let host_events = self.before(change.id).filter(|event| event.host == host);
            let mut this_run = host_events.take_while(|event| !matches!(event.kind, PastEventKind::Started));
            this_run.find_map(|event| {
                let PastEventKind::Fact(fact) = &event.kind else { return None };
                let Fact::LogDirFailed { path, partitions, .. } = &**fact else { return None };
                partitions.contains(partition).then(|| self.explain_log_dir_failure(event, path))
            })
        })
    }
}
