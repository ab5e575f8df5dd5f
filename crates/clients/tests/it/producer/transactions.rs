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
        let mut rejection = None;
        self.with_client(|producer, ctx| {
            let result = match call {
                TransactionCall::Begin => producer.begin_transaction(ctx),
                TransactionCall::Commit => producer.commit_transaction(ctx),
                TransactionCall::Abort => producer.abort_transaction(ctx),
                TransactionCall::SendOffsets => {
                    let offset = TransactionOffset::new(TopicPartition::new("orders", 0), 5);
                    producer.send_offsets_to_transaction(vec![offset], GroupMetadata::non_member("g"), ctx)
                }
            };
            rejection = result.err().map(|error| error.to_string());
        });
        rejection
    }

    /// Makes calls that must be accepted, and waits for their responses.
    fn call_all(&mut self, calls: &[TransactionCall]) {
        for call in calls {
            assert_eq!(self.call(*call), None, "{call:?}");
            self.settle_for(200);
            assert_eq!(self.client.transaction_status(), TransactionStatus::Done(*call));
        }
    }

    fn take_request_log(&mut self) -> Vec<String> {
        std::mem::take(&mut self.request_log)
    }
}

use TransactionCall::{Abort, Begin, Commit, SendOffsets};

#[test]
fn transaction_version_2_adds_partitions_implicitly() {
    let mut lab = Lab::transactional(2, &[]);
    lab.call_all(&[Begin]);
    assert_eq!(
        lab.take_request_log(),
        ["FindCoordinator v6 to 0", "InitProducerId v5 to 2"].map(|line| line.to_owned()).to_vec()
    );
    lab.send_batch(0);
    let produced = lab.take();
    assert!(produced.batches[0].1.is_transactional());
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    lab.call_all(&[SendOffsets, Commit]);
    let expected = ["Produce v13 to 1", "FindCoordinator v6 to 0", "TxnOffsetCommit v5 to 2", "EndTxn v5 to 2"];
    assert_eq!(lab.take_request_log(), expected);
    // Each transaction gets a new epoch.
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    assert_eq!(lab.take().epoch_and_sequence(), (1, 0));
}

#[test]
fn transaction_version_1_adds_partitions_explicitly() {
    let mut lab = Lab::transactional(1, &[]);
    lab.call_all(&[Begin]);
    lab.take_request_log();
    lab.send_batch(0);
    lab.settle();
    lab.call_all(&[SendOffsets, Commit]);
    let expected = [
        "AddPartitionsToTxn v3 to 2",
        "Produce v11 to 1",
        "AddOffsetsToTxn v4 to 2",
        "FindCoordinator v6 to 0",
        "TxnOffsetCommit v4 to 2",
        "EndTxn v4 to 2",
    ];
    assert_eq!(lab.take_request_log(), expected);
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    assert_eq!(lab.take().epoch_and_sequence(), (0, 1));
}

#[test]
fn an_empty_transaction_sends_no_requests() {
    let mut lab = Lab::transactional(2, &[]);
    lab.call_all(&[Begin]);
    lab.take_request_log();
    lab.call_all(&[Commit, Begin, Abort]);
    assert!(lab.take_request_log().is_empty());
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
    let as_call = |fact: &Fact| match fact {
        Fact::TransactionCalled { call, epoch, .. } => Some((*call, *epoch)),
        _ => None,
    };
    let calls: Vec<_> = lab.facts.iter().filter_map(as_call).collect();
    assert_eq!(calls, [(Begin, 0), (Commit, 1), (Begin, 1)]);
}

#[test]
fn rejects_invalid_calls_with_a_clear_message() {
    let mut lab = Lab::new(&[], &[1]);
    let message = "producer p has no transactional.id: `--command-property transactional.id=ID` gives it one";
    assert_eq!(lab.call(Begin).as_deref(), Some(message));
    let mut lab = Lab::transactional(2, &[]);
    let not_open = Some("producer p has no transaction open: `begin p` begins one".to_owned());
    assert_eq!(
        (lab.call(Commit), lab.call(Abort), lab.try_send_keyless(None, 1)),
        (not_open.clone(), not_open.clone(), not_open)
    );
    lab.call(Begin);
    let already_open = "producer p has a transaction open: `commit p` or `abort p` ends it";
    assert_eq!(lab.call(Begin).as_deref(), Some(already_open), "even while the first call is in progress");
}

#[test]
fn aborts_a_timed_out_transaction_and_continues() {
    let mut lab = Lab::transactional(2, &[]);
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::INVALID_PRODUCER_EPOCH);
    let message =
        "Producer with transactionalId 'tx' and (producerId=7, epoch=0) attempted to produce with an old epoch";
    assert_eq!(lab.call(Commit).as_deref(), Some(message));
    lab.call_all(&[Abort, Begin]);
    assert_eq!((lab.client.failed(), lab.client.epoch()), (1, Some(1)));
}

#[test]
fn a_fenced_producer_can_only_close() {
    let mut lab = Lab::transactional(2, &[]);
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    lab.settle();
    lab.errors.push((ApiKey::EndTxn, ErrorCode::PRODUCER_FENCED));
    assert_eq!(lab.call(Commit), None);
    let status = lab.client.transaction_status();
    let is_fenced = |status| matches!(status, TransactionStatus::Failed(Commit, error) if error.error == ErrorCode::PRODUCER_FENCED);
    assert!(is_fenced(status));
    assert!(lab.facts.contains(&Fact::ProducerFenced { id: "tx".into(), producer_id: 7, epoch: 0 }));
    let message = "Producer with transactionalId 'tx' and (producerId=7, epoch=0) has been fenced by another producer with \
                 the same transactionalId";
    for call in [Begin, Abort] {
        assert_eq!(lab.call(call).as_deref(), Some(message));
    }
    lab.close();
    assert!(lab.exited);
}

#[test]
fn a_call_that_times_out_must_be_repeated() {
    let mut lab = Lab::transactional(2, &[("max.block.ms", "1000")]);
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    lab.settle();
    lab.ignored_api = Some(ApiKey::EndTxn);
    lab.call(Commit);
    lab.run(2_000);
    let TransactionStatus::Failed(Commit, error) = lab.client.transaction_status() else {
        panic!("expected the commit to fail")
    };
    assert_eq!(&*error.message, "Timeout expired after 1000ms while awaiting EndTxn(true)");
    let message = "Cannot attempt operation `abortTransaction` because the previous call to `commitTransaction` timed out \
                 and must be retried";
    assert_eq!(lab.call(Abort).as_deref(), Some(message));
    assert_eq!(lab.call(Commit), None);
    assert_eq!(lab.client.transaction_status(), TransactionStatus::Waits(Commit));
}

#[test]
fn close_aborts_the_open_transaction() {
    let mut lab = Lab::transactional(2, &[]);
    lab.call_all(&[Begin]);
    lab.send_batch(0);
    lab.settle();
    lab.take_request_log();
    lab.with_client(Producer::close);
    assert!(lab.exited);
    assert_eq!(lab.take_request_log(), ["EndTxn v5 to 2"]);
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
    let requests = lab.take_request_log();
    let apis: Vec<&str> = requests.iter().filter_map(|line| line.split(' ').next()).collect();
    let (find, init) = ("FindCoordinator", "InitProducerId");
    assert_eq!(apis, [find, find, init, find, init, init]);
    assert_eq!(lab.client.transaction_status(), TransactionStatus::Done(Begin));
}
