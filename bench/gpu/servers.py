"""Starts and stops `dynamod serve` and bare vLLM. Only one runs at a time, because each takes the whole GPU."""

import asyncio
import json
import os
import re
import shutil
import signal
import subprocess
import time
import uuid
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import card
import launch
from client import Address, Client, RequestError, call, clock
from harness.metadata import NO_METADATA
from harness.ports import free_port
from harness.process import Process
from launch import Launch
from workspace import Adapters, Workspace

HOST = "127.0.0.1"
START_SECONDS_MAX = 900
COMMAND_SECONDS_MAX = 120
DRAIN_SECONDS_MAX = 10
RELEASE_SECONDS_MAX = 30
SLEEP_SECONDS_MAX = 300
# `serve` prints this, and would then start the engine again and again.
ENGINE_ENDED = "The engine ended"
BUSY_REQUESTS = re.compile(r"^vllm:num_requests_(?:running|waiting)(?:\{.*\})? (\S+)$", re.MULTILINE)


class ServerError(Exception):
    pass


@dataclass(frozen=True)
class Server:
    client: Client
    launch: Launch
    start_seconds: float  # It lasts until the base model's first token.

    def engine(self) -> Address:
        if path := self.launch.value("--uds"):
            return Path(path)
        return self.launch.value("--host", HOST), int(self.launch.value("--port", "8000"))

    async def version(self) -> str:
        with suppress(RequestError):  # An engine with a short idle time may have stopped already.
            return str(json.loads(await call(self.engine(), "/version"))["version"])
        return "unknown"

    async def loaded(self) -> set[str]:
        """Returns the names that the engine has, without the digests that dynamod appends."""
        return {model["id"].partition("@")[0] for model in json.loads(await call(self.engine(), "/v1/models"))["data"]}

    async def wait_until_resting(self) -> None:
        """Returns when the engine sleeps or has ended. One that is falling asleep answers only afterwards."""
        deadline, sleeps = clock() + SLEEP_SECONDS_MAX, ("--enable-sleep-mode",) in self.launch.flags
        with suppress(RequestError):
            while clock() < deadline:
                answer = await call(self.engine(), "/is_sleeping" if sleeps else "/health")
                if sleeps and json.loads(answer)["is_sleeping"]:
                    return
                await asyncio.sleep(0.1)

    async def drain(self) -> None:
        """Waits until the engine has dropped the requests of clients that have left."""
        deadline = clock() + DRAIN_SECONDS_MAX
        while any(map(float, BUSY_REQUESTS.findall(await call(self.engine(), "/metrics")))):
            if clock() > deadline:
                return  # The gauges of an idle engine can be stale, and a busy one fails the next probe.
            await asyncio.sleep(0.1)


class Serve:
    """One run of `dynamod serve`, from its start until `stop`."""

    def __init__(self, name: str, program: Path, arguments: Sequence[str | Path], workspace: Workspace) -> None:
        self._program, self._workspace, self._mark = program, workspace, uuid.uuid4().hex
        self._address, self._began, self._log = (HOST, free_port()), clock(), _new_log(workspace, name)
        self._data = workspace.directory / "serve"
        self.launch: Launch | None = None
        self.stop_pods()
        own = [f"--port={self._address[1]}", f"--data-dir={self._data}"]
        variables = NO_METADATA | {launch.MARK: self._mark}
        command = [program, "serve", *own, workspace.model, *arguments]
        self._process = Process(name, command, self._log, variables, workspace.directory)

    async def engine_started(self) -> Launch:
        """It has no time limit, because the first start downloads the engine."""
        while not (found := launch.find(self._mark)):
            self._check()
            await asyncio.sleep(0.1)
        self.launch = found
        return found

    async def ready(self) -> Server:
        found = await self.engine_started()
        while not await _is_healthy(self._address, self._began):
            self._check()
        return await _first_answer(Client(self._address, self._workspace.shape.vocabulary), found, self._began)

    def command(self, *words: str, text: str = "") -> str:
        command = [str(self._program), *words, f"--data-dir={self._data}"]
        variables = {name: value for name, value in os.environ.items() if not name.endswith("KUBECONFIG")}
        done = subprocess.run(
            command, input=text, env=variables, capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX
        )
        if done.returncode != 0:
            raise ServerError(f"dynamod {words[0]}: {done.stdout[-500:]}{done.stderr[-500:]}")
        return done.stdout

    def declare(self, adapters: Adapters, base_model: str) -> None:
        """Adds adapters that no engine loads before their first request."""
        documents = []
        for name, path in adapters.items():
            spec = {"modelName": name, "baseModelName": base_model, "modelType": "lora"}
            fields = {"source": {"uri": path.as_uri()}, "placement": {"policy": "OnDemand"}}
            kind = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel"}
            documents.append(json.dumps(kind | {"metadata": {"name": name}, "spec": spec | fields}))
        self.command("apply", "--filename=-", text="\n---\n".join(documents))

    def is_idle(self) -> bool:
        return all(model["health"] == "Idle" for model in json.loads(self.command("list", "--output=json"))["models"])

    def stop(self) -> None:
        with suppress(ServerError, subprocess.TimeoutExpired):
            self._log.with_suffix(".pods.log").write_text(self.command("logs"))
        self._process.stop()
        self.stop_pods()

    def stop_pods(self) -> None:
        """Pods outlive a `serve` that was killed. The next run also needs the disk space of the cache."""
        if self._data.exists():
            with suppress(ServerError, subprocess.TimeoutExpired):
                self.command("down")
            shutil.rmtree(self._data, ignore_errors=True)

    def _check(self) -> None:
        if self._process.exit_code is not None or ENGINE_ENDED in self._log.read_text(errors="replace"):
            raise ServerError(f"dynamod serve did not start; {self._log} ends with:\n{self._process.log_tail(25)}")


@contextmanager
def serving(name: str, program: Path, arguments: Sequence[str | Path], workspace: Workspace) -> Iterator[Serve]:
    with _released_gpu():
        serve = Serve(name, program, arguments, workspace)
        try:
            yield serve
        finally:
            serve.stop()


@asynccontextmanager
async def bare(name: str, engine: Launch, workspace: Workspace) -> AsyncIterator[Server]:
    address, began = (HOST, free_port()), clock()
    engine = engine.without_flag("--uds").with_flag("--host", address[0]).with_flag("--port", address[1])
    unset = [f"--unset={variable}" for variable in os.environ if variable not in engine.variables]
    command = ["env", *unset, *engine.words()]
    with _released_gpu():
        process = Process(name, command, _new_log(workspace, name), engine.variables, engine.directory)
        try:
            while not await _is_healthy(address, began):
                if process.exit_code is not None:
                    raise ServerError(f"vLLM did not start; {process.log} ends with:\n{process.log_tail(25)}")
            yield await _first_answer(Client(address, workspace.shape.vocabulary), engine, began)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)  # The group has the processes that vLLM has started.
            process.kill()


async def _is_healthy(address: Address, began: float) -> bool:
    await asyncio.sleep(0.1)
    if clock() > began + START_SECONDS_MAX:
        raise ServerError(f"the server did not start within {START_SECONDS_MAX} s")
    with suppress(RequestError):
        await call(address, "/health")
        return True
    return False


async def _first_answer(client: Client, engine: Launch, began: float) -> Server:
    return Server(client, engine, (await client.ask(engine.base_model())).first_token_since(began))


@contextmanager
def _released_gpu() -> Iterator[None]:
    """Waits at the end until the GPU's memory is free again. vLLM refuses to start before that."""
    before = card.used_mib() or 0
    try:
        yield
    finally:
        deadline = clock() + RELEASE_SECONDS_MAX
        while (card.used_mib() or 0) > before + 256 and clock() < deadline:
            time.sleep(0.1)


def _new_log(workspace: Workspace, name: str) -> Path:
    path = workspace.output / "logs" / f"{name}.log"
    path.unlink(missing_ok=True)
    return path
