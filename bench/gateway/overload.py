"""The part of bench/gateway about overload: how much of an engine's capacity reaches clients that give up."""

import json
import subprocess
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from benchlib.arena import TOOLS
from benchlib.proxies import BASE_MODEL, Site, Slots
from harness.paths import DYNAMOD

ADAPTERS = 24
FIRST_MINUTE = range(60)


@dataclass(frozen=True)
class Engine:
    flags: str
    requests: str  # the client's flags for their sizes
    clients: int  # as many as keep it full
    steady: range  # the seconds that count


# The first makes 32 answers a second, whatever its batch. The second is gpu_engine's model of an H100, with about 21.
SMALL = Engine(
    "--sequences=32 --step-us=20000 --token-us=0 --context-us=0 --free-lora",
    "--prompt=20 --output=50",
    64,
    range(30, 90),
)
LARGE = Engine("", "--prompt=1000 --output=150", 600, range(80, 160))


@dataclass(frozen=True)
class Flood:
    title: str
    engine: Engine
    flags: str  # of the client
    adapters: int = 0
    batch_slots: int = 8


FLOODS = {
    "twice": Flood("2 times, 5 s", SMALL, "--rate=64 --patience=5 --even=1 --spread=0.5"),
    "tenfold": Flood("10 times, 5 s", SMALL, "--rate=320 --patience=5 --even=1 --spread=0.5"),
    "twice-retries": Flood("2 times, 5 s, 2 retries", SMALL, "--rate=64 --patience=5 --even=1 --spread=0.5 --retries=2"),
    "tenfold-retries": Flood("10 times, 5 s, 2 retries", SMALL, "--rate=320 --patience=5 --even=1 --spread=0.5 --retries=2"),
    "slots": Flood("2 times, 5 s, 24 adapters on 4 slots", SMALL, "--rate=64 --patience=5 --even=1 --spread=0.5", ADAPTERS, 4),
    "slots-tenfold": Flood("10 times, 5 s, 24 adapters on 4 slots", SMALL, "--rate=320 --patience=5 --even=1 --spread=0.5", ADAPTERS, 4),
    "large": Flood("large batch, 2 times, 20 s", LARGE, "--rate=42 --patience=20 --even=1 --spread=0.3"),
    "large-tenfold": Flood("large batch, 10 times, 20 s", LARGE, "--rate=210 --patience=20 --even=1 --spread=0.3"),
    "long-tail": Flood("large batch, 2 times, 20 s, long-tailed sizes", LARGE, "--rate=42 --patience=20 --spread=0.8"),
    "short-timeout": Flood("large batch, 2 times, 6 s", LARGE, "--rate=42 --patience=6 --even=1 --spread=0.3"),
}  # fmt: skip


@dataclass(frozen=True)
class Arrangement:
    gateway: Path = DYNAMOD
    agent: Path = DYNAMOD
    agent_flags: tuple[str, ...] = ()


@dataclass(frozen=True)
class Seen:
    tokens: list[int]  # of the answers that have ended in each second
    outcomes: dict[str, int]  # in the steady state

    def rate(self, seconds: range) -> float:
        return sum(self.tokens[seconds.start : seconds.stop]) / len(seconds)


def arrangements(baseline: Path | None) -> dict[str, Arrangement]:
    ours = {"dynamod": Arrangement(), "--no-fair-queue": Arrangement(agent_flags=("--no-fair-queue",))}
    if baseline is None:
        return ours
    return {"baseline": Arrangement(baseline, baseline), **ours, "baseline's agent": Arrangement(agent=baseline)}


def run_client(port: int, engine: Engine, flags: Sequence[str], models: Sequence[str]) -> Seen:
    command = [str(TOOLS / "workload"), f"--url=http://127.0.0.1:{port}", "--whole=1", *engine.requests.split(), *flags]
    command += [f"--seconds={engine.steady.stop}", f"--warm-up={engine.steady.start}", "--models", *models]
    report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
    return Seen(report["answered_tokens"], report["outcomes"])


def measure(directory: Path, sources: str, flood: Flood, seed: int, ways: dict[str, Arrangement]) -> list[str]:
    """Returns a cell for each arrangement. All run at once, beside an engine whose patient clients show the capacity."""
    engine, slots = flood.engine, Slots(batch=flood.batch_slots)
    engine_flags = ("--sparse", *slots.flags(), *engine.flags.split())
    models = [f"adapters/m-{number}" for number in range(flood.adapters)] or [BASE_MODEL]
    with ExitStack() as stack:
        direct = stack.enter_context(Site(directory / "capacity", 0, 1)).start_engines(engine_flags)
        ports = []
        for number, (name, way) in enumerate(ways.items(), 1):
            site = stack.enter_context(Site(directory / str(number), number, 1, way.gateway))
            site.agent_program, site.slots = way.agent, slots
            site.start_engines(engine_flags)
            ports.append(site.start_dynamod(name, sources, flood.adapters, way.agent_flags).port)
        with ThreadPoolExecutor(len(ports) + 1) as pool:
            patient = [f"--clients={engine.clients}", "--ramp=20", "--even=1", "--spread=0.3"]
            full = pool.submit(run_client, direct.port, engine, patient, [BASE_MODEL])
            flags = [*flood.flags.split(), f"--seed={seed}"]
            runs = list(pool.map(lambda port: run_client(port, engine, flags, models), ports))
    capacity = full.result().rate(engine.steady)
    return [
        f"{seen.rate(engine.steady) / capacity:.0%} ({seen.rate(FIRST_MINUTE) / capacity:.0%}), "
        f"{seen.outcomes.get('429', 0) / sum(seen.outcomes.values()):.0%} refused"
        for seen in runs
    ]


def print_table(
    directory: Path, sources: str, names: Sequence[str], seeds: Sequence[int], baseline: Path | None
) -> None:
    ways = arrangements(baseline)
    print(f"\n| capacity answered (in the first minute) | {' | '.join(ways)} |\n" + "|---" * (len(ways) + 1) + "|")
    for name in names:
        rounds = [measure(directory / f"{name}-{seed}", sources, FLOODS[name], seed, ways) for seed in seeds]
        cells = ("; ".join(column) for column in zip(*rounds, strict=True))
        print(f"| {FLOODS[name].title} | {' | '.join(cells)} |", flush=True)
