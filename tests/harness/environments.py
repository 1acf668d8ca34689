"""Virtual environments of pinned packages, in the user's cache folder, made once."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from .paths import CACHE
from .programs import locked, python_tools, say

_ENVIRONMENTS = CACHE / f"environments-{sys.implementation.cache_tag}"


def ensure_environment(name: str, requirements: Path) -> Path:
    """The folder of a virtual environment with the packages that the file lists."""
    # --no-deps: the list is complete, and ai-dynamo asks for a package that workers do not use.
    return ensure(name, requirements.read_text(), lambda folder: install(folder, "--no-deps", "--requirement", requirements))


def ensure(name: str, contents: str, fill: Callable[[Path], None], size: str = "small") -> Path:
    """The folder of a virtual environment that `fill` has installed into; a new one when `contents` is another text."""
    folder = _ENVIRONMENTS / name
    installed = folder / "installed.txt"
    with locked(_ENVIRONMENTS / f".{name}.lock"):
        if not installed.exists() or installed.read_text() != contents:
            say(f"installing {name} ({size}, once)")
            shutil.rmtree(folder, ignore_errors=True)
            subprocess.run([python_tools() / "uv", "venv", "--quiet", "--python", sys.executable, folder], check=True)
            fill(folder)
            installed.write_text(contents)
    return folder


def install(folder: Path, *arguments: str | Path) -> None:
    """Further words of `pip install`."""
    subprocess.run(["nice", python_tools() / "uv", "pip", "install", "--quiet", "--python", folder / "bin" / "python", *arguments],
                   check=True)
