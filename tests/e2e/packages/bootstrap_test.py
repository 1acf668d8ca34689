"""The Debian packages of tools/bootstrap, by apt's simulation on a system that has none of them."""

import re
from pathlib import Path

from artifacts import REPOSITORY
from roots import run

BOOTSTRAP = REPOSITORY / "tools" / "bootstrap"
SCRIPT = BOOTSTRAP.read_text().replace("\\\n", "")  # with continued lines joined
SETS = re.findall(r"[\w-]+", re.findall(r"^ +(.* \| .*)\)$", SCRIPT, re.MULTILINE)[0])


def simulate(sets: list[str], tmp_path: Path) -> set[str]:
    """Returns the packages that apt would install."""
    (tmp_path / "status").touch()
    empty = ["-o", f"Dir::State::status={tmp_path}/status", "-o", f"Dir::Cache={tmp_path}"]
    packages = run(BOOTSTRAP, "--list", *sets).stdout.split()
    printed = run("apt-get", *empty, "install", "--simulate", "--no-install-recommends", *packages).stdout
    return set(re.findall(r"^Inst (\S+)", printed, re.MULTILINE))


def test_no_set_brings_a_second_boost(tmp_path: Path) -> None:
    installed = simulate(SETS, tmp_path)
    assert {"clang-22", "chromium", "nginx-light"} <= installed
    assert len([name for name in installed if re.fullmatch(r"libboost[\d.]+-dev", name)]) == 1
