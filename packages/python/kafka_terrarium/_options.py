"""Turns the options of `start_kafka` into a script. packages/node/src/options.ts does the same for Node.js."""

import re
import shlex
from collections.abc import Mapping
from typing import TypedDict

from ._check import TerrariumError, flag, invalid, is_explained, mapping, text, whole_number

__tracebackhide__ = is_explained

Config = Mapping[str, str | int | float | bool]
"""Kafka configs by name, such as {"min.insync.replicas": 2}."""

# Kafka waits three seconds for more members before a new group's first rebalance, which would slow every test.
_DEFAULT_CONFIG = {"group.initial.rebalance.delay.ms": 0}

# Kafka's default of three replicas needs three brokers. With fewer, each gets one, so coordinators can fail over.
_REPLICATION_FACTORS = [
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "share.coordinator.state.topic.replication.factor",
]

# The lines that have to come first in a script, and any comments between them.
_SETUP_LINE = re.compile(r"\s*($|#|>|(cluster|broker|controller)(\s|$))")

# A line that adds a broker to a cluster of two.
_THIRD_BROKER = re.compile(r"\s*broker\s+(?![12]\b)\d")


class TopicOptions(TypedDict, total=False):
    partitions: int
    """Default: the broker's `num.partitions`, which is 1."""
    replication_factor: int
    """Default: 3, or the number of brokers if there are fewer."""
    config: Config


def script_lines(
    brokers: int | None,
    controllers: int | None,
    topics: Mapping[str, TopicOptions] | None,
    config: Config | None,
    schema_registry: bool,
    connect: bool | int,
    script: str,
) -> list[tuple[str, str]]:
    """Validates the options. Returns an (option name, line) pair for each line of the script."""
    own = re.split(r"\r?\n", text("script", script))
    end = 0
    while end < len(own) and (_SETUP_LINE.match(own[end]) or (end > 0 and own[end - 1].endswith("\\"))):
        end += 1
    numbered = [(f"`script`, line {number}", line) for number, line in enumerate(own, 1)]
    lines = numbered[:end]

    cluster = re.search(r"^\s*cluster(?:\s|$).*", "\n".join(own[:end]).replace("\\\n", " "), re.MULTILINE)
    if cluster is None:
        count = whole_number("brokers", 3 if brokers is None else brokers, 1)
        replicas = dict.fromkeys(_REPLICATION_FACTORS, count) if count < 3 else {}
        settings = _settings("config", {**_DEFAULT_CONFIG, **replicas, **mapping("config", _or_empty(config))}, "--set")
        voters = whole_number("controllers", 1 if controllers is None else controllers, 1)
        lines.insert(0, ("cluster options", f"cluster --brokers {count} --controllers {voters}{settings}"))
    elif brokers is None and controllers is None and config is None:
        stated = re.search(r"--brokers[\s=]+([0-9]+)", cluster[0])
        count = int(stated[1]) if stated else 3
        if count == 2 and not any(_THIRD_BROKER.match(line) for line in own[:end]):
            # These go first, so that the line's own settings override them.
            settings = _settings("config", dict.fromkeys(_REPLICATION_FACTORS, count), "--set")
            at = next(at for at, line in enumerate(own) if line.lstrip().startswith("cluster"))
            lines[at] = (lines[at][0], own[at].replace("cluster", f"cluster{settings}", 1))
    else:
        raise TerrariumError(
            "cannot use `brokers`, `controllers`, or `config` if the script has its own `cluster` line"
        )

    for name, topic in mapping("topics", _or_empty(topics)).items():
        lines.append(_create_topic(name, topic, count))
    if flag("schema_registry", schema_registry):
        lines.append(("`schema_registry`", "registry"))
    workers = int(connect) if isinstance(connect, bool) else whole_number("connect", connect, 0, 100)
    lines += [("`connect`", f"worker w{number}") for number in range(1, workers + 1)]
    if schema_registry or workers:
        # Skip the time that the services take to start, so that the first request doesn't have to wait.
        lines.append(("`schema_registry` or `connect`", "run 5s"))
    return lines + numbered[end:]


def _or_empty(value: object) -> object:
    return {} if value is None else value


def _create_topic(name: str, options: object, brokers: int) -> tuple[str, str]:
    path = f"topics.{name}"
    if not re.fullmatch(r"[\w.-]{1,249}", name, re.ASCII):
        raise invalid("topics", name, "topic names with up to 249 letters, digits, periods, underscores, and hyphens")
    topic = mapping(path, options, ["partitions", "replication_factor", "config"])
    line = f"kafka-topics.sh --create --topic={name}"
    if "partitions" in topic:
        line += f" --partitions {whole_number(f'{path}.partitions', topic['partitions'], 1)}"
    replicas = topic.get("replication_factor", min(3, brokers))
    line += f" --replication-factor {whole_number(f'{path}.replication_factor', replicas, 1, brokers)}"
    line += _settings(f"{path}.config", topic.get("config", {}), "--config")
    return f"`{path}`", line


def _settings(name: str, config: object, option: str) -> str:
    words = ""
    for key, value in mapping(name, config).items():
        if not re.fullmatch(r"[\w.-]+", key, re.ASCII):
            raise invalid(name, key, "config names such as 'retention.ms'")
        if not isinstance(value, (str, int, float)) or re.search(r"[\r\n]", str(value)):
            raise invalid(f"{name}.{key}", value, "a number, a boolean, or one line of text")
        setting = f"{key}={str(value).lower() if isinstance(value, bool) else value}"
        words += f" {option} {shlex.quote(setting)}"
    return words
