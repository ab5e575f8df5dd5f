//! Tracks the errors returned to external clients, so a replay can tell when their recorded requests stop making sense.
//!
//! A client's requests depend on the responses it got. If the history diverges, the responses change, and the recorded
//! requests may be meaningless. For example, the group coordinator won't recognize a member ID that it generated in the
//! original history.

use crate::base::{ConnId, SimTime, Sort, SortedMap, Vector};
use crate::wire::inspect::{Field, Value, response};
use crate::wire::{ApiKey, ErrorCode, request_head};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A response that contained errors.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct ErroredResponse {
    /// When the request arrived.
    at: SimTime,
    codes: Vec<i16>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ResponseTracker {
    /// Each connection's requests that are awaiting a response.
    pending: SortedMap<ConnId, VecDeque<Request>>,
    failed: Vector<ErroredResponse>,
}

#[derive(Clone, Debug)]
struct Request {
    at: SimTime,
    api: i16,
    version: i16,
    correlation_id: i32,
}

impl ResponseTracker {
    /// Records a request frame.
    pub(super) fn on_request(&mut self, conn: ConnId, frame: &[u8], at: SimTime) {
        if let Some((api, version, correlation_id)) = request_head(frame) {
            self.pending.entry(conn).or_default().push_back(Request { at, api, version, correlation_id });
        }
    }

    /// Forgets the pending requests of a closed connection.
    pub(super) fn on_close(&mut self, conn: ConnId) {
        self.pending.remove(&conn);
    }

    /// Records a response, which includes its length prefix.
    pub(super) fn on_response(&mut self, conn: ConnId, frame: &[u8]) {
        let (Some(pending), Some(frame)) = (self.pending.get_mut(&conn), frame.get(4..)) else { return };
        let correlation_id = frame.first_chunk().map(|bytes| i32::from_be_bytes(*bytes));
        // Skip requests that never get a response, such as a produce request with `acks=0`.
        let request =
            std::iter::from_fn(|| pending.pop_front()).find(|request| Some(request.correlation_id) == correlation_id);
        let Some(Request { at, api, version, .. }) = request else { return };
        let body = ApiKey::try_from(api).ok().and_then(|api| response(frame, api, version).ok());
        let mut codes = Vec::new();
        for (_, fields) in body.iter() {
            collect_error_codes(fields, &mut codes);
        }
        if !codes.is_empty() {
            self.failed.push_back(ErroredResponse { at, codes });
        }
    }

    pub(super) fn failed(&self) -> impl Iterator<Item = &ErroredResponse> {
        self.failed.iter()
    }

    /// Returns the time of the first request whose errors differ from the `original` run's. If the save didn't
    /// record them, falls back to the first request after `diverged_at` that refers to a member or fetch session from
    /// the original history.
    pub(super) fn first_divergence(
        &self,
        original: Option<&[ErroredResponse]>,
        diverged_at: SimTime,
    ) -> Option<SimTime> {
        let Some(original) = original else {
            let stale_codes = [ErrorCode::UNKNOWN_MEMBER_ID.0, ErrorCode::FETCH_SESSION_ID_NOT_FOUND.0];
            let is_stale = |failed: &&ErroredResponse| failed.codes.iter().any(|code| stale_codes.contains(code));
            return self.failed().filter(|failed| failed.at >= diverged_at).find(is_stale).map(|failed| failed.at);
        };
        // Requests that arrive at the same time may get their responses in any order.
        let (mut original, mut replayed): (Vec<_>, Vec<_>) = (original.iter().collect(), self.failed().collect());
        original.order();
        replayed.order();
        let matching = original.iter().zip(&replayed).take_while(|(original, replayed)| original == replayed).count();
        [original.get(matching), replayed.get(matching)].into_iter().flatten().map(|failed| failed.at).min()
    }
}

/// Collects a message's error codes, in field order.
fn collect_error_codes(fields: &[Field], codes: &mut Vec<i16>) {
    for field in fields {
        match &field.value {
            Value::Int(code) if field.name == "ErrorCode" && *code != 0 => codes.push(*code as i16),
            Value::Array(fields) | Value::Struct(fields) => collect_error_codes(fields, codes),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Session;

    /// Builds a v0 Heartbeat request from an unknown member.
    fn heartbeat(correlation_id: u8) -> Vec<u8> {
        [&[0, 12, 0, 0, 0, 0, 0, correlation_id, 255, 255][..], &[0, 1, b'g', 0, 0, 0, 0, 0, 1, b'm']].concat()
    }

    #[test]
    fn finds_the_first_request_with_a_different_response() {
        let mut session = Session::start("cluster --brokers 1\n", 1).expect("a script");
        session.advance_to(SimTime(9_000_000));
        let conn = session.external_connect(1).expect("broker 1 exists");
        for (second, correlation_id) in [(9, 1), (10, 2), (11, 3)] {
            session.external_send(conn, heartbeat(correlation_id).into());
            session.advance_to(SimTime((second + 1) * 1_000_000));
        }
        session.drain_external_responses();
        let found: Vec<ErroredResponse> = session.responses.failed().cloned().collect();
        let seconds: Vec<u64> = found.iter().map(|failed| failed.at.0 / 1_000_000).collect();
        assert_eq!(seconds, [9, 10, 11], "{found:?}");
        let divergence =
            |original: &[ErroredResponse]| session.responses.first_divergence(Some(original), SimTime::ZERO);
        assert_eq!(divergence(&found), None);
        assert_eq!(divergence(&found[..2]), Some(SimTime(11_000_000)), "an error that is new in the replay");
        let more = [&found[..], &[ErroredResponse { at: SimTime(10_500_000), codes: vec![6] }]].concat();
        assert_eq!(divergence(&more), Some(SimTime(10_500_000)), "an error that is missing from the replay");

        let errored = |at, code| ErroredResponse { at: SimTime(at), codes: vec![code] };
        let failed = [errored(1, 25), errored(5, 6), errored(6, 25)].into_iter().collect();
        let tracker = ResponseTracker { failed, ..ResponseTracker::default() };
        assert_eq!(tracker.first_divergence(None, SimTime(2)), Some(SimTime(6)), "the first unknown member after 2 us");
    }
}
