"""The recipes in docs/guides/recipes.md, which quotes this file. Each test runs first with a bug, then with its fix."""

import time
from contextlib import closing
from uuid import uuid4

import pytest
from confluent_kafka import Consumer, KafkaException, Producer

CONFIG = {"offsets.topic.num.partitions": 1, "replica.lag.time.max.ms": 600_000}
AUTO_COMMIT = {"enable.auto.commit": True, "auto.commit.interval.ms": 100, "enable.auto.offset.store": False}
pytestmark = pytest.mark.kafka(brokers=1, topics={"orders": {}}, config=CONFIG)


def shop(kafka, config):
    """Returns a producer that closes at the end of its `with` block."""
    defaults = {"bootstrap.servers": kafka.bootstrap_servers, "client.id": "shop", "message.timeout.ms": 120_000}
    return Producer({**defaults, **config})


def worker(kafka, name, config=None, **callbacks):
    """Returns a consumer in `billing` that closes at the end of its `with` block."""
    defaults = {
        "bootstrap.servers": kafka.bootstrap_servers,
        "client.id": name,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "session.timeout.ms": 120_000,
        "heartbeat.interval.ms": 200,
        "fetch.wait.max.ms": 100,
    }
    consumer = Consumer({**defaults, **(config or {})})
    consumer.subscribe(["orders"], **callbacks)
    return closing(consumer)


def take(consumer, count):
    """Waits for the consumer's next records."""
    records = consumer.consume(count, 60)
    assert [record.error() for record in records] == [None] * count
    return records


def until(condition):
    """Drives a loop until the condition is true."""
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out waiting for the consumer"
        yield


@pytest.mark.parametrize("fixed", [False, True])
def test_a_lost_acknowledgment(kafka, fixed):
    with shop(kafka, {"enable.idempotence": fixed}) as producer:
        kafka.command("drop next Produce --response --client shop")
        producer.produce("orders", "tea")
        kafka.wait_until("pending-faults() = 0 and hw(orders-0) > 0")
        kafka.command("reset client shop broker 1")  # This is faster than a request timeout.
        assert producer.flush(60) == 0

    stored = [record.value for record in kafka.records("orders")]
    assert stored == (["tea"] if fixed else ["tea", "tea"])


@pytest.mark.parametrize("fixed", [False, True])
def test_a_zombie_consumer(kafka, fixed):
    row = {"offset": -1}

    def save(record):
        if fixed and record.offset() <= row["offset"]:
            return
        row.update(status=record.value(), offset=record.offset())

    kafka.produce("orders", ["paid", "shipped"])
    with worker(kafka, "zombie") as zombie:
        [stale] = take(zombie, 1)
        kafka.command("pause client zombie")
        kafka.command("run until state(billing) = Empty within 3m")
        with worker(kafka, "successor") as successor:
            for record in take(successor, 2):
                save(record)
        kafka.command("resume client zombie")
        save(stale)

    assert row["status"] == (b"shipped" if fixed else b"paid")


@pytest.mark.parametrize("fixed", [False, True])
def test_a_failed_commit(kafka, fixed):
    charges = {}  # The payment service charges once for each idempotency key.

    def bill():
        with worker(kafka, "worker") as consumer:
            [order] = take(consumer, 1)
            charges.setdefault(order.key() if fixed else uuid4(), order.value())
            consumer.commit(order, asynchronous=False)

    kafka.produce("orders", [{"key": "order-1", "value": "tea"}])
    kafka.command("fail next OffsetCommit REBALANCE_IN_PROGRESS --client worker")
    with pytest.raises(KafkaException, match="REBALANCE_IN_PROGRESS"):
        bill()
    bill()  # The application restarts.

    assert kafka.lag("billing") == 0
    assert list(charges.values()) == ([b"tea"] if fixed else [b"tea", b"tea"])


@pytest.mark.kafka(brokers=2)
@pytest.mark.parametrize("fixed", [False, True])
def test_a_coordinator_move(kafka, fixed):
    errors, billed = [], set()

    def must_exit():
        return any(error.fatal() for error in errors) if fixed else bool(errors)

    def run(consumer, done):
        for _ in until(lambda: must_exit() or done()):
            if order := consumer.poll(0.05):
                billed.add(order.value())
                consumer.store_offsets(order)

    kafka.produce("orders", ["tea"])
    with worker(kafka, "worker", {**AUTO_COMMIT, "error_cb": errors.append}) as consumer:
        run(consumer, lambda: billed and kafka.lag("billing") == 0)
        old = kafka.command("show coordinator(billing)").value
        kafka.command(f"crash broker {old}")
        run(consumer, lambda: errors)
        kafka.command(f"run until coordinator(billing) = {3 - old} within 30s")
        kafka.produce("orders", ["coffee"])
        run(consumer, lambda: kafka.lag("billing") == 0)

    assert billed == ({b"tea", b"coffee"} if fixed else {b"tea"})


@pytest.mark.parametrize("fixed", [False, True])
def test_a_rebalance_during_processing(kafka, fixed):
    config = {**AUTO_COMMIT, "enable.auto.offset.store": not fixed}
    queue, billed = [], set()

    def bill(consumer, order):
        billed.add(order.value())
        if fixed:
            consumer.store_offsets(order)

    kafka.produce("orders", ["tea", "coffee"])
    with worker(kafka, "first", config, on_revoke=lambda *_: queue.clear()) as first:
        queue += take(first, 2)
        bill(first, queue.pop(0))
        kafka.wait_until(f"committed(billing, orders-0) = {1 if fixed else 2}")
        with worker(kafka, "second", config) as second:
            for _ in until(lambda: not queue and kafka.lag("billing") == 0):
                for consumer in (first, second):
                    if order := consumer.poll(0.05):
                        bill(consumer, order)

    assert billed == ({b"tea", b"coffee"} if fixed else {b"tea"})


@pytest.mark.kafka(brokers=2)
@pytest.mark.parametrize("fixed", [False, True])
def test_a_leader_crash(kafka, fixed):
    errors = []
    with shop(kafka, {"acks": "all" if fixed else 1, "enable.idempotence": fixed}) as producer:
        kafka.command("cut broker 1 broker 2")
        producer.produce("orders", "tea", on_delivery=lambda error, _: errors.append(error))
        kafka.wait_until("leo(orders-0) = 1")
        if not fixed:
            producer.flush(60)  # Only acks=1 gets its acknowledgment before the crash.
        kafka.command("crash leader(orders-0)")
        kafka.command("run until epoch(orders-0) = 1 and leader(orders-0) != none within 30s")
        producer.flush(60)

    assert errors == [None]
    assert [record.value for record in kafka.records("orders")] == (["tea"] if fixed else [])
