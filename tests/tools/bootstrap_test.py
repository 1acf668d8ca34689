"""tools/bootstrap on a system that is not Debian."""

import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

TOOLS = Path(__file__).resolve().parents[2] / "tools"
Bootstrap = Callable[..., subprocess.CompletedProcess[str]]


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """The only directory on PATH."""
    directory = tmp_path / "bin"
    directory.mkdir()
    for name in ("bash", "awk", "cat", "grep", "dirname", "mkdir", "rm", "sort", "uname"):
        (directory / name).symlink_to(shutil.which(name) or name)
    return directory


@pytest.fixture
def bootstrap(tmp_path: Path, programs: Path) -> Bootstrap:
    """Runs a copy of the scripts, so that their build directory is a temporary one."""
    (tmp_path / "os-release").write_text("ID=fedora\nVERSION_ID=42\n")
    (tmp_path / "tools").mkdir()
    for name in ("bootstrap", "check-prerequisites", "check-versions", "conda-toolchain", "conda-packages.txt"):
        shutil.copy(TOOLS / name, tmp_path / "tools")

    def run(*sets: str, **variables: str) -> subprocess.CompletedProcess[str]:
        environment = {"PATH": str(programs), "DYNAMOD_OS_RELEASE": f"{tmp_path}/os-release", **variables}
        return subprocess.run([tmp_path / "tools/bootstrap", *sets], env=environment, capture_output=True, text=True)

    return run


def add_program(directory: Path, name: str, script: str = "") -> None:
    (directory / name).write_text(f"#!/bin/sh\n{script}\n")
    (directory / name).chmod(0o755)


def add_current_tools(directory: Path) -> None:
    versions = {"g++": "16.2.0", "cmake": "cmake version 4.4.0", "python3": "Python 3.15.1", "node": "v26.0.0"}
    for name, version in versions.items():
        add_program(directory, name, f"echo {version}")


@pytest.fixture
def conda_calls(tmp_path: Path, programs: Path) -> Path:
    """Puts a stand-in for micromamba on PATH, and returns the file in which it records its arguments."""
    prefix = tmp_path / "build/conda"
    (tmp_path / "tools-of-conda").mkdir()
    add_current_tools(tmp_path / "tools-of-conda")
    install = f"mkdir -p {prefix}/conda-meta; {shutil.which('cp')} -rT {tmp_path}/tools-of-conda {prefix}/bin"
    add_program(programs, "micromamba", f'echo "$@" >>{tmp_path}/calls; {install}')
    return tmp_path / "calls"


def test_it_lists_only_what_is_missing(bootstrap: Bootstrap, programs: Path) -> None:
    add_program(programs, "cmake", "echo cmake version 4.10.0")
    add_program(programs, "g++", "echo 12.2.0")
    done = bootstrap("release")
    assert done.returncode == 1
    assert "micromamba" in done.stderr
    assert "GCC 16 or later, as g++ (PATH has 12.2.0)" in done.stderr
    assert "Clang" not in done.stderr
    assert "Clang 22" in bootstrap("build").stderr
    assert "Ninja" in done.stderr
    assert "CMake" not in done.stderr
    assert "Node.js" in done.stderr
    assert "Node.js" not in bootstrap("release", DYNAMOD_DASHBOARD="OFF").stderr


def test_it_is_silent_when_everything_is_present(bootstrap: Bootstrap, programs: Path) -> None:
    for name in ("strip", "umoci", "jq"):
        add_program(programs, name)
    done = bootstrap("image")
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_it_installs_from_conda_forge_once(bootstrap: Bootstrap, conda_calls: Path) -> None:
    first, second = bootstrap("build"), bootstrap("build")
    assert (first.returncode, first.stderr) == (0, "")
    assert "conda-forge" in first.stdout
    assert (second.returncode, second.stdout, second.stderr) == (0, "", "")
    [call] = conda_calls.read_text().splitlines()
    assert call.startswith("create ")
    assert "--override-channels --channel conda-forge gxx=16" in call


def test_it_installs_a_package_that_is_added(bootstrap: Bootstrap, conda_calls: Path, tmp_path: Path) -> None:
    bootstrap("build")
    with (tmp_path / "tools/conda-packages.txt").open("a") as packages:
        packages.write("another=1\n")
    assert bootstrap("build").returncode == 0
    call = conda_calls.read_text().splitlines()[1]
    assert call.startswith("install ")
    assert call.endswith(" another=1")


@pytest.mark.usefixtures("conda_calls")
def test_it_lists_what_conda_forge_does_not_supply(bootstrap: Bootstrap) -> None:
    done = bootstrap("release", "image")
    assert done.returncode == 1
    assert "umoci" in done.stderr
    assert "Clang" not in done.stderr


@pytest.mark.usefixtures("conda_calls")
def test_the_toolchain_is_debians_only_with_current_tools(bootstrap: Bootstrap, tmp_path: Path, programs: Path) -> None:
    assert bootstrap("--toolchain").stdout == "conda\n"
    assert bootstrap("--toolchain", DYNAMOD_TOOLCHAIN="system").stdout == "system\n"
    assert bootstrap("--toolchain", DYNAMOD_TOOLCHAIN="gcc").returncode == 2
    (tmp_path / "os-release").write_text("ID=debian\nVERSION_ID=12\n")
    assert bootstrap("--toolchain").stdout == "conda\n"
    add_current_tools(programs)
    assert bootstrap("--toolchain").stdout == "debian\n"


def test_debians_own_tools_are_named_as_too_old(bootstrap: Bootstrap, tmp_path: Path, programs: Path) -> None:
    (tmp_path / "os-release").write_text("ID=debian\nVERSION_ID=12\n")
    add_current_tools(programs)
    add_program(programs, "cmake", "echo cmake version 3.25.1")
    done = bootstrap("release")
    assert done.returncode == 1
    assert [line for line in done.stderr.splitlines() if line.startswith("  ")] == [
        "  CMake 4.4 or later, as cmake (PATH has 3.25.1)"
    ]


def test_an_unknown_set_is_named(bootstrap: Bootstrap) -> None:
    done = bootstrap("everything")
    assert (done.returncode, done.stderr) == (2, "bootstrap: no set named 'everything'\n")


@pytest.mark.parametrize("caller", ["Makefile", "Containerfile", ".ci/run"])
def test_every_set_that_a_caller_names_exists(bootstrap: Bootstrap, caller: str) -> None:
    text = (TOOLS.parent / caller).read_text()
    sets = " ".join(re.findall(r"tools/bootstrap ((?:[a-z][a-z-]*(?![a-z/-]) ?)+)", text)).split()
    assert sets
    listed = bootstrap("--list", *sets)
    assert listed.returncode == 0, listed.stderr
