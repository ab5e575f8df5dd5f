//! Sentences about the schema registry.

use crate::machine::RegistryFact;
use terrarium_model::timeline::SchemaEvent;
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable};

/// The sentence for a fact about schemas.
pub(crate) fn registry_text(fact: &RegistryFact, who: &str) -> (Weight, String) {
    match fact {
        RegistryFact::Loaded { versions: 0 } => (Notable, format!("{who} is ready. It has no schemas yet.")),
        RegistryFact::Loaded { versions } => {
            let schemas = if *versions == 1 { "1 schema".into() } else { format!("{versions} schemas") };
            (Notable, format!("{who} has read {schemas} from _schemas, and is ready."))
        }
        RegistryFact::Registered { .. } | RegistryFact::Refused { .. } | RegistryFact::NotDeserialized { .. } => {
            let (what, details) = schema_event(fact).expect("these are schema events").sentences(who);
            (
                if matches!(fact, RegistryFact::Registered { .. }) { Notable } else { Alarm },
                format!("{what}. {details}."),
            )
        }
        RegistryFact::LevelSet { subject, level } => {
            let whose = subject.as_deref().unwrap_or("all subjects");
            (Notable, format!("{who} sets the compatibility of {whose} to {level}."))
        }
        RegistryFact::NotSerialized { topic, reason } => {
            // The registry's details are told where it refuses.
            let reason = reason.split(", details:").next().unwrap_or_default();
            (Alarm, format!("{who} cannot serialize a record for {topic}. {reason}."))
        }
    }
}

/// The facts that get a mark on the timeline.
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
