"""One round of startup.py, as a pytest test."""

import json
import os
import subprocess
import time

import pytest
from confluent_kafka import Producer


def start_other(request, command):
    """Starts a program that prints its addresses once `orders` exists, and exits when its stdin closes."""
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    request.addfinalizer(process.communicate)
    return process.stdout.readline().strip()


@pytest.mark.kafka(brokers=3, topics={"orders": {"partitions": 3}})
def test_first_record(request):
    command, errors = json.loads(os.environ["CLUSTER"]), []
    start = time.perf_counter()
    bootstrap = start_other(request, command) if command else request.getfixturevalue("kafka").bootstrap_servers
    producer = Producer({"bootstrap.servers": bootstrap, "acks": "all", "log_level": 4})
    producer.produce("orders", "tea", on_delivery=lambda error, _: errors.append(error))
    producer.flush(120)
    print(f"seconds: {time.perf_counter() - start}")
    assert errors == [None]
