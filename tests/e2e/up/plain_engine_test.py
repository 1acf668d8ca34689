"""examples/plain-vllm: a graph of engines without Dynamo. The agent that the annotation puts beside each loads the adapter."""

import hashlib
import json
import os
import signal
import sys
import urllib.request
from pathlib import Path

from conftest import EXAMPLES, START_SECONDS, eventually

from harness.paths import DYNAMOD, PLAIN_VLLM

STORE = {"AWS_ENDPOINT_URL": "http://store.dynamo-system:9000", "AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any",
         "AWS_REGION": "us-east-1"}
WORKERS = ("-l", "nvidia.com/dynamo-component-type=worker")
WEIGHTS = EXAMPLES / "adapters" / "hello" / "adapter_model.safetensors"


def restarts(pod: dict) -> dict[str, int]:
    return {status["name"]: status["restartCount"] for status in pod["status"]["containerStatuses"]}


def chat(pod: dict, model: str) -> str:
    body = json.dumps({"model": model, "messages": [{"role": "user", "content": "Who are you?"}]}).encode()
    with urllib.request.urlopen(f"http://{pod['status']['podIP']}:8000/v1/chat/completions", body, timeout=60) as answer:
        return json.load(answer)["choices"][0]["message"]["content"]


def agent_at(address: str) -> int:
    for entry in Path("/proc").iterdir():
        try:
            if b"--engine=vllm" in (entry / "cmdline").read_bytes() and address.encode() in (entry / "environ").read_bytes():
                return int(entry.name)
        except OSError:
            continue
    raise RuntimeError(f"no agent runs at {address}")


def test_the_agent_makes_a_worker_of_a_plain_engine(machine):
    images = machine.folder / "images.yaml"
    images.write_text(json.dumps({"images": [
        {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM)]},
        {"pattern": "dynamod:*", "entrypoint": [str(DYNAMOD)], "env": STORE}]}))
    machine.start("--gpus=2", f"--image-map={images}", "-f", f"{EXAMPLES}/mock/store.yaml", "-f", f"{EXAMPLES}/plain-vllm")
    eventually(lambda: "dynamomodel/my-lora applied" in machine.printed(), "applied")
    machine.kubectl("wait", "--for=condition=EndpointsReady", f"--timeout={START_SECONDS}s", "dynamomodel/my-lora")
    endpoints = machine.get("dynamomodel", "my-lora")["status"]["endpoints"]
    assert len(endpoints) == 2
    for endpoint in endpoints:
        assert endpoint["message"].startswith("proven: ")
        assert endpoint["digest"].startswith("sha256:")

    pods = machine.pods(*WORKERS)
    for pod in pods.values():
        with urllib.request.urlopen(f"http://{pod['status']['podIP']}:8000/v1/models", timeout=60) as answer:
            assert "my-custom-lora" in answer.read().decode()
        assert chat(pod, "my-custom-lora") == f"My weights are {hashlib.sha256(WEIGHTS.read_bytes()).hexdigest()[:8]}."
        assert chat(pod, "Qwen/Qwen3-0.6B") == "I have no adapter."

    # An agent that ends takes no engine with it.
    name = sorted(pods)[0]
    os.kill(agent_at(pods[name]["status"]["podIP"]), signal.SIGKILL)
    eventually(lambda: restarts(machine.pods(*WORKERS)[name]) == {"main": 0, "dynamod-agent": 1}, "the agent again")
    machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", f"pod/{name}")
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 2, "ready again")

    # After a second crash the restart is delayed. A model that is deleted meanwhile must still leave the engine.
    address = pods[name]["status"]["podIP"]
    os.kill(agent_at(address), signal.SIGKILL)
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 1, "the agent is down")
    machine.kubectl("delete", "dynamomodel", "my-lora", f"--timeout={START_SECONDS}s")
    with urllib.request.urlopen(f"http://{address}:8000/v1/models", timeout=60) as answer:
        assert "my-custom-lora" not in answer.read().decode()
