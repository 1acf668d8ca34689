"""tools/build-demo with a small Ninja project in place of dynamod's."""

import subprocess
import sys
from pathlib import Path

import pytest

TOOL = Path(__file__).resolve().parents[2] / "tools" / "build-demo"


def run(directory, download, build):
    """The build goes on only once the download has begun, so both must run at the same time."""
    program = directory / "src/local/up/demo-download"
    program.parent.mkdir(parents=True)
    program.write_text(f'#!/bin/sh\necho "runtime $1: 1.1 GB of 5.7 GB"\ntouch "{directory}/begun"\n{download}\n')
    program.chmod(0o755)
    (directory / "build.ninja").write_text(
        f"rule compile\n  command = until test -e begun; do sleep 0.1; done; {build}\n"
        "build demo-download: phony\nbuild dynamod: compile\n"
    )
    return subprocess.run([sys.executable, TOOL, directory, "vllm"], capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize(
    ("download", "build", "status", "lines"),
    [
        ("true", "true", 0, {"download: runtime vllm: 1.1 GB of 5.7 GB", "build:    1 of 1 steps", "download: done"}),
        ("echo no disk; exit 1", "true", 0, {"no disk", "download: stopped"}),
        ("exec sleep 600", "echo no compiler; false", 1, {"no compiler", "build:    stopped", "download: stopped"}),
    ],
)
def test_only_the_build_decides_the_result(tmp_path, download, build, status, lines):
    result = run(tmp_path, download, build)
    assert result.returncode == status
    assert lines <= set(result.stdout.splitlines())
