"""The second part of bench/placement: the misses of many adapters on a large fleet, as a table and a plot."""

import csv
import itertools
import random
from collections import defaultdict
from pathlib import Path

from benchlib.plots import saved_figure
from first_token import run_simulator

ADAPTERS = 10_000
WORKERS = 200
REQUESTS = 150_000
REQUESTS_PER_SECOND = 200
PROMPT_TOKENS = 16  # so few that no cached prefix decides
OUTPUT_TOKENS = 270  # on average
TRACE_WINDOW_SECONDS = 600
TRACE_FILE = "servegen_client_rates.csv"
ROUTERS = ("blind", "bounded-hash", "dynamod")

Request = tuple[float, int, float]  # arrival, adapter from 0, output tokens


def gamma_interval(chance: random.Random, mean: float, variation: float) -> float:
    """`variation` is the coefficient of variation; 1 makes a Poisson process."""
    return chance.gammavariate(variation**-2, mean * variation**2)


def zipf(exponent: float, variation: float = 1) -> list[Request]:
    chance = random.Random(1)
    weights = list(itertools.accumulate(rank**-exponent for rank in range(1, ADAPTERS + 1)))
    adapters = chance.choices(range(ADAPTERS), cum_weights=weights, k=REQUESTS)
    times = itertools.accumulate(gamma_interval(chance, 1 / REQUESTS_PER_SECOND, variation) for _ in adapters)
    return [(time, one, chance.expovariate(1 / OUTPUT_TOKENS)) for time, one in zip(times, adapters, strict=True)]


def trace(directory: Path) -> list[Request]:
    """Each adapter replays two windows of a ServeGen client, from a random start; Azure's trace has the lengths."""
    chance = random.Random(1)
    clients: dict[tuple[str, str], dict[int, tuple[float, float]]] = defaultdict(dict)
    with (directory / TRACE_FILE).open() as file:
        for row in csv.DictReader(file):
            window = int(row["second"]) // TRACE_WINDOW_SECONDS
            clients[row["pool"], row["client"]][window] = float(row["rate"]), max(float(row["cv"]), 0.1)
    with (directory / "azure_llm_2023_conv.csv").open() as file:
        lengths = [float(row["GeneratedTokens"]) for row in csv.DictReader(file)]

    replays = []
    for adapter, windows in zip(range(ADAPTERS), itertools.cycle(clients.values()), strict=False):
        first = chance.choice(list(windows))
        replays += [(adapter, step, *windows[first + step]) for step in (0, 1) if first + step in windows]
    scale = REQUESTS_PER_SECOND / (sum(rate for _, _, rate, _ in replays) / 2)

    requests = []
    for adapter, step, rate, variation in replays:
        mean = 1 / (rate * scale)
        # The process starts early, so that the window does not begin with a burst.
        time = -chance.uniform(2, 4) * mean * max(variation, 1) ** 2
        while (time := time + gamma_interval(chance, mean, variation)) < TRACE_WINDOW_SECONDS:
            if time >= 0:
                requests.append((time + step * TRACE_WINDOW_SECONDS, adapter, chance.choice(lengths)))
    return sorted(requests)


def simulate(requests: list[Request], router: str, *flags: str) -> dict[str, float]:
    lines = "".join(
        f"{time:.6f} {adapter + 1} {PROMPT_TOKENS} {tokens:.1f} {number}\n"
        for number, (time, adapter, tokens) in enumerate(requests)
    )
    return run_simulator(lines, f"--workers={WORKERS}", f"--router={router}", *flags)


def print_table(traces: Path | None) -> None:
    workloads = {"Zipf 1.0": zipf(1.0), "Zipf 1.0 in bursts": zipf(1.0, variation=4), "Zipf 1.3": zipf(1.3)}
    if traces and (traces / TRACE_FILE).exists():
        workloads["trace"] = trace(traces)
    routers = {router: (router,) for router in ROUTERS} | {"dynamod, 3 gateways": ("dynamod", "--gateways=3")}
    print("| workload | router | misses | loads | first token, mean / p90 / p99 |\n" + "|---" * 5 + "|")
    for (workload, requests), (name, router) in itertools.product(workloads.items(), routers.items()):
        one = simulate(requests, *router)
        print(
            f"| {workload} | {name} | {100 * one['misses']:.1f} % | {100 * one['loads']:.1f} % "
            f"| {one['mean']:.2f} / {one['p90']:.2f} / {one['p99']:.2f} s |",
            flush=True,
        )


def plot(path: Path) -> None:
    """Misses by host slots, for Zipf 1.0."""
    requests, slots = zipf(1.0), [12, 16, 24, 32, 48, 64]
    with saved_figure(path, 7, 3.8) as figure:
        axes = figure.add_subplot()
        for router, marker in zip(ROUTERS, "s^o", strict=True):
            misses = [100 * simulate(requests, router, f"--host-slots={count}")["misses"] for count in slots]
            axes.plot(slots, misses, marker=marker, label=router)
        axes.set(xlabel="host slots of each worker", ylabel="requests that miss, %", xticks=slots, ylim=(0, 100))
        axes.set_title(f"{ADAPTERS:,} adapters on {WORKERS} workers, Zipf 1.0")
        axes.grid(alpha=0.3)
        axes.legend()
