"""`start_kafka`, and the cluster that it returns."""

import asyncio
import json
import os
import sys
import warnings
from base64 import b64decode
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from threading import Event
from time import monotonic
from typing import Any, Literal, Never, Self, overload

from ._check import Duration, TerrariumError, flag, invalid, is_explained, mapping, seconds, text, whole_number
from ._gateway import Gateway
from ._options import Config, TopicOptions, script_lines
from ._records import NewRecord, RecordPosition, StoredRecord, decode, encode

__tracebackhide__ = is_explained

# The shortest pause between `wait_for_group`'s checks, in seconds.
_POLL = 0.02

# The control port's limit for one command, in bytes.
_MAX_COMMAND = 1 << 20

# The functions to call with each new cluster. The pytest plugin adds one.
observers: list[Callable[[KafkaCluster], None]] = []


@dataclass(frozen=True)
class CommandResult:
    time: float
    """The cluster's time when the command finished, in seconds since it started."""
    value: Any
    """The result of `show`. Durations are in seconds, sets are lists, and `none` is None."""
    stdout: str
    """What a tool or `status` printed."""
    stderr: str


@dataclass(frozen=True)
class Summary:
    ok: bool
    """Whether every `expect` and `run until` passed, and none of Kafka's guarantees were broken."""
    failed_expectations: int
    broken_guarantees: list[str]
    unfired_faults: list[str] = field(default_factory=list)
    """The `drop next`, `delay next`, and `fail next` commands that no request matched."""


class UnfiredFaultWarning(UserWarning):
    """No request matched a `drop next`, `delay next`, or `fail next` command, so the fault never fired."""


def start_kafka(
    *,
    brokers: int | None = None,
    controllers: int | None = None,
    topics: Mapping[str, TopicOptions] | None = None,
    config: Config | None = None,
    schema_registry: bool = False,
    connect: bool | int = False,
    script: str = "",
    seed: int = 1,
    record: bool = True,
    **unknown: Never,
) -> KafkaCluster:
    """Starts a simulated Kafka cluster on free loopback ports. It can't outlive this process.

    Args:
        brokers: The number of brokers. Default: 3.
        controllers: The number of KRaft controllers. Use 3 to test a controller failover. Default: 1, for speed.
        topics: The topics to create, such as `{"orders": {"partitions": 3}}`.
        config: Configs for every broker. The defaults are Kafka's, except that `group.initial.rebalance.delay.ms` is 0.
            With fewer than three brokers, internal topics have a replica on each broker and a min ISR of 1.
        schema_registry: Whether to start a schema registry.
        connect: Whether to start a Kafka Connect worker, or how many. They're named `w1`, `w2`, and so on.
        script: Commands to run last, before any client connects. The script can have its own `cluster` line.
        seed: The simulation's random seed.
        record: Whether to keep the clients' traffic in memory, so that the run can be saved as a recording.

    Raises:
        TerrariumError: If an option is invalid.
    """
    mapping("start_kafka", unknown, OPTIONS)
    lines = script_lines(brokers, controllers, topics, config, schema_registry, connect, script)
    gateway = Gateway(lines, whole_number("seed", seed, 0, 2**64 - 1), flag("record", record))
    cluster = KafkaCluster(gateway, record)
    for observer in observers:
        observer(cluster)
    return cluster


OPTIONS = list(start_kafka.__kwdefaults__ or {})


class KafkaCluster:
    """A running cluster, which stops at the end of a `with` block. Its methods raise `TerrariumError`."""

    bootstrap_servers: str
    """The brokers' addresses separated by commas, for `bootstrap.servers`."""
    brokers: list[str]
    """Each broker's `host:port`."""
    connect_urls: list[str]
    """The URL of each Connect worker's REST API."""

    def __init__(self, gateway: Gateway, is_recording: bool) -> None:
        self._gateway = gateway
        self._is_recording = is_recording
        self._final_recording: bytes | None = None
        self._reported: Counter[str] = Counter()
        self._noted_commands: set[str] = set()
        self.bootstrap_servers = gateway.ready["bootstrap"]
        self.brokers = self.bootstrap_servers.split(",")
        self.connect_urls = gateway.ready.get("connect", [])

    def __repr__(self) -> str:
        return f"<KafkaCluster {self.bootstrap_servers}>"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if not self._gateway.is_inherited:
            self.stop()

    @property
    def schema_registry_url(self) -> str:
        """The schema registry's URL. Raises if the cluster doesn't have one."""
        if "schema_registry" not in self._gateway.ready:
            raise TerrariumError("missing schema registry: start the cluster with `schema_registry=True`")
        return self._gateway.ready["schema_registry"]

    @property
    def connect_url(self) -> str:
        """The URL of the first Connect worker's REST API. Raises if the cluster doesn't have one."""
        if not self.connect_urls:
            raise TerrariumError("missing Connect worker: start the cluster with `connect=True`")
        return self.connect_urls[0]

    def command(self, command: str) -> CommandResult:
        """Runs a script command, such as `crash leader(orders-0)`, `show isr(orders-0)`, or `kafka-topics.sh --list`.

        Raises if the command is invalid, an expectation fails, or a tool exits with an error.
        """
        line = text("command", command).strip()
        if len(line.encode()) > _MAX_COMMAND:
            raise invalid("command", line, "at most 1 MiB of text")
        shown = f"{line[:200]}…" if len(line) > 200 else line
        answer = self._send(line, f"`{shown}` failed: ")
        return CommandResult(answer["t"], answer.get("value"), answer.get("out", ""), answer.get("err", ""))

    def logs(self, broker: int) -> str:
        """Returns the last 5,000 lines of a broker's log, even if it's down. The lines are a selection of Kafka's."""
        if type(broker) is not int or broker < 0:
            raise invalid("broker", broker, "a broker ID, such as 1")
        return self.command(f"logs broker {broker}").stdout

    def advance(self, duration: Duration) -> None:
        """Fast-forwards the cluster's clock, but not your client's own timers, such as its heartbeats."""
        self.command(f"run {round(seconds('duration', duration) * 1e6)}us")

    def wait_until(self, condition: str, *, timeout: Duration = "30s") -> None:
        """Waits in real time until a condition such as `state(billing) = Stable` is true.

        This blocks, so a consumer has to run in another thread or process.
        """
        self._send(_wait_command(condition, timeout))

    async def wait_until_async(self, condition: str, *, timeout: Duration = "30s") -> None:
        """Like `wait_until`, but the event loop keeps running, and so does an asyncio client."""
        line = _wait_command(condition, timeout)
        self._answer(line, await self._gateway.send_async(line))

    def produce(self, topic: str, records: Iterable[NewRecord | str | bytes]) -> list[RecordPosition]:
        """Writes records with `acks=all`, and returns their positions. A str or bytes item is a record's value."""
        positions = []
        for chunk in encode(records):
            placed = self._request({"produce": {"topic": text("topic", topic), "records": chunk}})
            positions += [RecordPosition(it["partition"], it["offset"]) for it in placed]
        return positions

    @overload
    def records(self, topic: str, *, raw: Literal[False] = False) -> list[StoredRecord[str]]: ...

    @overload
    def records(self, topic: str, *, raw: Literal[True]) -> list[StoredRecord[bytes]]: ...

    def records(self, topic: str, *, raw: bool = False) -> list[StoredRecord[Any]]:
        """Returns the records that a `read_committed` consumer would get, ordered by partition and then by offset.

        Keys, values, and header values are strings, or bytes if `raw` is true.
        """
        flag("raw", raw)
        return [decode(topic, it, raw) for it in self._request({"records": {"topic": text("topic", topic)}})]

    def lag(self, group: str, *, topics: Sequence[str] | None = None) -> int | None:
        """Returns how many records a group hasn't committed yet, or None if it hasn't joined or has no coordinator.

        Unlike a script's `lag()`, which subtracts offsets as Kafka does, it counts only records that can still be read.
        By default, this covers the topics that the group has ever been assigned or has committed offsets for.
        """
        return self._request(_lag_request(group, topics))

    def wait_for_group(self, group: str, *, topics: Sequence[str] | None = None, timeout: Duration = "30s") -> None:
        """Waits until a consumer group has committed every record in its topics. The timeout is in real time.

        This blocks, so the consumer has to run in another thread or process.
        """
        wait = _GroupWait(group, timeout)
        while (pause := wait.pause_after(monotonic(), self.lag(group, topics=topics))) is not None:
            # This still works if the test has frozen the clock or mocked `time.sleep`.
            Event().wait(pause)

    async def wait_for_group_async(
        self, group: str, *, topics: Sequence[str] | None = None, timeout: Duration = "30s"
    ) -> None:
        """Like `wait_for_group`, but the event loop keeps running, and so does an asyncio consumer."""
        wait = _GroupWait(group, timeout)
        request = json.dumps(_lag_request(group, topics))
        while True:
            start = monotonic()
            lag = _last_answer(await self._gateway.send_async(request))["value"]
            if (pause := wait.pause_after(start, lag)) is None:
                return
            await asyncio.sleep(pause)

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Saves the run so far as a recording that opens in the page, and returns its path. Works after `stop`."""
        if not self._is_recording:
            raise TerrariumError("cannot save: the cluster was started with `record=False`")
        recording, file = self._recording(), Path(path).absolute()
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(recording)
        return file

    def stop(self) -> Summary:
        """Stops the cluster and closes its ports. It's safe to call this more than once."""
        try:
            # If the gateway has already exited, stopping it reports why.
            with suppress(TerrariumError):
                self._final_recording = self._recording() if self._is_recording else None
        finally:
            result = self._gateway.stop()
        unfired = result.get("unfired_faults", [])
        self._report_unfired(unfired)
        return Summary(result["ok"], result["expectations"]["failed"], result["laws_broken"], unfired)

    def _report_unfired(self, commands: list[str]) -> None:
        # Tests that share a cluster may have used the same command.
        new = Counter(commands) - self._reported
        self._reported = Counter(commands)
        for command in new:
            warnings.warn(f"`{command}` never fired, because no request matched it", UnfiredFaultWarning, stacklevel=3)

    def _recording(self) -> bytes:
        return self._final_recording or b64decode(self._request({"save": {}}))

    def _send(self, line: str, error_prefix: str = "") -> dict[str, Any]:
        return self._answer(line, self._gateway.send(line), error_prefix)

    def _answer(self, line: str, responses: list[dict[str, Any]], error_prefix: str = "") -> dict[str, Any]:
        """Returns a command's result, and prints any note about it. A repeated command prints only its first note."""
        answer = _last_answer(responses, error_prefix)
        is_tool = "exit" in answer
        if "err" in answer and not is_tool and line not in self._noted_commands:
            self._noted_commands.add(line)
            # A Python warning would fail a correct test that runs with `-W error`.
            sys.stderr.write(f"kafka-terrarium: {answer['err']}")
        return answer

    def _request(self, request: object) -> Any:
        return _last_answer(self._gateway.send(json.dumps(request)))["value"]


class _GroupWait:
    """Decides how long to pause between the checks of a group's lag, and when to stop."""

    def __init__(self, group: str, timeout: Duration) -> None:
        self._group = group
        self._limit = seconds("timeout", timeout)
        self._waited = 0.0

    def pause_after(self, start: float, lag: int | None) -> float | None:
        """Returns the seconds to pause after a check that began at `start`, or None if the group has caught up."""
        if lag == 0:
            return None
        if self._waited >= self._limit:
            unknown = "no consumer has joined it and received partitions, or its coordinator is unavailable"
            reason = unknown if lag is None else f"its lag is still {lag}"
            raise TerrariumError(f"group `{self._group}` didn't catch up within {self._limit:g} s: {reason}")

        # Counting a large backlog takes the cluster a while, so leave it time to serve the consumer.
        spent = monotonic() - start
        pause = max(_POLL, 4 * spent)
        self._waited += spent + pause
        return pause


def _wait_command(condition: str, timeout: Duration) -> str:
    limit = round(seconds("timeout", timeout) * 1e6)
    return f"wait until {text('condition', condition).strip()} within {limit}us"


def _lag_request(group: str, topics: Sequence[str] | None) -> object:
    if topics is not None and not (isinstance(topics, (list, tuple)) and topics):
        raise invalid("topics", topics, "a list of topic names")
    names = topics and [text("topics", topic) for topic in topics]
    return {"lag": {"group": text("group", group), "topics": names}}


def _last_answer(responses: list[dict[str, Any]], prefix: str = "") -> dict[str, Any]:
    """Returns the last response, or raises the first error."""
    for response in responses:
        if "error" in response:
            raise TerrariumError(prefix + response["error"]["message"])
        answer = response["ok"]
        if answer.get("exit"):
            output = answer.get("out", "") + answer.get("err", "")
            raise TerrariumError(f"{prefix}exit status {answer['exit']}\n{output}".rstrip())
    if not responses:
        raise TerrariumError(f"{prefix}the cluster closed the connection without responding")
    return responses[-1]["ok"]
