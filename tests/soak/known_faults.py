"""Faults of dynamod that are not fixed yet. A run of every pair must show all but the races, so a fix must remove its row."""

from collections.abc import Callable
from typing import NamedTuple

from judge import Finding, Rule
from record import End
from table import DYNAMO, Asked, Base, Clients, Engine, Entry, Event, Roles, Router
from weights import BASE, MIXED_GENERATIONS, MIXED_WEIGHTS

GATEWAY = tuple(entry for entry in Entry if entry != Entry.NO_GATEWAY)
NEW_GATEWAY = Entry.ONE_GATEWAY, Entry.TWO_WITH_KEYS
NOT_EVERYWHERE = Asked.REPLICAS, Asked.ON_DEMAND, Asked.CANARY, Asked.PUBLISHED
NEW_WORKERS = Event.EDIT_ONE_ROLE, Event.EDIT_ALL_ROLES, Event.SCALE_TO_ZERO, Event.KILL_ENGINE


class KnownFault(NamedTuple):
    summary: str
    # The plan has a step with these values, or with one of each tuple. It is empty for a race that no step is sure to show.
    shown_by: tuple
    covers: Callable[[Finding], bool]


def _prefills_without_adapter(it):
    """Even an `All` adapter is missing on some workers while it is updated, or while they start."""
    may_be_missing = it.has(NOT_EVERYWHERE) or (
        it.has(Asked.ALL) and (it.meets_command or it.has((*NEW_WORKERS, Event.STORE_DOWN)))
    )
    is_symptom = it.has(Rule.REQUEST, 400) or it.has(Rule.UNNAMED) or it.has(Engine.OLDEST_DYNAMO, MIXED_WEIGHTS)
    return it.has(Roles.PREFILL_DECODE, Router.ROUND_ROBIN) and may_be_missing and is_symptom


def _meets_lost_copy(it):
    is_lost = it.has((*NEW_WORKERS, Event.SCALE_UP, Event.SCALE_DOWN)) or (
        it.has(Entry.NO_GATEWAY) and it.meets_command
    )
    return it.has(Engine.OLDEST_DYNAMO, Rule.WEIGHTS, (BASE, MIXED_WEIGHTS)) and is_lost


KNOWN_FAULTS = [
    KnownFault(
        "In round-robin, Dynamo prefills on workers that lack the adapter.",
        (Roles.PREFILL_DECODE, Router.ROUND_ROBIN, NEW_GATEWAY),
        _prefills_without_adapter,
    ),
    KnownFault(
        "A rolling update pairs old prefill workers with new decode workers.",
        (Roles.PREFILL_DECODE, Event.EDIT_ALL_ROLES, NEW_GATEWAY),
        lambda it: it.has(Event.EDIT_ALL_ROLES, MIXED_GENERATIONS),
    ),
    KnownFault(
        "On Dynamo 1.3, the base model can answer for an adapter while its copies move or reload.",
        (),
        _meets_lost_copy,
    ),
    KnownFault(
        "A gateway passes on the 503 of a stopping frontend, although another one is ready.",
        (Event.RESTART_FRONTEND, NEW_GATEWAY, Clients.OVERLOADING),
        lambda it: it.has(Rule.REQUEST, Event.RESTART_FRONTEND, GATEWAY, 503),
    ),
    KnownFault(
        "In front of Dynamo, a gateway does not know the base model's served name.",
        (DYNAMO, NEW_GATEWAY, Base.SERVED_NAME),
        lambda it: it.has(DYNAMO, GATEWAY, Base.SERVED_NAME, Asked.BASE, ("model_not_found", Rule.UNNAMED)),
    ),
    KnownFault(
        "In front of Dynamo, a gateway does not hold every request until each role has a worker.",
        (DYNAMO, NEW_GATEWAY, (Base.OWN_DOWNLOAD, Base.MANAGED), Event.SCALE_TO_ZERO),
        lambda it: (
            it.has(Rule.REQUEST, DYNAMO, GATEWAY, (404, 500, 503)) and it.is_during(Event.SCALE_TO_ZERO, after=2)
        ),
    ),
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
