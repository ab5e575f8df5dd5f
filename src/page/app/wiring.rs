//! Connects the page to its sources of events: animation frames, the desk, and the browser.

use super::frame::FrameLoop;
use super::keys::Keys;
use super::{App, Msg};
use crate::course::own::OwnLessonAction;
use crate::desk::{Desk, Event};
use crate::stage::canvas::Canvas;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::utils::{document, window};
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::KeyboardEvent;
use yew::Context;

/// Starts the frame loop for a desk.
pub(super) fn frames(ctx: &Context<App>, desk: &Rc<Desk>, canvas: &Canvas) -> FrameLoop {
    let refresh = ctx.link().callback(|()| Msg::Refresh);
    FrameLoop::start(desk.clone(), canvas.screen.clone(), canvas.look.clone(), refresh)
}

/// Forwards a desk's events to the page.
pub(super) fn listen(ctx: &Context<App>, desk: &Rc<Desk>) {
    let link = ctx.link().clone();
    desk.listen(move |event| match event {
        Event::Branched => link.send_message(Msg::Branched),
        Event::Recorded(Ok(text)) => link.send_message(Msg::Own(OwnLessonAction::Make(text.clone()))),
        Event::Recorded(Err(reason)) => gloo::dialogs::alert(reason),
        Event::Download(key, bytes) => crate::browser::download::offer(&format!("kafka-terrarium-{key}.save"), bytes),
        Event::Opened => link.send_message(Msg::Opened),
        Event::Crashed => link.send_message(Msg::Crashed),
        _ => {}
    });
}

/// Listens to the keyboard, the window, and the browser's history.
pub(super) fn listeners(ctx: &Context<App>, desk: &Rc<Desk>, keys: &Rc<Keys>) -> Vec<EventListener> {
    let (link, keys) = (ctx.link().clone(), keys.clone());
    let pressed = EventListener::new_with_options(
        &document(),
        "keydown",
        EventListenerOptions::enable_prevent_default(),
        move |event| {
            if let Some(msg) = event.dyn_ref::<KeyboardEvent>().and_then(|event| keys.meaning(event)) {
                event.prevent_default();
                link.send_message(msg);
            }
        },
    );
    let tell = |name: &'static str, msg: fn() -> Msg| {
        let link = ctx.link().clone();
        EventListener::new(&window(), name, move |_| link.send_message(msg()))
    };
    let save = |target: &web_sys::EventTarget, name: &'static str| {
        let desk = desk.clone();
        EventListener::new(target, name, move |_| {
            desk.save();
        })
    };
    vec![
        pressed,
        tell("resize", || Msg::Resized),
        tell("popstate", || Msg::Moved),
        tell("hashchange", || Msg::Linked),
        save(&document(), "visibilitychange"),
        save(&window(), "pagehide"),
    ]
}
