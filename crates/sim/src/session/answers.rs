//! What clients outside were answered, as far as it matters for a replay: the errors.
//!
//! A client sends what fits the answers that it got. In another history it would get others, and what it sent then may
//! mean nothing: a group's coordinator does not know the member any more that it made up in the first history.

use crate::base::{ConnId, SimTime, Sort, SortedMap, Vector};
use crate::wire::inspect::{Field, Value, response};
use crate::wire::{ApiKey, ErrorCode, request_head};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// An answer with errors.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Failed {
    /// When the request came.
    at: SimTime,
    /// The errors in the answer.
    codes: Vec<i16>,
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Answers {
    /// The requests of each connection that have no answer yet.
    waiting: SortedMap<ConnId, VecDeque<Request>>,
    failed: Vector<Failed>,
}

#[derive(Clone, Debug)]
struct Request {
    at: SimTime,
    api: i16,
    version: i16,
    correlation: i32,
}

impl Answers {
    /// A frame was sent.
    pub(super) fn sent(&mut self, conn: ConnId, frame: &[u8], at: SimTime) {
        if let Some((api, version, correlation)) = request_head(frame) {
            self.waiting.entry(conn).or_default().push_back(Request { at, api, version, correlation });
        }
    }

    /// A connection is closed: nobody waits for its answers.
    pub(super) fn closed(&mut self, conn: ConnId) {
        self.waiting.remove(&conn);
    }

    /// An answer came back, with its length prefix.
    pub(super) fn came(&mut self, conn: ConnId, answer: &[u8]) {
        let (Some(waiting), Some(answer)) = (self.waiting.get_mut(&conn), answer.get(4..)) else { return };
        let correlation = answer.first_chunk().map(|bytes| i32::from_be_bytes(*bytes));
        // Not every request is answered: some want no acknowledgement.
        let request =
            std::iter::from_fn(|| waiting.pop_front()).find(|request| Some(request.correlation) == correlation);
        let Some(Request { at, api, version, .. }) = request else { return };
        let body = ApiKey::try_from(api).ok().and_then(|api| response(answer, api, version).ok());
        let mut codes = Vec::new();
        body.iter().for_each(|(_, fields)| errors(fields, &mut codes));
        if !codes.is_empty() {
            self.failed.push_back(Failed { at, codes });
        }
    }

    /// All answers with errors.
    pub(super) fn failed(&self) -> impl Iterator<Item = &Failed> {
        self.failed.iter()
    }

    /// When the first request came that is answered otherwise than then. If nobody knows the answers that came then: the
    /// first one after `differs` that names something which only the other history had.
    pub(super) fn first_other(&self, then: Option<&[Failed]>, differs: SimTime) -> Option<SimTime> {
        let Some(then) = then else {
            let strange = [ErrorCode::UNKNOWN_MEMBER_ID.0, ErrorCode::FETCH_SESSION_ID_NOT_FOUND.0];
            let is_strange = |failed: &&Failed| failed.codes.iter().any(|code| strange.contains(code));
            return self.failed().filter(|failed| failed.at >= differs).find(is_strange).map(|failed| failed.at);
        };
        // Answers to requests of one moment may come in any order.
        let (mut then, mut now): (Vec<_>, Vec<_>) = (then.iter().collect(), self.failed().collect());
        then.order();
        now.order();
        let same = then.iter().zip(&now).take_while(|(then, now)| then == now).count();
        [then.get(same), now.get(same)].into_iter().flatten().map(|failed| failed.at).min()
    }
}

/// The errors that a message names, in its order.
fn errors(fields: &[Field], codes: &mut Vec<i16>) {
    for field in fields {
        match &field.value {
            Value::Int(code) if field.name == "ErrorCode" && *code != 0 => codes.push(*code as i16),
            Value::Array(fields) | Value::Struct(fields) => errors(fields, codes),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Session;

    /// A heartbeat of version 0 from a member that no group has.
    fn heartbeat(correlation: u8) -> Vec<u8> {
        [&[0, 12, 0, 0, 0, 0, 0, correlation, 255, 255][..], &[0, 1, b'g', 0, 0, 0, 0, 0, 1, b'm']].concat()
    }

    #[test]
    fn what_is_answered_otherwise_is_found() {
        let mut session = Session::start("cluster --brokers 1\n", 1).expect("a script");
        session.advance_to(SimTime(9_000_000));
        let conn = session.external_connect(1).expect("broker 1 is there");
        for (second, correlation) in [(9, 1), (10, 2), (11, 3)] {
            session.external_send(conn, heartbeat(correlation).into());
            session.advance_to(SimTime((second + 1) * 1_000_000));
        }
        session.external_hear();
        let found: Vec<Failed> = session.answers.failed().cloned().collect();
        let codes: Vec<u64> = found.iter().map(|failed| failed.at.0 / 1_000_000).collect();
        assert_eq!(codes, [9, 10, 11], "{found:?}");
        let other = |then: &[Failed]| session.answers.first_other(Some(then), SimTime::ZERO);
        assert_eq!(other(&found), None);
        assert_eq!(other(&found[..2]), Some(SimTime(11_000_000)), "an error that did not come then");
        let more = [&found[..], &[Failed { at: SimTime(10_500_000), codes: vec![6] }]].concat();
        assert_eq!(other(&more), Some(SimTime(10_500_000)), "an error that comes no more");

        let one = |at, code| Failed { at: SimTime(at), codes: vec![code] };
        let failed = [one(1, 25), one(5, 6), one(6, 25)].into_iter().collect();
        let answers = Answers { failed, ..Answers::default() };
        assert_eq!(answers.first_other(None, SimTime(2)), Some(SimTime(6)), "the first unknown member after 2 us");
    }
}
