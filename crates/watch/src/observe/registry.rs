//! Reads the schema registry into the scene.

use crate::client::registry::{Registry, Version};
use terrarium_model::scene::{RegistryView, SubjectView, VersionView};

pub(crate) fn registry_view(host: u32, registry: &Registry) -> RegistryView {
    let store = registry.store();
    let version = |it: &&Version| {
        let (name, fields, text) = (it.schema.name().into(), it.schema.fields(), it.schema.text().into());
        VersionView { version: it.version, id: it.id, deleted: it.deleted, name, fields, text }
    };
    let subject = |all: &[&Version]| {
        let (name, level) = (all[0].subject.clone(), store.level(Some(&all[0].subject)));
        let versions = all.iter().map(version).collect();
        SubjectView { name, level: level.name().into(), promise: level.promise(), versions }
    };
    let all: Vec<&Version> = store.all().collect();
    let subjects = all.chunk_by(|a, b| a.subject == b.subject).map(subject).collect();
    RegistryView {
        host,
        port: registry.port(),
        is_ready: registry.is_ready(),
        level: store.level(None).name().into(),
        subjects,
    }
}
