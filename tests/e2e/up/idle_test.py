"""Workers stop after the idle time, and a request or an edit starts them again."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import EXAMPLES, eventually
from harness.copying_fleet import BASE
from harness.idling_fleet import IdlingFleet
from harness.workers import call


class PatientFleet(IdlingFleet):
    """Its gateway has the default hold limit, within which the operator can take new files."""

    annotations = IdlingFleet.annotations | {"dynamod.dev/gateway-args": "--drain-delay=0s"}


@pytest.fixture
def fleet(tmp_path, request):
    kind = getattr(request, "param", IdlingFleet)
    with kind(tmp_path, EXAMPLES / "adapters/hello", workers=1) as started:
        started.declare("kept", "All")
        started.declare("cold", "OnDemand")
        yield started


def test_a_request_wakes_the_workers_at_the_count_that_the_spec_has_then(fleet):
    fleet.wait_idle()
    fleet.set_worker("replicas", 2)
    before = fleet.get("dgd", "fleet")["metadata"]["generation"]
    assert call("GET", f"http://{fleet.gateway}:8000/health")[0] == 200
    listed = json.loads(call("GET", f"http://{fleet.gateway}:8000/v1/models")[1])["data"]
    assert {one["id"] for one in listed} == {BASE, "kept", "cold"}
    assert fleet.post("unknown").status == 404
    time.sleep(1)
    assert fleet.condition("Idle") == ("True", "Idle")
    assert fleet.condition("Ready", "dm", "kept") == ("True", "Idle")

    with ThreadPoolExecutor() as pool:
        answers = [pool.submit(fleet.post, name) for name in (BASE, "kept", "cold")]
        while not all(answer.done() for answer in answers):
            assert fleet.condition("Ready")[0] == "True"
    assert [answer.result().status for answer in answers] == [200] * 3
    assert len(fleet.pods("worker")) == 2
    graph = fleet.get("dgd", "fleet")
    assert (graph["metadata"]["generation"], graph["spec"]["components"][0]["replicas"]) == (before, 2)


@pytest.mark.parametrize("fleet", [PatientFleet], indirect=True)
def test_files_that_changed_meanwhile_answer_the_waking_request_of_a_model_with_an_interval(fleet):
    fleet.kubectl("patch", "dm", "cold", "--type=merge", "-p", '{"spec":{"source":{"interval":"1h"}}}')
    eventually(lambda: fleet.get("dm", "cold")["status"]["observedGeneration"] == 2, "the edit")
    fleet.wait_idle()
    # A wake gives the operator a listing with which it compares the new files.
    assert fleet.post(BASE).status == 200
    fleet.wait_idle()
    before = fleet.get("dm", "cold")["status"]["accepted"]["revision"]
    fleet.store.others["cold"], _ = fleet.store.new_version()
    assert fleet.post("cold").status == 200
    assert fleet.get("dm", "cold")["status"]["accepted"]["revision"] != before


def test_a_new_model_wakes_them_and_the_users_zero_is_not_woken(fleet):
    fleet.wait_idle()
    fleet.declare("late", "All")
    assert fleet.post("late").status == 200

    fleet.set_worker("replicas", 0)
    eventually(lambda: fleet.condition("Idle") == ("False", "ScaledToZero") and not fleet.pods("worker"), "zero")
    assert fleet.post("cold").status == 503
    assert not fleet.pods("worker")
