//! What the page needs from the engine's parsers: the terminal's vocabulary, and checks of what the user types or opens.

use super::Session;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use terrarium_model::link::{Parse, Parsed, ToWorker};
use terrarium_model::terminal::Vocabulary;
use yew::prelude::*;

type Reply = Box<dyn FnOnce(Parsed)>;

#[derive(Default)]
pub(super) struct Parsing {
    vocabulary: RefCell<Rc<Vocabulary>>,
    /// Callbacks waiting for a response, oldest first.
    waiting: RefCell<VecDeque<Reply>>,
}

impl Parsing {
    pub(super) fn is_waiting(&self) -> bool {
        !self.waiting.borrow().is_empty()
    }

    /// Drops the pending requests after the worker has stopped.
    pub(super) fn drop_pending(&self) {
        self.waiting.take();
    }
}

impl Session {
    pub(super) fn set_vocabulary(&self, vocabulary: Vocabulary) {
        self.parsing.vocabulary.replace(Rc::new(vocabulary));
    }

    /// What the terminal can complete. It's empty until the engine has loaded.
    pub(crate) fn vocabulary(&self) -> Rc<Vocabulary> {
        self.parsing.vocabulary.borrow().clone()
    }

    /// Has the worker parse something, and calls `reply` with the answer.
    pub(crate) fn parse(&self, request: Parse, reply: impl FnOnce(Parsed) + 'static) {
        self.parsing.waiting.borrow_mut().push_back(Box::new(reply));
        self.send(&ToWorker::Parse(request));
    }

    pub(super) fn on_parsed(&self, parsed: Parsed) {
        let reply = self.parsing.waiting.borrow_mut().pop_front();
        if let Some(reply) = reply {
            reply(parsed);
        }
    }
}

/// Parses `request` whenever it changes. Returns the latest answer and whether it's the answer to `request`. Showing an older
/// answer in the meantime keeps messages from flickering while the user types.
#[hook]
pub(crate) fn use_parsed(session: &Rc<Session>, request: Option<Parse>) -> (Option<Parsed>, bool) {
    let latest = use_state(|| None::<(Parse, Parsed)>);
    let (session, setter) = (session.clone(), latest.setter());
    use_effect_with(request.clone(), move |request| match request.clone() {
        Some(request) => session.parse(request.clone(), move |parsed| setter.set(Some((request, parsed)))),
        None => setter.set(None),
    });
    let latest = latest.as_ref().filter(|_| request.is_some());
    (latest.map(|(_, parsed)| parsed.clone()), latest.map(|(requested, _)| requested) == request.as_ref())
}
