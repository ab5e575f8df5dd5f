//! The Schemas tab: the registry's subjects, their versions, and what changed in each version.

use crate::widgets::cluster::Cluster;
use crate::widgets::terms::link_terms;
use terrarium_model::inspector::{Format, format_bytes};
use yew::prelude::*;

pub(crate) fn schemas(cluster: &Cluster) -> Html {
    let read = |player: &terrarium_model::playback::Player| {
        let registry = player.scene().registry.clone()?;
        Some((player.scene().hosts.get(&registry.host)?.process.is_up(), registry))
    };
    let Some((is_up, registry)) = cluster.session.with_player(read).flatten() else { return Html::default() };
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
    let example_command = format!(
        "kafka-avro-console-producer --topic orders --property schema.registry.url={} --property \
         value.schema='{EXAMPLE}'",
        registry.url()
    );
    let subjects = registry.subjects.iter().map(|view| {
        let rows = view.versions.iter().enumerate().map(|(n, version)| {
            let previous = view.versions[..n].iter().rfind(|previous| !previous.deleted).unwrap_or(version);
            html! {
                <tr class={version.deleted.then_some("q")}>
                    <th scope="row" class="mono">
                        { version.version }
                        { if version.deleted { " deleted" } else { "" } }
                    </th>
                    <td class="mono">{ version.id }</td>
                    <td>{ schema(&version.name, &version.text, &version.fields, &previous.fields) }</td>
                </tr>
            }
        });
        subject(&view.name, &view.level, &view.promise, rows.collect())
    });
    html! {
        <div class="schemas">
            <p class="q">{ link_terms(&state) }</p>
            if registry.subjects.is_empty() && registry.is_ready {
                <p class="empty">
                    { "No schemas yet. A producer registers its schema when it sends its first record. Run this in the \
                       terminal, and then type {\"item\":\"tea\"}:" }
                </p>
                <pre>{ example_command }</pre>
            }
            { for subjects }
        </div>
    }
}

const EXAMPLE: &str = r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}"#;

/// Renders a subject, with a row for each version.
fn subject(name: &str, level: &str, description: &str, rows: Vec<Html>) -> Html {
    html! {
        <section>
            <h3><span class="mono">{ name }</span><b>{ level }</b><span class="q">{ description }</span></h3>
            <table class="grid">
                <thead>
                    <tr>
                        <th scope="col">{ "Version" }</th>
                        <th scope="col">{ "ID" }</th>
                        <th scope="col">{ "Schema" }</th>
                    </tr>
                </thead>
                <tbody>{ for rows.into_iter().rev() }</tbody>
            </table>
        </section>
    }
}

/// Renders a schema's fields, and marks those added or removed since the previous version. Expanding it shows the full
/// text.
fn schema(name: &str, text: &str, fields: &[String], previous: &[String]) -> Html {
    let field = |field: &String| match previous.contains(field) {
        true => html! { <span>{ field.clone() }</span> },
        false => html! { <ins>{ format!("+ {field}") }</ins> },
    };
    let removed = previous.iter().filter(|field| !fields.contains(field));
    html! {
        <details>
            <summary class="mono">
                <b>{ name }</b>
                { for fields.iter().map(field) }
                { for removed.map(|field| html! { <del>{ field.clone() }</del> }) }
            </summary>
            <pre>{ format_bytes(Some(text.as_bytes()), Format::Json) }</pre>
        </details>
    }
}
