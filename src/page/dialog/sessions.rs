//! Saved sessions: keep, open, rename, remove, and files.

use crate::app::{App, Msg, files};
use crate::desk::host::durable;
use crate::dialog;
use gloo::file::callbacks::read_as_bytes;
use terrarium_model::address::Dialog;
use terrarium_model::link::{Kept, Notice, SaveStatus, ToWorker};
use terrarium_model::save::{ORIGINAL, REPLACED};
use yew::prelude::*;

/// The saved sessions.
pub(crate) fn sessions(app: &App, ctx: &Context<App>) -> Html {
    let (kept, trouble) = app.desk.kept();
    let close = ctx.link().callback(|()| Msg::Close);
    let shut = ctx.link().callback(|_: MouseEvent| Msg::Close);
    let wish = |make: fn() -> ToWorker| ctx.link().callback(move |_: MouseEvent| Msg::Wish(make()));
    let keep = ask(ctx, "Keep a copy of the session as", &app.desk.title(), |title| ToWorker::Keep { title });
    let rename = ask(ctx, "The session’s title", &app.desk.title(), |title| ToWorker::Rename { key: None, title });
    let share = ctx.link().callback(|_: MouseEvent| Msg::Open(Dialog::Share));
    let take_home = ctx.link().callback(|_: MouseEvent| Msg::Step(dialog::Step::Export(Default::default())));
    let import = files::chooser(ctx, Msg::Read);
    let size: u64 = kept.iter().map(|k| k.size).sum();
    let body = html! {
        <div class="sessions">
            <p><b>{ app.desk.title() }</b>{ " is open. " }{ how_saved(app) }</p>
            <div class="acts row start">
                <button class="btn line" onclick={keep}>{ "Keep a copy" }</button>
                <button class="btn line" onclick={rename}>{ "Rename" }</button>
                <button class="btn line" onclick={share}>{ "Share a link" }</button>
                <button class="btn line" onclick={wish(|| ToWorker::Record)}>{ "Make a lesson of it" }</button>
                <button class="btn line" onclick={wish(|| ToWorker::ExportCurrent)}>{ "Export as a file" }</button>
                <button class="btn line" onclick={take_home} title="As files for Docker, or as a test">{ "Take it home" }</button>
                <label class="btn line file">{ "Import a file" }<input type="file" accept=".save,.terra" onchange={import} /></label>
            </div>
            if let Some(trouble) = trouble { <p class="bad" role="alert">{ format!("That was not done: {trouble}.") }</p> }
            if kept.is_empty() { <p class="empty">{ "No other session is kept yet." }</p> } else { <ul>{ for kept.iter().map(|kept| one(ctx, kept)) }</ul> }
            <p class="q">
                if !kept.is_empty() { { format!("{} kept, {}. ", count(kept.len()), bytes(size)) } }
                { how_long(app) }
            </p>
        </div>
    };
    dialog::frame("Sessions", close, body, html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> })
}

/// What becomes of the session that is open.
fn how_saved(app: &App) -> &'static str {
    match app.desk.save_status() {
        Some(SaveStatus::MemoryOnly) => "It is not saved: keep a copy, or export it.",
        Some(SaveStatus::Failing) => "Saving it fails now, and is tried again. Export it to be safe.",
        Some(SaveStatus::Saved) | None => "It is saved by itself; what is kept here stays beside it.",
    }
}

/// How long the browser keeps sessions, as far as it has said.
fn how_long(app: &App) -> &'static str {
    let is_refused = app.desk.notices().iter().any(|notice| matches!(notice, Notice::NoStorage { .. }));
    match durable::answer() {
        _ if is_refused => "Sessions are gone when this tab closes: export what you want to keep.",
        Some(true) => "This browser has promised to keep sessions until you remove them.",
        Some(false) => {
            "This browser has not promised to keep sessions: it may remove them when the disk is full. Export what must last."
        }
        None => "Sessions are stored in this browser.",
    }
}

fn one(ctx: &Context<App>, kept: &Kept) -> Html {
    let title = kept.title.clone().unwrap_or_else(|| kept.key.clone());
    let origin = match kept.key.as_str() {
        REPLACED => ", replaced when you began again",
        key if key.starts_with(ORIGINAL) => ", as an earlier version saved it",
        _ => "",
    };
    let what = match kept.at {
        Some(at) => {
            let (seconds, size) = (at.0 as f64 / 1e6, bytes(kept.size));
            let commands = if kept.commands == 1 { "1 command".into() } else { format!("{} commands", kept.commands) };
            format!("{seconds:.1} s, {commands}, {size}{origin}")
        }
        None => format!("cannot be read by this version, {}", bytes(kept.size)),
    };
    let key = kept.key.clone();
    let wish = |make: fn(String) -> ToWorker| {
        let key = key.clone();
        ctx.link().callback(move |_: MouseEvent| Msg::Wish(make(key.clone())))
    };
    let named = key.clone();
    let rename = ask(ctx, "Its title", &title, move |title| ToWorker::Rename { key: Some(named.clone()), title });
    let remove = {
        let (key, title) = (key.clone(), title.clone());
        ctx.link().batch_callback(move |_: MouseEvent| {
            let sure = gloo::dialogs::confirm(&format!("Remove “{title}” for good?"));
            sure.then(|| Msg::Wish(ToWorker::Remove { key: key.clone() }))
        })
    };
    html! {
        <li key={kept.key.clone()}>
            <div><b>{ &title }</b><small>{ what }</small></div>
            if kept.at.is_some() {
                <button class="btn line" onclick={wish(|key| ToWorker::OpenKept { key })} aria-label={format!("Open {title}")}>{ "Open" }</button>
                <button class="btn line" onclick={rename} aria-label={format!("Rename {title}")}>{ "Rename" }</button>
            }
            <button class="btn line" onclick={wish(|key| ToWorker::Export { key })} aria-label={format!("Export {title}")}>{ "Export" }</button>
            <button class="btn line fault" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
        </li>
    }
}

/// Asks for a title in the browser's own way.
fn ask(
    ctx: &Context<App>,
    what: &'static str,
    old: &str,
    wish: impl Fn(String) -> ToWorker + 'static,
) -> Callback<MouseEvent> {
    let old = old.to_owned();
    ctx.link().batch_callback(move |_| {
        let title = gloo::dialogs::prompt(what, Some(&old))?.trim().to_owned();
        (!title.is_empty()).then(|| Msg::Wish(wish(title)))
    })
}

/// Reads a file and hands its bytes over.
pub(crate) fn read(ctx: &Context<App>, file: gloo::file::File) -> gloo::file::callbacks::FileReader {
    let link = ctx.link().clone();
    read_as_bytes(&file, move |bytes| match bytes {
        Ok(bytes) => link.send_message(Msg::Wish(ToWorker::Import { bytes })),
        Err(error) => gloo::dialogs::alert(&format!("This file cannot be read: {error}")),
    })
}

fn count(n: usize) -> String {
    if n == 1 { "1 session".into() } else { format!("{n} sessions") }
}

fn bytes(n: u64) -> String {
    if n < 10_000 { format!("{n} bytes") } else { format!("{} kB", n / 1_000) }
}
