"""Validates arguments."""

import re
import reprlib
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

Duration = str | float | timedelta
"""A number and a unit (us, ms, s, m, h, or d), such as "10s", a number of seconds, or a timedelta."""

_SECONDS = {"us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3_600, "d": 86_400}


class TerrariumError(Exception):
    """An invalid option, a command that failed, or a cluster that can't run."""

    __module__ = "kafka_terrarium"


def is_explained(failure: Any) -> bool:
    """Tells pytest to leave this package's frames out of a traceback if the error's message says what's wrong."""
    return failure is not None and isinstance(failure.value, TerrariumError)


__tracebackhide__ = is_explained


def invalid(name: str, found: object, expected: str) -> TerrariumError:
    return TerrariumError(f"invalid `{name}`: expected {expected}, found {reprlib.repr(found)}")


def mapping(name: str, value: Any, known: Sequence[str] | None = None) -> Mapping[str, Any]:
    """Checks for a dict with string keys. If `known` is given, other keys are errors."""
    if not isinstance(value, Mapping) or not all(isinstance(key, str) for key in value):
        raise invalid(name, value, "a dict with string keys")
    for key in value:
        if known is not None and key not in known:
            raise TerrariumError(f"unknown key `{key}` in `{name}`: expected one of {', '.join(known)}")
    return value


def whole_number(name: str, value: object, least: int, most: int = 2**31 - 1) -> int:
    if not isinstance(value, int) or isinstance(value, bool) or value < least:
        raise invalid(name, value, f"a whole number of at least {least}")
    if value > most:
        raise invalid(name, value, f"a whole number of at most {most}")
    return value


def flag(name: str, value: object) -> bool:
    if not isinstance(value, bool):
        raise invalid(name, value, "True or False")
    return value


def text(name: str, value: object) -> str:
    if not isinstance(value, str):
        raise invalid(name, value, "a string")
    return value


def seconds(name: str, value: object) -> float:
    """Converts a duration to seconds."""
    result = value
    if isinstance(value, timedelta):
        result = value.total_seconds()
    elif isinstance(value, str) and (match := re.fullmatch(r"([0-9]+(?:\.[0-9]+)?)(us|ms|s|m|h|d)", value)):
        result = float(match[1]) * _SECONDS[match[2]]
    if isinstance(result, (int, float)) and not isinstance(result, bool) and 0 <= result * 1e6 < 2**53:
        return result
    raise invalid(name, value, "a duration such as '10s' or '250ms', a number of seconds, or a timedelta")
