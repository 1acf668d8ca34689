"""The part of tools/lint for Python and shell: ruff, mypy and shellcheck."""

import fcntl
import re
import shutil
import subprocess
import sys
from pathlib import Path

from new_files import ROOT

_PACKAGES = ("ruff==0.17.8", "mypy==2.5.0")
_SHELLS = ("sh", "bash", "dash")


def is_python(path: Path) -> bool:
    return path.suffix == ".py" or _interpreter(path).startswith("python")


def is_shell(path: Path) -> bool:
    return path.suffix in (".sh", ".bash") or _interpreter(path) in _SHELLS


def needs_types(relative: Path) -> bool:
    """Returns False for tests and for the code that supports them."""
    return relative.parts[0] != "tests" and not relative.name.endswith("_test.py")


def check_scripts(paths: list[Path], cache: Path) -> bool:
    """Prints the findings in the Python and shell files among `paths`, and returns True if there are none."""
    python = [path for path in paths if is_python(path)]
    typed = [path for path in python if needs_types(path.relative_to(ROOT))]
    shell = [path for path in paths if is_shell(path)]
    print(f"ruff: {len(python)} files; mypy: {len(typed)}; shellcheck: {len(shell)}", flush=True)
    commands: list[list[str | Path]] = []
    if python:
        tools = _install(cache)
        commands += [[tools / "ruff", "check", "--quiet", *python]]
        commands += [[tools / "ruff", "format", "--quiet", "--diff", *python]]
        # One run for each file: scripts in different directories may have the same module name.
        commands += [[tools / "mypy", path] for path in typed]
    if shell:
        commands += [["shellcheck", "--external-sources", "--source-path=SCRIPTDIR", *shell]]
    statuses = [subprocess.run(command, cwd=ROOT).returncode for command in commands]
    return not any(statuses)


def format_scripts(paths: list[Path], cache: Path) -> bool:
    """Sorts the imports of the Python files among `paths` and formats them. Returns False if one cannot be parsed."""
    python = [path for path in paths if is_python(path)]
    if not python:
        return True
    ruff = _install(cache) / "ruff"
    steps = (["check", "--select=I", "--fix"], ["format"])
    return all(subprocess.run([ruff, *step, "--quiet", *python], cwd=ROOT).returncode == 0 for step in steps)


def _interpreter(path: Path) -> str:
    """Returns the name of the program in the file's #! line, or "" if it has none."""
    with path.open("rb") as file:
        match = re.match(rb"#!\s*(?:\S*/env\s+(?:-\S+\s+)*)?(?:\S*/)?(\S+)", file.readline(200))
    return match[1].decode(errors="replace") if match else ""


def _install(cache: Path) -> Path:
    """Returns the bin directory of a virtual environment with the pinned tools."""
    directory = cache / "-".join(_PACKAGES).replace("==", "-")
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "installed").exists():
            print(f"installing {' '.join(_PACKAGES)} (once)", flush=True)
            shutil.rmtree(directory, ignore_errors=True)
            subprocess.run([sys.executable, "-m", "venv", directory], check=True)
            subprocess.run([directory / "bin" / "pip", "install", "--quiet", *_PACKAGES], check=True)
            (directory / "installed").touch()
    return directory / "bin"
