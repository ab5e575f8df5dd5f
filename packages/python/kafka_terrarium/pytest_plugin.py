"""The `kafka` fixture, and recordings of failed tests. pytest loads this module automatically."""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Generator, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from ._check import TerrariumError, mapping
from ._cluster import OPTIONS, KafkaCluster, observers, start_kafka
from ._gateway import explain_failure, program

# The clusters that were started since the current test's setup began.
_started: list[KafkaCluster] = []

# The clusters that earlier tests and their fixtures left running.
_earlier: list[KafkaCluster] = []


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "kafka(**options): configure the `kafka` fixture, as in `start_kafka`")
    observe = _started.append
    observers.append(observe)
    config.add_cleanup(lambda: observers.remove(observe))


@pytest.fixture
def kafka_options() -> dict[str, Any]:
    """The default options of the `kafka` fixture. Override this fixture in conftest.py to change them."""
    return {}


@pytest.fixture
def kafka(request: pytest.FixtureRequest, kafka_options: dict[str, Any]) -> Iterator[KafkaCluster]:
    """A new simulated Kafka cluster for each test. Configure it with `@pytest.mark.kafka(...)`."""
    __tracebackhide__ = True
    options = dict(mapping("kafka_options", kafka_options))
    # The closest marker comes first, and it wins.
    for marker in reversed(list(request.node.iter_markers("kafka"))):
        if marker.args:
            raise TerrariumError("invalid `kafka` marker: expected keyword arguments, such as `brokers=3`")
        options.update(marker.kwargs)
    mapping("pytest.mark.kafka", options, OPTIONS)
    with start_kafka(**options) as cluster:
        yield cluster


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    _earlier[:] = [cluster for cluster in _earlier + _started if cluster._gateway.is_running]
    _started.clear()


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown() -> None:
    # Stopping a cluster reports its faults, but these may outlive the test.
    for cluster in _earlier + _started:
        with suppress(TerrariumError):
            cluster._report_unfired(cluster._request({"unfired": {}}))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any]:
    report = (yield).get_result()
    if not report.failed:
        return
    # A fixture with a wider scope may have started its cluster during an earlier test.
    fixtures = getattr(item, "funcargs", {}).values()
    shared = [cluster for cluster in _earlier if any(cluster is value for value in fixtures)]
    clusters = [cluster for cluster in (shared + _started or _earlier) if cluster._is_recording]
    if not clusters:
        return
    reason = call.excinfo.exconly(tryshort=True) if call.excinfo else "no reason was given"
    note = _save(clusters, item.name, " ".join(reason.split()))
    if hasattr(report.longrepr, "addsection"):
        report.longrepr.addsection("Kafka Terrarium", note)
    else:
        report.sections.append(("Kafka Terrarium", note))


def _save(clusters: list[KafkaCluster], test: str, reason: str) -> str:
    """Saves a failed test's recordings, and returns the text to add to its report."""
    try:
        parent = Path(os.environ.get("TERRARIUM_RECORDINGS") or tempfile.gettempdir())
        parent.mkdir(parents=True, exist_ok=True)
        folder = Path(tempfile.mkdtemp(prefix="kafka-terrarium-", dir=parent))
        stem = re.sub(r"[^\w.]+", "-", test).strip("-.")[:80] or "test"
        names = [f"{stem}.save", *(f"{stem}-{number}.save" for number in range(2, len(clusters) + 1))]
        paths = [cluster.save(folder / name) for cluster, name in zip(clusters, names, strict=True)]
        episodes = [explain_failure(path, f"{test}: {reason}") for path in paths]
    except (OSError, TerrariumError) as error:
        return f"Cannot save the Kafka recording: {error}"

    reports = [
        f"{text}Kafka recording: {path}\nTo watch it, run: {_open_command(path)}"
        for text, path in zip(episodes, paths, strict=True)
    ]
    return "\n\n".join(reports)


def _open_command(path: Path) -> str:
    """Returns the command that opens a recording. It works even if the virtual environment isn't activated."""
    words = ["terrarium" if shutil.which("terrarium") == str(program()) else str(program()), "open", str(path)]
    return subprocess.list2cmdline(words) if os.name == "nt" else shlex.join(words)
