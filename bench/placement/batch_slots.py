"""The part of bench/placement that finds the capacity of four simulated workers with few and with many batch slots."""

import math
import random
import statistics

from first_token import Turn, poisson, request_lines, run_simulator

ADAPTERS = 100
RATE = 20
SEEDS = range(8)
SHARE_IN_TIME = 0.95
BISECTIONS = 8


def questions(chance: random.Random) -> list[Turn]:
    """Prompts have 500 tokens, and answers 200 on average."""
    times = poisson(chance, RATE, 400)
    return [Turn(time, number, 500, chance.lognormvariate(5, 0.8), [number]) for number, time in enumerate(times)]


def capacity(slots: int) -> float:
    """Returns the highest rate at which enough first tokens come within the simulator's 500 ms."""
    low, high = RATE / 4, RATE * 5.0
    for _ in range(BISECTIONS):
        rate = math.sqrt(low * high)
        flags = f"--speed={rate / RATE}", "--workers=4", f"--batch-slots={slots}", f"--host-slots={4 * slots}"
        runs = (run_simulator(request_lines(questions, ADAPTERS, seed), f"--seed={seed}", *flags) for seed in SEEDS)
        low, high = (rate, high) if statistics.fmean(run["in_time"] for run in runs) >= SHARE_IN_TIME else (low, rate)
    return math.sqrt(low * high)


def print_table() -> None:
    print("| batch slots | simulated capacity, requests a second |\n|---|---|")
    for slots in (8, 16, 32):
        print(f"| {slots} | {capacity(slots):.1f} |", flush=True)
    print()
