"""A graph with a gateway, with real operator, gateway and agent processes. Only the engine is a stand-in."""

import hashlib
import itertools
import json
import shlex
import shutil
import subprocess
import sys
import threading
import urllib.error
import urllib.request
from collections import Counter
from pathlib import Path

import pytest

from conftest import EXAMPLES, QUICKSTART, START_SECONDS, WORKERS, eventually
from harness.paths import DYNAMOD, PLAIN_VLLM, PROGRAMS

BASE = "org/base"
HOST_SLOTS = 3
WAIT = f"--timeout={START_SECONDS}s"


def write_adapter(directory: Path, number: int) -> str:
    """Writes an adapter with its own weights, and returns what plain_vllm.py answers with it."""
    shutil.copytree(EXAMPLES / "adapters" / "hello", directory)
    path = directory / "adapter_model.safetensors"
    weights = bytearray(path.read_bytes())
    weights[-4] = number  # the low bits of the last value
    path.write_bytes(weights)
    return f"My weights are {hashlib.sha256(weights).hexdigest()[:8]}."


def graph() -> dict:
    probe = {"periodSeconds": 1, "timeoutSeconds": 60, "failureThreshold": 600}
    main = {
        "name": "main",
        "image": "vllm/vllm-openai",
        "args": [BASE, f"--max-cpu-loras={HOST_SLOTS}"],
        "startupProbe": probe,
        "readinessProbe": probe,
    }
    worker = {"name": "Worker", "type": "worker", "replicas": 2, "modelRef": {"name": BASE}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": {"dynamod.dev/gateway": "true"}},
        "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [main]}}}]},
    }


def model(name: str, directory: Path, policy: str) -> dict:
    spec = {"modelName": name, "baseModelName": BASE, "modelType": "lora", "source": {"uri": directory.as_uri()}}
    return {
        "apiVersion": "nvidia.com/v1alpha1",
        "kind": "DynamoModel",
        "metadata": {"name": name},
        "spec": spec | {"placement": {"policy": policy}},
    }


class Service:
    """Sends each request to a ready endpoint of the gateway's Service, as kube-proxy would."""

    def __init__(self, machine):
        self.addresses: list[str] = []
        ready = '{.endpoints[?(@.conditions.ready==true)].addresses[0]}{"\\n"}'
        watch = ["get", "endpointslices", "-l", "kubernetes.io/service-name=fleet-gateway", "--watch"]
        command = [PROGRAMS / "kubectl", *watch, f"--output=jsonpath={ready}"]
        self.watch = subprocess.Popen(command, env=machine.environment(), stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self._follow, daemon=True).start()

    def _follow(self) -> None:
        for line in self.watch.stdout:
            self.addresses = line.split()

    def chat(self, name: str) -> tuple[str, str]:
        """Returns the answer or the HTTP status, and how the adapter was loaded."""
        body = json.dumps({"model": name, "messages": [{"role": "user", "content": "Who are you?"}]})
        url = f"http://{self.addresses[0]}:8000/v1/chat/completions"
        request = urllib.request.Request(url, body.encode(), {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=START_SECONDS) as response:
                answer = json.load(response)
                assert answer["model"] == name
                return answer["choices"][0]["message"]["content"], response.headers["x-dynamod-load"]
        except urllib.error.HTTPError as error:
            return f"HTTP {error.code}: {error.read().decode()}", ""


class Traffic:
    """Asks each model in its own thread until the block ends, and records the answers in order."""

    def __init__(self, service: Service, *names: str):
        self.service = service
        self.answers: dict[str, list[str]] = {name: [] for name in names}
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self._ask, args=(name,)) for name in names]

    def _ask(self, name: str) -> None:
        while not self.stopping.wait(0.02):
            try:
                self.answers[name].append(self.service.chat(name)[0])
            except Exception as error:  # It is an answer that the test does not expect.
                self.answers[name].append(repr(error))

    def __enter__(self) -> Traffic:
        for thread in self.threads:
            thread.start()
        eventually(lambda: all(self.answers.values()), "the first answers")
        return self

    def __exit__(self, *_) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def changes(self, name: str) -> list[str]:
        return [answer for answer, _ in itertools.groupby(self.answers[name])]


def engine_adapters(machine) -> list[list[str]]:
    """Returns what each engine itself holds."""
    held = []
    for pod in machine.pods(*WORKERS).values():
        with urllib.request.urlopen(f"http://{pod['status']['podIP']}:8000/v1/models", timeout=60) as response:
            held.append([entry["root"] for entry in json.load(response)["data"] if entry["parent"]])
    return held


@pytest.fixture
def fleet(machine):
    """Yields the Service and the answer of each adapter directory. The model `kept` has one copy."""
    names = ["kept", "next", *(f"a{number}" for number in range(8))]
    answers = {name: write_adapter(machine.folder / name, number) for number, name in enumerate(names)}
    objects = [graph(), *(model(name, machine.folder / name, "OnDemand") for name in names[2:])]
    (machine.folder / "objects.json").write_text("\n".join(map(json.dumps, objects)))
    engine = {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM)]}
    images = {"images": [engine, {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]}]}
    (machine.folder / "images.yaml").write_text(json.dumps(images))
    machine.start("--image-map=images.yaml", "-f", "objects.json")
    eventually(lambda: "Ctrl-C stops everything" in machine.printed(), "everything ready")
    # A copy that is placed before the second worker is ready may move there, seconds after the model is ready.
    (machine.folder / "kept.json").write_text(json.dumps(model("kept", machine.folder / "kept", "Replicas")))
    machine.kubectl("apply", "-f", machine.folder / "kept.json")
    machine.kubectl("wait", "--for=condition=Ready", WAIT, "dynamomodel/kept")
    service = Service(machine)
    try:
        eventually(lambda: service.addresses and service.chat("kept")[0] == answers["kept"], "the first answer")
        yield service, answers
    finally:
        service.watch.terminate()
        service.watch.wait()


def test_adapters_are_loaded_evicted_updated_and_deleted_under_traffic(machine, fleet):
    service, answers = fleet
    assert service.chat(BASE)[0] == "I have no adapter."
    assert service.chat("a0") in {(answers["a0"], "fetch"), (answers["a0"], "disk")}
    assert service.chat("a0") == (answers["a0"], "hit")

    # Eight adapters do not fit into the five free slots.
    versions = machine.kubectl("get", "dynamomodels", "--output=jsonpath={.items..resourceVersion}")
    loads = Counter()
    for name in [f"a{number}" for number in range(8)] * 3:
        text, load = service.chat(name)
        assert text == answers[name]
        loads[load] += 1
    assert loads["disk"] > 0
    assert max(map(len, engine_adapters(machine))) == HOST_SLOTS
    assert service.chat("kept") == (answers["kept"], "hit")
    assert machine.kubectl("get", "dynamomodels", "--output=jsonpath={.items..resourceVersion}") == versions

    update = json.dumps({"spec": {"source": {"uri": (machine.folder / "next").as_uri()}}})
    with Traffic(service, "a0", "kept") as traffic:
        for name in ("a0", "kept"):
            machine.kubectl("patch", "dynamomodel", name, "--type=merge", "-p", update)
        eventually(lambda: all(got[-1] == answers["next"] for got in traffic.answers.values()), "the new weights")
    for name in ("a0", "kept"):
        assert traffic.changes(name) == [answers[name], answers["next"]]

    machine.kubectl("delete", "dynamomodels", "--all", WAIT)
    eventually(lambda: service.chat("a1")[0].startswith("HTTP 404"), "an unknown model")
    eventually(lambda: engine_adapters(machine) == [[], []], "empty engines")

    machine.kubectl("annotate", "dgd/fleet", "dynamod.dev/gateway-")
    kinds = "deployments,services,serviceaccounts,roles,rolebindings"
    eventually(lambda: "gateway" not in machine.kubectl("get", kinds, "--output=name"), "the gateway gone")


@pytest.mark.costly
def test_no_request_fails_while_workers_and_gateway_restart(machine, fleet):
    service, answers = fleet
    old = machine.pods("-l", "nvidia.com/dynamo-graph-deployment-name=fleet").keys()
    assert len(old) == 3
    with Traffic(service, "a0", "a1", "kept", BASE) as traffic:
        machine.kubectl("patch", "dgd/fleet", "--type=merge", "-p", '{"spec":{"restart":{"id":"1"}}}')
        machine.kubectl("wait", "--for=delete", WAIT, *(f"pod/{name}" for name in old))
        machine.kubectl("wait", "--for=condition=Ready", WAIT, "dgd/fleet")
    for name, expected in (answers | {BASE: "I have no adapter."}).items():
        if name in traffic.answers:
            assert traffic.changes(name) == [expected]
    assert "FailedPreStopHook" not in machine.kubectl("get", "events")


def test_a_dynamo_graph_gets_a_gateway_that_needs_an_api_key(machine, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(machine.folder))  # for the mock workers' cache
    machine.start(*QUICKSTART)
    eventually(lambda: "dynamomodel/my-lora applied" in machine.printed(), "applied")
    machine.kubectl("create", "secret", "generic", "clients", "--from-literal=keys=sesame-sesame-sesame")
    annotations = "dynamod.dev/gateway=true", "dynamod.dev/gateway-api-keys-secret=clients"
    machine.kubectl("annotate", "dgd/my-deployment", *annotations)
    machine.kubectl("apply", "-f", EXAMPLES / "on-demand" / "adapters.yaml")
    machine.kubectl("wait", "--for=condition=GatewayReady", WAIT, "dgd/my-deployment")
    machine.kubectl("wait", "--for=condition=Ready", WAIT, "dgd/my-deployment", "dm/rare", "dm/my-lora")

    refused = machine.dynamod("ask", "rare", "Hello")
    assert (refused.returncode, refused.stdout) == (1, "")
    assert "DYNAMOD_API_KEY" in refused.stderr
    monkeypatch.setenv("DYNAMOD_API_KEY", "sesame-sesame-sesame")
    for name, note in (("rare", "(miss: "), ("rare", "(stable version"), ("my-custom-lora", "")):
        done = machine.dynamod("ask", name, "Hello")
        assert done.stderr.startswith(note)
        assert f"mock answer from adapter {name} " in done.stdout


@pytest.mark.costly
def test_the_demo_loads_one_of_a_thousand_adapters_and_finds_it(machine):
    machine.start("--engine=mock", "--on-demand", verb="demo")
    eventually(lambda: "Ctrl-C stops everything" in machine.printed(), "next steps", 3 * START_SECONDS)
    printed = machine.printed()
    assert "1000 adapters are declared, and none is loaded" in printed
    assert len(printed.splitlines()) < 40
    notes = [line.partition(":")[0] for line in printed.splitlines() if line.startswith(("(hit", "(miss"))]
    assert notes == ["(miss", "(hit", "(miss"]

    steps = [shlex.split(step, comments=True) for step in printed.partition("another terminal:\n")[2].splitlines()]
    [ask] = [step[1:] for step in steps if step[1:2] == ["ask"]]
    first = machine.dynamod(*ask)
    assert "mock answer from adapter customer-0001" in first.stdout
    assert first.stderr.startswith("(miss: ")
    assert machine.dynamod(*ask).stderr.startswith("(stable version; ")
    machine.kubectl("scale", "dynamomodel/customer-0001", "--replicas=1")
    machine.kubectl("wait", "--for=jsonpath={.status.readyEndpoints}=1", WAIT, "dynamomodel/customer-0001")
