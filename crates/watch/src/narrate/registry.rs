//! Event log sentences for the schema registry.

use crate::base::format::count;
use crate::machine::RegistryFact;
use terrarium_model::timeline::SchemaEvent;
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable};

pub(crate) fn registry_text(fact: &RegistryFact, actor: &str) -> (Weight, String) {
    match fact {
        RegistryFact::Loaded { versions: 0 } => (Notable, format!("{actor} is ready. It has no schemas yet.")),
        RegistryFact::Loaded { versions } => {
            let schemas = count(i64::from(*versions), "schema");
            (Notable, format!("{actor} has loaded {schemas} from _schemas and is ready."))
        }
        RegistryFact::Registered { .. } | RegistryFact::Refused { .. } | RegistryFact::NotDeserialized { .. } => {
            let (summary, details) = schema_event(fact).expect("these are schema events").sentences(actor);
            (
                if matches!(fact, RegistryFact::Registered { .. }) { Notable } else { Alarm },
                format!("{summary}. {details}."),
            )
        }
        RegistryFact::LevelSet { subject, level } => {
            let scope = subject.as_deref().unwrap_or("all subjects");
            (Notable, format!("{actor} sets the compatibility of {scope} to {level}."))
        }
        RegistryFact::NotSerialized { topic, reason } => {
            // The sentence for the registry's rejection already includes the details.
            let reason = reason.split(", details:").next().unwrap_or_default();
            (Alarm, format!("{actor} can’t serialize a record for {topic}. {reason}."))
        }
    }
}

/// Returns the timeline event for a fact, if it gets one.
pub(super) fn schema_event(fact: &RegistryFact) -> Option<SchemaEvent> {
    Some(match fact {
        RegistryFact::Registered { subject, version, id } => {
            SchemaEvent::Registered { subject: subject.to_string(), version: *version, id: *id }
        }
        RegistryFact::Refused { subject, version, level, reason } => SchemaEvent::Rejected {
            subject: subject.to_string(),
            version: *version,
            level: level.to_string(),
            reason: reason.clone(),
        },
        RegistryFact::NotDeserialized { partition, offset, reason } => {
            SchemaEvent::Unreadable(partition.clone(), *offset, reason.clone())
        }
        _ => return None,
    })
}
