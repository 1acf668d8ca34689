"""Starts routers side by side, each on equal engines of its own, and sends all of them the same requests."""

import json
import os
import subprocess
import time
import urllib.request
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from benchlib.arena import TOOLS
from benchlib.proxies import AGENT, BASE_MODEL, GATEWAY, Proxy, Site, Slots
from benchlib.slow_clock import Clock
from harness.paths import DYNAMOD

OURS, BASELINE = "dynamod", "baseline"
# Beyond either of these, waits for a core are a noticeable part of a first token.
LAG_MS_MAX = 10
RUNNABLE_SHARE_MAX = 0.6


@dataclass(frozen=True)
class Policy:
    """A policy of vllm-router. With `needs_hint`, clients name their adapter, or else their conversation, in a header."""

    name: str
    flags: tuple[str, ...] = ()
    needs_hint: bool = False


POLICIES = (
    Policy("round_robin"),
    Policy("cache_aware"),
    Policy("consistent_hash", needs_hint=True),
    Policy("sticky_least_loaded", needs_hint=True),
    Policy("least_load", ("--session-affinity=soft",), needs_hint=True),
)
PEERS = tuple(policy.name for policy in POLICIES)


@dataclass(frozen=True)
class Contender:
    """A policy of vllm-router or a build of dynamod, and the slots of its engines."""

    router: Policy | Path = DYNAMOD
    slots: Slots = field(default_factory=Slots)


@dataclass(frozen=True)
class Fleet:
    engines: int = 1
    adapters: int = 0
    engine_flags: tuple[str, ...] = ()


@dataclass(frozen=True)
class Way:
    """A router that is running, with its engines."""

    proxy: Proxy
    site: Site
    models: Sequence[str]
    needs_hint: bool

    def counters(self) -> Counter[str]:
        counts: Counter[str] = Counter()
        for port in self.site.engine_ports:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as page:
                counts.update({name: int(value) for name, value in map(str.split, page.read().decode().splitlines())})
        return counts

    def kibibytes(self) -> int:
        parts = self.proxy.parts
        pids = parts[GATEWAY] + parts[AGENT] if GATEWAY in parts else parts[self.proxy.name]
        return sum(int(Path(f"/proc/{pid}/status").read_text().split("VmRSS:")[1].split()[0]) for pid in pids)


@dataclass(frozen=True)
class Load:
    flags: str  # of the client
    seed: int
    seconds: int
    warm_up: int = 0


@dataclass(frozen=True)
class Run:
    """What a client has seen, and the engines' counters: for each second after the warm-up, and near the end."""

    report: dict[str, float]
    outcomes: dict[str, int]
    rates: dict[str, float]
    running: float
    kibibytes: float  # by which the proxy has grown
    runnable_share: float  # of the time, in which the way's busiest thread ran or waited for a core

    def is_limited_by_machine(self) -> bool:
        return self.report["lag_p99_ms"] > LAG_MS_MAX or self.runnable_share > RUNNABLE_SHARE_MAX


def print_machine_load(runs: Sequence[Run], clock: Clock) -> None:
    lag, share = max(run.report["lag_p99_ms"] for run in runs), max(run.runnable_share for run in runs)
    facts = f"clients were up to {lag:.1f} ms late (p99), and the busiest thread needed a core {share:.0%} of the time"
    if any(run.is_limited_by_machine() for run in runs):
        print(f"\nThe machine was the bottleneck: {facts}. Run again with --slow {2 * clock.slow}.", flush=True)
    else:
        print(f"\nThe machine kept up with --slow {clock.slow}: {facts}.", flush=True)


@dataclass(frozen=True)
class Testbed:
    directory: Path
    sources: str  # the URI of the adapters' directory
    clock: Clock

    @contextmanager
    def started(
        self, title: str, contenders: Mapping[str, Contender], fleet: Fleet, seed: int
    ) -> Iterator[dict[str, Way]]:
        with ExitStack() as sites:
            ways = {}
            for number, (name, contender) in enumerate(contenders.items()):
                site = sites.enter_context(
                    Site(self.directory / f"{title}-{seed}" / str(number), number, fleet.engines)
                )
                site.draw_engine_ports(seed)
                ways[name] = self._start(site, name, contender, fleet)
            yield ways

    def _start(self, site: Site, name: str, contender: Contender, fleet: Fleet) -> Way:
        site.variables |= self.clock.variables()
        site.slots, site.shares_cache = contender.slots, False
        site.start_engines(("--sparse", *contender.slots.flags(), *fleet.engine_flags))
        models = [f"adapters/m-{number}" for number in range(fleet.adapters)] or [BASE_MODEL]
        router = contender.router
        if isinstance(router, Policy):
            return Way(site.start_router(router.name, router.flags), site, models, router.needs_hint)
        site.program = site.agent_program = router
        return Way(site.start_dynamod(name, self.sources, fleet.adapters), site, models, needs_hint=False)

    def race(self, ways: Mapping[str, Way], loads: Mapping[str, Load]) -> dict[str, Run]:
        """Runs each load on the way of its name, all at once. They must have the same duration and warm-up."""
        [(seconds, warm_up)] = {(load.seconds, load.warm_up) for load in loads.values()}
        memory = {name: ways[name].kibibytes() for name in loads}
        with ExitStack() as stack:
            began = self.clock.now()
            clients = {name: stack.enter_context(self._client(ways[name], load)) for name, load in loads.items()}
            self.clock.sleep(warm_up)
            before = {name: Sample.take(ways[name], clients[name].pid) for name in loads}
            self.clock.sleep(max(began + seconds - 1 - self.clock.now(), 0))
            after = {name: Sample.take(ways[name], clients[name].pid) for name in loads}
            return {name: self._finish(clients[name], before[name], after[name], memory[name]) for name in loads}

    @contextmanager
    def _client(self, way: Way, load: Load) -> Iterator[subprocess.Popen[bytes]]:
        command = [str(TOOLS / "workload"), f"--url=http://127.0.0.1:{way.proxy.port}", *load.flags.split()]
        command += [f"--seed={load.seed}", f"--seconds={load.seconds}", f"--warm-up={load.warm_up}"]
        command += [f"--names-session={int(way.needs_hint)}", "--models", *way.models]
        with subprocess.Popen(command, stdout=subprocess.PIPE, env=os.environ | self.clock.variables()) as client:
            try:
                yield client
            finally:
                client.kill()

    def _finish(self, client: subprocess.Popen[bytes], before: Sample, after: Sample, kibibytes: int) -> Run:
        output = client.communicate()[0]
        if client.returncode != 0:
            raise SystemExit(f"workload ended with {client.returncode}")
        report = json.loads(output)
        outcomes = report.pop("outcomes")
        del report["answered_tokens"]
        real_seconds = after.taken_at - before.taken_at
        seconds = real_seconds / self.clock.slow
        rates = {key: (count - before.counters[key]) / seconds for key, count in after.counters.items()}
        runnable = max(total - before.runnable.get(thread, 0) for thread, total in after.runnable.items())
        running = after.counters["vllm:num_requests_running"]
        return Run(report, outcomes, rates, running, after.kibibytes - kibibytes, runnable / real_seconds)


@dataclass(frozen=True)
class Sample:
    counters: Counter[str]
    kibibytes: int
    runnable: dict[str, float]  # real seconds, by the thread's ID
    taken_at: float

    @staticmethod
    def take(way: Way, client: int) -> Sample:
        pids = [client, *(process.pid for process in way.site.processes)]
        return Sample(way.counters(), way.kibibytes(), runnable_seconds(pids), time.monotonic())


def runnable_seconds(pids: Sequence[int]) -> dict[str, float]:
    """Returns the time that each thread has spent on a core or waiting for one."""
    seconds = {}
    for pid in pids:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            try:
                running, waiting, _ = (thread / "schedstat").read_text().split()
            except FileNotFoundError, ProcessLookupError:  # The thread has just ended.
                continue
            seconds[thread.name] = (int(running) + int(waiting)) / 1e9
    return seconds
