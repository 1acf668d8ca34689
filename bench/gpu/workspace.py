"""The work directory: the model and the sets of adapters. Each is written on its first use, and later runs reuse it."""

import os
import shutil
import zlib
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import weights

Adapters = dict[str, Path]  # The keys are the names that clients use, and the most popular adapter is first.
# The float32 adapters share this many weights files. A hundred of their own would take 17 GB.
FLOAT32_FILES = 4
COLD_ADAPTERS = 5
MANY_MAX = 1000
DISK_MARGIN_BYTES = 3 << 30


class Workspace:
    def __init__(self, directory: Path, output: Path, model: str | Path, count: int) -> None:
        """`model` is a real model's directory, or a key of weights.SHAPES. `count` is the number of adapters."""
        self.directory, self.output, self.count = directory, output, count
        self.shape = weights.read_shape(model) if isinstance(model, Path) else weights.SHAPES[model]
        self._weights = directory / f"weights-{zlib.crc32(repr(self.shape).encode()):08x}"
        self.model = model if isinstance(model, Path) else self._weights / model
        _ensure(self.model, lambda partial: weights.write_model(partial, self.shape))
        self.adapters = self._written("a", count, "BF16")
        self._float32 = list(self._written("f", FLOAT32_FILES, "F32").values())

    def folder(self) -> Adapters:
        return self._linked("folder", self.count, self._float32)

    def cold(self, dtype: weights.Dtype) -> Adapters:
        originals = self._float32 if dtype == "F32" else list(self.adapters.values())
        return self._linked(f"cold-{dtype.lower()}-", COLD_ADAPTERS, originals)

    def fillers(self, count: int) -> Adapters:
        original = self._weights / "small"
        _ensure(original, lambda partial: weights.write_small_adapter(partial, self.shape))
        return self._linked("filler", count, [original])

    def many(self, count: int) -> Adapters:
        return self._linked("many", count, list(self.adapters.values()))

    def many_that_fit(self) -> int:
        """The adapters are links, but dynamod's cache has a copy of each."""
        size = (next(iter(self.adapters.values())) / weights.ADAPTER_FILE).stat().st_size
        return max(0, min(MANY_MAX, (shutil.disk_usage(self.directory).free - DISK_MARGIN_BYTES) // size))

    def _written(self, prefix: str, count: int, dtype: weights.Dtype) -> Adapters:
        return self._set(prefix, count, lambda path, n: weights.write_adapter(path, self.shape, dtype, f"{prefix}{n}"))

    def _linked(self, prefix: str, count: int, originals: Sequence[Path]) -> Adapters:
        return self._set(prefix, count, lambda path, n: weights.link_adapter(path, originals[n % len(originals)], n))

    def _set(self, prefix: str, count: int, write: Callable[[Path, int], None]) -> Adapters:
        """The adapters are alone in one directory, and their names sort in the order of their popularity."""
        paths = [self._weights / f"{prefix}x{count}" / f"{prefix}{n:04}" for n in range(count)]
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            list(pool.map(lambda n: _ensure(paths[n], lambda partial: write(partial, n)), range(count)))
        return {path.name: path for path in paths}


def parent(adapters: Adapters) -> Path:
    return next(iter(adapters.values())).parent


def _ensure(directory: Path, write: Callable[[Path], None]) -> None:
    """An interrupted run leaves no directory that a later one would take for complete."""
    if directory.exists():
        return
    partial = directory.with_name(f".{directory.name}.partial")
    shutil.rmtree(partial, ignore_errors=True)
    partial.mkdir(parents=True)
    write(partial)
    partial.rename(directory)
