"""The committed files agree on the version, and tools/set-version changes it in all of them."""

import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

REPOSITORY = Path(__file__).resolve().parents[2]
TOOL = "tools/set-version"
FILES = runpy.run_path(str(REPOSITORY / TOOL))["PREFIXES"]


def set_version(repository: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, repository / TOOL, *arguments], capture_output=True, text=True, check=False)


@pytest.fixture
def copy(tmp_path: Path) -> Path:
    for name in (TOOL, *FILES):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(REPOSITORY / name, tmp_path / name)
    return tmp_path


def test_the_committed_files_agree() -> None:
    done = set_version(REPOSITORY, "--check")
    assert done.returncode == 0, done.stderr


def test_a_new_version_reaches_every_file_and_nothing_else_changes(copy: Path) -> None:
    set_version(copy, "10.20.30")
    assert [name for name in FILES if "10.20.30" not in (copy / name).read_text()] == []
    assert "\nversion: 10.20.30\nappVersion: 10.20.30\n" in (copy / "deploy/chart/Chart.yaml").read_text()

    shutil.copy(REPOSITORY / "CMakeLists.txt", copy)
    check = set_version(copy, "--check")
    assert check.returncode == 1
    assert "Containerfile" in check.stderr
    set_version(copy)
    assert [name for name in FILES if (copy / name).read_text() != (REPOSITORY / name).read_text()] == []


@pytest.mark.parametrize("version", ["v1.2.3", "1.2", "1.2.3-rc1", "1.02.3"])
def test_a_version_that_some_package_format_refuses_is_refused(copy: Path, version: str) -> None:
    assert "MAJOR.MINOR.PATCH" in set_version(copy, version).stderr
