"""Starts the programs that keep state on disk, for upgrade_test.py and make-upgrade-fixtures."""

import itertools
import json
import os
import socket
import subprocess
import sys
import urllib.request
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from harness.agent import wait_for_agent
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD, PLAIN_VLLM, PROGRAMS
from harness.ports import free_port
from harness.process import Process

FIXTURES = Path(__file__).resolve().parent / "testdata" / "upgrade"
BASE_MODEL = "Qwen/Qwen3-0.6B"
ADAPTER = "my-custom-lora"
SOURCE = "s3://my-bucket/loras/my-lora"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
RECORDED_BOOT_ID = "00000000-0000-0000-0000-000000000000"
WORKLOAD = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: engine}
spec:
  template:
    spec:
      containers:
        - {name: main, image: vllm/vllm-openai:v0.31.0, args: [m], resources: {limits: {cpu: "4", memory: 8Gi}}}
"""
_START_SECONDS = 120
_KINDS = (
    "namespaces,configmaps,secrets,services,deployments,pods,controllerrevisions,"
    "dynamomodels,dynamographdeployments,dynamocomponentdeployments"
)
# These describe the running program, and each start writes them again.
_REWRITTEN = ("kube-root-ca.crt", "dynamo-operator-controller-manager")


def hide_machine(directory: Path) -> None:
    """Replaces the host's names and its boot ID. The caller must have UTS and mount namespaces of its own."""
    socket.sethostname("fixture")
    for path, text in ((BOOT_ID, RECORDED_BOOT_ID), (Path("/etc/hosts"), "127.0.0.1 localhost fixture")):
        (directory / path.name).write_text(f"{text}\n")
        subprocess.run(["mount", "--bind", directory / path.name, path], check=True)


def hide_kernel(database: Path) -> None:
    """Overwrites the kernel's version in the status of the Node. The length stays, so the closed database is intact."""
    version = os.uname().release.encode()
    field = b'"kernelVersion":"'
    database.write_bytes(database.read_bytes().replace(field + version, field + b"0" * len(version)))


def store_environment(url: str) -> dict[str, str]:
    return {
        "AWS_ENDPOINT_URL": url,
        "AWS_ACCESS_KEY_ID": "any",
        "AWS_SECRET_ACCESS_KEY": "any",
        "AWS_REGION": "us-east-1",
        **NO_METADATA,
    }


def auth_flags(kubeconfig: Path) -> list[str]:
    return ["--agent-auth", "--operator-account=default/operator", "--namespace=default", f"--kubeconfig={kubeconfig}"]


def http(
    port: int,
    path: str,
    body: dict[str, Any] | None = None,
    headers: dict[str, str] | None = None,
    method: str | None = None,
) -> str:
    headers = {"Content-Type": "application/json", **(headers or {})}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers, method=method)
    with urllib.request.urlopen(request, timeout=_START_SECONDS) as response:
        return str(response.read().decode())


def listed_adapters(agent_port: int) -> dict[str, Any]:
    return {adapter["name"]: adapter for adapter in json.loads(http(agent_port, "/v1/loras"))["adapters"]}


def kubectl(data: Path, *arguments: str, stdin: str = "") -> str:
    command = [str(PROGRAMS / "kubectl"), f"--kubeconfig={data}/kubeconfig", f"--cache-dir={data.parent}/kubectl"]
    return subprocess.run([*command, *arguments], input=stdin, text=True, stdout=subprocess.PIPE, check=True).stdout


def dynamod_apply(data: Path, manifest: dict[str, Any]) -> None:
    command = [str(DYNAMOD), "apply", f"--kubeconfig={data}/kubeconfig", "--wait=false", "-f", "-"]
    subprocess.run(command, input=json.dumps(manifest), text=True, check=True)


def objects(data: Path) -> dict[str, Any]:
    """Returns the identity and content of the objects on the API server of a data directory."""
    found = {}
    for item in json.loads(kubectl(data, "get", _KINDS, "--all-namespaces", "--output=json"))["items"]:
        metadata = item["metadata"]
        if not metadata["name"].startswith(_REWRITTEN):
            found[f"{item['kind']}/{metadata.get('namespace', '')}/{metadata['name']}"] = {
                **{key: metadata.get(key) for key in ("uid", "generation", "labels", "annotations", "finalizers")},
                **{key: item.get(key) for key in ("spec", "data", "binaryData")},
            }
    return found


def group(data: Path) -> dict[str, Any]:
    """Returns what decides the pods of the only LeaderWorkerSet."""
    [item] = json.loads(kubectl(data, "get", "leaderworkersets", "--output=json"))["items"]
    return {"spec": item["spec"], "template": item["metadata"]["annotations"]["dynamod.dev/template"]}


class Programs:
    """Starts programs on loopback, with their logs in one directory, and stops them in reverse order."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._processes: list[Process] = []
        self._log_numbers = itertools.count()

    def stop(self) -> None:
        while self._processes:
            self.stop_last()

    def stop_last(self) -> None:
        self._processes.pop().stop(limit_seconds=_START_SECONDS)

    def up(self, data: Path, *flags: str, store: dict[str, str] | None = None, wrapper: Sequence[str] = ()) -> Process:
        """Starts `dynamod up` with the vLLM stand-in, which `wrapper` runs. `store` is the agents' environment."""
        images = self._directory / "images.yaml"
        store = store or store_environment("http://store.dynamo-system:9000")
        patterns = [
            {"pattern": "vllm/*", "entrypoint": [*wrapper, sys.executable, str(PLAIN_VLLM)]},
            {"pattern": "*dynamod:*", "entrypoint": [str(DYNAMOD)], "env": store},
        ]
        images.write_text(json.dumps({"images": patterns}))
        flags += (f"--data-dir={data}", f"--port={free_port()}", f"--image-map={images}")
        if not (data / "flags.json").exists():
            flags += ("--gpus=2",)
        process = self.start("up", [DYNAMOD, "up", *flags])
        process.wait_until(lambda: "export KUBECONFIG" in process.log.read_text(), _START_SECONDS, "API server")
        return process

    def apiserver(self, data: Path) -> None:
        port = free_port()
        process = self.start("apiserver", [DYNAMOD, "apiserver", f"--data-dir={data}", f"--port={port}"])
        process.wait_until(lambda: _listens(port) and (data / "kubeconfig").exists(), _START_SECONDS, "API server")

    def engine(self, port: int) -> Process:
        command: list[str | Path] = [sys.executable, PLAIN_VLLM, BASE_MODEL, "--enable-lora", "--port", str(port)]
        process = self.start("engine", command, DYN_SYSTEM_HOST="127.0.0.1", VLLM_ALLOW_RUNTIME_LORA_UPDATING="True")
        process.wait_until(lambda: _listens(port), _START_SECONDS, "open port")
        return process

    def agent(self, cache: Path, engine_port: int, store_port: int, *more: str, engine: str = "vllm") -> int:
        """Returns the agent's port once it is ready."""
        port = free_port()
        flags = [f"--engine={engine}", f"--engine-port={engine_port}", "--name=worker", f"--cache-dir={cache}"]
        flags += ["--host=127.0.0.1", f"--port={port}", *more]
        store = store_environment(f"http://127.0.0.1:{store_port}")
        process = self.start("agent", [DYNAMOD, "agent", *flags], **store)
        wait_for_agent(process, f"http://127.0.0.1:{port}")
        return port

    def operator(self, data: Path, worker_port: int, *more: str) -> Process:
        flags = [f"--kubeconfig={data}/kubeconfig", "--namespace=default", f"--worker-port={worker_port}"]
        flags += ["--leader-elect=false", "--metrics-bind-address=0", "--health-probe-bind-address=0", *more]
        return self.start("operator", [DYNAMOD, "operator", *flags])

    def start(self, name: str, command: list[str | Path], **environment: str) -> Process:
        process = Process(name, command, self._directory / f"{name}-{next(self._log_numbers)}.log", environment)
        self._processes.append(process)
        return process


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
