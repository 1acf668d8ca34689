"""Graphs as Dynamo's operator leaves them are taken over, and dynamod is upgraded: no pod is made anew."""

import json
import subprocess

import pytest

from conftest import shell_environment, wait_for
from harness.kubelet import Kubelet
from harness.operator import Operator
from harness.paths import REPOSITORY
from stock_test import documents

_TESTDATA = REPOSITORY / "src" / "controllers" / "graph" / "testdata"
_NAMESPACE = "demo"  # of the committed objects
_GRAPHS = {"lora": "54838f73", "disagg": "b85a12d1", "mocker": "7fa1a258"}  # and the hash of their workers
_OWN = "vllm-agg"  # one that dynamod has made itself


@pytest.mark.costly
def test_no_pod_is_made_anew(cluster, without_webhooks, tmp_path):
    stage = Stage(cluster)
    for graph, worker_hash in _GRAPHS.items():
        stage.leave_graph(graph, worker_hash)
    wait_for(lambda: len(stage.pods()) == 8, "the pods of all three graphs", 300)
    theirs = stage.pods()

    with Operator(tmp_path, without_webhooks, name="first"):
        wait_for(lambda: all(stage.source(deployment) for deployment in stage.deployments()), "all Deployments taken over", 300)
        stage.kubectl("apply", "-f", str(_TESTDATA / "stock" / _OWN / "v1beta1.yaml"))
        wait_for(lambda: len(stage.pods()) == 10, "the pods of our own graph", 300)
    before = stage.pods()
    assert theirs.items() <= before.items()

    # As a version would do that gives each pod one variable more.
    stage.kubectl("delete", "events", "--all")
    with Operator(tmp_path, without_webhooks, "--nats-server=nats://new:4222", name="second"):
        wait_for(lambda: stage.outdated() == {*_GRAPHS, _OWN}, "every graph told that its rendering is outdated", 300)
        assert stage.pods() == before

        # What a user changes comes with it.
        stage.kubectl("patch", "dynamographdeployment", "mocker", "--type=merge", "-p",
                      '{"spec": {"restart": {"id": "1", "strategy": {"type": "Parallel"}}}}')
        wait_for(lambda: "nats://new:4222" in json.dumps(stage.deployments("mocker")), "pods of the new version", 300)
        stage.kubectl("delete", "dynamographdeployments", "--all", "--timeout=300s")
        wait_for(lambda: not stage.deployments() and not stage.pods(), "nothing left", 300)


class Stage:
    def __init__(self, cluster):
        self._api = cluster.api
        self._environment = shell_environment(cluster.user("author", "system:masters", _NAMESPACE))
        Kubelet(cluster.api, _NAMESPACE).prepare()

    def kubectl(self, *words: str) -> str:
        return subprocess.run(["kubectl", *words], env=self._environment, text=True, stdout=subprocess.PIPE, check=True).stdout

    def leave_graph(self, name: str, worker_hash: str) -> None:
        """The graph and its objects, each as Dynamo's operator creates it, with its owner."""
        graph = self._create(_TESTDATA / f"{name}.yaml", lambda item: item["metadata"].update(
            finalizers=["nvidia.com/finalizer"],
            annotations={"nvidia.com/workload-provider": "component", "nvidia.com/dynamo-operator-origin-version": "1.5.0",
                         "nvidia.com/current-worker-hash-v2": worker_hash}))[0]
        self.kubectl("patch", "dynamographdeployment", name, "--subresource=status", "--type=merge", "-p",
                     '{"status": {"state": "pending", "observedGeneration": %d}}' % graph["metadata"]["generation"])
        components: dict[str, dict] = {}

        def own(item: dict) -> None:
            """A component's Deployment and Service are its own, and the model's Service is the worker's."""
            owner = components.get(item["metadata"]["name"], graph)
            if item["metadata"]["name"].startswith("dynamo-model-"):
                owner = components[f"{name}-vllmworker-{worker_hash}"]
            item["metadata"]["ownerReferences"] = [{
                "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
                "uid": owner["metadata"]["uid"], "controller": True, "blockOwnerDeletion": True}]

        for item in self._create(_TESTDATA / "dynamo" / f"{name}.yaml", own, only="DynamoComponentDeployment"):
            components[item["metadata"]["name"]] = item
        self._create(_TESTDATA / "dynamo" / f"{name}.yaml", own, besides="DynamoComponentDeployment")

    def _create(self, path, change, only: str = "", besides: str = "") -> list[dict]:
        items = [item for item in documents(self.kubectl("create", "--dry-run=client", "--output=json", "-f", str(path)))
                 if only in ("", item["kind"]) and item["kind"] != besides]
        for item in items:
            change(item)
        done = subprocess.run(["kubectl", "create", "--field-manager=manager", "--output=json", "-f", "-"], text=True,
                              env=self._environment, input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}),
                              stdout=subprocess.PIPE, check=True)
        return list(documents(done.stdout))

    def pods(self) -> dict[str, str]:
        """uid -> name"""
        return {pod["metadata"]["uid"]: pod["metadata"]["name"]
                for pod in self._api.get(f"/api/v1/namespaces/{_NAMESPACE}/pods")["items"]}

    def deployments(self, graph: str = "") -> list[dict]:
        items = self._api.get(f"/apis/apps/v1/namespaces/{_NAMESPACE}/deployments")["items"]
        return [item for item in items if item["metadata"]["name"].startswith(graph)]

    def source(self, deployment: dict) -> str:
        return deployment["metadata"].get("annotations", {}).get("dynamod.dev/source", "")

    def outdated(self) -> set[str]:
        events = self._api.get(f"/apis/events.k8s.io/v1/namespaces/{_NAMESPACE}/events")["items"]
        return {event["regarding"]["name"] for event in events if event["reason"] == "RenderingOutdated"}
