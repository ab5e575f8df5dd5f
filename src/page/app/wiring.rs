//! Connects the page to its sources of events: animation frames, the session, and the browser.

use super::frame::FrameLoop;
use super::keys::Keys;
use super::{App, Msg};
use crate::course::own::OwnLessonAction;
use crate::session::{Event, Session};
use crate::widgets::stage::canvas::Canvas;
use gloo::events::{EventListener, EventListenerOptions};
use gloo::utils::{document, window};
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::KeyboardEvent;
use yew::Context;

/// Starts the frame loop for a session.
pub(super) fn frames(ctx: &Context<App>, session: &Rc<Session>, canvas: &Canvas) -> FrameLoop {
    let refresh = ctx.link().callback(|()| Msg::Refresh);
    FrameLoop::start(session.clone(), canvas.screen.clone(), canvas.look.clone(), refresh)
}

/// Forwards a session's events to the page.
pub(super) fn listen(ctx: &Context<App>, session: &Rc<Session>) {
    let link = ctx.link().clone();
    session.listen(move |event| match event {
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
pub(super) fn listeners(ctx: &Context<App>, session: &Rc<Session>, keys: &Rc<Keys>) -> Vec<EventListener> {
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
        let session = session.clone();
        EventListener::new(target, name, move |_| {
            session.save();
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
