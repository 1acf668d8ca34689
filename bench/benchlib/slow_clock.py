"""Slows the clock of a benchmark's processes, so that a small machine can keep up with the GPUs that it models."""

import time
from dataclasses import dataclass

from benchlib.arena import TOOLS

LIBRARY = TOOLS / "libslow_clock.so"


@dataclass(frozen=True)
class Clock:
    """One of its seconds takes `slow` real seconds."""

    slow: int = 1

    def variables(self) -> dict[str, str]:
        """Returns the environment variables that give a process this clock."""
        return {"LD_PRELOAD": str(LIBRARY), "DYNAMOD_BENCH_SLOW": str(self.slow)} if self.slow > 1 else {}

    def now(self) -> float:
        return time.monotonic() / self.slow

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds * self.slow)
