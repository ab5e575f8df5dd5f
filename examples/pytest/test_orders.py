import threading

import pytest
from confluent_kafka import Consumer, Producer

pytestmark = pytest.mark.kafka(brokers=3, topics={"orders": {"partitions": 3}})


def test_checkout_keeps_writing_orders_after_their_leader_crashes(kafka):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True})
    producer.produce("orders", "tea", partition=0)
    assert producer.flush(30) == 0

    kafka.command("crash leader(orders-0)")
    # The controller takes about nine seconds to notice, but the test doesn't have to wait.
    kafka.advance("15s")

    producer.produce("orders", "coffee", partition=0)
    assert producer.flush(30) == 0
    assert [record.value for record in kafka.records("orders")] == ["tea", "coffee"]


def run_billing(bootstrap_servers, charged, stop):
    """Replace this with your own service."""
    config = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": bootstrap_servers, **config})
    consumer.subscribe(["orders"])
    while not stop.is_set():
        message = consumer.poll(0.1)
        if message is not None and message.error() is None:
            charged.append(message.key().decode())
            consumer.commit(message, asynchronous=False)
    consumer.close()


def test_billing_charges_for_every_order(kafka):
    kafka.produce("orders", [{"key": "alice", "value": "tea"}, {"key": "bob", "value": "coffee"}])

    charged, stop = [], threading.Event()
    billing = threading.Thread(target=run_billing, args=(kafka.bootstrap_servers, charged, stop))
    billing.start()
    try:
        kafka.wait_for_group("billing")
    finally:
        stop.set()
        billing.join()
    assert sorted(charged) == ["alice", "bob"]
