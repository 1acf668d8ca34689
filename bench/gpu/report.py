"""Turns the results into tables and a plot."""

from pathlib import Path
from typing import Any

from benchlib import rate_search
from benchlib.plots import draw_rows, saved_figure
from contenders import CONTENDERS, WAKE, pause_name
from results import Results, rounded

UNKNOWN = "not measured"


def tables(results: Results) -> str:
    versions = " and ".join(sorted({engine["vllm"] for engine in results.engines.values()})) or "did not start"
    setup = [f"{name}: {text}" for name, text in (results.setup | {"vLLM": versions}).items()]
    problems = [f"FAILED: {name}: {text.splitlines()[0]}" for name, texts in results.failures.items() for text in texts]
    if results.out_of_time:
        problems.append(f"Out of time, so left out or incomplete: {' '.join(results.out_of_time)}.")
    sections = [_figures(results), _capacities(results), problems, setup, _targets(results)]
    return "\n\n".join("\n".join(lines) for lines in sections if lines)


def capacity_ratio(results: Results, ours: str, other: str) -> str:
    """Returns a bound if the probes did not enclose both capacities."""
    searches = results.search(ours), results.search(other)
    top, bottom = map(rate_search.capacity, searches)
    if top and bottom:
        return f"{top / bottom:.2f}"
    (our_low, our_high), (other_low, other_high) = map(rate_search.bracket, searches)
    if our_low and other_high:
        return f"above {our_low.rate / other_high.rate:.2f}"
    if our_high and other_low:
        return f"below {our_high.rate / other_low.rate:.2f}"
    return "needs more probes" if all(searches) else UNKNOWN


def plot(path: Path, results: Results) -> None:
    """Draws the capacities, and beside them the probes from which they are estimated."""
    with saved_figure(path, 13, 4.5) as figure:
        figure.suptitle(f"{results.setup['model']} on {results.setup['card']}")
        bars, curves = figure.subplots(1, 2)
        _draw_capacities(bars, results)
        for name in results.probes:
            search = sorted(results.search(name), key=lambda probe: probe.rate)
            shares = [100 * (1 - probe.late_share) for probe in search]
            curves.plot([probe.rate for probe in search], shares, "o-", color=_color(name))
        curves.axhline(100 * (1 - rate_search.LATE_SHARE_MAX), color="black", linestyle=":", linewidth=1)
        curves.set(title="Probes", xlabel="requests a second", ylabel="% of first tokens within 500 ms")
        curves.spines[["top", "right"]].set_visible(False)


def _draw_capacities(axes: Any, results: Results) -> None:
    rows = {}
    for name in results.probes:
        estimate, (passed, failed) = (
            rate_search.capacity(results.search(name)),
            rate_search.bracket(results.search(name)),
        )
        bound = "" if estimate else " (at least)" if passed else " (at most)"
        value = estimate or next(probe.rate for probe in (passed, failed) if probe)
        rows[CONTENDERS[name].title + bound] = [value]
    axes.barh(range(len(rows)), [value for [value] in rows.values()], color=list(map(_color, results.probes)))
    draw_rows(axes, rows, "Capacity", "requests a second (more is better)", digits=1)


def _color(name: str) -> str:
    return f"C{list(CONTENDERS).index(name)}"


def _capacities(results: Results) -> list[str]:
    rows = []
    for name in results.probes:
        engine = results.engines[name]
        sizes = [str(engine[key]) for key in ("vllm", "adapters", "batch_slots", "host_slots")]
        rows.append([CONTENDERS[name].title, *sizes, rate_search.summary(results.search(name))])
    return _table(
        ["capacity", "vLLM", "adapters", "batch slots", "host slots", "requests a second (passed to failed)"], rows
    )


def _figures(results: Results) -> list[str]:
    columns = results.figures.values()
    labels = dict.fromkeys(label for figures in columns for label in figures)
    rows = [[label, *(rounded(figures[label]) if label in figures else "" for figures in columns)] for label in labels]
    return _table(["", *results.figures], rows)


def _targets(results: Results) -> list[str]:
    ours, theirs = (results.figures.get(name, {}).get(pause_name("float32")) for name in ("dynamod", "same-flags"))
    pause = f"{ours / theirs:.2f}" if ours is not None and theirs else UNKNOWN
    wake = results.figures.get("wake", {}).get(WAKE)
    rows = [
        [
            "capacity, over bare vLLM with the same flags",
            capacity_ratio(results, "dynamod", "same-flags"),
            "0.97 or more",
        ],
        ["capacity, over bare vLLM with 8 slots", capacity_ratio(results, "dynamod", "8-slots"), "2 or more"],
        ["a folder in float32, over the baseline", capacity_ratio(results, "folder", "baseline"), "1.5 or more"],
        ["the pause that a cold adapter in float32 causes, over bare vLLM's", pause, "0.5 or less"],
        ["a wake, until the first token", UNKNOWN if wake is None else f"{wake:.1f} s", "5 s or less"],
    ]
    return _table(["", "measured", "target"], rows)


def _table(head: list[str], rows: list[list[str]]) -> list[str]:
    lines = [f"| {' | '.join(row)} |" for row in (head, *rows)]
    return [lines[0], "|---" * len(head) + "|", *lines[1:]] if rows else []
