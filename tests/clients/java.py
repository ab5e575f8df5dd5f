"""Tests Kafka's command-line tools and Java clients from Maven Central. KAFKA_JARS is the directory of jars."""

import atexit
import contextlib
import functools
import glob
import json
import os
import subprocess
import threading
import time

from common import (
    BOOTSTRAP,
    COPIER,
    FAULTS,
    GROUP,
    Control,
    consumer_groups,
    crash_transactions,
    groups,
    login,
    main,
    named,
    producer_faults,
    record,
    same,
    wait,
)
from shares import share_groups, wait_for

TIMEOUT = 100
JARS = os.environ["KAFKA_JARS"]
TOOLS = "org.apache.kafka.tools"
QUICK = ["-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto"]
IS_BEFORE_4_2 = bool(glob.glob(f"{JARS}/kafka-tools-4.1.*"))


def flag(new, old):
    """Returns the name that this release prefers (KIP-1147). Newer tools print a warning on stdout for the old one."""
    return old if IS_BEFORE_4_2 else new


def command(name, *arguments):
    return ["java", *QUICK, "-cp", f"{JARS}/*", name, "--bootstrap-server", BOOTSTRAP, *arguments]


def start(arguments):
    """Starts a tool in the background, and kills it if the test fails first."""
    process = subprocess.Popen(arguments, stdout=subprocess.PIPE)
    atexit.register(process.kill)
    return process


def tool(name, *arguments, given=b"", status=0):
    """Runs a tool to completion and returns its output."""
    run = subprocess.run(command(name, *arguments), input=given, capture_output=True, timeout=TIMEOUT)
    said = f"{name} {' '.join(arguments)}: status {run.returncode}: {run.stdout.decode()}{run.stderr.decode()}"
    assert run.returncode == status, said
    return run.stdout.decode()


def topics(*arguments, **options):
    return tool(f"{TOOLS}.TopicCommand", *arguments, **options)


def produce(topic, *arguments, given):
    tool(f"{TOOLS}.ConsoleProducer", "--topic", topic, "--request-required-acks", "all", *arguments, given=given)


def count(topic):
    """Returns the number of records in each partition of a topic."""
    lines = tool(f"{TOOLS}.GetOffsetShell", "--topic", topic).splitlines()
    return {int(line.split(":")[1]): int(line.split(":")[2]) for line in lines}


def consume(topic, *formatter):
    """Reads a whole topic, one partition at a time, without a group."""
    found = []
    for partition, records in count(topic).items():
        if records:
            which = ["--topic", topic, "--partition", str(partition), "--offset", "earliest"]
            limit = ["--max-messages", str(records), "--timeout-ms", "60000"]
            found += tool(f"{TOOLS}.consumer.ConsoleConsumer", *which, *limit, *formatter).splitlines()
    return found


def metadata():
    described = topics("--describe", "--topic", "ready").splitlines()
    partitions = [dict(field.split(": ") for field in line.strip().split("\t") if ": " in field) for line in described]
    assert len(partitions) == 4, described
    for partition in partitions[1:]:
        assert sorted(partition["Replicas"].split(",")) == ["1", "2", "3"], partition
        assert partition["Leader"] in partition["Isr"].split(","), partition
    versions = tool(f"{TOOLS}.BrokerApiVersionsCommand")
    for address in BOOTSTRAP.split(","):
        assert f"{address} (id: " in versions, versions
    assert "LeaderId" in tool(f"{TOOLS}.MetadataQuorumCommand", "describe", "--status")
    replicas = tool(f"{TOOLS}.MetadataQuorumCommand", "describe", "--replication").splitlines()[1:]
    assert sorted(line.split()[-1] for line in replicas) == ["Follower"] * 2 + ["Leader"] + ["Observer"] * 3, replicas


def create_topics():
    made = ["--create", "--topic", "made", "--partitions", "4", "--replication-factor", "3"]
    assert "Created topic made." in topics(*made, "--config", "retention.ms=3600000")
    assert "made" in topics("--list").split()
    assert "already exists" in topics(*made, status=1)


def auto_create():
    produce("by-writing", given=b"v\n")
    same(consume("by-writing"), ["v"])


def produce_fetch():
    # The tool splits each line into headers, key, and value. "null" marks a missing one.
    lines, expected = [], []
    for key, value, headers in (record(n) for n in range(300)):
        headers = [(name, text) for name, text in headers if text is not None]
        shown = [",".join(f"{name}:{text.decode()}" for name, text in headers) or "NULL"]
        shown += [field.decode() if field else "NULL" for field in (key, value)]
        lines.append("\t".join(shown))
        expected.append("\t".join(["NO_HEADERS", *shown[1:]] if shown[0] == "NULL" else shown).replace("NULL", "null"))
    parse = [f"parse.{what}=true" for what in ("key", "headers")] + ["null.marker=NULL"]
    reader = [word for one in parse for word in (flag("--reader-property", "--property"), one)]
    produce("ready", *reader, given="".join(f"{line}\n" for line in lines).encode())
    shown = [f"print.{what}=true" for what in ("key", "headers", "value")]
    formatter = [word for one in shown for word in (flag("--formatter-property", "--property"), one)]
    same(sorted(consume("ready", *formatter)), sorted(expected))


def perf(topic, records, size, *configs, sent=None):
    """Runs ProducerPerformance and checks that `sent` records were accepted (default: all of them)."""
    arguments = ["--topic", topic, "--num-records", str(records), "--record-size", str(size), "--throughput", "-1"]
    name = f"{TOOLS}.ProducerPerformance"
    props = [flag("--command-property", "--producer-props"), f"bootstrap.servers={BOOTSTRAP}", *configs]
    run = ["java", *QUICK, "-cp", f"{JARS}/*", name, *arguments, *props]
    done = subprocess.run(run, capture_output=True, timeout=TIMEOUT)
    sent = records if sent is None else sent
    assert done.returncode == 0 and done.stdout.decode().startswith(f"{sent} records sent"), done
    return done.stderr.decode() + done.stdout.decode()


def acks():
    for level in ["0", "1", "all"]:
        perf("ready", 1000, 100, f"acks={level}", f"enable.idempotence={str(level == 'all').lower()}")
    deadline = time.monotonic() + TIMEOUT
    while sum(count("ready").values()) < 3000:
        assert time.monotonic() < deadline, "not all records arrived"


def list_offsets():
    before = int(time.time() * 1000)
    produce("faulty", given=b"first\nsecond\n")
    offset = lambda moment: tool(f"{TOOLS}.GetOffsetShell", "--topic", "faulty", "--time", str(moment)).strip()
    same([offset(moment) for moment in (-2, -1, before - 1_000)], ["faulty:0:0", "faulty:0:2", "faulty:0:0"])


def compression():
    for codec in ["gzip", "snappy", "lz4", "zstd"]:
        expected = [f"{codec} {n} {'x' * 100}" for n in range(100)]
        produce("faulty", "--compression-codec", codec, given="".join(f"{line}\n" for line in expected).encode())
        same([line for line in consume("faulty") if line.startswith(codec)], expected)


def large():
    perf("faulty", 20, 900_000, "acks=all")
    assert count("faulty") == {0: 20}
    too_large = perf("faulty", 1, 1_500_000, "acks=all", "max.request.size=2000000", sent=0)
    assert "RecordTooLargeException" in too_large, too_large
    assert count("faulty") == {0: 20}


@contextlib.contextmanager
def writing(topic, is_idempotent=False):
    """Produces consecutive numbers in the background and yields the acknowledged values."""
    configs = f"enable.idempotence={str(is_idempotent).lower()}\nretries=1000\n"
    file = f"{os.environ.get('TMPDIR', '/tmp')}/terrarium-java-{os.getpid()}.properties"
    with open(file, "w") as properties:
        properties.write(configs)
    arguments = ["--topic", topic, "--throughput", "500", flag("--command-config", "--producer.config"), file]
    writer = start(command(f"{TOOLS}.VerifiableProducer", *arguments))
    acknowledged, failed, begun = [], [], threading.Event()

    def listen():
        for line in writer.stdout:
            event = json.loads(line)
            if event["name"] == "producer_send_error":
                failed.append(event)
            if event["name"] == "producer_send_success":
                acknowledged.append(event["value"].encode())
                begun.set()

    listener = threading.Thread(target=listen, daemon=True)
    listener.start()
    try:
        assert begun.wait(TIMEOUT), "nothing was acknowledged"
        yield acknowledged
    finally:
        # The producer flushes its buffer and exits.
        writer.terminate()
        writer.wait(TIMEOUT)
        listener.join()
        os.unlink(file)
    assert not failed, failed[0]


class Member:
    """A group member that runs one of Kafka's verifiable consumers, which report their records and partitions."""

    def __init__(self, name, *arguments):
        self.process = start(command(f"{TOOLS}.{name}", "--group-id", GROUP, "--verbose", *arguments))
        self.values, self.partitions, self.error = [], set(), None
        self.thread = threading.Thread(target=self.listen, daemon=True)
        self.thread.start()

    def listen(self):
        for line in self.process.stdout:
            event = json.loads(line)
            numbers = {partition["partition"] for partition in event.get("partitions", []) if "partition" in partition}
            match event["name"]:
                case "record_data":
                    self.values.append(event["value"].encode())
                case "partitions_assigned":
                    self.partitions = self.partitions | numbers
                case "partitions_revoked":
                    self.partitions = self.partitions - numbers

    def end(self):
        self.process.terminate()
        self.process.wait(TIMEOUT)
        self.thread.join()


def consumer(protocol="CLASSIC"):
    return Member("VerifiableConsumer", "--topic", "ready", "--reset-policy", "earliest", "--group-protocol", protocol)


def share_consumer(pattern=()):
    explicit = ["--acknowledgement-mode", "sync", "--ack-pattern", ",".join(pattern)] if pattern else []
    return Member("VerifiableShareConsumer", "--topic", "faulty", *explicit)


def send_values(topic, values):
    produce(topic, given=b"".join(value + b"\n" for value in values))


def copy(fault=None, *more):
    """Copies a topic with Kafka's TransactionalMessageCopier. Each record must be copied exactly once."""
    sent = [f"{n}" for n in range(500)]
    send_values("ready", [value.encode() for value in sent])
    topic = ["--input-topic", "ready", "--input-partition", "0", "--output-topic", "copied"]
    ours = ["--consumer-group", GROUP, "--transactional-id", COPIER, "--transaction-size", "20"]
    arguments = [*topic, *ours, "--group-mode", "--use-group-metadata", *more]
    name = f"{TOOLS}.TransactionalMessageCopier"
    run = ["java", *QUICK, "-cp", f"{JARS}/*", name, "--broker-list", BOOTSTRAP, *arguments]
    copier = start(run)
    for line in copier.stdout:
        status = json.loads(line)
        if fault and status["totalProcessed"] >= 100:
            fault(Control())
            fault = None
        if status["remaining"] == 0:
            break
    copier.terminate()
    copier.wait(TIMEOUT)
    limit = ["--from-beginning", "--max-messages", str(len(sent)), "--timeout-ms", "60000"]
    committed = ["--topic", "copied", "--isolation-level", "read_committed", *limit]
    same(sorted(tool(f"{TOOLS}.consumer.ConsoleConsumer", *committed).splitlines()), sorted(sent))
    listed = tool(f"{TOOLS}.TransactionsCommand", "list").splitlines()[1:]
    assert [line.split()[0] for line in listed] == [COPIER], listed


def groups_tool(*arguments):
    return tool(f"{TOOLS}.consumer.group.ConsumerGroupCommand", *arguments)


def elections():
    """Stops and restarts a leader, then elects it again."""
    control = Control()
    preferred = control.show("leader(faulty-0)")
    FAULTS["leader-stop"](control)
    control.ask(f"run until state(broker {preferred}) = closed within 30s")
    control.ask(f"start broker {preferred}")
    control.ask("run until isr(faulty-0) = {1,2,3} within 30s")
    elect = ["--election-type", "preferred", "--topic", "faulty", "--partition", "0"]
    elected = tool(f"{TOOLS}.LeaderElectionCommand", *elect)
    assert "Successfully completed leader election (PREFERRED) for partitions faulty-0" in elected, elected
    assert control.show("leader(faulty-0)") == preferred
    again = tool(f"{TOOLS}.LeaderElectionCommand", *elect)
    assert "Valid replica already elected for partitions faulty-0" in again, again


def administration():
    elections()
    send_values("ready", [b"1", b"2"])
    member = consumer()
    wait(lambda: len(member.values) == 2, "not all that was sent is read")
    assert "Stable" in groups_tool("--describe", "--group", GROUP, "--state")
    member.end()
    same(groups_tool("--list").split(), [GROUP])
    described = groups_tool("--describe", "--group", GROUP).splitlines()
    rows = [line.split() for line in described if line.startswith(f"{GROUP} ")]
    assert sum(int(row[3]) for row in rows) == 2 and all(row[5] == "0" for row in rows), described
    reset = ["--reset-offsets", "--to-earliest", "--topic", "ready", "--group", GROUP, "--execute"]
    assert all(line.split()[3] == "0" for line in groups_tool(*reset).splitlines() if line.startswith(f"{GROUP} "))
    assert "Deletion of requested consumer groups" in groups_tool("--delete", "--group", GROUP)
    same(groups_tool("--list").split(), [])
    entity = ["--entity-type", "topics", "--entity-name", "ready"]
    configs = "kafka.admin.ConfigCommand" if IS_BEFORE_4_2 else f"{TOOLS}.ConfigCommand"
    tool(configs, *entity, "--alter", "--add-config", "retention.ms=60000")
    assert "retention.ms=60000" in tool(configs, *entity, "--describe")
    topics("--alter", "--topic", "ready", "--partitions", "5")
    wait(lambda: "PartitionCount: 5" in topics("--describe", "--topic", "ready"), "the partitions are not there")
    topics("--delete", "--topic", "ready")
    wait(lambda: "ready" not in topics("--list").split(), "the topic is still there")


def share_administration():
    """Renews a lock, then describes, resets, and deletes the share group."""
    share_tool = functools.partial(tool, f"{TOOLS}.consumer.group.ShareGroupCommand")
    rows = lambda *arguments: [line.split() for line in share_tool("--group", GROUP, *arguments).splitlines() if line]
    send_values("faulty", [b"a", b"b"])
    member = share_consumer(["renew", "accept"])
    wait(lambda: member.values, "the member got no records")
    wait_for(f"accepted({GROUP}) = 2")
    assert rows("--describe", "--state")[1][-2:] == ["Stable", "1"]
    assert rows("--describe", "--members")[1][-1] == "faulty:0"
    member.end()
    # The client returns a renewed record again, but the broker delivered it only once.
    same(member.values, [b"a", b"b", b"a"])
    assert Control().show(f"redelivered({GROUP})") == 0
    assert rows("--describe")[1][-1] == "0", "the lag"
    same(tool(f"{TOOLS}.GroupsCommand", "--list").split()[3:], [GROUP, "Share", "share"])
    rows("--reset-offsets", "--topic", "faulty", "--to-earliest", "--execute")
    same(rows("--describe")[1:], [[GROUP, "faulty", "0", "0", "2"]])
    console = ["--topic", "faulty", "--group", GROUP, "--max-messages", "2"]
    limit = ["--command-property", "share.acquire.mode=record_limit", "--command-property", "max.poll.records=1"]
    same(tool(f"{TOOLS}.consumer.ConsoleShareConsumer", *console, *limit).split(), ["a", "b"])
    assert rows("--delete-offsets", "--topic", "faulty")[1] == ["faulty", "Successful"]
    assert "was successful" in share_tool("--delete", "--group", GROUP)
    same(share_tool("--list").split(), [])


def write_as(mechanism, user, password):
    module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
    jaas = f'org.apache.kafka.common.security.{module} required username="{user}" password="{password}";'
    configs = ["security.protocol=SASL_PLAINTEXT", f"sasl.mechanism={mechanism}", f"sasl.jaas.config={jaas}"]
    name = flag("--command-property", "--producer-property")
    try:
        produce("guarded", "--sync", *(f"{name}={config}" for config in configs), given=b"v")
    except AssertionError as error:
        return error


main(
    {
        **named(metadata, create_topics, auto_create, produce_fetch, acks, list_offsets, compression, large),
        **producer_faults(writing, lambda topic: [value.encode() for value in consume(topic)], seconds=3),
        **groups(consumer, send_values, writing),
        "transactions": lambda: copy(None, "--enable-random-aborts"),
        "copy": lambda: copy(crash_transactions),
        **consumer_groups(functools.partial(consumer, "CONSUMER"), writing),
        **share_groups(share_consumer, send_values, writing),
        "share-admin": share_administration,
        "admin": administration,
        "login": lambda: login(write_as),
    }
)
