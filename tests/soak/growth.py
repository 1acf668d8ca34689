"""Whether a process's memory and descriptors stay flat."""

import re
from statistics import median
from typing import NamedTuple


class Usage(NamedTuple):
    memory_kib: int  # anonymous: the kernel drops and reads the program's own pages as it likes
    descriptors: int

    @classmethod
    def of(cls, proc):
        memory = re.search(r"RssAnon:\s*(\d+)", (proc / "status").read_text())
        return cls(int(memory[1]), len(list((proc / "fd").iterdir())))


GROWTH_SHARE_MAX = 0.1
NOISE = Usage(memory_kib=1024, descriptors=4)


def compare_usage(name, samples):
    """Yields (passed, text) for each resource, from the medians of the first and the last quarter."""
    quarter = max(1, len(samples) // 4)
    for resource, noise, values in zip(Usage._fields, NOISE, zip(*samples, strict=True), strict=True):
        first, last = median(values[:quarter]), median(values[-quarter:])
        yield last - first <= max(noise, first * GROWTH_SHARE_MAX), f"{name}: {resource} from {first:g} to {last:g}"
