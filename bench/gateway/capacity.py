"""The part of bench/gateway about capacity: the highest rate at which 95 % of first tokens come within 500 ms."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean

from benchlib import rate_search
from benchlib.proxies import Slots
from benchlib.rate_search import Probe
from fleets import BASELINE, OURS, PEERS, POLICIES, Contender, Fleet, Load, Run, Testbed, Way, print_machine_load

FLEET = Fleet(engines=4, adapters=100)
REQUESTS = "--prompt=500 --output=200 --spread=0.8 --limit=0.5"
FEW_SLOTS = Slots(batch=8, host=32)
CHOSEN_SLOTS = Slots(batch=32, host=128)  # what dynamod chooses for Llama 8B at rank 16 on an H100
FIRST_RATES = {FEW_SLOTS: 18, CHOSEN_SLOTS: 90}
DRAIN_SECONDS_MAX = 120


def label(router: str, slots: Slots) -> str:
    return f"{router}, {slots.batch} slots"


SIZED, UNSIZED, OLD = label(OURS, CHOSEN_SLOTS), label(OURS, FEW_SLOTS), label(BASELINE, FEW_SLOTS)
SIZED_PEERS = tuple(label(name, CHOSEN_SLOTS) for name in PEERS)

# For each way, this has the capacity on each seed. It is None if the probes did not enclose it.
Results = dict[str, list[float | None]]


@dataclass(frozen=True)
class Search:
    probes: int = 5
    # A probe measures for this long, after as long for the queues to settle. Near the capacity of 32 slots, an answer
    # takes 18 s on average, so a shorter time flatters the fleet.
    seconds: int = 60


def contenders(baseline: Path | None) -> dict[str, Contender]:
    ways = {label(policy.name, CHOSEN_SLOTS): Contender(policy, CHOSEN_SLOTS) for policy in POLICIES}
    if baseline:
        ways[OLD] = Contender(baseline, FEW_SLOTS)
    return ways | {UNSIZED: Contender(slots=FEW_SLOTS), SIZED: Contender(slots=CHOSEN_SLOTS)}


def late_share(run: Run) -> float:
    """An answer that broke counts as late, even if its first token came in time."""
    in_time = max(run.report["in_time"] - run.outcomes.get("broken", 0), 0)
    return 1 - in_time / max(run.report["judged"], 1)


def drain(testbed: Testbed, ways: Mapping[str, Way]) -> None:
    """Waits until the engines have dropped the requests of the last probe."""
    deadline = testbed.clock.now() + DRAIN_SECONDS_MAX
    for name, way in ways.items():
        while (counts := way.counters())["vllm:num_requests_running"] + counts["vllm:num_requests_waiting"]:
            if testbed.clock.now() > deadline:
                raise SystemExit(
                    f"{name}: the engines still have requests {DRAIN_SECONDS_MAX} s after the clients left"
                )
            testbed.clock.sleep(0.2)


def describe(probe: Probe, run: Run) -> str:
    failures = "".join(f", {outcome}: {count} times" for outcome, count in run.outcomes.items() if outcome != "200")
    machine = ", limited by the machine" if run.is_limited_by_machine() else ""
    loads = run.rates["bench:adapter_loads_total"]
    return (
        f"{probe.rate:5.1f} a second: {1 - probe.late_share:6.1%} in time, p95 {run.report['p95_ms']:,.0f} ms, "
        f"{loads:.1f} loads a second{failures}{machine}"
    )


def measure(
    testbed: Testbed, competing: Mapping[str, Contender], search: Search, seed: int
) -> tuple[dict[str, list[Probe]], list[Run]]:
    """Each way has its own sequence of rates, and keeps its processes and loaded adapters from one to the next."""
    probes: dict[str, list[Probe]] = {name: [] for name in competing}
    all_runs: list[Run] = []
    with testbed.started("capacity", competing, FLEET, seed) as ways:
        for number in range(search.probes):
            drain(testbed, ways)
            cold_start = search.seconds // 2 if number == 0 else 0
            warm_up = cold_start + search.seconds
            rates = {name: rate_search.next_rate(probes[name], FIRST_RATES[competing[name].slots]) for name in ways}
            # Each probe has other prompts, because the engines have cached the earlier ones.
            loads = {
                name: Load(f"{REQUESTS} --rate={rate}", 100 * seed + number, warm_up + search.seconds, warm_up)
                for name, rate in rates.items()
            }
            runs = testbed.race(ways, loads)
            all_runs += runs.values()
            print(f"\nseed {seed}, probe {number + 1} of {search.probes}:")
            for name, run in runs.items():
                probes[name].append(Probe(rates[name], late_share(run)))
                print(f"    {name:30} {describe(probes[name][-1], run)}", flush=True)
    return probes, all_runs


def means(results: Results) -> dict[str, float]:
    """Returns the geometric mean of each way that has a capacity on every seed."""
    return {name: geometric_mean(filter(None, values)) for name, values in results.items() if None not in values}


def print_ratios(results: Results) -> None:
    known = means(results)
    best = max((name for name in SIZED_PEERS if name in known), key=known.__getitem__, default=SIZED_PEERS[0])
    rows = {"sizing": (SIZED, UNSIZED), "routing, against the best policy": (SIZED, best)}
    if OLD in results:
        rows |= {"both, against the baseline": (SIZED, OLD), "routing, against the baseline": (UNSIZED, OLD)}
    print("\n| gain from | capacity of | over | ratio |\n" + "|---" * 4 + "|")
    for title, (ours, other) in rows.items():
        ratio = f"{known[ours] / known[other]:.2f}" if ours in known and other in known else "unknown"
        print(f"| {title} | {ours} | {other} | {ratio} |")
    if unknown := [name for name in results if name not in known]:
        print(f"\nThe ratios leave out these ways, which need more --probes: {'; '.join(unknown)}.")


def print_table(testbed: Testbed, search: Search, seeds: Sequence[int], baseline: Path | None) -> Results:
    competing = contenders(baseline)
    rounds = [measure(testbed, competing, search, seed) for seed in seeds]
    results = {name: [rate_search.capacity(probes[name]) for probes, _ in rounds] for name in competing}
    known = means(results)
    print("\n| | capacity, requests a second | each seed (passed to failed) |\n" + "|---" * 3 + "|")
    for name in competing:
        mean = f"{known[name]:.1f}" if name in known else ""
        print(f"| {name} | {mean} | {'; '.join(rate_search.summary(probes[name]) for probes, _ in rounds)} |")
    print_ratios(results)
    print_machine_load([run for _, runs in rounds for run in runs], testbed.clock)
    return results
