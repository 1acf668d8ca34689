"""The second part of bench/placement: workloads for fleet_sim, and its results as a table and a plot."""

import csv
import itertools
import json
import random
import statistics
import subprocess
from collections import defaultdict
from pathlib import Path

from benchlib.arena import TOOLS

ADAPTERS = 10_000
WORKERS = 200
REQUESTS = 400_000
REQUESTS_PER_WORKER = 8  # in flight, on average
MEAN_SECONDS = 4.0  # of a request, near that of the trace
TOKENS_PER_SECOND = 50
TRACE_WINDOW_SECONDS = 600
TRACE_FILE = "servegen_client_rates.csv"
POLICIES = ("blind", "bounded-hash", "dynamod")
SHARES = (("misses", 1), ("loads", 1), ("full_batches", 2))  # of the table, with their decimal places

Request = tuple[float, int, float]  # arrival, adapter, duration


def gamma_interval(chance: random.Random, mean: float, variation: float) -> float:
    """`variation` is the coefficient of variation; 1 makes a Poisson process."""
    return chance.gammavariate(variation**-2, mean * variation**2)


def zipf(exponent: float, variation: float = 1) -> list[Request]:
    chance = random.Random(1)
    weights = list(itertools.accumulate(rank**-exponent for rank in range(1, ADAPTERS + 1)))
    adapters = chance.choices(range(ADAPTERS), cum_weights=weights, k=REQUESTS)
    interval = MEAN_SECONDS / (WORKERS * REQUESTS_PER_WORKER)
    times = itertools.accumulate(gamma_interval(chance, interval, variation) for _ in adapters)
    return [(time, one, chance.expovariate(1 / MEAN_SECONDS)) for time, one in zip(times, adapters, strict=True)]


def trace(directory: Path) -> list[Request]:
    """Each adapter replays two windows of a ServeGen client, from a random start; Azure's trace has the lengths."""
    chance = random.Random(1)
    clients: dict[tuple[str, str], dict[int, tuple[float, float]]] = defaultdict(dict)
    with (directory / TRACE_FILE).open() as file:
        for row in csv.DictReader(file):
            window = int(row["second"]) // TRACE_WINDOW_SECONDS
            clients[row["pool"], row["client"]][window] = float(row["rate"]), max(float(row["cv"]), 0.1)
    with (directory / "azure_llm_2023_conv.csv").open() as file:
        durations = [int(row["GeneratedTokens"]) / TOKENS_PER_SECOND for row in csv.DictReader(file)]

    replays = []
    for adapter, windows in zip(range(ADAPTERS), itertools.cycle(clients.values()), strict=False):
        first = chance.choice(list(windows))
        replays += [(adapter, step, *windows[first + step]) for step in (0, 1) if first + step in windows]
    wanted_rate = WORKERS * REQUESTS_PER_WORKER / statistics.mean(durations)
    scale = wanted_rate / (sum(rate for _, _, rate, _ in replays) / 2)

    requests = []
    for adapter, step, rate, variation in replays:
        mean = 1 / (rate * scale)
        # The process starts early, so that the window does not begin with a burst.
        time = -chance.uniform(2, 4) * mean * max(variation, 1) ** 2
        while (time := time + gamma_interval(chance, mean, variation)) < TRACE_WINDOW_SECONDS:
            if time >= 0:
                requests.append((time + step * TRACE_WINDOW_SECONDS, adapter, chance.choice(durations)))
    return sorted(requests)


def simulate(requests: list[Request], policy: str, *flags: str) -> dict[str, float]:
    lines = "".join(f"{time:.6f} {adapter} {duration:.6f}\n" for time, adapter, duration in requests)
    command = [str(TOOLS / "fleet_sim"), f"--workers={WORKERS}", f"--policy={policy}", *flags]
    result: dict[str, float] = json.loads(subprocess.check_output(command, input=lines, text=True))
    return result


def print_table(traces: Path | None) -> None:
    workloads = {"Zipf 1.0": zipf(1.0), "Zipf 1.0 in bursts": zipf(1.0, variation=4), "Zipf 1.3": zipf(1.3)}
    if traces and (traces / TRACE_FILE).exists():
        workloads["trace"] = trace(traces)
    routers = {policy: (policy,) for policy in POLICIES} | {"dynamod, 3 gateways": ("dynamod", "--gateways=3")}
    print("| workload | policy | misses | loads | met a full batch | p99 load / mean | choice |\n" + "|---" * 7 + "|")
    for (workload, requests), (name, router) in itertools.product(workloads.items(), routers.items()):
        result = simulate(requests, *router)
        shares = " | ".join(f"{100 * result[key]:.{digits}f} %" for key, digits in SHARES)
        choice = f"{result['routing_seconds'] * 1e6:.1f} µs" if router[0] == "dynamod" else ""
        print(f"| {workload} | {name} | {shares} | {result['p99_load']:.2f} | {choice} |", flush=True)


def plot(path: Path) -> None:
    """Misses by host slots, for Zipf 1.0."""
    import matplotlib
    from matplotlib.figure import Figure

    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "dynamod", "font.size": 11})
    requests, slots = zipf(1.0), [12, 16, 24, 32, 48, 64]
    figure = Figure(figsize=(7, 3.8), layout="constrained")
    axes = figure.add_subplot()
    for policy, marker in zip(POLICIES, "s^o", strict=True):
        misses = [100 * simulate(requests, policy, f"--host-slots={count}")["misses"] for count in slots]
        axes.plot(slots, misses, marker=marker, label=policy)
    axes.set(xlabel="host slots of each worker", ylabel="requests that miss, %", xticks=slots, ylim=(0, 100))
    axes.set_title(f"{ADAPTERS:,} adapters on {WORKERS} workers, Zipf 1.0")
    axes.grid(alpha=0.3)
    axes.legend()
    figure.savefig(path, metadata={"Date": None, "Creator": None} if path.suffix == ".svg" else None)
