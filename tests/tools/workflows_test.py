"""The GitHub workflows run every suite, and a release starts only from a matching tag."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from harness.releases import PREVIOUS

ROOT = Path(__file__).resolve().parents[2]
CHANGELOG = """# Changelog

## {heading}

### Added

- [A page](docs/a.md#b), and [a site](https://example.com).

## 1.3.0

- Older.
"""


def suites_after_run_suites(text):
    command = re.search(r"tools/run-suites (.*)", text.replace("\\\n", " "))[1]
    return {word for word in re.split(r"[ ,]", command) if word.startswith("test") or word == "lint"}


def test_the_schedule_runs_the_suites_that_ci_omits():
    recipe = subprocess.check_output(["make", "--dry-run", "test-all"], cwd=ROOT, text=True)
    everything = suites_after_run_suites(recipe) | {"soak", "fuzz"}
    in_ci = suites_after_run_suites((ROOT / ".ci/run").read_text())
    scheduled = re.findall(r"^ +- ([a-z0-9-]+)$", (ROOT / ".github/workflows/suites.yml").read_text(), re.M)
    # CI runs `lint` on fewer files, `test` without the sanitizers, and the other three without their costly tests.
    shortened = {"lint", "test", "test-up", "test-serve", "test-kubernetes"}
    assert sorted(scheduled) == sorted(everything - in_ci | shortened)


@pytest.mark.parametrize("target", ["lint", "check-gcc"])
@pytest.mark.parametrize(("short", "commits"), [("1", [PREVIOUS]), ("", [])])
def test_only_a_short_run_is_limited_to_the_changes_since_the_previous_release(target, short, commits):
    recipe = subprocess.check_output(["make", "--dry-run", target, f"SHORT={short}"], cwd=ROOT, text=True)
    assert re.findall(r"--since (\w*)", recipe) == commits


def release_notes(directory, tag, heading):
    (directory / "tools").mkdir()
    script = shutil.copy(ROOT / "tools/release-notes", directory / "tools")
    (directory / "CMakeLists.txt").write_text("project(dynamod VERSION 1.4.0 LANGUAGES CXX)\n")
    (directory / "CHANGELOG.md").write_text(CHANGELOG.format(heading=heading))
    command = [sys.executable, script, tag, "https://git.example/a/b"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_the_notes_are_the_section_of_the_tag_with_absolute_links(tmp_path):
    assert release_notes(tmp_path, "v1.4.0", "1.4.0").stdout == (
        "### Added\n\n- [A page](https://git.example/a/b/blob/v1.4.0/docs/a.md#b), and [a site](https://example.com).\n"
    )


@pytest.mark.parametrize(
    ("tag", "heading", "error"),
    [
        ("v1.3.0", "1.4.0", "the tag is v1.3.0, but the version is 1.4.0"),
        ("v1.4.0", "1.4.0 (unreleased)", "no heading '## 1.4.0'"),
    ],
)
def test_a_tag_that_is_not_ready_stops_the_release(tmp_path, tag, heading, error):
    done = release_notes(tmp_path, tag, heading)
    assert (done.returncode, done.stdout) == (1, "")
    assert error in done.stderr
