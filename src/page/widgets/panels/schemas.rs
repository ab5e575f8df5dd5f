//! The Schemas tab: the registry's subjects, their versions, and what changed in each version.

use crate::widgets::cluster::Cluster;
use crate::widgets::terms::marked;
use terrarium_model::inspector::{Format, shown};
use yew::prelude::*;

pub(crate) fn schemas(cluster: &Cluster) -> Html {
    let look = |player: &terrarium_model::playback::Player| {
        let registry = player.scene().registry.clone()?;
        Some((player.scene().hosts.get(&registry.host)?.process.is_up(), registry))
    };
    let Some((is_up, registry)) = cluster.session.with(look).flatten() else { return Html::default() };
    let state = match (is_up, registry.is_ready) {
        (false, _) => "The schema registry is down. This is its last known state.".to_owned(),
        (true, false) => "The schema registry is loading its schemas from the _schemas topic.".to_owned(),
        (true, true) => {
            format!(
                "The schema registry is running at {} and stores these schemas in the _schemas topic.",
                registry.url()
            )
        }
    };
    let first = format!(
        "kafka-avro-console-producer --topic orders --property schema.registry.url={} --property value.schema='{EXAMPLE}'",
        registry.url()
    );
    let subjects = registry.subjects.iter().map(|it| {
        let rows = it.versions.iter().enumerate().map(|(n, version)| {
            let before = it.versions[..n].iter().rfind(|before| !before.deleted).unwrap_or(version);
            html! {
                <tr class={version.deleted.then_some("q")}>
                    <th scope="row" class="mono">{ version.version }{ if version.deleted { " deleted" } else { "" } }</th>
                    <td class="mono">{ version.id }</td>
                    <td>{ schema(&version.name, &version.text, &version.fields, &before.fields) }</td>
                </tr>
            }
        });
        subject(&it.name, &it.level, &it.promise, rows.collect())
    });
    html! {
        <div class="schemas">
            <p class="q">{ marked(&state) }</p>
            if registry.subjects.is_empty() && registry.is_ready {
                <p class="empty">{ "No schemas yet. A producer registers its schema when it sends its first record. Run this in \
                 the terminal, and then type {\"item\":\"tea\"}:" }</p>
                <pre>{ first }</pre>
            }
            { for subjects }
        </div>
    }
}

const EXAMPLE: &str = r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}"#;

/// Renders a subject, with a row for each version.
fn subject(name: &str, level: &str, promise: &str, rows: Vec<Html>) -> Html {
    html! {
        <section>
            <h3><span class="mono">{ name }</span><b>{ level }</b><span class="q">{ promise }</span></h3>
            <table class="grid">
                <thead><tr><th scope="col">{ "Version" }</th><th scope="col">{ "ID" }</th><th scope="col">{ "Schema" }</th></tr></thead>
                <tbody>{ for rows.into_iter().rev() }</tbody>
            </table>
        </section>
    }
}

/// Renders a schema's fields, and marks those added or removed since the previous version. Expanding it shows the full
/// text.
fn schema(name: &str, text: &str, fields: &[String], before: &[String]) -> Html {
    let field = |field: &String| match before.contains(field) {
        true => html! { <span>{ field.clone() }</span> },
        false => html! { <ins>{ format!("+ {field}") }</ins> },
    };
    let lost = before.iter().filter(|field| !fields.contains(field));
    html! {
        <details>
            <summary class="mono">
                <b>{ name }</b>{ for fields.iter().map(field) }{ for lost.map(|field| html! { <del>{ field.clone() }</del> }) }
            </summary>
            <pre>{ shown(Some(text.as_bytes()), Format::Json) }</pre>
        </details>
    }
}
