"""A pod as its user sees it, and its processes, for the faults that need them."""

from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from manifests import TYPE_LABEL


class Pod(NamedTuple):
    name: str
    kind: str
    address: str
    is_ready: bool
    is_deleted: bool
    restarts: int

    @classmethod
    def of(cls, document):
        metadata, status = document["metadata"], document["status"]
        containers = status.get("containerStatuses", []) + status.get("initContainerStatuses", [])
        return cls(
            metadata["name"],
            metadata["labels"].get("nvidia.com/dynamo-component", metadata["labels"][TYPE_LABEL]),
            status.get("podIP", ""),
            any((one["type"], one["status"]) == ("Ready", "True") for one in status.get("conditions", [])),
            "deletionTimestamp" in metadata,
            sum(one["restartCount"] for one in containers),
        )

    def __str__(self):
        state = "is deleted" if self.is_deleted else "is ready" if self.is_ready else "is not ready"
        return f"pod {self.name} {state}" + (f" after {self.restarts} restarts" if self.restarts else "")

    @property
    def serves(self):
        return self.is_ready and not self.is_deleted

    def dynamod(self):
        """Returns the ID of its agent's or gateway's process, or None."""
        return self._process(lambda words: words[1:2] in (["agent"], ["gateway"]))

    def engine(self):
        return self._process(lambda words: any(word.startswith("--sequences=") for word in words))

    def _process(self, is_wanted):
        for pid, words in processes().items():
            with suppress(OSError):
                if is_wanted(words) and f"HOSTNAME={self.name}" in Path(f"/proc/{pid}/environ").read_text().split("\0"):
                    return pid
        return None


def processes():
    """Returns the command line of each live process in this PID namespace."""
    found = {}
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if line := (entry / "cmdline").read_text():
                found[int(entry.name)] = line.split("\0")
    return found
