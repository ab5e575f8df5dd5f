"""Shared helpers for the Python client tests.

Run each test as `PROGRAM SCENARIO`, with the cluster's address in BOOTSTRAP and the gateway's control port in CONTROL.
It exits with status 0 if the client passed the scenario.
"""

import functools
import json
import os
import socket
import sys
import threading
import time

BOOTSTRAP = os.environ["BOOTSTRAP"]

# The group that reads the topic `ready`.
GROUP = "g"

# The transactional ID of the copier.
COPIER = "copier"

# A timeout that only a hang would exceed.
PATIENCE = 90


class Control:
    """A connection to the gateway's control port."""

    def __init__(self):
        host, port = os.environ["CONTROL"].rsplit(":", 1)
        self.lines = socket.create_connection((host, int(port)), timeout=60).makefile("rw")

    def ask(self, command):
        self.lines.write(command + "\n")
        self.lines.flush()
        answer = json.loads(self.lines.readline())
        if "error" in answer:
            raise AssertionError(f"{command}: {answer['error']['message']}")
        return answer["ok"]

    def show(self, expression):
        return self.ask(f"show {expression}")["value"]


def record(n):
    """Returns the nth test record that every client writes. Some have no key, no value, or no headers."""
    key = None if n % 10 == 9 else f"key-{n % 7}".encode()
    value = None if n % 13 == 12 and key else f"value {n} ü".encode()
    headers = [("n", str(n).encode()), ("n", b"again"), ("none", None)] if n % 2 else []
    return key, value, headers


def same(found, expected):
    """Asserts that two lists are equal, and reports the first difference."""
    for n, (a, b) in enumerate(zip(found, expected)):
        assert a == b, f"at {n}: found {a!r}, expected {b!r}"
    assert len(found) == len(expected), f"found {len(found)}, expected {len(expected)}"


def nothing_is_lost(acknowledged, found):
    """Asserts that every acknowledged value was found. Duplicates are allowed."""
    lost = set(acknowledged) - set(found)
    assert not lost, f"{len(lost)} of {len(acknowledged)} acknowledged records are lost, such as {min(lost)!r}"
    assert acknowledged, "nothing was acknowledged"


def each_once(sent, found):
    """Asserts that the sent values were found exactly once and in order."""
    assert sent, "nothing was sent"
    same(found, sent)


def refuses(error, call):
    """Asserts that a call fails with this error."""
    try:
        call()
    except error as refusal:
        return refusal
    raise AssertionError(f"no {error}")


def wait(condition, what):
    """Waits until the condition is true."""
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.02)


def crash_leader(control, partition="faulty-0"):
    """Crashes the partition's leader, skips ahead until there's a new one, and restarts the broker."""
    leader = control.show(f"leader({partition})")
    control.ask(f"crash broker {leader}")
    control.ask(f"run until leader({partition}) != none and epoch({partition}) > 0 within 30s")
    control.ask(f"start broker {leader}")


def crash_coordinator(control):
    """Crashes the group coordinator, skips ahead until there's a new one, and restarts the broker."""
    coordinator = control.show(f"coordinator({GROUP})")
    control.ask(f"crash broker {coordinator}")
    others = " or ".join(f"coordinator({GROUP}) = {n}" for n in (1, 2, 3) if n != coordinator)
    control.ask(f"run until {others} within 30s")
    control.ask(f"start broker {coordinator}")


def crash_transactions(control):
    """Crashes the transaction coordinator, and restarts the broker once there's a new one."""
    hashed = functools.reduce(lambda hashed, letter: (31 * hashed + ord(letter)) % 2**32, COPIER, 0)
    crash_leader(control, f"__transaction_state-{abs(hashed - 2**32 if hashed >= 2**31 else hashed) % 50}")


def pause_coordinator(control):
    """Pauses the group coordinator for a second."""
    coordinator = control.show(f"coordinator({GROUP})")
    control.ask(f"pause broker {coordinator}")
    time.sleep(1)
    control.ask(f"resume broker {coordinator}")


def reset_two(control):
    """Repeatedly resets connections to the coordinator and one other broker. (kcat exits if it loses all of them.)"""
    coordinator = control.show(f"coordinator({GROUP})")
    for _ in range(3):
        for broker in (coordinator, coordinator % 3 + 1):
            control.ask(f"reset outside broker {broker}")
            time.sleep(0.3)


def stop_leader(control):
    """Shuts the leader down gracefully."""
    control.ask("stop leader(faulty-0)")
    control.ask("run until epoch(faulty-0) > 0 within 30s")


def pause_leader(control):
    """Pauses the leader for a second."""
    leader = control.show("leader(faulty-0)")
    control.ask(f"pause broker {leader}")
    time.sleep(1)
    control.ask(f"resume broker {leader}")


def cut_off(control, broker):
    """Cuts a broker off from its clients for two seconds."""
    broker = control.show(broker)
    control.ask(f"cut outside broker {broker}")
    time.sleep(2)
    control.ask(f"heal outside broker {broker}")


def reset(control):
    """Repeatedly resets the connections to a broker."""
    for _ in range(3):
        control.ask("reset outside leader(faulty-0)")
        time.sleep(0.3)


FAULTS = {
    "leader-crash": crash_leader,
    "leader-stop": stop_leader,
    "leader-pause": pause_leader,
    "leader-cut": functools.partial(cut_off, broker="leader(faulty-0)"),
    "reset": reset,
}


GROUP_FAULTS = {
    "group-leader-crash": functools.partial(crash_leader, partition="ready-0"),
    "group-coordinator-crash": crash_coordinator,
    "group-pause": pause_coordinator,
    "group-cut": functools.partial(cut_off, broker=f"coordinator({GROUP})"),
    "group-reset": reset_two,
}


def write_through(fault, writing, read, seconds, is_idempotent=False):
    """Produces during a fault. Acknowledged records must survive, without duplicates if the producer is idempotent."""
    with writing("faulty", is_idempotent) as acknowledged:
        time.sleep(seconds / 3)
        FAULTS[fault](Control())
        time.sleep(seconds)
    check = each_once if is_idempotent else nothing_is_lost
    check(acknowledged, read("faulty"))


def producer_faults(writing, read, seconds=1.5):
    """Returns the producer scenarios, given a client's functions for producing continuously and reading all values."""
    through = functools.partial(write_through, writing=writing, read=read, seconds=seconds)
    faults = {fault: functools.partial(through, fault) for fault in FAULTS}
    return {"idempotence": lambda: through("leader-crash", is_idempotent=True), **faults}


def named(*scenarios):
    """Returns scenarios by the names of their functions, with hyphens."""
    return {scenario.__name__.replace("_", "-"): scenario for scenario in scenarios}


class Reader(threading.Thread):
    """A group member that consumes the topic `ready` and commits until it's stopped.

    `consumer` creates an object with the methods `poll` (which returns values), `partitions`, `commit`, and `close`.
    """

    def __init__(self, consumer):
        super().__init__(daemon=True)
        self.consumer, self.values, self.partitions = consumer, [], set()
        self.over, self.error = threading.Event(), None
        self.start()

    def run(self):
        try:
            consumer = self.consumer()
            while not self.over.is_set():
                values = consumer.poll()
                self.values += values
                self.partitions = consumer.partitions()
                if values:
                    consumer.commit()
            consumer.close()
        except Exception as error:  # Raised again in end().
            self.error = error

    def end(self):
        self.over.set()
        self.join(PATIENCE)
        assert not self.is_alive(), "a member of the group hangs"
        if self.error:
            raise self.error


def group(reader, send):
    """Checks that a group doesn't reread committed records."""
    for first, last in [(0, 100), (100, 150)]:
        sent = [f"{n}".encode() for n in range(first, last)]
        send("ready", sent)
        member = reader()
        wait(lambda: len(member.values) >= len(sent) or member.error, "not all that was sent is read")
        time.sleep(0.5)
        member.end()
        same(sorted(member.values), sorted(sent))
        committed = [Control().show(f"committed({GROUP}, ready-{partition})") or 0 for partition in range(3)]
        assert sum(committed) == last, f"{committed} of {last}"


def rebalance(reader):
    """Checks that two members share a topic's partitions, and that one takes over when the other leaves."""
    first = reader()
    wait(lambda: len(first.partitions) == 3 or first.error, "the first member has not got all partitions")
    second = reader()
    shared = lambda: second.partitions and len(first.partitions) + len(second.partitions) == 3
    wait(lambda: shared() or first.error or second.error, "the members do not share the partitions")
    assert not first.partitions & second.partitions
    second.end()
    wait(lambda: len(first.partitions) == 3 or first.error, "the other member has not got all partitions")
    first.end()


def read_through(fault, reader, writing, seconds=1.5):
    """Runs two members during a fault. They must consume every record and commit the end offsets."""
    members = [reader(), reader()]
    failed = lambda: any(member.error for member in members)
    wait(lambda: all(member.partitions for member in members) or failed(), "the members do not share the partitions")
    with writing("ready") as acknowledged:
        time.sleep(seconds / 3)
        GROUP_FAULTS[fault](Control())
        time.sleep(seconds)
    missing = lambda: set(acknowledged) - {value for member in members for value in member.values}
    wait(lambda: not missing() or failed(), "not all that was acknowledged is read")
    time.sleep(0.5)
    for member in members:
        member.end()
    assert acknowledged and not missing()
    lag = Control().show(f"lag({GROUP})")
    assert lag == 0, f"{lag} records are not committed"


def groups(reader, send, writing):
    """Returns the group scenarios, given a client's functions for consuming, sending, and producing continuously."""
    faults = {fault: functools.partial(read_through, fault, reader, writing) for fault in GROUP_FAULTS}
    return {"group": lambda: group(reader, send), "rebalance": lambda: rebalance(reader), **faults}


def transactions(write, read):
    """Aborts every other transaction and checks that a read_committed consumer gets only the rest."""
    batches = [[b"%d" % n for n in range(first, first + 20)] for first in range(0, 100, 20)]
    for n, values in enumerate(batches):
        write("faulty", values, n % 2 == 0)
    committed = [value for values in batches[::2] for value in values]
    same(read("faulty", len(committed), partitions=1), committed)


def copy(copier, send, read):
    """Copies a topic in transactions while the coordinator crashes. Each record must be copied exactly once.

    `copier` creates an object that copies the next records in one transaction, returns their count, and can be closed.
    """
    sent = [b"%d" % n for n in range(500)]
    send("ready", sent)
    ours, copied, fault = copier(), 0, None
    deadline = time.monotonic() + PATIENCE
    while copied < len(sent):
        assert time.monotonic() < deadline, f"{copied} of {len(sent)} records are copied"
        copied += ours.copy()
        if copied >= 100 and not fault:
            fault = threading.Thread(target=crash_transactions, args=(Control(),))
            fault.start()
    fault.join()
    ours.close()
    same(sorted(read("copied", len(sent))), sorted(sent))
    lag = Control().show(f"lag({GROUP})")
    assert lag == 0, f"{lag} records are not committed"


def consumer_groups(reader, writing):
    """Returns the scenarios for the consumer group protocol (KIP-848)."""
    crash = functools.partial(read_through, "group-coordinator-crash", reader, writing)
    return {"consumer-rebalance": lambda: rebalance(reader), "consumer-coordinator-crash": crash}


def login(write_as, mechanisms=("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"), refusals=("Authentication failed",)):
    """Tests authentication.

    `write_as(mechanism, user, password)` writes one record to `guarded`, and returns the client's error if that fails.
    """
    for mechanism in mechanisms:
        error = write_as(mechanism, "alice", "secret")
        assert not error, f"{mechanism}: {error}"
    error = write_as(mechanisms[-1], "alice", "guess")
    assert any(words in str(error) for words in refusals), error
    error = write_as("PLAIN", "bob", "secret")
    assert "authoriz" in str(error).lower(), error
    assert Control().show("leo(guarded-0)") == len(mechanisms)


def main(scenarios):
    scenarios[sys.argv[1]]()
