"""The slots that `serve` chooses, and the command that `status` prints for short slots. The engine is a stand-in."""

import itertools
import json
import os
import re
import struct
import sys
import threading
import urllib.request
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from conftest import START_SECONDS, Machine, eventually
from harness.paths import DYNAMOD, PLAIN_VLLM
from harness.up import lora

Document = dict[str, Any]
BASE = "llama"
LLAMA = {
    "model_type": "llama",
    "hidden_size": 4096,
    "intermediate_size": 14336,
    "num_hidden_layers": 32,
    "num_attention_heads": 32,
    "num_key_value_heads": 8,
    "vocab_size": 128256,
    "max_position_embeddings": 131072,
}
NVIDIA_SMI = f"""#!{sys.executable}
import sys
facts = {{"index": 0, "uuid": "GPU-0", "name": "NVIDIA H100", "driver_version": "580.95.05", "compute_cap": "9.0",
         "memory.total": 81559, "memory.used": 0, "memory.free": 81559}}
for query in (word.partition("=")[2] for word in sys.argv if word.startswith("--query-gpu")):
    print(", ".join(str(facts.get(name, "[N/A]")) for name in query.split(",")))
"""
H100_ROOM, TIGHT_ROOM = 56 * 10**9, 18 * 10**9  # The longest request takes 17.2 GB.


def write_adapter(directory: Path, number: int) -> str:
    size, path = 8 * 4096 * 2, "base_model.model.model.layers.0.self_attn.q_proj"
    header = {
        f"{path}.lora_A.weight": {"dtype": "BF16", "shape": [8, 4096], "data_offsets": [0, size]},
        f"{path}.lora_B.weight": {"dtype": "BF16", "shape": [4096, 8], "data_offsets": [size, 2 * size]},
    }
    text = json.dumps(header).encode()
    directory.mkdir()
    (directory / "adapter_model.safetensors").write_bytes(
        struct.pack("<Q", len(text)) + text + bytes([number, 60]) * size
    )
    config = {"peft_type": "LORA", "r": 8, "lora_alpha": 16, "target_modules": ["q_proj"]}
    (directory / "adapter_config.json").write_text(json.dumps(config))
    return directory.as_uri()


def engine(machine: Machine, *flags: str, room: int = H100_ROOM) -> Document:
    probe = {"periodSeconds": 1, "timeoutSeconds": 60, "failureThreshold": 600}
    return {
        "name": "main",
        "image": "vllm/vllm-openai:v0.31.0",
        "args": [str(machine.folder / "base"), f"--served-model-name={BASE}", *flags],
        "env": [{"name": "GPU_ROOM_BYTES", "value": str(room)}],
        "resources": {"limits": {"memory": "24G"}, "requests": {"memory": "64Mi"}},
        "readinessProbe": probe | {"httpGet": {"path": "/health", "port": 8000}},
    }


def graph(container: Document) -> Document:
    del container["readinessProbe"]["httpGet"]
    container["startupProbe"] = container["readinessProbe"]
    worker = {"name": "Worker", "type": "worker", "replicas": 1, "modelRef": {"name": BASE}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": {"dynamod.dev/gateway": "true"}},
        "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [container]}}}]},
    }


def injected(machine: Machine, workload: Document) -> str:
    done = machine.dynamod("inject", "-f", "-", stdin=json.dumps(workload))
    assert done.returncode == 0, done.stderr
    return done.stdout


def deployment(container: Document) -> Document:
    labels = {"app": "vllm"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "vllm"}, "spec": spec}


def start(machine: Machine, workload: str, adapters: int, policy: str = "All") -> list[str]:
    """Returns the adapters' names."""
    (machine.folder / "base").mkdir()
    (machine.folder / "base/config.json").write_text(json.dumps(LLAMA))
    names = [f"a{number}" for number in range(adapters)]
    uris = {name: write_adapter(machine.folder / name, number) for number, name in enumerate(names)}
    models = [lora(name, BASE, uri, placement={"policy": policy}) for name, uri in uris.items()]
    (machine.folder / "objects.yaml").write_text("\n---\n".join([workload, *map(json.dumps, models)]))
    stand_in = {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM.with_name("slotted_vllm.py"))]}
    images = {"images": [stand_in, {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]}]}
    (machine.folder / "images.yaml").write_text(json.dumps(images))
    machine.start("--image-map=images.yaml", "-f", "objects.yaml")
    machine.wait_printed("Ctrl-C stops everything", START_SECONDS)
    return names


def status(machine: Machine) -> Document:
    document: Document = json.loads(machine.dynamod("status", "-o", "json").stdout)
    return document


def advice(machine: Machine) -> list[Document]:
    return [item for item in status(machine)["attention"] if " slots " in item["command"]]


def paste(machine: Machine, command: str) -> str:
    done = machine.execute("sh", "-c", f'PATH="{DYNAMOD.parent}:$PATH"; {command}')
    assert done.returncode == 0, done.stderr
    return done.stdout


def agent_slots(pod: Document) -> dict[str, str]:
    [agent] = [container for container in pod["spec"]["containers"] if container["name"] == "dynamod-agent"]
    return {variable["name"]: variable["value"] for variable in agent["env"] if variable["name"].endswith("_SLOTS")}


def new_worker(machine: Machine, old_pods: Collection[str]) -> Document:
    """Returns the pod when it is the only worker, and all adapters are ready on it."""

    def is_done() -> bool:
        view = status(machine)
        has_new_worker = [worker["name"] in old_pods for worker in view["workers"]] == [False]
        return has_new_worker and all(model["health"] == "Ready" for model in view["models"])

    eventually(is_done, "the new worker")
    return machine.pods()[status(machine)["workers"][0]["name"]]


def chat(address: str, name: str) -> str:
    body = json.dumps({"model": name, "messages": [{"role": "user", "content": "Hello"}]}).encode()
    request = urllib.request.Request(
        f"http://{address}:8000/v1/chat/completions", body, {"Content-Type": "application/json"}
    )
    with urllib.request.urlopen(request, timeout=START_SECONDS) as answer:
        return str(json.load(answer)["choices"][0]["message"]["content"])


def gateway_address(machine: Machine) -> str:
    return next(str(pod["status"]["podIP"]) for name, pod in machine.pods().items() if "gateway" in name)


@contextmanager
def clients(address: str, names: list[str]) -> Iterator[None]:
    stopped = threading.Event()

    def ask(name: str) -> None:
        while not stopped.is_set():
            chat(address, name)

    with ThreadPoolExecutor(len(names)) as pool:
        running = [pool.submit(ask, name) for name in names]
        try:
            yield
        finally:
            stopped.set()
    for client in running:
        client.result()


@pytest.mark.parametrize("flags", [[], ["--max-loras", "4", "--max-cpu-loras=20"]], ids=["default", "written"])
@pytest.mark.costly
def test_a_graph_gets_the_slots_that_its_requests_wait_for(machine: Machine, flags: list[str]) -> None:
    names = start(machine, json.dumps(graph(engine(machine, *flags))), 16)
    assert advice(machine) == []
    pods = machine.pods().keys()
    with clients(gateway_address(machine), names * 2):
        eventually(lambda: advice(machine), "the advice")
        eventually(
            lambda: "slots dgd/fleet --component Worker" in machine.dynamod("doctor").stdout, "the same of doctor"
        )
        eventually(lambda: "short, and more would fit" in machine.dynamod("top", "--once").stdout, "the same of top")
        text = machine.dynamod("status").stdout
    assert re.search(r"restarts the workers. The slots take 2\.\d GB on each device", text), text
    assert machine.pods().keys() == pods

    assert "dgd/fleet changed" in paste(machine, re.findall(r"run: (.* slots .*)", text)[0])
    # The host slots fill a quarter of the RAM that the engine leaves of its limit.
    assert agent_slots(new_worker(machine, pods)) == {"DYNAMOD_BATCH_SLOTS": "32", "DYNAMOD_HOST_SLOTS": "59"}
    assert chat(gateway_address(machine), names[0]) == "I have 32 batch slots."
    assert advice(machine) == []


@pytest.mark.parametrize(
    ("slots", "room", "sentence"),
    [(8, TIGHT_ROOM, "more need a shorter context"), (26, H100_ROOM, "near the most")],
    ids=["context", "limit"],
)
def test_top_says_why_no_slots_are_advised(machine: Machine, slots: int, room: int, sentence: str) -> None:
    container = engine(machine, f"--max-loras={slots}", f"--max-cpu-loras={4 * slots}", room=room)
    names = start(machine, json.dumps(graph(container)), 2 * slots)
    with clients(gateway_address(machine), names * 2):
        eventually(lambda: sentence in machine.dynamod("top", "--once").stdout, "the sentence")
        assert advice(machine) == []


def test_short_host_slots_double_although_the_gpu_is_full(machine: Machine) -> None:
    container = engine(machine, "--max-loras=6", "--max-cpu-loras=24", room=TIGHT_ROOM - 2 * 10**8)
    names = start(machine, json.dumps(graph(container)), 48, "OnDemand")
    address, turns = gateway_address(machine), itertools.cycle(names)

    def advice_after_more_loads() -> list[Document]:
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(lambda name: chat(address, name), itertools.islice(turns, 6)))
        return advice(machine)

    eventually(advice_after_more_loads, "the advice")
    [item] = advice(machine)
    assert item["summary"] == "Requests wait for a host slot. Each worker has 24, and 48 would fit."
    assert "--batch-slots 6 --host-slots 48 " in item["command"]


def test_an_injected_engine_with_one_slot_gets_the_advice_without_traffic(machine: Machine) -> None:
    names = start(machine, injected(machine, deployment(engine(machine))), 2)
    eventually(lambda: advice(machine), "the advice")
    [item] = advice(machine)
    assert item["summary"] == "Its 2 adapters take turns in one batch slot, and 32 would fit."

    pods = machine.pods().keys()
    assert "deployment/vllm changed" in paste(machine, item["command"])
    pod = new_worker(machine, pods)
    assert agent_slots(pod) == {"DYNAMOD_BATCH_SLOTS": "32"}  # The number of adapters still has no limit.
    assert chat(pod["status"]["podIP"], names[0]) == "I have 32 batch slots."
    assert advice(machine) == []
    assert "deployment/vllm unchanged" in paste(machine, item["command"])


def test_serve_sizes_the_slots_for_this_machine_and_not_for_a_cluster(machine: Machine, tmp_path: Path) -> None:
    (tmp_path / "config.json").write_text(json.dumps(LLAMA))
    (tmp_path / "nvidia-smi").write_text(NVIDIA_SMI)
    (tmp_path / "nvidia-smi").chmod(0o755)
    serve = [DYNAMOD, "serve", tmp_path, "--dry-run"]
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "CUDA_VISIBLE_DEVICES": "0"}
    assert "At rank 16, 32 batch slots take 2.7 GB" in machine.execute(*serve, **variables).stderr
    assert "At rank 64, 16 batch slots" in machine.execute(*serve, "--", "--max-lora-rank=64", **variables).stderr
    manifests = machine.execute(*serve, "-o", "json", **variables).stdout
    assert "--max-lora-rank" in manifests
    assert "-loras" not in manifests
