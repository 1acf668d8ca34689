"""Which weights may answer for each model, and when."""

import math
import threading
import time
from dataclasses import dataclass


@dataclass
class _Period:
    digest: str
    start: float
    end: float = math.inf


class Weights:
    def __init__(self, clock=time.monotonic):
        self._clock = clock
        self._lock = threading.Lock()
        self._periods: dict[str, list[_Period]] = {}
        self.served: tuple[str, ...] = ()  # the models that clients ask for

    def allow(self, name, digest):
        """Call it before the edit that introduces these weights."""
        with self._lock:
            self._periods.setdefault(name, []).append(_Period(digest, self._clock()))

    def allow_only(self, name, digest):
        """Call it when an edit has taken effect. Requests that have started may still get other weights."""
        with self._lock:
            for period in self._periods[name]:
                if period.digest != digest:
                    period.end = min(period.end, self._clock())

    def is_right(self, name, digest, start, end):
        with self._lock:
            return any(one.digest == digest and one.start <= end and start <= one.end for one in self._periods[name])
