"""Draws the benchmarks' plots, so that the same results always give the same file."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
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
