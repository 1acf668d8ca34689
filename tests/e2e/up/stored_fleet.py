"""A graph with base weights, a scaling adapter and a tenant that publishes, for the stored state of releases."""

import json
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from harness.base_models import WEIGHTS, digest_of, sharded_model
from harness.mock_fleet import CHAT, Answer, chat, post
from harness.up import WAIT_SECONDS
from stored_state import BASE_MODEL, kubectl

RULE_1_FILES = sharded_model(1, shards=2, shard_bytes=100) | {"modeling.py": b"# Stored under another name.\n"}
BASE_FILES = RULE_1_FILES | {"calibration.dat": b"Only rule 2 takes this file."}
SOURCE_FILES = BASE_FILES | {"pytorch_model.bin": b"No rule takes a pickle."}
PUBLISHED = "acme/policy"
# The manifest has the first count, and the scaling adapter is set to the second.
INITIAL_WORKERS, WORKERS = 3, 2
KEY = "key-of-acme"


def mock_worker() -> dict[str, Any]:
    flags = ["--engine=mock", f"--base-model={BASE_MODEL}", "--cache-dir=adapters"]
    probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "failureThreshold": 600}
    main = {"name": "main", "image": "dynamod:old", "args": ["agent", *flags], "readinessProbe": probe}
    worker = {"name": "Worker", "type": "worker", "modelRef": {"name": BASE_MODEL}}
    return worker | {"podTemplate": {"spec": {"containers": [main]}}}


def graph(run: Path) -> dict[str, Any]:
    """Its gateway publishes from the directory `run`."""
    scaling = {"replicas": INITIAL_WORKERS, "scalingAdapter": {}}
    annotations = {
        WEIGHTS: f"base@{digest_of(BASE_FILES)}, draft@{digest_of(RULE_1_FILES)}",
        "dynamod.dev/gateway": "true",
        "dynamod.dev/gateway-replicas": "1",
        "dynamod.dev/gateway-api-keys-secret": "keys",
        "dynamod.dev/gateway-args": f"--publish-from={run} --drain-delay=0s",
    }
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": annotations},
        "spec": {"components": [mock_worker() | scaling]},
    }


def wait_until_ready(data: Path, workers: int = WORKERS) -> None:
    timeout = f"--timeout={WAIT_SECONDS}s"
    kubectl(data, "wait", f"--for=jsonpath={{.status.weights.readyWorkers}}={workers}", timeout, "dynamomodel/base")
    # Only the graph's pods, because a start may replace that of the operator.
    kubectl(data, "wait", "--for=condition=Ready", timeout, "pods", "--selector=nvidia.com/dynamo-component-type")
    kubectl(data, "wait", "--for=condition=Ready", timeout, "dynamomodels", "--all")


def pods(data: Path, component_type: str) -> list[dict[str, Any]]:
    selector = f"--selector=nvidia.com/dynamo-component-type={component_type}"
    return json.loads(kubectl(data, "get", "pods", selector, "--output=json"))["items"]


def pin(data: Path) -> dict[str, str | None]:
    weights = json.loads(kubectl(data, "get", "dynamomodel/base", "--output=jsonpath={.status.weights}") or "{}")
    return {key: weights.get(key) for key in ("revision", "digest")}


def pinned_files(data: Path) -> dict[str, Any]:
    """Returns what the status of each base model says about the choice of its files."""
    models = json.loads(kubectl(data, "get", "dynamomodels", "base", "draft", "--output=json"))["items"]
    keys = ("digest", "rule", "names", "leftOut", "missing")
    return {model["metadata"]["name"]: {key: model["status"]["weights"].get(key) for key in keys} for model in models}


def holders(data: Path) -> set[str]:
    """Returns the pods that are recorded on the volumes of base weights."""
    return {path.read_text() for path in data.glob("node/pods/*/volumes/dynamod-weights/weights-1/holds/*/pod-1")}


def call_gateway(data: Path, path: str, body: dict[str, Any]) -> Answer:
    address = pods(data, "gateway")[0]["status"]["podIP"]
    return post(HTTPConnection(address, 8000, timeout=WAIT_SECONDS), body, path, {"Authorization": f"Bearer {KEY}"})


def ask(data: Path, model: str) -> Answer:
    """Waits until the gateway is ready, and sends it a chat request."""
    gateway = ("pods", "--selector=nvidia.com/dynamo-component-type=gateway")
    kubectl(data, "wait", "--for=condition=Ready", f"--timeout={WAIT_SECONDS}s", *gateway)
    return call_gateway(data, CHAT, chat(model, max_tokens=1))
