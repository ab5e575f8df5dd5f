//! The list of schemas: the registry's subjects, each with its versions and what changed from one to the next.

use crate::app::App;
use crate::terms::marked;
use terrarium_model::inspector::{Format, shown};
use yew::prelude::*;

/// What the schema registry has.
pub(crate) fn schemas(app: &App) -> Html {
    let look = |player: &terrarium_model::playback::Player| {
        let registry = player.scene().registry.clone()?;
        Some((player.scene().hosts.get(&registry.host)?.process.is_up(), registry))
    };
    let Some((is_up, registry)) = app.desk.with(look).flatten() else { return Html::default() };
    let state = match (is_up, registry.is_ready) {
        (false, _) => "The schema registry is down. This is what it knew last.".to_owned(),
        (true, false) => "The schema registry is reading its schemas from the topic _schemas.".to_owned(),
        (true, true) => {
            format!("The schema registry answers at {}, and keeps these in the topic _schemas.", registry.url())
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
                <p class="empty">{ "There is no schema yet. A producer registers its own with its first record. Try this in the terminal, and then type {\"item\":\"tea\"}:" }</p>
                <pre>{ first }</pre>
            }
            { for subjects }
        </div>
    }
}

const EXAMPLE: &str = r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}"#;

/// A subject, with a row for each version.
fn subject(name: &str, level: &str, promise: &str, rows: Vec<Html>) -> Html {
    html! {
        <section>
            <h3><span class="mono">{ name }</span><b>{ level }</b><span class="q">{ promise }</span></h3>
            <table class="grid">
                <thead><tr><th scope="col">{ "Version" }</th><th scope="col">{ "Id" }</th><th scope="col">{ "Schema" }</th></tr></thead>
                <tbody>{ for rows.into_iter().rev() }</tbody>
            </table>
        </section>
    }
}

/// A schema's fields, with those marked that it has gained and lost since the version before. It opens to its whole text.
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
