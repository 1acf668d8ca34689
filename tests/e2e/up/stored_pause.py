"""A graph whose update is paused, because its new workers cannot serve a model, for the stored state of releases."""

import json
from pathlib import Path
from typing import Any

import stored_fleet
from harness.up import lora
from stored_state import BASE_MODEL, kubectl

MODEL = "wide"
NEXT_TO_STOP = "dynamod.dev/next-to-stop"
# The second flags have other base weights, and are too narrow for the model's rank of 2.
OLD_FLAGS, NEW_FLAGS = ("--max-lora-rank=8",), ("--max-lora-rank=1", "--revision=v2")


def graph(*flags: str) -> dict[str, Any]:
    main = {"name": "main", "image": "vllm/vllm-openai:v0.31.0", "args": [BASE_MODEL, *flags]}
    pod = {"metadata": {"annotations": {"dynamod.dev/agent": "inject"}}, "spec": {"containers": [main]}}
    worker = {"name": "Worker", "type": "worker", "modelRef": {"name": BASE_MODEL}, "podTemplate": pod}
    annotations = {
        "dynamod.dev/gateway": "true",
        "dynamod.dev/gateway-replicas": "1",
        "dynamod.dev/gateway-args": "--drain-delay=0s",
    }
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "held", "annotations": annotations},
        "spec": {"components": [worker]},
    }


def model() -> dict[str, Any]:
    return lora(MODEL, BASE_MODEL, f"s3://loras/{MODEL}", placement={"policy": "Replicas", "replicas": 1})


def report(data: Path) -> dict[str, Any]:
    """Returns what the graph's status says about the update."""
    status = json.loads(kubectl(data, "get", "dgd/held", "--output=jsonpath={.status}"))
    kinds = ("UpdatePaused", "BaseWeightsChanged")
    reasons = {one["type"]: one["reason"] for one in status["conditions"] if one["type"] in kinds}
    return reasons | {"pausedBy": status.get("pausedBy")}


def workers(data: Path) -> dict[str, bool]:
    """Returns whether each worker that is not stopping is marked as the next to stop."""
    pods = [pod["metadata"] for pod in stored_fleet.pods(data, "worker")]
    return {pod["name"]: NEXT_TO_STOP in pod["annotations"] for pod in pods if "deletionTimestamp" not in pod}
