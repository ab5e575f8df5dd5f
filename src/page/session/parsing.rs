//! What the page needs from the engine's parsers: the terminal's vocabulary, and checks of what the user types or
//! opens.

use super::Session;
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::Request;
use terrarium_model::terminal::Vocabulary;
use yew::prelude::*;

#[derive(Default)]
pub(super) struct Parsing {
    vocabulary: RefCell<Rc<Vocabulary>>,
}

impl Session {
    pub(super) fn set_vocabulary(&self, vocabulary: Vocabulary) {
        self.parsing.vocabulary.replace(Rc::new(vocabulary));
    }

    /// What the terminal can complete. It's empty until the engine has loaded.
    pub(crate) fn vocabulary(&self) -> Rc<Vocabulary> {
        self.parsing.vocabulary.borrow().clone()
    }
}

/// Parses `request` whenever it changes. Returns the latest answer and whether it's the answer to `request`. Showing an
/// older answer in the meantime keeps messages from flickering while the user types.
#[hook]
pub(crate) fn use_parsed<R>(session: &Rc<Session>, request: Option<R>) -> (Option<R::Response>, bool)
where
    R: Request<Response: Clone> + Clone + PartialEq + 'static,
{
    let latest = use_state(|| None::<(R, R::Response)>);
    let (session, setter) = (session.clone(), latest.setter());
    use_effect_with(request.clone(), move |request| match request.clone() {
        Some(request) => session.request(request.clone(), move |_, parsed| setter.set(Some((request, parsed)))),
        None => setter.set(None),
    });
    let latest = latest.as_ref().filter(|_| request.is_some());
    (latest.map(|(_, parsed)| parsed.clone()), latest.map(|(requested, _)| requested) == request.as_ref())
}
