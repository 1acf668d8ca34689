"""What a run has found. Each result is printed and saved as it comes, so that an interrupted run loses nothing."""

import json
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from benchlib.rate_search import Probe
from client import RequestError, clock
from servers import ServerError


@dataclass
class Results:
    """The keys of the dictionaries after `setup` are the names of contenders."""

    setup: dict[str, str] = field(default_factory=dict)
    engines: dict[str, dict[str, Any]] = field(default_factory=dict)
    probes: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    figures: dict[str, dict[str, float]] = field(default_factory=dict)  # A figure's name ends with its unit.
    failures: dict[str, list[str]] = field(default_factory=dict)
    out_of_time: list[str] = field(default_factory=list)

    def search(self, contender: str) -> list[Probe]:
        return [Probe(probe["rate"], probe["late_share"]) for probe in self.probes.get(contender, [])]

    def forget(self, contender: str) -> None:
        for found in (self.engines, self.probes, self.figures, self.failures):
            found.pop(contender, None)
        self.out_of_time = [name for name in self.out_of_time if name != contender]


class Journal:
    def __init__(self, path: Path, results: Results) -> None:
        self.path, self.results, self.began = path, results, clock()

    def note(self, contender: str, text: str) -> None:
        """Prints a line, and saves the results as they are now."""
        print(f"[{clock() - self.began:4.0f} s] {contender}: {text}", flush=True)
        partial = self.path.with_suffix(".partial")
        partial.write_text(json.dumps(asdict(self.results), indent=1))
        partial.replace(self.path)

    def figure(self, contender: str, name: str, value: float) -> None:
        self.results.figures.setdefault(contender, {})[name] = value
        self.note(contender, f"{name}: {rounded(value)}")

    def failure(self, contender: str, text: str) -> None:
        known = self.results.failures.setdefault(contender, [])
        if text not in known:  # A resumed run judges the earlier answers again.
            known.append(text)
        self.note(contender, f"FAILED: {text}")

    @contextmanager
    def attempt(self, contender: str, what: str) -> Iterator[None]:
        """Records an error in place of raising it, so that the run goes on."""
        try:
            yield
        except Exception as error:
            cause = error.exceptions[0] if isinstance(error, ExceptionGroup) else error
            if not isinstance(cause, RequestError | ServerError):
                traceback.print_exception(cause)
            self.failure(contender, f"{what}: {cause or repr(cause)}")


def read(path: Path) -> Results:
    return Results(**json.loads(path.read_text())) if path.exists() else Results()


def rounded(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"
