"""Which files have changed since a commit. With that, CI limits its two costliest checks."""

import subprocess
from pathlib import Path


def changed_since(root: Path, commit: str | None, settings: str) -> set[Path] | None:
    """Returns the files that differ from `commit` in the working tree, untracked ones included.

    Returns None if every file has to be checked: no commit is given, git does not know it, or the check's file of
    `settings` has changed.
    """
    if commit is None:
        return None
    try:
        names = _git(root, "diff", "-z", "--name-only", "--no-renames", commit, "--")
        names += _git(root, "ls-files", "-z", "--others", "--exclude-standard")
    except subprocess.CalledProcessError:
        print(f"git cannot compare with {commit}, so all files are checked", flush=True)
        return None
    if settings in names:
        print(f"{settings} has changed since {commit}, so all files are checked", flush=True)
        return None
    return {root / name for name in names if (root / name).is_file()}


def _git(root: Path, *arguments: str) -> list[str]:
    output = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=True).stdout
    return output.split("\0")[:-1]
