"""Which weights may answer for each model, and when. The first words of an answer identify its weights."""

import math
from dataclasses import dataclass

WORDS = 5
BASE = "the base model"
MIXED_WEIGHTS = "other weights in prefill than in decode"
MIXED_GENERATIONS = "workers of two generations"


@dataclass
class _Period:
    version: str
    start: float
    end: float = math.inf


class Weights:
    def __init__(self):
        self._versions = {}
        self._periods = {}

    def introduce(self, version, answer):
        self._versions[_opening(answer)] = version

    def version_in(self, answer):
        return self._versions.get(_opening(answer), "unknown weights")

    def allow(self, name, version, now):
        """Call it before the edit that introduces these weights."""
        self._periods.setdefault(name, []).append(_Period(version, now))

    def allow_only(self, name, versions, now):
        """Call it when an edit has taken effect. Requests that have started may still get other weights."""
        for period in self._periods[name]:
            if period.version not in versions:
                period.end = min(period.end, now)

    def is_right(self, name, version, start, end):
        periods = self._periods.get(name, [])
        return any(one.version == version and one.start <= end and start <= one.end for one in periods)


def _opening(answer):
    return tuple(answer.split()[:WORDS])
