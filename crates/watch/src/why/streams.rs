//! Explains why a Streams task had to restore its state, and how much it restored.

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::base::EventId;
use crate::machine::{Fact, StreamsFact};
use crate::narrate::streams_text;
use crate::script::{Fault, Statement};
use terrarium_model::inspector::{Cause, CauseKind};

impl Explainer<'_> {
    /// Returns the event at which an instance last restored a task.
    pub(super) fn last_restore(&self, instance: &str) -> Option<EventId> {
        let host = self.host_named(&format!("instance {instance}"))?;
        let is_restore = |(event, fact): &(&PastEvent, &Fact)| {
            event.host == Some(host) && matches!(fact, Fact::Streams(StreamsFact::Restored { .. }))
        };
        self.facts_before(EventId(u64::MAX)).find(is_restore).map(|(event, _)| event.id)
    }

    /// Explains a restore: how the task came to this instance, and what happened to the instance's disk.
    pub(super) fn explain_restore(&self, event: &PastEvent, fact: &StreamsFact) -> Vec<Cause> {
        let to_cause = |event: &PastEvent, fact: &StreamsFact| {
            let (_, text) = streams_text(fact, &self.subject(event.host))?;
            Some(Cause::new(event.id, event.at, CauseKind::Event, text))
        };
        let (mut task_assignment, mut started) = (None, None);
        // Go back to the process's start, or to its last restore before it got these tasks.
        for earlier in self.before(event.id).filter(|earlier| earlier.host == event.host) {
            match &earlier.kind {
                PastEventKind::Started => started = Some(earlier),
                PastEventKind::Fact(fact) => match (&**fact, &task_assignment) {
                    (Fact::Streams(tasks @ StreamsFact::Tasks { .. }), None) => {
                        task_assignment = to_cause(earlier, tasks)
                    }
                    (Fact::Streams(StreamsFact::Restored { .. }), Some(_)) => break,
                    _ => {}
                },
                _ => {}
            }
            if started.is_some() {
                break;
            }
        }
        let mut causes =
            started.map_or_else(|| self.explain_task_migration(event), |started| self.restart_commands(started));
        causes.extend(task_assignment.into_iter().chain(to_cause(event, fact)));
        causes
    }

    /// Returns the commands between a process's exit and its next start.
    fn restart_commands(&self, started: &PastEvent) -> Vec<Cause> {
        let exit = self
            .before(started.id)
            .find(|event| event.host == started.host && matches!(event.kind, PastEventKind::Exited));
        let is_its_disk = |statement: &Statement| matches!(statement, Statement::Fault(Fault::Disk(node, ..)) if self.host_of(node, started.id) == started.host);
        let replaced = self.command_before(started.id, is_its_disk);
        let replaced = replaced.filter(|cause| exit.is_some_and(|exit| exit.id < cause.id));
        let stop_command = exit.and_then(|exit| self.causing_command(exit));
        let mut causes: Vec<Cause> =
            stop_command.into_iter().chain(replaced).chain(self.causing_command(started)).collect();
        causes.dedup_by_key(|cause| cause.id);
        causes
    }

    fn explain_task_migration(&self, event: &PastEvent) -> Vec<Cause> {
        let is_assignment = |fact: &Fact| matches!(fact, Fact::PartitionsAssigned { .. });
        let assigned = self.facts_before(event.id).find(|(it, fact)| it.host == event.host && is_assignment(fact));
        assigned.map_or_else(Vec::new, |(assigned, _)| self.causes_of(assigned))
    }
}
