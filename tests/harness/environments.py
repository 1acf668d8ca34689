"""Virtual environments of pinned packages, in the user's cache folder, made once."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from .paths import CACHE
from .programs import locked, python_tools, say

_ENVIRONMENTS = CACHE / f"environments-{sys.implementation.cache_tag}"
# aiperf needs versions of crick and pyzmq that have no wheel for a newer Python.
_OLDER_PYTHONS = {"aiperf": "3.13"}


def ensure_environment(name: str, requirements: Path) -> Path:
    """The folder of a virtual environment with the packages that the file lists."""
    # --no-deps: the list is complete, and ai-dynamo asks for a package that workers do not use.
    python = other_python(_OLDER_PYTHONS[name]) if name in _OLDER_PYTHONS else sys.executable
    return ensure(name, requirements.read_text(), lambda folder: install(folder, "--no-deps", "--requirement", requirements),
                  python=python)


def ensure(name: str, contents: str, fill: Callable[[Path], None], size: str = "small", python: str = sys.executable) -> Path:
    """The folder of a virtual environment that `fill` has installed into; a new one when `contents` is another text."""
    folder = _ENVIRONMENTS / name
    installed = folder / "installed.txt"
    with locked(_ENVIRONMENTS / f".{name}.lock"):
        if not installed.exists() or installed.read_text() != contents:
            say(f"installing {name} ({size}, once)")
            shutil.rmtree(folder, ignore_errors=True)
            subprocess.run([python_tools() / "uv", "venv", "--quiet", "--python", python, folder], check=True)
            fill(folder)
            installed.write_text(contents)
    return folder


def other_python(version: str) -> str:
    """What uv's --python takes for this version: conda-forge's interpreter, or without micromamba one that uv finds or downloads."""
    if not shutil.which("micromamba"):
        return version
    prefix = CACHE / "tools" / f"python-{version}"
    with locked(CACHE / "tools" / ".lock"):
        if not (prefix / "bin" / "python").exists():
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--override-channels",
                            "--channel", "conda-forge", f"python={version}"], check=True)
    return str(prefix / "bin" / "python")


def install(folder: Path, *arguments: str | Path) -> None:
    """Further words of `pip install`."""
    subprocess.run(["nice", python_tools() / "uv", "pip", "install", "--quiet", "--python", folder / "bin" / "python", *arguments],
                   check=True)
