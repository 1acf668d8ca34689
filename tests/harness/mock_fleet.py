"""Mock workers with agents as pods of `dynamod up`, OnDemand adapters for them, and gateways in front."""

import contextlib
import hashlib
import http.client
import json
import os
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .paths import DYNAMOD, REPOSITORY
from .ports import free_port
from .process import Process
from .up import WAIT_SECONDS, Up, lora

BASE = "base"
WORKERS = ("worker-0", "worker-1")
CHAT = "/v1/chat/completions"


@dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> dict:
        return json.loads(self.body)


def post(
    connection: http.client.HTTPConnection, body, path: str = CHAT, headers: dict[str, str] | None = None
) -> Answer:
    """`body` is a dict, bytes, or an iterator of chunks. Closes the connection."""
    with contextlib.closing(connection):
        connection.connect()
        content = json.dumps(body).encode() if isinstance(body, dict) else body
        with contextlib.suppress(ConnectionError):  # a refusal may arrive before the body is sent
            connection.request("POST", path, content, {"Content-Type": "application/json", **(headers or {})})
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())


class Gateway:
    def __init__(self, kubeconfig: Path, flags: tuple[str, ...], program: Path = DYNAMOD):
        self.port, self.metrics_port = free_port(), free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        command = [program, "gateway", f"--kubeconfig={kubeconfig}", "--namespace=default", "--host=127.0.0.1"]
        command += [f"--port={self.port}", f"--metrics-port={self.metrics_port}", *flags]
        self.process = Process("gateway", command, kubeconfig.parents[1] / f"gateway-{self.port}.log")

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS)

    def post(self, body, path: str = CHAT, headers: dict[str, str] | None = None) -> Answer:
        return post(self.connect(), body, path, headers)

    def wait_for_workers(self) -> None:
        """Until each worker has answered through this gateway."""
        seen = set()

        def all_answer() -> bool:
            try:
                answer = self.post(chat(BASE, max_tokens=1))
            except ConnectionError:
                return False
            if answer.status == 200:
                seen.add(answer.headers["x-dynamod-worker"])
            return seen == set(WORKERS)

        self.process.wait_until(all_answer, WAIT_SECONDS, "answers from all workers")


class MockFleet(Up):
    """A context manager. The adapters are team/a0, team/a1 and so on; `agent_flags` set slots and delays."""

    def __init__(self, directory: Path, adapters: int, *agent_flags: str, program: Path = DYNAMOD):
        super().__init__(directory)
        self._program = program  # of agents and gateways
        self.names = [f"team/a{number}" for number in range(adapters)]
        self.gateways: list[Gateway] = []
        objects = [self._pod(name, agent_flags) for name in WORKERS] + [self._model(name) for name in self.names]
        (directory / "objects.yaml").write_text("\n---\n".join(map(json.dumps, objects)))

    def set_up(self) -> None:
        self.start(self.write_image_map(pattern="dynamod*", entrypoint=[str(self._program)]), "-f", "objects.yaml")
        self.wait_printed(f"dynamomodel/a{len(self.names) - 1} in default applied")
        self.gateway = self.start_gateway()
        self.process.wait_until(self._models_are_ready, WAIT_SECONDS, "ready models")

    def __exit__(self, *_) -> None:
        for gateway in self.gateways:
            gateway.process.kill()
        super().__exit__()

    def start_gateway(self, *flags: str) -> Gateway:
        gateway = Gateway(self.kubeconfig, flags, self._program)
        self.gateways.append(gateway)
        gateway.wait_for_workers()
        return gateway

    def kubectl(self, *words, stdin: str = "") -> str:
        return super().kubectl("--namespace=default", *words, stdin=stdin)

    def digest(self, name: str) -> str:
        """Of the adapter's files, computed without an agent."""
        command = [DYNAMOD, "check", self._source(name), f"--cache-dir={self.folder}/check", "-o", "json"]
        return json.loads(subprocess.check_output(command))["digest"]

    def holdings(self, worker: str) -> dict:
        """The agent's own account of its copies and requests."""
        connection = http.client.HTTPConnection(self.get("pod", worker)["status"]["podIP"], 9090, timeout=WAIT_SECONDS)
        try:
            connection.request("GET", "/v1/holdings")
            return json.loads(connection.getresponse().readline())
        finally:
            connection.close()

    def signal_worker(self, worker: str, number: signal.Signals) -> None:
        os.kill(self.agent_pid(worker), number)

    def agent_pid(self, worker: str) -> int:
        own_flag = self._cache_flag(worker).encode()
        for entry in Path("/proc").glob("[0-9]*"):
            try:
                words = (entry / "cmdline").read_bytes().split(b"\0")
            except OSError:
                continue
            if words[1:2] == [b"agent"] and own_flag in words:
                return int(entry.name)
        raise RuntimeError(f"the agent of {worker} is not running")

    def _cache_flag(self, worker: str) -> str:
        return f"--cache-dir={self.folder}/{worker}"

    def _source(self, name: str) -> Path:
        return self.folder / "adapters" / name

    def _pod(self, name: str, flags: tuple[str, ...]) -> dict:
        arguments = ["agent", "--engine=mock", f"--base-model={BASE}", "--versioned-names", "--host=$(POD_IP)"]
        container = {
            "name": "main",
            "image": "dynamod:test",
            "args": [*arguments, self._cache_flag(name), *flags],
            "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
            "ports": [{"name": "system", "containerPort": 9090}],
        }
        labels = {
            "nvidia.com/dynamo-base-model-hash": hashlib.sha256(BASE.encode()).hexdigest()[:8],
            "nvidia.com/dynamo-component-type": "worker",
        }
        annotations = {"nvidia.com/dynamo-base-model": BASE}
        return {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "namespace": "default", "labels": labels, "annotations": annotations},
            "spec": {"containers": [container], "terminationGracePeriodSeconds": 1},
        }

    def _model(self, name: str) -> dict:
        source = shutil.copytree(REPOSITORY / "examples/adapters/hello", self._source(name))
        with (source / "adapter_config.json").open("a") as config:
            config.write("\n" * self.names.index(name))  # for a digest of its own
        model = lora(name, BASE, f"file://{source}", placement={"policy": "OnDemand"})
        return model | {"metadata": {"name": source.name, "namespace": "default"}}

    def _models_are_ready(self) -> bool:
        return all(
            any(
                each["type"] == "Ready" and each["status"] == "True"
                for each in model.get("status", {}).get("conditions", [])
            )
            for model in self.get("dynamomodels")["items"]
        )


def chat(model: str, **members) -> dict:
    return {"model": model, "messages": [{"role": "user", "content": "Who are you?"}], **members}
