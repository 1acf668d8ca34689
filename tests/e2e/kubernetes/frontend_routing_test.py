"""Dynamo's own frontend, as the operator renders it, while only some workers hold the adapters."""

import json
import time
from collections import Counter

import pytest

from harness import workers
from harness.dynamo_up import STORE, DynamoUp

ADAPTERS = [f"adapter-{number}" for number in range(8)]
LIMIT_SECONDS = 300
TRAFFIC_SECONDS = 7  # the frontend's allocation runs every 3 s
ROUNDS_MIN = 15


def model(name: str, uri: str) -> dict:
    spec = {"modelName": name, "baseModelName": workers.BASE_MODEL, "modelType": "lora", "source": {"uri": uri}}
    return {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": spec}


def status_of(adapter: str) -> int:
    question = {"model": adapter, "messages": [{"role": "user", "content": "hello"}], "max_tokens": 1}
    return workers.call("POST", f"{workers.frontend_url()}/v1/chat/completions", question)[0]


def generating_workers() -> int:
    instances = json.loads(workers.call("GET", f"{workers.frontend_url()}/health")[1])["instances"]
    return sum(instance["endpoint"] == "generate" for instance in instances)


@pytest.mark.costly
def test_no_request_fails_during_a_scale_up(tmp_path, monkeypatch):
    with DynamoUp(tmp_path) as up:
        up.kubectl("wait", "dm/my-lora", "--for=jsonpath={.status.readyEndpoints}=2", f"--timeout={LIMIT_SECONDS}s")
        # The store serves any bucket. No worker has this URI yet, and concurrent downloads would break each other.
        models = [json.dumps(model(name, "s3://shared/loras/my-lora")) for name in ADAPTERS]
        up.kubectl("apply", "-f", "-", stdin="\n".join(models))
        up.kubectl("wait", "dm", "--all", "--for=jsonpath={.status.readyEndpoints}=2", f"--timeout={LIMIT_SECONDS}s")
        log = (tmp_path / "data" / "dynamod.log").read_text().splitlines()
        results = [line for line in log if "lora=adapter-" in line]
        assert results
        assert [line for line in results if "Failed to load" in line] == []
        monkeypatch.setenv("DYNAMO_FRONTEND", up.frontend_url())
        up.process.wait_until(lambda: workers.served_models() >= set(ADAPTERS), LIMIT_SECONDS, "the frontend's models")

        # Without the store, the new workers never get the adapters.
        up.kubectl("delete", "-f", STORE, "--cascade=foreground")
        scale = json.dumps({"spec": {"services": {"Worker": {"replicas": 4}}}})
        up.kubectl("patch", "dynamographdeployment.v1alpha1.nvidia.com/my-deployment", "--type=merge", "-p", scale)
        statuses = Counter()

        def ask_each() -> None:
            statuses.update(status_of(name) for name in ADAPTERS)

        up.process.wait_until(lambda: ask_each() or generating_workers() == 4, LIMIT_SECONDS, "four workers")
        end, rounds = time.monotonic() + TRAFFIC_SECONDS, 0
        while time.monotonic() < end or rounds < ROUNDS_MIN:
            ask_each()
            rounds += 1
        assert set(statuses) == {200}, statuses
        assert up.kubectl("get", "dm", ADAPTERS[0], "-o", "jsonpath={.status.readyEndpoints}") == "2"
