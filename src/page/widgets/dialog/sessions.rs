//! The Sessions dialog: saves, opens, renames, removes, imports, and exports sessions.

use crate::session::host::durable;
use crate::widgets::cluster::{Action, Cluster, Opening, Sender};
use crate::widgets::dialog;
use terrarium_model::link::{Notice, SaveStatus, SavedSessionEntry, ToWorker};
use terrarium_model::route::Dialog;
use terrarium_model::save::{ORIGINAL, REPLACED};
use yew::prelude::*;

pub(crate) fn sessions(cluster: &Cluster) -> Html {
    let (kept, trouble) = cluster.session.kept();
    let close = cluster.sender.callback(|()| Action::Close);
    let shut = cluster.sender.callback(|_: MouseEvent| Action::Close);
    let action = |make: fn() -> ToWorker| cluster.sender.callback(move |_: MouseEvent| Action::Saves(make()));
    let keep = ask(&cluster.sender, "Save a copy of this session as", &cluster.session.title(), |title| {
        ToWorker::Keep { title }
    });
    let rename =
        ask(&cluster.sender, "Session title", &cluster.session.title(), |title| ToWorker::Rename { key: None, title });
    let share = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Share));
    let take_home = cluster.sender.callback(|_: MouseEvent| Action::Step(dialog::Step::Export(Default::default())));
    let import = cluster.shell.file_chooser(Opening::SaveFile);
    let size: u64 = kept.iter().map(|k| k.size).sum();
    let body = html! {
        <div class="sessions">
            { dialog::clusters_switch(&cluster.sender, &Dialog::Sessions) }
            <p><b>{ cluster.session.title() }</b>{ " is open. " }{ how_saved(cluster) }</p>
            <div class="acts row start">
                <button class="btn line" onclick={keep}>{ "Save a copy" }</button>
                <button class="btn line" onclick={rename}>{ "Rename" }</button>
                <button class="btn line" onclick={share}>{ "Share a link" }</button>
                <button class="btn line" onclick={action(|| ToWorker::Record)}>{ "Turn into a lesson" }</button>
                <button class="btn line" onclick={action(|| ToWorker::ExportCurrent)}>{ "Export as a file" }</button>
                <button class="btn line" onclick={take_home} title="Export as Docker files or as a test">{ "Export as code" }</button>
                <label class="btn line file">{ "Import a file" }<input type="file" accept=".save,.terra" onchange={import} /></label>
            </div>
            if let Some(trouble) = trouble { <p class="bad" role="alert">{ format!("That didn’t work: {trouble}.") }</p> }
            if kept.is_empty() { <p class="empty">{ "No other saved sessions yet." }</p> } else { <ul>{ for kept.iter().map(|kept| one(&cluster.sender, kept)) }</ul> }
            <p class="q">
                if !kept.is_empty() { { format!("{} saved ({}). ", count(kept.len()), bytes(size)) } }
                { how_long(cluster) }
            </p>
        </div>
    };
    dialog::frame("Sessions", close, body, html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> })
}

/// Describes the open session's save status.
fn how_saved(cluster: &Cluster) -> &'static str {
    match cluster.session.save_status() {
        Some(SaveStatus::MemoryOnly) => "It isn’t being saved. Save a copy or export it.",
        Some(SaveStatus::Failing) => "Can’t save this session. We’ll keep trying, but export it to be safe.",
        Some(SaveStatus::Saved) | None => "It’s saved automatically, separately from any copies listed here.",
    }
}

/// Describes how long the browser will keep sessions, as far as the page knows.
fn how_long(cluster: &Cluster) -> &'static str {
    let is_refused = cluster.session.notices().iter().any(|notice| matches!(notice, Notice::NoStorage { .. }));
    match durable::answer() {
        _ if is_refused => "You’ll lose your sessions when this tab closes. Export any that you want to keep.",
        Some(true) => "This browser will keep your sessions until you remove them.",
        Some(false) => "This browser may delete your sessions if the disk fills up. Export any that you want to keep.",
        None => "Sessions are stored in this browser.",
    }
}

fn one(sender: &Sender, kept: &SavedSessionEntry) -> Html {
    let title = kept.title.clone().unwrap_or_else(|| kept.key.clone());
    let origin = match kept.key.as_str() {
        REPLACED => ", replaced by a new session",
        key if key.starts_with(ORIGINAL) => ", as saved by an earlier version",
        _ => "",
    };
    let what = match kept.at {
        Some(at) => {
            let (seconds, size) = (at.0 as f64 / 1e6, bytes(kept.size));
            let commands = if kept.commands == 1 { "1 command".into() } else { format!("{} commands", kept.commands) };
            format!("{seconds:.1} s, {commands}, {size}{origin}")
        }
        None => format!("this version can’t read it, {}", bytes(kept.size)),
    };
    let key = kept.key.clone();
    let action = |make: fn(String) -> ToWorker| {
        let key = key.clone();
        sender.callback(move |_: MouseEvent| Action::Saves(make(key.clone())))
    };
    let named = key.clone();
    let rename =
        ask(sender, "Session title", &title, move |title| ToWorker::Rename { key: Some(named.clone()), title });
    let remove = {
        let (key, title) = (key.clone(), title.clone());
        sender.batch_callback(move |_: MouseEvent| {
            let sure = gloo::dialogs::confirm(&format!("Remove “{title}” permanently?"));
            sure.then(|| Action::Saves(ToWorker::Remove { key: key.clone() }))
        })
    };
    html! {
        <li key={kept.key.clone()}>
            <div><b>{ &title }</b><small>{ what }</small></div>
            if kept.at.is_some() {
                <button class="btn line" onclick={action(|key| ToWorker::OpenKept { key })} aria-label={format!("Open {title}")}>{ "Open" }</button>
                <button class="btn line" onclick={rename} aria-label={format!("Rename {title}")}>{ "Rename" }</button>
            }
            <button class="btn line" onclick={action(|key| ToWorker::Export { key })} aria-label={format!("Export {title}")}>{ "Export" }</button>
            <button class="btn line fault" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
        </li>
    }
}

/// Returns a callback that asks for a title with the browser's prompt.
fn ask(
    sender: &Sender,
    what: &'static str,
    old: &str,
    action: impl Fn(String) -> ToWorker + 'static,
) -> Callback<MouseEvent> {
    let old = old.to_owned();
    sender.batch_callback(move |_| {
        let title = gloo::dialogs::prompt(what, Some(&old))?.trim().to_owned();
        (!title.is_empty()).then(|| Action::Saves(action(title)))
    })
}

fn count(n: usize) -> String {
    if n == 1 { "1 session".into() } else { format!("{n} sessions") }
}

fn bytes(n: u64) -> String {
    if n < 10_000 { format!("{n} bytes") } else { format!("{} kB", n / 1_000) }
}
