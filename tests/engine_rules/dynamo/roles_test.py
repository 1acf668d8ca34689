"""How each Dynamo version treats prefill workers, pins and generations, in each router mode that serves adapters."""

import ast
import json
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import oracle
import pytest
from dynamo_test import releases_with, rules
from role_fleet import ADAPTER, NEW, RIGHT, WRONG, RoleFleet

from harness import workers
from harness.workers import BASE_MODEL

pytestmark = releases_with("routes_to_holders")

MODES = "round-robin", "random", "kv"
NAMES_WORKERS = {"nvext": {"extra_fields": ["worker_id"]}}


@pytest.fixture
def fleet(release, tmp_path):
    with RoleFleet(tmp_path, release.version) as started:
        yield started


def read(body):
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_dynamo"
    return json.loads(subprocess.check_output([program, "answer", body]))


def pins(mode, prefill, decode):
    """Returns the headers with which the gateway makes sure of both holders."""
    return {"x-prefill-instance-id": prefill.instance()} | (
        {"x-worker-instance-id": decode.instance()} if mode == "kv" else {}
    )


def answering(fleet, model=BASE_MODEL, **members):
    return tuple(map(str, read(fleet.post(model, **NAMES_WORKERS, **members)[1])["instances"]))


def test_only_kv_prefills_on_the_holders_without_a_pin(release, fleet):
    prefill, other, decode, _ = (fleet.add(role) for role in ("prefill", "prefill", "decode", "decode"))
    fleet.load(prefill, decode)
    miss = 400 if rules(release)["refuses_unknown_names"] else WRONG
    for mode in MODES:
        fleet.serve(mode)
        fleet.wait_for(RIGHT, ADAPTER)
        fleet.wait_for(RIGHT, BASE_MODEL, pins(mode, other, decode))
        assert set(fleet.outcomes(ADAPTER, pins(mode, prefill, decode))) == {RIGHT}, mode
        unpinned = set(fleet.outcomes(ADAPTER))
        if mode == "kv":
            assert unpinned == {RIGHT} or rules(release)["may_forget_holders"]
        else:
            assert unpinned == {RIGHT, miss}, mode
        fleet.frontend.kill()


def test_generations_are_never_paired_and_their_draw_ignores_pins(release, fleet):
    old = fleet.add("prefill"), fleet.add("decode")
    new = fleet.add("prefill", NEW), fleet.add("decode", NEW)
    fleet.add("decode", "d0d00003")  # This generation lacks a role.
    fleet.load(*old, new[0])
    refusal = 400 if rules(release)["refuses_unknown_pins"] else 500
    for mode in MODES:
        fleet.serve(mode)
        fleet.wait_for(RIGHT, ADAPTER)
        for pair in (old, new):
            fleet.wait_for(RIGHT, BASE_MODEL, pins(mode, *pair))
        pairs = {answering(fleet, stream=number % 2 == 0) for number in range(30)}
        assert pairs == {tuple(worker.instance() for worker in pair) for pair in (old, new)}, mode
        assert set(fleet.outcomes(BASE_MODEL, pins(mode, *new))) == {RIGHT, refusal}, mode
        assert set(fleet.outcomes(ADAPTER, pins(mode, *old))) == {RIGHT}, mode
        fleet.frontend.kill()


def test_a_missing_role_and_a_stop_are_read_as_not_ready(fleet):
    fleet.add("decode", flag="--token-seconds=0.05")
    fleet.serve("round-robin")
    fleet.wait_for(503, BASE_MODEL)
    assert read(fleet.post(BASE_MODEL)[1])["says_not_ready"]
    assert not workers.served_models()

    fleet.add("prefill")
    fleet.wait_for(RIGHT, BASE_MODEL)
    with ThreadPoolExecutor() as pool:
        pool.submit(fleet.post, BASE_MODEL, stream=True, max_tokens=200)
        fleet.outcomes(BASE_MODEL, count=2)
        os.kill(fleet.frontend.pid, signal.SIGTERM)
        fleet.wait_for(503, BASE_MODEL)
        assert read(fleet.post(BASE_MODEL)[1])["says_not_ready"]
        fleet.frontend.kill()


def test_whether_a_worker_with_another_block_size_is_ignored(release, fleet):
    fleet.add("agg")
    fleet.serve("round-robin")
    fleet.wait_for(RIGHT, BASE_MODEL)
    other, alike = fleet.add("agg", flag="--block-size=32").instance(), fleet.add("agg").instance()
    fleet.frontend.wait_until(lambda: alike in answering(fleet), 120, "answer of the last worker")
    assert any(other in answering(fleet) for _ in range(12)) != rules(release)["rejects_other_cards"]


def test_whether_a_frontend_gets_the_tokenizer_from_a_worker(release, fleet):
    worker = fleet.add("agg")
    cards = "".join(path.read_text() for path in (fleet.folder / "discovery").rglob("*") if path.is_file())
    assert "tokenizer.json" in cards
    assert (f"http://{worker.address}" in cards) == rules(release)["hosts_metadata"]


def test_whether_the_vllm_worker_refuses_an_unknown_name(release):
    [handlers] = workers.ensure_dynamo(release.version).glob("lib/*/site-packages/dynamo/vllm/handlers.py")
    nodes = ast.walk(ast.parse(handlers.read_text()))
    resolver = next(node for node in nodes if getattr(node, "name", "") == "_resolve_lora_request")
    refuses = "ValueError" in ast.unparse(resolver)
    assert refuses == rules(release)["refuses_unknown_names"]
