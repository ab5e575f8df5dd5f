//! Tests for transactions: the order of requests, and what an application can do after each error.

use crate::client_lab::Brokers;
use crate::producer::lab::Lab;
use terrarium_base::TopicPartition;
use terrarium_clients::client::{GroupMetadata, Producer, TransactionOffset, TransactionStatus};
use terrarium_protocol::machine::{Fact, TransactionCall};
use terrarium_protocol::wire::{ApiKey, ErrorCode};

impl Lab {
    /// Makes a call, and returns the error if it's rejected.
    fn call(&mut self, call: TransactionCall) -> Option<String> {
        let mut refusal = None;
        self.act(|producer, ctx| {
            let called = match call {
                TransactionCall::Begin => producer.begin_transaction(ctx),
                TransactionCall::Commit => producer.commit_transaction(ctx),
                TransactionCall::Abort => producer.abort_transaction(ctx),
                TransactionCall::SendOffsets => {
                    let offset = TransactionOffset::new(TopicPartition::new("orders", 0), 5);
                    producer.send_offsets_to_transaction(vec![offset], GroupMetadata::of_nobody("g"), ctx)
                }
            };
            refusal = called.err().map(|error| error.to_string());
        });
        refusal
    }

    /// Makes calls that must be accepted, and waits for their responses.
    fn calls(&mut self, calls: &[TransactionCall]) {
        for call in calls {
            assert_eq!(self.call(*call), None, "{call:?}");
            self.settle_for(200);
            assert_eq!(self.client.transaction_status(), TransactionStatus::Done(*call));
        }
    }

    fn take_asked(&mut self) -> Vec<String> {
        std::mem::take(&mut self.asked)
    }
}

use TransactionCall::{Abort, Begin, Commit, SendOffsets};

#[test]
fn transaction_version_2_adds_partitions_implicitly() {
    let mut lab = Lab::transactional(2, &[]);
    lab.calls(&[Begin]);
    assert_eq!(
        lab.take_asked(),
        ["FindCoordinator v6 to 0", "InitProducerId v5 to 2"].map(|line| line.to_owned()).to_vec()
    );
    lab.send_alone(0);
    let produced = lab.take();
    assert!(produced.batches[0].1.is_transactional());
    lab.answer(&produced, ErrorCode::NONE);
    lab.calls(&[SendOffsets, Commit]);
    let asked = ["Produce v13 to 1", "FindCoordinator v6 to 0", "TxnOffsetCommit v5 to 2", "EndTxn v5 to 2"];
    assert_eq!(lab.take_asked(), asked);
    // Each transaction gets a new epoch.
    lab.calls(&[Begin]);
    lab.send_alone(0);
    assert_eq!(lab.take().stamp(), (1, 0));
}

#[test]
fn transaction_version_1_adds_partitions_explicitly() {
    let mut lab = Lab::transactional(1, &[]);
    lab.calls(&[Begin]);
    lab.take_asked();
    lab.send_alone(0);
    lab.settle();
    lab.calls(&[SendOffsets, Commit]);
    let asked = [
        "AddPartitionsToTxn v3 to 2",
        "Produce v11 to 1",
        "AddOffsetsToTxn v4 to 2",
        "FindCoordinator v6 to 0",
        "TxnOffsetCommit v4 to 2",
        "EndTxn v4 to 2",
    ];
    assert_eq!(lab.take_asked(), asked);
    lab.calls(&[Begin]);
    lab.send_alone(0);
    assert_eq!(lab.take().stamp(), (0, 1));
}

#[test]
fn an_empty_transaction_sends_no_requests() {
    let mut lab = Lab::transactional(2, &[]);
    lab.calls(&[Begin]);
    lab.take_asked();
    lab.calls(&[Commit, Begin, Abort]);
    assert!(lab.take_asked().is_empty());
}

#[test]
fn queues_the_calls_of_a_whole_transaction() {
    let mut lab = Lab::transactional(2, &[]);
    assert_eq!(lab.call(Begin), None);
    lab.send(0, 10);
    assert_eq!((lab.call(Commit), lab.call(Begin)), (None, None));
    lab.settle_for(100);
    assert_eq!(lab.client.transaction_status(), TransactionStatus::Done(Begin));
    assert_eq!((lab.client.acked(), lab.client.epoch()), (1, Some(1)));
    let called = |fact: &Fact| match fact {
        Fact::TransactionCalled { call, epoch, .. } => Some((*call, *epoch)),
        _ => None,
    };
    let called: Vec<_> = lab.facts.iter().filter_map(called).collect();
    assert_eq!(called, [(Begin, 0), (Commit, 1), (Begin, 1)]);
}

#[test]
fn rejects_invalid_calls_with_a_clear_message() {
    let mut lab = Lab::new(&[], &[1]);
    let words = "producer p has no transactional.id: `--command-property transactional.id=ID` gives it one";
    assert_eq!(lab.call(Begin).as_deref(), Some(words));
    let mut lab = Lab::transactional(2, &[]);
    let none = Some("producer p has no transaction open: `begin p` begins one".to_owned());
    assert_eq!((lab.call(Commit), lab.call(Abort), lab.try_hand(None, 1)), (none.clone(), none.clone(), none));
    lab.call(Begin);
    let open = "producer p has a transaction open: `commit p` or `abort p` ends it";
    assert_eq!(lab.call(Begin).as_deref(), Some(open), "even while the first call is in progress");
}

#[test]
fn aborts_a_timed_out_transaction_and_continues() {
    let mut lab = Lab::transactional(2, &[]);
    lab.calls(&[Begin]);
    lab.send_alone(0);
    let produced = lab.take();
    lab.answer(&produced, ErrorCode::INVALID_PRODUCER_EPOCH);
    let words = "Producer with transactionalId 'tx' and (producerId=7, epoch=0) attempted to produce with an old epoch";
    assert_eq!(lab.call(Commit).as_deref(), Some(words));
    lab.calls(&[Abort, Begin]);
    assert_eq!((lab.client.failed(), lab.client.epoch()), (1, Some(1)));
}

#[test]
fn a_fenced_producer_can_only_close() {
    let mut lab = Lab::transactional(2, &[]);
    lab.calls(&[Begin]);
    lab.send_alone(0);
    lab.settle();
    lab.errors.push((ApiKey::EndTxn, ErrorCode::PRODUCER_FENCED));
    assert_eq!(lab.call(Commit), None);
    let status = lab.client.transaction_status();
    let is_fenced = |status| matches!(status, TransactionStatus::Failed(Commit, error) if error.error == ErrorCode::PRODUCER_FENCED);
    assert!(is_fenced(status));
    assert!(lab.facts.contains(&Fact::ProducerFenced { id: "tx".into(), producer_id: 7, epoch: 0 }));
    let words = "Producer with transactionalId 'tx' and (producerId=7, epoch=0) has been fenced by another producer with \
                 the same transactionalId";
    for call in [Begin, Abort] {
        assert_eq!(lab.call(call).as_deref(), Some(words));
    }
    lab.close();
    assert!(lab.exited);
}

#[test]
fn a_call_that_times_out_must_be_repeated() {
    let mut lab = Lab::transactional(2, &[("max.block.ms", "1000")]);
    lab.calls(&[Begin]);
    lab.send_alone(0);
    lab.settle();
    lab.never = Some(ApiKey::EndTxn);
    lab.call(Commit);
    lab.run(2_000);
    let TransactionStatus::Failed(Commit, error) = lab.client.transaction_status() else {
        panic!("expected the commit to fail")
    };
    assert_eq!(&*error.message, "Timeout expired after 1000ms while awaiting EndTxn(true)");
    let words = "Cannot attempt operation `abortTransaction` because the previous call to `commitTransaction` timed out \
                 and must be retried";
    assert_eq!(lab.call(Abort).as_deref(), Some(words));
    assert_eq!(lab.call(Commit), None);
    assert_eq!(lab.client.transaction_status(), TransactionStatus::Waits(Commit));
}

#[test]
fn close_aborts_the_open_transaction() {
    let mut lab = Lab::transactional(2, &[]);
    lab.calls(&[Begin]);
    lab.send_alone(0);
    lab.settle();
    lab.take_asked();
    lab.act(Producer::close);
    assert!(lab.exited);
    assert_eq!(lab.take_asked(), ["EndTxn v5 to 2"]);
}

#[test]
fn rediscovers_a_moved_coordinator() {
    let mut lab = Lab::transactional(2, &[]);
    lab.errors.extend([
        (ApiKey::FindCoordinator, ErrorCode::COORDINATOR_NOT_AVAILABLE),
        (ApiKey::InitProducerId, ErrorCode::NOT_COORDINATOR),
        (ApiKey::InitProducerId, ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
    ]);
    lab.call(Begin);
    lab.run(1_000);
    let asked = lab.take_asked();
    let apis: Vec<&str> = asked.iter().filter_map(|line| line.split(' ').next()).collect();
    let (find, init) = ("FindCoordinator", "InitProducerId");
    assert_eq!(apis, [find, find, init, find, init, init]);
    assert_eq!(lab.client.transaction_status(), TransactionStatus::Done(Begin));
}
