"""Builds a released dynamod from this repository's history, once for each machine."""

import io
import os
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

from .paths import CACHE, REPOSITORY

PREVIOUS = "8eefb9a6"


def program_of(commit: str) -> Path:
    return CACHE / "releases" / commit / "dynamod"


def chart_of(commit: str) -> Path:
    return program_of(commit).with_name("chart")


def image_of(commit: str) -> Path:
    return program_of(commit).with_name("image.tar")


def version_of(commit: str) -> str:
    return subprocess.check_output([program_of(commit), "version"], text=True).split()[1]


def ensure(commit: str) -> None:
    """To save time, the build is not optimised and has no dashboard."""
    program = program_of(commit)
    if program.exists():
        return
    print(f"Building dynamod {commit} into {program.parent}", flush=True)
    program.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=program.parent) as source:
        _extract(commit, source)
        options = ["-DDYNAMOD_DASHBOARD=OFF", "-DCMAKE_BUILD_TYPE=Debug", "-DDYNAMOD_LTO=OFF"]
        subprocess.run(["cmake", "--preset=release", "--log-level=WARNING", *options], cwd=source, check=True)
        build = ["cmake", "--build", "build/release", "--target", "dynamod", f"--parallel={os.cpu_count()}"]
        subprocess.run(build, cwd=source, check=True)
        shutil.move(Path(source, "build/release/src/cli/dynamod"), program)


def ensure_chart_and_image(commit: str) -> None:
    """The release's own script makes the image, under the name that its chart expects.

    Today's script lays out its files, because it also knows a libstdc++ that is not Debian's.
    """
    ensure(commit)
    if image_of(commit).exists():
        return
    version = version_of(commit)
    with tempfile.TemporaryDirectory() as source:
        _extract(commit, source)
        shutil.copytree(Path(source, "deploy/chart"), chart_of(commit), dirs_exist_ok=True)
        subprocess.run([REPOSITORY / "packaging/image-root", program_of(commit), f"{source}/root"], check=True)
        name = f"localhost/dynamod:{version}"
        subprocess.run(["packaging/image", "root", version, name, image_of(commit)], cwd=source, check=True)


def _extract(commit: str, directory: str) -> None:
    archive = subprocess.run(["git", "-C", REPOSITORY, "archive", commit], capture_output=True, check=False)
    if archive.returncode != 0:
        raise SystemExit(f"commit {commit} is not in this clone: run `git fetch --unshallow`")
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as files:
        files.extractall(directory)
