"""Every failure that the judge accepts, each with the sentence of the manual that tells users of it.

A row belongs here only if no healthy path exists, dynamod cannot know of one, or a released part is at fault.
The faults of this version go into known_faults.py.
"""

from collections.abc import Callable
from typing import NamedTuple

from folders import NEW_PREFIX
from judge import LATE_SECONDS, NO_FILES_OF_CUT_LOADS, Finding, Rule
from manifests import hold_seconds
from record import End
from table import DYNAMO, PLAIN, Asked, Clients, Engine, Entry, Event, Roles, Router, SoakEvent
from weights import BASE, MIXED_WEIGHTS

CALL = Rule.REQUEST, Rule.PUBLISHING
KILLS = Event.KILL_ENGINE, Event.KILL_AGENT
EDITS = Event.EDIT_ONE_ROLE, Event.EDIT_ALL_ROLES, Event.EDIT_THAT_CANNOT_SERVE, Event.RESTART
NEW_WORKERS = *EDITS, Event.SCALE_UP, Event.SCALE_DOWN, Event.SCALE_TO_ZERO, Event.KILL_ENGINE
API_OUTAGES = Event.API_DOWN, Event.KILL_OPERATOR
SICKNESS = Event.WORKER_FAILS, Event.WORKER_HANGS
# A busy machine may add this much to a time that the manual states.
MARGIN = 8


class Excuse(NamedTuple):
    page: str
    sentence: str
    covers: Callable[[Finding], bool]


def _can_be_pinned(it):
    return it.shape.has_gateway and (it.has(Router.KV) or it.has(Asked.BASE, Roles.AGGREGATED))


def _meets_sick_dynamo_worker(it, seconds):
    """A pin saves a request that fails, but not one that hangs."""
    is_saved = it.has(Event.WORKER_FAILS) and _can_be_pinned(it)
    return it.has(Rule.REQUEST) and it.is_during(*SICKNESS, first=seconds) and not is_saved


def _is_base_for_adapter(it):
    return it.has(Engine.OLDEST_DYNAMO, Rule.WEIGHTS, (BASE, MIXED_WEIGHTS))


def _is_first_request(it):
    return it.has(Rule.REQUEST, Asked.FOLDER) and it.seen.model.startswith(NEW_PREFIX)


def _waits_in_hung_engine(it):
    """A suspect worker hands its queue back."""
    is_early = it.has(Rule.REQUEST, PLAIN, End.ANSWERED) and it.is_during(Event.WORKER_HANGS, first=6.5 + MARGIN)
    return is_early and it.reply.queued_seconds < LATE_SECONDS


EXCUSES = [
    Excuse(
        "guarantees.md",
        "A request that finds no worker waits for up to `--hold-limit`, and then gets 503.",
        lambda it: (
            it.has(CALL, (503, End.ANSWERED))
            and it.is_during(Event.SCALE_TO_ZERO)
            and it.seen.seconds > min(LATE_SECONDS, hold_seconds(it.shape) - 1)
        ),
    ),
    Excuse(
        "guarantees.md",
        "A stream that has begun cannot move to another worker",
        lambda it: it.has(End.CUT, 200) and it.seen.is_stream and it.is_during(*KILLS, first=1),
    ),
    Excuse(
        "guarantees.md",
        "The requests that are already in it wait for `--stall-limit` before they move.",
        _waits_in_hung_engine,
    ),
    Excuse(
        "guarantees.md",
        "The open requests of a gateway that is killed end with it.",
        lambda it: it.has(CALL, End.CUT) and it.is_during(SoakEvent.KILL_GATEWAY, first=1),
    ),
    Excuse(
        "guarantees.md",
        "Under a heavy and lasting overload, the excess requests get 429.",
        lambda it: it.has(429, "overloaded") and it.seen.clients == Clients.OVERLOADING,
    ),
    Excuse(
        "guarantees.md",
        "A request for a model that cannot be loaded gets 502.",
        lambda it: it.has(SoakEvent.BROKEN_MODEL, 502) and it.seen.model == "broken",
    ),
    Excuse(
        "guarantees.md",
        "one for a `Replicas` model that is scaled to zero gets 503",
        lambda it: it.has(SoakEvent.BROKEN_MODEL, "model_scaled_to_zero") and it.seen.model == "broken",
    ),
    Excuse(
        "guarantees.md",
        "One for a model that is not accepted yet gets 404",
        lambda it: it.has(SoakEvent.BROKEN_MODEL, 404) and it.seen.model == "broken",
    ),
    Excuse(
        "guarantees.md",
        "A command that cannot reach the API server says so, and exits with 1.",
        lambda it: it.has(Rule.COMMAND) and it.seen.exit_code == 1 and it.is_during(*API_OUTAGES),
    ),
    Excuse(
        "guarantees.md",
        "A publishing call fails with 503 while the operator or the API server is down.",
        lambda it: it.has(Rule.PUBLISHING, (503, End.ANSWERED)) and it.is_during(*API_OUTAGES, after=MARGIN),
    ),
    Excuse(
        "guarantees.md",
        "Each gateway counts its own requests, so the counts of `status` begin again when it is replaced.",
        lambda it: it.has(Rule.UNNAMED) and it.has_new_gateway,
    ),
    Excuse(
        "guarantees.md",
        "The files of a load that the engine never answered stay in the cache for an hour.",
        lambda it: it.has(Rule.UNMET, NO_FILES_OF_CUT_LOADS),
    ),
    Excuse(
        "guarantees.md",
        "While an update is paused, publishing an adapter that the new workers refuse can fail.",
        lambda it: it.has(Rule.PUBLISHING, "RankTooHigh") and it.is_during(Event.EDIT_THAT_CANNOT_SERVE),
    ),
    Excuse(
        "folders.md",
        "Loaded adapters go on serving, and a first request gets 503.",
        lambda it: _is_first_request(it) and it.has(503) and it.is_during(Event.STORE_DOWN),
    ),
    Excuse(
        "guarantees.md",
        "The first request for an adapter in a folder fails with 503 while the operator or the API server is down.",
        lambda it: _is_first_request(it) and it.has(503) and it.is_during(*API_OUTAGES),
    ),
    # These apply in front of Dynamo.
    Excuse(
        "guarantees.md",
        "From Dynamo 1.5, a worker that fails or hangs stays in use for about 25 s.",
        lambda it: it.has(Engine.NEWEST_DYNAMO) and _meets_sick_dynamo_worker(it, 25 + MARGIN),
    ),
    Excuse(
        "guarantees.md",
        "Before Dynamo 1.5, a worker that fails or hangs stays in use.",
        lambda it: it.has(Engine.OLDEST_DYNAMO) and _meets_sick_dynamo_worker(it, None),
    ),
    Excuse(
        "guarantees.md",
        "With Dynamo 1.3 and 1.4, an adapter's answer that is not streamed is generated again",
        lambda it: (
            it.has(Engine.OLDEST_DYNAMO)
            and it.shape.has_gateway
            and it.follows_long_stop
            and (it.has(Rule.REQUEST, End.ANSWERED) or it.has(Rule.ALARM, "model"))
        ),
    ),
    Excuse(
        "guarantees.md",
        "With Kubernetes discovery, loads on demand fail while the API server is down.",
        lambda it: it.has(Rule.REQUEST, DYNAMO, Asked.ON_DEMAND, "LoadFailed") and it.is_during(*API_OUTAGES),
    ),
    Excuse(
        "guarantees.md",
        "An adapter that was loaded just before is served only once the frontend's watch has recovered.",
        lambda it: (
            it.has(Rule.REQUEST, DYNAMO, (Asked.ON_DEMAND, Asked.PUBLISHED), "model_not_ready")
            and it.is_during(*API_OUTAGES)
        ),
    ),
    # These apply without a gateway.
    Excuse(
        "guarantees.md",
        "Dynamo's frontend learns of it a moment later, and a request in that moment gets 400.",
        lambda it: (
            it.has(Entry.NO_GATEWAY, Engine.NEWEST_DYNAMO, Asked.REPLICAS, NEW_WORKERS, 400) and it.meets_handover
        ),
    ),
    Excuse(
        "guarantees.md",
        "An engine that restarts within 5 s can lack its adapters for that long.",
        lambda it: it.has(Entry.NO_GATEWAY, PLAIN, Asked.ALL, (400, 404)) and it.is_during(Event.KILL_ENGINE, after=5),
    ),
    Excuse(
        "guarantees.md",
        "Before Dynamo 1.5, the base model can answer for an adapter while you update or delete it",
        lambda it: (
            it.has(Entry.NO_GATEWAY, (Event.UPDATE, Event.UNDO, Event.UNLOAD))
            and _is_base_for_adapter(it)
            and it.meets_command
        ),
    ),
    Excuse(
        "guarantees.md",
        "One that reaches a failing or stopping pod fails with it, and every request fails while there is no worker.",
        lambda it: (
            it.has(Rule.REQUEST, Entry.NO_GATEWAY)
            and (
                it.is_during(*KILLS, Event.SCALE_TO_ZERO, after=2)
                or (it.has(PLAIN) and it.is_during(*SICKNESS))
                or (it.meets_deletion and not it.has(EDITS, 404))  # An update loses no name.
            )
        ),
    ),
    Excuse(
        "guarantees.md",
        "During an update of an adapter, Dynamo's workers and engines whose port cannot be moved lack it while they "
        "reload.",
        lambda it: (
            it.has(Entry.NO_GATEWAY, DYNAMO, (Event.UPDATE, Event.UNDO), (Asked.ALL, Asked.REPLICAS), (400, 404))
            and it.meets_command
        ),
    ),
    Excuse(
        "guarantees.md",
        "During an update, one version can prefill a request and the other decode it.",
        lambda it: it.has(Entry.NO_GATEWAY, (Event.UPDATE, Event.UNDO), MIXED_WEIGHTS) and it.meets_command,
    ),
    Excuse(
        "guarantees.md",
        "Nothing protects the engines from overload, and `status` cannot see how requests end.",
        lambda it: (
            it.has((Rule.FLOOD, Rule.UNNAMED), Entry.NO_GATEWAY)
            and (it.follows_crowd or it.is_during(*SICKNESS, after=MARGIN))
        ),
    ),
]
