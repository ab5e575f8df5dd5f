//! InitProducerId with a transactional id: a producer takes the id over, and whoever had it is shut out.

use super::metadata::{NONE, Transaction};
use super::shard::{Answer, Entry, Then, TransactionShard, Turn};
use super::state::TransactionState;
use crate::broker::coordinators::{Effect, RequestToken};
use crate::wire::ErrorCode;
use crate::wire::messages::InitProducerIdRequest;
use std::sync::Arc;

/// What an InitProducerId comes to.
#[derive(Debug)]
enum Taken {
    /// Its producer has the id from now on.
    Over(Transaction),
    /// The transaction that is open under the id has to be aborted first.
    Busy,
}

/// Who the producer says it is: its id and epoch, when it goes on after an error.
fn expected(request: &InitProducerIdRequest) -> Option<(i64, i16)> {
    (request.producer_id.0 != NONE).then_some((request.producer_id.0, request.producer_epoch))
}

impl TransactionShard {
    /// Whether an InitProducerId needs a producer id: the transactional id is new, or the epochs of its producer are used
    /// up.
    pub fn needs_producer_id(&self, request: &InitProducerIdRequest) -> bool {
        let Some(id) = &request.transactional_id else { return true };
        if !(1..=self.config.max_timeout_ms).contains(&request.transaction_timeout_ms) {
            return false;
        }
        self.entries.get(&**id).is_none_or(|entry| {
            let is_exhausted = entry.is.is_epoch_exhausted() && entry.is.state.is_at_rest();
            is_exhausted && entry.pending.is_none() && goes_on_with(entry, expected(request))
        })
    }

    /// Serves an InitProducerId. `new_id` is a producer id where [`TransactionShard::needs_producer_id`] says so.
    pub fn init_producer_id(
        &mut self,
        turn: &mut Turn<'_>,
        token: RequestToken,
        request: &InitProducerIdRequest,
        new_id: Option<Result<i64, ErrorCode>>,
    ) {
        let id = request.transactional_id.as_deref().expect("the owner gives out plain producer ids itself").clone();
        match self.take_over(turn, request, new_id) {
            Ok(Taken::Over(next)) => {
                let answer = Answer::Initialised(Ok((next.producer_id, next.epoch)));
                self.change(turn, &id, next, Then::Answer(token, answer));
            }
            Ok(Taken::Busy) => self.fence(turn, &id, Some(token)),
            Err(error) => turn.push(Effect::Respond { request: token, response: Answer::Initialised(Err(error)) }),
        }
    }

    fn take_over(
        &mut self,
        turn: &Turn<'_>,
        request: &InitProducerIdRequest,
        new_id: Option<Result<i64, ErrorCode>>,
    ) -> Result<Taken, ErrorCode> {
        let (id, timeout_ms) = (request.transactional_id.as_ref().expect("it has one"), request.transaction_timeout_ms);
        if !(1..=self.config.max_timeout_ms).contains(&timeout_ms) {
            return Err(ErrorCode::INVALID_TRANSACTION_TIMEOUT);
        }
        let now_ms = turn.now_ms();
        if !self.entries.contains_key(&**id) {
            let producer_id = new_id.unwrap_or(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS))?;
            self.put(&id.0, Arc::new(Transaction::new(producer_id, timeout_ms, now_ms)));
        }
        let entry = &self.entries[&**id];
        let (is, expected) = (&entry.is, expected(request));
        if entry.pending.is_some() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        if expected.is_some_and(|expected| !is_known(is, expected)) {
            return Err(ErrorCode::PRODUCER_FENCED);
        }
        match is.state {
            TransactionState::Ongoing => Ok(Taken::Busy),
            state if !state.is_at_rest() => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
            _ if is.is_epoch_exhausted() && goes_on_with(entry, expected) => {
                let producer_id = new_id.unwrap_or(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS))?;
                Ok(Taken::Over(is.with_new_producer_id(producer_id, timeout_ms, expected.is_some(), now_ms)))
            }
            _ => is.with_next_epoch(timeout_ms, expected.map(|(_, epoch)| epoch), now_ms).map(Taken::Over),
        }
    }
}

/// Whether a producer that goes on after an error may be the one that the coordinator knows. Its epoch is looked at later.
fn is_known(is: &Transaction, (producer_id, epoch): (i64, i16)) -> bool {
    let had_that_id = producer_id == is.previous_producer_id && epoch >= i16::MAX - 1;
    is.epoch == -1 || producer_id == is.producer_id || had_that_id
}

/// Whether a producer is new or has the present epoch.
fn goes_on_with(entry: &Entry, expected: Option<(i64, i16)>) -> bool {
    expected.is_none_or(|(_, epoch)| epoch == entry.is.epoch)
}
