"""Canary, promotion and rollback under traffic, with real operator, gateway and agent processes and the mock engine."""

import json
from functools import partial

import pytest

from harness import canary
from harness.mock_fleet import WORKERS, MockFleet, chat

POLICIES = ("All", "OnDemand")


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    """Each test has its own model. The source of the last model is everyone's new version."""
    with MockFleet(tmp_path_factory.mktemp("canary"), len(POLICIES) + 2, "--host-slots=8") as made:
        yield made


def engine_loads(fleet: MockFleet) -> int:
    """What has been loaded is still in the engine, or was evicted."""
    addresses = [fleet.get("pod", worker)["status"]["podIP"] for worker in WORKERS]
    scrapes = [canary.metrics(f"http://{address}:9090/metrics") for address in addresses]
    names = ("adapters", "resident_adapters", "evictions_total")
    return int(sum(samples[f"dynamod_agent_{name}"] for samples in scrapes for name in names))


def version(fleet: MockFleet, source: str, served_as: str) -> canary.Version:
    uri = fleet.get("dm", source.removeprefix("team/"))["spec"]["source"]["uri"]
    digest = fleet.digest(source)
    in_engine = f"{served_as}@{digest.removeprefix('sha256:')[:16]}"
    answer = f"This is a mock answer from adapter {in_engine} with digest {digest}; no model runs."
    return canary.Version(uri, answer)


@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.costly
def test_a_release_and_its_rollback_fail_no_request(fleet, policy):
    name = fleet.names[POLICIES.index(policy)]
    subject = canary.Subject(
        kubectl=fleet.kubectl,
        name=name.removeprefix("team/"),
        gateway_url=fleet.gateway.url,
        metrics_url=f"http://127.0.0.1:{fleet.gateway.metrics_port}/metrics",
        completion={"prompt": "Who are you?", "max_tokens": 32},
        old=version(fleet, name, name),
        new=version(fleet, fleet.names[-1], name),
        engine_loads=partial(engine_loads, fleet),
        sessions=60,
    )
    subject.patch(placement={"policy": policy})
    copies = len(WORKERS) if policy == "All" else 0
    canary.wait_for(lambda: subject.get()["status"].get("readyEndpoints", 0) == copies, "the kept copies")
    canary.check_release(subject)


def test_a_gateway_that_starts_during_a_failed_update_loads_the_accepted_version(fleet):
    name = fleet.names[len(POLICIES)]
    resource = "dm/" + name.removeprefix("team/")
    accepted = version(fleet, name, name)
    patch = json.dumps({"spec": {"source": {"uri": accepted.uri + "-missing"}}})
    fleet.kubectl("patch", resource, "--type=merge", "-p", patch)
    fleet.kubectl("wait", "--for=condition=Ready=False", f"--timeout={canary.WAIT_SECONDS}s", resource)
    answer = fleet.start_gateway().post(chat(name, max_tokens=32))
    assert answer.status == 200, answer.body
    assert answer.headers["x-dynamod-load"] != "hit"
    assert answer.json()["choices"][0]["message"]["content"].strip() == accepted.answer
