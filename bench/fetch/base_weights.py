"""The part of bench/fetch in which cold workers get a base model: a graph on `dynamod up`, timed to its probes."""

import asyncio
import http.client
import os
import re
import shutil
import tempfile
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.up import WAIT_SECONDS, Up

MODEL = "org/base"
_WORKERS = "--selector=dynamod.dev/managed-weights"
_PIECE_BYTES = 1 << 16
_POLL_SECONDS = 0.02


@dataclass
class ColdWorkers:
    """Mock workers, each with a volume of its own."""

    uri: str
    endpoint: str
    workers: int = 1

    def measure(self, parent: Path, size_bytes: int) -> tuple[float, float, int]:
        """Returns the seconds from the model's creation until every engine could start, and an agent's CPU and memory.

        The pods run beforehand, so the time is that of the operator and the agents, and not of a node.
        """
        directory = Path(tempfile.mkdtemp(dir=parent))
        try:
            with Up(directory, DYNAMOD) as up:
                addresses = self._start(up)
                manifest = self._model()
                free_fresh_memory(directory, size_bytes * self.workers)
                started = time.monotonic()
                up.apply(manifest)
                for address in addresses:
                    _await_status(address, 200)
                return time.monotonic() - started, *_usage(addresses[0])
        finally:
            shutil.rmtree(directory)

    def _start(self, up: Up) -> list[str]:
        up.apply(self._graph())
        addresses: list[str] = []
        deadline = time.monotonic() + WAIT_SECONDS
        while len(addresses) < self.workers and time.monotonic() < deadline:
            time.sleep(0.5)
            addresses = up.kubectl("get", "pods", _WORKERS, "--output=jsonpath={.items[*].status.podIP}").split()
        for address in addresses:
            _await_status(address, 503)
        up.kubectl("wait", "pods", _WORKERS, "--for=condition=dynamod.dev/WeightsReady=false")
        return addresses

    def _graph(self) -> dict[str, object]:
        variables = {"AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": "bench", "AWS_REGION": "us-east-1"}
        variables |= {"AWS_ENDPOINT_URL": self.endpoint, "HF_ENDPOINT": self.endpoint, **NO_METADATA}
        main = {
            "name": "main",
            "image": "dynamod",
            "command": [str(DYNAMOD), "agent", "--engine=mock", "--cache-dir=adapters"],
            "env": [{"name": name, "value": value} for name, value in variables.items()],
        }
        worker = {"name": "Worker", "type": "worker", "replicas": self.workers}
        return {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": "fleet", "annotations": {"dynamod.dev/weights": "base"}},
            "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [main]}}}]},
        }

    def _model(self) -> dict[str, object]:
        return {
            "apiVersion": "nvidia.com/v1alpha1",
            "kind": "DynamoModel",
            "metadata": {"name": "base"},
            "spec": {"modelName": MODEL, "baseModelName": MODEL, "source": {"uri": self.uri}},
        }


def free_fresh_memory(directory: Path, size_bytes: int) -> None:
    """A virtual machine returns memory to its host a moment after it is freed, and getting it back is slow.

    The workers take a few seconds to start, so every client of a base model gets memory that was just used.
    """
    block = bytes(1 << 20)
    with tempfile.TemporaryFile(dir=directory) as file:
        for _ in range(size_bytes // len(block)):
            file.write(block)


def _await_status(address: str, status: int) -> None:
    connection = http.client.HTTPConnection(address, 9090, timeout=WAIT_SECONDS)
    deadline = time.monotonic() + 600
    while time.monotonic() < deadline:
        try:
            connection.request("GET", "/weights/ready")
            with connection.getresponse() as response:
                response.read()
                if response.status == status:
                    return
        except OSError:
            connection.close()
        time.sleep(_POLL_SECONDS)
    raise SystemExit(f"the agent at {address} never answered {status}")


def _usage(address: str) -> tuple[float, int]:
    """The CPU seconds and the peak memory of the agent at that address."""
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if f"DYN_SYSTEM_HOST={address}\0".encode() in (process / "environ").read_bytes():
                ticks = sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:13]))
                [kibibytes] = re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text())
                return ticks / os.sysconf("SC_CLK_TCK"), 1024 * int(kibibytes)
        except OSError:
            continue  # it has ended, or is another user's
    raise SystemExit(f"no process is the agent at {address}")


class NarrowLink:
    """A proxy on loopback whose connections share one rate from the server, and which counts those bytes."""

    def __init__(self, server_port: int, bytes_a_second: float):
        self.server_port, self.rate, self.sent = server_port, bytes_a_second, 0
        self._free_at = 0.0
        port = free_port()
        self.url = f"http://127.0.0.1:{port}"
        loop = asyncio.new_event_loop()
        self._server = loop.run_until_complete(asyncio.start_server(self._connect, "127.0.0.1", port))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _connect(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_server, to_server = await asyncio.open_connection("127.0.0.1", self.server_port)
        await asyncio.gather(
            self._relay(from_client, to_server, is_limited=False),
            self._relay(from_server, to_client, is_limited=True),
            return_exceptions=True,
        )

    async def _relay(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, *, is_limited: bool) -> None:
        try:
            while piece := await reader.read(_PIECE_BYTES):
                if is_limited:
                    self.sent += len(piece)
                    # A late wake-up is made good, but an idle link saves nothing up.
                    self._free_at = max(self._free_at, time.monotonic() - 0.02) + len(piece) / self.rate
                    await asyncio.sleep(self._free_at - time.monotonic())
                writer.write(piece)
                await writer.drain()
        finally:
            writer.close()


def report_cold_fleet(uri: str, size_bytes: int, link: NarrowLink, parent: Path) -> None:
    print(
        f"\n| {size_bytes / 1e6:.0f} MB at {link.rate / 1e6:.0f} MB/s | seconds | of one worker's | from the source |"
    )
    print("|---|---:|---:|---:|")
    alone = 0.0
    for workers in (1, 8):
        link.sent = 0
        seconds = ColdWorkers(uri, link.url, workers).measure(parent, size_bytes)[0]
        alone = alone or seconds
        print(
            f"| {workers} cold | {seconds:.1f} | {seconds / alone:.2f} x | {link.sent / size_bytes:.2f} x |", flush=True
        )
