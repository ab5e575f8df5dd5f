import importlib.util
import re
import subprocess
from pathlib import Path

import pytest

TESTS = """
import pytest
from kafka_terrarium import start_kafka

@pytest.fixture(scope="session")
def shared():
    with start_kafka() as kafka:
        yield kafka

def test_no_cluster():
    assert False

@pytest.mark.kafka(brokers=1)
def test_passes(kafka):
    assert len(kafka.brokers) == 1

@pytest.mark.kafka(broker=1)
def test_bad_marker(kafka):
    pass

@pytest.mark.kafka(topics={"orders": {}})
def test_fixture(kafka):
    kafka.produce("orders", ["tea"])
    kafka.command("crash broker 9")

def test_stopped():
    with start_kafka():
        assert False

def test_starts_shared(shared):
    pass

def test_shared(shared):
    assert False
"""

# Only the full tier installs pytest-xdist.
MODES = [[], *([["--numprocesses=2"]] if importlib.util.find_spec("xdist") else [])]


@pytest.mark.parametrize("flags", MODES, ids=str)
def test_a_failed_test_prints_the_path_of_a_recording(pytester, monkeypatch, terrarium, flags):
    monkeypatch.setenv("TERRARIUM_RECORDINGS", str(pytester.path / "recordings"))
    pytester.makepyfile(TESTS)
    result = pytester.runpytest_subprocess("--strict-markers", "-Werror", *flags)
    result.assert_outcomes(passed=2, failed=4, errors=1)
    output = str(result.stdout)
    assert "unknown key `broker` in `pytest.mark.kafka`: expected one of brokers, controllers" in output
    assert "no client stalled, and no record was lost or repeated." in output
    paths = sorted(re.findall(r"Kafka recording: (\S+)", output), key=lambda path: Path(path).name)
    assert [Path(path).name for path in paths] == ["test_fixture.save", "test_shared.save", "test_stopped.save"]
    for path in paths:
        assert re.search(rf"To watch it, run: \S*terrarium\S* open {re.escape(path)}", output)
        replay = subprocess.run([terrarium, "run", path], capture_output=True, text=True, check=True)
        assert "laws hold" in replay.stdout and not replay.stderr


STALLED = """
import pytest
from confluent_kafka import Producer

@pytest.mark.kafka(topics={"orders": {}})
def test_retry(kafka):
    config = {"bootstrap.servers": kafka.bootstrap_servers, "client.id": "shop", "request.timeout.ms": 500}
    producer = Producer({**config, "socket.timeout.ms": 500})
    kafka.command("drop next Produce --response")
    producer.produce("orders", "tea")
    assert producer.flush(60) == 0
    assert len(kafka.records("orders")) == 1
"""


def test_a_failed_test_says_what_happened_in_the_cluster(pytester, monkeypatch):
    monkeypatch.setenv("TERRARIUM_RECORDINGS", str(pytester.path / "recordings"))
    pytester.makepyfile(STALLED)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(failed=1)
    assert "after `drop next Produce --response`: 1 record was written twice." in str(result.stdout)
    assert b"test_retry: " in next(pytester.path.glob("recordings/*/test_retry.save")).read_bytes()
