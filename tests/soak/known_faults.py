"""Faults of dynamod that are not fixed yet. A run of every pair must show each, so a fix must remove its row."""

from collections.abc import Callable
from typing import NamedTuple

from judge import Finding


class KnownFault(NamedTuple):
    summary: str
    # The plan has a step with these values, or with one of each tuple.
    shown_by: tuple
    covers: Callable[[Finding], bool]


KNOWN_FAULTS: list[KnownFault] = []
