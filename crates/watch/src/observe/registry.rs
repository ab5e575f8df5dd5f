//! Reads the schema registry into the scene.

use crate::client::registry::{Registry, Version};
use terrarium_model::scene::{RegistryView, SubjectView, VersionView};

pub(crate) fn registry_view(host: u32, registry: &Registry) -> RegistryView {
    let store = registry.store();
    let version_view = |version: &&Version| {
        let (name, fields, text) =
            (version.schema.name().into(), version.schema.fields(), version.schema.text().into());
        VersionView { version: version.version, id: version.id, deleted: version.deleted, name, fields, text }
    };
    let subject_view = |subject_versions: &[&Version]| {
        let (name, level) = (subject_versions[0].subject.clone(), store.level(Some(&subject_versions[0].subject)));
        let versions = subject_versions.iter().map(version_view).collect();
        SubjectView { name, level: level.name().into(), promise: level.describe_guarantee(), versions }
    };
    let all_versions: Vec<&Version> = store.all().collect();
    let subjects = all_versions.chunk_by(|a, b| a.subject == b.subject).map(subject_view).collect();
    RegistryView {
        host,
        port: registry.port(),
        is_ready: registry.is_ready(),
        level: store.level(None).name().into(),
        subjects,
    }
}
