"""Which sources check-gcc compiles together, and its verdict on them, with the real compiler."""

import runpy
from pathlib import Path
from types import SimpleNamespace

import pytest

gcc = SimpleNamespace(**runpy.run_path(str(Path(__file__).parents[2] / "tools" / "check-gcc")))
COMMAND = ("g++", "-Wconversion", "-Werror")


@pytest.fixture
def group(tmp_path):
    def write(command=COMMAND, **texts):
        for name, text in texts.items():
            (tmp_path / f"{name}.cc").write_text(f"{text}\n")
        sources = tuple(tmp_path / f"{name}.cc" for name in texts)
        return gcc.Group(command, sources, sources)

    return write


def names(batches):
    return [" ".join(path.stem for group in batch for path in group.chosen) for batch in batches]


def test_groups_of_one_namespace_stay_apart(group):
    groups = [group(a="namespace x {}"), group(b="namespace x {}"), group(c="namespace y {}")]
    assert names(gcc.join(groups, 10)) == ["a c", "b"]


def test_groups_without_a_namespace_stay_apart(group):
    assert names(gcc.join([group(a="int main() {}"), group(b="int main() {}")], 10)) == ["a", "b"]


def test_groups_with_other_flags_stay_apart(group):
    groups = [group(a="namespace x {}"), group(("g++", "-DOTHER"), b="namespace y {}")]
    assert names(gcc.join(groups, 10)) == ["a", "b"]


def test_a_batch_has_a_limit(group):
    groups = [group(a="namespace x {}"), group(b="namespace y {}"), group(c="namespace z {}")]
    assert names(gcc.join(groups, 2)) == ["a b", "c"]


@pytest.mark.parametrize(("changed", "chosen"), [("a.cc", ["a"]), ("b.h", ["b"]), ("README.md", [])])
def test_a_changed_header_is_checked_through_one_source(group, tmp_path, changed, chosen):
    (tmp_path / "b.h").write_text("\n")
    groups = [group(a="", b='#include "b.h"'), group(c='#include "b.h"')]
    assert names([group] for group in gcc.choose(groups, {tmp_path / changed})) == chosen


@pytest.mark.parametrize(
    "mistake",
    [
        "int f() { return missing; }",
        "int f(long wide) { return wide; }",
        "template <class T> int g(T value) { return value.missing; } int f() { return g(1); }",
    ],
)
def test_an_error_or_a_warning_fails(group, mistake):
    assert "b.cc:1:" in gcc.check([group(a="int a();"), group(b=mistake)], gcc.run_compiler)


def test_groups_that_collide_only_in_a_batch_pass(group):
    assert gcc.check([group(a="static int twice;"), group(b="static int twice;")], gcc.run_compiler) == ""


def test_a_source_that_relies_on_its_group_passes(group, tmp_path):
    batch = gcc.choose([group(a="using Number = int;", b="Number f();")], {tmp_path / "b.cc"})
    assert gcc.check(batch, gcc.run_compiler) == ""


def test_a_compiler_that_dies_silently_fails(group):
    assert gcc.check([group(("false",), a="")], gcc.run_compiler) == "false ended with 1\n"
