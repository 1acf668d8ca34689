"""The part of bench/gateway at a GPU's scale: the same workload through each proxy, each on engines of its own."""

import json
import statistics
import subprocess
import time
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from benchlib.arena import TOOLS
from benchlib.plots import saved_figure
from benchlib.proxies import AGENT, BASE_MODEL, GATEWAY, Proxy, Site

OURS, HASHING = "dynamod", "consistent_hash"
POLICIES = ("round_robin", "cache_aware", HASHING)
ADAPTERS_MAX = 100


@dataclass(frozen=True)
class Run:
    """What the client has seen, and the engines' counters: for each second after the warm-up, and near the end."""

    times: dict[str, float]
    outcomes: dict[str, int]
    rates: dict[str, float]
    running: float
    kibibytes: float  # by which the proxy has grown


# For each scenario and seed, this has the run of each proxy.
Results = dict[str, list[dict[str, Run]]]


@dataclass(frozen=True)
class Scenario:
    title: str
    flags: str  # of the client
    seconds: int
    figure: Callable[[Run], float]
    warm_up: int = 0
    engines: int = 1
    adapters: int = 0
    engine_flags: tuple[str, ...] = ()


def mean(run: Run) -> float:
    return run.times["mean_ms"]


def p90(run: Run) -> float:
    return run.times["p90_ms"]


def tokens(run: Run) -> float:
    return run.rates["vllm:generation_tokens_total"]


ROOMY = ("--cache-tokens=100000000",)
SCENARIOS = {
    "burst": Scenario("500 requests at once: mean first token, ms", "--clients=500 --count=500 --prompt=40 --output=100 --spread=0.5", 6, mean),
    "slots": Scenario("16 adapters on 8 batch slots: mean first token, ms", "--rate=15 --prompt=300 --output=150 --spread=0.8", 60, mean, 12, adapters=16),
    "fleet": Scenario("24 adapters on 4 engines: p90 first token, ms", "--rate=40 --prompt=500 --output=200 --spread=0.8", 45, p90, 15, 4, 24),
    "catalogue": Scenario("100 adapters on 4 engines: p90 first token, ms", "--rate=25 --prompt=500 --output=200 --spread=0.8", 45, p90, 15, 4, ADAPTERS_MAX),
    "chats": Scenario("conversations on 4 engines: p90 first token, ms", "--rate=5 --prompt=4000 --output=150 --spread=0.8 --turns=5 --think=2", 60, p90, 25, 4),
    "saturated": Scenario("1,500 clients: tokens a second", "--clients=1500 --ramp=3 --prompt=100 --output=150 --spread=0.7", 35, tokens, 12),
    "long": Scenario("long answers in a full KV cache: tokens a second", "--clients=400 --prompt=300 --output=700 --spread=0.5", 45, tokens, 15, engine_flags=("--cache-tokens=150000",)),
    "contexts": Scenario("900 unstreamed prompts of 128 kB: the number that run", "--clients=900 --count=900 --ramp=5 --shared=32000 --prompt=20 --output=1000000 --whole=1", 25, lambda run: run.running, engines=4, engine_flags=ROOMY),
    "memory": Scenario("3,000 open streams: KiB for each", "--clients=3000 --count=3000 --ramp=4 --prompt=100 --output=1000000", 12, lambda run: run.kibibytes / run.running, engines=4, engine_flags=ROOMY),
}  # fmt: skip


@dataclass(frozen=True)
class Way:
    proxy: Proxy
    engine_ports: Sequence[int]

    def counters(self) -> Counter[str]:
        counts: Counter[str] = Counter()
        for port in self.engine_ports:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as page:
                counts.update({name: int(value) for name, value in map(str.split, page.read().decode().splitlines())})
        return counts

    def kibibytes(self) -> int:
        parts = self.proxy.parts
        pids = parts[GATEWAY] + parts[AGENT] if GATEWAY in parts else parts[self.proxy.name]
        return sum(int(Path(f"/proc/{pid}/status").read_text().split("VmRSS:")[1].split()[0]) for pid in pids)


@contextmanager
def started(directory: Path, sources: str, scenario: Scenario) -> Iterator[dict[str, Way]]:
    """With one engine or without a choice that matters, vllm-router's policies are all alike."""
    compares_policies = scenario.figure is p90
    with ExitStack() as sites:
        ways = {}
        for number, name in enumerate((OURS, *(POLICIES if compares_policies else POLICIES[:1]))):
            site = sites.enter_context(Site(directory / name, number, scenario.engines))
            site.start_engines(("--sparse", *scenario.engine_flags))
            proxy = site.start_dynamod(name, sources, scenario.adapters) if name == OURS else site.start_router(name)
            ways[name] = Way(proxy, site.engine_ports)
        yield ways


def run(name: str, way: Way, scenario: Scenario, seed: int) -> Run:
    """Only the clients of consistent_hash give a hint: their adapter, or else their conversation."""
    models = [f"adapters/m-{number}" for number in range(scenario.adapters)] or [BASE_MODEL]
    flags = [f"--url=http://127.0.0.1:{way.proxy.port}", *scenario.flags.split(), f"--seed={seed}"]
    flags += [
        f"--seconds={scenario.seconds}",
        f"--warm-up={scenario.warm_up}",
        f"--names-session={int(name == HASHING)}",
    ]
    memory, measured = way.kibibytes(), scenario.seconds - scenario.warm_up - 1
    with subprocess.Popen([TOOLS / "workload", *flags, "--models", *models], stdout=subprocess.PIPE) as client:
        time.sleep(scenario.warm_up)
        before = way.counters()
        time.sleep(measured)
        after, grown = way.counters(), way.kibibytes() - memory
        report = json.loads(client.communicate()[0])
    outcomes = report.pop("outcomes")
    del report["answered_tokens"]
    if set(outcomes) - {"200"}:
        raise SystemExit(f"{name}: unexpected answers {outcomes} for {scenario.title}")
    rates = {key: (after[key] - before[key]) / measured for key in after}
    return Run(report, outcomes, rates, after["vllm:num_requests_running"], grown)


def measure(directory: Path, sources: str, scenario: Scenario, seed: int) -> dict[str, Run]:
    """The proxies run at the same time, because these workloads take little CPU. A burst takes more, and goes in turns."""
    with started(directory, sources, scenario) as ways:
        if scenario is SCENARIOS["burst"]:
            for name, way in ways.items():
                run(name, way, scenario, seed + 1000)
            return {name: run(name, way, scenario, seed) for name, way in ways.items()}
        with ThreadPoolExecutor(len(ways)) as pool:
            futures = {name: pool.submit(run, name, way, scenario, seed) for name, way in ways.items()}
        return {name: future.result() for name, future in futures.items()}


def print_table(directory: Path, sources: str, names: Sequence[str], seeds: Sequence[int]) -> Results:
    results = {}
    columns = (*POLICIES, OURS)
    print(f"\n| | {' | '.join(columns)} | loads a second: {HASHING}, {OURS} |\n" + "|---" * (len(columns) + 2) + "|")
    for name in names:
        scenario = SCENARIOS[name]
        results[name] = rounds = [measure(directory / f"{name}-{seed}", sources, scenario, seed) for seed in seeds]
        cells = ["; ".join(f"{scenario.figure(one[way]):,.0f}" for one in rounds if way in one) for way in columns]
        compared = (HASHING, OURS) if scenario.adapters and HASHING in rounds[0] else ()
        loads = (statistics.mean(one[way].rates["bench:adapter_loads_total"] for one in rounds) for way in compared)
        print(f"| {scenario.title} | {' | '.join(cells)} | {', '.join(f'{rate:.1f}' for rate in loads)} |", flush=True)
    return results


def plot(path: Path, results: Results, seeds: Sequence[int]) -> None:
    """Draws each seed's p90, for the scenarios that compare routing policies."""
    names = [name for name in results if SCENARIOS[name].figure is p90]
    with saved_figure(path, 4 * max(len(names), 1), 3.6) as figure:
        for number, name in enumerate(names, start=1):
            axes = figure.add_subplot(1, len(names), number)
            for way, marker in zip((*POLICIES, OURS), "s^Do", strict=True):
                axes.plot(list(map(str, seeds)), [p90(one[way]) for one in results[name]], marker, label=way)
            title, unit = SCENARIOS[name].title.split(": ")
            axes.set(title=title, xlabel="seed", ylabel=unit, yscale="log")
            axes.minorticks_off()
            axes.yaxis.get_major_locator().set_params(subs=(1, 2, 5))
            axes.yaxis.set_major_formatter("{x:,.0f}")
            axes.grid(alpha=0.3)
            axes.legend(loc="upper center", bbox_to_anchor=(0.5, -0.2), ncol=2)
