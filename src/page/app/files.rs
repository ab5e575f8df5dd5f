//! Routes what the user drops on the page, or pastes outside a field, to the part of the page that opens it.

use super::{App, Msg, keys};
use crate::base::syntax::FileKind;
use crate::base::syntax::{is_describe_output, text_of_file};
use crate::browser::clipboard;
use crate::course::own::OwnLessonAction;
use crate::widgets::dialog::{import, script};
use crate::widgets::terminal;
use crate::widgets::terminal::TerminalAction;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::utils::document;
use terrarium_model::address::{Dialog, View};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{File, FileList, HtmlInputElement};
use yew::html::Scope;
use yew::prelude::*;

/// Listens for drops and pastes anywhere on the page.
pub(crate) fn listeners(ctx: &Context<App>) -> [EventListener; 3] {
    let listen = |name: &'static str, handle: fn(&Event, &Scope<App>)| {
        let (link, options) = (ctx.link().clone(), EventListenerOptions::enable_prevent_default());
        EventListener::new_with_options(&document(), name, options, move |event| handle(event, &link))
    };
    [listen("dragover", dragged), listen("drop", dropped), listen("paste", pasted)]
}

/// Returns the file that was chosen in a file input, and resets the input so that the same file can be chosen again.
pub(crate) fn chosen(event: &Event) -> Option<File> {
    let input: HtmlInputElement = event.target_dyn_into()?;
    let file = input.files()?.get(0);
    input.set_value("");
    file
}

/// Handles a file input that also accepts scripts. Any other file becomes the message `otherwise`.
pub(crate) fn chooser(ctx: &Context<App>, otherwise: fn(gloo::file::File) -> Msg) -> Callback<Event> {
    let link = ctx.link().clone();
    Callback::from(move |event: Event| match chosen(&event) {
        Some(file) if script::is_named(&file.name()) => script::read(file.into(), link.clone()),
        Some(file) => link.send_message(otherwise(file.into())),
        None => {}
    })
}

fn transferred(event: &Event, name: &str) -> Option<JsValue> {
    let data = js_sys::Reflect::get(event, &"dataTransfer".into()).ok()?;
    js_sys::Reflect::get(&data, &name.into()).ok()
}

fn dragged(event: &Event, _: &Scope<App>) {
    if transferred(event, "types").is_some_and(|types| js_sys::Array::from(&types).includes(&"Files".into(), 0)) {
        event.prevent_default();
    }
}

fn dropped(event: &Event, link: &Scope<App>) {
    let file = transferred(event, "files").and_then(|files| files.dyn_into::<FileList>().ok()?.get(0));
    let Some(file) = file else { return };
    let name = file.name().to_ascii_lowercase();
    if name.ends_with(".lesson") {
        link.send_message(Msg::Own(OwnLessonAction::Read(file.into())));
    } else if FileKind::is_named(&name) {
        import::read(file.into(), link.clone());
    } else if script::is_named(&name) {
        script::read(file.into(), link.clone());
    } else if name.ends_with(".save") {
        link.send_message_batch(vec![Msg::Go(View::Sandbox), Msg::Open(Dialog::Sessions), Msg::Read(file.into())]);
    } else if event.target_dyn_into::<HtmlInputElement>().is_some_and(|input| input.type_() == "file") {
        return;
    } else if [".txt", ".log", ".out"].iter().any(|ending| name.ends_with(ending)) {
        let link = link.clone();
        read_text(file.into(), move |name, text| match is_describe_output(&text) {
            true => import::open_text(name, text, &link),
            false => reject(&name),
        });
    } else {
        reject(&file.name());
    }
    // Otherwise the browser would leave the page to show the file.
    event.prevent_default();
}

fn reject(name: &str) {
    let expected = "a script (.terra), a session (.save), a lesson (.lesson), a config (.yml or .properties), or the \
        output of kafka-topics.sh --describe (.txt)";
    gloo::dialogs::alert(&format!("Cannot open {name}: expected {expected}."));
}

fn pasted(event: &Event, link: &Scope<App>) {
    let Some(text) = clipboard::pasted(event).filter(|_| !keys::is_in_field(event)) else { return };
    if script::starts_cluster(&text) {
        link.send_message(Msg::Script(script::Source::pasted(text)));
    } else if FileKind::of_text(&text).is_some() || is_describe_output(&text) {
        import::paste(text, link);
    } else if terminal::focus_prompt() {
        link.send_message(Msg::Typing(TerminalAction::Paste(text)));
    } else if !text.trim().is_empty() {
        link.send_message(Msg::MaybeScript(script::Source::pasted(text)));
    } else {
        return;
    }
    event.prevent_default();
}

/// Reads a text file, and calls `then` with its name and text.
pub(crate) fn read_text(file: gloo::file::File, then: impl FnOnce(String, String) + 'static) {
    wasm_bindgen_futures::spawn_local(async move {
        match gloo::file::futures::read_as_bytes(&file).await.ok().and_then(text_of_file) {
            Some(text) => then(file.name(), crate::base::syntax::source::restored(text)),
            None => gloo::dialogs::alert(&format!("Cannot open {}: it isn’t a text file.", file.name())),
        }
    });
}
