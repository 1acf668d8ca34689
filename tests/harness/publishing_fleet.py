"""A graph of mock workers with two gateways, to which a trainer may publish."""

import contextlib
import hashlib
import http.client
import json
import os
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

from .copying_fleet import CopyingFleet
from .mock_fleet import Answer, chat, post
from .paths import REPOSITORY
from .up import WAIT_SECONDS

HELLO = REPOSITORY / "examples/adapters/hello"
LOAD, UNLOAD = "/v1/load_lora_adapter", "/v1/unload_lora_adapter"
TRAINER_PORT = 8001


def save(directory: Path, step: int) -> str:
    """Writes an adapter that differs for each step, and returns its digest."""
    directory.mkdir(parents=True, exist_ok=True)
    shutil.copy(HELLO / "adapter_model.safetensors", directory)
    config = json.loads((HELLO / "adapter_config.json").read_text())
    (directory / "adapter_config.json").write_text(json.dumps(config | {"lora_alpha": step + 1}))
    return digest_of(directory)


def digest_of(directory: Path) -> str:
    files = sorted(directory.glob("adapter_*"))
    lines = (f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files)
    return "sha256:" + hashlib.sha256("".join(lines).encode()).hexdigest()


class PublishingFleet(CopyingFleet):
    """A context manager. Trainers save into `run`."""

    def __init__(self, directory: Path, workers: int, *gateway_flags: str, agent_flags: tuple[str, ...] = ()):
        self.run = directory.absolute() / "run"
        self.run.mkdir()
        flags = [f"--publish-from={self.run}", f"--trainer-port={TRAINER_PORT}", "--drain-delay=0s", *gateway_flags]
        self.annotations = {
            **self.annotations,
            "dynamod.dev/gateway-replicas": "2",
            "dynamod.dev/gateway-args": json.dumps(flags),
        }
        self.agent_flags = ("--max-lora-rank=16", "--host-slots=32", *agent_flags)
        super().__init__(directory, HELLO, workers)

    def set_up(self) -> None:
        super().set_up()
        self.gateways = self.addresses("gateway")

    def call(self, path: str, body: dict, gateway: int = 0, key: str = "", **headers: str) -> Answer:
        """Without a key, on the trainer's port."""
        connection = http.client.HTTPConnection(
            self.gateways[gateway], 8000 if key else TRAINER_PORT, timeout=WAIT_SECONDS
        )
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return post(connection, body, path, {"Authorization": f"Bearer {key}", **named})

    def load(self, name: str, path: Path | str, gateway: int = 0, key: str = "", **headers: str) -> Answer:
        return self.call(LOAD, {"lora_name": name, "lora_path": str(path)}, gateway, key, **headers)

    def unload(self, name: str, gateway: int = 0, key: str = "") -> Answer:
        return self.call(UNLOAD, {"lora_name": name}, gateway, key)

    def served(self, name: str, gateway: int = 0, key: str = "", **headers: str) -> str:
        """The digest that answers, or the status of an error."""
        answer = self.call("/v1/chat/completions", chat(name, max_tokens=1), gateway, key, **headers)
        return answer.headers["x-dynamod-digest"] if answer.status == 200 else str(answer.status)

    def models(self) -> dict[str, dict]:
        return {model["spec"]["modelName"]: model for model in self.get("dynamomodels")["items"]}

    def keepers(self, name: str) -> list[str]:
        endpoints = self.models()[name].get("status", {}).get("endpoints", [])
        return [endpoint["podName"] for endpoint in endpoints if endpoint["ready"]]

    def process_of(self, pod: str, command: str = "agent") -> int:
        uid = self.get("pod", pod)["metadata"]["uid"]
        for entry in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                words = (entry / "cmdline").read_bytes().split(b"\0")
                if command.encode() in words and uid in str((entry / "cwd").readlink()):
                    return int(entry.name)
        raise LookupError(f"the {command} of {pod} is not running")

    def disks_with(self, digest: str) -> set[str]:
        """Returns the workers whose caches have these files."""
        pods = [name.removeprefix("pod/") for name in self.pods("worker")]
        copy = f"cwd/adapters/adapters/{digest.removeprefix('sha256:')}"
        return {pod for pod in pods if Path(f"/proc/{self.process_of(pod)}/{copy}").exists()}

    def kill(self, *pods: str) -> None:
        """Their caches are lost too."""
        self.kubectl("delete", "pod", *pods, "--grace-period=0", "--force")

    @contextlib.contextmanager
    def hanging(self, *pods: str) -> Iterator[None]:
        """Their agents stop during the block. Afterwards, new workers replace them."""
        agents = [self.process_of(pod) for pod in pods]
        for agent in agents:
            os.kill(agent, signal.SIGSTOP)
        try:
            yield
        finally:
            self.kill(*pods)
            for agent in agents:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(agent, signal.SIGKILL)
            self.wait_for_workers()

    def wait_for_workers(self) -> None:
        def are_ready() -> bool:
            return (
                self.pods("worker", "jsonpath={.items[*].status.containerStatuses[0].ready}") == ["true"] * self.workers
            )

        self.process.wait_until(are_ready, WAIT_SECONDS, "ready workers")
