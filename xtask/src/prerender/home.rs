//! The static home page: what the app's home page shows a new visitor.

use super::{STARTUP, icon, items, prose, string};
use crate::markup::escape_html;
use crate::outline::{MODULE_TITLES, Outline};
use anyhow::{Context, Result};
use serde_json::Value;

/// A circle, a square, a triangle, and a diamond, for the four lessons in each part of the core path.
const SHAPES: [&str; 4] = [
    "M10.5 20a9.5 9.5 0 1 0 19 0a9.5 9.5 0 1 0-19 0",
    "M11.6 11.6H28.4V28.4H11.6Z",
    "M20 9.7L30 28.1H10Z",
    "M20 8.6L31.4 20 20 31.4 8.6 20Z",
];

/// Renders the view. `paths` lists each path's lessons, and `frame` is a picture of the home page's cluster.
pub fn view(lessons: &[Outline], paths: &Value, frame: &str) -> Result<String> {
    let parts = items(&paths["core"])?;
    let mut core_parts = String::new();
    let mut core = Vec::new();
    for (number, part) in parts.iter().enumerate() {
        let ids = items(&part[1])?;
        let find =
            |id: &Value| lessons.iter().find(|lesson| *id == lesson.id).with_context(|| format!("unknown lesson {id}"));
        let members = ids.iter().map(find).collect::<Result<Vec<_>>>()?;
        core_parts += &core_part(number, string(&part[0])?, &members);
        core.extend(members);
    }
    let track = |path: &str, symbol: &str, title: &str, about: &str| -> Result<String> {
        let (icon, count) = (icon(symbol, 40), items(&paths[path])?.len());
        let start = start_link(string(&paths[path][0])?, path, "link");
        Ok(format!(
            "<article><i>{icon}</i><div><h2>{title}</h2><p>{about} {count} lessons, after the first hour.</p>{start}</div></article>"
        ))
    };
    Ok(format!(
        include_str!("home.html"),
        frame = frame,
        startup = STARTUP,
        crash_icon = icon("crash", 24),
        broker_icon = icon("broker", 40),
        start = start_link(&core.first().context("the core path is empty")?.id, "core", "btn big primary"),
        tubes = core_parts,
        build = track(
            "build",
            "code",
            "Build an application",
            "Connect a client, commit offsets, retry safely, and use transactions."
        )?,
        run = track("run", "gear", "Run a cluster", "Keep records safe through crashes, restarts, and incidents.")?,
        lesson_count = lessons.len(),
        module_count = MODULE_TITLES.len(),
        modules =
            (1..).zip(MODULE_TITLES).map(|(number, title)| module(number, title, lessons, &core)).collect::<String>(),
    ))
}

fn start_link(id: &str, path: &str, class: &str) -> String {
    format!(r#"<a class="{class}" href="lesson-{id}.html?path={path}">Start with lesson 1{}</a>"#, icon("right", 16))
}

/// One part of the core path.
fn core_part(part: usize, title: &str, lessons: &[&Outline]) -> String {
    let mut tiles = String::new();
    for (n, (Outline { id, title, minutes, .. }, shape)) in lessons.iter().zip(SHAPES).enumerate() {
        let (class, state) = if part + n == 0 { ("next", "Up next".into()) } else { ("", format!("{minutes} min")) };
        tiles += &format!(
            r#"<a class="{class}" href="lesson-{id}.html?path=core">
<svg viewBox="0 0 40 40" aria-hidden="true" style="color: var(--key-{n})">
<rect x="2" y="2" width="36" height="36" rx="10"/><path d="{shape}"/></svg>
<span><small>{} · {state}</small>{}</span></a>"#,
            part * SHAPES.len() + n + 1,
            prose(title)
        );
    }
    format!(
        r#"<div class="tube" style="--tint: var(--part-{})"><h3>{}<small>{} min</small></h3>{tiles}</div>"#,
        part * 2,
        escape_html(title),
        total_minutes(lessons)
    )
}

fn module(number: u32, title: &str, all_lessons: &[Outline], core: &[&Outline]) -> String {
    let lessons: Vec<&Outline> = all_lessons.iter().filter(|lesson| lesson.module() == Some(number)).collect();
    let link = |(position, lesson): (usize, &&Outline)| {
        let (id, title) = (&lesson.id, prose(&lesson.title));
        let tag = if core.contains(lesson) { "<small>Core</small>" } else { "" };
        format!(r#"<li><a href="lesson-{id}.html"><b>{position}</b> <span>{title}</span>{tag}</a></li>"#)
    };
    format!(
        r#"<details class="module" open>
<summary><i style="background: var(--part-{})">{number}</i><h3>{}</h3><small>{} min</small></summary><ol>{}</ol>
<p><a class="link" href="?summary={number}">Summary</a><a class="link" href="?task={number}">Open task</a><a class="link" href="?handout={number}">Handout</a></p>
</details>"#,
        (number - 1) % 8,
        escape_html(title),
        total_minutes(&lessons),
        (1..).zip(&lessons).map(link).collect::<String>()
    )
}

fn total_minutes(lessons: &[&Outline]) -> u32 {
    lessons.iter().map(|lesson| lesson.minutes).sum()
}
