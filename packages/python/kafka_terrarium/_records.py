"""Converts records to and from the control port's JSON, where bytes are in base64."""

import json
from base64 import b64decode, b64encode
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, TypedDict

from ._check import TerrariumError, invalid, is_explained, mapping, text, whole_number

__tracebackhide__ = is_explained

Data = str | bytes | None

# The control port accepts lines of up to 1 MiB. This leaves room for the rest of the request.
_MAX_CHUNK = 1_040_000


class NewRecord(TypedDict, total=False):
    """A record to write. Strings are encoded as UTF-8."""

    key: Data
    value: Data
    """Default: None, which is a tombstone."""
    headers: Mapping[str, Data] | Sequence[tuple[str, Data]]
    partition: int
    """Default: the key's murmur2 hash, as in Java. Records without a key go to each partition in turn.

    Each call starts again at partition 0.
    """
    timestamp: int
    """Milliseconds since the Unix epoch. Default: the cluster's current time."""


class RecordPosition(NamedTuple):
    partition: int
    offset: int


@dataclass(frozen=True)
class StoredRecord[T: (str, bytes)]:
    partition: int
    offset: int
    timestamp: int
    """Milliseconds since the Unix epoch."""
    key: T | None
    value: T | None
    headers: list[tuple[str, T | None]]


def encode(records: Iterable[object]) -> list[list[object]]:
    """Encodes records, and splits them into lists that each fit in one request."""
    if isinstance(records, (str, bytes, Mapping)) or not isinstance(records, Iterable):
        raise invalid("records", records, "a list")
    chunks: list[list[object]] = [[]]
    used = 0
    for index, record in enumerate(records):
        encoded = _encode_one(f"records[{index}]", record)
        size = len(json.dumps(encoded)) + len(", ")
        if size > _MAX_CHUNK:
            raise TerrariumError(f"cannot produce `records[{index}]`: use a Kafka client for records over 750 kB")
        used += size
        if used > _MAX_CHUNK:
            chunks.append([])
            used = size
        chunks[-1].append(encoded)
    return chunks


def _encode_one(name: str, given: object) -> dict[str, object]:
    if isinstance(given, (str, bytes, bytearray)):
        return {"value": _base64(name, given)}
    record = mapping(name, given, ["key", "value", "headers", "partition", "timestamp"])
    encoded: dict[str, object] = {part: _base64(f"{name}.{part}", record.get(part)) for part in ["key", "value"]}
    for part, most in [("partition", 2**31 - 1), ("timestamp", 2**63 - 1)]:
        if record.get(part) is not None:
            encoded[part] = whole_number(f"{name}.{part}", record[part], 0, most)
    headers: Any = record.get("headers") or []
    pairs: Any = list(headers.items()) if isinstance(headers, Mapping) else headers
    if not isinstance(pairs, (list, tuple)) or not all(isinstance(it, (list, tuple)) and len(it) == 2 for it in pairs):
        raise invalid(f"{name}.headers", headers, "a dict, or a list of (name, value) pairs")
    encoded["headers"] = [[text(f"{name}.headers", key), _base64(f"{name}.headers.{key}", it)] for key, it in pairs]
    return encoded


def _base64(name: str, data: object) -> str | None:
    if data is None:
        return None
    if isinstance(data, (str, bytes, bytearray)):
        return b64encode(data.encode() if isinstance(data, str) else data).decode()
    raise invalid(name, data, "a string, bytes, or None")


def decode(topic: str, record: Mapping[str, Any], raw: bool) -> StoredRecord[Any]:
    partition, offset = record["partition"], record["offset"]

    def data(encoded: str | None) -> Any:
        if encoded is None:
            return None
        try:
            return b64decode(encoded) if raw else b64decode(encoded).decode()
        except UnicodeDecodeError:
            advice = "it isn't UTF-8, so pass `raw=True` to get bytes"
            raise TerrariumError(f"cannot read offset {offset} of {topic}-{partition} as text: {advice}") from None

    headers = [(name, data(value)) for name, value in record["headers"]]
    return StoredRecord(partition, offset, record["timestamp"], data(record["key"]), data(record["value"]), headers)
