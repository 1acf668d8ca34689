"""Multinode graphs with the real LeaderWorkerSet controller. The test reports the pods' status; nothing runs in them."""

import contextlib
import itertools
import json
import time

import pytest

from conftest import wait_for
from harness import lws
from harness.kube import STRATEGIC_PATCH, ApiError
from harness.kubelet import Kubelet
from harness.operator import Operator

pytestmark = pytest.mark.lws_controller

_numbers = itertools.count()
_READY = {
    "phase": "Running",
    "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"}],
}
_NO_IMAGE = {"containerStatuses": [{"name": "main", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]}


def template(image: str = "sglang:1", **annotations: str) -> dict:
    main = {"name": "main", "image": image, "command": ["python3", "-m", "dynamo.sglang"], "args": ["--tp", "2"]}
    return {"metadata": {"annotations": annotations}, "spec": {"containers": [main]}}


class Graph:
    """A graph with one worker, W, in a namespace of its own."""

    def __init__(self, api, name: str, **worker):
        self.api, self.name, self.namespace = api, name, f"groups-{next(_numbers)}"
        Kubelet(api, self.namespace).prepare()
        self.group = f"/apis/nvidia.com/v1beta1/namespaces/{self.namespace}"
        self.path = f"{self.group}/dynamographdeployments/{name}"
        self.worker = {"name": "W", "type": "worker", "multinode": {"nodeCount": 2}, "podTemplate": template()} | worker
        graph = {"apiVersion": "nvidia.com/v1beta1", "kind": "DynamoGraphDeployment", "metadata": {"name": name}}
        api.create(f"{self.group}/dynamographdeployments", graph | {"spec": {"components": [self.worker]}})

    def change(self, **fields) -> None:
        self.worker |= fields
        self.api.patch(self.path, {"spec": {"components": [self.worker]}})

    def status(self) -> dict:
        graph = self.api.get(self.path)
        status = graph.get("status", {})
        return status if status.get("observedGeneration") == graph["metadata"]["generation"] else {}

    def sets(self) -> list[str]:
        return [item["metadata"]["name"] for item in self.api.get(lws.sets_path(self.namespace))["items"]]

    def run_pods(self) -> dict[str, str]:
        """Reports new pods as ready, unless their image is `absent`. Returns all names by UID."""
        time.sleep(0.2)
        path = f"/api/v1/namespaces/{self.namespace}/pods"
        pods = self.api.get(path)["items"]
        for pod in pods:
            if pod["status"]["phase"] == "Pending":
                status = _NO_IMAGE if pod["spec"]["containers"][0]["image"] == "absent" else _READY
                patch = {"metadata": {"uid": pod["metadata"]["uid"]}, "status": status}
                with contextlib.suppress(ApiError):  # it was replaced meanwhile
                    self.api.patch(f"{path}/{pod['metadata']['name']}/status", patch, STRATEGIC_PATCH)
        return {pod["metadata"]["uid"]: pod["metadata"]["name"] for pod in pods}

    def wait(self, condition, what: str) -> None:
        wait_for(
            lambda: condition(self.run_pods()),
            what,
            180,
            lambda: (self.run_pods(), self.api.get(self.path).get("status")),
        )

    def ready(self, count: int) -> dict[str, str]:
        self.wait(lambda pods: len(pods) == count and self.status().get("state") == "successful", f"{count} ready pods")
        return self.run_pods()

    def delete(self) -> None:
        self.api.delete(self.path)
        wait_for(lambda: not self.sets() and not self.run_pods(), "nothing is left", 180)


@pytest.fixture(scope="module", autouse=True)
def controller(cluster):
    with lws.controller(cluster):
        yield


@pytest.fixture
def operator(without_webhooks, tmp_path):
    with Operator(tmp_path, without_webhooks) as running:
        yield running


def test_groups_with_the_longest_name_scale_and_restart(cluster, operator):
    graph = Graph(cluster.api, "qwen3-0.6b-".ljust(61, "x"), scalingAdapter={})
    first = graph.ready(2)
    scale = f"{graph.group}/dynamographdeploymentscalingadapters/{graph.name}-w/scale"
    cluster.api.patch(scale, {"spec": {"replicas": 11}})
    assert first.items() <= graph.ready(22).items()
    assert graph.status()["components"]["W"]["readyReplicas"] == 11
    selector = cluster.api.get(scale)["status"]["selector"]
    assert len(cluster.api.get(f"/api/v1/namespaces/{graph.namespace}/pods", labelSelector=selector)["items"]) == 11
    cluster.api.patch(scale, {"spec": {"replicas": 2}})
    before = graph.ready(4)
    assert "rollingUpdate" not in graph.status()

    cluster.api.patch(graph.path, {"spec": {"restart": {"id": "1"}}})
    assert not before.keys() & graph.ready(4).keys()
    graph.wait(lambda _: graph.status()["restart"]["phase"] == "Completed", "the restart is complete")
    cluster.api.patch(scale, {"spec": {"replicas": 0}})
    graph.ready(0)
    graph.delete()


def test_a_failed_update_names_the_pod_and_can_be_corrected(cluster, operator):
    surge = {"nvidia.com/deployment-rolling-update-max-surge": "1"}
    graph = Graph(cluster.api, "g", podTemplate=template("absent"))
    graph.wait(lambda _: "ImagePullBackOff" in json.dumps(graph.status()), "the first pods' problem")
    graph.change(podTemplate=template())
    before = graph.ready(2)
    graph.change(podTemplate=template("absent", **surge))
    problem = "pod g-w-0-1-1: container main waits: ImagePullBackOff"
    graph.wait(lambda _: problem in json.dumps(graph.status()), "the follower's problem")
    assert before.items() <= graph.run_pods().items()
    graph.wait(lambda _: graph.status().get("rollingUpdate", {}).get("phase") == "InProgress", "the update is reported")
    graph.change(podTemplate=template("sglang:2", **surge), multinode={"nodeCount": 3})
    assert not before.keys() & graph.ready(3).keys()
    assert graph.status()["rollingUpdate"]["phase"] == "Completed"
    graph.change(podTemplate=template("sglang:3"))
    graph.ready(3)
    graph.delete()


def test_an_update_may_leave_a_map_empty(cluster, operator):
    def with_scratch(**settings: str) -> dict:
        pods = template()
        pods["spec"]["volumes"] = [{"name": "scratch", "emptyDir": settings}]
        return pods

    graph = Graph(cluster.api, "g", podTemplate=with_scratch(sizeLimit="7Gi"))
    for pods, absent in ((with_scratch(), "7Gi"), (template(), "scratch")):
        before = graph.ready(2)
        graph.change(podTemplate=pods)
        assert not before.keys() & graph.ready(2).keys()
        assert absent not in json.dumps(cluster.api.get(f"{lws.sets_path(graph.namespace)}/g-w-0")["spec"])
    graph.delete()


def test_a_component_moves_between_a_deployment_and_groups(cluster, operator):
    graph = Graph(cluster.api, "g", multinode=None)
    graph.ready(1)
    graph.change(multinode={"nodeCount": 3})
    assert sorted(graph.ready(3).values()) == ["g-w-0-0", "g-w-0-0-1", "g-w-0-0-2"]
    graph.change(multinode=None)
    graph.ready(1)
    assert graph.sets() == []
    assert graph.status()["components"]["W"]["componentKind"] == "Deployment"
    graph.delete()


def test_the_groups_of_dynamos_operator_keep_their_pods(cluster, without_webhooks, tmp_path):
    api = cluster.api
    graph = Graph(api, "g" * 37, replicas=2)
    name = f"{graph.name}-w-54838f73"  # its sets have 50 characters, which dynamod itself would shorten
    labels = {"nvidia.com/dynamo-component": "W", "nvidia.com/dynamo-graph-deployment-name": graph.name}

    def leave(version: str, kind: str, name: str, owner: dict, spec: dict) -> dict:
        reference = {key: (owner | owner["metadata"])[key] for key in ("apiVersion", "kind", "name", "uid")}
        metadata = {"name": name, "labels": labels, "ownerReferences": [reference | {"controller": True}]}
        item = {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}
        path = f"/apis/{version}/namespaces/{graph.namespace}/{kind.lower()}s"
        return api.call("POST", path, item, query={"fieldManager": "manager"})

    stored = api.patch(f"{graph.path}/status", {"status": {"state": "pending", "observedGeneration": 1}})
    component = leave("nvidia.com/v1beta1", "DynamoComponentDeployment", name, stored, graph.worker)
    pods = {
        f"{role}Template": template() | {"metadata": {"labels": labels | {"role": role, "theirs": "yes"}}}
        for role in ("leader", "worker")
    }
    for index in (0, 1):  # older operators made one set for each replica
        spec = {"replicas": 1, "startupPolicy": "LeaderCreated", "leaderWorkerTemplate": {"size": 2, **pods}}
        leave(lws.API_VERSION, "LeaderWorkerSet", f"{name}-{index}", component, spec)
    graph.wait(lambda pods: len(pods) == 4, "their pods")
    kept = {uid for uid, pod in graph.run_pods().items() if pod.startswith(f"{name}-0-")}

    with Operator(tmp_path, without_webhooks):
        assert len(kept & graph.ready(4).keys()) == 2
        assert graph.sets() == [f"{name}-0"]
        api.patch(graph.path, {"spec": {"restart": {"id": "1"}}})
        assert not kept & graph.ready(4).keys()
        assert "theirs" not in json.dumps(api.get(f"{lws.sets_path(graph.namespace)}/{name}-0")["spec"])
        graph.delete()
