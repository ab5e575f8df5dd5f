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
    assert "run `terrarium serve --open`" in output
    paths = sorted(re.findall(r"Kafka recording: (\S+)", output), key=lambda path: Path(path).name)
    assert [Path(path).name for path in paths] == ["test_fixture.save", "test_shared.save", "test_stopped.save"]
    for path in paths:
        replay = subprocess.run([terrarium, "run", path], capture_output=True, text=True, check=True)
        assert "laws hold" in replay.stdout and not replay.stderr
