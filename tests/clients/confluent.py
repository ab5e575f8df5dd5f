"""Tests confluent-kafka-python, the Python binding for librdkafka."""

import contextlib
import functools
import threading
import time

from common import (
    BOOTSTRAP,
    COPIER,
    GROUP,
    Reader,
    consumer_groups,
    copy,
    groups,
    login,
    main,
    named,
    producer_faults,
    record,
    same,
    transactions,
    wait,
)
from confluent_kafka import (
    OFFSET_BEGINNING,
    AcknowledgeType,
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaException,
    Producer,
    ShareConsumer,
    TopicPartition,
)
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
    OffsetSpec,
)
from shares import share_groups

TIMEOUT = 60


@functools.cache
def admin():
    """Returns a shared admin client, because pending calls fail when their client is garbage collected."""
    return AdminClient({"bootstrap.servers": BOOTSTRAP})


def create(topic, partitions=3, replicas=3, **config):
    new = NewTopic(topic, partitions, replicas, config={key.replace("_", "."): value for key, value in config.items()})
    admin().create_topics([new])[topic].result(TIMEOUT)


def producer(**config):
    return Producer({"bootstrap.servers": BOOTSTRAP, "acks": "all", "linger.ms": 5, **dotted(config)})


def consumer(**config):
    ours = {"group.id": "confluent", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    return Consumer({"bootstrap.servers": BOOTSTRAP, "fetch.wait.max.ms": 50, **ours, **dotted(config)})


def dotted(config):
    return {key.replace("_", "."): value for key, value in config.items()}


def send(topic, records, **config):
    """Sends records, waits for every acknowledgment, and returns the acknowledged values."""
    ours, acknowledged = producer(**config), []

    def delivered(error, message):
        if error is None:
            acknowledged.append(message.value())

    for key, value, headers in records:
        ours.produce(topic, value, key, headers=headers, on_delivery=delivered)
        ours.poll(0)
    assert ours.flush(TIMEOUT) == 0, "some records have no answer"
    return acknowledged


def read(topic, count, partitions=3, **config):
    """Reads the given number of records from the start of a topic, without a group."""
    ours, found = consumer(**config), []
    ours.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
    deadline = time.monotonic() + TIMEOUT
    while len(found) < count:
        assert time.monotonic() < deadline, f"{len(found)} of {count} records after {TIMEOUT} s"
        for message in ours.consume(1000, 0.2):
            assert message.error() is None, message.error()
            found.append(message)
    ours.close()
    return found


def read_all(topic, partitions=3):
    """Reads a whole topic."""
    ends = admin().list_offsets({TopicPartition(topic, p): OffsetSpec.latest() for p in range(partitions)})
    return read(topic, sum(end.result(TIMEOUT).offset for end in ends.values()), partitions)


def metadata():
    found = admin().list_topics(timeout=TIMEOUT)
    addresses = sorted(f"{broker.host}:{broker.port}" for broker in found.brokers.values())
    same(addresses, sorted(BOOTSTRAP.split(",")))
    topic = found.topics["ready"]
    assert len(topic.partitions) == 3
    for partition in topic.partitions.values():
        assert partition.leader in partition.isrs and sorted(partition.replicas) == sorted(found.brokers)


def create_topics():
    create("made", partitions=4, replicas=3, retention_ms="3600000")
    assert len(admin().list_topics("made", timeout=TIMEOUT).topics["made"].partitions) == 4
    try:
        create("made")
    except KafkaException as refusal:
        assert refusal.args[0].name() == "TOPIC_ALREADY_EXISTS", refusal
    else:
        raise AssertionError("a topic was created twice")


def auto_create():
    assert send("by-writing", [(b"k", b"v", [])], allow_auto_create_topics=True) == [b"v"]
    assert [message.value() for message in read("by-writing", 1, partitions=1)] == [b"v"]


def produce_fetch():
    records = [record(n) for n in range(300)]
    assert len(send("ready", records)) == 300
    found = [(m.key(), m.value(), m.headers() or []) for m in read("ready", 300)]
    same(sorted(found, key=repr), sorted(records, key=repr))
    for key in {key for key, _, _ in records if key}:
        same([m[1:] for m in found if m[0] == key], [r[1:] for r in records if r[0] == key])


def acks():
    for level in ["0", "1", "all"]:
        assert len(send("ready", [(None, f"acks {level}".encode(), [])] * 10, acks=level)) == 10
    assert len(read("ready", 30)) == 30


def list_offsets():
    ours = producer()
    for n in range(10):
        ours.produce("ready", f"{n}", partition=1, timestamp=1_700_000_000_000 + 1_000 * n)
        ours.flush(TIMEOUT)
    asked = {"earliest": OffsetSpec.earliest(), "latest": OffsetSpec.latest()}
    asked.update({n: OffsetSpec.for_timestamp(1_700_000_000_000 + 1_000 * n - 500) for n in (0, 4, 9)})
    for name, spec in asked.items():
        answer = admin().list_offsets({TopicPartition("ready", 1): spec})
        offset = next(iter(answer.values())).result(TIMEOUT).offset
        assert offset == {"earliest": 0, "latest": 10}.get(name, name), f"{name}: {offset}"
    assert consumer().get_watermark_offsets(TopicPartition("ready", 1), TIMEOUT) == (0, 10)


def compression():
    for codec in ["gzip", "snappy", "lz4", "zstd"]:
        records = [(b"k", f"{codec} {n} {'x' * 100}".encode(), []) for n in range(100)]
        assert len(send("ready", records, compression_type=codec)) == 100
    found = [message.value() for message in read("ready", 400)]
    for codec in ["gzip", "snappy", "lz4", "zstd"]:
        same([v for v in found if v.startswith(codec.encode())], [f"{codec} {n} {'x' * 100}".encode() for n in range(100)])


def large():
    value = bytes(900_000)
    assert len(send("ready", [(None, value, [])] * 20)) == 20
    assert all(message.value() == value for message in read("ready", 20))
    assert send("ready", [(None, bytes(1_500_000), [])], message_max_bytes=2_000_000) == [], "a record that is too large"


@contextlib.contextmanager
def writing(topic, is_idempotent=False):
    """Produces consecutive numbers in the background and yields the acknowledged values."""
    ours = producer(message_timeout_ms=50_000, retries=1000, enable_idempotence=is_idempotent)
    acknowledged, failed, over = [], [], threading.Event()

    def delivered(error, message):
        if error is None:
            acknowledged.append(message.value())
        else:
            failed.append(error)

    def write():
        n = 0
        while not over.is_set():
            ours.produce(topic, f"{n}".encode(), on_delivery=delivered)
            ours.poll(0.002)
            n += 1

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield acknowledged
    finally:
        over.set()
        writer.join()
    assert ours.flush(TIMEOUT) == 0, "some records have no answer"
    assert not failed, failed[0]


class Member:
    """A group member that commits its offsets explicitly."""

    def __init__(self, **config):
        self.consumer = consumer(group_id=GROUP, **config)
        self.consumer.subscribe(["ready"])

    def poll(self):
        # Error events report an unavailable broker, which the client handles itself.
        return [message.value() for message in self.consumer.consume(1000, 0.1) if message.error() is None]

    def partitions(self):
        return {partition.partition for partition in self.consumer.assignment()}

    def commit(self):
        # A commit can fail while the coordinator is down or partitions are moving. The next commit makes up for it.
        with contextlib.suppress(KafkaException):
            self.consumer.commit(asynchronous=False)

    def close(self):
        self.commit()
        self.consumer.close()


class ShareMember:
    """A share group member that acknowledges each poll's records before it polls again."""

    def __init__(self, pattern):
        self.types = [AcknowledgeType[name.upper()] for name in pattern]
        mode = {"share.acknowledgement.mode": "explicit" if pattern else "implicit"}
        self.consumer = ShareConsumer({"bootstrap.servers": BOOTSTRAP, "group.id": GROUP, **mode})
        self.consumer.subscribe(["faulty"])
        self.commit, self.close = self.consumer.commit_sync, self.consumer.close

    def poll(self):
        messages = [message for message in self.consumer.poll(0.1) if message.error() is None]
        for message in messages if self.types else []:
            self.consumer.acknowledge(message, self.types[message.offset() % len(self.types)])
        return [message.value() for message in messages]

    def partitions(self):
        # A share consumer doesn't report its assignment.
        return set()


def send_values(topic, values):
    assert len(send(topic, [(None, value, []) for value in values])) == len(values)


@functools.cache
def transactional():
    ours = producer(transactional_id=COPIER)
    ours.init_transactions(TIMEOUT)
    return ours


def write_transaction(topic, values, is_committed):
    transactional().begin_transaction()
    for value in values:
        transactional().produce(topic, value)
    (transactional().commit_transaction if is_committed else transactional().abort_transaction)(TIMEOUT)


class Copier:
    """Copies what a group member reads, and commits the offsets in the same transaction."""

    def __init__(self):
        self.member = Member()

    def copy(self):
        consumer = self.member.consumer
        messages = [message for message in consumer.consume(20, 0.5) if message.error() is None]
        if not messages:
            return 0
        transactional().begin_transaction()
        for message in messages:
            transactional().produce("copied", message.value())
        try:
            positions = consumer.position(consumer.assignment())
            transactional().send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), TIMEOUT)
            transactional().commit_transaction(TIMEOUT)
            return len(messages)
        except KafkaException as error:
            assert error.args[0].txn_requires_abort(), error
            transactional().abort_transaction(TIMEOUT)
            # The next member resumes from the committed offsets.
            consumer.close()
            self.member = Member()
            return 0

    def close(self):
        self.member.consumer.close()


def read_values(topic, count, partitions=3):
    return [message.value() for message in read(topic, count, partitions)]


def administration():
    send_values("ready", [b"1", b"2"])
    member = Reader(Member)
    wait(lambda: len(member.values) == 2 or member.error, "not all that was sent is read")
    described = admin().describe_consumer_groups([GROUP])[GROUP].result(TIMEOUT)
    assert described.state.name == "STABLE" and len(described.members) == 1, described.state
    member.end()
    assert [found.group_id for found in admin().list_consumer_groups().result(TIMEOUT).valid] == [GROUP]
    (offsets,) = admin().list_consumer_group_offsets([ConsumerGroupTopicPartitions(GROUP)]).values()
    assert sum(one.offset for one in offsets.result(TIMEOUT).topic_partitions) == 2
    admin().delete_consumer_groups([GROUP])[GROUP].result(TIMEOUT)
    assert not admin().list_consumer_groups().result(TIMEOUT).valid
    changed = ConfigResource(ConfigResource.Type.TOPIC, "ready")
    entry = ConfigEntry("retention.ms", "60000", incremental_operation=AlterConfigOpType.SET)
    changed.add_incremental_config(entry)
    admin().incremental_alter_configs([changed])[changed].result(TIMEOUT)
    asked = ConfigResource(ConfigResource.Type.TOPIC, "ready")
    is_changed = lambda: admin().describe_configs([asked])[asked].result(TIMEOUT)["retention.ms"].value == "60000"
    wait(is_changed, "the config is not changed")
    admin().create_partitions([NewPartitions("ready", 5)])["ready"].result(TIMEOUT)
    partitions = lambda: len(admin().list_topics("ready", timeout=TIMEOUT).topics["ready"].partitions)
    wait(lambda: partitions() == 5, "the partitions are not there")
    admin().delete_topics(["ready"])["ready"].result(TIMEOUT)
    wait(lambda: "ready" not in admin().list_topics(timeout=TIMEOUT).topics, "the topic is still there")


def write_as(mechanism, user, password):
    results = []
    config = {"bootstrap.servers": BOOTSTRAP, "security.protocol": "SASL_PLAINTEXT", "error_cb": results.append}
    ours = Producer({**config, "sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": password})
    ours.produce("guarded", b"v", on_delivery=lambda error, _: results.append(error))
    wait(lambda: ours.poll(0) and results, "neither an answer nor an error")
    return results[0]


main(
    {
        **named(metadata, create_topics, auto_create, produce_fetch, acks, list_offsets, compression, large),
        **producer_faults(writing, lambda topic: [message.value() for message in read_all(topic, 1)]),
        **groups(lambda: Reader(Member), send_values, writing),
        "transactions": lambda: transactions(write_transaction, read_values),
        "copy": lambda: copy(Copier, send_values, read_values),
        **consumer_groups(lambda: Reader(lambda: Member(group_protocol="consumer")), writing),
        **share_groups(lambda pattern=(): Reader(lambda: ShareMember(pattern)), send_values, writing),
        "admin": administration,
        "login": lambda: login(write_as),
    }
)
