"""Replicas on stock Dynamo workers behind Dynamo's frontend, and the scale subresource on both API servers."""

import json
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from conftest import LoraModel, shell_environment, wait_for
from frontend_routing_test import LIMIT_SECONDS, model, status_of
from harness import workers
from harness.dynamo_up import DynamoUp
from harness.operator import Operator
from harness.paths import PROGRAMS

# With three workers, the chance that one of them gets none of the 24 copies is 2 in a million.
ADAPTERS = [f"placed-{number}" for number in range(12)]


def placed(name: str, uri: str, **placement) -> str:
    document = model(name, uri)
    document["spec"]["placement"] = placement
    return json.dumps(document)


def holders(up: DynamoUp, copies: int) -> dict[str, set[str]] | None:
    """The pods of each adapter, once every status has exactly that many copies, all ready."""
    found = {}
    for item in json.loads(up.kubectl("get", "dm", *ADAPTERS, "-o", "json"))["items"]:
        status = item.get("status", {})
        if (status.get("readyEndpoints"), status.get("totalEndpoints")) != (copies, copies):
            return None
        found[item["metadata"]["name"]] = {endpoint["podName"] for endpoint in status["endpoints"]}
    return found


@contextmanager
def traffic() -> Iterator[set[tuple[str, int]]]:
    """Asks every adapter in turn, at least once, and collects the failures as (adapter, status)."""
    failures, stop = set(), threading.Event()

    def ask() -> None:
        while True:
            failures.update((name, status) for name in ADAPTERS if (status := status_of(name)) != 200)
            if stop.wait(0.05):
                return

    with ThreadPoolExecutor(1) as pool:
        asking = pool.submit(ask)
        try:
            yield failures
        finally:
            stop.set()
        asking.result()


def unload_refusals(before: dict[str, set[str]], after: dict[str, set[str]]) -> set[tuple[str, int]]:
    """A Dynamo worker drops an adapter before the frontend learns of it, and answers 400 in between.

    An adapter without a holder would get a 404.
    """
    return {(name, 400) for name in ADAPTERS if before[name] - after[name]}


@pytest.mark.costly
def test_every_adapter_has_a_holder_while_copies_move(tmp_path, monkeypatch):
    with DynamoUp(tmp_path) as up:

        def settle(copies: int, what: str, accept=lambda pods: True) -> dict[str, set[str]]:
            found = {}

            def is_settled() -> bool:
                found.update(now := holders(up, copies) or {})
                return bool(now) and accept(set().union(*now.values()))

            up.process.wait_until(is_settled, LIMIT_SECONDS, what)
            return found

        # A worker that came later would take copies over, and their unloads would fall into the first traffic.
        up.kubectl("wait", "dm/my-lora", "--for=jsonpath={.status.readyEndpoints}=2", f"--timeout={LIMIT_SECONDS}s")
        # The store serves any bucket.
        models = [placed(name, f"s3://{name}/loras/my-lora", policy="Replicas") for name in ADAPTERS]
        up.kubectl("apply", "-f", "-", stdin="\n".join(models))
        settle(1, "one copy each")
        up.kubectl("wait", "dm", "--all", "--for=condition=Ready", f"--timeout={LIMIT_SECONDS}s")
        assert up.kubectl("get", "dm", ADAPTERS[0], "-o", "wide", "--no-headers").split()[7] == "Replicas"
        monkeypatch.setenv("DYNAMO_FRONTEND", up.frontend_url())
        up.process.wait_until(lambda: workers.served_models() >= set(ADAPTERS), LIMIT_SECONDS, "the frontend's models")
        assert "could not be checked" not in up.kubectl("get", "dm", ADAPTERS[0], "-o", "jsonpath={.status}")

        with traffic() as failures:
            up.kubectl("scale", "dm", *ADAPTERS, "--replicas=2")
            before = settle(2, "two copies each")
        assert not failures
        old_pods = set().union(*before.values())

        with traffic() as failures:
            scale = json.dumps({"spec": {"services": {"Worker": {"replicas": 3}}}})
            up.kubectl("patch", "dynamographdeployment.v1alpha1.nvidia.com/my-deployment", "--type=merge", "-p", scale)
            after = settle(2, "copies on the new worker", lambda pods: len(pods) == 3)
        assert all(after[name] & old_pods <= before[name] for name in ADAPTERS)
        assert failures <= unload_refusals(before, after)

        with traffic() as failures:
            victim = min(old_pods)
            up.kubectl("delete", "pod", victim)
            settle(2, "replacements", lambda pods: victim not in pods and len(pods) == 3)
            up.kubectl("scale", "dm", *ADAPTERS, "--replicas=1")
            final = settle(1, "one copy each again")
        # Each adapter has lost a copy. The frontend also chooses a deleted pod for a few milliseconds, and answers 503.
        on_victim = {(name, 503) for name in ADAPTERS if victim in after[name]}
        assert failures <= {(name, 400) for name in ADAPTERS} | on_victim
        up.process.wait_until(lambda: {status_of(name) for name in ADAPTERS * 3} == {200}, LIMIT_SECONDS, "answers")
        for pod in set().union(*final.values()):
            address = up.kubectl("get", "pod", pod, "-o", "jsonpath={.status.podIP}")
            assert workers.adapters_on(address) - {"my-custom-lora"} == {name for name in final if pod in final[name]}


@pytest.mark.usefixtures("installed")
def test_kube_apiserver_scales_and_validates_a_placement(cluster):
    environment = shell_environment(cluster.user("author", "system:masters", "default"))

    def kubectl(*words: str, stdin: str = "") -> str:
        done = subprocess.run(
            [PROGRAMS / "kubectl", *words], env=environment, input=stdin, text=True, capture_output=True
        )
        return done.stdout + done.stderr

    uri = "s3://bucket/adapter"
    kubectl("apply", "-f", "-", stdin=placed("scaled", uri, policy="OnDemand", maxReplicas=4))
    kubectl("apply", "-f", "-", stdin=json.dumps(model("everywhere", uri)))
    try:
        assert "scaled" in kubectl("scale", "dm/scaled", "--replicas=3")
        assert kubectl("get", "dm/scaled", "--subresource=scale", "-o", "jsonpath={.spec.replicas}") == "3"
        assert "must not exceed maxReplicas" in kubectl("scale", "dm/scaled", "--replicas=5")
        assert "needs policy Replicas or OnDemand" in kubectl("scale", "dm/everywhere", "--replicas=2")
        base = model("base", uri)
        base["spec"] |= {"modelType": "base", "placement": {}}
        assert "only when modelType is lora" in kubectl("apply", "-f", "-", stdin=json.dumps(base))
    finally:
        kubectl("delete", "dm", "scaled", "everywhere")


def test_a_crd_without_the_accepted_version_causes_no_write_loop(cluster, installed, make_stage, tmp_path):
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/dynamomodels.nvidia.com"
    versions = cluster.api.get(path)["spec"]["versions"]
    older = json.loads(json.dumps(versions))
    del older[0]["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["accepted"]
    cluster.api.patch(path, {"spec": {"versions": older}})
    try:
        stage = make_stage()
        stage.add_worker("worker-0", "10.200.4.5")
        lora = LoraModel(cluster, stage.kubelet.namespace)
        with Operator(tmp_path, installed) as operator:
            lora.create(f"file://{stage.fleet.adapter('alpha')}")
            wait_for(lambda: lora.ready(1), "one endpoint ready")
            stage.add_worker("worker-1", "10.200.4.6")  # a loop would go on while it starts
            wait_for(lambda: lora.ready(2), "two endpoints ready")
            models = cluster.api.get(f"/apis/nvidia.com/v1alpha1/namespaces/{stage.kubelet.namespace}/dynamomodels")
            assert "accepted" not in models["items"][0]["status"]
            lines = operator.process.log.read_text().splitlines()
            writes = [line for line in lines if "Successfully reconciled" in line and stage.kubelet.namespace in line]
            assert 2 <= len(writes) <= 10
            lora.delete()
            wait_for(lora.gone, "object gone")
    finally:
        cluster.api.patch(path, {"spec": {"versions": versions}})
