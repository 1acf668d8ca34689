"""Draws the routers' capacity, and below it their first tokens in the workloads that compare routing."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import geometric_mean
from typing import Any

import capacity
import scale
from benchlib.plots import draw_rows, saved_figure
from fleets import BASELINE, OURS

COLORS = {OURS: "tab:blue", BASELINE: "lightsteelblue"}
PEER_COLOR = "silver"


def color(name: str) -> str:
    return COLORS.get(name.partition(",")[0], PEER_COLOR)


def draw_capacity(axes: Any, results: capacity.Results) -> None:
    means = capacity.means(results)
    axes.barh(range(len(means)), list(means.values()), color=list(map(color, means)))
    title = f"Capacity of {capacity.FLEET.engines} modelled H100s with {capacity.FLEET.adapters} adapters"
    unit = "requests a second, with 95 % of first tokens within 500 ms (more is better)"
    draw_rows(axes, {name: list(filter(None, results[name])) for name in means}, title, unit)


def draw_first_tokens(axes: Any, name: str, values: Mapping[str, Sequence[float]]) -> None:
    """The scale is logarithmic, because the policies differ by up to a hundred times."""
    axes.scatter(list(map(geometric_mean, values.values())), range(len(values)), s=80, color=list(map(color, values)))
    axes.set_xscale("log")
    axes.minorticks_off()
    axes.xaxis.get_major_locator().set_params(subs=(1, 3))
    axes.xaxis.set_major_formatter("{x:g}")
    axes.grid(axis="y", alpha=0.2)
    title, unit = scale.SCENARIOS[name].title.split(": ")
    draw_rows(axes, values, title, f"{unit} (less is better)")


def plot(path: Path, capacities: capacity.Results, workloads: scale.Results) -> None:
    names = [name for name in workloads if scale.SCENARIOS[name].compares_routing()]
    rows = bool(capacities) + bool(names)
    if rows == 0:
        return
    with saved_figure(path, max(4.5 * len(names), 9), 3.2 * rows) as figure:
        panels = figure.subfigures(rows, 1, squeeze=False)[:, 0]
        if capacities:
            draw_capacity(panels[0].add_subplot(), capacities)
        for number, name in enumerate(names, start=1):
            draw_first_tokens(panels[-1].add_subplot(1, len(names), number), name, scale.figures(name, workloads[name]))
