"""The search of bench/gateway's part `capacity` finds a known capacity within its five probes."""

from collections.abc import Callable

import pytest

from benchlib.rate_search import Probe, capacity, next_rate


def search(late_share: Callable[[float], float]) -> float | None:
    probes: list[Probe] = []
    for _ in range(5):
        rate = next_rate(probes, first=90)
        probes.append(Probe(rate, late_share(rate)))
    return capacity(probes)


@pytest.mark.parametrize("true_capacity", [12, 30, 52, 88, 96, 123, 140])
def test_finds_a_gradual_limit(true_capacity: float) -> None:
    found = search(lambda rate: min(0.05 * (rate / true_capacity) ** 4, 1))
    assert found == pytest.approx(true_capacity, rel=0.02)


@pytest.mark.parametrize("true_capacity", [70, 88, 96, 115, 123])
def test_finds_a_cliff(true_capacity: float) -> None:
    assert search(lambda rate: float(rate > true_capacity)) == pytest.approx(true_capacity, rel=0.04)


@pytest.mark.parametrize("late_share", [0, 1])
def test_gives_no_estimate_outside_the_probed_rates(late_share: float) -> None:
    assert search(lambda _: late_share) is None
