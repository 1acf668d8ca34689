"""Which sources lint passes to clang-tidy together, with and without a cache."""

from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType

import pytest


class Project:
    """Runs lint on three sources, of which the first two are compiled alike. clang-tidy is replaced by a recorder."""

    def __init__(self, root):
        self.root = root
        self.findings = {}
        self.arguments = []
        self.commands = {root / "a.cc": "c++ -DONE", root / "b.cc": "c++ -DONE", root / "c.cc": "c++ -DTWO"}
        for name in ("a.cc", "c.cc", "b.h", ".clang-tidy"):
            (root / name).write_text("\n")
        (root / "b.cc").write_text('#include "b.h"\n')
        (root / "cache").mkdir()

    def lint(self, touched=None):
        """Returns whether lint passed, and the units that it checked."""
        lint = ModuleType("lint")
        lint.__file__ = str(Path(__file__).parents[2] / "tools" / "lint")
        SourceFileLoader("lint", lint.__file__).exec_module(lint)
        checked = []

        def check(tidy, unit, command):
            self.arguments += tidy
            checked.append(" ".join(path.name for path in unit))
            return self.findings.get(checked[-1], "")

        lint.ROOT, lint.WORK, lint.CACHE = self.root, self.root / "build", self.root / "cache"
        lint.install_tidy, lint.read_commands, lint.check = lambda: "clang-tidy", lambda: self.commands, check
        wanted = {*self.commands, self.root / "b.h"}
        return lint.check_tidy(wanted, touched and {self.root / name for name in touched}), sorted(checked)


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_clean_units_are_checked_once(project):
    assert project.lint() == (True, ["a.cc b.cc", "c.cc"])
    assert project.lint() == (True, [])


@pytest.mark.parametrize(
    ("edited", "units"),
    [
        ("a.cc", ["a.cc b.cc"]),
        ("b.cc", ["a.cc b.cc"]),
        ("b.h", ["a.cc b.cc"]),
        ("c.cc", ["c.cc"]),
        (".clang-tidy", ["a.cc b.cc", "c.cc"]),
    ],
)
def test_an_edit_is_checked_in_the_same_unit_as_without_a_cache(project, edited, units):
    project.lint()
    with (project.root / edited).open("a") as file:
        file.write("\n")
    assert project.lint() == (True, units)


def test_a_source_is_checked_again_when_its_unit_loses_a_member(project):
    project.lint()
    del project.commands[project.root / "a.cc"]
    assert project.lint() == (True, ["b.cc"])


def test_a_unit_with_a_finding_fails_each_time(project):
    project.findings["a.cc b.cc"] = f"{project.root}/b.h:1:1: error: unknown type name\n"
    assert project.lint() == (False, ["a.cc b.cc", "c.cc"])
    assert project.lint() == (False, ["a.cc b.cc"])


@pytest.mark.parametrize(
    ("touched", "units"),
    [(["a.cc"], ["a.cc"]), (["b.h"], ["b.cc"]), (["a.cc", "b.cc", "c.cc"], ["a.cc b.cc", "c.cc"]), (["README.md"], [])],
)
def test_a_short_run_checks_the_touched_files(project, touched, units):
    assert project.lint(touched) == (True, units)


def test_a_short_run_fails_for_a_finding(project):
    project.findings["b.cc"] = f"{project.root}/b.h:1:1: error: unknown type name\n"
    assert project.lint(["b.h"]) == (False, ["b.cc"])


def test_a_short_run_after_a_clean_whole_one_checks_nothing(project):
    project.lint()
    assert project.lint(["a.cc"]) == (True, [])


def test_a_short_run_does_not_vouch_for_other_sources(project):
    project.lint(["a.cc"])
    assert project.lint() == (True, ["a.cc b.cc", "c.cc"])


def test_the_arguments_do_not_grow_with_the_number_of_files(project):
    for number in range(200):
        source = project.root / f"source_{number}.cc"
        source.write_text("\n")
        project.commands[source] = "c++ -DONE"
    project.lint()
    assert max(map(len, project.arguments)) < len(str(project.root)) + 100
