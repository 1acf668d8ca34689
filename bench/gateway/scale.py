"""The part of bench/gateway at a GPU's scale: the same workload through each proxy, each on engines of its own."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from statistics import fmean, geometric_mean

from fleets import BASELINE, OURS, PEERS, POLICIES, Contender, Fleet, Load, Run, Testbed, print_machine_load

ADAPTERS_MAX = 100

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

    def compares_routing(self) -> bool:
        """With one engine or without a choice that matters, vllm-router's policies are all alike."""
        return self.figure is p90


def mean(run: Run) -> float:
    return run.report["mean_ms"]


def p90(run: Run) -> float:
    return run.report["p90_ms"]


def tokens(run: Run) -> float:
    return run.rates["vllm:generation_tokens_total"]


ROOMY = ("--cache-tokens=100000000",)
SCENARIOS = {
    "burst": Scenario("500 requests at once: mean first token, ms", "--clients=500 --count=500 --prompt=40 --output=100 --spread=0.5", 6, mean),
    "slots": Scenario("16 adapters on 8 batch slots: mean first token, ms", "--rate=15 --prompt=300 --output=150 --spread=0.8", 60, mean, 12, adapters=16),
    "fleet": Scenario("24 adapters on 4 engines: p90 first token, ms", "--rate=40 --prompt=500 --output=200 --spread=0.8", 45, p90, 15, 4, 24),
    "catalogue": Scenario("100 adapters on 4 engines: p90 first token, ms", "--rate=20 --prompt=500 --output=200 --spread=0.8", 45, p90, 15, 4, ADAPTERS_MAX),
    "chats": Scenario("conversations on 4 engines: p90 first token, ms", "--rate=5 --prompt=4000 --output=150 --spread=0.8 --turns=5 --think=2", 60, p90, 25, 4),
    "saturated": Scenario("1,500 clients: tokens a second", "--clients=1500 --ramp=3 --prompt=100 --output=150 --spread=0.7", 35, tokens, 12),
    "long": Scenario("long answers in a full KV cache: tokens a second", "--clients=400 --prompt=300 --output=700 --spread=0.5", 45, tokens, 15, engine_flags=("--cache-tokens=150000",)),
    "contexts": Scenario("900 unstreamed prompts of 128 kB: the number that run", "--clients=900 --count=900 --ramp=5 --shared=32000 --prompt=20 --output=1000000 --whole=1", 25, lambda run: run.running, engines=4, engine_flags=ROOMY),
    "memory": Scenario("3,000 open streams: KiB for each", "--clients=3000 --count=3000 --ramp=4 --prompt=100 --output=1000000", 12, lambda run: run.kibibytes / run.running, engines=4, engine_flags=ROOMY),
}  # fmt: skip


def contenders(scenario: Scenario, baseline: Path | None) -> dict[str, Contender]:
    policies = POLICIES if scenario.compares_routing() else POLICIES[:1]
    peers = {policy.name: Contender(policy) for policy in policies}
    return peers | ({BASELINE: Contender(baseline)} if baseline else {}) | {OURS: Contender()}


def measure(testbed: Testbed, name: str, seed: int, baseline: Path | None) -> dict[str, Run]:
    """The proxies run at the same time, because these workloads take little CPU. A burst takes more, and goes in turns."""
    scenario = SCENARIOS[name]
    fleet = Fleet(scenario.engines, scenario.adapters, scenario.engine_flags)
    load = Load(scenario.flags, seed, scenario.seconds, scenario.warm_up)
    with testbed.started(name, contenders(scenario, baseline), fleet, seed) as ways:
        if name == "burst":
            for way in ways:
                testbed.race(ways, {way: replace(load, seed=seed + 1000)})
            runs = {way: testbed.race(ways, {way: load})[way] for way in ways}
        else:
            runs = testbed.race(ways, dict.fromkeys(ways, load))
    for way, run in runs.items():
        if set(run.outcomes) - {"200"}:
            raise SystemExit(f"{way}: unexpected answers {run.outcomes} for {scenario.title}")
    return runs


def figures(name: str, rounds: Sequence[dict[str, Run]]) -> dict[str, list[float]]:
    """Returns each way's figure on each seed."""
    return {way: [SCENARIOS[name].figure(one[way]) for one in rounds] for way in rounds[0]}


def print_ratios(results: Results) -> None:
    """The best policy is the one with the lowest geometric mean."""
    print(
        "\n| p90, geometric means | over | dynamod | the other | ratio | each seed | loads a second |\n"
        + "|---" * 7
        + "|"
    )
    for name, rounds in results.items():
        values = figures(name, rounds)
        means = {way: geometric_mean(seeds) for way, seeds in values.items()}
        for other in (min(PEERS, key=means.__getitem__), *({BASELINE} & set(means))):
            each = "; ".join(f"{ours / theirs:.2f}" for ours, theirs in zip(values[OURS], values[other], strict=True))
            loads = (fmean(one[way].rates["bench:adapter_loads_total"] for one in rounds) for way in (OURS, other))
            print(
                f"| {name} | {other} | {means[OURS]:,.0f} ms | {means[other]:,.0f} ms | {means[OURS] / means[other]:.2f} "
                f"| {each} | {' against '.join(f'{rate:.1f}' for rate in loads)} |"
            )


def print_table(testbed: Testbed, names: Sequence[str], seeds: Sequence[int], baseline: Path | None) -> Results:
    results = {}
    columns = (*PEERS, *([BASELINE] if baseline else []), OURS)
    print(f"\n| | {' | '.join(columns)} |\n" + "|---" * (len(columns) + 1) + "|")
    for name in names:
        results[name] = [measure(testbed, name, seed, baseline) for seed in seeds]
        values = figures(name, results[name])
        cells = ("; ".join(f"{value:,.0f}" for value in values.get(way, [])) for way in columns)
        print(f"| {SCENARIOS[name].title} | {' | '.join(cells)} |", flush=True)
    if routed := {name: rounds for name, rounds in results.items() if SCENARIOS[name].compares_routing()}:
        print_ratios(routed)
        print_machine_load([run for rounds in routed.values() for one in rounds for run in one.values()], testbed.clock)
    return results
