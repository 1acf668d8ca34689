"""Which workers each Dynamo version counts at GET /v1/models/NAME/ready, as an update reads that answer."""

import json
import signal
import subprocess

import oracle
import pytest
from dynamo_test import FIRST, RELEASES, releases_with, rules
from role_fleet import ADAPTER, NAMESPACE, NEW, OLD, RIGHT, RoleFleet

from harness import workers
from harness.workers import BASE_MODEL, BROKEN_TEMPLATE, GOOD_TEMPLATE

with_readiness = releases_with("routes_to_holders")
LAST = "d0d00003"


@pytest.fixture
def fleet(release, tmp_path):
    with RoleFleet(tmp_path, release.version) as started:
        started.serve("round-robin")
        yield started


def ours(*words):
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_dynamo"
    return json.loads(subprocess.check_output([program, *words]))


def ask(name):
    return workers.call("GET", workers.frontend_url() + ours("path", name))


def counts(name=BASE_MODEL):
    """Returns the prefill and the other workers of each generation, or None if we cannot read the answer."""
    try:
        counted = ours("workers", ask(name)[1])
    except OSError:
        return None
    return counted and {space.removeprefix(f"{NAMESPACE}-"): tuple(roles) for space, roles in counted.items()}


def wait_for_counts(fleet, expected, name=BASE_MODEL):
    fleet.frontend.wait_until(lambda: counts(name) == expected, 120, f"counts {expected} for {name}")


@pytest.mark.parametrize("release", [one for one in RELEASES if not rules(one)["routes_to_holders"]], ids=str)
def test_an_old_frontend_answers_404_for_a_model_that_it_serves(release, tmp_path):
    with workers.Fleet(tmp_path, release.version) as fleet:
        fleet.start_worker(FIRST)
        fleet.start_frontend()
        assert (ask(BASE_MODEL)[0], counts()) == (404, None)


@with_readiness
def test_every_name_has_a_path_and_an_adapter_counts_workers_that_lack_it(fleet):
    holder, _ = fleet.add("agg"), fleet.add("agg")
    wait_for_counts(fleet, {OLD: (0, 2)})
    for name in (ADAPTER, "acme/ready", "a:b", "acme/a%3Ab@0123456789abcdef"):
        assert (ask(name)[0], counts(name)) == (404, None)
        fleet.load(holder, name=name)
        wait_for_counts(fleet, {OLD: (0, 2)}, name)
    assert counts("acme/a%3Ab") is None


@with_readiness
def test_roles_and_generations_are_counted_apart(release, fleet):
    decode = fleet.add("decode")
    wait_for_counts(fleet, {OLD: (0, 1)})
    assert ask(BASE_MODEL)[0] == (503 if release.minor >= (1, 6) else 200)
    prefill, _, new = fleet.add("prefill"), fleet.add("prefill"), fleet.add("prefill", NEW)
    wait_for_counts(fleet, {OLD: (2, 1), NEW: (1, 0)})
    fleet.load(prefill)
    wait_for_counts(fleet, {OLD: (2, 0)}, ADAPTER)
    fleet.load(decode, new)
    wait_for_counts(fleet, {OLD: (2, 1), NEW: (1, 0)}, ADAPTER)


@with_readiness
def test_a_broken_template_hides_a_decode_worker_but_no_prefill_worker(fleet):
    for role in ("prefill", "decode"):
        fleet.add(role)
        fleet.add(role, NEW, BROKEN_TEMPLATE)
    fleet.add("decode", LAST, GOOD_TEMPLATE)
    wait_for_counts(fleet, {OLD: (1, 1), NEW: (1, 0), LAST: (0, 1)})
    assert set(fleet.outcomes(BASE_MODEL)) == {RIGHT}
    assert counts()[NEW] == (1, 0)


@with_readiness
def test_whether_other_cards_are_counted_in_a_shared_namespace(release, fleet):
    fleet.add("agg")
    wait_for_counts(fleet, {OLD: (0, 1)})
    for flag in (BROKEN_TEMPLATE, GOOD_TEMPLATE, "--max-model-len=256"):
        fleet.add("agg", flag=flag)
    fleet.add("agg", LAST)  # The frontend learns of this worker after the others.
    wait_for_counts(fleet, {OLD: (0, 1 if rules(release)["rejects_other_cards"] else 4), LAST: (0, 1)})


@with_readiness
def test_a_stopping_worker_leaves_the_count_before_it_exits(fleet):
    fleet.add("agg")
    stopping = fleet.workers[fleet.add("agg").address]
    wait_for_counts(fleet, {OLD: (0, 2)})
    stopping.signal(signal.SIGTERM)
    stopping.wait_until(lambda: counts() == {OLD: (0, 1)}, 120, "the lower count")
