"""Builds a released dynamod from this repository's history, once for each machine."""

import io
import os
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

from .paths import CACHE, REPOSITORY

PREVIOUS = "c286421"


def program_of(commit: str) -> Path:
    return CACHE / "releases" / commit / "dynamod"


def ensure(commit: str) -> None:
    """To save time, the build is not optimised and has no dashboard."""
    program = program_of(commit)
    if program.exists():
        return
    archive = subprocess.run(["git", "-C", REPOSITORY, "archive", commit], capture_output=True, check=False)
    if archive.returncode != 0:
        raise SystemExit(f"commit {commit} is not in this clone: run `git fetch --unshallow`")
    print(f"Building dynamod {commit} into {program.parent}", flush=True)
    program.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=program.parent) as source:
        with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as files:
            files.extractall(source)
        options = ["-DDYNAMOD_DASHBOARD=OFF", "-DCMAKE_BUILD_TYPE=Debug", "-DDYNAMOD_LTO=OFF"]
        subprocess.run(["cmake", "--preset=release", "--log-level=WARNING", *options], cwd=source, check=True)
        build = ["cmake", "--build", "build/release", "--target", "dynamod", f"--parallel={os.cpu_count()}"]
        subprocess.run(build, cwd=source, check=True)
        shutil.move(Path(source, "build/release/src/cli/dynamod"), program)
