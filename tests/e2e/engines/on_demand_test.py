"""OnDemand adapters behind the gateway of `dynamod up`, on two real workers with 4 host slots each.

PEFT computes each adapter's answer beforehand, so a completion proves which weights answered.
"""

import contextlib
import json
import os
import random
import re
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest

from harness import engine_environment as environment
from harness import tiny_model
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD, PROGRAMS
from harness.ports import free_port
from harness.process import Process

HERE = Path(__file__).resolve().parent
BASE = "tiny"
HOST_SLOTS = 4
ADAPTERS = {"vllm": 100, "sglang": 20, "dynamo": 20}
CLIENTS = 6
# Longer than a block of the prefix cache, so that a stale block would change the answer.
PROMPT = " the quick brown fox jumps over the lazy dog" * 16 + " hello"
TOKENS = 6
ENGINE_PORT = 8100
START_SECONDS = 900

VLLM = f"""--max-loras 2 --max-cpu-loras {HOST_SLOTS} --max-lora-rank 8 --max-model-len 512 --max-num-seqs 8
    --dtype float32 --enforce-eager --num-gpu-blocks-override 256"""
SGLANG = f"""--max-loras-per-batch 3 --max-loaded-loras {HOST_SLOTS} --lora-backend torch_native --device cpu
    --attention-backend torch_native --dtype float32 --context-length 512 --max-total-tokens 4096
    --max-running-requests 4 --mem-fraction-static 0.3 --disable-overlap-schedule --skip-server-warmup --sleep-on-idle"""
LISTEN = f"--host $(POD_IP) --port {ENGINE_PORT}"
DYNAMO_IMAGE = "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1"
WORKERS = {
    "vllm": ("vllm/vllm-openai", "vllm serve", f"{{}} {LISTEN} {VLLM}"),
    "sglang": ("lmsysorg/sglang", "python3 -m sglang.launch_server", f"--model-path {{}} {LISTEN} {SGLANG}"),
    "dynamo": (DYNAMO_IMAGE, "python3 -m dynamo.vllm", f"--model {{}} {VLLM}"),
}


@dataclass
class Reference:
    directory: Path
    base_answer: str
    answers: list[str]  # of adapters/0, adapters/1, ...

    def uri(self, number: int) -> str:
        return f"file://{self.directory}/adapters/{number}"


@pytest.fixture(scope="module")
def reference(tmp_path_factory) -> Reference:
    count = max(ADAPTERS.values()) + 1  # one for the update
    return write_reference(tmp_path_factory.mktemp("reference"), count)


def write_reference(directory: Path, count: int, width: int = 1) -> Reference:
    tiny_model.write_model(directory / "model", only_words=True, width=width)
    command = [environment.ensure_peft() / "python", "-W", "ignore", HERE / "reference_answers.py"]
    subprocess.run(
        [*command, directory, str(count), PROMPT, str(TOKENS), str(width)],
        env={**os.environ, **environment.CPU},
        check=True,
    )
    base_answer, *answers = json.loads((directory / "answers.json").read_text())
    return Reference(directory, base_answer, answers)


def graph(kind: str, model: Path) -> dict:
    image, command, arguments = WORKERS[kind]
    container = {
        "name": "main",
        "image": image,
        "command": command.split(),
        "args": [*arguments.format(model).split(), "--served-model-name", BASE],
        "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
    }
    worker = {"name": "Worker", "type": "worker", "replicas": 2, "modelRef": {"name": BASE}}
    components = [{**worker, "podTemplate": {"spec": {"containers": [container]}}}]
    if kind == "dynamo":
        template = {"spec": {"containers": [{"name": "main", "image": image}]}}
        components.append({"name": "Frontend", "type": "frontend", "podTemplate": template})
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": {"dynamod.dev/gateway": "true"}},
        "spec": {"components": components},
    }


def model(number: int, uri: str) -> dict:
    spec = {"modelName": f"team/a{number}", "baseModelName": BASE, "modelType": "lora", "source": {"uri": uri}}
    return {
        "apiVersion": "nvidia.com/v1alpha1",
        "kind": "DynamoModel",
        "metadata": {"name": f"a{number}"},
        "spec": {**spec, "placement": {"policy": "OnDemand"}},
    }


def image_map(kind: str, more_variables: dict) -> dict:
    variables = {**environment.CPU, "DYN_LORA_PATH": "adapters", **NO_METADATA, **more_variables}
    if kind == "sglang":
        programs = environment.ensure_sglang(environment.NEWEST_SGLANG)
        variables["PYTHONPATH"] = str(HERE / "sglang_cpu")
    else:
        programs = environment.ensure_vllm(environment.NEWEST_VLLM if kind == "vllm" else environment.VLLM)
        variables["PYTHONPATH"] = str(environment.ensure_correction())
    engine = {"pattern": WORKERS[kind][0] + "*", "virtualenv": str(programs.parent), "env": variables}
    return {"images": [engine, {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)], "env": variables}]}


class BrokenStream(Exception):
    """The stream ended with an error event."""


class Fleet:
    def __init__(self, kind: str, reference: Reference, directory: Path, count: int, edit_worker=None, variables=None):
        self.directory = directory
        objects = [graph(kind, reference.directory / "model")]
        if edit_worker:
            edit_worker(objects[0]["spec"]["components"][0])
        objects += [model(number, reference.uri(number)) for number in range(count)]
        (directory / "objects.yaml").write_text("\n---\n".join(map(json.dumps, objects)))
        (directory / "images.yaml").write_text(json.dumps(image_map(kind, variables or {})))
        flags = ["--data-dir=data", f"--port={free_port()}", "--image-map=images.yaml", "-f", "objects.yaml"]
        self.up = Process("up", [DYNAMOD, "up", *flags], directory / "up.log", folder=directory)
        self.url = ""
        self.loads: Counter[str] = Counter()

    def wait_ready(self, count: int) -> None:
        self.up.wait_until(lambda: f"dynamomodel/a{count - 1} applied" in self.up.log.read_text(), 120, "the objects")
        self.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "dgd/fleet")
        self.wait_for(lambda: all(map(is_ready, self.get("dynamomodels"))), "ready models")
        gateway = next(pod for pod in self.get("pods") if pod["metadata"]["name"].startswith("fleet-gateway"))
        self.url = f"http://{gateway['status']['podIP']}:8000"

    def wait_for(self, condition, what: str) -> None:
        self.up.wait_until(lambda: condition() or time.sleep(1), 300, what)

    def kubectl(self, *words: str) -> str:
        command = [PROGRAMS / "kubectl", "--kubeconfig", self.directory / "data" / "kubeconfig", *words]
        done = subprocess.run(command, text=True, capture_output=True)
        assert done.returncode == 0, f"{done.stdout}{done.stderr}{self.up.log_tail()}"
        return done.stdout

    def get(self, *words: str) -> list[dict]:
        return json.loads(self.kubectl("get", *words, "-o", "json"))["items"]

    def worker_addresses(self) -> list[str]:
        return [pod["status"]["podIP"] for pod in self.get("pods", "-l", "nvidia.com/dynamo-component-type=worker")]

    def ask(self, name: str, stream: bool = False) -> str:
        body = {"model": name, "prompt": PROMPT, "max_tokens": TOKENS, "temperature": 0, "stream": stream}
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/v1/completions", json.dumps(body).encode(), headers)
        try:
            with urllib.request.urlopen(request, timeout=600) as answer:
                self.loads[answer.headers["x-dynamod-load"]] += 1
                if stream:
                    parts = [json.loads(line[6:]) for line in answer if line.startswith(b"data: {")]
                else:
                    parts = [json.load(answer)]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{name}: {error.code} {error.read().decode()}") from None
        if "error" in parts[-1]:
            raise BrokenStream(parts[-1])
        assert {part["model"] for part in parts} == {name}
        return "".join(choice["text"] for part in parts for choice in part["choices"]).strip()


def is_ready(model: dict) -> bool:
    conditions = model.get("status", {}).get("conditions", [])
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def get_json(url: str) -> dict:
    with urllib.request.urlopen(url, timeout=60) as answer:
        return json.load(answer)


def kill_engine(address: str) -> None:
    """Of the pod with this address. The network namespace is the suite's own, so its listeners are that pod's."""
    listeners = subprocess.check_output(["ss", "-Hltnp", "src", address], text=True)
    pids = {int(pid) for name, pid in re.findall(r'\("([^"]+)",pid=(\d+)', listeners) if name != DYNAMOD.name}
    assert pids, listeners
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


class Traffic:
    """Concurrent requests in random order, half of them streamed."""

    def __init__(self, fleet: Fleet, reference: Reference, count: int):
        self.fleet = fleet
        self.expected = {f"team/a{number}": {reference.answers[number]} for number in range(count)}
        self.chance = random.Random(1)
        self.answered = 0
        self.broken: list[BrokenStream] = []

    def run(self, names: list[str], midway=None) -> None:
        """Calls `midway` when a quarter of the requests are answered."""
        self.chance.shuffle(names)
        quarter = threading.Event()
        with ThreadPoolExecutor(CLIENTS) as pool:
            futures = [pool.submit(self.check, name, self.chance.random() < 0.5) for name in names]
            futures[len(futures) // 4].add_done_callback(lambda _: quarter.set())
            quarter.wait()
            if midway:
                midway()
            for future in futures:
                future.result()

    def check(self, name: str, stream: bool) -> None:
        try:
            assert self.fleet.ask(name, stream) in self.expected[name], name
            self.answered += 1
        except BrokenStream as error:
            self.broken.append(error)


@pytest.mark.parametrize("kind", ADAPTERS)
def test_every_answer_is_from_the_requested_adapter(kind, reference, tmp_path):
    fleet = Fleet(kind, reference, tmp_path, ADAPTERS[kind])
    try:
        fleet.wait_ready(ADAPTERS[kind])
        check(fleet, reference, ADAPTERS[kind])
    finally:
        fleet.up.stop(START_SECONDS)  # an engine that is still starting takes its whole grace period


def check(fleet: Fleet, reference: Reference, count: int) -> None:
    traffic = Traffic(fleet, reference, count)
    names = list(traffic.expected)
    versions = [model["metadata"]["resourceVersion"] for model in fleet.get("dynamomodels")]

    # Evictions: the second request for a name mostly finds its copy gone.
    traffic.run(names * 2)
    assert fleet.loads["fetch"] >= count and fleet.loads["disk"] > 0, fleet.loads
    for address in fleet.worker_addresses():
        assert 0 < len(get_json(f"http://{address}:9090/v1/loras")["resident"]) <= HOST_SLOTS
    assert [model["metadata"]["resourceVersion"] for model in fleet.get("dynamomodels")] == versions

    traffic.expected[BASE] = {reference.base_answer}
    traffic.run([BASE] * 20 + names[:20])

    # An update: either version while it lasts, then the new one only.
    updated, new_answer = "team/a0", reference.answers[-1]
    patch = json.dumps({"spec": {"source": {"uri": reference.uri(len(reference.answers) - 1)}}})
    traffic.expected[updated].add(new_answer)
    traffic.run([updated] * 30 + names[:20], lambda: fleet.kubectl("patch", "dm/a0", "--type=merge", "-p", patch))
    fleet.wait_for(lambda: fleet.ask(updated) == new_answer, "the new version")
    traffic.expected[updated] = {new_answer}
    traffic.run([updated] * 20 + names[:20])
    assert not traffic.broken

    # A killed worker: only streams that it had begun end, each with an error event.
    victim = fleet.worker_addresses()[0]
    traffic.run(names + names[:20], lambda: kill_engine(victim))
    assert len(traffic.broken) <= CLIENTS
    print(f"{traffic.answered} right answers, {len(traffic.broken)} broken streams, loads: {dict(fleet.loads)}")
