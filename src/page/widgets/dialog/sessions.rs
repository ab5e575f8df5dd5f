//! The Sessions dialog: saves, opens, renames, removes, imports, and exports sessions.

use crate::base::format::{count, format_seconds};
use crate::browser::persistent_storage;
use crate::widgets::cluster::{Action, Cluster, OpenRequest, Sender};
use crate::widgets::dialog;
use terrarium_model::link::{Instruction, Notice, SaveStatus, SavedSessionEntry};
use terrarium_model::route::Dialog;
use terrarium_model::save::{ORIGINAL, REPLACED};
use yew::prelude::*;

pub(crate) fn sessions(cluster: &Cluster) -> Html {
    let (saves, error) = cluster.session.saved_sessions();
    let close = cluster.sender.callback(|()| Action::Close);
    let close_click = cluster.sender.callback(|_: MouseEvent| Action::Close);
    let action = |make: fn() -> Action| cluster.sender.callback(move |_: MouseEvent| make());
    let save_copy =
        prompt_for_title(&cluster.sender, "Save a copy of this session as", &cluster.session.title(), |title| {
            Instruction::SaveCopy { title }
        });
    let rename = prompt_for_title(&cluster.sender, "Session title", &cluster.session.title(), |title| {
        Instruction::Rename { key: None, title }
    });
    let share = cluster.sender.callback(|_: MouseEvent| Action::Open(Dialog::Share));
    let export_code = cluster.sender.callback(|_: MouseEvent| Action::Step(dialog::Step::Export(Default::default())));
    let import = cluster.shell.file_chooser(OpenRequest::SaveFile);
    let size: u64 = saves.iter().map(|k| k.size).sum();
    let body = html! {
        <div class="sessions">
            { dialog::clusters_switch(&cluster.sender, &Dialog::Sessions) }
            <p><b>{ cluster.session.title() }</b>{ " is open. " }{ save_status_text(cluster) }</p>
            <div class="acts row start">
                <button class="btn line" onclick={save_copy}>{ "Save a copy" }</button>
                <button class="btn line" onclick={rename}>{ "Rename" }</button>
                <button class="btn line" onclick={share}>{ "Share a link" }</button>
                <button class="btn line" onclick={action(|| Action::RecordLesson)}>{ "Turn into a lesson" }</button>
                <button class="btn line" onclick={action(|| Action::ExportSave(None))}>{ "Export as a file" }</button>
                <button class="btn line" onclick={export_code} title="Export as Docker files or as a test">
                    { "Export as code" }
                </button>
                <label class="btn line file">
                    { "Import a file" }
                    <input type="file" accept=".save,.terra" onchange={import} />
                </label>
            </div>
            if let Some(error) = error { <p class="bad" role="alert">{ format!("That didn’t work: {error}.") }</p> }
            if saves.is_empty() {
                <p class="empty">{ "No other saved sessions yet." }</p>
            } else {
                <ul>{ for saves.iter().map(|saves| save_row(&cluster.sender, saves)) }</ul>
            }
            <p class="q">
                if !saves.is_empty() {
                    { format!("{} saved ({}). ", count(saves.len() as i64, "session"), format_bytes(size)) }
                }
                { durability_text(cluster) }
            </p>
        </div>
    };
    dialog::frame(
        "Sessions",
        close,
        body,
        html! { <button class="btn line first" onclick={close_click}>{ "Close" }</button> },
    )
}

fn save_status_text(cluster: &Cluster) -> &'static str {
    match cluster.session.save_status() {
        Some(SaveStatus::MemoryOnly) => "It isn’t being saved. Save a copy or export it.",
        Some(SaveStatus::Failing) => "Can’t save this session. We’ll keep trying, but export it to be safe.",
        Some(SaveStatus::Saved) | None => "It’s saved automatically, separately from any copies listed here.",
    }
}

/// Describes how long the browser will keep sessions, as far as the page knows.
fn durability_text(cluster: &Cluster) -> &'static str {
    let is_storage_blocked = cluster.session.notices().iter().any(|notice| matches!(notice, Notice::NoStorage { .. }));
    match persistent_storage::is_granted() {
        _ if is_storage_blocked => "You’ll lose your sessions when this tab closes. Export any that you want to keep.",
        Some(true) => "This browser will keep your sessions until you remove them.",
        Some(false) => "This browser may delete your sessions if the disk fills up. Export any that you want to keep.",
        None => "Sessions are stored in this browser.",
    }
}

fn save_row(sender: &Sender, save: &SavedSessionEntry) -> Html {
    let title = save.title.clone().unwrap_or_else(|| save.key.clone());
    let origin = match save.key.as_str() {
        REPLACED => ", replaced by a new session",
        key if key.starts_with(ORIGINAL) => ", as saved by an earlier version",
        _ => "",
    };
    let description = match save.at {
        Some(at) => {
            let (time, size) = (format_seconds(at.0, 1), format_bytes(save.size));
            let commands = count(i64::from(save.commands), "command");
            format!("{time}, {commands}, {size}{origin}")
        }
        None => format!("this version can’t read it, {}", format_bytes(save.size)),
    };
    let key = save.key.clone();
    let action = |make: fn(String) -> Action| {
        let key = key.clone();
        sender.callback(move |_: MouseEvent| make(key.clone()))
    };
    let renamed_key = key.clone();
    let rename = prompt_for_title(sender, "Session title", &title, move |title| Instruction::Rename {
        key: Some(renamed_key.clone()),
        title,
    });
    let remove = {
        let (key, title) = (key.clone(), title.clone());
        sender.batch_callback(move |_: MouseEvent| {
            let is_confirmed = gloo::dialogs::confirm(&format!("Remove “{title}” permanently?"));
            is_confirmed.then(|| Action::Saves(Instruction::RemoveSave { key: key.clone() }))
        })
    };
    html! {
        <li key={save.key.clone()}>
            <div><b>{ &title }</b><small>{ description }</small></div>
            if save.at.is_some() {
                <button
                    class="btn line"
                    onclick={action(|key| Action::Saves(Instruction::OpenSave { key }))}
                    aria-label={format!("Open {title}")}
                >
                    { "Open" }
                </button>
                <button class="btn line" onclick={rename} aria-label={format!("Rename {title}")}>{ "Rename" }</button>
            }
            <button
                class="btn line"
                onclick={action(|key| Action::ExportSave(Some(key)))}
                aria-label={format!("Export {title}")}
            >
                { "Export" }
            </button>
            <button class="btn line fault" onclick={remove} aria-label={format!("Remove {title}")}>{ "Remove" }</button>
        </li>
    }
}

/// Returns a callback that asks for a title with the browser's prompt.
fn prompt_for_title(
    sender: &Sender,
    message: &'static str,
    old_title: &str,
    action: impl Fn(String) -> Instruction + 'static,
) -> Callback<MouseEvent> {
    let old_title = old_title.to_owned();
    sender.batch_callback(move |_| {
        let title = gloo::dialogs::prompt(message, Some(&old_title))?.trim().to_owned();
        (!title.is_empty()).then(|| Action::Saves(action(title)))
    })
}

fn format_bytes(n: u64) -> String {
    if n < 10_000 { format!("{n} bytes") } else { format!("{} kB", n / 1_000) }
}
