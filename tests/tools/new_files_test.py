"""Which files lint selects, in real git repositories."""

import subprocess
from pathlib import Path

import pytest

import lint_scripts
from new_files import HistoryError, new_files


def text(word):
    return "".join(f"{word} line {number}\n" for number in range(40))


class Repository:
    def __init__(self, root):
        self.root = root
        root.mkdir()
        self.git("init", "--initial-branch=main")
        self.write("old.cc", text("old"))
        self.write("other.cc", text("other"))
        self.write(".gitignore", "/build/\n")
        self.commit()
        self.baseline = self.git("rev-parse", "HEAD").strip()

    def git(self, *words):
        settings = ["-c", "user.name=test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false"]
        return subprocess.check_output(["git", *settings, *words], cwd=self.root, text=True)

    def write(self, name, content):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(content)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message=change")

    def selected(self):
        return [str(path.relative_to(self.root)) for path in new_files(self.root, self.baseline)]


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path / "repository")


def test_added_files_are_selected_whether_committed_or_not(repository):
    repository.write("committed.cc", text("a"))
    repository.commit()
    repository.write("staged.cc", text("b"))
    repository.git("add", "staged.cc")
    repository.write("un tracked é.cc", text("c"))
    repository.write("build/ignored.cc", text("d"))
    status = repository.git("status", "--short")
    assert repository.selected() == ["committed.cc", "staged.cc", "un tracked é.cc"]
    assert repository.git("status", "--short") == status


def test_an_old_file_stays_old_when_rewritten(repository):
    repository.write("old.cc", text("rewritten"))
    repository.commit()
    assert repository.selected() == []


def test_an_old_file_stays_old_when_moved_rewritten_and_moved_again(repository):
    repository.git("mv", "old.cc", "moved.cc")
    repository.commit()
    repository.write("moved.cc", text("rewritten"))
    repository.commit()
    repository.git("mv", "moved.cc", "again.cc")
    repository.commit()
    assert repository.selected() == []


def test_a_move_counts_before_git_is_told(repository):
    (repository.root / "old.cc").rename(repository.root / "moved.cc")
    assert repository.selected() == []


def test_a_new_file_stays_new_when_moved_to_a_path_that_an_old_one_had(repository):
    repository.git("mv", "old.cc", "moved.cc")
    repository.write("new.cc", text("new"))
    repository.commit()
    repository.git("mv", "new.cc", "old.cc")
    repository.commit()
    assert repository.selected() == ["old.cc"]


def test_a_copy_of_an_old_file_is_new(repository):
    repository.write("copy.cc", text("old"))
    repository.commit()
    assert repository.selected() == ["copy.cc"]


def test_moves_on_both_sides_of_a_merge_are_followed(repository):
    repository.git("branch", "side")
    for branch, name in (("side", "old"), ("main", "other")):
        repository.git("checkout", branch)
        repository.git("mv", f"{name}.cc", f"{name}-moved.cc")
        repository.commit()
        repository.write(f"{name}-moved.cc", text(f"rewritten on {branch}"))
        repository.write(f"{branch}.cc", branch)
        repository.commit()
    repository.git("merge", "--no-edit", "side")
    assert repository.selected() == ["main.cc", "side.cc"]


def test_a_deleted_new_file_is_not_selected(repository):
    repository.write("new.cc", text("new"))
    repository.commit()
    (repository.root / "new.cc").unlink()
    assert repository.selected() == []


def test_a_shallow_clone_is_told_what_to_do(repository, tmp_path):
    repository.write("new.cc", text("new"))
    repository.commit()
    repository.git("clone", "--depth=1", repository.root.as_uri(), tmp_path / "shallow")
    with pytest.raises(HistoryError, match="git fetch --unshallow"):
        new_files(tmp_path / "shallow", repository.baseline)


@pytest.mark.parametrize(
    ("name", "content", "python", "shell"),
    [
        ("a.py", b"", True, False),
        ("run", b"#!/usr/bin/python3\n", True, False),
        ("run", b"#!/usr/bin/env -S python3 -B\n", True, False),
        ("a.sh", b"", False, True),
        ("run", b"#!/usr/bin/env bash\n", False, True),
        ("python3", b"#!/bin/sh -e\n", False, True),
        ("run", b"#!/usr/bin/fish\n", False, False),
        ("weights", b"\xff\xfe#!/bin/sh", False, False),
    ],
)
def test_scripts_are_recognised_by_suffix_or_first_line(tmp_path, name, content, python, shell):
    (tmp_path / name).write_bytes(content)
    assert (lint_scripts.is_python(tmp_path / name), lint_scripts.is_shell(tmp_path / name)) == (python, shell)


def test_only_tests_need_no_types():
    names = ["tools/a.py", "examples/b/run", "tests/cluster/node.py", "tools/a_test.py"]
    assert [lint_scripts.needs_types(Path(name)) for name in names] == [True, True, False, False]
