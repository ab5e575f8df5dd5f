//! What a view gets from the page around it, and what it can ask of that page.

use super::cluster::Action;
use super::detour::Detour;
use super::presentation::Presented;
use crate::base::syntax::{source, text_of_file};
use crate::store::incidents;
use crate::store::preferences::{Preference, Preferences};
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_errors::{MAX_BYTES, TOO_LARGE, decode};
use terrarium_model::experiment::ClusterNumbers;
use terrarium_model::incident::MAX_FILE_BYTES;
use terrarium_model::route::{Route, View};
use yew::prelude::*;

/// The props of every view.
#[derive(Clone, PartialEq, Properties)]
pub(crate) struct ViewProps {
    /// The view's route. A hidden view keeps the one that it had last.
    pub(crate) route: Route,
    /// A hidden view renders nothing, and keeps its state.
    pub(crate) is_shown: bool,
    /// Whether the page is still on the view that it loaded with.
    pub(crate) is_landing: bool,
    pub(crate) preferences: Preferences,
    /// The window's width and height.
    pub(crate) size: (f64, f64),
    pub(crate) shell: Shell,
}

/// A request to the root component.
pub(crate) enum ShellAction {
    /// Open a route.
    Visit(Route),
    /// Change what's open inside a view. It's ignored if the user has left that view.
    Update(Route),
    Preference(Preference),
    Notify(Toast),
    /// Hide the notice.
    Dismiss,
    /// Cover the view with a detour.
    Detour(Detour),
    /// Leave the detour.
    Return,
}

/// A notice that doesn't belong to a session.
#[derive(Clone, PartialEq)]
pub(crate) struct Toast {
    pub(crate) text: String,
    pub(crate) is_error: bool,
    /// A button's label and effect.
    pub(crate) button: Option<(&'static str, Callback<()>)>,
}

/// Delivers messages to a component elsewhere on the page.
pub(crate) struct Inbox<T>(RefCell<Callback<T>>);

impl<T> Default for Inbox<T> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<T> Inbox<T> {
    /// Makes `receiver` get the messages from now on.
    pub(crate) fn connect(&self, receiver: Callback<T>) {
        self.0.replace(receiver);
    }

    pub(crate) fn send(&self, message: T) {
        let receiver = self.0.borrow().clone();
        receiver.emit(message);
    }
}

/// Every way in which one part of the page can hand something to another.
#[derive(Default)]
pub(crate) struct Inboxes {
    /// The user's own cluster, which opens files and keeps sessions.
    pub(crate) sandbox: Inbox<Action>,
    /// The cluster that's on screen.
    pub(crate) cluster: Inbox<Action>,
    pub(crate) presenter: Inbox<Presented>,
    /// The cluster's numbers, for filling in the questions.
    pub(crate) experiments: Inbox<Option<ClusterNumbers>>,
    /// A lesson's source, whose commands replace the draft's.
    pub(crate) maker: Inbox<String>,
    /// A log to explain.
    pub(crate) log: Inbox<String>,
    /// Opens the rail on a phone.
    pub(crate) rail: Inbox<()>,
}

/// A handle to the page around a view.
#[derive(Clone)]
pub(crate) struct Shell {
    root: Callback<ShellAction>,
    pub(crate) inboxes: Rc<Inboxes>,
}

impl PartialEq for Shell {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.inboxes, &other.inboxes)
    }
}

impl Shell {
    pub(crate) fn new(root: Callback<ShellAction>) -> Self {
        Self { root, inboxes: Rc::default() }
    }

    pub(crate) fn send(&self, action: ShellAction) {
        self.root.emit(action);
    }

    /// Returns a callback that does something with the shell.
    pub(crate) fn callback<E>(&self, action: impl Fn(&Self) + 'static) -> Callback<E> {
        let shell = self.clone();
        Callback::from(move |_| action(&shell))
    }

    pub(crate) fn visit(&self, route: impl Into<Route>) {
        self.send(ShellAction::Visit(route.into()));
    }

    /// Returns a callback that goes to another view.
    pub(crate) fn visit_callback<E>(&self, view: View) -> Callback<E> {
        self.callback(move |shell| shell.visit(view.clone()))
    }

    /// Returns a callback that changes a preference.
    pub(crate) fn preference_callback<E>(&self, change: Preference) -> Callback<E> {
        self.callback(move |shell| shell.send(ShellAction::Preference(change)))
    }

    /// Handles a click on a link to `route`. A plain click doesn't reload the page.
    pub(crate) fn link_callback(&self, route: Route) -> Callback<MouseEvent> {
        let shell = self.clone();
        Callback::from(move |event: MouseEvent| {
            if !(event.ctrl_key() || event.meta_key() || event.shift_key() || event.alt_key()) {
                event.prevent_default();
                shell.visit(route.clone());
            }
        })
    }

    /// Renders a link to another part of the page.
    pub(crate) fn link(&self, route: Route, class: &'static str, content: Html) -> Html {
        let href = href(&route);
        html! { <a {class} {href} onclick={self.link_callback(route)}>{ content }</a> }
    }

    pub(crate) fn show_error(&self, text: String) {
        self.send(ShellAction::Notify(Toast { text, is_error: true, button: None }));
    }

    /// Says what just happened, with a button that undoes it or follows up on it.
    pub(crate) fn notify(&self, text: String, label: &'static str, on_click: Callback<()>) {
        self.send(ShellAction::Notify(Toast { text, is_error: false, button: Some((label, on_click)) }));
    }

    /// Reads a file, and calls `then` with its bytes.
    pub(crate) fn read_file(&self, file: gloo::file::File, then: impl FnOnce(&Self, Vec<u8>) + 'static) {
        let shell = self.clone();
        wasm_bindgen_futures::spawn_local(async move {
            match gloo::file::futures::read_as_bytes(&file).await {
                Ok(bytes) => then(&shell, bytes),
                Err(error) => shell.show_error(format!("Cannot read {}: {error}.", file.name())),
            }
        });
    }

    pub(crate) fn open_incident(&self, file: gloo::file::File) {
        self.read_text(file, |shell, name, text| match terrarium_course::incident_title(&text) {
            _ if text.len() > MAX_FILE_BYTES => {
                shell.show_error(format!("Cannot open {name}: the limit for an incident is 64 kB."))
            }
            Some(_) => shell.visit(incidents::receive(&text)),
            None => shell
                .show_error(format!("Cannot open {name}: expected `incident` and a quoted title on its first line.")),
        });
    }

    /// Opens a log's explanation.
    pub(crate) fn explain_log(&self, log: String) {
        self.inboxes.log.send(log);
        self.visit(View::Explain);
    }

    /// Reads a log file, and calls `then` with its name and text.
    pub(crate) fn read_log(&self, file: gloo::file::File, then: fn(&Self, String, String)) {
        let name = file.name();
        if file.size() > MAX_BYTES as u64 {
            return self.show_error(format!("Cannot open {name}: {TOO_LARGE}."));
        }
        self.read_file(file, move |shell, bytes| then(shell, name, decode(bytes)));
    }

    /// Reads a text file, and calls `then` with its name and text.
    pub(crate) fn read_text(&self, file: gloo::file::File, then: impl FnOnce(&Self, String, String) + 'static) {
        let name = file.name();
        self.read_file(file, move |shell, bytes| match text_of_file(bytes) {
            Some(text) => then(shell, name, source::repair_script(text)),
            None => shell.show_error(format!("Cannot open {name}: it isn’t a text file.")),
        });
    }
}

/// Returns a link's target. An empty one would mean the current page.
pub(crate) fn href(route: &Route) -> String {
    if *route == Route::default() { "?course".into() } else { route.query() }
}
