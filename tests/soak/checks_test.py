"""The soak's checks fail when they should."""

import pytest

from growth import Usage, compare_usage
from weights import Weights


@pytest.mark.parametrize(
    ("digest", "start", "end", "is_right"),
    [("old", 19, 25, True), ("old", 21, 25, False), ("new", 5, 11, True), ("new", 5, 9, False), ("x", 0, 99, False)],
)
def test_weights_are_right_only_during_their_period(digest, start, end, is_right):
    weights = Weights(iter([0, 10, 20]).__next__)
    weights.allow("m", "old")
    weights.allow("m", "new")
    weights.allow_only("m", "new")
    assert weights.is_right("m", digest, start, end) == is_right


@pytest.mark.parametrize(
    ("samples", "verdicts"),
    [
        ([Usage(9000, 20)] * 99 + [Usage(90000, 200)], [True, True]),
        ([Usage(9000 + 20 * step, 20) for step in range(100)], [False, True]),
        ([Usage(9000, 20 + step // 10) for step in range(100)], [True, False]),
    ],
)
def test_steady_growth_fails_and_a_peak_does_not(samples, verdicts):
    assert [passed for passed, _ in compare_usage("agent", samples)] == verdicts
