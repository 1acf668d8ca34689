"""Whole repositories of small real models, in the user's cache directory."""

import subprocess
from pathlib import Path

from . import engine_environment
from .paths import CACHE

NAMES = "HuggingFaceTB/SmolLM2-135M-Instruct", "sentence-transformers/all-MiniLM-L6-v2"
_DOWNLOAD = "import sys, huggingface_hub as hub; hub.snapshot_download(sys.argv[1], local_dir=sys.argv[2])"


def ensure(name: str) -> Path:
    """Needs the network the first time."""
    directory = CACHE / "repositories" / name
    if not directory.exists():
        partial = directory.with_name(directory.name + ".partial")
        subprocess.run([engine_environment.ensure() / "python", "-c", _DOWNLOAD, name, partial], check=True)
        partial.rename(directory)
    return directory
