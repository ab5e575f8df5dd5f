//! Routes what the user drops on the page, pastes outside a field, or passes to `terrarium open` to the part of the
//! page that opens it.

use crate::base::syntax::FileKind;
use crate::base::syntax::is_describe_output;
use crate::base::syntax::source::repair_script;
use crate::base::syntax::tutorial::is_whole_tutorial;
use crate::browser::clipboard;
use crate::browser::dom;
use crate::browser::files::{self, drag_data};
use crate::views::teach::importing;
use crate::widgets::cluster::{Action, OpenRequest};
use crate::widgets::dialog::{import, script};
use crate::widgets::shell::Shell;
use crate::widgets::terminal;
use crate::widgets::terminal::TerminalAction;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::utils::document;
use terrarium_errors::is_log;
use wasm_bindgen::JsCast;
use web_sys::{FileList, HtmlInputElement};
use yew::prelude::*;

/// How a save starts.
const SAVE_MAGIC: &[u8] = b"KTERRASV";

/// Listens for drops and pastes anywhere on the page.
pub(crate) fn listeners(shell: &Shell) -> [EventListener; 3] {
    let listen = |name: &'static str, handle: fn(&Event, &Shell)| {
        let (shell, options) = (shell.clone(), EventListenerOptions::enable_prevent_default());
        EventListener::new_with_options(&document(), name, options, move |event| handle(event, &shell))
    };
    [listen("dragover", on_drag_over), listen("drop", on_drop), listen("paste", on_paste)]
}

fn on_drag_over(event: &Event, _: &Shell) {
    if drag_data(event, "types").is_some_and(|types| js_sys::Array::from(&types).includes(&"Files".into(), 0)) {
        event.prevent_default();
    }
}

/// Opens a dropped file by its type, such as a lesson, a config, a script, or a save.
fn on_drop(event: &Event, shell: &Shell) {
    let Some(files) = drag_data(event, "files").and_then(|files| files.dyn_into::<FileList>().ok()) else { return };
    let Some(file) = files.get(0) else { return };
    let name = file.name().to_ascii_lowercase();
    if name.ends_with(".incident") {
        shell.open_incident(file.into());
    } else if importing::is_class_file(&name) {
        importing::open_files(files, shell);
    } else if is_error_view_open() {
        shell.read_log(file.into(), |shell, _, log| shell.explain_log(log));
    } else if name.ends_with(".lesson") {
        shell.open(OpenRequest::LessonFile(file.into()));
    } else if FileKind::has_config_extension(&name) {
        import::read(file.into(), shell);
    } else if script::is_script_name(&name) || name.ends_with(".md") {
        script::read(file.into(), shell);
    } else if name.ends_with(".save") {
        shell.open(OpenRequest::SaveFile(file.into()));
    } else if event.target_dyn_into::<HtmlInputElement>().is_some_and(|input| input.type_() == "file") {
        return;
    } else if [".txt", ".log", ".out"].iter().any(|extension| name.ends_with(extension)) {
        shell.read_log(file.into(), |shell, name, text| match is_describe_output(&text) {
            true => import::open_text(name, repair_script(text), shell),
            false if name.ends_with(".log") || is_log(&text) => shell.explain_log(text),
            false => reject(&name, shell),
        });
    } else {
        reject(&file.name(), shell);
    }
    // Otherwise the browser would leave the page to show the file.
    event.prevent_default();
}

/// Downloads and opens the file that `terrarium open` is serving. That command has checked it.
pub(crate) async fn open_served_file(path: String, shell: Shell) {
    let name = path.rsplit('/').next().unwrap_or_default();
    let Some(bytes) = files::fetch_bytes(&path).await else {
        return shell.show_error(format!("Cannot download {name}. Run `terrarium open` again."));
    };
    if bytes.starts_with(SAVE_MAGIC) {
        return shell.open(OpenRequest::Recording(bytes));
    }

    let (file, lowercase) = (gloo::file::File::new(name, &bytes[..]), name.to_ascii_lowercase());
    if lowercase.ends_with(".incident") {
        shell.open_incident(file);
    } else if lowercase.ends_with(".lesson") {
        shell.open(OpenRequest::LessonFile(file));
    } else if FileKind::has_config_extension(&lowercase)
        || !script::is_script_name(&lowercase) && is_describe_output(&String::from_utf8_lossy(&bytes))
    {
        import::read(file, &shell);
    } else {
        script::read(file, &shell);
    }
}

/// Whether the open view is about error messages, where anything that arrives is a log.
fn is_error_view_open() -> bool {
    dom::find(".course.errors").is_some()
}

fn reject(name: &str, shell: &Shell) {
    let expected = "a script (.terra), a session (.save), a lesson (.lesson), an incident (.incident), \
        a class (.class.json), a log (.log), a config (.yml or .properties), \
        or the output of kafka-topics.sh --describe (.txt)";
    shell.show_error(format!("Cannot open {name}: expected {expected}."));
}

/// A log often includes the command that failed, but not one that creates a topic and then one that uses it.
fn is_tutorial(text: &str) -> bool {
    is_whole_tutorial(text) && (!is_log(text) || text.contains("--create") && text.contains("-console-"))
}

/// Handles text pasted outside a field: a script, a tutorial, a config, a log, or terminal commands.
fn on_paste(event: &Event, shell: &Shell) {
    let Some(text) = clipboard::pasted_text(event).filter(|_| !dom::is_in_field(event)) else { return };
    if is_error_view_open() {
        shell.explain_log(text);
    } else if script::starts_cluster(&text) || is_tutorial(&text) {
        shell.open(OpenRequest::Script(script::ScriptSource::pasted(text)));
    } else if FileKind::of_text(&text).is_some() || is_describe_output(&text) {
        import::paste(text, shell);
    } else if is_log(&text) {
        shell.explain_log(text);
    } else if terminal::focus_prompt() {
        shell.inboxes.cluster.send(Action::Terminal(TerminalAction::Paste(text)));
    } else if !text.trim().is_empty() {
        shell.open(OpenRequest::MaybeScript(script::ScriptSource::pasted(text)));
    } else {
        return;
    }
    event.prevent_default();
}
