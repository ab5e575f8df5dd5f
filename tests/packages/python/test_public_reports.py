"""Bugs that other projects have reported, each rebuilt as our own small application, with and without its fix."""

import pytest
from confluent_kafka import KafkaError, KafkaException, TopicPartition
from test_recipes import CONFIG, take, worker

pytestmark = pytest.mark.kafka(brokers=1, topics={"orders": {}}, config=CONFIG)

REBALANCE_ERRORS = ["ILLEGAL_GENERATION", "UNKNOWN_MEMBER_ID", "REBALANCE_IN_PROGRESS"]


@pytest.mark.parametrize("fixed", [False, True])
def test_not_coordinator_stops_a_consumer(kafka, fixed):
    """https://github.com/zendesk/racecar/issues/208

    Processing stops after one NOT_COORDINATOR, and the fix re-creates the consumer. The report doesn't say which
    request got the error, so we chose OffsetFetch, whose error librdkafka passes to `poll`.
    """
    billed = []

    def run():
        with worker(kafka, "worker") as consumer:
            order = consumer.poll(60)
            if order.error():
                raise KafkaException(order.error())
            billed.append(order.value())

    def supervise():
        try:
            run()
        except KafkaException as exception:
            if not fixed or exception.args[0].code() != KafkaError.NOT_COORDINATOR:
                raise
            # A consumer that's still looking for its coordinator can't leave the group.
            kafka.command("run until state(billing) = Empty within 3m")
            run()

    kafka.produce("orders", ["tea"])
    kafka.command("fail next OffsetFetch NOT_COORDINATOR --client worker")
    if fixed:
        supervise()
    else:
        with pytest.raises(KafkaException, match="NOT_COORDINATOR"):
            supervise()
    assert billed == ([b"tea"] if fixed else [])
    kafka.command("expect pending-faults() = 0")


@pytest.mark.parametrize("fixed", [False, True])
def test_a_stale_retry_moves_the_committed_offset_backward(kafka, fixed):
    """https://github.com/spring-projects/spring-kafka/issues/3186

    The offsets of a failed commit are saved, and committed when the partition is revoked. The fix discards them once a
    later commit succeeds.
    """
    saved = {}

    def commit(consumer, order):
        offset = TopicPartition(order.topic(), order.partition(), order.offset() + 1)
        try:
            consumer.commit(offsets=[offset], asynchronous=False)
        except KafkaException as exception:
            if exception.args[0].code() != KafkaError.REBALANCE_IN_PROGRESS:
                raise
            saved[offset.partition] = offset
        else:
            if fixed:
                saved.pop(offset.partition, None)

    def retry(consumer, _partitions):
        if saved:
            consumer.commit(offsets=list(saved.values()), asynchronous=False)
            saved.clear()

    kafka.produce("orders", ["tea", "coffee"])
    kafka.command("fail next OffsetCommit REBALANCE_IN_PROGRESS --client worker --times 2")
    with worker(kafka, "worker", {"partition.assignment.strategy": "cooperative-sticky"}, on_revoke=retry) as consumer:
        tea, coffee = take(consumer, 2)
        for order in (tea, tea, coffee):  # The first commit fails, and so does its retry.
            commit(consumer, order)
        kafka.command("expect pending-faults() = 0 and committed(billing, orders-0) = 2")

    # Closing the consumer revoked its partition.
    assert kafka.command("show committed(billing, orders-0)").value == (2 if fixed else 1)


@pytest.mark.parametrize("error", [*REBALANCE_ERRORS, "GROUP_AUTHORIZATION_FAILED"])
@pytest.mark.parametrize("fixed", [False, True])
def test_a_commit_during_a_rebalance_kills_a_consumer(kafka, fixed, error):
    """https://github.com/PostHog/posthog/pull/68227

    A synchronous commit raises an exception that nothing catches. The fix tolerates only the three rebalance errors.
    """
    billed = set()

    def run():
        with worker(kafka, "worker") as consumer:
            while kafka.lag("billing", topics=["orders"]) != 0:
                [order] = take(consumer, 1)
                billed.add(order.value())
                try:
                    consumer.commit(order, asynchronous=False)
                except KafkaException as exception:
                    if not fixed or exception.args[0].name() not in REBALANCE_ERRORS:
                        raise
                    if error == "UNKNOWN_MEMBER_ID":
                        # The fault didn't remove the old member, and a rejoin would wait for its session to expire.
                        kafka.command("run until state(billing) = Empty within 3m")

    kafka.produce("orders", ["tea", "coffee"])
    kafka.command(f"fail next OffsetCommit {error} --client worker")
    if fixed and error in REBALANCE_ERRORS:
        run()
        assert billed == {b"tea", b"coffee"}
    else:
        with pytest.raises(KafkaException, match=error):
            run()
        assert billed == {b"tea"}
    kafka.command("expect pending-faults() = 0")
