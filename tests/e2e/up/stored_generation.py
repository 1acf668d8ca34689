"""A graph of prefill and decode workers in the middle of an update, for the stored state of releases."""

import json
from pathlib import Path
from typing import Any

from stored_state import BASE_MODEL, kubectl

SUFFIX, RELEASED_PODS = "dynamod.dev/worker-suffix", "dynamod.dev/released-pods"
AWAITS_GENERATIONS = "dynamod.dev/awaits-generations"
ROLES = ("prefill", "decode")
_IMAGE = "example.test/vllm-runtime:1.6.1"


def graph(context_length: int) -> dict[str, Any]:
    def component(role: str, replicas: int, **container: list[str]) -> dict[str, Any]:
        pod = {"containers": [{"name": "main", "image": _IMAGE, **container}]}
        return {"name": role, "type": role, "replicas": replicas, "podTemplate": {"spec": pod}}

    command = ["python3", "-m", "dynamo.vllm"]
    flags = ["--model", BASE_MODEL, "--max-model-len", str(context_length), "--disaggregation-mode"]
    components = [component(role, 4, command=command, args=[*flags, role]) for role in ROLES]
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "pairs"},
        "spec": {"backendFramework": "vllm", "components": [component("frontend", 1), *components]},
    }


def awaiting_graph(*command: str) -> dict[str, Any]:
    """Returns a graph that can have generations only if its worker's command is one of Dynamo's own."""
    pod = {"containers": [{"name": "main", "image": _IMAGE, "command": command, "args": ["--model", BASE_MODEL]}]}
    awaiting = graph(context_length=1024) | {"metadata": {"name": "awaiting"}}
    awaiting["spec"]["components"][1:] = [{"name": "worker", "type": "worker", "podTemplate": {"spec": pod}}]
    return awaiting


def awaiting_annotations(data: Path) -> dict[str, str]:
    get = ("get", "dynamocomponentdeployment/awaiting-worker", "--ignore-not-found")
    return json.loads(kubectl(data, *get, "--output=jsonpath={.metadata.annotations}") or "{}")


def workers(data: Path) -> dict[str, Any]:
    """Returns the generation's annotations and the Deployment's spec of each role that has a Deployment."""
    items = json.loads(kubectl(data, "get", "dynamocomponentdeployments,deployments", "--output=json"))["items"]
    specs = {item["metadata"]["name"]: item["spec"] for item in items if item["kind"] == "Deployment"}
    found = {}
    for item in items:
        name, role = item["metadata"]["name"], item["spec"].get("type")
        if role in ROLES and name in specs:
            annotations = {key: item["metadata"]["annotations"].get(key) for key in (SUFFIX, RELEASED_PODS)}
            found[role] = annotations | {"spec": specs[name]}
    return found


def attach_pods(data: Path) -> None:
    """Gives the old pods an owner. No ReplicaSet exists here, and an update does not wait for a pod without one."""
    for role in ROLES:
        name = f"pairs-{role}"
        uid = kubectl(data, "get", "deployment", name, "--output=jsonpath={.metadata.uid}")
        owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": uid, "controller": True}
        patch = json.dumps({"metadata": {"ownerReferences": [owner]}})
        kubectl(data, "patch", "pod", f"old-{role}", "--type=merge", f"--patch={patch}")


def paced_roles(data: Path) -> set[str]:
    """Returns the roles whose Deployment keeps its old pods until the operator releases them."""
    return {role for role, worker in workers(data).items() if worker["spec"].get("minReadySeconds")}
