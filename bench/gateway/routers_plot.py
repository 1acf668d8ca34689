"""Draws the routers' capacity, and below it their first tokens in the workloads that compare routing."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import geometric_mean
from typing import Any

import capacity
import scale
from benchlib.plots import saved_figure
from fleets import BASELINE, OURS

COLORS = {OURS: "tab:blue", BASELINE: "lightsteelblue"}
PEER_COLOR = "silver"


def draw_bars(axes: Any, values: Mapping[str, Sequence[float]], title: str, unit: str) -> None:
    """Each bar is a geometric mean, and each dot is a seed."""
    for row, (name, seeds) in enumerate(values.items()):
        mean = geometric_mean(seeds)
        axes.barh(row, mean, color=COLORS.get(name.partition(",")[0], PEER_COLOR))
        if len(seeds) > 1:
            axes.plot(seeds, [row] * len(seeds), "k.", markersize=3)
        axes.annotate(f"{mean:,.0f}", (max(seeds), row), xytext=(5, 0), textcoords="offset points", va="center")
    axes.set_yticks(range(len(values)), list(values))
    axes.set(title=title, xlabel=unit)
    axes.margins(x=0.2)
    axes.invert_yaxis()
    axes.spines[["top", "right"]].set_visible(False)


def plot(path: Path, capacities: capacity.Results, workloads: scale.Results) -> None:
    names = [name for name in workloads if scale.SCENARIOS[name].compares_routing()]
    rows = bool(capacities) + bool(names)
    if rows == 0:
        return
    with saved_figure(path, max(4.5 * len(names), 9), 3.2 * rows) as figure:
        panels = figure.subfigures(rows, 1, squeeze=False)[:, 0]
        if capacities:
            found = {name: list(filter(None, capacities[name])) for name in capacity.means(capacities)}
            title = f"Capacity of {capacity.FLEET.engines} modelled H100s with {capacity.FLEET.adapters} adapters"
            unit = "requests a second, with 95 % of first tokens within 500 ms (more is better)"
            draw_bars(panels[0].add_subplot(), found, title, unit)
        for number, name in enumerate(names, start=1):
            axes = panels[-1].add_subplot(1, len(names), number)
            title, unit = scale.SCENARIOS[name].title.split(": ")
            draw_bars(axes, scale.figures(name, workloads[name]), title, f"{unit} (less is better)")
