"""Faults of dynamod that are not fixed yet. A run of every pair must show each of them, so a fix must remove its row."""

from collections.abc import Callable
from typing import NamedTuple

from judge import Finding, Rule
from record import End
from table import DYNAMO, Asked, Base, Engine, Entry, Event, Roles, Router
from weights import MIXED_GENERATIONS, MIXED_WEIGHTS

GATEWAY = tuple(entry for entry in Entry if entry != Entry.NO_GATEWAY)
ADAPTER = tuple(asked for asked in Asked if asked != Asked.BASE)


class KnownFault(NamedTuple):
    summary: str
    covers: Callable[[Finding], bool]


KNOWN_FAULTS = [
    KnownFault(
        "In round-robin, Dynamo prefills on workers that lack the adapter.",
        lambda it: (
            it.has(Roles.PREFILL_DECODE, Router.ROUND_ROBIN, ADAPTER)
            and (it.has((400, Rule.UNNAMED)) or (it.has(Engine.OLDEST_DYNAMO) and it.what == MIXED_WEIGHTS))
        ),
    ),
    KnownFault(
        "A rolling update pairs old prefill workers with new decode workers.",
        lambda it: it.has(Event.EDIT_ALL_ROLES) and it.what == MIXED_GENERATIONS,
    ),
    KnownFault(
        "A gateway passes on the 503 of a stopping frontend, although another one is ready.",
        lambda it: it.has(Rule.REQUEST, Event.RESTART_FRONTEND, GATEWAY, 503),
    ),
    KnownFault(
        "In front of Dynamo, a gateway does not know the base model's served name.",
        lambda it: it.has(DYNAMO, GATEWAY, Base.SERVED_NAME, Asked.BASE, ("model_not_found", Rule.UNNAMED)),
    ),
    KnownFault(
        "In front of Dynamo, a gateway does not hold every request until each role has a worker.",
        lambda it: (
            it.has(Rule.REQUEST, DYNAMO, GATEWAY, (404, 500, 503)) and it.is_during(Event.SCALE_TO_ZERO, after=2)
        ),
    ),
    KnownFault(
        "One worker that cannot load fails the publishing of a good checkpoint.",
        lambda it: (
            it.has(Rule.PUBLISHING, ("LoadFailed", "CapacityExceeded"))
            and it.is_during(Event.WORKER_FAILS, Event.DISK_FULL, Event.KILL_ENGINE)
        ),
    ),
    KnownFault(
        "One hung worker holds up a publishing call.",
        lambda it: it.has(Rule.PUBLISHING, End.ANSWERED) and it.is_during(Event.WORKER_HANGS),
    ),
]
