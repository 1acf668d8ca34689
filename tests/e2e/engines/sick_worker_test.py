"""Steady traffic on two real vLLM workers, of which one is in turn frozen, paused, full and killed.

The tests share one fleet. Each ends when the worker serves again.
"""

import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass

import pytest

from on_demand_test import BASE, ENGINE_PORT, PROMPT, START_SECONDS, TOKENS, Fleet, write_reference

ADAPTERS = 4
QUEUE_LIMIT = 64
NOTICE_SECONDS = 10
LATE_REQUESTS = 20
REQUEST_INTERVAL_SECONDS = 0.5
# Below --stall-limit, so a request that is sent to the frozen engine fails.
PATIENCE_SECONDS = 100


def post(url: str, body: dict):
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
    return urllib.request.urlopen(request, timeout=PATIENCE_SECONDS)


@dataclass
class Worker:
    name: str
    address: str

    def engine_url(self, path: str) -> str:
        return f"http://{self.address}:{ENGINE_PORT}{path}"

    def server_pid(self) -> int:
        """The network namespace is the suite's own, so this listener is the pod's."""
        listener = subprocess.check_output(["ss", "-Hltnp", "src", f"{self.address}:{ENGINE_PORT}"], text=True)
        return int(re.findall(r"pid=(\d+)", listener)[0])

    def core_pid(self) -> int:
        return int(subprocess.check_output(["pgrep", "--parent", str(self.server_pid()), "EngineCor"]))

    def progress(self) -> str:
        with urllib.request.urlopen(f"http://{self.address}:9090/engine/live", timeout=60) as answer:
            return json.load(answer)["engine"]


class SteadyTraffic:
    """Starts requests at a fixed rate, whether or not earlier ones have ended. Half of them are streamed."""

    def __init__(self, fleet: Fleet, answers: list[str]):
        self.fleet, self.answers = fleet, answers
        self.requests: list[tuple[float, Future]] = []
        self.stopped = threading.Event()
        self.pool = ThreadPoolExecutor(QUEUE_LIMIT - 1)  # so one healthy engine can take all of them
        self.pool.submit(self.run)

    def run(self) -> None:
        for number in itertools.count():
            if self.stopped.wait(REQUEST_INTERVAL_SECONDS):
                return
            turn, adapter = divmod(number, ADAPTERS)
            self.requests.append((time.monotonic(), self.pool.submit(self.ask, adapter, turn % 2 == 0)))

    def ask(self, adapter: int, stream: bool) -> str:
        """Returns the name of the worker that answered."""
        body = {"model": f"team/a{adapter}", "prompt": PROMPT, "max_tokens": TOKENS, "temperature": 0, "stream": stream}
        with post(f"{self.fleet.url}/v1/completions", body) as answer:
            parts = [line[6:] for line in answer if line.startswith(b"data: {")] if stream else [answer.read()]
            text = "".join(choice["text"] for part in parts for choice in json.loads(part)["choices"])
            assert text.strip() == self.answers[adapter]
            return answer.headers["x-dynamod-worker"]

    def since(self, start: float) -> list[Future]:
        return [request for begun, request in self.requests if begun >= start]

    def workers_after(self, start: float) -> list[str]:
        """Raises if one of the requests since then has failed."""
        self.fleet.wait_for(lambda: len(self.since(start)) >= LATE_REQUESTS, "further requests")
        return [request.result() for request in self.since(start)]

    def has_reached(self, worker: Worker) -> bool:
        """Sends a burst, because the other worker has loaded the adapters and can take the steady rate alone."""
        burst = [self.pool.submit(self.ask, number % ADAPTERS, False) for number in range(32)]
        return worker.name in [request.result() for request in burst]


@contextlib.contextmanager
def stopped(pid: int):
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def frozen_core(worker: Worker):
    with stopped(worker.core_pid()):
        yield
        assert worker.progress() in ("suspect", "stalled")


@contextlib.contextmanager
def frozen_server(worker: Worker):
    with stopped(worker.server_pid()):
        yield
        assert worker.progress() in ("suspect", "stalled")


@contextlib.contextmanager
def paused(worker: Worker, begin: str = "/pause?mode=keep&clear_cache=false", end: str = "/resume"):
    post(worker.engine_url(begin), {}).close()
    try:
        yield
        assert worker.progress() == "paused"
    finally:
        post(worker.engine_url(end), {}).close()


def asleep(worker: Worker):
    return paused(worker, "/sleep?level=0&mode=keep", "/wake_up")


@contextlib.contextmanager
def full(worker: Worker):
    """Direct clients, which the gateway does not see, keep every place in the engine's queue taken."""
    with urllib.request.urlopen(worker.engine_url("/v1/models"), timeout=60) as answer:
        name = next(model["id"] for model in json.load(answer)["data"] if model["id"] != BASE)
    body = {"model": name, "prompt": " hello", "max_tokens": 100, "ignore_eos": True}
    is_full, is_over = threading.Event(), threading.Event()

    def occupy() -> None:
        while not is_over.is_set():
            try:
                post(worker.engine_url("/v1/completions"), body).close()
            except urllib.error.HTTPError as error:
                assert error.code == 503
                is_full.set()
                is_over.wait(0.1)

    with ThreadPoolExecutor(QUEUE_LIMIT + 2) as pool:
        clients = [pool.submit(occupy) for _ in range(QUEUE_LIMIT + 2)]
        try:
            assert is_full.wait(PATIENCE_SECONDS)
            yield
        finally:
            is_over.set()
    for client in clients:
        client.result()


@contextlib.contextmanager
def killed(worker: Worker):
    os.kill(worker.core_pid(), signal.SIGKILL)
    yield


def allow_faults(component: dict) -> None:
    container = component["podTemplate"]["spec"]["containers"][0]
    container["args"].append(f"--max-num-queued-reqs={QUEUE_LIMIT}")
    container["env"].append({"name": "VLLM_SERVER_DEV_MODE", "value": "1"})  # for /pause and /sleep


@pytest.fixture(scope="module")
def traffic(tmp_path_factory):
    reference = write_reference(tmp_path_factory.mktemp("reference"), ADAPTERS)
    directory = tmp_path_factory.mktemp("fleet")
    fleet = Fleet("vllm", reference, directory, ADAPTERS, allow_faults)
    with contextlib.ExitStack() as stack:
        stack.callback(fleet.up.stop, START_SECONDS)
        fleet.wait_ready(ADAPTERS)
        steady = SteadyTraffic(fleet, reference.answers)
        stack.callback(steady.pool.shutdown, cancel_futures=True)
        stack.callback(steady.stopped.set)
        yield steady


@pytest.mark.parametrize("fault", [frozen_core, frozen_server, paused, asleep, full, killed])
def test_one_sick_worker_is_not_an_outage(fault, traffic):
    fleet = traffic.fleet
    served = traffic.workers_after(time.monotonic())
    busiest = max(served, key=served.count)
    worker = Worker(busiest, fleet.kubectl("get", "pod", busiest, "-o", "jsonpath={.status.podIP}"))

    with fault(worker):
        begun = time.monotonic()
        traffic.workers_after(begun + NOTICE_SECONDS)

    fleet.wait_for(lambda: worker.progress() == "normal", "the engine's recovery")
    fleet.wait_for(lambda: traffic.has_reached(worker), "traffic on the recovered worker")
    late = traffic.workers_after(begun + NOTICE_SECONDS)
    failed = [request.exception() for request in traffic.since(begun) if request.exception()]
    print(f"{fault.__name__}: {len(late)} later requests were answered; earlier failures: {failed}")
