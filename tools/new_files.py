#!/usr/bin/env python3
"""Lists the files that lint checks: those added after the baseline commit, committed or not.

A file of the baseline stays exempt wherever it moves. Renames are followed commit by commit, so it may be edited freely
afterwards; a move is recognised when at least half of the file is unchanged in the commit that moves it.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

BASELINE = "f94cd18eb149f5cdbc00d9dccb4cc047cdeed13a"
ROOT = Path(__file__).resolve().parents[1]
_DIFF_FLAGS = ("-z", "--name-status", "--find-renames", "-l0", "--diff-filter=ADR")


class HistoryError(Exception):
    """The repository cannot tell which files are new."""


def new_files(root: Path = ROOT, baseline: str = BASELINE) -> list[Path]:
    """Returns the regular files of the working tree that are not ignored and do not descend from a file of `baseline`."""
    _require_history(root, baseline)
    old = _apply(_uncommitted_changes(root), _old_files_at_head(root, baseline))
    present = set(_git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"))
    paths = [root / name for name in sorted(present - old)]
    return [path for path in paths if path.is_file() and not path.is_symlink()]


def _require_history(root: Path, baseline: str) -> None:
    try:
        _git(root, "merge-base", "--is-ancestor", baseline, "HEAD")
    except (OSError, subprocess.CalledProcessError) as error:
        raise HistoryError(
            f"the history from commit {baseline[:7]} to HEAD is needed to tell new files from moved ones, and "
            f"{root} does not have it. In a shallow clone, run `git fetch --unshallow`."
        ) from error


def _old_files_at_head(root: Path, baseline: str) -> set[str]:
    at_baseline = set(_git(root, "ls-tree", "-r", "-z", "--name-only", baseline).split("\0"))
    old: dict[str, set[str]] = {}
    current = at_baseline
    for line in _git(root, "rev-list", "--reverse", "--topo-order", "--parents", f"{baseline}..HEAD").splitlines():
        commit, *parents = line.split()
        if not parents:  # the root of an unrelated history
            current = old[commit] = set()
            continue
        changes = _parse(_git(root, "diff-tree", "-r", *_DIFF_FLAGS, parents[0], commit))
        current = _apply(changes, old.get(parents[0], at_baseline))
        # A merge can bring in a file that was moved and then rewritten on the other branch.
        arrived = {target for _, target in changes if target}
        for parent in parents[1:]:
            current |= arrived & old.get(parent, at_baseline)
        old[commit] = current
    return current


def _uncommitted_changes(root: Path) -> list[tuple[str | None, str | None]]:
    """Includes untracked files, through a copy of the index, so that a plain `mv` is a rename too."""
    with tempfile.TemporaryDirectory() as directory:
        index = Path(directory) / "index"
        shutil.copy2(root / _git(root, "rev-parse", "--git-path", "index").strip(), index)
        _git(root, "add", "--intent-to-add", ".", index=index)
        return _parse(_git(root, "diff", *_DIFF_FLAGS, "HEAD", "--", index=index))


def _parse(diff: str) -> list[tuple[str | None, str | None]]:
    """Returns (source, target) pairs. An added file has no source, and a deleted file has no target."""
    changes: list[tuple[str | None, str | None]] = []
    words = iter(diff.split("\0")[:-1])
    for status in words:
        source = None if status == "A" else next(words)
        target = None if status == "D" else next(words)
        changes.append((source, target))
    return changes


def _apply(changes: list[tuple[str | None, str | None]], old: set[str]) -> set[str]:
    touched = {path for change in changes for path in change if path}
    return (old - touched) | {target for source, target in changes if target and source in old}


def _git(root: Path, *arguments: str, index: Path | None = None) -> str:
    environment = {**os.environ, "GIT_INDEX_FILE": str(index)} if index else None
    command = ["git", *arguments]
    return subprocess.run(command, cwd=root, env=environment, capture_output=True, text=True, check=True).stdout


if __name__ == "__main__":
    try:
        for file in new_files():
            print(file.relative_to(ROOT))
    except HistoryError as problem:
        sys.exit(f"new_files.py: {problem}")
