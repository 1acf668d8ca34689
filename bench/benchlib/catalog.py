"""The last part of bench/placement: many OnDemand models on kube-apiserver, with real agents and a real gateway."""

import http.client
import itertools
import json
import random
import statistics
import subprocess
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from benchlib.arena import ACCOUNT, BENCH, TOOLS, Arena, Base, peak_mib
from harness import tiny_model
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.process import Process

BASE = "bench/base"
AGENTS = 8
CLIENTS = 8
GATEWAY_PORT = 8000
GATEWAY_USER = "gateway"
READY_LIMIT_SECONDS = 900
# The operator lists each agent this often, and learns from that list that a gateway exists.
LIST_PERIOD_SECONDS = 12


@dataclass
class Convergence:
    seconds: float
    cpu_seconds: float
    peak_mib: float
    writes: int


class Fleet(Arena):
    """An arena whose workers are agents with the mock engine."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, {BASE: AGENTS})
        self.processes: list[Process] = []

    def _start_workers(self, count: int) -> None:
        for number in range(count):
            flags = [f"--host={Base(BASE, 0, count).address(number)}", "--port=9090", f"--base-model={BASE}"]
            flags += ["--host-slots=32", "--batch-slots=8", "--versioned-names"]
            self._start(
                f"agent-{number}", "agent", "--engine=mock", f"--cache-dir={self.folder}/cache-{number}", *flags
            )

    def _stop_workers(self) -> None:
        for process in self.processes:
            process.kill()

    def start_gateway(self) -> Process:
        kubeconfig = self.cluster.user(GATEWAY_USER, "system:masters")
        flags = [f"--namespace={BENCH}", "--host=127.0.0.1", f"--port={GATEWAY_PORT}", "--metrics-port=8070"]
        return self._start("gateway", "gateway", f"--kubeconfig={kubeconfig}", *flags)

    def _start(self, name: str, *words: str) -> Process:
        variables = NO_METADATA
        self.processes.append(Process(name, [DYNAMOD, *words], self.folder / f"{name}.log", variables))
        return self.processes[-1]

    def writes_since(self, mark: int, user: str) -> int:
        """Renewals of the leader's Lease are left out."""
        requests = self.requests_since(mark, user).items()
        return sum(n for what, n in requests if not what.startswith(("get", "list", "watch")) and "lease" not in what)

    def converge(self, actor: Process, sources: str, models: int) -> Convergence:
        """Creates the models and waits until `actor` has made them ready."""
        mark, cpu_before = self.mark(), actor.usage()[1]
        flags = [f"--kubeconfig={self.user}", f"--namespace={BENCH}", f"--base={BASE}", f"--count={models}"]
        flags += ["--ready=0", "--total=0", f"--on-demand={sources}", f"--limit={READY_LIMIT_SECONDS}"]
        times = json.loads(subprocess.check_output([TOOLS / "model_load", "create", *flags]))
        writes = self.writes_since(mark, ACCOUNT)
        return Convergence(times["ready_seconds"], actor.usage()[1] - cpu_before, peak_mib(actor.pid), writes)


def write_adapters(directory: Path, count: int) -> str:
    """Adapters that differ in their first weight. Returns the directory's URI."""
    template = directory / "template"
    tiny_model.write_adapter(template, seed=1, rank=1)
    config = (template / "adapter_config.json").read_bytes()
    weights = bytearray((template / "adapter_model.safetensors").read_bytes())
    first = 8 + int.from_bytes(weights[:8], "little")
    for number in range(count):
        adapter = directory / f"m-{number}"
        adapter.mkdir()
        weights[first : first + 3] = number.to_bytes(3, "little")
        (adapter / "adapter_config.json").write_bytes(config)
        (adapter / "adapter_model.safetensors").write_bytes(weights)
    return directory.as_uri()


def send_requests(seed: int, models: int, seconds: float, zipf: float) -> list[tuple[str, float]]:
    """One client. Returns each answer's x-dynamod-load, or its status if it failed, and its time."""
    chance, end = random.Random(seed), time.monotonic() + seconds
    weights = list(itertools.accumulate(1 / rank**zipf for rank in range(1, models + 1)))
    connection = http.client.HTTPConnection("127.0.0.1", GATEWAY_PORT, timeout=120)
    outcomes = []
    while (start := time.monotonic()) < end:
        number = chance.choices(range(models), cum_weights=weights)[0]
        body = json.dumps({"model": f"adapters/m-{number}", "prompt": "hello"})
        connection.request("POST", "/v1/completions", body, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        answer.read()
        outcome = answer.headers["x-dynamod-load"] if answer.status == 200 else f"HTTP {answer.status}"
        outcomes.append((outcome, time.monotonic() - start))
    return outcomes


def print_convergence(actor: str, result: Convergence, models: int) -> None:
    print(
        f"{actor}: {models} models ready in {result.seconds:.1f} s; {result.cpu_seconds:.1f} CPU-s, "
        f"peak {result.peak_mib:.0f} MiB, {result.writes / models:.2f} API writes for each model",
        flush=True,
    )


def print_traffic(fleet: Fleet, title: str, models: int, seconds: float, zipf: float) -> None:
    mark = fleet.mark()
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = pool.map(lambda seed: send_requests(seed, models, seconds, zipf), range(CLIENTS))
        outcomes = list(itertools.chain.from_iterable(clients))
    writes = sum(fleet.writes_since(mark, user) for user in (ACCOUNT, GATEWAY_USER))
    print(f"{title}: {len(outcomes)} requests in {seconds:g} s, {writes} API writes ({writes / seconds:.0f} a second)")
    for outcome, count in Counter(kind for kind, _ in outcomes).most_common():
        median = statistics.median(took for kind, took in outcomes if kind == outcome)
        print(f"  {outcome}: {count}, median {median * 1000:.1f} ms")


def run(folder: Path, models: int, traffic_seconds: float) -> None:
    """The bare client and the operator each get a new control plane, new agents and a gateway."""
    sources = write_adapters(folder / "adapters", models)
    with Fleet(folder / "bare") as fleet:
        fleet.start_gateway()
        client = fleet.start_bare(fleet.bases[BASE], flags=(f"--on-demand={sources}",))
        fleet.processes.append(client)
        bare = fleet.converge(client, sources, models)
    print_convergence("bare client", bare, models)
    with Fleet(folder / "operator") as fleet:
        gateway = fleet.start_gateway()
        operator = fleet.start_operator().process
        fleet.processes.append(operator)
        time.sleep(LIST_PERIOD_SECONDS)
        ours = fleet.converge(operator, sources, models)
        print_convergence("operator", ours, models)
        print(f"ratio: {ours.seconds / bare.seconds:.2f}")
        print_traffic(fleet, "traffic", models, traffic_seconds, zipf=1)
        # Every source disappears, and clients ask for all models alike.
        (folder / "adapters").rename(folder / "gone")
        print_traffic(fleet, "outage", models, traffic_seconds, zipf=0)
        print(f"peak memory: operator {peak_mib(operator.pid):.0f} MiB, gateway {peak_mib(gateway.pid):.0f} MiB")
