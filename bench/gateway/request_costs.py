"""The measurements of bench/gateway. Proxies take turns in short rounds, and each figure is the median round."""

import json
import statistics
import subprocess
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace

from benchlib.arena import TOOLS
from benchlib.proxies import Proxy

HOT_MODELS = range(8)
COLD_MODELS = range(8, 264)  # four times the slots of both agents
MEGABYTE = 1_000_000
ANY_ANSWER = ("",)

Figures = dict[str, float]  # by column


@dataclass(frozen=True)
class Load:
    """The flags of inference_load."""

    requests: int
    connections: int
    body_bytes: int = 1000
    rate: int = 0
    events: int = 0
    models: range = HOT_MODELS
    curl: bool = False
    deadline_seconds: int = 120


SATURATING = Load(requests=8000, connections=32)
FIXED_RATE = Load(requests=6000, connections=64, rate=3000)
STREAMS = Load(requests=64, connections=64, events=100)


@dataclass
class Outcome:
    p50_us: float
    p99_us: float
    client_cpu_seconds: float
    cpu_seconds: Figures
    counts: dict[str, int]  # of answers: "ok hit", "status 429: MESSAGE" and so on
    last_failure_seconds: float

    @property
    def failures(self) -> dict[str, int]:
        return {cause: count for cause, count in self.counts.items() if not cause.startswith("ok")}


def run(proxy: Proxy, load: Load, expected: tuple[str, ...] = ("ok",)) -> Outcome:
    """Exits unless every answer's description starts with one of `expected`."""
    flags = [f"--url=http://127.0.0.1:{proxy.port}", f"--requests={load.requests}", f"--connections={load.connections}"]
    flags += [f"--body-bytes={load.body_bytes}", f"--rate={load.rate}", f"--events={load.events}"]
    flags += [f"--deadline={load.deadline_seconds}"]
    flags += [*(["--curl"] if load.curl else []), "--models", *(f"adapters/m-{number}" for number in load.models)]
    before = proxy.cpu_seconds()
    report = json.loads(subprocess.check_output([TOOLS / "inference_load", *flags]))
    used = {part: seconds - before[part] for part, seconds in proxy.cpu_seconds().items()}
    if not all(kind.startswith(expected) for kind in report["outcomes"]):
        raise SystemExit(f"{proxy.name}: unexpected answers {report['outcomes']} for {load}")
    return Outcome(
        report["p50_us"],
        report["p99_us"],
        report["cpu_seconds"],
        used,
        report["outcomes"],
        report["last_failure_seconds"],
    )


def in_turns(proxies: Sequence[Proxy], load: Load, rounds: int) -> dict[str, list[Outcome]]:
    """Each proxy first gets a round that is not counted, which opens its connections. The order rotates."""
    outcomes = defaultdict(list)
    for proxy in proxies:
        run(proxy, replace(load, requests=min(load.requests, 8 * load.connections)))
    for number in range(rounds):
        first = number % len(proxies)
        for proxy in [*proxies[first:], *proxies[:first]]:
            outcomes[proxy.name].append(run(proxy, load))
    return outcomes


def cpu_microseconds(outcomes: dict[str, list[Outcome]], units: int) -> Figures:
    """For one of `units` requests or events."""
    return {
        part: statistics.median(outcome.cpu_seconds[part] for outcome in rounds) * 1e6 / units
        for rounds in outcomes.values()
        for part in rounds[0].cpu_seconds
    }


def cpu_ratios(ours: list[Outcome], baseline: list[Outcome]) -> Figures:
    """The median ratio of neighbouring rounds, which a drift of the machine's speed affects least."""
    pairs = list(zip(ours, baseline, strict=True))
    return {
        part: statistics.median(new.cpu_seconds[part] / old.cpu_seconds[part] for new, old in pairs)
        for part in ours[0].cpu_seconds
    }


def added_latency(outcomes: dict[str, list[Outcome]], percentile: str) -> Figures:
    """Microseconds more than without a proxy. `percentile` is a field of Outcome."""
    medians = {name: statistics.median(getattr(one, percentile) for one in rounds) for name, rounds in outcomes.items()}
    return {name: value - medians["direct"] for name, value in medians.items() if name != "direct"}


def client_microseconds(direct: Proxy, rounds: int) -> Figures:
    """What one request costs the load generator itself, with each of our two transports."""
    costs = defaultdict(list)
    for _ in range(rounds):
        for name, curl in (("pooled", False), ("libcurl", True)):
            outcome = run(direct, replace(SATURATING, curl=curl))
            costs[name].append(outcome.client_cpu_seconds * 1e6 / SATURATING.requests)
    return {name: statistics.median(values) for name, values in costs.items()}


def miss_milliseconds(ours: Proxy) -> Figures:
    """How much longer than a hit a request takes whose adapter is fetched, and then one that finds it on disk."""
    one_by_one = Load(requests=len(COLD_MODELS), connections=1, models=COLD_MODELS)
    hit = run(ours, replace(one_by_one, models=HOT_MODELS)).p50_us
    figures = {}
    for kind in ("fetch", "disk"):
        # A few copies of the first pass are not evicted, which does not move the median.
        outcome = run(ours, one_by_one, (f"ok {kind}", "ok hit"))
        if outcome.counts.get("ok hit", 0) > len(COLD_MODELS) // 20:
            raise SystemExit(f"too many hits among cold adapters: {outcome.counts}")
        figures[kind] = (outcome.p50_us - hit) / 1000
    return figures
