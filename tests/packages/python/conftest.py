"""`cargo xtask test --only packages` copies this directory into an empty project, and installs the wheel there."""

import sys
from pathlib import Path

import pytest

pytest_plugins = ["pytester"]


@pytest.fixture
def kafka_options():
    return {"topics": {"orders": {"partitions": 3}}}


@pytest.fixture
def terrarium():
    """The wheel's command."""
    return str(Path(sys.executable).with_name("terrarium"))
