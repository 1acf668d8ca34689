"""Faults of dynamod that are not fixed yet. A run of every pair must show each, so a fix must remove its row."""

from collections.abc import Callable
from typing import NamedTuple

from judge import Finding, Rule
from record import End
from table import Entry, Event

NEW_GATEWAY = Entry.ONE_GATEWAY, Entry.TWO_WITH_KEYS


class KnownFault(NamedTuple):
    summary: str
    # The plan has a step with these values, or with one of each tuple.
    shown_by: tuple
    covers: Callable[[Finding], bool]


KNOWN_FAULTS = [
    KnownFault(
        "One worker that cannot load fails the publishing of a good checkpoint.",
        (NEW_GATEWAY, Event.WORKER_FAILS),
        lambda it: (
            it.has(Rule.PUBLISHING, ("LoadFailed", "CapacityExceeded"))
            and it.is_during(Event.WORKER_FAILS, Event.DISK_FULL, Event.KILL_ENGINE)
        ),
    ),
    KnownFault(
        "One hung worker holds up a publishing call.",
        (NEW_GATEWAY, Event.WORKER_HANGS),
        lambda it: it.has(Rule.PUBLISHING, End.ANSWERED) and it.is_during(Event.WORKER_HANGS),
    ),
]
