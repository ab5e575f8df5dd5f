import random
import socket
import subprocess
import sys
import time
from datetime import timedelta
from importlib.resources import files
from urllib.request import urlopen

import pytest
from confluent_kafka import Consumer, Producer
from kafka_terrarium import StoredRecord, Summary, TerrariumError, start_kafka


def accepts(address):
    try:
        socket.create_connection(("127.0.0.1", int(address.rsplit(":", 1)[1]))).close()
    except (ConnectionRefusedError, ConnectionResetError):
        return False
    return True


def fails(message):
    return pytest.raises(TerrariumError, match=message)


def test_the_wheel_has_type_hints_and_serves_the_page(terrarium):
    assert files("kafka_terrarium").joinpath("py.typed").is_file()
    with subprocess.Popen([terrarium, "serve", "--port", "0"], stdout=subprocess.PIPE, text=True) as server:
        try:
            (url,) = [word for word in server.stdout.readline().split() if word.startswith("http://")]
            assert b"Kafka Terrarium" in urlopen(url).read()
            for name in ["page_bg.wasm", "engine_bg.wasm"]:
                assert urlopen(url + name).read().startswith(b"\0asm")
        finally:
            server.kill()


def test_why_says_what_the_brokers_saw_of_a_real_producer(kafka):
    kafka.command("kafka-topics.sh --create --topic teas --replica-assignment 2:1:3")
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("teas", b"tea")
    assert producer.flush(10) == 0

    kafka.command("crash broker 2\nrun 15s")
    why = kafka.command("why").stdout
    assert "Real producers couldn't write" in why
    assert "only what the brokers can see" in why
    assert "broker.session.timeout.ms" in why


def test_a_brokers_log_is_readable_after_it_crashes(kafka):
    kafka.command("crash broker 2")
    log = kafka.logs(2)
    assert "INFO [KafkaRaftServer nodeId=2] Kafka Server started" in log
    assert "nodeId=1" not in log
    with fails("unknown process `broker 9`"):
        kafka.logs(9)
    with fails("a broker ID"):
        kafka.logs("two")


def test_a_producer_survives_its_leaders_crash(kafka):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True})
    producer.produce("orders", "tea", partition=0)
    assert producer.flush(60) == 0
    before = kafka.command("show leader(orders-0)")

    kafka.command("crash leader(orders-0)")
    kafka.advance(timedelta(seconds=15))
    assert not accepts(kafka.brokers[before.value - 1])
    producer.produce("orders", "coffee", partition=0)
    assert producer.flush(60) == 0

    after = kafka.command("show leader(orders-0)")
    assert after.value != before.value and after.time >= before.time + 15
    assert [record.value for record in kafka.records("orders")] == ["tea", "coffee"]
    assert kafka.stop() == Summary(ok=True, failed_expectations=0, broken_guarantees=[])
    assert not any(map(accepts, kafka.brokers))


def test_a_consumer_group_catches_up_with_seeded_records(kafka):
    keys = [f"customer-{n}" for n in range(20)]
    seeded = dict(zip(keys, kafka.produce("orders", ({"key": key} for key in keys)), strict=True))
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "partitioner": "murmur2_random"})
    for key in keys:
        producer.produce("orders", "sent", key)
    assert producer.flush(60) == 0
    assert all(record.partition == seeded[record.key].partition for record in kafka.records("orders"))
    with fails("`billing` didn't catch up within 0.05 s: no consumer has joined it"):
        kafka.wait_for_group("billing", timeout="50ms")

    config = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})
    consumer.subscribe(["orders"])
    assert len(consumer.consume(40, timeout=60)) == 40
    with fails("its lag is still 40$"):
        kafka.wait_for_group("billing", topics=["orders"], timeout=0)
    consumer.commit(asynchronous=True)
    kafka.wait_for_group("billing")
    assert kafka.lag("billing") == 0
    consumer.close()


@pytest.mark.kafka(brokers=1, topics={"small": {}, "large": {}})
def test_records_keep_their_bytes_even_when_they_take_several_requests(kafka):
    headers = [("trace", "é"), ("empty", None), ("trace", "b")]
    kafka.produce(
        "small", [{"value": "plain", "headers": {"a": b"b"}}, {"key": "", "headers": headers, "timestamp": 7}]
    )
    plain, full = kafka.records("small")
    assert (plain.key, plain.value, plain.headers) == (None, "plain", [("a", "b")])
    assert full == StoredRecord(partition=0, offset=1, timestamp=7, key="", value=None, headers=headers)

    values = [bytes([250 + n]) * (300_000 if n else 750_000) for n in range(5)]
    assert kafka.produce("large", values) == [(0, offset) for offset in range(5)]
    assert [record.value for record in kafka.records("large", raw=True)] == values
    with fails("offset 0 of large-0 as text.*raw=True"):
        kafka.records("large")
    with fails("use a Kafka client for records over 750 kB"):
        kafka.produce("large", [bytes(800_000)])
    with fails(r"invalid `records\[0\].value`: expected a string"):
        kafka.produce("small", [{"value": {"id": 1}}])
    with fails("invalid `records`: expected a list"):
        kafka.produce("small", "tea")
    with fails("unknown topic `smal`"):
        kafka.produce("smal", [])


def test_options_configure_the_cluster_and_any_text_survives_quoting():
    pieces = ["'", '"', "\\", "#", " ", "$a", "<<END", ";", "|", "`", "é", "=", "x", "\\'"]
    rack = f"a{''.join(random.Random(1).choices(pieces, k=40))}z"
    with start_kafka(
        brokers=2,
        controllers=3,
        config={"num.partitions": 4, "broker.rack": rack},
        topics={"orders": {"config": {"unclean.leader.election.enable": True}}},
        script="broker 2 --set log.retention.hours=24\necho tea | kafka-console-producer.sh --topic orders",
    ) as kafka:
        topic = kafka.command("kafka-topics.sh --describe --topic orders").stdout
        assert "PartitionCount: 4\tReplicationFactor: 2" in topic and "unclean.leader.election.enable=true" in topic
        assert "controller 103" in kafka.command("status").stdout
        broker = kafka.command("kafka-configs.sh --describe --all --broker 2").stdout
        for config in [f"broker.rack={rack} ", "log.retention.hours=24 ", "group.initial.rebalance.delay.ms=0 "]:
            assert config in broker
        assert [record.value for record in kafka.records("orders")] == ["tea"]
    with start_kafka(script="# Mine\ncluster \\\n  --brokers 1 --first-id 7", topics={"orders": {}}) as kafka:
        assert kafka.command("show replicas(orders-0)").value == [7]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"brokers": "3"}, "^invalid `brokers`: expected a whole number of at least 1, found '3'$"),
        ({"topics": ["orders"]}, "^invalid `topics`: expected a dict"),
        ({"topics": {"a": {"partition": 3}}}, "^unknown key `partition` in `topics.a`: expected one of partitions"),
        ({"topics": {"a": {"replication_factor": 4}}}, "^invalid `topics.a.replication_factor`: .* at most 3"),
        ({"topics": {"a": {"config": {"retention.mss": 1}}}}, "(?s)^invalid `topics.a`: .*retention.mss"),
        ({"config": {"num.partitions": "x"}}, "^invalid cluster options: .*num.partitions"),
        ({"config": {"a": "1\ncrash broker 1"}}, "one line of text"),
        ({"brokers": 1, "script": "cluster"}, "its own `cluster` line"),
        ({"topics": {"a": {}}, "script": "status\ncrahs broker 1"}, "^invalid `script`, line 2: .*crahs"),
        ({"script": "expect 1 = 2"}, "^invalid `script`, line 1: "),
    ],
)
def test_an_invalid_option_is_named_in_the_error(options, message):
    with fails(message):
        start_kafka(**options)


def test_a_failed_command_raises_and_later_commands_still_work(kafka):
    for command, message in [
        ("crash broker 9", "^`crash broker 9` failed: .*broker 9"),
        ("kafka-topics.sh --create --topic orders", "(?s)exit status 1\n.*already exists"),
        ("kafka-console-producer.sh --topic orders <<END\ntea", "END"),
        ("crash broker 9\nstatus", "broker 9"),
        ("expect offline() = 1", "offline"),
    ]:
        with fails(message):
            kafka.command(command)
    with fails("^invalid `duration`: expected a duration such as '10s'"):
        kafka.advance("10")
    with fails("schema_registry=True"):
        assert kafka.schema_registry_url
    assert kafka.command("status\nshow offline()\n").value == 0
    assert kafka.stop() == Summary(ok=False, failed_expectations=1, broken_guarantees=[])
    with fails("it has stopped"):
        kafka.command("status")


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no fork")
def test_the_gateway_exits_when_its_process_is_killed_even_after_a_fork():
    program = """
import os, sys, kafka_terrarium
kafka = kafka_terrarium.start_kafka()
if os.fork():
    print(kafka.brokers[0], flush=True)
sys.stdin.read()
"""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", program], text=True, **pipes) as runner:
        address = runner.stdout.readline()
        assert accepts(address)
        runner.kill()
        deadline = time.monotonic() + 60
        while accepts(address):
            assert time.monotonic() < deadline, "the gateway is still running"
            time.sleep(0.05)
