//! Sentences for Kafka Streams.

use crate::base::format::count;
use crate::machine::StreamsFact;
use crate::sim::StreamsCommand;
use std::sync::Arc;
use terrarium_model::scene::records_text;
use terrarium_model::timeline::Weight;

pub(crate) fn streams_text(fact: &StreamsFact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        StreamsFact::State(state) => (Weight::Routine, format!("{actor} is {state}.")),
        StreamsFact::Tasks { active, standby } => {
            let standby_clause = if standby.is_empty() {
                String::new()
            } else {
                format!(" and is the standby for {}", format_tasks(standby))
            };
            (Weight::Notable, format!("{actor} has {}{standby_clause}.", format_tasks(active)))
        }
        StreamsFact::Restored { task, records: 0, .. } => {
            (Weight::Routine, format!("{actor} starts task {task}, which has no state to restore."))
        }
        StreamsFact::Restored { task, changelogs, records } => {
            let sources = changelogs.iter().map(|(tp, from, _)| match from {
                0 => format!("{tp} (from the beginning)"),
                from => format!("{tp} (from offset {from}, where its local state ended)"),
            });
            let (records, from) = (records_text(*records), sources.collect::<Vec<_>>().join(" and "));
            (Weight::Notable, format!("{actor} has restored task {task} by reading {records} of {from}."))
        }
        StreamsFact::Committing { .. } => return None,
        StreamsFact::Migrated { reason } => {
            let reason = super::reasons::display_text(reason);
            (Weight::Alarm, format!("{actor} drops its tasks and their uncommitted work: {reason}."))
        }
    })
}

fn format_tasks(names: &[Arc<str>]) -> String {
    match names {
        [] => "no tasks".into(),
        [name] => format!("task {name}"),
        names => format!("tasks {}", names.join(", ")),
    }
}

/// Describes a command, as the rest of a sentence that starts with "You".
pub(crate) fn describe_streams_command(command: &StreamsCommand) -> String {
    match command {
        StreamsCommand::Start(config, _) => format!("started {}", config.application),
        StreamsCommand::Change { application, instances: Some(instances), properties } if properties.is_empty() => {
            format!("scaled {application} to {}", count(i64::from(*instances), "instance"))
        }
        StreamsCommand::Change { application, .. } => format!("restarted {application} with new configs"),
    }
}
