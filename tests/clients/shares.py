"""The share group scenarios (KIP-932). Every member reads `faulty`, which has only one partition.

`member(pattern)` starts a share consumer and returns an object like `common.Reader`. The pattern lists how to
acknowledge each record, and repeats by offset. Without a pattern, the member uses implicit acknowledgment.
"""

import collections
import functools
import time

from common import GROUP, Control, crash_coordinator, crash_leader, same, wait


def wait_for(expression):
    control = Control()
    wait(lambda: control.show(expression), f"never became true: {expression}")


def crash_both_coordinators(control):
    """Crashes the share coordinator, and then the group coordinator."""
    crash_leader(control, "__share_group_state-0")
    control.ask("run until isr(__share_group_state-0) = {1,2,3} within 60s")
    crash_coordinator(control)
    # The members only notice with their next heartbeat.
    time.sleep(6)


def read_together(fault, member, writing):
    """Checks that two members share the partition and get every record, exactly once unless there's a fault."""
    members = [member(), member()]

    def wait_until(condition, failure):
        wait(lambda: condition() or any(it.error for it in members), failure)

    with writing("faulty") as acknowledged:
        wait_until(lambda: all(it.values for it in members), "a member got no records")
        if fault:
            fault(Control())
        counts = [len(it.values) for it in members]
        before = list(zip(members, counts, strict=True))
        wait_until(lambda: all(len(it.values) > count for it, count in before), "a member is stuck")
        time.sleep(1)
    wait_for(f"lag({GROUP}) = 0")
    for it in members:
        it.end()
    found = [value for it in members for value in it.values]
    same(sorted(set(found) if fault else found), sorted(acknowledged))
    wait_for(f"state({GROUP}) = Empty")


def acknowledgments(member, send):
    """Checks that a released record is delivered five times, and that it's dead-lettered like a rejected one."""
    send("faulty", [b"accepted", b"released", b"rejected"] * 2)
    ours = member(["accept", "release", "reject"])
    wait_for("hw(dlq.faulty-0) = 4")
    wait_for(f"lag({GROUP}) = 0")
    ours.end()
    counts = collections.Counter(ours.values)
    assert counts == {b"accepted": 2, b"released": 10, b"rejected": 2}, counts
    dead_letters = [Control().show(f"record(dlq.faulty-0, {offset})") for offset in range(4)]
    same(dead_letters, ["rejected", "rejected", "released", "released"])


def share_groups(member, send, writing):
    """Returns the scenarios, given a client's functions for consuming, sending, and producing continuously."""
    faults = {
        "share-partition": None,
        "share-leader-crash": crash_leader,
        "share-coordinator-crash": crash_both_coordinators,
    }
    return {
        **{name: functools.partial(read_together, fault, member, writing) for name, fault in faults.items()},
        "share-acknowledgments": lambda: acknowledgments(member, send),
    }
