//! The client side of an incremental fetch session (KIP-227, `FetchSessionHandler`).
//!
//! It decides which partitions to list in the next fetch to a broker.

use crate::base::OrdMap;
use crate::wire::ErrorCode;

/// A fetch session with one broker. Epoch 0 requests a new session. `K` identifies a partition, and `F` is its fetch
/// parameters.
#[derive(Clone, Debug)]
pub struct FetchSession<K, F> {
    id: i32,
    epoch: i32,
    /// The partitions that the broker has in the session.
    partitions: OrdMap<K, F>,
}

/// The session fields for the next fetch request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NextFetch<K, F> {
    pub id: i32,
    pub epoch: i32,
    /// The partitions to list, in order. A full fetch lists them all, and an incremental fetch only lists new or
    /// changed ones.
    pub named: Vec<(K, F)>,
    /// The partitions to drop from the session.
    pub forgotten: Vec<K>,
}

impl<K, F> Default for FetchSession<K, F> {
    fn default() -> Self {
        Self { id: 0, epoch: 0, partitions: OrdMap::new() }
    }
}

impl<K: Ord + Clone, F: PartialEq + Clone> FetchSession<K, F> {
    /// Returns whether the broker has a session for this client.
    pub fn is_established(&self) -> bool {
        self.id != 0
    }

    /// Returns whether the session contains any partitions.
    pub fn has_partitions(&self) -> bool {
        !self.partitions.is_empty()
    }

    /// Returns the partitions that the broker has in the session.
    pub fn partitions(&self) -> &OrdMap<K, F> {
        &self.partitions
    }

    pub fn id(&self) -> i32 {
        self.id
    }

    /// Builds the session fields for a fetch of `wanted`.
    pub fn next(&mut self, wanted: OrdMap<K, F>) -> NextFetch<K, F> {
        let is_full = self.epoch == 0;
        if !is_full && self.partitions.is_same(&wanted) {
            return NextFetch { id: self.id, epoch: self.epoch, named: Vec::new(), forgotten: Vec::new() };
        }
        let (mut to_send, mut forgotten) = (Vec::new(), Vec::new());
        if is_full {
            to_send = wanted.clone().into_iter().collect();
        } else {
            let mut previous = self.partitions.iter().peekable();
            for (partition, params) in &wanted {
                while let Some((dropped, _)) = previous.next_if(|(old, _)| *old < partition) {
                    forgotten.push(dropped.clone());
                }
                let known = previous.next_if(|(old, _)| *old == partition).map(|(_, known)| known);
                if known != Some(params) {
                    to_send.push((partition.clone(), params.clone()));
                }
            }
            forgotten.extend(previous.map(|(dropped, _)| dropped.clone()));
        }
        self.partitions = wanted;
        NextFetch { id: self.id, epoch: self.epoch, named: to_send, forgotten }
    }

    /// Like [`FetchSession::next`], for the same partitions as in the last fetch. `changed` must be sorted, and must
    /// include every partition whose parameters have changed.
    pub fn next_with_changes(&mut self, mut changed: Vec<(K, F)>) -> NextFetch<K, F> {
        changed.retain(|(partition, params)| {
            std::mem::replace(&mut self.partitions[partition], params.clone()) != *params
        });
        if self.epoch == 0 {
            return self.next(self.partitions.clone());
        }
        NextFetch { id: self.id, epoch: self.epoch, named: changed, forgotten: Vec::new() }
    }

    /// Updates the session from a response's session ID and error code.
    pub fn handle_response(&mut self, session_id: i32, error: ErrorCode) {
        match error {
            ErrorCode::NONE if session_id == 0 => *self = Self::default(),
            ErrorCode::NONE => {
                self.id = session_id;
                self.epoch = if self.epoch == i32::MAX { 1 } else { self.epoch + 1 };
            }
            ErrorCode::FETCH_SESSION_ID_NOT_FOUND => *self = Self::default(),
            _ => self.handle_error(),
        }
    }

    /// Makes the next fetch close the session and open a new one, because the broker's state is unknown after a
    /// failure.
    pub fn handle_error(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fetch_params(offsets: &[(i32, i64)]) -> OrdMap<i32, (i64, i32)> {
        offsets.iter().map(|(partition, offset)| (*partition, (*offset, 0))).collect()
    }

    #[test]
    fn lists_only_changed_partitions() {
        let mut session = FetchSession::default();
        let full = session.next(fetch_params(&[(0, 5), (1, 5)]));
        assert_eq!((full.id, full.epoch, full.named.len()), (0, 0, 2));
        session.handle_response(77, ErrorCode::NONE);
        let next = session.next(fetch_params(&[(0, 6), (1, 5)]));
        assert_eq!((next.id, next.epoch, next.named, next.forgotten), (77, 1, vec![(0, (6, 0))], vec![]));
        session.handle_response(77, ErrorCode::NONE);
        let next = session.next(fetch_params(&[(1, 5)]));
        assert_eq!((next.epoch, next.named, next.forgotten), (2, vec![], vec![0]));
        session.handle_response(0, ErrorCode::INVALID_FETCH_SESSION_EPOCH);
        assert_eq!((session.next(fetch_params(&[(1, 5)])).id, session.epoch), (77, 0));
        session.handle_response(0, ErrorCode::FETCH_SESSION_ID_NOT_FOUND);
        assert!(!session.is_established());
    }

    #[test]
    fn repeats_a_fetch_with_new_offsets() {
        let mut session = FetchSession::default();
        session.next(fetch_params(&[(0, 5), (1, 5), (2, 5)]));
        session.handle_response(77, ErrorCode::NONE);
        assert_eq!(session.next_with_changes(vec![(0, (5, 0)), (2, (6, 0))]).named, [(2, (6, 0))]);
        session.handle_error();
        assert_eq!(session.next_with_changes(vec![(0, (7, 0))]).named, [(0, (7, 0)), (1, (5, 0)), (2, (6, 0))]);
    }
}
