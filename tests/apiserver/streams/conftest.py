"""One server for all tests, with a pod whose containers are `main` and `side`, and kubectl for it."""

import json
import os
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]

from harness.paths import PROGRAMS
from harness.process import Process

LIMIT_SECONDS = 120  # a machine that does much else


class Pods:
    """The server, and the folder that each pod is."""

    def __init__(self, folder: Path):
        self.folder = folder
        self.kubeconfig = folder / "kubeconfig"
        self.environment = {**os.environ, "KUBECONFIG": str(self.kubeconfig), "HOME": str(folder)}

    def command(self, *words) -> list[str]:
        return [str(PROGRAMS / "kubectl"), *map(str, words)]

    def kubectl(self, *words, input: bytes = b"", code: int = 0) -> bytes:
        """Its output; what it says on stderr is added when it fails, as it is wanted to."""
        done = subprocess.run(self.command(*words), input=input, capture_output=True, timeout=LIMIT_SECONDS,
                              env=self.environment)
        assert done.returncode == code, (words, done.returncode, done.stderr.decode()[-2000:])
        return done.stdout + (done.stderr if code else b"")

    def start(self, *words, **named) -> subprocess.Popen:
        return subprocess.Popen(self.command(*words), env=self.environment, stdin=subprocess.DEVNULL, **named)

    def add(self, name: str, containers: list[str], **annotations) -> Path:
        """A pod that runs, as its node would say; its folder."""
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "annotations": annotations},
               "spec": {"nodeName": "here", "containers": [{"name": each, "image": "none"} for each in containers]}}
        self.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(pod).encode())
        status = {"status": {"phase": "Running", "podIP": "127.0.0.1", "containerStatuses": [
            {"name": each, "image": "none", "imageID": "", "ready": True, "restartCount": 0,
             "state": {"running": {"startedAt": "2026-01-02T03:04:05Z"}}} for each in containers]}}
        self.kubectl("patch", "pod", name, "--subresource=status", "-p", json.dumps(status))
        folder = self.folder / "pods" / name
        folder.mkdir()
        return folder


@pytest.fixture(scope="session")
def pods(tmp_path_factory):
    folder = tmp_path_factory.mktemp("streams")
    program = os.environ.get("DYNAMOD_STREAMS_SERVER") or ROOT / "build" / "dev" / "tests" / "apiserver" / "streams" / "streams_server"
    server = Process("streams_server", [program, folder], folder / "server.log")
    try:
        server.wait_until((folder / "kubeconfig").exists, LIMIT_SECONDS, "kubeconfig")
        yield Pods(folder)
        assert server.stop() == 0, server.log_tail(40)
    finally:
        server.kill()


@pytest.fixture(scope="session")
def web(pods) -> Path:
    return pods.add("web", ["main"])
