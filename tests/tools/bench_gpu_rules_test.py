"""The rules of bench/gpu that need no server: its search, its requests, its verdicts and its reading of flags."""

from dataclasses import asdict
from pathlib import Path
from statistics import fmean

import pytest

import launch
import probes
from answers import Verdict
from benchlib.rate_search import Probe
from client import Client
from report import capacity_ratio
from results import Results

GUIDE = [Probe(20, 0), Probe(25, 0.4), Probe(22, 0.01)]


def rates(capacity, guide=()):
    done = []
    while rate := probes.next_rate(done, 20, guide, probes.Search(probes=3, probes_max=6)):
        done.append(Probe(rate, float(rate > capacity)))
    return [round(probe.rate) for probe in done]


@pytest.mark.parametrize(
    ("capacity", "guide", "expected"),
    [
        (23, (), [20, 25, 22]),
        (45, (), [20, 25, 31, 39, 49]),
        (1000, (), [20, 25, 31, 39, 49, 61]),
        (23, GUIDE, [22, 25]),
        (26, GUIDE, [22, 25, 31]),
        (21, GUIDE, [22, 16, 19]),
        (23, GUIDE[:1], [20, 25, 22]),
    ],
)
def test_a_search_goes_on_until_it_has_enclosed_the_capacity(capacity, guide, expected):
    assert rates(capacity, guide) == expected


def test_contenders_get_the_same_requests_and_a_new_rate_gets_new_prompts():
    def plan(rate):
        return probes.plan(Client(("", 0), 2000), ["a", "b", "c"], rate, probes.Search())

    first = plan(50)
    assert first == plan(50)
    assert not {stream.body for _, stream in first} & {stream.body for _, stream in plan(51)}
    assert fmean(stream.model == "a" for _, stream in first) == pytest.approx(6 / 11, abs=0.05)


@pytest.mark.parametrize(
    ("own", "neighbour", "is_right"),
    [(0.06, 3, True), (3, 0.06, False), (0.9, 3, False), (0.06, 0.07, False), (0, 0, False), (float("nan"), 3, False)],
)
def test_an_answer_is_near_its_own_weights_and_far_from_others(own, neighbour, is_right):
    assert Verdict("a", own, neighbour).is_right() == is_right


@pytest.mark.parametrize(
    ("ours", "other", "expected"),
    [
        (GUIDE, GUIDE, "1.00"),
        ([Probe(50, 0)], GUIDE, "above 2.00"),
        ([Probe(11, 1)], GUIDE, "below 0.50"),
        ([Probe(50, 0)], [Probe(5, 0)], "needs more probes"),
        (GUIDE, [], "not measured"),
    ],
)
def test_a_ratio_claims_only_what_the_probes_show(ours, other, expected):
    results = Results(probes={"ours": list(map(asdict, ours)), "other": list(map(asdict, other))})
    assert capacity_ratio(results, "ours", "other") == expected


def test_flags_are_edited_in_any_spelling():
    words = "python vllm serve m --max_loras=4 --enable-lora --lora-target-modules q v -tp 1 --seed -1 --max-loras 32"
    engine = launch.parse(words.split(), {"VLLM_LORA_ENABLE_DUAL_STREAM": "1", "HOME": "/h"}, Path())

    assert (engine.batch_slots(), engine.host_slots(), engine.base_model()) == (32, 32, "m")
    assert engine.with_flag("--max-loras", 8).words().count("--max-loras") == 1
    assert " ".join(engine.without_lora().words()) == "python vllm serve m -tp 1 --seed -1"
    assert engine.without_lora().variables == {"HOME": "/h"}
