"""The files that a trainer writes, the places that hold them, and how their copies are found on a disk."""

import functools
import json
import os
import re
import struct
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from harness.folder_fleet import WEIGHTS, Files, files_digest

CONFIG = "adapter_config.json"
_RANK, _WIDTH = 8, 256
_TENSOR_BYTES = 4 * _RANK * _WIDTH
VERSION_BYTES = 2 * _TENSOR_BYTES + 1024  # This leaves room for the header and the config.


@dataclass(frozen=True, order=True)
class Version:
    """Both files carry the number of their training run. The numbers differ in the middle of an upload."""

    config: int
    weights: int
    flaw: str = ""  # "nan" has a sound header and bad values, and "cut" has half of its weights file.

    def __repr__(self) -> str:
        mix = "" if self.config == self.weights else f"+config{self.config}"
        return f"v{self.weights}{mix}{self.flaw and '-'}{self.flaw}"

    @functools.cached_property
    def files(self) -> Files:
        layer = "base_model.model.model.layers.0.self_attn.q_proj.lora_"
        tensors = {
            f"{layer}{side}.weight": {
                "dtype": "F32",
                "shape": shape,
                "data_offsets": [index * _TENSOR_BYTES, (index + 1) * _TENSOR_BYTES],
            }
            for index, (side, shape) in enumerate([("A", [_RANK, _WIDTH]), ("B", [_WIDTH, _RANK])])
        }
        header = json.dumps({"__metadata__": {"run": str(self.weights)}, **tensors}).encode()
        values = struct.pack("<f", float("nan") if self.flaw == "nan" else 0.01) * (2 * _RANK * _WIDTH)
        weights = struct.pack("<Q", len(header)) + header + values
        config = {"peft_type": "LORA", "r": _RANK, "lora_alpha": self.config, "target_modules": ["q_proj"]}
        return {
            CONFIG: json.dumps(config).encode(),
            WEIGHTS: weights[:_TENSOR_BYTES] if self.flaw == "cut" else weights,
        }

    @functools.cached_property
    def digest(self) -> str:
        return files_digest(self.files)


@dataclass(eq=False)
class Source:
    """A directory, on this machine or in the bucket."""

    path: str
    is_in_bucket: bool
    version: Version | None = None
    changed_at: float = 0
    has_only_new_config: bool = False

    def __repr__(self) -> str:
        return self.path

    @property
    def good_version(self) -> Version | None:
        return self.version if self.version and not self.version.flaw else None


def find_copies(root: Path) -> dict[Path, Version]:
    """Returns each directory below `root` that has weights, whatever the cache's layout. Flaws are not reported."""
    found = {}
    for directory, _, names in os.walk(root):
        if WEIGHTS not in names:
            continue
        with suppress(FileNotFoundError), Path(directory, WEIGHTS).open("rb") as file:
            if run := re.search(rb'"run": "(\d+)"', file.read(64)):
                config = Path(directory, CONFIG).read_bytes() if CONFIG in names else b""
                alpha = re.search(rb'"lora_alpha": (\d+)', config)
                found[Path(directory)] = Version(int(alpha[1]) if alpha else 0, int(run[1]))
    return found
