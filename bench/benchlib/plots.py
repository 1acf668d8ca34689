"""Draws the benchmarks' plots, so that the same results always give the same file."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from statistics import geometric_mean
from typing import Any


@contextmanager
def saved_figure(path: Path, width: float, height: float) -> Iterator[Any]:
    """Yields a matplotlib figure, and then writes it. The library is imported late, because only plots need it."""
    import matplotlib
    from matplotlib.figure import Figure

    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "dynamod", "font.size": 10})
    figure = Figure(figsize=(width, height), layout="constrained")
    yield figure
    figure.savefig(path, metadata={"Date": None, "Creator": None} if path.suffix == ".svg" else None)


def draw_rows(axes: Any, values: Mapping[str, Sequence[float]], title: str, unit: str, digits: int = 0) -> None:
    """Draws a row for each way, with a small dot for each seed and the geometric mean as text."""
    for row, seeds in enumerate(values.values()):
        if len(seeds) > 1:
            axes.plot(seeds, [row] * len(seeds), "k.", markersize=3)
        text = f"{geometric_mean(seeds):,.{digits}f}"
        axes.annotate(text, (max(seeds), row), xytext=(8, 0), textcoords="offset points", va="center")
    axes.set_yticks(range(len(values)), list(values))
    axes.set(title=title, xlabel=unit)
    axes.margins(x=0.2, y=0.08)
    axes.invert_yaxis()
    axes.spines[["top", "right"]].set_visible(False)
