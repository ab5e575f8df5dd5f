//! Requests from a page that embeds this one.
//!
//! They must not do anything that this page's own controls can't. docs/reference/page.md lists them.

use crate::widgets::cluster::embedding::{NAME, parent};
use crate::widgets::cluster::{Action, OpenRequest};
use crate::widgets::shell::Shell;
use gloo::events::EventListener;
use gloo::utils::window;
use js_sys::Reflect;
use terrarium_course::lesson;
use terrarium_model::route::View;
use terrarium_model::scenarios::Scenario;
use wasm_bindgen::JsValue;
use yew::Callback;

/// Listens to the embedding page, if there is one. `present` starts or exits presenter mode.
pub(super) fn listener(is_embedded: bool, shell: &Shell, present: Callback<bool>) -> Option<EventListener> {
    let (parent, shell) = (JsValue::from(parent().filter(|_| is_embedded)?), shell.clone());
    Some(EventListener::new(&window(), "message", move |event| {
        match parse(&get_property(event, "data")).filter(|_| get_property(event, "source") == parent) {
            Some(EmbedRequest::Lesson(id)) => shell.visit(View::Lesson(id)),
            Some(EmbedRequest::Scenario(scenario)) => {
                shell.visit(View::Sandbox);
                shell.open(OpenRequest::Scenario(scenario));
            }
            Some(EmbedRequest::Play(on)) => shell.inboxes.cluster.send(Action::Play(on)),
            Some(EmbedRequest::Present(on)) => present.emit(on),
            None => {}
        }
    }))
}

/// A request from the embedding page.
#[derive(Clone, Debug, PartialEq)]
enum EmbedRequest {
    Lesson(String),
    Scenario(&'static Scenario),
    /// Play (`true`) or pause.
    Play(bool),
    /// Start (`true`) or exit presenter mode.
    Present(bool),
}

fn get_property(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or_default()
}

/// Parses a request. Returns `None` if the message isn't a valid one.
fn parse(message: &JsValue) -> Option<EmbedRequest> {
    let text = |name| message.is_object().then(|| get_property(message, name).as_string()).flatten();
    if text("name")? != NAME {
        return None;
    }
    let is_off = get_property(message, "on") == JsValue::FALSE;
    Some(match text("do")?.as_str() {
        "open" => match text("lesson") {
            Some(id) => EmbedRequest::Lesson(lesson(&id)?.id.clone()),
            None => EmbedRequest::Scenario(Scenario::named(&text("scenario")?)?),
        },
        "play" => EmbedRequest::Play(true),
        "pause" => EmbedRequest::Play(false),
        "present" => EmbedRequest::Present(!is_off),
        _ => return None,
    })
}
