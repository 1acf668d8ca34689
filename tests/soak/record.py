"""What users saw of one fleet. The judge reads nothing else. Times are seconds since the fleet's start."""

import math
import time
from dataclasses import dataclass, field
from enum import StrEnum

from table import Asked, Clients, Shape, Step
from weights import Weights


class End(StrEnum):
    ANSWERED = "answered"
    REFUSED = "refused"  # The status was not 200.
    CUT = "cut off"  # The connection broke, or the answer was not whole.
    UNREACHABLE = "unreachable"
    GAVE_UP = "gave up"


@dataclass(frozen=True)
class Reply:
    end: End
    status: int = 0
    code: str = ""
    text: str = ""  # This is the answer, or the error's message.
    worker: str = ""  # In front of Dynamo, the gateway seldom knows it.
    queued_seconds: float = 0  # This is what the gateway's Server-Timing says.


@dataclass(frozen=True)
class Request:
    """A completion, or a publishing call if it has no clients."""

    began: float
    ended: float
    asked: Asked
    model: str
    reply: Reply
    clients: Clients | None = Clients.PATIENT
    is_stream: bool = False
    extra_seconds: float = 0  # Its own length, or the work that is ahead of it, may delay it by this much.

    @property
    def seconds(self):
        return self.ended - self.began


@dataclass(frozen=True)
class Command:
    began: float
    ended: float
    words: str
    exit_code: int | None  # It is None if the command did not end.
    output: str
    should_succeed: bool | None = True  # With None, both outcomes are right.


@dataclass(frozen=True)
class Status:
    """What `status` said needs attention."""

    began: float
    ended: float
    attention: list[dict]
    objects: dict[str, str]  # These are the DynamoModels' names, by the name that clients use.
    ready: frozenset[str] = frozenset()


@dataclass
class Period:
    """A step, or the time within it for which something was broken on purpose."""

    step: Step
    began: float
    ended: float = math.inf

    def overlaps(self, began, ended):
        return self.began <= ended and began <= self.ended


@dataclass
class Record:
    shape: Shape
    weights: Weights = field(default_factory=Weights)
    steps: list[Period] = field(default_factory=list)
    faults: list[Period] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    commands: list[Command] = field(default_factory=list)
    statuses: list[Status] = field(default_factory=list)
    deletions: dict[str, float] = field(default_factory=dict)  # These are the times at which pods were deleted.
    starts: dict[str, float] = field(default_factory=dict)  # A pod was first ready then, or after a restart.
    notes: list[tuple[float, str]] = field(default_factory=list)
    unmet: list[tuple[float, str]] = field(default_factory=list)  # These are waits and checks that failed.
    _start: float = field(default_factory=time.monotonic)

    def now(self):
        return time.monotonic() - self._start

    def note(self, text):
        self.notes.append((self.now(), text))

    def expect(self, is_met, what):
        if not is_met:
            self.unmet.append((self.now(), what))
        return is_met
