"""The first part of bench/placement: workloads for ttft_sim, and its results as tables and a plot."""

import itertools
import json
import math
import random
import statistics
import subprocess
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

from benchlib.arena import TOOLS
from benchlib.plots import saved_figure

TRACE_FILE = "mooncake_conversation_trace.jsonl"
BLOCK_TOKENS = 512
SEEDS = (0, 1)
ROUTERS = {
    "0.1.0": ("--router=holders-first",),
    "cache-aware": ("--router=cache-aware",),
    "llm-d": ("--router=llm-d",),
    "LMetric": ("--router=lmetric",),
    "dynamod": ("--router=dynamod",),
    "dynamod, 3 gateways": ("--router=dynamod", "--gateways=3"),
}
TRAFFIC_FACTORS = (0.5, 0.75, 1, 1.25, 1.5, 1.75, 2, 2.5, 3, 4)
SATURATED_SECONDS = 10  # a curve ends with its first p90 above this


class Turn(NamedTuple):
    arrival: float
    conversation: int
    prompt_tokens: int
    output_tokens: float
    blocks: list[int]


@dataclass(frozen=True)
class Workload:
    turns: Callable[[random.Random], list[Turn]]
    adapters: int = 0  # each conversation gets one by Zipf 1.0; 0 is the base model
    speed: float = 1
    flags: tuple[str, ...] = ()


def poisson(chance: random.Random, rate: float, seconds: float) -> Iterator[float]:
    time = 0.0
    while (time := time + chance.expovariate(rate)) < seconds:
        yield time


def chats(chance: random.Random, rate: float = 6, seconds: float = 600) -> list[Turn]:
    """A shared system prompt, a document of about 5,000 tokens, and on average two turns, half a minute apart."""
    ids, turns = itertools.count(1), []
    for conversation, time in enumerate(poisson(chance, rate, seconds)):
        blocks = [0, *itertools.islice(ids, min(math.ceil(chance.lognormvariate(2.3, 1)), 200))]
        while time < seconds:
            turns.append(Turn(time, conversation, len(blocks) * BLOCK_TOKENS, chance.expovariate(1 / 340), blocks))
            blocks = [*blocks, *itertools.islice(ids, chance.randint(1, 4))]
            time += 10 + chance.expovariate(1 / 20) if chance.random() < 0.5 else math.inf
    return turns


def agents(chance: random.Random, seconds: float = 400) -> list[Turn]:
    """A system prompt of 2,048 tokens, then 4 to 20 turns that each add 512 to 1,536, about 10 s apart."""
    ids, turns = itertools.count(4), []
    for conversation, time in enumerate(poisson(chance, 2, seconds)):
        blocks = [0, 1, 2, 3]
        for _ in range(chance.randint(4, 20)):
            blocks = [*blocks, *itertools.islice(ids, chance.randint(1, 3))]
            turns.append(Turn(time, conversation, len(blocks) * BLOCK_TOKENS, chance.randint(30, 270), blocks))
            time += 5 + chance.expovariate(1 / 5)
    return [turn for turn in turns if turn.arrival < seconds]


def unrelated(chance: random.Random) -> list[Turn]:
    """Prompts of 200 tokens, with nothing in common."""
    times = poisson(chance, 32, 400)
    return [Turn(time, number, 200, chance.expovariate(1 / 270), [number]) for number, time in enumerate(times)]


def mooncake(path: Path, half: int, chance: random.Random) -> list[Turn]:
    """Its times are rounded to 3 s, so they are spread. Requests with the same second block are one conversation."""
    rows = [json.loads(line) for line in path.read_text().splitlines()]
    rows = rows[len(rows) // 2 :] if half == 2 else rows[: len(rows) // 2]
    return [
        Turn(
            (row["timestamp"] - rows[0]["timestamp"]) / 1000 + 3 * chance.random(),
            row["hash_ids"][:2][-1],
            row["input_length"],
            row["output_length"],
            row["hash_ids"],
        )
        for row in rows
    ]


def shortened(source: Callable[[random.Random], list[Turn]], chance: random.Random) -> list[Turn]:
    """Prompts an eighth as long and answers half as long, in three copies that are shifted in time."""
    turns = source(chance)
    span = max(turn.arrival for turn in turns)
    return [
        Turn(
            (turn.arrival + copy * span / 3) % span,
            3 * turn.conversation + copy,
            turn.prompt_tokens // 8,
            turn.output_tokens / 2,
            [block and 3 * block + copy for block in turn.blocks],
        )
        for copy in range(3)
        for turn in turns
    ]


def workloads(traces: Path | None, half: int) -> dict[str, Workload]:
    found = {
        "chats, base model": Workload(chats),
        "chats, 2,000 adapters": Workload(chats, 2000),
        "agents, 200 adapters": Workload(agents, 200, flags=("--cache-tokens=450000",)),
        "unrelated, 800 adapters": Workload(unrelated, 800),
    }
    if traces and (traces / TRACE_FILE).exists():
        trace = partial(mooncake, traces / TRACE_FILE, half)
        found |= {
            "trace, base model": Workload(trace, 0, 3.5),
            "trace, 8 adapters": Workload(trace, 8, 3.5),
            "trace, 2,000 adapters": Workload(trace, 2000, 3),
            "trace, 2,000, short prompts": Workload(partial(shortened, trace), 2000, 3, ("--block-tokens=64",)),
        }
    return found


@cache
def request_lines(source: Callable[[random.Random], list[Turn]], adapters: int, seed: int) -> str:
    chance = random.Random(seed)
    ranks = range(1, adapters + 1)
    weights = list(itertools.accumulate(1 / rank for rank in ranks))
    adapter_of: dict[int, int] = defaultdict(lambda: chance.choices(ranks, cum_weights=weights)[0] if adapters else 0)
    return "".join(
        f"{turn.arrival:.6f} {adapter_of[turn.conversation]} {turn.prompt_tokens} {turn.output_tokens:.1f} "
        f"{' '.join(map(str, turn.blocks))}\n"
        for turn in sorted(source(chance))
    )


def run_simulator(lines: str, *flags: str) -> dict[str, float]:
    output = subprocess.check_output([str(TOOLS / "ttft_sim"), *flags], input=lines, text=True)
    result: dict[str, float] = json.loads(output)
    return result


def simulate(workload: Workload, flags: tuple[str, ...], seeds: tuple[int, ...] = SEEDS) -> dict[str, float]:
    """Returns the means over the seeds."""
    runs = []
    for seed in seeds:
        lines = request_lines(workload.turns, workload.adapters, seed)
        runs.append(run_simulator(lines, f"--speed={workload.speed}", f"--seed={seed}", *workload.flags, *flags))
    return {key: statistics.fmean(run[key] for run in runs) for key in runs[0]}


def print_table(chosen: dict[str, Workload]) -> None:
    print("Simulated mean / p90 of the time to the first token in seconds, and the share of cached tokens:\n")
    print(f"| workload | {' | '.join(ROUTERS)} |\n" + "|---" * (len(ROUTERS) + 1) + "|")
    for name, workload in chosen.items():
        results = [simulate(workload, flags) for flags in ROUTERS.values()]
        cells = [f"{one['mean']:.2f} / {one['p90']:.2f}, {100 * one['cached']:.0f} %" for one in results]
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


def print_sharing_cost() -> None:
    """The traffic for each worker is that of the table's chats, for long enough to fill the caches."""
    workload = Workload(partial(chats, rate=75, seconds=400))
    print("\n| 200 workers | requests a second | cached | stream to each gateway | its CPU | its memory | choice |")
    print("|---" * 7 + "|")
    for gateways in (1, 10):
        one = simulate(workload, ("--workers=200", f"--gateways={gateways}", "--encode-updates"), SEEDS[:1])
        print(
            f"| {gateways} gateway{'s' * (gateways > 1)} | {one['requests_per_second']:.0f} | {100 * one['cached']:.0f} % "
            f"| {one['update_bytes_per_second'] / 1000:.0f} kB/s | {100 * one['update_cores']:.1f} % of a core "
            f"| {one['router_bytes'] / 2**20:.0f} MiB | {one['choice_seconds'] * 1e6:.1f} µs |",
            flush=True,
        )
    print()


def curve(workload: Workload, flags: tuple[str, ...]) -> list[tuple[float, float]]:
    """Requests a second and p90, up to saturation."""
    points = []
    for factor in TRAFFIC_FACTORS:
        result = simulate(replace(workload, speed=workload.speed * factor), flags, SEEDS[:1])
        points.append((result["requests_per_second"], result["p90"]))
        if result["p90"] > SATURATED_SECONDS:
            break
    return points


def plot(path: Path, chosen: dict[str, Workload]) -> None:
    """p90 against traffic, for the last four workloads."""
    with saved_figure(path, 8, 6) as figure:
        for number, (name, workload) in enumerate(list(chosen.items())[-4:], start=1):
            axes = figure.add_subplot(2, 2, number)
            for router, marker in zip(ROUTERS, "s^vDo", strict=False):
                rates, seconds = zip(*curve(workload, ROUTERS[router]), strict=True)
                axes.plot(rates, seconds, marker=marker, markersize=4, label=router)
            axes.set(title=name, xlabel="requests a second", ylabel="simulated p90, s", ylim=(0, SATURATED_SECONDS))
            axes.grid(alpha=0.3)
        figure.axes[0].legend()
