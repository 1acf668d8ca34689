"""Chooses the rates at which to probe a fleet, and estimates its capacity from the results."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

LATE_SHARE_MAX = 0.05
# Factors between rates, until one has passed and one has failed. Few fleets are far above the first rate.
STEP_UP, STEP_DOWN = 1.25, 1.4
# The interpolation is on a logit scale, which has no room for 0 and 1.
SHARE_MARGIN = 0.002


@dataclass(frozen=True)
class Probe:
    rate: float
    late_share: float

    def has_passed(self) -> bool:
        return self.late_share <= LATE_SHARE_MAX


def bracket(probes: Sequence[Probe]) -> tuple[Probe | None, Probe | None]:
    """Returns the highest probe that has passed, and the lowest above it that has failed."""
    ordered = sorted(probes, key=lambda probe: probe.rate)
    passed = next((probe for probe in reversed(ordered) if probe.has_passed()), None)
    return passed, next((probe for probe in ordered if passed is None or probe.rate > passed.rate), None)


def next_rate(probes: Sequence[Probe], first: float) -> float:
    passed, failed = bracket(probes)
    if passed and failed:
        return math.sqrt(passed.rate * failed.rate)
    if passed:
        return passed.rate * STEP_UP
    if failed:
        # A fleet that has failed twice is far from its capacity, and there are few probes.
        return failed.rate / (STEP_DOWN if len(probes) < 2 else STEP_DOWN**2)
    return first


def capacity(probes: Sequence[Probe]) -> float | None:
    """Returns the rate at which the late share crosses its limit, or None if all probes are on one side of it."""
    passed, failed = bracket(probes)
    if passed is None or failed is None:
        return None
    low, high = _logit(passed.late_share), _logit(failed.late_share)
    return passed.rate * math.pow(failed.rate / passed.rate, (_logit(LATE_SHARE_MAX) - low) / (high - low))


def summary(probes: Sequence[Probe]) -> str:
    """Returns the capacity with the rates that enclose it, or else the bound that the probes give."""
    passed, failed = bracket(probes)
    if passed and failed:
        return f"{capacity(probes):.1f} ({passed.rate:.1f} to {failed.rate:.1f})"
    rates = [probe.rate for probe in probes]
    return f"above {max(rates):.1f}" if passed else f"below {min(rates):.1f}"


def _logit(share: float) -> float:
    share = min(max(share, SHARE_MARGIN), 1 - SHARE_MARGIN)
    return math.log(share / (1 - share))
